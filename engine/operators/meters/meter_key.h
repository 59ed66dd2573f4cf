/*
 * What the readings of one key come to. Each aggregate has a *series* of readings. The interval
 * between two of them is cut at the borders of panes, and added up in the order of time. So the
 * *piece* that a series gives for a pane does not depend on batches.
 *
 *     readings   x────x─────────────x──x · · · · · · · · · x───x
 *     panes      |         |         |         |         |         |
 *     pieces     └────1────┴────2────┴3┘   beyond max_gap  └─4─┘
 *
 * A pane is *complete* when it has ended and no series can add to it any more.
 *
 * After max_gap a series ends, unless it is a counter's. That one *rests*: it delays no pane, and
 * its next reading gives the whole increase to that reading's pane. A series that *holds* has no
 * max_gap. It needs no next reading, and gives its piece when the pane ends.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "pipeline/flow/window.h"

#define METER_SERIES_MAX 24 /**< each has two of the columns of a summary */
#define METER_NEVER      UINT64_MAX

/** operators/meters/aggregates.lua has the same numbers. */
enum meter_shape {
    METER_COUNTER, /**< a piece has a share of the increase */
    METER_STEPS,   /**< a piece has the area under the readings, in value times ms */
    METER_LINES
};

/* The id of a series tells it from others, in this script and in later ones. It has three hashes.
 */
#define METER_ID_SOURCE  UINT64_C(0xfffff00000000) /**< of what is read of a record */
#define METER_ID_NAME    UINT64_C(0x00000fffff000) /**< of the aggregate's name */
#define METER_ID_OPTIONS UINT64_C(0x0000000000fff) /**< of the rest of its rule */

/** Whether a reading that came with an id is one of a series. */
static inline bool meter_is_source(double given_id, uint64_t id)
{
    double first = (double)(id & METER_ID_SOURCE);
    return given_id >= first && given_id <= first + (double)(METER_ID_NAME | METER_ID_OPTIONS);
}

struct meter_rule {
    uint64_t id;
    enum meter_shape shape;
    uint64_t gap_ms;      /**< 0: the series holds */
    uint64_t forget_ms;   /**< how long a series rests or holds after a reading; at least gap_ms */
    double rolls_over_at; /**< 0: it never does */
    bool doubts_leaps;    /**< meter_counter.h; else each fall is a reset or a roll-over */
};

/** These are stored, like the next. */
enum meter_phase { METER_ABSENT, METER_LIVE, METER_RESTS };

/** What the next reading of a counter decides. */
enum meter_doubt {
    METER_SURE,
    METER_WAITS,  /**< `other` is a leap at other_ms that has not been counted */
    METER_LEAPT,  /**< `value` is a leap from `other` that has been counted */
    METER_ZEROED, /**< the counter has fallen from `other`, and each reading since was 0 */
    METER_DIPPED, /**< the latest reading was below `value` */
    METER_STAYS, /**< it has leapt from `other` or risen from 0, and each reading since was equal */
    METER_WAITS_AT_ZERO, /**< as METER_WAITS; the leap is several zeros, the last at other_ms */
};

struct meter_series {
    enum meter_phase phase; /**< METER_ABSENT: the rest is void */
    enum meter_doubt doubt;
    uint64_t read_ms; /**< of the latest reading that counts */
    double value;
    uint64_t other_ms; /**< of `other` */
    double other;
    uint64_t time_ms; /**< it adds nothing before this time any more; at least read_ms */
    uint64_t end_ms;  /**< of the pane that time_ms is in */
    double amount;    /**< of that pane, and not given yet; likewise the next */
    uint64_t known_ms;
};

/** Whether `other` is a leap that has not been counted. */
static inline bool meter_waits(const struct meter_series *s)
{
    return s->doubt == METER_WAITS || s->doubt == METER_WAITS_AT_ZERO;
}

struct meter_key {
    uint64_t last_ms; /**< of the latest record, or as far as a series has held */
    bool is_open;     /**< the pane of last_ms is not complete */
    uint64_t open_ms; /**< a time in the first pane that is not complete */
    uint64_t open_end_ms;
    struct meter_series series[METER_SERIES_MAX];
};

enum meter_event_kind {
    METER_PIECE,
    METER_COMPLETE,
    METER_GAP,
    METER_RESET,
    METER_HIGH_RESET, /**< a confirmed reset, for which counter_fall_is_costly is true */
    METER_ROLL_OVER,
    METER_GLITCH,
    METER_LONG_DIP,   /**< a glitch that follows a dip */
    METER_TAKEN_BACK, /**< a glitch whose increase a window has got */
    METER_JUMP,       /**< a counted leap that later readings make unlikely */
    METER_LONE_JUMP,  /**< a tenfold rise that is counted, since no reading has followed in time */
    METER_GUESS,      /**< after several zeros, a counter is far above its old value */
    METER_FORGOTTEN,  /**< a series has rested or held for forget_ms */
    METER_UNDECIDED,  /**< no reading has followed a costly fall, by max_gap or the end of the input
                       */
    METER_EVENT_KINDS
};

struct meter_event {
    enum meter_event_kind kind;
    uint32_t series;
    uint64_t time_ms; /**< a time in the pane; of other events, that of the latest reading */
    double amount;    /**< of a piece, like the next */
    uint64_t known_ms;
};

/** What all keys share. The caller sets the fields up to `context`, and zeroes the others. */
struct meter {
    struct meter_rule rules[METER_SERIES_MAX];
    uint32_t count;
    const struct window_shape *window; /**< NULL: there is one pane, which never ends */
    bool is_eager;                     /**< each interval gives its pieces at once */
    uint64_t wait_ms;                  /**< no pane is complete sooner than this after its end */
    uint64_t closed_ms;                /**< the window's watermark before the epoch */
    void (*tell)(void *context, const struct meter_event *event);
    void *context;

    uint64_t reached_ms; /**< the least watermark that agrees with what has happened */
    uint64_t pane_from_ms;
    uint64_t pane_end_ms; /**< the pane that was found last */
};

/** Sets the ends of the panes of a key that was read from the store. */
void meter_find_panes(struct meter *m, struct meter_key *k);

/** Begins a record. All earlier ones have been taken. */
void meter_begin_record(struct meter *m, struct meter_key *k, uint64_t time_ms);
/** Takes a reading of the record that has begun. @param value  finite */
void meter_read(struct meter *m, struct meter_key *k, uint32_t series, double value);
/** Begins a late record, which counts from a time on. It opens no pane. */
void meter_begin_late(struct meter *m, struct meter_key *k, uint64_t from_ms);
/**
 * Takes a late reading of a series that holds. It has no effect if the series has a newer one.
 * @param read_ms  its own time, at most from_ms
 */
void meter_read_late(struct meter *m, struct meter_key *k, uint32_t series, double value,
                     uint64_t read_ms);
/** No more records before this time will come. */
void meter_advance(struct meter *m, struct meter_key *k, uint64_t now_ms);
/**
 * The input has ended at a time: gives all that the key has, and completes its panes. Series that
 * rest or hold stay for a later run.
 */
void meter_finish(struct meter *m, struct meter_key *k, uint64_t end_ms);

/** Returns the first time at which meter_advance has something to do. METER_NEVER: the key is
 * empty. */
uint64_t meter_due(const struct meter *m, const struct meter_key *k);
