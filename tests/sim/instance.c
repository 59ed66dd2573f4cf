#include "instance.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "base/tree.h"
#include "change/reload/candidate.h"
#include "change/reload/reload.h"
#include "change/reload/withdrawal.h"
#include "change/sync/sync_run.h"
#include "command/cluster_instance.h"
#include "fake_kafka.h"
#include "observe/inspect/methods.h"
#include "pipeline/output/remote.h"
#include "system/databases.h"
#include "system/disk.h"
#include "system/wrap.h"
#include "trace.h"

/* Requests of reload/reload.h, in msgpack. */
static const struct slice from_file = {"\x80", 1};
static const struct slice previous_version = {"\x81\xa6stored\x02", 9};

/* From a start to the end of the process. */
struct run {
    struct process process;
    struct instance *instance;
    struct candidate script;
    struct runner runner;
    uv_async_t notice;
    bool is_open;
    enum instance_command command;       /* until it is done */
    char *before;                        /* the script that ran when the command came */
    const struct control_method *method; /* of COMMAND_CALL */
    struct slice request;
    struct instance_options options;
};

static struct run *run_of(const struct instance *i)
{
    return (struct run *)i->process;
}

void instance_init(struct instance *i, const char *name)
{
    snprintf(i->machine.name, sizeof i->machine.name, "%s", name);
    i->machine.clock_ahead_us = one_in(2) ? random_between(-600 * SECOND, 600 * SECOND) : 0;
    i->answer.max = LIMIT_CONTROL_ANSWER_BYTES;
    int rc = disk_make_folder(&disk_real, i->machine.name, NULL);
    check(rc == 0);
}

/* --- commands --- */

static const char *running_text(const struct run *r)
{
    return r->runner.now->job.options.source->text;
}

static void on_said(void *context, const char *text)
{
    (void)context;
    trace("reload: %s", text);
}

static void on_reloaded(void *context, uint64_t epoch, const struct error *e)
{
    struct run *r = context;
    (void)epoch;
    trace("reload: %s", e == NULL ? "done" : e->message);
    if (r->instance->on_reload != NULL) {
        r->instance->on_reload(
            &(struct instance_reload){r->command, r->before, running_text(r), e});
    }
    r->instance->has_reloaded = e == NULL;
    r->command = COMMAND_NONE;
}

static void on_answer(void *context, const struct buffer *value, const struct error *e)
{
    struct run *r = context;
    trace("answer: %s", e == NULL ? "done" : e->message);
    if (e == NULL) {
        (void)!buffer_append(&r->instance->answer, value->data, value->size);
    }
    r->command = r->command == COMMAND_CALL ? COMMAND_NONE : r->command;
}

/* There is no control socket, so each call is one of on_command. */
WRAP(void, control_answer, struct control_call *call, const struct buffer *value,
     const struct error *e)
{
    on_answer(call, value, e);
}

WRAP(void, control_progress, struct control_call *call, const char *text)
{
    (void)call;
    (void)text;
}

WRAP(bool, control_call_has_left, struct control_call *call)
{
    (void)call;
    return false;
}

static void on_command(uv_async_t *notice)
{
    struct run *r = notice->data;
    if (r->command == COMMAND_STOP) {
        runner_stop(&r->runner);
        return;
    }
    if (r->command == COMMAND_CALL) {
        r->method->run(&r->runner, (struct control_call *)r, r->request);
        return;
    }
    r->before = memory_text(running_text(r));
    reload_begin(&r->runner, r->command == COMMAND_UNDO ? previous_version : from_file,
                 &(struct reload_watcher){r, on_said, NULL, on_reloaded, NULL});
}

const char *instance_text(const struct instance *i)
{
    const struct run *r = run_of(i);
    return r != NULL && r->is_open && r->command == COMMAND_NONE && !r->options.only_syncs
               ? running_text(r)
               : NULL;
}

void instance_send(struct instance *i, enum instance_command command)
{
    static const char *const names[] = {NULL, "stop", "reload", "undo", "call"};
    check(instance_text(i) != NULL);
    trace("%s %s", names[command], i->machine.name);
    i->has_reloaded = false;
    run_of(i)->command = command;
    uv_async_send(&run_of(i)->notice);
}

void instance_call(struct instance *i, const char *method, struct slice request)
{
    struct run *r = run_of(i);
    r->method = inspect_methods_with_rooms();
    while (strcmp(r->method->name, method) != 0) {
        r->method++;
    }
    r->request = request;
    buffer_clear(&i->answer);
    instance_send(i, COMMAND_CALL);
}

/* @return NULL: the first output is not to a server */
static const struct sync_notes *notes_of(const struct run *r)
{
    const struct job *job = &r->runner.now->job;
    bool has_notes = job->output_count > 0 && job->outputs[0]->ops->remote != NULL;
    return has_notes ? &((const struct remote *)job->outputs[0])->sync : NULL;
}

bool instance_is_syncing(const struct instance *i)
{
    const struct run *r = run_of(i);
    if (r == NULL || !r->is_open || r->command == COMMAND_RELOAD) {
        return false;
    }
    return runner_is_syncing(&r->runner) || (notes_of(r) != NULL && notes_of(r)->is_sending);
}

char *instance_sync_trouble(const struct instance *i)
{
    return sync_notes_trouble(notes_of(run_of(i)));
}

/* --- its process --- */

static int load_script(struct run *r, struct job_options *options, struct error *e)
{
    OWNED char *path = text_path(r->instance->machine.name, "job.lua");
    struct source_text unread;
    source_text_init(&unread, path, path, (struct slice){"", 0});
    int rc = candidate_open(&r->script, options, e);
    rc = rc == 0 ? candidate_push_request(&r->script, from_file, &unread, e) : rc;
    source_text_deinit(&unread);
    return rc == 0 ? candidate_load(&r->script, options, e) : rc;
}

static void *run_job(void *context)
{
    struct run *r = context;
    OWNED char *data = text_path(r->instance->machine.name, "data");
    struct instance_options *own = &r->options;
    struct overrides overrides = {&own->override, own->override.name != NULL};
    struct sync_client client = {own->wish, .context = r, .progress = on_said, .ended = on_answer};
    bool is_once = r->instance->once || own->only_syncs;
    struct runner_options options = {.job = {.modules = embedded_modules,
                                             .jit_off = true,
                                             .mode = modes[is_once ? MODE_ONCE : MODE_LIVE],
                                             .keep_open = own->only_syncs},
                                     .data_folder = data,
                                     .fresh = own->is_fresh ? FRESH_DISCARD : FRESH_OFF,
                                     .sync = sync_run_create(own->only_syncs ? &client : NULL),
                                     .open_instance = instance_open,
                                     .withdraw = withdrawal_begin};
    struct error e = {0};
    int rc = load_script(r, &options.job, &e);
    options.job.overrides = &overrides;
    rc = rc == 0 ? runner_open(&r->runner, &options, &e) : rc;
    r->instance->may_fail |= rc == MILL_ENOSPC; /* `tidemill run` waits, and starts again */
    if (rc == 0) {
        uv_async_init(&r->runner.loop.uv, &r->notice, on_command);
        r->notice.data = r;
        r->is_open = true;
        rc = runner_run(&r->runner, &e);
        r->is_open = false;
    }
    if (own->only_syncs) {
        sync_run_conclude(options.sync);
    }
    bool is_due = r->command == COMMAND_STOP || (is_once && rc == 0) ||
                  (r->instance->may_be_refused && rc == MILL_EREFUSED);
    if (!is_due && !r->instance->may_fail) {
        trace_fail("ended: %s: %s", r->instance->machine.name, e.message);
    }
    runner_close(&r->runner);
    sync_run_destroy(options.sync);
    candidate_close(&r->script);
    trace("stopped%s%s", rc == 0 ? "" : ": ", rc == 0 ? "" : e.message);
    fake_kafka_kill(r->process.id);
    r->process.state = PROCESS_DEAD;
    r->instance->result = rc;
    r->instance->process = NULL;
    return NULL;
}

void instance_start(struct instance *i)
{
    static uint32_t last_id;
    check(i->process == NULL);
    struct run *r = memory_zero(1, sizeof *r);
    r->process = (struct process){++last_id, &i->machine, PROCESS_RUNS};
    r->instance = i;
    r->options = i->next;
    i->next = (struct instance_options){.is_fresh = false};
    i->result = 0;
    buffer_clear(&i->answer);
    i->process = &r->process;
    i->may_fail = false;
    disks_fail(&i->machine, 0);
    trace("start %s as process %u", i->machine.name, last_id);
    outcome->counts[COUNT_starts]++;
    fiber_start(i->process, run_job, r);
}

/* --- faults --- */

void instance_kill(struct instance *i)
{
    struct process *p = i->process;
    fiber_self()->lock_count++; /* it may be a fiber of this process, and must get to the end */
    trace("kill %s", i->machine.name);
    i->process = NULL;
    p->state = PROCESS_DEAD;
    fake_kafka_kill(p->id);
    disks_crash(p);
    databases_crash(p);
    fiber_self()->lock_count--;
}

WRAP(void, ending_exit, const struct error *e)
{
    struct instance *i = ((struct run *)fiber_self()->process)->instance;
    if (!i->may_fail) {
        trace_fail("ended: %s: %s", i->machine.name, e->message);
    }
    i->machine.loses_power = one_in(2);
    instance_kill(i);
    for (;;) {
        fiber_wait(NULL, NEVER);
    }
}

void instance_set_frozen(struct instance *i, bool is_frozen)
{
    trace("%s %s", is_frozen ? "freeze" : "thaw", i->machine.name);
    i->process->state = is_frozen ? PROCESS_FROZEN : PROCESS_RUNS;
    fake_kafka_set_frozen(i->process->id, is_frozen);
}

void instance_lose_disk(struct instance *i)
{
    OWNED char *data = text_path(i->machine.name, "data");
    trace("%s loses its disk", i->machine.name);
    i->machine.store = NULL;
    int rc = tree_remove(data, NULL);
    check(rc == 0 && i->process == NULL);
}
