/*
 * A client of a job's control socket, for the command line: its calls block.
 *
 *     struct control_client c;
 *     struct buffer request;           control_request_begin(&request, "status", 0)
 *     rc = control_client_open(&c, folder, e);
 *     rc = rc == 0 ? control_client_ask(&c, &request, &watcher, &answer, e) : rc;
 *     control_client_close(&c);
 *
 * A call that waits for some seconds logs what it waits for (runtime/control/waiting.h).
 *
 * The program in which the job runs may be another version of this one: see
 * runtime/control/frame.h.
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"

struct control_client {
    const char *folder; /**< the job's data directory, for messages; borrowed */
    int fd;             /**< -1: not connected */
    struct buffer in;
    size_t taken;    /**< bytes of `in` that belong to the frame before */
    int64_t wait_ms; /**< for the job's first frame; LIMIT_CONTROL_WAIT_MS except in tests */
    bool is_quiet;   /**< a long wait is not logged */
};

/** Callbacks that show progress during a request. The watcher and its functions may be NULL. */
struct control_watcher {
    void (*progress)(void *context, struct slice text);
    void (*waits)(void *context); /**< some times a second while nothing comes */
    void *context;
};

/**
 * @return 0; MILL_ENOENT: no job listens there; MILL_EDEADLINE: the job is too busy; or another
 *         error.
 * control_client_close is needed in any case
 */
int control_client_open(struct control_client *c, const char *folder, struct error *e);
void control_client_close(struct control_client *c);

/**
 * As control_client_open, but without waiting, to ask several jobs at once: send all requests, then
 * receive the answers. Set wait_ms before each. Such a client is quiet.
 */
int control_client_open_now(struct control_client *c, const char *folder, struct error *e);
int control_client_send(struct control_client *c, struct buffer *request, struct error *e);
/** @return as control_client_ask */
int control_client_receive(struct control_client *c, const struct control_watcher *watcher,
                           struct slice *answer, struct error *e);

/**
 * Send a request, and wait for its answer.
 * @param request  a frame with its map, not ended yet
 * @param answer   out: one msgpack value; borrowed until the next call
 * @return 0; MILL_EDEADLINE: the job has sent nothing for LIMIT_CONTROL_WAIT_MS; MILL_ESTOPPED: the
 *         job ended while it worked on the answer; MILL_ENOENT: the job hung up without an answer;
 *         MILL_EREFUSED: the job runs another version; or the job's own refusal
 */
int control_client_ask(struct control_client *c, struct buffer *request,
                       const struct control_watcher *watcher, struct slice *answer,
                       struct error *e);
