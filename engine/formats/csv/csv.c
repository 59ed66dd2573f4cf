#include "formats/csv/csv.h"

#include <string.h>

struct csv_separator_name csv_separator_name(csv_separator separator)
{
    struct csv_separator_name name = {""};
    for (size_t i = 0; i < sizeof separator; i++) {
        name.text[i] = (char)(separator >> 8 * i);
    }
    return separator == '\t' ? (struct csv_separator_name){"\\t"} : name;
}

static const char *find(const char *at, const char *end, char byte)
{
    const char *found = memchr(at, byte, (size_t)(end - at));
    return found == NULL ? end : found;
}

/* Fields are short: a loop finds their ends sooner than memchr. */
static const char *find_near(const char *at, const char *end, char byte)
{
    while (at < end && *at != byte) {
        at++;
    }
    return at;
}

/* @return how many bytes an escape at `at` makes ordinary; 0 if no escape is in effect there */
static size_t escaped_size(const char *at, const char *end, char escape, csv_separator separator)
{
    if (*at != escape || escape == '\0' || end - at < 2) {
        return 0;
    }
    char next = at[1];
    bool is_one = next == '"' || next == escape || next == '\n' || next == '\r';
    return is_one ? 1 : csv_separator_at(at + 1, end, separator);
}

/* Returns the quote that closes a field, or `end`. @param at  after the opening quote */
static const char *find_closing(const char *at, const char *end, bool *has_double)
{
    *has_double = false;
    for (;;) {
        at = find(at, end, '"');
        if (end - at < 2 || at[1] != '"') {
            return at;
        }
        *has_double = true;
        at += 2;
    }
}

/*
 * Finds the closing quote or the end of an unquoted field, in dialects with escapes or with
 * separators of several bytes.
 */
static const char *find_stop(const char *at, const char *end, const struct csv_dialect *d,
                             struct csv_field *field)
{
    csv_separator stop = field->is_quoted ? '"' : d->separator;
    for (; at < end; at++) {
        bool is_double = field->is_quoted && *at == '"' && end - at > 1 && at[1] == '"';
        size_t marked = is_double ? 1 : escaped_size(at, end, d->escape, d->separator);
        if (marked > 0) {
            field->has_marks = true;
            at += marked;
        } else if (csv_separator_at(at, end, stop) > 0) {
            break;
        }
    }
    return at;
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && (*at == ' ' || *at == '\t')) {
        at++;
    }
    return at;
}

static size_t trimmed_size(const char *text, size_t size)
{
    while (size > 0 && (text[size - 1] == ' ' || text[size - 1] == '\t')) {
        size--;
    }
    return size;
}

/* @return where the field ends; NULL if the field is invalid */
static const char *take_quoted(const char *at, const char *end, const struct csv_dialect *d,
                               struct csv_field *field, const char **reason)
{
    field->is_quoted = true;
    const char *closing = d->escape == '\0' ? find_closing(at + 1, end, &field->has_marks)
                                            : find_stop(at + 1, end, d, field);
    if (closing == end) {
        *reason = CSV_OPEN_QUOTE;
        return NULL;
    }
    const char *stop = d->is_padded ? skip_blanks(closing + 1, end) : closing + 1;
    if (stop != end && csv_separator_at(stop, end, d->separator) == 0) {
        *reason = CSV_BEHIND_THE_QUOTE;
        return NULL;
    }
    field->text = (struct slice){at + 1, (size_t)(closing - at - 1)};
    return stop;
}

/* Inlined, as are its callers: a call for each field would cost 3 % of reading a file. */
static inline __attribute__((always_inline)) const char *
take_plain(const char *at, const char *end, const struct csv_dialect *d, struct csv_field *field)
{
    const char *stop = d->escape == '\0' && d->separator <= 0xff
                           ? find_near(at, end, (char)d->separator)
                           : find_stop(at, end, d, field);
    size_t size = (size_t)(stop - at);
    size = d->is_padded ? trimmed_size(at, size) : size;
    bool is_null = d->null.data != NULL && size == d->null.size &&
                   (size == 0 || memcmp(at, d->null.data, size) == 0);
    field->text = is_null ? (struct slice){NULL, 0} : (struct slice){at, size};
    return stop;
}

/* @return where the field ends; NULL if the field is invalid */
static inline __attribute__((always_inline)) const char *take(const char *at, const char *end,
                                                              const struct csv_dialect *d,
                                                              struct csv_field *field,
                                                              const char **reason)
{
    at = d->is_padded ? skip_blanks(at, end) : at;
    *field = (struct csv_field){.escape = d->escape, .separator = d->separator};
    return at < end && *at == '"' ? take_quoted(at, end, d, field, reason)
                                  : take_plain(at, end, d, field);
}

/* Take the first field off a row whose separators are runs of blanks. @return as csv_next */
static bool take_word(struct slice *row, const struct csv_dialect *dialect, struct csv_field *field,
                      const char **reason)
{
    const char *end = row->data + row->size;
    const char *at = skip_blanks(row->data, end);
    struct csv_dialect d = *dialect;
    const char *stop = at;
    while (stop < end && *stop != ' ' && *stop != '\t') {
        stop++;
    }
    d.separator = stop < end && *stop == '\t' ? '\t' : ' ';
    d.is_padded = false;
    stop = take(at, end, &d, field, reason);
    if (stop == NULL) {
        return false;
    }
    stop = skip_blanks(stop, end);
    *row = stop == end ? (struct slice){NULL, 0} : (struct slice){stop, (size_t)(end - stop)};
    return true;
}

static __attribute__((noinline)) uint32_t split_words(struct slice row,
                                                      const struct csv_dialect *dialect,
                                                      struct csv_field *fields, uint32_t fields_max,
                                                      const char **reason)
{
    uint32_t count = 0;
    do {
        struct csv_field field;
        if (!take_word(&row, dialect, &field, reason)) {
            return 0;
        }
        if (count < fields_max) {
            fields[count] = field;
        }
        count++;
    } while (row.data != NULL);
    return count;
}

uint32_t csv_split(struct slice row, const struct csv_dialect *dialect, struct csv_field *fields,
                   uint32_t fields_max, const char **reason)
{
    if (dialect->has_runs) {
        return split_words(row, dialect, fields, fields_max, reason);
    }
    const char *at = row.data;
    const char *end = row.data + row.size;
    size_t step = csv_separator_size(dialect->separator);
    for (uint32_t count = 1;; count++) {
        struct csv_field field;
        const char *stop = take(at, end, dialect, &field, reason);
        if (stop == NULL) {
            return 0;
        }
        if (count <= fields_max) {
            fields[count - 1] = field;
        }
        if (stop == end) {
            return count;
        }
        at = stop + step;
    }
}

bool csv_next(struct slice *row, const struct csv_dialect *dialect, struct csv_field *field)
{
    const char *reason = NULL;
    if (dialect->has_runs) {
        return take_word(row, dialect, field, &reason);
    }
    const char *end = row->data + row->size;
    const char *stop = take(row->data, end, dialect, field, &reason);
    if (stop == NULL) {
        return false;
    }
    size_t step = csv_separator_size(dialect->separator);
    *row = stop == end ? (struct slice){NULL, 0}
                       : (struct slice){stop + step, (size_t)(end - stop) - step};
    return true;
}

size_t csv_unquote(const struct csv_field *field, char *into)
{
    const char *at = field->text.data;
    const char *end = at + field->text.size;
    size_t size = 0;
    if (!field->has_marks) {
        memcpy(into, at, field->text.size);
        return field->text.size;
    }
    for (; at < end; at++) {
        bool is_double = field->is_quoted && *at == '"'; /* inner quotes come in pairs */
        at += is_double || escaped_size(at, end, field->escape, field->separator) > 0;
        into[size++] = *at;
    }
    return size;
}

size_t csv_record_size(struct slice text, const struct csv_dialect *dialect, bool *ends)
{
    const char *at = text.data;
    const char *end = text.data + text.size;
    bool begins_field = true;
    for (; at < end && *at != '\n'; at++) {
        struct csv_field field = {.is_quoted = begins_field && *at == '"'};
        if (field.is_quoted) {
            at = dialect->escape == '\0' ? find_closing(at + 1, end, &field.has_marks)
                                         : find_stop(at + 1, end, dialect, &field);
        }
        if (at == end) {
            break;
        }
        size_t marked =
            field.is_quoted ? 0 : escaped_size(at, end, dialect->escape, dialect->separator);
        size_t between =
            field.is_quoted || marked > 0 ? 0 : csv_separator_at(at, end, dialect->separator);
        begins_field = between > 0 || (begins_field && dialect->is_padded && *at == ' ');
        at += between > 0 ? between - 1 : marked;
    }
    *ends = at < end;
    return (size_t)(at - text.data) + (at < end);
}

/* Scans one byte, escape or double quote inside a quoted field. @return its size */
static size_t scan_quoted(struct record_scan *s, const char *at, const char *end,
                          const struct csv_dialect *d)
{
    if (*at != '"') {
        return 1 + escaped_size(at, end, d->escape, d->separator);
    }
    bool is_end = end - at == 1 || at[1] == '\n' || at[1] == '\r' ||
                  (d->is_padded && at[1] == ' ') || csv_separator_at(at + 1, end, d->separator) > 0;
    s->is_quoted = !is_end && at[1] == '"';
    s->is_broken = !is_end && !s->is_quoted;
    return s->is_quoted ? 2 : 1;
}

size_t csv_scan_record(struct record_scan *s, struct slice piece, bool is_last)
{
    const struct csv_dialect *d = s->dialect;
    const char *end = piece.data + piece.size;
    size_t ahead = is_last ? 0 : CSV_SCAN_AHEAD;
    size_t used = 0;
    while (used + ahead < piece.size && !s->has_ended && !s->is_broken) {
        const char *at = piece.data + used;
        if (s->is_quoted) {
            used += scan_quoted(s, at, end, d);
            continue;
        }
        size_t between = csv_separator_at(at, end, d->separator);
        s->has_ended = *at == '\n';
        s->is_quoted = *at == '"' && !s->is_in_field;
        s->is_in_field = between == 0 && (s->is_in_field || !d->is_padded || *at != ' ');
        used += between > 0 ? between : 1 + escaped_size(at, end, d->escape, d->separator);
    }
    return used;
}
