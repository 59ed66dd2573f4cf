/*
 * Creates and destroys hosts, and holds their Lua side: the state, in which the script has run, and
 * the compiled segments. The state can be replaced while everything else of the host stays.
 *
 * @thread the host's worker
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "pipeline/script/host.h"

/** Generated code raises these addresses as light userdata: "this element must not be called", and
 * "this element is late". */
extern const char host_lua_skipped;
extern const char host_lua_late;

/** Run the script in a new Lua state, and compile its segments.
 *  @return 0, MILL_ESCRIPT, MILL_ENOMEM */
int host_create(const struct host_options *options, struct host **result, struct error *e);
void host_destroy(struct host *h);
/** Replace the Lua state, after MILL_EDEADLINE. @return as host_create */
int host_renew(struct host *h, struct error *e);

/** Drop a cache: function is "forget_table" (slots of a stage's keys), "forget_words" (strings of a
 * splitter) or "forget_lists" (what failed calls of emit left). */
void host_lua_forget(struct host *h, const char *function, uint32_t index);

/** Warn of captured variables that have changed (compile/watch.lua). Call it between batches.
 *  @param is_last  compare them now, however large they are */
void host_lua_check_captured(struct host *h, bool is_last);

/** Collect all garbage. */
void host_lua_collect(struct host *h);

/** Free cached strings and slots, and collect garbage. */
void host_relieve_caches(struct host *h);

/** Append what LuaJIT compiled since the host was created (options.trace), as text.
 * @thread any, while the worker is idle */
int host_trace_report(struct host *h, struct buffer *into, struct error *e);

enum call_outcome {
    CALL_DONE,
    CALL_YIELDED, /**< a tee or table is full: empty it, and call again */
    CALL_FAILED   /**< the error is on top of the Lua stack until something else is called */
};

/** Call a compiled function: protected, watched, and ended when the host is stopped.
 *  @param function  in the registry
 *  @param lua_rc    out: of lua_pcall */
enum call_outcome call_function(struct host *h, int function, int *lua_rc);

/** Call this after CALL_FAILED. @return 0 if the caller may go on calling; else MILL_ESTOPPED, or
 * the code of h->failure.fatal */
int call_goes_on(struct host *h, struct error *e);

/** Callbacks that observe all hosts of the process: script/story/story_events.h. */
struct host_observer {
    /** Add to the table on top of the stack, which segments.link calls `host`. */
    void (*link)(lua_State *L, struct host *h);
    /** A stage runs another chunk. */
    void (*next_chunk)(void);
    /** The element at h->control is lost. @param kind  "failed" or "late" */
    void (*element_lost)(struct host *h, uint32_t segment, const struct graph_location *at,
                         const char *kind, const char *reason);
    /** All of a key's input in the epoch has failed. @param key  encoded */
    void (*key_lost)(struct host *h, uint32_t operator_id, struct slice key, const char *reason);
};

/** NULL if there is no observer. Set before the first host is created. */
extern const struct host_observer *host_observer;
