/*
 * Limits a script while it is loaded, that is, while its text runs in a Lua state: to LIMIT_LOAD_MS
 * and to the memory of the state. The error names the line that was running.
 *
 * Other states are watched as long as they live. The control state also runs the command line, so
 * it is watched only while it loads a script: loading_guard.
 *
 * @thread the state's owner
 */
#pragma once

#include "pipeline/script/lua_state.h"
#include "pipeline/script/source_text.h"
#include "pipeline/script/watchdog.h"

/** Call these before and after loading, with the watch and the heap of the state. */
void loading_begin(struct watch *w, struct heap *heap);
/** @param rc  the result of loading; e: its error. @return rc, or MILL_ESCRIPT if it was stopped.
 * The state can be used again in any case */
int loading_end(struct watch *w, struct heap *heap, int rc, struct error *e);

/** How a script is run. */
struct loading {
    const char *function; /**< of tidemill.compile.script */
    const struct source_text *source;
    struct mill_control *control; /**< of the state; may be NULL */
    bool is_foreign;              /**< the script has come from another instance */
    uint32_t operator_id;         /**< for migrate_back */
};

/** Run a script, and push the result of l->function. @return as script_call */
int loading_run(struct script_state *s, const struct loading *l, struct error *e);

/** A state that is watched while it loads scripts. */
struct loading_guard {
    struct watch watch;
    struct mill_control control;
    struct heap *heap;
};

/** Watch a new state, and push a function that works like xpcall(f, handler), for functions without
 * arguments that load a script. @param g  lives as long as the state */
void loading_guard_push(struct loading_guard *g, struct script_state *s);
/** Call it before the state is closed. */
void loading_guard_end(struct loading_guard *g);
