/*
 * Finds the tables that a value has in more than one place.
 */
#include "base/limits.h"
#include "pipeline/script/marshal/marshal.h"

#define FIRST_BITS 4 /* a small state needs no larger hash table */

/* A table is entered at most twice, and the second time marks all tables inside it. */
static void enter(lua_State *L, GCtab *is_twice, const GCtab *null, const GCtab *t, size_t depth)
{
    if (depth > LIMIT_VALUE_DEPTH_MAX) {
        return;
    }
    for (uint32_t place = 0, places = marshal_places(t); place < places; place++) {
        TValue name;
        const TValue *v = marshal_member(t, place, &name);
        TValue *mark = tvistab(v) && tabV(v) != null ? lj_tab_set(L, is_twice, v) : NULL;
        if (mark != NULL && !tvistrue(mark)) {
            bool was_met = !tvisnil(mark);
            setboolV(mark, was_met);
            enter(L, is_twice, null, tabV(v), depth + 1);
        }
    }
}

GCtab *mill_marshal_aliases(lua_State *L, GCtab *context, const GCtab *t)
{
    GCtab *is_twice = lj_tab_new(L, 0, FIRST_BITS);
    enter(L, is_twice, marshal_table(context, MARSHAL_NULL), t, 1);
    return is_twice;
}
