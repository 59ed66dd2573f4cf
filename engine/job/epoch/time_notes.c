#include "job/epoch/time_notes.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/output/output.h"

/* In a silence, the time between two notes is this part of its length, within these bounds. */
#define PAUSE_PART   100
#define PAUSE_MS_MIN 1000
#define PAUSE_MS_MAX (WATERMARK_AHEAD_MS / 2)

#define NOTE_BYTES_MAX (4 * KIB)

#define LOADING ",\"loading\":true"
#define LOADED  ",\"loading\":false"

static int64_t lower(int64_t ms, const struct graph_output *o)
{
    return ms == WATERMARK_NONE ? ms : max_i64(ms - o->behind_ms, 0);
}

/* Before the watermarks have advanced, this gives those in force. */
static struct watermark_note note_of(const struct times *t, const struct epoch *epoch,
                                     const struct graph_output *o)
{
    struct watermark_note note = {WATERMARK_END, WATERMARK_END, epoch->machine_ms};
    for (uint32_t i = 0; i < o->event_count; i++) {
        const struct watermark *w = &t->marks[o->events[i]];
        note.earned_ms = min_i64(note.earned_ms, lower(w->next_earned_ms, o));
        note.reach_ms = min_i64(note.reach_ms, lower(watermark_reach(w), o));
        note.quiet_at_ms = w->is_quiet ? note.quiet_at_ms : WATERMARK_NONE;
    }
    return note;
}

/* Also of records that gave no row. At the end of the input, deadlines up to it are due. */
static int64_t largest_of(const struct times *t, const struct graph_output *o)
{
    return times_largest(t, o->events, o->event_count);
}

static bool is_loading(const struct catch_up *sources, const struct graph_output *o)
{
    bool is = false;
    for (uint32_t i = 0; i < o->table_source_count; i++) {
        is = is || sources[o->table_sources[i]].lag.is_loading;
    }
    return is;
}

/* A table that is empty gets no note, since a reader may wait for the first line of its stream. */
static bool has_loaded(const struct lags *l, const struct graph_output *o)
{
    bool has_rows = false;
    for (uint32_t i = 0; i < o->table_source_count; i++) {
        has_rows = has_rows || !l->next[o->table_sources[i]].lag.is_empty;
    }
    return has_rows && is_loading(l->now, o) && !is_loading(l->next, o);
}

void time_notes_begin(struct time_notes *n, const struct times *t, const struct epoch *epoch)
{
    const struct graph *g = t->job->graph;
    for (uint32_t i = 0; i < g->output_count; i++) {
        if (g->outputs[i].event_count > 0 && !n->last[i].is_known) {
            n->last[i] =
                (struct time_note){true, note_of(t, epoch, &g->outputs[i]), epoch->clock_ms,
                                   epoch->clock_ms, largest_of(t, &g->outputs[i])};
        }
        n->next[i] = n->last[i];
    }
}

bool time_notes_is_due(const struct time_notes *n, const struct times *t, const struct epoch *epoch,
                       uint32_t output)
{
    const struct graph_output *o = &t->job->graph->outputs[output];
    const struct time_note *last = &n->last[output];
    if (has_loaded(&t->lags, o)) {
        return true;
    }
    if (o->event_count == 0) {
        return false;
    }
    struct watermark_note now = note_of(t, epoch, o);
    if (now.earned_ms != last->times.earned_ms || now.reach_ms < last->times.reach_ms ||
        largest_of(t, o) > last->largest_ms) {
        return true;
    }
    int64_t pause_ms = (epoch->clock_ms - last->moved_ms) / PAUSE_PART;
    pause_ms = min_i64(max_i64(pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
    bool has_paused = epoch->clock_ms - last->written_ms >= pause_ms;
    return (now.reach_ms > last->times.reach_ms && (has_paused || epoch_is_last(epoch))) ||
           (now.quiet_at_ms != WATERMARK_NONE && has_paused);
}

static void add_time(struct buffer *text, const char *name, int64_t ms)
{
    if (ms != WATERMARK_NONE) {
        (void)!buffer_printf(text, ",\"%s\":%" PRId64, name, ms);
    }
}

static void add_times(struct buffer *text, struct time_note *next, struct watermark_note now,
                      int64_t clock_ms)
{
    next->moved_ms = now.earned_ms == next->times.earned_ms ? next->moved_ms : clock_ms;
    next->written_ms = clock_ms;
    next->times = now;
    add_time(text, "watermark", max_i64(now.earned_ms, 0));
    add_time(text, "clock", now.reach_ms > now.earned_ms ? now.reach_ms : WATERMARK_NONE);
    add_time(text, "quiet_at", now.quiet_at_ms);
}

/* Notes share the outlet of the other rows, and their orders put them at its ends. */
void noted_rows_init(struct noted_rows *rows, const struct output *o, struct rows_reader *reader)
{
    rows->reader = reader;
    rows_init(&rows->before, o->ops->framing, NULL, MIB);
    rows_init(&rows->after, o->ops->framing, NULL, MIB);
    rows->before.outlet = reader->extent_count == 0 ? NULL : reader->extents[0].rows->outlet;
    rows->before.leads = true;
    rows->after.outlet = rows->before.outlet;
    rows->after.order = UINT64_MAX;
}

void noted_rows_deinit(struct noted_rows *rows)
{
    rows_deinit(&rows->before);
    rows_deinit(&rows->after);
}

static void write_note(const struct output *o, struct slice members, struct mill_rows *rows)
{
    OWNED char *text = text_format("%s%.*s}", settings_text(&o->graph->settings, "note_begins"),
                                   (int)members.size, members.data);
    struct slice note = slice_of(text);
    OWNED_BUFFER row = {.max = 2 * NOTE_BYTES_MAX};
    if (o->ops->wrap_note != NULL) {
        o->ops->wrap_note(note, &row);
        note = buffer_slice(&row);
    }
    int rc = rows_add(rows, note.data, note.size);
    check(rc == 0);
}

void time_notes_add(struct time_notes *n, const struct times *t, const struct epoch *epoch,
                    uint32_t output, struct noted_rows *rows)
{
    const struct output *o = t->job->outputs[output];
    const struct graph_output *g = o->graph;
    bool has_rows = rows->reader->row_count > 0, stays_loading = is_loading(t->lags.next, g);
    bool is_announced = has_rows && (stays_loading || is_loading(t->lags.now, g));
    if (is_announced) {
        write_note(o, slice_of(LOADING), &rows->before);
        rows_reader_lead(rows->reader, &rows->before);
    }
    bool follows_rows = g->event_count > 0 ? has_rows : is_announced && !stays_loading;
    if (!follows_rows && !time_notes_is_due(n, t, epoch, output)) {
        return;
    }
    OWNED_BUFFER members = {.max = NOTE_BYTES_MAX};
    if (g->event_count > 0) {
        add_times(&members, &n->next[output], note_of(t, epoch, g), epoch->clock_ms);
        n->next[output].largest_ms = largest_of(t, g);
        add_time(&members, "largest", n->next[output].largest_ms);
    }
    (void)!buffer_printf(&members, "%s",
                         stays_loading        ? LOADING
                         : g->event_count > 0 ? ""
                                              : LOADED);
    write_note(o, buffer_slice(&members), &rows->after);
    rows_reader_append(rows->reader, &rows->after);
}

void time_notes_committed(struct time_notes *n)
{
    memcpy(n->last, n->next, sizeof n->last);
}
