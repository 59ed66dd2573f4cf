#include "change/reload/auto_reload.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/reload.h"
#include "change/reload/watch.h"
#include "job/start/working_folder.h"
#include "pipeline/data/pack.h"
#include "pipeline/script/release/release.h"

struct auto_reload {
    struct runner *runner;
    struct watcher *watcher;
    const struct source_text *source; /* of the script that was running at the last check */
    struct texts paths;               /* of the script that was read last, and of its modules */
    int64_t read_ms;                  /* when that script was read */
    bool is_running;                  /* a reload is under way */
    bool is_outdated;                 /* a file was saved since the reload began */
    bool is_tested;                   /* the script's own tests run first */
};

/*
 * Add a path to watch. If the working folder was entered by a link, add the path through that link
 * too.
 */
static void add_path(void *context, const char *path)
{
    char real[PATH_MAX];
    struct texts *paths = &((struct auto_reload *)context)->paths;
    OWNED char *folder = path[0] == '/' ? NULL : working_folder_named();
    texts_add(paths, memory_text(path));
    if (folder != NULL && realpath(folder, real) != NULL && strcmp(folder, real) != 0) {
        texts_add(paths, text_path(folder, path));
    }
}

static const char *name_of(const struct auto_reload *a)
{
    return a->runner->now->job.options.source->path;
}

/* --- a reload --- */

static void begin(struct auto_reload *a);

static void on_ended(void *context, uint64_t epoch, const struct error *e)
{
    struct auto_reload *a = context;
    a->is_running = false;
    if (a->watcher == NULL) { /* the job has ended */
        return;
    }
    if (e == NULL) {
        log_info("reloaded %s, from batch %" PRIu64 " on", name_of(a), epoch);
    } else if (!a->is_outdated) {
        log_text(LOG_ERROR, e->message);
    }
    watcher_set(a->watcher, a->paths.items, a->paths.count, a->read_ms);
    a->source = a->runner->now->job.options.source;
    if (a->is_outdated) {
        begin(a);
    }
}

static void begin(struct auto_reload *a)
{
    OWNED_BUFFER request = {.max = KIB};
    pack_map(&request, 1u + a->is_tested); /* all other settings stay as they are */
    pack_flag(&request, "saved", true);
    if (a->is_tested) {
        pack_flag(&request, "test", true);
    }
    struct reload_watcher watcher = {a, reload_log_line, add_path, on_ended, NULL};
    a->is_running = true;
    a->is_outdated = false;
    a->read_ms = clock_now_ms(&clock_machine);
    texts_clear(&a->paths);
    reload_begin(a->runner, buffer_slice(&request), &watcher);
}

static bool runs_as_saved(const struct source_text *s)
{
    char real[PATH_MAX];
    return release_has_same_texts(s) && realpath(s->path, real) != NULL &&
           strcmp(real, s->canonical) == 0 && (s->path[0] == '/' || !working_folder_has_moved());
}

/* Watch the files of the running script. @param read_ms  when the files were read */
static void watch_running(struct auto_reload *a, int64_t read_ms)
{
    const struct source_text *source = a->runner->now->job.options.source;
    a->source = source;
    texts_clear(&a->paths);
    add_path(a, source->path);
    for (uint32_t i = 0; i < source->modules.count; i++) {
        add_path(a, source->modules.items[i].path);
    }
    watcher_set(a->watcher, a->paths.items, a->paths.count, read_ms);
}

/*
 * Reload, unless the files still have the running text. Many programs write a file again unchanged,
 * and the watcher also reports a file that was saved in the second of the start.
 */
static void on_saved(void *context)
{
    struct auto_reload *a = context;
    int64_t now_ms = clock_now_ms(&clock_machine);
    if (a->is_running) {
        a->is_outdated = true;
    } else if (runs_as_saved(a->runner->now->job.options.source)) {
        a->runner->notes.reload_refused_us = 0; /* the refused edit was undone */
        watch_running(a, now_ms);
    } else {
        begin(a);
    }
}

/* --- watching --- */

void auto_reload_follow(struct auto_reload *a)
{
    if (a != NULL && !a->is_running && a->source != a->runner->now->job.options.source) {
        watch_running(a, a->runner->committed_ms); /* a restored script is older than its file */
    }
}

struct auto_reload *auto_reload_start(struct runner *r, bool is_tested)
{
    struct auto_reload *a = memory_zero(1, sizeof *a);
    a->runner = r;
    a->is_tested = is_tested;
    a->watcher = watcher_create(&r->loop.uv, on_saved, a);
    watch_running(a, (int64_t)r->now->job.options.source->time_ms);
    return a;
}

void auto_reload_stop(struct auto_reload *a)
{
    if (a != NULL) {
        watcher_close(a->watcher);
        a->watcher = NULL;
    }
}

void auto_reload_destroy(struct auto_reload *a)
{
    if (a != NULL) {
        texts_clear(&a->paths);
        memory_free(a);
    }
}
