#include "job/epoch/timing.h"

/* A new tail has a weight of 1/NEW_SHARE in the average, so one slow epoch is soon forgotten. */
#define NEW_SHARE 4

/* A busy machine may delay an epoch by so much. */
#define SLACK_MS 500

/* So old a clock would make keys expire too early. */
#define STALE_MS 10000

/* An epoch that a command waits for takes input for at least this long, and for this share of the
 * time that the command has waited. It is not shortened for a smaller gain. */
#define HURRY_US      200000
#define HURRY_SHARE   4
#define HURRY_GAIN_US 3000000

/* Kafka's client fetches so little input during a tail. Handing it out takes a small share of that
 * time. */
#define LIGHT_BYTES (1 << 20)
#define LIGHT_SHARE 8

/* Outputs and os.time() may show only the seconds of a batch time. */
#define REST_STEP_MS 1000

static int64_t longest_gap_ms(const struct timing *t, int64_t interval_ms)
{
    return 2 * (t->pace_ms > interval_ms ? t->pace_ms : interval_ms) + SLACK_MS;
}

bool timing_is_stale(const struct timing *t, const struct clock *clock, int64_t interval_ms)
{
    return (clock_elapsed(clock) - t->clocked_us) / 1000 >
           longest_gap_ms(t, interval_ms) + STALE_MS;
}

/* The pace rises with each late epoch, so a job that is always slow does not count as frozen. */
void timing_watch(struct timing *t, int64_t elapsed_ms, int64_t interval_ms)
{
    int64_t most_ms = longest_gap_ms(t, interval_ms);
    t->was_frozen = elapsed_ms > most_ms;
    t->frozen_ms += t->was_frozen ? elapsed_ms : 0;
    int64_t seen_ms = t->was_frozen ? most_ms : elapsed_ms;
    int64_t kept_ms = t->pace_ms - t->pace_ms / NEW_SHARE / 2;
    t->pace_ms = seen_ms > kept_ms ? seen_ms : kept_ms;
}

void timing_begin(struct timing *t, const struct clock *clock)
{
    t->begun_us = clock_elapsed(clock);
    t->cut_us = 0;
    t->is_short = false;
    t->scheduling_us = t->due_us > 0 ? t->begun_us - t->due_us : 0;
}

void timing_note_input(struct timing *t, uint64_t bytes, bool has_all)
{
    t->is_light = t->is_instance && has_all && bytes < LIGHT_BYTES;
}

/* @return in [1, 2 * interval_ms) */
static int64_t input_ms(const struct timing *t, int64_t interval_ms, int64_t now_ms)
{
    int64_t past = now_ms % interval_ms;
    int64_t left = interval_ms - (past < 0 ? past + interval_ms : past);
    int64_t tail_ms = t->tail_us / 1000;
    int64_t least = tail_ms < interval_ms ? tail_ms : interval_ms;
    least /= t->is_light ? LIGHT_SHARE : 1;
    return left < least ? left + interval_ms : left;
}

int64_t timing_set_due(struct timing *t, int64_t interval_ms, const struct clock *clock)
{
    int64_t from_ms = clock_now_ms(clock) - t->doubted_ms + t->early_ms;
    int64_t wait_ms = t->early_ms + input_ms(t, interval_ms, from_ms);
    t->due_us = clock_elapsed(clock) + wait_ms * 1000;
    return t->due_us;
}

bool timing_hurry(struct timing *t, const struct clock *clock)
{
    int64_t now_us = clock_elapsed(clock);
    t->wanted_us = t->wanted_us == 0 ? now_us : t->wanted_us;
    int64_t due_us = now_us + HURRY_US + (now_us - t->wanted_us) / HURRY_SHARE;
    if (t->due_us - due_us < HURRY_GAIN_US) {
        return false;
    }
    t->due_us = due_us;
    t->is_short = true;
    return true;
}

int64_t timing_batch_time(const struct timing *t, int64_t last_ms, int64_t usual_ms, int64_t now_ms)
{
    int64_t step_ms = t->is_instance && last_ms + REST_STEP_MS >= usual_ms ? 1 : REST_STEP_MS;
    bool is_rest = t->has_rest && usual_ms > now_ms && last_ms + step_ms < usual_ms;
    return is_rest ? last_ms + step_ms : usual_ms;
}

void timing_cut(struct timing *t, const struct clock *clock)
{
    t->cut_us = clock_elapsed(clock);
}

int64_t timing_end(struct timing *t, const struct clock *clock)
{
    int64_t now_us = clock_elapsed(clock);
    if (t->cut_us > 0) {
        int64_t tail_us = now_us - t->cut_us;
        t->tail_us = t->tail_us == 0 ? tail_us : t->tail_us + (tail_us - t->tail_us) / NEW_SHARE;
    }
    bool by_time = t->due_us > t->begun_us && t->due_us <= now_us;
    return now_us - (by_time ? t->due_us : t->begun_us);
}
