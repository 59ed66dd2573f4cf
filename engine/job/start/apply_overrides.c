#include "job/start/apply_overrides.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "job/start/backups/restored.h"
#include "job/start/positions.h"
#include "job/start/source_orders.h"
#include "pipeline/client/s3/s3.h"
#include "pipeline/flow/received_input.h"
#include "pipeline/output/files/resync.h"
#include "pipeline/output/give_up.h"
#include "pipeline/output/output.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/sync/sync_notes.h"
#include "pipeline/source/received/receiver_source.h"
#include "pipeline/source/source_overrides.h"

/* --- files and topics of sources --- */

/* Whether a source's receiver can fetch this again. @param names  gets all that it can */
static bool can_reread(const struct graph_source *g, const char *name, struct buffer *names)
{
    const char *lines = settings_text(&g->settings, "rereads");
    OWNED char *copy = lines == NULL ? NULL : memory_text(lines);
    bool can = false;
    for (char *rest = copy, *line = NULL; (line = strsep(&rest, "\n")) != NULL;) {
        override_add_name(names, line);
        can = can || strcmp(line, name) == 0;
    }
    return can;
}

static int refuse_file(struct job *job, const struct override *c, struct error *e)
{
    if (s3_is_url(c->name)) {
        const char *why = c->kind == OVERRIDE_REREAD
                              ? "it is only for local files, which can shrink or be mistaken for "
                                "others; to read an object again, copy it to a new key"
                          : job_reads_given(job)
                              ? "a reload cannot leave out an object; stop the job, and give the "
                                "option to `tidemill run`"
                              : "no source of this job reads a prefix of that URL";
        return error_set(e, MILL_EINVAL, "%s %s: %s", override_option(c->kind), c->name, why);
    }
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        source_add_override_names(job->sources[i], &names);
    }
    return override_refuse(c, "file that became smaller", &names, e);
}

static int override_input(struct job *job, struct override *c, struct error *e)
{
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    bool is_known = false;
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        struct source *s = job->sources[i];
        const struct graph_source *g = &job->graph->sources[i];
        bool is_whole =
            c->kind == OVERRIDE_REREAD && source_orders_is_name_of(job->graph, i, c->name);
        if (is_whole && positions_ignore_reread(job, i)) {
            is_known = true;
            continue;
        }
        bool is_received =
            c->kind == OVERRIDE_REREAD && (can_reread(g, c->name, &names) ||
                                           (is_whole && settings_text(&g->settings, "rereads")));
        if (is_received && s->ops == &source_received) { /* a trial has a queue in its place */
            rereads_ask(receiver_source_rereads(s), c->name);
        }
        int rc = is_received ? 1 : source_apply_override(s, c);
        is_known = is_known || (is_whole && c->is_taken) || rc >= 0;
        c->is_taken = c->is_taken || rc == 1;
        job->changes.is_decided = job->changes.is_decided || rc == 1;
    }
    if (!is_known && names.size > 0) {
        return override_refuse(c, "input that can be read again", &names, e);
    }
    return is_known || c->kind == OVERRIDE_ACCEPT_LOSS ? 0 : refuse_file(job, c, e);
}

static int override_inputs(struct job *job, struct error *e)
{
    const struct overrides *list = job->options.overrides;
    int rc = 0;
    for (uint32_t i = 0; i < list->count && rc == 0; i++) {
        struct override *c = &list->items[i];
        bool is_file = c->kind == OVERRIDE_REREAD || c->kind == OVERRIDE_SKIP_FILE;
        rc = is_file || c->kind == OVERRIDE_ACCEPT_LOSS ? override_input(job, c, e) : 0;
    }
    return rc;
}

/* --- folders that have changed --- */

static bool is_about_folder(const struct override *c)
{
    return c->kind == OVERRIDE_ASSUME_PUBLISHED || c->kind == OVERRIDE_PUBLISH_AGAIN;
}

static bool is_forwarded(const struct job *job, const char *name, struct buffer *names)
{
    bool is_found = false;
    for (uint32_t i = 0; job->options.share != NULL && i < job->graph->output_count; i++) {
        const struct graph_output *o = &job->graph->outputs[i];
        if (output_forwarded_ops(o) != NULL) {
            override_add_name(names, o->target);
            is_found = is_found || text_same_path(o->target, name);
        }
    }
    return is_found;
}

/* A backup from before the output was added does not know its target, which has a mark. */
static bool is_on_server(const struct graph *g, const char *name)
{
    bool is = false;
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        is = is || (output_ops_of(o)->remote != NULL && text_same_path(o->target, name));
    }
    return is;
}

/* @param folder  out: as META has it, owned by the caller; NULL: the override names a remote
 * target, whose output applies the override (pipeline/output/remote.h) */
static int find_folder(struct job *job, const struct override *c, char **folder, struct error *e)
{
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    if (is_forwarded(job, c->name, &names) || is_on_server(job->graph, c->name)) {
        return 0;
    }
    OWNED_TEXTS folders = {NULL, 0};
    int rc = restored_list_folders(job, &folders, e);
    for (uint32_t i = 0; i < folders.count; i++) {
        override_add_name(&names, folders.items[i]);
        if (*folder == NULL && text_same_path(folders.items[i], c->name)) {
            *folder = memory_text(folders.items[i]);
        }
    }
    return rc == 0 && *folder == NULL && !remote_notes_have(job->data->store, c->name, &names)
               ? override_refuse(c, "folder that this job has written to", &names, e)
               : rc;
}

static int check_folder(struct job *job, const struct override *c, struct error *e)
{
    OWNED char *folder = NULL;
    return find_folder(job, c, &folder, e);
}

static int override_folder(struct job *job, struct override *c, struct error *e)
{
    OWNED char *folder = NULL;
    bool again = c->kind == OVERRIDE_PUBLISH_AGAIN;
    int rc = find_folder(job, c, &folder, e);
    rc = rc == 0 && folder != NULL
             ? resync_folder(&job->env, folder, again, why_results_differ(job->graph), e)
             : rc;
    c->is_taken = c->is_taken || rc == 1;
    return rc == 1 ? 0 : rc;
}

static int override_folders(struct job *job, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < job->options.overrides->count && rc == 0; i++) {
        struct override *c = &job->options.overrides->items[i];
        rc = is_about_folder(c) ? override_folder(job, c, e) : 0;
    }
    return rc;
}

/* --- rows that wait to be published --- */

/* Parse "N" or "NAME=N". @param name_size  out: bytes of NAME; 0: no name. @return N, or 0 */
static uint64_t parse_epoch(const char *text, size_t *name_size)
{
    const char *equals = strrchr(text, '=');
    const char *number = equals == NULL ? text : equals + 1;
    *name_size = equals == NULL ? 0 : (size_t)(equals - text);
    bool is_number = *number != '\0' && number[strspn(number, "0123456789")] == '\0';
    return is_number ? strtoull(number, NULL, 10) : 0;
}

static bool is_named(const struct identity *i, const char *name, size_t size)
{
    return i->category == IDENTITY_OUTPUT && strlen(i->identity) == size &&
           memcmp(i->identity, name, size) == 0;
}

/* Return the output of that name, whether the script still has it or not. */
static const struct identity *find_output(const struct job *job, const char *name, size_t size)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        if (is_named(&job->identities.items[k], name, size)) {
            return &job->identities.items[k];
        }
    }
    return NULL;
}

static int refuse_output(const struct job *job, const struct override *c, struct error *e)
{
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    for (uint32_t k = 0; k < job->identities.count; k++) {
        if (job->identities.items[k].category == IDENTITY_OUTPUT) {
            override_add_name(&names, job->identities.items[k].identity);
        }
    }
    return override_refuse(c, "output", &names, e);
}

static bool add_epoch(void *context, const struct manifest *m)
{
    char number[24];
    snprintf(number, sizeof number, "%" PRIu64, m->epoch);
    override_add_name(context, number);
    return false;
}

/* Call a function for each manifest that waits. */
static int scan_outbox(struct job *job, give_up_wants_fn fn, void *context, struct error *e)
{
    struct give_up g;
    give_up_begin(&g, &job->env);
    int rc = give_up_manifests(&g, fn, context, e);
    give_up_end(&g);
    return rc;
}

static int refuse_epoch(struct job *job, const struct override *c, struct error *e)
{
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    int rc = scan_outbox(job, add_epoch, &names, e);
    return rc == 0 ? override_refuse(c, "batch with unpublished rows", &names, e) : rc;
}

static int check_outbox_override(struct job *job, const struct override *c, struct error *e)
{
    if (c->kind == OVERRIDE_DROP_OUTPUT) {
        return find_output(job, c->name, strlen(c->name)) == NULL ? refuse_output(job, c, e) : 0;
    }
    if (c->kind != OVERRIDE_SKIP_EPOCH) {
        return is_about_folder(c) ? check_folder(job, c, e) : 0;
    }
    size_t size = 0;
    uint64_t epoch = parse_epoch(c->name, &size);
    if (size > 0 && find_output(job, c->name, size) == NULL) {
        return refuse_output(job, c, e);
    }
    return epoch == 0 || epoch > job->data->last.number ? refuse_epoch(job, c, e) : 0;
}

/* --- rows that are given up --- */

static bool gives_up(const struct job *job, const struct override *c, const struct manifest *m)
{
    if (c->kind == OVERRIDE_DROP_OUTPUT) {
        const struct identity *i = find_output(job, c->name, strlen(c->name));
        return !i->is_present && i->number == m->output;
    }
    size_t size = 0;
    if (c->kind != OVERRIDE_SKIP_EPOCH || manifest_ops_of(m)->publish == NULL ||
        parse_epoch(c->name, &size) != m->epoch) {
        return false;
    }
    return size == 0 || find_output(job, c->name, size)->number == m->output;
}

static bool is_given_up(void *context, const struct manifest *m)
{
    const struct job *job = context;
    bool wanted = false;
    for (uint32_t i = 0; i < job->options.overrides->count; i++) {
        struct override *c = &job->options.overrides->items[i];
        if (gives_up(job, c, m)) {
            c->is_taken = true;
            wanted = true;
        }
    }
    return wanted;
}

static int give_up_open_files(struct job *job, struct give_up *g, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < job->options.overrides->count && rc == 0; i++) {
        struct override *c = &job->options.overrides->items[i];
        if (c->kind == OVERRIDE_DROP_OUTPUT) {
            const struct identity *o = find_output(job, c->name, strlen(c->name));
            uint64_t before = g->manifests;
            rc = o->is_present ? 0 : give_up_removed(g, o->number, e);
            c->is_taken = c->is_taken || g->manifests > before;
        }
    }
    return rc;
}

static int note_skipped(void *context, const struct manifest *m, struct error *e)
{
    struct job *job = context;
    OWNED char *target = memory_copy(m->folder.data, m->folder.size);
    bool is_skipped = remotes_find_kind(m) != NULL && is_given_up(job, m);
    return is_skipped ? sync_notes_add_skipped(&job->env, target, e) : 0;
}

static int override_rows(struct job *job, struct error *e)
{
    const struct overrides *list = job->options.overrides;
    struct give_up g;
    int rc = 0;
    for (uint32_t i = 0; i < list->count && rc == 0; i++) {
        rc = check_outbox_override(job, &list->items[i], e);
    }
    if (rc != 0) {
        return rc;
    }
    give_up_begin(&g, &job->env);
    rc = manifest_each(job->data->store, 0, note_skipped, job, e);
    rc = rc == 0 ? give_up_manifests(&g, is_given_up, job, e) : rc;
    rc = rc == 0 ? give_up_open_files(job, &g, e) : rc;
    rc = rc == 0 ? give_up_commit(&g, e) : rc;
    give_up_end(&g);
    return rc == 0 ? override_folders(job, e) : rc;
}

/* --- all overrides --- */

int apply_overrides(struct job *job, struct error *e)
{
    const struct overrides *list = job->options.overrides;
    if (list == NULL || list->count == 0) {
        return 0;
    }
    int rc = override_inputs(job, e);
    return rc == 0 && !job_captures(job) ? override_rows(job, e) : rc;
}

void report_unused_overrides(const struct job *job)
{
    const struct overrides *list = job->options.overrides;
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        const struct override *c = &list->items[i];
        if (!c->is_taken) {
            override_report_idle(c->kind, c->name);
        }
    }
}
