#include "job/epoch/job_clock.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/min_max.h"

/* Epochs that are faster than the interval take the batch time ahead of a correct clock. A lead
 * beyond both limits is assumed to come from a wrong clock. */
#define LEAD_MS_MAX        (30LL * 60 * 1000)
#define LEAD_INTERVALS_MAX 100
/* Windows whose slides would need a larger common multiple are not realigned after a jump. */
#define SLIDES_MS_MAX (366LL * 24 * 3600 * 1000)

/* @return in [0, step) */
static int64_t rest_of(int64_t value, int64_t step)
{
    return (value % step + step) % step;
}

static bool is_jump(int64_t difference_ms)
{
    return llabs(difference_ms) > JOB_CLOCK_JUMP_MS;
}

static bool leads_too_far(int64_t time_ms, int64_t now_ms, int64_t interval_ms)
{
    return time_ms - now_ms > max_i64(LEAD_MS_MAX, LEAD_INTERVALS_MAX * interval_ms);
}

/* --- batch times that were used --- */

/* If no span is free, the nearest span grows. */
static void add_span(struct job_clock_kept *k, struct job_clock_span new)
{
    struct job_clock_span *nearest = NULL;
    int64_t least_ms = INT64_MAX;
    for (struct job_clock_span *s = k->spans; s < k->spans + JOB_CLOCK_SPANS; s++) {
        if (s->to_ms == 0) {
            *s = new;
            return;
        }
        int64_t gap_ms = max_i64(s->from_ms - new.to_ms, new.from_ms - s->to_ms);
        nearest = gap_ms < least_ms ? s : nearest;
        least_ms = min_i64(gap_ms, least_ms);
    }
    nearest->from_ms = min_i64(nearest->from_ms, new.from_ms);
    nearest->to_ms = max_i64(nearest->to_ms, new.to_ms);
}

static bool was_used(const struct job_clock_kept *k, int64_t time_ms)
{
    for (const struct job_clock_span *s = k->spans; s < k->spans + JOB_CLOCK_SPANS; s++) {
        if (s->from_ms <= time_ms && time_ms <= s->to_ms) {
            return true;
        }
    }
    return false;
}

/* --- jumps --- */

/* Make batch times continue from c->now_ms, while their steady scale continues as if the time were
 * `without_ms`. */
static void move_batch_time(struct job_clock *c, int64_t without_ms, int64_t interval_ms,
                            struct epoch_last *last)
{
    struct job_clock_kept *k = &c->kept;
    int64_t expected_ms = epoch_time(last->time_ms, interval_ms, without_ms);
    int64_t next_ms = c->now_ms - rest_of(c->now_ms, interval_ms);
    if (c->now_ms > without_ms) {
        next_ms = max_i64(next_ms, expected_ms);
    }
    if (k->first_ms <= last->time_ms) {
        add_span(k, (struct job_clock_span){k->first_ms, last->time_ms});
    }
    k->first_ms = next_ms;
    k->shift_ms += next_ms - expected_ms;
    last->time_ms += next_ms - expected_ms;
}

/* c->now_ms includes the jump already. A jump back by less than an interval repeats no batch
 * time. */
static void follow(struct job_clock *c, int64_t jump_ms, int64_t interval_ms,
                   struct epoch_last *last)
{
    c->kept.offset_ms += jump_ms;
    if (jump_ms < 0 && -jump_ms < interval_ms) {
        c->early_ms = -jump_ms;
    } else if (last->time_ms > 0) {
        move_batch_time(c, c->now_ms - jump_ms, interval_ms, last);
    }
}

/* The time since the boot can go back, too: a virtual machine may return to a snapshot. */
static int64_t jump_before_start(const struct job_clock *c, const struct clock_reading *now,
                                 const struct epoch_last *last)
{
    int64_t last_ms = last->clock_ms + c->kept.offset_ms;
    int64_t counted_ms = c->kept.booted_ms + now->since_boot_ms;
    bool is_same_boot = now->boot_id != 0 && now->boot_id == c->kept.boot_id &&
                        counted_ms >= last_ms - JOB_CLOCK_JUMP_MS;
    int64_t jump_ms = now->now_ms - (is_same_boot ? counted_ms : max_i64(last_ms, now->now_ms));
    return is_jump(jump_ms) ? jump_ms : 0;
}

static struct job_clock_news look_first(struct job_clock *c, const struct clock_reading *now,
                                        int64_t interval_ms, struct epoch_last *last)
{
    int64_t jump_ms = jump_before_start(c, now, last);
    c->now_ms = now->now_ms;
    c->booted_ms = now->now_ms - now->since_boot_ms;
    c->begun_ms = now->awake_ms;
    if (now->boot_id == c->kept.boot_id && !is_jump(c->booted_ms - c->kept.booted_ms)) {
        c->booted_ms = c->kept.booted_ms; /* ignore the small error of the reading */
    }
    if (last->time_ms == 0) {
        c->kept.first_ms = c->now_ms - rest_of(c->now_ms, interval_ms);
    }
    if (jump_ms != 0) {
        follow(c, jump_ms, interval_ms, last);
    } else if (!c->is_kept && leads_too_far(last->time_ms, c->now_ms, interval_ms)) {
        jump_ms = c->now_ms - last->time_ms; /* C(n) has waited for the clock, but not T(n) */
        move_batch_time(c, last->time_ms, interval_ms, last);
    }
    return (struct job_clock_news){jump_ms, jump_ms != 0, jump_ms};
}

static struct job_clock_news look_again(struct job_clock *c, const struct clock_reading *now,
                                        int64_t interval_ms, struct epoch_last *last)
{
    struct job_clock_news news = {0};
    int64_t jump_ms = now->now_ms - (c->booted_ms + now->since_boot_ms);
    c->now_ms = now->now_ms;
    if (!is_jump(jump_ms)) {
        c->doubted_ms = 0;
        return news;
    }
    if (c->doubted_ms == 0 || is_jump(jump_ms - c->doubted_ms)) {
        news.jump_ms = jump_ms - c->doubted_ms;
        c->doubted_since_ms = now->since_boot_ms;
    }
    c->doubted_ms = jump_ms;
    if (now->since_boot_ms - c->doubted_since_ms < JOB_CLOCK_DOUBT_MS) {
        c->now_ms -= jump_ms;
        return news;
    }
    c->doubted_ms = 0;
    c->booted_ms += jump_ms;
    follow(c, jump_ms, interval_ms, last);
    news.followed_ms = jump_ms;
    return news;
}

struct job_clock_news job_clock_look(struct job_clock *c, const struct clock_reading *now,
                                     int64_t interval_ms, struct epoch_last *last)
{
    struct job_clock_news news =
        (c->is_running ? look_again : look_first)(c, now, interval_ms, last);
    c->is_running = c->is_kept = true;
    c->kept.boot_id = now->boot_id;
    c->kept.booted_ms = now->boot_id == 0 ? 0 : c->booted_ms;
    c->awake_ms = now->awake_ms;
    c->jumps += news.jump_ms != 0;
    return news;
}

/* --- epochs --- */

void job_clock_add_slide(struct job_clock_pace *pace, int64_t slide_ms)
{
    check(pace->interval_ms > 0);
    if (slide_ms <= pace->interval_ms) {
        return;
    }
    int64_t known_ms = max_i64(pace->slides_ms, pace->interval_ms);
    int64_t divisor = known_ms;
    for (int64_t rest = slide_ms; rest != 0;) {
        int64_t next = divisor % rest;
        divisor = rest;
        rest = next;
    }
    if (known_ms / divisor <= SLIDES_MS_MAX / slide_ms) {
        pace->slides_ms = known_ms / divisor * slide_ms;
    }
    pace->step_ms = pace->step_ms == 0 ? slide_ms : min_i64(pace->step_ms, slide_ms);
}

/* Windows over batches end at multiples of their slide on both scales, so the shift must be such a
 * multiple. The steady scale gets there by steps that pass at most one window's end, so no window
 * is left out.
 * @param passed_ms  since the last batch time
 * @return how much further the steady scale advances in this epoch */
static int64_t catch_up(int64_t shift_ms, const struct job_clock_pace *pace, int64_t passed_ms)
{
    int64_t odd_ms = rest_of(shift_ms, pace->interval_ms); /* the interval has changed */
    if (pace->slides_ms == 0) {
        return odd_ms;
    }
    int64_t room_ms = max_i64(0, pace->step_ms - passed_ms - odd_ms);
    room_ms -= room_ms % pace->interval_ms;
    return odd_ms + min_i64(rest_of(shift_ms - odd_ms, pace->slides_ms), room_ms);
}

void job_clock_begin(struct job_clock *c, const struct job_clock_pace *pace,
                     const struct epoch_last *last, struct epoch *next)
{
    struct job_clock_kept *k = &c->kept;
    if (pace->is_virtual) {
        c->now_ms = epoch_time(max_i64(last->time_ms, pace->after_ms), pace->interval_ms, 0);
    }
    bool stands_still = pace->once && !pace->is_virtual;
    if (!stands_still || c->once_ms == 0) {
        c->once_ms = c->now_ms - k->offset_ms;
    }
    epoch_follow(next, last, pace->interval_ms, c->now_ms, c->once_ms, pace->seed);
    int64_t passed_ms = next->time_ms - next->previous_ms;
    next->previous_ms -= k->shift_ms;
    k->shift_ms -= catch_up(k->shift_ms, pace, passed_ms);
    next->shift_ms = k->shift_ms;
    next->machine_ms = c->now_ms;
    next->lead_ms = max_i64(0, next->time_ms - c->now_ms);
    next->is_time_used = was_used(k, next->time_ms);
    next->early_ms = min_i64(c->early_ms, max_i64(0, next->time_ms - c->now_ms));
    next->elapsed_ms = pace->once || pace->is_virtual ? next->clock_ms - last->clock_ms
                                                      : c->awake_ms - c->begun_ms;
    c->early_ms = 0;
    c->begun_ms = c->awake_ms;
}

/* --- in a cluster --- */

int64_t job_clock_take_shard(struct job_clock *c, uint32_t shard,
                             const struct job_clock_handover *from, int64_t interval_ms,
                             struct epoch_last *last)
{
    struct job_clock_shard *s = &c->shards[shard];
    int64_t steady_ms = max_i64(c->now_ms - c->kept.offset_ms, last->clock_ms);
    int64_t counted_ms = s->is_known ? steady_ms + s->ahead_ms : c->now_ms - from->offset_ms;
    int64_t lead_ms = from->epoch.clock_ms + from->offset_ms - c->now_ms;
    bool is_wrong = lead_ms > JOB_CLOCK_JUMP_MS;
    bool is_news = is_wrong && from->epoch.clock_ms > counted_ms;
    *s = (struct job_clock_shard){max_i64(counted_ms, from->epoch.clock_ms) - steady_ms, true};
    last->number = from->epoch.number > last->number ? from->epoch.number : last->number;
    if (!is_wrong && !leads_too_far(from->epoch.time_ms, c->now_ms, interval_ms)) {
        last->time_ms = max_i64(last->time_ms, from->epoch.time_ms);
    }
    return is_news ? lead_ms : 0;
}
