#include "operators/changes/group_times.h"

#include "operators/changes/row_set.h"
#include "pipeline/flow/change.h"
#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

#define NOTE_BYTES 32

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* --- the note --- */

int group_note_read(struct store *s, uint16_t number, uint32_t shard, struct group_note *n,
                    struct error *e)
{
    char key[STATE_KEY_HEADER_BYTES];
    OWNED_BUFFER value = {.max = LIMIT_STATE_VALUE_BYTES_MAX};
    store_state_header(key, number, (uint16_t)(STORE_CHANGES_GROUP + shard));
    *n = (struct group_note){.gone_ms = WATERMARK_NONE};
    int rc = store_get(s, STORE_STATE, (struct slice){key, sizeof key}, &value, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    if (value.size != NOTE_BYTES) {
        return row_set_damaged(e);
    }
    *n = (struct group_note){(int64_t)bytes_get_u64(value.data),
                             (int64_t)bytes_get_u64(value.data + 8), bytes_get_u64(value.data + 16),
                             bytes_get_u64(value.data + 24)};
    return 0;
}

void group_times_write(const struct group_times *times, const struct stage_task *t)
{
    char key[STATE_KEY_HEADER_BYTES];
    char value[NOTE_BYTES];
    const struct group_note *n = &times->note;
    if (memcmp(n, &times->stored, sizeof *n) == 0) {
        return;
    }
    store_state_header(key, t->operator_number, (uint16_t)(STORE_CHANGES_GROUP + t->shard));
    bytes_put_u64(value, (uint64_t)n->gone_ms);
    bytes_put_u64(value + 8, (uint64_t)n->bound_ms);
    bytes_put_u64(value + 16, n->shape);
    bytes_put_u64(value + 24, n->fan_out);
    store_batch_put(shard_changes(t), STORE_STATE, (struct slice){key, sizeof key},
                    (struct slice){value, sizeof value});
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
    int rc = group_note_read(t->store, t->operator_number, t->shard, &times->stored, e);
    struct group_note *n = &times->note;
    *n = times->stored;
    n->shape = settings_count_or_zero(&stage->settings, "shape");
    times->now_ms = stage->event_count > 0 ? times->closed_ms : stage_expiry_ms(t);
    if (times->closed_before_ms < n->gone_ms) { /* the watermark was taken back */
        n->gone_ms = times->closed_before_ms;
    }
    if (stage->correct_ms > 0) {
        times->late_ms = later(n->gone_ms, kept_after(stage, t->earned_before_ms));
        times->expired_ms = n->gone_ms = later(times->late_ms, kept_after(stage, t->earned_ms));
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

/* --- groups that run without a change --- */

struct scan {
    struct group_times *times;
    const struct stage_task *task;
    struct mill_shuffle *marks; /* NULL: end with 1 at the first thing to do */
    struct buffer address;
    size_t checked;
    uint64_t count;
};

static int add_mark(struct scan *s, struct slice address, struct error *e)
{
    if (s->marks == NULL) {
        return 1;
    }
    struct shuffle_entry mark = {
        .key = address.data,
        .key_size = (uint32_t)address.size,
        .key_group = first_group_of_shard(s->task->shard),
        .cell = {.kind = MILL_NUMBER},
    };
    int rc = shuffle_add_entry(s->marks, &mark);
    if (rc != 0) {
        *e = s->marks->error;
    }
    return rc;
}

static int remove_entry(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct scan *s = context;
    (void)value;
    if (s->marks == NULL) {
        return 1;
    }
    store_batch_remove(shard_changes(s->task), STORE_STATE, entry);
    return shard_check_after(s->task, &s->checked, MIB, e);
}

static int remove_expired(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct scan *s = context;
    int64_t end_ms = (int64_t)bytes_get_u64(entry.data + STATE_KEY_HEADER_BYTES);
    s->times->note.gone_ms = later(s->times->note.gone_ms, end_ms);
    return remove_entry(s, entry, value, e);
}

/* The address of a group's own entry; empty for any other entry. */
static struct slice address_of(struct slice entry)
{
    struct slice rest = {entry.data + STATE_KEY_HEADER_BYTES, entry.size - STATE_KEY_HEADER_BYTES};
    bool is_group = entry.size > DEADLINE_KEY_HEADER_BYTES &&
                    (bytes_get_u16(entry.data + DEADLINE_TIME_END) & STORE_ELEMENT_GROUP) != 0 &&
                    change_address_size(rest) == rest.size;
    return (struct slice){rest.data, is_group ? rest.size : 0};
}

static int mark_group(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct slice address = address_of(entry);
    (void)value;
    return address.size > 0 ? add_mark(context, address, e) : 0;
}

static int mark_closing(void *context, struct slice entry, struct slice value, struct error *e)
{
    bool is_given = value.size > 0 && (value.data[0] & GROUP_IS_GIVEN) != 0;
    return is_given ? 0 : mark_group(context, entry, value, e);
}

static int mark_due(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct scan *s = context;
    if (entry.size <= DEADLINE_KEY_HEADER_BYTES) {
        return row_set_damaged(e);
    }
    struct slice key = {entry.data + DEADLINE_KEY_HEADER_BYTES,
                        entry.size - DEADLINE_KEY_HEADER_BYTES};
    buffer_clear(&s->address);
    change_add_address(&s->address, key, (struct change_window){0, 0});
    int rc = add_mark(s, buffer_slice(&s->address), e);
    return rc == 0 ? remove_entry(s, entry, value, e) : rc;
}

static int scan_between(struct scan *s, uint64_t from_ms, uint64_t end_ms, shard_due_fn fn,
                        struct error *e)
{
    return from_ms < end_ms ? shard_each_between(s->task, from_ms, end_ms, fn, s, e) : 0;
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
        rc = scan_between(s, 1, end_of(t->now_ms), mark_due, e);
        rc = rc == 0
                 ? scan_between(s, GROUP_EXPIRY, GROUP_EXPIRY + end_of(t->expired_ms), mark_due, e)
                 : rc;
    }
    buffer_deinit(&s->address);
    return rc;
}

int group_times_mark(struct group_times *times, struct stage_chunk *c, bool marks_all,
                     struct mill_shuffle *marks, struct error *e)
{
    struct scan s = {times, c->task, marks, {.max = SIZE_MAX / 2}, 0, 0};
    s.checked = store_batch_bytes(shard_changes(c->task));
    int rc = scan(&s, marks_all, e);
    return rc == 0 ? shard_check_after(c->task, &s.checked, 0, e) : rc;
}

/* --- what the coordinator asks --- */

bool groups_are_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    struct stage_task own = *t;
    FOR_EACH_SHARD (shard, t->is_due ? ~t->ignored_shards : 0) {
        struct group_times times;
        struct scan s = {&times, &own, NULL, {.max = SIZE_MAX / 2}, 0, 0};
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

static int count_open(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct scan *s = context;
    (void)value;
    (void)e;
    s->count += s->times->has_deadlines || address_of(entry).size > 0;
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

static void pack_figure(struct buffer *into, const char *name, uint64_t count)
{
    mill_pack_string(into, name, strlen(name));
    mill_pack_number(into, (double)count);
}

void groups_pack_figures(struct store *store, uint16_t operator_number, uint32_t shards,
                         struct buffer *into)
{
    struct ledger_note ledgers = ledgers_measure(store, operator_number, shards);
    uint64_t fan_out = 0;
    FOR_EACH_SHARD (shard, shards) {
        struct group_note n;
        (void)group_note_read(store, operator_number, shard, &n,
                              NULL); /* the stage reports damage */
        fan_out = n.fan_out > fan_out ? n.fan_out : fan_out;
    }
    mill_pack_string(into, "changes", strlen("changes"));
    mill_pack_map(into, 3);
    pack_figure(into, "ledger_rows", ledgers.entries);
    pack_figure(into, "ledger_bytes", ledgers.bytes);
    pack_figure(into, "fan_out", fan_out);
}
