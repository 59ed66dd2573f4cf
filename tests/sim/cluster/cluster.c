#include <pthread.h>

#include "base/memory.h"
#include "base/text.h"
#include "faults.h"
#include "kinds.h"
#include "model.h"
#include "system/disk.h"

/* A transaction that nobody ends takes 30 s to time out, and a stuck client three sessions. */
#define RECOVERY_US (90 * SECOND)
#define JUMP_US     (15 * SECOND) /* until the batch time follows a jump of the clock */
#define REST_US     (4 * SECOND)  /* four of the longest batches */

const struct model *model;

static struct instance instances[INSTANCES_MAX];
static uint32_t count;
static bool is_fed = true;
static const struct script *last_script; /* that the first instance was seen to run */

static void *feed(void *unused)
{
    while (is_fed) {
        for (uint32_t events = random_below(6); events > 0; events--) {
            model->feed();
        }
        fiber_sleep(random_between(0, 600 * MS));
        model->read();
    }
    return unused;
}

/* --- after the faults; each find_ function says what is awaited, or NULL --- */

static void wait_for(char *(*find)(void))
{
    for (int64_t until_us = now_us() + RECOVERY_US;; fiber_sleep(250 * MS)) {
        model->read();
        OWNED char *awaited = find();
        if (awaited == NULL) {
            return;
        }
        if (now_us() > until_us) {
            trace_fail("stall: waiting for %s", awaited);
        }
    }
}

static bool has_shards(const struct process *p)
{
    struct fake_member m;
    for (size_t i = 0; fake_kafka_member("tidemill-sim", i, &m); i++) {
        if (m.process == p->id && m.is_stable && m.partitions != 0) {
            return true;
        }
    }
    return false;
}

static char *find_unready(void)
{
    for (const struct instance *i = instances; i < instances + count; i++) {
        const struct script *s = instance_script(i);
        if (i->process != NULL && !has_shards(i->process)) {
            return text_format("shards for %s", i->machine.name);
        }
        if (i->process != NULL &&
            (s == NULL || s != instance_script(instances) || s->fails_at != FAILS_NOWHERE)) {
            return text_format("%s to run a good script, and that of the others", i->machine.name);
        }
    }
    return NULL;
}

/* A reload is refused while another one is decided. */
static char *find_no_reload(void)
{
    if (!instances->has_reloaded && instance_script(instances) != NULL) {
        instance_deploy(instances, script_copy(instance_script(instances)));
        instance_send(instances, COMMAND_RELOAD);
        fiber_sleep(3 * SECOND);
    }
    return instances->has_reloaded ? NULL : memory_text("a reload");
}

static char *find_missing(void)
{
    last_script = instance_script(instances) != NULL ? instance_script(instances) : last_script;
    return last_script == NULL ? memory_text("a script") : model->find_missing(last_script);
}

static char *find_transactions(void)
{
    bool rests = now_us() - faults_last_commit_us() > REST_US;
    return rests ? find_missing() : memory_text("the transactions to end");
}

static char *find_running(void)
{
    const struct instance *running = NULL;
    for (struct instance *i = instances; i < instances + count; i++) {
        if (instance_script(i) != NULL) {
            instance_send(i, COMMAND_STOP);
        }
        running = i->process != NULL ? i : running;
    }
    return running == NULL ? NULL : text_format("%s to stop", running->machine.name);
}

/* --- the seed --- */

static void start_cluster(void)
{
    const struct script *script = script_create();
    script_use(model->open(script));
    count = (uint32_t)random_between(2, INSTANCES_MAX);
    for (uint32_t i = 0; i < count; i++) {
        OWNED char *name = text_format("m%u", i);
        instance_init(&instances[i], name);
        instances[i].on_reload = script_count_reload;
        instance_deploy(&instances[i], script);
        instance_start(&instances[i]);
        fiber_sleep(one_in(2) ? random_between(0, SECOND) : 0);
    }
}

static void stop_cluster(void)
{
    for (uint32_t i = 0; i < count; i++) {
        instances[i].result = 0;
    }
    wait_for(find_running);
    for (uint32_t i = 0; i < count; i++) {
        if (instances[i].result != 0) {
            trace_fail("ended: %s has failed while it stopped", instances[i].machine.name);
        }
    }
}

static void set_clocks(int64_t ahead_us)
{
    for (uint32_t i = 0; i < count; i++) {
        instances[i].machine.clock_ahead_us = ahead_us;
    }
    fiber_sleep(JUMP_US);
}

static void run(const struct model *chosen)
{
    pthread_t feeder;
    model = chosen;
    disks_open(faults_on_write);
    faults_open();
    start_cluster();
    pthread_create(&feeder, NULL, feed, NULL);
    faults_run(instances, count);
    trace("the faults have ended");
    int64_t ended_us = now_us();
    wait_for(find_unready);
    if (one_in(10)) {
        instances->has_reloaded = false;
        wait_for(find_no_reload);
    }
    fiber_sleep(SECOND);
    is_fed = false;
    if (model->choose_clock != NULL) {
        set_clocks(model->choose_clock());
    }
    model->end_input();
    wait_for(find_missing);
    outcome->recovery_us = now_us() - ended_us;
    if (model->must_rest) {
        wait_for(find_transactions);
    }
    stop_cluster();
    wait_for(find_missing); /* nothing has come again */
}

void cluster_run_events(void)
{
    run(&events_model);
}

void cluster_run_changes(void)
{
    run(&changes_model);
}

void cluster_run_following(void)
{
    run(&following_model);
}

void cluster_run_fed(void)
{
    run(&fed_model);
}

static uint32_t process_id(void)
{
    return fiber_self()->process->id;
}

static void trace_request(const char *line)
{
    trace("%s", line);
}

void cluster_open_brokers(uint64_t seed, enum trace_level level)
{
    const struct fake_kafka_host host = {.now_us = now_us,
                                         .wait = fiber_wait,
                                         .wake = fiber_wake,
                                         .process = process_id,
                                         .trace = level == TRACE_REQUESTS ? trace_request : NULL,
                                         .on_step = faults_on_step};
    fake_kafka_open(&host, seed);
}
