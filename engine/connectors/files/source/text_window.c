#include "connectors/files/source/text_window.h"

#include <errno.h>
#include <string.h>

#include "base/check.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/min_max.h"
#include "pipeline/source/files/text_stream.h"

/* Memory that is kept between blocks. A long line may have needed more. */
#define KEPT_BYTES_MAX (4 * TEXT_WINDOW_BYTES)

void text_window_init(struct text_window *w, const atomic_int *is_unwanted)
{
    *w = (struct text_window){.is_unwanted = is_unwanted};
    buffer_init(&w->text, SIZE_MAX / 2); /* file_reader.c says how far a line may reach */
}

void text_window_deinit(struct text_window *w)
{
    text_stream_destroy(w->stream);
    buffer_deinit(&w->text);
}

void text_window_begin(struct text_window *w, const struct source_block *block, uint64_t at)
{
    w->file = block->input;
    w->name = block->partition_name;
    w->limit = block->limit;
    w->at = w->next_at = at;
    w->next_from = 0;
    buffer_trim(&w->text, KEPT_BYTES_MAX);
}

/* Makes room for `size` more bytes of text, and for the padding that readers may touch. */
static void reserve(struct text_window *w, size_t size)
{
    int rc = buffer_reserve(&w->text, size + LIMIT_TEXT_PADDING);
    check(rc == 0);
}

/* --- reading --- */

static int fail(const struct text_window *w, int rc, struct error *e)
{
    switch (rc) {
    case MILL_EREFUSED:
        return error_set(e, rc,
                         "%s is smaller than expected: it was truncated while it was read; start "
                         "again to continue",
                         w->name);
    case MILL_ECORRUPT:
        return error_set(e, MILL_EIO, "%s changed while it was read", w->name);
    case MILL_ESTOPPED:
        return error_set(e, rc, "stopped");
    default:
        return error_set_system(e, errno, "cannot read %s", w->name);
    }
}

static int unpack(const struct text_window *w, void *into, size_t size, size_t *got)
{
    bool is_unwanted = w->is_unwanted != NULL && atomic_load(w->is_unwanted) != 0;
    return is_unwanted ? MILL_ESTOPPED : text_stream_read(w->stream, into, size, got);
}

int text_window_read(struct text_window *w, char *into, size_t size, uint64_t offset,
                     struct error *e)
{
    size_t got = 0;
    int rc = w->file->is_packed ? unpack(w, into, size, &got)
                                : file_read(w->file->fd, into, size, offset, &got);
    if (rc == 0 && (got < size || (!w->file->is_packed && input_file_is_rewritten(w->file)))) {
        rc = MILL_EREFUSED;
    }
    return rc == 0 ? 0 : fail(w, rc, e);
}

int text_window_extend(struct text_window *w, uint64_t to, struct error *e)
{
    check(to >= w->at + w->text.size && to <= w->limit);
    size_t size = (size_t)(to - w->at) - w->text.size;
    reserve(w, size);
    int rc = size == 0
                 ? 0
                 : text_window_read(w, w->text.data + w->text.size, size, w->at + w->text.size, e);
    w->text.size += rc == 0 ? size : 0;
    return rc;
}

void text_window_move_on(struct text_window *w)
{
    buffer_drop(&w->text, w->next_from);
    w->at = w->next_at;
    w->next_from = 0;
}

int text_window_head(struct text_window *w, size_t size, struct slice *head, struct error *e)
{
    size_t got = 0;
    int rc = 0;
    reserve(w, size);
    if (w->file->is_packed) {
        text_stream_begin(&w->stream, w->file, 0);
        rc = text_stream_read(w->stream, w->text.data, size, &got);
    } else {
        size = (size_t)min_u64(size, w->file->size);
        rc = file_read(w->file->fd, w->text.data, size, 0, &got);
    }
    *head = (struct slice){w->text.data, got};
    return rc == 0 || rc == MILL_ECORRUPT ? 0 : fail(w, rc, e);
}

/* --- packed files --- */

/* The part of a converted file that was read already is not converted again.
 * @return the text offset at which the stream begins: 0, or `start` */
static uint64_t begin_stream(struct text_window *w, uint64_t start)
{
    bool goes_on = file_format_is_live(w->file->format.kind) && w->file->read > 0;
    text_stream_begin(&w->stream, w->file, goes_on ? w->file->read : 0);
    return goes_on ? start : 0;
}

static bool has_text(const struct text_window *w)
{
    enum file_kind kind = text_stream_format(w->stream)->kind;
    return kind != FILE_OTHER && !file_format_is_packed(kind);
}

/* Unpacks the text from `from` to its end, to find its size, head and tail.
 * @return 0, MILL_ECORRUPT: the file cannot be unpacked, or as fail() */
static int measure(struct text_window *w, uint64_t from, struct error *e)
{
    const size_t step = TEXT_WINDOW_BYTES - FILE_TAIL_BYTES; /* leaves room for the previous tail */
    struct packed_text *text = &w->file->packed;
    size_t have = 0;
    reserve(w, TEXT_WINDOW_BYTES);
    w->limit = from;
    for (size_t got = step; got == step; w->limit += got) {
        size_t kept = file_tail_size(have);
        memmove(w->text.data, w->text.data + have - kept, kept);
        int rc = unpack(w, w->text.data + kept, step, &got);
        if (rc != 0) {
            return rc == MILL_ECORRUPT ? rc : fail(w, rc, e);
        }
        if (w->limit == 0) {
            text->head.size = (uint32_t)min_u64(got, FILE_HEAD_BYTES);
            text->head.hash = hash_bytes(w->text.data, text->head.size);
        }
        have = kept + got;
    }
    size_t kept = file_tail_size(w->limit);
    text->tail = kept == 0 || have < kept ? 0 : file_tail_of(w->text.data + have - kept, kept);
    text->rest = text_stream_rest(w->stream);
    text->end = w->limit;
    text->read = w->file->size;
    return 0;
}

static int skip_to(struct text_window *w, uint64_t from, uint64_t start, struct error *e)
{
    int rc = 0;
    while (from < start && rc == 0) {
        size_t size = (size_t)min_u64(TEXT_WINDOW_BYTES, start - from);
        rc = text_window_read(w, w->text.data, size, from, e);
        from += size;
    }
    return rc;
}

int text_window_seek(struct text_window *w, uint64_t start, uint64_t at, struct error *e)
{
    w->at = w->next_at = at;
    w->text.size = w->next_from = 0;
    return w->file->is_packed ? skip_to(w, begin_stream(w, start), at, e) : 0;
}

int text_window_unpack(struct text_window *w, uint64_t start, struct error *e)
{
    struct packed_text *text = &w->file->packed;
    *text = (struct packed_text){.is_unreadable = false};
    uint64_t from = begin_stream(w, start);
    text->packing = w->file->format.kind;
    text->format = *text_stream_format(w->stream);
    int rc = has_text(w) ? measure(w, from, e) : MILL_ECORRUPT;
    if (rc == MILL_ECORRUPT) {
        text->is_unreadable = true;
        return 0;
    }
    if (rc != 0 || w->limit < start) { /* the copy of a log without its last lines */
        return rc;
    }
    rc = skip_to(w, begin_stream(w, start), start, e);
    return rc == 0 ? 1 : rc;
}
