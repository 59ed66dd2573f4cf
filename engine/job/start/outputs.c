#include "job/start/outputs.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/data/doubts.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/output.h"
#include "pipeline/output/remote.h"
#include "pipeline/state/meta.h"

/* --- the sinks --- */

static int write_stdout(void *context, const void *bytes, size_t size, struct error *e)
{
    struct job *job = context;
    return job->options.write_stdout(job->options.context, bytes, size, e);
}

static int call_function(void *context, const struct output *o, const struct manifest *m,
                         const char *path, struct error *e)
{
    struct job *job = context;
    uint32_t index = (uint32_t)(o->graph - job->graph->outputs);
    return batch_call(&job->functions, index, m, path, e);
}

static int show_rows(void *context, const struct publication *p, struct error *e)
{
    struct job *job = context;
    return job->options.show_rows(job->options.context, p, e);
}

static void shown_commit_into(void *context, struct store_batch *batch)
{
    struct job *job = context;
    if (job->options.shown_commit_into != NULL) {
        job->options.shown_commit_into(job->options.context, batch);
    }
}

static void shown_committed(void *context)
{
    struct job *job = context;
    if (job->options.shown_committed != NULL) {
        job->options.shown_committed(job->options.context);
    }
}

void outputs_note_shown(uint64_t epoch, struct store_batch *batch)
{
    char value[sizeof epoch];
    bytes_put_u64(value, epoch);
    meta_put(batch, meta_key(META_SHOWN_EPOCH), (struct slice){value, sizeof value});
}

/* Releases up to 0.3.0 began the charts and the series themselves with their epoch. */
int outputs_carry_shown(const struct data_folder *d, uint64_t epoch, struct store_batch *batch,
                        struct error *e)
{
    static const enum meta_kind kinds[] = {META_SHOWN_EPOCH, META_CHARTS, META_SERIES};
    int rc = 0;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && rc >= 0; i++) {
        OWNED_BUFFER saved = {.max = SIZE_MAX / 2};
        rc = meta_find(d->store, meta_key(kinds[i]), &saved, e);
        if (rc == 1 && saved.size >= sizeof epoch && bytes_get_u64(saved.data) == d->last.number) {
            bytes_put_u64(saved.data, epoch);
            meta_put(batch, meta_key(kinds[i]), buffer_slice(&saved));
        }
    }
    return rc < 0 ? rc : 0;
}

static int open_ids(struct job *job, struct error *e)
{
    uint64_t key = 0;
    if (getrandom(&key, sizeof key, 0) != (ssize_t)sizeof key) {
        return error_set_system(e, errno, "cannot make ids for the batches");
    }
    int rc = batch_ids_open(&job->ids, job->data->store, job->data->last.number, key, e);
    job->env.ids = rc == 0 ? &job->ids : NULL;
    return rc;
}

int outputs_find_env(struct job *job, struct error *e)
{
    struct data_folder *d = job->data;
    job->env = (struct output_env){
        .disk = &d->disk,
        .job_name = job->graph->name,
        .data_folder = d->path,
        .outbox = d->outbox,
        .store_id = d->store_id,
        .store = d->store,
        .epoch = d->last.number,
        .overrides = job->options.overrides,
        .share = job->options.share,
        .script = job_script_of(job),
        .is_once = job_is_bounded(job),
        .sinks = {job, write_stdout, call_function,
                  job->options.show_rows == NULL ? NULL : show_rows, shown_commit_into,
                  shown_committed},
    };
    int rc = publisher_check(&d->disk, d->path, d->store_id, d->last.number, e);
    return rc == 0 ? open_ids(job, e) : rc;
}

/* --- folders: an output shares its folder neither with another nor with the engine --- */

/* A folder that part files are written into, or files removed from. */
struct owned {
    const char *label;
    const char *path;
    const char *names; /* of what is written there; NULL: all that is in it */
    struct disk_entry entry;
};

static bool is_shared(const struct owned *a, const struct owned *b)
{
    if (!a->entry.exists || !b->entry.exists || a->entry.device != b->entry.device ||
        a->entry.inode != b->entry.inode) {
        return false;
    }
    return a->names == NULL || b->names == NULL ? a->names == b->names
                                                : strcmp(a->names, b->names) == 0;
}

static int refuse_shared(const struct owned *a, const struct owned *b, struct error *e)
{
    if (strcmp(a->path, b->path) == 0) {
        return error_set(e, MILL_EREFUSED, "%s and %s write into one folder, %s; give each its own",
                         a->label, b->label, a->path);
    }
    return error_set(e, MILL_EREFUSED,
                     "%s and %s write into one folder: %s and %s are the same; give each its own",
                     a->label, b->label, a->path, b->path);
}

static int check_shared(const struct job *job, struct error *e)
{
    struct owned folders[LIMIT_OUTPUTS_MAX + 5] = {
        {.label = "dead letters", .path = job->data->dead_letters},
        {.label = "the data directory", .path = job->data->path},
        {.label = "rows that wait", .path = job->data->outbox},
        {.label = "rows that do not fit into memory", .path = job->data->spill},
        {.label = "late records", .path = job->data->late},
    };
    uint32_t count = 5;
    for (uint32_t i = 0; i < job->output_count; i++) {
        const struct output *o = job->outputs[i];
        if (o->folder != NULL && o->graph->operator_id != 0) {
            folders[count++] = (struct owned){o->graph->label, o->folder, o->names, {0}};
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        struct owned *a = &folders[i];
        int rc = disk_stat(&job->data->disk, a->path, &a->entry, e);
        for (uint32_t k = 0; k < i && rc == 0; k++) {
            rc = is_shared(&folders[k], a) ? refuse_shared(&folders[k], a, e) : 0;
        }
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* --- opening --- */

static int open_all(struct job *job, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->output_count && rc == 0; i++) {
        const struct graph_output *g = &job->graph->outputs[i];
        uint16_t number = g->number != 0
                              ? g->number
                              : identity_find(&job->identities, IDENTITY_OUTPUT, i)->number;
        rc = output_open(&job->env, g, number, &job->outputs[i], e);
        job->output_count += rc == 0 ? 1 : 0;
    }
    return rc == 0 ? check_shared(job, e) : rc;
}

static int open_publisher(struct job *job, struct error *e)
{
    struct lua_options options = {
        .modules = job->options.modules,
        .memory_max = job->graph->options.memory_max,
        .jit_off = job->options.jit_off,
    };
    batch_caller_init(&job->functions, job->graph, job->options.source, &options, job->sides);
    job->functions.spill_folder = job->data->spill;
    job->publisher_open = true;
    return publisher_open(&job->publisher, &job->env, job->outputs, job->output_count, e);
}

static bool is_present(const struct job *job, uint16_t number)
{
    bool found = false;
    for (uint32_t i = 0; i < job->output_count; i++) {
        found = found || job->outputs[i]->number == number;
    }
    return found;
}

struct orphan {
    struct job *job;
    struct error *e;
};

/* Refuse to start if rows wait that only their output can publish, and the script has lost that
 * output. */
static int refuse_orphan(void *context, const struct manifest *m)
{
    struct orphan *o = context;
    if (!manifest_ops_of(m)->needs_output || is_present(o->job, m->output)) {
        return 0;
    }
    OWNED char *name = job_output_name(o->job, m->output);
    return error_set(o->e, MILL_EREFUSED,
                     "%.*s is gone from the script, but %" PRIu64 " of its rows of batch %" PRIu64
                     " were not handed to it yet: restore it for one more start, or drop them with "
                     "--drop-output %s",
                     (int)m->label.size, m->label.data, manifest_waiting_rows(m), m->epoch,
                     name == NULL ? "NAME" : name);
}

/* Functions and standard output cannot take back what they got after the backup. */
static void warn_of_repeats(struct job *job)
{
    uint64_t oldest = publisher_oldest(&job->publisher);
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    for (uint32_t i = 0; i < job->output_count; i++) {
        const struct output *o = job->outputs[i];
        const struct remote *r = remote_of(job->outputs[i]);
        bool has_marks = r != NULL && r->has_marks;
        if (o->folder == NULL && !has_marks && o->ops->send == NULL &&
            o->ops != &output_forwarded) {
            override_add_name(&names, o->graph->label);
        }
    }
    if (names.size > 0) {
        log_warn("%s is a backup: what was written after it, from batch %" PRIu64
                 " on, is sent again to %.*s",
                 job->data->path, oldest > 0 ? oldest : job->data->last.number + 1, (int)names.size,
                 names.data);
    }
}

/* A target without a mark may have got rows since the backup. So may one whose mark fits, if an
 * earlier restore has replaced that mark. */
static int note_restored(struct job *job, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < job->output_count && rc == 0; i++) {
        struct remote *r = remote_of(job->outputs[i]);
        const struct graph_output *g = job->outputs[i]->graph;
        if (r == NULL) {
            continue;
        }
        rc = sync_notes_add_restored(&r->sync, e);
        if (!r->has_marks && r->sync.output == NULL && settings_flag(&g->current, "keeps_last")) {
            doubts_note(g->label,
                        "%s: the target keeps the messages that it got after the backup, until "
                        "their rows change again, and no sync can correct them. To get the right "
                        "rows, give the output a new, empty target",
                        g->label);
        }
    }
    return rc;
}

/* At the first start on a backup that is not refused: warn of repeated rows, and remove
 * waiting/. */
static int take_up_backup(struct job *job, struct error *e)
{
    struct disk_entry entry;
    OWNED char *waiting = text_path(job->data->path, WAITING_FOLDER);
    int rc = disk_stat(&job->data->disk, waiting, &entry, e);
    if (rc == 0 && entry.exists) {
        warn_of_repeats(job);
        rc = note_restored(job, e);
        rc = rc == 0 ? tree_remove(waiting, e) : rc;
    }
    return rc;
}

int outputs_open(struct job *job, struct error *e)
{
    struct orphan orphan = {job, e};
    int rc = open_all(job, e);
    rc = rc == 0 ? open_publisher(job, e) : rc;
    rc = rc == 0 ? publisher_each(&job->publisher, refuse_orphan, &orphan) : rc;
    rc = rc == 0 ? publisher_clean_up(&job->publisher, e) : rc;
    return rc == 0 ? take_up_backup(job, e) : rc;
}

void outputs_close(struct job *job)
{
    for (uint32_t i = 0; i < job->output_count; i++) {
        output_close(job->outputs[i]);
    }
    if (job->publisher_open) {
        batch_caller_deinit(&job->functions);
        publisher_close(&job->publisher);
    }
    job->output_count = 0;
    job->publisher_open = false;
}
