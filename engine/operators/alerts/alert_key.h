/*
 * The state machine of one key of an alert. docs/reference/operators/alerts.md has the rules as
 * tables.
 *
 *     well ──bad──► pending ──hold──► firing ──good, for clear_hold──► well
 *     well, pending, firing ──silent_after──► silent ──any record──► well
 *
 * A key of the option `keys` is *listed*. Until it has a record, it is well and *awaited*.
 *
 * A key whose functions have asked the clock, as by mill.passed, *wakes* when an answer changes:
 * its latest value is judged again.
 *
 * Times are in ms, of event time or of the steady clock. Those of waking are batch times.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "pipeline/flow/absence.h"

#define ALERT_NEVER    UINT64_MAX
#define ALERT_ROWS_MAX 2                   /**< of one step */
#define ALERT_FOREVER  ((uint64_t)1 << 53) /**< a `hold` that never ends: options.FOREVER */

/** The store has these numbers, and operators/alerts/stage.lua has those of all three enums. */
enum alert_status {
    ALERT_UNKNOWN = 0, /**< the key has no state */
    ALERT_WELL = 1,
    ALERT_PENDING = 2,
    ALERT_FIRING = 3,
    ALERT_SILENT = 4
};

/** What the script's functions say of a value. */
enum alert_verdict {
    VERDICT_FAILED = 0,
    VERDICT_GOOD = 1,
    VERDICT_BETWEEN = 2, /**< neither `when` nor `clear` is true */
    VERDICT_BAD = 3
};

enum alert_cause {
    CAUSE_NONE = 0,
    CAUSE_CLEARED = 1,
    CAUSE_BACK = 2,
    CAUSE_FORGOTTEN = 3,
    CAUSE_CHANGED = 4,
    CAUSE_REPEATED = 5,
    CAUSE_WITHDRAWN = 6,
    CAUSE_UNLISTED = 7
};

/** 0: the script does not have the option. */
struct alert_rules {
    uint64_t hold_ms;
    uint64_t clear_ms;
    uint64_t silent_ms;
    uint64_t repeat_ms;
    uint64_t forget_ms;
    uint64_t slide_ms;          /**< of the windows before, if one without a result stands for 0 */
    struct absence_pause pause; /**< by the clock: time in which a source was down */
    /** By the clock: a silence that would be long enough in this span is not sure before its end.
     */
    uint64_t unheard_from_ms;
    uint64_t unheard_until_ms;
    bool is_withheld; /**< the values may be of half a snapshot, so only a deadline fires a key */
    bool counts_from_window; /**< silence counts from a result's window, and not from its change */

    /* The option is a function, so struct alert_answers has its values. */
    bool asks_hold;
    bool asks_since;
    bool asks_silence;
    bool keeps_well;   /**< an edited table may make any key bad, so each has a state */
    uint64_t woken_ms; /**< keys wake up to this time, inclusive */
};

/** What the script's functions give for a value, beside the verdict. */
struct alert_answers {
    uint64_t hold_ms;   /**< of a bad value, like the next */
    uint64_t since_ms;  /**< ALERT_NEVER: `hold` counts from the first bad record */
    uint64_t silent_ms; /**< 0: the key does not fall silent */
    uint64_t wake_ms;   /**< 0: the clock changes nothing */
};

/** A value of a key. */
struct alert_sample {
    struct slice value; /**< msgpack, borrowed; empty: there is no sample */
    int64_t start_ms;   /**< of its window; start and end are 0 without a window */
    int64_t end_ms;
    enum alert_verdict verdict;
    bool is_filled; /**< the window had no record */
    struct alert_answers answers;
};

struct alert_key {
    enum alert_status status;
    uint64_t last_ms;   /**< of its latest record or window; or since when it is awaited */
    uint64_t since_ms;  /**< as in rows; of a pending key, too */
    uint64_t told_ms;   /**< of its latest row */
    uint64_t good_ms;   /**< with is_clearing: of the first record in the run of good ones */
    uint64_t began_ms;  /**< pending or firing: of the first record in the run of bad ones */
    uint64_t hold_ms;   /**< pending, with asks_hold: the answer for its latest value */
    uint64_t silent_ms; /**< with asks_silence: the answer for its latest value */
    uint64_t wake_ms;   /**< the answer for its latest value */
    struct alert_sample latest;
    bool is_listed;
    bool is_awaited;  /**< `latest` is nil, and only the function of silent_after may get it */
    bool is_clearing; /**< the key fires, and waits for the end of clear_hold */
    bool is_between;  /**< the key fires though `when` is false */
    /** With is_between: the latest bad value, unless that is too large to keep. */
    struct alert_sample bad;
};

struct alert_row {
    enum alert_status status; /**< ALERT_WELL: resolved */
    enum alert_status was;    /**< ALERT_UNKNOWN: the row ends no other status */
    enum alert_cause cause;
    uint64_t time_ms;
    uint64_t since_ms;
    struct slice value;
};

struct alert_rows {
    struct alert_row items[ALERT_ROWS_MAX];
    uint32_t count;
};

static inline bool alert_is_active(enum alert_status status)
{
    return status == ALERT_FIRING || status == ALERT_SILENT;
}

/** Whether a value says when the key's `hold` ends, which may be before the value has come. */
static inline bool alert_holds_by_value(const struct alert_rules *r)
{
    return r->asks_hold || r->asks_since;
}

static inline bool alert_is_woken(const struct alert_key *k, const struct alert_rules *r)
{
    return k->wake_ms != 0 && k->wake_ms <= r->woken_ms;
}

/** Returns the time of the key's next deadline, or ALERT_NEVER. */
uint64_t alert_due(const struct alert_key *k, const struct alert_rules *r);

/** Whether the key's next deadline is that of a window without a result. Then the caller must not
 *  call alert_do_due, but give that window's sample to alert_take. */
bool alert_misses_window(const struct alert_key *k, const struct alert_rules *r);

/** Make an unknown key a listed one, whose silence counts from `time_ms`. */
void alert_await(struct alert_key *k, uint64_t time_ms);

/* Each of the next five functions is one step of the state machine, and appends its rows. */

/** Apply the key's next deadline. @param time_ms  when it happens: alert_due or later */
void alert_do_due(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                  struct alert_rows *rows);
/** @param s  has a verdict that is not VERDICT_FAILED */
void alert_take(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                const struct alert_sample *s, struct alert_rows *rows);
/**
 * Apply changed rules or functions. The key's samples must have the new functions' verdicts.
 * @param time_ms  not before any of the key's records and rows
 */
void alert_judge_again(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                       struct alert_rows *rows);
/** As alert_judge_again, for a key that is woken. Only its latest sample needs a verdict. */
void alert_wake(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                struct alert_rows *rows);
/** Make the key unknown, and resolve it if it fires or is silent. */
void alert_forget(struct alert_key *k, enum alert_cause cause, uint64_t time_ms,
                  struct alert_rows *rows);

/** Whether the key is silent, and its `silent_after` has passed. */
bool alert_stays_silent(const struct alert_key *k, const struct alert_rules *r, uint64_t time_ms);
/** Skip the repeats before `until_ms`, but not past the key's other deadlines. */
void alert_skip_repeats(struct alert_key *k, const struct alert_rules *r, uint64_t until_ms);
/** Take the time up to `until_ms` for no time at all: the key's deadlines count from then. */
void alert_skip_time(struct alert_key *k, uint64_t until_ms);
