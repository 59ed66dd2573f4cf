/*
 * A connection to Redis, on hiredis. Commands are pipelined: redis_send does not wait for a reply.
 * Functions return 0, MILL_ESTOPPED, or an error with the server's words:
 *
 *     MILL_EDOWN      waiting may help
 *     MILL_EREJECTED  EXEC has run, but one of its commands has failed
 *     MILL_EIO        the login, a certificate or a command was refused
 *
 * @thread one at a time
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/client/timeout.h"
#include "pipeline/flow/settings.h"

#define REDIS_WORDS_MAX 8

struct redis; /* opaque */

/** @param settings  url, password, timeout, and the files of TLS
 *  @param result    out, also after a failure. @owns the caller, until redis_close */
int redis_open(struct redis **result, const struct settings *settings,
               const atomic_bool *is_stopped, struct error *e);
/** Does nothing for NULL. The server drops a transaction that has not got its EXEC. */
void redis_close(struct redis *r);

/** If the command fails, a later call returns the error. */
int redis_send(struct redis *r, const struct slice *words, uint32_t count, struct error *e);

/** Gets an error reply. @param number  of its command since redis_catch_errors, from 0
 *  @return 0 to go on, or the error's code */
typedef int (*redis_error_fn)(void *context, uint64_t number, struct error *e);
/** From now on error replies go to a function; NULL ends that. No reply may be awaited. */
void redis_catch_errors(struct redis *r, redis_error_fn fn, void *context);

/** A reply, valid only during the call of the redis_reply_fn that gets it. Nil, a number and an
 *  empty list have neither text nor items. The reply of a SCAN has its cursor as the text. */
struct redis_reply {
    bool is_error;
    struct slice text;         /**< a NUL follows it */
    const struct slice *items; /**< of a list of strings */
    size_t count;
};

/** @return false to have an error reply handled as it would be without this function */
typedef bool (*redis_reply_fn)(void *context, const struct redis_reply *reply);
/** From now on all replies go to a function, in the order of their commands. */
void redis_take_replies(struct redis *r, redis_reply_fn fn, void *context);

/** Wait for all replies. */
int redis_flush(struct redis *r, struct error *e);
/** Whether an error says that Redis has reached its maxmemory. */
bool redis_is_full(const struct error *e);

/** Send a command, and wait for all replies.
 *  @param words  end with NULL
 *  @param reply  out, unless NULL: the text of this command's reply, or of a list's last element;
 *                "" for a number, NULL for nil. Borrowed until the next call */
int redis_ask(struct redis *r, const char *const *words, const char **reply, struct error *e);
