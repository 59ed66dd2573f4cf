#include "connectors/files/source/later_header.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/source/files/input_file.h"
#include "pipeline/source/files/text_stream.h"

#define FILES  4096 /* slots; then the file that was used longest ago is forgotten */
#define POINTS 32   /* of a file: workers begin its blocks in any order */

/* Most records that begin before a block end within these. */
#define AHEAD_BYTES ((size_t)4 * KIB)

/* A search of so many bytes holds up the batch for long, so it is logged. */
#define LONG_SEARCH_BYTES ((uint64_t)1 * GIB)

/* Which header counts at the beginning of a record. */
struct point {
    uint64_t since; /* it also counts for blocks that start from here up to `offset` */
    uint64_t offset;
    uint64_t header; /* where it begins */
    uint32_t size;   /* 0: only the first header is before it */
};

struct searched_file {
    pthread_mutex_t lock; /* held during a search, for which other workers would wait anyway */
    uint64_t key;         /* of the file, and of the decoder's rules */
    struct point points[POINTS];
    uint32_t added;
    char *text; /* of the header that was read last, since a packed file cannot seek; or NULL */
    uint64_t text_at;
};

static struct searched_file files[FILES];

/* Which file has which slot. A search does not hold this lock. */
static struct {
    pthread_mutex_t lock;
    uint32_t count;
    uint64_t uses;
    uint64_t keys[FILES];
    uint64_t last_uses[FILES];
} slots = {.lock = PTHREAD_MUTEX_INITIALIZER};

struct later_headers {
    uint64_t key;       /* of the last search */
    struct point found; /* its result */
    const atomic_int *is_unwanted;
    char *text;                 /* LIMIT_HEADER_BYTES */
    struct text_stream *stream; /* NULL until the first packed file */
    bool is_begun;              /* it has the block's file */
    uint64_t stream_at;         /* the number of bytes unpacked */
    size_t have;                /* how many of the last unpacked bytes are in `text` */
};

struct later_headers *later_headers_create(const atomic_int *is_unwanted)
{
    struct later_headers *h = memory_zero(1, sizeof *h);
    h->is_unwanted = is_unwanted;
    h->text = memory_alloc(LIMIT_HEADER_BYTES);
    return h;
}

void later_headers_destroy(struct later_headers *h)
{
    if (h != NULL) {
        text_stream_destroy(h->stream);
        memory_free(h->text);
        memory_free(h);
    }
}

/* --- bytes --- */

static const struct input_file *file_of(const struct source_block *block)
{
    return block->input;
}

static void begin_stream(struct later_headers *h, const struct input_file *file)
{
    text_stream_begin(&h->stream, file, 0);
    h->is_begun = true;
    h->stream_at = 0;
    h->have = 0;
}

/* Unpacks more text after the first `kept` bytes of h->text. */
static int unpack(struct later_headers *h, size_t kept, size_t size)
{
    size_t got = 0;
    int rc = text_stream_read(h->stream, h->text + kept, size - kept, &got);
    h->stream_at += got;
    h->have = kept + got;
    return rc == MILL_ECORRUPT || rc == MILL_EREFUSED ? 0 : rc;
}

/* A packed file cannot seek, so everything before the offset is unpacked. */
static int read_packed(struct later_headers *h, const struct input_file *file, size_t size,
                       uint64_t offset, size_t *got)
{
    int rc = 0;
    if (!h->is_begun || offset + h->have < h->stream_at) {
        begin_stream(h, file);
    }
    while (rc == 0 && h->stream_at < offset) {
        uint64_t before = h->stream_at;
        rc = unpack(h, 0, (size_t)min_u64(LIMIT_HEADER_BYTES, offset - before));
        if (h->stream_at == before) {
            *got = 0;
            return rc;
        }
    }
    size_t kept = (size_t)(h->stream_at - offset);
    memmove(h->text, h->text + h->have - kept, kept);
    rc = rc == 0 && kept < size ? unpack(h, kept, size) : rc;
    *got = (size_t)min_u64(h->have, size);
    return rc;
}

/* @param got  out: less than `size` if the file ends */
static int read_text(struct later_headers *h, const struct source_block *block, size_t size,
                     uint64_t offset, size_t *got, struct error *e)
{
    if (h->is_unwanted != NULL && atomic_load(h->is_unwanted) != 0) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    int rc = file_of(block)->is_packed ? read_packed(h, file_of(block), size, offset, got)
                                       : file_read(file_of(block)->fd, h->text, size, offset, got);
    return rc == 0 ? 0 : error_set_system(e, errno, "cannot read %s", block->partition_name);
}

void later_header_begin(struct later_headers *h)
{
    h->is_begun = false;
}

int later_header_read(struct later_headers *h, const struct source_block *block, uint64_t offset,
                      size_t size, struct slice *text, struct error *e)
{
    check(size <= LIMIT_HEADER_BYTES);
    *text = (struct slice){h->text, 0};
    return read_text(h, block, size, offset, &text->size, e);
}

/* --- what is known of a file --- */

/* Another file may take the slot before it is locked, so use_slot compares the key again. */
static struct searched_file *slot_of(uint64_t key)
{
    LOCKED(&slots.lock);
    uint32_t at = 0;
    uint32_t oldest = 0;
    for (; at < slots.count && slots.keys[at] != key; at++) {
        oldest = slots.last_uses[at] < slots.last_uses[oldest] ? at : oldest;
    }
    if (at == FILES) {
        at = oldest;
    } else if (at == slots.count) {
        pthread_mutex_init(&files[slots.count++].lock, NULL);
    }
    slots.keys[at] = key;
    slots.last_uses[at] = ++slots.uses;
    return &files[at];
}

/* Several jobs may run in one process, as tests do, so the numbers alone do not name a file. */
static uint64_t key_of(const struct source_block *block, const struct decoder *d)
{
    const uint64_t parts[] = {block->source, block->partition, file_of(block)->head_hash,
                              d->header_rules, d->head_size};
    return hash_bytes(parts, sizeof parts);
}

static void use_slot(struct searched_file *f, uint64_t key)
{
    if (f->key != key) {
        memory_free(f->text);
        f->text = NULL;
        f->key = key;
        f->added = 0;
    }
}

static void add_point(struct searched_file *f, struct point p)
{
    f->points[f->added++ % POINTS] = p;
    f->added -= f->added == 2 * POINTS ? POINTS : 0;
}

/* @param p  in: the first row. Out: the last known point that serves `start` */
static void find_point(const struct searched_file *f, uint64_t start, struct point *p)
{
    for (uint32_t i = 0; i < f->added && i < POINTS; i++) {
        if (f->points[i].offset > p->offset && f->points[i].since <= start) {
            *p = f->points[i];
        }
    }
}

/* --- searching --- */

/* Moves h->found over up to `size` bytes of records that begin before the block.
 * @param got  out: the bytes that were read */
static int search_step(struct later_headers *h, const struct source_block *block, struct decoder *d,
                       size_t size, size_t *got, struct error *e)
{
    struct point *p = &h->found;
    struct slice last = {NULL, 0};
    int rc = read_text(h, block, size, p->offset, got, e);
    size_t own = rc != 0 ? 0 : (size_t)min_u64(*got, block->start - p->offset);
    size_t used = d->ops->find_header(d, (struct slice){h->text, *got}, own, &last);
    if (last.size > 0) {
        p->header = p->offset + (uint64_t)(last.data - h->text);
        p->size = (uint32_t)last.size;
    }
    p->offset += used;
    return rc;
}

/* A record that is longer than any header, or has an open quote, is passed line by line. */
static int pass_line(struct later_headers *h, const struct source_block *block, size_t got,
                     struct point *p, struct error *e)
{
    int rc = 0;
    const char *newline = NULL;
    while (rc == 0 && got > 0 && (newline = memchr(h->text, '\n', got)) == NULL) {
        p->offset += got;
        rc = read_text(h, block, LIMIT_CHUNK_BYTES, p->offset, &got, e);
    }
    p->offset = newline == NULL ? UINT64_MAX : p->offset + (uint64_t)(newline + 1 - h->text);
    return rc;
}

static int search(struct later_headers *h, const struct source_block *block, struct decoder *d,
                  struct searched_file *f, struct error *e)
{
    struct point *p = &h->found;
    uint64_t noted = p->offset;
    int rc = 0;
    while (rc == 0 && p->offset < block->start) {
        uint64_t before = p->offset;
        size_t got = 0;
        size_t size = (size_t)min_u64(block->start - before + AHEAD_BYTES, LIMIT_CHUNK_BYTES);
        rc = search_step(h, block, d, size, &got, e);
        if (rc == 0 && p->offset == before) {
            rc = search_step(h, block, d, LIMIT_HEADER_BYTES, &got, e);
        }
        if (rc == 0 && p->offset == before) {
            rc = pass_line(h, block, got, p, e);
        }
        bool is_due = p->offset >= block->start || p->offset - noted >= LIMIT_BLOCK_BYTES;
        if (rc == 0 && is_due) {
            p->since = min_u64(p->offset, block->start);
            add_point(f, *p);
            noted = p->offset;
        }
    }
    return rc;
}

static int read_found(struct later_headers *h, const struct source_block *block,
                      struct searched_file *f, struct slice *line, struct error *e)
{
    size_t got = h->found.size;
    if (f->text == NULL || f->text_at != h->found.header) {
        int rc = read_text(h, block, h->found.size, h->found.header, &got, e);
        if (rc != 0 || got < h->found.size) {
            return rc;
        }
        memory_free(f->text);
        f->text = memory_copy(h->text, got);
        f->text_at = h->found.header;
    }
    h->is_begun = false; /* `text` no longer has the end of what was unpacked */
    memcpy(h->text, f->text, got);
    *line = (struct slice){h->text, got};
    return 0;
}

int later_header_find(struct later_headers *h, const struct source_block *block, struct decoder *d,
                      struct slice *line, struct error *e)
{
    *line = (struct slice){NULL, 0};
    h->key = key_of(block, d);
    h->found = (struct point){.offset = d->head_size};
    later_header_begin(h);
    if (block->start <= d->head_size) {
        return 0;
    }
    struct searched_file *f = slot_of(h->key);
    LOCKED(&f->lock);
    use_slot(f, h->key);
    find_point(f, block->start, &h->found);
    if (block->start >= LONG_SEARCH_BYTES && h->found.offset <= block->start - LONG_SEARCH_BYTES) {
        log_info("%s: searching %" PRIu64 " MiB before its position for a later header; the next "
                 "batch waits for that",
                 block->partition_name, (uint64_t)((block->start - h->found.offset) / MIB));
    }
    int rc = search(h, block, d, f, e);
    return rc == 0 && h->found.size > 0 ? read_found(h, block, f, line, e) : rc;
}

void later_header_keep(struct later_headers *h, const struct source_block *block, uint64_t next)
{
    if (next > h->found.offset && next > AHEAD_BYTES) { /* a small file takes no slot from others */
        struct searched_file *f = slot_of(h->key);
        LOCKED(&f->lock);
        use_slot(f, h->key);
        add_point(f, (struct point){block->start, next, h->found.header, h->found.size});
    }
}
