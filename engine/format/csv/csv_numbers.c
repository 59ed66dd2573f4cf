/*
 * Which columns of a table hold numbers: for the prompt, where nobody gives types. The contract is
 * in base/tidemill_ffi.h. Pure. @thread any
 */
#include "base/ffi.h"
#include "base/limits.h"
#include "base/memory.h"
#include "format/csv/csv_format.h"
#include "format/field.h"

#define ROWS_MAX 200 /* that are looked at */

enum content { HAS_NOTHING, HAS_NUMBERS, HAS_TEXTS };

static bool is_digit(const char *at, const char *end)
{
    return at < end && *at >= '0' && *at <= '9';
}

/* "007" and "+49 30" are texts, though they can be read as numbers. */
static bool is_number(struct slice text)
{
    static const struct field number = {.type = FIELD_NUMBER};
    struct mill_cell cell;
    const char *at = text.data;
    const char *end = at + text.size;
    at += at < end && *at == '-';
    bool has_zeros = is_digit(at, end) && *at == '0' && is_digit(at + 1, end);
    return is_digit(at, end) && !has_zeros && field_read(&number, text, &cell) == NULL;
}

static void classify_rows(struct slice text, const struct csv_format *form, uint8_t *contents)
{
    struct csv_dialect dialect = {.separator = form->separator, .is_padded = form->is_padded};
    struct csv_field *fields = memory_zero(LIMIT_COLUMNS_MAX, sizeof *fields);
    size_t at = form->rows_at;
    uint32_t count = 1;
    for (int row = 0; row < ROWS_MAX && count > 0; row++) {
        count = csv_format_row(&dialect, false, text, &at, fields, LIMIT_COLUMNS_MAX);
        for (uint32_t i = 0; i < count && i < LIMIT_COLUMNS_MAX; i++) {
            if (fields[i].text.size > 0 && contents[i] != HAS_TEXTS) {
                contents[i] = is_number(fields[i].text) ? HAS_NUMBERS : HAS_TEXTS;
            }
        }
    }
    memory_free(fields);
}

uint32_t mill_csv_numbers(const char *text, size_t size, struct mill_slice *names,
                          uint32_t names_max)
{
    uint8_t contents[LIMIT_COLUMNS_MAX] = {HAS_NOTHING};
    struct csv_hints hints = {.separator = '\0'};
    struct csv_format form;
    struct csv_field name;
    uint32_t count = 0;
    (void)csv_format_find((struct slice){text, size}, &hints, &form);
    classify_rows((struct slice){text, size}, &form, contents);
    struct csv_dialect dialect = {.separator = form.separator, .is_padded = form.separator != '\t'};
    struct slice left = form.is_w3c ? (struct slice){NULL, 0} : form.head;
    for (uint32_t i = 0; i < LIMIT_COLUMNS_MAX && left.data != NULL && count < names_max; i++) {
        if (!csv_next(&left, &dialect, &name)) {
            break;
        }
        if (contents[i] == HAS_NUMBERS && name.text.size > 0 && !name.has_marks) {
            names[count++] =
                (struct mill_slice){.ptr = name.text.data, .len = (uint32_t)name.text.size};
        }
    }
    return count;
}
