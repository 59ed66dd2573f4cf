#include "pipeline/format/column_names.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/min_max.h"
#include "base/unicode.h"
#include "pipeline/data/wide_blank.h"

#define GUESSED_BYTES_MAX 64
#define SHOWN_MAX         12 /* names in a list */
#define SHOWN_BYTES_MAX   40 /* of a name */

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

static char to_lower(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c + 'a' - 'A') : c;
}

static struct slice strip_name(struct slice s)
{
    for (size_t size = 1; size > 0 && s.size > 0;) {
        bool is_wide = wide_blank_begins(s.data, s.data + s.size);
        size = is_wide ? WIDE_BLANK_BYTES : is_blank(s.data[0]) || s.data[0] == '#';
        s = slice_after(s, size);
    }
    for (size_t size = 1; size > 0 && s.size > 0; s.size -= size) {
        bool is_wide = wide_blank_ends(s.data, s.data + s.size);
        size = is_wide ? WIDE_BLANK_BYTES : is_blank(s.data[s.size - 1]);
    }
    return s;
}

bool column_names_are_alike(struct slice a, struct slice b)
{
    a = strip_name(a);
    b = strip_name(b);
    bool is_same = a.size == b.size;
    for (size_t i = 0; i < a.size && is_same; i++) {
        is_same = to_lower(a.data[i]) == to_lower(b.data[i]);
    }
    return is_same;
}

int32_t column_names_index(const struct column_names *names, struct slice name)
{
    for (uint32_t i = 0; i < names->count; i++) {
        if (column_names_are_alike(names->items[i], name)) {
            return (int32_t)i;
        }
    }
    return -1;
}

int32_t column_names_find(const struct field *fields, uint32_t count, struct slice name)
{
    int32_t found = field_find(fields, count, name);
    for (uint32_t i = 0; i < count && found < 0; i++) {
        if (!fields[i].is_hidden && column_names_are_alike(fields[i].name, name)) {
            found = (int32_t)i;
        }
    }
    return found;
}

/* Counts the letters that differ, are missing, are extra, or are swapped with a neighbour. */
static size_t distance(struct slice a, struct slice b)
{
    size_t rows[3][GUESSED_BYTES_MAX + 1]; /* rows i - 2, i - 1 and i */
    for (size_t j = 0; j <= b.size; j++) {
        rows[1][j] = j;
    }
    for (size_t i = 1; i <= a.size; i++) {
        rows[2][0] = i;
        for (size_t j = 1; j <= b.size; j++) {
            char x = to_lower(a.data[i - 1]);
            char y = to_lower(b.data[j - 1]);
            size_t best =
                min_u64(rows[1][j - 1] + (x != y), min_u64(rows[1][j], rows[2][j - 1]) + 1);
            bool is_swapped =
                i > 1 && j > 1 && x == to_lower(b.data[j - 2]) && y == to_lower(a.data[i - 2]);
            rows[2][j] = is_swapped ? min_u64(best, rows[0][j - 2] + 1) : best;
        }
        memcpy(rows[0], rows[1], sizeof *rows);
        memcpy(rows[1], rows[2], sizeof *rows);
    }
    return rows[1][b.size];
}

int32_t column_names_guess(const struct field *fields, uint32_t count, struct slice name)
{
    int32_t found = -1;
    size_t fewest = 3;
    for (uint32_t i = 0; i < count && name.size <= GUESSED_BYTES_MAX; i++) {
        struct slice other = strip_name(fields[i].name);
        bool is_near = other.size <= GUESSED_BYTES_MAX && other.size + 2 >= name.size &&
                       name.size + 2 >= other.size;
        size_t wrong = is_near ? distance(name, other) : fewest;
        if (wrong < fewest && wrong * 3 <= other.size) {
            fewest = wrong;
            found = (int32_t)i;
        }
    }
    return found;
}

/* --- the message for missing columns --- */

struct text {
    char *at;
    size_t left;
};

static void put(struct text *t, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void put(struct text *t, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int size = vsnprintf(t->at, t->left, format, args);
    va_end(args);
    size_t used = size < 0 || (size_t)size >= t->left ? t->left - 1 : (size_t)size;
    t->at += used;
    t->left -= used;
}

static void put_name(struct text *t, struct slice name, const char *before)
{
    bool is_long = name.size > SHOWN_BYTES_MAX;
    size_t size = is_long ? SHOWN_BYTES_MAX : name.size;
    while (is_long && size > SHOWN_BYTES_MAX - 3 && utf8_continues(name.data[size])) {
        size--; /* to where a character begins; the name may not be UTF-8 */
    }
    put(t, "%s\"%.*s%s\"", before, (int)size, name.data, is_long ? "..." : "");
}

/* @param meant  the column that was probably meant, or -1 */
static void put_columns(struct text *t, const struct field *fields, uint32_t count, int32_t meant)
{
    if (meant >= 0) {
        put_name(t, fields[meant].name, "; did you mean ");
    }
    put(t, meant >= 0 ? "? The columns are " : "; the columns are ");
    for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
        put_name(t, fields[i].name, i == 0 ? "" : ", ");
    }
    if (count > SHOWN_MAX) {
        put(t, " and %u others", count - SHOWN_MAX);
    }
}

size_t column_names_explain(const struct field *fields, uint32_t count,
                            const struct column_names *missing, char *into, size_t size)
{
    struct text t = {into, size};
    int32_t meant = -1;
    put(&t, "there is no column ");
    for (uint32_t i = 0; i < missing->count && i < SHOWN_MAX; i++) {
        put_name(&t, missing->items[i], i == 0 ? "" : i + 1 == missing->count ? " or " : ", ");
        meant = meant >= 0 ? meant : column_names_guess(fields, count, missing->items[i]);
    }
    size_t topic = (size_t)(t.at - into);
    put_columns(&t, fields, count, meant);
    return topic;
}
