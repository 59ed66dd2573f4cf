/*
 * The decoder of the logs of containers. Its row is the lines of one record as they stand in the
 * log (pipeline/format/lines/joiner.h). Time, stream and attrs come from the first line; the
 * message is the text of all lines.
 */
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "formats/logs/container_line.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/format/format.h"

enum line_field { LINE_TIME, LINE_STREAM, LINE_MESSAGE, LINE_ATTRS, LINE_PARTIAL, LINE_NONE };

static const char *const field_names[] = {"time", "stream", "message", "attrs", "partial"};

struct container_decoder {
    struct decoder base; /* first */
    container_line_reader *read_line;
    enum line_field wanted[LIMIT_FIELDS_MAX];

    /* The current row. */
    struct container_line first;
    bool is_partial;
    struct buffer message;
};

static struct container_decoder *of(struct decoder *d)
{
    return (struct container_decoder *)d;
}

static enum line_field field_of(struct slice name)
{
    for (enum line_field p = LINE_TIME; p < LINE_NONE; p++) {
        if (slice_is(name, field_names[p])) {
            return p;
        }
    }
    return slice_is(name, "log") ? LINE_MESSAGE : LINE_NONE; /* as Docker calls it */
}

static void want(struct decoder *d)
{
    for (uint32_t i = 0; i < d->name_count; i++) {
        of(d)->wanted[i] = field_of(d->names[i]);
    }
}

/* @return NULL, or why the row is not a record */
static const char *read_lines(struct container_decoder *d, struct slice row)
{
    buffer_trim(&d->message, LIMIT_CHUNK_BYTES);
    for (size_t at = 0; at < row.size;) {
        const char *newline = memchr(row.data + at, '\n', row.size - at);
        struct slice text = {row.data + at,
                             (newline ? (size_t)(newline - row.data) : row.size) - at};
        struct container_line line;
        if (at > 0 && !d->is_partial) {
            (void)!buffer_append_byte(&d->message, '\n');
        }
        const char *reason = d->read_line(text, &line, &d->message);
        if (reason != NULL) {
            return reason;
        }
        d->first = at == 0 ? line : d->first;
        d->is_partial = line.is_partial;
        at += text.size + 1;
    }
    return NULL;
}

/* The cell of the message borrows from the decoder. */
static struct mill_cell cell_of(const struct container_decoder *d, enum line_field field)
{
    const struct mill_cell empty = {.kind = MILL_EMPTY};
    switch (field) {
    case LINE_TIME:
        return cell_number((double)d->first.time_ms);
    case LINE_STREAM:
        return cell_bytes(MILL_STRING, (struct slice){d->first.is_stderr ? "stderr" : "stdout", 6});
    case LINE_MESSAGE:
        return cell_bytes(MILL_STRING,
                          d->message.size > 0 ? buffer_slice(&d->message) : (struct slice){"", 0});
    case LINE_ATTRS:
        return d->first.attrs.size > 0 ? cell_bytes(MILL_RECORD, d->first.attrs) : empty;
    case LINE_PARTIAL:
        return d->is_partial ? (struct mill_cell){.kind = MILL_BOOLEAN, .len = 1} : empty;
    case LINE_NONE:
        break;
    }
    return empty;
}

static enum decoder_result read_row(struct decoder *decoder, struct slice row,
                                    struct mill_cell *const *columns, uint32_t at,
                                    struct arena *arena)
{
    struct container_decoder *d = of(decoder);
    if (row.size == 0) {
        return DECODER_NOTHING;
    }
    decoder->reason = read_lines(d, row);
    if (decoder->reason != NULL) {
        return DECODER_BAD;
    }
    for (uint32_t i = 0; i < decoder->name_count; i++) {
        struct mill_cell cell = cell_of(d, d->wanted[i]);
        if (d->wanted[i] == LINE_MESSAGE && cell.len > 0) {
            cell.ptr = arena_copy(arena, cell.ptr, cell.len);
        }
        columns[i][at] = cell;
    }
    return DECODER_RECORD;
}

static void to_json(struct decoder *decoder, struct slice row, struct buffer *into)
{
    struct container_decoder *d = of(decoder);
    const char *reason = read_lines(d, row);
    check(reason == NULL);
    for (enum line_field p = LINE_TIME; p < LINE_NONE; p++) {
        struct mill_cell cell = cell_of(d, p);
        if (cell.kind != MILL_EMPTY) {
            (void)!buffer_printf(into, "%c\"%s\":", p == LINE_TIME ? '{' : ',', field_names[p]);
            cell_add_json(&cell, into);
        }
    }
    json_add_text(into, "}");
}

static void destroy(struct decoder *decoder)
{
    buffer_deinit(&of(decoder)->message);
    memory_free(decoder);
}

static struct decoder *create(container_line_reader *read_line)
{
    static const struct decoder_ops ops = {
        .want = want, .read = read_row, .to_json = to_json, .destroy = destroy};
    struct container_decoder *d = memory_zero(1, sizeof *d);
    d->base.ops = &ops;
    d->read_line = read_line;
    buffer_init(&d->message, (size_t)2 * LIMIT_RECORD_BYTES_MAX);
    return &d->base;
}

static struct decoder *create_cri(const struct format_options *options)
{
    (void)options;
    return create(container_line_read_cri);
}

static struct decoder *create_docker(const struct format_options *options)
{
    (void)options;
    return create(container_line_read_docker);
}

const struct format_ops format_cri = {
    .name = "cri",
    .number = 8,
    .create_decoder = create_cri,
    .read_container_line = container_line_read_cri,
};

const struct format_ops format_docker = {
    .name = "docker",
    .number = 9,
    .create_decoder = create_docker,
    .read_container_line = container_line_read_docker,
};
