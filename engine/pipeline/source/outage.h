/*
 * An outage: since when, and why, something that a job reads cannot be reached. The code that tries
 * to connect updates the outage, and inspect/troubles.h and epoch/outages.h read it. All zero means
 * no outage.
 *
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define OUTAGE_REASON_BYTES 512

struct outage {
    int64_t since_us; /**< by clock_elapsed_us; may be in the future. 0: no outage */
    int64_t until_us; /**< 0: the outage continues */
    char reason[OUTAGE_REASON_BYTES];
};

/** An attempt has failed: an outage begins, or goes on with this reason. */
void outage_note(struct outage *o, const char *format, ...) __attribute__((format(printf, 2, 3)));
/** Call this before an attempt. If the attempt takes five seconds, an outage begins, unless there
 * is an outage already. */
void outage_expect(struct outage *o);
/** An attempt has succeeded. */
void outage_end(struct outage *o);
/** An attempt seems to have succeeded: the outage ends in a second, unless the attempt fails by
 * then. */
void outage_end_soon(struct outage *o);

/** Whether there is an outage, or an attempt has not proved yet that there is none. */
bool outage_is_possible(const struct outage *o);
/** @return whether there is an outage now. Only then is `copy` set */
bool outage_read(const struct outage *o, struct outage *copy);
