#include "formats/csv/csv_comments.h"

bool csv_comments_is_annotation(struct slice line)
{
    static const char *const starts[] = {"#group,false,", "#datatype,string,", "#default,_result,",
                                         "#default,,",    "#datatype ",        "#constant ",
                                         "#timezone ",    "#concat "};
    bool is_one = false;
    for (size_t i = 0; i < sizeof starts / sizeof *starts && !is_one; i++) {
        is_one = slice_starts_with(line, starts[i]);
    }
    return is_one;
}

/* The lines that begin with #, and the two after them. */
struct top {
    struct csv_line first, last, below, row;
    uint32_t count;
    size_t named_at; /* of the first of them with the most known names */
    uint32_t names;  /* that it has */
};

static size_t start_of(const struct csv_lines *l, const struct csv_line *line)
{
    return (size_t)(line->text.data - l->text.data);
}

static struct top read_top(const struct csv_lines *l, size_t from, const struct column_names *known)
{
    struct top t = {.first = csv_lines_next(l, from)};
    for (t.below = t.first; slice_starts_with(t.below.text, "#");
         t.below = csv_lines_next(l, t.below.end)) {
        uint32_t names = csv_lines_count_names(l, t.below.text, known);
        t.named_at = names > t.names ? start_of(l, &t.below) : t.named_at;
        t.names = names > t.names ? names : t.names;
        t.last = t.below;
        t.count++;
    }
    t.row = csv_lines_next(l, t.below.end);
    return t;
}

/* Whether a line has no numbers, and stands above a row of its form that has some. */
static bool names_numbers(const struct csv_lines *l, const struct csv_line *line,
                          const struct csv_line *row)
{
    for (uint32_t s = 0; s < l->separator_count; s++) {
        struct csv_dialect d = csv_lines_dialect(l, s);
        if (csv_lines_fit_with(line, row, s) && csv_line_count_numbers(line->text, &d) == 0 &&
            csv_line_count_numbers(row->text, &d) > 0) {
            return true;
        }
    }
    return false;
}

static bool has_numbers(const struct csv_lines *l, const struct csv_line *line)
{
    uint32_t count = 0;
    for (uint32_t s = 0; s < l->separator_count; s++) {
        struct csv_dialect d = csv_lines_dialect(l, s);
        count += csv_line_count_numbers(line->text, &d);
    }
    return count > 0;
}

/* Without known names, the form of the lines decides. */
static size_t choose_by_form(const struct csv_lines *l, const struct top *t,
                             struct csv_comments *found)
{
    bool is_head_below = names_numbers(l, &t->below, &t->row);
    bool fits_first = csv_lines_fit(l, &t->first, &t->below);
    bool fits_last = csv_lines_fit(l, &t->last, &t->below);
    if (slice_starts_with(t->below.text, CSV_INFLUX_HEAD) ||
        (!fits_first && !fits_last && csv_lines_fit(l, &t->below, &t->row)) ||
        (is_head_below && (t->count > 1 || has_numbers(l, &t->first)))) {
        bool may_be_head = fits_first && !slice_starts_with(t->below.text, CSV_INFLUX_HEAD);
        found->first = may_be_head ? t->first.text : found->first;
        return start_of(l, &t->below);
    }
    found->next = is_head_below ? t->below.text : found->next;
    return start_of(l, fits_last && !fits_first ? &t->last : &t->first);
}

struct csv_comments csv_comments_find(const struct csv_lines *l, size_t from,
                                      const struct column_names *names)
{
    struct csv_line line = csv_lines_next(l, from);
    while (csv_comments_is_annotation(line.text)) {
        from = line.end;
        line = csv_lines_next(l, from);
    }
    struct csv_comments found = {.end = from, .is_certain = true};
    if (!slice_starts_with(line.text, "#")) {
        return found;
    }
    struct top t = read_top(l, from, names);
    uint32_t names_below = csv_lines_count_names(l, t.below.text, names);
    found.is_certain = t.row.is_whole;
    if (names_below > 0 && names_below >= t.names) {
        bool is_value = names_below == t.names && csv_lines_fit(l, &t.first, &t.below) &&
                        !names_numbers(l, &t.below, &t.row);
        found.end = is_value ? from : start_of(l, &t.below);
    } else if (t.names > 0) {
        found.end = t.named_at;
    } else {
        found.end = choose_by_form(l, &t, &found);
    }
    return found;
}
