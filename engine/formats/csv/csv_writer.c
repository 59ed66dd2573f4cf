/*
 * format = "csv" of outputs: lines that are quoted by RFC 4180. Text that a spreadsheet would run
 * as a formula gets an apostrophe before it, unless the layout keeps formulas. A file for Excel
 * is UTF-16 with tabs: the only form whose letters and columns do not depend on the locale.
 */
#include "base/check.h"
#include "base/memory.h"
#include "base/unicode.h"
#include "formats/csv/csv_excel.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/time/time_write.h"
#include "pipeline/format/table/table_row.h"

#define SECOND_US 1000000

struct csv_writer {
    const struct table_layout *layout; /* borrowed */
    struct slice separator;
    struct slice null;
    struct slice line_end;
    struct buffer line;               /* for Excel: the line as UTF-8 */
    struct buffer number;             /* with a decimal comma */
    bool needs_quotes[UINT8_MAX + 1]; /* by byte: a field that contains it needs quotes */
};

static void *create(const struct table_layout *layout)
{
    struct csv_writer *csv = memory_alloc(sizeof *csv);
    *csv = (struct csv_writer){.layout = layout,
                               .separator = {layout->separator, strlen(layout->separator)},
                               .null = {layout->null, strlen(layout->null)},
                               .line_end = layout->is_for_excel ? (struct slice){"\r\n", 2}
                                                                : (struct slice){"\n", 1},
                               .line.max = SIZE_MAX / 2,
                               .number.max = SIZE_MAX / 2};
    /* LibreOffice splits at all three usual separators, and a formula could follow any of them. */
    for (const char *at = "\"\r\n,;\t"; *at != '\0'; at++) {
        csv->needs_quotes[(uint8_t)*at] = true;
    }
    csv->needs_quotes[(uint8_t)layout->separator[0]] = true;
    return csv;
}

static void destroy(void *writer)
{
    struct csv_writer *csv = writer;
    buffer_deinit(&csv->line);
    buffer_deinit(&csv->number);
    memory_free(csv);
}

static void add(struct buffer *out, struct slice text)
{
    (void)!buffer_append(out, text.data, text.size);
}

static void add_byte(struct buffer *out, char byte)
{
    (void)!buffer_append_byte(out, (uint8_t)byte);
}

static inline bool has_at(struct slice text, size_t at, const char *wanted)
{
    return text.size - at >= strlen(wanted) && memcmp(text.data + at, wanted, strlen(wanted)) == 0;
}

/* -5, -1.5e3 and -1.250,75; and the lone dash that logs have for a missing value. */
static bool is_negative_number(struct slice text)
{
    size_t at = 1;
    while (at < text.size && text.data[at] != '\0' && strchr("0123456789.,", text.data[at])) {
        at++;
    }
    return text.data[0] == '-' && (at == text.size || json_number_size(text) == text.size);
}

/* Controls, and what Unicode calls white space, a format character or ignorable by default. */
static bool is_unseen(uint32_t code)
{
    static const uint32_t ranges[][2] = {
        {0x7f, 0xa0},       {0xad, 0xad},       {0x34f, 0x34f},     {0x600, 0x605},
        {0x61c, 0x61c},     {0x6dd, 0x6dd},     {0x70f, 0x70f},     {0x890, 0x891},
        {0x8e2, 0x8e2},     {0x115f, 0x1160},   {0x1680, 0x1680},   {0x17b4, 0x17b5},
        {0x180b, 0x180f},   {0x2000, 0x200f},   {0x2028, 0x202f},   {0x205f, 0x206f},
        {0x2800, 0x2800},   {0x3000, 0x3000},   {0x3164, 0x3164},   {0xfe00, 0xfe0f},
        {0xfeff, 0xfeff},   {0xffa0, 0xffa0},   {0xfff0, 0xfffb},   {0x110bd, 0x110bd},
        {0x110cd, 0x110cd}, {0x13430, 0x1343f}, {0x1bca0, 0x1bca3}, {0x1d173, 0x1d17a},
        {0xe0000, 0xe0fff}};
    size_t i = 0;
    while (i < sizeof ranges / sizeof *ranges && code > ranges[i][1]) {
        i++;
    }
    return code <= ' ' || (i < sizeof ranges / sizeof *ranges && code >= ranges[i][0]);
}

/* A spreadsheet, or a program before it, may drop these first. @return the offset after them */
static size_t pass_unseen(struct slice text)
{
    size_t at = 0;
    while (at < text.size && !(text.data[at] > ' ' && (uint8_t)text.data[at] < 0x7f)) {
        uint32_t code = 0;
        size_t size = csv_excel_character(slice_after(text, at), &code);
        if (!is_unseen(code)) {
            break;
        }
        at += size;
    }
    return at;
}

static bool is_formula(struct slice text)
{
    size_t at = pass_unseen(text);
    if (has_at(text, at, "-")) {
        return !is_negative_number(text);
    }
    /* In East Asia, the wide forms count too. */
    return has_at(text, at, "=") || has_at(text, at, "+") || has_at(text, at, "@") ||
           has_at(text, at, "＝") || has_at(text, at, "＋") || has_at(text, at, "－") ||
           has_at(text, at, "＠");
}

/* For the prompt, through the FFI (samples.lua). */
__attribute__((visibility("default"))) bool mill_csv_is_formula(const char *text, size_t size);

bool mill_csv_is_formula(const char *text, size_t size)
{
    return is_formula((struct slice){text, size});
}

static bool needs_quotes(const struct csv_writer *csv, struct slice text)
{
    bool needs = text.size == 0 || text.data[0] == ' ' || text.data[text.size - 1] == ' ' ||
                 slice_equal(text, csv->null) || has_at(text, 0, BYTE_ORDER_MARK);
    for (size_t i = 0; i < text.size; i++) {
        needs |= csv->needs_quotes[(uint8_t)text.data[i]];
    }
    return needs;
}

static void write_field(const struct csv_writer *csv, struct slice text, bool is_text,
                        struct buffer *out)
{
    bool is_guarded = is_text && !csv->layout->keeps_formulas && is_formula(text);
    if (!is_guarded && !needs_quotes(csv, text)) {
        add(out, text);
        return;
    }
    add_byte(out, '"');
    if (is_guarded) {
        add_byte(out, '\'');
    }
    for (const char *quote; (quote = memchr(text.data, '"', text.size)) != NULL;) {
        size_t size = (size_t)(quote + 1 - text.data);
        add(out, (struct slice){text.data, size});
        add_byte(out, '"');
        text = (struct slice){quote + 1, text.size - size};
    }
    add(out, text);
    add_byte(out, '"');
}

/* "+45 12 34-5" needs no apostrophe where it is written as a constant. */
static bool has_only_figures(struct slice text)
{
    size_t at = 0;
    while (at < text.size && text.data[at] != '\0' && strchr("0123456789+-.,/() ", text.data[at])) {
        at++;
    }
    return at == text.size;
}

static void write_text(const struct csv_writer *csv, struct slice text, struct buffer *out)
{
    if (csv->layout->is_for_excel && csv_excel_changes_text(text) &&
        (!is_formula(text) || has_only_figures(text))) {
        csv_excel_add_text(text, out);
    } else {
        write_field(csv, text, true, out);
    }
}

/* A number, a boolean or JSON. */
static void write_other(struct csv_writer *csv, struct slice text, struct buffer *out)
{
    const struct table_layout *l = csv->layout;
    bool is_number = (l->is_for_excel || l->decimal == ',') && text.size > 0 &&
                     json_number_size(text) == text.size;
    const char *point = is_number ? memchr(text.data, '.', text.size) : NULL;
    if (is_number && l->is_for_excel && csv_excel_rounds(text)) {
        csv_excel_add_text(text, out);
    } else if (point != NULL && l->decimal == '\0') {
        csv_excel_add_number(text, out);
    } else if (point != NULL && l->decimal == ',') {
        buffer_clear(&csv->number);
        add(&csv->number, text);
        csv->number.data[point - text.data] = ',';
        bool is_apart = csv->separator.data[0] != ',';
        add(out, (struct slice){"\"", !is_apart});
        add(out, buffer_slice(&csv->number));
        add(out, (struct slice){"\"", !is_apart});
    } else {
        write_field(csv, text, false, out);
    }
}

/* 2024-05-13T10:00:00Z, with a fraction of 0, 3 or 6 digits. Excel knows it only without T and Z.
 */
static void write_time(const struct csv_writer *csv, int64_t us, struct buffer *out)
{
    char room[64] = "000"; /* %Y has fewer digits before the year 1000 */
    int64_t seconds = us / SECOND_US - (us % SECOND_US < 0);
    int64_t fraction = us - seconds * SECOND_US;
    int written = time_write((double)seconds * 1000, "%Y-%m-%dT%H:%M:%S", (struct time_zone){NULL},
                             room + 3, sizeof room - 3);
    int size = (int)strlen("2024-05-13T10:00:00");
    check(written + 3 >= size);
    char *text = room + 3 + written - size;
    if (fraction != 0) {
        text[size++] = '.';
        int last = fraction % 1000 == 0 ? 1000 : 1;
        for (int place = SECOND_US / 10; place >= last; place /= 10) {
            text[size++] = (char)('0' + fraction / place % 10);
        }
    }
    if (csv->layout->is_for_excel) {
        text[strlen("2024-05-13")] = ' ';
    } else {
        text[size++] = 'Z';
    }
    write_field(csv, (struct slice){text, (size_t)size}, false, out);
}

static void add_names(const struct csv_writer *csv, struct buffer *out)
{
    const struct table_layout *l = csv->layout;
    uint32_t left = l->has_header ? l->count - l->left_out_count : 0;
    for (uint32_t i = 0; left > 0; i++) {
        if (!l->columns[i].is_left_out) {
            write_field(csv, table_column_name(&l->columns[i]), true, out);
            add(out, --left > 0 ? csv->separator : csv->line_end);
        }
    }
}

static void add_values(struct csv_writer *csv, struct table_row *r, struct buffer *out)
{
    const struct table_layout *l = csv->layout;
    uint32_t left = l->count - l->left_out_count;
    /* Readers skip an empty line, and the row would be lost. */
    struct slice null = left == 1 && csv->null.size == 0 ? (struct slice){"\"\"", 2} : csv->null;
    for (uint32_t i = 0; left > 0; i++) {
        if (l->columns[i].is_left_out) {
            continue;
        }
        const struct table_value *v = table_row_value(r, i);
        if (v == NULL) {
            add(out, null);
        } else if (l->columns[i].type == TABLE_TIME) {
            write_time(csv, v->us, out);
        } else if (v->is_text) {
            write_text(csv, v->text, out);
        } else {
            write_other(csv, v->text, out);
        }
        add(out, --left > 0 ? csv->separator : csv->line_end);
    }
}

/* Returns where to write a line. Call end_line after it. */
static struct buffer *begin_line(struct csv_writer *csv, struct buffer *out)
{
    return csv->layout->is_for_excel ? &csv->line : out;
}

static void end_line(struct csv_writer *csv, struct buffer *out)
{
    if (csv->layout->is_for_excel) {
        csv_excel_add_utf16(buffer_slice(&csv->line), out);
        buffer_clear(&csv->line);
    }
}

static void write_header(void *writer, struct buffer *out)
{
    struct csv_writer *csv = writer;
    if (csv->layout->is_for_excel) {
        add(&csv->line, slice_of(BYTE_ORDER_MARK));
    }
    add_names(csv, begin_line(csv, out));
    end_line(csv, out);
}

static void write_row(void *writer, struct table_row *r, struct buffer *out)
{
    add_values(writer, r, begin_line(writer, out));
    end_line(writer, out);
}

const struct table_format_ops table_format_csv = {
    .name = "csv",
    .create = create,
    .destroy = destroy,
    .begin = write_header,
    .add = write_row,
};
