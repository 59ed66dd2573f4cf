#include "cluster/agreement.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/control_topic.h"
#include "cluster/exchange/kafka_exchange.h"

/* What this instance has done in one round. */
struct part {
    uint64_t round;
    int64_t since_us;
    uint32_t loaded; /* shards that it has voted for */
    uint32_t drained;
    bool has_refused;
};

struct agreement {
    const struct share *share;
    struct agreement_calls calls;
    struct control_topic *control_topic;
    struct vote vote;
    struct part part;
    struct error failure;

    const struct source_text *script; /* that may run epochs; NULL: the job is not open */
    uint64_t round;                   /* that made it the cluster's; 0: not known yet */
    uint64_t awaited_round;           /* `round` cannot be known before this one begins */
    bool is_swapping;                 /* it has committed no epoch yet */

    struct offer offer; /* script NULL: there is none */
    uint64_t offer_hash;
    uint64_t offer_round;       /* that decides on it; 0: it is not proposed yet */
    struct vote_script loading; /* round 0: no script is being loaded */

    uint64_t assignment;
    uint64_t hold_token; /* of a drain that only this instance is in; or 0 */
    int64_t drain_ms;    /* how long a drain may take */
    bool is_waiting;
};

/* --- sending messages --- */

static void say(const struct agreement *a, enum vote_kind kind, uint32_t shards, struct slice body)
{
    OWNED_BUFFER bytes = {.max = LIMIT_CLUSTER_MESSAGE_BYTES};
    int rc = vote_encode(&(struct vote_message){kind, a->vote.round, shards, body}, &bytes);
    check(rc == 0);
    control_topic_send(a->control_topic, buffer_slice(&bytes));
}

static int say_script(const struct agreement *a, enum vote_kind kind,
                      const struct source_text *script, struct error *e)
{
    OWNED_BUFFER bytes = {.max = LIMIT_CLUSTER_SCRIPT_BYTES};
    if (source_text_encode(script, &bytes) != 0) {
        return error_set(e, MILL_ELIMIT,
                         "in a cluster, a script with its modules has at most %zu MiB; read large "
                         "data with mill.table",
                         (size_t)(LIMIT_CLUSTER_SCRIPT_BYTES / MIB));
    }
    say(a, kind, 0, buffer_slice(&bytes));
    return 0;
}

static void vote(const struct agreement *a, enum vote_kind kind, uint32_t *voted)
{
    if ((a->share->shards & ~*voted) != 0) {
        *voted |= a->share->shards;
        say(a, kind, a->share->shards, (struct slice){"", 0});
    }
}

static void refuse(struct agreement *a, const char *why)
{
    if (!a->part.has_refused) {
        OWNED char *reason = text_format("the instance %s refuses: %s", a->share->instance, why);
        a->part.has_refused = true;
        say(a, VOTE_REFUSE, 0, (struct slice){reason, strlen(reason)});
    }
}

static void ring(const struct agreement *a)
{
    a->calls.wakeup.ring(a->calls.wakeup.context);
}

/* --- offers --- */

static bool is_outdated(const struct agreement *a)
{
    return a->round != a->vote.current.round;
}

static void fail(struct agreement *a, const struct error *e)
{
    error_set(&a->failure, e->code, "%s: this instance cannot run the cluster's new script: %s",
              a->share->label, e->message);
}

static void decide(struct agreement *a, const struct error *e)
{
    struct offer offer = a->offer;
    a->offer.script = NULL;
    offer.decided(offer.context, e);
    ring(a);
}

static void turn_down(struct agreement *a, const char *why)
{
    struct error e;
    error_set(&e, MILL_EREFUSED, "%s", why);
    decide(a, &e);
}

/* The vote may drop its script at any time, so `load` gets a copy. */
static void load(struct agreement *a, const struct vote_script *wanted)
{
    OWNED_BUFFER bytes = {.max = UINT32_MAX};
    int rc = source_text_encode(&wanted->text, &bytes);
    rc = rc == 0 ? source_text_decode(buffer_slice(&bytes), &a->loading.text, NULL) : rc;
    check(rc == 0);
    a->loading.round = wanted->round;
    a->calls.load(a->calls.wakeup.context, &a->loading.text, wanted == &a->vote.current);
}

/* @return whether the script is loaded and on offer; if not, a later call finds it so */
static bool obtain(struct agreement *a, const struct vote_script *wanted)
{
    if (a->offer.script != NULL && a->offer_hash != wanted->hash) {
        turn_down(a, "the cluster is switching to another script; try again");
    } else if (a->offer.script == NULL && a->loading.round == 0) {
        load(a, wanted);
    }
    return a->offer.script != NULL;
}

void agreement_offer(struct agreement *a, struct offer offer)
{
    a->offer = offer;
    a->offer_hash = vote_hash(offer.script);
    a->offer_round = offer.is_foreign ? a->loading.round : 0;
    ring(a);
}

void agreement_loaded(struct agreement *a, const struct error *e)
{
    if (e != NULL && a->loading.round == a->vote.proposed.round) {
        refuse(a, e->message);
    } else if (e != NULL && a->loading.round == a->vote.current.round && is_outdated(a)) {
        fail(a, e);
    }
    source_text_deinit(&a->loading.text);
    a->loading.round = 0;
    ring(a);
}

void agreement_swapped(struct agreement *a, const struct error *e)
{
    a->is_swapping = false;
    if (e != NULL && !is_outdated(a)) {
        fail(a, e);
    }
    ring(a);
}

/* --- following the vote --- */

static void catch_up(struct agreement *a)
{
    if (obtain(a, &a->vote.current)) {
        (void)FAILPOINT(cluster_before_swap);
        a->script = a->offer.script;
        a->round = a->vote.current.round;
        a->is_swapping = true;
        decide(a, NULL);
    }
}

static void take_part(struct agreement *a)
{
    const struct vote *v = &a->vote;
    int64_t timeout_ms = (int64_t)failpoint_limit("TIDEMILL_TEST_VOTE_MS",
                                                  LIMIT_CLUSTER_VOTE_MS + (uint64_t)a->drain_ms);
    if (clock_elapsed_us() - a->part.since_us > timeout_ms * 1000) {
        uint32_t ready = vote_is_draining(v) ? v->drained : v->loaded;
        OWNED char *why = text_format("after %" PRId64 " s, only %d of %d shards are ready for the "
                                      "script; see `tidemill jobs --cluster`, and try again",
                                      timeout_ms / 1000, __builtin_popcount(ready), SHARD_COUNT);
        refuse(a, why);
    }
    if (!a->part.has_refused && obtain(a, &v->proposed)) {
        a->offer_round = v->round;
        vote(a, VOTE_LOADED, &a->part.loaded);
    }
}

/* No round is open: either the offer's round has not begun, or it is over. */
static void propose(struct agreement *a)
{
    const struct vote *v = &a->vote;
    struct error e;
    if (a->offer_round == 0) {
        a->offer_round = v->round + 1;
        if (say_script(a, VOTE_PROPOSE, a->offer.script, &e) != 0) {
            decide(a, &e);
        }
    } else if (a->offer_round <= v->round) {
        turn_down(a, a->offer_round > a->round ? v->reason : "the cluster has already loaded it");
    }
}

static void follow(struct agreement *a)
{
    const struct vote *v = &a->vote;
    if (a->round == 0 && v->current.hash == vote_hash(a->script)) {
        a->round = v->current.round;
    }
    if (is_outdated(a)) {
        catch_up(a);
    } else if (vote_is_open(v)) {
        take_part(a);
    } else if (a->offer.script != NULL) {
        propose(a);
    }
}

static int read_messages(struct agreement *a, struct error *e)
{
    struct slice message;
    int rc = 0;
    while ((rc = control_topic_take(a->control_topic, &message, e)) == 1) {
        if (!vote_apply(&a->vote, message)) {
            log_warn_once("control topic",
                          "%s: ignoring what another program wrote to its control topic",
                          a->share->label);
        }
    }
    if (a->part.round != a->vote.round) {
        a->part = (struct part){a->vote.round, .since_us = clock_elapsed_us()};
    }
    return rc;
}

int agreement_poll(struct agreement *a, struct error *e)
{
    if (a->failure.code != 0) {
        *e = a->failure;
        return e->code;
    }
    int rc = read_messages(a, e);
    if (rc == 0 && a->script != NULL && a->vote.round >= a->awaited_round) {
        follow(a);
    }
    return rc;
}

const struct vote *agreement_vote(struct agreement *a)
{
    return control_topic_has_caught_up(a->control_topic) ? &a->vote : NULL;
}

/* --- epochs --- */

/* @return whether the shards are drained, and so wait for the end of the round */
static bool drain(struct agreement *a, struct exchange *x)
{
    bool is_draining = vote_is_draining(&a->vote);
    kafka_exchange_drain(x, is_draining ? a->vote.round : a->hold_token);
    if (!is_draining || !kafka_exchange_is_drained(x)) {
        return false;
    }
    if (a->offer.script != NULL && a->offer_hash == a->vote.proposed.hash) {
        (void)FAILPOINT(cluster_after_drain);
        vote(a, VOTE_DRAINED, &a->part.drained);
    }
    return true;
}

/* A stage takes up to two batches, and an instance may die meanwhile. */
static int64_t longest_drain_ms(const struct agreement *a, const struct graph *g)
{
    return 2 * (g->stage_count + (int64_t)2) * g->options.batch_ms +
           (int64_t)settings_count(&a->share->settings, "session_ms");
}

int agreement_admit(struct agreement *a, struct driver *d, uint64_t assignment, struct error *e)
{
    bool is_its_script = d->job->options.source == a->script;
    if (assignment != a->assignment) { /* the shards' previous owners may have read further */
        a->assignment = assignment;
        a->drain_ms = longest_drain_ms(a, d->job->graph);
        control_topic_catch_up(a->control_topic);
    }
    if (is_its_script && a->is_swapping && is_outdated(a)) {
        return error_set(e, MILL_EREFUSED, "the cluster already has a newer script");
    }
    a->is_waiting = false;
    if (agreement_vote(a) == NULL || a->vote.round < a->awaited_round) {
        return 0;
    }
    a->is_waiting = !is_its_script || is_outdated(a) || drain(a, d->commit.exchange);
    return !a->is_waiting;
}

bool agreement_is_draining(const struct agreement *a)
{
    return a != NULL && vote_is_draining(&a->vote);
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
    a->script = job->options.source;
    a->drain_ms = longest_drain_ms(a, job->graph);
    a->round = imposes ? 0 : a->vote.current.round;
    a->awaited_round = a->vote.round + imposes;
    return imposes ? say_script(a, VOTE_IMPOSE, a->script, e) : 0;
}

void agreement_close(struct agreement *a)
{
    if (a == NULL) {
        return;
    }
    if (a->offer.script != NULL) {
        turn_down(a, "this instance has ended; the others may still switch to the script");
    }
    control_topic_close(a->control_topic);
    source_text_deinit(&a->loading.text);
    vote_deinit(&a->vote);
    memory_free(a);
}
