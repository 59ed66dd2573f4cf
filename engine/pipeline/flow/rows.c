#include "pipeline/flow/rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/json/json.h"
#include "pipeline/flow/row_hash.h"

#define READ_BYTES ((size_t)256 * 1024)
/* After a row that was much larger than others, memory beyond this is given back. */
#define KEPT_BYTES_MIN ((size_t)64 * 1024)
/* An outlet gets rows while they are in the processor's cache; if possible, whole extents. */
#define OUTLET_BYTES_MIN ((size_t)128 * 1024)
#define OUTLET_BYTES_MAX ((size_t)1536 * 1024)

void rows_init(struct mill_rows *r, enum rows_framing framing, const char *spill_folder,
               size_t bytes_max)
{
    *r = (struct mill_rows){
        .framing = framing, .spill_folder = spill_folder, .bytes_max = bytes_max};
    buffer_init(&r->data, 0);
    rows_allow(r, LIMIT_RECORD_BYTES_MAX);
    spill_init(&r->spill);
}

void rows_allow(struct mill_rows *r, size_t row_max)
{
    r->row_max = row_max;
    r->data.max = r->bytes_max + 2 * row_max;
}

void rows_deinit(struct mill_rows *r)
{
    buffer_deinit(&r->data);
    spill_close(&r->spill);
    memory_free(r->extents);
    *r = (struct mill_rows){0};
}

void rows_clear(struct mill_rows *r)
{
    buffer_trim(&r->data, 2 * r->bytes_max + KEPT_BYTES_MIN);
    r->row_start = 0;
    r->extent_count = 0;
    r->written = 0;
    r->hash = 0;
    error_clear(&r->error);
    if (r->spill.fd >= 0) {
        spill_reset(&r->spill);
    }
}

/* Space for the size before a row. */
static size_t header_bytes(const struct mill_rows *r)
{
    return r->framing == ROWS_FRAMED ? sizeof(uint32_t) : 0;
}

static int drop_row(struct mill_rows *r, int rc)
{
    r->data.size = r->row_start;
    r->data.failed = false;
    return rc;
}

static int spill(struct mill_rows *r)
{
    int rc = r->spill.fd >= 0 ? 0 : spill_open(&r->spill, r->spill_folder, &r->error);
    return rc == 0 ? spill_write(&r->spill, r->data.data, r->data.size, &r->error) : rc;
}

/* Move the rows out of memory. No row is being written. */
static int write_out(struct mill_rows *r)
{
    if (r->error.code != 0) {
        return r->error.code;
    }
    int rc = r->outlet != NULL ? r->outlet->take(r->outlet, r, &r->error) : spill(r);
    if (rc == 0) {
        r->written += r->data.size;
        buffer_trim(&r->data, 2 * r->bytes_max + KEPT_BYTES_MIN);
        r->row_start = 0;
    }
    return rc;
}

static bool begins_extent(const struct mill_rows *r)
{
    return r->extent_count == 0 || r->extents[r->extent_count - 1].order != r->order;
}

struct buffer *mill_row_begin(struct mill_rows *r)
{
    static const char zeros[sizeof(uint32_t)];
    drop_row(r, 0); /* a row stays unfinished if its writer raised an error */
    if (r->outlet != NULL && r->data.size > OUTLET_BYTES_MIN && begins_extent(r)) {
        (void)write_out(r); /* r->error keeps a failure */
    }
    (void)!buffer_append(&r->data, zeros, header_bytes(r));
    return &r->data;
}

void mill_row_add_text(struct mill_rows *r, struct buffer *text, bool is_json)
{
    r->repaired += is_json && json_make_utf8(text, 0);
    r->data.failed = r->data.failed || text->failed;
    mill_pack_string(&r->data, text->data, text->size);
}

static void extend_extent(struct mill_rows *r, size_t size)
{
    if (begins_extent(r)) {
        r->extents =
            memory_room(r->extents, r->extent_count, &r->extent_capacity, sizeof *r->extents);
        check(r->extents != NULL);
        r->extents[r->extent_count++] =
            (struct rows_extent){.order = r->order, .offset = r->written + r->row_start};
    }
    struct rows_extent *last = &r->extents[r->extent_count - 1];
    last->size += size;
    last->row_count++;
}

/* Add the key and the sizes to the row that begins at row_start. */
static int frame_row(struct mill_rows *r, const struct buffer *key)
{
    if (r->is_json) {
        size_t from = r->row_start + header_bytes(r);
        r->repaired += (r->has_marks ? json_make_utf8_with_marks : json_make_utf8)(&r->data, from);
    }
    size_t row_size = r->data.size - r->row_start - header_bytes(r);
    if (r->data.failed || row_size > r->row_max) {
        return MILL_ELIMIT;
    }
    if (r->framing == ROWS_LINES) {
        return buffer_append_byte(&r->data, '\n');
    }
    if (r->framing == ROWS_FRAMED) {
        bytes_put_u32(r->data.data + r->row_start, (uint32_t)row_size);
        return 0;
    }
    size_t head = 2 * sizeof(uint32_t) + key->size;
    int rc = buffer_reserve(&r->data, head);
    if (rc != 0) {
        return rc;
    }
    char *start = r->data.data + r->row_start;
    memmove(start + head, start, row_size);
    bytes_put_u32(start, (uint32_t)key->size);
    memory_put(start + sizeof(uint32_t), key->data, key->size);
    bytes_put_u32(start + sizeof(uint32_t) + key->size, (uint32_t)row_size);
    r->data.size += head;
    return 0;
}

int mill_row_end(struct mill_rows *r, const struct buffer *key)
{
    int rc = frame_row(r, key);
    if (rc != 0) {
        return drop_row(r, rc);
    }
    extend_extent(r, r->data.size - r->row_start);
    if (r->is_hashed) {
        r->hash += row_hash(r->data.data + r->row_start, r->data.size - r->row_start);
    }
    r->row_start = r->data.size;
    bool is_full =
        r->data.size > r->bytes_max || (r->outlet != NULL && r->data.size > OUTLET_BYTES_MAX);
    return is_full ? write_out(r) : 0;
}

int rows_add(struct mill_rows *r, const void *bytes, size_t size)
{
    static const struct buffer no_key = {0};
    struct buffer *b = mill_row_begin(r);
    (void)!buffer_append(b, bytes, size);
    return mill_row_end(r, &no_key);
}

static int compare_extents(const void *left, const void *right)
{
    const struct rows_extent_ref *a = left;
    const struct rows_extent_ref *b = right;
    if (a->extent->order != b->extent->order) {
        return a->extent->order < b->extent->order ? -1 : 1;
    }
    /* Extents of one block lie in one worker's list, in order. */
    return a->extent < b->extent ? -1 : a->extent > b->extent;
}

void rows_reader_append(struct rows_reader *r, const struct mill_rows *rows)
{
    r->extents =
        memory_grow(r->extents, (r->extent_count + rows->extent_count + 1) * sizeof *r->extents);
    r->hash += rows->hash;
    for (uint32_t p = 0; p < rows->extent_count; p++) {
        const struct rows_extent *extent = &rows->extents[p];
        r->extents[r->extent_count++] = (struct rows_extent_ref){rows, extent};
        r->row_count += extent->row_count;
        r->byte_count += extent->size;
    }
}

void rows_reader_lead(struct rows_reader *r, const struct mill_rows *row)
{
    check(row->extent_count == 1 && r->at == 0);
    rows_reader_append(r, row);
    struct rows_extent_ref added = r->extents[r->extent_count - 1];
    memmove(r->extents + 1, r->extents, (r->extent_count - 1) * sizeof *r->extents);
    r->extents[0] = added;
}

void rows_reader_open(struct rows_reader *r, struct mill_rows *const *rows, uint32_t count)
{
    *r = (struct rows_reader){.extents = memory_alloc(sizeof *r->extents)};
    for (uint32_t i = 0; i < count; i++) {
        rows_reader_append(r, rows[i]);
    }
    qsort(r->extents, r->extent_count, sizeof *r->extents, compare_extents);
    buffer_init(&r->window, READ_BYTES);
}

void rows_reader_limit(struct rows_reader *r, uint64_t bytes_max)
{
    while (r->byte_count > bytes_max && r->at < r->extent_count) {
        const struct rows_extent *extent = r->extents[r->at++].extent;
        r->byte_count -= extent->size;
        r->row_count -= extent->row_count;
    }
}

void rows_reader_restart(struct rows_reader *r, const struct rows_gap *gaps, uint32_t count)
{
    r->at = 0;
    r->offset = r->position = r->rest.size = 0;
    r->gaps = gaps;
    r->gap_count = count;
    for (uint32_t i = 0; i < count; i++) {
        r->byte_count -= gaps[i].size;
        r->row_count -= gaps[i].row_count;
    }
}

void rows_reader_prepend(struct rows_reader *r, struct slice head)
{
    check(r->position == 0 && r->head.size == 0);
    r->head = head;
    r->byte_count += head.size;
}

void rows_reader_close(struct rows_reader *r)
{
    memory_free(r->extents);
    buffer_deinit(&r->window);
    *r = (struct rows_reader){0};
}

static int read_bytes(struct rows_reader *r, struct slice *bytes, struct error *e)
{
    while (r->at < r->extent_count && r->offset == r->extents[r->at].extent->size) {
        r->at++;
        r->offset = 0;
    }
    if (r->at == r->extent_count) {
        return 0;
    }
    const struct mill_rows *rows = r->extents[r->at].rows;
    const struct rows_extent *extent = r->extents[r->at].extent;
    uint64_t from = extent->offset + r->offset;
    uint64_t left = extent->size - r->offset;
    size_t size = left < READ_BYTES ? (size_t)left : READ_BYTES;
    if (from >= rows->written) {
        *bytes = (struct slice){rows->data.data + (from - rows->written), size};
        r->offset += size;
        return 1;
    }
    check(rows->outlet == NULL);
    if (size > rows->written - from) {
        size = (size_t)(rows->written - from);
    }
    buffer_clear(&r->window);
    int rc = buffer_reserve(&r->window, size);
    check(rc == 0);
    rc = spill_read(&rows->spill, r->window.data, size, from, e);
    *bytes = (struct slice){r->window.data, size};
    r->offset += size;
    return rc == 0 ? 1 : rc;
}

int rows_reader_bytes(struct rows_reader *r, struct slice *bytes, struct error *e)
{
    *bytes = r->head;
    r->head.size = 0;
    while (bytes->size == 0) {
        int rc = r->rest.size > 0 ? 1 : read_bytes(r, &r->rest, e);
        if (rc != 1) {
            return rc;
        }
        uint64_t end = r->gap_count > 0 ? r->gaps->offset : UINT64_MAX;
        bool is_in_gap = r->position >= end;
        end += is_in_gap ? r->gaps->size : 0;
        size_t size = end - r->position < r->rest.size ? (size_t)(end - r->position) : r->rest.size;
        *bytes = (struct slice){r->rest.data, is_in_gap ? 0 : size};
        r->rest = slice_after(r->rest, size);
        r->position += size;
        if (is_in_gap && r->position == end) {
            r->gaps++;
            r->gap_count--;
        }
    }
    return 1;
}

void rows_cursor_init(struct rows_cursor *c, struct rows_reader *reader)
{
    *c = (struct rows_cursor){.reader = reader};
    buffer_init(&c->held, 2 * LIMIT_RECORD_BYTES_MAX + READ_BYTES);
}

void rows_cursor_deinit(struct rows_cursor *c)
{
    buffer_deinit(&c->held);
}

/*
 * Reads until `needed` bytes follow c->at.
 * @return 1, 0 at the end, MILL_ECORRUPT if the sequence ends too early, or MILL_EIO
 */
static int fill(struct rows_cursor *c, size_t needed, struct error *e)
{
    if (c->at > 0 && c->held.size - c->at < needed) {
        buffer_drop(&c->held, c->at);
        c->at = 0;
    }
    while (c->held.size - c->at < needed) {
        struct slice bytes;
        int rc = rows_reader_bytes(c->reader, &bytes, e);
        if (rc == 0 && c->held.size > c->at) {
            return error_set(e, MILL_ECORRUPT, "the rows end inside a row");
        }
        if (rc != 1) {
            return rc;
        }
        rc = buffer_append(&c->held, bytes.data, bytes.size);
        if (rc != 0) {
            return error_set(e, MILL_ECORRUPT, "a row is larger than the limit");
        }
    }
    return 1;
}

static int take(struct rows_cursor *c, struct slice *out, size_t before, struct error *e)
{
    int rc = fill(c, before + sizeof(uint32_t), e);
    if (rc != 1) {
        return rc;
    }
    uint32_t size = bytes_get_u32(c->held.data + c->at + before);
    rc = fill(c, before + sizeof(uint32_t) + size, e);
    if (rc == 1) {
        *out = (struct slice){c->held.data + c->at + before + sizeof(uint32_t), size};
    }
    return rc;
}

int rows_cursor_next(struct rows_cursor *c, enum rows_framing framing, struct slice *key,
                     struct slice *row, struct error *e)
{
    *key = (struct slice){"", 0};
    size_t before = 0;
    if (framing == ROWS_KEYED) {
        int rc = take(c, key, 0, e);
        if (rc != 1) {
            return rc;
        }
        before = sizeof(uint32_t) + key->size;
    }
    int rc = take(c, row, before, e);
    if (rc != 1) {
        return rc;
    }
    if (framing == ROWS_KEYED) {
        key->data = c->held.data + c->at + sizeof(uint32_t); /* filling may have moved it */
    }
    c->at += before + sizeof(uint32_t) + row->size;
    return 1;
}
