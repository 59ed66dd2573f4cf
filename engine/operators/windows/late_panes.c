#include "operators/windows/late_panes.h"

#include "base/check.h"
#include "pipeline/stage/shard.h"

#define MARKS_BYTES_MAX ((size_t)(4 * MIB)) /* in memory; then runs on disk */

void late_panes_init(struct late_panes *l, const struct corrections *k, const char *spill_folder)
{
    l->corrections = k;
    shuffle_init(&l->marks, spill_folder, MARKS_BYTES_MAX);
}

void late_panes_deinit(struct late_panes *l)
{
    shuffle_deinit(&l->marks);
}

/*
 * Set `run` to the windows of a pane that were closed before the epoch, and had not expired.
 * @return false if there are no such windows
 */
static bool find_kept(const struct corrections *k, int64_t pane_ms, struct late_run *run)
{
    const struct window_shape *s = &k->stage->window;
    if (k->task.before_ms == WATERMARK_NONE) {
        return false;
    }
    int64_t first_kept = window_needed_from(s, k->expired_before_ms);
    int64_t last_kept = window_needed_from(s, k->task.before_ms) - s->slide_ms;
    int64_t first = window_first(s, pane_ms);
    int64_t last = window_last(s, pane_ms);
    run->first_ms = first > first_kept ? first : first_kept;
    run->last_ms = last < last_kept ? last : last_kept;
    return run->first_ms <= run->last_ms;
}

int late_panes_add(struct late_panes *l, struct slice key, int64_t pane_ms, struct error *e)
{
    struct late_run run;
    if (!l->corrections->is_on || !find_kept(l->corrections, pane_ms, &run)) {
        return 0;
    }
    struct shuffle_entry mark = shuffle_entry_of(key);
    mark.order = (uint64_t)pane_ms;
    mark.cell.kind = MILL_NUMBER;
    return shuffle_put(&l->marks, &mark, e);
}

struct reading {
    const struct corrections *corrections;
    late_run_fn fn;
    void *context;
};

/* Gather the marks into runs, and call the function for each. */
static int read_runs(void *context, struct merge *m, struct error *e)
{
    struct reading *r = context;
    const struct corrections *k = r->corrections;
    const struct window_shape *s = &k->stage->window;
    OWNED_BUFFER key = {.max = LIMIT_KEY_BYTES_MAX + KIB};
    const struct shuffle_entry *mark = NULL;
    int rc = shard_step(m, &mark, e);
    while (rc == 0 && mark != NULL) {
        buffer_clear(&key);
        rc = buffer_append(&key, mark->key, mark->key_size);
        check(rc == 0);
        struct late_run run = {.key = buffer_slice(&key)};
        struct late_run next;
        find_kept(k, (int64_t)mark->order, &run);
        while ((rc = shard_step(m, &mark, e)) == 0 && mark != NULL &&
               slice_equal(run.key, (struct slice){mark->key, mark->key_size}) &&
               find_kept(k, (int64_t)mark->order, &next) &&
               next.first_ms <= run.last_ms + s->slide_ms) {
            run.last_ms = next.last_ms;
        }
        int64_t end_ms = run.last_ms + s->size_ms;
        run.panes_from_ms = run.first_ms > 0 ? run.first_ms : 0;
        run.panes_to_ms = end_ms <= k->task.stored_until_ms ? end_ms : k->task.stored_until_ms + 1;
        rc = rc == 0 ? r->fn(r->context, &run, e) : rc;
    }
    return rc;
}

int late_panes_each(struct late_panes *l, late_run_fn fn, void *context, struct error *e)
{
    if (!l->corrections->is_on) {
        return 0;
    }
    struct reading r = {l->corrections, fn, context};
    return shard_read_own(&l->corrections->task, &l->marks, read_runs, &r, e);
}
