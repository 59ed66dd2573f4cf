/*
 * How the process of a folder reaches the web server of one of its jobs: HTTP/1.0 over a Unix
 * socket that the job inherits. The socket has no name, so other users cannot get around the
 * folder's gate, and a kill leaves nothing behind.
 *
 * Nothing here waits for the job. @thread the loop's
 */
#pragma once

#include <uv.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"

#define JOB_LINK_ANSWER_BYTES ((size_t)256 << 20) /**< a longer answer counts as broken */

/**
 * Make the socket for one process of a job.
 * @param folder  gets the socket's file for a moment
 * @param link    out: a descriptor for job_link_ask. @owns the caller
 * @return the socket, which listens; or an error. @owns the caller
 */
int job_link_open(const char *folder, int *link, struct error *e);

/** A request, and as much of its answer as has come. */
struct job_answer {
    unsigned status; /**< 0: the headers have not come yet */
    char type[100];
    struct buffer body; /**< the caller may drop what it has passed on */
    bool has_ended;
    bool is_whole; /**< it has ended, and has the length that the job announced */

    uv_pipe_t pipe;
    size_t length;
    void (*on_news)(void *context);
    void *context;
};

/**
 * Send a request.
 * @param on_news  is called when bytes have come, and at the end. It may close the answer
 * @return NULL: the job has ended, or too many requests wait for it. @owns the caller
 */
struct job_answer *job_link_ask(uv_loop_t *loop, int link, struct slice request,
                                void (*on_news)(void *context), void *context);
/** Stop reading for a while, or go on. */
void job_link_pause(struct job_answer *a, bool is_paused);
/** The loop frees the answer. Does nothing for NULL. */
void job_link_close(struct job_answer *a);
