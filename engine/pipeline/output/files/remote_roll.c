#include "pipeline/output/files/remote_roll.h"

#include <stdlib.h>

#include "base/failpoint.h"
#include "base/text.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/lane.h"
#include "pipeline/state/meta.h"

#define COLLECTED_BYTES (64 * MIB) /* without `roll` */
#define BACKLOG_SHARE   4          /* a file ends when it reaches 1/4 of the backlog */

static struct remote_roll *of(struct output *o)
{
    return (struct remote_roll *)o;
}

static void copy_state(struct remote_roll_state *to, const struct remote_roll_state *from)
{
    to->roll = from->roll;
    to->closed_epoch = from->closed_epoch;
    XXH3_copyState(to->sum, from->sum);
    buffer_clear(&to->record);
    (void)!buffer_append(&to->record, from->record.data, from->record.size);
}

static struct roll roll_of(const struct manifest *m)
{
    OWNED char *name = memory_copy(m->file.data, m->file.size);
    const char *dash = strrchr(name, '-');
    return (struct roll){.is_open = true,
                         .first_epoch = dash == NULL ? 0 : strtoull(dash + 1, NULL, 10),
                         .length = m->byte_count,
                         .rows = m->row_count,
                         .opened_ms = m->time_ms,
                         .checksum = m->checksum};
}

/* Cuts the file to the manifest's size. @return 1; 0: it is missing or damaged; or a disk error */
static int cut(const struct output_env *env, const struct manifest *m, XXH3_state_t *sum,
               struct error *e)
{
    struct roll roll = roll_of(m);
    OWNED char *path = outbox_find_file(env, m);
    int rc = roll_cut_file(&roll, &(struct target){.disk = env->disk}, path, sum, e);
    return rc == 0 ? 1 : rc == MILL_EREFUSED || rc == MILL_ECORRUPT ? 0 : rc;
}

/* --- an output --- */

/* Continues the output's open file, if possible; else remote_roll_finish closes the file. If the
 * file is damaged, publishing reports that, and how to go on. */
static int load(struct remote_roll *r, struct error *e)
{
    const struct output *o = &r->remote.base;
    struct manifest m;
    int rc =
        meta_find(o->env->store, meta_key_numbered(META_REMOTE_ROLL, o->number), &r->now.record, e);
    if (rc != 1) {
        return rc;
    }
    rc = manifest_decode(buffer_slice(&r->now.record), &m, e);
    if (rc == 0 && o->form != NULL && slice_is(m.folder, o->graph->target)) {
        rc = cut(o->env, &m, r->now.sum, e);
    }
    if (rc == 1) {
        r->now.roll = roll_of(&m);
        uint64_t before = r->now.roll.first_epoch - 1;
        r->remote.sent = r->remote.sent < before ? r->remote.sent : before;
        return 0;
    }
    buffer_clear(&r->now.record);
    return rc;
}

int remote_roll_open(struct output *o, struct error *e)
{
    struct remote_roll *r = of(o);
    r->now.record.max = r->next.record.max = MANIFEST_BYTES_MAX;
    r->now.sum = hash_sum_create();
    r->next.sum = hash_sum_create();
    int rc = remote_open(o, e);
    rc = rc == 0 && r->remote.shared == NULL ? load(r, e) : rc;
    copy_state(&r->next, &r->now);
    remote_roll_committed(o);
    return rc;
}

void remote_roll_close(struct output *o)
{
    struct remote_roll *r = of(o);
    remote_close(o);
    buffer_deinit(&r->now.record);
    buffer_deinit(&r->next.record);
    XXH3_freeState(r->now.sum);
    XXH3_freeState(r->next.sum);
}

static bool is_due(const struct remote_roll *r, uint64_t length, int64_t age_ms)
{
    const struct output *o = &r->remote.base;
    uint64_t roll_ms = settings_count_or_zero(&o->graph->settings, "roll_ms");
    uint64_t roll_bytes = settings_count_or_zero(&o->graph->settings, "roll_bytes");
    uint64_t backlog = settings_count_or_zero(&o->graph->settings, "backlog_bytes");
    if (length >= (backlog > 0 ? backlog : LIMIT_BACKLOG_BYTES) / BACKLOG_SHARE) {
        return true;
    }
    bool is_free = r->remote.retired >= r->now.closed_epoch;
    if (roll_ms > 0) {
        return age_ms >= (int64_t)roll_ms && (is_free || age_ms >= r->timeout_ms);
    }
    if (roll_bytes > 0) {
        return length >= roll_bytes;
    }
    return o->ops->remote->takes_many || length >= COLLECTED_BYTES || is_free;
}

/* Also called without rows: an earlier try at this epoch may have left rows to cut off. */
static int append(struct remote_roll *r, const char *name, struct rows_reader *rows,
                  struct error *e)
{
    const struct output_env *env = r->remote.base.env;
    struct roll *roll = &r->next.roll;
    struct rows_sum sum = {0};
    OWNED char *path = text_path(env->outbox, name);
    struct part open = {name, roll->length, r->next.sum};
    int rc = part_write_file(env->disk, &open, path, rows, &sum, e);
    rc = rc == 0 && roll->length == 0 ? disk_sync_folder(env->disk, env->outbox, e) : rc;
    roll->length += sum.byte_count;
    roll->rows += sum.row_count;
    roll->checksum = sum.checksum;
    return rc == 0 ? FAILPOINT_RESULT(outbox_after_sync, e) : rc;
}

int remote_roll_prepare(struct output *o, const struct output_epoch *epoch,
                        struct rows_reader *rows, struct buffer *manifest, struct error *e)
{
    struct remote_roll *r = of(o);
    struct roll *roll = &r->next.roll;
    copy_state(&r->next, &r->now);
    int64_t age_ms = roll->is_open ? epoch->clock_ms - roll->opened_ms : 0;
    bool ends = epoch->is_last || is_due(r, roll->length + rows->byte_count, age_ms);
    r->remote.preparing = 0;
    if (rows->row_count == 0 && !(roll->is_open && ends)) {
        return 0;
    }
    r->next.closed_epoch = ends ? epoch->number : r->now.closed_epoch;
    if (!roll->is_open && ends) {
        return remote_prepare(o, epoch, rows, manifest, e);
    }
    if (!roll->is_open) {
        *roll = (struct roll){
            .is_open = true, .first_epoch = epoch->number, .opened_ms = epoch->clock_ms};
        XXH3_64bits_reset(r->next.sum);
    }
    char name[PART_NAME_MAX];
    roll_file_name(o->number, roll->first_epoch, name);
    int rc = append(r, name, rows, e);
    struct manifest m = remote_manifest(&r->remote, epoch);
    m.time_ms = ends ? m.time_ms : roll->opened_ms;
    m.file = slice_of(name);
    m.row_count = roll->rows;
    m.byte_count = roll->length;
    m.checksum = roll->checksum;
    r->remote.preparing = epoch->number;
    buffer_clear(&r->next.record);
    *roll = ends ? (struct roll){0} : *roll;
    return rc == 0 ? output_add_manifest(o, &m, ends ? manifest : &r->next.record, e) : rc;
}

int remote_roll_commit_into(struct output *o, struct store_batch *batch)
{
    const struct remote_roll *r = of(o);
    if (r->next.roll.length > r->now.roll.length) {
        meta_put(batch, meta_key_numbered(META_REMOTE_ROLL, o->number),
                 buffer_slice(&r->next.record));
    } else if (r->now.roll.is_open && !r->next.roll.is_open) {
        meta_remove(batch, meta_key_numbered(META_REMOTE_ROLL, o->number));
    }
    return 0;
}

void remote_roll_committed(struct output *o)
{
    struct remote_roll *r = of(o);
    copy_state(&r->now, &r->next);
    o->has_hidden_rows = r->now.roll.is_open;
    r->remote.open_rows = r->now.roll.rows;
}

bool remote_roll_is_idle(const struct output *o, int64_t clock_ms)
{
    const struct remote_roll *r = (const struct remote_roll *)o;
    const struct roll *roll = &r->now.roll;
    return !roll->is_open || !is_due(r, roll->length, clock_ms - roll->opened_ms);
}

bool remote_roll_keeps(const struct output *o, const char *name)
{
    return roll_has_name(&((const struct remote_roll *)o)->now.roll, o->number, name);
}

/* --- files that no output continues --- */

int remote_roll_each(struct store *store, remote_roll_fn fn, void *context, struct error *e)
{
    int rc = 0;
    FOR_EACH_META (roll, store, META_REMOTE_ROLL, &rc, e) {
        struct manifest m;
        rc = manifest_decode(roll.value, &m, e);
        rc = rc == 0 ? fn(context, &m) : rc;
    }
    return rc;
}

/* Make the file and its manifest fit each other, and forget that it is open. */
static int close_file(const struct output_env *env, const struct manifest *m,
                      struct store_batch *batch, struct error *e)
{
    int rc = cut(env, m, NULL, e);
    meta_remove(batch, meta_key_numbered(META_REMOTE_ROLL, m->output));
    return rc < 0 ? rc : 0;
}

struct finishing {
    const struct output_removed *removed;
    struct error *e;
};

/* Notes that the file's rows were not sent. Its manifest has an old epoch, which would otherwise
 * count as possibly sent. */
static int note_unsent(struct store *store, const struct manifest *m, struct store_batch *batch,
                       struct error *e)
{
    OWNED char *target = memory_copy(m->folder.data, m->folder.size);
    struct remote remote = {.base.graph = &(struct graph_output){.target = target}};
    struct lane *l = lane_create(m->label, m->output, &remote);
    uint64_t before = roll_of(m).first_epoch - 1;
    int rc = lane_read_notes(l, store, e);
    l->notes.sent_max = l->notes.sent_max < before ? l->notes.sent_max : before;
    lane_commit_into(l, batch);
    lane_destroy(l);
    return rc;
}

static int finish(void *context, const struct manifest *m)
{
    const struct finishing *f = context;
    if (roll_goes_on(f->removed, m->output, true)) {
        return 0;
    }
    OWNED_BATCH *batch = store_batch_create();
    OWNED_BUFFER bytes = {.max = MANIFEST_BYTES_MAX};
    struct store_key key = store_key_outbox(m->epoch, m->output);
    int rc = manifest_encode(m, &bytes);
    store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key), buffer_slice(&bytes));
    rc = rc == 0 ? note_unsent(f->removed->env->store, m, batch, f->e) : rc;
    rc = rc == 0 ? close_file(f->removed->env, m, batch, f->e) : rc;
    return rc == 0 ? store_write(f->removed->env->store, batch, true, f->e) : rc;
}

int remote_roll_finish(const struct output_removed *removed, struct error *e)
{
    return remote_roll_each(removed->env->store, finish, &(struct finishing){removed, e}, e);
}

int remote_roll_give_up(const struct output_env *env, uint16_t number, struct buffer *manifest,
                        struct store_batch *batch, struct error *e)
{
    struct manifest m;
    int rc = meta_find(env->store, meta_key_numbered(META_REMOTE_ROLL, number), manifest, e);
    if (rc != 1) {
        return rc;
    }
    rc = manifest_decode(buffer_slice(manifest), &m, e);
    return rc == 0 ? close_file(env, &m, batch, e) : rc;
}
