/*
 * Absent is not idle: which sources of a job cannot be reached, and for how long. A source that is
 * connected and quiet has nothing to send. One that is cut off may have much, so event time and the
 * silence of alerts wait for it, up to `max_outage`.
 *
 *     present ──outage──► absent ──max_outage──► passed over
 *        ▲                  │                        │
 *        └── soon ── back ◄─┴────────────────────────┘
 *
 * All durations count only time in which the job could read.
 *
 * Pure. Owner: the coordinator; workers read it while they run a stage.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"

/** The past stores these numbers. */
enum presence {
    PRESENCE_SURE = 0,
    PRESENCE_UNSURE = 1, /**< the source waits for an answer, for a few seconds at most */
    PRESENCE_NONE = 2    /**< it has an outage */
};

struct absence {
    uint16_t source; /**< its number in the store */
    enum presence presence;
    int64_t absent_ms; /**< of this outage; outages with no input between them are one */
    int64_t lost_ms;   /**< of all recent outages, less the time between them; 0: there was none */
    int64_t back_ms;   /**< since the last outage ended */
    int64_t ended_ms;  /**< the steady clock at the last batch of an outage */
};

/** The sources that are not surely present, or were absent lately. All zero: there are none. */
struct absences {
    struct absence items[LIMIT_SOURCES_MAX];
    uint32_t count;
};

/** What an epoch has found of a source. */
struct absence_news {
    uint16_t source;
    enum presence presence;
    bool has_input;
};

struct absence_times {
    int64_t clock_ms;   /**< the steady clock */
    int64_t elapsed_ms; /**< since the previous epoch */
    int64_t kept_ms;    /**< the longest `idle` of the job */
};

/** @param news  one for each source of the job. Other sources are forgotten */
void absences_advance(const struct absences *now, const struct absence_news *news, uint32_t count,
                      struct absence_times times, struct absences *next);
/** @return NULL: the source is present, and has been for long */
const struct absence *absences_find(const struct absences *a, uint16_t source);

/** What a source means for a watermark. */
enum absence_effect {
    ABSENCE_NO_EFFECT,
    ABSENCE_PASSED, /**< it is away for longer than max_outage, and counts as quiet */
    ABSENCE_WAITS,  /**< it may be about to bring what it kept, so it holds the watermark */
    ABSENCE_HOLDS   /**< it is away: it holds the watermark, and its partitions do not turn idle */
};

/** @param a  may be NULL. @param wait_ms  for how long a source that is back may take to deliver */
enum absence_effect absence_effect(const struct absence *a, int64_t max_outage_ms, int64_t wait_ms);

/** Some sources of a job. */
struct absences_of {
    const struct absences *all; /**< borrowed; may be NULL if `chosen` is 0 */
    uint64_t chosen;            /**< a bit for each of its items */
};

/** The time that outages take out of a silence that goes by the clock. All zero: none. */
struct absence_pause {
    uint64_t until_ms;  /**< by the steady clock */
    uint64_t length_ms; /**< at most this much before until_ms is no silence */
    bool is_unsure;     /**< nobody can tell yet whether a silence is real */
};

struct absence_pause absences_pause(struct absences_of sources, int64_t max_outage_ms);

/** Returns how much of the time after `from_ms` is no silence. */
static inline uint64_t absence_pause_after(const struct absence_pause *p, uint64_t from_ms)
{
    uint64_t ms = p->until_ms > from_ms ? p->until_ms - from_ms : 0;
    return ms < p->length_ms ? ms : p->length_ms;
}

/* --- the stored form: for each source its number u16, then its four times u64 --- */

#define ABSENCES_BYTES_MAX ((size_t)34 * LIMIT_SOURCES_MAX)

/** @param into  has room for ABSENCES_BYTES_MAX */
void absences_encode(const struct absences *a, struct buffer *into);
/** @return 0, or MILL_ECORRUPT */
int absences_decode(struct absences *a, struct slice bytes, struct error *e)
    __attribute__((warn_unused_result));
