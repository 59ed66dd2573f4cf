#include "connectors/sockets/form.h"

#include <stdlib.h>
#include <strings.h>

#include "base/ffi.h"
#include "base/text.h"
#include "base/text_ffi.h"
#include "pipeline/data/json/json.h"

#define URL_ENCODED "application/x-www-form-urlencoded"
#define MULTIPART   "multipart/form-data"

static const char too_many[] = "the form has more than " TEXT_OF(FORM_FIELDS_MAX) " fields";

/* --- fields --- */

void form_deinit(struct form *f)
{
    memory_free(f->fields);
    arena_deinit(&f->arena);
}

static struct slice keep(struct form *f, struct slice text)
{
    return (struct slice){text.size > 0 ? arena_copy(&f->arena, text.data, text.size) : "",
                          text.size};
}

void form_add(struct form *f, struct slice name, struct slice value)
{
    f->fields = memory_room(f->fields, f->count, &f->capacity, sizeof *f->fields);
    f->fields[f->count++] = (struct form_field){.name = keep(f, name), .value = keep(f, value)};
}

void form_add_encoded(struct form *f, struct slice name, struct slice value)
{
    OWNED_BUFFER plain_name = {.max = name.size + 1};
    OWNED_BUFFER plain_value = {.max = value.size + 1};
    mill_url_decode(name.data, name.size, true, &plain_name);
    mill_url_decode(value.data, value.size, true, &plain_value);
    form_add(f, buffer_slice(&plain_name), buffer_slice(&plain_value));
}

static int compare_fields(const void *a, const void *b, void *form)
{
    uint32_t i = *(const uint32_t *)a;
    uint32_t j = *(const uint32_t *)b;
    struct slice x = ((const struct form *)form)->fields[i].name;
    struct slice y = ((const struct form *)form)->fields[j].name;
    int order = x.size != y.size ? (x.size < y.size ? -1 : 1) : memcmp(x.data, y.data, x.size);
    return order != 0 ? order : (i > j) - (i < j);
}

void form_link(struct form *f)
{
    OWNED uint32_t *sorted = memory_zero(f->count + 1, sizeof *sorted);
    for (uint32_t i = 0; i < f->count; i++) {
        sorted[i] = i;
    }
    qsort_r(sorted, f->count, sizeof *sorted, compare_fields, f);
    for (uint32_t i = 1; i < f->count; i++) {
        if (slice_equal(f->fields[sorted[i - 1]].name, f->fields[sorted[i]].name)) {
            f->fields[sorted[i - 1]].next = sorted[i];
            f->fields[sorted[i]].is_later = true;
        }
    }
}

/* --- bodies --- */

static bool begins_with(struct slice text, const char *start)
{
    return text.size >= strlen(start) && strncasecmp(text.data, start, strlen(start)) == 0;
}

static struct slice without_blanks(struct slice text)
{
    while (text.size > 0 && text.data[0] != '\0' && strchr(" \t\r\n", text.data[0]) != NULL) {
        text = slice_after(text, 1);
    }
    return text;
}

static bool begins_as_json(struct slice text)
{
    text = without_blanks(text);
    return begins_with(text, "{") || begins_with(text, "[");
}

static bool has_type(const char *type, const char *wanted)
{
    return type != NULL && strcspn(type, "; \t") == strlen(wanted) &&
           strncasecmp(type, wanted, strlen(wanted)) == 0;
}

bool form_is_body(const char *type, struct slice body)
{
    if (body.size == 0 || begins_as_json(body)) {
        return false;
    }
    return has_type(type, MULTIPART) ||
           (has_type(type, URL_ENCODED) && memchr(body.data, '=', body.size) != NULL);
}

static const char *read_encoded(struct form *f, struct slice body)
{
    while (body.size > 0 &&
           (body.data[body.size - 1] == '\n' || body.data[body.size - 1] == '\r')) {
        body.size--; /* the end of a file that was posted */
    }
    struct mill_range ranges[3] = {{0, (uint32_t)body.size}};
    while (mill_url_next(body.data, ranges)) {
        if (f->count == FORM_FIELDS_MAX) {
            return too_many;
        }
        form_add_encoded(f,
                         (struct slice){body.data + ranges[1].from, ranges[1].to - ranges[1].from},
                         (struct slice){body.data + ranges[2].from, ranges[2].to - ranges[2].from});
    }
    return NULL;
}

/* Removes the text up to and including a separator, and returns the part before the separator.
 * @return data NULL: there is no separator, and the text is unchanged */
static struct slice cut(struct slice *text, const char *separator)
{
    const char *found = memmem(text->data, text->size, separator, strlen(separator));
    if (found == NULL) {
        return (struct slice){NULL, 0};
    }
    struct slice before = {text->data, (size_t)(found - text->data)};
    *text = slice_after(*text, before.size + strlen(separator));
    return before;
}

/* Returns a parameter of a header such as `form-data; name="a"`.
 * @param name  includes the =
 * @return data NULL: there is no such parameter */
static struct slice find_parameter(struct slice header, const char *name)
{
    while (cut(&header, ";").data != NULL) {
        header = without_blanks(header);
        bool is_wanted = begins_with(header, name);
        if (cut(&header, "=").data == NULL) {
            break;
        }
        struct slice value = {header.data, 0};
        if (begins_with(header, "\"")) {
            header = slice_after(header, 1);
            value = cut(&header, "\"");
        } else {
            while (value.size < header.size && strchr("; \t", value.data[value.size]) == NULL) {
                value.size++;
            }
        }
        if (is_wanted) {
            return value;
        }
    }
    return (struct slice){NULL, 0};
}

/* @param part  begins at the line end after its boundary */
static const char *read_part(struct form *f, struct slice part)
{
    struct slice name = {NULL, 0};
    (void)cut(&part, "\r\n");
    for (struct slice line = cut(&part, "\r\n"); line.size > 0; line = cut(&part, "\r\n")) {
        name = begins_with(line, "Content-Disposition:") ? find_parameter(line, "name=") : name;
    }
    if (name.data == NULL) {
        return "a part of the form has no name";
    }
    if (f->count == FORM_FIELDS_MAX) {
        return too_many;
    }
    form_add(f, name, part);
    return NULL;
}

static const char *read_parts(struct form *f, const char *type, struct slice body)
{
    static const char cut_off[] = "the form does not end with its boundary";
    struct slice boundary = find_parameter(slice_of(type), "boundary=");
    if (boundary.size == 0) {
        return "the Content-Type of the form has no boundary";
    }
    OWNED char *separator = text_format("\r\n--%.*s", (int)boundary.size, boundary.data);
    const char *wrong = cut(&body, separator + 2).data == NULL ? cut_off : NULL;
    while (wrong == NULL && !begins_with(body, "--")) {
        struct slice part = cut(&body, separator);
        wrong = part.data == NULL ? cut_off : read_part(f, part);
    }
    return wrong;
}

const char *form_read(struct form *f, const char *type, struct slice body)
{
    return has_type(type, MULTIPART) ? read_parts(f, type, body) : read_encoded(f, body);
}

/* --- JSON --- */

static void add_text(struct buffer *json, struct slice text, struct recoder *recoder, bool is_raw)
{
    OWNED_BUFFER converted = {.max = json->max};
    text = recoder_convert(recoder, text, &converted);
    (is_raw ? mill_json_raw : mill_json_string)(json, text.size > 0 ? text.data : "", text.size);
    json->failed |= converted.failed;
}

static void add_values(const struct form *f, uint32_t first, struct recoder *recoder,
                       struct buffer *json)
{
    bool is_list = f->fields[first].next != 0;
    json_add_text(json, is_list ? "[" : "");
    add_text(json, f->fields[first].value, recoder, false);
    for (uint32_t i = f->fields[first].next; i != 0; i = f->fields[i].next) {
        json_add_text(json, ",");
        add_text(json, f->fields[i].value, recoder, false);
    }
    json_add_text(json, is_list ? "]" : "");
}

void form_to_json(struct form *f, struct recoder *recoder, struct buffer *json)
{
    if (f->count == 1 && slice_is(f->fields[0].name, "payload") &&
        begins_as_json(f->fields[0].value)) {
        add_text(json, f->fields[0].value, recoder, true);
        return;
    }
    form_link(f);
    json_add_text(json, "{");
    for (uint32_t i = 0; i < f->count; i++) {
        if (!f->fields[i].is_later) {
            json_add_text(json, i > 0 ? "," : "");
            add_text(json, f->fields[i].name, recoder, false);
            json_add_text(json, ":");
            add_values(f, i, recoder, json);
        }
    }
    json_add_text(json, "}");
}
