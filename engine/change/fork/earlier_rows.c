#include "change/fork/earlier_rows.h"

#include "pipeline/flow/watermark.h"
#include "pipeline/state/meta.h"

#define WAIT_MS 50

struct look {
    const struct earlier_reader *reader;
    struct fork *fork;
    struct comparison_progress progress;
};

static int take_frame(struct look *l, const struct fork_frame *frame, struct error *e)
{
    const struct earlier_reader *r = l->reader;
    l->progress.done += frame->kind == FORK_END;
    if (frame->kind == FORK_SCRIPT) {
        r->script(r->context, frame->script);
    }
    return frame->kind == FORK_ROWS ? r->rows(r->context, frame, e) : 0;
}

static int run_to(struct look *l, uint64_t index, struct error *e)
{
    const struct comparison_watcher *w = &l->reader->watcher;
    struct fork_frame frame = {.kind = FORK_PROGRESS};
    int rc = fork_run_to(l->fork, index, e);
    while (rc == 0 && frame.kind != FORK_REACHED) {
        rc = w->progress == NULL ? 0 : w->progress(w->context, &l->progress, e);
        if (rc == 0 && fork_is_ready(l->fork, WAIT_MS)) {
            rc = fork_next(l->fork, &frame, e);
            rc = rc == 0 ? take_frame(l, &frame, e) : rc;
        }
    }
    return rc;
}

/*
 * Find the largest event time in the stored watermarks, also of event_time operators that the
 * script no longer has.
 */
static int find_newest(struct store *store, int64_t *newest_ms, struct error *e)
{
    int rc = 0;
    *newest_ms = INT64_MIN;
    FOR_EACH_META (m, store, META_WATERMARK, &rc, e) {
        if (m.suffix.size == sizeof(uint16_t)) {
            OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
            rc = watermark_decode(&w, m.value, e);
            int64_t ms = w.largest_ms > w.now_ms ? w.largest_ms : w.now_ms;
            *newest_ms = ms > *newest_ms ? ms : *newest_ms;
        }
    }
    return rc;
}

static int read_newest(struct look *l, int64_t *newest_ms, struct error *e)
{
    struct store *store = NULL;
    int rc = fork_open_state(l->fork, &store, e);
    if (rc == 0) {
        rc = find_newest(store, newest_ms, e);
        store_close(store);
    }
    return rc;
}

/* @param kept  begins before the span, or with it */
static int read_kept(const struct span *kept, uint64_t end, const struct earlier_reader *reader,
                     struct earlier_reach *reach, struct error *e)
{
    struct look l = {.reader = reader, .progress = {COMPARING_EARLIER, 0, end - kept->first.index}};
    struct fork_options options = {
        .name = "earlier", .has_consent = reader->has_consent, .rebuild = reader->rebuild};
    int rc = fork_start(&l.fork, kept, &options, e);
    if (rc == 0 && !kept->is_from_start) {
        rc = run_to(&l, kept->first.index - 1, e);
        rc = rc == 0 ? read_newest(&l, &reach->newest_ms, e) : rc;
    }
    rc = rc == 0 ? run_to(&l, end - 1, e) : rc;
    fork_close(l.fork);
    reach->is_whole = kept->is_from_start;
    return rc;
}

int earlier_rows_read(const struct span *span, const struct earlier_reader *reader,
                      struct earlier_reach *reach, struct error *e)
{
    *reach = (struct earlier_reach){.is_whole = span->is_from_start, .newest_ms = INT64_MAX};
    if (span->is_from_start) {
        return 0;
    }
    struct span all = {0};
    int rc = span_open(&all, span->data, (struct since){.kind = SINCE_ALL}, e);
    if (rc == 0) { /* the job may have dropped more since the span was opened */
        const struct span *kept = all.first.index < span->first.index ? &all : span;
        rc = read_kept(kept, span->first.index, reader, reach, e);
    }
    span_close(&all);
    return rc;
}
