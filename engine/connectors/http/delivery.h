/*
 * Sends the rows of one manifest of to_http: cuts them into requests, and finds the rows that the
 * server refuses (output/halving.h).
 *
 * Where a request begins and ends depends only on the manifest, the options, and what the server
 * takes or refuses. So after a crash the same requests are made again, with the same keys.
 *
 * Owner: the output.  @thread the one that publishes its rows
 */
#pragma once

#include "connectors/http/busy_documents.h"
#include "connectors/http/crashes.h"
#include "connectors/http/poster.h"
#include "pipeline/output/halving.h"

/** Which rows the server has taken. This survives failures. A zeroed struct is a valid start. */
struct delivery {
    uint64_t epoch;   /* that is being sent */
    uint8_t *settled; /* a set of its rows that need no further request in this round */
    uint64_t base;    /* the row that is 0 for the halving */
    struct halving halving;
    int64_t stuck_since_us; /* 0: the last request was taken */
    uint64_t witness_epoch; /* a later epoch of which the server took a row, or 0 */
    uint64_t rounds;        /* of looking for such a row */
    bool has_worked;        /* the server has taken a row of any epoch */
    bool has_taken;         /* the server has taken a row of this epoch */
    bool is_guessing;       /* rows of this epoch are skipped without proof that the server works */
    bool has_guessed;       /* rows were so skipped, and no row was taken since */
    struct error refusal;   /* the last refusal that was not of a probe */
    struct crashes crashes;
    struct busy_documents busy;
    struct row_span *ahead; /* single rows of later epochs that probes have delivered */
    uint32_t ahead_count;
    uint32_t ahead_capacity;
};

/** @return as remote_ops.send */
int delivery_send(struct delivery *d, struct poster *poster, const struct publication *p,
                  struct error *e);
void delivery_deinit(struct delivery *d);
