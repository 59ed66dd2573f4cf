#include "system/lua_stock.h"

#include <lauxlib.h>

#include "base/check.h"
#include "pipeline/script/lua_state.h"
#include "system/wrap.h"

#define STOCK_MAX 64

static struct script_state stock[STOCK_MAX];
static size_t count;

WRAP(int, script_state_open, struct script_state *s, const struct lua_options *o, struct error *e)
{
    if (count == 0) {
        return REAL(script_state_open)(s, o, e);
    }
    *s = stock[--count];
    s->heap.max = o->memory_max;
    lua_setallocf(s->L, heap_alloc, &s->heap);
    return 0;
}

/* AddressSanitizer is to see what is used after this. Otherwise the end of the seed frees it. */
WRAP(void, script_state_close, struct script_state *s)
{
#ifdef __SANITIZE_ADDRESS__
    REAL(script_state_close)(s);
#endif
    *s = (struct script_state){0};
}

void lua_stock_fill(void)
{
    static const char load[] = "require 'tidemill.compile.script' "
                               "require 'tidemill.compile.segments' "
                               "collectgarbage('stop')";
    const struct lua_options options = {.modules = embedded_modules, .jit_off = true};
    for (; count < STOCK_MAX; count++) {
        struct error e;
        int rc = REAL(script_state_open)(&stock[count], &options, &e);
        rc = rc == 0 ? luaL_dostring(stock[count].L, load) : rc;
        check(rc == 0);
    }
}
