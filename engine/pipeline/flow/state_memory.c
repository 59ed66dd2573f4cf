#include "pipeline/flow/state_memory.h"

static int64_t span_of(const struct graph_stage *s)
{
    return (int64_t)settings_count_or_zero(&s->settings, "memory_ms");
}

static bool has_ends(const struct graph_stage *s)
{
    return s->has_windows && !s->is_endless;
}

enum state_memory state_memory_of(const struct graph_stage *s)
{
    bool is_refreshed = s->reads_changes && !settings_flag(&s->settings, "outlives_rows");
    if (span_of(s) == 0 && (!s->has_state || s->lineage == NULL || is_refreshed ||
                            settings_flag(&s->settings, "follows_input"))) {
        return MEMORY_NONE;
    }
    if (span_of(s) == 0 && !has_ends(s)) {
        return MEMORY_ALL;
    }
    return s->event_count > 0 && !s->is_by_batch ? MEMORY_EVENT_TIME : MEMORY_CLOCK;
}

bool state_memory_may_begin_late(const struct graph_stage *s)
{
    return settings_flag(&s->settings, "may_begin_late") ||
           (has_ends(s) && s->window.kind == WINDOW_SESSION);
}

int64_t state_memory_from(const struct graph_stage *s, int64_t time_ms)
{
    const struct window_shape *w = &s->window;
    int64_t from_ms = time_ms - span_of(s);
    if (!has_ends(s) || from_ms <= 0) {
        return from_ms;
    }
    if (s->is_by_batch || w->kind == WINDOW_SESSION) {
        return from_ms - w->size_ms - w->slide_ms;
    }
    return window_earliest_start(w, from_ms);
}

int64_t state_memory_until(const struct graph_stage *s, int64_t time_ms)
{
    const struct window_shape *w = &s->window;
    int64_t until_ms = time_ms;
    if (has_ends(s) && (s->is_by_batch || w->kind == WINDOW_SESSION)) {
        until_ms += w->size_ms;
    } else if (has_ends(s)) {
        until_ms = window_latest_end(w, time_ms);
    }
    return until_ms + span_of(s) + s->correct_ms;
}
