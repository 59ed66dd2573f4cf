#include "pipeline/flow/watermark.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/min_max.h"
#include "base/search.h"

static struct watermark_basis no_basis(void)
{
    return (struct watermark_basis){
        .believed = WATERMARK_NO_RECORD,
        .earned_by = WATERMARK_NO_RECORD,
        .ended_ms = WATERMARK_NONE,
        .clock_ms = WATERMARK_NONE,
        .jump = JUMP_EMPTY,
        .punctual_until_ms = WATERMARK_NONE,
        .held = WATERMARK_NO_RECORD,
    };
}

static struct watermark_times no_times(void)
{
    return (struct watermark_times){.seen_ms = WATERMARK_NONE,
                                    .seen_offset = WATERMARK_NO_OFFSET,
                                    .ahead_ms = WATERMARK_NONE,
                                    .jump = JUMP_EMPTY};
}

struct watermark watermark_with(struct watermark_options options)
{
    struct watermark w = {
        .options = options,
        .now_ms = WATERMARK_NONE,
        .earned_ms = WATERMARK_NONE,
        .largest_ms = WATERMARK_NONE,
        .basis = no_basis(),
    };
    watermark_begin(&w, WATERMARK_END, 0);
    return w;
}

void watermark_deinit(struct watermark *w)
{
    memory_free(w->partitions);
    *w = (struct watermark){0};
}

void watermark_follow(struct watermark *w, const struct watermark *before)
{
    struct watermark_options options = w->options;
    watermark_deinit(w);
    *w = *before;
    w->options = options;
    w->partitions = memory_zero(before->capacity + 1, sizeof *w->partitions);
    for (uint32_t i = 0; i < before->count; i++) {
        w->partitions[i] = before->partitions[i];
    }
    watermark_abandon(w);
}

/* The feed counts as punctual, so that the records that moved the watermark cannot do so again. */
void watermark_reset(struct watermark *w)
{
    bool was_reset = w->basis.was_reset;
    w->now_ms = w->earned_ms = WATERMARK_NONE;
    w->basis = no_basis();
    w->basis.feed = FEED_PUNCTUAL;
    w->basis.was_reset = was_reset;
    for (uint32_t i = 0; i < w->count; i++) {
        w->partitions[i].now = no_times();
        w->partitions[i].is_dirty = true;
    }
    watermark_abandon(w);
}

/* --- partitions --- */

static int compare(const struct watermark_partition *p, uint16_t source, uint64_t partition)
{
    if (p->source != source) {
        return p->source < source ? -1 : 1;
    }
    return p->partition < partition ? -1 : p->partition > partition;
}

/* Returns the index that a partition has, or at which it must be inserted. */
static uint32_t place_of(const struct watermark *w, uint16_t source, uint64_t partition)
{
    return SEARCH_COUNT(i, w->count, compare(&w->partitions[i], source, partition) < 0);
}

struct watermark_partition *watermark_find(struct watermark *w, uint16_t source, uint64_t partition)
{
    uint32_t at = place_of(w, source, partition);
    if (at < w->count && compare(&w->partitions[at], source, partition) == 0) {
        return &w->partitions[at];
    }
    w->partitions = memory_room(w->partitions, w->count, &w->capacity, sizeof *w->partitions);
    struct watermark_partition *p = &w->partitions[at];
    memmove(p + 1, p, (w->count - at) * sizeof *p);
    w->count++;
    *p = (struct watermark_partition){
        .source = source,
        .partition = partition,
        .now = no_times(),
        .next = no_times(),
        .is_new = true,
    };
    return p;
}

/* --- the times that an epoch reads --- */

int64_t watermark_punctual_until(int64_t machine_ms, int64_t batch_ms)
{
    return machine_ms == WATERMARK_END ? WATERMARK_END : machine_ms + batch_ms + WATERMARK_AHEAD_MS;
}

void watermark_begin(struct watermark *w, int64_t machine_ms, int64_t batch_ms)
{
    watermark_abandon(w);
    w->machine_ms = machine_ms;
    w->punctual_ms = watermark_punctual_until(machine_ms, batch_ms);
}

/* The first times of a partition have turned out to be outliers: forget them. If no time is
 * confirmed yet, forget the times of all partitions. */
static void begin_anew(struct watermark *w, struct watermark_partition *p)
{
    p->next.seen_ms = WATERMARK_NONE;
    if (!w->next.jump.is_sure) {
        w->next.jump = JUMP_EMPTY;
        for (uint32_t i = 0; i < w->count; i++) {
            w->partitions[i].next.seen_ms = WATERMARK_NONE;
        }
    }
}

static bool is_far(struct watermark *w, struct watermark_partition *p, int64_t time_ms)
{
    struct jump *j = &p->next.jump;
    if (j->own == 0 && p->next.seen_ms != WATERMARK_NONE) { /* read earlier without max_jump */
        *j = (struct jump){p->next.seen_ms, 0, 2 * JUMP_LEAD_MAX, 0, 0, JUMP_FIRST, true};
    } else if (j->own == 0) {
        *j = w->next.jump;
        j->own = 0;
    }
    if (w->basis.clock_ms != WATERMARK_NONE) { /* a pause that the clock has seen is no jump */
        j->reached_ms = max_i64(j->reached_ms, w->basis.clock_ms + w->options.max_delay_ms);
    }
    int64_t jump_ms = w->options.max_jump_ms;
    if (j->reached_ms != WATERMARK_NONE && w->next.jump.reached_ms != WATERMARK_NONE &&
        time_ms > j->reached_ms + jump_ms && llabs(time_ms - w->next.jump.reached_ms) <= jump_ms) {
        jump_confirm(j); /* this partition paused while the others went on */
    }
    enum jump_verdict verdict = jump_judge(j, jump_ms, time_ms);
    if (verdict == JUMP_ANEW) {
        begin_anew(w, p);
    }
    if (j->reached_ms >= w->next.jump.reached_ms) {
        w->next.jump = *j;
    }
    p->is_dirty = true;
    return verdict == JUMP_FAR;
}

void watermark_saw(struct watermark *w, const struct watermark_record *r)
{
    struct watermark_partition *p = watermark_find(w, r->source, r->partition);
    p->was_read = true;
    w->next_largest_ms = max_i64(w->next_largest_ms, r->time_ms);
    bool is_ahead = r->time_ms > w->punctual_ms;
    if (w->options.max_jump_ms > 0 && is_far(w, p, r->time_ms)) {
        p->was_ahead = p->was_ahead || is_ahead;
        w->next.held_count += !is_ahead || w->basis.feed != FEED_PUNCTUAL;
        watermark_keep_later(&w->next.held, *r);
    } else if (is_ahead) {
        p->was_ahead = true;
        p->next.ahead_offset = r->time_ms > p->next.ahead_ms ? r->offset : p->next.ahead_offset;
        p->next.ahead_ms = max_i64(p->next.ahead_ms, r->time_ms);
        w->newest_ahead_ms = max_i64(w->newest_ahead_ms, r->time_ms);
    } else {
        p->was_punctual = true;
        p->next.seen_offset = r->time_ms > p->next.seen_ms ? r->offset : p->next.seen_offset;
        p->next.seen_ms = max_i64(p->next.seen_ms, r->time_ms);
        w->newest_punctual_ms = max_i64(w->newest_punctual_ms, r->time_ms);
    }
}

void watermark_saw_aside(struct watermark *w, int64_t time_ms, uint16_t source)
{
    w->next_largest_ms = max_i64(w->next_largest_ms, time_ms);
    if (time_ms <= w->punctual_ms && w->options.max_jump_ms == 0) {
        watermark_keep_later(&w->next.believed,
                             (struct watermark_record){time_ms, source, 0, WATERMARK_NO_OFFSET});
    }
}

void watermark_count_ahead(struct watermark *w, uint64_t count)
{
    w->ahead_count += count;
}

void watermark_read(struct watermark *w, uint16_t source, uint64_t partition)
{
    watermark_find(w, source, partition)->was_read = true;
}

/* A new partition that cannot be read yet holds back only the times that are read from now on.
 * Otherwise a folder that always has such a file would never have a watermark. */
void watermark_found(struct watermark *w, uint16_t source, uint64_t partition,
                     enum watermark_progress progress)
{
    struct watermark_partition *p = watermark_find(w, source, partition);
    if (p->is_new && progress == PARTITION_HAS_COME && p->next.seen_ms == WATERMARK_NONE &&
        w->basis.believed.time_ms >= 0) {
        p->next.floor_ms = (uint64_t)w->basis.believed.time_ms;
        p->is_dirty = true;
    }
    p->progress = progress == PARTITION_HAS_COME ? PARTITION_NOT_READY : progress;
    p->was_found = true;
}

void watermark_found_files(struct watermark *w, uint16_t source, bool is_sorted)
{
    bool has_new = false;
    int64_t furthest_ms = WATERMARK_NONE;
    uint32_t first = place_of(w, source, 0);
    uint32_t end = w->options.idle_ms == WATERMARK_NEVER ? place_of(w, source, UINT64_MAX) : first;
    for (uint32_t i = first; i < end; i++) {
        struct watermark_partition *p = &w->partitions[i];
        furthest_ms = max_i64(furthest_ms, p->next.seen_ms);
        if (p->is_new) {
            has_new = p->is_dirty = true; /* so that it is not new again after a restart */
        }
    }
    for (uint32_t i = first; i < end; i++) {
        struct watermark_partition *p = &w->partitions[i];
        p->is_succeeded = (has_new && !p->is_new) || (is_sorted && p->next.seen_ms < furthest_ms);
    }
}

/* A source that is passed over cannot tell whether its partitions have more, so they count as read
 * to their ends. */
void watermark_found_absence(struct watermark *w, uint16_t source, enum absence_effect effect)
{
    if (effect == ABSENCE_NO_EFFECT) {
        return;
    }
    if (effect > w->next.absence) {
        w->next.absence = effect;
        w->next.absent_source = source;
    }
    struct watermark_record furthest = WATERMARK_NO_RECORD;
    for (uint32_t i = place_of(w, source, 0); i < w->count && w->partitions[i].source == source;
         i++) {
        struct watermark_partition *p = &w->partitions[i];
        p->is_away = effect == ABSENCE_HOLDS;
        p->progress = effect == ABSENCE_PASSED && !p->was_read ? PARTITION_ENDED : p->progress;
        watermark_keep_later(
            &furthest,
            (struct watermark_record){p->next.seen_ms, source, p->partition, p->next.seen_offset});
    }
    if (effect != ABSENCE_PASSED && furthest.time_ms < w->absent.time_ms) {
        w->absent = furthest;
    }
}

void watermark_hear(struct watermark *w, uint32_t shard, int64_t seen_ms, int64_t believed_ms)
{
    struct watermark_partition *p = watermark_find(w, WATERMARK_OTHER_SHARD, shard);
    p->progress = seen_ms == WATERMARK_END ? PARTITION_ENDED : PARTITION_IS_OPEN;
    p->was_found = true;
    seen_ms = seen_ms == WATERMARK_END ? WATERMARK_NONE : seen_ms;
    bool is_ahead = seen_ms > w->punctual_ms;
    p->next.seen_ms = is_ahead ? WATERMARK_NONE : seen_ms;
    p->next.ahead_ms = is_ahead ? seen_ms : WATERMARK_NONE;
    p->next.ahead_offset = WATERMARK_NO_OFFSET;
    w->next_largest_ms = max_i64(w->next_largest_ms, believed_ms);
    if (p->next.seen_ms > p->now.seen_ms) {
        w->newest_punctual_ms = max_i64(w->newest_punctual_ms, seen_ms);
    }
    if (believed_ms <= w->next.believed.time_ms) {
        return;
    }
    if (believed_ms <= w->punctual_ms) {
        w->newest_punctual_ms = max_i64(w->newest_punctual_ms, believed_ms);
    } else if (w->next.feed == FEED_PUNCTUAL) {
        w->newest_ahead_ms = max_i64(w->newest_ahead_ms, believed_ms);
        return;
    } else {
        w->next.feed = FEED_AHEAD;
    }
    w->next.believed =
        (struct watermark_record){believed_ms, WATERMARK_OTHER_SHARD, shard, WATERMARK_NO_OFFSET};
    w->next.clock_ms = WATERMARK_NONE;
}

void watermark_abandon(struct watermark *w)
{
    for (uint32_t i = 0; i < w->count; i++) {
        struct watermark_partition *p = &w->partitions[i];
        p->next = p->now;
        p->was_read = p->was_found = p->was_punctual = p->was_ahead = p->is_succeeded = false;
        p->is_away = false;
    }
    w->next_ms = w->now_ms;
    w->next_earned_ms = w->earned_ms;
    w->next_largest_ms = w->largest_ms;
    w->next = w->basis;
    w->next.absence = ABSENCE_NO_EFFECT;
    w->absent = (struct watermark_record){.time_ms = WATERMARK_END};
    w->on_trial = WATERMARK_NO_RECORD;
    w->newest_punctual_ms = w->newest_ahead_ms = WATERMARK_NONE;
    w->ahead_count = 0;
    w->is_quiet = w->is_unseen = false;
}

void watermark_committed(struct watermark *w, bool is_stored)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < w->count; i++) {
        struct watermark_partition *p = &w->partitions[i];
        if (!p->was_found && is_stored) {
            continue;
        }
        p->now = p->next;
        p->is_dirty = p->is_dirty && !is_stored;
        p->is_new = false;
        w->partitions[kept++] = *p;
    }
    w->count = kept;
    w->now_ms = w->next_ms;
    w->earned_ms = w->next_earned_ms;
    w->largest_ms = w->next_largest_ms;
    w->basis = w->next;
    watermark_abandon(w);
}
