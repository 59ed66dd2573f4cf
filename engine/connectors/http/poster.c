#include "connectors/http/poster.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "base/wait_clock.h"
#include "connectors/http/http_settings.h"

#define US_PER_S       INT64_C(1000000)
#define PAUSE_MS_MAX   INT64_C(300000) /* some servers send a Unix time as Retry-After */
#define LONG_PAUSE_MS  10000
#define AT_WORK_US_MIN (60 * US_PER_S)
#define RESTART_US     (15 * US_PER_S)

int poster_connect(struct poster *p, struct error *e)
{
    return http_settings_open(&p->client, &p->remote->base.graph->settings, &p->arena, e);
}

void poster_disconnect(struct poster *p)
{
    http_close(p->client);
    arena_deinit(&p->arena);
}

int poster_check_pause(const struct poster *p, struct error *e)
{
    return wait_clock_us() < p->quiet_until_us ? error_set(e, MILL_EDOWN, "%s", p->pause.message)
                                               : 0;
}

static void begin_pause(struct poster *p, int64_t asked_ms, struct error *e)
{
    int64_t pause_ms = asked_ms < PAUSE_MS_MAX ? asked_ms : PAUSE_MS_MAX;
    if (pause_ms < asked_ms) {
        error_prefix(e,
                     "the server asks for a pause of %" PRId64
                     " s (Retry-After), but the job waits only %" PRId64 " s: ",
                     asked_ms / 1000, pause_ms / 1000);
    } else {
        error_prefix(
            e, "the server asks for a pause of %" PRId64 " s (Retry-After): ", pause_ms / 1000);
    }
    /* Only the first failure of an outage is reported, so a longer pause needs its own warning. */
    if (p->has_failed && pause_ms >= LONG_PAUSE_MS && pause_ms > p->longest_ms) {
        log_warn("%s: %s", p->remote->base.graph->label, e->message);
    }
    p->longest_ms = pause_ms > p->longest_ms ? pause_ms : p->longest_ms;
    p->quiet_until_us = wait_clock_us() + pause_ms * 1000;
    p->pause = *e;
}

/* A server that honours Idempotency-Key answers 409 while it works on an earlier request with that
 * key. Other servers use 409 for a conflict of rows, so we assume the first meaning only for a
 * limited time. */
static bool may_be_at_work(const struct poster *p, uint64_t key, bool is_old)
{
    int64_t now_us = clock_elapsed_us();
    return (key == p->open_key && now_us < p->open_until_us) ||
           (is_old && now_us < p->first_post_us + RESTART_US);
}

static void note_size(struct poster *p, size_t size, int status)
{
    p->was_too_large = status == 413;
    if (status == 413 && (p->too_large == 0 || size < p->too_large)) {
        p->too_large = size;
    } else if (status / 100 == 2 && size >= p->too_large) {
        p->too_large = 0; /* the server's limit was raised */
    }
}

/* Whether a row may have caused the denial. A firewall answers 403 or 406 for a row's content, and
 * an API 404 for what a row names. A failed login does not depend on the row, and many tries could
 * lock the account. */
static bool is_denial(const struct http_response *response)
{
    int status = response->status;
    return status / 100 == 4 && status != 401 && status != 407 && response->retry_after_ms == 0;
}

/* Converts the result of http_send into a result of remote_ops. */
static int judge(int rc, const struct http_response *response, bool is_at_work, struct error *e)
{
    int status = response->status;
    if (rc == 0 || rc == MILL_ELIMIT) { /* MILL_ELIMIT is a success with a long body */
        error_clear(e);
    } else if (rc == MILL_ESTOPPED) {
        return rc;
    } else if (rc == MILL_EIO || (status == 409 && (is_at_work || response->retry_after_ms > 0))) {
        e->code = MILL_EDOWN;
    } else if (status == 400 || status == 409 || status == 413 || status == 422) {
        e->code = MILL_EREJECTED;
    }
    return e->code;
}

int poster_send(struct poster *p, struct body *body, bool is_old, struct buffer *answer,
                struct error *e)
{
    p->was_too_large = p->was_denied = p->has_crashed = false;
    if (remote_is_stopped(p->remote)) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    struct slice bytes = body_end(body);
    OWNED char *header =
        text_format("Idempotency-Key: %s-%" PRIu64 "-%08" PRIx32, body->epoch_id, body->first_row,
                    (uint32_t)hash_bytes_seeded(bytes.data, bytes.size, 0));
    uint64_t key = hash_bytes(header, strlen(header));
    struct http_request request = {
        .headers = (const char *[]){header, NULL},
        .body = bytes,
        .timeout_ms = (int64_t)settings_count(&p->remote->base.graph->settings, "timeout_ms"),
        .stop = p->remote->is_stopped,
    };
    p->first_post_us = p->first_post_us == 0 ? clock_elapsed_us() : p->first_post_us;
    struct http_response response = {.body = answer};
    int rc = http_send(p->client, &request, &response, e);
    if (rc == MILL_EDOWN && response.status != 429) { /* a 5xx may be a proxy's time-out */
        int64_t twice_us = 2 * request.timeout_ms * 1000;
        p->open_key = key;
        p->open_until_us =
            clock_elapsed_us() + (twice_us > AT_WORK_US_MIN ? twice_us : AT_WORK_US_MIN);
    }
    note_size(p, bytes.size, response.status);
    rc = judge(rc, &response, may_be_at_work(p, key, is_old), e);
    p->was_denied = rc == MILL_EFAILED && is_denial(&response);
    p->has_crashed = response.status == 500 && response.retry_after_ms == 0 && rc == MILL_EDOWN;
    if (rc != 0 && rc != MILL_EREJECTED && response.retry_after_ms > 0) {
        begin_pause(p, response.retry_after_ms, e);
    }
    p->has_failed = rc == MILL_EDOWN;
    p->longest_ms = p->has_failed ? p->longest_ms : 0;
    return rc;
}
