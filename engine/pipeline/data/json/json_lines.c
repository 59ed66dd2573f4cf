#include "pipeline/data/json/json_lines.h"

#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/json/json_scan.h"

static const char no_record[] = "a record must be a JSON object";

void json_lines_add(struct buffer *lines, struct slice value)
{
    size_t start = lines->size;
    mill_json_raw(lines, value.data, value.size);
    json_lines_flatten(lines, start);
    mill_json_raw(lines, "\n", 1);
}

static const char *add_elements(struct buffer *lines, struct slice array)
{
    OWNED_BUFFER scratch = {.max = 2 * array.size};
    struct mill_cursor c;
    mill_json_begin(&c, array.data, array.size);
    while (mill_json_next(&c, &scratch)) {
        if (c.value.kind != MILL_RECORD) {
            return no_record;
        }
        json_lines_add(lines, (struct slice){c.value.ptr, c.value.len});
    }
    return NULL;
}

/* Add the object or array at *at, and move to its end or its fault. */
static const char *add_next(struct buffer *lines, struct slice text, size_t *at)
{
    const char *start = text.data + *at;
    struct slice value = {start, (size_t)(json_skip(start, text.data + text.size) - start)};
    size_t fault = 0;
    const char *wrong = json_check(value, &fault);
    OWNED_BUFFER finite = {.max = 2 * value.size};
    size_t later_fault = 0;
    if (wrong != NULL && !(mill_json_add_finite(&finite, value.data, value.size) &&
                           json_check(buffer_slice(&finite), &later_fault) == NULL)) {
        *at += fault;
        return wrong;
    }
    wrong = NULL;
    if (*start == '[') {
        wrong = add_elements(lines, value);
    } else {
        json_lines_add(lines, value);
    }
    *at += wrong == NULL ? value.size : 0;
    return wrong;
}

const char *json_lines_split(struct buffer *lines, struct slice text, size_t *at)
{
    const char *wrong = NULL;
    for (*at = 0; wrong == NULL && *at < text.size;) {
        char c = text.data[*at];
        if (json_is_blank(c)) {
            ++*at;
        } else {
            wrong = c == '{' || c == '[' ? add_next(lines, text, at) : no_record;
        }
    }
    return wrong;
}
