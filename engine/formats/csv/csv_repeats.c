#include "formats/csv/csv_repeats.h"

#include <string.h>

#include "formats/csv/csv_comments.h"

void csv_repeats_deinit(struct csv_repeats *r)
{
    arena_deinit(&r->arena);
}

static uint8_t other_case(uint8_t c)
{
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z' ? c ^ 0x20 : c;
}

static void allow(struct csv_repeats *r, struct slice text)
{
    const uint8_t *bytes = (const uint8_t *)text.data;
    size_t at = text.size > 1 && bytes[0] == '"';
    uint32_t seconds = at + 1 < text.size ? 1U << (bytes[at + 1] % 32) : UINT32_MAX;
    r->may_begin[bytes[at]] |= seconds;
    r->may_begin[other_case(bytes[at])] |= seconds;
    r->may_end[bytes[text.size - 1]] = r->may_end[other_case(bytes[text.size - 1])] = true;
}

static struct slice keep(struct csv_repeats *r, struct slice text)
{
    if (text.size > 0) {
        allow(r, text);
    }
    return arena_slice(&r->arena, text);
}

static void keep_titles(struct csv_repeats *r, struct slice above)
{
    const char *end = above.data + above.size;
    const char *at = above.data;
    for (const char *stop; at < end && r->title_count < CSV_LINES_MAX &&
                           (stop = memchr(at, '\n', (size_t)(end - at))) != NULL;
         at = stop + 1) {
        struct slice line = {at, (size_t)(stop - at) - (stop > at && stop[-1] == '\r')};
        if (line.size > 0) {
            r->titles[r->title_count++] = keep(r, line);
            r->has_annotations = r->has_annotations || csv_comments_is_annotation(line);
            r->size_min = line.size < r->size_min ? line.size : r->size_min;
        }
    }
}

void csv_repeats_set(struct csv_repeats *r, struct slice above, struct slice head,
                     const struct csv_dialect *dialect, struct csv_field *values)
{
    const char *reason = NULL;
    arena_reset(&r->arena);
    *r = (struct csv_repeats){.arena = r->arena, .dialect = *dialect};
    r->dialect.null = (struct slice){NULL, 0};
    r->dialect.is_padded = dialect->separator != ' ' && dialect->separator != '\t';
    uint32_t count =
        head.size == 0 ? 0 : csv_split(head, &r->dialect, values, LIMIT_COLUMNS_MAX, &reason);
    if (count == 0 || count > LIMIT_COLUMNS_MAX) {
        return;
    }
    r->names = arena_alloc(&r->arena, count * sizeof *r->names);
    for (; r->name_count < count; r->name_count++) {
        r->names[r->name_count] = keep(r, values[r->name_count].text);
        r->size_min += r->names[r->name_count].size;
    }
    (void)keep(r, head);
    r->may_begin['"'] = r->may_begin[' '] = UINT32_MAX;
    r->may_end['"'] = r->may_end[' '] = true;
    keep_titles(r, above);
}

/* Rows of data fail at their first field, without being split. */
static bool has_only_names(const struct csv_repeats *r, struct slice row)
{
    const struct column_names names = {r->names, r->name_count};
    struct csv_field field;
    bool has_only = true;
    for (uint32_t i = 0; has_only && row.data != NULL; i++) {
        has_only = i < r->name_count && csv_next(&row, &r->dialect, &field) &&
                   (column_names_are_alike(field.text, r->names[i]) ||
                    column_names_index(&names, field.text) >= 0);
    }
    return has_only;
}

static bool has_name(const struct csv_field *values, uint32_t count, struct slice name)
{
    uint32_t i = 0;
    while (i < count && !column_names_are_alike(values[i].text, name)) {
        i++;
    }
    return i < count;
}

enum csv_repeat csv_repeats_find(const struct csv_repeats *r, struct slice row,
                                 struct csv_field *values)
{
    const char *reason = NULL;
    for (uint32_t i = 0; i < r->title_count; i++) {
        if (slice_equal(row, r->titles[i])) {
            return CSV_REPEAT;
        }
    }
    if (!has_only_names(r, row) ||
        csv_split(row, &r->dialect, values, r->name_count, &reason) != r->name_count) {
        return CSV_NO_REPEAT;
    }
    enum csv_repeat found = CSV_REPEAT;
    for (uint32_t i = 0; i < r->name_count && found != CSV_NO_REPEAT; i++) {
        if (!column_names_are_alike(values[i].text, r->names[i])) {
            found = has_name(values, r->name_count, r->names[i]) ? CSV_REPEAT_MOVED : CSV_NO_REPEAT;
        }
    }
    return found;
}

static struct slice first_field(const struct csv_repeats *r, struct slice line)
{
    struct csv_field field;
    return csv_next(&line, &r->dialect, &field) ? field.text : line;
}

bool csv_repeats_has_comment(const struct csv_repeats *r, struct slice row)
{
    for (uint32_t i = 0; i < r->title_count; i++) {
        struct slice first = first_field(r, r->titles[i]);
        if (first.size < r->titles[i].size && slice_equal(first, first_field(r, row))) {
            return true;
        }
    }
    return false;
}
