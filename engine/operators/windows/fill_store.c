#include "operators/windows/fill_store.h"

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

#define NOTE_BYTES  41
#define END_BYTES   8
#define HEAD_BYTES  (STATE_KEY_HEADER_BYTES + 1)
#define GROUP_BYTES 2

/* What follows the header of STORE_KEPT_GROUP. */
enum { TAG_NOTE = 1, TAG_LATEST, TAG_BEYOND };

static struct slice head_of(const struct stage_task *t, char tag, char head[HEAD_BYTES])
{
    store_state_header(head, t->operator_number, (uint16_t)(STORE_KEPT_GROUP + t->shard));
    head[STATE_KEY_HEADER_BYTES] = tag;
    return (struct slice){head, HEAD_BYTES};
}

static struct slice join(struct buffer *b, struct slice first, struct slice second)
{
    buffer_clear(b);
    int rc = buffer_append(b, first.data, first.size);
    rc = rc == 0 ? buffer_append(b, second.data, second.size) : rc;
    check(rc == 0);
    return buffer_slice(b);
}

/* @return 1, 0: there is no such key */
static int find(struct store *store, struct slice key, struct buffer *into, struct error *e)
{
    buffer_clear(into);
    int rc = store_get(store, STORE_STATE, key, into, e);
    return rc == 0 ? 1 : rc == MILL_ENOENT ? 0 : rc;
}

/* Put the key, or remove it if the value is empty. */
static int change(const struct stage_task *t, struct slice key, struct slice value, struct error *e)
{
    size_t before = store_batch_bytes(shard_changes(t));
    if (value.size == 0) {
        store_batch_remove(shard_changes(t), STORE_STATE, key);
    } else {
        store_batch_put(shard_changes(t), STORE_STATE, key, value);
    }
    return shard_check_changes(t, before, e);
}

static int remove_range(const struct stage_task *t, struct slice from, struct slice to,
                        struct error *e)
{
    OWNED_ITERATOR *i = store_iterate(t->store, STORE_STATE, from, to);
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        rc = change(t, key, (struct slice){0}, e);
    }
    return rc;
}

void fill_store_init(struct fill_store *s, const struct stage_task *t, uint32_t window_stage)
{
    *s = (struct fill_store){.task = *t};
    s->task.stage = window_stage;
    buffer_init(&s->key, LIMIT_KEY_BYTES_MAX + KIB);
    buffer_init(&s->value, LIMIT_RECORD_BYTES_MAX + KIB);
}

void fill_store_deinit(struct fill_store *s)
{
    if (s->scan != NULL) {
        store_iterate_end(s->scan);
    }
    buffer_deinit(&s->key);
    buffer_deinit(&s->value);
}

/* --- the note --- */

int fill_note_read(const struct stage_task *t, struct fill_note *note, struct error *e)
{
    char head[HEAD_BYTES];
    OWNED_BUFFER value = {.max = LIMIT_STATE_VALUE_BYTES_MAX};
    int rc = find(t->store, head_of(t, TAG_NOTE, head), &value, e);
    if (rc != 1) {
        return rc;
    }
    if (value.size != NOTE_BYTES) {
        return shard_damaged_window(e);
    }
    int64_t *times[] = {&note->began_ms, &note->filled_ms, &note->closed_ms, &note->due_ms,
                        &note->expired_ms};
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        *times[i] = (int64_t)bytes_get_u64(value.data + i * END_BYTES);
    }
    note->gaps_only = value.data[NOTE_BYTES - 1] != 0;
    return 1;
}

void fill_note_write(struct fill_store *s, const struct fill_note *note)
{
    char head[HEAD_BYTES];
    char value[NOTE_BYTES];
    const int64_t times[] = {note->began_ms, note->filled_ms, note->closed_ms, note->due_ms,
                             note->expired_ms};
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        bytes_put_u64(value + i * END_BYTES, (uint64_t)times[i]);
    }
    value[NOTE_BYTES - 1] = note->gaps_only ? 1 : 0;
    store_batch_put(shard_changes(&s->task), STORE_STATE, head_of(&s->task, TAG_NOTE, head),
                    (struct slice){value, sizeof value});
}

/* --- latest results --- */

static struct slice latest_key(struct fill_store *s, const struct fill_latest *l)
{
    char head[HEAD_BYTES + GROUP_BYTES];
    (void)head_of(&s->task, TAG_LATEST, head);
    bytes_put_u16(head + HEAD_BYTES, l->key_group);
    return join(&s->key, (struct slice){head, sizeof head}, l->key);
}

static int read_result(struct slice stored, struct fill_result *r, struct error *e)
{
    if (stored.size <= END_BYTES) {
        return shard_damaged_window(e);
    }
    r->end_ms = (int64_t)bytes_get_u64(stored.data);
    r->value = (struct slice){stored.data + END_BYTES, stored.size - END_BYTES};
    return 0;
}

int fill_latest_next(struct fill_store *s, struct fill_latest *l, struct error *e)
{
    if (s->scan == NULL) {
        char from[HEAD_BYTES];
        char to[HEAD_BYTES];
        s->scan = store_iterate(s->task.store, STORE_STATE, head_of(&s->task, TAG_LATEST, from),
                                head_of(&s->task, TAG_BEYOND, to));
    }
    struct slice key;
    struct slice value;
    int rc = store_next(s->scan, &key, &value, e);
    if (rc != 1) {
        return rc;
    }
    if (key.size <= HEAD_BYTES + GROUP_BYTES) {
        return shard_damaged_window(e);
    }
    l->key_group = bytes_get_u16(key.data + HEAD_BYTES);
    l->key =
        (struct slice){key.data + HEAD_BYTES + GROUP_BYTES, key.size - HEAD_BYTES - GROUP_BYTES};
    rc = read_result(value, &l->result, e);
    return rc == 0 ? 1 : rc;
}

int fill_latest_find(struct fill_store *s, struct fill_latest *l, struct buffer *into,
                     struct error *e)
{
    l->result = (struct fill_result){.end_ms = WATERMARK_NONE};
    int rc = find(s->task.store, latest_key(s, l), into, e);
    return rc == 1 ? read_result(buffer_slice(into), &l->result, e) : rc;
}

int fill_latest_write(struct fill_store *s, const struct fill_latest *l, struct error *e)
{
    struct slice value = {0};
    if (l->result.end_ms != WATERMARK_NONE) {
        char end[END_BYTES];
        bytes_put_u64(end, (uint64_t)l->result.end_ms);
        value = join(&s->value, (struct slice){end, sizeof end}, l->result.value);
    }
    return change(&s->task, latest_key(s, l), value, e);
}

/* --- earlier results --- */

static struct slice earlier_head(const struct stage_task *t, uint64_t end_ms,
                                 char head[IDLE_KEY_HEADER_BYTES])
{
    store_idle_header(head, t->operator_number, t->shard, end_ms);
    return (struct slice){head, IDLE_KEY_HEADER_BYTES};
}

static struct slice earlier_key(struct fill_store *s, struct slice key, int64_t end_ms)
{
    char head[IDLE_KEY_HEADER_BYTES];
    return join(&s->key, earlier_head(&s->task, (uint64_t)end_ms, head), key);
}

int fill_earlier_find(struct fill_store *s, struct slice key, int64_t end_ms, struct buffer *into,
                      struct error *e)
{
    return find(s->task.store, earlier_key(s, key, end_ms), into, e);
}

int fill_earlier_write(struct fill_store *s, struct slice key, struct fill_result r,
                       struct error *e)
{
    return change(&s->task, earlier_key(s, key, r.end_ms), r.value, e);
}

static int expire(const struct stage_task *t, int64_t after_ms, int64_t until_ms, struct error *e)
{
    char from[IDLE_KEY_HEADER_BYTES];
    char to[IDLE_KEY_HEADER_BYTES];
    return remove_range(t, earlier_head(t, (uint64_t)after_ms + 1, from),
                        earlier_head(t, (uint64_t)until_ms + 1, to), e);
}

int fill_earlier_expire(struct fill_store *s, int64_t after_ms, int64_t until_ms, struct error *e)
{
    return after_ms < until_ms ? expire(&s->task, after_ms, until_ms, e) : 0;
}

/* --- all results --- */

static int add_sorted(struct mill_shuffle *into, struct slice key, struct fill_result r,
                      bool is_earlier, struct error *e)
{
    struct shuffle_entry entry = {
        .key = key.data,
        .key_size = (uint32_t)key.size,
        .key_group = key_group_of(hash_key(key.data, key.size)),
        .order = (uint64_t)r.end_ms,
        .origin = is_earlier,
        .cell = cell_bytes(MILL_PACKED, r.value),
    };
    int rc = shuffle_add_entry(into, &entry);
    if (rc != 0) {
        *e = into->error;
    }
    return rc;
}

static int sort_earlier(const struct stage_task *t, struct mill_shuffle *into, struct error *e)
{
    char from[IDLE_KEY_HEADER_BYTES];
    char to[IDLE_KEY_HEADER_BYTES];
    OWNED_ITERATOR *i = store_iterate(t->store, STORE_STATE, earlier_head(t, 0, from),
                                      earlier_head(t, UINT64_MAX, to));
    struct slice entry;
    struct fill_result r;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &entry, &r.value, e)) == 1) {
        if (entry.size <= IDLE_KEY_HEADER_BYTES || r.value.size == 0) {
            return shard_damaged_window(e);
        }
        struct slice key = {entry.data + IDLE_KEY_HEADER_BYTES, entry.size - IDLE_KEY_HEADER_BYTES};
        r.end_ms = (int64_t)bytes_get_u64(entry.data + STATE_KEY_HEADER_BYTES);
        rc = add_sorted(into, key, r, true, e);
    }
    return rc;
}

int fill_store_sort(struct fill_store *s, struct mill_shuffle *into, struct error *e)
{
    struct fill_latest l;
    int rc = sort_earlier(&s->task, into, e);
    if (s->scan != NULL) {
        store_iterate_end(s->scan);
        s->scan = NULL;
    }
    while (rc == 0 && (rc = fill_latest_next(s, &l, e)) == 1) {
        rc = add_sorted(into, l.key, l.result, false, e);
    }
    return rc;
}

/* --- without fill --- */

int fill_store_drop_unused(const struct graph_stage *windows, const struct stage_task *t,
                           struct error *e)
{
    struct fill_note note;
    if (!graph_stage_has_ends(windows) || settings_flag(&windows->settings, "is_filled")) {
        return 0;
    }
    int rc = fill_note_read(t, &note, e);
    if (rc != 1) {
        return rc;
    }
    char from[HEAD_BYTES];
    char to[HEAD_BYTES];
    rc = remove_range(t, head_of(t, TAG_NOTE, from), head_of(t, TAG_BEYOND, to), e);
    return rc == 0 ? expire(t, 0, WATERMARK_END, e) : rc;
}
