/*
 * A route: an output of a cluster to a database, files or a connector, and the topic that carries
 * its rows. It borrows nothing from a script, so its rows still go out when the script has changed.
 *
 * A kind that needs the script to send rows is the exception: its route holds a copy. Such a route
 * has one writer, so `order` and `recipients` mean what they do in a single job.
 *
 * Owner: the route's creator. Functions with an admin block, and return what topics.h says.
 */
#pragma once

#include "cluster/topics.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/job_script.h"
#include "pipeline/script/source_text.h"
#include "pipeline/state/store.h"

#define ROUTES_NOTE "outputs" /**< of a shard: routes, one after another */

struct route {
    struct graph_output output;
    const char *job_name;
    const char *topic;
    uint32_t home;   /**< the shard for rows without a key. Its mark says who owns the target */
    uint32_t shards; /**< that may have rows */
    bool is_files;
    bool has_topic;           /**< the topic has existed, so a missing topic was deleted */
    bool needs_script;        /**< its kind runs the script to send rows */
    struct job_script script; /**< for such a kind. Its source is `text`, or NULL: no note has it */
    struct source_text text;
    struct arena arena;
};

/** @param output an output for which output_forwarded_ops has a kind; it is copied */
struct route *route_create(const struct share *share, const char *job_name,
                           const struct graph_output *output);
struct route *route_copy(const struct share *share, const struct route *r);
/** Copy a script into a route that has none, if its kind needs one. */
void route_keep_script(struct route *r, struct job_script script);
/** @param r  may be NULL */
void route_destroy(struct route *r);

/** Append a route, for a shard's note. @param into has room */
void route_encode(const struct route *r, struct buffer *into);
/** Give each route of a shard's note to a function, which then owns it.
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int route_each_noted(const struct share *share, struct store *store, uint32_t shard,
                     void (*take)(void *context, struct route *r), void *context, struct error *e);

/** Create the topic, or check it. @return also MILL_ENOENT: it was deleted */
int route_provide_topic(struct route *r, const struct share *share, const struct admin *a,
                        struct error *e);
/** @param which  RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END  @param offsets  out: by shard */
int route_find_offsets(const struct route *r, const struct admin *a, int64_t which,
                       int64_t *offsets, struct error *e);
/** Delete the messages before these offsets. @param offsets  by shard; 0: delete nothing */
int route_trim(const struct route *r, const struct admin *a, const int64_t *offsets,
               struct error *e);
