#include "connectors/postgres/follow/change_line.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/limits.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/key_value.h"

#define ADD(buffer, literal) (void)!buffer_append(buffer, literal, sizeof(literal) - 1)

void pg_layout_add(struct pg_layout *l, const char *name, uint32_t type_oid, bool is_wanted)
{
    l->columns = memory_room(l->columns, l->count, &l->capacity, sizeof *l->columns);
    struct pg_column *c = &l->columns[l->count++];
    *c = (struct pg_column){.name = memory_text(name),
                            .label.max = SIZE_MAX / 2,
                            .alias.max = SIZE_MAX / 2,
                            .type_oid = type_oid};
    if (is_wanted) {
        mill_json_string(&c->label, name, strlen(name));
        (void)json_make_utf8(&c->label, 0);
        ADD(&c->label, ":");
    }
}

void pg_column_set_alias(struct pg_column *c, struct slice name)
{
    buffer_clear(&c->alias);
    mill_json_string(&c->alias, name.data, name.size);
    ADD(&c->alias, ":");
}

struct pg_column *pg_layout_find(const struct pg_layout *l, struct slice name)
{
    for (uint32_t i = 0; i < l->count; i++) {
        if (slice_is(name, l->columns[i].name)) {
            return &l->columns[i];
        }
    }
    return NULL;
}

void pg_layout_clear(struct pg_layout *l)
{
    for (uint32_t i = 0; i < l->count; i++) {
        memory_free(l->columns[i].name);
        buffer_deinit(&l->columns[i].label);
        buffer_deinit(&l->columns[i].alias);
    }
    memory_free(l->columns);
    *l = (struct pg_layout){.count = 0};
}

/* --- writing --- */

void pg_writer_init(struct pg_writer *w)
{
    *w = (struct pg_writer){.escaped = 0};
    buffer_init(&w->lines, SIZE_MAX / 2);
    buffer_init(&w->row, SIZE_MAX / 2);
    buffer_init(&w->scratch, SIZE_MAX / 2);
}

void pg_writer_deinit(struct pg_writer *w)
{
    buffer_deinit(&w->lines);
    buffer_deinit(&w->row);
    buffer_deinit(&w->scratch);
}

static void begin_line(struct pg_writer *w, const struct pg_heading *h, const char *op)
{
    ADD(&w->lines, "{\"table\":");
    mill_json_string(&w->lines, h->table, strlen(h->table));
    ADD(&w->lines, ",\"op\":\"");
    json_add_text(&w->lines, op);
    ADD(&w->lines, "\",\"gen\":");
    mill_json_uint64(&w->lines, h->generation);
    if (h->at_ms > 0) {
        json_add_text(&w->lines, h->is_of_snapshot ? ",\"read\":" : ",\"at\":");
        mill_json_uint64(&w->lines, h->at_ms);
    }
}

void pg_write_bound(struct pg_writer *w, const struct pg_heading *h, const char *op)
{
    begin_line(w, h, op);
    ADD(&w->lines, "}\n");
}

void pg_write_facts(struct pg_writer *w, const struct pg_heading *h, struct slice facts)
{
    begin_line(w, h, "facts");
    ADD(&w->lines, ",\"types\":");
    (void)!buffer_append(&w->lines, facts.data, facts.size);
    ADD(&w->lines, "}\n");
}

/* @return whether the JSON from this offset on had a PG_ESCAPE */
static bool spell_escapes(struct buffer *json, size_t from)
{
    if (memchr(json->data + from, PG_ESCAPE, json->size - from) == NULL) {
        return false;
    }
    size_t size = json->size - from;
    OWNED char *old = memory_copy(json->data + from, size);
    json->size = from;
    for (size_t i = 0; i < size; i++) {
        if (old[i] == PG_ESCAPE) {
            ADD(json, "\\\\x");
        } else {
            (void)!buffer_append(json, old + i, 1);
        }
    }
    return true;
}

/* @return false: it cannot be in a record */
static bool add_value(struct pg_writer *w, struct buffer *into, const struct pg_column *c,
                      const struct pg_value *v)
{
    if (v->presence != PG_TEXT || v->text.size > LIMIT_TABLE_ROW_BYTES_MAX) {
        ADD(into, "null");
        return v->presence != PG_TEXT;
    }
    size_t from = into->size;
    bool fits = pg_add_json(into, c->type, v->text, &w->scratch);
    if (fits && (w->has_escapes ? spell_escapes(into, from)
                                : w->has_bytes && json_make_utf8_with_marks(into, from))) {
        w->escaped++;
    }
    return fits;
}

/* Leave the row's members in w->row. @return false: it cannot be a record */
static bool make_row(struct pg_writer *w, const struct pg_layout *l, const struct pg_tuple *row)
{
    bool fits = true;
    buffer_clear(&w->row);
    for (uint32_t i = 0; i < l->count && fits; i++) {
        const struct pg_column *c = &l->columns[i];
        if (c->label.size == 0) {
            continue;
        }
        if (w->row.size > 0) {
            ADD(&w->row, ",");
        }
        if (c->alias.size > 0) {
            (void)!buffer_append(&w->row, c->alias.data, c->alias.size);
            (void)add_value(w, &w->row, c, &row->values[i]);
            ADD(&w->row, ",");
        }
        (void)!buffer_append(&w->row, c->label.data, c->label.size);
        fits =
            add_value(w, &w->row, c, &row->values[i]) && w->row.size <= LIMIT_TABLE_ROW_BYTES_MAX;
    }
    return fits;
}

/* A key has no objects and no nulls. In v2, other arrays are lists, as in the row. */
static bool is_key_as_text(struct pg_type type, struct slice text)
{
    if (type.is_array && type.form != PG_AS_JSON && type.style.keeps_values && text.size > 0) {
        return *text.data != '{' || memmem(text.data, text.size, "NULL", strlen("NULL")) != NULL;
    }
    return type.is_array || type.form == PG_AS_JSON;
}

/* A table without a key needs make_row first. */
static void add_key(struct pg_writer *w, const struct pg_layout *l, const struct pg_tuple *row)
{
    ADD(&w->lines, ",\"key\":");
    size_t from = w->lines.size;
    if (l->key_count == 0) {
        XXH128_hash_t hash = XXH3_128bits(w->row.data, w->row.size);
        (void)!buffer_printf(&w->lines, "\"%016" PRIx64 "%016" PRIx64 "\"", hash.high64,
                             hash.low64);
    }
    for (uint32_t i = 0; i < l->key_count; i++) {
        struct pg_column c = l->columns[l->key[i]];
        if (is_key_as_text(c.type, row->values[l->key[i]].text)) {
            c.type = (struct pg_type){.form = PG_AS_STRING};
        }
        if (l->key_count > 1) {
            (void)!buffer_append_byte(&w->lines, i == 0 ? '[' : ',');
        }
        (void)add_value(w, &w->lines, &c, &row->values[l->key[i]]);
    }
    if (l->key_count > 1) {
        ADD(&w->lines, "]");
    }
    if (w->lines.size - from > LIMIT_KEY_BYTES_MAX) { /* pg_read_line refuses it */
        w->lines.size = from;
        ADD(&w->lines, "null");
    }
}

static void add_unchanged(struct pg_writer *w, const struct pg_layout *l,
                          const struct pg_tuple *row)
{
    bool has_some = false;
    for (uint32_t i = 0; i < l->count; i++) {
        const struct buffer *label = &l->columns[i].label;
        const struct buffer *alias = &l->columns[i].alias;
        if (row->values[i].presence == PG_UNCHANGED && label->size > 0) {
            json_add_text(&w->lines, has_some ? "," : ",\"unchanged\":[");
            if (alias->size > 0) {
                (void)!buffer_append(&w->lines, alias->data, alias->size - 1);
                ADD(&w->lines, ",");
            }
            (void)!buffer_append(&w->lines, label->data, label->size - 1);
            has_some = true;
        }
    }
    if (has_some) {
        ADD(&w->lines, "]");
    }
}

void pg_write_delete(struct pg_writer *w, const struct pg_heading *h, const struct pg_tuple *row)
{
    check(row->count == h->layout->count);
    if (h->layout->key_count > 0 || make_row(w, h->layout, row)) {
        begin_line(w, h, "delete");
        add_key(w, h->layout, row);
        ADD(&w->lines, "}\n");
    }
}

void pg_write_row(struct pg_writer *w, const struct pg_heading *h, const struct pg_tuple *row)
{
    check(row->count == h->layout->count);
    if (!make_row(w, h->layout, row)) {
        pg_write_delete(w, h, row);
        begin_line(w, h, "refuse");
        add_key(w, h->layout, row);
        ADD(&w->lines, "}\n");
        return;
    }
    begin_line(w, h, h->layout->key_count > 0 ? "put" : "add");
    add_key(w, h->layout, row);
    add_unchanged(w, h->layout, row);
    ADD(&w->lines, ",\"row\":{");
    (void)!buffer_append(&w->lines, w->row.data, w->row.size);
    ADD(&w->lines, "}}\n");
}

bool pg_complete_update(const struct pg_layout *l, const struct pg_tuple *old, struct pg_tuple *new)
{
    for (uint32_t i = 0; i < l->count; i++) {
        if (new->values[i].presence == PG_UNCHANGED && old->values[i].presence == PG_TEXT) {
            new->values[i] = old->values[i];
        }
    }
    bool has_moved = l->key_count == 0;
    for (uint32_t i = 0; i < l->key_count && !has_moved; i++) {
        has_moved = !slice_equal(old->values[l->key[i]].text, new->values[l->key[i]].text);
    }
    return has_moved;
}

/* --- reading --- */

#define NOT_A_CHANGE "this is not a change of a table"

static inline bool pass(struct mill_cursor *c, const char *text)
{
    size_t size = strlen(text);
    bool is_there = (size_t)(c->end - c->at) > size && memcmp(c->at, text, size) == 0;
    c->at += is_there ? size : 0;
    return is_there;
}

/* @return the value of the next member, if it has this label; else empty */
static inline struct slice pass_member(struct mill_cursor *c, const char *label)
{
    if (!pass(c, label)) {
        return (struct slice){"", 0};
    }
    const char *value = c->at;
    c->at = json_skip(value, c->end);
    return (struct slice){value, (size_t)(c->at - value)};
}

static inline uint64_t pass_digits(struct mill_cursor *c)
{
    uint64_t number = 0;
    for (; c->at < c->end && *c->at >= '0' && *c->at <= '9'; c->at++) {
        number = number * 10 + (uint64_t)(*c->at - '0');
    }
    return number;
}

/* @param c  has just read the key, or a part of it */
static bool read_key(const struct mill_cursor *c, int depth, struct buffer *key,
                     struct buffer *scratch)
{
    struct mill_cursor part;
    if (c->value.kind != MILL_LIST) {
        return key_add_at(key, c, depth > 0);
    }
    bool is_key =
        depth < LIMIT_VALUE_DEPTH_MAX && mill_json_begin(&part, c->value.ptr, c->value.len);
    mill_key_array_begin(key);
    while (is_key && mill_json_next(&part, scratch)) {
        is_key = read_key(&part, depth + 1, key, scratch);
    }
    mill_key_array_end(key);
    return is_key;
}

const char *pg_read_line(struct slice text, struct pg_line *line, struct buffer *key,
                         struct buffer *scratch)
{
    struct mill_cursor c;
    if (!mill_json_begin(&c, text.data, text.size) || pass_member(&c, "\"table\":").size == 0) {
        return NOT_A_CHANGE;
    }
    struct slice op = pass_member(&c, ",\"op\":");
    if (op.size < 2 || !pass(&c, ",\"gen\":")) {
        return NOT_A_CHANGE;
    }
    *line = (struct pg_line){.op = (enum pg_op)op.data[1]};
    line->generation = pass_digits(&c);
    line->is_of_snapshot = pass(&c, ",\"read\":");
    line->at_ms = line->is_of_snapshot || pass(&c, ",\"at\":") ? pass_digits(&c) : 0;
    if (line->op == PG_OP_BEGIN || line->op == PG_OP_END) {
        return NULL;
    }
    if (line->op == PG_OP_FACTS) {
        line->row = pass_member(&c, ",\"types\":");
        return line->row.size >= 2 && *line->row.data == '{' ? NULL : NOT_A_CHANGE;
    }
    if (line->op == PG_OP_REFUSE) {
        return "the row is larger than 15 MiB, or has JSON that is nested more than 56 deep; leave "
               "that column out with the option columns";
    }
    if (!mill_json_next(&c, scratch) || !read_key(&c, 0, key, scratch) || key->failed) {
        return "the row's key is longer than 15 KiB, or has a number of more than 38 digits";
    }
    if (line->op == PG_OP_DELETE) {
        return NULL;
    }
    line->unchanged = pass_member(&c, ",\"unchanged\":");
    bool has_row = (line->op == PG_OP_PUT || line->op == PG_OP_ADD) && pass(&c, ",\"row\":");
    line->row = (struct slice){c.at, has_row ? (size_t)(text.data + text.size - 1 - c.at) : 0};
    return line->row.size >= 2 && *c.at == '{' ? NULL : NOT_A_CHANGE;
}

/* A member's value with its mark. @return empty: the rest of the object has no such member */
static struct slice find_value(struct mill_cursor *c, struct slice name)
{
    struct mill_cursor start = *c;
    for (struct json_item item; json_next_item(c, &item);) {
        if (slice_equal(item.name, name) && item.value.size > 0) {
            size_t mark = json_is_marked(item.value.data) ? JSON_DECIMAL_MARK_BYTES : 0;
            return (struct slice){item.value.data - mark, item.value.size + mark};
        }
    }
    *c = start;
    return (struct slice){NULL, 0};
}

/* All three are in the order of the columns. The old row lacks a column only after it was renamed,
 * and then the table is read again. */
void pg_merge_rows(const struct pg_line *line, struct slice old, struct buffer *into)
{
    struct mill_cursor names;
    struct mill_cursor before;
    struct mill_cursor now;
    const char *copied = line->row.data;
    bool is_open = mill_json_begin(&names, line->unchanged.data, line->unchanged.size) &&
                   mill_json_begin(&before, old.data, old.size) &&
                   mill_json_begin(&now, line->row.data, line->row.size);
    for (struct json_item name; is_open && json_next_item(&names, &name);) {
        struct slice null = find_value(&now, name.value);
        struct slice kept = find_value(&before, name.value);
        if (null.size > 0 && kept.size > 0) {
            (void)!buffer_append(into, copied, (size_t)(null.data - copied));
            (void)!buffer_append(into, kept.data, kept.size);
            copied = null.data + null.size;
        }
    }
    (void)!buffer_append(into, copied, (size_t)(line->row.data + line->row.size - copied));
}
