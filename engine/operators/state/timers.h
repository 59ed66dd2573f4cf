/*
 * The timers of one key while its calls run: a heap by time, and a log to undo changes, because a
 * call that fails must leave the timers as they were.
 *
 * Each timer has a number. At equal times the timer without a name comes first, then the named
 * timers by their encoded names, then the timeout. So the order never depends on when they were
 * set.
 *
 * Named timers are stored as a list of: time u64, name (pipeline/data/key.h) as a string. If
 * the time has its top bit set, the timer's lead u64 comes before the name.
 *
 * Pure. Owner: whoever runs a stage's shard.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "pipeline/data/keyset.h"

enum { TIMER_UNNAMED, TIMER_TIMEOUT, TIMER_FIRST_NAMED };
#define TIMER_NONE UINT32_MAX

struct timer_setting {
    uint64_t time_ms; /**< 0: the timer is not set */
    /** The script has set it to a time that is this much later, from a batch time that led. */
    uint64_t lead_ms;
    /** Consecutive timer calls that led to this timer without advancing the time. */
    uint16_t stalls;
    bool waits; /**< for the next epoch, even if it is due */
};

struct timer {
    struct timer_setting setting;
    uint32_t heap_index; /**< if it is set */
    uint32_t log_index;  /**< of its newest change, if the log still has that */
};

struct timer_change {
    uint32_t number;
    struct timer_setting before;
};

struct timers {
    struct keyset names; /**< of the keys so far; without buckets until the first name */
    struct timer *items; /**< by number */
    uint32_t item_count;
    uint32_t item_capacity;
    uint32_t *heap; /**< numbers of the timers that are set */
    uint32_t count;
    uint32_t heap_capacity;
    struct timer_change *log;
    uint32_t log_count;
    uint32_t log_capacity;
    uint32_t mark; /**< the newest that timers_mark returned */
};

void timers_init(struct timers *t);
void timers_deinit(struct timers *t);

/** Returns the number of a name, or TIMER_NONE if there are too many names since timers_forget. */
uint32_t timers_number(struct timers *t, struct slice name);
/** @return borrowed until timers_forget */
struct slice timers_name(const struct timers *t, uint32_t number);

static inline struct timer_setting timers_get(const struct timers *t, uint32_t number)
{
    return t->items[number].setting;
}

void timers_set(struct timers *t, uint32_t number, struct timer_setting setting);
void timers_cancel_all(struct timers *t);
/** The first timer, if it is set to a time before `end_ms` and does not wait; else TIMER_NONE. */
uint32_t timers_due(const struct timers *t, uint64_t end_ms);

/** A point to which timers_undo can go back. */
uint32_t timers_mark(struct timers *t);
void timers_undo(struct timers *t, uint32_t mark);
/** Forget all marks, and free names that are no longer used. Named timers may get other numbers. */
void timers_forget(struct timers *t);

/** Set the timers of a stored list. @return false if the list is damaged */
bool timers_read_named(struct timers *t, struct slice list);
/** Append the list. The buffer must have room for TIMERS_NAMED_BYTES_MAX. */
void timers_add_named(const struct timers *t, struct buffer *into);
#define TIMERS_NAMED_BYTES_MAX ((size_t)LIMIT_TIMERS_MAX * (LIMIT_TIMER_NAME_BYTES + 20))
