/*
 * Ranks the records of a key that share their side, their time and their partition, in input order.
 * A rank orders the pairs that one record has with them, in far fewer bits than their positions.
 *
 * A rank is not stored. Ties stay in a join for as long as another one may come, so counting them
 * again gives the same ranks. Pure.
 */
#pragma once

#include "operators/joins/join_kept.h"

/** All zero: empty. */
struct join_ties {
    struct join_record **records;
    uint32_t count;
    uint32_t capacity;
};

void join_ties_deinit(struct join_ties *t);

/** @param records  borrowed until join_ties_rank */
void join_ties_add(struct join_ties *t, struct join_record *records, uint32_t count);
/** Set tie_rank of all records that were added, and forget them. */
void join_ties_rank(struct join_ties *t);
