#include "operators/windows/fill_store.h"

#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/state_note.h"

#define END_BYTES 8

static const struct note_type note_of_fill = {NOTE_OF_FILLED, .numbers = 5, .has_byte = true};

void fill_store_init(struct fill_store *s, const struct stage_task *t, uint32_t window_stage)
{
    *s = (struct fill_store){.at = *STATE_OF(t), .value.max = LIMIT_RECORD_BYTES_MAX + KIB};
    s->at.stage = window_stage;
}

void fill_store_deinit(struct fill_store *s)
{
    state_cursor_close(&s->scan);
    buffer_deinit(&s->value);
}

/* --- the note --- */

int fill_note_read(const struct stage_task *t, struct fill_note *note, struct error *e)
{
    return state_note_read(STATE_OF(t), &note_of_fill, note, e);
}

void fill_note_write(struct fill_store *s, const struct fill_note *note)
{
    state_note_write(&s->at, &note_of_fill, note);
}

/* --- latest results --- */

static struct key_item latest_of(const struct fill_latest *l)
{
    return (struct key_item){l->key, l->key_group, .area = AREA_FILLED};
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
    if (!s->is_scanning) {
        s->is_scanning = true;
        state_cursor_open(&s->scan, &s->at, state_area(AREA_FILLED));
    }
    int rc = state_cursor_next(&s->scan, e);
    if (rc != 1) {
        return rc;
    }
    l->key_group = s->scan.item.group;
    l->key = s->scan.item.key;
    rc = read_result(s->scan.item.value, &l->result, e);
    return rc == 0 ? 1 : rc;
}

int fill_latest_find(struct fill_store *s, struct fill_latest *l, struct buffer *into,
                     struct error *e)
{
    l->result = (struct fill_result){.end_ms = WATERMARK_NONE};
    int rc = state_get(&s->at, latest_of(l), into, e);
    return rc == 1 ? read_result(buffer_slice(into), &l->result, e) : rc;
}

void fill_latest_write(struct fill_store *s, const struct fill_latest *l)
{
    if (l->result.end_ms == WATERMARK_NONE) {
        state_remove(&s->at, latest_of(l));
        return;
    }
    buffer_clear(&s->value);
    (void)!bytes_add_u64(&s->value, (uint64_t)l->result.end_ms);
    (void)!buffer_append(&s->value, l->result.value.data, l->result.value.size);
    check(!s->value.failed);
    state_put(&s->at, latest_of(l), buffer_slice(&s->value));
}

/* --- earlier results --- */

int fill_earlier_find(struct fill_store *s, struct slice key, int64_t end_ms, struct buffer *into,
                      struct error *e)
{
    return state_get(&s->at, key_item_at(AREA_EARLIER, (uint64_t)end_ms, key), into, e);
}

void fill_earlier_write(struct fill_store *s, struct slice key, struct fill_result r)
{
    struct key_item item = key_item_at(AREA_EARLIER, (uint64_t)r.end_ms, key);
    if (r.value.size == 0) {
        state_remove(&s->at, item);
    } else {
        state_put(&s->at, item, r.value);
    }
}

int fill_earlier_expire(struct fill_store *s, int64_t after_ms, int64_t until_ms, struct error *e)
{
    struct state_range ends =
        state_times(AREA_EARLIER, (uint64_t)after_ms + 1, (uint64_t)until_ms + 1);
    return after_ms < until_ms ? state_remove_all(&s->at, ends, e) : 0;
}

/* --- all results --- */

static int add_sorted(void *context, const struct key_item *item, struct error *e)
{
    struct mill_shuffle *into = context;
    struct fill_result r = {(int64_t)item->time_ms, item->value};
    int rc = item->area == AREA_FILLED ? read_result(item->value, &r, e) : 0;
    if (rc != 0 || r.value.size == 0) {
        return shard_damaged_window(e);
    }
    struct shuffle_entry entry = {
        .key = item->key.data,
        .key_size = (uint32_t)item->key.size,
        .key_group = item->group,
        .order = (uint64_t)r.end_ms,
        .origin = item->area == AREA_EARLIER,
        .cell = cell_bytes(MILL_PACKED, r.value),
    };
    return shuffle_put(into, &entry, e);
}

int fill_store_sort(struct fill_store *s, struct mill_shuffle *into, struct error *e)
{
    int rc = state_each(&s->at, state_area(AREA_EARLIER), add_sorted, into, e);
    return rc == 0 ? state_each(&s->at, state_area(AREA_FILLED), add_sorted, into, e) : rc;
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
    state_note_remove(STATE_OF(t), &note_of_fill);
    rc = state_remove_all(STATE_OF(t), state_area(AREA_FILLED), e);
    return rc == 0 ? state_remove_all(STATE_OF(t), state_area(AREA_EARLIER), e) : rc;
}
