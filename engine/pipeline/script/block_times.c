#include "pipeline/script/block_times.h"

#include "base/memory.h"
#include "pipeline/script/record_location.h"

#define NO_RECORD UINT32_MAX

void block_times_begin(struct host *h, uint64_t order)
{
    struct host_times *t = &h->times;
    t->order = order;
    t->each_count = t->seen_count == 0 ? 0 : t->each_count;
    for (uint32_t i = 0; i < h->graph->event_count; i++) {
        struct mill_event *event = &t->events[i];
        event->seen_ms = event->ahead_ms = -1;
        event->seen_at = event->ahead_at = NO_RECORD;
        event->ahead_count = event->has_note = 0;
        event->punctual_ms =
            (double)watermark_punctual_until(h->epoch.latest_ms, h->graph->options.batch_ms);
        if (h->graph->events[i].max_jump_ms > 0 && event->times == NULL) {
            event->times = memory_alloc(LIMIT_CHUNK_RECORDS_MAX * sizeof *event->times);
            for (uint32_t k = 0; k < LIMIT_CHUNK_RECORDS_MAX; k++) {
                event->times[k] = -1;
            }
        }
    }
}

/* The records of a source of values (INPUT_CELLS) have no offset of their own. */
static struct host_time time_at(const struct host *h, uint32_t index, double time_ms)
{
    bool has_offset = h->position.input != INPUT_CELLS;
    return (struct host_time){(int64_t)time_ms, has_offset ? record_location_find(h, index).offset
                                                           : WATERMARK_NO_OFFSET};
}

static struct host_seen *add_seen(struct host *h, uint32_t event, struct host_time largest)
{
    struct host_times *t = &h->times;
    t->seen = memory_room(t->seen, t->seen_count, &t->seen_capacity, sizeof *t->seen);
    t->seen[t->seen_count] = (struct host_seen){
        .event = event,
        .source = h->position.source,
        .partition = h->position.partition,
        .order = t->order,
        .largest = largest,
        .ahead_count = t->events[event].ahead_count,
    };
    t->events[event].ahead_count = 0;
    return &t->seen[t->seen_count++];
}

static void take_each_time(struct host *h, uint32_t event, uint32_t count)
{
    struct host_times *t = &h->times;
    double *times = t->events[event].times;
    uint32_t first = t->each_count;
    struct host_time largest = {.ms = -1};
    for (uint32_t i = 0; i < count; i++) {
        if (times[i] >= 0) {
            struct host_time time = time_at(h, i, times[i]);
            t->each = memory_room(t->each, t->each_count, &t->each_capacity, sizeof *t->each);
            t->each[t->each_count++] = time;
            largest = time.ms > largest.ms ? time : largest;
            times[i] = -1;
        }
    }
    if (t->each_count > first) {
        struct host_seen *seen = add_seen(h, event, largest);
        seen->first = first;
        seen->count = t->each_count - first;
    }
}

static int64_t noted_time(double ms)
{
    return ms < 0 ? WATERMARK_NONE : (int64_t)ms;
}

static void take_note(struct host *h, uint32_t index)
{
    struct mill_event *event = &h->times.events[index];
    struct host_seen *seen = add_seen(h, index, (struct host_time){.ms = WATERMARK_NONE});
    seen->is_note = true;
    seen->note =
        (struct watermark_note){noted_time(event->note_earned_ms), noted_time(event->note_reach_ms),
                                noted_time(event->note_quiet_at_ms)};
    event->has_note = false;
}

void block_times_take(struct host *h, uint32_t count)
{
    for (uint32_t i = 0; i < h->graph->event_count; i++) {
        struct mill_event *event = &h->times.events[i];
        if (event->times != NULL) {
            take_each_time(h, i, count);
        }
        if (event->ahead_at != NO_RECORD) {
            (void)add_seen(h, i, time_at(h, event->ahead_at, event->ahead_ms));
        }
        if (event->seen_at != NO_RECORD) {
            (void)add_seen(h, i, time_at(h, event->seen_at, event->seen_ms));
        }
        if (event->has_note) {
            take_note(h, i);
        }
        event->ahead_ms = -1;
        event->seen_at = event->ahead_at = NO_RECORD;
    }
}
