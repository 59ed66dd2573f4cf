#include "pipeline/client/lookup/key_text.h"

#include <ctype.h>
#include <math.h>

#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/key.h"

#define DAMAGED  "the key is damaged"
#define TOO_LONG "the key is too long"

/* --- the elements of a key --- */

static struct slice unescape(struct slice escaped, struct arena *arena)
{
    OWNED_BUFFER plain = {.max = escaped.size};
    if (memchr(escaped.data, '\0', escaped.size) == NULL || key_unescape(escaped, &plain) != 0) {
        return escaped;
    }
    return arena_slice(arena, buffer_slice(&plain));
}

static const char *add_element(const struct key_element *element, struct arena *arena,
                               struct key_cells *cells)
{
    if (cells->count == LIMIT_KEY_COLUMNS_MAX) {
        return "the key has more than " TEXT_OF(LIMIT_KEY_COLUMNS_MAX) " parts";
    }
    struct mill_cell *cell = &cells->parts[cells->count++];
    switch (element->type) {
    case KEY_IS_BOOLEAN:
        *cell = (struct mill_cell){.kind = MILL_BOOLEAN, .len = element->boolean};
        return NULL;
    case KEY_IS_NUMBER:
        *cell = cell_number(element->number);
        return isfinite(element->number) ? NULL : "the key is an infinite number";
    case KEY_IS_INT64:
        *cell = (struct mill_cell){.kind = MILL_INT64, .i64 = element->int64};
        return NULL;
    case KEY_IS_UINT64:
        *cell = (struct mill_cell){.kind = MILL_UINT64, .u64 = element->uint64};
        return NULL;
    case KEY_IS_LONG:
    case KEY_IS_DECIMAL: /* servers read a text as the number that they need */
        *cell = cell_bytes(MILL_STRING,
                           key_number_text(element, arena_alloc(arena, KEY_NUMBER_TEXT_BYTES)));
        return NULL;
    case KEY_IS_STRING:
        *cell = cell_bytes(MILL_STRING,
                           cells->is_list ? unescape(element->string, arena) : element->string);
        return NULL;
    case KEY_IS_ARRAY:
        return "the key has a list inside a list";
    case KEY_IS_END:
        break;
    }
    return DAMAGED;
}

const char *key_cells_read(struct slice key, struct arena *arena, struct key_cells *cells)
{
    struct key_element element;
    struct reader r = reader_of(key);
    cells->count = 0;
    if (!key_read(&r, false, &element)) {
        return DAMAGED;
    }
    cells->is_list = element.type == KEY_IS_ARRAY;
    if (!cells->is_list) {
        return add_element(&element, arena, cells);
    }
    while (key_read(&r, true, &element)) {
        const char *wrong = element.type == KEY_IS_END ? NULL : add_element(&element, arena, cells);
        if (element.type == KEY_IS_END || wrong != NULL) {
            return wrong;
        }
    }
    return DAMAGED;
}

void key_text_add(const struct mill_cell *element, struct buffer *into)
{
    if (element->kind == MILL_STRING) {
        mill_json_raw(into, element->ptr, element->len);
    } else {
        cell_add_json(element, into);
    }
}

/* --- templates --- */

struct place {
    const char *at;   /* NULL: the text has no place */
    const char *end;  /* after the place */
    uint32_t element; /* from 1 on; 0: the whole key */
};

static struct place find_place(const char *text)
{
    for (const char *at = strstr(text, "{key"); at != NULL; at = strstr(at + 1, "{key")) {
        const char *rest = at + strlen("{key");
        if (rest[0] == '}') {
            return (struct place){at, rest + 1, 0};
        }
        if (rest[0] == '[' && rest[1] >= '1' && rest[1] <= '9' && rest[2] == ']' &&
            rest[3] == '}') {
            return (struct place){at, rest + strlen("[1]}"), (uint32_t)(rest[1] - '0')};
        }
    }
    return (struct place){0};
}

/* Keys that differ only in an element that is left out get the same answer, which is right. */
static const char *add_place(const struct place *place, const struct key_cells *cells,
                             struct buffer *into)
{
    if (place->element == 0 && cells->is_list) {
        return "the key is a list; write {key[1]}, {key[2]} and so on for its parts";
    }
    if (place->element > cells->count) {
        return "the key has too few parts for each {key[N]}";
    }
    key_text_add(&cells->parts[place->element == 0 ? 0 : place->element - 1], into);
    return NULL;
}

const char *key_text_name(const char *template, struct slice key, struct arena *arena,
                          struct buffer *name)
{
    struct key_cells cells;
    const char *wrong = key_cells_read(key, arena, &cells);
    buffer_clear(name);
    for (struct place p; wrong == NULL && (p = find_place(template)).at != NULL; template = p.end) {
        mill_json_raw(name, template, (size_t)(p.at - template));
        if (p.element == 0 && cells.is_list) {
            size_t start = name->size;
            wrong = json_add_key(name, key.data, key.size) == 0 ? NULL : DAMAGED;
            json_make_utf8(name, start);
        } else {
            wrong = add_place(&p, &cells, name);
        }
    }
    json_add_text(name, template);
    return wrong == NULL && name->failed ? TOO_LONG : wrong;
}

/* --- URLs --- */

/* Percent-encode the bytes from an offset on, in place, from the last to the first. */
static void encode(struct buffer *url, size_t start)
{
    size_t size = url->size - start;
    if (size == 0) {
        return;
    }
    if (buffer_reserve(url, 2 * size) != 0) {
        url->failed = true;
        return;
    }
    char *end = url->data + start + 3 * size;
    char *to = end;
    for (size_t i = size; i-- > 0;) {
        unsigned char c = (unsigned char)url->data[start + i];
        if (isascii(c) && (isalnum(c) || c == '-' || c == '.' || c == '_' || c == '~')) {
            *--to = (char)c;
        } else {
            *--to = "0123456789ABCDEF"[c & 0xF];
            *--to = "0123456789ABCDEF"[c >> 4];
            *--to = '%';
        }
    }
    memmove(url->data + start, to, (size_t)(end - to));
    url->size = start + (size_t)(end - to);
}

/* Whether the component of the path around an offset names another resource than a key's. Servers
 * read %2E as a dot, so there is no way to write such a key. */
static bool changes_path(const char *url, size_t offset)
{
    if (strcspn(url, "?") < offset) {
        return false;
    }
    const char *start = url + offset;
    while (start[-1] != '/') {
        start--;
    }
    size_t size = strcspn(start, "/?");
    return size <= 2 && strspn(start, ".") == size;
}

const char *key_text_url(const char *template, struct slice key, struct arena *arena,
                         struct buffer *url)
{
    struct key_cells cells;
    const char *wrong = key_cells_read(key, arena, &cells);
    buffer_clear(url);
    for (struct place p; wrong == NULL && (p = find_place(template)).at != NULL; template = p.end) {
        mill_json_raw(url, template, (size_t)(p.at - template));
        size_t start = url->size;
        wrong = add_place(&p, &cells, url);
        encode(url, start);
        /* The rest of the template ends the component, or has the place that will be checked
         * next. */
        size_t end = url->size;
        mill_json_raw(url, p.end, strlen(p.end) + 1);
        if (wrong == NULL && !url->failed && changes_path(url->data, start)) {
            wrong = "a key that is empty, \".\" or \"..\" would change the path of the url";
        }
        url->size = end;
    }
    mill_json_raw(url, template, strlen(template) + 1);
    return wrong == NULL && url->failed ? TOO_LONG : wrong;
}

const char *key_text_check_url(const char *template)
{
    const char *place = find_place(template).at;
    if (!text_starts_with(template, "http://") && !text_starts_with(template, "https://")) {
        return "the url must begin with http:// or https://; PostgreSQL needs the option query, "
               "and Redis the option key";
    }
    if (place == NULL) {
        return "the url needs {key} where the key goes, such as https://HOST/cards/{key}";
    }
    const char *host = strstr(template, "://") + strlen("://");
    size_t size = strcspn(host, "/?");
    if (size == 0 || place < host + size) {
        return "{key} must be in the path or the query of the url, after a host, so that no "
               "record can choose the server";
    }
    return strchr(template, '#') == NULL ? NULL
                                         : "the url has a #, and what follows it is not sent";
}
