#include "pipeline/flow/run_file.h"

#include <string.h>

#include "base/check.h"
#include "pipeline/data/numbers.h"
#include "pipeline/state/table.h"

#define WRITE_BYTES   ((size_t)256 * 1024)
#define KEY_BYTES_MAX ELEMENT_KEY_BYTES_MAX
#define READ_BYTES    ((size_t)64 * 1024)

struct frame {
    uint64_t order;
    struct input_position position;
    uint64_t origin;
    uint32_t key_size;
    uint16_t key_group;
    uint16_t input;
    uint16_t kind;
    uint16_t known;
    uint32_t len;    /* bytes of the value, after the key; of a number: values in it */
    uint64_t number; /* its bits */
};

static size_t value_bytes(uint32_t kind, uint32_t len)
{
    return kind_is_number(kind) ? 0 : len;
}

/* The buffer has room for the largest entry. */
static void append_entry(struct buffer *b, const struct shuffle_entry *entry)
{
    struct frame frame = {
        .order = entry->order,
        .position = entry->position,
        .key_size = entry->key_size,
        .key_group = entry->key_group,
        .input = entry->input,
        .origin = entry->origin,
        .kind = entry->cell.kind,
        .known = entry->cell.known,
        .len = entry->cell.len,
        .number = kind_is_number(entry->cell.kind) ? entry->cell.u64 : 0,
    };
    size_t size = value_bytes(entry->cell.kind, entry->cell.len);
    int rc = buffer_append(b, &frame, sizeof frame);
    rc = rc == 0 ? buffer_append(b, entry->key, entry->key_size) : rc;
    rc = rc == 0 && size > 0 ? buffer_append(b, entry->cell.ptr, size) : rc;
    check(rc == 0);
}

static int write_out(struct spill *spill, struct buffer *b, struct error *e)
{
    int rc = spill_write(spill, b->data, b->size, e);
    buffer_clear(b);
    return rc;
}

int run_file_write(struct spill *spill, const struct shuffle_entry *entries, const uint32_t *sorted,
                   const uint32_t *shard_start, struct shuffle_run *run, struct error *e)
{
    OWNED_BUFFER b = {.max = WRITE_BYTES + sizeof(struct frame) + KEY_BYTES_MAX +
                             LIMIT_RECORD_BYTES_MAX + KIB};
    int rc = 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        run->shard_offset[shard] = spill->size + b.size;
        for (uint32_t i = shard_start[shard]; i < shard_start[shard + 1] && rc == 0; i++) {
            shuffle_entries_prefetch(entries, sorted + i, shard_start[SHARD_COUNT] - i);
            append_entry(&b, &entries[sorted[i]]);
            rc = b.size >= WRITE_BYTES ? write_out(spill, &b, e) : 0;
        }
    }
    run->shard_offset[SHARD_COUNT] = spill->size + b.size;
    return rc == 0 ? write_out(spill, &b, e) : rc;
}

void run_reader_init(struct run_reader *r, const struct spill *spill, uint64_t from, uint64_t end)
{
    *r = (struct run_reader){.spill = spill, .offset = from, .end = end};
    buffer_init(&r->window,
                READ_BYTES + sizeof(struct frame) + KEY_BYTES_MAX + LIMIT_RECORD_BYTES_MAX + KIB);
}

void run_reader_deinit(struct run_reader *r)
{
    buffer_deinit(&r->window);
}

/* Reads until `needed` bytes follow r->at in the window, or the run ends. */
static int fill(struct run_reader *r, size_t needed, struct error *e)
{
    size_t have = r->window.size - r->at;
    if (have >= needed || r->offset == r->end) {
        return 0;
    }
    buffer_drop(&r->window, r->at);
    r->at = 0;
    uint64_t left = r->end - r->offset;
    size_t more = needed - have > READ_BYTES ? needed - have : READ_BYTES;
    more = more < left ? more : (size_t)left;
    int rc = buffer_reserve(&r->window, more);
    check(rc == 0);
    rc = spill_read(r->spill, r->window.data + have, more, r->offset, e);
    if (rc == 0) {
        r->window.size += more;
        r->offset += more;
    }
    return rc;
}

int run_reader_next(struct run_reader *r, struct shuffle_entry *entry, struct error *e)
{
    struct frame frame;
    int rc = fill(r, sizeof frame, e);
    if (rc != 0) {
        return rc;
    }
    if (r->window.size == r->at) {
        return 0;
    }
    check(r->window.size - r->at >= sizeof frame);
    memcpy(&frame, r->window.data + r->at, sizeof frame);
    size_t value = value_bytes(frame.kind, frame.len);
    rc = fill(r, sizeof frame + frame.key_size + value, e);
    if (rc != 0) {
        return rc;
    }
    check(r->window.size - r->at >= sizeof frame + frame.key_size + value);
    const char *key = r->window.data + r->at + sizeof frame;
    *entry = (struct shuffle_entry){
        .key = key,
        .key_size = frame.key_size,
        .key_group = frame.key_group,
        .input = frame.input,
        .order = frame.order,
        .position = frame.position,
        .origin = frame.origin,
        .cell = {.kind = frame.kind, .known = frame.known, .len = frame.len, .u64 = frame.number},
    };
    if (!kind_is_number(frame.kind)) {
        entry->cell.ptr = key + frame.key_size;
    }
    r->at += sizeof frame + frame.key_size + value;
    return 1;
}
