#include "pipeline/data/json/parsed_fields.h"

#include "base/buffer.h"
#include "pipeline/data/cell.h"

bool mill_key_of_fields(struct buffer *key, const struct mill_parsed *record)
{
    buffer_clear(key);
    mill_key_array_begin(key);
    for (uint32_t i = 0; i < record->count; i++) {
        const struct mill_cell *c = &record->columns[i][record->row];
        if (c->kind == MILL_STRING) {
            mill_key_element_string(key, c->ptr, c->len);
        } else if (c->kind != MILL_NUMBER || cell_is_near(c) || !mill_key_number(key, c->num)) {
            return false;
        }
    }
    mill_key_array_end(key);
    return record->count > 0 && !key->failed;
}
