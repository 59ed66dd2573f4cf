#include "pipeline/output/files/part.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/flow/reject_outputs.h"
#include "pipeline/output/files/folder_mark.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/manifest.h"
#include "pipeline/state/meta.h"

const char *part_extension(const char *format)
{
    return strcmp(format, "json") == 0 ? "json" : "txt";
}

/* --- writing --- */

/* Checks that the file is at its path: the target's folder may have been replaced since the file
 * was opened. Otherwise publishing would find the file missing, and assume that it was published
 * before. */
static int see_file(const struct target *t, const char *path, uint64_t size, struct error *e)
{
    struct disk_entry entry;
    int rc = target_check(t, e);
    rc = rc == 0 ? disk_stat(t->disk, path, &entry, e) : rc;
    if (rc == 0 && (!entry.exists || entry.size != size)) {
        rc = error_set(e, MILL_EREFUSED,
                       "%s is not what was just written; was its folder replaced?", path);
    }
    return rc;
}

int part_write_file(const struct disk *disk, const struct part *part, const char *path,
                    struct rows_reader *rows, struct rows_sum *sum, struct error *e)
{
    struct disk_file file;
    struct rows_destination to = {disk, &file, part->offset, part->sum};
    int rc = disk_open(disk, path, part->offset == 0 ? DISK_CREATE : DISK_UPDATE, &file, e);
    rc = rc == 0 && part->offset > 0 ? disk_truncate(disk, &file, part->offset, e) : rc;
    rc = rc == 0 ? rows_file_write(&to, rows, sum, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_before_sync, e) : rc;
    rc = rc == 0 ? disk_sync(disk, &file, e) : rc;
    disk_close(disk, &file);
    return rc;
}

int part_write(const struct target *t, const struct part *part, struct rows_reader *rows,
               struct rows_sum *sum, struct error *e)
{
    OWNED char *path = target_hidden_path(t, part->name);
    int rc = folder_mark_check(t, e);
    rc = rc == 0 ? part_write_file(t->disk, part, path, rows, sum, e) : rc;
    rc = rc == 0 ? disk_sync_folder(t->disk, t->hidden, e) : rc;
    rc = rc == 0 ? see_file(t, path, part->offset + sum->byte_count, e) : rc;
    return rc == 0 ? FAILPOINT_RESULT(file_output_after_sync, e) : rc;
}

int part_write_epoch(const struct target *t, struct manifest *m, char name[PART_NAME_MAX],
                     struct rows_reader *rows, struct error *e)
{
    struct rows_sum sum = {0};
    snprintf(name, PART_NAME_MAX, "epoch-%" PRIu16 "-%010" PRIu64, m->output, m->epoch);
    int rc = part_write(t, &(struct part){.name = name}, rows, &sum, e);
    m->file = slice_of(name);
    m->row_count = sum.row_count;
    m->byte_count = sum.byte_count;
    m->checksum = sum.checksum;
    return rc;
}

/* --- publishing --- */

static bool is_in_data_folder(const struct manifest *m)
{
    return m->output == REJECT_OUTPUTS_DEAD_NUMBER || m->output == REJECT_OUTPUTS_LATE_NUMBER;
}

/* The engine's own outputs are in the data folder, which may have moved since. */
static char *find_folder(const struct output_env *env, const struct manifest *m)
{
    char *folder = memory_copy(m->folder.data, m->folder.size);
    if (!is_in_data_folder(m)) {
        return folder;
    }
    const char *slash = strrchr(folder, '/');
    char *moved = text_path(env->data_folder, slash == NULL ? folder : slash + 1);
    memory_free(folder);
    return moved;
}

struct target part_target(const struct output_env *env, const struct manifest *m)
{
    OWNED char *folder = find_folder(env, m);
    struct target t = target_of(env->disk, folder, env->store_id);
    t.ids = is_in_data_folder(m) ? NULL : env->ids;
    return t;
}

bool part_is_spool(const struct manifest *m)
{
    OWNED char *name = memory_copy(m->name.data, m->name.size);
    return m->kind == MANIFEST_PART && text_ends_with(name, "." SPOOL);
}

char *part_published_path(const struct manifest *m)
{
    const char *slash = m->part.size > 0 ? "/" : "";
    OWNED char *folder = memory_copy(m->folder.data, m->folder.size);
    OWNED char *name = text_format("%.*s%s%.*s", (int)m->name.size, m->name.data, slash,
                                   (int)m->part.size, m->part.data);
    char store8[STORE8_BYTES + 1];
    uint64_t epoch = 0;
    if (part_is_spool(m) && target_parse_part(name, store8, &epoch)) {
        return text_format("%s/" HIDDEN_PREFIX "%s/%.*s.done", folder, store8, (int)m->file.size,
                           m->file.data);
    }
    return text_path(folder, name);
}

char *part_find_file(const struct output_env *env, const struct manifest *m)
{
    if (m->file.size == 0) {
        return NULL;
    }
    OWNED_TARGET t = part_target(env, m);
    OWNED char *name = memory_copy(m->file.data, m->file.size);
    return target_hidden_path(&t, name);
}

static int check_waiting(const struct target *t, const struct output_env *env,
                         const struct manifest *m, struct error *e)
{
    OWNED char *folder = memory_copy(m->folder.data, m->folder.size);
    if ((m->kind != MANIFEST_PART && m->kind != MANIFEST_FOLDER) || m->file.size == 0 ||
        !text_same_path(folder, t->folder)) {
        return 0;
    }
    OWNED char *path = part_find_file(env, m);
    OWNED char *to = part_published_path(m);
    struct disk_entry entry;
    int rc = disk_stat(t->disk, path, &entry, e);
    return rc == 0 && !entry.exists ? folder_mark_missing(t, m, to, e) : rc;
}

/* This cannot wait until the files are published: the next commit moves the mark past them. */
int part_join_target(struct target *t, const struct output_env *env, struct error *e)
{
    struct folder_mark mark = {0};
    int rc = folder_mark_lock(t, env, e);
    rc = rc == 0 ? folder_mark_check(t, e) : rc;
    rc = rc == 0 ? folder_mark_follow_rewinds(t, e) : rc;
    rc = rc == 0 && t->ids != NULL ? folder_mark_read(t, &mark, e) : rc;
    if (rc != 0 || !mark.is_swept) {
        return rc;
    }
    struct store_key from = store_key_outbox(mark.epoch + 1, 0);
    OWNED_ITERATOR *i =
        store_iterate(env->store, STORE_OUTBOX, store_key_slice(&from), (struct slice){"", 0});
    struct slice key;
    struct slice value;
    struct manifest m;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        rc = manifest_decode(value, &m, e);
        rc = rc == 0 ? check_waiting(t, env, &m, e) : rc;
    }
    return rc;
}

int part_drop_other_name(const struct disk *disk, const char *name, const char *other,
                         struct error *e)
{
    OWNED char *folder = text_folder_of(name);
    int rc = disk_sync_folder(disk, folder, e);
    return rc == 0 ? disk_remove(disk, other, e) : rc;
}

/* The final name exists already. If it is this file (a crash, or a rename that failed half-way,
 * left both names), removes the hidden name. Another file is never replaced. */
static int settle_taken(const struct publication *p, const char *to, struct error *e)
{
    const struct disk *disk = p->env->disk;
    const struct manifest *m = p->manifest;
    struct disk_entry entry;
    int rc = disk_stat(disk, to, &entry, e);
    bool may_be_ours = rc == 0 && !entry.is_folder && entry.size == m->byte_count;
    rc = may_be_ours ? manifest_rows_check(disk, m, to, e) : rc;
    if (rc == MILL_ECORRUPT || (rc == 0 && !may_be_ours)) {
        rc = error_set(
            e, MILL_EREFUSED,
            "%.*s: the rows of batch %" PRIu64
            " wait to become %s, and another file has that name; move it away and start again",
            (int)m->label.size, m->label.data, m->epoch, to);
    }
    return rc == 0 ? part_drop_other_name(disk, to, p->path, e) : rc;
}

int part_begin_publishing(const struct publication *p, const struct target *t, const char *to,
                          struct error *e)
{
    struct disk_entry entry;
    int rc = disk_stat(t->disk, p->path, &entry, e);
    /* Check the folder after the stat: if it was gone then, the missing file proves nothing. */
    rc = rc == 0 ? target_check(t, e) : rc;
    if (rc != 0 || !entry.exists) {
        /* A file that has left our hidden folder was published, unless a copy removed it. */
        return rc == 0 ? folder_mark_missing(t, p->manifest, to, e) : rc;
    }
    /* Check an earlier run's file now: after the rename it is too late. */
    rc = p->is_old ? manifest_rows_check(t->disk, p->manifest, p->path, e) : 0;
    rc = rc == 0 ? folder_mark_publish(t, p->manifest, e) : rc;
    return rc == 0 ? 1 : rc;
}

int part_publish(const struct publication *p, const struct target *t, const char *to,
                 struct error *e)
{
    int rc = part_begin_publishing(p, t, to, e);
    if (rc != 1) {
        return rc;
    }
    rc = FAILPOINT_RESULT(file_output_before_rename, e);
    rc = rc == 0 ? disk_rename_new(t->disk, p->path, to, e) : rc;
    rc = rc == 1 ? settle_taken(p, to, e) : rc;
    return rc == 0 ? FAILPOINT_RESULT(file_output_after_rename, e) : rc;
}
