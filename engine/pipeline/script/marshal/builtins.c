#include "pipeline/script/marshal/builtins.h"

#include <inttypes.h>
#include <lj_ff.h>
#include <lj_strfmt.h>
#include <math.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include <lauxlib.h>

#include "base/check.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/long_integer.h"
#include "pipeline/script/marshal/numbers.h"

#define WRAP_NOTES_MAX 100 /* of a thread: a note takes a lock */

static _Atomic(lua_CFunction) originals[FF__MAX]; /* the same in all Lua states */
static _Thread_local uint32_t wrap_notes;

static int call_original(lua_State *L)
{
    return atomic_load_explicit(&originals[curr_func(L)->c.ffid], memory_order_relaxed)(L);
}

static const GCtab *context_of(lua_State *L)
{
    return tabref(curr_func(L)->c.env);
}

static bool may_have_longs(lua_State *L)
{
    return marshal_table(context_of(L), MARSHAL_LONGS)->hmask > 0;
}

/* --- arguments --- */

static void cut_to_64_bits(lua_State *L, TValue *v)
{
    const struct marshal_long *integer = marshal_long(context_of(L), v);
    if (integer == NULL || !(integer->is_sum || marshal_are_all_whole(L))) {
        return;
    }
    bool is_negative = integer->text[0] == '-';
    uint64_t bits = 0;
    for (uint32_t i = is_negative; i < integer->size; i++) {
        bits = bits * 10 + (uint64_t)(integer->text[i] - '0');
    }
    GCcdata *low = lj_cdata_new_(L, CTID_INT64, sizeof bits);
    cint_bits(low) = is_negative ? 0 - bits : bits;
    setcdataV(L, v, low);
}

static int call_bit(lua_State *L)
{
    for (TValue *v = L->base; v < L->top; v++) {
        cut_to_64_bits(L, v);
    }
    return call_original(L);
}

static bool is_large_integer(lua_State *L, const TValue *v)
{
    return tviscint(v) || (tviscdata(v) && marshal_long(context_of(L), v) != NULL);
}

/* Replace a large integer by what %f makes of it, but for the blanks. */
static void spell_fixed(lua_State *L, int index, SFormat format)
{
    const TValue *v = L->base + index - 1;
    const struct marshal_long *integer = marshal_long(context_of(L), v);
    char digits[LONG_INTEGER_BYTES_MAX + 1];
    if (integer != NULL) {
        snprintf(digits, sizeof digits, "%.*s", (int)integer->size, integer->text);
    } else if (cint_id(cdataV(v)) == CTID_UINT64) {
        snprintf(digits, sizeof digits, "%" PRIu64, cint_bits(cdataV(v)));
    } else {
        snprintf(digits, sizeof digits, "%" PRId64, (int64_t)cint_bits(cdataV(v)));
    }
    bool is_negative = digits[0] == '-';
    const char *plus = (format & STRFMT_F_PLUS) ? "+" : (format & STRFMT_F_SPACE) ? " " : "";
    const char *sign = is_negative ? "-" : plus;
    int places = (int)STRFMT_PREC(format) < 0 ? 6 : (int)STRFMT_PREC(format);
    const char *point = places > 0 || (format & STRFMT_F_ALT) ? "." : "";
    int size = (int)(strlen(sign) + strlen(digits + is_negative) + strlen(point)) + places;
    int zeros = (int)STRFMT_WIDTH(format) - size;
    zeros = zeros > 0 && (format & (STRFMT_F_ZERO | STRFMT_F_LEFT)) == STRFMT_F_ZERO ? zeros : 0;
    char text[sizeof digits + UINT8_MAX + UINT8_MAX + 2]; /* a format has a byte for each count */
    snprintf(text, sizeof text, "%s%.*d%s%s%.*d", sign, zeros, 0, digits + is_negative, point,
             places, 0);
    lua_pushstring(L, text);
    lua_replace(L, index);
}

/* A double would lose digits, so each %f of a large integer becomes a %s of its text. */
static void replace_fixed(lua_State *L)
{
    int count = lua_gettop(L);
    FormatState state;
    lj_strfmt_init(&state, strVdata(L->base), strV(L->base)->len);
    lua_pushliteral(L, "");
    const char *copied = strVdata(L->base);
    for (int i = 2; i <= count;) {
        const char *start = (const char *)state.p;
        SFormat format = lj_strfmt_parse(&state);
        if (format == STRFMT_EOF || format == STRFMT_ERR) {
            break;
        }
        if (STRFMT_TYPE(format) == STRFMT_NUM && STRFMT_FP(format) == STRFMT_FP(STRFMT_F) &&
            is_large_integer(L, L->base + i - 1)) {
            spell_fixed(L, i, format);
            lua_pushlstring(L, copied, (size_t)(start - copied));
            lua_pushfstring(L, (format & STRFMT_F_LEFT) ? "%%-%ds" : "%%%ds",
                            (int)STRFMT_WIDTH(format));
            lua_concat(L, 3);
            copied = (const char *)state.p;
        }
        i += format != STRFMT_LIT;
    }
    lua_pushlstring(L, copied, (size_t)((const char *)state.e - copied));
    lua_concat(L, 2);
    lua_replace(L, 1);
}

static bool has_large_argument(lua_State *L)
{
    const TValue *v = L->base;
    while (v < L->top && !is_large_integer(L, v)) {
        v++;
    }
    return v < L->top;
}

static int call_format(lua_State *L)
{
    if (!has_large_argument(L) || lua_type(L, 1) != LUA_TSTRING) {
        return call_original(L);
    }
    if (memchr(strVdata(L->base), 'f', strV(L->base)->len) != NULL ||
        memchr(strVdata(L->base), 'F', strV(L->base)->len) != NULL) {
        replace_fixed(L);
    }
    FormatState state;
    lj_strfmt_init(&state, strVdata(L->base), strV(L->base)->len);
    for (TValue *v = L->base + 1; v < L->top;) {
        SFormat format = lj_strfmt_parse(&state);
        if (format == STRFMT_EOF || format == STRFMT_ERR) {
            break;
        }
        if (STRFMT_TYPE(format) == STRFMT_UINT) {
            cut_to_64_bits(L, v);
        }
        v += format != STRFMT_LIT;
    }
    return call_original(L);
}

/* Push an element of the first argument; a long integer as its text. @return false: it is nil */
static bool push_element(lua_State *L, int index)
{
    lua_rawgeti(L, 1, index);
    const struct marshal_long *integer = marshal_long(context_of(L), L->top - 1);
    if (integer != NULL) {
        lua_pushlstring(L, integer->text, integer->size);
        lua_replace(L, -2);
    }
    return !lua_isnil(L, -1);
}

static bool has_long_element(lua_State *L, int first, int last)
{
    for (int64_t i = first; i <= last; i++) {
        const TValue *v = lj_tab_getint(tabV(L->base), (int32_t)i);
        if (v == NULL || tvisnil(v)) {
            return false;
        }
        if (marshal_long(context_of(L), v) != NULL) {
            return true;
        }
    }
    return false;
}

static int call_concat(lua_State *L)
{
    if (!may_have_longs(L) || !lua_istable(L, 1)) {
        return call_original(L);
    }
    int first = luaL_optint(L, 3, 1);
    int last = luaL_optint(L, 4, (lua_Integer)lua_objlen(L, 1));
    if (has_long_element(L, first, last)) {
        lua_settop(L, 3);
        lua_pushinteger(L, last);
        lua_newtable(L);
        for (int64_t i = first; i <= last && push_element(L, (int)i); i++) {
            lua_rawseti(L, 5, (int)i);
        }
        lua_settop(L, 5);
        lua_replace(L, 1);
    }
    return call_original(L);
}

static int call_math(lua_State *L)
{
    for (TValue *v = L->base; v < L->top; v++) {
        const struct marshal_long *integer = marshal_long(context_of(L), v);
        if (integer != NULL || tviscint(v)) {
            setnumV(v, integer != NULL ? integer->near : lj_cint_tonum(v));
        }
    }
    return call_original(L);
}

/* --- the warning about overflow --- */

static bool is_unsigned(const TValue *v)
{
    return tviscint(v) && cint_id(cdataV(v)) == CTID_UINT64;
}

static bool is_integer(const TValue *v)
{
    return tviscint(v) || (tvisnumber(v) && !lj_cint_isfraction(v));
}

/* Doubles decide, so a result very near to a limit is missed. */
static bool wraps(uint8_t function, const TValue *a, const TValue *b)
{
    if (!is_integer(a) || !is_integer(b) || cint_needsmeta(a, b, MM_add)) {
        return false;
    }
    double x = lj_cint_tonum(a);
    double y = lj_cint_tonum(b);
    double sum = function == FF_ffi_meta___add ? x + y : x - y;
    double v = function == FF_ffi_meta___mul ? x * y : sum;
    return is_unsigned(a) || is_unsigned(b) ? v < 0 || v > 0x1p64 : fabs(v) > 0x1p63;
}

static bool is_of_bit(const TValue *v)
{
    return tvisfunc(v) && isffunc(funcV(v)) && funcV(v)->c.f == call_bit;
}

/* A function that has a literal with LL, or uses `bit`, is probably a hash function. */
static bool means_to_wrap(const GCfunc *f)
{
    const GCproto *code = funcproto(f);
    for (ptrdiff_t i = -(ptrdiff_t)code->sizekgc; i < 0; i++) {
        const GCobj *constant = proto_kgc(code, i);
        if (constant->gch.gct == ~LJ_TCDATA ||
            (constant->gch.gct == ~LJ_TSTR && strcmp(strdata(&constant->str), "bit") == 0)) {
            return true;
        }
    }
    for (uint32_t i = 0; i < f->l.nupvalues; i++) {
        const TValue *v = uvval(&gcref(f->l.uvptr[i])->uv);
        if (tviscint(v) || is_of_bit(v)) {
            return true;
        }
    }
    return false;
}

static void note_wrap(lua_State *L)
{
    lua_Debug caller;
    if (lua_getstack(L, 1, &caller) == 0 || lua_getinfo(L, "Slf", &caller) == 0) {
        return;
    }
    if (caller.source[0] == '@' && !means_to_wrap(funcV(L->top - 1))) {
        wrap_notes++;
        doubts_note("overflow",
                    "%s:%d: a result does not fit a 64-bit integer, and wraps around; require "
                    "\"tidemill.v2\", where it is exact, or write an operand with LL, such as "
                    "31LL, to wrap without this warning",
                    caller.short_src, caller.currentline);
    }
    lua_pop(L, 1);
}

static int call_operator(lua_State *L)
{
    if (!marshal_are_all_whole(L) && L->top - L->base == 2 &&
        wraps(curr_func(L)->c.ffid, L->base, L->base + 1) && wrap_notes < WRAP_NOTES_MAX) {
        note_wrap(L);
    }
    return call_original(L);
}

int32_t mill_marshal_extend(lua_State *L, GCtab *context, GCtab *functions, size_t step)
{
    static const lua_CFunction steps[] = {
        [BUILTIN_BIT] = call_bit,           [BUILTIN_FORMAT] = call_format,
        [BUILTIN_CONCAT] = call_concat,     [BUILTIN_MATH] = call_math,
        [BUILTIN_OPERATOR] = call_operator,
    };
    for (int32_t i = (int32_t)lj_tab_len(functions); i > 0; i--) {
        const TValue *v = lj_tab_getint(functions, i);
        check(v != NULL && tvisfunc(v) && isffunc(funcV(v)));
        GCfunc *f = funcV(v);
        if (f->c.f != steps[step]) {
            atomic_store(&originals[f->c.ffid], f->c.f);
        }
        f->c.f = steps[step];
        setgcref(f->c.env, obj2gco(context));
        lj_gc_objbarrier(L, f, context);
    }
    return 0;
}
