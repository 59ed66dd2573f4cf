/*
 * What a ledger (ledger.h) can tell of rows that a join keeps only some fields of. Their bytes may
 * differ although the whole values are the same, and the reverse.
 *
 * So a version has its origin (enum change_origin). In a refresh, it counts as the same version if:
 *
 *     the table's row     the new whole value is that row
 *     computed from it    the hash of the whole value, which it carries, is the same
 *     a pair of a join    its kept fields are the same; if they grow, also the steps that make it
 *
 * A result that stands after a failure must go when any field of its row changes. So while a ledger
 * after a narrowed join has failures or new functions, a changed row goes on even with the same
 * bytes.
 *
 * Such a row has one item, whose value is a version (flow/change.h).
 *
 * @thread the host's worker
 */
#pragma once

#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/stage_chunk.h"

struct narrowed {
    struct stage_chunk *c;
    const struct graph_ledger *plan;
    const struct ledger_note *stored;
    bool lacks_fields; /**< ledger_lacks_fields */
    struct buffer whole;
    struct buffer parts[2];
    struct buffer scratch;
};

/** The arguments are borrowed until narrowed_deinit. */
void narrowed_init(struct narrowed *n, struct stage_chunk *c, const struct graph_ledger *plan,
                   const struct ledger_note *stored);
void narrowed_deinit(struct narrowed *n);

/** Whether the ledger may have narrowed rows. Only then may the next two functions be called. */
static inline bool narrowed_applies(const struct narrowed *n)
{
    return n->plan->fields != 0 || n->stored->fields != 0;
}

/** How a new row differs from the old one in its place. */
enum row_difference {
    DIFFERS_NOT,
    DIFFERS_IN_FORM,  /**< it is the same version, though perhaps with other fields */
    DIFFERS_IN_VALUE, /**< it is another version */
    DIFFERS_UNSEEN,   /**< it is another version with the same bytes */
};

/** @param g  the producer's row. @param is_unchanged  whether that is as it was */
enum row_difference narrowed_compare(struct narrowed *n, const struct mill_group *g,
                                     bool is_unchanged, struct slice old, struct slice new);

/** Write an entry again with whole values, after a function has failed for its unchanged row. If
 * the producer does not store them, `into` stays empty, and that is reported. */
void narrowed_restore(struct narrowed *n, const struct mill_group *g, struct slice entry,
                      struct buffer *into);

/** Whether a function after a join with narrowed rows has failed, or is new in this epoch. An old
 * result may then stand, which a change to any field must replace. */
bool narrowed_pairs_may_fail(const struct stage_chunk *c);
