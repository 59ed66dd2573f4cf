#include "format/csv/csv_format.h"

#include <string.h>
#include <strings.h>

#include "format/csv/csv_lines.h"
#include "format/csv/csv_names.h"

#define SEPARATORS ",;\t|" /* in order: of several that fit no row, the first counts */

struct finder {
    const struct csv_hints *hints;
    struct csv_lines lines;
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* --- names that are known --- */

/* How many of a line's fields have names that are known. */
static uint32_t count_names(const struct finder *f, const struct csv_line *l, uint32_t separator)
{
    struct csv_dialect d = {.separator = f->lines.separators[separator],
                            .escape = f->hints->escape};
    struct csv_field field;
    struct slice left = l->text;
    uint32_t count = 0;
    d.is_padded = !is_blank(d.separator);
    while (left.data != NULL && csv_next(&left, &d, &field)) {
        count += csv_names_index(&f->hints->names, field.text) >= 0;
    }
    return count;
}

static uint32_t count_most_names(const struct finder *f, const struct csv_line *l)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < f->lines.separator_count; i++) {
        uint32_t count = count_names(f, l, i);
        most = count > most ? count : most;
    }
    return most;
}

/* --- the header --- */

/* "Orders of May,,": one text beside empty fields. @return the separator's number, or -1 */
static int find_lone_text(const struct finder *f, const struct csv_line *l)
{
    for (uint32_t i = 0; i < f->lines.separator_count; i++) {
        if (l->fields[i] > 1 && l->filled[i] == 1) {
            return (int)i;
        }
    }
    return -1;
}

/* The line that has known names. A value can be one by chance: so below a line of the same form it
 * must have two. @return its number; f->lines.count: there is none */
static uint32_t find_named(const struct finder *f)
{
    for (uint32_t i = 0; i < f->lines.count && f->hints->names.count > 0; i++) {
        const struct csv_line *l = &f->lines.items[i];
        uint32_t names = count_most_names(f, l);
        bool is_title = f->hints->names.count > 1 && find_lone_text(f, l) >= 0;
        bool is_row = i > 0 && csv_lines_fit(&f->lines, &f->lines.items[0], l) &&
                      find_lone_text(f, &f->lines.items[0]) < 0;
        if (names > 1 || (names == 1 && !is_title && !is_row)) {
            return i;
        }
    }
    return f->lines.count;
}

/* Whether all fields begin with a letter, as names do. */
static bool has_letters(const struct finder *f, const struct csv_line *l, uint32_t separator)
{
    bool begins = true;
    for (size_t i = 0; i < l->text.size; i++) {
        char c = l->text.data[i];
        if (begins && ((c >= '0' && c <= '9') || c == '-' || c == '+' || c == '.')) {
            return false;
        }
        begins = c == f->lines.separators[separator] || (begins && (is_blank(c) || c == '"'));
    }
    return true;
}

/* The first line after titles beside empty fields, as spreadsheets write them. */
static uint32_t find_after_lone_texts(const struct finder *f, uint32_t separator)
{
    const struct csv_line *first = &f->lines.items[0];
    for (uint32_t i = 1; i < f->lines.count; i++) {
        const struct csv_line *l = &f->lines.items[i];
        if (l->filled[separator] > 1) {
            bool is_header = first->fields[separator] > 2 || has_letters(f, l, separator);
            return is_header && csv_lines_fit_with(first, l, separator) ? i : 0;
        }
    }
    return 0;
}

/* The first two lines with several fields, after lines that have but one with that separator. More
 * than one of these must end with an empty line: else they are a table of one column. */
static uint32_t find_after_titles(const struct finder *f)
{
    for (uint32_t s = 0; s < f->lines.separator_count; s++) {
        uint32_t i = 0;
        while (i < f->lines.count && f->lines.items[i].fields[s] == 1) {
            i++;
        }
        bool is_after = i == 1 || (i > 1 && i < f->lines.count && f->lines.items[i].has_gap);
        if (is_after && i + 1 < f->lines.count &&
            csv_lines_fit_with(&f->lines.items[i], &f->lines.items[i + 1], s)) {
            return i;
        }
    }
    return 0;
}

/* @param is_certain  out: no further line could change it */
static uint32_t find_header(const struct finder *f, bool *is_certain)
{
    uint32_t named = find_named(f);
    *is_certain = named < f->lines.count || f->lines.is_full;
    if (named < f->lines.count) {
        return named;
    }
    int lone = find_lone_text(f, &f->lines.items[0]);
    if (lone >= 0) {
        return find_after_lone_texts(f, (uint32_t)lone);
    }
    if (f->lines.count > 1 && csv_lines_fit(&f->lines, &f->lines.items[0], &f->lines.items[1])) {
        *is_certain = *is_certain || f->hints->names.count == 0;
        return 0;
    }
    return find_after_titles(f);
}

/* --- the separator --- */

static uint32_t count_set(uint32_t set)
{
    return (uint32_t)__builtin_popcount(set);
}

/* Those that give several fields, and of them those that give the most known names. */
static uint32_t find_possible(const struct finder *f, const struct csv_line *head)
{
    uint32_t possible = 0;
    uint32_t most = count_most_names(f, head);
    for (uint32_t i = 0; i < f->lines.separator_count; i++) {
        if (head->fields[i] > 1 && count_names(f, head, i) == most) {
            possible |= UINT32_C(1) << i;
        }
    }
    return possible;
}

/* The separator with which the rows have as many fields as the header. Rows that fit with none of
 * those that are left say nothing.
 * @param from      the number of the first row
 * @param possible  a bit for each separator
 * @return whether no further row could change it */
static bool find_separator(const struct finder *f, const struct csv_line *head, uint32_t from,
                           uint32_t possible, struct csv_format *form)
{
    bool has_fit = false;
    for (uint32_t i = from; i < f->lines.count && count_set(possible) > 1; i++) {
        uint32_t fitting = 0;
        for (uint32_t s = 0; s < f->lines.separator_count; s++) {
            bool is_one =
                (possible >> s & 1) != 0 && csv_lines_fit_with(head, &f->lines.items[i], s);
            fitting |= is_one ? UINT32_C(1) << s : 0;
        }
        has_fit = has_fit || fitting != 0;
        possible = fitting != 0 ? fitting : possible;
    }
    uint32_t first = possible == 0 ? 0 : (uint32_t)__builtin_ctz(possible);
    uint32_t others = possible & ~(UINT32_C(1) << first);
    form->separator = f->lines.separators[first];
    form->rival = has_fit && others != 0 ? f->lines.separators[__builtin_ctz(others)] : '\0';
    return others == 0 || f->lines.is_full;
}

/* --- the format --- */

/* "id, name, price": then blanks belong to the separator. */
static bool is_padded(const struct csv_format *form)
{
    struct csv_dialect d = {.separator = form->separator};
    struct csv_field field;
    struct slice left = form->head;
    bool all = !is_blank(form->separator) && csv_next(&left, &d, &field) && left.data != NULL;
    while (all && left.data != NULL) {
        all = left.size > 0 && left.data[0] == ' ';
        d.is_padded = true;
        all = all && csv_next(&left, &d, &field);
    }
    return all;
}

static void set_header(struct finder *f, uint32_t head, struct csv_format *form)
{
    const struct csv_line *l = &f->lines.items[head];
    form->head = l->text;
    form->rows_at = l->end;
    form->has_rows = head + 1 < f->lines.count || (f->lines.is_full && l->end < f->lines.text.size);
}

/* The script names the columns, so each line has as many fields. */
static bool find_with_columns(struct finder *f, struct csv_format *form)
{
    uint32_t count = f->hints->column_count;
    struct csv_line like = {.fields = {count, count, count, count}};
    uint32_t all = count == 1 ? 1 : (UINT32_C(1) << f->lines.separator_count) - 1;
    bool names_itself = count_most_names(f, &f->lines.items[0]) == count;
    bool has_header = f->hints->has_header || names_itself;
    form->has_rows = true;
    if (has_header) {
        set_header(f, 0, form);
    }
    return find_separator(f, &like, has_header, all, form) && f->lines.items[0].is_whole;
}

static bool find_format(struct finder *f, struct csv_format *form)
{
    bool is_certain = false;
    if (f->lines.count == 0) {
        form->separator = f->lines.separators[0];
        return false;
    }
    if (f->hints->column_count > 0) {
        return find_with_columns(f, form);
    }
    uint32_t head = find_header(f, &is_certain);
    set_header(f, head, form);
    const struct csv_line *l = &f->lines.items[head];
    is_certain = find_separator(f, l, head + 1, find_possible(f, l), form) && is_certain;
    form->is_padded = is_padded(form);
    return is_certain;
}

/* "sep=;", which tells Excel the separator. */
static size_t take_separator_line(struct finder *f)
{
    struct csv_line l = csv_line_read(&f->lines, 0);
    struct slice s = l.text;
    if (s.size >= 2 && s.data[0] == '"' && s.data[s.size - 1] == '"') {
        s = (struct slice){s.data + 1, s.size - 2};
    }
    if (s.size != 5 || strncasecmp(s.data, "sep=", 4) != 0) {
        return 0;
    }
    if (f->hints->separator == '\0') {
        f->lines.separators[0] = s.data[4];
        f->lines.separator_count = 1;
    }
    return l.end;
}

/* The header of a W3C log is among its first lines, which begin with #.
 * @return where the lines after them begin */
static size_t pass_directives(const struct finder *f, size_t at, struct csv_format *form)
{
    struct csv_line l = csv_line_read(&f->lines, at);
    while (w3c_is_directive(l.text)) {
        struct slice names;
        at = l.end;
        if (form->head.data == NULL && w3c_has_fields(l.text, &names)) {
            *form = (struct csv_format){.is_w3c = true, .head = names, .rows_at = at};
            form->separator = w3c_separator(names, names);
            form->has_rows = l.is_whole;
        }
        l = csv_line_read(&f->lines, at);
    }
    return at;
}

static void init_lines(struct csv_lines *l, struct slice text, const struct csv_hints *hints)
{
    *l = (struct csv_lines){
        .text = text,
        .escape = hints->escape,
        .is_multiline = hints->is_multiline,
        .separators = SEPARATORS,
        .separator_count = CSV_SEPARATORS_MAX,
    };
    if (hints->separator != '\0') {
        l->separators[0] = hints->separator;
        l->separator_count = 1;
    }
}

bool csv_format_find(struct slice text, const struct csv_hints *hints, struct csv_format *form)
{
    struct finder f = {.hints = hints};
    init_lines(&f.lines, text, hints);
    *form = (struct csv_format){0};
    size_t at = pass_directives(&f, take_separator_line(&f), form);
    if (form->is_w3c && hints->column_count == 0) {
        return form->has_rows;
    }
    *form = (struct csv_format){.rows_at = at};
    csv_lines_read(&f.lines, at, false);
    bool is_certain = find_format(&f, form);
    if (!is_certain) {
        csv_lines_read(&f.lines, at, true);
        (void)find_format(&f, form);
    }
    return is_certain;
}

uint32_t csv_format_row(const struct csv_dialect *dialect, bool is_multiline, struct slice text,
                        size_t *at, struct csv_field *fields, uint32_t fields_max)
{
    struct csv_hints hints = {
        .separator = dialect->separator, .escape = dialect->escape, .is_multiline = is_multiline};
    struct csv_lines lines;
    init_lines(&lines, text, &hints);
    while (*at < text.size) {
        const char *reason = NULL;
        struct csv_line l = csv_line_read(&lines, *at);
        *at = l.end;
        bool is_row = l.is_whole && !csv_line_is_empty(&lines, &l);
        uint32_t count = is_row ? csv_split(l.text, dialect, fields, fields_max, &reason) : 0;
        if (count > 0) {
            return count;
        }
    }
    return 0;
}
