#include "observe/inspect/advance.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/wait_clock.h"
#include "pipeline/data/pack.h"
#include "pipeline/source/received/receiver_source.h"
#include "pipeline/source/source_report.h"

#define NAMES_MAX    5                        /* of unread files, in an answer */
#define NUMBER_MAX   INT64_C(1000000000000)   /* in a request */
#define CLOCK_MS_MAX INT64_C(253402300799999) /* the end of the year 9999 */

#define ATTEMPT_LOOK_MS 1
#define BATCH_LOOK_MS   20

static struct driver *driver_of(const struct advance *a)
{
    return &a->runner->now->driver;
}

int64_t advance_now_ms(const struct advance *a)
{
    const struct driver *d = driver_of(a);
    return d->last.time_ms > d->manual_ms ? d->last.time_ms : d->manual_ms;
}

static int64_t batch_time_after(const struct advance *a, int64_t time_ms)
{
    return epoch_time(time_ms, driver_of(a)->job->graph->options.batch_ms, 0);
}

static struct source_count count_unread(const struct advance *a)
{
    const struct job *job = driver_of(a)->job;
    return sources_count(job->sources, job->graph->source_count);
}

/* Append the names of the first files with unread bytes. A source without files gives its label. */
static void pack_unread_names(const struct advance *a, struct buffer *answer)
{
    const struct job *job = driver_of(a)->job;
    const struct graph *g = job->graph;
    uint32_t room = NAMES_MAX;
    pack_name(answer, "unread_in");
    size_t begin = answer->size;
    for (uint32_t i = 0; i < g->source_count; i++) {
        struct source_unread unread[NAMES_MAX];
        struct source_count left = {.unread = unread, .unread_max = room};
        source_count(job->sources[i], &left);
        for (uint32_t k = 0; k < left.unread_count && unread[k].bytes > 0; k++, room--) {
            OWNED char *name = source_name_partition(job->sources[i], unread[k].partition);
            const char *label = g->operators[g->sources[i].operator_id].label;
            pack_name(answer, name != NULL ? name : label);
        }
    }
    pack_array_from(answer, begin);
}

void advance_count_epoch(struct advance *a, const struct epoch_report *report)
{
    a->records += report->records;
    a->failed += report->sum.errors;
    a->late += report->sum.late;
}

/* --- outputs --- */

/*
 * Return whether all rows are published, except rows that wait for an output that is down.
 * @param down  out: an output that has rows and is down; its label is NULL if no output is
 */
static bool is_published(const struct advance *a, struct output_backlog *down)
{
    struct job *job = driver_of(a)->job;
    struct publisher *p = &job->publisher;
    bool is_through = true;
    down->label = NULL;
    for (uint32_t i = 0; job->publisher_open && i < p->lane_count; i++) {
        struct output_backlog b;
        publisher_backlog(p, i, &b);
        if (b.batches > 0 && b.is_down) {
            *down = b;
        } else if (b.batches > 0 && !publisher_awaits_other(p, p->lanes[i])) {
            is_through = false;
        }
    }
    return is_through;
}

/* --- the end of an advance --- */

static void end(struct advance *a, const struct buffer *answer, const struct error *e)
{
    struct control_call *call = a->call;
    a->call = NULL;
    control_answer(call, answer, e);
    loop_notify(&a->runner->loop); /* on_turn may have a batch to store */
}

static void give_up(struct advance *a, int code, const char *why)
{
    struct error e;
    error_set(&e, code, "the advance has ended early, after batch %" PRIu64 ": %s",
              driver_of(a)->last.number, why);
    end(a, NULL, &e);
}

static void tell_failure(struct advance *a, const struct error *e)
{
    OWNED char *why = text_format("the job has failed: %s", e->message);
    give_up(a, MILL_EFAILED, why);
}

static void succeed(struct advance *a, const struct output_backlog *down)
{
    const struct driver *d = driver_of(a);
    struct source_count unread = count_unread(a);
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    pack_map(&answer, 9u + (down->label != NULL));
    pack_number(&answer, "time", (double)advance_now_ms(a));
    pack_number(&answer, "batch", (double)d->last.number);
    pack_number(&answer, "batches", (double)a->batches);
    pack_number(&answer, "records", (double)a->records);
    pack_number(&answer, "failed", (double)a->failed);
    pack_number(&answer, "late", (double)a->late);
    pack_number(&answer, "unread", (double)(unread.bytes + unread.received_bytes));
    pack_unread_names(a, &answer);
    pack_flag(&answer, "ended", a->runner->ending.end == RUNNER_FINISHED);
    if (down->label != NULL) {
        OWNED char *text = text_format("%.1000s: %s", down->label, down->reason);
        pack_text(&answer, "unpublished",
                  text_starts_with(down->reason, down->label) ? down->reason : text);
    }
    end(a, &answer, NULL);
}

/* --- steps --- */

static bool is_retry_paused(const struct runner *r)
{
    return r->retry != NULL && r->is_paused && r->waits_to_begin;
}

/* Tell the client why the advance waits, if the wait may be long. */
static void say_wait(struct advance *a)
{
    const struct runner *r = a->runner;
    const struct driver *d = driver_of(a);
    const char *why = d->status == DRIVER_WAITS_FOR_SPACE  ? "the disk is full"
                      : stages_wait_for_server(&d->stages) ? "a lookup's server is down"
                      : runner_is_held(r)                  ? "the job is being repaired"
                      : r->retry != NULL                   ? "dead letters are being retried"
                                                           : NULL;
    if (why != NULL && why != a->said) {
        OWNED char *text = text_format("the advance waits: %s", why);
        a->said = why;
        control_progress(a->call, text);
    }
}

/* @return 1: the lines are there, or no more will come; 0; or why a log cannot be read */
static int has_lines(struct advance *a, struct error *e)
{
    const struct receivers *all = &a->runner->receivers;
    uint64_t bytes = count_unread(a).received_bytes;
    uint64_t lacking = a->lines;
    bool have_ended = true;
    int rc = 0;
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        struct source *s = all->list[i]->source;
        have_ended = have_ended && source_has_ended(s);
        rc = bytes != a->counted_bytes ? receiver_source_count_lines(s, &lacking, e) : 0;
    }
    a->counted_bytes = bytes;
    return rc != 0 ? rc : lacking == 0 || have_ended;
}

/*
 * Return whether the advance may stop waiting for lines. A full receiver ends the wait, since peers
 * that are held back go on only after a batch.
 */
static bool await_lines(struct advance *a)
{
    const struct receivers *all = &a->runner->receivers;
    struct error e;
    int rc = has_lines(a, &e);
    bool is_full = receivers_are_blocked(all);
    for (uint32_t i = 0; i < all->count; i++) {
        is_full = is_full || receiver_is_full(all->list[i]);
    }
    if (rc < 0) {
        give_up(a, rc, e.message);
        return false;
    }
    if (rc == 0 && is_full) {
        control_progress(a->call, "the job has no room for so many lines, so it advances without "
                                  "waiting for all of them");
    }
    a->lines = rc == 1 || is_full ? 0 : a->lines;
    return a->lines == 0;
}

/* Return whether no epoch runs, and no reload, repair or retry is about to run an epoch. */
static bool is_at_rest(const struct runner *r)
{
    return r->waits_to_begin && !r->is_batch_due && r->handover.next == NULL &&
           !handover_is_on_probation(&r->handover) && !ending_has_fault(&r->ending) &&
           !runner_is_held(r) && r->retry == NULL;
}

/* @return why no batch will begin before somebody acts; or NULL */
static const char *find_obstacle(const struct runner *r)
{
    if (r->is_paused) {
        return "the job is paused; `tidemill resume` lets it go on";
    }
    if (publishing_cannot_connect(&r->publishing)) {
        return "an output's target does not answer; `tidemill why` names it";
    }
    return publishing_holds_input(&r->publishing, r->now->driver.last.number)
               ? "an output fails, and has no room for more rows; `tidemill why` names it"
               : NULL;
}

static void begin_batch(struct advance *a, bool has_sequel)
{
    driver_of(a)->commit.has_sequel = has_sequel;
    a->runner->is_batch_due = true;
    runner_go_on(a->runner);
    loop_notify(&a->runner->loop); /* an empty epoch has ended already */
}

/* Return where the request moves the clock, if the advance begins now. */
static int64_t find_end_ms(const struct advance *a)
{
    int64_t now_ms = advance_now_ms(a);
    int64_t interval_ms = driver_of(a)->job->graph->options.batch_ms;
    if (a->wanted_ms >= 0) {
        return now_ms + a->wanted_ms;
    }
    return a->wanted_batches == 0
               ? now_ms
               : batch_time_after(a, now_ms) + (a->wanted_batches - 1) * interval_ms;
}

static void on_look(uv_timer_t *timer)
{
    (void)timer; /* on_turn follows */
}

/* A batch that waits for a server or the disk blocks all later ones, so its wait gets the time of
 * the whole advance. */
static void hurry_batch(struct advance *a)
{
    const struct driver *d = driver_of(a);
    if (d->status == DRIVER_WAITS_FOR_SPACE || stages_wait_for_server(&d->stages)) {
        int64_t ms =
            a->until_ms != 0 ? a->until_ms - a->from_ms : find_end_ms(a) - advance_now_ms(a);
        advance_waits_skip(&a->waits, a->runner, ms);
    }
    uv_timer_start(&a->look, on_look, BATCH_LOOK_MS, 0);
}

/* Move the waits to the next batch, or to the end of the advance if an output blocks that batch.
 * @return false: not done yet */
static bool move_waits(struct advance *a, int64_t next_ms, bool is_blocked)
{
    bool has_batch = next_ms <= a->until_ms;
    int64_t ms = (has_batch && !is_blocked ? next_ms : a->until_ms) - a->from_ms;
    if (ms == 0 || (has_batch && a->runner->is_paused) ||
        advance_waits_reach(&a->waits, a->runner, ms)) {
        return true;
    }
    uv_timer_start(&a->look, on_look, ATTEMPT_LOOK_MS, 0);
    return false;
}

/* Run the next batch of the advance, or end it. */
static void step(struct advance *a, const struct output_backlog *down)
{
    int64_t now_ms = advance_now_ms(a);
    int64_t next_ms = batch_time_after(a, now_ms);
    int64_t interval_ms = driver_of(a)->job->graph->options.batch_ms;
    const char *obstacle = find_obstacle(a->runner);
    if (a->until_ms == 0) {
        a->from_ms = now_ms;
        a->until_ms = find_end_ms(a);
    }
    if (!move_waits(a, next_ms, obstacle != NULL)) {
        return;
    }
    if (next_ms > a->until_ms) {
        driver_of(a)->manual_ms = a->until_ms;
        succeed(a, down);
    } else if (obstacle != NULL) {
        give_up(a, MILL_EREFUSED, obstacle);
    } else if (!publishing_is_connecting(&a->runner->publishing)) {
        a->batches++;
        begin_batch(a, next_ms + interval_ms <= a->until_ms);
    }
}

/*
 * Return whether an advance has ended early, among empty batches. One more batch then stores their
 * time.
 */
static bool must_store_time(const struct advance *a)
{
    const struct driver *d = driver_of(a);
    return (a->call == NULL || a->until_ms == 0) && d->last.unstored > 0 &&
           !publishing_holds_input(&a->runner->publishing, d->last.number);
}

/* Answer now if the job's end waits for an output that is down. Otherwise advance_stop answers. */
static void watch_end(struct advance *a)
{
    const struct runner *r = a->runner;
    struct output_backlog down;
    if (r->ending.stop_wanted || r->ending.end != RUNNER_RUNS || !is_published(a, &down) ||
        down.label == NULL) {
        return;
    }
    if (ending_has_fault(&r->ending)) {
        tell_failure(a, &driver_of(a)->fault);
    } else {
        succeed(a, &down);
    }
}

/* Runs in each turn of the loop, so it sees every change before the loop sleeps. */
static void on_turn(uv_prepare_t *handle)
{
    struct advance *a = handle->data;
    struct runner *r = a->runner;
    struct output_backlog down;
    if (a->call != NULL && control_call_has_left(a->call)) {
        give_up(a, MILL_ESTOPPED, "its client has disconnected");
    }
    if (!runner_is_ending(r) && is_at_rest(r) && must_store_time(a)) {
        begin_batch(a, false);
    } else if (a->call == NULL) {
        return;
    } else if (runner_is_ending(r)) {
        watch_end(a);
    } else if (is_retry_paused(r)) {
        give_up(a, MILL_EREFUSED, find_obstacle(r));
    } else if (!is_at_rest(r) || !is_published(a, &down)) {
        say_wait(a);
        hurry_batch(a);
    } else if (a->lines == 0 || await_lines(a)) {
        step(a, &down);
    }
}

/* --- the request --- */

/* @param number  unchanged if the request lacks the field */
static int read_number(struct slice request, const char *name, int64_t *number, struct error *e)
{
    if (!pack_has(request, name)) {
        return 0;
    }
    double n = pack_find_number(request, name, -1);
    if (!(n >= 0 && n <= (double)NUMBER_MAX) || n != (double)(int64_t)n) {
        return error_set(e, MILL_EINVAL, "advance: %s must be a whole number from 0 to %" PRId64,
                         name, NUMBER_MAX);
    }
    *number = (int64_t)n;
    return 0;
}

static int read_request(struct advance *a, struct slice request, struct error *e)
{
    int64_t ms = -1;
    int64_t batches = -1;
    int64_t lines = 0;
    int rc = read_number(request, "ms", &ms, e);
    rc = rc == 0 ? read_number(request, "batches", &batches, e) : rc;
    rc = rc == 0 ? read_number(request, "lines", &lines, e) : rc;
    if (rc != 0) {
        return rc;
    }
    if (ms >= 0 && batches >= 0) {
        return error_set(e, MILL_EINVAL, "advance: give a duration or --batches, not both");
    }
    if (lines > 0 && a->runner->receivers.count == 0) {
        return error_set(e, MILL_EINVAL,
                         "advance: no source of the job receives lines; leave out --lines");
    }
    int64_t now_ms = advance_now_ms(a);
    int64_t interval_ms = driver_of(a)->job->graph->options.batch_ms;
    if (ms > CLOCK_MS_MAX - now_ms || batches > (CLOCK_MS_MAX - now_ms) / interval_ms) {
        return error_set(e, MILL_EINVAL, "advance: the clock cannot go beyond the year 9999");
    }
    a->wanted_ms = ms;
    a->wanted_batches = batches < 0 ? 1 : batches;
    a->until_ms = 0;
    a->lines = (uint64_t)lines;
    return 0;
}

static int check_job(const struct runner *r, struct error *e)
{
    if (r->advance->call != NULL) {
        return error_set(e, MILL_EREFUSED,
                         "another advance of this job is under way; try again when it has ended");
    }
    return runner_is_ending(r) ? error_set(e, MILL_EREFUSED, "the job is ending") : 0;
}

void advance_begin(void *context, struct control_call *call, struct slice request)
{
    struct runner *r = context;
    struct advance *a = r->advance;
    struct error e;
    if (a == NULL) {
        (void)error_set(&e, MILL_EREFUSED,
                        "the job's clock moves by itself; to advance it by hand, start the job "
                        "with --clock manual");
        control_answer(call, NULL, &e);
        return;
    }
    if (a->call != NULL && control_call_has_left(a->call)) {
        give_up(a, MILL_ESTOPPED, "its client has disconnected");
    }
    if (check_job(r, &e) != 0 || read_request(a, request, &e) != 0) {
        control_answer(call, NULL, &e);
        return;
    }
    a->call = call;
    a->batches = a->counted_bytes = 0;
    a->records = a->failed = a->late = 0;
    a->said = NULL;
    a->waits = (struct advance_waits){0};
}

/* --- the start and the end of the job --- */

void advance_start(struct advance *a, struct runner *r)
{
    const struct job_options *o = &r->now->job.options;
    if (o->has_start && r->now->driver.last.time_ms > o->start_ms) {
        log_info("the job's last batch is after --clock-start, so the clock goes on from that "
                 "batch; --fresh starts over");
    }
    if (job_has_manual_clock(&r->now->job)) {
        check(r->cluster == NULL && !job_is_bounded(&r->now->job));
        *a = (struct advance){.runner = r};
        wait_clock_allow_skips();
        uv_timer_init(&r->loop.uv, &a->look);
        uv_prepare_init(&r->loop.uv, &a->turn);
        a->turn.data = a;
        uv_prepare_start(&a->turn, on_turn);
        r->advance = a;
    }
}

void advance_stop(struct advance *a, const struct error *e)
{
    if (a->runner == NULL) {
        return;
    }
    uv_prepare_stop(&a->turn);
    uv_timer_stop(&a->look);
    if (a->call == NULL) {
        return;
    }
    if (e != NULL) {
        tell_failure(a, e);
    } else if (a->runner->ending.end == RUNNER_FINISHED) {
        succeed(a, &(struct output_backlog){.label = NULL});
    } else {
        give_up(a, MILL_ESTOPPED, "the job was stopped");
    }
}
