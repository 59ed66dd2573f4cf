#include "change/sync/sync_forms.h"

#include "base/min_max.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/row_view.h"

#define HEAD_BYTES 16
#define FORM_BYTES 32
#define FILE_BYTES (HEAD_BYTES + LIMIT_OUTPUTS_MAX * FORM_BYTES)

enum finals { FINALS_NONE, FINALS_WINDOWS, FINALS_ANY };

struct sync_form {
    uint64_t target;
    uint64_t steps;  /* the setting `form` */
    uint64_t shape;  /* of the output's options */
    uint64_t finals; /* the most that any script has had */
};

static struct remote *synced_output(const struct job *job, uint32_t output)
{
    struct remote *r = (struct remote *)job->outputs[output];
    return job->outputs[output]->ops->remote != NULL && r->sync.output != NULL ? r : NULL;
}

static struct sync_form form_of(const struct graph_output *g)
{
    struct row_view *v = row_view_create(g);
    const char *finals = settings_text(&g->current, "finals");
    struct sync_form form = {
        .target = hash_bytes(g->target, strlen(g->target)),
        .steps = settings_count_or_zero(&g->current, "form"),
        .shape = v->shape * 31 + v->meaning,
        .finals = finals == NULL                   ? FINALS_NONE
                  : strcmp(finals, "windows") == 0 ? FINALS_WINDOWS
                                                   : FINALS_ANY,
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

static bool find_form(const struct buffer *file, uint64_t target, struct sync_form *form)
{
    for (size_t at = HEAD_BYTES; at + FORM_BYTES <= file->size; at += FORM_BYTES) {
        struct reader in = reader_of((struct slice){file->data + at, FORM_BYTES});
        form->target = reader_u64(&in);
        form->steps = reader_u64(&in);
        form->shape = reader_u64(&in);
        form->finals = reader_u64(&in);
        if (form->target == target) {
            return true;
        }
    }
    return false;
}

/* A new ledger gives its target all rows. Only reading the target back could do more. */
static unsigned find_reason(const struct remote *r, const struct sync_form *now,
                            const struct sync_form *before)
{
    bool is_refreshed = r->base.graph->has_current_rows;
    if (before == NULL) {
        return is_refreshed ? 0 : SYNC_NEW;
    }
    bool has_new_steps =
        now->steps != before->steps && (!is_refreshed || r->base.ops->remote->reader != NULL);
    return has_new_steps || now->shape != before->shape ? SYNC_EDITED : 0;
}

/* The hashes cover the program's own functions, so those of another version tell nothing. */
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
        struct remote *r = synced_output(job, i);
        if (r == NULL) {
            continue;
        }
        struct sync_form before;
        struct sync_form now = form_of(r->base.graph);
        bool is_known = find_form(&old, now.target, &before);
        if (old.size > 0 && (!is_known || bytes_get_u64(old.data + 8) == version)) {
            rc = sync_notes_add(&r->sync, find_reason(r, &now, is_known ? &before : NULL), e);
        }
        (void)!bytes_add_u64(&new, now.target);
        (void)!bytes_add_u64(&new, now.steps);
        (void)!bytes_add_u64(&new, now.shape);
        (void)!bytes_add_u64(&new, is_known ? max_u64(before.finals, now.finals) : now.finals);
    }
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

bool sync_forms_had_finals(const struct job *job, uint32_t output)
{
    OWNED_BUFFER file = {.max = FILE_BYTES};
    struct sync_form now = form_of(&job->graph->outputs[output]);
    struct sync_form stored;
    read_file(job, &file);
    return find_form(&file, now.target, &stored) && stored.finals > now.finals;
}
