/*
 * A catalog says what a cluster has while a script runs: its sources, states, event times and
 * outputs, with their origins and versions. It travels with the script through the control topic.
 * A job that runs alone finds all this in its store, but an instance's store may be old or empty.
 *
 * Members that are gone stay in it, so that no origin is given twice. The members' numbers have no
 * meaning in a catalog, but the ranks of sources have.
 *
 *     string members (identity_members_encode); u8 can_halt;
 *     for each member: u8 migrates, u8 is_revived, string back (source_text_encode; or empty);
 *     identity_lineages_encode, which 0.3.0 neither writes nor reads
 *
 * A catalog follows the body of its message, where earlier releases ignore it. If a script has
 * none, its members' names serve as origins. An earlier release sends LOADED with an empty body,
 * which makes the other instances refuse the round.
 *
 * Pure. @thread any; it does not change once it is complete
 */
#pragma once

#include "job/start/job.h"

struct catalog_entry {
    bool is_revived;         /**< a withdrawn script had dropped this state */
    struct source_text back; /**< the script that has the member's back_operator, if any */
};

struct catalog {
    struct identity_set members;
    struct catalog_entry *entries; /**< by member */
    struct source_text script;     /**< borrows its texts; not encoded */
    bool can_halt; /**< the previous script can take over without a drain, and lose no record */
};

/**
 * @param job  was compared with the store
 * @param before  of the script that the job's script follows; or NULL. @owns the caller
 */
struct catalog *catalog_create(const struct job *job, const struct catalog *before);
/**
 * Create the catalog for going back from the script of `now` to the script of `earlier`.
 * @owns the caller. @return NULL: a state cannot go back to its earlier version
 */
struct catalog *catalog_create_back(const struct catalog *earlier, const struct catalog *now,
                                    struct error *e);
/** @param c  may be NULL */
void catalog_destroy(struct catalog *c);

/** Return the member of a set that has the origin of `like`, present or not; or NULL. */
const struct identity *catalog_find(const struct identity_set *set, const struct identity *like);
/** @param c may be NULL. @return NULL: the catalog has no member with that origin */
const struct catalog_entry *catalog_entry_of(const struct catalog *c, const struct identity *like);
/** Whether a job of the same script has got the catalog's origins and versions.
 *  @param c  may be NULL */
bool catalog_fits(const struct catalog *c, const struct job *job);

/** @return 0, MILL_ELIMIT */
int catalog_encode(const struct catalog *c, struct buffer *into);
/** @owns the caller. @return NULL: the bytes are damaged */
struct catalog *catalog_decode(struct slice bytes, const struct source_text *script);
