/*
 * to_http: the rows of an epoch go out in POST requests, one after the other. A web server keeps no
 * mark, so a request may be sent again. It then has the same body and the same Idempotency-Key.
 * The settings, besides those of client/http_settings.h:
 *
 *     format                see body.h
 *     is_bulk               the answers are those of bulk_answer.h
 *     rows_max, bytes_max   a request ends with the row that reaches either
 *     timeout_ms            of a request
 *     skip_refused          warn of rows that the server calls wrong, and go on
 */
#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "client/http_settings.h"
#include "output/http/body.h"
#include "output/http/bulk_answer.h"
#include "output/outbox_rows.h"
#include "output/remote.h"

struct http_output {
    struct remote remote;
    struct arena arena; /* of the client */
    struct http_client *client;
    uint64_t epoch;         /* that is being sent... */
    uint64_t rows_taken;    /* ...and how far the server has it */
    int64_t quiet_until_us; /* by Retry-After */
};

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    struct http_output *h = (struct http_output *)r;
    (void)found;
    arena_init(&h->arena);
    return http_settings_open(&h->client, &r->base.graph->settings, &h->arena, e);
}

static void disconnect(struct remote *r)
{
    struct http_output *h = (struct http_output *)r;
    http_close(h->client);
    arena_deinit(&h->arena);
}

/* Turn the result of http_send into one of remote_ops. */
static int judge(int rc, const struct http_response *response, bool is_bulk, struct error *e)
{
    if (rc == 0 && is_bulk) {
        return bulk_answer_judge(buffer_slice(response->body), e);
    }
    if (rc == MILL_ELIMIT && !is_bulk) {
        error_clear(e); /* a success with a long body, which we do not need */
    } else if (rc == MILL_EIO) {
        e->code = MILL_EDOWN;
    } else if (response->status == 413) {
        e->code = MILL_EREJECTED;
        error_prefix(e, "the request is too large (lower max_bytes_per_request): ");
    } else if (response->status == 400 || response->status == 409 || response->status == 422) {
        e->code = MILL_EREJECTED;
    }
    return rc == 0 ? 0 : e->code;
}

static int post(struct http_output *h, struct body *body, struct error *e)
{
    const struct settings *settings = &h->remote.base.graph->settings;
    struct slice bytes = body_end(body);
    OWNED char *key =
        text_format("Idempotency-Key: %s-%" PRIu64 "-%08" PRIx32, body->epoch_id, body->first_row,
                    (uint32_t)hash_bytes_seeded(bytes.data, bytes.size, 0));
    struct http_request request = {
        .headers = (const char *[]){key, NULL},
        .body = bytes,
        .timeout_ms = (int64_t)settings_count(settings, "timeout_ms"),
        .stop = h->remote.is_stopped,
    };
    OWNED_BUFFER answer = {.max = LIMIT_POST_BYTES_MAX};
    struct http_response response = {.body = &answer};
    int rc = http_send(h->client, &request, &response, e);
    h->quiet_until_us = rc == 0 ? 0 : clock_elapsed_us() + response.retry_after_ms * 1000;
    return judge(rc, &response, settings_flag(settings, "is_bulk"), e);
}

static int deliver(struct http_output *h, struct body *body, struct error *e)
{
    const struct graph_output *g = h->remote.base.graph;
    int rc = remote_is_stopped(&h->remote) ? MILL_ESTOPPED : post(h, body, e);
    if (rc == MILL_EREJECTED && settings_flag(&g->settings, "skip_refused")) {
        log_warn("%s: batch %" PRIu64 ", rows %" PRIu64 " to %" PRIu64 ": %s; skipped", g->label,
                 h->epoch, body->first_row + 1, body->first_row + body->row_count, e->message);
        error_clear(e);
        rc = 0;
    }
    h->rows_taken += rc == 0 ? body->row_count : 0;
    body_begin(body, h->rows_taken);
    return rc;
}

static int deliver_all(struct http_output *h, struct outbox_rows *rows, struct body *body,
                       struct error *e)
{
    uint64_t rows_max = settings_count(&h->remote.base.graph->settings, "rows_max");
    uint64_t bytes_max = settings_count(&h->remote.base.graph->settings, "bytes_max");
    struct slice row;
    int rc = 0;
    body_begin(body, h->rows_taken);
    for (uint64_t n = 0; rc == 0 && (rc = outbox_rows_next(rows, &row, e)) == 1; n++) {
        if (n >= h->rows_taken && !body_add(body, row)) {
            return error_set(e, MILL_ECORRUPT, "a row is damaged");
        }
        bool is_full = body->row_count >= rows_max || body->bytes.size >= bytes_max;
        rc = is_full && body->row_count > 0 ? deliver(h, body, e) : 0;
    }
    return rc == 0 && body->row_count > 0 ? deliver(h, body, e) : rc;
}

/* The checksum is part of it, because a restored backup may reuse the number for other rows. */
static char *make_epoch_id(const struct publication *p)
{
    const struct manifest *m = p->manifest;
    uint64_t origin =
        hash_bytes_seeded(m->folder.data, m->folder.size, p->env->store_id ^ m->checksum);
    return text_format("%016" PRIx64 "-%" PRIu64, origin, m->epoch);
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    struct http_output *h = (struct http_output *)r;
    if (clock_elapsed_us() < h->quiet_until_us) {
        return error_set(e, MILL_EDOWN, "the server has asked for a pause (Retry-After)");
    }
    h->rows_taken = h->epoch == p->manifest->epoch ? h->rows_taken : skipped;
    h->epoch = p->manifest->epoch;
    OWNED char *epoch_id = make_epoch_id(p);
    OWNED char *job_label = text_format("{\"job\":\"%s\"}", p->env->job_name);
    struct body body = {
        .format = body_format_of(settings_text(&r->base.graph->settings, "format")),
        .epoch_id = epoch_id,
        .labels = job_label,
        .time_ms = p->manifest->time_ms,
    };
    struct outbox_rows rows;
    int rc = outbox_rows_open(&rows, p, e);
    rc = rc == 0 ? deliver_all(h, &rows, &body, e) : rc;
    outbox_rows_close(&rows);
    body_deinit(&body);
    return rc;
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

const struct output_ops output_to_http = {
    .name = "to_http",
    .size = sizeof(struct http_output),
    .framing = ROWS_FRAMED,
    .manifests = {&requests},
    .remote = &server,
    .open = remote_open,
    .close = remote_close,
    .prepare = remote_prepare,
    .is_idle = remote_is_idle,
};
