#include "operators/windows/open_sessions.h"

#include "operators/windows/window_part.h"
#include "pipeline/script/dead_letter.h"

#define HAS_PARTS ((uint64_t)1 << 63)

const struct value_type open_sessions_type = {.indexed_at = 0};

void open_sessions_init(struct open_sessions *o, struct stage_chunk *c, uint32_t keys_max)
{
    *o = (struct open_sessions){.chunk = c};
    state_values_init(&o->values, c, &open_sessions_type, keys_max);
    buffer_init(&o->value, LIMIT_STATE_VALUE_BYTES_MAX);
}

void open_sessions_deinit(struct open_sessions *o)
{
    state_values_deinit(&o->values);
    buffer_deinit(&o->value);
}

int open_sessions_add(struct open_sessions *o, const struct window_span *span,
                      const struct mill_cell *part, const struct session_parts *parts,
                      struct error *e)
{
    const struct stage_chunk *c = o->chunk;
    struct buffer *bytes = &c->h->value;
    buffer_clear(bytes);
    int rc = window_part_put(c, part, bytes) ? 0 : MILL_ELIMIT;
    if (o->value.size == 0) {
        rc = rc == 0 ? bytes_add_u64(&o->value, 0) : rc;
        o->end_ms = window_end(&c->stage->window, span);
    }
    rc = rc == 0 ? bytes_add_u64(&o->value, (uint64_t)span->first_ms) : rc;
    rc = rc == 0 ? bytes_add_u64(&o->value,
                                 (uint64_t)span->last_ms | (parts->count > 0 ? HAS_PARTS : 0))
                 : rc;
    if (parts->count > 0) {
        rc = rc == 0 ? bytes_add_u32(&o->value, parts->count) : rc;
        rc = rc == 0 ? bytes_add_u64(&o->value, parts->bytes) : rc;
        rc = rc == 0 ? bytes_add_u64(&o->value, parts->merged_bytes) : rc;
    }
    rc = rc == 0 ? bytes_add_string(&o->value, bytes->data, bytes->size) : rc;
    if (rc == 0) {
        return 0;
    }
    return error_set(e, MILL_ELIMIT, "%s: the open sessions of a key are larger than 16 MiB",
                     dead_letter_label(c->h, c->stage->operator_id));
}

void open_sessions_write(struct open_sessions *o, struct slice key, const struct stored_value *old)
{
    if (o->value.size > 0) {
        state_values_put(&o->values, key, old, &o->value, (uint64_t)o->end_ms);
    } else {
        state_values_remove(&o->values, key, old);
    }
    buffer_clear(&o->value);
}

bool open_sessions_next(struct reader *in, struct window_span *span, struct slice *part,
                        struct session_parts *parts)
{
    if (reader_left(in) == 0) {
        return false;
    }
    span->first_ms = (int64_t)reader_u64(in);
    uint64_t last = reader_u64(in);
    span->last_ms = (int64_t)(last & ~HAS_PARTS);
    *parts = (struct session_parts){0};
    if ((last & HAS_PARTS) != 0) {
        parts->count = reader_u32(in);
        parts->bytes = reader_u64(in);
        parts->merged_bytes = reader_u64(in);
    }
    *part = reader_string(in);
    return !in->failed;
}

static int count_sessions(void *context, const struct key_item *item, struct error *e)
{
    struct reader in;
    struct window_span span;
    struct slice part;
    struct session_parts parts;
    (void)e;
    reader_init(&in, item->value.data, item->value.size);
    reader_u64(&in);
    while (open_sessions_next(&in, &span, &part, &parts)) {
        ++*(uint64_t *)context;
    }
    return 0;
}

uint64_t open_sessions_count(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    uint64_t count = 0;
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        (void)state_values_each(STATE_IN(t, shard), count_sessions, &count, NULL);
    }
    return count;
}
