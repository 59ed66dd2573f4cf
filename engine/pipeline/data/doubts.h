/*
 * Doubts: warnings about values that were processed, but perhaps not as the user wants, such as a
 * null that was dropped. Each is logged once, and kept until the program ends, so that a person who
 * has missed the line finds it among the job's troubles. Values are not counted, since that would
 * slow down all records.
 *
 * One kind of doubt waits: that an option names a field, a path or a table that never occurs. The
 * name may only be rare, so the warning is given after DOUBTS_MISSES_MAX records without it, after
 * a minute with a few such records, or when the job ends. api/unseen.lua is the Lua half.
 *
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/ffi.h"
#include "base/text.h"

#define DOUBTS_MISSES_MAX 1024

/** As log_warn_once. */
void doubts_note(const char *topic, const char *format, ...) __attribute__((format(printf, 2, 3)));

#pragma GCC visibility push(default)
/**
 * Lets workers compare what they have seen.
 * @param round  such as a batch's time: another round begins without a value
 * @param value  a negative one only asks
 * @return the first value that any thread has given for the topic in this round; negative: none
 */
double mill_doubt_first(const char *topic, double round, double value);
/**
 * A name has not occurred so far. A later text replaces the earlier one.
 * @param misses  how many records the caller has seen without it, in all
 */
void mill_doubt_missed(const char *topic, const char *text, uint32_t misses);
/** The name has occurred. Ends the doubt for all threads, and withdraws its warning. */
void mill_doubt_found(const char *topic);
#pragma GCC visibility pop

/** Ignores mill_doubt and mill_doubt_missed from now on: a test's few records prove nothing. */
void doubts_dismiss_all(void);
/** Forgets all waiting and ended doubts, and undoes doubts_dismiss_all. */
void doubts_forget_suspected(void);
/** Logs all waiting warnings. Call it when no more values will come. */
void doubts_note_suspected(void);
/** Adds a copy of each logged warning to a list, oldest first. */
void doubts_list(struct texts *list);
