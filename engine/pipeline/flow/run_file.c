#include "pipeline/flow/run_file.h"

#include <stddef.h>
#include <string.h>

#include "base/check.h"
#include "pipeline/data/numbers.h"
#include "pipeline/state/table.h"

#define WRITE_BYTES   ((size_t)256 * 1024)
#define KEY_BYTES_MAX ELEMENT_KEY_BYTES_MAX
#define READ_BYTES    ((size_t)64 * 1024)

/* A frame is an entry without its first field, the key's address. */
#define FRAME_START offsetof(struct shuffle_entry, key_size)
#define FRAME_BYTES (sizeof(struct shuffle_entry) - FRAME_START)

/* The buffer has room for the largest entry. */
static void append_entry(struct buffer *b, const struct shuffle_entry *entry)
{
    size_t size = shuffle_value_size(entry);
    int rc = buffer_append(b, (const char *)entry + FRAME_START, FRAME_BYTES);
    rc = rc == 0 ? buffer_append(b, entry->key, entry->key_size) : rc;
    rc = rc == 0 && size > 0 ? buffer_append(b, entry->cell.ptr - entry->parsed_size, size) : rc;
    check(rc == 0);
}

static int write_out(struct spill *spill, struct buffer *b, struct error *e)
{
    int rc = spill_write(spill, b->data, b->size, e);
    buffer_clear(b);
    return rc;
}

int run_file_write(struct spill *spill, const struct shuffle_lane lanes[SHARD_COUNT],
                   struct shuffle_run *run, struct error *e)
{
    OWNED_BUFFER b = {.max =
                          WRITE_BYTES + FRAME_BYTES + KEY_BYTES_MAX + LIMIT_RECORD_BYTES_MAX + KIB};
    int rc = 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        run->shard_offset[shard] = spill->size + b.size;
        const struct shuffle_lane *lane = &lanes[shard];
        struct shuffle_refs sorted = shuffle_sort(&lane, 1);
        for (uint32_t i = 0; i < sorted.count && rc == 0; i++) {
            shuffle_prefetch_values(sorted.items + i, sorted.items + sorted.count);
            append_entry(&b, sorted.items[i].entry);
            rc = b.size >= WRITE_BYTES ? write_out(spill, &b, e) : 0;
        }
        memory_free(sorted.items);
    }
    run->shard_offset[SHARD_COUNT] = spill->size + b.size;
    return rc == 0 ? write_out(spill, &b, e) : rc;
}

void run_reader_init(struct run_reader *r, const struct spill *spill, uint64_t from, uint64_t end)
{
    *r = (struct run_reader){.spill = spill, .offset = from, .end = end};
    buffer_init(&r->window,
                READ_BYTES + FRAME_BYTES + KEY_BYTES_MAX + LIMIT_RECORD_BYTES_MAX + KIB);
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
    int rc = fill(r, FRAME_BYTES, e);
    if (rc != 0 || r->window.size == r->at) {
        return rc;
    }
    check(r->window.size - r->at >= FRAME_BYTES);
    memcpy((char *)entry + FRAME_START, r->window.data + r->at, FRAME_BYTES);
    size_t size = FRAME_BYTES + entry->key_size + shuffle_value_size(entry);
    rc = fill(r, size, e);
    if (rc != 0) {
        return rc;
    }
    check(r->window.size - r->at >= size);
    entry->key = r->window.data + r->at + FRAME_BYTES;
    if (!kind_is_number(entry->cell.kind)) {
        entry->cell.ptr = entry->key + entry->key_size + entry->parsed_size;
    }
    r->at += size;
    return 1;
}
