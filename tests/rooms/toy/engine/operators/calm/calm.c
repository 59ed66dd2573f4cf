/* when_calm: a key's values wait in a list until the key has had no record for a while. */
#include "pipeline/data/cell.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/list_form.h"
#include "pipeline/stage/types/state_list.h"
#include "pipeline/stage/types/state_values.h"

struct calm {
    struct stage_chunk *c;
    struct state_values values;
    struct state_tag tag; /* has the key in hand */
    struct state_list list;
    struct buffer bytes;
};

static uint64_t deadline_of(const struct calm *w)
{
    struct timed_value last;
    uint64_t wait_ms = settings_count(&w->c->stage->settings, "wait_ms");
    return state_list_back(&w->list, &last) ? last.time_ms + wait_ms : NO_DEADLINE;
}

/* Read the key's list, and give its values if the key is calm. */
static int open_key(struct calm *w, struct stored_value *old, struct error *e)
{
    int rc = state_values_get(&w->values, w->tag.key, old, e);
    struct reader in;
    state_list_clear(&w->list);
    if (old->exists) {
        reader_init(&in, old->bytes.data + sizeof(uint64_t), old->bytes.size - sizeof(uint64_t));
        state_list_read(&w->list, &in);
    }
    bool is_calm = deadline_of(w) < (uint64_t)stage_expiry_ms(w->c->task);
    for (struct timed_value v; rc == 0 && is_calm && state_list_front(&w->list, &v);) {
        struct mill_cell cell = cell_of_msgpack(v.value);
        stage_chunk_add_group(w->c, w->tag.key.data, (uint32_t)w->tag.key.size)->count = 1;
        stage_chunk_add_cell(w->c, &cell, true);
        rc = stage_chunk_is_full(w->c) ? stage_chunk_flush(w->c, e) : 0;
        rc = rc == 0 ? state_list_pop_front(&w->list, &w->tag, e) : rc;
    }
    return rc;
}

static int add_value(void *context, const struct shuffle_entry *record, struct error *e)
{
    struct calm *w = context;
    buffer_clear(&w->bytes);
    (void)cell_add_msgpack(&record->cell, &w->bytes);
    struct timed_value v = {(uint64_t)w->c->task->clock_ms, buffer_slice(&w->bytes)};
    return state_list_push(&w->list, v) == 0 ? 0 : stage_chunk_refuse_values(w->c, w->tag.key, e);
}

static int run_key(void *context, struct shard_key *key, struct error *e)
{
    struct calm *w = context;
    struct stored_value old;
    w->tag.key = key->key;
    int rc = open_key(w, &old, e);
    rc = rc == 0 ? shard_key_each(key, add_value, w, e) : rc;
    if (deadline_of(w) == NO_DEADLINE) {
        state_values_remove(&w->values, key->key, &old);
        return rc;
    }
    state_list_cut(&w->list, &w->tag);
    buffer_clear(&w->bytes);
    (void)!bytes_add_u64(&w->bytes, 0);
    state_list_write(&w->list, &w->bytes);
    state_values_put(&w->values, key->key, &old, &w->bytes, deadline_of(w));
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct calm w = {c, .tag = {*STATE_OF(c->task), .tag = {"v", 1}}, .bytes.max = GIB};
    state_values_init(&w.values, c, &list_value_type, 1);
    int rc = state_values_begin(&w.values, (uint64_t)stage_expiry_ms(c->task), NULL, e);
    rc = rc == 0 ? shard_read_keys(c->task, &w.values.marks, run_key, &w, e) : rc;
    rc = rc == 0 ? stage_chunk_flush(c, e) : rc;
    rc = rc == 0 ? state_values_end(&w.values, e) : rc;
    state_values_deinit(&w.values);
    state_list_deinit(&w.list);
    buffer_deinit(&w.tag.name);
    buffer_deinit(&w.bytes);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    return !state_values_are_due(t, &list_value_type, (uint64_t)stage_expiry_ms(t), NULL);
}

static const struct state_form *form_of(const char *kind)
{
    return strcmp(kind, "when_calm") == 0 ? &list_form : NULL;
}

const struct stage_ops stage_calm = {"calm", .form_of = form_of, .run = run, .is_idle = is_idle};
