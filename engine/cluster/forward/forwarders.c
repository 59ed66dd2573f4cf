#include "cluster/forward/forwarders.h"

#include <stdio.h>

#include "base/check.h"
#include "base/log.h"
#include "cluster/forward/dispatch.h"
#include "cluster/forward/forwarder.h"
#include "cluster/forward/predecessor.h"
#include "cluster/vote.h"
#include "pipeline/state/shard_notes.h"

struct entry {
    struct route *route;
    struct forwarder *forwarder;
    struct dispatch *dispatch; /* NULL: the script does not have the output */
    uint32_t output;           /* with a dispatch: the output's index in the graph */
    bool may_lack_topic;       /* the user has accepted the topic's deletion */
    bool is_left_out;          /* of the notes: the output was removed, and no rows wait */
    bool hangs;                /* the hang was logged */
};

struct forwarders {
    const struct share *share;
    const struct data_folder *data;
    struct entry *entries;
    uint32_t count;
    uint32_t capacity;
    struct buffer predecessor;
    uint32_t shards;
    bool is_prepared; /* this assignment has checked the topics, and written the notes */
};

struct forwarders *forwarders_create(const struct share *share, const struct data_folder *data)
{
    struct forwarders *all = memory_alloc(sizeof *all);
    *all = (struct forwarders){share, data, .predecessor = {.max = SIZE_MAX}};
    return all;
}

static void remove_entry(struct forwarders *all, uint32_t index)
{
    struct entry *one = &all->entries[index];
    forwarder_destroy(one->forwarder);
    dispatch_destroy(one->dispatch);
    route_destroy(one->route);
    *one = all->entries[--all->count];
}

void forwarders_destroy(struct forwarders *all)
{
    while (all->count > 0) {
        remove_entry(all, 0);
    }
    buffer_deinit(&all->predecessor);
    memory_free(all->entries);
    memory_free(all);
}

static bool is_done(const struct entry *one)
{
    struct delivery_status status;
    forwarder_status(one->forwarder, &status);
    return status.is_done;
}

/* --- an assignment --- */

/* @param route  taken; replaces the route with the same topic */
static struct entry *put_route(struct forwarders *all, struct route *route)
{
    uint32_t i = 0;
    while (i < all->count && strcmp(all->entries[i].route->topic, route->topic) != 0) {
        i++;
    }
    if (i == all->count) {
        all->entries = memory_room(all->entries, i, &all->capacity, sizeof *all->entries);
        all->entries[all->count++] = (struct entry){.forwarder = forwarder_create()};
    }
    struct entry *one = &all->entries[i];
    check(one->dispatch == NULL);
    route->has_topic = route->has_topic || (one->route != NULL && one->route->has_topic);
    if (one->route != NULL) {
        route_keep_script(route, one->route->script);
    }
    route_destroy(one->route);
    one->route = route;
    return one;
}

static void take_noted(void *all, struct route *route)
{
    put_route(all, route);
}

static int read_notes(struct forwarders *all, uint32_t shard, struct error *e)
{
    buffer_clear(&all->predecessor);
    int rc = shard_note_find(all->data->store, shard, PREDECESSOR_NOTE, &all->predecessor, e);
    return rc < 0 ? rc : route_each_noted(all->share, all->data->store, shard, take_noted, all, e);
}

/* An instance without shards has no notes, so it cannot tell who owns a mark. Several writers would
 * repeat the rows of a kind that needs the script, so only the owner sends them. */
static void assign(struct forwarders *all, struct entry *one, uint64_t script,
                   const bool *overrides)
{
    const struct route *r = one->route;
    bool may_send =
        r->script.source != NULL && (one->dispatch != NULL || (r->shards & all->shards) != 0);
    struct delivery_spec spec = {
        {all->share, &all->data->disk, all->data->path, one->route, buffer_slice(&all->predecessor),
         .shards = all->shards, .only_watches = r->needs_script && !may_send},
        script,
        .is_removed = one->dispatch == NULL || all->shards == 0,
    };
    forwarder_assign(one->forwarder, &spec, overrides);
}

static void assign_output(struct forwarders *all, const struct job *job, uint32_t output)
{
    struct remote *r = (struct remote *)job->outputs[output];
    struct route *route = route_create(all->share, job->graph->name, r->base.graph);
    route_keep_script(route, job_script_of(job));
    struct entry *one = put_route(all, route);
    uint64_t script = vote_hash(job->options.source);
    one->dispatch = dispatch_create(one->route, script);
    one->output = output;
    one->may_lack_topic = one->may_lack_topic || r->overrides[OVERRIDE_PUBLISH_AGAIN];
    one->route->has_topic = one->route->has_topic && !one->may_lack_topic;
    assign(all, one, script, all->shards != 0 ? r->overrides : NULL);
    if (all->shards != 0) {
        memset(r->overrides, 0, sizeof r->overrides);
    }
}

int forwarders_assign(struct forwarders *all, const struct job *job, uint32_t shards,
                      struct error *e)
{
    all->shards = shards;
    all->is_prepared = false;
    for (uint32_t i = all->count; i-- > 0;) {
        dispatch_destroy(all->entries[i].dispatch);
        all->entries[i].dispatch = NULL;
        if (is_done(&all->entries[i])) {
            remove_entry(all, i);
        }
    }
    int rc = 0;
    FOR_EACH_SHARD (shard, shards) {
        rc = rc == 0 ? read_notes(all, shard, e) : rc;
    }
    for (uint32_t i = 0; rc == 0 && job != NULL && i < job->output_count; i++) {
        if (job->outputs[i]->ops == &output_forwarded) {
            assign_output(all, job, i);
        }
    }
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        if (all->entries[i].dispatch == NULL) {
            assign(all, &all->entries[i], 0, NULL);
        }
    }
    return rc;
}

/* --- a transaction --- */

static int provide_topics(struct forwarders *all, struct error *e)
{
    struct admin admin;
    int rc = admin_open(&admin, all->share, e);
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        struct entry *one = &all->entries[i];
        rc = one->dispatch != NULL ? route_provide_topic(one->route, all->share, &admin, e) : 0;
        one->may_lack_topic = one->may_lack_topic && rc != 0;
    }
    kafka_client_close(admin.client);
    return rc == MILL_ENOENT ? e->code = MILL_EREFUSED : rc;
}

static void put_notes(const struct forwarders *all, struct store_batch *batch)
{
    OWNED_BUFFER note = {.max = SIZE_MAX};
    for (uint32_t i = 0; i < all->count; i++) {
        if (!all->entries[i].is_left_out) {
            route_encode(all->entries[i].route, &note);
        }
    }
    FOR_EACH_SHARD (shard, all->shards) {
        shard_note_put(batch, shard, ROUTES_NOTE,
                       (struct slice){note.size > 0 ? note.data : "", note.size});
    }
}

/* Log that a forwarder hangs, since its own thread cannot. */
static void report_hang(struct entry *one)
{
    struct delivery_status status;
    forwarder_status(one->forwarder, &status);
    if (status.hangs && !one->hangs) {
        log_warn("%s: %s; its rows wait in the topic %s, and the job goes on",
                 one->route->output.label, status.failure.message, one->route->topic);
    }
    one->hangs = status.hangs;
}

int forwarders_prepare(struct forwarders *all, struct store_batch *batch, struct error *e)
{
    bool has_changed = !all->is_prepared && all->count > 0;
    int rc = has_changed ? provide_topics(all, e) : 0;
    for (uint32_t i = 0; i < all->count; i++) {
        struct entry *one = &all->entries[i];
        report_hang(one);
        if (one->dispatch == NULL && all->shards != 0 && !one->is_left_out && is_done(one)) {
            one->is_left_out = has_changed = true;
            log_info("%s: the script no longer writes to %s, and no rows wait for it; you can "
                     "delete the topic %s",
                     all->share->label, one->route->output.target, one->route->topic);
        }
    }
    if (has_changed) {
        put_notes(all, batch);
    }
    all->is_prepared = rc == 0;
    return rc;
}

int forwarders_send(struct forwarders *all, uint32_t output, struct rows_reader *rows,
                    struct kafka_producer *producer, struct error *e)
{
    uint32_t i = 0;
    while (i < all->count &&
           (all->entries[i].dispatch == NULL || all->entries[i].output != output)) {
        i++;
    }
    check(i < all->count);
    int rc = rows->row_count > 0 ? dispatch_send(all->entries[i].dispatch, rows, producer, e) : 0;
    return rc == 0 ? 0 : error_prefix(e, "%s: ", all->entries[i].route->output.label);
}

/* --- the end --- */

void forwarders_finish(struct forwarders *all)
{
    for (uint32_t i = 0; i < all->count; i++) {
        forwarder_finish(all->entries[i].forwarder);
    }
}

bool forwarders_wait(struct forwarders *all, int64_t until_us)
{
    bool has_ended = true;
    for (uint32_t i = 0; i < all->count && has_ended; i++) {
        has_ended = forwarder_wait(all->entries[i].forwarder, until_us);
    }
    return has_ended;
}

int forwarders_check_done(const struct forwarders *all, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct entry *one = &all->entries[i];
        struct delivery_status status;
        forwarder_status(one->forwarder, &status);
        if (!status.is_done && (one->route->shards & all->shards) != 0) {
            bool is_down = status.down_since_us != 0;
            rc = error_set(e, MILL_EDOWN, "%s: rows may be left in the topic %s%s%s",
                           one->route->output.label, one->route->topic, is_down ? ": " : "",
                           is_down ? status.failure.message : "");
        }
    }
    return rc;
}

/* --- figures --- */

uint32_t forwarders_removed_count(const struct forwarders *all)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        count += all->entries[i].dispatch == NULL;
    }
    return count;
}

static void describe(const struct entry *one, struct output_backlog *b, struct row_totals *totals)
{
    struct delivery_status s;
    forwarder_status(one->forwarder, &s);
    *totals = s.totals;
    *b = (struct output_backlog){.label = one->route->output.label,
                                 .target = one->route->output.target,
                                 .output = b->output,
                                 .is_removed = one->dispatch == NULL,
                                 .batches = s.waiting.messages,
                                 .rows = s.waiting.rows,
                                 .bytes = s.waiting.bytes,
                                 .oldest_time_ms = s.waiting.oldest_ms};
    if (s.down_since_us != 0 && !s.is_done) {
        b->is_down = true;
        b->down_since_us = s.down_since_us;
        snprintf(b->reason, sizeof b->reason, "%.*s", BACKLOG_REASON_BYTES - 1, s.failure.message);
    } else if (s.held_since_us != 0) {
        b->is_down = true;
        b->down_since_us = s.held_since_us;
        memcpy(b->reason, s.held_reason, sizeof b->reason);
    }
}

const struct figures *forwarders_own_figures(const struct forwarders *all, uint32_t output)
{
    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        if (all->entries[i].dispatch != NULL && all->entries[i].output == output) {
            return forwarder_figures(all->entries[i].forwarder);
        }
    }
    return NULL;
}

void forwarders_figures(const struct forwarders *all, const char *target, uint32_t removed,
                        struct output_backlog *b, struct row_totals *totals)
{
    for (uint32_t i = 0; i < all->count; i++) {
        const struct entry *one = &all->entries[i];
        if (target != NULL ? strcmp(one->route->output.target, target) == 0
                           : one->dispatch == NULL && removed-- == 0) {
            describe(one, b, totals);
            return;
        }
    }
}
