#include "connectors/files/source/file_sample.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ffi.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/source/files/text_stream.h"

#define NO_FILE (-1)

struct file_sampler *file_sampler_create(const struct file_reading *reading)
{
    struct file_sampler *s = memory_zero(1, sizeof *s);
    s->reading = *reading;
    s->sample.file.fd = NO_FILE;
    return s;
}

static void close_last(struct file_sampler *s)
{
    if (s->sample.file.fd != NO_FILE) {
        close(s->sample.file.fd);
    }
    s->sample = (struct file_sample){.file.fd = NO_FILE};
}

void file_sampler_destroy(struct file_sampler *s)
{
    if (s != NULL) {
        close_last(s);
        text_stream_destroy(s->stream);
        memory_free(s);
    }
}

/* The last four bytes of a .gz are the unpacked size of its last member. */
static uint32_t read_unpacked_size(int fd, uint64_t size)
{
    uint8_t bytes[4] = {0};
    size_t got = 0;
    if (size < sizeof bytes || file_read(fd, bytes, sizeof bytes, size - sizeof bytes, &got) != 0) {
        return 0;
    }
    return bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16 | (uint32_t)bytes[3] << 24;
}

/* Returns the size of the text's head, which may be short while a packed file is being written. */
static size_t read_text_head(struct file_sampler *s)
{
    size_t got = 0;
    text_stream_begin(&s->stream, &s->sample.file, 0);
    int rc = text_stream_read(s->stream, s->head, sizeof s->head, &got);
    return rc == 0 || rc == MILL_ECORRUPT ? got : 0;
}

/* @return false: the file has no content yet, or cannot be read */
static bool read_head(struct file_sampler *s)
{
    struct file_sample *sample = &s->sample;
    struct input_file *file = &sample->file;
    size_t size = 0;
    if (file_read(file->fd, s->head, sizeof s->head, 0, &size) != 0 || size == 0) {
        return false;
    }
    file->format = file_format_find(s->head, size, &s->reading);
    file->is_packed = file->format.kind != FILE_PLAIN;
    if (file->is_packed) {
        file_head_take(&sample->packed, s->head, size);
        size = read_text_head(s);
    }
    uint64_t text_size = file->format.kind == FILE_GZIP ? read_unpacked_size(file->fd, file->size)
                         : file->is_packed              ? 0
                                                        : file->size;
    sample->content = (struct file_content){
        .head = s->head, .head_size = size, .size = text_size, .is_packed = file->is_packed};
    return size > 0;
}

const struct file_sample *file_sampler_take(struct file_sampler *s, const char *path,
                                            const struct listed_file *listed)
{
    struct file_sample *sample = &s->sample;
    close_last(s);
    sample->file.fd = file_open(path);
    if (sample->file.fd < 0 || file_fstat(sample->file.fd, &sample->now) != 0 ||
        !file_identity_equal(&sample->now.identity, &listed->identity)) {
        return NULL;
    }
    sample->file.size = sample->now.size;
    sample->file.reading = s->reading;
    return read_head(s) ? sample : NULL;
}

size_t mill_file_text_head(const char *path, const char *encoding, char *into, size_t size)
{
    const struct file_reading reading = {
        .encoding = encoding != NULL && mill_encoding_exists(encoding) ? encoding : NULL};
    struct input_file file = {.fd = file_open(path), .reading = reading};
    struct stat status;
    size_t got = 0;
    if (file.fd < 0) {
        return 0;
    }
    if (fstat(file.fd, &status) == 0) {
        struct text_stream *stream = NULL;
        file.size = (uint64_t)status.st_size;
        text_stream_begin(&stream, &file, 0);
        (void)!text_stream_read(stream, into, size, &got); /* the source reports a failure */
        text_stream_destroy(stream);
    }
    close(file.fd);
    return got;
}

uint64_t file_sampler_tail(struct file_sampler *s, uint64_t offset)
{
    size_t size = file_tail_size(offset);
    OWNED char *text = memory_alloc(LIMIT_CHUNK_BYTES);
    size_t got = 1;
    int rc = 0;
    text_stream_begin(&s->stream, &s->sample.file, 0);
    for (uint64_t left = offset - size; left > 0 && got > 0 && rc == 0; left -= got) {
        size_t step = left < LIMIT_CHUNK_BYTES ? (size_t)left : (size_t)LIMIT_CHUNK_BYTES;
        rc = text_stream_read(s->stream, text, step, &got);
    }
    rc = rc == 0 ? text_stream_read(s->stream, text, size, &got) : rc;
    uint64_t tail = got == size && size > 0 ? file_tail_of(text, size) : 0;
    return rc == 0 || rc == MILL_ECORRUPT ? tail : 0;
}

#define STEP_BYTES ((size_t)LIMIT_CHUNK_BYTES)

struct side {
    int fd;
    struct text_stream *stream; /* NULL: the file is not packed */
    uint64_t at;
    char *text;
};

static struct side begin(const struct input_file *file, uint64_t at)
{
    struct side s = {.fd = file->fd, .at = at, .text = memory_alloc(STEP_BYTES)};
    if (file->is_packed) {
        text_stream_begin(&s.stream, file, 0);
    }
    return s;
}

static void end(struct side *s)
{
    text_stream_destroy(s->stream);
    memory_free(s->text);
}

/* A packed file that is still being written is read as far as it goes, without an error. */
static int read_next(struct side *s, size_t size, size_t *got)
{
    int rc = s->stream == NULL ? file_read(s->fd, s->text, size, s->at, got)
                               : text_stream_read(s->stream, s->text, size, got);
    s->at += *got;
    return s->stream != NULL && (rc == MILL_ECORRUPT || rc == MILL_EREFUSED) ? 0 : rc;
}

static enum file_prefix compare_step(struct side *file, struct side *other, size_t *equal)
{
    size_t got = 0;
    size_t has = 0;
    *equal = 0;
    if (read_next(file, STEP_BYTES, &got) != 0 || read_next(other, got, &has) != 0 ||
        memcmp(file->text, other->text, has) != 0) {
        return PREFIX_ANOTHER;
    }
    *equal = has;
    return has < got ? PREFIX_LONGER : got == 0 ? PREFIX_WHOLE : PREFIX_SO_FAR;
}

enum file_prefix file_prefix_compare(const struct input_file *file, const struct input_file *other,
                                     uint64_t *at, uint64_t bytes_max)
{
    struct side a = begin(file, *at);
    struct side b = begin(other, *at);
    enum file_prefix result = PREFIX_SO_FAR;
    for (uint64_t compared = 0; compared < bytes_max && result == PREFIX_SO_FAR;) {
        size_t equal = 0;
        result = compare_step(&a, &b, &equal);
        compared += equal;
        *at += equal;
    }
    end(&a);
    end(&b);
    return result;
}
