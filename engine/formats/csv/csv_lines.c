#include "formats/csv/csv_lines.h"

#include <string.h>

struct scan {
    bool has_content[CSV_SEPARATORS_MAX]; /* by separator: the current field is not empty */
    bool is_quoted;
    bool begins_field;
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

static void end_field(struct csv_line *line, struct scan *s, uint32_t separator)
{
    line->fields[separator]++;
    line->filled[separator] += s->has_content[separator];
    s->has_content[separator] = false;
}

/* @return where the byte ends, or the separator that begins with it */
static size_t take_byte(const struct csv_lines *l, struct csv_line *line, struct scan *s, size_t at)
{
    const char *c = l->text.data + at;
    size_t separator_size = 0;
    for (uint32_t i = 0; i < l->separator_count; i++) {
        size_t size = csv_separator_at(c, l->text.data + l->text.size, l->separators[i]);
        if (size > 0) {
            end_field(line, s, i);
            separator_size = size;
        } else if (!is_blank(*c)) {
            s->has_content[i] = true;
        }
    }
    s->is_quoted = *c == '"' && s->begins_field;
    s->begins_field = separator_size > 0 || (s->begins_field && is_blank(*c));
    return at + (separator_size > 0 ? separator_size : 1);
}

/* @return the offset after the byte. An escape sequence or a doubled quote counts as one byte */
static size_t take(const struct csv_lines *l, struct csv_line *line, struct scan *s, size_t at)
{
    char c = l->text.data[at];
    char next = at + 1 < l->text.size ? l->text.data[at + 1] : '\n';
    if (l->escape != '\0' && c == l->escape && next != '\n') {
        memset(s->has_content, true, sizeof s->has_content);
        s->begins_field = false;
        return at + 2;
    }
    if (!s->is_quoted) {
        return take_byte(l, line, s, at);
    }
    if (c == '"') {
        s->is_quoted = next == '"';
        return at + 1 + s->is_quoted;
    }
    return at + 1;
}

struct csv_line csv_line_read(const struct csv_lines *l, size_t from)
{
    struct csv_line line = {0};
    struct scan s = {.begins_field = true};
    size_t at = from;
    while (at < l->text.size && (l->text.data[at] != '\n' || (s.is_quoted && l->is_multiline))) {
        at = take(l, &line, &s, at);
    }
    for (uint32_t i = 0; i < l->separator_count; i++) {
        end_field(&line, &s, i);
    }
    size_t size = at - from;
    size -= size > 0 && l->text.data[at - 1] == '\r';
    line.text = (struct slice){l->text.data + from, size};
    line.is_whole = at < l->text.size;
    line.end = at + line.is_whole;
    return line;
}

bool csv_line_is_empty(const struct csv_lines *l, const struct csv_line *line)
{
    bool is_empty = l->comment != NULL && slice_starts_with(line->text, l->comment);
    for (uint32_t i = 0; i < l->separator_count; i++) {
        is_empty = is_empty || line->filled[i] == 0;
    }
    return is_empty;
}

bool csv_lines_fit_with(const struct csv_line *a, const struct csv_line *b, uint32_t separator)
{
    return a->fields[separator] > 1 && a->fields[separator] == b->fields[separator];
}

bool csv_lines_fit(const struct csv_lines *l, const struct csv_line *a, const struct csv_line *b)
{
    bool is_one = false;
    for (uint32_t i = 0; i < l->separator_count; i++) {
        is_one = is_one || csv_lines_fit_with(a, b, i);
    }
    return is_one;
}

uint32_t csv_line_count_numbers(struct slice line, const struct csv_dialect *dialect)
{
    struct csv_field field;
    uint32_t count = 0;
    while (line.data != NULL && csv_next(&line, dialect, &field)) {
        count += field.text.size > 0 && field.text.data[0] != '\0' &&
                 strchr("0123456789+-.", field.text.data[0]) != NULL;
    }
    return count;
}

uint32_t csv_line_count_names(struct slice line, const struct csv_dialect *dialect,
                              const struct column_names *names)
{
    struct csv_field field;
    uint32_t count = 0;
    while (line.data != NULL && csv_next(&line, dialect, &field)) {
        count += column_names_index(names, field.text) >= 0;
    }
    return count;
}

struct csv_dialect csv_lines_dialect(const struct csv_lines *l, uint32_t separator)
{
    csv_separator s = l->separators[separator];
    return (struct csv_dialect){
        .separator = s, .escape = l->escape, .is_padded = s != ' ' && s != '\t'};
}

uint32_t csv_lines_count_names(const struct csv_lines *l, struct slice line,
                               const struct column_names *names)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < l->separator_count; i++) {
        struct csv_dialect d = csv_lines_dialect(l, i);
        uint32_t count = csv_line_count_names(line, &d, names);
        most = count > most ? count : most;
    }
    return most;
}

/* "# exported by ...", and not "#id": that is the name of a column. */
static bool is_comment(const struct csv_line *line)
{
    if (line->text.size == 0 || line->text.data[0] != '#') {
        return false;
    }
    char next = line->text.size > 1 ? line->text.data[1] : ' ';
    return is_blank(next) || next == '#' || next == '-' || next == '=' || next == '!';
}

/* A comment that has the fields of the line after it is a header: "# id,name". */
static void drop_comment(struct csv_lines *l, const struct csv_line *next)
{
    const struct csv_line *last = l->count == 0 ? NULL : &l->items[l->count - 1];
    if (last != NULL && is_comment(last) && !csv_lines_fit(l, last, next)) {
        l->count--;
    }
}

struct csv_line csv_lines_next(const struct csv_lines *l, size_t from)
{
    struct csv_line line = csv_line_read(l, from);
    while (line.is_whole && csv_line_is_empty(l, &line)) {
        line = csv_line_read(l, line.end);
    }
    return line;
}

void csv_lines_read(struct csv_lines *l, size_t from, bool is_final)
{
    bool has_gap = false;
    l->count = 0;
    while (from < l->text.size && l->count < CSV_LINES_MAX) {
        struct csv_line line = csv_line_read(l, from);
        from = line.end;
        if (!line.is_whole && !is_final) {
            break;
        }
        if (csv_line_is_empty(l, &line)) {
            has_gap = true;
            continue;
        }
        drop_comment(l, &line);
        line.has_gap = has_gap;
        has_gap = false;
        l->items[l->count++] = line;
    }
    l->is_full = l->count == CSV_LINES_MAX;
    l->count -= l->count > 0 && !is_final && is_comment(&l->items[l->count - 1]);
}
