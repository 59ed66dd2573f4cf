#include "job/start/stored_times.h"

#include "pipeline/flow/watermark.h"

/* A watermark that cannot be read is left as not known: times_open reports it. */
static struct stored_times read_event(const struct job *job, const struct graph_stage *s,
                                      uint32_t event)
{
    uint16_t number = identity_find(&job->identities, IDENTITY_EVENT, event)->number;
    OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
    (void)watermark_load(&w, job->data->store, number, NULL);
    int64_t closed_ms = s->correct_ms > 0  ? w.earned_ms
                        : s->ignores_clock ? watermark_without_clock(&w, w.earned_ms)
                                           : w.now_ms;
    int64_t delay_ms = s->behind_ms + s->correct_ms;
    int64_t latest_ms = w.basis.believed.time_ms > 0 ? w.basis.believed.time_ms : w.largest_ms;
    return (struct stored_times){closed_ms > delay_ms ? closed_ms - delay_ms : 0,
                                 latest_ms > 0 ? latest_ms : 0};
}

struct stored_times stored_times_of(const struct job *job, const struct graph_stage *s)
{
    int64_t now_ms = job->data->last.time_ms;
    if (s->event_count == 0 || s->is_by_batch || job->graph->cluster.count > 0) {
        return (struct stored_times){now_ms, now_ms};
    }
    struct stored_times all = {INT64_MAX, 0};
    for (uint32_t i = 0; i < s->event_count; i++) {
        struct stored_times one = read_event(job, s, s->events[i]);
        all.closed_ms = one.closed_ms < all.closed_ms ? one.closed_ms : all.closed_ms;
        all.latest_ms = one.latest_ms > all.latest_ms ? one.latest_ms : all.latest_ms;
    }
    return all;
}
