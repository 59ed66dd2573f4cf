#include "pipeline/output/files/resync.h"

#include <inttypes.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/output/files/folder_mark.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/files/roll.h"
#include "pipeline/output/files/target.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/give_up.h"

/* Counts the rows that wait to be published in the folder, but whose files are missing. */
struct missing {
    struct target target;
    struct give_up give_up;  /* gives up open files; claim_again writes its batch */
    struct folder_mark mark; /* as it was found */
    bool is_lost;            /* STORE is missing, or not ours */
    bool is_of_copy;         /* the mark is not ours */
    uint64_t files;
    uint64_t rows;
    uint64_t first_epoch;
    uint64_t last_epoch;
    struct error *e;
};

static void add_missing(struct missing *m, uint64_t rows, uint64_t epoch)
{
    m->files++;
    m->rows += rows;
    m->first_epoch = m->first_epoch == 0 || epoch < m->first_epoch ? epoch : m->first_epoch;
    m->last_epoch = epoch > m->last_epoch ? epoch : m->last_epoch;
}

/* The path may be written in another way than when the rows were prepared. */
static bool is_of_folder(const struct missing *m, struct slice folder)
{
    OWNED char *text = memory_copy(folder.data, folder.size);
    return text_same_path(text, m->target.folder);
}

static int check_open_file(void *context, const struct open_file *f)
{
    struct missing *m = context;
    if (!is_of_folder(m, f->folder) || roll_cut(&f->roll, &m->target, f->output, NULL, NULL) == 0) {
        return 0;
    }
    add_missing(m, f->roll.rows, f->roll.first_epoch);
    return give_up_removed(&m->give_up, f->output, m->e);
}

/* A file that has left the hidden folder counts as published, unless a copy may have removed it. If
 * the copy is newer but has not diverged, we assume that it published the file. */
static bool is_gone(const struct missing *m, const struct manifest *manifest)
{
    if (m->is_lost) {
        return true;
    }
    bool is_swept = m->mark.is_swept && manifest->epoch > m->mark.epoch;
    if (!is_swept && !m->is_of_copy) {
        return false;
    }
    OWNED char *to = part_published_path(manifest);
    int rc = manifest_rows_check(m->target.disk, manifest, to, NULL);
    bool has_diverged = m->mark.epoch <= m->give_up.env->epoch;
    return rc == MILL_ENOENT ? has_diverged : rc != 0;
}

/* Counts a manifest whose file is gone. Only uses the walk of give_up_manifests: returns false. */
static bool note_missing(void *context, const struct manifest *manifest)
{
    struct missing *m = context;
    bool is_file = manifest->kind == MANIFEST_PART || manifest->kind == MANIFEST_FOLDER;
    if (!is_file || manifest->file.size == 0 || !is_of_folder(m, manifest->folder)) {
        return false;
    }
    OWNED char *path = part_find_file(m->give_up.env, manifest);
    struct disk_entry entry;
    if (disk_stat(m->target.disk, path, &entry, NULL) == 0 && !entry.exists &&
        is_gone(m, manifest)) {
        add_missing(m, manifest->row_count, manifest->epoch);
    }
    return false;
}

static int refuse(const struct missing *m)
{
    const char *folder = m->target.folder;
    return error_set(m->e, MILL_EREFUSED,
                     "%s: %" PRIu64 " rows of batches %" PRIu64 " to %" PRIu64
                     " are gone and cannot be published again; restore the folder, continue "
                     "without them with --assume-published %s, or start over with --fresh",
                     folder, m->rows, m->first_epoch, m->last_epoch, folder);
}

static int claim_again(struct missing *m)
{
    if (m->is_lost) {
        target_note_into(&m->target, m->give_up.batch);
    }
    int rc = give_up_commit(&m->give_up, m->e);
    rc = rc == 0 && m->is_lost ? target_claim(&m->target, m->give_up.env->store, m->e) : rc;
    if (rc != 0) {
        return rc;
    }
    log_warn("%s belongs to the job again; %" PRIu64
             " rows that waited for it count as published. What was published there before is not "
             "computed again: only --fresh does that, from input that can be read again",
             m->target.folder, m->rows);
    return 1;
}

struct aside {
    const struct target *target;
    char *folder;
    uint64_t copied;
    struct error *e;
};

/* Each start gets a new folder, because the names of part files repeat after a restore. */
static int name_aside(struct aside *a)
{
    struct disk_entry entry = {.exists = true};
    int rc = 0;
    for (uint32_t n = 1; rc == 0 && entry.exists; n++) {
        OWNED char *name = text_format(".newer-%" PRIu32, n);
        memory_free(a->folder);
        a->folder = text_path(a->target->folder, name);
        rc = disk_stat(a->target->disk, a->folder, &entry, a->e);
    }
    return rc;
}

/* Copies a hidden file, because the start will cut or remove it, but may need its first rows. */
static int copy_unpublished(void *context, const char *name)
{
    struct aside *a = context;
    if (text_starts_with(name, STORE_FILE)) {
        return 0;
    }
    OWNED char *from = target_hidden_path(a->target, name);
    OWNED char *folder = text_path(a->folder, "unpublished");
    OWNED char *to = text_path(folder, name);
    a->copied++;
    int rc = disk_make_folder_safe(a->target->disk, folder, a->e);
    rc = rc == 0 ? tree_copy(from, to, a->e) : rc;
    return rc == 0 ? disk_sync_folder(a->target->disk, folder, a->e) : rc;
}

static int set_newer_aside(struct missing *m, const char *why, uint64_t *count)
{
    const struct target *t = &m->target;
    uint64_t epoch = m->give_up.env->epoch;
    struct aside a = {.target = t, .e = m->e};
    int rc = name_aside(&a);
    OWNED char *folder = a.folder;
    rc = rc == 0 ? target_remove_later(t, epoch, folder, count, m->e) : rc;
    if (rc == 0 && !m->is_lost && (m->is_of_copy || *count > 0)) {
        rc = disk_list(t->disk, t->hidden, copy_unpublished, &a, m->e);
    }
    uint64_t files = *count + a.copied;
    if (files > 0) {
        log_warn("%s: the results after batch %" PRIu64 " are set aside in %s (%" PRIu64
                 " %s), because %s; take the others from there",
                 t->folder, epoch, folder, files, files == 1 ? "file" : "files", why);
    }
    return rc;
}

static int remove_newer(struct missing *m, uint64_t *count)
{
    uint64_t epoch = m->give_up.env->epoch;
    int rc = target_remove_later(&m->target, epoch, NULL, count, m->e);
    if (rc == 0 && *count > 0) {
        log_warn("%s: %" PRIu64 " files of batches after %" PRIu64
                 " are removed, and computed again from the input",
                 m->target.folder, *count, epoch);
    }
    return rc;
}

/* Removes the results after the backup's epoch. The rewind is noted first, so that a kill cannot
 * hide it. The mark may be old or missing, so the files count too. @param count  out: of files */
static int go_back(struct missing *m, const char *why_kept, uint64_t *count)
{
    const struct output_env *env = m->give_up.env;
    int rc = m->mark.epoch > env->epoch ? 1 : target_has_later(&m->target, env->epoch, m->e);
    if (rc == 1 && env->ids != NULL) {
        rc = folder_mark_rewind(&m->target, batch_ids_current(env->ids), m->e);
    }
    if (rc < 0) {
        return rc;
    }
    return why_kept != NULL ? set_newer_aside(m, why_kept, count) : remove_newer(m, count);
}

/* The target keeps no `ids`: open files are checked without the mark, which may be a copy's. */
static int look_at_folder(struct missing *m)
{
    const struct output_env *env = m->give_up.env;
    int rc = folder_mark_lock(&m->target, env, m->e);
    m->target.ids = NULL;
    if (rc != 0) {
        return rc;
    }
    rc = target_check(&m->target, m->e);
    m->is_lost = rc == MILL_EREFUSED;
    rc = rc == 0 && env->ids != NULL ? folder_mark_read(&m->target, &m->mark, m->e) : rc;
    m->is_of_copy = !batch_ids_have(env->ids, m->mark.epoch, m->mark.id);
    return m->is_lost ? 0 : rc;
}

/* @return 1, or an error */
static int take_mark_over(struct missing *m, const struct output_env *env, bool again)
{
    m->target.ids = env->ids;
    if (again && m->is_of_copy) {
        folder_mark_warn_of_copy(&m->target, m->mark.epoch);
    }
    int rc = folder_mark_take_over(&m->target, m->e);
    return rc == 0 ? 1 : rc;
}

int resync_folder(const struct output_env *env, const char *folder, bool again,
                  const char *why_kept, struct error *e)
{
    struct missing m = {.e = e};
    m.target = target_of(env->disk, folder, env->store_id);
    uint64_t removed = 0;
    give_up_begin(&m.give_up, env);
    int rc = look_at_folder(&m);
    rc = rc == 0 && again && !m.is_lost ? go_back(&m, why_kept, &removed) : rc;
    rc = rc == 0 && again ? waiting_bring_back(env, &m.target, e) : rc;
    rc = rc == 0 ? open_file_each(env->store, check_open_file, &m, e) : rc;
    rc = rc == 0 ? give_up_manifests(&m.give_up, note_missing, &m, e) : rc;
    if (rc == 0 && (m.is_lost || m.files > 0)) {
        rc = again && m.files > 0 ? refuse(&m) : claim_again(&m);
    }
    if (rc >= 0 && (m.is_of_copy || (m.mark.is_swept && m.files > 0))) {
        rc = take_mark_over(&m, env, again);
    }
    if (rc >= 0 && again && m.is_lost) { /* only now is there a STORE to note the rewind in */
        rc = go_back(&m, why_kept, &removed);
        rc = rc == 0 ? 1 : rc;
    }
    give_up_end(&m.give_up);
    target_deinit(&m.target);
    return rc == 0 && removed > 0 ? 1 : rc;
}
