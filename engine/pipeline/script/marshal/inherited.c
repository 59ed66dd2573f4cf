/*
 * Warns of the defaults that a table loses with its metatable.
 */
#include "base/hash.h"
#include "pipeline/data/doubts.h"
#include "pipeline/script/marshal/writer.h"

#define PARENTS_MAX 8 /* a class may be its own parent */

/* Each name has a bit, so that later records take no lock. */
static void warn_of_default(const GCstr *name)
{
    static _Thread_local uint64_t said;
    uint64_t bit = (uint64_t)1 << hash_bytes(strdata(name), name->len) % 64;
    if ((said & bit) != 0) {
        return;
    }
    said |= bit;
    doubts_note("inherited",
                "a table has the field \"%s\" only through its metatable, which states, outputs "
                "and operators by key do not keep; set the field in the table itself",
                strdata(name));
}

void marshal_note_inherited(lua_State *L, GCtab *t)
{
    GCtab *meta = tabref(t->metatable);
    for (uint32_t step = 0; step < PARENTS_MAX && meta != NULL; step++) {
        const TValue *parent = lj_tab_getstr(meta, mmname_str(G(L), MM_index));
        if (parent == NULL || !tvistab(parent)) {
            return;
        }
        const Node *nodes = noderef(tabV(parent)->node);
        for (const Node *n = nodes; n <= nodes + tabV(parent)->hmask; n++) {
            bool is_field = !tvisnil(&n->val) && !tvisfunc(&n->val) && tvisstr(&n->key);
            if (is_field && strVdata(&n->key)[0] != '_' && tvisnil(lj_tab_get(L, t, &n->key))) {
                warn_of_default(strV(&n->key));
                return;
            }
        }
        meta = tabref(tabV(parent)->metatable);
    }
}
