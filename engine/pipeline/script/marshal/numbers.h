/*
 * Decimals (values/decimals.lua) and long integers (values/longs.lua) are cdata. The context has a
 * model of each, which tells their types.
 */
#pragma once

#include "pipeline/data/long_integer.h"
#include "pipeline/script/marshal/marshal.h"

/** As values/longs.lua declares it. */
struct marshal_long {
    double near;
    uint32_t size;
    char text[LONG_INTEGER_BYTES_MAX];
    bool is_sum;
};

static inline const void *marshal_like(const GCtab *context, enum marshal_slot model,
                                       const TValue *v)
{
    bool is_like = tviscdata(v) && cdataV(v)->ctypeid == cdataV(arrayslot(context, model))->ctypeid;
    return is_like ? cdataptr(cdataV(v)) : NULL;
}

/** @return NULL if the value is of another type */
static inline const struct mill_decimal *marshal_decimal(const GCtab *context, const TValue *v)
{
    return marshal_like(context, MARSHAL_DECIMAL, v);
}

static inline const struct marshal_long *marshal_long(const GCtab *context, const TValue *v)
{
    return marshal_like(context, MARSHAL_LONG, v);
}

/** @param a, b  long integers */
static inline int marshal_compare_longs(const TValue *a, const TValue *b)
{
    const struct marshal_long *x = cdataptr(cdataV(a));
    const struct marshal_long *y = cdataptr(cdataV(b));
    return mill_long_compare(x->text, x->size, y->text, y->size);
}

/** Make the decimal or the long integer of a text. @return false: the text is neither */
bool marshal_set_exact(lua_State *L, GCtab *context, TValue *v, struct slice text, bool is_decimal);
/** Turn an integer that was just made into a whole. */
void marshal_mark_sum(lua_State *L, GCtab *context, TValue *v);
