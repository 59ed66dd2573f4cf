/*
 * Writes Lua tables as bytes, and makes tables of bytes, in one call for each. This folder alone
 * knows LuaJIT's objects.
 *
 * lua/tidemill/values/marshal.lua calls these functions through ffi.direct, whose rules are in
 * tools/luajit/marshal.patch. The collector does not run during a call, so nothing needs an anchor,
 * and new tables need no barrier. A call ends early if memory is short, so it owns nothing.
 *
 * No function here can call Lua. What only Lua can do, such as to read a view or to raise an error,
 * is left to the caller: writers leave holes, and makers return the box.
 *
 * The walk is in C because LuaJIT compiles a recursive walk with `next` badly. It is the same for
 * every shape of table: shapes change with the data, and code for each would be a side trace. Lua's
 * C API is no alternative, because a call of it ends the trace.
 *
 * A table's JSON is never cached, because nothing can detect that the table has changed.
 *
 * @thread the state's owner
 */
#pragma once

#include <lj_cdata.h>
#include <lj_cint.h>
#include <lj_gc.h>
#include <lj_obj.h>
#include <lj_str.h>
#include <lj_tab.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"

/** The context is a list, one for each Lua state. marshal.lua makes it with the same numbers. */
enum marshal_slot {
    MARSHAL_NULL = 1,  /**< mill.null */
    MARSHAL_OBJECT,    /**< the metatable of objects without texts */
    MARSHAL_MARK,      /**< the first element of a metatable with texts (values/spelling.lua) */
    MARSHAL_BOX,       /**< {value, request}; makers return it in place of a table */
    MARSHAL_SCRATCH,   /**< struct buffer *, for one call */
    MARSHAL_SECOND,    /**< a second such buffer */
    MARSHAL_HAS_TEXTS, /**< Lua sets it, once it knows that tables may have texts */
    MARSHAL_HOLES,     /**< of the last writer, until they are filled */
    MARSHAL_DECIMAL,   /**< a decimal */
    MARSHAL_LONG,      /**< a long integer */
    MARSHAL_LONGS,     /**< all long integers by their texts, as weak values */
    MARSHAL_OUTLINES,  /**< struct buffer *, with the rest of partial tables (partial.h) */
    MARSHAL_ROUND,     /**< counts how often that was emptied */
    MARSHAL_SAID_LOST, /**< set after the warning of inherited.c, which takes a lock */
    MARSHAL_NAMES      /**< the first of 2^MARSHAL_NAME_BITS member names that were read lately */
};

#define MARSHAL_NAME_BITS 9
/** After the names: the first of 2^MARSHAL_META_BITS metatables that tables share (texts.h). */
#define MARSHAL_METAS     (MARSHAL_NAMES + (1u << MARSHAL_NAME_BITS))
#define MARSHAL_META_BITS 6

/** What a box asks of Lua. */
enum marshal_request {
    MARSHAL_TAKE,    /**< its value is the result */
    MARSHAL_FAIL,    /**< its value is a message */
    MARSHAL_TEXTS,   /**< note that tables may have texts, and call again */
    MARSHAL_RECORDS, /**< call again with the values of these records: {offset, size, ...} */
    MARSHAL_SAY,     /**< say that the null of this name is dropped, and call again */
    MARSHAL_REST     /**< copy these members of the copy too: {copy, table, name, depth, ...} */
};

/** Bits of a writer's result. */
#define MARSHAL_CHANGES     1 /* the value would behave differently when it is read back */
#define MARSHAL_HAS_HOLES   2
#define MARSHAL_DROPS_TEXTS 4  /* it would be read back without some texts of numbers */
#define MARSHAL_HAS_ALIAS   8  /* it has one table in two places */
#define MARSHAL_HAS_EMPTIED 16 /* it has an empty list that seems to be meant as an object */

#pragma GCC visibility push(default)
/* Writers append a table. A hole is {value, offset, depth}, with depth 0 for a member's name: cdata
 * other than numbers, or the first thing that cannot be written, at which the writer stops. */

int32_t mill_marshal_pack(lua_State *L, GCtab *context, struct buffer *b, GCtab *t, size_t depth);
/** For a state or an accumulator. The result tells whether it has a table twice.
 * @param captured  NULL, or the tables that a function captured: then many names stay unsorted,
 *                  and the result tells of all other changes too */
int32_t mill_marshal_pack_kept(lua_State *L, GCtab *context, struct buffer *b, GCtab *t,
                               GCtab *captured);
/** @return whether a table is small, and mill_marshal_pack_kept would return 0 for it */
int32_t mill_marshal_is_plain(lua_State *L, GCtab *context, GCtab *t, GCtab *captured);
int32_t mill_marshal_json(lua_State *L, GCtab *context, struct buffer *b, GCtab *t, size_t depth);
/** Empties the buffer first. A key that is too long also leaves a hole, with the value `true`. */
int32_t mill_marshal_key(lua_State *L, GCtab *context, struct buffer *b, GCtab *t);
/** The holes of the last writer, as one list. */
GCtab *mill_marshal_holes(lua_State *L, GCtab *context);
/** Move the bytes of each hole into its place. The holes' bytes were appended after the writer's
 * bytes, which end at `end`. In place of its depth, each hole has the offset at which its bytes
 * end. */
int32_t mill_marshal_fill(lua_State *L, GCtab *context, struct buffer *b, GCtab *holes, size_t end);
/** @return the length of a list; -1 for other tables */
int32_t mill_marshal_length(lua_State *L, GCtab *context, GCtab *t);

/* Makers return a table, or the box. */

/** @param records  NULL, or what MARSHAL_RECORDS asked for */
GCtab *mill_marshal_unpack(lua_State *L, GCtab *context, const char *bytes, size_t size,
                           GCtab *records);
GCtab *mill_marshal_unpack_cell(lua_State *L, GCtab *context, const struct mill_cell *cell);
GCtab *mill_marshal_read_key(lua_State *L, GCtab *context, const char *bytes, size_t size);
/** @param text  a JSON object or array  @param nulls  enum mill_nulls, or MARSHAL_NULLS_SHOWN */
GCtab *mill_marshal_read_json(lua_State *L, GCtab *context, const char *text, size_t size,
                              size_t nulls, size_t is_list);
/** A partial table (partial.h) of a JSON object. The box has false if there can be none. */
GCtab *mill_marshal_read_partial(lua_State *L, GCtab *context, const char *text, size_t size,
                                 size_t nulls, GCtab *shape);
/** A new table with the members that a partial one stands for. Those in them may be partial. */
GCtab *mill_marshal_all_members(lua_State *L, GCtab *context, GCtab *partial);
/** A list of a JSON array, in which objects are views.
 * @param document  of values/views.lua, with the array's text; the objects' views copy it */
GCtab *mill_marshal_read_list(lua_State *L, GCtab *context, const char *document);
/** The names of a JSON object's members, each once. */
GCtab *mill_marshal_read_names(lua_State *L, GCtab *context, const char *text, size_t size);
/** A table's keys in the order of values/traversal.lua, with their number at 0. Never the box. */
GCtab *mill_marshal_sorted_keys(lua_State *L, GCtab *context, const GCtab *t);
/** For each table inside a table, whether it is there more than once. Never the box. */
GCtab *mill_marshal_aliases(lua_State *L, GCtab *context, const GCtab *t);
/** A copy of a table and of the tables in it.
 * @param finds_views  whether cdata is left to Lua  @param depth  of the tables around it */
GCtab *mill_marshal_copy(lua_State *L, GCtab *context, GCtab *t, size_t finds_views, size_t depth);
/** @return whether a table, which may be partial, has any member */
int32_t mill_marshal_has_members(lua_State *L, GCtab *context, const GCtab *t);
/** @return whether the bytes are exactly one value of msgpack */
int32_t mill_marshal_is_value(lua_State *L, GCtab *context, const char *bytes, size_t size);
/** Set whether all large integers become wholes (values/wholes.lua). @return 0 */
int32_t mill_marshal_use_wholes(lua_State *L, GCtab *context, size_t is_so);
#pragma GCC visibility pop

static inline bool marshal_are_all_whole(lua_State *L)
{
    return ctype_ctsG(G(L))->haswholes != 0;
}

#define MARSHAL_NULLS_SHOWN 3 /* members that are null become mill.null */

static inline GCtab *marshal_table(const GCtab *context, enum marshal_slot slot)
{
    return tabV(arrayslot(context, slot));
}

/** One of the context's buffers, emptied. */
static inline struct buffer *marshal_buffer(const GCtab *context, enum marshal_slot slot)
{
    struct buffer *b = NULL;
    memcpy(&b, cdataptr(cdataV(arrayslot(context, slot))), sizeof(void *));
    b->size = 0;
    b->failed = false;
    return b;
}

/** Give back the memory of a buffer of the context, if a large value made it grow. */
static inline void marshal_trim(struct buffer *b)
{
    const size_t kept_max = (size_t)1 << 20;
    if (b->capacity > kept_max) {
        buffer_trim(b, kept_max);
    }
}

/** How many places a table has for members: those of its array, then those of its hash part. */
static inline uint32_t marshal_places(const GCtab *t)
{
    return t->asize + t->hmask + 1;
}

/** The member at a place. @return its value, which is nil if the place is free */
static inline const TValue *marshal_member(const GCtab *t, uint32_t place, TValue *name)
{
    if (place < t->asize) {
        setintV(name, (int32_t)place);
        return arrayslot(t, place);
    }
    const Node *node = &noderef(t->node)[place - t->asize];
    *name = node->key;
    return &node->val;
}

/** Add an element to a new list. @param count  of its elements */
static inline TValue *marshal_append(lua_State *L, GCtab *list, int32_t *count)
{
    int32_t i = ++*count;
    return lj_tab_setint(L, list, i);
}
