#include "pipeline/data/url_text.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/hex.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key.h"
#include "pipeline/data/key_value.h"

static bool add_hex_byte(const char *digits, struct buffer *into)
{
    int byte = hex_byte(digits);
    return byte >= 0 && buffer_append_byte(into, (uint8_t)byte) == 0;
}

bool url_hex(const char *component, struct buffer *bytes)
{
    while (add_hex_byte(component, bytes)) {
        component += 2;
    }
    return *component == '\0';
}

bool url_text(struct slice component, struct buffer *text)
{
    for (size_t i = 0; i < component.size; i++) {
        if (component.data[i] != '%') {
            (void)!buffer_append(text, &component.data[i], 1);
        } else if (i + 2 < component.size && add_hex_byte(&component.data[i + 1], text)) {
            i += 2;
        } else {
            return false;
        }
    }
    return !text->failed;
}

bool url_count(const char *component, uint32_t max, uint32_t *count)
{
    char *end = NULL;
    unsigned long long number = strtoull(component, &end, 10);
    *count = (uint32_t)number;
    return isdigit((uint8_t)*component) && *end == '\0' && number >= 1 && number <= max;
}

bool url_string_key(const char *component, struct buffer *key)
{
    mill_key_string(key, "", 0); /* its bytes follow as they are */
    return url_text(slice_of(component), key);
}

static bool add_json_key(struct slice json, struct buffer *key)
{
    OWNED_BUFFER scratch = {.max = LIMIT_KEY_BYTES_MAX};
    struct mill_cursor cursor;
    if (json.size == 0 || mill_json_value(&cursor, json.data, json.size, &scratch) != NULL) {
        return false;
    }
    struct mill_cell value = cursor.value;
    if (cell_is_near(&value)) {
        mill_key_long(key, json.data, json.size);
        return true;
    }
    if (value.kind != MILL_LIST) {
        return key_add_cell(key, &value, false);
    }
    bool is_key = mill_json_begin(&cursor, value.ptr, value.len);
    mill_key_array_begin(key);
    while (is_key && mill_json_next(&cursor, &scratch)) {
        is_key = key_add_at(key, &cursor, true);
    }
    mill_key_array_end(key);
    return is_key;
}

bool url_key(const char *component, struct buffer *key)
{
    OWNED_BUFFER text = {.max = LIMIT_KEY_BYTES_MAX};
    size_t begin = key->size;
    if (url_text(slice_of(component), &text) && add_json_key(buffer_slice(&text), key)) {
        return !key->failed;
    }
    key->size = begin;
    return url_string_key(component, key);
}
