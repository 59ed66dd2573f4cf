/*
 * to_http: the rows of an epoch go out in POST requests, one after the other. A web server keeps no
 * mark, so a request may be sent again. The repeated request has the same body and the same
 * Idempotency-Key. The settings, besides those of http_settings.h:
 *
 *     format                see body.h
 *     is_bulk               the answers are those of bulk_answer.h
 *     rows_max, bytes_max   a request ends before the row that would pass either limit
 *     timeout_ms            of a request
 *     skip_refused          keep rows that the server calls wrong (output/kept_rows.h), and go on
 *     skip_after_ms         ...and rows that have got status 500 for so long (crashes.h)
 *
 * META "h" target holds a u64: how many rows the output has numbered (manifest.first_row).
 */
#include "base/clock.h"
#include "connectors/http/delivery.h"
#include "pipeline/state/meta.h"

/* Version 0.2.0 numbered rows from 0 in each batch. Its data directories continue at this number,
 * far from the numbers used. */
#define ROWS_UNCOUNTED 500000

struct http_output {
    struct remote remote;
    struct poster poster;
    struct delivery delivery;
    uint64_t row_count; /* includes the rows of abandoned epochs */
    uint64_t in_batch;  /* row_count in the store batch that is being written */
    uint64_t stored;    /* row_count in the store */
};

/* --- preparing --- */

static int read_count(struct http_output *h, struct error *e)
{
    const struct output *o = &h->remote.base;
    OWNED_BUFFER value = {.max = sizeof(uint64_t)};
    int rc = meta_find_named(o->env->store, META_NUMBERED_ROWS, o->graph->target, &value, e);
    if (rc == 0) {
        h->row_count = o->env->epoch == 0 ? 0 : ROWS_UNCOUNTED;
        return 0;
    }
    if (rc == MILL_ELIMIT || (rc == 1 && value.size != sizeof(uint64_t))) {
        return error_set(e, MILL_ECORRUPT, "the stored details of %s are damaged",
                         o->graph->target);
    }
    h->row_count = rc == 1 ? bytes_get_u64(value.data) : 0;
    return rc < 0 ? rc : 0;
}

static int open_output(struct output *o, struct error *e)
{
    struct http_output *h = (struct http_output *)o;
    h->poster.remote = &h->remote;
    buffer_init(&h->delivery.busy.rest.left, SIZE_MAX / 2);
    bool has_rounds = settings_flag(&o->graph->settings, "is_bulk") && o->env->share == NULL;
    h->remote.rest = has_rounds ? &h->delivery.busy.rest : NULL;
    int rc = remote_open(o, e);
    rc = rc == 0 ? read_count(h, e) : rc;
    h->stored = h->in_batch = h->row_count;
    return rc;
}

static void close_output(struct output *o)
{
    struct http_output *h = (struct http_output *)o;
    remote_close(o);
    delivery_deinit(&h->delivery);
}

static int prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    struct http_output *h = (struct http_output *)o;
    struct output_epoch ours = *epoch;
    /* With --once, batch times run ahead of the clock, and Loki refuses future times. */
    int64_t now_ms = clock_now_ms(&clock_machine);
    ours.time_ms = epoch->time_ms < now_ms ? epoch->time_ms : now_ms;
    o->next_row = h->row_count + 1;
    h->row_count += rows->row_count;
    return remote_prepare(o, &ours, rows, manifest, e);
}

static int commit_into(struct output *o, struct store_batch *batch)
{
    struct http_output *h = (struct http_output *)o;
    h->in_batch = h->row_count;
    if (h->in_batch != h->stored) {
        char value[sizeof(uint64_t)];
        bytes_put_u64(value, h->in_batch);
        meta_put_named(batch, META_NUMBERED_ROWS, o->graph->target,
                       (struct slice){value, sizeof value});
    }
    return 0;
}

static void committed(struct output *o)
{
    struct http_output *h = (struct http_output *)o;
    h->stored = h->in_batch;
}

/* --- publishing --- */

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    (void)found;
    return poster_connect(&((struct http_output *)r)->poster, e);
}

static void disconnect(struct remote *r)
{
    poster_disconnect(&((struct http_output *)r)->poster);
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    struct http_output *h = (struct http_output *)r;
    (void)skipped; /* there is no mark */
    return delivery_send(&h->delivery, &h->poster, p, e);
}

static const struct remote_ops server = {
    .connect = connect_to,
    .send = send_rows,
    .disconnect = disconnect,
};

static const struct manifest_ops requests = {
    .number = 14,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

extern const struct row_view_ops row_view_of_http;

const struct output_ops output_to_http = {
    .name = "to_http",
    .view = &row_view_of_http,
    .size = sizeof(struct http_output),
    .framing = ROWS_FRAMED,
    .manifests = {&requests},
    .remote = &server,
    .open = open_output,
    .close = close_output,
    .prepare = prepare,
    .commit_into = commit_into,
    .committed = committed,
    .needs_rows = true,
};
