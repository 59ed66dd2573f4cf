/*
 * A client of an HTTP server that runs on a loop of the test's own thread. The loop turns while the
 * client waits.
 */
#pragma once

#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/clock.h"
#include "testing.h"

struct http_peer {
    uv_loop_t *loop;
    int fd;
    char got[1 << 17]; /**< since the last request */
    size_t size;
};

#define TURN_UNTIL(loop, condition)                                                                \
    for (int64_t end_us = clock_elapsed_us() + 60000000; !(condition); usleep(200)) {              \
        assert_true(clock_elapsed_us() < end_us);                                                  \
        uv_run(loop, UV_RUN_NOWAIT);                                                               \
    }

static inline void peer_connect(struct http_peer *p, uv_loop_t *loop, uint32_t port)
{
    struct sockaddr_in address;
    uv_ip4_addr("127.0.0.1", (int)port, &address);
    p->loop = loop;
    p->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(p->fd, (struct sockaddr *)&address, sizeof address), 0);
}

static inline void peer_send(struct http_peer *p, const char *request)
{
    p->size = 0;
    assert_int_equal(send(p->fd, request, strlen(request), MSG_NOSIGNAL), strlen(request));
}

static inline bool peer_has(struct http_peer *p, const char *text)
{
    ssize_t size = recv(p->fd, p->got + p->size, sizeof p->got - 1 - p->size, MSG_DONTWAIT);
    p->size += size > 0 ? (size_t)size : 0;
    p->got[p->size] = '\0';
    return strstr(p->got, text) != NULL;
}

/** Wait until the answer contains a text. */
#define peer_expect(p, text) TURN_UNTIL((p)->loop, peer_has(p, text))
