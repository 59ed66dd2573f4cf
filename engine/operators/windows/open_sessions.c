#include "operators/windows/open_sessions.h"

#include "operators/windows/window_part.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/state_scan.h"
#include "pipeline/state/expiring/expiring_walk.h"

#define HAS_PARTS ((uint64_t)1 << 63)

void open_sessions_init(struct open_sessions *o, struct stage_chunk *c)
{
    *o = (struct open_sessions){.chunk = c, .timed.c = c};
    buffer_init(&o->value, LIMIT_STATE_VALUE_BYTES_MAX);
}

void open_sessions_deinit(struct open_sessions *o)
{
    timed_keys_deinit(&o->timed);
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
        rc = rc == 0 ? bytes_add_u64(&o->value, 0) : rc; /* open_sessions_write sets `indexed` */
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

/* Move the key's entry by time if needed. @return the entry's time; 0 if there is no entry */
static uint64_t move_entry(const struct open_sessions *o, struct slice key, uint64_t indexed)
{
    const struct stage_chunk *c = o->chunk;
    struct store_batch *changes = shard_changes(c->task);
    int64_t now_ms = c->task->watermark_ms;
    bool has_come = now_ms == WATERMARK_END || (int64_t)indexed <= now_ms; /* and was removed */
    uint64_t wanted = o->value.size == 0 ? 0 : (uint64_t)o->end_ms;
    indexed = has_come ? 0 : indexed;
    if (indexed > 0 && wanted > 0 && indexed <= wanted) {
        return indexed;
    }
    if (indexed > 0) {
        store_batch_remove(changes, STORE_STATE, stage_chunk_due_key(c, key, indexed));
    }
    if (wanted > 0) {
        store_batch_put(changes, STORE_STATE, stage_chunk_due_key(c, key, wanted),
                        (struct slice){"", 0});
    }
    return wanted;
}

static bool put_in_slice(struct open_sessions *o, struct slice key, bool is_stored,
                         uint64_t slice_ms)
{
    struct timed_key v = {key, &o->value, 0, (uint64_t)o->end_ms};
    return o->value.size > 0 && timed_keys_wants(&o->timed, is_stored, slice_ms, v.wake_ms) &&
           timed_keys_offer(&o->timed, &v);
}

void open_sessions_write(struct open_sessions *o, struct slice key, uint64_t indexed,
                         uint64_t slice_ms)
{
    if (!put_in_slice(o, key, indexed > 0, slice_ms)) {
        uint64_t moved = move_entry(o, key, indexed);
        if (o->value.size > 0) {
            bytes_put_u64(o->value.data, moved);
            timed_keys_put(&o->timed, key, buffer_slice(&o->value), slice_ms);
        } else if (indexed > 0) {
            timed_keys_remove(&o->timed, key, slice_ms);
        }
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

static uint64_t count_sessions(struct slice value)
{
    struct reader in;
    struct window_span span;
    struct slice part;
    struct session_parts parts;
    uint64_t count = 0;
    reader_init(&in, value.data, value.size);
    reader_u64(&in);
    while (open_sessions_next(&in, &span, &part, &parts)) {
        count++;
    }
    return count;
}

static int count_sliced(void *context, const struct expiring_entry *entry, struct error *e)
{
    (void)e;
    *(uint64_t *)context += count_sessions(entry->value);
    return 0;
}

uint64_t open_sessions_count(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    uint64_t count = 0;
    struct stage_task shard = *t;
    FOR_EACH_SHARD (i, ~t->ignored_shards) {
        shard.shard = i;
        struct state_scan scan;
        state_scan_open(&scan, &shard);
        while (state_scan_next(&scan, NULL) == 1) {
            count += count_sessions(scan.value);
        }
        state_scan_close(&scan);
        struct expiring_place place = shard_expiring_place(&shard);
        struct expiring_keys all = {.to_group = KEY_GROUP_COUNT};
        (void)expiring_each_value(&place, &all, count_sliced, &count, NULL);
    }
    return count;
}
