#include "pipeline/receive/tls_server.h"

#include <inttypes.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/text.h"

#define DAY_MS  (INT64_C(24) * 3600 * 1000)
#define LOOK_MS 60000 /* between checks of the files and dates, while no client comes */

/* A certificate expires soon in its last two weeks, or in the last fifth of a short life. Programs
 * that renew certificates do so with a third left. */
#define SOON_MS    (14 * DAY_MS)
#define SOON_SHARE 5

/* In each period so many failures are logged, if their reasons differ. The others are summed up. */
#define PERIOD_MS    (UINT64_C(10) * 60 * 1000)
#define PERIOD_LINES 10

struct tls_server {
    TAILQ_ENTRY(tls_server) in_all;
    char *name;
    struct tls_context *context;
    uv_timer_t timer;
    char *renewal;
    char *dates;
    int64_t said_dates_ms;
    uint64_t handshakes;
    uint64_t failures;
    char *last_failure;
    uint64_t period_ms; /* when the period began, by the loop's time */
    uint64_t said[PERIOD_LINES];
    uint32_t said_count;
    uint64_t unsaid;
};

static TAILQ_HEAD(, tls_server) all = TAILQ_HEAD_INITIALIZER(all);

/* @param text  taken; may be NULL  @return whether the text differs from the old text */
static bool replace(char **place, char *text)
{
    OWNED char *old = *place;
    *place = text;
    return old == NULL || text == NULL ? old != text : strcmp(old, text) != 0;
}

/* --- the certificate --- */

static void say_certificate(const struct tls_server *s, const char *how)
{
    const struct tls_identity *we = tls_context_identity(s->context);
    log_info("%s: %s the certificate \"%s\" in %s, valid until %s%s%s", s->name, how,
             we->own.subject, we->file, we->own.expires.text,
             we->ca_file != NULL ? "; clients need a certificate signed by an authority in " : "",
             we->ca_file != NULL ? we->ca_file : "");
}

/* @return a warning; NULL if the dates are fine */
static char *judge_dates(const struct tls_identity *we, int64_t now_ms)
{
    const struct x509_facts *c = &we->first_gone;
    int64_t left_ms = c->expires.ms - now_ms;
    if (now_ms < we->own.begins.ms) {
        return text_format("the certificate \"%s\" in %s is not valid before %s; clients refuse "
                           "it, unless this machine's clock is wrong",
                           we->own.subject, we->file, we->own.begins.text);
    }
    if (left_ms < SOON_MS && left_ms < (c->expires.ms - c->begins.ms) / SOON_SHARE) {
        return text_format("the certificate \"%s\" in %s %s on %s; renew it", c->subject, we->file,
                           left_ms < 0 ? "expired" : "expires", c->expires.text);
    }
    return NULL;
}

static void look(struct tls_server *s)
{
    int64_t now_ms = clock_now_ms(&clock_machine);
    struct error e;
    int rc = tls_context_renew(s->context, now_ms, &e);
    const struct tls_identity *we = tls_context_identity(s->context);
    char *renewal = rc >= 0 ? NULL
                            : text_format("%s; it keeps using the previous TLS files, "
                                          "whose certificate is valid until %s",
                                          e.message, we->own.expires.text);
    bool is_new = replace(&s->renewal, renewal);
    if (rc < 0 && is_new) {
        log_warn("%s: %s", s->name, s->renewal);
    } else if (rc > 0 || is_new) {
        say_certificate(s, "TLS now with");
    }
    is_new = replace(&s->dates, judge_dates(we, now_ms));
    if (s->dates != NULL && (is_new || now_ms - s->said_dates_ms >= DAY_MS)) {
        s->said_dates_ms = now_ms;
        log_warn("%s: %s", s->name, s->dates);
    }
}

/* --- failures --- */

static void end_period(struct tls_server *s)
{
    if (s->unsaid > 0) {
        log_warn("%s: TLS has failed %" PRIu64 " more %s; the last: %s", s->name, s->unsaid,
                 s->unsaid == 1 ? "time" : "times", s->last_failure);
    }
    s->unsaid = 0;
    s->said_count = 0;
}

static bool may_say(struct tls_server *s, const char *why)
{
    uint64_t hash = hash_bytes(why, strlen(why));
    bool may = s->said_count < PERIOD_LINES;
    for (uint32_t i = 0; i < s->said_count; i++) {
        may = may && s->said[i] != hash;
    }
    if (s->said_count == 0) {
        s->period_ms = uv_now(s->timer.loop);
    }
    if (may) {
        s->said[s->said_count++] = hash;
    }
    return may;
}

void tls_server_report(struct tls_server *s, const char *address, const char *why)
{
    s->failures++;
    replace(&s->last_failure, text_format("from %s: %s", address, why));
    if (may_say(s, why)) {
        log_warn("%s: %s", s->name, s->last_failure);
    } else {
        s->unsaid++;
    }
}

/* --- the server --- */

static void on_timer(uv_timer_t *timer)
{
    struct tls_server *s = timer->data;
    look(s);
    if (uv_now(timer->loop) - s->period_ms >= PERIOD_MS) {
        end_period(s);
    }
}

int tls_server_open(struct tls_server **server, uv_loop_t *loop, const char *name,
                    const struct tls_files *files, struct error *e)
{
    struct tls_context *context = NULL;
    *server = NULL;
    int rc = tls_context_open(&context, files, TLS_SERVER, clock_now_ms(&clock_machine), e);
    if (rc != 0) {
        return rc;
    }
    struct tls_server *s = *server = memory_zero(1, sizeof *s);
    s->name = memory_text(name);
    s->context = context;
    uv_timer_init(loop, &s->timer);
    s->timer.data = s;
    uv_timer_start(&s->timer, on_timer, LOOK_MS, LOOK_MS);
    TAILQ_INSERT_TAIL(&all, s, in_all);
    say_certificate(s, "TLS with");
    look(s);
    return 0;
}

static void on_closed(uv_handle_t *timer)
{
    struct tls_server *s = timer->data;
    tls_context_close(s->context);
    memory_free(s->name);
    memory_free(s->renewal);
    memory_free(s->dates);
    memory_free(s->last_failure);
    memory_free(s);
}

void tls_server_close(struct tls_server *s)
{
    if (s != NULL) {
        end_period(s);
        TAILQ_REMOVE(&all, s, in_all);
        uv_close((uv_handle_t *)&s->timer, on_closed);
    }
}

struct tls_session *tls_server_begin(struct tls_server *s)
{
    look(s);
    return tls_session_create(s->context, NULL);
}

void tls_server_count_handshake(struct tls_server *s)
{
    s->handshakes++;
}

int tls_server_try_files(const struct tls_server *s, struct error *e)
{
    int rc = tls_context_try_files(s->context, clock_now_ms(&clock_machine), e);
    return rc == 0 ? 0 : error_prefix(e, "%s: ", s->name);
}

struct tls_server *tls_server_next(const struct tls_server *s)
{
    return s == NULL ? TAILQ_FIRST(&all) : TAILQ_NEXT(s, in_all);
}

struct tls_figures tls_server_figures(struct tls_server *s)
{
    look(s);
    return (struct tls_figures){
        .listener = s->name,
        .identity = tls_context_identity(s->context),
        .handshakes = s->handshakes,
        .failures = s->failures,
        .last_failure = s->last_failure != NULL ? s->last_failure : "",
        .renewal = s->renewal,
        .dates = s->dates,
    };
}
