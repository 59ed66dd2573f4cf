/*
 * Moves the state of an operator that follows changing rows (state_form.follows_input). Its ledgers
 * say what it has got, by the keys of other operators, and must match its groups. So all its
 * entries move together, in *parts*, and only to an operator that has no rows yet.
 *
 *     a part   hash of the kind and of all earlier parts u64, is_last u8, then for each entry:
 *              is_by_time u8, its key after the operator's number and its value, as strings
 *
 * The imported ledgers are stale. So the next batch brings the operator up to date with its
 * producers, whatever the import has made of them.
 *
 * @thread any
 */
#pragma once

#include "pipeline/stage/state_form.h"

/** All zero but `subject`: at the start. */
struct whole_state_reader {
    const struct state_subject *subject;
    uint32_t count; /**< of parts so far */
    bool has_ended;
    bool is_by_time;
    uint64_t hash;
    struct store_iterator *entries;
};

/** Write the next part. There is at least one. @param part  empty. @return 0, MILL_EIO */
int whole_state_next(struct whole_state_reader *r, struct buffer *part, struct error *e);
void whole_state_reader_deinit(struct whole_state_reader *r);

/** The parts of an import. A zeroed struct has no parts. */
struct whole_state {
    struct buffer entries;
    uint32_t count;
    uint64_t hash;
    bool has_ended;
    bool is_broken; /**< a part is missing, or belongs to another export */
};

/** @return 0, MILL_EINVAL */
int whole_state_add(struct whole_state *w, const struct state_subject *s, struct slice part,
                    struct error *e);
/**
 * Put the entries into the store.
 * @return 1; 0: a line of `remarks` says why not; MILL_EINVAL: parts are missing; MILL_EIO
 */
int whole_state_put(const struct whole_state *w, const struct state_subject *s,
                    struct store_batch *batch, struct buffer *remarks, struct error *e);
void whole_state_deinit(struct whole_state *w);
