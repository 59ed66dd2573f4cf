/*
 * The ledgers of a producer's shard while it runs. ledger.c takes the rows that are given, and
 * ledger_sweep.c those that are not. All other files use ledger.h.
 */
#pragma once

#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/changes/narrowed.h"
#include "pipeline/stage/changes/reruns.h"
#include "pipeline/stage/types/state_map.h"
#include "pipeline/state/delta.h"

#define IDS_MAX STAGE_CHUNK_GROUPS_MAX

enum { SEEN_GIVEN, SEEN_FORGOTTEN }; /* inputs of `seen` */

struct ledger {
    const struct graph_ledger *plan;
    uint32_t index; /* in the graph */
    char prefix[LEDGER_PREFIX_BYTES];
    struct ledger_note stored;
    struct ledger_note note;
    struct narrowed narrowed;
    bool is_stale;
    bool is_refreshed;     /* what the producer does not give in this epoch is withdrawn */
    uint64_t first_put_ms; /* the earliest end of the entries that this epoch has written */
};

struct id_list {
    struct row_id *items; /* 2 * IDS_MAX: those of a chunk, and as many that are gone */
    uint32_t count;
    struct arena arena;
};

struct ledgers {
    struct stage_chunk *c;
    struct ledger *items;
    uint32_t count;
    struct id_list ids; /* those that are gone wait for the next chunk, whose ids are near them */
    bool notes_seen;    /* `seen` gets all ids: some rows will be withdrawn unless they are there */
    struct mill_shuffle seen;
    uint32_t collected; /* where the last search in the given rows has ended */
    struct state_lookup lookup;
    struct arena keys; /* of a lookup */
    struct buffer bytes;
    struct buffer id;
    struct buffer scratch;
    struct reruns *reruns; /* or NULL */
};

static inline int ledger_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a changing row in the data directory is damaged");
}

static inline struct store_batch *ledger_changes(const struct ledgers *all, const struct ledger *l)
{
    return delta_batch(all->c->task->delta, l->plan->reader, all->c->task->shard);
}

/** Return the key of an id's entry. It lives in all->keys. */
struct slice ledger_key(struct ledgers *all, const struct ledger *l, struct slice id);
int ledger_withdraw_entry(struct ledgers *all, struct ledger *l, struct slice key,
                          struct slice entry, struct error *e);
/** Remove an entry whose rows stay with the reader. */
int ledger_settle_entry(struct ledgers *all, struct ledger *l, struct slice key, struct slice entry,
                        struct error *e);
/** Remove the entry of a row that has expired. @param last  what its last version has given */
int ledger_forget_entry(struct ledgers *all, struct ledger *l, struct slice key, struct slice entry,
                        struct slice last, struct error *e);

/** Withdraw and settle the rows that were not given, and write the ledger's note. */
int ledger_finish(struct ledgers *all, struct ledger *l, struct error *e);
