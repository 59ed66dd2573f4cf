/*
 * format = "syslog": lines with the headers of formats/logs/syslog_header.h. A line that has
 * neither a priority nor a time is not a record. Unlike a received message, a line gets no default
 * for either.
 */
#include "base/check.h"
#include "base/limits.h"
#include "formats/logs/syslog_data.h"
#include "formats/logs/syslog_header.h"
#include "pipeline/data/cell.h"
#include "pipeline/format/format.h"

enum {
    FACILITY,
    SEVERITY,
    LEVEL,
    ORIGIN,
    DATA = ORIGIN + SYSLOG_ORIGIN_COUNT,
    TIME,
    MESSAGE,
    COUNT
};

static const char *const field_names[COUNT] = {"facility", "severity", "level", "host", "app",
                                               "pid",      "msgid",    "data",  "time", "message"};

struct syslog_decoder {
    struct decoder base; /* first */
    const struct mill_time_form *form;
    uint32_t places[LIMIT_FIELDS_MAX];      /* of the wanted names; COUNT: there is no such field */
    bool must_note_repeats, must_note_last; /* no notice has told of such a line yet */
    struct buffer data;                     /* of the last row, as JSON */
};

static struct syslog_decoder *of(struct decoder *d)
{
    return (struct syslog_decoder *)d;
}

static void want(struct decoder *d)
{
    for (uint32_t i = 0; i < d->name_count; i++) {
        uint32_t place = 0;
        while (place < COUNT && !slice_is(d->names[i], field_names[place])) {
            place++;
        }
        of(d)->places[i] = place;
    }
}

static struct mill_cell cell_of_name(const char *name)
{
    return cell_bytes(MILL_STRING, slice_of(name));
}

/*
 * @param cells  out: COUNT cells, which must be MILL_EMPTY before. cells[DATA] is not JSON yet
 * @return NULL, or why the row is not a record
 */
static const char *split(const struct syslog_decoder *d, struct slice row, struct mill_cell *cells)
{
    struct syslog_header h;
    syslog_header_read(row, &h);
    if (h.time.text.size > 0) {
        int64_t ms = 0;
        if (syslog_time_read(&h.time, d->form, &ms) != NULL) {
            return "the date of the line does not exist in its year; year = ... gives the year";
        }
        cells[TIME] = cell_number((double)ms);
    } else if (h.priority == SYSLOG_NO_PRIORITY) {
        return "not syslog: the line begins with neither a time nor a <priority>; record_begins "
               "joins it to the line before";
    }
    if (h.priority != SYSLOG_NO_PRIORITY) {
        cells[FACILITY] = cell_of_name(syslog_facility_name(h.priority));
        cells[SEVERITY] = cell_of_name(syslog_severity_name(h.priority));
        cells[LEVEL] = cell_number(h.priority % 8);
    }
    for (size_t i = 0; i < SYSLOG_ORIGIN_COUNT; i++) {
        if (h.origin[i].size > 0) {
            cells[ORIGIN + i] = cell_bytes(MILL_STRING, h.origin[i]);
        }
    }
    if (h.data.size > 0) {
        cells[DATA] = cell_bytes(MILL_RECORD, h.data);
    }
    cells[MESSAGE] = cell_bytes(MILL_STRING, h.text);
    return NULL;
}

static struct mill_cell read_data(struct syslog_decoder *d, struct mill_cell data,
                                  struct arena *arena)
{
    buffer_trim(&d->data, LIMIT_CHUNK_BYTES);
    syslog_data_add_json((struct slice){data.ptr, data.len}, &d->data);
    check(!d->data.failed);
    return cell_bytes(MILL_RECORD, arena_slice(arena, buffer_slice(&d->data)));
}

/* Without a tag, the first word of "last message repeated 3 times" is taken for the host. */
static void note_repeats(struct syslog_decoder *d, struct slice text)
{
    static const char repeats[] = "a line \"message repeated N times: [...]\" is one record; "
                                  "repeats = true gives N records of the message";
    static const char last[] = "a line \"last message repeated N times\" is one record, since it "
                               "lacks the message; turn this off in the syslog daemon";
    bool is_repeat = slice_starts_with(text, "message repeated ");
    if (!is_repeat && !slice_starts_with(text, "last message repeated ")) {
        return;
    }
    bool has_message = is_repeat && memchr(text.data, '[', text.size) != NULL;
    bool *must_note = has_message ? &d->must_note_repeats : &d->must_note_last;
    if (*must_note) {
        *must_note = false;
        const char *notice = has_message ? repeats : last;
        decoder_notice(&d->base, strlen(notice), "%s", notice);
    }
}

static enum decoder_result read_row(struct decoder *decoder, struct slice row,
                                    struct mill_cell *const *columns, uint32_t at,
                                    struct arena *arena)
{
    struct syslog_decoder *d = of(decoder);
    struct mill_cell cells[COUNT + 1] = {{.kind = MILL_EMPTY}};
    if (row.size == 0) {
        return DECODER_NOTHING;
    }
    decoder->reason = split(d, row, cells);
    if (decoder->reason != NULL) {
        return DECODER_BAD;
    }
    note_repeats(d, (struct slice){cells[MESSAGE].ptr, cells[MESSAGE].len});
    for (uint32_t i = 0; i < decoder->name_count; i++) {
        struct mill_cell cell = cells[d->places[i]];
        columns[i][at] = cell.kind == MILL_RECORD ? read_data(d, cell, arena) : cell;
    }
    return DECODER_RECORD;
}

static void to_json(struct decoder *d, struct slice row, struct buffer *into)
{
    struct mill_cell cells[COUNT] = {{.kind = MILL_EMPTY}};
    const char *reason = split(of(d), row, cells);
    check(reason == NULL);
    char before = '{';
    for (size_t i = 0; i < COUNT; i++) {
        if (cells[i].kind == MILL_EMPTY) {
            continue;
        }
        (void)!buffer_printf(into, "%c\"%s\":", before, field_names[i]);
        before = ',';
        if (i == DATA) {
            syslog_data_add_json((struct slice){cells[i].ptr, cells[i].len}, into);
        } else {
            cell_add_json(&cells[i], into);
        }
    }
    (void)!buffer_append_byte(into, '}');
}

static void destroy(struct decoder *d)
{
    buffer_deinit(&of(d)->data);
    memory_free(d);
}

static struct decoder *create_decoder(const struct format_options *options)
{
    static const struct decoder_ops ops = {
        .want = want, .read = read_row, .to_json = to_json, .destroy = destroy};
    struct syslog_decoder *d = memory_zero(1, sizeof *d);
    d->base.ops = &ops;
    d->form = &options->form.time;
    d->must_note_repeats = !options->expands_repeats;
    d->must_note_last = true;
    d->data.max = 7 * LIMIT_RECORD_BYTES_MAX;
    return &d->base;
}

const struct format_ops format_syslog = {
    .name = "syslog",
    .number = 7,
    .create_decoder = create_decoder,
};
