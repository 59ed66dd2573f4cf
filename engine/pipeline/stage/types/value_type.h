/* Describes an operator's values with a deadline (state_values.h), to its stage and to its form. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "pipeline/stage/types/key_item.h"

struct value_type {
    /** Where a value has eight bytes that belong to the type: when its key is marked next. */
    size_t indexed_at;
    /** Most keys change again and again, so a cursor over AREA_VALUE can find all of them. */
    bool keys_recur;
    /** A key whose deadline has come may go without a mark. */
    bool goes_unseen;
    /** The operator has items of its own in AREA_PANE. */
    bool has_panes;
};

/** Returns the area that has the keys by their deadlines. */
static inline enum key_area value_type_index(const struct value_type *type)
{
    return type->has_panes ? AREA_EARLIER : AREA_PANE;
}

/** Returns when a value's key is marked next; 0: never, or the value is too short. */
static inline uint64_t value_type_indexed_ms(const struct value_type *type, struct slice value)
{
    bool is_whole = value.data != NULL && value.size >= type->indexed_at + sizeof(uint64_t);
    return is_whole ? bytes_get_u64(value.data + type->indexed_at) : 0;
}
