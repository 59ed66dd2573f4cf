#include "operators/alerts/alert_key.h"

#include "base/check.h"
#include "base/min_max.h"
#include "pipeline/data/msgpack_short.h"

static void tell(struct alert_key *k, struct alert_row row, struct alert_rows *rows)
{
    check(rows->count < ALERT_ROWS_MAX);
    row.since_ms = k->since_ms;
    row.value = k->latest.value;
    rows->items[rows->count++] = row;
    k->told_ms = row.time_ms;
}

static void become(struct alert_key *k, enum alert_status status)
{
    k->status = status;
    k->is_between = k->is_clearing = false;
    k->bad = (struct alert_sample){.verdict = VERDICT_FAILED};
}

static void resolve(struct alert_key *k, enum alert_cause cause, uint64_t time_ms,
                    struct alert_rows *rows)
{
    struct alert_row row = {
        .status = ALERT_WELL, .was = k->status, .cause = cause, .time_ms = time_ms};
    tell(k, row, rows);
    become(k, ALERT_WELL);
}

static void fire(struct alert_key *k, uint64_t time_ms, struct alert_rows *rows)
{
    become(k, ALERT_FIRING);
    tell(k, (struct alert_row){.status = ALERT_FIRING, .time_ms = time_ms}, rows);
}

/* --- durations --- */

static uint64_t silent_after(const struct alert_key *k, const struct alert_rules *r)
{
    return r->asks_silence ? k->silent_ms : r->silent_ms;
}

static uint64_t hold_of(const struct alert_key *k, const struct alert_rules *r)
{
    return r->asks_hold ? k->hold_ms : r->hold_ms;
}

/* From when `hold` counts, by a bad value. */
static uint64_t since_by(const struct alert_key *k, const struct alert_rules *r,
                         const struct alert_sample *s)
{
    return r->asks_since && s->answers.since_ms != ALERT_NEVER ? s->answers.since_ms : k->began_ms;
}

/* Whether a firing key has been bad for as long as a bad value demands. */
static bool has_held(const struct alert_key *k, const struct alert_rules *r,
                     const struct alert_sample *s, uint64_t time_ms)
{
    if (alert_holds_by_value(r) && s->verdict != VERDICT_BAD) {
        return true; /* the functions have failed */
    }
    return since_by(k, r, s) + (r->asks_hold ? s->answers.hold_ms : r->hold_ms) <= time_ms;
}

/* A well key has a state only if something may happen to it without a record. */
static enum alert_status status_if_well(const struct alert_key *k, const struct alert_rules *r)
{
    bool is_kept = r->silent_ms > 0 || r->asks_silence || r->keeps_well || k->wake_ms != 0;
    return is_kept ? ALERT_WELL : ALERT_UNKNOWN;
}

/* --- verdicts --- */

/* Apply the verdict of the latest value to a key that neither fires nor is silent.
 * @param began_ms  since when the verdict holds */
static void follow_verdict(struct alert_key *k, const struct alert_rules *r, uint64_t began_ms,
                           uint64_t time_ms, struct alert_rows *rows)
{
    if (k->latest.verdict == VERDICT_BAD) {
        k->began_ms = k->status == ALERT_PENDING ? k->began_ms : began_ms;
        k->status = ALERT_PENDING;
        k->since_ms = since_by(k, r, &k->latest);
        k->hold_ms = k->latest.answers.hold_ms;
    } else if (k->latest.verdict != VERDICT_FAILED) {
        k->status = ALERT_WELL;
    }
    bool waits = hold_of(k, r) > 0 || k->since_ms > time_ms || r->is_withheld;
    if (k->status == ALERT_PENDING && !waits) {
        fire(k, time_ms, rows);
    } else if (k->status == ALERT_WELL) {
        k->status = status_if_well(k, r);
    }
}

/* --- time --- */

/* When the key has been quiet for so long. */
static uint64_t quiet_due(const struct alert_key *k, const struct alert_rules *r, uint64_t for_ms)
{
    uint64_t due_ms = k->last_ms + absence_pause_after(&r->pause, k->last_ms) + for_ms;
    bool is_unheard = due_ms >= r->unheard_from_ms && due_ms < r->unheard_until_ms;
    return is_unheard ? r->unheard_until_ms : due_ms;
}

static uint64_t forget_due(const struct alert_key *k, const struct alert_rules *r)
{
    if (r->slide_ms > 0 && k->status == ALERT_WELL) {
        return k->last_ms + r->slide_ms; /* it waits to wake, but its result is outdated by then */
    }
    return r->forget_ms > 0 && !k->is_listed ? quiet_due(k, r, r->forget_ms) : ALERT_NEVER;
}

static uint64_t silence_due(const struct alert_key *k, const struct alert_rules *r)
{
    uint64_t for_ms = silent_after(k, r);
    return for_ms > 0 && k->status != ALERT_SILENT ? quiet_due(k, r, for_ms) : ALERT_NEVER;
}

static uint64_t clear_due(const struct alert_key *k, const struct alert_rules *r)
{
    return k->is_clearing ? k->good_ms + r->clear_ms : ALERT_NEVER;
}

/* One empty window is enough: those after it have the same value. */
static uint64_t window_due(const struct alert_key *k, const struct alert_rules *r)
{
    bool is_bad = k->status == ALERT_PENDING || k->status == ALERT_FIRING;
    bool has_result = k->latest.end_ms != 0 && !k->latest.is_filled;
    return r->slide_ms > 0 && is_bad && has_result ? k->last_ms + r->slide_ms : ALERT_NEVER;
}

/* The next deadline that neither hold nor repeat_every sets. */
static uint64_t end_due(const struct alert_key *k, const struct alert_rules *r)
{
    return min_u64(min_u64(forget_due(k, r), silence_due(k, r)),
                   min_u64(clear_due(k, r), window_due(k, r)));
}

uint64_t alert_due(const struct alert_key *k, const struct alert_rules *r)
{
    if (k->status == ALERT_UNKNOWN) {
        return ALERT_NEVER;
    }
    uint64_t due_ms = end_due(k, r);
    if (k->status == ALERT_PENDING) {
        uint64_t hold_ms = hold_of(k, r);
        return hold_ms == ALERT_FOREVER ? due_ms : min_u64(due_ms, k->since_ms + hold_ms);
    }
    bool repeats = r->repeat_ms > 0 && alert_is_active(k->status);
    return repeats ? min_u64(due_ms, k->told_ms + r->repeat_ms) : due_ms;
}

bool alert_misses_window(const struct alert_key *k, const struct alert_rules *r)
{
    return window_due(k, r) != ALERT_NEVER && window_due(k, r) == alert_due(k, r);
}

void alert_await(struct alert_key *k, uint64_t time_ms)
{
    check(k->status == ALERT_UNKNOWN);
    *k = (struct alert_key){
        .status = ALERT_WELL,
        .last_ms = time_ms,
        .since_ms = time_ms,
        .latest.value = MSGPACK_NIL_VALUE,
        .is_listed = true,
        .is_awaited = true,
    };
}

void alert_forget(struct alert_key *k, enum alert_cause cause, uint64_t time_ms,
                  struct alert_rows *rows)
{
    if (alert_is_active(k->status)) {
        resolve(k, cause, time_ms, rows);
    }
    *k = (struct alert_key){.status = ALERT_UNKNOWN};
}

void alert_do_due(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                  struct alert_rows *rows)
{
    uint64_t due_ms = alert_due(k, r);
    check(due_ms <= time_ms && due_ms != ALERT_NEVER && !alert_misses_window(k, r));
    struct alert_row row = {.status = k->status, .time_ms = time_ms};
    if (due_ms == forget_due(k, r)) {
        alert_forget(k, CAUSE_FORGOTTEN, time_ms, rows);
    } else if (due_ms == silence_due(k, r)) {
        row.status = ALERT_SILENT;
        row.was = k->status == ALERT_FIRING ? ALERT_FIRING : ALERT_UNKNOWN;
        become(k, ALERT_SILENT);
        k->since_ms = k->last_ms;
        tell(k, row, rows);
    } else if (due_ms == clear_due(k, r)) {
        resolve(k, CAUSE_CLEARED, time_ms, rows);
        k->status = status_if_well(k, r);
    } else if (k->status == ALERT_PENDING) {
        fire(k, time_ms, rows);
    } else {
        row.cause = CAUSE_REPEATED;
        tell(k, row, rows);
    }
}

void alert_skip_repeats(struct alert_key *k, const struct alert_rules *r, uint64_t until_ms)
{
    until_ms = min_u64(until_ms, end_due(k, r));
    if (r->repeat_ms > 0 && until_ms > k->told_ms) {
        k->told_ms += (until_ms - 1 - k->told_ms) / r->repeat_ms * r->repeat_ms;
    }
}

void alert_skip_time(struct alert_key *k, uint64_t until_ms)
{
    k->last_ms = k->told_ms = k->good_ms = until_ms;
    if (!alert_is_active(k->status)) {
        bool has_own_since = k->status == ALERT_PENDING && k->since_ms != k->began_ms;
        k->since_ms = has_own_since ? k->since_ms : until_ms;
        k->began_ms = until_ms;
    }
}

/* --- records --- */

static void keep_sample(struct alert_key *k, const struct alert_sample *s)
{
    k->latest = *s;
    k->silent_ms = s->answers.silent_ms;
    k->wake_ms = s->answers.wake_ms;
}

static void take_sample(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                        const struct alert_sample *s, struct alert_rows *rows)
{
    if (k->status == ALERT_FIRING && s->verdict != VERDICT_BAD && !k->is_between) {
        k->is_between = true;
        k->bad = k->latest;
    } else if (k->status == ALERT_FIRING && s->verdict == VERDICT_BAD) {
        become(k, ALERT_FIRING);
    }
    keep_sample(k, s);
    /* Time goes back after --reset-time, and after a record that was ahead at the end of a run. */
    k->since_ms = min_u64(k->since_ms, time_ms);
    k->began_ms = min_u64(k->began_ms, time_ms);
    k->told_ms = min_u64(k->told_ms, time_ms);
    k->good_ms = k->is_clearing ? min_u64(k->good_ms, time_ms) : time_ms;
    k->is_clearing = k->status == ALERT_FIRING && s->verdict == VERDICT_GOOD;
    if (k->status == ALERT_SILENT) {
        resolve(k, CAUSE_BACK, time_ms, rows);
    } else if (k->is_clearing && r->clear_ms == 0) {
        resolve(k, CAUSE_CLEARED, time_ms, rows);
    } else if (k->status == ALERT_FIRING && alert_holds_by_value(r) &&
               !has_held(k, r, s, time_ms)) {
        resolve(k, CAUSE_CHANGED, time_ms, rows);
        k->status = ALERT_PENDING;
    }
    if (k->status != ALERT_FIRING) {
        follow_verdict(k, r, time_ms, time_ms, rows);
    }
}

void alert_take(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                const struct alert_sample *s, struct alert_rows *rows)
{
    bool is_correction = r->counts_from_window && s->end_ms > 0 && (uint64_t)s->end_ms <= time_ms;
    uint64_t heard_ms = is_correction ? (uint64_t)s->end_ms - 1 : time_ms;
    if (k->status == ALERT_UNKNOWN && r->forget_ms > 0 && heard_ms + r->forget_ms < time_ms) {
        return;
    }
    k->last_ms = heard_ms;
    k->is_awaited = false;
    uint64_t for_ms = r->asks_silence ? s->answers.silent_ms : r->silent_ms;
    if (k->status == ALERT_SILENT && for_ms > 0 && k->last_ms + for_ms < time_ms) {
        keep_sample(k, s);
        return;
    }
    take_sample(k, r, time_ms, s, rows);
}

/* --- another script, table or moment --- */

bool alert_stays_silent(const struct alert_key *k, const struct alert_rules *r, uint64_t time_ms)
{
    uint64_t for_ms = silent_after(k, r);
    return k->status == ALERT_SILENT && for_ms > 0 && k->last_ms + for_ms <= time_ms;
}

static bool has_condition(const struct alert_key *k, const struct alert_rules *r)
{
    bool waits = k->is_clearing && r->clear_ms > 0 && k->latest.verdict == VERDICT_GOOD;
    if (k->latest.verdict != VERDICT_BETWEEN && !waits) {
        return k->latest.verdict != VERDICT_GOOD;
    }
    return k->is_between && (k->bad.verdict == VERDICT_BAD || k->bad.verdict == VERDICT_FAILED);
}

static void renew_answers(struct alert_key *k, const struct alert_rules *r)
{
    if (k->latest.verdict != VERDICT_FAILED) {
        k->silent_ms = k->latest.answers.silent_ms;
        k->wake_ms = k->latest.answers.wake_ms;
    } else if (alert_is_woken(k, r)) {
        k->wake_ms = 0;
    }
}

void alert_judge_again(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                       struct alert_rows *rows)
{
    uint64_t began_ms = alert_is_woken(k, r) ? time_ms : k->last_ms;
    renew_answers(k, r);
    if (k->status == ALERT_UNKNOWN || alert_stays_silent(k, r, time_ms)) {
        return;
    }
    k->latest.verdict = k->is_awaited ? VERDICT_GOOD : k->latest.verdict;
    bool goes_on = k->status == ALERT_FIRING && has_condition(k, r);
    bool is_by_latest = k->latest.verdict == VERDICT_BAD || k->latest.verdict == VERDICT_FAILED;
    if (goes_on && has_held(k, r, is_by_latest ? &k->latest : &k->bad, time_ms)) {
        if (k->latest.verdict == VERDICT_BAD) {
            become(k, ALERT_FIRING);
        }
        k->is_clearing = k->is_clearing && k->latest.verdict != VERDICT_BETWEEN;
        return;
    }
    if (alert_is_active(k->status)) {
        resolve(k, CAUSE_CHANGED, time_ms, rows);
    }
    k->status = goes_on ? ALERT_PENDING : k->status;
    follow_verdict(k, r, began_ms, time_ms, rows);
}

void alert_wake(struct alert_key *k, const struct alert_rules *r, uint64_t time_ms,
                struct alert_rows *rows)
{
    check(alert_is_woken(k, r));
    if (k->status == ALERT_SILENT || k->is_awaited) {
        alert_judge_again(k, r, time_ms, rows);
    } else if (k->latest.verdict == VERDICT_FAILED) {
        k->wake_ms = 0;
        k->status = k->status == ALERT_WELL ? status_if_well(k, r) : k->status;
    } else {
        const struct alert_sample same = k->latest;
        take_sample(k, r, time_ms, &same, rows);
    }
}
