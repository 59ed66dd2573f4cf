#include "pipeline/source/received/received_record.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"

enum { AT_SUM = 0, AT_SIZE = 8, AT_KIND = 12, AT_FLAGS = 13, AT_NOTE_SIZE = 14 };
enum { AT_CONNECTION = 16, AT_TEXT = 24, AT_LINE_SIZE = 32 };

#define FLAG_RESTARTS  1
#define FLAG_BOOKMARK  2
#define FLAG_CONTINUES 4

static uint64_t checksum(const char *head, const void *bytes, size_t size, uint64_t seed)
{
    uint64_t of_header = hash_bytes_seeded(head + AT_SIZE, RECEIVED_HEADER_BYTES - AT_SIZE, seed);
    return hash_bytes_seeded(bytes, size, of_header);
}

void received_record_encode(const struct received_record *r, uint64_t seed, const void *bytes,
                            char head[RECEIVED_HEADER_BYTES])
{
    check(r->size <= RECEIVED_BYTES_MAX && r->note.size <= RECEIVED_NOTE_BYTES_MAX);
    bytes_put_u32(head + AT_SIZE, r->size);
    head[AT_KIND] = (char)r->kind;
    head[AT_FLAGS] =
        (char)((r->restarts ? FLAG_RESTARTS : 0) | (r->is_bookmark ? FLAG_BOOKMARK : 0) |
               (r->continues ? FLAG_CONTINUES : 0));
    bytes_put_u16(head + AT_NOTE_SIZE, (uint16_t)r->note.size);
    bytes_put_u64(head + AT_CONNECTION, r->connection);
    bytes_put_u64(head + AT_TEXT, r->text);
    bytes_put_u64(head + AT_LINE_SIZE, r->line_size);
    bytes_put_u64(head + AT_SUM, checksum(head, bytes, r->size + r->note.size, seed));
}

bool received_record_decode(const char head[RECEIVED_HEADER_BYTES], struct received_record *r)
{
    unsigned kind = (unsigned char)head[AT_KIND];
    *r = (struct received_record){
        .kind = (enum received_kind)kind,
        .restarts = (head[AT_FLAGS] & FLAG_RESTARTS) != 0,
        .connection = bytes_get_u64(head + AT_CONNECTION),
        .text = bytes_get_u64(head + AT_TEXT),
        .line_size = bytes_get_u64(head + AT_LINE_SIZE),
        .size = bytes_get_u32(head + AT_SIZE),
        .note = {NULL, bytes_get_u16(head + AT_NOTE_SIZE)},
        .is_bookmark = (head[AT_FLAGS] & FLAG_BOOKMARK) != 0,
        .continues = (head[AT_FLAGS] & FLAG_CONTINUES) != 0,
    };
    return kind >= RECEIVED_LINES && kind <= RECEIVED_MESSAGES && r->size <= RECEIVED_BYTES_MAX;
}

bool received_record_is_whole(const char head[RECEIVED_HEADER_BYTES], const void *bytes,
                              size_t size, uint64_t seed)
{
    return bytes_get_u64(head + AT_SUM) == checksum(head, bytes, size, seed);
}

#define STEP_BYTES ((size_t)LIMIT_CHUNK_BYTES)

/* Memory that is kept between files. A long record may have needed more. */
#define KEPT_BYTES_MAX (4 * STEP_BYTES)

#define WINDOW_BYTES_MAX                                                                           \
    (RECEIVED_HEADER_BYTES + RECEIVED_BYTES_MAX + RECEIVED_NOTE_BYTES_MAX + STEP_BYTES +           \
     LIMIT_TEXT_PADDING)

void received_walk_init(struct received_walk *w)
{
    *w = (struct received_walk){0};
    buffer_init(&w->window, WINDOW_BYTES_MAX);
}

void received_walk_deinit(struct received_walk *w)
{
    buffer_deinit(&w->window);
}

void received_walk_begin(struct received_walk *w, struct disk_file *file, uint64_t start,
                         uint64_t at, uint64_t limit)
{
    check(start <= at && at <= limit);
    w->file = file;
    w->start = start;
    w->at = at;
    w->limit = limit;
    w->window_at = at;
    buffer_trim(&w->window, KEPT_BYTES_MAX);
}

static size_t held(const struct received_walk *w)
{
    return w->window.size - (size_t)(w->at - w->window_at);
}

static const char *here(const struct received_walk *w)
{
    return w->window.data + (w->at - w->window_at);
}

/* Makes the window hold `size` bytes from the next record on, or as many as there are.
 * @return 0, or MILL_EIO */
static int fill(struct received_walk *w, size_t size, struct error *e)
{
    struct buffer *window = &w->window;
    check(w->at >= w->window_at && w->at <= w->window_at + window->size);
    size_t left = held(w);
    if (left >= size) {
        return 0;
    }
    buffer_drop(window, window->size - left);
    w->window_at = w->at;
    uint64_t from = w->at + left;
    size_t want = size - left < STEP_BYTES ? STEP_BYTES : size - left;
    want = want < w->limit - from ? want : (size_t)(w->limit - from);
    int rc = buffer_reserve(window, want + LIMIT_TEXT_PADDING);
    check(rc == 0);
    rc = disk_read_at(w->disk, w->file, window->data + left, &want, from - w->start, e);
    window->size += rc == 0 ? want : 0;
    return rc;
}

int received_walk_next(struct received_walk *w, struct received_record *record, struct slice *bytes,
                       struct error *e)
{
    int rc = fill(w, RECEIVED_HEADER_BYTES, e);
    if (rc != 0) {
        return rc;
    }
    if (held(w) < RECEIVED_HEADER_BYTES) {
        return held(w) == 0 ? 0 : MILL_ENOENT;
    }
    if (!received_record_decode(here(w), record)) {
        return MILL_ECORRUPT;
    }
    size_t size = RECEIVED_HEADER_BYTES + (size_t)record->size + record->note.size;
    rc = fill(w, size, e);
    if (rc != 0) {
        return rc;
    }
    if (held(w) < size) {
        return MILL_ENOENT;
    }
    *bytes = (struct slice){here(w) + RECEIVED_HEADER_BYTES, record->size};
    record->note.data = bytes->data + bytes->size;
    if (!received_record_is_whole(here(w), bytes->data, bytes->size + record->note.size,
                                  received_seed(w->key, w->at))) {
        return MILL_ECORRUPT;
    }
    w->at += size;
    return 1;
}
