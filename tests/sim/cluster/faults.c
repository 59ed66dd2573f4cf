#include "faults.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cluster/owners.h"
#include "model.h"
#include "pipeline/client/kafka.h"
#include "system/wrap.h"
#include "trace.h"

#define FAULTS_MAX  10
#define SESSION     (6 * SECOND)
#define REMOVALS_MS 15000
#define DISK_WRITE  FAKE_REQUEST_KINDS /* a step like a request */

struct target {
    struct instance *instance;
    bool is_taken;                      /* by a fault that must be alone with it */
    void (*strike)(struct instance *i); /* at the step below; or NULL */
    enum fake_request_kind kind;
    enum fake_step step;
};

static struct target targets[INSTANCES_MAX];
static uint32_t target_count;
static bool forgets_removals; /* after REMOVALS_MS, and instances stay down for longer */
static bool skips_fences;
static int64_t committed_us;
static __typeof__(kafka.NewTopic_set_config) set_config;

/* Often shorter than a session, and often longer. */
static void sleep_a_while(void)
{
    fiber_sleep(one_in(3) ? random_between(0, SECOND) : random_between(SESSION / 2, 2 * SESSION));
}

/* --- striking at a step --- */

static void strike_now(struct target *t)
{
    void (*strike)(struct instance *) = t->strike;
    t->strike = NULL;
    strike(t->instance);
    fiber_wake(t);
}

void faults_on_step(uint32_t process, enum fake_request_kind kind, enum fake_step step)
{
    committed_us = kind == FAKE_COMMIT_TRANSACTION ? now_us() : committed_us;
    for (struct target *t = targets; t < targets + target_count; t++) {
        if (t->strike != NULL && t->instance->process->id == process && t->kind == kind &&
            (kind == DISK_WRITE ? one_in(3) : t->step == step)) {
            trace("at step %d of %s:", step,
                  kind == DISK_WRITE ? "a write" : fake_request_name(kind));
            strike_now(t);
        }
    }
}

int64_t faults_last_commit_us(void)
{
    return committed_us;
}

void faults_on_write(struct process *p)
{
    faults_on_step(p->id, DISK_WRITE, FAKE_SENDING);
}

static enum fake_request_kind choose_request(void)
{
    static const enum fake_request_kind of_commits[] = {FAKE_PRODUCE, FAKE_TRANSACTION_OFFSETS,
                                                        FAKE_COMMIT_TRANSACTION};
    return one_in(3) ? random_below(FAKE_REQUEST_KINDS) : of_commits[random_below(3)];
}

static void strike_at_step(struct target *t, void (*strike)(struct instance *))
{
    t->strike = strike;
    fiber_wait(t, now_us() + 3 * SECOND);
    if (t->strike != NULL) {
        strike_now(t);
    }
}

/* --- faults of one instance --- */

static void restart(struct instance *i)
{
    if (one_in(3)) {
        outcome->counts[COUNT_lost_disks]++;
        instance_lose_disk(i);
    }
    sleep_a_while();
    if (forgets_removals) {
        fake_kafka_compact(false);
        fiber_sleep(random_between(0, REMOVALS_MS * MS * 2));
        fake_kafka_compact(false);
    }
    if (i == targets[0].instance || !one_in(4)) {
        instance_start(i);
    }
}

static void kill_instance(struct target *t)
{
    outcome->counts[COUNT_kills]++;
    strike_at_step(t, instance_kill);
    restart(t->instance);
}

static void stop_instance(struct target *t)
{
    if (instance_script(t->instance) == NULL) {
        return;
    }
    outcome->counts[COUNT_stops]++;
    instance_send(t->instance, COMMAND_STOP);
    for (int64_t until_us = now_us() + 60 * SECOND; t->instance->process != NULL;) {
        if (now_us() > until_us) {
            trace_fail("stall: %s does not stop", t->instance->machine.name);
        }
        fiber_sleep(100 * MS);
    }
    restart(t->instance);
}

static void freeze(struct instance *i)
{
    instance_set_frozen(i, true);
}

static void freeze_instance(struct target *t)
{
    outcome->counts[COUNT_freezes]++;
    strike_at_step(t, freeze);
    sleep_a_while();
    instance_set_frozen(t->instance, false);
}

static void cut(struct instance *i)
{
    trace("cut %s off", i->machine.name);
    fake_kafka_set_cut_off(i->process->id, true);
}

static void reconnect(struct instance *i)
{
    trace("connect %s", i->machine.name);
    fake_kafka_set_cut_off(i->process->id, false);
}

static void cut_instance_off(struct target *t)
{
    outcome->counts[COUNT_cuts]++;
    strike_at_step(t, cut);
    sleep_a_while();
    reconnect(t->instance);
}

/* The brokers have accepted its offsets, and others take over before its commit arrives. */
static void delay_commit(struct target *t)
{
    t->kind = FAKE_COMMIT_TRANSACTION;
    t->step = FAKE_SENDING;
    outcome->counts[COUNT_cuts]++;
    strike_at_step(t, cut);
    fiber_sleep(random_between(SESSION, 3 * SESSION));
    reconnect(t->instance);
}

/* A request loses its connection, and arrives long after its repetition. */
static void hold_request(struct target *t)
{
    enum fake_request_kind kind = choose_request();
    trace("hold the next %s of %s", fake_request_name(kind), t->instance->machine.name);
    fake_kafka_trap(t->instance->process->id, kind, false);
    sleep_a_while();
    outcome->counts[COUNT_held_requests] += fake_kafka_release();
}

static void block_client(struct target *t)
{
    trace("the group's client of %s is stuck", t->instance->machine.name);
    outcome->counts[COUNT_stuck_clients] += fake_kafka_wedge(t->instance->process->id);
}

static void set_clock(struct target *t)
{
    outcome->counts[COUNT_clock_jumps]++;
    trace("the clock of %s jumps", t->instance->machine.name);
    t->instance->machine.clock_ahead_us += random_between(-600 * SECOND, 600 * SECOND);
}

/* --- reloads --- */

static void change(struct script *s)
{
    s->form += one_in(3);
    if (one_in(4)) {
        s->was = s->name;
        s->name = s->number;
    }
    if (one_in(3)) {
        s->fails_at = one_in(2) ? FAILS_BEFORE_SHUFFLE : FAILS_IN_STATE;
        s->fails_from = model->count_events() + random_below(40);
    }
}

static void deploy_change(struct instance *i)
{
    struct script *next = script_copy(instance_script(i));
    change(next);
    instance_deploy(i, next);
}

static void restart_with_change(struct target *t)
{
    if (instance_script(t->instance) != NULL) {
        deploy_change(t->instance);
        stop_instance(t);
    }
}

/* Other faults may strike its instance meanwhile. */
static void reload(void)
{
    struct instance *i = targets[random_below(target_count)].instance;
    for (bool is_first = true; instance_script(i) != NULL; is_first = false) {
        bool undoes = !is_first && !one_in(3);
        if (!undoes) {
            deploy_change(i);
        }
        instance_send(i, undoes ? COMMAND_UNDO : COMMAND_RELOAD);
        if (!one_in(3)) {
            return;
        }
        for (int seconds = 0; seconds < 20 && instance_script(i) == NULL; seconds++) {
            fiber_sleep(SECOND);
        }
        i = targets[random_below(target_count)].instance;
    }
}

/* --- faults of the brokers --- */

static void stop_brokers(void)
{
    outcome->counts[COUNT_outages]++;
    trace("the brokers are down");
    fake_kafka_set_down(true);
    sleep_a_while();
    trace("the brokers are up");
    fake_kafka_set_down(false);
}

static void rebalance(void)
{
    outcome->counts[COUNT_rebalances]++;
    trace("rebalance");
    fake_kafka_rebalance(NULL);
}

static void compact(void)
{
    outcome->counts[COUNT_compactions]++;
    trace("compact");
    fake_kafka_compact(false);
}

static rd_kafka_resp_err_t set_with_retention(rd_kafka_NewTopic_t *topic, const char *name,
                                              const char *value)
{
    if (strcmp(value, "compact") == 0) {
        set_config(topic, "delete.retention.ms", TEXT_OF(REMOVALS_MS));
    }
    return set_config(topic, name, value);
}

/* Fencing a former owner is said to save only time. It would hide a fault in what gives safety. */
WRAP(int, owners_fence_gone, const struct group *g, struct error *e)
{
    return skips_fences ? 0 : REAL(owners_fence_gone)(g, e);
}

void faults_open(void)
{
    forgets_removals = one_in(8);
    skips_fences = one_in(4);
    setenv("TIDEMILL_TEST_CHORES_MS", one_in(2) ? "2000" : "30000", 1); /* topics are trimmed */
    set_config = kafka.NewTopic_set_config;
    kafka.NewTopic_set_config = forgets_removals ? set_with_retention : set_config;
}

static void choose_network(void)
{
    struct fake_network n = {.latency_us = random_between(MS, 20 * MS)};
    double *shares[] = {&n.lost_requests, &n.lost_answers, &n.late_requests, &n.late_answers};
    n.late_us = random_between(100 * MS, one_in(3) ? 2 * SESSION : SECOND);
    for (size_t i = 0; i < sizeof shares / sizeof *shares; i++) {
        *shares[i] = one_in(3) ? 0.001 * random_below(20) : 0;
    }
    trace("network: %g and %g are lost, %g and %g up to %g s late", n.lost_requests, n.lost_answers,
          n.late_requests, n.late_answers, (double)n.late_us / SECOND);
    fake_kafka_set_network(&n);
}

/* --- choosing --- */

static const struct fault {
    uint32_t weight;
    void (*of_instance)(struct target *t);
    void (*of_cluster)(void);
} faults[] = {
    {10, kill_instance, NULL}, {8, freeze_instance, NULL}, {4, cut_instance_off, NULL},
    {4, stop_instance, NULL},  {1, block_client, NULL},    {2, set_clock, NULL},
    {3, delay_commit, NULL},   {4, hold_request, NULL},    {2, restart_with_change, NULL},
    {7, NULL, reload},         {2, NULL, stop_brokers},    {3, NULL, rebalance},
    {4, NULL, compact},
};

static const struct fault *choose_fault(void)
{
    const struct fault *chosen = faults;
    uint32_t sum = 0;
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        sum += faults[i].weight;
        chosen = random_below(sum) < faults[i].weight ? &faults[i] : chosen;
    }
    return chosen;
}

static void *cause_fault(void *unused)
{
    const struct fault *f = choose_fault();
    struct target *t = &targets[random_below(target_count)];
    if (f->of_cluster != NULL) {
        f->of_cluster();
    } else if (!t->is_taken && t->instance->process == NULL) {
        instance_start(t->instance);
    } else if (!t->is_taken) {
        t->is_taken = true;
        t->kind = one_in(4) ? DISK_WRITE : choose_request();
        t->step = random_below(FAKE_ANSWERED + 1);
        f->of_instance(t);
        t->is_taken = false;
    }
    return unused;
}

void faults_run(struct instance *instances, uint32_t count)
{
    for (; target_count < count; target_count++) {
        targets[target_count].instance = &instances[target_count];
    }
    choose_network();
    pthread_t fibers[FAULTS_MAX];
    uint32_t fault_count = (uint32_t)random_between(3, FAULTS_MAX);
    for (uint32_t i = 0; i < fault_count; i++) {
        fiber_sleep(random_between(0, one_in(3) ? SECOND : SESSION));
        pthread_create(&fibers[i], NULL, cause_fault, NULL);
    }
    for (uint32_t i = 0; i < fault_count; i++) {
        pthread_join(fibers[i], NULL);
    }
    fake_kafka_set_network(&(struct fake_network){.latency_us = 2 * MS});
}
