/*
 * Decimals and long integers as Lua values.
 */
#include "pipeline/script/marshal/numbers.h"

#include "pipeline/data/decimal.h"
#include "pipeline/script/marshal/maker.h"

static GCcdata *new_like(lua_State *L, const GCtab *context, enum marshal_slot model, size_t size)
{
    return lj_cdata_new_(L, cdataV(arrayslot(context, model))->ctypeid, (CTSize)size);
}

/* Equal long integers are one object, so that they are one key of a table. */
static void set_long(lua_State *L, GCtab *context, TValue *v, struct slice text)
{
    GCtab *all = marshal_table(context, MARSHAL_LONGS);
    GCstr *name = lj_str_new(L, text.data, text.size);
    const TValue *known = lj_tab_getstr(all, name);
    if (known != NULL && !tvisnil(known)) {
        *v = *known;
        return;
    }
    struct marshal_long value = {.near = long_integer_number(text), .size = (uint32_t)text.size};
    memcpy(value.text, text.data, text.size);
    GCcdata *made = new_like(L, context, MARSHAL_LONG, sizeof value);
    memcpy(cdataptr(made), &value, sizeof value);
    setcdataV(L, v, made);
    *lj_tab_setstr(L, all, name) = *v;
    lj_gc_anybarriert(L, all);
}

bool marshal_set_exact(lua_State *L, GCtab *context, TValue *v, struct slice text, bool is_decimal)
{
    struct mill_decimal d;
    if (is_decimal ? !decimal_parse(text, &d) : !long_integer_is(text)) {
        return false;
    }
    if (!is_decimal) {
        set_long(L, context, v, text);
        return true;
    }
    GCcdata *made = new_like(L, context, MARSHAL_DECIMAL, sizeof d);
    memcpy(cdataptr(made), &d, sizeof d);
    setcdataV(L, v, made);
    return true;
}
