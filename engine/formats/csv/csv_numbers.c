/*
 * Which columns of a table hold numbers: for the prompt, where nobody gives types. The contract is
 * in base/tidemill_ffi.h. Pure. @thread any
 */
#include <string.h>

#include "base/ffi.h"
#include "base/limits.h"
#include "base/memory.h"
#include "formats/csv/csv_format.h"
#include "pipeline/format/field.h"

#define ROWS_MAX   200 /* rows that are examined */
#define DIGITS_MAX 19  /* with a sign: 64 bits hold each such number */

/* In a column, the highest of these values wins. */
enum content { HAS_NOTHING, HAS_NUMBERS, HAS_TEXTS };

static bool is_digit(const char *at, const char *end)
{
    return at < end && *at >= '0' && *at <= '9';
}

/*
 * "007", "+49 30" and ids that a number would round are texts, though they can be read as numbers.
 * "1,200" counts as neither: the reader finds out what it is, or names the option that decides.
 */
static enum content content_of(struct slice text)
{
    static const struct field number = {.type = FIELD_NUMBER};
    struct mill_cell cell;
    const char *at = text.data;
    const char *end = at + text.size;
    at += at < end && *at == '-';
    bool has_zeros = is_digit(at, end) && *at == '0' && is_digit(at + 1, end);
    const char *after = at;
    while (is_digit(after, end)) {
        after++;
    }
    if (after == at || has_zeros || after - text.data > DIGITS_MAX) {
        return HAS_TEXTS;
    }
    const char *reason = field_read(&number, text, &cell);
    return reason == NULL ? HAS_NUMBERS : field_names_option(reason) ? HAS_NOTHING : HAS_TEXTS;
}

struct table {
    struct slice text;
    struct csv_hints hints;
    struct csv_format form;
    struct csv_dialect dialect;
    struct slice names[LIMIT_COLUMNS_MAX]; /* in the file's order; empty: the column gets no type */
    uint32_t count;
    struct slice columns[LIMIT_COLUMNS_MAX]; /* that the script names */
    struct csv_field fields[LIMIT_COLUMNS_MAX];
    uint8_t contents[LIMIT_COLUMNS_MAX];
};

static void find_names(struct table *t)
{
    const char *reason = NULL;
    struct csv_dialect d = {.separator = t->form.separator, .escape = t->dialect.escape};
    d.has_runs = t->form.has_runs;
    d.is_padded = d.separator != '\t' && d.separator != ' ';
    bool has_columns = t->hints.column_count > 0;
    if (has_columns && (t->hints.has_header || t->form.head.data == NULL)) {
        t->count = t->hints.column_count;
        memcpy(t->names, t->columns, sizeof t->names);
    } else if (t->form.head.data != NULL && !t->form.is_w3c) {
        uint32_t count = csv_split(t->form.head, &d, t->fields, LIMIT_COLUMNS_MAX, &reason);
        t->count = count > LIMIT_COLUMNS_MAX ? 0 : count;
        for (uint32_t i = 0; i < t->count; i++) {
            struct slice name = t->fields[i].has_marks ? t->names[i] : t->fields[i].text;
            int32_t given = column_names_index(&t->hints.names, name);
            t->names[i] = !has_columns ? name : given < 0 ? t->names[i] : t->columns[given];
        }
    }
}

/* A row that lacks fields is not a record, so it is ignored. */
static void classify_rows(struct table *t)
{
    size_t at = t->form.rows_at;
    uint32_t count = 1;
    for (int row = 0; row < ROWS_MAX && count > 0; row++) {
        count = csv_format_row(&t->dialect, t->hints.is_multiline, t->text, &at, t->fields,
                               LIMIT_COLUMNS_MAX);
        for (uint32_t i = 0; count >= t->count && i < t->count; i++) {
            struct slice text = t->fields[i].text;
            enum content found = text.size == 0 ? HAS_NOTHING : content_of(text);
            t->contents[i] = found > t->contents[i] ? (uint8_t)found : t->contents[i];
        }
    }
}

uint32_t mill_csv_numbers(const char *text, size_t size, const struct mill_csv_options *o,
                          struct mill_slice *names, uint32_t names_max)
{
    struct table *t = memory_zero(1, sizeof *t);
    size_t separator_size = o->separator == NULL ? 0 : strnlen(o->separator, sizeof(csv_separator));
    t->text = (struct slice){text, size};
    t->hints = (struct csv_hints){
        .separator = csv_separator_of((struct slice){o->separator, separator_size}),
        .escape = *(o->escape == NULL ? "" : o->escape),
        .is_multiline = o->is_multiline,
        .has_header = o->has_header,
        .column_count = o->column_count,
        .names = {t->columns, o->column_count},
    };
    for (uint32_t i = 0; i < o->column_count; i++) {
        t->columns[i] = (struct slice){names[i].ptr, names[i].len};
    }
    (void)csv_format_find(t->text, &t->hints, &t->form);
    t->dialect = (struct csv_dialect){.separator = t->form.separator,
                                      .escape = t->hints.escape,
                                      .null = {o->null, o->null == NULL ? 0 : strlen(o->null)},
                                      .is_padded = t->form.is_padded,
                                      .has_runs = t->form.has_runs};
    find_names(t);
    classify_rows(t);
    uint32_t count = 0;
    for (uint32_t i = 0; i < t->count && count < names_max; i++) {
        struct slice name = t->names[i];
        if (t->contents[i] == HAS_NUMBERS && name.size > 0) {
            names[count++] = (struct mill_slice){.ptr = name.data, .len = (uint32_t)name.size};
        }
    }
    memory_free(t);
    return count;
}
