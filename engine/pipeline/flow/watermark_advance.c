/* Moves a watermark at the end of an epoch's input, by the partitions that count. */
#include "base/check.h"
#include "base/min_max.h"
#include "pipeline/flow/share.h"
#include "pipeline/flow/watermark_feed.h"

static struct watermark_record seen_of(const struct watermark_partition *p)
{
    return (struct watermark_record){p->next.seen_ms, p->source, p->partition, p->next.seen_offset};
}

static struct watermark_record ahead_of(const struct watermark_partition *p)
{
    return (struct watermark_record){p->next.ahead_ms, p->source, p->partition,
                                     p->next.ahead_offset};
}

/* --- which partitions count --- */

/* A partition whose times are all ahead and not believed counts as silent. */
static bool is_only_ahead(const struct watermark *w, const struct watermark_partition *p)
{
    return p->was_ahead && !p->was_punctual && w->next.feed == FEED_PUNCTUAL && !w->options.once;
}

static bool has_time(const struct watermark *w, const struct watermark_times *t)
{
    return t->seen_ms != WATERMARK_NONE ||
           (t->ahead_ms != WATERMARK_NONE && w->next.feed != FEED_PUNCTUAL);
}

static bool waits_for_ended(const struct watermark_options *o)
{
    return !o->once || (o->keep_open && o->idle_ms == WATERMARK_NEVER);
}

static bool counts(const struct watermark *w, const struct watermark_partition *p)
{
    bool is_never = w->options.idle_ms == WATERMARK_NEVER;
    int64_t timeout_ms = is_never ? WATERMARK_WAIT_MS_MAX : w->options.idle_ms;
    if (!p->was_found || (is_only_ahead(w, p) && p->next.idle_ms >= timeout_ms)) {
        return false;
    }
    if (partition_has_more(p->progress)) {
        return true;
    }
    return waits_for_ended(&w->options) && has_time(w, &p->next) &&
           p->next.idle_ms < w->options.idle_ms;
}

static void note_idle(struct watermark *w, struct watermark_partition *p, int64_t elapsed_ms)
{
    bool is_quiet = p->was_found && !partition_has_more(p->progress) && !p->was_read;
    bool was_idle = p->now.idle_ms >= w->options.idle_ms;
    if (is_quiet || is_only_ahead(w, p)) {
        p->next.idle_ms += p->is_away ? 0 : elapsed_ms;
    } else if (!w->is_resuming || !watermark_is_unheard(p)) {
        p->next.idle_ms = 0;
    }
    if (p->was_found && p->progress == PARTITION_UNSEEN) { /* only a look can make it idle */
        w->is_unseen = true;
        p->next.idle_ms =
            was_idle ? p->next.idle_ms : min_i64(p->next.idle_ms, w->options.idle_ms - 1);
    }
    if (p->is_succeeded && !partition_has_more(p->progress)) {
        p->next.idle_ms = WATERMARK_NEVER;
    }
    bool is_idle = p->next.idle_ms >= w->options.idle_ms;
    p->is_dirty = p->is_dirty || was_idle != is_idle || p->next.idle_ms < p->now.idle_ms ||
                  p->next.seen_ms != p->now.seen_ms || p->next.ahead_ms != p->now.ahead_ms;
}

static bool has_floor(const struct watermark_partition *p, const struct watermark_times *t)
{
    return p->progress == PARTITION_NOT_READY && t->floor_ms != WATERMARK_NO_OFFSET;
}

static struct watermark_record time_of(const struct watermark *w,
                                       const struct watermark_partition *p)
{
    bool may_begin_anew = partition_has_more(p->progress) && w->options.max_jump_ms > 0 &&
                          p->next.jump.own > 0 && p->next.jump.own < JUMP_FIRST;
    if (p->was_found && (p->progress == PARTITION_WAITS || may_begin_anew)) {
        return WATERMARK_NO_RECORD;
    }
    if (p->was_found && !has_time(w, &p->next) && has_floor(p, &p->next)) {
        return (struct watermark_record){(int64_t)p->next.floor_ms, p->source, p->partition,
                                         WATERMARK_NO_OFFSET};
    }
    bool takes_ahead = w->next.feed != FEED_PUNCTUAL && p->next.ahead_ms > p->next.seen_ms;
    struct watermark_record r = takes_ahead ? ahead_of(p) : seen_of(p);
    /* The backlog of a fast device also has times that are only a little ahead. */
    if (w->next.feed == FEED_PUNCTUAL && w->next_largest_ms > w->punctual_ms) {
        r.time_ms = min_i64(r.time_ms, w->punctual_ms - WATERMARK_AHEAD_MS);
    }
    return r;
}

int64_t watermark_small_lead(const struct watermark *w, int64_t time_ms)
{
    bool is_small =
        w->machine_ms != WATERMARK_END && time_ms > w->machine_ms && time_ms <= w->punctual_ms;
    return is_small ? time_ms - w->machine_ms : 0;
}

/* Find the least time of the partitions that count; WATERMARK_NO_RECORD if a partition holds the
 * watermark back. @return false: no partition counts */
static bool least(const struct watermark *w, struct watermark_record *found)
{
    bool some = w->absent.time_ms != WATERMARK_END;
    *found = some ? w->absent : *found;
    for (uint32_t i = 0; i < w->count; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        if (counts(w, p)) {
            struct watermark_record r = time_of(w, p);
            *found = !some || r.time_ms < found->time_ms ? r : *found;
            some = true;
        }
    }
    return some;
}

/* --- moving --- */

static int64_t behind(const struct watermark *w, int64_t seen_ms)
{
    return seen_ms == WATERMARK_NONE ? WATERMARK_NONE : seen_ms - w->options.max_delay_ms;
}

/* The first times may all be wrong, so they move the watermark only once they close a window. */
static bool is_on_trial(const struct watermark *w)
{
    bool is_unsure = w->options.max_jump_ms > 0 && !w->next.jump.is_sure &&
                     w->next.jump.reached_ms != WATERMARK_NONE;
    return w->next.believed.time_ms == WATERMARK_NONE &&
           (w->next.feed == FEED_UNKNOWN || is_unsure);
}

/* Move the watermark by the times of records. @return whether a partition counts */
static bool earn(struct watermark *w)
{
    struct watermark_record largest = w->next.believed;
    for (uint32_t i = 0; i < w->count; i++) {
        struct watermark_partition *p = &w->partitions[i];
        if (w->next.feed == FEED_AHEAD && p->next.ahead_ms > p->next.seen_ms) {
            p->next.seen_ms = p->next.ahead_ms;
            p->next.seen_offset = p->next.ahead_offset;
            p->is_dirty = true;
        }
        if (p->source != WATERMARK_OTHER_SHARD) {
            watermark_keep_later(&largest, time_of(w, p));
        }
    }
    struct watermark_record by = largest;
    bool some_count = least(w, &by);
    w->on_trial = is_on_trial(w) ? by : WATERMARK_NO_RECORD;
    if (is_on_trial(w)) {
        return some_count;
    }
    w->next.believed = largest;
    if (behind(w, by.time_ms) > w->next_earned_ms) {
        w->next_earned_ms = behind(w, by.time_ms);
        w->next.earned_by = by;
    }
    if (w->next_earned_ms > w->next_ms) {
        w->next_ms = w->next_earned_ms;
        w->next.mover = MOVED_BY_RECORD;
    }
    return some_count;
}

static void note_held(struct watermark *w)
{
    if (w->next.feed != FEED_PUNCTUAL) {
        return;
    }
    w->next.held_count += w->ahead_count;
    for (uint32_t i = 0; i < w->count; i++) {
        if (w->partitions[i].next.ahead_ms > w->next.believed.time_ms) {
            watermark_keep_later(&w->next.held, ahead_of(&w->partitions[i]));
        }
    }
}

/* The clock stands still while a partition counts, and restarts when a partition's time grows. */
static void run_clock(struct watermark *w, bool some_count, int64_t elapsed_ms)
{
    struct watermark_basis *b = &w->next;
    for (uint32_t i = 0; i < w->count; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        bool has_grown = p->next.seen_ms > p->now.seen_ms ||
                         (b->feed == FEED_UNKNOWN && p->next.ahead_ms > p->now.ahead_ms);
        b->clock_ms =
            has_grown && p->source != WATERMARK_OTHER_SHARD ? WATERMARK_NONE : b->clock_ms;
    }
    int64_t from_ms = max_i64(w->next_ms, behind(w, w->on_trial.time_ms));
    bool is_free = !some_count && !w->options.once && w->options.idle_ms != WATERMARK_NEVER;
    b->runs_alone = is_free && from_ms != WATERMARK_NONE;
    if (from_ms != WATERMARK_NONE) {
        b->empty_ms = 0;
    } else if (is_free) {
        b->empty_ms = min_i64(b->empty_ms + elapsed_ms, w->options.idle_ms);
    }
    w->is_quiet =
        !w->is_unseen && (b->runs_alone || (is_free && b->empty_ms >= w->options.idle_ms));
    if (b->runs_alone) {
        bool has_run = w->basis.runs_alone && b->clock_ms != WATERMARK_NONE;
        b->clock_ms = max_i64(from_ms, has_run ? b->clock_ms + elapsed_ms : b->clock_ms);
    }
}

void watermark_advance(struct watermark *w, int64_t elapsed_ms)
{
    check(elapsed_ms >= 0);
    watermark_judge_feed(w);
    for (uint32_t i = 0; i < w->count; i++) {
        note_idle(w, &w->partitions[i], elapsed_ms);
    }
    bool some_count = earn(w);
    note_held(w);
    run_clock(w, some_count, elapsed_ms);
}

void watermark_keep_up(struct watermark *w, int64_t reach_ms, int64_t max_delay_ms)
{
    check(w->is_quiet && reach_ms != WATERMARK_NONE);
    reach_ms -= max_i64(0, w->options.max_delay_ms - max_delay_ms);
    w->next.clock_ms = max_i64(w->next.clock_ms, reach_ms);
    w->next.runs_alone = true;
    if (w->options.is_told) { /* for the other instances: watermark_advance_told */
        w->next.believed.time_ms = max_i64(w->next.believed.time_ms, reach_ms);
    }
}

void watermark_stay(struct watermark *w)
{
    w->next_ms = w->now_ms;
    w->next_earned_ms = w->earned_ms;
    w->next.earned_by = w->basis.earned_by;
    w->next.mover = w->basis.mover;
    w->next.clock_ms = min_i64(w->next.clock_ms, w->basis.clock_ms);
    w->next.runs_alone = w->is_quiet = false;
    w->on_trial = WATERMARK_NO_RECORD;
}

int64_t watermark_of_shard(const struct watermark *w, uint32_t shard)
{
    int64_t found = w->absent.time_ms;
    for (uint32_t i = 0; i < w->count; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        if (!shards_have(p->shards, shard)) {
            continue;
        }
        if (w->options.is_told) {
            found = p->was_found ? p->next.seen_ms : found;
        } else if (counts(w, p)) {
            found = min_i64(found, time_of(w, p).time_ms);
        }
    }
    return found;
}

int64_t watermark_reach(const struct watermark *w)
{
    int64_t reach_ms = max_i64(w->next_ms, behind(w, w->on_trial.time_ms));
    return w->next.runs_alone && !w->is_unseen ? max_i64(reach_ms, w->next.clock_ms) : reach_ms;
}

static void end_trial(struct watermark *w)
{
    if (w->on_trial.time_ms != WATERMARK_NONE) {
        w->next.feed = w->next.feed == FEED_UNKNOWN ? FEED_AHEAD : w->next.feed;
        w->next.jump.is_sure = true;
        (void)earn(w);
    }
}

void watermark_step(struct watermark *w, int64_t end_ms)
{
    if (end_ms > w->next_ms) {
        end_trial(w);
    }
    if (end_ms > w->next_ms) {
        w->next_ms = end_ms;
        w->next.mover = MOVED_BY_CLOCK;
    }
}

bool watermark_holds_back(const struct watermark *w)
{
    return !is_on_trial(w) && w->next_largest_ms > w->next.believed.time_ms;
}

void watermark_close(struct watermark *w, int64_t end_ms)
{
    if (end_ms > w->next_ms) {
        end_trial(w);
    }
    w->next.ended_ms = max_i64(w->next.ended_ms, end_ms);
    if (end_ms > w->next_ms) {
        w->next_ms = end_ms;
        w->next.mover = MOVED_BY_END;
    }
}

/* --- which partitions hold the watermark back --- */

static bool has_counted(const struct watermark *w, const struct watermark_partition *p)
{
    return partition_has_more(p->progress) ||
           (waits_for_ended(&w->options) && p->now.idle_ms < w->options.idle_ms &&
            p->now.seen_ms != WATERMARK_NONE);
}

static int64_t held_at(const struct watermark_partition *p)
{
    return p->now.seen_ms == WATERMARK_NONE && has_floor(p, &p->now) ? (int64_t)p->now.floor_ms
                                                                     : p->now.seen_ms;
}

uint32_t watermark_slowest(const struct watermark *w, uint32_t max,
                           const struct watermark_partition **list)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < w->count; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        if (!has_counted(w, p) || (count == max && held_at(p) >= held_at(list[max - 1]))) {
            continue;
        }
        uint32_t at = count < max ? count++ : max - 1;
        for (; at > 0 && held_at(p) < held_at(list[at - 1]); at--) {
            list[at] = list[at - 1];
        }
        list[at] = p;
    }
    return count;
}

const struct watermark_partition *watermark_holder(const struct watermark *w)
{
    const struct watermark_partition *holder = NULL;
    return watermark_slowest(w, 1, &holder) == 1 ? holder : NULL;
}
