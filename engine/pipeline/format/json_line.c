#include "pipeline/format/json_line.h"

#include <string.h>

#include "pipeline/data/json/json_scan.h"

struct slice json_on_one_line(struct slice value, struct arena *arena)
{
    if (memchr(value.data, '\n', value.size) == NULL) {
        return value;
    }
    const char *end = value.data + value.size;
    char *copy = arena_alloc(arena, value.size);
    size_t size = 0;
    for (const char *at = value.data; at < end;) {
        if (*at == '\n') {
            at = json_skip_indent(at + 1, end);
        } else {
            copy[size++] = *at++;
        }
    }
    return (struct slice){copy, size};
}
