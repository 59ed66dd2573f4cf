#include "pipeline/output/sql/row_batch.h"

#include "base/hash.h"
#include "base/text.h"
#include "pipeline/data/json/json_spelling.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/output/sql/number_times.h"

void row_batch_init(struct row_batch *s, struct columns *columns, bool is_keyed)
{
    *s = (struct row_batch){
        .columns = columns,
        .is_keyed = is_keyed,
        .keeps_values_whole = settings_text(columns->settings, "value") != NULL,
        .value_name = columns_value_name(columns, is_keyed),
        .cells = memory_zero(LIMIT_TABLE_COLUMNS_MAX, sizeof *s->cells),
        .key.max = ROW_TEXT_BYTES_MAX,
        .scratch.max = ROW_TEXT_BYTES_MAX,
    };
    for (uint32_t i = 0; i < columns->key_count; i++) {
        if (!column_is_of_window(columns->keys[i])) {
            s->key_columns[s->key_column_count++] = columns->keys[i];
        }
    }
    keyset_init(&s->keys, INT32_MAX, LIMIT_DATABASE_STEP_BYTES + ROW_TEXT_BYTES_MAX);
}

void row_batch_deinit(struct row_batch *s)
{
    memory_free(s->rows);
    memory_free(s->cells);
    memory_free(s->row_of_key);
    keyset_deinit(&s->keys);
    buffer_deinit(&s->key);
    buffer_deinit(&s->scratch);
    arena_deinit(&s->arena);
}

void row_batch_clear(struct row_batch *s)
{
    s->count = s->misfits = 0;
    keyset_clear(&s->keys);
    arena_reset(&s->arena);
}

bool row_batch_is_full(const struct row_batch *s)
{
    size_t bytes = s->arena.bytes + s->keys.arena.bytes + s->count * sizeof *s->rows;
    return bytes >= LIMIT_DATABASE_STEP_BYTES;
}

void row_batch_refuse(struct row_batch *s, struct row_batch_row *row, const char *reason,
                      bool is_misfit)
{
    if (row->refusal == NULL) {
        row->refusal = arena_text(&s->arena, reason);
        s->misfits += is_misfit;
    }
}

/* Refuses the row that is being added, and frees `reason`. */
static void refuse(struct row_batch *s, char *reason)
{
    row_batch_refuse(s, &s->rows[s->count], reason, true);
    memory_free(reason);
}

/* --- values into columns --- */

/* A whole number does not give an integer column: the next number may have a fraction. */
static enum column_type type_of(const struct mill_cell *value)
{
    if (row_fields_is_exact(value)) {
        return COLUMN_DECIMAL;
    }
    if (cell_has_bytes(value)) {
        return value->kind == MILL_STRING ? COLUMN_STRING : COLUMN_JSON;
    }
    return value->kind == MILL_BOOLEAN ? COLUMN_BOOLEAN : COLUMN_NUMBER;
}

static bool is_for_numbers(enum column_type type)
{
    return type == COLUMN_NUMBER || type == COLUMN_DECIMAL;
}

static enum column_type type_for_both(enum column_type so_far, enum column_type next)
{
    if (so_far == COLUMN_UNKNOWN || so_far == next) {
        return next;
    }
    return is_for_numbers(so_far) && is_for_numbers(next) ? COLUMN_DECIMAL : COLUMN_STRING;
}

static uint64_t hash_as_text(struct row_batch *s, const struct mill_cell *value)
{
    struct slice text = row_fields_text(value, &s->key); /* `scratch` has the field's name */
    return hash_bytes(text.data, text.size);
}

static bool is_checked(const struct row_batch *s, const struct column *column)
{
    const struct settings *now = s->columns->settings;
    return column_is_listed(column, settings_text(now, "checked_keys")) ||
           (column_is_listed(column, s->checked_then) &&
            !column_is_listed(column, settings_text(now, "fieldless_keys")));
}

static void settle_contest(struct row_batch *s, const struct column *column)
{
    if (!column->is_key || column_is_of_window(column) ||
        (settings_text(s->columns->settings, "checked_keys") == NULL && s->checked_then == NULL)) {
        s->contested = s->contested == NULL ? column : s->contested;
    } else if (is_checked(s, column)) {
        refuse(s, text_format("the pair's key and the field \"%s\" have different values for that "
                              "key column; to write the field, put values() before the output, and "
                              "to write the key, leave the field out",
                              column->name.data));
    }
}

static void note_second_value(struct row_batch *s, const struct column *column,
                              const struct mill_cell *value)
{
    const struct mill_cell *first = &s->cells[column - s->columns->items];
    bool has_its_text = first->kind == MILL_STRING && value->kind == MILL_NUMBER &&
                        value->known != 0 && column->is_key; /* see restore_text */
    bool is_converted = column->unit_ns != 0 && value->kind == MILL_STRING;
    struct mill_cell as_column;
    if (row_fields_is_exact(value)) {
        as_column = exact_number_for(column, value, s->keeps_digits, &s->arena, &s->losses);
        value = &as_column;
    }
    if (value->kind != MILL_EMPTY && value->kind != MILL_BAD && !has_its_text && !is_converted &&
        hash_as_text(s, value) != hash_as_text(s, first)) {
        settle_contest(s, column);
    }
}

static void check_time(struct row_batch *s, struct column *column, struct mill_cell *cell)
{
    int64_t us = 0;
    number_time_from_text(column, cell);
    const char *problem = number_time_applies(column, cell) && column->type != COLUMN_LIST
                              ? number_time_read(column, cell, &us)
                              : NULL;
    if (problem != NULL) {
        refuse(s, text_format("the value for \"%s\" %s", column->name.data, problem));
    }
}

/* The first value for a column counts, except as row_batch_add says. */
static void put(struct row_batch *s, struct column *column, const struct mill_cell *value)
{
    struct mill_cell *cell = &s->cells[column - s->columns->items];
    if (s->wants_only_key && !column->is_key) {
        return;
    }
    column->is_filled = true;
    bool is_late_key = s->prefers_fields && column->is_key && !column_is_of_window(column);
    if (cell->kind != MILL_EMPTY && is_late_key && is_checked(s, column)) {
        return;
    }
    if (cell->kind != MILL_EMPTY && !is_late_key) {
        note_second_value(s, column, value);
        return;
    }
    if ((column->traits & TRAIT_GENERATED) != 0 && !column->is_key) {
        column->notes |= column->is_declared || !s->columns->is_closed ? NOTE_GENERATED : 0;
        return;
    }
    if (s->columns->is_closed && !column->is_written) {
        return;
    }
    if (value->kind == MILL_BAD) {
        refuse(s, text_format("%s: %.*s", column->name.data, (int)value->len, value->ptr));
        return;
    }
    if (column->sql_type == NULL && !column->is_declared && column->type != COLUMN_TIME &&
        value->kind != MILL_EMPTY) {
        column->type = type_for_both(column->type, type_of(value));
    }
    *cell = row_fields_is_exact(value)
                ? exact_number_for(column, value, s->keeps_digits, &s->arena, &s->losses)
                : *value;
    cell->known = cell->kind == MILL_EMPTY || cell->known != 0;
    column->is_written = true;
    if (column->type == COLUMN_TIME || column->unit_ns != 0) {
        check_time(s, column, cell);
    }
}

static void put_key_field(struct row_batch *s, struct slice name, const struct mill_cell *value)
{
    struct column *column = columns_find(s->columns, name);
    if (column != NULL && column->is_key) {
        put(s, column, value);
        return;
    }
    bool is_shown = name.size <= LIMIT_COLUMN_NAME_BYTES && text_is_utf8(name.data, name.size);
    refuse(s, text_format("the row's key has a field \"%.*s\" that the option key lacks",
                          is_shown ? (int)name.size : 3, is_shown ? name.data : "..."));
}

/* @param is_needed  false: leave the value out if it has no column */
static void put_named(struct row_batch *s, struct slice name, const struct mill_cell *value,
                      bool is_needed)
{
    if (s->is_in_key) {
        put_key_field(s, name, value);
        return;
    }
    bool may_add =
        is_needed && value->kind != MILL_EMPTY && !s->columns->is_closed && !s->wants_only_key;
    struct column *column =
        may_add ? columns_provide(s->columns, name) : columns_find(s->columns, name);
    if (column != NULL) {
        put(s, column, value);
    } else if (may_add) {
        refuse(s,
               text_format("a field cannot become a column: a table has at most %d, with names "
                           "of 1 to %d bytes of text that are not the database's own, such as xmin",
                           LIMIT_TABLE_COLUMNS_MAX, LIMIT_COLUMN_NAME_BYTES));
    }
}

/* Puts a key or a value that has no field name. The option `columns` can leave out fields, but a
 * row is refused if it would lose such a key or value. */
static void put_whole(struct row_batch *s, struct slice name, const struct mill_cell *value,
                      const char *what)
{
    if (value->kind == MILL_EMPTY) {
        return;
    }
    const struct column *column = columns_find(s->columns, name);
    if (s->columns->is_closed && !s->wants_only_key && (column == NULL || !column->is_written)) {
        refuse(s, text_format("columns has no \"%s\" for the row's %s", name.data, what));
    }
    put_named(s, name, value, true);
}

/* Replaces a number that was just put into a column by its original text. 1.0 and 1 are the same
 * key, so a key column takes the text only if digits would be lost. The key of a pair takes text
 * only from its own fields, since a delete has no record to take it from. */
static void restore_text(struct row_batch *s, struct slice name, double number, struct slice text)
{
    const struct column *column = text.size == 0 ? NULL : columns_find(s->columns, name);
    struct mill_cell *cell = column == NULL ? NULL : &s->cells[column - s->columns->items];
    if (cell == NULL || cell->kind != MILL_NUMBER || cell->num != number) {
        return;
    }
    if (is_for_numbers(column->type) && !s->keeps_digits) {
        s->losses.rounded = json_spelling_is_long(text) ? column : s->losses.rounded;
        return;
    }
    if (column->is_key && ((s->is_keyed && !s->is_in_key) || !json_spelling_is_long(text))) {
        return;
    }
    if (is_for_numbers(column->type) || column->type == COLUMN_STRING) {
        *cell = cell_bytes(MILL_STRING, text);
    } else if (column->type == COLUMN_JSON) {
        *cell = cell_bytes(MILL_LIST, text); /* MILL_LIST is written unchanged */
    }
}

static void put_record(struct row_batch *s, struct slice json)
{
    struct mill_cursor c;
    mill_json_begin(&c, json.data, json.size);
    while (mill_json_next(&c, &s->scratch)) {
        if (c.value.kind == MILL_STRING && s->scratch.size > 0) {
            c.value.ptr = arena_copy(&s->arena, c.value.ptr, c.value.len);
        }
        if (cell_is_near(&c.value)) {
            uint16_t known = c.value.known;
            c.value = cell_bytes(MILL_LIST, json_spelling(&c));
            c.value.known = known;
        }
        put_named(s, (struct slice){c.key.ptr, c.key.len}, &c.value, true);
        if (c.value.kind == MILL_NUMBER && c.value.known != 0) {
            restore_text(s, (struct slice){c.key.ptr, c.key.len}, c.value.num, json_spelling(&c));
        }
    }
}

/* @return false: the table is a list with elements, so it has no fields */
static bool put_table(struct row_batch *s, struct slice table)
{
    size_t at = 0;
    struct msgpack_item head = msgpack_step(table, &at);
    for (uint32_t i = 0; head.is_map && i < head.count; i++) {
        struct mill_cell name = cell_of_scalar(msgpack_next(table, &at));
        struct slice packed = msgpack_next(table, &at);
        struct mill_cell value = row_fields_cell(packed);
        struct slice name_text = row_fields_text(&name, &s->scratch);
        put_named(s, name_text, &value, true);
        if (value.kind == MILL_NUMBER && value.known != 0) {
            double number = 0;
            struct slice text = msgpack_spelling(packed, &number);
            restore_text(s, name_text, number, text);
        }
    }
    return head.is_map || head.count == 0;
}

/* @return false: the value has no fields */
static bool put_fields(struct row_batch *s, const struct mill_cell *value)
{
    if (value->kind == MILL_RECORD) {
        put_record(s, cell_slice(value));
        return true;
    }
    return value->kind == MILL_PACKED && put_table(s, cell_slice(value));
}

static void put_value(struct row_batch *s, const struct mill_cell *value)
{
    if (value->kind == MILL_EMPTY && s->columns->keeps_nulls && s->columns->key_count == 0) {
        put_named(s, s->value_name, value, false);
    } else if (s->keeps_values_whole || !put_fields(s, value)) {
        put_whole(s, s->value_name, value, "value");
    }
}

static void put_key_list(struct row_batch *s, struct slice list)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(list.data, list.size, &count);
    if (count > s->key_column_count) {
        refuse(s, text_format("the key has %u parts, but %u columns", count, s->key_column_count));
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct mill_cell element = row_fields_cell(msgpack_next(list, &at));
        put(s, s->key_columns[i], &element);
    }
}

static bool is_object(const struct mill_cell *value)
{
    size_t at = 0;
    return value->kind == MILL_RECORD ||
           (value->kind == MILL_PACKED && msgpack_step(cell_slice(value), &at).is_map);
}

static bool has_only_field(struct row_batch *s, const struct mill_cell *object,
                           const struct column *column)
{
    struct slice json =
        object->kind == MILL_RECORD ? cell_slice(object) : row_fields_text(object, &s->key);
    struct mill_cursor c;
    mill_json_begin(&c, json.data, json.size);
    return mill_json_next(&c, &s->scratch) &&
           columns_find(s->columns, (struct slice){c.key.ptr, c.key.len}) == column &&
           !mill_json_next(&c, &s->scratch);
}

/* Whether a key's fields go into separate columns. A single column may take the whole object. */
static bool goes_by_field(struct row_batch *s, const struct mill_cell *key)
{
    return is_object(key) &&
           (s->key_column_count > 1 ||
            (!s->key_columns[0]->is_json && has_only_field(s, key, s->key_columns[0])));
}

static void put_key(struct row_batch *s, const struct mill_cell *key)
{
    if (s->key_column_count == 0) {
        put_whole(s, (struct slice){"key", 3}, key, "key");
    } else if (goes_by_field(s, key)) {
        s->is_in_key = true;
        put_fields(s, key);
        s->is_in_key = false;
    } else if (s->key_column_count > 1 && key->kind == MILL_PACKED) {
        put_key_list(s, cell_slice(key));
    } else {
        put(s, s->key_columns[0], key);
    }
}

static void put_window(struct row_batch *s, const struct mill_cell *window)
{
    for (size_t i = 0; i < 2 && window[i].kind != MILL_EMPTY; i++) {
        struct slice name = slice_of(columns_of_window[i]);
        put_named(s, name, &window[i], !s->columns->has_table);
    }
}

/* --- the last row of each key --- */

/* Keys are compared as text, since 1 and "1" are the same in a column. */
static void build_key(struct row_batch *s)
{
    buffer_clear(&s->key);
    for (uint32_t i = 0; i < s->columns->key_count; i++) {
        const struct column *column = s->columns->keys[i];
        const struct mill_cell *cell = &s->cells[column - s->columns->items];
        struct slice text = row_fields_text(cell, &s->scratch);
        if (cell->kind == MILL_EMPTY) {
            refuse(s, text_format("the row has no value for the key \"%s\"", column->name.data));
        }
        check(bytes_add_string(&s->key, text.data, text.size) == 0);
    }
}

static void replace_earlier_row(struct row_batch *s)
{
    uint32_t known = s->keys.count;
    uint64_t hash = hash_tagged(0, s->key.data, s->key.size);
    uint32_t number = keyset_add(&s->keys, hash, 0, s->key.data, s->key.size);
    check(number != 0);
    s->row_of_key = memory_room(s->row_of_key, known, &s->key_capacity, sizeof *s->row_of_key);
    s->rows[s->count].key = number;
    if (number <= known && !s->columns->keeps_missing) {
        s->rows[s->row_of_key[number - 1]].is_replaced = true;
    }
    s->row_of_key[number - 1] = s->count;
}

static unsigned note_of_key(const struct mill_cell *cell)
{
    if (cell->kind != MILL_STRING) {
        bool is_number =
            cell->kind == MILL_NUMBER || cell->kind == MILL_INT64 || cell->kind == MILL_UINT64;
        return is_number ? NOTE_KEY_NUMBER : 0;
    }
    struct slice text = cell_slice(cell);
    size_t digits = 0;
    while (digits < text.size && text.data[digits] >= '0' && text.data[digits] <= '9') {
        digits++;
    }
    return digits > 0 && digits == text.size ? NOTE_KEY_DIGITS : 0;
}

static void take_notes(const struct columns *c, const struct row_batch_row *row)
{
    for (uint32_t i = 0; i < c->key_count; i++) {
        c->keys[i]->notes |= note_of_key(row_batch_cell(row, (uint32_t)(c->keys[i] - c->items)));
    }
    for (uint32_t i = 0; i < c->count; i++) {
        struct column *column = &c->items[i];
        const struct mill_cell *cell = row_batch_cell(row, i);
        bool is_replaced = c->key_count > 0 && column->is_written && !column->is_key;
        if (cell->kind != MILL_EMPTY) {
            column->notes |= is_replaced && (column->traits & TRAIT_FIXED) != 0 ? NOTE_FIXED : 0;
        } else if (cell->known != 0) {
            bool has_default = *column->fallback != '\0' || (column->traits & TRAIT_HIDDEN_DEFAULT);
            column->notes |= has_default && (column->traits & TRAIT_IDENTITY) == 0 ? NOTE_NULL : 0;
        } else {
            column->notes |= is_replaced && !(column->traits & TRAIT_IDENTITY) ? NOTE_MISSING : 0;
        }
    }
}

void row_batch_finish(struct row_batch *s)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        if (!s->rows[i].deletes && s->rows[i].refusal == NULL) {
            take_notes(s->columns, &s->rows[i]);
        }
        if (!s->rows[i].is_replaced) {
            s->rows[count++] = s->rows[i];
        }
    }
    s->count = count;
}

/* --- a row --- */

static void move_cells(struct row_batch *s, struct row_batch_row *row)
{
    row->width = s->columns->count;
    while (row->width > 0 && s->cells[row->width - 1].kind == MILL_EMPTY &&
           s->cells[row->width - 1].known == 0) {
        row->width--;
    }
    uint32_t first = 0;
    while (first < row->width && !row_batch_gives(s->columns, &s->cells[first])) {
        first++;
    }
    if (first == row->width) {
        refuse(s, memory_text("the row has no value for any column"));
    }
    if (row->width == 0) {
        return;
    }
    size_t size = row->width * sizeof *s->cells;
    row->cells = memcpy(arena_alloc(&s->arena, size), s->cells, size);
    memset(s->cells, 0, size);
}

void row_batch_add(struct row_batch *s, struct slice bytes)
{
    bytes = arena_slice(&s->arena, bytes);
    struct slice rest = bytes;
    s->wants_only_key = row_fields_take_deletion(&rest);
    struct row_fields fields = row_fields_read(rest, s->is_keyed);
    bool has_key = s->columns->key_count > 0;
    s->rows = memory_room(s->rows, s->count, &s->capacity, sizeof *s->rows);
    struct row_batch_row *row = &s->rows[s->count];
    *row = (struct row_batch_row){
        .bytes = bytes,
        .deletes = has_key && (s->wants_only_key || fields.value.kind == MILL_EMPTY)};
    if (!s->prefers_fields) {
        put_key(s, &fields.key);
    }
    put_window(s, fields.window);
    put_value(s, &fields.value);
    if (s->prefers_fields) { /* the key replaces a field only where it has always done so */
        put_key(s, &fields.key);
    }
    build_key(s);
    move_cells(s, row);
    if (has_key && row->refusal == NULL) {
        replace_earlier_row(s);
    }
    s->count++;
}

void row_batch_find_sent(const struct columns *c, const struct row_batch_row *row,
                         bool has_fallbacks, bool *sent)
{
    for (uint32_t i = 0; i < c->count; i++) {
        const struct column *column = &c->items[i];
        bool may_be_null = !c->keeps_missing && (column->traits & TRAIT_HIDDEN_DEFAULT) == 0 &&
                           (*column->fallback == '\0' || (has_fallbacks && !c->keeps_nulls));
        sent[i] = row->deletes ? column->is_key
                               : column->is_written &&
                                     (may_be_null || row_batch_gives(c, row_batch_cell(row, i)));
    }
}
