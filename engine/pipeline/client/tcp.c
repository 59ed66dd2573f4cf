#include "pipeline/client/tcp.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* @return 0, or an errno; ECANCELED after a stop */
static int reach_address(int fd, const struct addrinfo *to, const struct timeout *timeout)
{
    if (connect(fd, to->ai_addr, to->ai_addrlen) != 0 && errno != EINPROGRESS) {
        return errno;
    }
    int rc = timeout_wait(timeout, fd, POLLOUT, NULL);
    if (rc != 0) {
        return rc == MILL_ESTOPPED ? ECANCELED : ETIMEDOUT;
    }
    int cause = 0;
    getsockopt(fd, SOL_SOCKET, SO_ERROR, &cause, &(socklen_t){sizeof cause});
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    return cause;
}

int tcp_connect(const char *host, const char *port, const struct timeout *timeout, int *cause,
                struct error *e)
{
    *cause = 0;
    struct addrinfo *all = NULL;
    int failure = getaddrinfo(host, port, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &all);
    if (failure != 0) {
        return error_set(e, MILL_EDOWN, "%s", gai_strerror(failure));
    }
    int fd = -1;
    for (struct addrinfo *to = all; to != NULL && fd < 0 && *cause != ECANCELED; to = to->ai_next) {
        fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        *cause = fd < 0 ? errno : reach_address(fd, to, timeout);
        if (fd >= 0 && *cause != 0) {
            close(fd);
            fd = -1;
        }
    }
    freeaddrinfo(all);
    if (*cause == ECANCELED) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    return fd >= 0 ? fd : error_set(e, MILL_EDOWN, "%s", strerror(*cause));
}
