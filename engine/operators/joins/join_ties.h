/*
 * Ranks the records of a key that share their side, their time and their partition, in input order.
 * A rank orders the pairs that one record has with them, in far fewer bits than their positions.
 *
 * A rank is not stored. Ties stay in a join for as long as another one may come, so counting them
 * again gives the same ranks. A side is ranked only when a pair needs it.
 *
 * A record *has a twin* if an earlier partition with the same short form has a record of its time.
 * Their pairs may get equal positions.
 *
 * @thread as stage_ops.run
 */
#pragma once

#include "operators/joins/join_keep.h"

enum join_ranked { RANKED_NONE, RANKED_LOADED, RANKED_ALL };

/** All zero: empty. */
struct join_ties {
    struct join_record *coming; /**< the key's new records; borrowed */
    uint32_t coming_count;
    enum join_ranked ranked[2]; /**< by side */
    struct join_record **sorted;
    uint32_t count;
    uint32_t capacity;
};

void join_ties_deinit(struct join_ties *t);

/** A key's new records begin to run. */
static inline void join_ties_begin(struct join_ties *t, struct join_record *coming, uint32_t count)
{
    t->coming = coming;
    t->coming_count = count;
    t->ranked[0] = t->ranked[1] = RANKED_NONE;
}

/** Set tie_rank and has_twin of all records that are on the other side than `later`.
 *  @return as join_keep_load */
int join_ties_rank(struct join_ties *t, struct join_keep *k, const struct join_record *later,
                   struct error *e);
