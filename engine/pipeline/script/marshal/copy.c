/*
 * Copies of tables.
 */
#include "base/limits.h"
#include "base/profile/activity.h"
#include "pipeline/script/marshal/maker.h"
#include "pipeline/script/marshal/numbers.h"
#include "pipeline/script/marshal/partial.h"

/* One call copies at most this many tables, and leaves the rest to Lua. Copying a table that
 * contains the same tables many times can take almost for ever, and only Lua code can be
 * stopped. */
#define TABLES_MAX 4096

struct copier {
    struct maker m;
    bool finds_views;
    uint32_t table_count;
    GCtab *rest; /* NULL, or the list of MARSHAL_REST */
    int32_t rest_values;
};

/* How many elements the array of a table has before its first hole; 0 if it has an element 0. */
static inline uint32_t leading_elements(const GCtab *t)
{
    uint32_t place = 0;
    while (place < t->asize && tvisnil(arrayslot(t, place)) == (place == 0)) {
        place++;
    }
    return place > 0 ? place - 1 : 0;
}

/* Whether a table may be copied as it is laid out. It must not be mostly empty, and `#` must find
 * the same end as in a table that got the members one by one. */
static inline bool is_compact(const GCtab *t, uint32_t elements)
{
    if (t->asize != grown_size(elements)) {
        return false;
    }
    for (uint32_t i = elements + 1; i < t->asize; i++) {
        if (!tvisnil(arrayslot(t, i))) {
            return false;
        }
    }
    uint32_t count = elements;
    for (uint32_t i = 0; i <= t->hmask; i++) {
        const Node *node = &noderef(t->node)[i];
        if (!tvisnil(&node->val)) {
            if (tvisnumber(&node->key) && numberVnum(&node->key) <= 2.0 * marshal_places(t)) {
                return false;
            }
            count++;
        }
    }
    const uint32_t few_places = 20;
    return marshal_places(t) <= few_places || count >= marshal_places(t) / 4;
}

static void leave_to_lua(struct copier *c, GCtab *t, const TValue *name, uint32_t depth)
{
    lua_State *L = c->m.L;
    if (c->rest == NULL) {
        c->rest = lj_tab_new(L, 8, 0);
        setboolV(marshal_append(L, c->rest, &c->rest_values), 0);
    }
    settabV(L, marshal_append(L, c->rest, &c->rest_values), t);
    *marshal_append(L, c->rest, &c->rest_values) = *name;
    setnumV(marshal_append(L, c->rest, &c->rest_values), depth);
}

static inline bool may_be_view(const GCtab *context, const TValue *v)
{
    return tviscdata(v) && !tviscint(v) && marshal_decimal(context, v) == NULL;
}

static bool copy_table(struct copier *c, TValue *v, const GCtab *from, uint32_t depth)
{
    lua_State *L = c->m.L;
    if (from == marshal_table(c->m.context, MARSHAL_NULL)) {
        *v = *arrayslot(c->m.context, MARSHAL_NULL);
        return true;
    }
    if (depth > LIMIT_VALUE_DEPTH_MAX) {
        return fail(&c->m, "a table nested deeper than 32 (or one that holds itself)");
    }
    uint32_t elements = leading_elements(from);
    bool is_same_layout = partial_has_rest(from) || is_compact(from, elements);
    GCtab *t = is_same_layout ? lj_tab_dup(L, from) : lj_tab_new(L, grown_size(elements), 0);
    setgcrefr(t->metatable, from->metatable);
    settabV(L, v, t);
    for (uint32_t place = 0, places = marshal_places(from); place < places; place++) {
        TValue name;
        TValue value = *marshal_member(from, place, &name);
        if (tvistab(&value) && ++c->table_count < TABLES_MAX) {
            if (!copy_table(c, &value, tabV(&value), depth + 1)) {
                return false;
            }
        } else if (tvistab(&value) || (c->finds_views && may_be_view(c->m.context, &value))) {
            leave_to_lua(c, t, &name, depth);
        } else if (is_same_layout || tvisnil(&value)) {
            continue;
        }
        *(place < t->asize && place < from->asize ? arrayslot(t, place)
          : is_same_layout                        ? &noderef(t->node)[place - t->asize].val
                                                  : lj_tab_set(L, t, &name)) = value;
    }
    return true;
}

GCtab *mill_marshal_copy(lua_State *L, GCtab *context, GCtab *t, size_t finds_views, size_t depth)
{
    WORKING_ON(WORK_PACKING);
    struct copier c = {.m = {.L = L, .context = context}, .finds_views = finds_views != 0};
    TValue v;
    setnilV(&v);
    if (copy_table(&c, &v, t, (uint32_t)depth + 1) && c.rest != NULL) {
        *arrayslot(c.rest, 1) = v;
        c.m.request = MARSHAL_REST;
        settabV(L, &c.m.detail, c.rest);
    }
    return result_of(&c.m, &v);
}
