#include "operators/windows/idle_keys.h"

#include <math.h>

#include "base/log.h"
#include "base/min_max.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/changes/ledger.h"
#include "pipeline/stage/shard.h"

const struct value_type idle_value_type = {
    .indexed_at = sizeof(uint64_t), .goes_unseen = true, .has_panes = true};
const struct note_type idle_note_type = {NOTE_OF_EARLIER, .has_byte = true};

/* Keys that have only elements gain nothing from being written in bulk. */
static const struct value_type type_of_elements = {
    .indexed_at = sizeof(uint64_t), .keys_recur = true, .has_panes = true};

/* A key without a record for so long is forgotten; 0: never. */
static int64_t ttl_of(const struct graph_stage *stage)
{
    return (int64_t)settings_count_or_zero(&stage->settings, "ttl_ms");
}

static uint64_t since_of(const struct graph_stage *stage, const struct stage_task *t)
{
    int64_t ttl_ms = ttl_of(stage);
    int64_t now_ms = t->idle_ms - (stage->event_count > 0 ? 0 : t->lag.before_ms);
    return ttl_ms > 0 && now_ms > ttl_ms ? (uint64_t)(now_ms - ttl_ms) : 0;
}

/* --- a key --- */

struct key_item idle_keys_pane_of(const struct key_item *value)
{
    struct key_item pane = *value;
    pane.area = AREA_PANE;
    pane.value = slice_after(value->value, min_u64(value->value.size, IDLE_TIMES_BYTES));
    return pane;
}

static int look_up_wanted(struct idle_keys *k, struct error *e)
{
    uint32_t count = k->values.lookup.count;
    int rc = state_values_look_up(&k->values, e);
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        struct slice value = k->values.lookup.found[i];
        if (value.data != NULL && value.size < IDLE_TIMES_BYTES) {
            return error_set(e, MILL_ECORRUPT, "the time of a key of running() is damaged");
        }
    }
    return rc;
}

int idle_keys_look_up(struct idle_keys *k, struct error *e)
{
    if (!k->has_values) {
        return 0;
    }
    for (uint32_t i = 0; i < k->c->group_count; i++) {
        state_values_want(&k->values, stage_group_key(&k->c->h->chunk.groups[i]));
    }
    return look_up_wanted(k, e);
}

struct idle_key idle_keys_found(const struct idle_keys *k, uint32_t index)
{
    if (!k->has_values) {
        return (struct idle_key){0};
    }
    const struct stage_task *t = k->c->task;
    int64_t now_ms = t->idle_ms >= 0 ? t->idle_ms : t->largest_ms; /* there may be no watermark */
    struct stored_value s = state_values_found(&k->values, index);
    bool is_known = s.exists && k->is_trusted;
    uint64_t last_ms = is_known ? bytes_get_u64(s.bytes.data) : (uint64_t)max_i64(now_ms, 0);
    return (struct idle_key){
        .stored = {s.bytes, s.exists, s.is_in_slice, s.slice_ms, is_known ? s.indexed_ms : 0},
        .last_ms = last_ms,
        .part = s.exists ? slice_after(s.bytes, IDLE_TIMES_BYTES) : (struct slice){0},
        .is_expired = is_known && last_ms < k->since_ms,
    };
}

int idle_keys_get(struct idle_keys *k, struct slice key, struct idle_key *old, struct error *e)
{
    int rc = 0;
    if (k->has_values) {
        state_values_want(&k->values, key);
        rc = look_up_wanted(k, e);
    }
    *old = rc == 0 ? idle_keys_found(k, 0) : (struct idle_key){0};
    return rc;
}

uint64_t idle_keys_time(const struct idle_keys *k, const struct idle_key *old, uint64_t last_ms)
{
    if (!k->is_on) {
        return 0;
    }
    bool is_known = old->stored.exists && k->is_trusted && !old->is_expired;
    last_ms = k->c->stage->event_count > 0 ? last_ms : (uint64_t)k->c->task->idle_ms;
    return is_known ? max_u64(last_ms, old->last_ms) : last_ms;
}

static void put_key(struct idle_keys *k, struct slice key, const struct idle_key *old,
                    uint64_t last_ms, struct slice part)
{
    char times[IDLE_TIMES_BYTES] = {0};
    bytes_put_u64(times, last_ms);
    buffer_clear(&k->value);
    (void)!buffer_append(&k->value, times, sizeof times);
    (void)!buffer_append(&k->value, part.data, part.size);
    state_values_put(&k->values, key, &old->stored, &k->value, last_ms);
}

void idle_keys_put(struct idle_keys *k, struct slice key, const struct idle_key *old,
                   uint64_t last_ms, struct slice part)
{
    bool is_same = k->is_trusted && old->stored.exists && old->last_ms == last_ms &&
                   part.size == 0 && !old->is_expired;
    if (k->is_on && !is_same) {
        put_key(k, key, old, last_ms, part);
    } else if (!k->is_on && old->stored.exists) {
        state_values_remove(&k->values, key, &old->stored);
    }
}

bool idle_keys_time_group(const struct idle_keys *k, uint32_t index, bool has_records)
{
    struct mill_group *g = &k->c->h->chunk.groups[index];
    struct idle_key old = idle_keys_found(k, index);
    uint64_t last_ms = has_records ? idle_keys_time(k, &old, (uint64_t)g->end_ms) : old.last_ms;
    g->state.num = (double)last_ms;
    return has_records || (g->left == 1 && !old.is_expired);
}

void idle_keys_put_group(struct idle_keys *k, uint32_t index, struct slice part)
{
    const struct mill_group *g = &k->c->h->chunk.groups[index];
    struct slice key = stage_group_key(g);
    struct idle_key old = idle_keys_found(k, index);
    idle_keys_put(k, key, &old, (uint64_t)g->state.num, part);
    if (!k->is_on) {
        state_put(STATE_OF(k->c->task), key_item_at(AREA_PANE, 0, key), part);
    } else if (g->left == 1 && old.part.size == 0) {
        state_remove(STATE_OF(k->c->task), key_item_at(AREA_PANE, 0, key));
    }
}

/* --- keys that are marked --- */

static int forget(struct idle_keys *k, struct slice key, const struct idle_key *old,
                  struct error *e)
{
    const struct state_place *at = STATE_OF(k->c->task);
    state_values_remove(&k->values, key, &old->stored);
    if (old->part.size == 0) {
        state_remove(at, key_item_at(AREA_PANE, 0, key));
    }
    int rc = k->has_elements
                 ? state_remove_all(at, state_names(key_item_at(AREA_ELEMENT, 0, key)), e)
                 : 0;
    return rc == 0 ? ledgers_forget(k->c, key, e) : rc;
}

static int check_key(struct idle_keys *k, struct slice key, const struct idle_key *old,
                     struct error *e)
{
    if (old->is_expired) {
        return forget(k, key, old, e);
    }
    if (!k->is_on) { /* a migration takes its slice away */
        if (old->stored.is_in_slice && old->part.size > 0) {
            state_put(STATE_OF(k->c->task), key_item_at(AREA_PANE, 0, key), old->part);
        }
        return 0;
    }
    if (k->restarts ||
        (old->stored.exists && state_values_must_put(&k->values, &old->stored, old->last_ms))) {
        put_key(k, key, old, old->last_ms, old->part);
    }
    return 0;
}

static int check_wanted(struct idle_keys *k, const struct slice *keys, uint32_t count,
                        struct error *e)
{
    int rc = look_up_wanted(k, e);
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        struct idle_key old = idle_keys_found(k, i);
        rc = check_key(k, keys[i], &old, e);
    }
    arena_reset(&k->c->h->arena);
    return rc;
}

static int check_marked(void *context, struct merge *m, struct error *e)
{
    struct idle_keys *k = context;
    struct slice keys[STAGE_CHUNK_GROUPS_MAX];
    uint32_t count = 0;
    const struct shuffle_entry *mark = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &mark, e)) == 1) {
        struct slice key = {mark->key, mark->key_size};
        rc = 0;
        if (count > 0 && slice_equal(keys[count - 1], key)) {
            continue;
        }
        if (count >= k->values.lookup.wanted) {
            rc = check_wanted(k, keys, count, e);
            count = 0;
        }
        keys[count++] = stage_chunk_key(k->c, STATE_EMPTY, key);
        state_values_want(&k->values, key);
    }
    return rc == 0 && count > 0 ? check_wanted(k, keys, count, e) : rc;
}

/* --- a shard --- */

static int mark_item(void *context, const struct key_item *item, struct error *e)
{
    return shard_mark(context, item->key, e);
}

static int mark_all(struct idle_keys *k, struct error *e)
{
    const struct state_place *at = STATE_OF(k->c->task);
    struct mill_shuffle *marks = &k->values.marks;
    int rc = state_values_mark_offered(&k->values, 0, UINT64_MAX, e);
    rc = rc == 0 ? state_each(at, state_area(AREA_VALUE), mark_item, marks, e) : rc;
    return rc == 0 ? state_each(at, state_times(AREA_PANE, 0, 1), mark_item, marks, e) : rc;
}

static void warn_of_unknown_times(const struct stage_chunk *c)
{
    const char *label = dead_letter_label(c->h, c->stage->operator_id);
    if (settings_flag(&c->stage->settings, "keeps_time")) {
        log_warn_once(label,
                      "%s: its results need an event time now, and the keys were stored without "
                      "one. Each has the time of the watermark until its next record comes; "
                      "reload --since computes the true times",
                      label);
    }
}

/* Find out whether the stored times count, and note whether they will. */
static int follow_script(struct idle_keys *k, struct error *e)
{
    const struct stage_task *t = k->c->task;
    const struct state_place *at = STATE_OF(t);
    uint8_t by = k->c->stage->event_count > 0 ? IDLE_BY_EVENTS : IDLE_BY_CLOCK;
    uint8_t stored = 0;
    int rc = state_note_read(at, &idle_note_type, &stored, e);
    if (rc < 0) {
        return rc;
    }
    k->is_trusted = k->is_on && stored == by;
    k->has_panes = !k->is_on || state_has_any(at, 1u << t->shard, state_times(AREA_PANE, 0, 1));
    if (k->is_trusted) {
        return 0;
    }
    bool has_times = state_values_exist(at, 1u << t->shard);
    if (!k->is_on) {
        k->has_values = has_times;
        if (stored != 0) {
            state_note_remove(at, &idle_note_type);
        }
        return 0;
    }
    bool has_keys = has_times || k->has_panes;
    if (has_keys) {
        warn_of_unknown_times(k->c);
        k->since_ms = 0;
    }
    k->restarts = has_keys && t->idle_ms >= 0; /* else there is no watermark yet */
    if (k->restarts || !has_keys) {
        state_note_write(at, &idle_note_type, &by);
    }
    return 0;
}

static int mark_keys(struct idle_keys *k, struct error *e)
{
    static const struct value_life none_stays = {.due_ms = UINT64_MAX};
    int rc = state_values_begin(&k->values, k->since_ms, k->restarts ? &none_stays : NULL, e);
    if (ttl_of(k->c->stage) == 0) {
        k->values.far_ms = (double)INFINITY;
    }
    if (rc != 0 || k->restarts) {
        return rc == 0 ? mark_all(k, e) : rc;
    }
    bool must_see_all = k->has_elements || k->c->ledgers != NULL;
    return must_see_all ? state_values_mark_offered(&k->values, 0, k->since_ms, e) : 0;
}

int idle_keys_begin(struct idle_keys *k, struct stage_chunk *c, enum idle_elements elements,
                    struct error *e)
{
    bool is_on = ttl_of(c->stage) > 0 || settings_flag(&c->stage->settings, "keeps_time");
    *k = (struct idle_keys){
        .is_on = is_on,
        .has_panes = true,
        .c = c,
        .has_values = is_on,
        .has_elements = elements != IDLE_NO_ELEMENTS,
        .since_ms = since_of(c->stage, c->task),
        .value.max = SIZE_MAX / 2,
    };
    check(c->stage->is_endless || !is_on);
    int rc = c->stage->is_endless ? follow_script(k, e) : 0;
    if (!k->has_values) {
        return rc;
    }
    state_values_init(&k->values, c,
                      elements == IDLE_ONLY_ELEMENTS ? &type_of_elements : &idle_value_type,
                      STAGE_CHUNK_GROUPS_MAX);
    rc = rc == 0 ? mark_keys(k, e) : rc;
    return rc == 0 ? shard_read_own(c->task, &k->values.marks, check_marked, k, e) : rc;
}

int idle_keys_end(struct idle_keys *k, int rc, struct error *e)
{
    if (!k->has_values) {
        return rc;
    }
    rc = rc == 0 ? state_values_end(&k->values, e) : rc;
    state_values_deinit(&k->values);
    buffer_deinit(&k->value);
    return rc;
}

bool idle_keys_none_due(const struct graph_stage *stage, const struct stage_task *t)
{
    uint64_t since_ms = since_of(stage, t);
    return since_ms == 0 || !state_values_are_due(t, &idle_value_type, since_ms, NULL);
}

bool idle_keys_have_expired(const struct graph_stage *stage, const struct stage_task *t)
{
    return stage->event_count == 0 && settings_flag(&stage->settings, "withdraws") &&
           !idle_keys_none_due(stage, t);
}
