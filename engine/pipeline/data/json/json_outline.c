#include "pipeline/data/json/json_outline.h"

#include "base/ffi.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/json/json_scan.h"
#include "pipeline/data/json/json_sorted.h"
#include "pipeline/data/msgpack_short.h"

#define TEXT_MAX     ((size_t)256 << 10) /* of one record */
#define OUTLINES_MAX ((size_t)4 << 20)   /* no outline begins beyond it */
#define MEMBERS_MAX  256                 /* of an object: their numbers fit into a byte */
#define DIGITS_PLAIN 15                  /* fewer than a double holds */

/* --- reading. The zeros after the text stop each search; NULL stands for a refusal --- */

struct outliner {
    char *base;
    struct json_part *free;
    uint32_t nulls;
};

/* What is known of a container so far. */
enum {
    IS_LOOSE = 1, /* it is not written as it stands */
    HAS_NULL = 2
};

static inline uint32_t offset_of(const char *base, const void *at)
{
    return (uint32_t)((const char *)at - base);
}

/* Stops at the mark of a decimal, with which no value begins. */
static inline const char *skip_blanks(const char *at, uint32_t *known)
{
    if (__builtin_expect((uint8_t)*at > ' ', 1)) {
        return at;
    }
    *known |= IS_LOOSE;
    while (*at == ' ' || *at == '\n' || *at == '\t' || (*at == '\r' && !json_is_marked(at + 1))) {
        at++;
    }
    return at;
}

/* The room for later parts is larger than the rest of the text, so the string is tried there. */
static const char *read_escaped(struct outliner *o, const char *from)
{
    const char *at = json_string_stop(from);
    while (*at == '\\' && at[1] != '\0') {
        at = json_string_stop(at + 2);
    }
    bool is_right =
        *at == '"' && json_unescape(from, (size_t)(at - from), (char *)o->free) != SIZE_MAX;
    return is_right ? at + 1 : NULL;
}

/* Any value but a container. */
__attribute__((noinline)) static const char *read_other(struct outliner *o, const char *from,
                                                        struct json_part *p)
{
    if (*from == '"') {
        p->kind = JSON_PART_ESCAPED;
        p->is_verbatim = false;
        return read_escaped(o, from + 1);
    }
    const char *at = from;
    while ((uint8_t)*at > ' ' && *at != ',' && *at != '}' && *at != ']') {
        at++;
    }
    uint16_t kind = json_plain_cell((struct slice){from, (size_t)(at - from)}).kind;
    p->kind = kind == MILL_EMPTY ? JSON_PART_NULL : JSON_PART_SCALAR;
    return kind == MILL_BAD ? NULL : at;
}

/* The end of a value that is a few digits; else NULL. */
static inline const char *skip_digits(const char *from)
{
    uint32_t count = json_count_digits(from);
    const char *at = from + count;
    bool is_plain = count - 1 < DIGITS_PLAIN && (*from != '0' || count == 1);
    return is_plain && (*at == ',' || *at == '}' || *at == ']') ? at : NULL;
}

static const char *read_object(struct outliner *o, const char *at, struct json_part *p, int depth);
static const char *read_list(struct outliner *o, const char *at, struct json_part *p, int depth);

/* @param known  of its container */
__attribute__((always_inline)) static inline const char *
read_value(struct outliner *o, const char *base, const char *from, struct json_part *p, int depth,
           uint32_t *known)
{
    const char *at = NULL;
    p->value_at = offset_of(base, from);
    p->is_verbatim = true;
    if (*from == '"') {
        at = json_string_stop(from + 1);
        at = *at == '"' ? at + 1 : NULL;
        p->kind = JSON_PART_STRING;
    } else if (*from == '{' || *from == '[') {
        if (depth == JSON_OUTLINE_DEPTH_MAX ||
            (at = (*from == '{' ? read_object : read_list)(o, from + 1, p, depth + 1)) == NULL) {
            return NULL;
        }
        *known |= p->is_verbatim ? 0 : IS_LOOSE;
    } else {
        at = skip_digits(from);
        p->kind = JSON_PART_DIGITS;
    }
    if (at == NULL) {
        if ((at = read_other(o, from, p)) == NULL) {
            return NULL;
        }
        *known |= (p->is_verbatim ? 0 : IS_LOOSE) | (p->kind == JSON_PART_NULL ? HAS_NULL : 0);
    }
    p->value_size = (uint32_t)(at - from);
    return at;
}

/* Move past the comma after a value. @return false if no comma follows */
static inline bool take_comma(const char **at, uint32_t *known)
{
    if (**at != ',' && *(*at = skip_blanks(*at, known)) != ',') {
        return false;
    }
    *at = skip_blanks(*at + 1, known);
    return true;
}

static const char *read_list(struct outliner *o, const char *at, struct json_part *p, int depth)
{
    const char *base = o->base;
    uint32_t *link = &p->first;
    uint32_t known = 0;
    uint32_t count = 0;
    at = skip_blanks(at, &known);
    for (bool has_more = *at != ']'; has_more; has_more = take_comma(&at, &known), count++) {
        struct json_part *element = o->free++;
        *link = offset_of(base, element);
        link = &element->next;
        if ((at = read_value(o, base, at, element, depth, &known)) == NULL) {
            return NULL;
        }
    }
    *link = 0;
    p->count = count;
    p->kind = JSON_PART_LIST;
    p->is_verbatim = (known & IS_LOOSE) == 0;
    return *at == ']' ? at + 1 : NULL;
}

/* The members of an object. A key has the first seven bytes of a name, then its member's number. */
struct sorter {
    uint64_t keys[1 + MEMBERS_MAX]; /* sorted, after a 0 */
    struct json_part *members[MEMBERS_MAX];
};

__attribute__((noinline)) static int compare_names(const char *base, const struct json_part *a,
                                                   const struct json_part *b)
{
    return slice_compare((struct slice){base + a->name_at, a->name_size},
                         (struct slice){base + b->name_at, b->name_size});
}

/* @param count  of the members before it @return false: its name is that of another one */
static inline bool insert(const char *base, struct sorter *s, uint32_t count, struct json_part *m,
                          uint32_t *known)
{
    uint32_t size = m->name_size < 7 ? m->name_size : 7;
    uint64_t head = bytes_get_u64(base + m->name_at) & ~(UINT64_MAX >> 8 * size);
    uint64_t *at = s->keys + count;
    for (; *at > (head | UINT8_MAX); at--) {
        at[1] = *at;
        *known |= IS_LOOSE;
    }
    for (; *at >= head && at > s->keys; at--) {
        int order = compare_names(base, s->members[*at & UINT8_MAX], m);
        if (order == 0) {
            return false;
        }
        if (order < 0) {
            break;
        }
        at[1] = *at;
        *known |= IS_LOOSE;
    }
    at[1] = head | count;
    s->members[count] = m;
    return true;
}

/* Take the members that are null out of an object. */
static void drop_nulls(char *base, struct json_part *p)
{
    for (uint32_t *link = &p->first; *link != 0;) {
        struct json_part *m = (void *)(base + *link);
        if (m->kind == JSON_PART_NULL) {
            *link = m->next;
            p->count--;
        } else {
            link = &m->next;
        }
    }
    p->is_verbatim = false;
}

static const char *read_object(struct outliner *o, const char *at, struct json_part *p, int depth)
{
    const char *base = o->base;
    struct sorter s;
    uint32_t known = 0;
    uint32_t count = 0;
    s.keys[0] = 0;
    at = skip_blanks(at, &known);
    for (bool has_more = *at != '}'; has_more; has_more = take_comma(&at, &known), count++) {
        if (*at != '"' || count == MEMBERS_MAX) {
            return NULL;
        }
        const char *quote = json_string_stop(at + 1);
        struct json_part *m = o->free++;
        m->name_at = offset_of(base, at + 1);
        m->name_size = (uint32_t)(quote - at - 1);
        at = quote + 1;
        if (*quote != '"' || (*at != ':' && *(at = skip_blanks(at, &known)) != ':') ||
            !insert(base, &s, count, m, &known) ||
            (at = read_value(o, base, skip_blanks(at + 1, &known), m, depth, &known)) == NULL) {
            return NULL;
        }
    }
    uint32_t next = 0;
    for (uint32_t i = count; i > 0; i--) {
        struct json_part *m = s.members[s.keys[i] & UINT8_MAX];
        m->next = next;
        next = offset_of(base, m);
    }
    p->first = next;
    p->count = count;
    p->kind = JSON_PART_OBJECT;
    p->is_verbatim = (known & IS_LOOSE) == 0;
    if ((known & HAS_NULL) != 0 && o->nulls != MILL_NULLS_KEPT) {
        drop_nulls(o->base, p);
    }
    return *at == '}' && (p->count == count || o->nulls == MILL_NULLS_DROPPED) ? at + 1 : NULL;
}

uint32_t json_outline_read(struct buffer *outlines, struct slice text, uint32_t nulls)
{
    text = json_trim(text);
    size_t padded = (text.size / JSON_OUTLINE_STEP + 2) * JSON_OUTLINE_STEP;
    /* A value takes two bytes or more, with its comma or its closing bracket. */
    size_t parts_max = text.size / 2 + JSON_OUTLINE_DEPTH_MAX + 2;
    if (text.size < 2 || text.data[0] != '{' || text.size > TEXT_MAX ||
        outlines->size > OUTLINES_MAX ||
        buffer_reserve(outlines, padded + parts_max * sizeof(struct json_part)) != 0) {
        return 0;
    }
    char *copy = outlines->data + outlines->size;
    memset(mempcpy(copy, text.data, text.size), 0, JSON_OUTLINE_STEP);
    struct json_part *root = (void *)(copy + padded);
    struct outliner o = {.base = outlines->data, .free = root + 1, .nulls = nulls};
    *root =
        (struct json_part){.value_at = offset_of(o.base, copy), .value_size = (uint32_t)text.size};
    if (read_object(&o, copy + 1, root, 1) != copy + text.size) {
        return 0;
    }
    outlines->size = offset_of(o.base, o.free);
    return offset_of(o.base, root);
}

/* --- writing. A failure sticks in b->failed --- */

static inline void add_byte(struct buffer *b, char c)
{
    (void)!buffer_append_byte(b, (uint8_t)c);
}

void json_outline_add_value(struct buffer *b, const struct buffer *outlines,
                            const struct json_part *p)
{
    struct slice value = json_part_value(outlines, p);
    if (p->is_verbatim) {
        json_outline_add_text(b, value.data[0], value.data + 1, value.size - 1);
        return;
    }
    if (p->kind == JSON_PART_ESCAPED) {
        json_sorted_add_string(b, value);
        return;
    }
    char sign = value.data[0];
    for (uint32_t at = p->first; at != 0; sign = ',') {
        const struct json_part *inner = json_part_at(outlines, at);
        at = inner->next;
        if (p->kind == JSON_PART_OBJECT) {
            json_outline_add_member(b, outlines, inner, sign);
        } else {
            add_byte(b, sign);
            json_outline_add_value(b, outlines, inner);
        }
    }
    if (p->first == 0) {
        add_byte(b, sign);
    }
    add_byte(b, value.data[value.size - 1]);
}

/* @param text  of an outline */
static inline void pack_text(struct buffer *b, const char *text, size_t size)
{
    if (size <= MSGPACK_SHORT_STRING_MAX) {
        json_outline_add_text(b, (char)(MSGPACK_SHORT_STRING + size), text, size);
    } else {
        mill_pack_string(b, text, size);
    }
}

void json_outline_pack_value(struct buffer *b, const struct buffer *outlines,
                             const struct json_part *p)
{
    struct slice value = json_part_value(outlines, p);
    bool is_object = p->kind == JSON_PART_OBJECT;
    if (p->kind == JSON_PART_STRING) {
        pack_text(b, value.data + 1, value.size - 2);
    } else if (p->kind == JSON_PART_DIGITS) {
        mill_pack_number(b, json_number_cell(value).num);
    } else if (!is_object && p->kind != JSON_PART_LIST) {
        json_sorted_pack_scalar(b, value);
    } else {
        (is_object ? mill_pack_map : mill_pack_array)(b, p->count);
        for (uint32_t at = p->first; at != 0; at = json_part_at(outlines, at)->next) {
            const struct json_part *inner = json_part_at(outlines, at);
            (is_object ? json_outline_pack_member : json_outline_pack_value)(b, outlines, inner);
        }
    }
}

void json_outline_pack_member(struct buffer *b, const struct buffer *outlines,
                              const struct json_part *member)
{
    pack_text(b, outlines->data + member->name_at, member->name_size);
    if (member->kind == JSON_PART_NULL) {
        mill_pack_unseen_null(b);
    } else {
        json_outline_pack_value(b, outlines, member);
    }
}
