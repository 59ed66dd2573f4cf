/*
 * Finds the fields of single JSON objects: mill_json_find, and all of base/document_ffi.h.
 *
 * Searches read 16 bytes at a time, and nothing outside the text. So the text is at least that
 * long, and `last` is where its last 16 bytes begin. Short texts, and members of an unusual form,
 * are left to json_find_from.
 */
#include <string.h>

#include "base/buffer.h"
#include "base/document_ffi.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/json/parsed_fields.h"
#include "pipeline/data/scan.h"

/* --- searching --- */

static inline uint32_t string_stops(bytes16 bytes)
{
    return scan_bits((bytes == '"') | (bytes == '\\'));
}

/* @return the first quote or backslash; NULL if the text has neither */
static inline const char *to_quote(const char *at, const char *last)
{
    for (; at < last; at += sizeof(bytes16)) {
        uint32_t found = string_stops(scan_load(at));
        if (found != 0) {
            return at + __builtin_ctz(found);
        }
    }
    uint32_t found = string_stops(scan_load(last)) >> (at - last);
    return found == 0 ? NULL : at + __builtin_ctz(found);
}

/* @return the end of a number or a word; NULL: it is long, or blanks follow it */
static inline const char *to_scalar_end(const char *at, const char *last)
{
    const char *from = at < last ? at : last;
    bytes16 bytes = scan_load(from);
    uint32_t found = scan_bits((bytes == ',') | (bytes == '}') | (bytes <= ' ')) >> (at - from);
    const char *stop = found == 0 ? NULL : at + __builtin_ctz(found);
    return stop != NULL && *stop > ' ' ? stop : NULL;
}

/*
 * @param at  where a member's value begins  @param is_text  out: it is a string without escapes
 * @return its end
 */
__attribute__((always_inline)) static inline const char *pass_value(const char *at,
                                                                    const char *last, bool *is_text)
{
    const char *stop = NULL;
    *is_text = false;
    if (*at == '"') {
        stop = to_quote(at + 1, last);
        *is_text = stop != NULL && *stop == '"';
        stop = *is_text ? stop + 1 : NULL;
    } else if ((*at | 0x20) != '{') {
        stop = to_scalar_end(at, last);
    }
    return stop != NULL ? stop : json_skip(at, last + sizeof(bytes16));
}

struct plain_member {
    struct slice name; /* without its quotes; it has no escape */
    struct slice value;
    bool is_text; /* the value is a string without escapes */
};

/*
 * @param at  the opening brace, or the end of a value
 * @return false at the end, or for an unusual form
 */
__attribute__((always_inline)) static inline bool pass_member(const char *at, const char *last,
                                                              struct plain_member *m)
{
    const char *end = last + sizeof(bytes16);
    if (end - at < (ptrdiff_t)sizeof ",\"\":1" || *at == '}') {
        return false;
    }
    if (__builtin_expect(at[1] != '"', 0) && (*++at != ' ' || at[1] != '"')) {
        return false;
    }
    const char *quote = to_quote(at + 2, last);
    if (quote == NULL || end - quote < 3 || memcmp(quote, "\":", 2) != 0) {
        return false;
    }
    const char *value = quote + 2;
    while ((uint8_t)*value <= ' ') { /* blanks, such as the mark of a decimal */
        if (++value == end) {
            return false;
        }
    }
    m->name = (struct slice){at + 2, (size_t)(quote - at - 2)};
    m->value = (struct slice){value, (size_t)(pass_value(value, last, &m->is_text) - value)};
    return true;
}

/*
 * Packs a name's first bytes into a number. For names of one size, equal numbers mean that the
 * first eight bytes are equal.
 */
static inline uint64_t head_of(struct slice name)
{
    const uint8_t *b = (const uint8_t *)name.data;
    size_t size = name.size;
    if (size >= sizeof(uint64_t)) {
        return bytes_get_u64(b);
    }
    if (size >= sizeof(uint32_t)) {
        return (uint64_t)bytes_get_u32(b) << 32 | bytes_get_u32(b + size - sizeof(uint32_t));
    }
    return size == 0 ? 0 : (uint64_t)b[0] << 16 | (uint64_t)b[size / 2] << 8 | b[size - 1];
}

/* @param own  as long as the name */
static inline bool has_name(const char *own, struct slice name)
{
    return name.size <= sizeof(uint64_t) ? head_of((struct slice){own, name.size}) == head_of(name)
                                         : memcmp(own, name.data, name.size) == 0;
}

static inline struct mill_cell cell_of_unescaped(struct slice token, bool is_text)
{
    if (is_text) {
        return cell_bytes(MILL_STRING, (struct slice){token.data + 1, token.size - 2});
    }
    bool is_number = token.data[0] >= '0' && token.data[0] <= '9';
    return is_number ? json_number_cell(token) : json_plain_cell(token);
}

/* Whether cell_of_unescaped can read a value. */
static inline bool is_unescaped(struct slice token, bool is_text)
{
    return (is_text || token.data[0] != '"') && !json_is_marked(token.data);
}

static inline struct mill_cell read_value(struct slice token, bool is_text, struct buffer *scratch)
{
    return token.size <= scratch->max && is_unescaped(token, is_text)
               ? cell_of_unescaped(token, is_text)
               : json_value_cell(token, scratch);
}

static inline bool is_searchable(const char *text, size_t size)
{
    return size >= sizeof(bytes16) && text[0] == '{';
}

bool mill_json_find(struct mill_cursor *c, const char *text, size_t size, const char *name,
                    size_t name_size, struct buffer *scratch)
{
    struct slice wanted = {name, name_size};
    const char *at = text;
    if (is_searchable(text, size)) {
        for (struct plain_member m; pass_member(at, text + size - sizeof(bytes16), &m);) {
            at = m.value.data + m.value.size;
            if (m.name.size == name_size && has_name(m.name.data, wanted)) {
                c->at = at;
                c->end = text + size;
                c->key = (struct mill_slice){.reserved = 1};
                c->value = read_value(m.value, m.is_text, scratch);
                return true;
            }
        }
    }
    return json_find_from(c, (struct slice){text, size}, at, wanted, scratch);
}

/* --- remembering members --- */

#define KNOWN_TEXTS       4
#define KNOWN_BYTES_MIN   64 /* a shorter text is searched again in less time */
#define KNOWN_BYTES_MAX   UINT16_MAX
#define KNOWN_MEMBERS_MAX 64

struct known_member {
    uint64_t name_head;
    uint16_t name_at;
    uint16_t name_size;
    uint16_t value_at;
    uint16_t value_end;
    /* Its value, if that is a number that was read. Else only `len` counts: 1 for plain text. */
    struct mill_cell value;
};

struct known_text {
    const char *text;
    double stamp;
    struct known_member *unused;
    const char *at;                                 /* as for pass_member */
    struct known_member members[KNOWN_MEMBERS_MAX]; /* the text's first members */
};

struct mill_documents {
    struct known_text *last; /* that was read */
    uint32_t oldest;
    struct buffer scratch;
    struct known_text texts[KNOWN_TEXTS];
};

struct mill_documents *mill_documents_create(void)
{
    struct mill_documents *d = memory_zero(1, sizeof *d);
    d->last = d->texts;
    buffer_init(&d->scratch, 2 * LIMIT_RECORD_BYTES_MAX);
    return d;
}

void mill_documents_destroy(struct mill_documents *d)
{
    buffer_deinit(&d->scratch);
    memory_free(d);
}

static inline struct known_text *know(struct mill_documents *d, const char *text, double stamp)
{
    if (d->last->text == text && d->last->stamp == stamp) {
        return d->last;
    }
    for (struct known_text *k = d->texts; k < d->texts + KNOWN_TEXTS; k++) {
        if (k->text == text && k->stamp == stamp) {
            return d->last = k;
        }
    }
    struct known_text *k = d->last = &d->texts[d->oldest++ % KNOWN_TEXTS];
    k->text = k->at = text;
    k->stamp = stamp;
    k->unused = k->members;
    return k;
}

static inline bool is_member(const struct known_text *k, const struct known_member *m,
                             struct slice name, uint64_t head)
{
    return m->name_head == head && m->name_size == name.size &&
           (name.size <= sizeof head || memcmp(k->text + m->name_at, name.data, name.size) == 0);
}

/* Remember further members, up to the one with the name. @return NULL: it was not reached */
static inline struct known_member *learn_until(struct known_text *k, size_t size, struct slice name,
                                               uint64_t head)
{
    const char *text = k->text;
    const char *at = k->at;
    struct known_member *next = k->unused;
    struct known_member *found = NULL;
    struct plain_member m;
    while (found == NULL && next < k->members + KNOWN_MEMBERS_MAX &&
           pass_member(at, text + size - sizeof(bytes16), &m)) {
        at = m.value.data + m.value.size;
        next->name_head = head_of(m.name);
        next->name_at = (uint16_t)(m.name.data - text);
        next->name_size = (uint16_t)m.name.size;
        next->value_at = (uint16_t)(m.value.data - text);
        next->value_end = (uint16_t)(at - text);
        next->value.kind = MILL_EMPTY;
        next->value.len = m.is_text;
        found = is_member(k, next, name, head) ? next : NULL;
        next++;
    }
    k->at = at;
    k->unused = next;
    return found;
}

/* NOLINTNEXTLINE(readability-function-size): a trace passes texts as pointer and size */
bool mill_documents_find(struct mill_documents *d, struct mill_cursor *c, const char *text,
                         size_t size, double stamp, const char *name, size_t name_size)
{
    if (size < KNOWN_BYTES_MIN || size > KNOWN_BYTES_MAX || text[0] != '{') {
        return mill_json_find(c, text, size, name, name_size, &d->scratch);
    }
    struct slice wanted = {name, name_size};
    uint64_t head = head_of(wanted);
    struct known_text *k = know(d, text, stamp);
    struct known_member *m = k->members;
    while (m < k->unused && !is_member(k, m, wanted, head)) {
        m++;
    }
    m = m < k->unused ? m : learn_until(k, size, wanted, head);
    if (m == NULL) {
        return json_find_from(c, (struct slice){text, size}, k->at, wanted, &d->scratch);
    }
    c->at = text + m->value_end;
    if (m->value.kind == MILL_NUMBER) {
        c->value = m->value;
        return true;
    }
    struct slice token = {text + m->value_at, (size_t)(m->value_end - m->value_at)};
    struct mill_cell value = read_value(token, m->value.len != 0, &d->scratch);
    if (value.kind == MILL_NUMBER) {
        m->value = value;
    }
    c->value = value;
    return true;
}

/* --- the wanted fields of one record after the other --- */

#define WANTED_MAX 32 /* each has a bit */
#define GAPS_MAX   64

/* The text between two values, as the last record had it: `,"price":` */
struct gap {
    char bytes[2 * sizeof(bytes16)]; /* it begins in the middle, so that it can be read shifted */
    uint32_t mask;                   /* a bit for each byte; all 32: it is too long, or not known */
    uint32_t size;
    uint32_t field; /* the bit of the value after it; 0: not wanted */
};

struct mill_fields {
    uint32_t count;
    uint32_t expected_count; /* the first so many may come parsed */
    uint32_t expected_hash;
    struct mill_cell cells[WANTED_MAX];
    struct slice names[WANTED_MAX];
    struct arena kept; /* the names */
    uint64_t heads[WANTED_MAX];
    struct gap gaps[GAPS_MAX + 1]; /* the last one is for all further members */
};

static void forget_gaps(struct mill_fields *f)
{
    for (uint32_t i = 0; i <= GAPS_MAX; i++) {
        f->gaps[i].mask = UINT32_MAX;
    }
}

struct mill_fields *mill_fields_create(void)
{
    struct mill_fields *f = memory_zero(1, sizeof *f);
    forget_gaps(f);
    return f;
}

void mill_fields_destroy(struct mill_fields *f)
{
    arena_deinit(&f->kept);
    memory_free(f);
}

const struct mill_cell *mill_fields_want(struct mill_fields *f, const char *name, size_t size)
{
    if (f->count == WANTED_MAX) {
        return NULL;
    }
    uint32_t i = f->count++;
    f->names[i] = (struct slice){arena_copy(&f->kept, name, size), size};
    f->heads[i] = head_of(f->names[i]);
    f->cells[i] = (struct mill_cell){.kind = MILL_BOXED};
    forget_gaps(f);
    return &f->cells[i];
}

/* Whether a gap begins at `at`, and a value right after it. */
static inline bool is_gap_at(const struct gap *gap, const char *at, const char *last)
{
    const char *from = at < last ? at : last;
    bytes16 wanted = scan_load(gap->bytes + sizeof(bytes16) - (at - from));
    uint32_t same = scan_bits(scan_load(from) == wanted) >> (at - from);
    return (same & gap->mask) == gap->mask && at + gap->size < last + sizeof(bytes16) &&
           at[gap->size] > ' ';
}

/* Pass a member that is not written like the last one at its place. @return as pass_member */
__attribute__((noinline)) static bool learn_gap(struct mill_fields *f, struct gap *gap,
                                                const char *at, const char *last,
                                                struct plain_member *m)
{
    if (!pass_member(at, last, m)) {
        return false;
    }
    uint64_t head = head_of(m->name);
    gap->field = 0;
    for (uint32_t i = 0; i < f->count; i++) {
        if (f->heads[i] == head && slice_equal(f->names[i], m->name)) {
            gap->field = 1u << i;
        }
    }
    gap->size = (uint32_t)(m->value.data - at);
    gap->mask = gap->size <= sizeof(bytes16) ? (1u << gap->size) - 1 : UINT32_MAX;
    if (gap->size <= sizeof(bytes16)) {
        memcpy(gap->bytes + sizeof(bytes16), at, gap->size);
    }
    return true;
}

static inline void set_kinds(struct mill_cell *cells, uint32_t fields, enum mill_kind kind)
{
    for (; fields != 0; fields &= fields - 1) {
        cells[__builtin_ctz(fields)] = (struct mill_cell){.kind = (uint16_t)kind};
    }
}

static inline uint32_t first_bits(uint32_t count)
{
    return (uint32_t)(((uint64_t)1 << count) - 1);
}

/* A pass over the members of an object. */
struct field_pass {
    const char *at; /* as for pass_member */
    const char *last;
    struct gap *gap;
    struct mill_cell *cells;
    uint32_t missing; /* a bit for each field that is still to be read */
};

/* Pass a member, and read it if it is missing. @return as pass_member */
__attribute__((always_inline)) static inline bool take_member(struct mill_fields *f,
                                                              struct field_pass *p)
{
    struct gap *gap = p->gap;
    struct slice token;
    bool is_text = false;
    if (__builtin_expect(is_gap_at(gap, p->at, p->last), 1)) {
        token.data = p->at + gap->size;
        token.size = (size_t)(pass_value(token.data, p->last, &is_text) - token.data);
    } else {
        struct plain_member m;
        if (!learn_gap(f, gap, p->at, p->last, &m)) {
            return false;
        }
        token = m.value;
        is_text = m.is_text;
    }
    p->at = token.data + token.size;
    p->gap += gap < f->gaps + GAPS_MAX;
    if ((gap->field & p->missing) != 0) { /* of several members with one name, the first counts */
        p->missing ^= gap->field;
        p->cells[__builtin_ctz(gap->field)] = is_unescaped(token, is_text)
                                                  ? cell_of_unescaped(token, is_text)
                                                  : (struct mill_cell){.kind = MILL_BOXED};
    }
    return true;
}

/* @param missing  a bit for each field to read */
static void read_missing(struct mill_fields *f, const char *text, size_t size, uint32_t missing)
{
    if (missing == 0 || !is_searchable(text, size)) {
        set_kinds(f->cells, missing, MILL_BOXED);
        return;
    }
    struct field_pass p = {text, text + size - sizeof(bytes16), f->gaps, f->cells, missing};
    while (p.missing != 0) {
        if (!take_member(f, &p)) {
            bool has_ended = p.at < text + size && *p.at == '}';
            set_kinds(f->cells, p.missing, has_ended ? MILL_EMPTY : MILL_BOXED);
            return;
        }
    }
}

/* @param row  gets the object, and then its fields. @return its end; NULL for an unusual form */
static inline const char *read_element(struct mill_fields *f, const char *at, const char *end,
                                       struct mill_cell *row)
{
    if (at >= end || *at != '{') {
        return NULL;
    }
    struct field_pass p = {at, end - sizeof(bytes16), f->gaps, row + 1, first_bits(f->count)};
    while (*p.at != '}') {
        if (!take_member(f, &p) || end - p.at < 2) {
            return NULL;
        }
    }
    set_kinds(p.cells, p.missing, MILL_EMPTY);
    *row = cell_bytes(MILL_RECORD, (struct slice){at, (size_t)(p.at + 1 - at)});
    return p.at + 1;
}

int32_t mill_fields_read_list(struct mill_fields *f, const struct mill_cell *list,
                              struct mill_cell *cells, uint32_t cells_max)
{
    const char *at = list->ptr + 1;
    const char *end = list->ptr + list->len;
    uint32_t width = 1 + f->count;
    for (uint32_t count = 1; list->len >= sizeof(bytes16) && count * width <= cells_max; count++) {
        at = read_element(f, at, end, cells);
        if (at == end - 1) {
            return (int32_t)count;
        }
        if (at == NULL || *at != ',') {
            break;
        }
        at += 1 + (at[1] == ' ');
        cells += width;
    }
    return 0;
}

void mill_fields_read(struct mill_fields *f, const char *text, size_t size)
{
    read_missing(f, text, size, first_bits(f->count));
}

void mill_fields_expect(struct mill_fields *f, uint32_t names_hash)
{
    f->expected_count = f->count;
    f->expected_hash = names_hash;
}

void mill_fields_take(struct mill_fields *f, const struct mill_cell *record)
{
    uint32_t missing = first_bits(f->count);
    if (record->known > 0 && record->known == parsed_fields_size(f->expected_count) &&
        parsed_fields_read(record->ptr, f->expected_count, f->expected_hash, f->cells)) {
        missing ^= first_bits(f->expected_count);
    }
    if (missing != 0) {
        read_missing(f, record->ptr, record->len, missing);
    }
}
