/*
 * Finds the rows that a broker refuses although no rule forbids them (topic_rules.h). The reports
 * name only the rows of a message set. So the next transaction ends before these rows, and the one
 * after it sends them in small groups. A row is at fault when it has failed alone, twice.
 *
 * Each failure costs a new producer, while a group costs only a round trip. That is why this does
 * not halve, as output/halving.h does. Rows are numbered from 0. All zero at first. Pure.
 *
 * Finding a row takes up to four failed transactions, or about a second. If the first 8 rows are
 * all at fault, the rows wait. Without exactly_once, neighbouring rows may be sent twice.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/** If so many rows are at fault and none has succeeded, the topic is. */
#define REFUSAL_SEARCH_FAULTS 8

struct refusal_search {
    uint64_t from;  /**< the rows under suspicion */
    uint64_t to;    /**< the first after them; 0: there are none */
    uint64_t group; /**< rows between two flushes */
    uint32_t fault_count;
    uint64_t faults[REFUSAL_SEARCH_FAULTS];
};

/** A set with these rows was refused.
 *  @param done  rows before this one are committed
 *  @return the index in `faults` at which the row was entered; -1: none is known to be at fault */
int refusal_search_note(struct refusal_search *s, uint64_t first, uint64_t last, uint64_t done);

static inline bool refusal_search_is_stuck(const struct refusal_search *s)
{
    return s->fault_count == REFUSAL_SEARCH_FAULTS;
}

/** @return its index in `faults`, or -1 */
int refusal_search_find(const struct refusal_search *s, uint64_t row);
/** Whether a transaction should end before this row. */
bool refusal_search_ends_before(const struct refusal_search *s, uint64_t row);
/** Whether the message sets must end before this row. */
bool refusal_search_flushes_before(const struct refusal_search *s, uint64_t row);
