#include "connectors/kafka/output/cluster_output.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "base/text.h"
#include "connectors/kafka/output/row_sender.h"
#include "pipeline/output/kafka/marker.h"
#include "pipeline/output/kept_rows.h"

/* Brokers forget an offset that is not written again, by default after a week. */
#define HOLD_US (3600 * 1000000LL)

struct cluster_output {
    struct remote remote; /* only for its name and its counts */
    struct row_sender sender;
    int64_t held_until_us; /* of a topic that jobs read: when its mark is written again */
    bool has_written_mark;
};

/* The state of sending one epoch's rows. */
struct sending {
    struct row_sender *sender;
    struct manifest names_file; /* for the kept rows */
    struct kept_rows kept;
    uint64_t sent;
};

static int keep(struct sending *s, uint64_t number, struct slice row, struct error *e)
{
    OWNED_BUFFER json = {.max = SIZE_MAX / 2};
    struct error why = *e;
    error_clear(e);
    row_sender_show(row, &json);
    return kept_rows_add(&s->kept, &s->names_file, number, buffer_slice(&json), why.message, e);
}

static int send_all(struct sending *s, struct rows_reader *rows, struct error *e)
{
    struct rows_cursor cursor;
    struct slice key;
    struct slice row;
    rows_cursor_init(&cursor, rows);
    int rc = 0;
    for (uint64_t number = 0;
         rc == 0 && (rc = rows_cursor_next(&cursor, ROWS_FRAMED, &key, &row, e)) == 1; number++) {
        rc = row_sender_send(s->sender, row, e);
        s->sent += rc == 0;
        rc = rc == ROW_REFUSED ? keep(s, number, row, e) : rc;
    }
    rows_cursor_deinit(&cursor);
    int kept_rc = kept_rows_finish(&s->kept, e);
    return kept_rc != 0 ? kept_rc : rc;
}

/* If no row has ever been accepted, the topic is at fault. The instance then exits, so the input
 * waits. */
static int send_epoch(struct cluster_output *c, uint64_t epoch, struct rows_reader *rows,
                      struct error *e)
{
    struct remote *r = &c->remote;
    /* An epoch that is done again may have other rows, so each try has its own file. */
    struct sending s = {&c->sender,
                        {.epoch = epoch,
                         .output = r->base.number,
                         .row_count = rows->row_count,
                         .checksum = (uint32_t)backoff_random()},
                        .kept.remote = r};
    int rc = send_all(&s, rows, e);
    if (rc == 0 && s.sent == 0 && rows->row_count > 0 && !c->sender.has_success) {
        return error_set(e, MILL_EREJECTED, "all rows are refused: %s",
                         row_counts_read(&r->counts).reason);
    }
    if (rc == 0 && s.sent > 0) {
        c->sender.has_success = true;
        row_counts_add_sent(&r->counts, r->base.graph, s.sent);
    }
    return rc;
}

/* A cluster needs no mark for its rows, but one keeps other writers off a topic that jobs read.
 * Only the owner of the first shard writes it, or the instances would fence each other. */
static int hold_topic(struct cluster_output *c, struct error *e)
{
    struct remote *r = &c->remote;
    const struct share *share = r->base.env->share;
    const struct graph_output *g = r->base.graph;
    bool writes = shards_have(share->shards, 0);
    bool is_due = clock_elapsed_us() >= c->held_until_us || (writes && !c->has_written_mark);
    if (!is_due || !settings_flag(&g->settings, "has_readers")) {
        return 0;
    }
    OWNED char *name = marker_name(r->base.env->job_name, g);
    const struct marker marker = marker_in_cluster(share, g, name);
    int rc = marker_read(&marker, false, &r->mark, e);
    bool is_foreign = r->mark.store_id != 0 && r->mark.store_id != share_id(share);
    rc = rc == 0 && is_foreign ? remote_check_takeover(r, e) : rc;
    rc = rc == 0 && (writes || is_foreign) ? marker_take(&marker, share, g, e) : rc;
    if (rc == 0) {
        r->overrides[OVERRIDE_ADOPT] = false;
        c->held_until_us = clock_elapsed_us() + HOLD_US;
        c->has_written_mark = writes;
    }
    return rc;
}

static int send_rows(struct output *o, uint64_t epoch, struct rows_reader *rows,
                     struct kafka_producer *producer, struct error *e)
{
    struct cluster_output *c = (struct cluster_output *)o;
    struct row_sender *sender = &c->sender;
    const struct settings *settings = &o->graph->settings;
    if (c->remote.name == NULL) {
        c->remote.name = text_format("%s/%s", o->env->job_name, o->graph->target);
    }
    sender->shared = &o->env->share->settings;
    bool is_open = sender->producer != NULL;
    int rc = is_open ? 0 : row_sender_open(sender, settings, o->env->share->is_stopped, e);
    rc = rc == 0 ? row_sender_use(sender, settings, producer, e) : rc;
    rc = rc == 0 ? hold_topic(c, e) : rc;
    rc = rc == 0 ? send_epoch(c, epoch, rows, e) : rc;
    if (rc != 0) {
        row_sender_leave(sender);
        error_prefix(e, "%s: ", o->graph->label);
    }
    return rc;
}

static int open_output(struct output *o, struct error *e)
{
    (void)e;
    if (settings_flag(&o->graph->settings, "has_readers")) {
        remote_take_override((struct remote *)o, OVERRIDE_ADOPT);
    }
    return 0;
}

static void close_output(struct output *o)
{
    struct cluster_output *c = (struct cluster_output *)o;
    row_counts_report(&c->remote.counts, o->graph);
    row_sender_close(&c->sender);
    memory_free(c->remote.name);
}

const struct output_ops output_to_kafka_in_cluster = {
    .name = "to_kafka",
    .size = sizeof(struct cluster_output),
    .framing = ROWS_FRAMED,
    .open = open_output,
    .close = close_output,
    .send = send_rows,
    .needs_rows = true,
};
