/*
 * The option fill: a stage that gets the results of tumbling or sliding windows, passes them on,
 * and gives rows for the windows between and after them that have no result.
 *
 *     results of the epoch, by key and end ─┐
 *     each key's latest result, by key ─────┴─merge─► results and filled rows ─► segments
 *
 * It goes by the times of the windows' stage, and shares its state (fill_store.h). When a window
 * closes, each key that is remembered gives a row. So the keys are read as one range then, and a
 * filled row changes nothing in the store: the note says how far all keys have been filled. In
 * other epochs, only the keys with results are looked up.
 *
 * A late result finds its neighbours among the earlier results. The neighbours show which rows the
 * key has had. A refresh (unchanged.h) finds the rows of the kept windows in the same way.
 *
 * A window is named by its end, on the scale of window_scaled. Rows are in this order: shard, key
 * group, key, end.
 */
#include <string.h>

#include "base/check.h"
#include "base/min_max.h"
#include "operators/windows/corrections.h"
#include "operators/windows/fill_store.h"
#include "operators/windows/unchanged.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/stage/shard.h"

#define NONE        WATERMARK_NONE
#define NEVER       WATERMARK_END
#define VALUE_BYTES (LIMIT_RECORD_BYTES_MAX + KIB)

#define SORTED_BYTES_MAX ((size_t)(8 * MIB)) /* of a refresh, in memory; then runs on disk */

struct fill_rule {
    const struct window_shape *shape;
    int64_t fill_ms;
    int64_t correct_ms;
    bool is_previous;
    bool gaps_only;
    bool keeps_keys;      /* fill_ms is the hard limit, so a key that is not stored is new */
    const char *cut_text; /* describes fill_ms, if the script has not chosen it; else NULL */
};

/* Two consecutive results that a key had before the epoch. */
struct neighbours {
    struct fill_result left;
    int64_t right_ms;    /* NEVER: no such result, or it is too far to matter */
    int64_t searched_ms; /* no result lies after `left` up to here */
};

struct fill_run {
    struct stage_chunk *c;
    struct fill_rule rule;
    struct fill_store store;
    struct fill_note note; /* as at the start of the epoch */
    struct fill_note next;
    int64_t until_ms; /* the last window that is filled in this epoch */
    bool is_reset;    /* the watermark was taken back, so all keys start again */
    struct unchanged unchanged;
    int64_t gone_ms; /* of a refresh: the last window that has expired */

    struct merge *merge;
    const struct shuffle_entry *entry; /* the next result; NULL at the end */

    /* The current key. */
    struct fill_latest stored; /* its latest result before the epoch */
    struct fill_result fresh;  /* its last result in this epoch */
    struct neighbours around;  /* of `fresh` */
    struct buffer key, stored_value, fresh_value, left_value, right_value;
};

/* --- the rule --- */

static struct fill_rule rule_of(const struct graph_stage *stage)
{
    return (struct fill_rule){
        .shape = &stage->window,
        .fill_ms = (int64_t)settings_count(&stage->settings, "fill_ms"),
        .correct_ms = (int64_t)settings_count(&stage->settings, "correct_ms"),
        .is_previous = settings_flag(&stage->settings, "is_previous"),
        .gaps_only = settings_flag(&stage->settings, "gaps_only"),
        .keeps_keys = settings_flag(&stage->settings, "keeps_keys"),
        .cut_text = settings_text(&stage->settings, "cut_text"),
    };
}

/* Returns how long a key has had no result at one slide before `end_ms`. */
static int64_t gap_ms(const struct fill_rule *r, int64_t result_ms, int64_t end_ms)
{
    return window_time(r->shape, end_ms - r->shape->slide_ms) - window_time(r->shape, result_ms);
}

/* Whether a window between two results is filled, once it has closed. */
static bool is_filled(const struct fill_rule *r, int64_t left_ms, int64_t right_ms, int64_t end_ms)
{
    if (r->gaps_only) {
        return right_ms != NEVER && gap_ms(r, left_ms, right_ms) <= r->fill_ms;
    }
    return gap_ms(r, left_ms, end_ms) < r->fill_ms;
}

/* Returns the last window that is closed at `time_ms`. */
static int64_t closed_by(const struct fill_rule *r, int64_t time_ms)
{
    return window_open_from(r->shape, window_scaled(r->shape, time_ms));
}

/*
 * Returns the last window to fill. The end of the input closes all windows, but fills only up to
 * the last window with a result. The watermark's advance at the end of an input fills nothing
 * either, so a run without input gives no rows.
 */
static int64_t fills_until(const struct fill_rule *r, const struct stage_task *t)
{
    int64_t reached_ms = window_open_from(r->shape, t->watermark_ms);
    if (t->watermark_ms != WATERMARK_END && t->watermark_ms > t->before_ms) {
        return reached_ms;
    }
    return min_i64(reached_ms, closed_by(r, max_i64(t->earned_ms, t->owner_end_ms)));
}

/* Whether the latest results of all keys must be scanned. */
static bool is_due(const struct fill_rule *r, const struct fill_note *note,
                   const struct stage_task *t)
{
    int64_t now_ms = r->gaps_only ? closed_by(r, t->earned_ms) : fills_until(r, t);
    return note->due_ms <= now_ms || note->gaps_only != r->gaps_only ||
           t->before_ms < note->closed_ms;
}

/* --- rows --- */

static struct mill_cell cell_of(struct fill_result r)
{
    return r.value.size > 0 ? cell_of_msgpack(r.value) : cell_number(0);
}

static struct mill_group *add_row(struct stage_chunk *c, struct slice key, int64_t end_ms,
                                  const struct mill_cell *cell)
{
    struct mill_group *g = stage_chunk_add_value(c, key, cell, true);
    stage_chunk_set_window(c, g, end_ms);
    return g;
}

static int give(struct fill_run *f, struct fill_result r, enum window_result kind, uint32_t flags,
                struct error *e)
{
    struct mill_cell cell = cell_of(r);
    struct mill_group *g = add_row(f->c, f->stored.key, r.end_ms, &cell);
    g->left = kind;
    g->changed = flags;
    int rc = f->c->gives_all ? unchanged_leave_out(&f->unchanged, f->stored.key, r.end_ms, e) : 0;
    return rc == 0 && stage_chunk_is_full(f->c) ? stage_chunk_flush(f->c, e) : rc;
}

/* Where clocks change, a window may have no length: pipeline/data/time/calendar.h. */
static bool has_length(const struct fill_rule *r, int64_t end_ms)
{
    return gap_ms(r, end_ms, end_ms) < 0;
}

/* Whether a window between the neighbours has had a filled row in an earlier epoch. */
static bool was_filled(const struct fill_run *f, int64_t end_ms)
{
    const struct neighbours *n = &f->around;
    if (n->left.end_ms == NONE || end_ms <= max_i64(n->left.end_ms, f->note.began_ms)) {
        return false;
    }
    if (end_ms <= f->note.filled_ms && gap_ms(&f->rule, n->left.end_ms, end_ms) < f->rule.fill_ms) {
        return true;
    }
    return (f->rule.gaps_only || end_ms < f->stored.result.end_ms) &&
           is_filled(&f->rule, n->left.end_ms, n->right_ms, end_ms);
}

static void count_correction(struct fill_run *f)
{
    f->c->h->counts.heads[f->c->task->stage].corrections++;
}

/* Count that the current key has reached a limit which the script has not chosen, and warn. */
static void report_cut(const struct fill_run *f)
{
    const struct stage_chunk *c = f->c;
    if (f->rule.cut_text == NULL) {
        return;
    }
    if (c->h->counts.heads[c->task->stage].beyond_limit++ > 0 || c->h->options.is_quiet) {
        return;
    }
    OWNED char *key = stage_key_text(f->stored.key);
    stage_chunk_warn(c, "fill_for",
                     "the key %.*s is no longer filled, since it has had no result for %s",
                     STAGE_KEY_SHOWN, key, f->rule.cut_text);
}

/*
 * Fill the windows after a result, up to the key's next result.
 * @param is_fresh  the result is of this epoch, so rows that repeat an older result are given again
 */
static int fill_after(struct fill_run *f, struct fill_result from, bool is_fresh, int64_t next_ms,
                      struct error *e)
{
    const struct fill_rule *r = &f->rule;
    int64_t slide_ms = r->shape->slide_ms;
    bool corrects = is_fresh && r->is_previous;
    int64_t last_ms = r->gaps_only ? NEVER : max_i64(f->until_ms, f->stored.result.end_ms);
    int64_t done_ms = max_i64(f->note.began_ms, is_fresh ? NONE : f->note.filled_ms);
    struct fill_result row = {max_i64(from.end_ms, done_ms) + slide_ms,
                              r->is_previous ? from.value : (struct slice){0}};
    int rc = 0;
    for (; rc == 0 && row.end_ms < next_ms && row.end_ms <= last_ms &&
           is_filled(r, from.end_ms, next_ms, row.end_ms);
         row.end_ms += slide_ms) {
        bool is_again = was_filled(f, row.end_ms);
        if (!has_length(r, row.end_ms) || (is_again && !corrects)) {
            continue;
        }
        if (is_again) {
            count_correction(f);
        }
        if (!r->gaps_only) {
            f->next.filled_ms = max_i64(f->next.filled_ms, min_i64(row.end_ms, f->until_ms));
        }
        rc = give(f, row, is_again ? RESULT_AGAIN : RESULT_FIRST, GROUP_FILLED, e);
    }
    bool ends_gap = next_ms != NEVER && next_ms > f->c->task->before_ms;
    if (ends_gap && !is_filled(r, from.end_ms, next_ms, next_ms - slide_ms)) {
        report_cut(f);
    }
    return rc;
}

/* --- the results of a key --- */

static struct slice keep(struct buffer *b, struct slice bytes)
{
    buffer_clear(b);
    int rc = buffer_append(b, bytes.data, bytes.size);
    check(rc == 0);
    return buffer_slice(b);
}

/* Find a result that the key had before the epoch. @return 1 if found, else 0 */
static int find_result(struct fill_run *f, int64_t end_ms, struct buffer *into, struct error *e)
{
    if (end_ms == f->stored.result.end_ms) {
        (void)keep(into, f->stored.result.value);
        return 1;
    }
    return fill_earlier_find(&f->store, f->stored.key, end_ms, into, e);
}

/*
 * Look for the neighbours of a late result, as far as they can matter. The key's late results come
 * in order, so no window is looked up twice, except a window that has a result.
 */
static int search_neighbours(struct fill_run *f, int64_t end_ms, struct error *e)
{
    const struct fill_rule *r = &f->rule;
    struct neighbours *n = &f->around;
    int64_t slide_ms = r->shape->slide_ms;
    int64_t gone_ms = max_i64(max_i64(n->searched_ms, f->note.expired_ms), 0);
    if (r->keeps_keys && f->stored.result.end_ms == NONE) {
        gone_ms = max_i64(gone_ms, end_ms - slide_ms);
    }
    int rc = 0;
    for (int64_t at = end_ms; rc == 0 && at > gone_ms && gap_ms(r, at, end_ms) <= r->fill_ms;
         at -= slide_ms) {
        rc = find_result(f, at, &f->right_value, e);
        if (rc == 1) {
            n->left = (struct fill_result){at, keep(&f->left_value, buffer_slice(&f->right_value))};
        }
    }
    int64_t last_ms = max_i64(f->c->task->before_ms, f->stored.result.end_ms);
    n->searched_ms = max_i64(n->searched_ms, end_ms);
    rc = rc == 1 ? 0 : rc;
    while (rc == 0 && n->searched_ms < last_ms &&
           gap_ms(r, end_ms, n->searched_ms + slide_ms) <= r->fill_ms) {
        rc = find_result(f, n->searched_ms + slide_ms, &f->right_value, e);
        n->searched_ms += rc == 0 ? slide_ms : 0;
    }
    n->right_ms = rc == 1 ? n->searched_ms + slide_ms : NEVER;
    return rc == 1 ? 0 : rc;
}

static int find_neighbours(struct fill_run *f, int64_t end_ms, struct error *e)
{
    struct fill_result *stored = &f->stored.result;
    if (f->rule.correct_ms > 0 && end_ms <= max_i64(f->c->task->before_ms, stored->end_ms)) {
        return search_neighbours(f, end_ms, e);
    }
    if (stored->end_ms != NONE) {
        f->around.left = *stored;
    }
    f->around.right_ms = NEVER;
    return 0;
}

static void keep_earlier(struct fill_run *f, struct fill_result r)
{
    if (f->rule.correct_ms > 0 && r.end_ms > f->next.expired_ms) {
        fill_earlier_write(&f->store, f->stored.key, r);
    }
}

/* Give the rows after `fresh`, when `fresh` is not the key's latest result. */
static int leave_fresh(struct fill_run *f, int64_t next_ms, struct error *e)
{
    if (f->fresh.end_ms == NONE) {
        return 0;
    }
    int rc = fill_after(f, f->fresh, true, min_i64(next_ms, f->around.right_ms), e);
    keep_earlier(f, f->fresh);
    return rc;
}

/* @param bytes  a result, as operators/windows/fill.lua encodes it */
static int take_result(struct fill_run *f, struct slice bytes, struct error *e)
{
    size_t at = 0;
    int64_t header = (int64_t)cell_of_msgpack(msgpack_next(bytes, &at)).num;
    const struct window_shape *shape = f->rule.shape;
    struct fill_result r = {window_scaled(shape, header / 2), {bytes.data + at, bytes.size - at}};
    if (shape->calendar != NULL) { /* windows of no length may follow the result */
        r.end_ms = window_scaled(shape, header / 2 - 1) + shape->size_ms;
    }
    struct fill_result *stored = &f->stored.result;
    if (f->rule.correct_ms == 0 && r.end_ms <= stored->end_ms) {
        stored->end_ms = NONE; /* that result was ahead of the clock when an input ended */
    }
    int rc = leave_fresh(f, r.end_ms, e);
    rc = rc == 0 ? find_neighbours(f, r.end_ms, e) : rc;
    struct fill_result left = f->around.left;
    if (rc == 0 && left.end_ms > f->fresh.end_ms && left.end_ms < r.end_ms) {
        rc = fill_after(f, left, false, r.end_ms, e);
    }
    if (rc == 0 && stored->end_ms > f->fresh.end_ms && stored->end_ms < r.end_ms) {
        keep_earlier(f, *stored);
    }
    bool replaces_filled = was_filled(f, r.end_ms);
    if (replaces_filled) {
        count_correction(f);
    }
    f->fresh = (struct fill_result){r.end_ms, keep(&f->fresh_value, r.value)};
    bool is_again = replaces_filled || header % 2 == 1;
    return rc == 0 ? give(f, f->fresh, is_again ? RESULT_AGAIN : RESULT_FIRST, 0, e) : rc;
}

/* Returns when a key with this latest result is due again; NEVER if the key can be forgotten. */
static int64_t due_after(const struct fill_run *f, int64_t latest_ms)
{
    const struct fill_rule *r = &f->rule;
    if (r->gaps_only) {
        int64_t last_ms = closed_by(r, window_time(r->shape, latest_ms) + r->fill_ms);
        return last_ms < f->next.closed_ms ? NEVER : last_ms + r->shape->slide_ms;
    }
    int64_t end_ms = max_i64(latest_ms, f->until_ms) + r->shape->slide_ms;
    return is_filled(r, latest_ms, NEVER, end_ms) ? end_ms : NEVER;
}

/* Give the rows after the key's latest result, and store that result while more rows may follow. */
static int end_key(struct fill_run *f, bool is_stored, struct error *e)
{
    struct fill_latest latest = f->stored;
    bool is_fresh = f->fresh.end_ms >= latest.result.end_ms;
    int rc = 0;
    if (is_fresh) {
        latest.result = f->fresh;
    } else {
        rc = leave_fresh(f, NEVER, e);
        f->around = (struct neighbours){latest.result, NEVER, NONE};
    }
    int64_t due_ms = NEVER;
    if (rc == 0 && latest.result.end_ms != NONE) {
        rc = fill_after(f, latest.result, is_fresh, f->around.right_ms, e);
        due_ms = f->around.right_ms == NEVER ? due_after(f, latest.result.end_ms) : NEVER;
        if (due_ms == NEVER && f->around.right_ms == NEVER) {
            report_cut(f);
        }
    }
    f->next.due_ms = min_i64(f->next.due_ms, due_ms);
    if (rc == 0 && due_ms == NEVER) {
        keep_earlier(f, latest.result);
        latest.result.end_ms = NONE;
    }
    bool has_changed = due_ms == NEVER ? is_stored : is_fresh;
    if (rc == 0 && has_changed) {
        fill_latest_write(&f->store, &latest);
    }
    return rc;
}

/* --- a shard --- */

static bool is_at_key(const struct fill_run *f)
{
    return f->entry != NULL && shard_compare_key(f->entry, f->stored.key_group, f->stored.key) == 0;
}

/* Make the key of the next result the current key. @param is_new  the store does not have it */
static int begin_key(struct fill_run *f, bool is_new, struct error *e)
{
    struct slice key = keep(&f->key, (struct slice){f->entry->key, f->entry->key_size});
    f->stored = (struct fill_latest){f->entry->key_group, key, {.end_ms = NONE}};
    return is_new ? 0 : fill_latest_find(&f->store, &f->stored, &f->stored_value, e);
}

static int run_key(struct fill_run *f, struct error *e)
{
    bool is_stored = f->stored.result.end_ms != NONE;
    if (f->is_reset) {
        f->stored.result.end_ms = NONE;
    }
    f->fresh.end_ms = NONE;
    f->around = (struct neighbours){{.end_ms = NONE}, NEVER, NONE};
    int rc = 0;
    while (rc == 0 && is_at_key(f)) {
        rc = take_result(f, cell_slice(&f->entry->cell), e);
        rc = rc == 0 ? shard_step(f->merge, &f->entry, e) : rc;
    }
    return rc == 0 ? end_key(f, is_stored, e) : rc;
}

/* With gaps_only a scan only forgets keys, so delay it until reading all keys is worthwhile. */
static void put_off_next_scan(struct fill_run *f)
{
    if (f->rule.gaps_only && f->next.closed_ms != NONE) {
        int64_t wait_ms = window_time(f->rule.shape, f->next.closed_ms) + f->rule.fill_ms / 2;
        f->next.due_ms = max_i64(f->next.due_ms, closed_by(&f->rule, wait_ms));
    }
}

static int run_keys(void *context, struct merge *m, struct error *e)
{
    struct fill_run *f = context;
    bool scans = f->is_reset || is_due(&f->rule, &f->note, f->c->task);
    struct fill_latest scanned = {0};
    int has_scanned = scans ? fill_latest_next(&f->store, &scanned, e) : 0;
    f->merge = m;
    int rc = has_scanned < 0 ? has_scanned : shard_step(m, &f->entry, e);
    f->next.due_ms = scans ? NEVER : f->note.due_ms;
    while (rc == 0 && (f->entry != NULL || has_scanned == 1)) {
        if (has_scanned == 1 && (f->entry == NULL || shard_compare_key(f->entry, scanned.key_group,
                                                                       scanned.key) >= 0)) {
            f->stored = scanned;
            rc = run_key(f, e);
            has_scanned = rc == 0 ? fill_latest_next(&f->store, &scanned, e) : rc;
            rc = has_scanned < 0 ? has_scanned : 0;
        } else {
            rc = begin_key(f, scans, e);
            rc = rc == 0 ? run_key(f, e) : rc;
        }
    }
    if (scans) {
        put_off_next_scan(f);
    }
    return rc == 0 ? stage_chunk_flush(f->c, e) : rc;
}

/* Remove the earlier results that can no longer be the neighbour of a corrected window. */
static int expire_earlier(struct fill_run *f, struct error *e)
{
    const struct fill_rule *r = &f->rule;
    int64_t gone_ms = f->note.expired_ms;
    if (gone_ms != NONE && (r->correct_ms == 0 || f->is_reset)) {
        f->next.expired_ms = r->correct_ms == 0 ? NONE : 0;
        f->note.expired_ms = NEVER; /* the store still has the removed results until the commit */
        return fill_earlier_expire(&f->store, gone_ms, NEVER, e);
    }
    if (r->correct_ms == 0) {
        return 0;
    }
    int64_t kept_ms = r->correct_ms + r->fill_ms + window_longest_ms(r->shape);
    int64_t until_ms = window_kept_after(r->shape, f->c->task->earned_before_ms, kept_ms);
    f->next.expired_ms = max_i64(max_i64(gone_ms, 0), window_open_from(r->shape, until_ms));
    return fill_earlier_expire(&f->store, max_i64(gone_ms, 0), f->next.expired_ms, e);
}

/* @return as fill_note_read */
static int begin(struct fill_run *f, struct error *e)
{
    const struct stage_task *t = f->c->task;
    int64_t before_ms = window_open_from(f->rule.shape, t->before_ms);
    f->note = (struct fill_note){before_ms, NONE, NONE, NEVER, NONE, f->rule.gaps_only};
    int rc = fill_note_read(t, &f->note, e);
    f->is_reset = t->before_ms < f->note.closed_ms;
    if (f->is_reset) {
        f->note.began_ms = before_ms;
        f->note.filled_ms = f->note.closed_ms = NONE;
    }
    f->next = f->note;
    f->next.gaps_only = f->rule.gaps_only;
    f->next.closed_ms = max_i64(f->note.closed_ms, closed_by(&f->rule, t->earned_ms));
    f->until_ms = max_i64(f->note.filled_ms, fills_until(&f->rule, t));
    return rc;
}

static bool is_same_note(const struct fill_note *a, const struct fill_note *b)
{
    return a->filled_ms == b->filled_ms && a->closed_ms == b->closed_ms && a->due_ms == b->due_ms &&
           a->expired_ms == b->expired_ms && a->gaps_only == b->gaps_only;
}

static uint32_t state_owner(const struct graph_stage *stage)
{
    return (uint32_t)settings_count(&stage->settings, "window_stage") - 1;
}

/* --- a refresh --- */

static int add_given(struct fill_run *f, struct fill_result r, uint32_t flags, struct error *e)
{
    struct mill_cell cell = cell_of(r);
    return unchanged_add(&f->unchanged, f->stored.key, r.end_ms, flags, &cell, e);
}

/* Add the left neighbour, and the rows that were filled after it. */
static int add_stretch(struct fill_run *f, struct error *e)
{
    const struct fill_rule *r = &f->rule;
    struct fill_result row = f->around.left;
    int rc = row.end_ms > f->gone_ms ? add_given(f, row, 0, e) : 0;
    row.end_ms = max_i64(row.end_ms, max_i64(f->gone_ms, f->note.began_ms)) + r->shape->slide_ms;
    row.value = r->is_previous ? row.value : (struct slice){0};
    for (; rc == 0 && row.end_ms < f->around.right_ms && was_filled(f, row.end_ms);
         row.end_ms += r->shape->slide_ms) {
        rc = has_length(r, row.end_ms) ? add_given(f, row, GROUP_FILLED, e) : 0;
    }
    return rc;
}

/* Add the rows that a key had before the epoch. */
static int add_key(struct fill_run *f, struct error *e)
{
    struct neighbours *n = &f->around;
    int rc = begin_key(f, false, e);
    for (n->right_ms = NONE; rc == 0 && n->right_ms != NEVER;) {
        struct slice value = keep(&f->left_value, cell_slice(&f->entry->cell));
        n->left = (struct fill_result){(int64_t)f->entry->order, value};
        do {
            rc = shard_step(f->merge, &f->entry, e);
            n->right_ms = is_at_key(f) ? (int64_t)f->entry->order : NEVER;
        } while (n->right_ms == n->left.end_ms);
        rc = rc == 0 ? add_stretch(f, e) : rc;
    }
    return rc;
}

static int add_keys(void *context, struct merge *m, struct error *e)
{
    struct fill_run *f = context;
    f->merge = m;
    int rc = shard_step(m, &f->entry, e);
    while (rc == 0 && f->entry != NULL) {
        rc = add_key(f, e);
    }
    return rc;
}

static int read_given(void *context, struct merge *m, const struct shuffle_entry **entry,
                      struct error *e)
{
    const struct fill_run *f = context;
    int64_t end_ms = (int64_t)pane_header_time((*entry)->key);
    struct mill_group *g = add_row(f->c, unchanged_key_of(*entry), end_ms, &(*entry)->cell);
    g->changed = (uint32_t)(*entry)->origin;
    return merge_next(m, entry, e);
}

static int give_unchanged(struct fill_run *f, struct error *e)
{
    const struct graph_stage *owner = &f->c->h->graph->stages[state_owner(f->c->stage)];
    struct mill_shuffle sorted;
    f->gone_ms = closed_by(&f->rule, stage_ops_of(owner)->gone_until(owner, f->c->task));
    shuffle_init(&sorted, f->c->h->options.spill_folder, SORTED_BYTES_MAX);
    int rc = fill_store_sort(&f->store, &sorted, e);
    rc = rc == 0 ? shard_read_own(f->c->task, &sorted, add_keys, f, e) : rc;
    shuffle_deinit(&sorted);
    return rc == 0 ? unchanged_give(&f->unchanged, NULL, read_given, f, e) : rc;
}

static bool can_give_all(const struct graph_stage *stage)
{
    return rule_of(stage).correct_ms > 0;
}

/* --- the stage --- */

static int run(struct stage_chunk *c, struct error *e)
{
    struct fill_run f = {.c = c, .rule = rule_of(c->stage)};
    struct buffer *buffers[] = {&f.key, &f.stored_value, &f.fresh_value, &f.left_value,
                                &f.right_value};
    for (size_t i = 0; i < sizeof buffers / sizeof(struct buffer *); i++) {
        buffer_init(buffers[i], VALUE_BYTES);
    }
    fill_store_init(&f.store, c->task, state_owner(c->stage));
    unchanged_init(&f.unchanged, c, false);
    int has_note = begin(&f, e);
    int rc = has_note < 0 ? has_note : expire_earlier(&f, e);
    rc = rc == 0 ? shard_read(c->task, NULL, run_keys, &f, e) : rc;
    rc = rc == 0 && c->gives_all && !f.is_reset ? give_unchanged(&f, e) : rc;
    f.next.closed_ms = max_i64(f.next.closed_ms, f.next.filled_ms);
    if (rc == 0 && (has_note == 0 || f.is_reset || !is_same_note(&f.note, &f.next))) {
        fill_note_write(&f.store, &f.next);
    }
    unchanged_deinit(&f.unchanged);
    fill_store_deinit(&f.store);
    for (size_t i = 0; i < sizeof buffers / sizeof(struct buffer *); i++) {
        buffer_deinit(buffers[i]);
    }
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    struct fill_rule rule = rule_of(stage);
    struct stage_task own = *t;
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        struct fill_note note;
        own.shard = shard;
        if (fill_note_read(&own, &note, NULL) != 1 || is_due(&rule, &note, t)) {
            return false;
        }
    }
    return true;
}

static int64_t next_end(const struct stage_task *t)
{
    struct fill_note note;
    return fill_note_read(t, &note, NULL) == 1 && !note.gaps_only ? note.due_ms : NEVER;
}

const struct stage_ops stage_fill = {
    .name = "fill",
    .follows_owner = true,
    .state_owner = state_owner,
    .run = run,
    .can_give_all = can_give_all,
    .is_idle = is_idle,
    .next_end = next_end,
};
