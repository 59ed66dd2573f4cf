#include "format/csv/csv_decoder.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "format/csv/csv_format.h"
#include "format/csv/csv_values.h"
#include "format/named_decoder.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define LOOKED_AT_MAX   20                 /* rows */
#define DOUBT_SHOWN     40                 /* bytes of a name or a value */
#define OPEN_BYTES_MAX  ((size_t)64 * KIB) /* that a quoted field is followed over line ends */

struct csv_decoder {
    struct named_decoder base; /* first */
    struct csv_columns columns;
    struct csv_dialect given;   /* by the script */
    struct csv_dialect dialect; /* of the file's rows; of a W3C log, of the row that is read */
    char w3c_names;             /* what stands between the names of a W3C log */
    bool has_header;
    bool names_in_header;
    bool is_multiline;
    uint32_t least_refused; /* a file is refused that lacks all fields, if they are so many */
    struct csv_format form; /* its header is not valid any more */
    size_t header_at;       /* where the header begins in the file */
    bool has_json;          /* instead of a table */
    bool lacks_null;        /* it has \N, which is no value if the option `null` says so */
    bool was_given_header;  /* the file's beginning, by take_head */
    char doubt[NAMED_REASON_BYTES]; /* a value that can be two things, or empty */
    bool is_judged;                 /* whether the form is clear, and has what the script reads */
    struct slice text;              /* the piece */
    const char *head;               /* where the header is in the piece, or NULL */
    const char *rows;               /* where its rows begin */
    struct slice open;              /* the last record with a line end in quotes */
};

static struct csv_decoder *of(struct decoder *d)
{
    return (struct csv_decoder *)d;
}

/* --- the form of a file --- */

static size_t mark_size(struct slice text)
{
    size_t mark = sizeof BYTE_ORDER_MARK - 1;
    return text.size >= mark && memcmp(text.data, BYTE_ORDER_MARK, mark) == 0 ? mark : 0;
}

static void set_columns(struct csv_decoder *c, struct slice head, char separator)
{
    struct csv_dialect dialect = c->dialect;
    dialect.separator = separator;
    csv_columns_set(&c->columns, head, &dialect, c->base.values);
    named_decoder_set_fields(&c->base, c->columns.fields, c->columns.count);
}

/* Whether a text in one of the first rows is \N, which databases write where there is no value. */
static bool has_database_null(struct csv_decoder *c, struct slice text)
{
    struct csv_field *fields = c->base.values;
    size_t at = c->form.rows_at;
    bool has_one = false;
    for (int row = 0; row < LOOKED_AT_MAX && !has_one; row++) {
        uint32_t count =
            csv_format_row(&c->dialect, c->is_multiline, text, &at, fields, LIMIT_COLUMNS_MAX);
        for (uint32_t i = 0; i < count && i < c->columns.count; i++) {
            bool is_text = c->columns.fields[i].type == FIELD_STRING && !fields[i].is_quoted;
            has_one = has_one || (is_text && slice_is(fields[i].text, "\\N"));
        }
    }
    return has_one;
}

/* Input that is received has no beginning that each worker sees: there, each value decides. It has
 * no names of columns, either, other than the text of a test. */
static void learn_values(struct csv_decoder *c, struct slice text)
{
    struct csv_doubt doubt;
    struct field_format given = c->columns.form;
    c->doubt[0] = '\0';
    if ((!c->base.base.is_file && !c->names_in_header) || c->form.is_w3c) {
        return;
    }
    /* Programs write semicolons where a comma stands before fractions, but not only there. */
    bool is_open = c->given.separator == '\0' && c->form.separator == ';';
    given.mark = is_open && given.mark == NUMBER_MARK_USUAL ? NUMBER_MARK_OPEN : given.mark;
    const struct csv_beginning file = {.text = text,
                                       .rows_at = c->form.rows_at,
                                       .dialect = &c->dialect,
                                       .is_multiline = c->is_multiline,
                                       .values = c->base.values};
    if (csv_values_learn(c->columns.fields, c->columns.count, &given, &file, &doubt)) {
        int name = (int)(doubt.name.size < DOUBT_SHOWN ? doubt.name.size : DOUBT_SHOWN);
        int value = (int)(doubt.value.size < DOUBT_SHOWN ? doubt.value.size : DOUBT_SHOWN);
        snprintf(c->doubt, sizeof c->doubt, "line %u: %.*s: \"%.*s\" is %s", doubt.line, name,
                 doubt.name.data, value, doubt.value.data, doubt.reason);
    }
}

/* No name of a column begins like this. */
static bool is_json(struct slice head)
{
    return head.data != NULL && head.size > 2 &&
           (memcmp(head.data, "{\"", 2) == 0 || memcmp(head.data, "[{", 2) == 0);
}

/* @return whether no further text could change the form */
static bool set_format(struct csv_decoder *c, struct slice text)
{
    struct csv_hints hints = {
        .separator = c->given.separator,
        .escape = c->given.escape,
        .is_multiline = c->is_multiline,
        .has_header = c->has_header,
        .column_count = c->names_in_header ? 0 : c->columns.count,
        .names = c->columns.known,
    };
    size_t mark = mark_size(text);
    text = (struct slice){text.data + mark, text.size - mark};
    bool is_certain = csv_format_find(text, &hints, &c->form);
    c->header_at =
        c->form.head.data == NULL ? SIZE_MAX : mark + (size_t)(c->form.head.data - text.data);
    c->dialect = c->given;
    c->dialect.separator = c->form.separator;
    c->dialect.is_padded = c->form.is_padded;
    c->w3c_names = c->form.separator;
    c->is_judged = false;
    c->has_json = c->names_in_header && is_json(c->form.head);
    if (c->names_in_header) {
        struct slice head = c->form.head;
        bool is_cut = mark + text.size >= LIMIT_HEADER_BYTES && head.data != NULL &&
                      head.data + head.size == text.data + text.size;
        set_columns(c, head, c->form.separator);
        c->columns.wrong = is_cut ? "a first line of more than 1 MiB" : c->columns.wrong;
    }
    c->lacks_null = c->given.null.data == NULL && !c->form.is_w3c && has_database_null(c, text);
    learn_values(c, text);
    c->form.rows_at += mark;
    return is_certain && c->doubt[0] == '\0';
}

/* --- whether it can be read --- */

static void refuse_unclear(struct csv_decoder *c)
{
    char a = c->form.separator;
    char b = c->form.rival;
    decoder_refuse(&c->base.base,
                   "its first lines have as many fields with \"%s\" between them as with \"%s\"; "
                   "choose with separator = \"%s\"",
                   a == '\t' ? "\\t" : (char[]){a, '\0'}, b == '\t' ? "\\t" : (char[]){b, '\0'},
                   a == '\t' ? "\\t" : (char[]){a, '\0'});
}

/* A file without any field that the script reads is another one than the script is for. One field
 * may be missing on purpose. */
static void judge_columns(struct csv_decoder *c)
{
    char text[DECODER_REFUSAL_BYTES / 2];
    uint32_t missing = csv_columns_count_missing(&c->columns);
    if (missing == 0 || c->columns.wrong != NULL) {
        return;
    }
    size_t topic = csv_columns_explain(&c->columns, text, sizeof text);
    if (missing == c->columns.read_count && missing >= c->least_refused) {
        decoder_refuse(&c->base.base, "%s. If no line of the file names them, set columns = {...}",
                       text);
    } else {
        decoder_notice(&c->base.base, topic, "%s", text);
    }
}

static void judge(struct csv_decoder *c)
{
    bool is_ready = c->form.has_rows && !c->is_judged;
    c->is_judged = c->is_judged || is_ready;
    if (is_ready && c->has_json) {
        decoder_refuse(&c->base.base, "it has JSON and no columns; format = \"json\" reads it");
    } else if (is_ready && c->form.rival != '\0') {
        refuse_unclear(c);
    } else if (is_ready && c->names_in_header) {
        judge_columns(c);
    }
    if (is_ready && c->doubt[0] != '\0') {
        decoder_refuse(&c->base.base, "%s", c->doubt);
    }
    if (is_ready && c->lacks_null && c->base.base.notice[0] == '\0') {
        static const char text[] = "\\N is a string here; null = \"\\\\N\" reads it as no value";
        decoder_notice(&c->base.base, sizeof text, "%s", text);
    }
}

/* --- pieces of text --- */

/* Where an offset in the file is in the piece, which may have begun after it. */
static const char *place_of(struct slice text, uint64_t offset, uint64_t place)
{
    uint64_t at = place > offset ? place - offset : 0;
    return text.data + (at < text.size ? at : text.size);
}

static void begin(struct decoder *d, struct slice text, uint64_t offset)
{
    struct csv_decoder *c = of(d);
    if (offset == 0 && !c->was_given_header) {
        (void)set_format(c, text);
    }
    bool has_header = c->header_at >= offset && c->header_at - offset < text.size;
    c->text = text;
    c->open = (struct slice){NULL, 0};
    c->head = has_header ? text.data + (c->header_at - offset) : NULL;
    c->rows = c->form.is_w3c ? text.data : place_of(text, offset, c->form.rows_at);
    judge(c);
}

static bool take_head(struct decoder *d, struct slice text)
{
    struct csv_decoder *c = of(d);
    bool is_certain = set_format(c, text);
    c->was_given_header = true;
    d->header_mark = c->form.is_w3c ? W3C_FIELDS : NULL;
    d->head_size = c->form.rows_at;
    return is_certain;
}

static struct slice strip_line_end(const char *line, size_t size)
{
    if (size > 0 && line[size - 1] == '\n') {
        size--;
        size -= size > 0 && line[size - 1] == '\r';
    }
    return (struct slice){line, size};
}

/* Rows that quoted line ends do not cut. An open quote costs its own line, not all that follow. */
static uint32_t cut(struct decoder *d, const char *text, size_t *size, struct mill_slice *rows,
                    uint32_t rows_max)
{
    const char *at = text;
    const char *end = text + *size;
    uint32_t count = 0;
    while (at < end && at < d->own_end && count < rows_max) {
        bool ends = false;
        size_t used =
            csv_record_size((struct slice){at, (size_t)(end - at)}, &of(d)->dialect, &ends);
        if (!ends && !d->is_whole) {
            break;
        }
        if (!ends) {
            const char *newline = memchr(at, '\n', used);
            used = newline == NULL ? used : (size_t)(newline + 1 - at);
        }
        struct slice row = strip_line_end(at, used);
        rows[count++] = (struct mill_slice){.ptr = row.data, .len = (uint32_t)row.size};
        at += used;
    }
    *size = (size_t)(at - text);
    return count;
}

/* --- rows --- */

/* Rows of a W3C log may have tabs or blanks between their fields, one after the other. */
static const struct csv_dialect *dialect_of(struct csv_decoder *c, struct slice row)
{
    if (c->form.is_w3c) {
        c->dialect = c->given;
        if (c->given.separator == '\0') {
            struct slice names = {&c->w3c_names, 1};
            c->dialect.separator = w3c_separator(names, row);
        }
        if (c->given.null.data == NULL) {
            c->dialect.null = (struct slice){"-", 1};
        }
    }
    return &c->dialect;
}

/* Whether a record goes on in the lines after its row, because a quoted field has a line end. */
static bool goes_on(struct csv_decoder *c, struct slice row, struct csv_field *values)
{
    const char *reason = NULL;
    bool ends = false;
    size_t left = (size_t)(c->text.data + c->text.size - row.data);
    struct slice text = {row.data, left < OPEN_BYTES_MAX ? left : OPEN_BYTES_MAX};
    size_t size = csv_record_size(text, &c->dialect, &ends);
    struct slice record = strip_line_end(row.data, size);
    bool is_record =
        record.size > row.size &&
        csv_split(record, &c->dialect, values, c->columns.count, &reason) == c->columns.count;
    if (is_record) {
        c->open = record;
    }
    return is_record;
}

/* What may help with a row that is no record. */
static const char *advice(struct csv_decoder *c, struct slice row, struct csv_field *values)
{
    if (c->given.escape == '\0' && memmem(row.data, row.size, "\\\"", 2) != NULL) {
        return "; escape = \"\\\\\" reads \\\" as a quote";
    }
    return !c->is_multiline && goes_on(c, row, values)
               ? "; multiline = true reads line ends in quotes"
               : "";
}

static bool is_in_open(const struct csv_decoder *c, struct slice row)
{
    return row.data > c->open.data && row.data < c->open.data + c->open.size;
}

/* Spreadsheets end rows with separators for columns that were used once. */
static bool has_empty_rest(struct slice row, char separator, uint32_t count)
{
    uint32_t i = 0;
    while (i < count && i < row.size && row.data[row.size - 1 - i] == separator) {
        i++;
    }
    return i == count;
}

static const char *split(struct named_decoder *d, struct slice row, struct csv_field *values)
{
    struct csv_decoder *c = (struct csv_decoder *)d;
    const char *reason = c->columns.wrong;
    uint32_t columns = c->columns.count;
    if (reason != NULL) {
        return CSV_NO_HEADER;
    }
    if (c->open.data != NULL && is_in_open(c, row)) {
        return "the rest of a quoted field; multiline = true reads line ends in quotes";
    }
    const struct csv_dialect *dialect = dialect_of(c, row);
    uint32_t count = csv_split(row, dialect, values, columns, &reason);
    if (count == columns ||
        (count > columns && has_empty_rest(row, dialect->separator, count - columns))) {
        return NULL;
    }
    const char *help = advice(c, row, values);
    return count == 0
               ? named_decoder_refuse(d, "%s%s", reason, help)
               : named_decoder_refuse(d, "%u fields; there are %u columns%s", count, columns, help);
}

/* @return whether the names are wrong; then there is a reason */
static bool refuse_header(struct csv_decoder *c)
{
    c->base.base.reason = c->columns.wrong;
    if (c->columns.wrong == NULL && c->columns.type_unknown != NULL) {
        c->base.base.reason = named_decoder_refuse(&c->base, "types: there is no column \"%.100s\"",
                                                   c->columns.type_unknown);
    }
    return c->base.base.reason != NULL;
}

static bool has_same_names(struct csv_decoder *c, struct slice names)
{
    const char *reason = NULL;
    struct csv_dialect dialect = {.separator = w3c_separator(names, names)};
    uint32_t count = csv_split(names, &dialect, c->base.values, LIMIT_COLUMNS_MAX, &reason);
    bool is_same = c->columns.wrong == NULL && count == c->columns.count;
    for (uint32_t i = 0; is_same && i < count; i++) {
        is_same = csv_names_are_alike(c->base.values[i].text, c->columns.fields[i].name);
    }
    return is_same;
}

/* IIS writes its first lines again whenever it starts, maybe with other columns. All records of a
 * chunk have the same ones. */
static enum decoder_result read_directive(struct csv_decoder *c, struct slice row, uint32_t at)
{
    struct slice names;
    if (!w3c_has_fields(row, &names) || has_same_names(c, names)) {
        return DECODER_NOTHING;
    }
    if (at > 0) {
        return DECODER_LATER;
    }
    c->w3c_names = w3c_separator(names, names);
    set_columns(c, names, c->w3c_names);
    return refuse_header(c) ? DECODER_BAD : DECODER_NOTHING;
}

/* Blanks, or separators without anything between them. */
static bool is_bare(struct csv_decoder *c, struct slice row)
{
    char separator = dialect_of(c, row)->separator;
    size_t i = 0;
    while (i < row.size &&
           (row.data[i] == separator || row.data[i] == ' ' || row.data[i] == '\t')) {
        i++;
    }
    return i == row.size;
}

static bool is_comment(const struct csv_decoder *c, struct slice row)
{
    return row.data[0] == '#' && c->columns.count > 1 &&
           memchr(row.data, c->dialect.separator, row.size) == NULL;
}

static enum decoder_result read_row(struct decoder *d, struct slice row,
                                    struct mill_cell *const *columns, uint32_t at,
                                    struct arena *arena)
{
    struct csv_decoder *c = of(d);
    bool is_header = c->head != NULL && row.data <= c->head && c->head < row.data + row.size;
    if (is_header) {
        return refuse_header(c) ? DECODER_BAD : DECODER_NOTHING;
    }
    if (row.data < c->rows || is_bare(c, row)) {
        return DECODER_NOTHING;
    }
    if (c->form.is_w3c && row.data[0] == '#') {
        return read_directive(c, row, at);
    }
    return is_comment(c, row) ? DECODER_NOTHING : named_decoder_read(d, row, columns, at, arena);
}

/* --- fields that are read --- */

static void want(struct decoder *d, const struct slice *names, uint32_t count)
{
    struct csv_decoder *c = of(d);
    uint32_t missing = csv_columns_count_missing(&c->columns);
    named_decoder_want(d, names, count);
    for (uint32_t i = 0; i < count; i++) {
        (void)csv_columns_note_read(&c->columns, names[i]);
    }
    if (csv_columns_count_missing(&c->columns) > missing && c->columns.wrong == NULL) {
        char text[DECODER_REFUSAL_BYTES / 2];
        size_t topic = csv_columns_explain(&c->columns, text, sizeof text);
        decoder_notice(d, topic, "%s", text);
    }
}

/* --- making one --- */

static void destroy(struct decoder *d)
{
    struct csv_decoder *c = of(d);
    csv_columns_deinit(&c->columns);
    named_decoder_deinit(&c->base);
    memory_free(c);
}

struct decoder *csv_decoder_create(const struct csv_options *options)
{
    static const struct decoder_ops lines = {.begin = begin,
                                             .head = take_head,
                                             .want = want,
                                             .read = read_row,
                                             .to_json = named_decoder_to_json,
                                             .destroy = destroy};
    static const struct decoder_ops multiline = {.begin = begin,
                                                 .head = take_head,
                                                 .cut = cut,
                                                 .want = want,
                                                 .read = read_row,
                                                 .to_json = named_decoder_to_json,
                                                 .destroy = destroy};
    struct csv_decoder *c = memory_zero(1, sizeof *c);
    c->base.base.ops = options->is_multiline ? &multiline : &lines;
    c->base.split = split;
    named_decoder_init(&c->base);
    csv_columns_init(&c->columns, options);
    c->given = options->dialect;
    if (options->dialect.null.data != NULL) {
        c->given.null = csv_columns_keep(&c->columns, options->dialect.null);
    }
    c->dialect = c->given;
    c->is_multiline = options->is_multiline;
    c->names_in_header = options->columns.count == 0;
    c->has_header = options->has_header;
    c->least_refused = options->needs_reads ? 1 : 2;
    c->columns.wrong = c->names_in_header ? CSV_NO_HEADER : NULL;
    named_decoder_set_fields(&c->base, c->columns.fields, c->columns.count);
    return &c->base.base;
}
