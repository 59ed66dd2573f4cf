#include "change/sync/sync_forms.h"

#include "base/min_max.h"
#include "job/start/state_changes.h"
#include "pipeline/flow/state_memory.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/row_view.h"

#define HEAD_BYTES 16
#define FORM_BYTES 64
#define FILE_BYTES (HEAD_BYTES + 2 * LIMIT_OUTPUTS_MAX * FORM_BYTES)

/* FINALS_ALL: the output gets events or final results, and has no current rows. */
enum finals { FINALS_NONE, FINALS_WINDOWS, FINALS_ANY, FINALS_ALL };

struct sync_form {
    uint64_t target;
    uint64_t steps; /* the setting `form` */
    uint64_t shape; /* of the output's options */
    uint64_t finals;
    uint64_t open_ms;
    uint64_t since;      /* the batch from which on its states have all their input */
    uint64_t keeps_rows; /* the setting */
    uint64_t is_gone;    /* the script has no such output */
};

static struct remote *synced_output(const struct job *job, uint32_t output)
{
    struct remote *r = remote_of(job->outputs[output]);
    return r != NULL && r->sync.output != NULL ? r : NULL;
}

/* Mark an operator, and all before it. */
static void mark_upstream(const struct graph *g, uint32_t id, bool *is_marked)
{
    const struct graph_operator *o = &g->operators[id];
    if (is_marked[id]) {
        return;
    }
    is_marked[id] = true;
    for (uint32_t i = 0; i < o->input_count; i++) {
        mark_upstream(g, o->inputs[i], is_marked);
    }
}

/* @return a flag for each operator. @owns the caller */
static bool *find_upstream(const struct graph *g, const struct graph_output *o)
{
    bool *is_upstream = memory_zero(g->operator_count + 1, sizeof *is_upstream);
    mark_upstream(g, o->operator_id, is_upstream);
    return is_upstream;
}

/* Returns the latest first batch among the output's states that never forget. */
static uint64_t find_since(const struct job *job, const struct graph_output *o)
{
    OWNED bool *is_upstream = find_upstream(job->graph, o);
    uint64_t since = 1;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        const struct graph_stage *s = &job->graph->stages[i];
        if (!is_upstream[s->operator_id] || !s->has_state) {
            continue;
        }
        const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
        if (state_changes_has_memory(state, s) && state_memory_of(s) == MEMORY_ALL) {
            since = max_u64(since, state->history.since);
        }
    }
    return since;
}

static enum finals finals_of(const struct remote *r)
{
    const char *finals = settings_text(&r->base.graph->current, "finals");
    if (r->sync.output == NULL) {
        return FINALS_ALL;
    }
    return finals == NULL                   ? FINALS_NONE
           : strcmp(finals, "windows") == 0 ? FINALS_WINDOWS
                                            : FINALS_ANY;
}

static struct sync_form form_of(const struct job *job, const struct remote *r)
{
    const struct graph_output *g = r->base.graph;
    struct row_view *v = row_view_create(g);
    struct sync_form form = {
        .target = hash_bytes(g->target, strlen(g->target)),
        .steps = settings_count_or_zero(&g->current, "form"),
        .shape = v->shape * 31 + v->meaning,
        .finals = finals_of(r),
        .open_ms = settings_count_or_zero(&g->current, "open_ms"),
        .since = find_since(job, g),
        .keeps_rows = settings_flag(&g->current, "keeps_rows"),
    };
    row_view_destroy(v);
    return form;
}

/* @owns the caller */
static char *path_of(const struct job *job)
{
    return text_format("%s/used/FORMS", job->data->path);
}

/* @param file  stays empty if this store has written none */
static void read_file(const struct job *job, struct buffer *file)
{
    OWNED char *path = path_of(job);
    if (disk_read(&job->data->disk, path, file, NULL) != 0 || file->size < HEAD_BYTES ||
        bytes_get_u64(file->data) != job->data->store_id) {
        buffer_clear(file);
    }
}

static struct sync_form form_at(const struct buffer *file, size_t at)
{
    struct reader in = reader_of((struct slice){file->data + at, FORM_BYTES});
    struct sync_form form;
    form.target = reader_u64(&in);
    form.steps = reader_u64(&in);
    form.shape = reader_u64(&in);
    form.finals = reader_u64(&in);
    form.open_ms = reader_u64(&in);
    form.since = reader_u64(&in);
    form.keeps_rows = reader_u64(&in);
    form.is_gone = reader_u64(&in);
    return form;
}

/* A full file forgets the outputs that have been gone for longest. */
static void add_form(struct buffer *file, const struct sync_form *f)
{
    const uint64_t fields[] = {f->target,  f->steps, f->shape,      f->finals,
                               f->open_ms, f->since, f->keeps_rows, f->is_gone};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        (void)!bytes_add_u64(file, fields[i]);
    }
}

static bool find_form(const struct buffer *file, uint64_t target, struct sync_form *form)
{
    for (size_t at = HEAD_BYTES; at + FORM_BYTES <= file->size; at += FORM_BYTES) {
        *form = form_at(file, at);
        if (form->target == target) {
            return true;
        }
    }
    return false;
}

/* A new ledger gives its target all rows. Only reading the target back could do more.
 * @param is_comparable  the hashes cover the program's own functions, so they need one version */
static unsigned find_reasons(const struct remote *r, const struct sync_form *now,
                             const struct sync_form *before, bool is_comparable)
{
    bool is_refreshed = r->base.graph->has_current_rows;
    if (before == NULL || before->finals == FINALS_ALL) {
        return (is_refreshed ? 0u : SYNC_NEW) | (before == NULL ? 0u : SYNC_FORGOT);
    }
    bool has_new_steps =
        now->steps != before->steps && (!is_refreshed || r->base.ops->remote->reader != NULL);
    bool is_edited = is_comparable && (has_new_steps || now->shape != before->shape);
    bool has_same_keys = now->keeps_rows && before->keeps_rows && now->shape == before->shape;
    unsigned edit = has_same_keys ? SYNC_NEW_VALUES : SYNC_EDITED;
    bool has_fewer_finals = now->finals < before->finals ||
                            (before->finals == FINALS_WINDOWS && now->open_ms > before->open_ms);
    return (before->is_gone ? SYNC_RETURNED : 0u) | (is_edited ? edit : 0u) |
           (has_fewer_finals || now->since > before->since ? SYNC_FORGOT : 0u);
}

static void add_gone(const struct buffer *old, struct buffer *new)
{
    for (size_t at = HEAD_BYTES; at + FORM_BYTES <= old->size; at += FORM_BYTES) {
        struct sync_form form = form_at(old, at);
        struct sync_form present;
        form.is_gone = true;
        if (!find_form(new, form.target, &present)) {
            add_form(new, &form);
        }
    }
}

int sync_forms_review(const struct job *job, struct error *e)
{
    OWNED_BUFFER old = {.max = FILE_BYTES};
    OWNED_BUFFER new = {.max = FILE_BYTES};
    uint64_t version = hash_bytes(TIDEMILL_VERSION, strlen(TIDEMILL_VERSION));
    read_file(job, &old);
    (void)!bytes_add_u64(&new, job->data->store_id);
    (void)!bytes_add_u64(&new, version);
    int rc = 0;
    for (uint32_t i = 0; i < job->output_count && rc == 0; i++) {
        struct remote *r = remote_of(job->outputs[i]);
        if (r == NULL) {
            continue;
        }
        struct sync_form before;
        struct sync_form now = form_of(job, r);
        bool is_known = find_form(&old, now.target, &before);
        if (old.size > 0) {
            bool is_comparable = bytes_get_u64(old.data + 8) == version;
            rc = sync_notes_add(&r->sync,
                                find_reasons(r, &now, is_known ? &before : NULL, is_comparable), e);
        } else if (r->prepared > 0 && now.since > 1) { /* earlier releases kept no forms */
            rc = sync_notes_add(&r->sync, SYNC_FORGOT, e);
        }
        add_form(&new, &now);
    }
    add_gone(&old, &new);
    bool is_needless = old.size == 0 ? new.size == HEAD_BYTES
                                     : slice_equal(buffer_slice(&old), buffer_slice(&new));
    if (rc != 0 || is_needless) {
        return rc;
    }
    OWNED char *path = path_of(job);
    OWNED char *folder = text_folder_of(path);
    rc = disk_make_folder_safe(&job->data->disk, folder, e);
    return rc == 0 ? disk_replace(&job->data->disk, path, new.data, new.size, e) : rc;
}

/* --- before the first batch --- */

static bool follows_reset(const struct job *job, const struct graph_output *o)
{
    OWNED bool *is_upstream = find_upstream(job->graph, o);
    bool does = false;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        does = does || (is_upstream[job->graph->stages[i].operator_id] &&
                        job->states[i].outcome == STATE_RESET);
    }
    return does;
}

int sync_forms_note_changes(const struct job *job, struct error *e)
{
    bool takes_time_back = false;
    for (uint32_t i = 0; i < LIMIT_EVENT_TIMES_MAX; i++) {
        takes_time_back = takes_time_back || job->changes.resets[i] != NULL;
    }
    int rc = 0;
    for (uint32_t i = 0; i < job->output_count && rc == 0; i++) {
        struct remote *r = synced_output(job, i);
        if (r == NULL) {
            continue;
        }
        const struct graph_output *g = r->base.graph;
        unsigned reasons = (job->changes.has_graph && follows_reset(job, g) ? SYNC_FRESH : 0u) |
                           (takes_time_back && output_has_finals(g) ? SYNC_FORGOT : 0u);
        rc = sync_notes_add(&r->sync, reasons, e);
    }
    return rc;
}
