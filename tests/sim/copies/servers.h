/* The servers that the jobs of copies.c write to. */
#pragma once

#include "pipeline/output/database.h"
#include "system/fibers.h"
#include "trace.h"

enum { COPIES_ROWS_MAX = 512 }; /* each row is a number below this, and is made once */

enum server_manner {
    SERVER_SQL,   /* the transaction compares the mark, and locks it */
    SERVER_REDIS, /* the mark is read and watched; the transaction fails if it was written since */
    SERVER_KAFKA  /* nothing is compared, but a connection fences the earlier ones */
};

struct server_transaction {
    char text[64]; /* the mark */
    uint64_t epoch;
    uint64_t version; /* of the mark, as it was when the transaction began */
    bool has_row[COPIES_ROWS_MAX];
};

struct server {
    enum server_manner manner;
    char text[64]; /* the mark; empty: none */
    uint64_t epoch;
    uint64_t version;    /* counts the writes of the mark */
    uint64_t generation; /* counts the fences */
    uint32_t arrivals[COPIES_ROWS_MAX];
    uint32_t losses; /* of 100 requests or replies */
    bool is_down;
    bool has_late; /* a commit is on its way, and its sender has given up */
    struct server_transaction late;
};

/** True so many times of 100. */
static inline bool maybe(uint32_t percent)
{
    return random_below(100) < percent;
}

/** Open an output to a server. @return as output_open */
int server_open_output(struct server *server, const struct output_env *env,
                       const struct graph_output *graph, struct output **result, struct error *e);
/** A commit that is on its way arrives, or is lost for good. */
void server_settle(struct server *server);
