/*
 * Warns of the defaults that a table loses with its metatable.
 */
#include <string.h>

#include "base/memory.h"
#include "pipeline/data/doubts.h"
#include "pipeline/script/marshal/writer.h"

#define PARENTS_MAX 8 /* a class may be its own parent */

#define NOT_KEPT "through its metatable, which states, outputs and operators by key do not keep"

/* @return NULL if it is not a function in Lua */
static const GCproto *proto_of(const TValue *value)
{
    return tvisfunc(value) && isluafunc(funcV(value)) ? funcproto(funcV(value)) : NULL;
}

/* @param lost the key of a field, or an __index that is no table */
static void warn_of_default(GCtab *context, const TValue *lost)
{
    setboolV(arrayslot(context, MARSHAL_SAID_LOST), true);
    if (tvisstr(lost)) {
        doubts_note("inherited",
                    "a table has the field \"%s\" only " NOT_KEPT
                    "; set the field in the table itself",
                    strVdata(lost));
        return;
    }
    const GCproto *f = proto_of(lost);
    bool has_place = f != NULL && proto_chunknamestr(f)[0] == '@';
    OWNED char *place =
        has_place ? text_format("%s:%d: ", proto_chunknamestr(f) + 1, (int)f->firstline) : NULL;
    doubts_note("inherited",
                "%sa table may get fields " NOT_KEPT "; set those that it needs in the table "
                "itself, and pass it on as setmetatable(t, nil)",
                has_place ? place : "");
}

static bool is_class(lua_State *L, const TValue *value)
{
    return tvistab(value) && lj_tab_getstr(tabV(value), mmname_str(G(L), MM_index)) != NULL;
}

/* Whether a member of a parent is data, which the table does not override. */
static bool is_default(lua_State *L, GCtab *t, const TValue *key, const TValue *value)
{
    if (tvisnil(value) || tvisfunc(value) || is_class(L, value) ||
        !tvisnil(lj_tab_get(L, t, key))) {
        return false;
    }
    return !tvisstr(key) ||
           !(text_starts_with(strVdata(key), "__") || strcmp(strVdata(key), "_VERSION") == 0);
}

static bool find_default(lua_State *L, GCtab *t, const GCtab *parent, TValue *key)
{
    const Node *nodes = noderef(parent->node);
    for (const Node *n = nodes; n <= nodes + parent->hmask; n++) {
        if (is_default(L, t, &n->key, &n->val)) {
            *key = n->key;
            return true;
        }
    }
    for (uint32_t i = 0; i < parent->asize; i++) {
        setintV(key, (int32_t)i);
        if (is_default(L, t, key, arrayslot(parent, i))) {
            return true;
        }
    }
    return false;
}

static bool is_function_of_engine(const TValue *value)
{
    const GCproto *f = proto_of(value);
    return f != NULL && text_starts_with(proto_chunknamestr(f), "=tidemill.");
}

void marshal_note_inherited(const struct writer *w, GCtab *t)
{
    if (tvistrue(arrayslot(w->context, MARSHAL_SAID_LOST))) {
        return;
    }
    GCtab *meta = tabref(t->metatable);
    for (uint32_t step = 0; step < PARENTS_MAX && meta != NULL; step++) {
        const TValue *parent = lj_tab_getstr(meta, mmname_str(G(w->L), MM_index));
        if (parent == NULL || tvisnil(parent) || (step == 0 && is_function_of_engine(parent))) {
            return;
        }
        if (!tvistab(parent)) { /* a function, or the view of a record */
            warn_of_default(w->context, parent);
            return;
        }
        TValue key;
        if (find_default(w->L, t, tabV(parent), &key)) {
            warn_of_default(w->context, &key);
            return;
        }
        meta = tabref(tabV(parent)->metatable);
    }
}
