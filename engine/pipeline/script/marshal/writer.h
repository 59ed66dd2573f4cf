/*
 * What the functions that write tables share.
 */
#pragma once

#include "pipeline/script/marshal/numbers.h"
#include "pipeline/script/marshal/texts.h"

struct writer {
    lua_State *L;
    GCtab *context;
    struct buffer *b;
    const GCtab *null;
    GCtab *captured;
    struct buffer *members; /* of the tables that are being written, outer ones first */
    struct buffer *met;     /* for a state: the addresses of its inner tables so far */
    GCtab *holes;
    int32_t hole_values;
    bool changes;
    bool drops_texts;
    bool has_emptied;
    bool has_stopped;
};

static inline struct writer writer_of(lua_State *L, GCtab *context, struct buffer *b)
{
    return (struct writer){
        .L = L,
        .context = context,
        .b = b,
        .null = marshal_table(context, MARSHAL_NULL),
        .members = marshal_buffer(context, MARSHAL_SCRATCH),
    };
}

/* The hidden texts of a table's numbers and nulls (values/spelling.lua). */
struct spelling {
    GCtab *of; /* NULL: the table has no texts */
    bool is_object;
    bool are_checked; /* texts_are_checked; only checked_texts_of sets it */
};

static inline struct spelling texts_of(const GCtab *context, const GCtab *t)
{
    const GCtab *meta = tabref(t->metatable);
    if (meta == NULL || meta->asize < TEXTS_CHECKED || !tvistab(arrayslot(meta, TEXTS_MARK)) ||
        tabV(arrayslot(meta, TEXTS_MARK)) != marshal_table(context, MARSHAL_MARK) ||
        !tvistab(arrayslot(meta, TEXTS_ALL))) {
        return (struct spelling){.is_object = meta == marshal_table(context, MARSHAL_OBJECT)};
    }
    return (struct spelling){.of = tabV(arrayslot(meta, TEXTS_ALL)),
                             .is_object = tvistruecond(arrayslot(meta, TEXTS_IS_OBJECT))};
}

static inline struct spelling checked_texts_of(const GCtab *context, GCtab *t)
{
    struct spelling texts = texts_of(context, t);
    texts.are_checked = texts.of != NULL && texts_are_checked(t, tabref(t->metatable));
    return texts;
}

/* Warn if a table that is written has a field only through __index (inherited.c). */
void marshal_note_inherited(const struct writer *w, GCtab *t);

/* A table is a list if its names are 1 to n. An empty table is a list, unless it is marked as an
 * object.
 * @return n, or -1 */
static inline int32_t length_of(const GCtab *t, bool is_object)
{
    uint32_t count = 0;
    double highest = 0;
    const Node *nodes = noderef(t->node);
    for (uint32_t i = 0; i <= t->hmask; i++) {
        if (!tvisnil(&nodes[i].val)) {
            double name = tvisnumber(&nodes[i].key) ? numberVnum(&nodes[i].key) : 0;
            if (name < 1 || name > INT32_MAX || name != (double)(int32_t)name) {
                return -1;
            }
            highest = name > highest ? name : highest;
            count++;
        }
    }
    uint32_t last = 0;
    for (uint32_t i = 1; i < t->asize; i++) {
        if (!tvisnil(arrayslot(t, i))) {
            last = i;
            count++;
        }
    }
    bool has_zero = t->asize > 0 && !tvisnil(arrayslot(t, 0));
    bool has_gap = last > count || highest > count;
    return has_zero || has_gap || (count == 0 && is_object) ? -1 : (int32_t)count;
}

/* Whether an empty table seems to be meant as an object. LuaJIT leaves a name in its node when the
 * value becomes nil, but may free the string. No row may depend on this: a new key can take the
 * node, a shuffle does not keep it, and `list.name = nil` makes one. */
static inline bool had_names(const GCtab *t)
{
    for (uint32_t i = 0; i <= t->hmask && t->asize == 0; i++) {
        if (tvisstr(&noderef(t->node)[i].key)) {
            return true;
        }
    }
    return false;
}

static inline void leave_hole(struct writer *w, const TValue *v, size_t depth)
{
    if (w->holes == NULL) {
        w->holes = lj_tab_new(w->L, 7, 0);
    }
    *marshal_append(w->L, w->holes, &w->hole_values) = *v;
    setnumV(marshal_append(w->L, w->holes, &w->hole_values), (double)w->b->size);
    setnumV(marshal_append(w->L, w->holes, &w->hole_values), (double)depth);
    w->has_stopped = !tviscdata(v);
}

static inline void leave_table(struct writer *w, GCtab *t, size_t depth)
{
    TValue v;
    settabV(w->L, &v, t);
    leave_hole(w, &v, depth);
}

static inline int32_t finish(const struct writer *w)
{
    int32_t result = (w->changes ? MARSHAL_CHANGES : 0) |
                     (w->drops_texts ? MARSHAL_DROPS_TEXTS : 0) |
                     (w->has_emptied ? MARSHAL_HAS_EMPTIED : 0);
    if (w->holes == NULL) {
        return result;
    }
    settabV(w->L, arrayslot(w->context, MARSHAL_HOLES), w->holes);
    lj_gc_anybarriert(w->L, w->context);
    return result | MARSHAL_HAS_HOLES;
}
