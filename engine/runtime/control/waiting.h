/*
 * When a command tells its user that it still waits or works: after three seconds, when the reason
 * changes, and then twice a minute. TIDEMILL_WAIT_NOTICE_MS replaces the three seconds.
 *
 * @thread the one that waits
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct waiting {
    int64_t begun_us;
    int64_t first_us; /**< nothing is logged before this time */
    int64_t again_us; /**< the same reason is logged again from this time on */
    uint64_t said;    /**< a hash of the reason that was logged last */
};

/** @param now_us  elapsed time, here and below */
struct waiting waiting_begin(int64_t now_us);
/** Whether a line is due even though the reason is the same. */
bool waiting_is_due(const struct waiting *w, int64_t now_us);
/** Note that the caller has logged a line. */
void waiting_put_off(struct waiting *w, int64_t now_us);
/** Log "waiting for WHAT (N s so far)" if that is due. Call it some times a second. */
void waiting_say(struct waiting *w, const char *what, int64_t now_us);
