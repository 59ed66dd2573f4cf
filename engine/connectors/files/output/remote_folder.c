/*
 * to_files with `remote`: a folder that can be away, slow or full, such as a network mount. The
 * folder is a remote target (output/remote.h), so its rows wait in the data folder, and no commit
 * touches it.
 *
 *     out/.tidemill-mark/MARK                   "EPOCH MARK", a line end, the output's folder path
 *     out/.tidemill-mark/EPOCH MARK.json        rows that are being sent
 *     out/part-1a2b3c4d-0000000007-0000.json
 *
 * A transaction writes the rows to the hidden file, replaces MARK, and renames the file. Replacing
 * MARK is its commit: the next connection publishes the file that MARK names, and removes the other
 * files. So a part that a reader has taken away is never written again. A spool's files are staged
 * under the prefix "EPOCH MARK+" (connectors/files/output/staging.h).
 *
 * Two outputs of a job may reach one folder by different paths, and have the same marks. The path
 * in MARK keeps each output from mistaking the other's rows for its own.
 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/memory.h"
#include "base/text.h"
#include "connectors/files/output/old_parts.h"
#include "connectors/files/output/shared_folder.h"
#include "connectors/files/output/small_parts.h"
#include "connectors/files/output/staging.h"
#include "pipeline/client/s3/s3.h"
#include "pipeline/output/files/folder_lock.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/files/remote_roll.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/row_view.h"

#define MARK_FILE      "MARK"
#define MARK_BYTES_MAX (256 + PATH_MAX)

struct remote_folder {
    struct remote_roll base;
    struct target names;
    const struct disk *disk;
    const char *folder;
    char *hidden;
    struct old_parts old_parts; /* only the thread that sends sweeps them, so none locks them */
    struct small_parts small_parts;
};

static struct remote_folder *of(void *output)
{
    return output;
}

/* Any failure in the folder may be temporary, even a failed sync: the retry writes the file
 * again. */
static int as_down(int rc, struct error *e)
{
    return rc == 0 ? 0 : (e->code = MILL_EDOWN);
}

static int take_lock(const struct remote_folder *f, struct folder_lock **lock, struct error *e)
{
    return folder_lock_take(f->hidden, lock)
               ? 0
               : error_set(e, MILL_EDOWN, "another job is writing to %s", f->folder);
}

/* --- the mark --- */

/* @param other  out: the path in the mark, if it is that of another output of this store. @owns
 * the caller
 * @return 0, MILL_ENOENT: there is no mark, or the disk's error */
static int read_mark(const struct remote_folder *f, struct mark *found, char **other,
                     struct error *e)
{
    OWNED char *path = text_path(f->hidden, MARK_FILE);
    OWNED_BUFFER bytes = {.max = MARK_BYTES_MAX};
    int rc = disk_read(f->disk, path, &bytes, e);
    if (rc == 0 && bytes.size > 0) {
        OWNED char *text = memory_copy(bytes.data, bytes.size);
        const char *folder = text + mark_from_line(text, found);
        bool is_other =
            found->store_id == f->base.remote.base.env->store_id && strcmp(folder, f->folder) != 0;
        *other = is_other ? memory_text(folder) : NULL;
    }
    return rc;
}

static int write_mark(const struct remote_folder *f, const struct mark *mark, struct error *e)
{
    OWNED char *path = text_path(f->hidden, MARK_FILE);
    OWNED char *name = mark_to_line(mark);
    OWNED char *text = text_format("%s\n%s", name, f->folder);
    return disk_replace(f->disk, path, text, strlen(text), e);
}

/* --- hidden files --- */

/* Removes the hidden name if a crash has left one file under both names.
 * @return 0: removed; 1: `part` is another file */
static int drop_if_same(const struct disk *disk, const char *hidden, const char *part,
                        struct error *e)
{
    struct disk_entry a;
    struct disk_entry b;
    int rc = disk_stat(disk, hidden, &a, e);
    rc = rc == 0 ? disk_stat(disk, part, &b, e) : rc;
    if (rc == 0 && b.exists && a.device == b.device && a.inode == b.inode) {
        return disk_remove(disk, hidden, e);
    }
    return rc == 0 ? 1 : rc;
}

/* After --publish-again the batch's name may be taken. Then the name's last number is increased.
 * @param taken  out: the name that was tried last; the caller frees it */
static int take_free_name(const struct disk *disk, const char *path, const char *to, char **taken,
                          struct error *e)
{
    const char *digits = strrchr(to, '-') + 1;
    char *end = NULL;
    int rc = 1;
    for (unsigned long number = strtoul(digits, &end, 10); rc == 1; number++) {
        memory_free(*taken);
        *taken = text_format("%.*s%04lu%s", (int)(digits - to), to, number, end);
        rc = disk_rename_new(disk, path, *taken, e);
        rc = rc == 1 ? drop_if_same(disk, path, *taken, e) : rc;
    }
    return rc;
}

static int move_to_free_name(const struct disk *disk, const char *path, const char *to,
                             struct error *e)
{
    OWNED char *taken = NULL;
    return take_free_name(disk, path, to, &taken, e);
}

/* No later sync saves a name whose sync has failed. So the file is hidden again, and the next
 * connection renames it again. */
static int save_name(const struct remote_folder *f, const char *path, const char *part,
                     struct error *e)
{
    int rc = disk_sync_folder(f->disk, f->folder, e);
    if (rc != 0) {
        struct error ignored;
        (void)!disk_rename_new(f->disk, part, path, &ignored);
    }
    return rc;
}

static int give_name(const struct remote_folder *f, const struct mark *mark, const char *path,
                     struct error *e)
{
    struct disk_entry file;
    int rc = disk_stat(f->disk, path, &file, e);
    if (rc != 0) {
        return rc;
    }
    char name[PART_NAME_MAX];
    OWNED_TARGET t = target_of(f->disk, f->folder, mark->store_id);
    t.link = mark->link;
    OWNED char *extension = target_linked_extension(&t, strrchr(path, '.') + 1, file.size);
    target_part_name(&t, mark->epoch, 0, extension, name);
    OWNED char *part = text_path(f->folder, name);
    OWNED char *taken = NULL;
    rc = take_free_name(f->disk, path, part, &taken, e);
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_after_rename, e) : rc;
    rc = rc == 0 ? save_name(f, path, taken, e) : rc;
    return rc == 0 ? disk_sync_folder(f->disk, f->hidden, e) : rc;
}

/* @owns the caller */
static char *staging_prefix(const struct remote_folder *f, const struct mark *mark)
{
    OWNED char *name = mark_to_line(mark);
    return text_format("%s/%s+", f->hidden, name);
}

static int move_staged(const struct remote_folder *f, const struct mark *mark, struct error *e)
{
    OWNED char *prefix = staging_prefix(f, mark);
    struct staging s = {&f->names, prefix, move_to_free_name, NULL};
    int rc = staging_exists(&s, e);
    if (rc != 1) {
        return rc;
    }
    rc = staging_move(&s, e);
    return rc == 0 ? staging_forget(&s, e) : rc;
}

/* Writes the mark of an unfinished transaction again, since its sync may have failed. */
static int renew_mark(const struct remote_folder *f, const struct mark *mark, struct error *e)
{
    OWNED char *name = mark_to_line(mark);
    bool is_unfinished = false;
    int rc = 0;
    FOR_EACH_FILE (file, f->disk, f->hidden, &rc, e) {
        is_unfinished = is_unfinished || text_starts_with(file.name, name);
    }
    return rc == 0 && is_unfinished ? write_mark(f, mark, e) : rc;
}

/* Reads the mark, and ends the transaction that a crash or a failure interrupted. Needs the
 * lock. */
static int recover(const struct remote_folder *f, struct mark *found, char **other, struct error *e)
{
    int rc = read_mark(f, found, other, e);
    bool is_own = *other == NULL && found->store_id == f->base.remote.base.env->store_id;
    rc = rc == 0 && is_own ? as_down(renew_mark(f, found, e), e) : rc;
    rc = rc == 0 ? as_down(move_staged(f, found, e), e) : rc;
    if (rc != 0) {
        return rc;
    }
    OWNED char *name = mark_to_line(found);
    OWNED char *committed = text_format("%s.", name);
    FOR_EACH_FILE (file, f->disk, f->hidden, &rc, e) {
        if (text_starts_with(file.name, committed)) {
            rc = give_name(f, found, file.path, e);
        } else if (strcmp(file.name, MARK_FILE) != 0) {
            rc = disk_remove(f->disk, file.path, e);
        }
    }
    return rc;
}

/* --- rows --- */

struct copy {
    const struct disk *disk;
    struct disk_file file;
    uint64_t size;
};

static int copy_bytes(void *context, struct slice bytes, struct error *e)
{
    struct copy *c = context;
    int rc = FAILPOINT_RESULT(file_output_write, e);
    rc = rc == 0 ? disk_write(c->disk, &c->file, bytes.data, bytes.size, c->size, e) : rc;
    c->size += bytes.size;
    return as_down(rc, e);
}

static int copy_rows(struct copy *c, const struct publication *p, const char *path, struct error *e)
{
    int rc = as_down(disk_open(c->disk, path, DISK_CREATE, &c->file, e), e);
    for (; p != NULL && rc == 0; p = p->next) {
        rc = manifest_rows_each(c->disk, p->manifest, p->path, copy_bytes, c, e);
    }
    rc = rc == 0 ? as_down(disk_sync(c->disk, &c->file, e), e) : rc;
    disk_close(c->disk, &c->file);
    return rc;
}

static int commit_rows(const struct remote_folder *f, const struct mark *mark, struct error *e)
{
    int rc = disk_sync_folder(f->disk, f->hidden, e);
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_after_sync, e) : rc;
    rc = rc == 0 ? write_mark(f, mark, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_before_rename, e) : rc;
    return as_down(rc, e);
}

static int send_plain(struct remote_folder *f, const struct publication *p, const struct mark *mark,
                      struct error *e)
{
    OWNED char *name = mark_to_line(mark);
    OWNED char *format = memory_copy(p->manifest->part.data, p->manifest->part.size);
    OWNED char *path = text_format("%s/%s.%s", f->hidden, name, part_extension(format));
    struct copy copy = {.disk = f->disk, .file = {.fd = -1}};
    int rc = copy_rows(&copy, p, path, e);
    old_parts_count(&f->old_parts, copy.size);
    rc = rc == 0 ? commit_rows(f, mark, e) : rc;
    return rc == 0 ? as_down(give_name(f, mark, path, e), e) : rc;
}

static int send_spool(struct remote_folder *f, const struct publication *p, const struct mark *mark,
                      struct error *e)
{
    OWNED char *prefix = staging_prefix(f, mark);
    struct staging s = {&f->names, prefix, NULL, &f->old_parts};
    f->names.link = mark->link;
    int rc = staging_write(&s, p, mark->epoch, e);
    rc = rc == 0 ? commit_rows(f, mark, e) : rc;
    rc = rc == 0 ? move_staged(f, mark, e) : rc;
    return rc == MILL_ECORRUPT ? rc : as_down(rc, e);
}

/* An empty mount point must not get rows: they would be hidden when the folder comes back. */
static int say_away(const struct remote_folder *f, struct error *e)
{
    OWNED char *folder = text_shell_word(f->folder);
    return error_set(e, MILL_EDOWN,
                     "%s/" MARK_FILE " is missing; not mounted? If the folder was emptied, start "
                     "the job with --publish-again %s",
                     f->hidden, folder);
}

static int check_mark(const struct remote_folder *f, struct error *e)
{
    struct mark found = {0};
    OWNED char *other = NULL;
    int rc = recover(f, &found, &other, e);
    if (rc == 0 && (other != NULL || !mark_equals(&found, &f->base.remote.mark))) {
        return error_set(e, MILL_EDOWN, "the mark in %s has changed", f->folder);
    }
    return rc == MILL_ENOENT ? say_away(f, e) : as_down(rc, e);
}

static int meet_other(const struct remote_folder *f, const char *other, struct mark *found,
                      struct error *e)
{
    if (f->base.remote.overrides[OVERRIDE_PUBLISH_AGAIN]) {
        found->epoch = UINT64_MAX; /* a mark that is ahead gets replaced */
        return 0;
    }
    OWNED char *folder = text_shell_word(f->folder);
    return error_set(e, MILL_EREFUSED,
                     "%s and %s are one folder; give each output its own. If only the path has "
                     "changed, continue with --publish-again %s",
                     other, f->folder, folder);
}

/* --- struct remote_ops --- */

static int connect_folder(struct remote *r, struct mark *found, struct error *e)
{
    struct folder_lock *lock = NULL;
    OWNED char *other = NULL;
    int rc = take_lock(of(r), &lock, e);
    rc = rc == 0 ? recover(of(r), found, &other, e) : rc;
    folder_lock_release(lock);
    if (rc == MILL_ENOENT) {
        return remote_may_start_without(r) ? say_away(of(r), e) : 0;
    }
    return rc == 0 && other != NULL ? meet_other(of(r), other, found, e) : as_down(rc, e);
}

/* If a sync fails, this removes the empty folders, so that the next try makes them again. */
static int make_hidden(const struct remote_folder *f, struct error *e)
{
    struct disk_entry before = {.exists = true};
    int rc = disk_stat(f->disk, f->folder, &before, e);
    rc = rc == 0 ? disk_make_folder_safe(f->disk, f->hidden, e) : rc;
    struct error ignored;
    if (rc != 0 && disk_remove_folder(f->disk, f->hidden, &ignored) == 0 && !before.exists) {
        (void)!disk_remove_folder(f->disk, f->folder, &ignored);
    }
    return rc;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    const struct remote_folder *f = of(r);
    struct folder_lock *lock = NULL;
    struct mark replaced = {0};
    OWNED char *other = NULL;
    int rc = make_hidden(f, e);
    rc = rc == 0 ? take_lock(f, &lock, e) : rc;
    rc = rc == 0 ? recover(f, &replaced, &other, e) : rc;
    rc = rc == 0 || rc == MILL_ENOENT ? write_mark(f, mark, e) : rc;
    folder_lock_release(lock);
    return as_down(rc, e);
}

static void note_sent(struct remote_folder *f, const struct publication *p, uint64_t epoch,
                      uint64_t files)
{
    struct remote *r = &f->base.remote;
    int64_t time_ms = p->manifest->time_ms;
    uint64_t bytes = 0;
    for (; p != NULL; p = p->next) {
        row_counts_add_sent(&r->counts, r->base.graph, p->manifest->row_count);
        bytes += p->manifest->byte_count;
    }
    old_parts_published(&f->old_parts, epoch);
    small_parts_note(&f->small_parts, &r->base, time_ms, files, bytes,
                     old_parts_are_fewer(&f->old_parts, SMALL_PARTS_MAX));
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    (void)skipped;
    struct remote_folder *f = of(r);
    struct mark mark = remote_mark_after(r, remote_last_manifest(r, p), MARK_ALL_ROWS);
    uint64_t before = f->old_parts.files;
    struct folder_lock *lock = NULL;
    int rc = take_lock(f, &lock, e);
    rc = rc == 0 ? check_mark(f, e) : rc;
    if (rc == 0) {
        rc = slice_is(p->manifest->part, SPOOL) ? send_spool(f, p, &mark, e)
                                                : send_plain(f, p, &mark, e);
    }
    if (rc == 0) {
        note_sent(f, p, mark.epoch, f->old_parts.files - before);
    }
    folder_lock_release(lock);
    return rc;
}

/* Nothing stays open between two calls, so the folder can be unmounted. */
static const struct remote_ops folder_ops = {
    .connect = connect_folder,
    .put_mark = put_mark,
    .send = send_rows,
    .takes_many = true,
};

/* --- struct output_ops --- */

static int open_output(struct output *o, struct error *e)
{
    struct remote_folder *f = of(o);
    f->disk = o->env->disk;
    f->folder = o->graph->target;
    f->hidden = text_path(f->folder, REMOTE_HIDDEN_FOLDER);
    f->names = target_of(f->disk, f->folder, o->env->store_id);
    old_parts_open(&f->old_parts, o, &f->names);
    return remote_roll_open(o, e);
}

static int prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    old_parts_see_time(&of(o)->old_parts, epoch->clock_ms);
    return remote_roll_prepare(o, epoch, rows, manifest, e);
}

static void close_output(struct output *o)
{
    remote_roll_close(o);
    old_parts_close(&of(o)->old_parts);
    target_deinit(&of(o)->names);
    memory_free(of(o)->hidden);
}

static const struct manifest_ops manifests = {
    .number = 16,
    .framing = ROWS_LINES,
    .publish = remote_publish,
};

static bool stands_in(const struct graph_output *graph)
{
    return strcmp(graph->kind, "to_files") == 0 && settings_flag(&graph->settings, "remote") &&
           !s3_is_url(graph->target);
}

const struct output_ops output_to_remote_files = {
    .name = "to_remote_files",
    .view = &row_view_of_lines,
    .forwarded = &output_to_shared_files,
    .stands_in = stands_in,
    .size = sizeof(struct remote_folder),
    .framing = ROWS_LINES,
    .manifests = {&manifests},
    .remote = &folder_ops,
    .open = open_output,
    .close = close_output,
    .prepare = prepare,
    .commit_into = remote_roll_commit_into,
    .committed = remote_roll_committed,
    .is_idle = remote_roll_is_idle,
    .keeps = remote_roll_keeps,
    .finish_removed = remote_roll_finish,
    .give_up = remote_roll_give_up,
};
