#include "formats/csv/csv_format.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "formats/csv/csv_blanks.h"
#include "formats/csv/csv_comments.h"
#include "formats/csv/csv_lines.h"
#include "pipeline/format/w3c.h"

/* The order matters: if several separators are possible and no row decides, the first wins. */
static const csv_separator usual[] = {',', ';', '\t', '|'};
/* These separators are also punctuation in Chinese and Japanese text, so they are tried second. */
static const csv_separator wide[] = {CSV_WIDE_COMMA, CSV_WIDE_SEMICOLON, CSV_WIDE_BAR};

#define COUNT_OF(list) ((uint32_t)(sizeof(list) / sizeof *(list)))

struct finder {
    const struct csv_hints *hints;
    struct csv_lines lines;
    uint32_t head; /* the number of the line that names the columns, or of the first row */
};

static bool is_blank(csv_separator c)
{
    return c == ' ' || c == '\t';
}

static struct csv_dialect dialect_of(const struct finder *f, uint32_t separator)
{
    return csv_lines_dialect(&f->lines, separator);
}

/* --- names that are known --- */

/* How many of a line's fields have names that are known. */
static uint32_t count_names(const struct finder *f, const struct csv_line *l, uint32_t separator)
{
    struct csv_dialect d = dialect_of(f, separator);
    return csv_line_count_names(l->text, &d, &f->hints->names);
}

static uint32_t count_most_names(const struct finder *f, const struct csv_line *l)
{
    return csv_lines_count_names(&f->lines, l->text, &f->hints->names);
}

/* --- the header --- */

/*
 * Find a title such as "Orders of May,,": one text beside empty fields.
 * @return the separator's number, or -1
 */
static int find_lone_text(const struct finder *f, const struct csv_line *l)
{
    for (uint32_t i = 0; i < f->lines.separator_count; i++) {
        if (l->fields[i] > 1 && l->filled[i] == 1) {
            return (int)i;
        }
    }
    return -1;
}

/*
 * Find the line that has known names. A value can equal a name by chance, so a line below a line of
 * the same form must have two names.
 * @return the line's number; f->lines.count if there is no such line
 */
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

static uint32_t count_numbers(const struct finder *f, const struct csv_line *l, uint32_t separator)
{
    struct csv_dialect d = dialect_of(f, separator);
    return csv_line_count_numbers(l->text, &d);
}

/* Find the first line after titles beside empty fields, as spreadsheets write them. */
static uint32_t find_after_lone_texts(const struct finder *f, uint32_t separator)
{
    const struct csv_line *first = &f->lines.items[0];
    for (uint32_t i = 1; i < f->lines.count; i++) {
        const struct csv_line *l = &f->lines.items[i];
        if (l->filled[separator] > 1) {
            bool is_header = first->fields[separator] > 2 || count_numbers(f, l, separator) == 0;
            return is_header && csv_lines_fit_with(first, l, separator) ? i : 0;
        }
    }
    return 0;
}

#define COMPARED_MAX 8 /* fields of a line */

/* Whether two lines have a value in common, and are not the same line twice. */
static bool share_value(const struct finder *f, const struct csv_line *a, const struct csv_line *b,
                        uint32_t separator)
{
    struct csv_dialect d = dialect_of(f, separator);
    struct csv_field of_a[COMPARED_MAX];
    struct csv_field of_b[COMPARED_MAX];
    const char *reason = NULL;
    uint32_t a_count = csv_split(a->text, &d, of_a, COMPARED_MAX, &reason);
    uint32_t b_count = csv_split(b->text, &d, of_b, COMPARED_MAX, &reason);
    bool is_shared = false;
    for (uint32_t i = 0; i < a_count && i < COMPARED_MAX; i++) {
        for (uint32_t k = 0; k < b_count && k < COMPARED_MAX; k++) {
            is_shared =
                is_shared || (of_a[i].text.size > 0 && slice_equal(of_a[i].text, of_b[k].text));
        }
    }
    return is_shared && !slice_equal(a->text, b->text);
}

/*
 * Whether a line looks like a row of the only column rather than a header: it has only numbers, or
 * shares values with the later lines, or most later lines have another number of fields.
 */
static bool is_value(const struct finder *f, uint32_t line, uint32_t separator)
{
    const struct csv_line *l = &f->lines.items[line];
    bool is_shared = false;
    uint32_t others = 0;
    for (uint32_t i = line + 1; i < f->lines.count; i++) {
        is_shared = is_shared || share_value(f, l, &f->lines.items[i], separator);
        others += !csv_lines_fit_with(l, &f->lines.items[i], separator);
    }
    return is_shared || 2 * others > f->lines.count - line - 1 ||
           count_numbers(f, l, separator) == l->fields[separator];
}

/*
 * Choose the header when lines of one field precede `line`. These lines are either titles, or the
 * name and first rows of the only column.
 * @param title  out: the first line, if nothing shows whether it is a title or a name
 * @return the number of the header line
 */
static uint32_t choose_head(const struct finder *f, uint32_t line, uint32_t separator,
                            struct slice *title)
{
    const struct csv_line *l = &f->lines.items[line];
    struct slice first = f->lines.items[0].text;
    bool names_numbers = count_numbers(f, l, separator) < count_numbers(f, l + 1, separator) &&
                         (count_numbers(f, l, separator) == 0 || l->fields[separator] > 2);
    if (names_numbers || (l->has_gap && memchr(first.data, ' ', first.size) != NULL)) {
        return line;
    }
    if (is_value(f, line, separator)) {
        return 0;
    }
    *title = first;
    return line;
}

/*
 * Whether a table begins at a line that has a row below it: all rows except perhaps the last fit,
 * and the rows have numbers that the line lacks, or commas, which the values of one column would
 * have in quotes.
 */
static bool begins_table(const struct finder *f, uint32_t line, uint32_t separator)
{
    const struct csv_line *l = &f->lines.items[line];
    uint32_t end = line + 1;
    while (end < f->lines.count && csv_lines_fit_with(l, &f->lines.items[end], separator)) {
        end++;
    }
    bool names_numbers =
        count_numbers(f, l, separator) == 0 && count_numbers(f, l + 1, separator) > 0;
    bool has_commas = f->lines.separators[separator] == ',' && end > line + 2;
    return end + 1 >= f->lines.count && (names_numbers || has_commas);
}

/*
 * Find the header in the first two lines with several fields, after lines that have only one field
 * with that separator. Two or more single-field lines are a table of one column, unless an empty
 * line or a plain table follows.
 */
static uint32_t find_after_titles(const struct finder *f, struct slice *title)
{
    for (uint32_t s = 0; s < f->lines.separator_count; s++) {
        uint32_t i = 0;
        while (i < f->lines.count && f->lines.items[i].fields[s] == 1) {
            i++;
        }
        bool is_after = i == 1 || (i > 1 && i + 1 < f->lines.count &&
                                   (f->lines.items[i].has_gap || begins_table(f, i, s)));
        if (is_after && i + 1 < f->lines.count &&
            csv_lines_fit_with(&f->lines.items[i], &f->lines.items[i + 1], s)) {
            return choose_head(f, i, s, title);
        }
    }
    return 0;
}

/* @param is_certain  out: no further line could change the result */
static uint32_t find_header(const struct finder *f, bool *is_certain, struct slice *title)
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
    return find_after_titles(f, title);
}

/* --- the separator --- */

static uint32_t count_set(uint32_t set)
{
    return (uint32_t)__builtin_popcount(set);
}

/* Returns a bit for each separator that gives several fields and the most known names. */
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

/*
 * Find the separator with which the rows have as many fields as the header. Rows that fit with no
 * remaining separator are ignored.
 * @param from      the number of the first row
 * @param possible  a bit for each separator
 * @return whether no further row could change the separator
 */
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
    form->rival = has_fit && others != 0 ? f->lines.separators[__builtin_ctz(others)] : 0;
    return others == 0 || f->lines.is_full;
}

/* --- the format --- */

/* Whether the header is like "id, name, price": then blanks belong to the separator. */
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

/* The script names the columns, so each line must have that many fields. */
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
    form->title = (struct slice){NULL, 0};
    if (f->lines.count == 0) {
        form->separator = f->lines.separators[0];
        return false;
    }
    if (f->hints->column_count > 0) {
        return find_with_columns(f, form);
    }
    uint32_t head = find_header(f, &is_certain, &form->title);
    f->head = head;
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
    if (s.size < 5 || strncasecmp(s.data, "sep=", 4) != 0 || s.data[4] == '\0' ||
        (s.size > 5 && text_character(s.data + 4, s.size - 4) != s.size - 4)) {
        return 0;
    }
    if (f->hints->separator == 0) {
        f->lines.separators[0] = csv_separator_of(slice_after(s, 4));
        f->lines.separator_count = 1;
    }
    return l.end;
}

/*
 * The header of a W3C log, and of a log of Zeek, is among its first lines, which begin with #.
 * @return where the lines after these directives begin
 */
static size_t pass_directives(const struct finder *f, size_t at, struct csv_format *form)
{
    struct csv_line l = csv_line_read(&f->lines, at);
    bool is_zeek = slice_is(l.text, ZEEK_BEGINNING) || slice_starts_with(l.text, ZEEK_FIELDS);
    while (w3c_is_directive(l.text) || (is_zeek && slice_starts_with(l.text, "#"))) {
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
        .comment = hints->comment,
        .separator_count = COUNT_OF(usual),
    };
    memcpy(l->separators, usual, sizeof usual);
    if (hints->separator != 0) {
        l->separators[0] = hints->separator;
        l->separator_count = 1;
    }
}

static bool find_from(struct finder *f, size_t at, struct csv_format *form)
{
    *form = (struct csv_format){.rows_at = at};
    csv_lines_read(&f->lines, at, false);
    bool is_certain = find_format(f, form);
    if (!is_certain) {
        csv_lines_read(&f->lines, at, true);
        (void)find_format(f, form);
    }
    return is_certain;
}

/* --- full-width separators --- */

static uint32_t count_fields(const struct finder *f, const struct csv_line *l)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < f->lines.separator_count; i++) {
        most = l->fields[i] > most ? l->fields[i] : most;
    }
    return most;
}

static bool has_one_of(struct slice text, const csv_separator *separators, uint32_t count)
{
    for (size_t at = 0; at < text.size; at++) {
        for (uint32_t i = 0; i < count; i++) {
            if (csv_separator_at(text.data + at, text.data + text.size, separators[i]) > 0) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the header found with the usual separators might have full-width separators instead. */
static bool may_be_wide(const struct finder *f)
{
    const struct csv_line *head = &f->lines.items[f->head];
    bool lacks_names = count_most_names(f, head) == 0;
    bool is_poor = f->hints->names.count > 0 || count_fields(f, head) == 1;
    return (lacks_names && is_poor && f->hints->column_count == 0) ||
           has_one_of((struct slice){f->lines.text.data, head->end}, wide, COUNT_OF(wide));
}

/*
 * Whether the full-width separators win. Known names decide. Without known names, the header must
 * have no usual separator, and must fit a row.
 * @param f, w  the results with the usual separators, and with the full-width separators
 */
static bool is_wide(const struct finder *f, const struct finder *w, const struct csv_format *form)
{
    const struct csv_line *usual_head = &f->lines.items[f->head];
    const struct csv_line *head = &w->lines.items[w->head];
    uint32_t usual_names = count_most_names(f, usual_head);
    uint32_t names = count_most_names(w, head);
    uint32_t count = f->hints->column_count;
    if (count > 0) {
        return count_fields(w, head) == count && count_fields(f, usual_head) != count;
    }
    if (names > 0 || usual_names > 0) {
        return names > usual_names && count_fields(w, head) > 1;
    }
    bool fits = w->head + 1 < w->lines.count && csv_lines_fit(&w->lines, head, head + 1);
    bool is_first = head->end <= usual_head->end || count_fields(f, usual_head) == 1;
    return fits && is_first && form->title.size == 0 &&
           !has_one_of(head->text, usual, COUNT_OF(usual));
}

/* @param form  in: found with the usual separators. @return whether no more text could change it */
static bool try_wide(const struct finder *f, size_t at, struct csv_format *form)
{
    struct finder w = {.hints = f->hints, .lines = f->lines};
    struct csv_format found;
    memcpy(w.lines.separators, wide, sizeof wide);
    w.lines.separator_count = COUNT_OF(wide);
    bool is_certain = find_from(&w, at, &found);
    if (w.lines.count > 0 && is_wide(f, &w, &found)) {
        *form = found;
    }
    return is_certain;
}

csv_separator csv_format_fitting(struct slice row, const struct csv_dialect *dialect,
                                 uint32_t count)
{
    struct csv_dialect d = *dialect;
    const char *reason = NULL;
    for (uint32_t i = 0; i < COUNT_OF(usual) + COUNT_OF(wide); i++) {
        d.separator = i < COUNT_OF(usual) ? usual[i] : wide[i - COUNT_OF(usual)];
        if (csv_split(row, &d, NULL, 0, &reason) == count) {
            return d.separator;
        }
    }
    d = (struct csv_dialect){.separator = ' ', .escape = d.escape, .has_runs = true};
    return csv_split(row, &d, NULL, 0, &reason) == count ? ' ' : 0;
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
    struct csv_comments comments = {.end = at, .is_certain = true};
    if (hints->column_count == 0) {
        comments = csv_comments_find(&f.lines, at, &hints->names);
    }
    bool is_certain = find_from(&f, comments.end, form) && comments.is_certain;
    if (f.lines.separator_count > 1 && f.lines.count > 0 && may_be_wide(&f)) {
        is_certain = try_wide(&f, comments.end, form) && is_certain;
    }
    form->above = comments.first;
    form->below = slice_starts_with(form->head, "#") ? comments.next : form->below;
    if (form->separator == ' ' || (hints->separator == 0 && f.lines.separator_count > 1)) {
        is_certain = csv_blanks_try(&f.lines, at, hints, form) && is_certain;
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
