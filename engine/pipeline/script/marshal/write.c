/*
 * Tables as msgpack and as JSON.
 */
#include <math.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/profile/activity.h"
#include "pipeline/data/decimal.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/script/marshal/partial.h"
#include "pipeline/script/marshal/sorted_members.h"

#define FEW_TABLES 16   /* this many are compared pairwise, without a hash table */
#define TRIED_MAX  1024 /* most bytes and places that mill_marshal_is_plain looks at */

static inline const GCstr *text_of(const struct writer *w, GCtab *texts, const TValue *name)
{
    const TValue *text = texts != NULL ? lj_tab_get(w->L, texts, name) : NULL;
    return text != NULL && tvisstr(text) ? strV(text) : NULL;
}

int32_t mill_marshal_length(lua_State *L, GCtab *context, GCtab *t)
{
    (void)L;
    return length_of(t, texts_of(context, t).is_object);
}

/* --- holes --- */

GCtab *mill_marshal_holes(lua_State *L, GCtab *context)
{
    (void)L;
    return marshal_table(context, MARSHAL_HOLES);
}

static size_t offset_at(GCtab *holes, int32_t i)
{
    return (size_t)numberVnum(lj_tab_getint(holes, i));
}

int32_t mill_marshal_fill(lua_State *L, GCtab *context, struct buffer *b, GCtab *holes, size_t end)
{
    WORKING_ON(WORK_PACKING);
    (void)L;
    setboolV(arrayslot(context, MARSHAL_HOLES), 0);
    struct buffer *added = marshal_buffer(context, MARSHAL_SCRATCH);
    if (b->failed || b->size == end || buffer_append(added, b->data + end, b->size - end) != 0) {
        return 0;
    }
    size_t behind = end; /* the end of the writer's bytes that have not moved yet */
    for (int32_t i = (int32_t)lj_tab_len(holes); i >= 3; i -= 3) {
        size_t at = offset_at(holes, i - 1);
        size_t from = i > 3 ? offset_at(holes, i - 3) - end : 0;
        size_t to = offset_at(holes, i) - end;
        check(at <= behind && from <= to && to <= added->size);
        memmove(b->data + at + to, b->data + at, behind - at);
        memcpy(b->data + at + from, added->data + from, to - from);
        behind = at;
    }
    marshal_trim(added);
    return 0;
}

/* The value of a name in a partial table; NULL if that member is not written. */
static inline const TValue *named_value(const struct writer *w, const GCtab *t, GCtab *texts,
                                        const TValue *name)
{
    const TValue *v = partial_place(t, strV(name));
    bool is_there = !tvisnil(v) || (texts != NULL && is_null_text(lj_tab_get(w->L, texts, name)));
    return is_there ? v : NULL;
}

/* --- msgpack --- */

/* Returns the end of a buffer if `size` bytes fit there, else NULL. The short forms below are
 * written in place, all others by data/msgpack.c. */
static inline char *room_for(const struct buffer *b, size_t size)
{
    size_t end = b->size + size;
    return end <= b->capacity && end <= b->max ? b->data + b->size : NULL;
}

static inline void pack_string(struct buffer *b, const GCstr *s)
{
    char *at = s->len < 32 ? room_for(b, 1 + 32) : NULL;
    if (at == NULL) {
        mill_pack_string(b, strdata(s), s->len);
        return;
    }
    uint32_t size = s->len;
    at[0] = (char)(0xa0 | size);
    for (uint32_t i = 0; i < size; i += 4) {
        memcpy(at + 1 + i, strdata(s) + i, 4);
    }
    b->size += 1 + size;
}

static inline void pack_number(struct buffer *b, double v)
{
    char *at = v > 0 && v <= 0x1p53 ? room_for(b, 9) : NULL;
    if (at == NULL) {
        mill_pack_number(b, v);
        return;
    }
    int64_t whole = (int64_t)v;
    uint64_t bits = (uint64_t)whole;
    uint8_t head = 0xcb;
    size_t width = 8;
    if ((double)whole != v) {
        memcpy(&bits, &v, sizeof bits);
    } else if (bits < 0x80) {
        head = (uint8_t)bits;
        width = 0;
    } else {
        int power = (bits > UINT8_MAX) + (bits > UINT16_MAX) + (bits > UINT32_MAX);
        head = (uint8_t)(0xcc + power);
        width = (size_t)1 << power;
        bits <<= 64 - 8 * width;
    }
    at[0] = (char)head;
    bytes_put_u64(at + 1, bits);
    b->size += 1 + width;
}

static inline void pack_head(struct buffer *b, bool is_map, uint32_t count)
{
    char *at = count < 16 ? room_for(b, 1) : NULL;
    if (at == NULL) {
        (is_map ? mill_pack_map : mill_pack_array)(b, count);
        return;
    }
    at[0] = (char)((is_map ? 0x80 : 0x90) | count);
    b->size++;
}

/* An emptied table is []. A state may keep one without a warning, so there it takes the long form
 * of [], by which unpack.c knows it again. */
static void pack_emptied(struct writer *w)
{
    if (w->captured != NULL) {
        mill_json_raw(w->b, "\xdc\0\0", 3);
        return;
    }
    w->has_emptied = true;
    pack_head(w->b, false, 0);
}

/* Whether an integer is read back as another type: a small integer as a number, a uint64_t that
 * fits as an int64_t, and any as a whole, if all are. */
static bool changes_type(lua_State *L, GCcdata *integer)
{
    bool is_whole = cint_iswhole(integer->ctypeid);
    if (is_whole || marshal_are_all_whole(L)) {
        return !is_whole;
    }
    uint64_t bits = cint_bits(integer);
    return integer->ctypeid == CTID_UINT64 ? (double)bits <= 0x1p63
                                           : fabs((double)(int64_t)bits) <= 0x1p53;
}

static void pack_sum(struct buffer *b, GCcdata *integer)
{
    uint64_t bits = cint_bits(integer);
    int128 units = cint_id(integer) == CTID_UINT64 ? (int128)bits : (int64_t)bits;
    struct mill_decimal d = decimal_make(units, 0);
    char bytes[DECIMAL_TEXT_BYTES];
    struct slice text = decimal_format(&d, bytes);
    mill_pack_sum(b, (double)units, text.data, text.size);
}

static void pack_long(struct buffer *b, const struct marshal_long *integer)
{
    if (integer->is_sum) {
        mill_pack_sum(b, integer->near, integer->text, integer->size);
    } else {
        msgpack_add_spelled(b, integer->near, (struct slice){integer->text, integer->size});
    }
}

static void pack_integer(struct writer *w, GCcdata *integer)
{
    if (cint_iswhole(integer->ctypeid) && !marshal_are_all_whole(w->L)) {
        pack_sum(w->b, integer);
    } else if (cint_id(integer) == CTID_UINT64) {
        mill_pack_uint64(w->b, cint_bits(integer));
    } else {
        mill_pack_int64(w->b, (int64_t)cint_bits(integer));
    }
    w->changes |= w->captured != NULL && changes_type(w->L, integer);
}

static void pack_table(struct writer *w, GCtab *t, size_t depth);

static void pack_other(struct writer *w, const TValue *v, size_t depth)
{
    if (tvisbool(v)) {
        mill_pack_boolean(w->b, tvistrue(v));
    } else if (tviscint(v)) {
        pack_integer(w, cdataV(v));
    } else if (depth > 0 && marshal_decimal(w->context, v) != NULL) {
        mill_pack_decimal(w->b, marshal_decimal(w->context, v));
    } else if (marshal_long(w->context, v) != NULL) {
        pack_long(w->b, marshal_long(w->context, v));
    } else if (tvislightud(v)) {
        const struct buffer *outlines = partial_outlines(w->context);
        json_outline_pack_value(w->b, outlines, partial_part(outlines, v));
    } else {
        leave_hole(w, v, depth);
    }
}

__attribute__((always_inline)) static inline void pack_value(struct writer *w, const TValue *v,
                                                             size_t depth)
{
    if (tvisnumber(v)) {
        pack_number(w->b, numberVnum(v));
    } else if (tvisstr(v)) {
        pack_string(w->b, strV(v));
    } else if (tvistab(v)) {
        pack_table(w, tabV(v), depth);
    } else {
        pack_other(w, v, depth);
    }
}

/* Pack a member with its text, if it has a text that fits its value. @return whether it did */
static bool pack_spelled(struct writer *w, GCtab *texts, const TValue *name, const TValue *v)
{
    const GCstr *text = text_of(w, texts, name);
    if (text == NULL) {
        return false;
    }
    if (tvisnil(v)) {
        mill_pack_unseen_null(w->b);
        return true;
    }
    if (tvisnumber(v) && mill_pack_spelled(w->b, numberVnum(v), strdata(text), text->len)) {
        return true;
    }
    w->drops_texts |= w->captured != NULL;
    return false;
}

/* Most tables are young, and an old set has no young member (tools/luajit/young.patch). lj_tab_get
 * would call a function for each name that it compares. */
static inline bool has_name(lua_State *L, GCtab *set, GCtab *t)
{
    if (G(L)->gc.aged && isblack(obj2gco(set)) && iswhite(obj2gco(t))) {
        return false;
    }
    TValue name;
    settabV(L, &name, t);
    for (const Node *node = hashgcref(set, name.gcr); node != NULL; node = nextnode(node)) {
        if (node->key.u64 == name.u64) {
            return tvistruecond(&node->val);
        }
    }
    return false;
}

/* Whether a table's texts are empty, or include the text of a number that the table no longer
 * has. */
static bool loses_texts(const struct writer *w, GCtab *t, const GCtab *texts)
{
    bool has_one = false;
    for (uint32_t place = 0; place < marshal_places(texts); place++) {
        TValue name;
        const TValue *text = marshal_member(texts, place, &name);
        if (tvisstr(text) && tvisnil(lj_tab_get(w->L, t, &name)) && !is_null_text(text)) {
            return true;
        }
        has_one = has_one || tvisstr(text);
    }
    return !has_one;
}

/* Note whether a table would change when it is read back: a table that a function captured becomes
 * another table, and a metatable is lost. */
__attribute__((always_inline)) static inline void look_at(struct writer *w, GCtab *t,
                                                          struct spelling texts)
{
    if (tabref(t->metatable) == NULL) {
        w->changes = has_name(w->L, w->captured, t);
        return;
    }
    bool loses_meta = texts.of == NULL && !(texts.is_object && length_of(t, false) == 0);
    w->drops_texts |= texts.of != NULL && !texts.are_checked && loses_texts(w, t, texts.of);
    w->changes = loses_meta || has_name(w->L, w->captured, t);
}

/* Note a table for has_table_twice. A value that has its outermost table twice is too deep. */
static inline void meet(const struct writer *w, const GCtab *t, size_t depth)
{
    if (w->met == NULL || depth == 1) {
        return;
    }
    uintptr_t address = (uintptr_t)t;
    int rc = buffer_append(w->met, &address, sizeof address);
    check(rc == 0);
}

static void pack_object(struct writer *w, GCtab *t, GCtab *texts, size_t depth)
{
    size_t first = w->members->size;
    uint32_t count = push_members(w, t, texts);
    pack_head(w->b, true, count);
    for (uint32_t i = 0; i < count && !w->has_stopped; i++) {
        struct member m = member_at(w, first, i);
        if (tvisstr(&m.name)) {
            pack_string(w->b, strV(&m.name));
        } else if (tvisnumber(&m.name)) {
            pack_number(w->b, numberVnum(&m.name));
        } else {
            pack_other(w, &m.name, 0);
        }
        if (!w->has_stopped && (texts == NULL || !pack_spelled(w, texts, &m.name, &m.value))) {
            pack_value(w, &m.value, depth + 1);
        }
    }
    w->members->size = first;
}

/* @param meta  NULL, or has checked texts. @return false: it takes pack_object */
static inline bool pack_few_members(struct writer *w, const GCtab *t, const GCtab *meta,
                                    size_t depth)
{
    uint8_t places[FEW_NAMES];
    int count = sort_few_members(t, places);
    if (count <= 0) {
        return false;
    }
    pack_head(w->b, true, (uint32_t)count);
    for (int i = 0; i < count && !w->has_stopped; i++) {
        const Node *node = &noderef(t->node)[places[i]];
        pack_string(w->b, strV(&node->key));
        const GCstr *text = meta != NULL ? texts_find_checked(meta, &node->key) : NULL;
        if (text != NULL) {
            msgpack_add_spelled(w->b, numberVnum(&node->val),
                                (struct slice){strdata(text), text->len});
        } else {
            pack_value(w, &node->val, depth + 1);
        }
    }
    return true;
}

static void pack_partial(struct writer *w, GCtab *t, struct spelling texts, size_t depth)
{
    struct partial_walk walk = partial_begin(w->context, t);
    uint32_t count = 0;
    for (uint32_t at = walk.next; at != 0; at = json_part_at(walk.outlines, at)->next) {
        count += json_part_at(walk.outlines, at)->mark % 2 == 0;
    }
    for (uint32_t i = 0; i < walk.count; i++) {
        count += named_value(w, t, texts.of, shape_name(walk.shape, i)) != NULL;
    }
    if (count == 0 && !texts.is_object) {
        pack_emptied(w);
    } else {
        pack_head(w->b, true, count);
    }
    while (!w->has_stopped) {
        for (const struct json_part *p; (p = partial_next_part(&walk)) != NULL;) {
            json_outline_pack_member(w->b, walk.outlines, p);
        }
        const TValue *name = partial_next_name(&walk);
        if (name == NULL) {
            return;
        }
        const TValue *v = named_value(w, t, texts.of, name);
        if (v != NULL) {
            pack_string(w->b, strV(name));
        }
        if (v != NULL && (texts.of == NULL || !pack_spelled(w, texts.of, name, v))) {
            pack_value(w, v, depth + 1);
        }
    }
}

static void pack_table(struct writer *w, GCtab *t, size_t depth)
{
    if (t == w->null) {
        mill_pack_nil(w->b);
        return;
    }
    if (depth > LIMIT_VALUE_DEPTH_MAX) {
        leave_table(w, t, depth);
        return;
    }
    /* Tables that contain the same tables many times could be written almost without end. */
    if (w->b->failed) {
        return;
    }
    struct spelling texts = checked_texts_of(w->context, t);
    if (partial_has_rest(t)) {
        pack_partial(w, t, texts, depth);
        return;
    }
    if (tabref(t->metatable) != NULL && texts.of == NULL) {
        marshal_note_inherited(w, t);
    }
    meet(w, t, depth);
    if (w->captured != NULL && !w->changes) {
        look_at(w, t, texts);
    }
    const GCtab *checked = texts.are_checked ? tabref(t->metatable) : NULL;
    if ((texts.of == NULL || checked != NULL) && pack_few_members(w, t, checked, depth)) {
        return;
    }
    int32_t length = length_of(t, texts.is_object);
    if (length < 0) {
        pack_object(w, t, texts.of, depth);
        return;
    }
    if (length == 0 && had_names(t)) {
        pack_emptied(w);
        return;
    }
    pack_head(w->b, false, (uint32_t)length);
    for (int32_t i = 1; i <= length && !w->has_stopped; i++) {
        const TValue *v = lj_tab_getint(t, i);
        TValue name;
        setintV(&name, i);
        if (texts.of == NULL || !pack_spelled(w, texts.of, &name, v)) {
            pack_value(w, v, depth + 1);
        }
    }
}

static bool has_twice_of_few(const uintptr_t *met, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        for (size_t j = 0; j < i; j++) {
            if (met[i] == met[j]) {
                return true;
            }
        }
    }
    return false;
}

/* A table that a value contains twice is read back as two. */
static bool has_table_twice(const struct writer *w)
{
    const uintptr_t *met = (void *)w->met->data;
    size_t count = w->met->size / sizeof *met;
    if (count <= FEW_TABLES) {
        return has_twice_of_few(met, count);
    }
    int bits = 65 - __builtin_clzll(count);
    size_t size = (size_t)1 << bits;
    int rc = buffer_reserve(w->members, size * sizeof *met);
    check(rc == 0);
    uintptr_t *set = memset(w->members->data, 0, size * sizeof *met);
    for (size_t i = 0; i < count; i++) {
        size_t at = (uint64_t)met[i] * 0x9e3779b97f4a7c15u >> (64 - bits);
        for (; set[at] != 0; at = (at + 1) & (size - 1)) {
            if (set[at] == met[i]) {
                return true;
            }
        }
        set[at] = met[i];
    }
    return false;
}

static bool has_its_texts(struct writer *w, GCtab *t, GCtab *texts)
{
    for (uint32_t place = 0; place < marshal_places(texts); place++) {
        TValue name;
        const TValue *text = marshal_member(texts, place, &name);
        const TValue *v = tvisstr(text) ? lj_tab_get(w->L, t, &name) : NULL;
        if (v != NULL && !pack_spelled(w, texts, &name, v)) {
            return false;
        }
    }
    return true;
}

static inline bool is_plain_scalar(lua_State *L, const TValue *v, int64_t *room)
{
    if (tvisstr(v)) {
        *room -= strV(v)->len;
        return true;
    }
    return tvisnumber(v) || tvisbool(v) || (tviscint(v) && !changes_type(L, cdataV(v)));
}

static bool is_plain(struct writer *w, GCtab *t, size_t depth, int64_t *room);

static inline bool is_plain_member(struct writer *w, const TValue *v, size_t depth, int64_t *room)
{
    return tvisnumber(v) ||
           (tvistab(v) ? is_plain(w, tabV(v), depth + 1, room) : is_plain_scalar(w->L, v, room));
}

/* Whether a table could be written, and would be read back as it is.
 * @param room  bytes of strings, and places of tables, that may follow */
static bool is_plain(struct writer *w, GCtab *t, size_t depth, int64_t *room)
{
    if (t == w->null) {
        return true;
    }
    struct spelling texts = checked_texts_of(w->context, t);
    meet(w, t, depth);
    look_at(w, t, texts);
    *room -= marshal_places(t);
    bool is_so = !w->changes && *room >= 0 && depth <= LIMIT_VALUE_DEPTH_MAX &&
                 (texts.of == NULL || texts.are_checked || has_its_texts(w, t, texts.of));
    for (uint32_t i = 0; i < t->asize && is_so; i++) {
        is_so = tvisnil(arrayslot(t, i)) || is_plain_member(w, arrayslot(t, i), depth, room);
    }
    for (const Node *n = noderef(t->node), *last = n + t->hmask; n <= last && is_so; n++) {
        is_so = tvisnil(&n->val) ||
                (is_plain_scalar(w->L, &n->key, room) && is_plain_member(w, &n->val, depth, room));
    }
    return is_so;
}

int32_t mill_marshal_is_plain(lua_State *L, GCtab *context, GCtab *t, GCtab *captured)
{
    WORKING_ON(WORK_PACKING);
    struct writer w = writer_of(L, context, NULL);
    w.b = w.members; /* nobody reads it */
    w.captured = captured;
    w.met = marshal_buffer(context, MARSHAL_SECOND);
    int64_t room = TRIED_MAX;
    bool is_so = is_plain(&w, t, 1, &room) && room >= 0;
    w.members->size = 0;
    return is_so && !w.drops_texts && !has_table_twice(&w);
}

int32_t mill_marshal_pack(lua_State *L, GCtab *context, struct buffer *b, GCtab *t, size_t depth)
{
    WORKING_ON(WORK_PACKING);
    struct writer w = writer_of(L, context, b);
    pack_table(&w, t, depth);
    marshal_trim(w.members);
    return finish(&w);
}

int32_t mill_marshal_pack_kept(lua_State *L, GCtab *context, struct buffer *b, GCtab *t,
                               GCtab *captured)
{
    WORKING_ON(WORK_PACKING);
    struct writer w = writer_of(L, context, b);
    w.captured = captured;
    w.met = marshal_buffer(context, MARSHAL_SECOND);
    pack_table(&w, t, 1);
    int32_t twice = !b->failed && has_table_twice(&w) ? MARSHAL_CHANGES | MARSHAL_HAS_ALIAS : 0;
    marshal_trim(w.met);
    marshal_trim(w.members);
    return finish(&w) | twice;
}

/* --- JSON --- */

static inline void add_byte(struct buffer *b, char c)
{
    char *at = room_for(b, 1);
    if (at == NULL) {
        mill_json_raw(b, &c, 1);
        return;
    }
    b->size++;
    *at = c;
}

static void json_table(struct writer *w, GCtab *t, size_t depth);

static void json_value(struct writer *w, const TValue *v, size_t depth)
{
    if (tvisstr(v)) {
        mill_json_string(w->b, strVdata(v), strV(v)->len);
    } else if (tvistab(v)) {
        json_table(w, tabV(v), depth);
    } else if (tvislightud(v)) {
        const struct buffer *outlines = partial_outlines(w->context);
        json_outline_add_value(w->b, outlines, partial_part(outlines, v));
    } else if (tvisbool(v)) {
        mill_json_boolean(w->b, tvistrue(v));
    } else if (tvisnil(v)) {
        mill_json_raw(w->b, "null", 4);
    } else if (tviscint(v) && cint_id(cdataV(v)) == CTID_INT64) {
        mill_json_int64(w->b, (int64_t)cint_bits(cdataV(v)));
    } else if (tviscint(v)) {
        mill_json_uint64(w->b, cint_bits(cdataV(v)));
    } else if (marshal_decimal(w->context, v) != NULL) {
        mill_json_decimal(w->b, marshal_decimal(w->context, v));
    } else if (marshal_long(w->context, v) != NULL) {
        const struct marshal_long *integer = marshal_long(w->context, v);
        mill_json_raw(w->b, integer->text, integer->size);
    } else if (!tvisnumber(v) || !mill_json_number(w->b, numberVnum(v))) {
        leave_hole(w, v, depth);
    }
}

static void json_name(struct writer *w, const TValue *name)
{
    if (tvisstr(name)) {
        mill_json_string(w->b, strVdata(name), strV(name)->len);
    } else if (tviscint(name) || marshal_long(w->context, name) != NULL ||
               (tvisnumber(name) && isfinite(numberVnum(name)))) {
        add_byte(w->b, '"');
        json_value(w, name, 0);
        add_byte(w->b, '"');
    } else {
        leave_hole(w, name, 0);
        w->has_stopped = true;
    }
    add_byte(w->b, ':');
}

static void json_member(struct writer *w, GCtab *texts, const TValue *name, const TValue *v,
                        size_t depth)
{
    const GCstr *text = tvisnumber(v) ? text_of(w, texts, name) : NULL;
    if (text == NULL || !mill_json_spelled(w->b, numberVnum(v), strdata(text), text->len)) {
        json_value(w, v, depth);
    }
}

static void json_object(struct writer *w, GCtab *t, GCtab *texts, size_t depth)
{
    size_t first = w->members->size;
    uint32_t count = push_members(w, t, texts);
    add_byte(w->b, '{');
    for (uint32_t i = 0; i < count && !w->has_stopped; i++) {
        struct member m = member_at(w, first, i);
        if (i > 0) {
            add_byte(w->b, ',');
        }
        json_name(w, &m.name);
        if (!w->has_stopped) {
            json_member(w, texts, &m.name, &m.value, depth + 1);
        }
    }
    add_byte(w->b, '}');
    w->members->size = first;
}

static void json_partial(struct writer *w, GCtab *t, struct spelling texts, size_t depth)
{
    struct partial_walk walk = partial_begin(w->context, t);
    char sign = '{';
    while (!w->has_stopped) {
        for (const struct json_part *p; (p = partial_next_part(&walk)) != NULL; sign = ',') {
            json_outline_add_member(w->b, walk.outlines, p, sign);
        }
        const TValue *name = partial_next_name(&walk);
        if (name == NULL) {
            break;
        }
        const TValue *v = named_value(w, t, texts.of, name);
        if (v != NULL) {
            add_byte(w->b, sign);
            sign = ',';
            json_name(w, name);
            json_member(w, texts.of, name, v, depth + 1);
        }
    }
    if (sign == '{') {
        mill_json_raw(w->b, texts.is_object ? "{}" : "[]", 2);
        w->has_emptied |= !texts.is_object;
    } else {
        add_byte(w->b, '}');
    }
}

static void json_table(struct writer *w, GCtab *t, size_t depth)
{
    if (t == w->null) {
        mill_json_raw(w->b, "null", 4);
        return;
    }
    if (depth > LIMIT_VALUE_DEPTH_MAX) {
        leave_table(w, t, depth);
        return;
    }
    if (w->b->failed) {
        return;
    }
    struct spelling texts = texts_of(w->context, t);
    if (partial_has_rest(t)) {
        json_partial(w, t, texts, depth);
        return;
    }
    if (tabref(t->metatable) != NULL && texts.of == NULL) {
        marshal_note_inherited(w, t);
    }
    int32_t length = length_of(t, texts.is_object);
    if (length < 0) {
        json_object(w, t, texts.of, depth);
        return;
    }
    w->has_emptied |= length == 0 && had_names(t);
    add_byte(w->b, '[');
    for (int32_t i = 1; i <= length && !w->has_stopped; i++) {
        TValue name;
        setintV(&name, i);
        if (i > 1) {
            add_byte(w->b, ',');
        }
        json_member(w, texts.of, &name, lj_tab_getint(t, i), depth + 1);
    }
    add_byte(w->b, ']');
}

int32_t mill_marshal_json(lua_State *L, GCtab *context, struct buffer *b, GCtab *t, size_t depth)
{
    WORKING_ON(WORK_PACKING);
    struct writer w = writer_of(L, context, b);
    json_table(&w, t, depth);
    marshal_trim(w.members);
    return finish(&w);
}
