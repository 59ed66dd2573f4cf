#include "operators/lookups/answer_field.h"

#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/json/json_scan.h"
#include "pipeline/data/json/parsed_fields.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"

bool answer_field_next_typed(const char **names, struct slice *name)
{
    const char *end = *names == NULL ? NULL : strchr(*names, '\n');
    if (end == NULL) {
        return false;
    }
    *name = (struct slice){*names, (size_t)(end - *names)};
    *names = end + 1;
    return true;
}

void answer_field_init(struct answer_field *f, const char *name, const char *decimals)
{
    *f = (struct answer_field){.typed.max = SIZE_MAX};
    f->name = (struct slice){name, strlen(name)};
    buffer_init(&f->quoted, SIZE_MAX);
    buffer_init(&f->result, SIZE_MAX);
    buffer_init(&f->scratch, 2 * (size_t)LIMIT_RECORD_BYTES_MAX);
    mill_json_string(&f->quoted, f->name.data, f->name.size);
    struct slice typed;
    for (uint32_t capacity = 0; answer_field_next_typed(&decimals, &typed);) {
        f->decimals = memory_room(f->decimals, f->decimal_count, &capacity, sizeof *f->decimals);
        f->decimals[f->decimal_count++] = (struct field){.name = typed, .type = FIELD_DECIMAL};
    }
}

void answer_field_deinit(struct answer_field *f)
{
    memory_free(f->decimals);
    buffer_deinit(&f->typed);
    buffer_deinit(&f->quoted);
    buffer_deinit(&f->result);
    buffer_deinit(&f->scratch);
}

static void add(struct answer_field *f, const char *bytes, size_t size)
{
    int rc = buffer_append(&f->result, bytes, size);
    check(rc == 0);
}

static bool is_name(const struct answer_field *f, const char *text, size_t size)
{
    return text != NULL && size == f->name.size && memcmp(text, f->name.data, size) == 0;
}

/* --- records --- */

/* A quick test. Any backslash counts, because a name may be spelled with escapes. */
static bool may_have_field(const struct answer_field *f, struct slice text)
{
    return memmem(text.data, text.size, f->quoted.data, f->quoted.size) != NULL ||
           memchr(text.data, '\\', text.size) != NULL;
}

/* add_all_members and add_other_members append an object without its closing brace. */
static void add_all_members(struct answer_field *f, struct slice text)
{
    const char *end = memrchr(text.data, '}', text.size);
    check(end != NULL);
    while (json_is_blank(end[-1])) {
        end--;
    }
    add(f, text.data, (size_t)(end - text.data));
}

static void add_other_members(struct answer_field *f, struct slice text)
{
    struct mill_cursor c;
    (void)mill_json_begin(&c, text.data, text.size);
    add(f, "{", 1);
    for (const char *from = c.at; mill_json_next(&c, &f->scratch); from = c.at) {
        while (f->result.size == 1 && (json_is_blank(*from) || *from == ',')) {
            from++;
        }
        if (!is_name(f, c.key.ptr, c.key.len)) {
            add(f, from, (size_t)(c.at - from));
        }
    }
}

/* Append the answer, and the closing brace. @return the answer's JSON */
static struct slice end_record(struct answer_field *f, struct slice answer)
{
    size_t from = f->result.size;
    if (answer.size > 0) {
        struct mill_cell cell = cell_of_msgpack(answer);
        add(f, ",", f->result.data[f->result.size - 1] != '{');
        add(f, f->quoted.data, f->quoted.size);
        add(f, ":", 1);
        from = f->result.size;
        cell_add_json(&cell, &f->result);
    }
    add(f, "}", 1);
    return (struct slice){f->result.data + from, f->result.size - 1 - from};
}

static bool lacks_field(struct slice parsed)
{
    const struct parsed_field *own = (const struct parsed_field *)parsed.data;
    return parsed.size > 0 && own->kind == MILL_EMPTY && own->known == 0;
}

/* The record's fields stay where they are, so their cells hold, and the answer is one more. */
static struct mill_cell add_to_parsed(struct answer_field *f, struct slice text,
                                      struct slice parsed, struct slice answer)
{
    add(f, parsed.data, parsed.size);
    struct mill_cell own = {.kind = MILL_EMPTY};
    if (answer.size == 0) {
        add(f, text.data, text.size);
    } else {
        add_all_members(f, text);
        struct slice json = end_record(f, answer);
        bool is_plain = json.data[0] == '"' ? memchr(json.data, '\\', json.size) == NULL
                                            : !json_is_blank(json.data[0]);
        own = is_plain ? json_plain_cell(json) : (struct mill_cell){.kind = MILL_BOXED};
    }
    text = (struct slice){f->result.data + parsed.size, f->result.size - parsed.size};
    parsed_field_set((struct parsed_field *)f->result.data, &own, text);
    struct mill_cell record = cell_bytes(MILL_RECORD, text);
    record.known = (uint16_t)parsed.size;
    return record;
}

static struct mill_cell set_in_record(struct answer_field *f, struct slice text,
                                      struct slice answer)
{
    struct mill_cursor c;
    if (may_have_field(f, text) &&
        mill_json_find(&c, text.data, text.size, f->name.data, f->name.size, &f->scratch)) {
        add_other_members(f, text);
    } else if (answer.size > 0) {
        add_all_members(f, text);
    } else {
        return cell_bytes(MILL_RECORD, text);
    }
    (void)end_record(f, answer);
    return cell_bytes(MILL_RECORD, buffer_slice(&f->result));
}

/* --- tables --- */

/* A table with a view in it could not be kept as a state, so an object becomes a table, too. */
static struct mill_cell end_map(struct answer_field *f, struct slice answer)
{
    if (answer.size > 0) {
        struct slice text = msgpack_record(answer);
        mill_pack_string(&f->result, f->name.data, f->name.size);
        if (text.data == NULL ||
            !mill_json_pack(&f->result, text.data, text.size, 2, MILL_NULLS_KEPT)) {
            add(f, answer.data, answer.size);
        }
    }
    return cell_bytes(MILL_PACKED, buffer_slice(&f->result));
}

/* @param members  names and values, one after the other */
static struct mill_cell set_in_map(struct answer_field *f, struct slice members, uint32_t count,
                                   struct slice answer)
{
    size_t from = 0;
    size_t to = 0; /* the byte range of the existing field */
    for (size_t at = 0; at < members.size && to == 0;) {
        size_t begin = at;
        struct mill_cell name = cell_of_msgpack(msgpack_next(members, &at));
        if (msgpack_next(members, &at).size == 0) {
            break;
        }
        if (name.kind == MILL_STRING && is_name(f, name.ptr, name.len)) {
            from = begin;
            to = at;
        }
    }
    mill_pack_map(&f->result, count - (to > 0) + (answer.size > 0));
    add(f, members.data, from);
    add(f, members.data + to, members.size - to);
    return end_map(f, answer);
}

/* Append an answer with its decimals: in a record, or in the records of a list. */
static void add_typed(struct answer_field *f, struct slice answer)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(answer.data, answer.size, &count);
    struct slice text = msgpack_record(answer);
    if (text.data != NULL) {
        buffer_clear(&f->result);
        decimal_fields_mark((struct decimal_fields){f->decimals, f->decimal_count}, text,
                            &f->result);
        mill_pack_record(&f->typed, f->result.data, f->result.size);
        return;
    }
    mill_json_raw(&f->typed, answer.data, at > 0 ? at : answer.size);
    for (uint32_t i = 0; at > 0 && i < count; i++) {
        add_typed(f, msgpack_next(answer, &at));
    }
}

struct mill_cell answer_field_set(struct answer_field *f, struct slice value, struct slice parsed,
                                  struct slice answer)
{
    if (f->decimal_count > 0 && answer.size > 0) {
        buffer_clear(&f->typed);
        add_typed(f, answer);
        answer = buffer_slice(&f->typed);
    }
    buffer_clear(&f->result);
    struct slice text = msgpack_record(value);
    if (text.data != NULL) {
        return lacks_field(parsed) ? add_to_parsed(f, text, parsed, answer)
                                   : set_in_record(f, text, answer);
    }
    uint8_t first = (uint8_t)value.data[0];
    if (first == MSGPACK_NIL) {
        return cell_bytes(MILL_PACKED, value);
    }
    uint32_t count = 0;
    bool is_empty = first == MSGPACK_SHORT_ARRAY; /* as Lua writes an empty table */
    size_t at = is_empty ? 1 : msgpack_map_header(value.data, value.size, &count);
    if (at > 0) {
        return set_in_map(f, (struct slice){value.data + at, value.size - at}, count, answer);
    }
    mill_pack_map(&f->result, 1u + (answer.size > 0));
    mill_pack_string(&f->result, "value", strlen("value"));
    add(f, value.data, value.size);
    return end_map(f, answer);
}
