/*
 * Fields of a JSON record that were parsed before a shuffle. They travel just before the record's
 * text, so that the stage need not parse it again:
 *
 *     for each field: kind u16, known u16, and a number, or the offset and size of its bytes
 *     the hash of the fields' names, u32
 *
 * They are only a cache: a record may lose them at any time, and they are never stored. A value
 * that is not in the text as it is, such as a string with escapes, is BOXED, and is searched there.
 *
 * Native byte order. Pure. @thread any
 */
#pragma once

#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/document_ffi.h"
#include "base/ffi.h"

struct __attribute__((packed, may_alias)) parsed_field {
    uint16_t kind;
    uint16_t known;
    uint64_t value;
};

static inline uint8_t parsed_fields_size(uint32_t count)
{
    check(count <= MILL_PARSED_MAX);
    return count == 0 ? 0 : (uint8_t)(count * sizeof(struct parsed_field) + sizeof(uint32_t));
}

static inline bool parsed_is_in_text(uint16_t kind)
{
    return kind == MILL_STRING || kind == MILL_RECORD || kind == MILL_LIST;
}

static inline void parsed_field_set(struct parsed_field *f, const struct mill_cell *c,
                                    struct slice text)
{
    uint16_t kind = c->kind;
    uint16_t known = c->known;
    uint64_t value = c->u64;
    if (parsed_is_in_text(kind) && value - (uintptr_t)text.data < text.size) {
        value = (value - (uintptr_t)text.data) << 32 | c->len;
        known = 0;
    } else if (kind == MILL_EMPTY || kind == MILL_BOOLEAN) {
        value = c->len;
    } else if (kind != MILL_NUMBER && kind != MILL_INT64 && kind != MILL_UINT64) {
        kind = MILL_BOXED;
    }
    f->kind = kind;
    f->known = known;
    f->value = value;
}

/** @param to  has room for parsed_fields_size bytes */
static inline void parsed_fields_write(const struct mill_parsed *record, char *to)
{
    struct parsed_field *fields = (struct parsed_field *)to;
    struct slice text = {record->text, record->size};
    uint32_t count = record->count;
    for (uint32_t i = 0, row = record->row; i < count; i++) {
        parsed_field_set(&fields[i], &record->columns[i][row], text);
    }
    if (count > 0) {
        memcpy(fields + count, &record->names_hash, sizeof record->names_hash);
    }
}

/** @param text  has parsed_fields_size(count) bytes before it, and count is not 0
 *  @return false: they are the fields of other names */
static inline bool parsed_fields_read(const char *text, uint32_t count, uint32_t names_hash,
                                      struct mill_cell *cells)
{
    if (memcmp(text - sizeof names_hash, &names_hash, sizeof names_hash) != 0) {
        return false;
    }
    const struct parsed_field *f = (const struct parsed_field *)(text - parsed_fields_size(count));
    for (struct mill_cell *c = cells; c < cells + count; c++, f++) {
        struct mill_cell cell = {.kind = f->kind, .known = f->known, .len = 1, .u64 = f->value};
        if (parsed_is_in_text(cell.kind)) {
            cell.ptr = text + (f->value >> 32);
        }
        if (cell.kind != MILL_NUMBER) {
            cell.len = (uint32_t)f->value;
        }
        *c = cell;
    }
    return true;
}
