/*
 * The receiver of a job that is open but runs no epochs, on a loop that the test turns.
 */
#pragma once

#include <stdlib.h>

#include "base/log.h"
#include "base/text.h"
#include "http_peer.h"
#include "run_world.h"

static struct {
    struct loop loop;
    struct receivers all;
    struct receiver *x;
    uint32_t port;
    struct http_peer peer; /* connected, if the receiver listens */
} world;

static inline void note_port(void *context, enum log_level level, const char *line)
{
    (void)context, (void)level;
    if (text_starts_with(line, "listening on")) {
        world.port = (uint32_t)strtoul(strrchr(line, ':') + 1, NULL, 10);
    }
}

static inline void ignore_news(void *context)
{
    (void)context;
}

static inline void receiver_world_open(struct run *x, const char *source)
{
    OWNED char *script = text_format("job:%s:to_stdout()", source);
    x->data = memory_text(run_path(x, "data"));
    run_plan(x, "", script);
    run_publish(x);
    x->options.job.mode.clock = MODE_CLOCK_MACHINE;
    assert_int_equal(run_open(x), 0);
    world.port = 0;
    log_to(note_port, NULL, LOG_INFO);
    loop_open(&world.loop, &(struct loop_calls){0});
    struct receivers_options options = {.loop = &world.loop.uv, .received = ignore_news};
    receivers_open(&world.all, &options, x->runner.now->job.graph, x->runner.now->job.sources);
    assert_int_equal(receivers_start(&world.all, &x->error), 0);
    world.x = world.all.list[0];
    if (world.port != 0) {
        peer_connect(&world.peer, &world.loop.uv, world.port);
    }
}

static inline void receiver_world_close(void)
{
    receivers_stop(&world.all);
    loop_close(&world.loop);
    receivers_close(&world.all);
    if (world.port != 0) {
        close(world.peer.fd);
    }
}

#define WAIT_UNTIL(condition) TURN_UNTIL(&world.loop.uv, condition)

static inline uint64_t text_size(void)
{
    return receiver_log_text_end(world.x->log);
}

static inline void set_log_limit(uint64_t bytes)
{
    receiver_log_limit(world.x->log, bytes);
    receivers_update(&world.all, world.all.epoch + 1);
}
