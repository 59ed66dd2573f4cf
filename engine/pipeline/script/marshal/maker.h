/*
 * What the functions that make tables share.
 *
 * Whole numbers within 2^53 become Lua numbers, larger ones int64_t or uint64_t. nil inside an
 * array or a map becomes mill.null. An empty map is marked, so that it stays an object. The texts
 * of numbers stay with their tables, unseen (lua/tidemill/values/spelling.lua).
 */
#pragma once

#include <math.h>

#include "pipeline/script/marshal/texts.h"

#define FEW_MEMBERS 32 /* members collected before their table is made, to know its size */

struct maker {
    lua_State *L;
    GCtab *context;
    enum marshal_request request; /* any request but MARSHAL_TAKE ends the work */
    TValue detail;                /* of that request */
};

/* ask, ask_with and fail return false. */
static inline bool ask(struct maker *m, enum marshal_request request)
{
    m->request = request;
    setboolV(&m->detail, 0);
    return false;
}

static inline bool ask_with(struct maker *m, enum marshal_request request, GCstr *text)
{
    m->request = request;
    setstrV(m->L, &m->detail, text);
    return false;
}

static inline bool fail(struct maker *m, const char *message)
{
    return ask_with(m, MARSHAL_FAIL, lj_str_newz(m->L, message));
}

/* Builds a maker's result: the table, or the box. @param v is read only if nothing is asked */
static inline GCtab *result_of(const struct maker *m, const TValue *v)
{
    if (m->request == MARSHAL_TAKE && tvistab(v)) {
        return tabV(v);
    }
    GCtab *box = marshal_table(m->context, MARSHAL_BOX);
    *arrayslot(box, 1) = m->request == MARSHAL_TAKE ? *v : m->detail;
    setintV(arrayslot(box, 2), (int32_t)m->request);
    lj_gc_anybarriert(m->L, box);
    return box;
}

/* Stores every NaN as the canonical NaN: LuaJIT uses the bits of other NaNs for objects. */
static inline void set_number(TValue *v, double number)
{
    if (isnan(number)) {
        setnanV(v);
    } else {
        setnumV(v, number);
    }
}

static inline void set_integer(lua_State *L, TValue *v, uint64_t bits, bool is_unsigned)
{
    CTypeID type = is_unsigned && bits > INT64_MAX ? CTID_UINT64 : CTID_INT64;
    if (cint_issmall(bits, type)) {
        setnumV(v, (double)(int64_t)bits);
        return;
    }
    type += marshal_are_all_whole(L) ? CINT_TOWHOLE : 0;
    GCcdata *integer = lj_cdata_new_(L, type, sizeof bits);
    cint_bits(integer) = bits;
    setcdataV(L, v, integer);
}

static inline void set_string(lua_State *L, TValue *v, const char *text, size_t size)
{
    GCstr *s = lj_str_new(L, text, size);
    setstrV(L, v, s);
}

/* @return false if the cell has no number, string or boolean; then the value is nil */
static inline bool set_scalar(lua_State *L, TValue *v, const struct mill_cell *cell)
{
    if (cell->kind == MILL_NUMBER) {
        set_number(v, cell->num);
    } else if (cell->kind == MILL_STRING) {
        set_string(L, v, cell->ptr, cell->len);
    } else if (cell->kind == MILL_BOOLEAN) {
        setboolV(v, cell->len != 0);
    } else if (cell->kind == MILL_INT64 || cell->kind == MILL_UINT64) {
        set_integer(L, v, cell->u64, cell->kind == MILL_UINT64);
    } else {
        setnilV(v);
        return false;
    }
    return true;
}

static inline void show_null(const struct maker *m, TValue *v)
{
    if (tvisnil(v)) {
        *v = *arrayslot(m->context, MARSHAL_NULL);
    }
}

/* Compares bytes without a call of memcmp. @param size from 1 to 16 */
static inline bool is_same(const char *a, const char *b, size_t size)
{
    if (size < 4) {
        return a[0] == b[0] && a[size / 2] == b[size / 2] && a[size - 1] == b[size - 1];
    }
    if (size < 8) {
        return memcmp(a, b, 4) == 0 && memcmp(a + size - 4, b + size - 4, 4) == 0;
    }
    return memcmp(a, b, 8) == 0 && memcmp(a + size - 8, b + size - 8, 8) == 0;
}

/* Returns the Lua string of a member's name, through a small cache. The same few names come again
 * and again, and LuaJIT's table of all strings is too large for the processor's caches. */
static inline GCstr *name_of(const struct maker *m, const char *text, size_t size)
{
    if (size == 0 || size > 16) {
        return lj_str_new(m->L, text, size);
    }
    const uint8_t *bytes = (const uint8_t *)text;
    uint32_t mix = (uint32_t)size | (uint32_t)bytes[0] << 8 | (uint32_t)bytes[size / 2] << 16 |
                   (uint32_t)bytes[size - 1] << 24;
    TValue *known =
        arrayslot(m->context, MARSHAL_NAMES + (mix * 0x9e3779b1u >> (32 - MARSHAL_NAME_BITS)));
    if (!tvisstr(known) || strV(known)->len != size || !is_same(strVdata(known), text, size)) {
        set_string(m->L, known, text, size);
        lj_gc_anybarriert(m->L, m->context);
    }
    return strV(known);
}

static inline GCtab *new_object(lua_State *L, uint32_t count)
{
    GCtab *t = lj_tab_new(L, 0, count <= 1 ? count : 32 - (uint32_t)__builtin_clz(count - 1));
    t->nomm = 0; /* its names may be those of metamethods */
    return t;
}

/* The place of a member in a table that is being made. */
static inline TValue *place_of(lua_State *L, GCtab *t, GCstr *name)
{
    Node *node = hashstr(t, name);
    if (t->hmask == 0 || !tvisnil(&node->key)) {
        return lj_tab_setstr(L, t, name);
    }
    setstrV(L, &node->key, name);
    return &node->val;
}

static inline bool attach_texts(struct maker *m, GCtab *t, const struct new_texts *texts,
                                bool is_object)
{
    if (!tvistrue(arrayslot(m->context, MARSHAL_HAS_TEXTS))) {
        return ask(m, MARSHAL_TEXTS);
    }
    GCtab *meta = marshal_texts_meta(m->L, m->context, t, texts, is_object);
    setgcref(t->metatable, obj2gco(meta));
    return true;
}

static inline bool end_object(struct maker *m, GCtab *t, const struct new_texts *texts,
                              bool is_empty)
{
    if (texts->count > 0) {
        return attach_texts(m, t, texts, true);
    }
    if (is_empty) {
        setgcref(t->metatable, obj2gco(marshal_table(m->context, MARSHAL_OBJECT)));
    }
    return true;
}

/* Make a member's value of its JSON text (read_json.c). @param nulls  enum mill_nulls
 * @param text  in its object  @param texts  of the member's table */
bool marshal_read_member(struct maker *m, size_t nulls, TValue *v, struct slice text,
                         const TValue *name, struct new_texts *texts);

/* The size of the array that a list gets by appending. Where `#` finds the end of a list with holes
 * depends on it. */
static inline uint32_t grown_size(uint32_t count)
{
    return count == 0 ? 0 : 1 + (2u << lj_fls((count - 1) | 1));
}

/* --- lists whose length is not known ahead --- */

struct elements {
    GCtab *t; /* NULL while the elements fit into `few` */
    int32_t count;
    TValue few[FEW_MEMBERS];
};

static inline GCtab *list_of(lua_State *L, struct elements *all)
{
    if (all->t == NULL) {
        all->t = lj_tab_new(L, grown_size((uint32_t)all->count), 0);
        for (int32_t i = 0; i < all->count; i++) {
            *arrayslot(all->t, i + 1) = all->few[i];
        }
    }
    return all->t;
}

static inline void add_element(lua_State *L, struct elements *all, TValue v)
{
    if (all->count < FEW_MEMBERS) {
        all->few[all->count++] = v;
    } else {
        *marshal_append(L, list_of(L, all), &all->count) = v;
    }
}
