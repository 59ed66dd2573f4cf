#include "connectors/files/source/later_header.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/source/files/input_file.h"
#include "pipeline/source/files/text_stream.h"

#define PLACES 1024 /* slots; files that grow at the same time have consecutive numbers */

struct place {
    uint32_t source;
    uint64_t partition;
    uint64_t offset; /* lines that begin before this were searched; 0: an unused place */
    uint64_t line;   /* offset of the last line with the mark; 0: no such line */
};

struct later_headers {
    struct place places[PLACES];
    const atomic_int *is_unwanted;
    char *text;                 /* LIMIT_HEADER_BYTES */
    struct text_stream *stream; /* NULL until the first packed file */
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
    if (offset + h->have < h->stream_at) {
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

int later_header_read(struct later_headers *h, const struct source_block *block, bool is_first,
                      uint64_t offset, size_t size, struct slice *text, struct error *e)
{
    check(size <= LIMIT_HEADER_BYTES);
    if (is_first && file_of(block)->is_packed) {
        begin_stream(h, file_of(block));
    }
    *text = (struct slice){h->text, 0};
    return read_text(h, block, size, offset, &text->size, e);
}

/* --- lines --- */

static struct place *place_of(struct later_headers *h, const struct source_block *block)
{
    struct place *p = &h->places[block->partition % PLACES];
    bool is_known = p->offset > 0 && p->offset <= block->start && p->source == block->source &&
                    p->partition == block->partition;
    if (!is_known) {
        *p = (struct place){.source = block->source, .partition = block->partition, .offset = 1};
    }
    return p;
}

/* @return where the last line with the mark begins in the text, 0: nowhere */
static size_t find_last(const char *text, size_t size, const char *needle, size_t needle_size)
{
    size_t last = 0;
    const char *at = memmem(text, size, needle, needle_size);
    while (at != NULL) {
        last = (size_t)(at + 1 - text);
        at = memmem(text + last, size - last, needle, needle_size);
    }
    return last;
}

/* Search the lines that begin in [p->offset, block->start). Each has a line end before it. */
static int search_on(struct later_headers *h, const struct source_block *block, struct place *p,
                     const char *mark, struct error *e)
{
    char needle[LATER_HEADER_MARK_MAX + 2];
    size_t needle_size = (size_t)snprintf(needle, sizeof needle, "\n%s", mark);
    check(needle_size < sizeof needle);
    while (p->offset < block->start) {
        uint64_t lines = min_u64(block->start - p->offset, LIMIT_CHUNK_BYTES);
        size_t size = (size_t)lines + needle_size - 1;
        size_t got = 0;
        int rc = read_text(h, block, size, p->offset - 1, &got, e);
        if (rc != 0) {
            return rc;
        }
        size_t found = find_last(h->text, got, needle, needle_size);
        p->line = found > 0 ? p->offset - 1 + found : p->line;
        if (got < lines) {
            return 0;
        }
        p->offset += lines;
    }
    return 0;
}

int later_header_find(struct later_headers *h, const struct source_block *block, const char *mark,
                      struct slice *line, struct error *e)
{
    size_t got = 0;
    struct place *p = place_of(h, block);
    *line = (struct slice){NULL, 0};
    if (file_of(block)->is_packed) {
        begin_stream(h, file_of(block));
    }
    int rc = search_on(h, block, p, mark, e);
    if (rc != 0 || p->line == 0) {
        return rc;
    }
    rc = read_text(h, block, LIMIT_HEADER_BYTES, p->line, &got, e);
    const char *newline = rc == 0 && got > 0 ? memchr(h->text, '\n', got) : NULL;
    *line = (struct slice){h->text, newline == NULL ? got : (size_t)(newline + 1 - h->text)};
    return rc;
}
