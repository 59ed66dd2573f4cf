/*
 * to_files in a cluster: a folder that several instances may try to write at once.
 *
 *     out/.tidemill-1a2b3c4d/head-VERSION      connectors/files/output/folder_head.h
 *     out/.tidemill-1a2b3c4d/VERSION.mark      "EPOCH MARK", a line end, the learned columns
 *     out/.tidemill-1a2b3c4d/VERSION.list      and the other files of staging.h
 *     out/.tidemill-mark/MARK                  the folder's owner, as in remote_folder.c
 *     out/part-1a2b3c4d-0000000007-0000.json   7 is the version's number
 *
 * A transaction stages its files, swaps the head, and gives the files their names. Any instance
 * that reads the head finishes that last step. A staged file can be renamed only once, so a part
 * appears once, even if a reader takes it away before a frozen instance wakes.
 */
#include "connectors/files/output/shared_folder.h"

#include <stdlib.h>

#include "base/failpoint.h"
#include "base/text.h"
#include "connectors/files/output/folder_head.h"
#include "connectors/files/output/old_parts.h"
#include "connectors/files/output/small_parts.h"
#include "connectors/files/output/staging.h"
#include "pipeline/output/files/folder_mark.h"
#include "pipeline/output/remote.h"

#define OWNER_FILE     REMOTE_HIDDEN_FOLDER "/MARK"
#define MARK_ENDING    ".mark"
#define TEXT_BYTES_MAX (KIB + LIMIT_RECORD_BYTES_MAX)

struct shared_folder {
    struct remote remote;
    struct target names;
    struct folder_head head;
    struct small_parts small_parts;
};

static struct shared_folder *of(void *output)
{
    return output;
}

/* @param text  out. @owns the caller */
static int read_text(const struct disk *disk, const char *path, char **text, struct error *e)
{
    OWNED_BUFFER bytes = {.max = TEXT_BYTES_MAX};
    int rc = disk_read(disk, path, &bytes, e);
    *text = memory_copy(bytes.size > 0 ? bytes.data : "", bytes.size);
    return rc;
}

/* --- the folder's owner --- */

/* Visits the STORE files of jobs that run outside a cluster.
 * @param found  NULL: rename the files, which stops their jobs */
static int visit_stores(const struct target *t, struct mark *found, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (hidden, t->disk, t->folder, &rc, e) {
        if (!text_starts_with(hidden.name, HIDDEN_PREFIX)) {
            continue;
        }
        OWNED char *path = text_path(hidden.path, STORE_FILE);
        OWNED char *text = NULL;
        rc = read_text(t->disk, path, &text, e);
        if (rc == 0 && found == NULL) {
            OWNED char *aside = text_format("%s.former", path);
            rc = disk_rename(t->disk, path, aside, e);
            rc = rc == 0 ? disk_sync_folder(t->disk, hidden.path, e) : rc;
        } else if (rc == 0) {
            struct folder_mark mark;
            rc = folder_mark_read(&(struct target){.disk = t->disk, .hidden = hidden.path}, &mark,
                                  e);
            *found =
                (struct mark){strtoull(text, NULL, 16), mark.epoch, MARK_ALL_ROWS, .id = mark.id};
        }
        rc = rc == MILL_ENOENT ? 0 : rc;
    }
    return rc;
}

/* If another store owns the folder, replaces `found` with that store's mark. */
static int find_owner(const struct target *t, struct mark *found, struct error *e)
{
    OWNED char *path = text_path(t->folder, OWNER_FILE);
    OWNED char *text = NULL;
    struct mark owner = {0};
    int rc = read_text(t->disk, path, &text, e);
    (void)mark_from_line(text, &owner);
    if (rc == 0 || rc == MILL_ENOENT) {
        rc = visit_stores(t, &owner, e);
    }
    *found = owner.store_id != 0 && owner.store_id != t->store_id ? owner : *found;
    return rc == MILL_ENOENT ? 0 : rc;
}

static int become_owner(const struct shared_folder *f, struct folder_version next, struct error *e)
{
    const struct target *t = &f->names;
    OWNED char *folder = text_path(t->folder, REMOTE_HIDDEN_FOLDER);
    OWNED char *path = text_path(t->folder, OWNER_FILE);
    OWNED char *draft = folder_head_path(&f->head, next, ".owner");
    OWNED char *line = mark_to_line(&(struct mark){t->store_id, .rows = MARK_ALL_ROWS});
    int rc = disk_make_folder_safe(t->disk, t->hidden, e);
    rc = rc == 0 ? disk_make_folder_safe(t->disk, folder, e) : rc;
    rc = rc == 0 ? folder_head_write(&f->head, next, ".owner", line, e) : rc;
    rc = rc == 0 ? disk_rename(t->disk, draft, path, e) : rc;
    rc = rc == 0 ? disk_sync_folder(t->disk, folder, e) : rc;
    return rc == 0 ? visit_stores(t, NULL, e) : rc;
}

/* --- a transaction --- */

/* Not disk_rename_new: on NFS that function makes a link first, which a second instance could
 * repeat. A name is taken only if the hidden folder was deleted, or if a crash has left the file
 * under both names. */
static int move_once(const struct disk *disk, const char *from, const char *to, struct error *e)
{
    const char *digits = strrchr(to, '-') + 1;
    char *end = NULL;
    struct disk_entry ours;
    int rc = disk_stat(disk, from, &ours, e);
    for (unsigned long number = strtoul(digits, &end, 10); rc == 0 && ours.exists; number++) {
        OWNED char *part = text_format("%.*s%04lu%s", (int)(digits - to), to, number, end);
        struct disk_entry other;
        rc = disk_stat(disk, part, &other, e);
        if (rc == 0 && !other.exists) {
            return disk_rename(disk, from, part, e);
        }
        if (rc == 0 && other.device == ours.device && other.inode == ours.inode) {
            return disk_remove(disk, from, e);
        }
    }
    return rc;
}

static int finish(const struct shared_folder *f, struct error *e)
{
    OWNED char *prefix = folder_head_path(&f->head, f->head.version, "");
    struct staging s = {&f->names, prefix, move_once, NULL};
    int rc = staging_exists(&s, e);
    rc = rc == 1 ? staging_move(&s, e) : rc;
    return rc == 0 ? folder_head_sweep(&f->head, e) : rc;
}

/* Discards the files of a failed attempt. Only a commit sweeps, so retries would otherwise pile up
 * files on a disk that may be full. */
static int give_up(const struct shared_folder *f, struct folder_version next, int rc)
{
    folder_head_discard(&f->head, next);
    return rc;
}

static int commit(struct shared_folder *f, struct folder_version next, const struct mark *mark,
                  const struct buffer *columns, struct error *e)
{
    OWNED char *line = mark_to_line(mark);
    OWNED char *text =
        text_format("%s\n%.*s", line, (int)columns->size, columns->size > 0 ? columns->data : "");
    int rc = folder_head_write(&f->head, next, MARK_ENDING, text, e);
    rc = rc == 0 ? folder_head_swap(&f->head, next, e) : give_up(f, next, rc);
    return rc == MILL_ENOENT ? remote_mark_changed(&f->remote, e) : rc;
}

/* --- struct remote_ops --- */

static int read_version(struct shared_folder *f, struct mark *found, struct error *e)
{
    OWNED char *path = folder_head_path(&f->head, f->head.version, MARK_ENDING);
    OWNED char *text = NULL;
    int rc = read_text(f->head.disk, path, &text, e);
    const char *columns = text + mark_from_line(text, found);
    remote_shared_copy(&f->remote.shared->columns, slice_of(columns));
    return rc == 0 ? finish(f, e) : rc;
}

/* The head is read before the owner, and written after the owner. So an instance that has seen the
 * former owner cannot swap a head that another instance has written since. */
static int read_mark(struct remote *r, struct mark *found, struct error *e)
{
    struct shared_folder *f = of(r);
    int rc = folder_head_read(&f->head, e);
    rc = rc == 0 && f->head.version.number > 0 ? read_version(f, found, e) : rc;
    return rc == 0 ? find_owner(&f->names, found, e) : rc;
}

static int swap_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct folder_version next = folder_head_next(&of(r)->head);
    int rc = become_owner(of(r), next, e);
    return rc == 0 ? commit(of(r), next, mark, &r->shared->columns, e) : give_up(of(r), next, rc);
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    (void)skipped;
    struct shared_folder *f = of(r);
    struct mark mark = remote_mark_after(r, p->manifest, MARK_ALL_ROWS);
    struct folder_version next = folder_head_next(&f->head);
    OWNED char *prefix = folder_head_path(&f->head, next, "");
    struct old_parts written = {0}; /* only counts */
    int rc = staging_write(&(struct staging){&f->names, prefix, NULL, &written}, p, next.number, e);
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_after_sync, e) : rc;
    rc = rc == 0 ? commit(f, next, &mark, &r->shared->next_columns, e) : give_up(f, next, rc);
    if (rc != 0) {
        return rc;
    }
    row_counts_add_sent(&r->counts, r->base.graph, p->manifest->row_count);
    small_parts_note(&f->small_parts, &r->base, p->manifest->time_ms, written.files,
                     p->manifest->byte_count, false);
    return finish(f, e);
}

static const struct remote_ops folder_ops = {
    .connect = read_mark,
    .read_mark = read_mark,
    .swap_mark = swap_mark,
    .send = send_rows,
};

/* --- struct output_ops --- */

static int open_output(struct output *o, struct error *e)
{
    struct shared_folder *f = of(o);
    f->names = target_of(o->env->disk, o->graph->target, o->env->store_id);
    f->head = (struct folder_head){.disk = o->env->disk, .folder = f->names.hidden};
    return remote_open(o, e);
}

static void close_output(struct output *o)
{
    remote_close(o);
    target_deinit(&of(o)->names);
}

const struct output_ops output_to_shared_files = {
    .name = "to_files",
    .size = sizeof(struct shared_folder),
    .framing = ROWS_LINES,
    .remote = &folder_ops,
    .open = open_output,
    .close = close_output,
};
