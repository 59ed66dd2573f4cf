#include "formats/csv/csv_rows.h"

#include "pipeline/format/column_names.h"

static bool is_word_for_total(struct slice text)
{
    static const char *const words[] = {"total",  "totals", "grand total", "sum",  "summe",
                                        "gesamt", "合计",   "总计",        "合計", "總計"};
    text.size -= text.data[text.size - 1] == ':';
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (column_names_are_alike(text, slice_of(words[i]))) {
            return true;
        }
    }
    return false;
}

static bool has_digit(struct slice text)
{
    size_t i = 0;
    while (i < text.size && (text.data[i] < '0' || text.data[i] > '9')) {
        i++;
    }
    return i < text.size;
}

bool csv_row_is_total(struct slice row, const struct csv_dialect *dialect)
{
    struct csv_field field;
    bool has_word = false;
    bool has_empty = false;
    bool has_text = false;
    bool has_number = false;
    while (row.data != NULL && csv_next(&row, dialect, &field)) {
        if (field.text.size == 0) {
            has_empty = true;
        } else if (has_word) {
            has_number = has_number || has_digit(field.text);
            has_text = has_text || !has_digit(field.text);
        } else if (is_word_for_total(field.text)) {
            has_word = true;
        } else {
            return false;
        }
    }
    return has_number && (has_empty || !has_text);
}

static bool is_unit(struct slice text)
{
    char first = text.data[0];
    char last = text.data[text.size - 1];
    bool is_enclosed = (first == '(' && last == ')') || (first == '[' && last == ']');
    return slice_is(text, "-") || (is_enclosed && text.size > 2 && !has_digit(text));
}

bool csv_row_has_units(struct slice row, const struct csv_dialect *dialect)
{
    struct csv_field field;
    uint32_t count = 0;
    uint32_t units = 0;
    for (; row.data != NULL && csv_next(&row, dialect, &field); count++) {
        if (field.text.size > 0 && !is_unit(field.text)) {
            return false;
        }
        units += field.text.size > 0;
    }
    return count > 1 && units > 0;
}
