/*
 * The control socket of a running job: clients on its loop call methods, one call at a time.
 *
 *     client ──frame──► the method's function ──► control_answer, now or later
 *                                          └──► control_progress, until then
 *
 * Nothing here waits, so a client that is slow or sends garbage does not delay an epoch. Sizes,
 * clients and waiting have limits (LIMIT_CONTROL_... in base/limits.h); a client that exceeds a
 * limit is disconnected. Only processes of the job's own user and of root are served.
 *
 * @thread the loop's
 */
#pragma once

#include <stdint.h>
#include <uv.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"

struct control_server;

/** A request that is not answered yet. Valid until control_answer or control_server_stop,
 *  also if the client goes away meanwhile. */
struct control_call;

struct control_method {
    const char *name; /**< NULL ends a table */
    /**
     * Append the answer, one msgpack value.
     * If this field is NULL, `run` is called instead.
     * @return 0, or why there is no answer
     */
    int (*reply)(void *context, struct slice request, struct buffer *answer, struct error *e);
    /** Answer, or keep the call for later. @param request  the client's map, borrowed until this
     *  returns */
    void (*run)(void *context, struct control_call *call, struct slice request);
};

struct control_options {
    uv_loop_t *loop;
    const struct control_method *methods; /**< borrowed */
    void *context;                        /**< of the methods */
    uint64_t wait_ms;                     /**< LIMIT_CONTROL_WAIT_MS, except in tests */
};

/**
 * Listen in a data directory, whose lock the caller has.
 * @return NULL: the directory cannot have a socket. That is logged, and the job runs without a
 *         socket. @owns the caller
 */
struct control_server *control_server_create(const char *folder,
                                             const struct control_options *options);
/** Return what a call of `method` waits for now, as a constant text that completes "waiting for".
 *  NULL: not known. */
typedef const char *(*control_explain_fn)(void *context, const char *method);
/** Send that text with all progress, and every few seconds if it changes. Does nothing for NULL. */
void control_server_explain(struct control_server *s, control_explain_fn fn);
/** Close all connections and remove the socket. Does nothing for NULL. */
void control_server_stop(struct control_server *s);
/** Free the server, after the loop was closed. */
void control_server_destroy(struct control_server *s);

/** Whether the client of a call has gone away. */
bool control_call_has_left(struct control_call *call);
/** Send the client a progress message. */
void control_progress(struct control_call *call, const char *text);
/** Send a progress message to all clients that wait for `method`. Does nothing for NULL. */
void control_server_tell(struct control_server *s, const char *method, const char *text);
/** End a call.
 *  @param value  one msgpack value; if the buffer has failed, the client gets an error
 *  @param e  not NULL: why there is no value. The client exits with the error's exit code */
void control_answer(struct control_call *call, const struct buffer *value, const struct error *e);
