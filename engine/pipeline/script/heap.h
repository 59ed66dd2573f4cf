/*
 * The heap of one Lua state, with a limit. Small blocks come from pages of one size each. Those
 * pages and the large blocks come from an allocator that LuaJIT made: only that allocator returns
 * addresses that LuaJIT can use.
 *
 * LuaJIT can crash if an allocation fails inside a compiled loop. So an allocation beyond the limit
 * succeeds, on_over is called once, and the watchdog stops the call within a few ms where Lua can
 * raise an error. An allocation fails only beyond HEAP_HARD_FACTOR times the limit, or without
 * on_over.
 *
 * A script may catch that error with pcall, so callers check `over`, not only the result. The
 * engine's own calls outside of a pcall must not fail, so they lift the limit (heap_lift).
 *
 * Under AddressSanitizer, free small blocks are poisoned. That does not cover large blocks, or
 * accesses from LuaJIT's own code and from traces.
 *
 * @thread the state's owner only
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include <lua.h>

#define HEAP_HARD_FACTOR 4

struct heap {
    lua_Alloc alloc; /**< where memory comes from */
    void *alloc_context;
    lua_State *lender;        /**< an empty state, which owns that allocator; or NULL */
    struct heap_pages *pages; /**< owned */
    size_t used;              /**< bytes that Lua has asked for */
    size_t max;               /**< bytes; 0: no limit */
    bool over;                /**< the limit was exceeded since heap_forgive */
    int lifted;               /**< above 0: there is no limit */
    /** Called when the limit is first exceeded; NULL: allocations beyond the limit fail. */
    void (*on_over)(void *context);
    void *context;
};

/** Make a heap on any allocator, for tests. @param max  bytes; 0: no limit */
void heap_init(struct heap *h, size_t max, lua_Alloc alloc, void *alloc_context);

/** Make a heap and a state in it. h must not move. @return the state, or NULL without memory */
lua_State *heap_open(struct heap *h, size_t max);
/** Call it after lua_close. */
void heap_deinit(struct heap *h);

/** A lua_Alloc; ud is the struct heap. Lua calls it, and tests. */
void *heap_alloc(void *ud, void *old, size_t old_size, size_t new_size);

/** Between these calls there is no limit. They nest. */
void heap_lift(struct heap *h);
void heap_lower(struct heap *h);

/** Forget that the limit was exceeded. */
void heap_forgive(struct heap *h);
