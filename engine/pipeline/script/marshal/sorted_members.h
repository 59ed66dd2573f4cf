/*
 * The members of an object, sorted, so that equal tables are written as equal bytes.
 */
#pragma once

#include <stdlib.h>

#include "base/check.h"
#include "pipeline/script/marshal/writer.h"

#define FEW_NAMES 16 /* this many are sorted by insertion, even in a state */

/* Names of different types are in the order of the types' names, but integers are numbers. */
enum name_rank {
    FALSE_NAME,
    TRUE_NAME,
    CDATA_NAME,
    FUNCTION_NAME,
    NUMBER_NAME,
    LONG_NAME,
    STRING_NAME,
    TABLE_NAME,
    THREAD_NAME,
    USERDATA_NAME
};

struct member {
    uint64_t order; /* the rank, then the first four bytes of a string */
    TValue name;
    TValue value;
};

static inline enum name_rank rank_of(const GCtab *context, const TValue *name)
{
    if (marshal_long(context, name) != NULL) {
        return LONG_NAME;
    }
    if (tvisnumber(name) || tviscint(name)) {
        return NUMBER_NAME;
    }
    if (tvisbool(name)) {
        return tvistrue(name) ? TRUE_NAME : FALSE_NAME;
    }
    return tviscdata(name)    ? CDATA_NAME
           : tvisfunc(name)   ? FUNCTION_NAME
           : tvistab(name)    ? TABLE_NAME
           : tvisthread(name) ? THREAD_NAME
                              : USERDATA_NAME;
}

static inline uint64_t order_of(const GCtab *context, const TValue *name)
{
    if (!tvisstr(name)) {
        return (uint64_t)rank_of(context, name) << 32;
    }
    /* A string has a NUL at its end, and takes whole words of four bytes. */
    const GCstr *s = strV(name);
    uint32_t first = bytes_get_u32(strdata(s));
    return (uint64_t)STRING_NAME << 32 | (s->len < 4 ? first & ~(UINT32_MAX >> 8 * s->len) : first);
}

static inline int compare_numbers(const TValue *a, const TValue *b)
{
    if (tvisnumber(a) && tvisnumber(b)) {
        return (numberVnum(a) > numberVnum(b)) - (numberVnum(a) < numberVnum(b));
    }
    int32_t order = lj_cint_cmp(a, b);
    if (order == CINT_EQ) {
        return tvisnumber(a) - tvisnumber(b);
    }
    return order == CINT_LT ? -1 : 1;
}

static inline int compare_members(const void *left, const void *right)
{
    const struct member *a = left;
    const struct member *b = right;
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    if (tvisstr(&a->name)) {
        return lj_str_cmp(strV(&a->name), strV(&b->name));
    }
    if (a->order >> 32 == LONG_NAME) {
        return marshal_compare_longs(&a->name, &b->name);
    }
    return a->order >> 32 == NUMBER_NAME ? compare_numbers(&a->name, &b->name) : 0;
}

static inline void add_member(const struct writer *w, struct member *all, uint32_t at, TValue name,
                              TValue value)
{
    struct member added = {order_of(w->context, &name), name, value};
    if (at < FEW_NAMES) {
        for (; at > 0 && compare_members(&added, &all[at - 1]) < 0; at--) {
            all[at] = all[at - 1];
        }
    }
    all[at] = added;
}

static inline bool is_null_text(const TValue *text)
{
    return tvisstr(text) && slice_is((struct slice){strVdata(text), strV(text)->len}, "null");
}

/* Add the members that are null, which only the table's texts record. @return the new count of
 * members */
static inline uint32_t add_nulls(const struct writer *w, GCtab *t, const GCtab *texts,
                                 struct member *all, uint32_t count)
{
    for (uint32_t place = 0; place < marshal_places(texts); place++) {
        TValue name;
        const TValue *text = marshal_member(texts, place, &name);
        if (is_null_text(text)) {
            const TValue *value = lj_tab_get(w->L, t, &name);
            if (tvisnil(value)) {
                add_member(w, all, count++, name, *value);
            }
        }
    }
    return count;
}

/* Append the members of a table to w->members. @return how many */
static inline uint32_t push_members(const struct writer *w, GCtab *t, const GCtab *texts)
{
    size_t room = (size_t)marshal_places(t) + (texts != NULL ? marshal_places(texts) : 0);
    int rc = buffer_reserve(w->members, room * sizeof(struct member));
    check(rc == 0);
    struct member *all = (void *)(w->members->data + w->members->size);
    uint32_t count = 0;
    for (uint32_t place = 0, places = marshal_places(t); place < places; place++) {
        TValue name;
        const TValue *value = marshal_member(t, place, &name);
        if (!tvisnil(value)) {
            add_member(w, all, count++, name, *value);
        }
    }
    uint32_t total = texts != NULL ? add_nulls(w, t, texts, all, count) : count;
    if (total > FEW_NAMES && (w->captured == NULL || total > count)) {
        qsort(all, total, sizeof *all, compare_members);
    }
    w->members->size += total * sizeof *all;
    return total;
}

/* Returns a copy, because the members of inner tables may move the list. */
static inline struct member member_at(const struct writer *w, size_t first, uint32_t i)
{
    const struct member *all = (void *)(w->members->data + first);
    return all[i];
}

/*
 * Sort the members of a small table in less time than push_members does, if its names are strings
 * that differ in their first bytes.
 * @param nodes  out: the members' places in the hash part. @return how many; -1 for other tables
 */
static inline int sort_few_members(const GCtab *t, uint8_t nodes[FEW_NAMES])
{
    if (t->asize > 0 || t->hmask >= FEW_NAMES) {
        return -1;
    }
    uint64_t keys[FEW_NAMES + 1]; /* a name's first bytes, then its place; after a 0 */
    int count = 0;
    keys[0] = 0;
    for (uint32_t place = 0; place <= t->hmask; place++) {
        const Node *node = &noderef(t->node)[place];
        if (tvisnil(&node->val)) {
            continue;
        }
        if (!tvisstr(&node->key)) {
            return -1;
        }
        uint64_t key = order_of(NULL, &node->key) << 8 | place;
        int at = count++;
        for (; keys[at] > key; at--) {
            keys[at + 1] = keys[at];
        }
        if (keys[at] >> 8 == key >> 8) {
            return -1;
        }
        keys[at + 1] = key;
    }
    for (int i = 0; i < count; i++) {
        nodes[i] = (uint8_t)keys[i + 1];
    }
    return count;
}
