/*
 * control.sock in a data directory: its file, for the job that listens and for clients.
 *
 * The path of a socket has at most 107 bytes, and a data directory's may be longer. So both sides
 * open the folder and name the socket as /proc/self/fd/N/control.sock.
 *
 * A socket file may be left by a dead engine or come from a copy of the folder, so it proves
 * nothing. The lock (job/start/lock_file.h) tells whether a job runs.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

struct control_socket {
    int folder; /**< the data directory; -1: it is not open */
    int fd;     /**< -1: there is no socket */
};

/**
 * Create the socket file, which only this user may open. Replaces a stale file, since the caller
 * holds the lock.
 * @return 0, or why not. control_socket_remove is needed only after 0. @owns the caller: fd
 */
int control_socket_bind(struct control_socket *s, const char *folder, struct error *e);
/** Remove the file, also from a folder that was moved meanwhile. */
void control_socket_remove(struct control_socket *s);

/** Connect to the job.
 *  @param wait_ms  for room, when many clients wait. @param fd  out: does not block; the caller
 *         closes it
 *  @return 0; MILL_ENOENT: nobody listens; MILL_EDEADLINE: there was no room; or why not */
int control_socket_connect(const char *folder, int64_t wait_ms, int *fd, struct error *e);

/** Whether the socket's file exists. A job removes it when it ends, unless it is killed. */
bool control_socket_exists(const char *data_folder);
