/*
 * Objects whose members are known before there are values: those that a script's function makes of
 * each record with a constructor, mill.pick or mill.with. Their values are in cells, so a record
 * becomes a row without a Lua table.
 */
#include "base/buffer.h"
#include "base/ffi.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"

static bool is_plain(const struct mill_cell *cell, bool is_copying)
{
    switch ((enum mill_kind)cell->kind) {
    case MILL_NUMBER:
        return !cell_is_near(cell);
    case MILL_EMPTY:
    case MILL_DECIMAL:
    case MILL_STRING:
    case MILL_BOOLEAN:
    case MILL_INT64:
    case MILL_UINT64:
        return true;
    case MILL_RECORD:
        return !is_copying;
    case MILL_PACKED:
    case MILL_BOXED:
    case MILL_LIST:
    case MILL_BAD:
        break;
    }
    return false;
}

static bool has_plain_field(const struct mill_members *m, const struct mill_member *member,
                            uint32_t row)
{
    return member->column != NULL && is_plain(&member->column[row], m->is_copying != 0);
}

/* Whether mill.pick copies more than the cell has: the text of a number, or a null. */
static bool needs_text(const struct mill_members *m, const struct mill_member *member,
                       const struct mill_cell *cell)
{
    bool is_marked = cell->kind <= MILL_NUMBER && cell->known != 0; /* most fields end here */
    return is_marked && member->picked != NULL &&
           (cell->kind == MILL_NUMBER || m->nulls != MILL_NULLS_DROPPED);
}

bool mill_members_ready(const struct mill_members *m, uint32_t row)
{
    for (uint32_t i = 0; i < m->count; i++) {
        const struct mill_member *member = &m->list[i];
        if (member->is_field != 0 &&
            (!has_plain_field(m, member, row) || needs_text(m, member, &member->column[row]))) {
            return false;
        }
    }
    return true;
}

bool mill_members_spell(struct mill_members *m, uint32_t row, const char *text, size_t size)
{
    for (uint32_t i = 0; i < m->count; i++) {
        struct mill_member *member = &m->list[i];
        if (member->is_field != 0 && !has_plain_field(m, member, row)) {
            return false;
        }
        if (member->is_field == 0 || !needs_text(m, member, &member->column[row])) {
            continue;
        }
        if (member->column[row].kind == MILL_NUMBER) {
            struct slice found = json_member_text((struct slice){text, size}, member->picked);
            member->text = found.data;
            member->text_size = found.size;
        } else if (m->nulls == MILL_NULLS_NOT_SAID) {
            return false;
        }
    }
    return true;
}

static const struct mill_cell *value_of(const struct mill_member *member, uint32_t row)
{
    bool is_from_column = member->value->kind == MILL_EMPTY && member->column != NULL;
    return is_from_column ? &member->column[row] : member->value;
}

static bool add_json_number(const struct mill_members *m, const struct mill_member *member,
                            const struct mill_cell *value, struct buffer *b)
{
    return (needs_text(m, member, value) &&
            mill_json_spelled(b, value->num, member->text, member->text_size)) ||
           mill_json_number(b, value->num);
}

static bool pack_value(const struct mill_members *m, const struct mill_member *member,
                       const struct mill_cell *value, struct buffer *b)
{
    if (value->kind == MILL_EMPTY) {
        mill_pack_unseen_null(b);
        return true;
    }
    return (needs_text(m, member, value) &&
            mill_pack_spelled(b, value->num, member->text, member->text_size)) ||
           cell_add_msgpack(value, b);
}

bool mill_members_json(const struct mill_members *m, uint32_t row, struct buffer *b)
{
    size_t begin = b->size;
    for (uint32_t i = 0; i < m->count; i++) {
        const struct mill_member *member = &m->list[i];
        const struct mill_cell *value = value_of(member, row);
        if (value->kind == MILL_EMPTY && !needs_text(m, member, value)) {
            continue;
        }
        mill_json_raw(b, b->size == begin ? "{" : ",", 1);
        mill_json_raw(b, member->name, member->name_len);
        if (value->kind != MILL_NUMBER) {
            cell_add_json(value, b);
        } else if (!add_json_number(m, member, value, b)) {
            return false;
        }
    }
    if (b->size == begin && m->is_object == 0) {
        return false;
    }
    if (b->size == begin) {
        mill_json_raw(b, "{", 1);
    }
    mill_json_raw(b, "}", 1);
    return true;
}

bool mill_members_pack(const struct mill_members *m, uint32_t row, struct buffer *b)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < m->count; i++) {
        const struct mill_cell *value = value_of(&m->list[i], row);
        count += value->kind != MILL_EMPTY || needs_text(m, &m->list[i], value);
    }
    if (count == 0 && m->is_object == 0) {
        return false;
    }
    mill_pack_map(b, count);
    for (uint32_t i = 0; i < m->count; i++) {
        const struct mill_cell *value = value_of(&m->list[i], row);
        if (value->kind != MILL_EMPTY || needs_text(m, &m->list[i], value)) {
            (void)!buffer_append(b, m->list[i].name, m->list[i].name_len);
            if (!pack_value(m, &m->list[i], value, b)) {
                return false;
            }
        }
    }
    return true;
}
