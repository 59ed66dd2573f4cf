/*
 * The rows of a mill.table that come from a query. A refresh runs on its own thread, so a slow
 * database holds up no epoch. The settings, besides those of the database's client:
 *
 *     server   the kind of database (client/lookup/query_ops.h)
 *     query
 *     refresh  ms from the end of one query to the next; 0: never
 *
 * Owner: the side tables of a job.  @thread the owner's
 */
#pragma once

#include "pipeline/flow/graph.h"
#include "pipeline/format/side.h"
#include "pipeline/source/outage.h"

struct side_query; /* opaque */

/** Rows, and the text that they were made of. The caller owns both. */
struct side_result {
    struct mill_side *rows; /**< NULL: no new rows; `text` is empty then */
    struct buffer text;
};

/** Run the query, and wait for it.
 *  @param result  out, also after a failure. @owns the caller, until side_query_close */
int side_query_open(struct side_query **result, const struct graph_side *graph,
                    struct side_result *first, struct error *e);
/** Make the rows of a result's text. LIMIT_TEXT_PADDING bytes after it may be read. */
int side_query_build(const struct graph_side *graph, struct slice lines, struct mill_side **rows,
                     struct error *e);
/** Interrupts a refresh. Does nothing for NULL. */
void side_query_close(struct side_query *q);

/** Whether the last refresh has failed; see outage_read. */
bool side_query_find_outage(const struct side_query *q, struct outage *found);

/** Begin a refresh if it is due. Warn if the last refresh has failed. */
void side_query_refresh(struct side_query *q);
/** Whether a refresh runs that began after since_us, a time of clock_elapsed_us. */
bool side_query_is_refreshing(const struct side_query *q, int64_t since_us);
/** As side_query_refresh.
 *  @return the rows of a refresh that has ended, if they have changed */
struct side_result side_query_poll(struct side_query *q);
