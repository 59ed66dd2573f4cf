#include "formats/csv/csv_blanks.h"

#define WIDE_COLUMNS 5 /* with so many, and two numbers in a row, a header is not one name */

static uint32_t count_fields(struct slice line, const struct csv_dialect *d)
{
    const char *reason = NULL;
    return line.data == NULL ? 0 : csv_split(line, d, NULL, 0, &reason);
}

/* "# time value", as gnuplot and numpy write a header. */
static struct slice without_mark(struct slice line)
{
    bool has_mark = slice_starts_with(line, "# ") || slice_starts_with(line, "#\t");
    return has_mark ? slice_after(line, 2) : line;
}

static void take(struct csv_format *form, struct slice head, size_t rows_at)
{
    *form = (struct csv_format){
        .separator = ' ', .has_runs = true, .head = head, .rows_at = rows_at, .has_rows = true};
}

static bool try_with_columns(const struct csv_lines *l, size_t from, const struct csv_hints *hints,
                             const struct csv_dialect *runs, struct csv_format *form)
{
    struct csv_line first = csv_lines_next(l, from);
    while (first.is_whole && slice_starts_with(first.text, "#")) {
        first = csv_lines_next(l, first.end);
    }
    struct csv_dialect found = {.separator = form->separator, .escape = hints->escape};
    uint32_t count = hints->column_count;
    bool has_header = hints->has_header || (form->head.data != NULL) ||
                      csv_line_count_names(first.text, runs, &hints->names) == count;
    struct csv_line row = csv_lines_next(l, first.end);
    bool fits_other = count_fields(first.text, &found) > 1 || count_fields(row.text, &found) > 1;
    for (uint32_t i = 0; i < l->count; i++) {
        fits_other = fits_other || count_fields(l->items[i].text, &found) == count;
    }
    bool needs_runs = hints->separator == ' ' ? count_fields(first.text, &found) != count ||
                                                    (has_header && form->head.data == NULL)
                                              : !fits_other;
    if (count > 1 && count_fields(first.text, runs) == count && needs_runs) {
        bool keeps_head = form->head.data != NULL;
        take(form,
             keeps_head   ? form->head
             : has_header ? first.text
                          : (struct slice){NULL, 0},
             keeps_head || !has_header ? form->rows_at : first.end);
    }
    return row.is_whole;
}

/* Whether a line and the row below it show that blanks separate. */
static bool is_header(struct slice head, struct slice row, const struct csv_hints *hints,
                      const struct csv_dialect *runs)
{
    uint32_t count = count_fields(head, runs);
    if (count < 2 || count != count_fields(row, runs)) {
        return false;
    }
    uint32_t names = csv_line_count_names(head, runs, &hints->names);
    uint32_t numbers = csv_line_count_numbers(row, runs);
    bool has_only_words = csv_line_count_numbers(head, runs) == 0;
    return names > 1 || (names == 1 && has_only_words && (count > 2 || numbers > 0)) ||
           (has_only_words && count >= WIDE_COLUMNS && numbers > 1);
}

/* The script has chosen the blank, so only the runs are open. Single blanks come first. */
static bool try_runs(const struct csv_lines *l, const struct csv_dialect *runs,
                     struct csv_format *form)
{
    struct csv_line row = csv_lines_next(l, form->rows_at);
    struct slice head = without_mark(form->head);
    const struct csv_dialect single = {.separator = ' ', .escape = runs->escape};
    uint32_t count = count_fields(form->head, &single);
    bool fits_single =
        count == count_fields(form->head, runs) && count == count_fields(row.text, &single);
    form->has_runs = !fits_single && count_fields(head, runs) == count_fields(row.text, runs);
    form->head = form->has_runs ? head : form->head;
    return row.is_whole;
}

bool csv_blanks_try(const struct csv_lines *l, size_t from, const struct csv_hints *hints,
                    struct csv_format *form)
{
    const struct csv_dialect runs = {.separator = ' ', .escape = hints->escape, .has_runs = true};
    const struct csv_dialect found = {.separator = form->separator, .escape = hints->escape};
    if (hints->column_count > 0) {
        return try_with_columns(l, from, hints, &runs, form);
    }
    if (form->head.data == NULL) {
        return true;
    }
    bool has_names = csv_lines_count_names(l, form->head, &hints->names) > 0;
    if (hints->separator == ' ' && (has_names || hints->names.count == 0) &&
        csv_line_count_numbers(form->head, &runs) == 0) {
        return try_runs(l, &runs, form);
    }
    if (has_names || (hints->separator == 0 && count_fields(form->head, &found) > 1)) {
        return hints->separator == 0 || try_runs(l, &runs, form);
    }
    struct csv_line line = csv_lines_next(l, from);
    for (uint32_t i = 0; i < CSV_LINES_MAX; i++) {
        struct csv_line row = csv_lines_next(l, line.end);
        struct slice head = without_mark(line.text);
        bool is_comment = slice_starts_with(row.text, "#");
        if (!is_comment && is_header(head, row.text, hints, &runs)) {
            take(form, head, line.end);
            form->guesses_blanks =
                hints->separator == 0 && csv_line_count_names(head, &runs, &hints->names) == 0;
            return row.is_whole;
        }
        bool is_last = hints->names.count == 0 && !slice_starts_with(line.text, "#");
        if (is_last || !row.is_whole) {
            form->may_have_blanks = is_last && count_fields(head, &runs) > 1 &&
                                    count_fields(head, &runs) == count_fields(row.text, &runs) &&
                                    csv_line_count_numbers(row.text, &runs) > 1;
            return (hints->separator == 0 || try_runs(l, &runs, form)) && row.is_whole;
        }
        i -= is_comment;
        line = row;
    }
    return hints->separator == 0 || try_runs(l, &runs, form);
}
