/*
 * The keys of a table, in the order in which `pairs` gives them to scripts.
 */
#include <stdlib.h>

#include "pipeline/script/marshal/numbers.h"

enum rank { RANK_NUMBER, RANK_LONG, RANK_STRING, RANK_BOOLEAN, RANK_OTHER };

static inline enum rank rank_of(const GCtab *context, const TValue *key)
{
    if (tvisstr(key)) {
        return RANK_STRING;
    }
    if (tvisnumber(key) || tviscint(key)) {
        return RANK_NUMBER;
    }
    if (marshal_long(context, key) != NULL) {
        return RANK_LONG;
    }
    return tvisbool(key) ? RANK_BOOLEAN : RANK_OTHER;
}

static inline int compare_numbers(const TValue *a, const TValue *b)
{
    if (tvisnumber(a) && tvisnumber(b)) {
        return (numberVnum(a) > numberVnum(b)) - (numberVnum(a) < numberVnum(b));
    }
    int32_t order = lj_cint_cmp(a, b);
    if (order == CINT_EQ) { /* 2^60 and 2LL^60 are two keys */
        return (int)tviscdata(a) - (int)tviscdata(b);
    }
    return order == CINT_LT ? -1 : 1;
}

static inline int compare_keys(const void *left, const void *right, void *context)
{
    const TValue *a = left;
    const TValue *b = right;
    enum rank rank = rank_of(context, a);
    if (rank != rank_of(context, b)) {
        return rank < rank_of(context, b) ? -1 : 1;
    }
    if (rank == RANK_STRING) {
        return lj_str_cmp(strV(a), strV(b));
    }
    if (rank == RANK_LONG) {
        return marshal_compare_longs(a, b);
    }
    return rank == RANK_NUMBER ? compare_numbers(a, b) : (int)tvistrue(a) - (int)tvistrue(b);
}

static bool is_sorted(GCtab *context, const TValue *keys, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (compare_keys(&keys[i - 1], &keys[i], context) > 0) {
            return false;
        }
    }
    return true;
}

GCtab *mill_marshal_sorted_keys(lua_State *L, GCtab *context, const GCtab *t)
{
    uint32_t count = 0;
    TValue key;
    for (uint32_t place = 0; place < marshal_places(t); place++) {
        count += !tvisnil(marshal_member(t, place, &key));
    }
    GCtab *list = lj_tab_new(L, count + 1, 0);
    setintV(arrayslot(list, 0), (int32_t)count);
    TValue *keys = arrayslot(list, 1);
    for (uint32_t place = 0, i = 0; i < count; place++) {
        if (!tvisnil(marshal_member(t, place, &key))) {
            keys[i++] = key;
        }
    }
    if (!is_sorted(context, keys, count)) {
        qsort_r(keys, count, sizeof *keys, compare_keys, context);
    }
    return list;
}
