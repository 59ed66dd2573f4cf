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
#include "cluster/members.h"
#include "cluster/owners.h"
#include "cluster/roster.h"

#define REST_MS              1000
#define RETRY_US             200000
#define FIRST_REPORT_US      3000000 /* until a wait is worth a line in the log */
#define REPORT_EVERY_MS      30000
#define MAINTENANCE_EVERY_MS 30000
#define DOUBT_US             2000000
#define DAMAGE_US            3000000 /* for which a changelog must seem damaged */
#define WARM_US              1000000 /* a warm-up ends with a pass that is shorter */

enum phase { PHASE_PREPARING, PHASE_READY, PHASE_TAKEN };

struct rebalancer;
/* A step of the thread. A step is repeated until it sets the next step. */
typedef int (*step_fn)(struct rebalancer *r, struct error *e);

struct rebalancer {
    const struct share *share;
    struct source_wakeup wakeup;
    pthread_t thread;
    bool is_started;
    struct assignment assignment;
    struct outage wait; /* what the next assignment waits for */
    _Atomic uint64_t rejoins;
    _Atomic int64_t polled_us;  /* when the thread last looked at the group */
    _Atomic int64_t doubted_us; /* until then the session may have ended unnoticed */

    pthread_mutex_t lock; /* protects the next four fields, and the group's client in group_wake */
    enum phase phase;
    struct changelogs *asked; /* NULL: the thread has taken the changelogs */
    bool must_reassign;
    struct error failure;

    /* Used only by the thread. */
    struct group group;
    struct follower follower;
    step_fn step;      /* NULL: the thread waits for the coordinator */
    int64_t step_us;   /* when the step is due */
    int64_t report_us; /* when to say why the assignment is not ready */
    uint64_t behind;   /* offsets left at the last report on this restore */
    bool has_trouble;  /* a step has failed since start_over */
    bool must_rejoin;
    int64_t damaged_us; /* since when a changelog seems damaged; or 0 */
    int64_t maintenance_us;
    struct {
        bool is_over;
        uint64_t behind;      /* offsets left in this pass... */
        int64_t moved_us;     /* ...since then */
        int64_t pass_us;      /* when this pass began */
        int64_t last_took_us; /* how long the previous pass took */
    } warm_up;
};

static bool is_time_to_report(struct rebalancer *r)
{
    bool is_time = clock_elapsed_us() >= r->report_us;
    if (is_time) {
        uint64_t every_ms = failpoint_limit("TIDEMILL_TEST_REPORT_MS", REPORT_EVERY_MS);
        r->report_us = clock_elapsed_us() + (int64_t)every_ms * 1000;
    }
    return is_time;
}

/* --- during an assignment --- */

/* Uses the offsets in the notes, since anyone may reset the group's offsets. */
static int trim_repartition(const struct rebalancer *r, struct error *e)
{
    OWNED_PARTITIONS *read = kafka.topic_partition_list_new(SHARD_COUNT);
    int rc = 0;
    FOR_EACH_SHARD (shard, r->group.shards) {
        int64_t offset = 0;
        rc = rc == 0 ? kafka_exchange_find_offset(r->follower.store, shard, &offset, e) : rc;
        if (offset > 0) {
            kafka.topic_partition_list_add(read, r->share->repartition, (int32_t)shard)->offset =
                offset;
        }
    }
    return rc == 0 && read->cnt > 0 ? topics_trim(&r->group.admin, read, e) : rc;
}

static void plan_maintenance(struct rebalancer *r)
{
    uint64_t every_ms = failpoint_limit("TIDEMILL_TEST_CHORES_MS", MAINTENANCE_EVERY_MS);
    r->maintenance_us = clock_elapsed_us() + (int64_t)every_ms * 1000;
}

/* Ask for a new assignment if a changelog is cut; that assignment finds out what is wrong.
 * @return whether a new assignment was asked for */
static bool watch_changelogs(struct rebalancer *r, struct error *e)
{
    if (follower_finds_cut(&r->follower, r->assignment.logs, r->group.shards, e) != 1) {
        return false;
    }
    LOCKED(&r->lock);
    r->must_reassign = r->phase == PHASE_TAKEN;
    r->wakeup.ring(r->wakeup.context);
    return r->must_reassign;
}

static int do_maintenance(struct rebalancer *r, struct error *e)
{
    plan_maintenance(r);
    int rc = trim_repartition(r, e);
    if (rc != 0 && rc != MILL_EDOWN) {
        log_warn_once(r->share->repartition, "%s: %s; the topic grows until that is allowed",
                      r->share->label, e->message);
    }
    if (rc != MILL_EDOWN && watch_changelogs(r, e)) {
        return 0;
    }
    return r->follower.shards != 0 ? follower_aim(&r->follower, e) : 0;
}

static int stand_by(struct rebalancer *r, struct error *e)
{
    int rc = clock_elapsed_us() >= r->maintenance_us ? do_maintenance(r, e) : 0;
    if (r->follower.shards == 0) {
        r->step_us = r->maintenance_us;
        return rc;
    }
    return rc == 0 ? follower_read(&r->follower, e) : rc;
}

static int follow_others(struct rebalancer *r, struct error *e)
{
    bool is_standby = settings_flag(&r->share->settings, "standby");
    r->step = stand_by;
    if (is_standby && r->has_trouble && watch_changelogs(r, e)) {
        return 0;
    }
    return follower_start(&r->follower, r->assignment.logs,
                          is_standby ? SHARDS_ALL & ~r->group.shards : 0, e);
}

/* --- preparing an assignment --- */

static void offer_assignment(struct rebalancer *r)
{
    r->assignment.shards = r->group.shards;
    r->assignment.generation = r->group.generation;
    r->step = follow_others;
    outage_end(&r->wait);
    LOCKED(&r->lock);
    if (r->asked == NULL) {
        r->phase = PHASE_READY;
        r->wakeup.ring(r->wakeup.context);
    }
}

/* @param topic  out: a changelog that lacks committed changes of the shards; unchanged if all are
 * whole */
static int find_damaged(const struct rebalancer *r, const char **topic, struct error *e)
{
    const struct changelogs *logs = r->assignment.logs;
    int rc = 0;
    FOR_EACH_SHARD (shard, r->group.shards) {
        struct roster roster;
        rc = rc == 0 ? roster_read(logs, r->follower.store, shard, &roster, e) : rc;
        for (uint32_t i = 0; i < logs->count && rc == 0; i++) {
            if (roster_find_damage(&roster, logs, i, shard) != NULL) {
                *topic = logs->items[i].topic;
            }
        }
    }
    return rc;
}

/* A broker that wakes from a freeze may still take itself for the leader, and report an old end.
 * roster_check would then end the instance, so retry for DAMAGE_US first. */
static int doubt_damage(struct rebalancer *r, struct error *e)
{
    const char *topic = NULL;
    int rc = find_damaged(r, &topic, e);
    if (rc != 0 || topic == NULL) {
        r->damaged_us = 0;
        return rc;
    }
    if (r->damaged_us == 0) {
        log_info("%s: %s seems to lack messages; looking again", r->share->label, topic);
        r->damaged_us = clock_elapsed_us();
    }
    return clock_elapsed_us() - r->damaged_us < DAMAGE_US
               ? error_set(e, MILL_EDOWN, "%s seems to lack messages", topic)
               : 0;
}

/* If the claim succeeds, nobody else has had the shards, so the replicas are consistent. */
static int claim(struct rebalancer *r, struct error *e)
{
    int rc = follower_stop(&r->follower, e);
    rc = rc == 0 ? doubt_damage(r, e) : rc;
    rc = rc == 0 ? owners_claim(&r->group, r->assignment.logs->items, e) : rc;
    if (rc == 0) {
        offer_assignment(r);
    }
    return rc;
}

static void log_progress(struct rebalancer *r, uint64_t offsets_left)
{
    if (offsets_left != r->behind) {
        log_info("%s: restoring states; %" PRIu64 " offsets of changelogs are left",
                 r->share->label, offsets_left);
    } else {
        OWNED char *place = follower_first_behind(&r->follower);
        log_warn("%s: restoring states has stopped at %s: its broker is unreachable, or a "
                 "transaction is open there. If this outlasts transaction.timeout.ms, look for one "
                 "with `kafka-transactions.sh find-hanging`",
                 r->share->label, place);
    }
    outage_note(&r->wait, "it restores states; %" PRIu64 " offsets of changelogs are left",
                offsets_left);
    r->behind = offsets_left;
}

static int catch_up(struct rebalancer *r, struct error *e)
{
    uint64_t behind = follower_behind(&r->follower);
    if (behind == 0) {
        return claim(r, e);
    }
    if (is_time_to_report(r)) {
        log_progress(r, behind);
    }
    return follower_read(&r->follower, e);
}

static int await_shards(struct rebalancer *r, struct error *e)
{
    if (r->group.state == GROUP_OUTSIDE) {
        outage_note(&r->wait, "it waits for the group %s to assign the shards", r->share->prefix);
        if (is_time_to_report(r)) {
            log_info("%s: waiting for the group to assign the shards", r->share->label);
        }
        return group_poll(&r->group, REST_MS, e);
    }
    outage_note(&r->wait, "it takes over its shards");
    r->step = catch_up;
    r->behind = 0;
    r->report_us = r->has_trouble ? r->report_us : clock_elapsed_us() + FIRST_REPORT_US;
    int rc = owners_fence_gone(&r->group, e);
    /* Before the ends are found, so that the notes of those transactions lie before them. */
    rc = rc == 0 ? owners_read_stamps(&r->group.admin, r->share, r->assignment.logs, e) : rc;
    return rc == 0 ? follower_start(&r->follower, r->assignment.logs, r->group.shards, e) : rc;
}

static int start_over(struct rebalancer *r, struct error *e);

/* The others write on meanwhile, so passes follow each other as long as they become shorter. A
 * pass that stands still may wait for a transaction that only a member of the group would end. */
static int warm_up(struct rebalancer *r, struct error *e)
{
    int64_t now_us = clock_elapsed_us();
    int64_t session_us = (int64_t)settings_count(&r->share->settings, "session_ms") * 1000;
    uint64_t behind = follower_behind(&r->follower);
    r->warm_up.moved_us = behind != r->warm_up.behind ? now_us : r->warm_up.moved_us;
    r->warm_up.behind = behind;
    if (behind > 0 && now_us - r->warm_up.moved_us < session_us) {
        return catch_up(r, e);
    }
    int64_t took_us = now_us - r->warm_up.pass_us;
    if (behind == 0 && took_us > WARM_US && took_us < r->warm_up.last_took_us) {
        r->warm_up.pass_us = now_us;
        r->warm_up.last_took_us = took_us;
        return follower_aim(&r->follower, e);
    }
    r->warm_up.is_over = true;
    return start_over(r, e);
}

/* Joining takes shards from the others, and those shards stand still until they are restored. So a
 * standby first copies all state, unless nobody else works, or the group already waits for it. */
static int begin_warm_up(struct rebalancer *r, struct error *e)
{
    struct members members;
    int rc = members_list(&r->group.admin, r->share->prefix, &members, e);
    r->warm_up.is_over =
        rc != 0 || members.count == 0 || members_have(&members, r->share->instance);
    members_deinit(&members);
    if (r->warm_up.is_over) {
        return rc;
    }
    log_info("%s: copying the states before joining", r->share->label);
    outage_note(&r->wait, "it copies the states before it joins its group");
    r->step = warm_up;
    r->behind = 0;
    r->warm_up.moved_us = r->warm_up.pass_us = clock_elapsed_us();
    r->warm_up.last_took_us = INT64_MAX;
    rc = owners_read_stamps(&r->group.admin, r->share, r->assignment.logs, e);
    return rc == 0 ? follower_start(&r->follower, r->assignment.logs, SHARDS_ALL, e) : rc;
}

/* A new producer ends the transaction that this instance may have left open. */
static int set_up(struct rebalancer *r, struct error *e)
{
    struct assignment *a = &r->assignment;
    if (a->is_broken) {
        kafka_producer_close(a->producer);
        *a = (struct assignment){.logs = a->logs};
    }
    int rc = changelogs_create_topics(a->logs, &r->group.admin, r->share, e);
    if (rc == 0 && !r->warm_up.is_over && settings_flag(&r->share->settings, "standby")) {
        return begin_warm_up(r, e);
    }
    if (rc == 0) {
        group_join(&r->group);
    }
    if (rc == 0 && a->producer == NULL) {
        rc = owners_fence(&r->group, r->share->instance, assignment_producer_spec(a), &a->producer,
                          e);
    }
    r->step = await_shards;
    return rc;
}

/* --- the thread --- */

/* Take the assignment back, or ask the coordinator to return it.
 * @return whether the thread has the assignment */
static bool recall_assignment(struct rebalancer *r)
{
    LOCKED(&r->lock);
    if (r->phase != PHASE_TAKEN) {
        r->phase = PHASE_PREPARING;
    } else if (!r->must_reassign) {
        r->must_reassign = true;
        r->wakeup.ring(r->wakeup.context);
    }
    return r->phase == PHASE_PREPARING;
}

static int start_over(struct rebalancer *r, struct error *e)
{
    outage_note(&r->wait, "it waits for the brokers, to check its topics and join its group");
    r->step = set_up;
    r->step_us = 0;
    r->has_trouble = false;
    r->report_us = clock_elapsed_us() + FIRST_REPORT_US;
    return follower_stop(&r->follower, e);
}

static int take_request(struct rebalancer *r, struct error *e)
{
    pthread_mutex_lock(&r->lock);
    struct changelogs *asked = r->asked;
    r->asked = NULL;
    pthread_mutex_unlock(&r->lock);
    if (asked == NULL) {
        return 0;
    }
    int rc = start_over(r, e);
    changelogs_destroy(r->assignment.logs);
    r->assignment.logs = asked;
    return rc;
}

/* Whether some shards have no owner. An instance may have no shards only if the other members have
 * all shards. */
static bool are_shards_left_over(const struct rebalancer *r)
{
    struct members members;
    struct error e;
    uint32_t dealt = 0;
    int rc = members_list(&r->group.admin, r->share->prefix, &members, &e);
    for (uint32_t i = 0; i < members.count; i++) {
        dealt |= members.items[i].shards;
    }
    members_deinit(&members);
    return rc == 0 && dealt != SHARDS_ALL;
}

/* An instance that holds up the group stays in the group: otherwise a long batch would never be
 * committed. */
static void watch_group(struct rebalancer *r)
{
    struct group *g = &r->group;
    if (!g->is_overdue || r->step == NULL) {
        return;
    }
    int64_t seconds = (clock_elapsed_us() - g->since_us) / 1000000;
    g->since_us = clock_elapsed_us();
    if (g->state == GROUP_REVOKED) {
        log_warn("%s: the group waits for this instance to end its batch; if it hangs, kill it",
                 r->share->label);
    } else if (g->state == GROUP_OUTSIDE) {
        log_warn("%s: waited %" PRId64 " s for the group %s to assign the shards: its broker does "
                 "not answer, or another instance does not end its batch; rejoining",
                 r->share->label, seconds, r->share->prefix);
        r->must_rejoin = true;
    } else if (g->shards == 0 && are_shards_left_over(r)) {
        log_warn("%s: waited %" PRId64 " s for shards that the group %s has assigned to no "
                 "instance; rejoining",
                 r->share->label, seconds, r->share->prefix);
        r->must_rejoin = true;
    }
}

static void swap_group(struct rebalancer *r, struct group *other)
{
    LOCKED(&r->lock);
    struct group old = r->group;
    r->group = *other;
    r->follower.admin = r->group.admin;
    *other = old;
}

static int rejoin(struct rebalancer *r, struct error *e)
{
    struct group other;
    r->must_rejoin = false;
    int rc = group_open(&other, r->share, e);
    if (rc == 0) {
        swap_group(r, &other);
        r->rejoins++;
    }
    group_close(&other);
    return rc == 0 && r->step != NULL ? start_over(r, e) : rc;
}

static int handle_revocation(struct rebalancer *r, struct error *e)
{
    if (r->must_rejoin && recall_assignment(r)) {
        return rejoin(r, e);
    }
    if (r->group.state == GROUP_REVOKED && recall_assignment(r)) {
        group_give_back(&r->group);
        return r->step != NULL ? start_over(r, e) : 0;
    }
    if (r->group.state == GROUP_REVOKED) {
        outage_note(&r->wait, "the group waits for this instance to end its batch");
    }
    return 0;
}

static void fail(struct rebalancer *r, struct error *e)
{
    if (!text_starts_with(e->message, r->share->label)) {
        error_prefix(e, "%s: ", r->share->label);
    }
    r->step = NULL;
    LOCKED(&r->lock);
    if (r->asked == NULL || error_is_fatal(e->code)) {
        r->failure = *e;
        r->wakeup.ring(r->wakeup.context);
    }
}

/* A standby that cannot follow does not disturb the assignment. */
static void try_again(struct rebalancer *r, struct error *e)
{
    if (is_time_to_report(r) && !*r->share->is_stopped) {
        log_warn("%s: %s; trying again", r->share->label, e->message);
    }
    if (r->step != stand_by) {
        outage_note(&r->wait, "%s", e->message);
    }
    r->has_trouble = true;
    r->warm_up.is_over = r->warm_up.is_over || r->step == warm_up;
    r->step = r->step == stand_by ? follow_others : set_up;
    r->step_us = clock_elapsed_us() + RETRY_US;
    if (follower_stop(&r->follower, e) != 0) {
        fail(r, e);
    }
}

/* A rest must not look like a freeze to was_away. */
static int ms_until_step(const struct rebalancer *r)
{
    int64_t quarter_ms = (int64_t)settings_count(&r->share->settings, "session_ms") / 4;
    int rest_ms = quarter_ms < REST_MS ? (int)quarter_ms : REST_MS;
    int64_t ms = r->step == NULL ? rest_ms : (r->step_us - clock_elapsed_us() + 999) / 1000;
    return ms < 0 ? 0 : ms > rest_ms ? rest_ms : (int)ms;
}

static bool was_away(const struct rebalancer *r)
{
    int64_t session_ms = (int64_t)settings_count(&r->share->settings, "session_ms");
    return clock_elapsed_us() - r->polled_us > session_ms * 1000 * 3 / 4;
}

/* After a freeze, the library needs a moment to find that the session has ended. */
static void note_poll(struct rebalancer *r)
{
    if (r->group.state == GROUP_OUTSIDE) {
        r->doubted_us = 0;
    } else if (was_away(r)) {
        r->doubted_us = clock_elapsed_us() + DOUBT_US;
    }
    r->polled_us = clock_elapsed_us();
}

static void *run(void *context)
{
    struct rebalancer *r = context;
    struct error e;
    plan_maintenance(r);
    while (!*r->share->is_stopped) {
        int rc = group_poll(&r->group, ms_until_step(r), &e);
        note_poll(r);
        watch_group(r);
        int taken = take_request(r, &e);
        rc = taken != 0 ? taken : rc;
        rc = rc == 0 ? handle_revocation(r, &e) : rc;
        rc = rc == 0 && r->step != NULL && ms_until_step(r) == 0 ? r->step(r, &e) : rc;
        if (rc == MILL_EDOWN) {
            try_again(r, &e);
        } else if (rc != 0) {
            fail(r, &e);
        }
    }
    return NULL;
}

/* --- the coordinator's side --- */

int rebalancer_open(struct rebalancer **result, const struct share *share, struct store *store,
                    struct source_wakeup wakeup, struct error *e)
{
    struct rebalancer *r = *result = memory_zero(1, sizeof *r);
    r->share = share;
    r->wakeup = wakeup;
    pthread_mutex_init(&r->lock, NULL);
    int rc = group_open(&r->group, share, e);
    rc = rc == 0 ? follower_open(&r->follower, share, store, r->group.admin, e) : rc;
    if (rc == 0) {
        r->is_started = true;
        thread_start(&r->thread, run, r);
    }
    return rc;
}

void rebalancer_close(struct rebalancer *r)
{
    if (r->is_started) {
        pthread_mutex_lock(&r->lock);
        group_wake(&r->group);
        pthread_mutex_unlock(&r->lock);
        pthread_join(r->thread, NULL);
    }
    kafka_producer_close(r->assignment.producer);
    group_close(&r->group);
    follower_close(&r->follower);
    changelogs_destroy(r->assignment.logs);
    changelogs_destroy(r->asked);
    pthread_mutex_destroy(&r->lock);
    memory_free(r);
}

void rebalancer_ask(struct rebalancer *r, struct changelogs *logs)
{
    LOCKED(&r->lock);
    changelogs_destroy(r->asked);
    r->asked = logs;
    r->phase = PHASE_PREPARING;
    r->must_reassign = false;
    group_wake(&r->group);
}

int rebalancer_take(struct rebalancer *r, struct assignment **assignment, struct error *e)
{
    LOCKED(&r->lock);
    *assignment = NULL;
    if (r->failure.code != 0) {
        *e = r->failure;
        error_clear(&r->failure); /* the previous script may keep running */
        return e->code;
    }
    if (r->phase == PHASE_READY) {
        r->phase = PHASE_TAKEN;
        *assignment = &r->assignment;
    }
    return 0;
}

bool rebalancer_must_reassign(struct rebalancer *r)
{
    LOCKED(&r->lock);
    return r->must_reassign || r->failure.code != 0;
}

bool rebalancer_is_member(struct rebalancer *r)
{
    return !was_away(r) && clock_elapsed_us() >= r->doubted_us && !rebalancer_must_reassign(r);
}

bool rebalancer_find_wait(const struct rebalancer *r, struct outage *wait)
{
    return outage_read(&r->wait, wait) &&
           clock_elapsed_us() - wait->since_us > group_timeout_us(r->share);
}

uint64_t rebalancer_rejoins(const struct rebalancer *r)
{
    return r->rejoins;
}
