/*
 * The decoder of JSON: a record is an object. Mostly each has a line of its own (NDJSON), which may
 * also be a line of an array. Other texts are cut by json_cut.h (is_stream).
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "formats/json/json_cut.h"
#include "formats/json/json_layout.h"
#include "formats/json/json_walk.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_finite.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/json/json_scan.h"
#include "pipeline/data/words.h"
#include "pipeline/format/format.h"
#include "pipeline/format/json_line.h"

#define KEPT_BYTES_MAX   MIB
#define LIST_NAME_MAX    100
#define PAIRS_ADVICE     "to read the pairs of another job, give both jobs format = \"stream\""
#define ONE_RECORD       "it is one record, without the fields that the script reads"
#define PADDED_BYTES_MAX (LIMIT_RECORD_BYTES_MAX + LIMIT_TEXT_PADDING)

struct json_decoder {
    struct decoder base; /* first */
    struct json_walk *walk;
    bool is_strict;
    struct slice tokens[LIMIT_FIELDS_MAX];
    struct buffer padded; /* a copy of a line that has too little padding after it */
    /* Text without a backslash; ends at the text's end or before a backslash. */
    struct slice plain;
    struct slice only;  /* the text of a file whose first piece is one record; else empty */
    bool has_field;     /* the script read a field that `only` has */
    const char *shared; /* the end of a line that has several records; NULL: no such line yet */
    bool in_list;       /* the records of that line are the items of an array */
    char reason[128];
};

static struct json_decoder *of(struct decoder *d)
{
    return (struct json_decoder *)d;
}

/* Returns the text if it consists of a single record, else an empty slice. */
static struct slice find_only(struct slice text)
{
    const char *end = text.data + text.size;
    const char *start = json_skip_between(text.data, end);
    const char *after = start < end && *start == '{' ? json_skip(start, end) : start;
    bool is_one = after > start && json_skip_between(after, end) == end;
    return is_one ? text : (struct slice){NULL, 0};
}

/* Returns the range of a text that has enough padding after it. */
static struct slice padded_range(const struct decoder *d, struct slice text)
{
    size_t readable = (size_t)(d->readable_end - text.data);
    size_t padded = readable < LIMIT_TEXT_PADDING ? 0 : readable - LIMIT_TEXT_PADDING;
    return (struct slice){text.data, padded < text.size ? padded : text.size};
}

static void begin(struct decoder *d, struct slice text, uint64_t offset)
{
    of(d)->has_field = false;
    of(d)->only = offset == 0 ? find_only(text) : (struct slice){NULL, 0};
    of(d)->plain = (struct slice){text.data, 0};
    of(d)->shared = NULL;
    struct slice walked = padded_range(d, text);
    if (d->is_stream) {
        walked.size = 0; /* only lines are walked together */
    }
    json_walk_begin(of(d)->walk, walked);
}

static void want(struct decoder *d)
{
    json_walk_want(of(d)->walk, d->names, d->name_count);
}

/* Copy a row that is too near the end of readable memory, to give it padding. */
static struct slice with_padding(struct json_decoder *j, struct slice row)
{
    if ((size_t)(j->base.readable_end - (row.data + row.size)) >= LIMIT_TEXT_PADDING) {
        return row;
    }
    buffer_trim(&j->padded, KEPT_BYTES_MAX);
    if (buffer_reserve(&j->padded, row.size + LIMIT_TEXT_PADDING) != 0) {
        return (struct slice){NULL, 0};
    }
    memcpy(j->padded.data, row.data, row.size);
    memset(j->padded.data + row.size, 0, LIMIT_TEXT_PADDING);
    return (struct slice){j->padded.data, row.size};
}

/*
 * Whether a row has no escape. Most texts have no escapes, so searching the rest of the text for
 * the next backslash is cheaper than searching each value.
 */
static bool is_plain(struct json_decoder *j, struct slice row)
{
    const char *row_end = row.data + row.size;
    if (row.data < j->plain.data || row.data >= j->plain.data + j->plain.size) {
        const char *text_end = j->base.own_end > row_end ? j->base.own_end : row_end;
        const char *escape = memchr(row.data, '\\', (size_t)(text_end - row.data));
        const char *end = escape == NULL ? text_end : escape;
        j->plain = (struct slice){row.data, (size_t)(end - row.data)};
    }
    return row_end <= j->plain.data + j->plain.size;
}

static bool is_spelled_wrong(struct json_decoder *j, struct slice row)
{
    size_t at = 0;
    const char *wrong = json_check(row, &at);
    if (wrong != NULL) {
        snprintf(j->reason, sizeof j->reason, "%s, at byte %zu", wrong, at);
        j->base.reason = j->reason;
    }
    return wrong != NULL;
}

/* Whether a row looks like one line of a multi-line record: "name": 1, or }. */
static bool is_fragment(struct slice row)
{
    const char *end = row.data + row.size;
    const char *at = json_skip_indent(row.data, end);
    if (at < end && *at == '"') {
        at = json_skip_indent(json_skip(at, end), end);
        return at < end && *at == ':';
    }
    bool is_brace = at < end && *at == '}';
    at = json_skip_indent(at + is_brace, end);
    return is_brace && (at == end || *at == ',');
}

/* Whether a row is the key of a pair, with what follows it in [key, value]. */
static bool is_key_of_pair(const struct decoder *d, struct slice row)
{
    if (d->is_stream && (*row.data == '"' || isdigit((uint8_t)*row.data))) {
        return true; /* an element of an array, which was cut before its comma */
    }
    const char *end = row.data + row.size;
    const char *at = json_skip_indent(row.data + (*row.data == '['), end);
    at = at == end || *at == '{' ? end : json_skip_indent(json_skip(at, end), end);
    return at < end && *at == ',';
}

/* Replace the walk's unhelpful message for some common kinds of input that are not JSON. */
static void explain(struct decoder *d, struct slice row)
{
    if (*row.data == '/' || *row.data == '#') {
        d->reason = "a comment; JSON has none";
    } else if (*row.data == '<') {
        d->reason = "HTML or XML, not JSON";
    } else if (!d->is_file && !d->is_stream && is_fragment(row)) {
        d->reason = "a part of a record; here each needs a line of its own, as jq -c . writes it";
    } else if (is_key_of_pair(d, row)) {
        struct json_decoder *j = of(d);
        (void)snprintf(j->reason, sizeof j->reason, "%.56s; %s", d->reason, PAIRS_ADVICE);
        d->reason = j->reason;
    }
}

/*
 * Servers put one object around all records. Then the script's fields are not found, and the script
 * would silently get nil for each field. Give a notice of that.
 */
static void note_list(struct decoder *d)
{
    struct json_decoder *j = of(d);
    for (uint32_t i = 0; i < d->name_count; i++) {
        j->has_field = j->has_field || j->tokens[i].data != NULL;
    }
    if (text_starts_with(d->notice, ONE_RECORD)) {
        d->notice[0] = '\0'; /* it was for a field that was read before */
    }
    struct slice list = json_find_list(j->only);
    if (!j->has_field && list.size > 0 && list.size < LIST_NAME_MAX) {
        int size = (int)list.size;
        decoder_notice(d, sizeof ONE_RECORD - 1,
                       ONE_RECORD
                       "; flat_map(function(e) return e[\"%.*s\"] end) gives the records in it",
                       size, list.data);
    }
}

/*
 * Walk a row that has failed again, with null in place of NaN and infinities.
 * @return the copy in which the tokens are; data NULL: the row is still bad
 */
static struct slice walk_finite(struct decoder *d, struct slice row, struct arena *arena)
{
    static const char text[] = "NaN and Infinity are not JSON, and are read as null; strict = true "
                               "makes such a record a dead letter";
    struct slice copy = json_finite(row, LIMIT_TEXT_PADDING, arena);
    if (copy.data == row.data) {
        return (struct slice){NULL, 0};
    }
    d->reason = json_walk_line(of(d)->walk, copy, of(d)->tokens);
    if (d->reason != NULL) {
        return (struct slice){NULL, 0};
    }
    d->non_finite = text;
    d->has_non_finite = true;
    return copy;
}

static enum decoder_result read_record(struct decoder *d, struct slice row,
                                       struct mill_cell *const *columns, uint32_t at,
                                       struct arena *arena)
{
    struct json_decoder *j = of(d);
    struct slice line = with_padding(j, row);
    if (line.data == NULL) {
        d->reason = "larger than 16 MiB";
        return DECODER_BAD;
    }
    d->reason = json_walk_line(j->walk, line, j->tokens);
    struct slice finite = d->reason == NULL ? (struct slice){NULL, 0} : walk_finite(d, row, arena);
    if (d->reason != NULL) {
        explain(d, row);
    }
    if (d->reason != NULL || (j->is_strict && is_spelled_wrong(j, row))) {
        return DECODER_BAD;
    }
    if (j->only.size > 0 && d->name_count > 0) {
        note_list(d);
    }
    bool has_no_escape = is_plain(j, row);
    for (uint32_t i = 0; i < d->name_count; i++) {
        struct slice token = j->tokens[i];
        if (token.data != NULL) {
            token.data = finite.data != NULL ? token.data : row.data + (token.data - line.data);
            token = d->is_stream ? json_on_one_line(token, arena) : token;
            columns[i][at] = has_no_escape ? json_plain_cell(token) : json_cell(token, arena);
        }
    }
    return DECODER_RECORD;
}

/*
 * Cut the first record off a line that has several records, or is a part of an array. Commas
 * separate records only in an array: elsewhere they belong to a broken record.
 * @return false if the line is of neither kind
 */
static bool cut_first(struct decoder *d, struct slice row)
{
    const char *end = row.data + row.size;
    const char *start = json_skip_between(row.data, end);
    const char *after = start < end && *start == '{' ? json_skip(start, end) : start;
    const char *next = json_skip_between(after, end);
    const char *plain = json_skip_indent(after, end);
    bool begins_list = start != json_skip_indent(row.data, end);
    of(d)->in_list = of(d)->in_list || begins_list;
    if ((!begins_list && plain == end) || (start < end && *start != '{') ||
        (next < end && (*next != '{' || (!of(d)->in_list && next != plain)))) {
        return false;
    }
    d->part = (struct slice){start, (size_t)(after - start)};
    d->rest = (struct slice){next, (size_t)(end - next)};
    return true;
}

/*
 * Look for several records in a line only if it fails as a single record, so ordinary lines pay
 * nothing. The rest of such a line is cut before it is walked, or each record would be walked
 * together with all following records.
 */
static enum decoder_result read_line(struct decoder *d, struct slice row,
                                     struct mill_cell *const *columns, uint32_t at,
                                     struct arena *arena)
{
    struct json_decoder *j = of(d);
    const char *end = row.data + row.size;
    const char *reason = NULL;
    if (end != j->shared) {
        enum decoder_result result = read_record(d, row, columns, at, arena);
        j->in_list = false;
        if (result != DECODER_BAD || !cut_first(d, row)) {
            return result;
        }
        reason = d->reason;
        j->shared = end;
    } else if (!cut_first(d, row)) {
        return read_record(d, row, columns, at, arena);
    }
    if (d->part.size == 0) {
        return DECODER_NOTHING;
    }
    enum decoder_result result = read_record(d, d->part, columns, at, arena);
    if (result == DECODER_BAD && reason != NULL && d->rest.size == 0) {
        d->part = row; /* the line has no record, so it is broken as a whole */
        d->reason = reason;
    }
    return result;
}

static enum decoder_result read_row(struct decoder *d, struct slice row,
                                    struct mill_cell *const *columns, uint32_t at,
                                    struct arena *arena)
{
    const char *end = row.data + row.size;
    if (json_skip_indent(row.data, end) == end) {
        return DECODER_NOTHING;
    }
    return d->is_stream ? read_record(d, row, columns, at, arena)
                        : read_line(d, row, columns, at, arena);
}

static bool is_null(struct slice row)
{
    const char *end = row.data + row.size;
    const char *at = json_skip_indent(row.data, end);
    return end - at >= 4 && memcmp(at, "null", 4) == 0 && json_skip_indent(at + 4, end) == end;
}

static const char *end_of(struct mill_slice row)
{
    return row.ptr + row.len;
}

/* Leave out the end of the text, or the last rows, where there is too little padding. */
static void keep_padded(const struct decoder *d, struct decoder_rows *rows)
{
    if (rows->text.data != NULL) {
        rows->text = padded_range(d, rows->text);
        return;
    }
    while (rows->count > 0 &&
           d->readable_end - end_of(rows->items[rows->count - 1]) < (ptrdiff_t)LIMIT_TEXT_PADDING) {
        rows->count--;
    }
}

static void read_usual(struct decoder *d, struct decoder_rows *rows)
{
    struct json_decoder *j = of(d);
    bool is_unfit = rows->text.data != NULL ? d->is_stream || j->shared != NULL
                                            : end_of(rows->items[0]) == j->shared;
    if (is_unfit || j->is_strict || j->only.size > 0) {
        return;
    }
    uint32_t first = rows->at;
    keep_padded(d, rows);
    json_layouts_fill(json_walk_layouts(j->walk), rows);
    j->in_list = j->in_list && rows->at == first;
}

/*
 * Objects inside a record that is too large look like records themselves, so the rest of the file
 * cannot be read.
 */
static void refuse_large(struct decoder *d, struct slice text)
{
    char reason[256];
    decoder_refuse(d, "%s",
                   json_advise(text, "it has a record of more than 16 MiB", reason, sizeof reason));
}

static uint32_t cut_stream(struct decoder *d, const char *text, size_t *size,
                           struct mill_slice *rows, uint32_t rows_max)
{
    struct slice all = {text, *size};
    bool is_long = all.size > LIMIT_RECORD_BYTES_MAX; /* more may follow */
    uint32_t count = json_cut(text, size, d->own_end, d->is_whole && !is_long, rows, rows_max);
    if (count == 0 && *size == 0 && is_long) {
        refuse_large(d, all);
    }
    return count;
}

static uint32_t cut(struct decoder *d, const char *text, size_t *size, struct mill_slice *rows,
                    uint32_t rows_max)
{
    return d->is_stream ? cut_stream(d, text, size, rows, rows_max)
                        : lines_split(text, size, rows, rows_max);
}

static void destroy(struct decoder *d)
{
    json_walk_destroy(of(d)->walk);
    buffer_deinit(&of(d)->padded);
    memory_free(d);
}

static struct decoder *create_decoder(const struct format_options *options)
{
    static const struct decoder_ops ops = {.begin = begin,
                                           .cut = cut,
                                           .want = want,
                                           .read = read_row,
                                           .read_usual = read_usual,
                                           .is_null = is_null,
                                           .destroy = destroy};
    struct json_decoder *j = memory_zero(1, sizeof *j);
    j->base.ops = &ops;
    j->base.decimals = (struct decimal_fields){options->csv.types, options->csv.type_count};
    j->walk = json_walk_create();
    j->is_strict = options->is_strict;
    buffer_init(&j->padded, PADDED_BYTES_MAX);
    return &j->base;
}

static bool is_stream(const struct format_options *options, struct slice head)
{
    (void)options;
    return json_is_stream(head);
}

static enum line_form judge_line(struct slice line)
{
    if (line.size == 0 || line.data[0] != '{') {
        return LINE_UNTOLD;
    }
    struct mill_slice row;
    const char *end = line.data + line.size;
    size_t used = line.size;
    if (json_cut(line.data, &used, end, false, &row, 1) == 0) {
        return LINE_BEGUN;
    }
    return json_skip_between(line.data + used, end) == end ? LINE_WHOLE : LINE_UNTOLD;
}

const struct format_ops format_json = {
    .name = "json",
    .number = 1,
    .checks_utf8 = true,
    .head_bytes = JSON_HEAD_BYTES,
    .create_decoder = create_decoder,
    .is_stream = is_stream,
    .judge_line = judge_line,
    .advise = json_advise,
};
