#include "connectors/files/source/line_number.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/source/files/text_stream.h"

#define STEP_BYTES (256 * KIB)

struct text {
    int fd;
    struct text_stream *stream; /* NULL: the file is not packed */
};

/* A packed file is read on from where the last call ended. @return bytes read; 0 also when that
 * fails */
static size_t read_text(const struct text *t, char *into, size_t size, uint64_t offset)
{
    size_t got = 0;
    int rc = t->stream == NULL ? file_read(t->fd, into, size, offset, &got)
                               : text_stream_read(t->stream, into, size, &got);
    return rc == 0 ? got : 0;
}

static bool has_record(const struct text *t, const struct reason_location *record)
{
    char bytes[REASON_HEAD_BYTES];
    size_t size = record->head_size;
    return read_text(t, bytes, size, record->offset) == size &&
           (size == 0 || memcmp(bytes, record->head, size) == 0);
}

static struct line_position *find_place(struct line_numbers *n,
                                        const struct reason_location *record)
{
    for (uint32_t i = 0; i < LINE_POSITIONS_KEPT; i++) {
        struct line_position *p = &n->places[i];
        if (p->offset > 0 && p->offset <= record->offset && p->partition == record->partition) {
            return p;
        }
    }
    struct line_position *p = &n->places[n->next++ % LINE_POSITIONS_KEPT];
    *p = (struct line_position){.partition = record->partition};
    return p;
}

static void count_on(const struct text *t, struct line_position *p, uint64_t end)
{
    OWNED char *text = memory_alloc(STEP_BYTES);
    size_t got = 1;
    while (p->offset < end && got > 0) {
        size_t size = (size_t)min_u64(end - p->offset, STEP_BYTES);
        got = read_text(t, text, size, p->offset);
        p->lines += slice_count((struct slice){text, got}, '\n');
        p->offset += got;
    }
}

static uint64_t find_line(struct line_numbers *n, const struct text *t,
                          const struct reason_location *record, uint64_t bytes_max)
{
    struct line_position start = {0}; /* a packed file is always read from the start */
    bool is_packed = t->stream != NULL;
    if (is_packed ? record->offset > bytes_max : !has_record(t, record)) {
        return 0;
    }
    struct line_position *p = is_packed ? &start : find_place(n, record);
    count_on(t, p, p->offset + min_u64(record->offset - p->offset, bytes_max));
    return p->offset == record->offset && has_record(t, record) ? p->lines + 1 : 0;
}

/* @return a stream of the file's text if the file must be unpacked or converted; else NULL */
static struct text_stream *begin_packed(const struct line_numbers *n, int fd, uint64_t size)
{
    struct input_file file = {.fd = fd, .size = size, .reading = n->reading};
    struct text_stream *stream = NULL;
    text_stream_begin(&stream, &file, 0);
    if (!text_stream_is_plain(stream)) {
        return stream;
    }
    text_stream_destroy(stream);
    return NULL;
}

uint64_t line_number_find(struct line_numbers *n, const struct reason_location *record,
                          uint64_t bytes_max)
{
    struct text t = {.fd = file_open(record->name)};
    struct stat s;
    uint64_t line = 0;
    if (t.fd >= 0 && fstat(t.fd, &s) == 0 && S_ISREG(s.st_mode)) {
        t.stream = begin_packed(n, t.fd, (uint64_t)s.st_size);
        line = find_line(n, &t, record, bytes_max);
        text_stream_destroy(t.stream);
    }
    file_close(t.fd);
    return line;
}
