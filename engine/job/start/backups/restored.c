#include "job/start/backups/restored.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/kinds.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/flow/received_input.h"
#include "pipeline/output/files/resync.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/remote.h"
#include "pipeline/source/received/receiver_source.h"

#define FILE_BYTES 16

int restored_ask(const char *data_path, uint64_t store_id, uint64_t epoch, struct error *e)
{
    char bytes[FILE_BYTES];
    OWNED char *path = text_path(data_path, RESTORED_FILE);
    bytes_put_u64(bytes, store_id);
    bytes_put_u64(bytes + 8, epoch);
    return disk_replace(&disk_real, path, bytes, sizeof bytes, e);
}

bool restored_is_due(const struct data_folder *d)
{
    OWNED char *path = text_path(d->path, RESTORED_FILE);
    OWNED_BUFFER bytes = {.max = FILE_BYTES};
    if (disk_read(&d->disk, path, &bytes, NULL) != 0) {
        return false;
    }
    bool is_due = bytes.size == FILE_BYTES && bytes_get_u64(bytes.data) == d->store_id &&
                  bytes_get_u64(bytes.data + 8) == d->last.number;
    if (!is_due) {
        (void)disk_remove(&d->disk, path, NULL);
    }
    return is_due;
}

static int add_folder(void *context, const char *folder)
{
    texts_add(context, memory_text(folder));
    return 0;
}

/* The store also knows folders of outputs that are gone. Some outputs name a prefix in a folder. */
static bool is_used(const struct graph *g, const char *folder)
{
    bool is_found = false;
    for (uint32_t i = 0; i < g->output_count && !is_found; i++) {
        const char *target = g->outputs[i].target;
        OWNED char *above = target == NULL ? NULL : text_folder_of(target);
        is_found =
            target != NULL && (text_same_path(target, folder) || text_same_path(above, folder));
    }
    return is_found;
}

static void add_if_claimed(const struct job *job, const char *folder, struct texts *folders)
{
    OWNED_TARGET t = target_of(&job->data->disk, folder, job->data->store_id);
    struct error unused;
    bool is_known = false;
    for (uint32_t i = 0; i < folders->count; i++) {
        is_known = is_known || text_same_path(folders->items[i], folder);
    }
    if (!is_known && target_check(&t, &unused) == 0) {
        texts_add(folders, memory_text(folder));
    }
}

int restored_list_folders(const struct job *job, struct texts *folders, struct error *e)
{
    const struct graph *g = job->graph;
    int rc = target_each(job->data->store, add_folder, folders, e);
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        if (o->target != NULL && *o->target != '\0' && output_ops_of(o)->remote == NULL) {
            OWNED char *above = text_folder_of(o->target);
            add_if_claimed(job, o->target, folders);
            add_if_claimed(job, above, folders);
        }
    }
    return rc;
}

/* The first start that is not refused removes waiting/. The folders are the job's from then on. */
int restored_resync_folders(struct job *job, struct error *e)
{
    OWNED_TEXTS folders = {NULL, 0};
    int rc = disk_has(&job->data->disk, job->data->path, WAITING_FOLDER, e);
    rc = rc == 1 ? restored_list_folders(job, &folders, e) : rc;
    for (uint32_t i = 0; i < folders.count && rc >= 0; i++) {
        if (is_used(job->graph, folders.items[i])) {
            rc =
                resync_folder(&job->env, folders.items[i], true, why_results_differ(job->graph), e);
        }
    }
    return rc < 0 ? rc : 0;
}

void restored_release_targets(struct job *job)
{
    for (uint32_t i = 0; i < job->output_count; i++) {
        struct remote *r = remote_of(job->outputs[i]);
        if (r != NULL && r->has_marks) {
            r->overrides[OVERRIDE_PUBLISH_AGAIN] = true;
            r->was_known = false;
        }
    }
}

/* A batch commits the order, so it outlives the file. */
void restored_release_sources(struct job *job)
{
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        if (kind_can(job->graph->sources[i].kind, CAPABILITY_TAKES_SNAPSHOTS) &&
            job->sources[i]->ops == &source_received) {
            rereads_ask(receiver_source_rereads(job->sources[i]), REREADS_RESTORED);
            job->changes.is_decided = true;
        }
    }
}

/* Only a start takes the outputs back to a backup's epoch, and it then removes waiting/. */
void restored_warn_of_edit(const struct data_folder *d)
{
    OWNED char *waiting = text_path(d->path, WAITING_FOLDER);
    if (access(waiting, F_OK) == 0) {
        log_warn("%s comes from a backup, and this edit is its batch %" PRIu64
                 ". If the outputs have that batch already, its rows will be written twice. To "
                 "avoid that, restore again, and start the job before you edit",
                 d->path, d->last.number);
    }
}
