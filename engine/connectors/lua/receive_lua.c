/*
 * job:from: a thread calls the connector's `read` again and again. Each `give` becomes one record
 * of the log, with the position as its bookmark, so a crash keeps both or neither. A position that
 * may not fit the server's data comes before the source's guard (source/position_guard.h).
 */
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/secret.h"
#include "connectors/lua/connector.h"
#include "connectors/lua/pages.h"
#include "pipeline/receive/receive_thread.h"
#include "pipeline/source/received/received_message.h"
#include "pipeline/source/received/receiver_source.h"

#define WARNING_US         INT64_C(60000000) /* between two warnings of one outage */
#define STALL_DEADLINES    12                /* a minute, with the default deadline */
#define PROBE_PAUSE_MS_MAX 2000              /* after longer pauses, the running source decides */

/* While the thread runs, only the thread uses these fields. */
struct receive_lua {
    struct receive_thread thread;
    struct connector connector;
    bool is_once;
    bool must_reread;
    bool has_caught_up; /* with --once */
    int64_t warned_us;  /* 0: the last call has worked */
    int64_t moved_us;   /* when `read` gave or slept, or after a failure */
    int64_t stall_us;
    atomic_bool polls; /* it sleeps when it has caught up, and does not wait on a connection */

    struct pages pages;

    bool awaits_commit; /* of a reload whose options decide about the position */
    bool is_starting;   /* the job has started, and the first call of `read` is not over */
    atomic_bool is_refused;
    struct position_guard guard; /* under thread.lock */
    bool was_reloading;          /* the loop's: at the last update */
};

static void note_progress(struct receive_lua *s)
{
    if (s->warned_us != 0) {
        log_info("%s: works again", s->thread.base.name);
    }
    s->warned_us = 0;
    s->connector.failures = 0;
    outage_end(&s->thread.base.source->outage);
}

static void end_stall(struct receive_lua *s)
{
    s->moved_us = clock_elapsed_us();
    figures_notice(s->connector.figures, s->connector.notice);
}

/* No deadline ends a loop that keeps calling the network, and it may be meant so. */
static void notice_stall(const struct receive_lua *s)
{
    if (clock_elapsed_us() - s->moved_us > s->stall_us) {
        figures_notice(s->connector.figures,
                       "the connector's read keeps running, but gives no records; if it only waits "
                       "for new data, let it call net.sleep now and then");
    }
}

/* @return how many strings were given; or an error */
static int cut_frames(const char *frame, struct slice given, struct buffer *into)
{
    struct framing framing = framing_of(frame);
    int rc = 0;
    int count = 0;
    for (; rc == 0 && given.size > 0; count++) {
        rc = received_frames_add(into, &framing, tuple_take(&given));
    }
    return rc == 0 ? count : rc;
}

static int append_page(struct receive_lua *s, struct received_record *record, struct slice bytes)
{
    int rc = 0;
    do {
        rc = receive_thread_offer(&s->thread, record, bytes, BACKOFF_DISK_FULL_MS);
    } while (rc == MILL_ELIMIT);
    end_stall(s);
    return rc;
}

/* A bookmark without a heading is no position (guest.lua). @return false: stop */
static bool forget_position(struct receive_lua *s)
{
    bool has_frames = settings_text(&s->thread.base.settings, "frame") != NULL;
    struct received_record record = {.kind = has_frames ? RECEIVED_MESSAGES : RECEIVED_LINES,
                                     .connection = 1,
                                     .note = {"-", 1},
                                     .is_bookmark = true};
    log_info("%s: with --reread, it begins without a position", s->thread.base.name);
    return receiver_log_bookmark(s->thread.base.log).size == 0 ||
           (append_page(s, &record, (struct slice){"", 0}) == 0 &&
            receive_thread_sync(&s->thread, &(struct error){0}) == 0);
}

/* Answers with the way on, and a warning. @param given  the finding, and why */
static int judge_position(const struct position_guard *guard, struct slice given,
                          struct buffer *into, struct error *e)
{
    enum position_finding finding = (enum position_finding)tuple_take_number(&given);
    OWNED char *why = secret_hide(tuple_take(&given).data);
    struct error said;
    if (position_guard_explain(guard, finding, why, &said) != 0) {
        return error_set(e, said.code, "%s", said.message);
    }
    tuple_add_text(into, position_guard_judge(guard, finding) == POSITION_GO_ON ? "on" : "start");
    tuple_add_text(into, said.message);
    return 0;
}

static int judge_on_thread(struct receive_lua *s, struct slice given, struct buffer *into,
                           struct error *e)
{
    LOCKED(&s->thread.lock);
    int rc = judge_position(&s->guard, given, into, e);
    s->is_refused = rc != 0;
    return rc;
}

static void note_records(struct receive_lua *s)
{
    LOCKED(&s->thread.lock);
    position_guard_note_records(&s->guard);
    s->is_starting = false;
}

static int give_records(struct receive_lua *s, struct slice given, struct error *e)
{
    const char *frame = settings_text(&s->thread.base.settings, "frame");
    struct received_record record = {.kind = frame != NULL ? RECEIVED_MESSAGES : RECEIVED_LINES,
                                     .connection = 1,
                                     .note = tuple_take(&given)};
    record.is_bookmark = record.note.size > 0;
    OWNED_BUFFER frames = {.max = LIMIT_RECORD_BYTES_MAX};
    int strings = frame != NULL ? cut_frames(frame, given, &frames) : 0;
    struct slice bytes = frame != NULL ? buffer_slice(&frames) : tuple_take(&given);
    if (strings < 0 || bytes.size > LIMIT_RECORD_BYTES_MAX) {
        return error_set(e, MILL_ELIMIT, "one call takes at most 16 MiB; ask for smaller pages");
    }
    struct slice last = receiver_log_bookmark(s->thread.base.log);
    if (record.is_bookmark ? !slice_equal(record.note, last) : last.size == 0 && !s->is_once) {
        note_progress(s);
    }
    outage_end(&s->thread.base.source->outage);
    int rc = append_page(s, &record, bytes);
    if (rc == 0 && bytes.size > 0) {
        note_records(s);
    }
    if (rc == 0) {
        pages_note(&s->pages, frame != NULL ? (uint64_t)strings : slice_count(bytes, '\n'),
                   record.is_bookmark);
    }
    return rc;
}

/* A rest is no stall. @return false: stop */
static bool rest_source(struct receive_lua *s, int64_t ms)
{
    end_stall(s);
    bool goes_on = receive_thread_rest(&s->thread, ms);
    s->moved_us = clock_elapsed_us();
    return goes_on;
}

static bool is_polling(struct receiver *x, int64_t since_us)
{
    return ((struct receive_lua *)x)->polls && receive_thread_is_awake(x, since_us);
}

static int sleep_on_thread(struct receive_lua *s, struct slice given)
{
    int64_t ms = (int64_t)tuple_take_number(&given);
    if (!tuple_take_flag(&given)) { /* net.pause */
        pages_pause(&s->pages, ms);
        return !s->has_caught_up && receive_thread_sleep(&s->thread, ms) ? 0 : MILL_ESTOPPED;
    }
    note_progress(s);
    s->polls = ms > 0;
    pages_sleep(&s->pages, ms);
    s->has_caught_up = s->is_once;
    return rest_source(s, s->is_once ? 0 : ms) && !s->has_caught_up ? 0 : MILL_ESTOPPED;
}

static int answer_source(void *context, const char *name, struct slice given, struct buffer *into,
                         struct error *e)
{
    struct receive_lua *s = context;
    if (strcmp(name, "give") == 0) {
        return give_records(s, given, e);
    }
    notice_stall(s);
    if (strcmp(name, "sleep") == 0) {
        return sleep_on_thread(s, given);
    }
    if (strcmp(name, "position") == 0) {
        tuple_add(into, receiver_log_bookmark(s->thread.base.log));
        return 0;
    }
    if (strcmp(name, "judge") == 0) {
        return judge_on_thread(s, given, into, e);
    }
    if (strcmp(name, "sync") == 0) {
        return receive_thread_sync(&s->thread, e);
    }
    pages_call(&s->pages, name);
    return net_call(&s->connector.net, name, given, into, e);
}

/* @return false: stop */
static bool bear_failure(struct receive_lua *s, struct error *e)
{
    struct receiver *x = &s->thread.base;
    receive_thread_end_attempt(&s->thread);
    outage_note(&x->source->outage, "%s", e->message);
    pages_begin(&s->pages);
    if (s->is_refused && (s->is_starting || s->is_once)) {
        e->code = MILL_EREFUSED;
        error_prefix(e, "%s: ", x->name);
        receive_thread_fail(&s->thread, e);
        return false;
    }
    if (s->is_once && s->connector.is_hopeless) {
        error_prefix(e, "%s: ", x->name);
        receive_thread_end_input(&s->thread, e);
        return false;
    }
    if (s->warned_us == 0 || clock_elapsed_us() - s->warned_us > WARNING_US) {
        s->warned_us = clock_elapsed_us();
        log_warn("%s: %s; trying again in %.1f s", x->name, e->message,
                 (double)s->connector.pause_ms / 1000);
    }
    return rest_source(s, s->connector.pause_ms);
}

/* Waiting for the job is no stall. @return false: stop */
static bool await_job(struct receive_lua *s)
{
    int64_t since_us = clock_elapsed_us();
    bool goes_on = receive_thread_wait_for_room(&s->thread);
    s->moved_us += clock_elapsed_us() - since_us;
    return goes_on;
}

static void *read_on_thread(void *context)
{
    struct receive_lua *s = context;
    if (s->awaits_commit) {
        return NULL; /* update_source starts the thread again */
    }
    end_stall(s);
    for (bool goes_on = !s->must_reread || forget_position(s); goes_on && await_job(s);) {
        struct error e = {0};
        const char *outcome = NULL;
        s->is_refused = false;
        connector_begin(&s->connector, "read", s->is_once);
        int rc = connector_run(&s->connector, &outcome, &e);
        bool is_busy = rc == 0 && strcmp(outcome, "more") == 0;
        if (rc == 0) {
            note_progress(s);
            pages_return(&s->pages);
        }
        goes_on = rc == 0 || (rc != MILL_ESTOPPED && bear_failure(s, &e));
        s->is_starting = s->is_starting && is_busy;
    }
    if (s->has_caught_up) {
        receive_thread_end_input(&s->thread, &(struct error){0});
    }
    return NULL;
}

static int start_source(struct receiver *x, struct error *e)
{
    struct receive_lua *s = (struct receive_lua *)x;
    struct job_script script = x->all->options.find_script(x->all->options.context);
    s->is_once = x->all->options.once_ms > 0;
    s->stall_us = STALL_DEADLINES * script.deadline_ms * 1000;
    s->connector = (struct connector){
        .label = x->name,
        .settings = &x->settings,
        .figures = &x->source->figures,
        .answer = answer_source,
        .context = s,
        .net.is_stopped = &s->thread.stop_wanted,
    };
    if (connector_check_secrets(&s->connector, e) != 0) {
        return e->code;
    }
    s->guard = x->source->guard;
    s->is_starting = !s->was_reloading && !receiver_source_is_reloading(x->source);
    s->was_reloading = receiver_source_is_reloading(x->source);
    s->awaits_commit = s->was_reloading && position_guard_has_order(&s->guard);
    const struct rereads *rereads = receiver_source_rereads(x->source);
    s->must_reread = s->is_starting && rereads->asked.count > 0;
    if (s->must_reread || (s->guard.is_reread && s->awaits_commit)) {
        receiver_source_begin_again(x->source);
    }
    s->must_reread = s->must_reread || rereads_are_owed(rereads);
    connector_init(&s->connector, &script);
    s->pages.source = x->source;
    pages_begin(&s->pages);
    outage_expect(&x->source->outage);
    return receive_thread_start(x, read_on_thread, e);
}

static void stop_source(struct receiver *x)
{
    receive_thread_stop(x);
    connector_deinit(&((struct receive_lua *)x)->connector);
}

/* @return whether a reload has just committed, which may have kept this receiver */
static bool follow_reload(struct receive_lua *s)
{
    const struct source *source = s->thread.base.source;
    bool has_committed = s->was_reloading && !receiver_source_is_reloading(source);
    s->was_reloading = s->was_reloading || receiver_source_is_reloading(source);
    if (has_committed) {
        LOCKED(&s->thread.lock);
        s->guard = source->guard;
    }
    return has_committed;
}

/* Whether a receiver that a reload has kept must wait for its commit, or need not any more. */
static bool has_other_order(const struct receive_lua *s)
{
    const struct source *source = s->thread.base.source;
    return receiver_source_is_reloading(source) &&
           (s->awaits_commit ? !position_guard_has_order(&source->guard) : source->guard.is_reread);
}

/* A reload may decide about the position, and `read` need never return. */
static void update_source(struct receiver *x)
{
    struct receive_lua *s = (struct receive_lua *)x;
    bool has_committed = follow_reload(s);
    bool is_decided = has_committed ? s->awaits_commit || s->is_refused : has_other_order(s);
    if (!x->is_held && is_decided) {
        struct error e = {0};
        stop_source(x);
        s->thread.stop_wanted = false;
        x->is_started = start_source(x, &e) == 0;
        if (!x->is_started) {
            receiver_failed(x, &e);
        }
    }
    s->was_reloading = receiver_source_is_reloading(x->source);
    receive_thread_update(x);
}

/* --- before a reload --- */

struct probe {
    const struct receiver_position_probe *asked;
    struct connector connector;
    struct error refusal;
    int64_t paused_ms;
};

/* `recognize` may look twice, to tell a field such as an age from other data. */
static int pause_probe(struct probe *p, struct slice given)
{
    int64_t ms = (int64_t)tuple_take_number(&given);
    if (ms > PROBE_PAUSE_MS_MAX - p->paused_ms) {
        return MILL_ESTOPPED;
    }
    p->paused_ms += ms > 0 ? ms : 1;
    usleep((useconds_t)(ms * 1000));
    return 0;
}

static int answer_probe(void *context, const char *name, struct slice given, struct buffer *into,
                        struct error *e)
{
    struct probe *p = context;
    if (strcmp(name, "position") == 0) {
        tuple_add(into, buffer_slice(&p->asked->bookmark));
        return 0;
    }
    if (strcmp(name, "judge") == 0) {
        (void)judge_position(&p->asked->guard, given, into, &p->refusal);
        return MILL_ESTOPPED;
    }
    if (strcmp(name, "sleep") == 0) {
        return pause_probe(p, given);
    }
    bool is_over = strcmp(name, "give") == 0;
    return is_over ? MILL_ESTOPPED : net_call(&p->connector.net, name, given, into, e);
}

static int probe_position(const struct receiver_position_probe *asked, struct error *e)
{
    static const atomic_bool never = false;
    struct figures figures = {.count = 0};
    struct probe p = {.asked = asked};
    p.connector = (struct connector){
        .label = graph_source_name(asked->graph),
        .settings = &asked->graph->settings,
        .figures = &figures,
        .answer = answer_probe,
        .context = &p,
        .net.is_stopped = &never,
    };
    const char *outcome = NULL;
    connector_init(&p.connector, &asked->script);
    connector_begin(&p.connector, "probe", false);
    (void)connector_run(&p.connector, &outcome, &(struct error){0});
    connector_deinit(&p.connector);
    return p.refusal.code == 0
               ? 0
               : error_set(e, MILL_EREFUSED, "%s: %s", p.connector.label, p.refusal.message);
}

const struct receiver_ops receiver_from = {
    .name = "from",
    .size = sizeof(struct receive_lua),
    .init = receive_thread_init,
    .start = start_source,
    .update = update_source,
    .heard = receive_thread_heard,
    .is_polling = is_polling,
    .stop = stop_source,
    .deinit = receive_thread_deinit,
    .probe_position = probe_position,
    .has_end = true,
    .has_protocol = true,
};
