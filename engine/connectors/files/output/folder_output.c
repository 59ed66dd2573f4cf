/*
 * save_as_text_files: a new folder for each epoch, PREFIX-TIME or PREFIX-TIME.SUFFIX, with a part
 * in it when there are rows. Each folder appears exactly once. Its setting is `suffix`, which may
 * be missing. After the machine's clock went back, a TIME that may have been used is followed by
 * the epoch's number.
 */
#include <inttypes.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "connectors/files/output/small_parts.h"
#include "pipeline/output/files/folder_mark.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/row_view.h"

struct folder_output {
    struct output base;
    struct target target; /* the parent of the new folders */
    const char *prefix;   /* of the new folders' names */
    char *suffix;         /* "" or ".txt" */
    char *names;          /* "words-TIME.txt" */
    uint64_t preparing;   /* the running epoch if it has rows; else 0 */
    struct small_parts small_parts;
};

extern const struct output_ops output_save_as_text_files;

static struct folder_output *of(struct output *o)
{
    return (struct folder_output *)o;
}

/* "out/words" makes folders in "out"; a bare prefix makes them in the working directory. */
static int open_folder(struct output *o, struct error *e)
{
    struct folder_output *f = of(o);
    const char *path = o->graph->target;
    const char *suffix = settings_text(&o->graph->settings, "suffix");
    const char *slash = strrchr(path, '/');
    OWNED char *parent = text_folder_of(path);
    f->target = target_of(o->env->disk, parent, o->env->store_id);
    f->prefix = slash == NULL ? path : slash + 1;
    f->suffix = suffix == NULL ? memory_text("") : text_format(".%s", suffix);
    f->names = text_format("%s-TIME%s", f->prefix, f->suffix);
    o->folder = f->target.folder;
    o->names = f->names;
    int rc = target_open(&f->target, o->env->store, o->env->epoch, f->prefix, e);
    rc = rc == 0 ? part_join_target(&f->target, o->env, e) : rc;
    return rc == 0 ? 0 : error_prefix(e, "%s: ", o->graph->label);
}

static void close_folder(struct output *o)
{
    struct folder_output *f = of(o);
    target_deinit(&f->target);
    memory_free(f->suffix);
    memory_free(f->names);
}

static int clean_up(struct output *o, bool (*keeps)(void *context, const char *name), void *context,
                    struct error *e)
{
    return folder_mark_clean_up(&of(o)->target, keeps, context, e);
}

static bool keeps(const struct output *o, const char *name)
{
    return waiting_needs(o->env, name);
}

static int publish_in(const struct publication *p, const struct target *t, const char *folder,
                      struct error *e)
{
    const struct manifest *m = p->manifest;
    int rc = target_check(t, e);
    rc = rc == 0 ? disk_make_folder(t->disk, folder, e) : rc;
    /* Sync the new folder before the file leaves the hidden folder, or a crash may lose both. */
    rc = rc == 0 ? disk_sync_folder(t->disk, t->folder, e) : rc;
    if (rc != 0 || m->file.size == 0) {
        return rc;
    }
    OWNED char *to = text_format("%s/%.*s", folder, (int)m->part.size, m->part.data);
    rc = part_publish(p, t, to, e);
    return rc == 0 ? disk_sync_folder(t->disk, folder, e) : rc;
}

static int publish(const struct publication *p, struct error *e)
{
    OWNED_TARGET t = part_target(p->env, p->manifest);
    OWNED char *name = memory_copy(p->manifest->name.data, p->manifest->name.size);
    OWNED char *folder = text_path(t.folder, name);
    int rc = target_explain(&t, publish_in(p, &t, folder, e), e);
    if (rc == 0 && p->output != NULL && p->output->ops == &output_save_as_text_files) {
        small_parts_note(&of(p->output)->small_parts, p->output, p->manifest->time_ms, 1,
                         p->manifest->byte_count, false);
    }
    return rc;
}

static const struct manifest_ops folder_ops = {
    .number = MANIFEST_FOLDER,
    .find_file = part_find_file,
    .publish = publish,
};

static int prepare_rows(struct folder_output *f, const struct manifest *begun,
                        struct rows_reader *rows, struct buffer *manifest, struct error *e)
{
    char hidden_name[PART_NAME_MAX];
    char part[PART_NAME_MAX];
    struct manifest m = *begun;
    target_part_name(&f->target, m.epoch, 0, part_extension(f->base.graph->format), part);
    int rc = part_write_epoch(&f->target, &m, hidden_name, rows, e);
    m.part = slice_of(part);
    return rc == 0 ? output_add_manifest(&f->base, &m, manifest, e) : rc;
}

static int prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    struct folder_output *f = of(o);
    struct manifest m = output_manifest(o, epoch, &folder_ops);
    OWNED char *number = epoch->is_time_used ? text_format("-%" PRIu64, epoch->number) : NULL;
    OWNED char *name = text_format("%s-%" PRId64 "%s%s", f->prefix, epoch->time_ms,
                                   number != NULL ? number : "", f->suffix);
    m.folder = slice_of(f->target.folder);
    m.name = slice_of(name);
    int rc = rows->row_count > 0 ? prepare_rows(f, &m, rows, manifest, e)
                                 : output_add_manifest(o, &m, manifest, e);
    f->preparing = rc == 0 && rows->row_count > 0 ? epoch->number : 0;
    rc = target_explain(&f->target, rc, e);
    return rc == 0 ? 0 : error_prefix(e, "%s: ", o->graph->label);
}

static void committed(struct output *o)
{
    struct folder_output *f = of(o);
    if (f->preparing > 0) {
        folder_mark_committed(&f->target, f->preparing);
        f->preparing = 0;
    }
}

/* This output is never idle: a batch without rows gets a folder too. */
const struct output_ops output_save_as_text_files = {
    .name = "save_as_text_files",
    .view = &row_view_of_lines,
    .size = sizeof(struct folder_output),
    .framing = ROWS_LINES,
    .manifests = {&folder_ops},
    .open = open_folder,
    .close = close_folder,
    .prepare = prepare,
    .committed = committed,
    .keeps = keeps,
    .clean_up = clean_up,
};
