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
    uint64_t gap_ms;
    double rolls_over_at; /**< 0: it never does */
};

struct meter_series {
    bool is_live;     /**< the next reading may still come in time; else the rest is void */
    uint64_t time_ms; /**< of the latest reading */
    double value;
    uint64_t end_ms; /**< of the pane that time_ms is in */
    double amount;   /**< of that pane, and not given yet; likewise the next */
    uint64_t known_ms;
};

struct meter_key {
    uint64_t last_ms; /**< of the latest record */
    bool is_open;     /**< the pane of last_ms is not complete */
    uint64_t open_ms; /**< a time in the first pane that is not complete */
    uint64_t open_end_ms;
    struct meter_series series[METER_SERIES_MAX];
};

enum meter_event_kind { METER_PIECE, METER_COMPLETE, METER_GAP, METER_RESET, METER_ROLL_OVER };

struct meter_event {
    enum meter_event_kind kind;
    uint32_t series;
    uint64_t time_ms; /**< a time in the pane; or that of the reading before a gap or a fall */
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
/** No more records before this time will come. */
void meter_advance(struct meter *m, struct meter_key *k, uint64_t now_ms);
/** No more records will come: gives all that the key has, and leaves it empty. */
void meter_finish(struct meter *m, struct meter_key *k);

/** Returns the first time at which meter_advance has something to do. METER_NEVER: the key is
 * empty. */
uint64_t meter_due(const struct meter *m, const struct meter_key *k);
