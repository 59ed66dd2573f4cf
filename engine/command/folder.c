#include "command/folder.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/disk.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/watch.h"
#include "command/child.h"
#include "command/folder_web.h"
#include "runtime/run/log_queue.h"
#include "runtime/run/log_writer.h"
#include "runtime/run/loop.h"
#include "runtime/run/service/service.h"

struct script {
    struct folder_runner *owner;
    char *name; /* without the folder */
    char *path;
    char **arguments;
    struct child child;
    struct listed_script *listed; /* NULL: without --http */
    struct watcher *watcher;      /* while it does not run; may be NULL otherwise */
    struct disk_entry file;
    bool is_there; /* in the folder, at the last check */
};

struct folder_runner {
    const char *path;
    char *const *arguments;
    struct disk disk;
    struct loop loop;
    struct folder_web *web;  /* NULL: without --http */
    struct watcher *watcher; /* of the folder */
    uv_timer_t period;       /* of the service */
    uint64_t stop_steps;
    struct script **scripts;
    uint32_t count;
    bool is_ending;
    bool has_failed; /* a process has failed while stopping */
    bool said_empty;
};

/* --- one script --- */

static void on_saved(void *context)
{
    struct script *s = context;
    if (!s->owner->is_ending) {
        watcher_close(s->watcher);
        s->watcher = NULL;
        s->child.failures = 0; /* the old text caused them */
        child_start(&s->child);
    }
}

static void wait_for_save(struct script *s)
{
    if (s->watcher == NULL) {
        s->watcher = watcher_create(s->child.loop, on_saved, s);
    }
    watcher_set(s->watcher, &s->path, 1, s->child.ended_ms);
}

static void on_ended(struct child *c);

static int open_socket(struct child *c)
{
    return folder_web_open_socket(((struct script *)c->context)->listed);
}

static char **make_arguments(char *const *first, char *script)
{
    size_t count = 0;
    while (first[count] != NULL) {
        count++;
    }
    char **all = memory_zero(count + 2, sizeof *all);
    memcpy(all, first, count * sizeof *all);
    all[count] = script;
    return all;
}

static struct script *script_create(struct folder_runner *f, const char *name)
{
    struct script *s = memory_zero(1, sizeof *s);
    *s = (struct script){.owner = f, .name = memory_text(name), .path = text_path(f->path, name)};
    s->arguments = make_arguments(f->arguments, s->path);
    s->child = (struct child){.loop = &f->loop.uv,
                              .name = s->name,
                              .arguments = s->arguments,
                              .ended = on_ended,
                              .context = s};
    child_init(&s->child);
    if (f->web != NULL) {
        s->listed = folder_web_add(f->web, &s->child);
        s->child.open_extra = open_socket;
    }
    return s;
}

static void script_free(struct script *s)
{
    folder_web_remove(s->listed);
    watcher_close(s->watcher);
    child_deinit(&s->child);
    memory_free(s->arguments);
    memory_free(s->path);
    memory_free(s->name);
    memory_free(s);
}

/* --- the folder against what runs --- */

static struct script *find(const struct folder_runner *f, const char *name)
{
    for (uint32_t i = 0; i < f->count; i++) {
        if (strcmp(f->scripts[i]->name, name) == 0) {
            return f->scripts[i];
        }
    }
    return NULL;
}

/* A file that was renamed is the same job: the new process can start when the process with the old
 * name has given the data directory back. */
static bool is_renamed_while_it_runs(const struct folder_runner *f, const struct disk_entry *file)
{
    for (uint32_t i = 0; i < f->count; i++) {
        const struct script *s = f->scripts[i];
        if (!s->is_there && s->child.state == CHILD_RUNS && s->file.inode == file->inode &&
            s->file.device == file->device) {
            return true;
        }
    }
    return false;
}

static void take_name(struct folder_runner *f, const char *name)
{
    struct disk_entry file;
    struct script *s = find(f, name);
    OWNED char *path = text_path(f->path, name);
    bool is_file = disk_stat(&f->disk, path, &file, NULL) == 0 && file.exists && !file.is_folder;
    if (!is_file || (s == NULL && is_renamed_while_it_runs(f, &file))) {
        return;
    }
    if (s == NULL) {
        s = script_create(f, name);
        f->scripts = memory_grow(f->scripts, (f->count + 1) * sizeof(struct script *));
        f->scripts[f->count++] = s;
    }
    s->file = file;
    s->is_there = true;
}

/* Start or stop a script whose file has come or gone. @return whether `s` is still needed */
static bool follow(struct script *s, bool was_there)
{
    if (s->is_there && !was_there) {
        child_start(&s->child);
    } else if (!s->is_there && was_there) {
        if (s->child.state != CHILD_IDLE) {
            log_info("%s is gone: its job is stopped", s->name);
        }
        child_stop(&s->child);
    }
    return s->is_there || s->child.state == CHILD_RUNS;
}

static void follow_all(struct folder_runner *f, const struct texts *names)
{
    uint32_t before = f->count;
    uint32_t kept = 0;
    OWNED bool *was_there = memory_zero(before + names->count + 1, sizeof *was_there);
    for (uint32_t i = 0; i < before; i++) {
        was_there[i] = f->scripts[i]->is_there;
        f->scripts[i]->is_there = false;
    }
    for (uint32_t i = 0; i < names->count; i++) {
        take_name(f, names->items[i]);
    }
    for (uint32_t i = 0; i < f->count; i++) {
        struct script *s = f->scripts[i];
        if (follow(s, was_there[i])) {
            f->scripts[kept++] = s;
        } else {
            script_free(s);
        }
    }
    f->count = kept;
}

/* @return 0, or why the folder cannot be read: then the jobs go on unchanged */
static int scan_folder(struct folder_runner *f, struct error *e)
{
    OWNED_TEXTS names = {NULL, 0};
    int rc = 0;
    FOR_EACH_FILE (file, &f->disk, f->path, &rc, e) {
        if (text_ends_with(file.name, ".lua") && file.name[0] != '.' && file.name[0] != '#') {
            texts_add(&names, memory_text(file.name));
        }
    }
    if (rc == 0) {
        texts_sort(&names);
        follow_all(f, &names);
    }
    if (rc == 0 && f->count == 0 && !f->said_empty) {
        log_info("there are no scripts (*.lua) in %s yet: waiting for the first one", f->path);
    }
    f->said_empty = f->count == 0;
    return rc;
}

static void on_changed(void *context)
{
    struct folder_runner *f = context;
    struct error e;
    if (!f->is_ending && scan_folder(f, &e) != 0) {
        log_warn("%s; its jobs keep running", e.message);
    }
}

/* --- the end --- */

static void stop_if_all_idle(struct folder_runner *f)
{
    bool any_runs = false;
    for (uint32_t i = 0; i < f->count; i++) {
        any_runs = any_runs || f->scripts[i]->child.state == CHILD_RUNS;
    }
    if (!any_runs) {
        uv_stop(&f->loop.uv);
    }
}

static void on_ended(struct child *c)
{
    struct script *s = c->context;
    struct folder_runner *f = s->owner;
    int failed = error_exit_code(MILL_EFAILED); /* other codes come from a start */
    (void)FAILPOINT(folder_after_end);
    if (f->is_ending) {
        f->has_failed = f->has_failed || c->code == failed || c->code > 128;
        stop_if_all_idle(f);
    } else if (s->is_there && c->is_stopped) { /* the file was gone for a while */
        child_start(c);
    } else if (s->is_there) {
        wait_for_save(s);
    } else {
        on_changed(f); /* a new name of the same file may have waited for this */
    }
}

static void on_signal(void *context)
{
    struct folder_runner *f = context;
    for (uint32_t i = 0; i < f->count; i++) {
        (f->is_ending ? child_kill : child_stop)(&f->scripts[i]->child);
    }
    if (f->is_ending) {
        service_end_at_once();
    }
    service_stopping(loop_describe_signal(&f->loop));
    f->is_ending = true;
    log_queue_hurry();
    stop_if_all_idle(f);
}

/* --- the service --- */

static char *describe(const struct folder_runner *f)
{
    uint32_t counts[CHILD_WAITS + 1] = {0};
    for (uint32_t i = 0; i < f->count; i++) {
        counts[f->scripts[i]->child.state]++;
    }
    return text_format("%sjobs: %" PRIu32 " running, %" PRIu32 " failed, %" PRIu32 " ended",
                       f->is_ending ? "stopping, " : "", counts[CHILD_RUNS], counts[CHILD_WAITS],
                       counts[CHILD_IDLE]);
}

/* Each job has its own watchdog, so that a job that hangs does not end the others. That watchdog
 * also ends a last batch that hangs, so we may report progress during the whole stop. */
static void on_period(uv_timer_t *timer)
{
    struct folder_runner *f = timer->data;
    OWNED char *status = describe(f);
    f->stop_steps += f->is_ending && service_has_watchdog();
    service_report(&(struct service_report){.steps = f->stop_steps});
    service_status(status);
}

static void wake(void *loop)
{
    loop_notify(loop);
}

static void on_hangup(void *context)
{
    struct folder_runner *f = context;
    if (f->is_ending) {
        return;
    }
    service_reloading(0);
    for (uint32_t i = 0; i < f->count; i++) {
        child_reload(&f->scripts[i]->child);
    }
    service_reloaded();
}

static void serve(struct folder_runner *f)
{
    OWNED char *status = describe(f);
    uv_timer_init(&f->loop.uv, &f->period);
    f->period.data = f;
    uv_timer_start(&f->period, on_period, service_period_ms(), service_period_ms());
    service_ready(status);
    service_hear_hangups(wake, &f->loop);
    uv_run(&f->loop.uv, UV_RUN_DEFAULT);
    service_hear_hangups(NULL, NULL);
}

/* --- the run --- */

static void close_all(struct folder_runner *f)
{
    folder_web_stop(f->web);
    for (uint32_t i = 0; i < f->count; i++) {
        script_free(f->scripts[i]);
    }
    memory_free(f->scripts);
    watcher_close(f->watcher);
    loop_close(&f->loop);
    folder_web_destroy(f->web);
}

int folder_run(const char *path, char *const *arguments, const struct web_options *http,
               struct error *e)
{
    struct folder_runner f = {.path = path, .arguments = arguments, .disk = disk_real};
    struct loop_calls calls = {.context = &f, .notified = on_hangup, .signalled = on_signal};
    char *paths[] = {memory_text(path)};
    log_write_without_waiting();
    loop_open(&f.loop, &calls);
    loop_hear_signals(&f.loop);
    f.watcher = watcher_create(&f.loop.uv, on_changed, &f);
    watcher_set(f.watcher, paths, 1, clock_now_ms(&clock_machine));
    int rc = http == NULL ? 0 : folder_web_start(&f.web, &f.loop.uv, http, e);
    rc = rc == 0 ? scan_folder(&f, e) : rc;
    if (rc == 0) {
        serve(&f);
    }
    close_all(&f);
    memory_free(paths[0]);
    return rc == 0 && f.has_failed
               ? error_set(e, MILL_EFAILED, "a job in %s failed while stopping", path)
               : rc;
}
