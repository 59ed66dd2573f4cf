#include "cluster/agreement.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/control_topic.h"
#include "cluster/exchange/kafka_exchange.h"
#include "cluster/exchange/watermark_exchange.h"
#include "cluster/move/cut.h"
#include "cluster/script/history.h"
#include "cluster/script/progress.h"
#include "cluster/script_check.h"

#define FAULT_BYTES_MAX 700

/* What this instance has done in one round. */
struct round_work {
    uint64_t round;
    int64_t since_us; /* of the round, or of the last step of its drain */
    uint32_t drain_level;
    uint32_t loaded; /* shards for which it has sent LOADED */
    uint32_t drained;
    bool has_refused;
    bool has_withdrawn;
    bool has_halted;
    bool has_tried;           /* to load or run the current script */
    uint64_t halt_assignment; /* its assignment when it read HALT; or 0 */
};

struct agreement {
    const struct share *share;
    struct agreement_calls calls;
    struct control_topic *control_topic;
    struct vote vote;
    struct round_work work;
    struct cut cut;
    int64_t cut_us; /* when this instance read of the cut; 0: it has sent RESUME */
    struct error failure;

    bool has_begun;
    const struct job *job;  /* the job that may run epochs; NULL: the job has failed */
    uint64_t round;         /* that made the job's script the cluster's; 0: not known yet */
    uint64_t awaited_round; /* `round` cannot be known before this round begins */
    bool is_swapping;       /* the job has committed no epoch yet */
    struct progress progress;
    struct error fault;
    uint64_t fault_round; /* of the script that has failed here; or 0 */

    struct offer offer; /* job NULL: there is no offer */
    uint64_t offer_hash;
    uint64_t offer_round;       /* that decides on the offer; 0: not proposed yet */
    struct vote_script loading; /* round 0: no script is being loaded */
    struct verdict verdict;     /* round 0: nobody waits */
    int64_t verdict_us;         /* when the verdict is due at the latest */

    uint64_t assignment;
    uint64_t hold_token; /* of a drain that only this instance is in; or 0 */
    int64_t drain_ms;    /* how long a drain may take */
    bool is_waiting;
};

/* --- sending messages --- */

static void say(const struct agreement *a, enum vote_kind kind, uint32_t shards, const char *text)
{
    uint64_t round = kind == VOTE_WITHDRAW ? a->vote.current.round : a->vote.round;
    OWNED_BUFFER bytes = {.max = LIMIT_CLUSTER_MESSAGE_BYTES};
    int rc = vote_encode(&(struct vote_message){kind, round, shards, {text, strlen(text)}}, &bytes);
    check(rc == 0);
    control_topic_send(a->control_topic, buffer_slice(&bytes));
}

static void warn_if_one_way(const struct agreement *a, const struct catalog *now,
                            const struct catalog *next)
{
    struct error e;
    struct catalog *back = catalog_create_back(now, next, &e);
    if (back == NULL) {
        log_warn("%s cannot go back if the new script fails: %s", a->share->label, e.message);
    }
    catalog_destroy(back);
}

static int say_script(const struct agreement *a, enum vote_kind kind, const struct job *job,
                      struct error *e)
{
    const struct catalog *now = a->vote.current.catalog;
    struct catalog *missing = NULL;
    if (now == NULL && kind == VOTE_PROPOSE) {
        now = missing = catalog_create(a->job, NULL);
    }
    struct catalog *next = catalog_create(job, now);
    if (kind == VOTE_PROPOSE) {
        next->can_halt = script_check_can_halt(job, a->job);
        warn_if_one_way(a, now, next);
    }
    OWNED_BUFFER bytes = {.max = LIMIT_CLUSTER_MESSAGE_BYTES};
    int rc = vote_encode_script(kind, a->vote.round, next, missing, &bytes, e);
    if (rc == 0) {
        control_topic_send(a->control_topic, buffer_slice(&bytes));
    }
    catalog_destroy(next);
    catalog_destroy(missing);
    return rc;
}

static void vote(const struct agreement *a, enum vote_kind kind, uint32_t *voted)
{
    if ((a->share->shards & ~*voted) != 0) {
        *voted |= a->share->shards;
        say(a, kind, a->share->shards, kind == VOTE_LOADED ? VOTE_KNOWS_CATALOGS : "");
    }
}

static void refuse(struct agreement *a, const char *why)
{
    if (!a->work.has_refused) {
        OWNED char *reason = text_format("the instance %s refuses: %s", a->share->instance, why);
        a->work.has_refused = true;
        say(a, VOTE_REFUSE, 0, reason);
    }
}

static void ring(const struct agreement *a)
{
    a->calls.wakeup.ring(a->calls.wakeup.context);
}

/* --- offers --- */

static bool is_outdated(const struct agreement *a)
{
    return a->job == NULL || a->round != a->vote.current.round;
}

static void note_fault(struct agreement *a, uint64_t round, const struct error *e)
{
    a->job = NULL;
    a->fault = *e;
    a->fault_round = round;
}

static void decide(struct agreement *a, const struct error *e)
{
    struct offer offer = a->offer;
    a->offer.job = NULL;
    offer.decided(offer.context, e);
    ring(a);
}

static void turn_down(struct agreement *a, const char *why)
{
    struct error e;
    error_set(&e, MILL_EREFUSED, "%s", why);
    decide(a, &e);
}

static bool is_on_offer(const struct agreement *a, const struct vote_script *s)
{
    if (a->offer.job == NULL || a->offer_hash != s->hash) {
        return false;
    }
    return a->offer.is_foreign ? a->loading.round == s->round
                               : catalog_fits(s->catalog, a->offer.job);
}

/* @return whether the script is loaded and on offer; if not, call again later */
static bool obtain(struct agreement *a, const struct vote_script *wanted)
{
    if (a->offer.job != NULL && !is_on_offer(a, wanted)) {
        turn_down(a, "the cluster is switching to another script; try again");
    } else if (a->offer.job == NULL && a->loading.round == 0) {
        a->loading = *wanted;
        a->work.has_tried = true;
        a->calls.load(a->calls.wakeup.context, &a->loading, wanted->has_run);
    }
    return a->offer.job != NULL;
}

void agreement_offer(struct agreement *a, struct offer offer)
{
    a->offer = offer;
    a->offer_hash = vote_hash(offer.job->options.source);
    a->offer_round = offer.is_foreign ? a->loading.round : 0;
    ring(a);
}

void agreement_loaded(struct agreement *a, const struct error *e)
{
    if (e != NULL && a->loading.round == a->vote.proposed.round) {
        refuse(a, e->message);
    } else if (e != NULL && a->loading.round == a->vote.current.round && a->loading.has_run &&
               is_outdated(a)) {
        note_fault(a, a->loading.round, e);
    }
    a->loading.round = 0;
    ring(a);
}

void agreement_swapped(struct agreement *a, const struct error *e)
{
    a->is_swapping = false;
    if (e != NULL) {
        note_fault(a, a->round, e);
    }
    ring(a);
}

/* --- going back --- */

static int64_t timeout_ms(const struct agreement *a)
{
    return (int64_t)failpoint_limit("TIDEMILL_TEST_VOTE_MS",
                                    LIMIT_CLUSTER_VOTE_MS + (uint64_t)a->drain_ms);
}

static bool is_overdue(const struct agreement *a)
{
    return clock_elapsed_us() - a->work.since_us > timeout_ms(a) * 1000;
}

static void halt(struct agreement *a, const char *why)
{
    if (!a->work.has_halted) {
        log_warn("%s: the withdrawn script cannot finish the records in flight, so the previous "
                 "one gets them: %s",
                 a->share->label, why);
        a->work.has_halted = true;
        say(a, VOTE_HALT, 0, "");
    }
}

/* Whether the instance can go on after the current script has failed here.
 * @param e  out: the fault, and why the instance must end */
static bool can_recover(const struct agreement *a, struct error *e)
{
    const struct vote *v = &a->vote;
    int code = a->fault.code;
    struct error why = {0};
    bool can =
        !error_is_fatal(code) && code != MILL_EIO && code != MILL_ENOSPC && code != MILL_ECORRUPT;
    if (can && !vote_is_withdrawing(v)) {
        can = vote_can_withdraw(v, &why);
    } else if (can && a->work.has_tried && !v->current.catalog->can_halt) {
        can = false;
        error_set(&why, code,
                  "records are in flight to an operator, or a version of windows, that only "
                  "the new script has");
    }
    if (why.code != 0) {
        error_set(e, code,
                  "%.*s\nThe cluster cannot go back to the previous script: %s. Fix the file, and "
                  "start one instance with --adopt FILE",
                  FAULT_BYTES_MAX, a->fault.message, why.message);
    } else if (!can) {
        *e = a->fault;
    }
    return can;
}

static void recover(struct agreement *a)
{
    if (!can_recover(a, &a->failure)) {
        error_prefix(&a->failure,
                     "%s: this instance cannot run the cluster's new script: ", a->share->label);
        ring(a);
    } else if (vote_is_withdrawing(&a->vote) && a->work.has_tried) {
        halt(a, a->fault.message);
    } else if (vote_is_withdrawing(&a->vote)) {
        a->fault_round = 0; /* the script is loaded once more, for the drain */
        ring(a);
    } else if (!a->work.has_withdrawn) {
        OWNED char *fault = text_format("on the instance %s, %.*s", a->share->instance,
                                        FAULT_BYTES_MAX, a->fault.message);
        a->work.has_withdrawn = true;
        say(a, VOTE_WITHDRAW, 0, fault);
    }
}

bool agreement_withdraw(struct agreement *a, const struct job *job, struct error *fault)
{
    if (job != a->job) {
        return true; /* the job has failed before, or its successor is ready */
    }
    note_fault(a, a->round, fault);
    return a->round != a->vote.current.round || can_recover(a, fault);
}

const struct vote_script *agreement_withdrawal(const struct agreement *a, uint64_t round)
{
    uint64_t withdrawn = vote_script_of(&a->vote, round)->withdraws;
    return withdrawn == 0 ? NULL : vote_script_of(&a->vote, withdrawn);
}

uint64_t agreement_count_undrained(const struct agreement *a)
{
    uint64_t count = 0;
    for (uint64_t round = 1; a != NULL && round <= a->vote.round; round++) {
        count += vote_script_of(&a->vote, round)->is_undrained;
    }
    return count;
}

bool agreement_gives_up(const struct agreement *a, bool is_first)
{
    const struct vote *v = &a->vote;
    return vote_is_withdrawing(v) ? v->current.catalog->can_halt
                                  : is_first && vote_can_withdraw(v, NULL);
}

/* --- verdicts --- */

static void end_wait(struct agreement *a, const struct error *e)
{
    struct verdict verdict = a->verdict;
    a->verdict.round = 0;
    verdict.ended(verdict.context, e == NULL ? verdict.epoch : 0, e);
}

static void give_verdict(struct agreement *a)
{
    const struct vote_script *s = vote_script_of(&a->vote, a->verdict.round);
    struct error e;
    if (s->fault != NULL) {
        error_set(&e, MILL_EFAILED, "the script is withdrawn: %s\nThe previous script runs again%s",
                  s->fault, s->is_undrained ? AGREEMENT_UNDRAINED : "");
    } else if (s->round == a->vote.current.round && s->progress.started != SHARDS_ALL) {
        OWNED char *text = text_format(
            "warning: only %d of %d shards have run the script's first batches, so it may still be "
            "withdrawn; see `tidemill stats` for an instance that is slow, paused or restoring",
            __builtin_popcount(s->progress.started), SHARD_COUNT);
        a->verdict.says(a->verdict.context, text);
    }
    end_wait(a, s->fault != NULL ? &e : NULL);
}

static bool is_verdict_due(const struct agreement *a)
{
    const struct vote *v = &a->vote;
    if (a->verdict.round == 0 || is_outdated(a) || a->is_swapping || vote_is_withdrawing(v)) {
        return false;
    }
    return a->verdict.round != a->round || v->current.progress.started == SHARDS_ALL ||
           clock_elapsed_us() > a->verdict_us;
}

void agreement_await(struct agreement *a, struct verdict verdict)
{
    if (a->verdict.round != 0) {
        give_verdict(a);
    }
    a->verdict = verdict;
    a->verdict_us = clock_elapsed_us() + a->drain_ms * 1000;
}

/* --- following the vote --- */

static void catch_up(struct agreement *a)
{
    if (obtain(a, &a->vote.current)) {
        (void)FAILPOINT(cluster_before_swap);
        a->job = a->offer.job;
        a->round = a->vote.current.round;
        a->offer.job->options.basis = agreement_basis(a, a->round);
        a->progress = (struct progress){0};
        a->is_swapping = true;
        decide(a, NULL);
    }
}

static void join_round(struct agreement *a)
{
    const struct vote *v = &a->vote;
    if (v->is_mixed) {
        refuse(a, "another instance has an earlier version of tidemill; update all, then reload");
    } else if (is_overdue(a)) {
        uint32_t ready = vote_is_draining(v) ? v->drained : v->loaded;
        OWNED char *why =
            text_format("after %" PRId64 " s without progress, only %d of %d shards are ready for "
                        "the script; see `tidemill jobs --cluster`, and try again",
                        timeout_ms(a) / 1000, __builtin_popcount(ready), SHARD_COUNT);
        refuse(a, why);
    }
    if (!a->work.has_refused && obtain(a, &v->proposed)) {
        a->offer_round = v->round;
        vote(a, VOTE_LOADED, &a->work.loaded);
    }
}

/* No round is open: either the offer's round has not begun, or it is over. */
static void propose(struct agreement *a)
{
    const struct vote *v = &a->vote;
    struct error e;
    if (a->offer_round == 0 && a->offer.job->options.basis.round != a->round) {
        turn_down(a, "the cluster has switched to another script; try again");
    } else if (a->offer_round == 0) {
        a->offer_round = v->round + 1;
        if (say_script(a, VOTE_PROPOSE, a->offer.job, &e) != 0) {
            decide(a, &e);
        }
    } else if (a->offer_round <= v->round) {
        turn_down(a, a->offer_round > a->round ? v->reason : "the cluster has already loaded it");
    }
}

static void follow(struct agreement *a)
{
    const struct vote *v = &a->vote;
    if (a->round == 0 && a->job != NULL && v->current.hash == vote_hash(a->job->options.source) &&
        catalog_fits(v->current.catalog, a->job)) {
        a->round = v->current.round;
    }
    if (v->is_halted) {
        return;
    }
    if (a->fault_round == v->current.round) {
        recover(a);
    } else if (is_outdated(a)) {
        catch_up(a);
    } else if (vote_is_withdrawing(v)) {
        if (is_overdue(a) && v->current.catalog->can_halt) {
            halt(a, "it takes too long");
        }
    } else if (vote_is_open(v)) {
        join_round(a);
    } else if (a->offer.job != NULL) {
        propose(a);
    }
}

static void report_migrations(const struct agreement *a, const struct job_basis *before)
{
    const struct vote_script *s = &a->vote.current;
    uint32_t state = 0;
    for (uint32_t k = 0; !is_outdated(a) && k < a->job->identities.count; k++) {
        const struct identity *i = &a->job->identities.items[k];
        if (i->category == IDENTITY_STATE && i->is_present) {
            if (s->progress.migrated[state] == SHARDS_ALL && !before->is_migrated[state]) {
                log_info("%s: all values of the state have version %d now", i->line, i->version);
            }
            state++;
        }
    }
}

static int read_messages(struct agreement *a, struct error *e)
{
    struct slice message;
    int rc = 0;
    while ((rc = control_topic_take(a->control_topic, &message, e)) == 1) {
        struct job_basis before = agreement_basis(a, 0);
        if (!cut_apply(&a->cut, &a->vote, message)) {
            log_warn_once("control topic",
                          "%s: ignoring what another program wrote to its control topic",
                          a->share->label);
        }
        report_migrations(a, &before);
    }
    if (a->work.round != a->vote.round) {
        a->work = (struct round_work){a->vote.round, .since_us = clock_elapsed_us()};
        if (a->has_begun && vote_is_withdrawing(&a->vote)) {
            log_error("%s: the script is withdrawn: %s", a->share->label, a->vote.current.fault);
        }
    }
    return rc;
}

/* Ends a cut that takes too long, since the backup that began the cut may have been killed. */
static int follow_cut(struct agreement *a, const struct cut *before, struct error *e)
{
    const char *label = a->share->label;
    if (a->cut.is_final && !a->has_begun) {
        return error_set(e, MILL_EREFUSED,
                         "%s was ended by `tidemill backup --end-cluster`; go on from that backup, "
                         "as a single job or with `tidemill cluster adopt`",
                         label);
    }
    a->cut_us = a->cut.number != before->number ? clock_elapsed_us() : a->cut_us;
    if (a->cut.is_final && !before->is_final) {
        log_info("%s has ended with a backup", label);
    } else if (a->cut.is_open && !a->cut.is_final && a->cut_us != 0 &&
               clock_elapsed_us() - a->cut_us > timeout_ms(a) * 1000) {
        char message[CUT_MESSAGE_BYTES];
        log_warn("%s: a backup has not finished in time; the sources go on", label);
        cut_encode(&a->cut, CUT_RESUME, 0, message);
        control_topic_send(a->control_topic, (struct slice){message, sizeof message});
        a->cut_us = 0;
    }
    return 0;
}

bool agreement_has_ended(const struct agreement *a)
{
    return a->cut.is_final;
}

int agreement_poll(struct agreement *a, struct error *e)
{
    if (a->failure.code != 0) {
        *e = a->failure;
        return e->code;
    }
    struct cut before = a->cut;
    int rc = read_messages(a, e);
    rc = rc == 0 ? follow_cut(a, &before, e) : rc;
    if (rc == 0 && a->has_begun && a->vote.round >= a->awaited_round) {
        follow(a);
    }
    if (is_verdict_due(a)) {
        give_verdict(a);
    }
    return rc;
}

const struct vote *agreement_vote(struct agreement *a)
{
    return control_topic_has_caught_up(a->control_topic) ? &a->vote : NULL;
}

const struct vote_script *agreement_current(const struct agreement *a)
{
    return &a->vote.current;
}

struct job_basis agreement_basis(const struct agreement *a, uint64_t round)
{
    const struct vote_script *s = round == 0 ? &a->vote.current : vote_script_of(&a->vote, round);
    bool has_all = a->assignment != 0 && settings_flag(&a->share->settings, "standby");
    struct job_basis basis = {s->catalog, s->round,
                              .stale_shards = has_all ? 0 : ~a->share->shards};
    for (uint32_t i = 0; i < LIMIT_STAGES_MAX && round == 0; i++) {
        basis.is_migrated[i] = s->progress.migrated[i] == SHARDS_ALL;
    }
    return basis;
}

/* --- epochs --- */

/* Nothing in the notes shows that a shard has stopped. So the vote needs an assignment that began
 * after HALT: earlier owners can no longer commit, and later ones read HALT before they run. */
static void stand_still(struct agreement *a, struct driver *d)
{
    if (a->work.halt_assignment == 0) {
        a->work.halt_assignment = a->assignment;
        d->assignment = 0;
        ring(a);
    } else if (a->assignment != a->work.halt_assignment) {
        vote(a, VOTE_DRAINED, &a->work.drained);
    }
}

/* Epochs may take much longer than their interval. So the verdict waits while this instance runs
 * its first epochs, and then gives the other instances as much time again. */
static void put_off_verdict(struct agreement *a, const struct driver *d)
{
    const struct progress *p = &a->progress;
    if (progress_is_starting(p, d)) {
        int64_t now_us = clock_elapsed_us();
        a->verdict_us = now_us + (now_us - p->since_us) + a->drain_ms * 1000;
    }
}

/* A first epoch is judged strictly only if its failure brings the previous script back. */
static int let_run(struct agreement *a, struct driver *d, struct error *e)
{
    struct error_ratio *ratio = &d->commit.ratio;
    ratio->on_probation = ratio->on_probation && vote_can_withdraw(&a->vote, NULL);
    ratio->is_waived = vote_is_withdrawing(&a->vote);
    d->job->options.basis = agreement_basis(a, a->round);
    a->work.has_tried = true;
    int rc = a->progress.has_begun ? 0 : history_catch_up(&a->vote, d->job, e);
    put_off_verdict(a, d);
    progress_report(&a->progress, &a->vote.current, d, a->control_topic);
    return rc == 0 ? 1 : rc;
}

/* Batches may take much longer than their interval, so each step of a drain restarts the
 * time-out. */
static void note_drain_step(struct round_work *work, const struct watermark_exchange *w)
{
    uint32_t level = watermark_exchange_drain_level(w);
    if (w->shards != 0 && level > work->drain_level) {
        work->drain_level = level;
        work->since_us = clock_elapsed_us();
    }
}

/* @return whether the shards are drained, and so wait for the end of the round */
static bool drain(struct agreement *a, struct exchange *x)
{
    if (a->cut.is_open) {
        kafka_exchange_drain(x, cut_token(&a->cut));
        return kafka_exchange_is_drained(x);
    }
    bool is_draining = vote_is_draining(&a->vote);
    kafka_exchange_drain(x, is_draining ? a->vote.round : a->hold_token);
    if (is_draining) {
        note_drain_step(&a->work, kafka_exchange_watermarks(x));
    }
    if (!is_draining || !kafka_exchange_is_drained(x)) {
        return false;
    }
    /* While a script waits for its first epoch, no other script can be loaded. */
    bool is_ready = a->is_swapping || is_on_offer(a, &a->vote.proposed);
    if (vote_is_withdrawing(&a->vote) || (is_ready && !a->vote.is_mixed)) {
        (void)FAILPOINT(cluster_after_drain);
        vote(a, VOTE_DRAINED, &a->work.drained);
    }
    return true;
}

/* A stage takes up to two batches, and an instance may die meanwhile. */
static int64_t longest_drain_ms(const struct share *share, const struct graph *g)
{
    return 2 * (g->stage_count + (int64_t)2) * g->options.batch_ms +
           (int64_t)settings_count(&share->settings, "session_ms");
}

int64_t agreement_timeout_ms(const struct share *share, const struct graph *g)
{
    return LIMIT_CLUSTER_VOTE_MS + longest_drain_ms(share, g);
}

int agreement_admit(struct agreement *a, struct driver *d, uint64_t assignment, struct error *e)
{
    bool is_its_script = d->job == a->job;
    if (assignment != a->assignment) { /* the shards' previous owners may have read further */
        a->assignment = assignment;
        a->drain_ms = longest_drain_ms(a->share, d->job->graph);
        control_topic_catch_up(a->control_topic);
    }
    if (is_its_script && a->is_swapping && is_outdated(a)) {
        return error_set(e, MILL_EREFUSED, "the cluster already has a newer script");
    }
    a->is_waiting = false;
    if (agreement_vote(a) == NULL || a->vote.round < a->awaited_round) {
        return 0;
    }
    if (a->vote.is_halted) {
        stand_still(a, d);
    }
    a->is_waiting =
        a->vote.is_halted || !is_its_script || is_outdated(a) || drain(a, d->commit.exchange);
    return a->is_waiting ? 0 : let_run(a, d, e);
}

bool agreement_was_assigned(const struct agreement *a)
{
    return a->assignment != 0;
}

bool agreement_is_draining(const struct agreement *a)
{
    return a != NULL && (vote_is_draining(&a->vote) || a->cut.is_open);
}

bool agreement_needs_epochs(const struct agreement *a)
{
    return a != NULL &&
           (agreement_is_draining(a) || (vote_is_on_probation(&a->vote.current) &&
                                         a->progress.has_begun && a->progress.said.started == 0));
}

bool agreement_is_waiting(const struct agreement *a)
{
    return a != NULL && a->is_waiting;
}

/* The current time serves as the token: it never repeats, and no round has such a number. */
void agreement_hold_input(struct agreement *a, bool holds)
{
    a->hold_token = holds ? (uint64_t)clock_now_ms(&clock_machine) : 0;
}

/* --- opening --- */

int agreement_open(struct agreement **result, const struct share *share,
                   struct agreement_calls calls, struct error *e)
{
    struct agreement *a = *result = memory_zero(1, sizeof *a);
    a->share = share;
    a->calls = calls;
    return control_topic_open(&a->control_topic, share, calls.wakeup, e);
}

int agreement_begin(struct agreement *a, const struct job *job, bool imposes, struct error *e)
{
    a->has_begun = true;
    a->job = job;
    a->drain_ms = longest_drain_ms(a->share, job->graph);
    a->round = imposes ? 0 : a->vote.current.round;
    a->awaited_round = a->vote.round + imposes;
    return imposes ? say_script(a, VOTE_IMPOSE, job, e) : 0;
}

void agreement_leave(struct agreement *a)
{
    if (a == NULL) {
        return;
    }
    if (a->offer.job != NULL) {
        turn_down(a, "this instance has ended; the others may still switch to the script");
    }
    if (a->verdict.round != 0) {
        struct error e;
        error_set(&e, MILL_EFAILED,
                  "the cluster has switched to the script, and this instance has ended%s%s",
                  a->job == NULL ? ": " : "", a->job == NULL ? a->fault.message : "");
        end_wait(a, &e);
    }
    control_topic_close(a->control_topic);
}

void agreement_close(struct agreement *a)
{
    if (a != NULL) {
        vote_deinit(&a->vote);
        memory_free(a);
    }
}
