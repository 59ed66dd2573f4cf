#include "connectors/files/output/staging.h"

#include <inttypes.h>

#include "base/failpoint.h"
#include "base/text.h"
#include "base/tree.h"
#include "connectors/files/output/old_parts.h"
#include "pipeline/data/lines.h"
#include "pipeline/output/forms/convert.h"

/* With more files, one sync of the file system is faster than a sync of each file. */
#define SINGLE_SYNCS_MAX 256

static bool syncs_singly(const struct disk *disk, uint64_t index)
{
    return index < SINGLE_SYNCS_MAX || disk->ops != NULL;
}

static int sync_rest(const struct staging *s, uint64_t count, struct error *e)
{
    const struct target *t = s->target;
    return syncs_singly(t->disk, count) ? 0 : tree_sync_file_system(t->folder, e);
}

/* @owns the caller; the same for list_path */
static char *file_path(const struct staging *s, uint64_t index)
{
    return text_format("%s.%" PRIu64, s->prefix, index);
}

static char *list_path(const struct staging *s)
{
    return text_format("%s.list", s->prefix);
}

static int sync_hidden(const struct staging *s, struct error *e)
{
    OWNED char *hidden = text_folder_of(s->prefix);
    return disk_sync_folder(s->target->disk, hidden, e);
}

int staging_exists(const struct staging *s, struct error *e)
{
    OWNED char *path = list_path(s);
    struct disk_entry entry;
    int rc = disk_stat(s->target->disk, path, &entry, e);
    return rc == 0 ? entry.exists : rc;
}

int staging_forget(const struct staging *s, struct error *e)
{
    OWNED char *path = list_path(s);
    return disk_remove(s->target->disk, path, e);
}

/* --- writing --- */

struct writing {
    struct file_sink sink;
    const struct staging *staging;
    const struct disk *disk;
    uint64_t epoch;
    uint64_t count; /* of files that are complete */
    struct disk_file file;
    uint64_t file_size;
    struct disk_file list;
    uint64_t list_size;
};

static int begin_file(struct file_sink *sink, const struct converted_file *file, struct error *e)
{
    struct writing *w = (struct writing *)sink;
    char name[PART_NAME_MAX];
    target_part_name(w->staging->target, w->epoch, file->number, file->extension, name);
    OWNED char *line = text_format("%s%s\n", file->folder, name);
    OWNED char *path = file_path(w->staging, w->count);
    int rc = disk_write(w->disk, &w->list, line, strlen(line), w->list_size, e);
    w->list_size += strlen(line);
    w->file_size = 0;
    return rc == 0 ? disk_open(w->disk, path, DISK_CREATE, &w->file, e) : rc;
}

static int write_file(struct file_sink *sink, struct slice bytes, struct error *e)
{
    struct writing *w = (struct writing *)sink;
    int rc = FAILPOINT_RESULT(file_output_write, e);
    rc = rc == 0 ? disk_write(w->disk, &w->file, bytes.data, bytes.size, w->file_size, e) : rc;
    w->file_size += bytes.size;
    return rc;
}

static int end_file(struct file_sink *sink, struct error *e)
{
    struct writing *w = (struct writing *)sink;
    int rc = syncs_singly(w->disk, w->count++) ? disk_sync(w->disk, &w->file, e) : 0;
    disk_close(w->disk, &w->file);
    if (w->staging->old_parts != NULL) {
        old_parts_count(w->staging->old_parts, w->file_size);
    }
    return rc;
}

int staging_write(const struct staging *s, const struct publication *p, uint64_t epoch,
                  struct error *e)
{
    struct writing w = {.sink = {begin_file, write_file, end_file},
                        .staging = s,
                        .disk = s->target->disk,
                        .epoch = epoch,
                        .file = {.fd = -1}};
    OWNED char *list = list_path(s);
    OWNED char *draft = text_format("%s.draft", s->prefix);
    int rc = disk_open(w.disk, draft, DISK_CREATE, &w.list, e);
    rc = rc == 0 ? spool_convert(p, &w.sink, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_before_sync, e) : rc;
    rc = rc == 0 ? disk_sync(w.disk, &w.list, e) : rc;
    disk_close(w.disk, &w.file);
    disk_close(w.disk, &w.list);
    rc = rc == 0 ? sync_rest(s, w.count, e) : rc;
    rc = rc == 0 ? sync_hidden(s, e) : rc;
    if (rc == 0) {
        return disk_rename(w.disk, draft, list, e);
    }
    for (uint64_t i = 0; i <= w.count; i++) { /* the disk may be full */
        OWNED char *path = file_path(s, i);
        (void)disk_remove(w.disk, path, NULL);
    }
    return rc;
}

/* --- moving --- */

struct walk {
    const struct staging *staging;
    /* @param from  NULL: the file was moved before */
    int (*visit)(const struct walk *w, const char *from, const char *to, struct error *e);
    struct lines lines;
    uint64_t index;
};

static int walk_chunk(void *context, struct slice bytes, struct error *e)
{
    struct walk *w = context;
    const struct target *t = w->staging->target;
    int rc = 0;
    w->lines.piece = bytes;
    for (struct slice line; rc == 0 && lines_next(&w->lines, &line) == 1; w->index++) {
        OWNED char *from = file_path(w->staging, w->index);
        OWNED char *to = text_format("%s/%.*s", t->folder, (int)line.size, line.data);
        struct disk_entry entry;
        rc = disk_stat(t->disk, from, &entry, e);
        rc = rc == 0 ? w->visit(w, entry.exists ? from : NULL, to, e) : rc;
    }
    return rc;
}

static int walk_list(struct walk w, struct error *e)
{
    OWNED char *path = list_path(w.staging);
    w.lines.held.max = LIMIT_RECORD_BYTES_MAX;
    int rc = file_pieces_each(w.staging->target->disk, path, walk_chunk, &w, e);
    buffer_deinit(&w.lines.held);
    return rc == 0 ? sync_rest(w.staging, w.index, e) : rc;
}

/* No later sync saves a name whose sync has failed, so the next try must make the folders again. */
static void remove_empty_partition(const struct target *t, const char *to)
{
    struct error ignored;
    OWNED char *path = text_folder_of(to);
    while (strlen(path) > strlen(t->folder) && disk_remove_folder(t->disk, path, &ignored) == 0) {
        *strrchr(path, '/') = '\0';
    }
}

static int make_partition(const struct walk *w, const char *from, const char *to, struct error *e)
{
    const struct target *t = w->staging->target;
    OWNED char *path = text_folder_of(to);
    int rc = from == NULL ? 0 : disk_make_folder(t->disk, path, e);
    bool must_sync = from != NULL && syncs_singly(t->disk, w->index);
    for (size_t end = strlen(path); must_sync && rc == 0 && end >= strlen(t->folder); end--) {
        if (path[end] == '/') {
            path[end] = '\0';
            rc = disk_sync_folder(t->disk, path, e);
        }
    }
    if (rc != 0 && must_sync) {
        remove_empty_partition(t, to);
    }
    return rc;
}

/* Stages a file again after the sync of its new name has failed, so the next try moves it. */
static void move_back(const struct disk *disk, const char *from, const char *to,
                      const struct disk_entry *staged)
{
    struct error ignored;
    struct disk_entry moved;
    if (disk_stat(disk, to, &moved, &ignored) == 0 && moved.exists &&
        moved.device == staged->device && moved.inode == staged->inode) {
        (void)!disk_rename_new(disk, to, from, &ignored);
    }
}

/* A reader may remove a partition at any time. */
static int move_file(const struct walk *w, const char *from, const char *to, struct error *e)
{
    const struct disk *disk = w->staging->target->disk;
    OWNED char *folder = text_folder_of(to);
    struct disk_entry staged = {0};
    int rc = from != NULL && syncs_singly(disk, w->index) ? disk_stat(disk, from, &staged, e) : 0;
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_before_rename, e) : rc;
    rc = rc == 0 && from != NULL ? w->staging->move(disk, from, to, e) : rc;
    if (rc == MILL_ENOENT) {
        rc = disk_make_folder_safe(disk, folder, e);
        rc = rc == 0 ? w->staging->move(disk, from, to, e) : rc;
    }
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_after_rename, e) : rc;
    if (rc != 0 || !syncs_singly(disk, w->index)) {
        return rc;
    }
    rc = disk_sync_folder(disk, folder, e);
    if (rc != 0 && staged.exists) {
        move_back(disk, from, to, &staged);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

/* Syncs the list and the new folders before any file moves, or a crash may repeat or lose a
 * file. */
int staging_move(const struct staging *s, struct error *e)
{
    int rc = sync_hidden(s, e);
    rc = rc == 0 ? walk_list((struct walk){.staging = s, .visit = make_partition}, e) : rc;
    rc = rc == 0 ? walk_list((struct walk){.staging = s, .visit = move_file}, e) : rc;
    return rc == 0 ? sync_hidden(s, e) : rc;
}
