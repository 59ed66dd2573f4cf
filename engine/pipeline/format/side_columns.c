#include "pipeline/format/side_columns.h"

#include "base/limits.h"
#include "pipeline/format/column_names.h"

#define SEARCHED_MAX 100000 /* rows of JSON: the search runs within a record's call */

static void add(struct side_columns *c, struct slice name, struct arena *arena)
{
    c->fields[c->count++] =
        (struct field){.name = {arena_copy(arena, name.data, name.size), name.size}};
}

struct side_columns side_columns_of(const struct decoder *decoder, const struct mill_slice *rows,
                                    uint32_t row_count, struct arena *arena)
{
    bool are_all = decoder->ops->columns != NULL;
    uint32_t count_max = LIMIT_FIELDS_MAX;
    const struct field *known = are_all ? decoder->ops->columns(decoder, &count_max) : NULL;
    struct side_columns c = {.fields = arena_alloc(arena, (count_max + 1) * sizeof *c.fields),
                             .are_all = are_all};
    for (uint32_t i = 0; are_all && i < count_max; i++) {
        add(&c, known[i].name, arena);
    }
    struct mill_cursor cursor;
    OWNED_BUFFER scratch = {.max = 2 * LIMIT_RECORD_BYTES_MAX};
    bool is_object =
        !are_all && row_count > 0 && mill_json_begin(&cursor, rows[0].ptr, rows[0].len);
    while (is_object && c.count < count_max && mill_json_next(&cursor, &scratch)) {
        if (cursor.key.ptr != NULL) {
            add(&c, (struct slice){cursor.key.ptr, cursor.key.len}, arena);
        }
    }
    return c;
}

static bool is_in_a_row(const struct mill_slice *rows, uint32_t row_count, struct slice name)
{
    struct mill_cursor cursor;
    OWNED_BUFFER scratch = {.max = 2 * LIMIT_RECORD_BYTES_MAX};
    bool is_found = row_count > SEARCHED_MAX;
    for (uint32_t i = 0; i < row_count && !is_found; i++) {
        is_found =
            mill_json_find(&cursor, rows[i].ptr, rows[i].len, name.data, name.size, &scratch);
    }
    return is_found;
}

size_t side_columns_explain(const struct side_columns *c, const struct mill_slice *rows,
                            uint32_t row_count, struct slice name, char *into, size_t size)
{
    if (field_find(c->fields, c->count, name) >= 0) {
        return 0;
    }
    bool is_mistake = c->are_all || (column_names_guess(c->fields, c->count, name) >= 0 &&
                                     !is_in_a_row(rows, row_count, name));
    struct column_names missing = {&name, 1};
    return is_mistake ? column_names_explain(c->fields, c->count, &missing, into, size) : 0;
}
