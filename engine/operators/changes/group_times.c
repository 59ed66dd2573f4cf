#include "operators/changes/group_times.h"

#include "base/min_max.h"
#include "operators/changes/row_set.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/flow/change.h"
#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/types/state_note.h"

static const struct note_type note_of_groups = {NOTE_OF_GROUPS, .numbers = 4};

int group_note_read(const struct state_place *at, struct group_note *n, struct error *e)
{
    *n = (struct group_note){.gone_ms = WATERMARK_NONE};
    int rc = state_note_read(at, &note_of_groups, n, e);
    return rc < 0 ? rc : 0;
}

void group_times_write(const struct group_times *times, const struct stage_task *t)
{
    if (memcmp(&times->note, &times->stored, sizeof times->note) != 0) {
        state_note_write(STATE_OF(t), &note_of_groups, &times->note);
    }
}

/* --- the times of an epoch --- */

static int64_t real_time(const struct graph_stage *stage, int64_t scaled_ms)
{
    bool is_time = scaled_ms != WATERMARK_NONE && scaled_ms != WATERMARK_END;
    return is_time ? window_time(&stage->window, scaled_ms) : scaled_ms;
}

static int64_t kept_after(const struct graph_stage *stage, int64_t earned_ms)
{
    return real_time(stage, window_kept_after(&stage->window, earned_ms, stage->correct_ms));
}

int group_times_read(struct group_times *times, const struct graph_stage *stage,
                     const struct stage_task *t, struct error *e)
{
    *times = (struct group_times){
        .closed_before_ms = real_time(stage, t->before_ms),
        .closed_ms = real_time(stage, t->watermark_ms),
        .closes = settings_flag(&stage->settings, "closes"),
        .expires = settings_flag(&stage->settings, "expires"),
        .has_deadlines = settings_flag(&stage->settings, "has_deadlines"),
    };
    int rc = group_note_read(STATE_OF(t), &times->stored, e);
    struct group_note *n = &times->note;
    *n = times->stored;
    n->shape = settings_count_or_zero(&stage->settings, "shape");
    times->now_ms = stage->event_count > 0 ? times->closed_ms : stage_expiry_ms(t);
    if (times->closed_before_ms < n->gone_ms) { /* the watermark was taken back */
        n->gone_ms = times->closed_before_ms;
    }
    if (stage->correct_ms > 0) {
        times->late_ms = max_i64(n->gone_ms, kept_after(stage, t->earned_before_ms));
        times->expired_ms = n->gone_ms = max_i64(times->late_ms, kept_after(stage, t->earned_ms));
    } else {
        times->late_ms = times->closed_before_ms;
        times->expired_ms = times->expires || stage->has_windows ? times->closed_ms : t->earned_ms;
    }
    return rc;
}

/* The end of the range of times up to a watermark. */
static uint64_t end_of(int64_t watermark_ms)
{
    return watermark_ms < 0                ? 0
           : watermark_ms == WATERMARK_END ? GROUP_EXPIRY
                                           : (uint64_t)watermark_ms + 1;
}

bool group_times_is_due(const struct group_times *times, uint64_t deadline_ms)
{
    return deadline_ms >= GROUP_EXPIRY ? deadline_ms - GROUP_EXPIRY < end_of(times->expired_ms)
                                       : deadline_ms < end_of(times->now_ms);
}

uint64_t group_times_schedule(const struct group_times *times, const struct state_place *at,
                              struct slice key, uint64_t indexed_ms, uint64_t deadline_ms)
{
    bool has_item =
        indexed_ms != 0 && !(times->has_deadlines && group_times_is_due(times, indexed_ms));
    if (has_item && indexed_ms <= deadline_ms) {
        return indexed_ms;
    }
    if (has_item) {
        state_remove(at, key_item_at(AREA_PANE, indexed_ms, key));
    }
    if (deadline_ms != 0) {
        state_put(at, key_item_at(AREA_PANE, deadline_ms, key), STATE_EMPTY);
    }
    return deadline_ms;
}

/* --- groups that run without a change --- */

struct scan {
    struct group_times *times;
    const struct stage_task *task;
    struct mill_shuffle *marks; /* NULL: end with 1 at the first thing to do */
    struct buffer address;
    uint64_t count;
    /* Ranges in which nothing can be due. A walk costs a read of each table file. */
    bool skips_deadlines;
    bool skips_expiries;
};

static int add_mark(struct scan *s, struct slice key, struct change_window window, struct error *e)
{
    if (s->marks == NULL) {
        return 1;
    }
    buffer_clear(&s->address);
    change_add_address(&s->address, key, window);
    struct shuffle_entry mark = {
        .key = s->address.data,
        .key_size = (uint32_t)s->address.size,
        .key_group = first_group_of_shard(s->task->shard),
        .cell = {.kind = MILL_NUMBER},
    };
    return shuffle_put(s->marks, &mark, e);
}

static int remove_expired(void *context, const struct key_item *item, struct error *e)
{
    struct scan *s = context;
    (void)e;
    if (s->marks == NULL) {
        return 1;
    }
    s->times->note.gone_ms = max_i64(s->times->note.gone_ms, (int64_t)item->time_ms);
    state_remove(STATE_OF(s->task), *item);
    return 0;
}

/* Whether an item is a group's own, and not one of its rows or a deadline. */
static bool is_group(const struct key_item *item)
{
    return item->area != AREA_PANE &&
           item->rest.size == (item->time_ms == 0 ? 0 : sizeof(uint64_t));
}

static int mark_group(void *context, const struct key_item *item, struct error *e)
{
    if (!is_group(item)) {
        return 0;
    }
    uint64_t start_ms = item->time_ms == 0 ? 0 : bytes_get_u64(item->rest.data);
    return add_mark(context, item->key, (struct change_window){start_ms, item->time_ms}, e);
}

static int mark_closing(void *context, const struct key_item *item, struct error *e)
{
    bool is_given = item->value.size > 0 && (item->value.data[0] & GROUP_IS_GIVEN) != 0;
    return is_given ? 0 : mark_group(context, item, e);
}

static int mark_due(void *context, const struct key_item *item, struct error *e)
{
    struct scan *s = context;
    int rc = add_mark(s, item->key, (struct change_window){0, 0}, e);
    if (rc == 0) {
        state_remove(STATE_OF(s->task), *item);
    }
    return rc;
}

static int scan_between(struct scan *s, uint64_t from_ms, uint64_t end_ms, state_item_fn fn,
                        struct error *e)
{
    return state_each(STATE_OF(s->task), state_times(AREA_PANE, from_ms, end_ms), fn, s, e);
}

static int scan(struct scan *s, bool marks_all, struct error *e)
{
    const struct group_times *t = s->times;
    int rc = 0;
    if (marks_all || t->note.shape != t->stored.shape) {
        rc = scan_between(s, 0, GROUP_EXPIRY, mark_group, e);
    } else if (t->closes) {
        uint64_t from_ms = t->late_ms == t->closed_before_ms ? 0 : end_of(t->closed_before_ms);
        rc = scan_between(s, from_ms > 0 ? from_ms : 1, end_of(t->closed_ms), mark_closing, e);
    }
    if (rc == 0 && t->expires) {
        rc = scan_between(s, 1, end_of(t->expired_ms), remove_expired, e);
    }
    if (rc == 0 && t->has_deadlines) {
        rc = s->skips_deadlines ? 0 : scan_between(s, 1, end_of(t->now_ms), mark_due, e);
        rc = rc == 0 && !s->skips_expiries
                 ? scan_between(s, GROUP_EXPIRY, GROUP_EXPIRY + end_of(t->expired_ms), mark_due, e)
                 : rc;
    }
    buffer_deinit(&s->address);
    return rc;
}

int group_times_mark(struct group_times *times, struct stage_chunk *c, bool marks_all,
                     struct mill_shuffle *marks, struct error *e)
{
    struct scan s = {.times = times, .task = c->task, .marks = marks, .address.max = SIZE_MAX / 2};
    return scan(&s, marks_all, e);
}

/* --- what the coordinator asks --- */

bool groups_are_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    struct stage_task own = *t;
    bool only_expires = settings_flag(&stage->settings, "only_expires");
    FOR_EACH_SHARD (shard, t->is_due ? ~t->ignored_shards : 0) {
        struct group_times times;
        struct scan s = {.times = &times, .task = &own, .address.max = SIZE_MAX / 2};
        s.skips_deadlines = only_expires;
        s.skips_expiries = only_expires && t->earned_ms == t->earned_before_ms;
        own.shard = shard;
        if (group_times_read(&times, stage, &own, NULL) != 0 || scan(&s, false, NULL) != 0 ||
            times.closed_before_ms < times.stored.gone_ms) {
            return false; /* the stage meets an error again, and reports it */
        }
    }
    return true;
}

bool groups_have_expired(const struct graph_stage *stage, const struct stage_task *t)
{
    return stage->event_count == 0 && settings_flag(&stage->settings, "has_deadlines") &&
           !groups_are_idle(stage, t);
}

int64_t groups_gone_until(const struct graph_stage *stage, const struct stage_task *t)
{
    struct group_times times;
    (void)group_times_read(&times, stage, t, NULL); /* the stage's run hits the same error */
    if (stage->correct_ms == 0) {
        return times.expires ? times.closed_before_ms : WATERMARK_NONE;
    }
    return times.closed_before_ms < times.stored.gone_ms ? times.closed_before_ms
                                                         : times.stored.gone_ms;
}

static int count_open(void *context, const struct key_item *item, struct error *e)
{
    struct scan *s = context;
    (void)e;
    s->count += s->times->has_deadlines || is_group(item);
    return 0;
}

/* A key with open sessions counts as one. */
uint64_t groups_count_open(const struct graph_stage *stage, const struct stage_task *t)
{
    struct stage_task own = *t;
    struct group_times times = {.has_deadlines = settings_flag(&stage->settings, "has_deadlines")};
    struct scan s = {.times = &times, .task = &own};
    uint64_t from_ms = times.has_deadlines ? 0 : end_of(real_time(stage, t->watermark_ms));
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        own.shard = shard;
        (void)scan_between(&s, from_ms > 0 ? from_ms : 1, GROUP_EXPIRY, count_open, NULL);
    }
    return s.count;
}

bool groups_can_give_all(const struct graph_stage *stage)
{
    (void)stage;
    return true;
}

void groups_pack_figures(const struct state_place *at, uint32_t shards, struct buffer *into)
{
    struct ledger_note ledgers = ledgers_measure(at->store, at->operator_number, shards);
    uint64_t fan_out = 0;
    FOR_EACH_SHARD (shard, shards) {
        struct group_note n;
        (void)group_note_read(STATE_BESIDE(at, shard), &n, NULL); /* the stage reports damage */
        fan_out = n.fan_out > fan_out ? n.fan_out : fan_out;
    }
    msgpack_add_name(into, "changes");
    mill_pack_map(into, 3);
    msgpack_add_number(into, "ledger_rows", (double)ledgers.entries);
    msgpack_add_number(into, "ledger_bytes", (double)ledgers.bytes);
    msgpack_add_number(into, "fan_out", (double)fan_out);
}
