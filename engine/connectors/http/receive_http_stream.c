/*
 * http_stream: an endless response of lines or of server-sent events. A thread reads the response,
 * and asks again whenever it ends (http_stream_wait.h). Trouble is logged when it changes, not at
 * each attempt.
 *
 * Events go into the log together with a bookmark, from which the next start takes the last id:
 *
 *     u64 hash of the URL with its secrets resolved, then the id
 *
 * With --once there is one request, which is read for one interval at most.
 */
#include "base/backoff.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/secret.h"
#include "base/text.h"
#include "base/wait_clock.h"
#include "connectors/http/http_settings.h"
#include "connectors/http/http_stream_wait.h"
#include "connectors/http/sse.h"
#include "pipeline/client/http_redirect.h"
#include "pipeline/receive/receive_thread.h"
#include "pipeline/source/received/receiver_source.h"

#define NO_TROUBLE (-1)
#define NO_CONTENT 204
#define HASH_BYTES sizeof(uint64_t)

/* While the thread runs, only the thread uses these fields. */
struct receive_http_stream {
    struct receive_thread thread;
    struct http_client *client;
    struct http_response response;
    struct buffer refusal;   /* the body of an error response */
    struct buffer converted; /* the latest bytes of the body, converted to UTF-8 */
    struct sse events;
    struct buffer lines; /* of events */
    bool is_sse;         /* read events, whatever the response's content type */
    bool has_ended_well; /* the last response */
    bool has_had_events; /* a response since the start was an event stream */
    bool is_within_line;
    bool has_asked;     /* since the start */
    bool may_resume;    /* false after --reread */
    bool is_adopted;    /* the stored id is sent although it is of another URL */
    bool has_stored_id; /* the last id is from an earlier run, and not accepted yet */
    char bookmark[HASH_BYTES + SSE_ID_BYTES_MAX];
    struct http_stream_waits waits;
    int trouble; /* the status that was last reported; 0: there was no response */
};

static struct receive_http_stream *of(struct receiver *x)
{
    return (struct receive_http_stream *)x;
}

/* @return the bookmark to store; empty if the log has it already, or there is no id to store */
static struct slice new_bookmark(struct receive_http_stream *s)
{
    struct slice stored = receiver_log_bookmark(s->thread.base.log);
    size_t size = strlen(s->events.last_id);
    memcpy(s->bookmark + HASH_BYTES, s->events.last_id, size);
    struct slice bookmark = {s->bookmark, HASH_BYTES + size};
    bool is_known = stored.size == 0 ? size == 0 : slice_equal(stored, bookmark);
    return is_known ? (struct slice){NULL, 0} : bookmark;
}

/* Returns how many bytes to parse at once: all, if their events fit into one record of the log;
 * otherwise one line, which ends at most one event. */
static size_t step_of(const struct sse *events, struct slice bytes)
{
    size_t size = 1;
    if (events->data.size + events->line.size + bytes.size <= LIMIT_RECORD_BYTES_MAX) {
        return bytes.size;
    }
    while (size < bytes.size && bytes.data[size - 1] != '\n' && bytes.data[size - 1] != '\r') {
        size++;
    }
    return size;
}

static bool take_events(struct receive_http_stream *s, struct slice bytes)
{
    bool goes_on = true;
    while (goes_on && bytes.size > 0) {
        size_t size = step_of(&s->events, bytes);
        buffer_trim(&s->lines, LIMIT_RECEIVE_BYTES);
        sse_take(&s->events, (struct slice){bytes.data, size}, &s->lines);
        bytes = slice_after(bytes, size);
        struct slice bookmark = new_bookmark(s);
        goes_on = (s->lines.size == 0 && bookmark.size == 0) ||
                  (receive_thread_wait_for_room(&s->thread) &&
                   receive_thread_put(&s->thread, buffer_slice(&s->lines), bookmark));
    }
    return goes_on;
}

static bool take_text(struct receive_http_stream *s, struct slice bytes)
{
    if (s->is_sse || s->response.is_event_stream) {
        return take_events(s, bytes);
    }
    if (bytes.size == 0) {
        return true;
    }
    s->is_within_line = bytes.data[bytes.size - 1] != '\n';
    return receive_thread_wait_for_room(&s->thread) && receive_thread_take(&s->thread, bytes);
}

static void on_head(void *context)
{
    struct receive_http_stream *s = context;
    outage_end(&s->thread.base.source->outage);
}

static bool on_body(void *context, struct slice bytes)
{
    struct receive_http_stream *s = context;
    if (s->trouble != NO_TROUBLE && s->trouble != s->response.status) {
        log_info("%s: connected", s->thread.base.name);
        s->trouble = NO_TROUBLE;
    }
    if (s->thread.base.recoder == NULL) {
        return take_text(s, bytes);
    }
    buffer_clear(&s->converted);
    recoder_add(s->thread.base.recoder, bytes, &s->converted);
    return s->converted.size == 0 || take_text(s, buffer_slice(&s->converted));
}

/* The response may have ended within a character. */
static bool end_text(struct receive_http_stream *s)
{
    buffer_clear(&s->converted);
    if (s->thread.base.recoder != NULL) {
        recoder_end(s->thread.base.recoder, &s->converted);
    }
    return s->converted.size == 0 || take_text(s, buffer_slice(&s->converted));
}

static void note_url(struct receive_http_stream *s, const char *url)
{
    uint64_t key = receiver_log_options_of(s->thread.base.log)->key;
    bytes_put_u64(s->bookmark, hash_bytes_seeded(url, strlen(url), key));
}

static bool has_id(const struct receive_http_stream *s, struct slice stored)
{
    return s->may_resume && stored.size > HASH_BYTES && stored.size <= sizeof s->bookmark;
}

/* Nothing tells whether an id counts for another URL. Without it, the server may begin again. */
static int judge_url(struct receive_http_stream *s, struct error *e)
{
    struct receiver *x = &s->thread.base;
    struct position_guard guard = x->source->guard;
    struct slice stored = receiver_log_bookmark(x->log);
    OWNED char *url = NULL;
    struct error said;
    guard.is_named = false;
    s->may_resume = settings_flag(&x->settings, "resumes") &&
                    !rereads_are_owed(receiver_source_rereads(x->source));
    if (guard.is_reread && has_id(s, stored)) { /* without ids, no server gives anything again */
        receiver_source_begin_again(x->source);
    }
    s->may_resume = s->may_resume && !guard.is_reread;
    if (!has_id(s, stored) ||
        secret_resolve(settings_text(&x->settings, "http.url"), &url, &said) != 0) {
        return 0;
    }
    note_url(s, url);
    if (memcmp(stored.data, s->bookmark, HASH_BYTES) == 0) {
        return 0;
    }
    s->is_adopted = position_guard_judge(&guard, POSITION_IN_DOUBT) == POSITION_GO_ON;
    const char *why = "its last event id is of another URL, which may have the same events";
    if (position_guard_explain(&guard, POSITION_IN_DOUBT, why, &said) != 0) {
        return error_set(e, said.code, "%s: %s", x->name, said.message);
    }
    if (guard.keeps_state) {
        log_warn("%s: %s", x->name, said.message);
    }
    return 0;
}

/* Restores the last event id from the log, if the id belongs to this URL. */
static void resume(struct receive_http_stream *s)
{
    struct slice stored = receiver_log_bookmark(s->thread.base.log);
    if (!has_id(s, stored)) {
        return;
    }
    if (memcmp(stored.data, s->bookmark, HASH_BYTES) != 0 && !s->is_adopted) {
        log_warn("%s: the URL has changed, so the stream does not resume after its last event id",
                 s->thread.base.name);
        return;
    }
    memcpy(s->events.last_id, stored.data + HASH_BYTES, stored.size - HASH_BYTES);
    s->events.last_id[stored.size - HASH_BYTES] = '\0';
    s->has_stored_id = true;
}

/* Adds advice to the error: a server may refuse an id that it has forgotten, and a restart would
 * send that id again. */
static void advise(struct receive_http_stream *s, struct error *e)
{
    int status = s->response.status;
    s->has_stored_id = s->has_stored_id && status / 100 != 2;
    if (s->has_stored_id && (status == 400 || status == 404 || status == 409 || status == 410 ||
                             status == 416 || status == 422)) {
        error_prefix(
            e, "the request had the last event id of an earlier run (resume = false omits it): ");
    }
}

static int ask(struct receive_http_stream *s, const char *url, struct error *e)
{
    note_url(s, url);
    if (!s->has_asked) {
        resume(s);
    }
    s->has_asked = true;
    OWNED char *last_id = text_format("Last-Event-ID: %s", s->events.last_id);
    struct http_request request = {
        .headers = (const char *[]){*s->events.last_id != '\0' ? last_id : NULL, NULL},
        .idle_ms = (int64_t)settings_count(&s->thread.base.settings, "timeout_ms"),
        .stop = &s->thread.stop_wanted,
        .on_body = on_body,
        .on_head = on_head,
        .context = s,
    };
    sse_begin(&s->events);
    if (!s->has_ended_well) { /* a server that is polled may hold its answer until it has one */
        outage_expect(&s->thread.base.source->outage);
    }
    int rc = http_redirect_follow(s->client, url, &request, &s->response, e);
    if (rc != MILL_ESTOPPED) {
        advise(s, e);
    }
    return rc;
}

/* @return as http_send */
static int read_response(struct receive_http_stream *s, struct error *e)
{
    s->is_within_line = false;
    error_clear(e);
    s->response.status = 0;
    OWNED char *url = NULL;
    int rc = secret_resolve(settings_text(&s->thread.base.settings, "http.url"), &url, e);
    rc = rc != 0 ? rc : ask(s, url, e);
    bool goes_on = rc != MILL_ESTOPPED && end_text(s) && receive_thread_wait_for_room(&s->thread);
    if (goes_on && rc == 0 && s->is_within_line) { /* a whole response needs no last line end */
        goes_on = receive_thread_take(&s->thread, (struct slice){"\n", 1});
    }
    return goes_on && receive_thread_end_connection(&s->thread) ? rc : MILL_ESTOPPED;
}

/* Status 204 ends only a stream of events. A server of lines may just have no lines at present. */
static bool is_over(const struct receive_http_stream *s)
{
    return s->response.status == NO_CONTENT && (s->is_sse || s->has_had_events);
}

/* A response that ends normally is not an outage, unless the server wants no more requests. One
 * that breaks off is one if no other follows soon. */
static void note_outage(struct receive_http_stream *s, const struct error *e)
{
    struct receiver *x = &s->thread.base;
    s->has_ended_well = s->response.status / 100 == 2 && e->code == 0;
    if (is_over(s)) {
        outage_note(&x->source->outage, "the server has ended the stream with status 204; the job "
                                        "asks again only after a restart");
    } else if (s->has_ended_well) {
        outage_end(&x->source->outage);
    } else if (s->response.status / 100 == 2) {
        outage_expect(&x->source->outage);
    } else {
        outage_note(&x->source->outage, "%s", e->message);
    }
}

/* @return false: stop */
static bool back_off(struct receive_http_stream *s, int64_t lasted_ms, const struct error *e)
{
    int status = s->response.status;
    s->has_had_events = s->has_had_events || (status / 100 == 2 && s->response.is_event_stream);
    receive_thread_end_attempt(&s->thread);
    note_outage(s, e);
    if (is_over(s)) {
        log_warn("%s: the server has ended the stream with status 204; the job asks again only "
                 "after a restart",
                 s->thread.base.name);
        return false;
    }
    int64_t ms = http_stream_wait_next(&s->waits, status, lasted_ms, backoff_random());
    ms = wait_clock_limit_ms(http_stream_wait_min_ms(status), (uint32_t)ms);
    bool is_news = status != s->trouble || ms == 0;
    ms = status / 100 == 2 && s->events.retry_ms > 0 ? s->events.retry_ms : ms;
    ms = ms > s->response.retry_after_ms ? ms : s->response.retry_after_ms;
    if (is_news) {
        log_warn("%s: %s; connecting again in %g s", s->thread.base.name,
                 e->code != 0 ? e->message : "the response has ended", (double)ms / 1000);
    }
    s->trouble = status;
    return receive_thread_rest(&s->thread, ms);
}

static void *read_forever(void *context)
{
    struct receive_http_stream *s = context;
    struct error e;
    for (bool goes_on = true; goes_on;) {
        int64_t start_us = clock_elapsed_us();
        goes_on = read_response(s, &e) != MILL_ESTOPPED &&
                  back_off(s, (clock_elapsed_us() - start_us) / 1000, &e);
    }
    return NULL;
}

static void *read_once(void *context)
{
    struct receive_http_stream *s = context;
    struct error e;
    int rc = read_response(s, &e);
    if (rc != MILL_ESTOPPED) {
        error_prefix(&e, "%s: ", s->thread.base.name);
        receive_thread_end_input(&s->thread, &e);
    } else if (s->response.status == 0) {
        log_warn("%s: there is no answer yet", s->thread.base.name);
    }
    return NULL;
}

static int start(struct receiver *base, struct error *e)
{
    struct receive_http_stream *s = of(base);
    /* An event that is cut must still be too long for a record, so that it is a dead letter. */
    sse_init(&s->events, settings_text(&base->settings, "event"), LIMIT_RECORD_BYTES_MAX + 1);
    buffer_init(&s->lines, 2 * LIMIT_RECORD_BYTES_MAX);
    buffer_init(&s->converted, LIMIT_RECORD_BYTES_MAX); /* libcurl gives 16 KiB at a time */
    buffer_init(&s->refusal, LIMIT_RECEIVE_BYTES);
    s->response.body = &s->refusal;
    s->is_sse = settings_flag(&base->settings, "is_sse");
    s->trouble = NO_TROUBLE;
    outage_end(&base->source->outage); /* clear the outage of a receiver with other settings */
    int rc = judge_url(s, e);
    rc = rc != 0 ? rc : http_settings_open(&s->client, &base->settings, &base->texts, e);
    bool is_once = base->all->options.once_ms > 0;
    return rc != 0 ? rc : receive_thread_start(base, is_once ? read_once : read_forever, e);
}

static void stop(struct receiver *base)
{
    struct receive_http_stream *s = of(base);
    receive_thread_stop(base);
    http_close(s->client);
    s->client = NULL;
    sse_deinit(&s->events);
    buffer_deinit(&s->lines);
    buffer_deinit(&s->converted);
    buffer_deinit(&s->refusal);
}

const struct receiver_ops receiver_http_stream = {
    .name = "http_stream",
    .size = sizeof(struct receive_http_stream),
    .init = receive_thread_init,
    .start = start,
    .update = receive_thread_update,
    .heard = receive_thread_heard,
    .stop = stop,
    .deinit = receive_thread_deinit,
    .has_protocol = true,
};
