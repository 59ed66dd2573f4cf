/*
 * Values by time, which come at the back and leave at either end. Only the two ends are in the
 * key's value, so an epoch reads and writes about as much as comes and leaves.
 *
 *     front ─► head │ pages, each an entry of the store │ tail ◄─ back
 *
 *     as bytes   the numbers of the first page and of the next one u64; head and tail as strings
 *     a value    its size u32, time u64, its bytes, its size again
 *
 * While there are pages, neither the head nor the tail is empty. The tail grows in memory, and is
 * cut into pages when the key has had its records.
 *
 * Functions return as those of part_store.h. @thread the host's worker; without a store: any
 */
#pragma once

#include "operators/trailing/part_store.h"

struct timed_value {
    uint64_t time_ms;
    struct slice value; /**< borrowed until the queue changes */
};

struct time_queue_end {
    struct buffer bytes;
    size_t at; /**< the values before it have left */
};

/** All zero: ready for time_queue_clear or time_queue_read. */
struct time_queue {
    struct time_queue_end head;
    struct time_queue_end tail;
    uint64_t first_page;
    uint64_t next_page;
};

void time_queue_deinit(struct time_queue *q);
/** Forget all values. The pages stay in the store. */
void time_queue_clear(struct time_queue *q);
/** The bytes are copied. If they are damaged, the reader fails. */
void time_queue_read(struct time_queue *q, struct reader *in);
/** Move the middle of a long tail into the store. */
int time_queue_cut(struct time_queue *q, struct part_store *s, struct error *e);
void time_queue_write(const struct time_queue *q, struct buffer *into);

static inline bool time_queue_has_pages(const struct time_queue *q)
{
    return q->first_page < q->next_page;
}

/* These return false if there is no value. */
bool time_queue_front(const struct time_queue *q, struct timed_value *v);
bool time_queue_back(const struct time_queue *q, struct timed_value *v);
/** Go through a queue without pages. @param at  0 at first */
bool time_queue_next(const struct time_queue *q, size_t *at, struct timed_value *v);

/** @return 0, MILL_ELIMIT without a message */
int time_queue_push(struct time_queue *q, struct timed_value v);
/* There must be a value. */
int time_queue_pop_front(struct time_queue *q, struct part_store *s, struct error *e);
int time_queue_pop_back(struct time_queue *q, struct part_store *s, struct error *e);
