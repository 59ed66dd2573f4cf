/*
 * Server-sent events for open pages: `job` with the report every second, and `charts` with those
 * that changed. Each event is complete, so a slow viewer skips some, and nothing piles up for it.
 *
 * @thread the coordinator
 */
#pragma once

#include "receive/http_serve.h"
#include "run/runner.h"
#include "web/board.h"
#include "web/pulse.h"

struct viewer {
    struct http_call *call; /**< NULL: the place is free */
    uint64_t board_version; /**< that it has seen... */
    uint64_t script_hash;   /**< ...of this script */
};

struct feed {
    struct runner *runner;
    struct board *board;
    struct pulse pulse;
    uv_timer_t timer;
    struct viewer viewers[LIMIT_DASHBOARD_VIEWERS];
};

/** @param f  all zero. The runner and the board are borrowed */
void feed_start(struct feed *f, struct runner *r, struct board *board);
/** Send the last figures. */
void feed_stop(struct feed *f);
/** Answer a call with the stream of events. */
void feed_add_viewer(struct feed *f, struct http_call *call);
