/*
 * to_files: a file in a folder for each epoch with rows, or (`roll`) for many epochs. Each file
 * appears exactly once. Dead letters and late records use this output too. Its settings:
 *
 *     roll_ms, roll_bytes  a file ends with the epoch in which it is that old or large; 0: neither
 *     in_data_folder       the target is a folder of the job's data folder
 *
 * and those of old_parts.h.
 */
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/memory.h"
#include "base/text.h"
#include "connectors/files/output/old_parts.h"
#include "connectors/files/output/shared_folder.h"
#include "connectors/files/output/small_parts.h"
#include "connectors/files/output/spool_part.h"
#include "pipeline/output/files/folder_mark.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/files/roll.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/row_view.h"
#include "pipeline/state/meta.h"

struct file_output {
    struct output base;
    struct target target;
    int64_t roll_ms;
    uint64_t roll_bytes;
    struct roll roll;       /* the open file as it is committed */
    struct roll next;       /* the open file after the epoch that is being prepared */
    XXH3_state_t *roll_sum; /* checksum of the open file's committed bytes; NULL without roll */
    XXH3_state_t *next_sum;
    struct old_parts old_parts;
    struct small_parts small_parts;
    uint64_t dropped;   /* rejects of the running epoch that exceed the folder's limit */
    uint64_t preparing; /* the running epoch if it has a manifest; else 0 */
};

extern const struct output_ops output_to_files;

static struct file_output *of(struct output *o)
{
    return (struct file_output *)o;
}

static const char *extension(const struct file_output *f)
{
    return f->base.form != NULL ? SPOOL : part_extension(f->base.graph->format);
}

static bool rolls(const struct file_output *f)
{
    return f->roll_ms > 0 || f->roll_bytes > 0;
}

/* --- opening --- */

/* An open file in another folder or format no longer belongs to this output: open_file_finish
 * closes that file. */
static int load_roll(struct file_output *f, struct error *e)
{
    OWNED_BUFFER value = {.max = ROLL_BYTES_MAX};
    int rc = meta_find(f->base.env->store, meta_key_numbered(META_ROLL, f->base.number), &value, e);
    if (rc == 1) {
        struct open_file last;
        rc = roll_decode(buffer_slice(&value), &last, e);
        if (rc == 0 && slice_is(last.folder, f->target.folder) &&
            slice_is(last.suffix, extension(f))) {
            f->roll = last.roll;
        }
    }
    f->next = f->roll;
    f->base.has_hidden_rows = f->roll.is_open;
    return rc;
}

/* Parts of other stores in the folder are refused, unless a person has taken them over. */
static int open_target(struct file_output *f, struct error *e)
{
    const struct output_env *env = f->base.env;
    const char *folder = f->target.folder;
    struct adoption adoption;
    struct override *override = overrides_find_path(env->overrides, OVERRIDE_ADOPT, folder);
    int rc = adoption_load(&adoption, env->store, folder, override != NULL, e);
    f->target.adoption = &adoption;
    rc = rc == 0 ? target_open(&f->target, env->store, env->epoch, NULL, e) : rc;
    f->target.adoption = NULL;
    if (rc == 0 && adoption.is_changed) {
        check(override != NULL);
        override->is_taken = true;
        rc = adoption_save(&adoption, env->store, folder, e);
    }
    buffer_deinit(&adoption.stores);
    return rc;
}

static void read_settings(struct file_output *f)
{
    const struct graph_output *g = f->base.graph;
    const struct output_env *env = f->base.env;
    OWNED char *folder = settings_flag(&g->settings, "in_data_folder")
                             ? text_path(env->data_folder, g->target)
                             : memory_text(g->target);
    f->target = target_of(env->disk, folder, env->store_id);
    f->base.folder = f->target.folder;
    f->roll_ms = (int64_t)settings_count(&g->settings, "roll_ms");
    f->roll_bytes = settings_count(&g->settings, "roll_bytes");
    old_parts_open(&f->old_parts, &f->base, &f->target);
}

static int open_roll(struct file_output *f, struct error *e)
{
    f->roll_sum = hash_sum_create();
    f->next_sum = hash_sum_create();
    int rc = load_roll(f, e);
    rc = rc == 0 && f->roll.is_open ? roll_cut(&f->roll, &f->target, f->base.number, f->roll_sum, e)
                                    : rc;
    /* An epoch that is not written to the store takes effect without being prepared. */
    XXH3_copyState(f->next_sum, f->roll_sum);
    return rc;
}

static int open_files(struct output *o, struct error *e)
{
    struct file_output *f = of(o);
    read_settings(f);
    int rc = open_target(f, e);
    /* A copy of the store has its own data folder, so only other folders can be shared. */
    if (rc == 0 && !settings_flag(&o->graph->settings, "in_data_folder")) {
        rc = part_join_target(&f->target, o->env, e);
    }
    rc = rc == 0 && rolls(f) ? open_roll(f, e) : rc;
    return rc == 0 ? 0 : error_prefix(e, "%s: ", o->graph->label);
}

static void close_files(struct output *o)
{
    struct file_output *f = of(o);
    XXH3_freeState(f->roll_sum);
    XXH3_freeState(f->next_sum);
    old_parts_close(&f->old_parts);
    target_deinit(&f->target);
}

static int clean_up(struct output *o, bool (*keeps)(void *context, const char *name), void *context,
                    struct error *e)
{
    return folder_mark_clean_up(&of(o)->target, keeps, context, e);
}

static bool keeps(const struct output *o, const char *name)
{
    const struct file_output *f = (const struct file_output *)o;
    return roll_has_name(&f->roll, o->number, name) || waiting_needs(o->env, name);
}

/* --- publishing --- */

/* @param old_parts  counts the files; or NULL */
static int publish_in(const struct publication *p, const struct target *t,
                      struct old_parts *old_parts, struct error *e)
{
    OWNED char *name = memory_copy(p->manifest->name.data, p->manifest->name.size);
    OWNED char *to = text_path(t->folder, name);
    bool is_spool = part_is_spool(p->manifest);
    int rc = is_spool ? spool_part_publish(p, t, old_parts, e) : part_publish(p, t, to, e);
    rc = rc == 0 ? disk_sync_folder(t->disk, t->folder, e) : rc;
    if (rc == 0 && !is_spool && old_parts != NULL) {
        old_parts_count(old_parts, p->manifest->byte_count);
    }
    return target_explain(t, rc, e);
}

/* By now the output may write to another folder than the manifest's. */
static int publish(const struct publication *p, struct error *e)
{
    const struct manifest *m = p->manifest;
    OWNED_TARGET t = part_target(p->env, m);
    if (p->output == NULL || p->output->ops != &output_to_files ||
        strcmp(t.folder, p->output->folder) != 0) {
        return publish_in(p, &t, NULL, e);
    }
    struct file_output *f = of(p->output);
    LOCKED(&f->old_parts.lock);
    uint64_t before = f->old_parts.files;
    int rc = publish_in(p, &t, &f->old_parts, e);
    uint64_t files = f->old_parts.files - before;
    if (rc == 0) {
        old_parts_published(&f->old_parts, m->epoch);
    }
    if (rc == 0 && !f->old_parts.has_rejects) {
        small_parts_note(&f->small_parts, p->output, m->time_ms, files, m->byte_count,
                         old_parts_are_fewer(&f->old_parts, SMALL_PARTS_MAX));
    }
    return rc;
}

static const struct manifest_ops part_ops = {
    .number = MANIFEST_PART,
    .find_file = part_find_file,
    .find_leftover = spool_part_find_leftover,
    .publish = publish,
};

/* The rows stay in the output's open file. */
static const struct manifest_ops held_ops = {
    .number = MANIFEST_HELD,
    .find_file = part_find_file,
};

/* --- preparing --- */

static struct manifest begin_manifest(const struct file_output *f, const struct output_epoch *epoch,
                                      const struct manifest_ops *ops)
{
    struct manifest m = output_manifest(&f->base, epoch, ops);
    m.folder = slice_of(f->target.folder);
    return m;
}

static int add_part(struct file_output *f, const struct manifest *begun, const char *hidden_name,
                    struct buffer *manifest, struct error *e)
{
    char name[PART_NAME_MAX];
    struct manifest m = *begun;
    target_part_name(&f->target, m.epoch, 0, extension(f), name);
    m.file = slice_of(hidden_name);
    m.name = slice_of(name);
    return output_add_manifest(&f->base, &m, manifest, e);
}

static int prepare_part(struct file_output *f, const struct output_epoch *epoch,
                        struct rows_reader *rows, struct buffer *manifest, struct error *e)
{
    char hidden_name[PART_NAME_MAX];
    struct manifest m = begin_manifest(f, epoch, &part_ops);
    if (rows->row_count == 0) {
        return 0;
    }
    int rc = part_write_epoch(&f->target, &m, hidden_name, rows, e);
    return rc == 0 ? add_part(f, &m, hidden_name, manifest, e) : rc;
}

static bool is_old_by(const struct file_output *f, const struct roll *roll, int64_t clock_ms)
{
    return f->roll_ms > 0 && clock_ms - roll->opened_ms >= f->roll_ms;
}

/* Whether the open file is to be closed by this epoch; decided once, recorded in its manifest. */
static bool ends_file(const struct file_output *f, const struct output_epoch *epoch)
{
    const struct roll *roll = &f->next;
    bool is_old = is_old_by(f, roll, epoch->clock_ms);
    bool is_large = f->roll_bytes > 0 && roll->length >= f->roll_bytes;
    return roll->is_open && (epoch->is_last || is_old || is_large);
}

/* Writes the rows after the committed bytes of the open file. Begins a new file if no file is
 * open. */
static int add_to_open_file(struct file_output *f, const struct output_epoch *epoch,
                            struct rows_reader *rows, struct error *e)
{
    char name[PART_NAME_MAX];
    struct rows_sum sum = {0};
    if (!f->next.is_open) {
        f->next = (struct roll){
            .is_open = true, .first_epoch = epoch->number, .opened_ms = epoch->clock_ms};
        XXH3_64bits_reset(f->next_sum);
    }
    roll_file_name(f->base.number, f->next.first_epoch, name);
    struct part open = {name, f->next.length, f->next_sum};
    int rc = part_write(&f->target, &open, rows, &sum, e);
    f->next.length += sum.byte_count;
    f->next.rows += sum.row_count;
    f->next.checksum = sum.checksum;
    return rc;
}

static int close_open_file(struct file_output *f, struct manifest *m, struct buffer *manifest,
                           struct error *e)
{
    char name[PART_NAME_MAX];
    roll_file_name(f->base.number, f->next.first_epoch, name);
    m->kind = MANIFEST_PART;
    m->row_count = f->next.rows;
    f->next = (struct roll){0};
    int rc = FAILPOINT_RESULT(roll_after_close, e);
    return rc == 0 ? add_part(f, m, name, manifest, e) : rc;
}

static int prepare_roll(struct file_output *f, const struct output_epoch *epoch,
                        struct rows_reader *rows, struct buffer *manifest, struct error *e)
{
    f->next = f->roll;
    XXH3_copyState(f->next_sum, f->roll_sum);
    int rc = rows->row_count > 0 ? add_to_open_file(f, epoch, rows, e) : 0;
    if (rc != 0) {
        return rc;
    }
    struct manifest m = begin_manifest(f, epoch, &held_ops);
    m.row_count = rows->row_count;
    m.byte_count = f->next.length;
    m.checksum = f->next.checksum;
    if (!ends_file(f, epoch)) {
        return rows->row_count > 0 ? output_add_manifest(&f->base, &m, manifest, e) : 0;
    }
    /* This epoch may have been prepared before, with rows that it does not have any more. */
    rc = rows->row_count == 0 ? roll_cut(&f->roll, &f->target, f->base.number, f->roll_sum, e) : 0;
    return rc == 0 ? close_open_file(f, &m, manifest, e) : rc;
}

static int prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    struct file_output *f = of(o);
    old_parts_see_time(&f->old_parts, epoch->clock_ms);
    bool has_old_parts = old_parts_are_due(&f->old_parts, epoch->clock_ms);
    f->dropped = old_parts_limit(&f->old_parts, rows);
    int rc = rolls(f) ? prepare_roll(f, epoch, rows, manifest, e)
                      : prepare_part(f, epoch, rows, manifest, e);
    f->preparing = rc == 0 && manifest->size > 0 ? epoch->number : 0;
    if (has_old_parts && rc == 0 && (f->preparing == 0 || f->next.is_open)) {
        old_parts_expire(&f->old_parts); /* otherwise that follows the publishing of the part */
    }
    rc = target_explain(&f->target, rc, e);
    return rc == 0 ? 0 : error_prefix(e, "%s: ", o->graph->label);
}

static bool is_idle(const struct output *o, int64_t clock_ms)
{
    const struct file_output *f = (const struct file_output *)o;
    bool has_old_parts = old_parts_are_due(&f->old_parts, clock_ms);
    return !has_old_parts && (!f->roll.is_open || !is_old_by(f, &f->roll, clock_ms));
}

/* --- committing --- */

static int commit_into(struct output *o, struct store_batch *batch)
{
    const struct file_output *f = of(o);
    if (!f->next.is_open) {
        if (f->roll.is_open) {
            meta_remove(batch, meta_key_numbered(META_ROLL, o->number));
        }
        return 0;
    }
    if (f->roll.is_open && f->next.first_epoch == f->roll.first_epoch &&
        f->next.length == f->roll.length) {
        return 0; /* the store has this roll already */
    }
    OWNED_BUFFER value = {.max = ROLL_BYTES_MAX};
    int rc = roll_encode(&f->next, f->target.folder, extension(f), &value);
    if (rc == 0) {
        meta_put(batch, meta_key_numbered(META_ROLL, o->number), buffer_slice(&value));
    }
    return rc;
}

static void committed(struct output *o)
{
    struct file_output *f = of(o);
    if (f->preparing > 0) {
        folder_mark_committed(&f->target, f->preparing);
        f->preparing = 0;
    }
    old_parts_note_dropped(&f->old_parts, f->dropped);
    f->dropped = 0;
    f->roll = f->next;
    o->has_hidden_rows = f->roll.is_open;
    if (f->roll_sum != NULL) {
        XXH3_copyState(f->roll_sum, f->next_sum);
    }
}

const struct output_ops output_to_files = {
    .name = "to_files",
    .view = &row_view_of_lines,
    .forwarded = &output_to_shared_files,
    .size = sizeof(struct file_output),
    .framing = ROWS_LINES,
    .owns_folder = true,
    .manifests = {&part_ops, &held_ops},
    .open = open_files,
    .close = close_files,
    .prepare = prepare,
    .commit_into = commit_into,
    .committed = committed,
    .is_idle = is_idle,
    .keeps = keeps,
    .clean_up = clean_up,
    .finish_removed = open_file_finish,
    .give_up = open_file_give_up,
};
