#include "change/reload/repair/unsent.h"

#include "base/memory.h"
#include "base/text.h"
#include "job/past/repaired.h"
#include "pipeline/flow/identity.h"
#include "pipeline/flow/reject_outputs.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/lane.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/remotes.h"
#include "pipeline/output/row_view.h"
#include "pipeline/output/sync/sync_request.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/state/meta.h"

#define FILE_BYTES_MAX ((size_t)1 << 30)
#define KEY_BYTES      10

/* An output of the script that runs. */
struct waiting {
    uint64_t form; /* a hash of its newest manifest's settings; 0: no manifest waits */
    uint64_t from; /* manifests from this batch on are withdrawn */
    struct disk_file file;
    uint64_t size;
};

struct listing {
    const struct data_folder *data;
    const char *folder;
    uint64_t own;
    uint64_t published; /* the newest batch of which anything was published */
    struct identity_set members;
    struct waiting *outputs; /* as in `members` */
    struct waiting *writing;
    struct buffer keys;
};

/* @return NULL: the script does not write there, or the output has no backlog */
static struct waiting *find_output(const struct listing *l, const struct manifest *m)
{
    const struct identity *i = identity_numbered(&l->members, IDENTITY_OUTPUT, m->output);
    bool has_backlog = remotes_find_kind(m) != NULL || manifest_ops_of(m)->needs_output;
    return i != NULL && i->is_present && has_backlog ? &l->outputs[i - l->members.items] : NULL;
}

/*
 * Find the newest batch that a target with marks may have got, in the same way as a start
 * (pipeline/output/remote.c, pipeline/output/publish_open.c).
 */
static int find_marked(const struct listing *l, const struct graph_output *g, uint64_t *sent,
                       struct error *e)
{
    struct remote remote = {.base.graph = g};
    struct remote_notes notes = {0};
    struct lane *lane = lane_create((struct slice){"", 0}, 0, &remote);
    int rc = remote_notes_open(l->data->store, g->target, &notes, e);
    rc = rc == 0 ? lane_read_notes(lane, l->data->store, e) : rc;
    *sent = l->published < lane->stored.sent_max ? l->published : lane->stored.sent_max;
    *sent = *sent > notes.published ? *sent : notes.published;
    lane_destroy(lane);
    return rc;
}

static bool acts(const struct graph_output *g)
{
    struct row_view *v = row_view_create(g);
    bool result = v->effect == ROW_ACTS;
    row_view_destroy(v);
    return result;
}

/* Find the newest batch that counts as sent. @param m  the output's oldest manifest of its form */
static int find_sent(const struct listing *l, const struct manifest *m, uint64_t *sent,
                     struct error *e)
{
    OWNED_ARENA arena = {0};
    const struct output_ops *kind = remotes_find_kind(m);
    const struct graph_output *g = kind == NULL ? NULL : remotes_describe(&arena, m);
    int rc = 0;
    if (kind != NULL && (g == NULL || slice_is(m->part, SPOOL))) { /* a spool may span batches */
        *sent = UINT64_MAX - 1;
    } else if (kind != NULL && kind->remote->put_mark != NULL) {
        rc = find_marked(l, g, sent, e);
    } else if (kind == NULL || acts(g)) {
        *sent = 0;
    } else {
        *sent = l->own > m->epoch ? l->own - 1 : m->epoch;
        *sent = *sent < l->published ? *sent : l->published;
    }
    return rc;
}

/*
 * Set the batch from which an output's manifests are withdrawn. Only manifests with the newest
 * settings count, since rows can be compared only under the settings that the output has now.
 */
static int find_bounds(void *context, const struct manifest *m, struct error *e)
{
    const struct listing *l = context;
    struct waiting *w = find_output(l, m);
    uint64_t form = hash_bytes_seeded(m->name.data, m->name.size, m->kind);
    form = hash_bytes_seeded(m->folder.data, m->folder.size, form);
    form = hash_bytes_seeded(m->part.data, m->part.size, form) | 1;
    if (w == NULL) {
        return 0;
    }
    int rc = 0;
    if (w->form != form) {
        uint64_t sent = 0;
        rc = find_sent(l, m, &sent, e);
        w->form = form;
        w->from = sent >= m->epoch ? sent + 1 : m->epoch;
    }
    /* The target has some of its rows; or they are those of a sync, which the past lacks. */
    struct sync_request sync;
    bool stays = m->left.size > 0 || (remotes_find_kind(m) != NULL && sync_request_find(m, &sync));
    if (stays && w->from <= m->epoch) {
        w->from = m->epoch + 1;
    }
    return rc;
}

static int write_rows(void *context, struct slice bytes, struct error *e)
{
    const struct listing *l = context;
    struct waiting *w = l->writing;
    w->size += bytes.size;
    return disk_write(&l->data->disk, &w->file, bytes.data, bytes.size, w->size - bytes.size, e);
}

static int add_manifest(void *context, const struct manifest *m, struct error *e)
{
    struct listing *l = context;
    struct waiting *w = l->writing = find_output(l, m);
    if (w == NULL || m->epoch < w->from) {
        return 0;
    }
    const struct disk *disk = &l->data->disk;
    int rc = 0;
    if (w->file.fd < 0) {
        OWNED char *path = text_format("%s/%u.rows", l->folder, m->output);
        rc = disk_open(disk, path, DISK_CREATE, &w->file, e);
    }
    struct store_key key = store_key_outbox(m->epoch, m->output);
    struct output_env env = {.disk = disk, .outbox = l->data->outbox};
    OWNED char *rows = outbox_find_file(&env, m);
    rc = rc == 0 ? manifest_rows_each(disk, m, rows, write_rows, l, e) : rc;
    return rc == 0 && buffer_append(&l->keys, key.bytes, key.size) != 0
               ? error_set(e, MILL_ELIMIT, "too many batches wait for their outputs")
               : rc;
}

static int read_members(struct listing *l, struct error *e)
{
    int rc = state_subject_identities(l->data->store, &l->members, e);
    l->outputs = memory_zero(l->members.count + 1, sizeof *l->outputs);
    for (uint32_t i = 0; i < l->members.count; i++) {
        l->outputs[i].file.fd = -1;
    }
    return rc;
}

static int write_keys(const struct listing *l, struct error *e)
{
    const struct disk *disk = &l->data->disk;
    OWNED char *path = text_path(l->folder, "keys");
    struct disk_file file = {.fd = -1};
    int rc = disk_open(disk, path, DISK_CREATE, &file, e);
    rc = rc == 0 ? disk_write(disk, &file, l->keys.data, l->keys.size, 0, e) : rc;
    disk_close(disk, &file);
    return rc;
}

/*
 * The list begins after an earlier repair: its corrections are not rows of the past, and nothing
 * may overtake them.
 */
int unsent_list(const struct data_folder *d, const char *folder, uint64_t first, uint64_t own,
                struct error *e)
{
    struct listing l = {.data = d, .folder = folder, .own = own, .keys.max = FILE_BYTES_MAX};
    struct repaired repaired = {0};
    l.published = published_epoch_read(&d->disk, d->path);
    int rc = read_members(&l, e);
    rc = rc == 0 ? repaired_read(d->store, &repaired, e) : rc;
    first = first > repaired.batch ? first : repaired.batch + 1;
    rc = rc == 0 ? manifest_each(d->store, 0, find_bounds, &l, e) : rc;
    rc = rc == 0 ? manifest_each(d->store, first, add_manifest, &l, e) : rc;
    rc = rc == 0 ? write_keys(&l, e) : rc;
    for (uint32_t i = 0; i < l.members.count; i++) {
        disk_close(&d->disk, &l.outputs[i].file);
    }
    memory_free(l.outputs);
    identity_set_deinit(&l.members);
    buffer_deinit(&l.keys);
    return rc;
}

static int remove_rejects(void *batch, const struct manifest *m, struct error *e)
{
    (void)e;
    if (m->output == REJECT_OUTPUTS_DEAD_NUMBER || m->output == REJECT_OUTPUTS_LATE_NUMBER) {
        struct store_key key = store_key_outbox(m->epoch, m->output);
        store_batch_remove(batch, STORE_OUTBOX, store_key_slice(&key));
    }
    return 0;
}

int unsent_withdraw(const struct data_folder *d, const char *folder, uint64_t first,
                    struct store_batch *batch, struct error *e)
{
    OWNED_BUFFER keys = {.max = FILE_BYTES_MAX};
    OWNED char *path = text_path(folder, "keys");
    int rc = disk_read(&d->disk, path, &keys, e);
    for (size_t at = 0; at + KEY_BYTES <= keys.size; at += KEY_BYTES) {
        store_batch_remove(batch, STORE_OUTBOX, (struct slice){keys.data + at, KEY_BYTES});
    }
    return rc == 0 ? manifest_each(d->store, first, remove_rejects, batch, e) : rc;
}
