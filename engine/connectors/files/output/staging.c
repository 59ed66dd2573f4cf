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
    const char *extension;
    struct disk_file list;
    uint64_t list_size;
};

static int add_to_list(struct writing *w, const char *text, struct error *e)
{
    int rc = disk_write(w->disk, &w->list, text, strlen(text), w->list_size, e);
    w->list_size += strlen(text);
    return rc;
}

static int begin_file(struct file_sink *sink, const struct converted_file *file, struct error *e)
{
    struct writing *w = (struct writing *)sink;
    char name[PART_NAME_MAX];
    target_part_name(w->staging->target, w->epoch, file->number, "", name);
    OWNED char *stem = text_format("%s%s", file->folder, name);
    OWNED char *path = file_path(w->staging, w->count);
    int rc = add_to_list(w, stem, e);
    w->file_size = 0;
    w->extension = file->extension;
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
    OWNED char *extension =
        target_linked_extension(w->staging->target, w->extension, sink->plain_bytes);
    OWNED char *line_end = text_format("%s\n", extension);
    int rc = syncs_singly(w->disk, w->count++) ? disk_sync(w->disk, &w->file, e) : 0;
    rc = rc == 0 ? add_to_list(w, line_end, e) : rc;
    disk_close(w->disk, &w->file);
    if (w->staging->old_parts != NULL) {
        old_parts_count(w->staging->old_parts, w->file_size);
    }
    return rc;
}

int staging_write(const struct staging *s, const struct publication *p, uint64_t epoch,
                  struct error *e)
{
    struct writing w = {
        .sink = {begin_file, write_file, end_file, .wants_one_file = s->target->link.number > 0},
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

struct move {
    char *from;
    char *to;
    char *folder;              /* of `to` */
    struct disk_entry staged;  /* it does not exist if the file was moved before */
    const struct move *before; /* in its group; or NULL */
};

/* No later sync saves a name whose sync has failed. So a step is undone then, and the next try
 * makes the name again. */
struct step {
    int (*act)(const struct staging *s, const struct move *m, struct error *e);
    int (*save)(const struct staging *s, const struct move *m, struct error *e);
    void (*undo)(const struct staging *s, const struct move *m);
};

/* A step acts on a group of files before it saves any, since then one sync does the work of all. */
struct walk {
    const struct staging *staging;
    const struct step *step;
    struct lines lines;
    uint64_t index;
    struct move group[SINGLE_SYNCS_MAX];
    uint32_t count;
};

static int save_group(struct walk *w, struct error *e)
{
    int rc = 0;
    for (struct move *m = w->group; m < w->group + w->count; m++) {
        rc = rc == 0 ? w->step->save(w->staging, m, e) : rc;
        if (rc != 0 && m->staged.exists) {
            w->step->undo(w->staging, m);
        }
    }
    for (struct move *m = w->group; m < w->group + w->count; m++) {
        memory_free(m->from);
        memory_free(m->to);
        memory_free(m->folder);
    }
    w->count = 0;
    return rc;
}

static int walk_chunk(void *context, struct slice bytes, struct error *e)
{
    struct walk *w = context;
    const struct target *t = w->staging->target;
    int rc = 0;
    w->lines.piece = bytes;
    for (struct slice line; rc == 0 && lines_next(&w->lines, &line) == 1; w->index++) {
        struct move *m = &w->group[w->count++];
        *m = (struct move){file_path(w->staging, w->index),
                           .to = text_format("%s/%.*s", t->folder, (int)line.size, line.data)};
        m->folder = text_folder_of(m->to);
        m->before = m > w->group ? m - 1 : NULL;
        rc = disk_stat(t->disk, m->from, &m->staged, e);
        rc = rc == 0 && m->staged.exists ? w->step->act(w->staging, m, e) : rc;
        rc = rc == 0 && w->count == SINGLE_SYNCS_MAX ? save_group(w, e) : rc;
    }
    return rc;
}

static int walk_list(const struct staging *s, const struct step *step, struct error *e)
{
    OWNED char *path = list_path(s);
    struct walk w = {s, step, .lines.held.max = LIMIT_RECORD_BYTES_MAX};
    struct error ignored;
    int rc = file_pieces_each(s->target->disk, path, walk_chunk, &w, e);
    int saved = save_group(&w, rc == 0 ? e : &ignored);
    buffer_deinit(&w.lines.held);
    return rc == 0 ? saved : rc;
}

static int make_partition(const struct staging *s, const struct move *m, struct error *e)
{
    return disk_make_folder(s->target->disk, m->folder, e);
}

/* Whether the move before has synced this folder, as a parent of its own. */
static bool is_saved_before(const struct move *m, const char *path)
{
    const struct move *b = m->before;
    return b != NULL && b->staged.exists && text_starts_with(b->folder, path) &&
           b->folder[strlen(path)] == '/';
}

static int save_partition(const struct staging *s, const struct move *m, struct error *e)
{
    const struct target *t = s->target;
    OWNED char *path = memory_text(m->folder);
    int rc = 0;
    while (rc == 0 && m->staged.exists && strlen(path) > strlen(t->folder)) {
        *strrchr(path, '/') = '\0';
        rc = is_saved_before(m, path) ? 0 : disk_sync_folder(t->disk, path, e);
    }
    return rc;
}

static void remove_partition(const struct staging *s, const struct move *m)
{
    const struct target *t = s->target;
    struct error ignored;
    OWNED char *path = memory_text(m->folder);
    while (strlen(path) > strlen(t->folder) && disk_remove_folder(t->disk, path, &ignored) == 0) {
        *strrchr(path, '/') = '\0';
    }
}

/* A reader may remove a partition at any time. */
static int move_file(const struct staging *s, const struct move *m, struct error *e)
{
    const struct disk *disk = s->target->disk;
    int rc = FAILPOINT_RESULT(file_output_before_rename, e);
    rc = rc == 0 ? s->move(disk, m->from, m->to, e) : rc;
    if (rc == MILL_ENOENT) {
        rc = disk_make_folder_safe(disk, m->folder, e);
        rc = rc == 0 ? s->move(disk, m->from, m->to, e) : rc;
    }
    return rc == 0 ? FAILPOINT_RESULT(file_output_after_rename, e) : rc;
}

static int save_file(const struct staging *s, const struct move *m, struct error *e)
{
    int rc = disk_sync_folder(s->target->disk, m->folder, e);
    return rc == MILL_ENOENT ? 0 : rc;
}

static void move_back(const struct staging *s, const struct move *m)
{
    const struct disk *disk = s->target->disk;
    struct error ignored;
    struct disk_entry moved;
    if (disk_stat(disk, m->to, &moved, &ignored) == 0 && moved.exists &&
        moved.device == m->staged.device && moved.inode == m->staged.inode) {
        (void)!disk_rename_new(disk, m->to, m->from, &ignored);
    }
}

/* Syncs the list and the new folders before any file moves, or a crash may repeat or lose a
 * file. */
int staging_move(const struct staging *s, struct error *e)
{
    static const struct step partitions = {make_partition, save_partition, remove_partition};
    static const struct step files = {move_file, save_file, move_back};
    int rc = sync_hidden(s, e);
    rc = rc == 0 ? walk_list(s, &partitions, e) : rc;
    rc = rc == 0 ? walk_list(s, &files, e) : rc;
    return rc == 0 ? sync_hidden(s, e) : rc;
}
