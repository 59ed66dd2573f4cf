/*
 * Warns of the defaults that a table loses with its metatable.
 */
#include <string.h>

#include "pipeline/data/doubts.h"
#include "pipeline/script/marshal/writer.h"

#define PARENTS_MAX 8 /* a class may be its own parent */

#define NOT_KEPT "through its metatable, which states, outputs and operators by key do not keep"

/* @param key of the lost field; NULL if it is unknown */
static void warn_of_default(GCtab *context, const TValue *key)
{
    setboolV(arrayslot(context, MARSHAL_SAID_LOST), true);
    if (key != NULL && tvisstr(key)) {
        doubts_note("inherited",
                    "a table has the field \"%s\" only " NOT_KEPT
                    "; set the field in the table itself",
                    strVdata(key));
        return;
    }
    doubts_note("inherited", "a table may get fields " NOT_KEPT "; set them in the table itself, "
                             "and return it as setmetatable(t, nil)");
}

/* Whether a member of a parent is data, which the table does not override. */
static bool is_default(lua_State *L, GCtab *t, const TValue *key, const TValue *value)
{
    if (tvisnil(value) || tvisfunc(value) || !tvisnil(lj_tab_get(L, t, key))) {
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
    return tvisfunc(value) && isluafunc(funcV(value)) &&
           text_starts_with(proto_chunknamestr(funcproto(funcV(value))), "=tidemill.");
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
            warn_of_default(w->context, NULL);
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
