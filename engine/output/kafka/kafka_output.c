/*
 * to_kafka: each row becomes a message. An epoch goes out in one transaction, which also commits
 * the mark (marker.h); a large epoch in several. The settings, besides those of client/kafka.h:
 *
 *     topic            missing if each row names its own
 *     mark_topic       see struct marker
 *     exactly_once     false: no transactions and no mark
 *     transaction_max  bytes of rows
 */
#include "base/log.h"
#include "base/text.h"
#include "output/kafka/cluster_output.h"
#include "output/kafka/marker.h"
#include "output/kafka/row_sender.h"
#include "output/outbox_rows.h"
#include "output/remote.h"

/* Brokers forget offsets and transactional ids that are not used, by default after a week. Renewing
 * is also how a job without rows learns that another one has taken over. */
#define RENEW_MS 10000

struct kafka_output {
    struct remote remote;
    char *id; /* of its transactions, and of the mark's group */
    struct marker marker;
    struct kafka_producer *producer;
    struct row_sender sender;
    struct mark confirmed; /* the last that we have read after a fence, or committed */
    struct mark in_doubt;  /* of the last commit whose outcome was unknown */
};

/* --- the connection, and the mark --- */

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)r;
    const struct graph_output *g = r->base.graph;
    k->marker = (struct marker){
        .client = {g->label, &g->settings, r->has_marks ? k->id : NULL,
                   .is_stopped = r->is_stopped},
        .topic = settings_text(&g->settings, "mark_topic"),
    };
    int rc = kafka_producer_open(&k->producer, &k->marker.client, e);
    rc = rc == 0 ? row_sender_use(&k->sender, &g->settings, k->producer, e) : rc;
    rc = rc == 0 ? row_sender_open(&k->sender, &g->settings, r->is_stopped, e) : rc;
    return rc == 0 && r->has_marks ? marker_read(&k->marker, false, found, e) : rc;
}

static void disconnect(struct remote *r)
{
    struct kafka_output *k = (struct kafka_output *)r;
    kafka_producer_close(k->producer);
    k->producer = NULL;
    row_sender_close(&k->sender);
}

/* The mark has our store's id and has moved on, but we did not move it. */
static bool is_from_twin(const struct kafka_output *k, const struct mark *found)
{
    return found->store_id == k->remote.base.env->store_id &&
           found->store_id == k->confirmed.store_id && found->epoch > k->confirmed.epoch &&
           !mark_equals(found, &k->in_doubt);
}

static int fence(struct remote *r, struct mark *found, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)r;
    struct slice name = {k->marker.topic, strlen(k->marker.topic)};
    rd_kafka_topic_t *unused = NULL;
    int rc = kafka_producer_topic(k->producer, name, &unused, e);
    rc = rc == 0 ? kafka_producer_fence(k->producer, e) : rc;
    rc = rc == 0 ? marker_read(&k->marker, true, found, e) : rc;
    if (rc == 0 && is_from_twin(k, found)) {
        return error_set(e, MILL_EREFUSED,
                         "a job on a copy of this data directory writes to %s too, and is ahead; "
                         "keep only that one running",
                         r->base.graph->target);
    }
    k->confirmed = rc == 0 ? *found : k->confirmed;
    return rc;
}

static int commit(struct kafka_output *k, const struct mark *mark, struct error *e)
{
    enum kafka_outcome outcome = marker_commit(&k->marker, k->producer, mark, e);
    k->confirmed = outcome == KAFKA_DONE ? *mark : k->confirmed;
    k->in_doubt = outcome == KAFKA_UNKNOWN ? *mark : k->in_doubt;
    return outcome == KAFKA_DONE ? 0 : e->code;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)r;
    int rc = kafka_producer_begin(k->producer, e);
    return rc == 0 ? commit(k, mark, e) : rc;
}

/* --- rows --- */

/* The rows of a manifest on their way. */
struct sending {
    struct outbox_rows rows;
    const struct manifest *manifest;
    uint64_t read; /* rows */
};

static int read_row(struct sending *s, struct slice *row, struct error *e)
{
    int rc = outbox_rows_next(&s->rows, row, e);
    s->read++;
    if (rc == 0) {
        return error_set(e, MILL_ECORRUPT, "some rows are missing");
    }
    return rc == 1 ? 0 : rc;
}

/* Send as many rows as one transaction takes. */
static int send_some(struct kafka_output *k, struct sending *s, struct error *e)
{
    const struct remote *r = &k->remote;
    uint64_t bytes_max = settings_count(&r->base.graph->settings, "transaction_max");
    int rc = r->has_marks ? kafka_producer_begin(k->producer, e) : 0;
    for (uint64_t bytes = 0; rc == 0 && bytes < bytes_max && s->read < s->manifest->row_count;) {
        struct slice row = {0};
        rc = remote_is_stopped(r) ? MILL_ESTOPPED : read_row(s, &row, e);
        rc = rc == 0 ? row_sender_send(&k->sender, row, e) : rc;
        bytes += row.size;
    }
    if (rc != 0) {
        return rc;
    }
    struct mark mark = remote_mark_after(r, s->manifest, s->read);
    return r->has_marks ? commit(k, &mark, e) : kafka_producer_flush(k->producer, e);
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    struct sending s = {.manifest = p->manifest};
    int rc = outbox_rows_open(&s.rows, p, e);
    while (rc == 0 && s.read < p->manifest->row_count) {
        struct slice row;
        rc = s.read < skipped ? read_row(&s, &row, e) : send_some((struct kafka_output *)r, &s, e);
    }
    outbox_rows_close(&s.rows);
    return rc;
}

/* --- the kind --- */

static int open_output(struct output *o, struct error *e)
{
    struct kafka_output *k = (struct kafka_output *)o;
    int rc = remote_open(o, e);
    k->id = text_format("tidemill-%s", k->remote.name);
    k->remote.has_marks = settings_flag(&o->graph->settings, "exactly_once");
    if (!k->remote.has_marks) {
        log_warn_once(k->id,
                      "%s: exactly_once = false: the producer is idempotent, but after a crash or "
                      "an outage some messages may be sent twice",
                      o->graph->label);
    }
    return rc;
}

static void close_output(struct output *o)
{
    remote_close(o);
    memory_free(((struct kafka_output *)o)->id);
}

static const struct remote_ops brokers = {
    .connect = connect_to,
    .fence = fence,
    .put_mark = put_mark,
    .send = send_rows,
    .disconnect = disconnect,
    .renew_ms = RENEW_MS,
};

static const struct manifest_ops messages = {
    .number = 10,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

const struct output_ops output_to_kafka = {
    .name = "to_kafka",
    .size = sizeof(struct kafka_output),
    .framing = ROWS_FRAMED,
    .writes_pieces = true,
    .manifests = {&messages},
    .remote = &brokers,
    .in_cluster = &output_to_kafka_in_cluster,
    .open = open_output,
    .close = close_output,
    .prepare = remote_prepare,
    .is_idle = remote_is_idle,
};
