#include "data/aggregate/summary_old.h"

#include <string.h>

#include "base/error.h"
#include "base/memory.h"
#include "data/cell.h"
#include "data/msgpack.h"

#define EMPTY_ARRAY  0x90
#define FIELDS_MAX   8
#define FIELDS_PLAIN 5 /* of an entry whose value is not packed */

static const char *const names[] = {
    [SUMMARY_COUNT] = ".count", [SUMMARY_SUM] = ".sum",   [SUMMARY_AVG] = ".avg",
    [SUMMARY_MIN] = ".min",     [SUMMARY_MAX] = ".max",   [SUMMARY_DISTINCT] = ".distinct",
    [SUMMARY_FIRST] = ".first", [SUMMARY_LAST] = ".last",
};

struct old {
    const struct summary_form *form;
    struct summary *s;
    struct element *elements; /* of all sets */
    uint32_t count;
    uint32_t capacity;
};

/* A member's name is that of the aggregate, its kind, and ".2" for the count of an average. */
static bool is_member(const struct summary_part *part, struct slice name, const char *end)
{
    const char *kind = names[part->kind];
    size_t size = part->name.size + strlen(kind);
    return name.size == size + strlen(end) &&
           memcmp(name.data, part->name.data, part->name.size) == 0 &&
           memcmp(name.data + part->name.size, kind, strlen(kind)) == 0 &&
           memcmp(name.data + size, end, strlen(end)) == 0;
}

static bool take_set(struct old *o, const struct summary_part *part, struct slice map)
{
    uint32_t count = 0;
    size_t at = msgpack_map_head(map.data, map.size, &count);
    bool good = at > 0;
    for (uint32_t i = 0; i < count && good; i++) {
        struct mill_cell value = cell_of_msgpack(msgpack_next(map, &at));
        good = value.kind == MILL_STRING && value.len > 0 && value.len - 1 <= UINT16_MAX &&
               msgpack_next(map, &at).size > 0;
        o->elements = memory_room(o->elements, o->count, &o->capacity, sizeof *o->elements);
        o->elements[o->count++] = (struct element){
            .value = {value.ptr, value.len},
            .bits = (uint64_t)1 << part->bit,
        };
    }
    return good;
}

static bool take_entry(struct summary_entry *entry, struct slice list)
{
    uint32_t count = 0;
    size_t at = msgpack_array_head(list.data, list.size, &count);
    if (at == 0 || (count != FIELDS_PLAIN && count != FIELDS_MAX)) {
        return false;
    }
    entry->value = msgpack_next(list, &at);
    if (count == FIELDS_MAX) {
        struct mill_cell packed = cell_of_msgpack(entry->value);
        entry->value = (struct slice){packed.ptr, packed.len};
        if (packed.kind != MILL_STRING || packed.len == 0) {
            return false;
        }
    }
    bool good = true;
    for (int i = 0; i < 4 && good; i++) {
        struct mill_cell number = cell_of_msgpack(msgpack_next(list, &at));
        good = number.kind == MILL_NUMBER;
        entry->place[i] = good ? number.num : 0;
    }
    return good;
}

static bool take_number(const struct summary_part *part, struct mill_column *column,
                        struct slice value)
{
    struct mill_cell cell = cell_of_msgpack(value);
    if (cell.kind != MILL_NUMBER) {
        return false;
    }
    if (part->kind == SUMMARY_COUNT) {
        column->count = cell.num;
        return true;
    }
    column->value = cell.num;
    column->count = column->count == 0 ? 1 : column->count;
    return true;
}

static bool take_member(struct old *o, struct slice name, struct slice value)
{
    bool good = value.size > 0;
    for (uint32_t i = 0; i < o->form->count && good; i++) {
        const struct summary_part *part = &o->form->parts[i];
        struct mill_column *column = &o->s->columns[i];
        if (part->kind == SUMMARY_AVG && is_member(part, name, ".2")) {
            struct mill_cell count = cell_of_msgpack(value);
            good = count.kind == MILL_NUMBER && count.num >= 1;
            column->count = count.num;
        } else if (!is_member(part, name, "")) {
            continue;
        } else if (part->kind == SUMMARY_DISTINCT) {
            good = take_set(o, part, value);
        } else if (summary_has_entry(part->kind)) {
            column->count = 1;
            good = take_entry(&o->s->entries[i], value);
        } else {
            good = take_number(part, column, value);
        }
    }
    return good;
}

static bool take_all(struct old *o, struct slice old)
{
    uint32_t count = 0;
    size_t size = 0;
    if (msgpack_scan(old.data, old.size, &size) != 0 || size != old.size) {
        return false;
    }
    size_t at = msgpack_map_head(old.data, old.size, &count);
    bool good = at > 0 || (old.size == 1 && (uint8_t)old.data[0] == EMPTY_ARRAY);
    for (uint32_t i = 0; i < count && good; i++) {
        struct mill_cell name = cell_of_msgpack(msgpack_next(old, &at));
        struct slice value = msgpack_next(old, &at);
        good =
            name.kind == MILL_STRING && take_member(o, (struct slice){name.ptr, name.len}, value);
    }
    return good;
}

int summary_old_read(const struct summary_form *form, struct slice old, struct buffer *into)
{
    OWNED struct summary *s = memory_zero(1, sizeof *s);
    OWNED_BUFFER set = {.max = SIZE_MAX / 2};
    struct old o = {.form = form, .s = s};
    bool good = take_all(&o, old);
    if (good) {
        element_set_add(o.elements, o.count, form->width, &set);
        s->set = buffer_slice(&set);
        summary_write(form, s, into);
    }
    memory_free(o.elements);
    return !good ? MILL_ECORRUPT : into->failed ? MILL_ELIMIT : 0;
}
