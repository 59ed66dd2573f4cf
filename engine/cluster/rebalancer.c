#include "cluster/rebalancer.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/text.h"
#include "base/thread.h"
#include "cluster/exchange/kafka_exchange.h"
#include "cluster/follower.h"
#include "cluster/owners.h"

#define REST_MS         1000
#define RETRY_US        200000
#define TIMEOUT_US      3000000 /* until a wait is worth a line in the log */
#define REPORT_EVERY_MS 30000
#define CHORES_EVERY_MS 30000

enum phase { PHASE_PREPARING, PHASE_READY, PHASE_TAKEN };

struct rebalancer;
/* A step of the thread. It sets the next one when it is done, and is repeated until then. */
typedef int (*step_fn)(struct rebalancer *k, struct error *e);

struct rebalancer {
    const struct share *share;
    struct source_wakeup wakeup;
    pthread_t thread;
    bool is_started;
    struct assignment assignment;

    pthread_mutex_t lock; /* for these four */
    enum phase phase;
    struct changelogs *asked; /* NULL: the thread has taken them */
    bool must_reassign;
    struct error failure;

    /* The thread's own. */
    struct group group;
    struct follower follower;
    step_fn step;      /* NULL: it waits for the coordinator */
    int64_t step_us;   /* when the step is due */
    int64_t report_us; /* when to say why the assignment is not ready */
    uint64_t behind;   /* offsets left at the last report on this restore */
    bool has_trouble;  /* a step has failed since it started over */
    int64_t chores_us;
};

static bool is_time_to_report(struct rebalancer *k)
{
    bool is_time = clock_elapsed_us() >= k->report_us;
    if (is_time) {
        uint64_t every_ms = failpoint_limit("TIDEMILL_TEST_REPORT_MS", REPORT_EVERY_MS);
        k->report_us = clock_elapsed_us() + (int64_t)every_ms * 1000;
    }
    return is_time;
}

/* --- during an assignment --- */

/* It goes by the notes, since anyone may reset the group's offsets. */
static int trim_repartition(const struct rebalancer *k, struct error *e)
{
    rd_kafka_topic_partition_list_t *read = kafka.topic_partition_list_new(SHARD_COUNT);
    int rc = 0;
    FOR_EACH_SHARD (shard, k->group.shards) {
        int64_t offset = 0;
        rc = rc == 0 ? kafka_exchange_find_offset(k->follower.store, shard, &offset, e) : rc;
        if (offset > 0) {
            kafka.topic_partition_list_add(read, k->share->repartition, (int32_t)shard)->offset =
                offset;
        }
    }
    rc = rc == 0 && read->cnt > 0 ? topics_trim(&k->group.admin, read, e) : rc;
    kafka.topic_partition_list_destroy(read);
    return rc;
}

static void plan_chores(struct rebalancer *k)
{
    uint64_t every_ms = failpoint_limit("TIDEMILL_TEST_CHORES_MS", CHORES_EVERY_MS);
    k->chores_us = clock_elapsed_us() + (int64_t)every_ms * 1000;
}

static int do_chores(struct rebalancer *k, struct error *e)
{
    plan_chores(k);
    int rc = trim_repartition(k, e);
    if (rc != 0 && rc != MILL_EDOWN) {
        log_warn_once(k->share->repartition, "%s: %s; the topic grows until that is allowed",
                      k->share->label, e->message);
    }
    return k->follower.shards != 0 ? follower_aim(&k->follower, e) : 0;
}

static int stand_by(struct rebalancer *k, struct error *e)
{
    int rc = clock_elapsed_us() >= k->chores_us ? do_chores(k, e) : 0;
    if (k->follower.shards == 0) {
        k->step_us = k->chores_us;
        return rc;
    }
    return rc == 0 ? follower_read(&k->follower, e) : rc;
}

static int follow_others(struct rebalancer *k, struct error *e)
{
    bool is_standby = settings_flag(&k->share->settings, "standby");
    k->step = stand_by;
    return follower_start(&k->follower, k->assignment.logs,
                          is_standby ? SHARDS_ALL & ~k->group.shards : 0, e);
}

/* --- preparing an assignment --- */

static void offer_assignment(struct rebalancer *k)
{
    k->assignment.shards = k->group.shards;
    k->assignment.generation = k->group.generation;
    k->step = follow_others;
    LOCKED(&k->lock);
    if (k->asked == NULL) {
        k->phase = PHASE_READY;
        k->wakeup.ring(k->wakeup.context);
    }
}

/* If the claim succeeds, nobody else has had the shards, so the replicas are of one moment. */
static int claim(struct rebalancer *k, struct error *e)
{
    int rc = follower_stop(&k->follower, e);
    rc = rc == 0 ? owners_claim(&k->group, k->assignment.logs->items, e) : rc;
    if (rc == 0) {
        offer_assignment(k);
    }
    return rc;
}

static void log_progress(struct rebalancer *k, uint64_t offsets_left)
{
    if (offsets_left != k->behind) {
        log_info("%s: restoring states; %" PRIu64 " offsets of changelogs are left",
                 k->share->label, offsets_left);
    } else {
        OWNED char *place = follower_first_behind(&k->follower);
        log_warn("%s: restoring states has stopped at %s: its broker is away, or a transaction is "
                 "open there. If this outlasts transaction.timeout.ms, look for one with "
                 "`kafka-transactions.sh find-hanging`",
                 k->share->label, place);
    }
    k->behind = offsets_left;
}

static int catch_up(struct rebalancer *k, struct error *e)
{
    uint64_t behind = follower_behind(&k->follower);
    if (behind == 0) {
        return claim(k, e);
    }
    if (is_time_to_report(k)) {
        log_progress(k, behind);
    }
    return follower_read(&k->follower, e);
}

static int await_shards(struct rebalancer *k, struct error *e)
{
    if (k->group.state == GROUP_OUTSIDE) {
        if (is_time_to_report(k)) {
            log_info("%s: waiting for the group to deal out the shards", k->share->label);
        }
        return group_poll(&k->group, REST_MS, e);
    }
    k->step = catch_up;
    k->behind = 0;
    k->report_us = k->has_trouble ? k->report_us : clock_elapsed_us() + TIMEOUT_US;
    int rc = owners_fence_gone(&k->group, e);
    /* Before the ends are found, so that the notes of those transactions lie before them. */
    rc = rc == 0 ? owners_find_begun(&k->group, &k->assignment.logs->begun, e) : rc;
    return rc == 0 ? follower_start(&k->follower, k->assignment.logs, k->group.shards, e) : rc;
}

static int create_topics(struct rebalancer *k, struct error *e)
{
    static const struct kafka_option trimmed[] = {
        {"cleanup.policy", "delete"},
        {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {"retention.bytes", "-1"},
        {"retention.ms", "-1"},
        {"segment.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {NULL, NULL},
    };
    static const struct kafka_option compacted[] = {
        {"cleanup.policy", "compact"},
        {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {"segment.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {NULL, NULL},
    };
    const struct admin *a = &k->group.admin;
    int replicas = (int)settings_count(&k->share->settings, "replicas");
    int rc = topics_create(
        a, &(struct topic_spec){k->share->repartition, SHARD_COUNT, replicas, trimmed}, e);
    for (uint32_t i = 0; i < k->assignment.logs->count && rc == 0; i++) {
        struct changelog *log = &k->assignment.logs->items[i];
        rc =
            topics_create(a, &(struct topic_spec){log->topic, SHARD_COUNT, replicas, compacted}, e);
        rc = rc == 0 ? topics_read_retention(a, log->topic, &log->deletes_ms, e) : rc;
    }
    return rc;
}

/* A new producer ends the transaction that this instance may have left open. */
static int set_up(struct rebalancer *k, struct error *e)
{
    struct assignment *t = &k->assignment;
    if (t->is_broken) {
        kafka_producer_close(t->producer);
        *t = (struct assignment){.logs = t->logs};
    }
    int rc = create_topics(k, e);
    if (rc == 0) {
        group_join(&k->group);
    }
    if (rc == 0 && t->producer == NULL) {
        rc = owners_fence(&k->group, k->share->instance, assignment_producer_spec(t), &t->producer,
                          e);
    }
    k->step = await_shards;
    return rc;
}

/* --- the thread --- */

/* Take the assignment back, or ask for it. @return whether the thread has it */
static bool recall_assignment(struct rebalancer *k)
{
    LOCKED(&k->lock);
    if (k->phase != PHASE_TAKEN) {
        k->phase = PHASE_PREPARING;
    } else if (!k->must_reassign) {
        k->must_reassign = true;
        k->wakeup.ring(k->wakeup.context);
    }
    return k->phase == PHASE_PREPARING;
}

static int start_over(struct rebalancer *k, struct error *e)
{
    k->step = set_up;
    k->step_us = 0;
    k->has_trouble = false;
    k->report_us = clock_elapsed_us() + TIMEOUT_US;
    return follower_stop(&k->follower, e);
}

static int hear_coordinator(struct rebalancer *k, struct error *e)
{
    pthread_mutex_lock(&k->lock);
    struct changelogs *asked = k->asked;
    k->asked = NULL;
    pthread_mutex_unlock(&k->lock);
    if (asked == NULL) {
        return 0;
    }
    int rc = start_over(k, e);
    changelogs_destroy(k->assignment.logs);
    k->assignment.logs = asked;
    return rc;
}

static int hear_group(struct rebalancer *k, struct error *e)
{
    if (k->group.state == GROUP_REVOKED && recall_assignment(k)) {
        group_give_back(&k->group);
        return k->step != NULL ? start_over(k, e) : 0;
    }
    return 0;
}

static void fail(struct rebalancer *k, struct error *e)
{
    if (!text_starts_with(e->message, k->share->label)) {
        error_prefix(e, "%s: ", k->share->label);
    }
    k->step = NULL;
    LOCKED(&k->lock);
    if (k->asked == NULL || error_is_fatal(e->code)) {
        k->failure = *e;
        k->wakeup.ring(k->wakeup.context);
    }
}

/* A standby that cannot follow does not disturb the assignment. */
static void try_again(struct rebalancer *k, struct error *e)
{
    if (is_time_to_report(k) && !*k->share->is_stopped) {
        log_warn("%s: %s; trying again", k->share->label, e->message);
    }
    k->has_trouble = true;
    k->step = k->step == stand_by ? follow_others : set_up;
    k->step_us = clock_elapsed_us() + RETRY_US;
    if (follower_stop(&k->follower, e) != 0) {
        fail(k, e);
    }
}

static int ms_until_step(const struct rebalancer *k)
{
    int64_t ms = k->step == NULL ? REST_MS : (k->step_us - clock_elapsed_us() + 999) / 1000;
    return ms < 0 ? 0 : ms > REST_MS ? REST_MS : (int)ms;
}

static void *run(void *context)
{
    struct rebalancer *k = context;
    struct error e;
    plan_chores(k);
    while (!*k->share->is_stopped) {
        int rc = group_poll(&k->group, ms_until_step(k), &e);
        int heard = hear_coordinator(k, &e);
        rc = heard != 0 ? heard : rc;
        rc = rc == 0 ? hear_group(k, &e) : rc;
        rc = rc == 0 && k->step != NULL && ms_until_step(k) == 0 ? k->step(k, &e) : rc;
        if (rc == MILL_EDOWN) {
            try_again(k, &e);
        } else if (rc != 0) {
            fail(k, &e);
        }
    }
    return NULL;
}

/* --- the coordinator's side --- */

int rebalancer_open(struct rebalancer **result, const struct share *share, struct store *store,
                    struct source_wakeup wakeup, struct error *e)
{
    struct rebalancer *k = *result = memory_zero(1, sizeof *k);
    k->share = share;
    k->wakeup = wakeup;
    pthread_mutex_init(&k->lock, NULL);
    int rc = group_open(&k->group, share, e);
    rc = rc == 0 ? follower_open(&k->follower, share, store, k->group.admin, e) : rc;
    if (rc == 0) {
        k->is_started = true;
        thread_start(&k->thread, run, k);
    }
    return rc;
}

void rebalancer_close(struct rebalancer *k)
{
    if (k->is_started) {
        group_wake(&k->group);
        pthread_join(k->thread, NULL);
    }
    kafka_producer_close(k->assignment.producer);
    group_close(&k->group);
    follower_close(&k->follower);
    changelogs_destroy(k->assignment.logs);
    changelogs_destroy(k->asked);
    pthread_mutex_destroy(&k->lock);
    memory_free(k);
}

void rebalancer_ask(struct rebalancer *k, struct changelogs *logs)
{
    LOCKED(&k->lock);
    changelogs_destroy(k->asked);
    k->asked = logs;
    k->phase = PHASE_PREPARING;
    k->must_reassign = false;
    group_wake(&k->group);
}

int rebalancer_take(struct rebalancer *k, struct assignment **assignment, struct error *e)
{
    LOCKED(&k->lock);
    *assignment = NULL;
    if (k->failure.code != 0) {
        *e = k->failure;
        error_clear(&k->failure); /* the script of before may go on */
        return e->code;
    }
    if (k->phase == PHASE_READY) {
        k->phase = PHASE_TAKEN;
        *assignment = &k->assignment;
    }
    return 0;
}

bool rebalancer_must_reassign(struct rebalancer *k)
{
    LOCKED(&k->lock);
    return k->must_reassign || k->failure.code != 0;
}
