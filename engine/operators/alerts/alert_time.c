#include "operators/alerts/alert_time.h"

#include "base/min_max.h"
#include "pipeline/flow/jump.h"

static struct alert_moment moment_by_clock(const struct graph_stage *stage,
                                           const struct stage_task *t)
{
    int64_t max_outage_ms = (int64_t)settings_count_or_zero(&stage->settings, "max_outage_ms");
    struct absence_pause pause = {0};
    if (max_outage_ms > 0) {
        pause = absences_pause(t->absences, max_outage_ms);
    }
    return (struct alert_moment){.is_by_clock = true,
                                 .held_ms = UINT64_MAX,
                                 .due_ms = pause.is_unsure ? 0 : (uint64_t)stage_timers_ms(t) + 1,
                                 .heard_ms = (uint64_t)stage_expiry_ms(t) + 1,
                                 .pause = pause,
                                 .now_ms = not_negative(t->clock_ms),
                                 .offset_ms = t->clock_offset_ms};
}

/*
 * The end of the input may move the watermark far beyond the latest record, to the end of a window.
 * That must not make any key silent.
 */
static struct alert_moment moment_by_events(const struct stage_task *t)
{
    bool is_end = t->watermark_ms == WATERMARK_END;
    struct alert_moment at = {.held_ms = is_end ? UINT64_MAX : not_negative(t->watermark_ms),
                              .earliest_ms = not_negative(t->before_ms)};
    at.due_ms = min_u64(at.held_ms, not_negative(t->last_record_ms));
    at.now_ms = min_u64(at.earliest_ms, at.due_ms);
    return at;
}

/* During a snapshot, and in its last epoch, no value is held: its key would be judged by a value
 * that is already replaced. */
struct alert_moment alert_moment_of(const struct graph_stage *stage, const struct stage_task *t)
{
    struct alert_moment at =
        stage->event_count == 0 ? moment_by_clock(stage, t) : moment_by_events(t);
    if (settings_flag(&stage->settings, "may_wake")) {
        /* A record in the backlog may yet replace the value that a key would wake with. */
        at.woken_ms = not_negative(t->moment.time_ms - (t->clock_ms - stage_timers_ms(t)));
    }
    bool is_partial = t->lag.is_loading || t->lag.was_loading;
    if (is_partial && settings_flag(&stage->settings, "awaits_snapshots")) {
        at.is_withheld = true;
        at.held_ms = UINT64_MAX;
        at.due_ms = t->lag.is_loading ? 0 : at.due_ms;
        at.woken_ms = t->lag.is_loading ? 0 : at.woken_ms;
    }
    return at;
}

void alert_cut_repeats(const struct stage_chunk *c, struct alert_key *k,
                       const struct alert_rules *r, uint64_t until_ms)
{
    alert_skip_repeats(k, r, until_ms);
    stage_chunk_warn(
        c, "repeats",
        "event time jumped by more than %d times repeat_every, so further "
        "repeats in it were left out; if some records have wrong times, give event_time "
        "the option max_jump",
        ALERT_REPEATS_MAX);
}

void alert_skip_unset_clock(const struct stage_chunk *c, struct alert_key *k,
                            const struct alert_rules *r, uint64_t until_ms)
{
    bool is_active = alert_is_active(k->status);
    uint64_t from_ms = is_active && k->told_ms > k->last_ms ? k->told_ms : k->last_ms;
    bool is_unset = jump_judge_leap(k->last_ms, until_ms) != LEAP_USUAL;
    enum jump_leap leap = is_unset ? jump_judge_leap(from_ms, until_ms) : LEAP_USUAL;
    if (leap == LEAP_FROM_1970) {
        alert_skip_time(k, until_ms);
    } else if (leap == LEAP_SUSPECT && r->repeat_ms > 0 && is_active) {
        alert_skip_repeats(k, r, until_ms);
    } else {
        return;
    }
    stage_chunk_warn(c, "unset clock",
                     "event time jumped by over ten years, as when a device sets its clock, "
                     "so the alert gives no %s for these years; filter out records whose clock is "
                     "not set before event_time",
                     leap == LEAP_FROM_1970 ? "rows" : "repeats");
}
