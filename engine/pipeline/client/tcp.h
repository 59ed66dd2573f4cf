/*
 * Connects to a server, for a thread that may wait.  @thread any
 */
#pragma once

#include "pipeline/client/timeout.h"

/**
 * Tries each address of the host, each for the whole timeout.
 * @param cause  out: the errno of the last attempt, ETIMEDOUT if it was late; or 0
 * @return a socket that does not block, which the caller closes; MILL_EDOWN, MILL_ESTOPPED
 */
int tcp_connect(const char *host, const char *port, const struct timeout *timeout, int *cause,
                struct error *e);
