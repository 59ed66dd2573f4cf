#include "data/json_lines.h"

#include "data/json_read.h"

void json_lines_add(struct buffer *lines, struct slice value)
{
    size_t start = lines->size;
    mill_json_raw(lines, value.data, value.size);
    for (size_t i = start; i < lines->size; i++) {
        if (lines->data[i] == '\n' || lines->data[i] == '\r') {
            lines->data[i] = ' ';
        }
    }
    mill_json_raw(lines, "\n", 1);
}
