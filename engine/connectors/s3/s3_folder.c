/*
 * to_files into a bucket of S3. It is a remote target (output/remote.h) whose rows are spools.
 *
 *     prefix/.tidemill-mark/MARK    "EPOCH MARK", how many files of that epoch are there, and the
 *                                   key of a file that goes in parts: a line each
 *     prefix/day=2024-05-13/part-1a2b3c4d-0000000007-0000-5e6f7a8b.parquet
 *
 * S3 has no rename, and no transaction over two objects. But a manifest always gives the same
 * files, and their names have its epoch's id. So a file that is sent again has the same key as
 * before.
 *
 * The mark is only ever written on the condition that it has not changed: before the first file,
 * now and then, and after the last. So a job that has lost the target begins no other epoch.
 * The pause between two writes (mark_object.h) comes before the files. After them, it would give a
 * reader time to delete a file that a kill then makes the job send again.
 *
 * In a cluster, a blank and the learned columns follow the number of files. While an epoch is only
 * begun they are the columns from before that epoch, so another instance makes the same files.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "connectors/files/output/small_parts.h"
#include "connectors/s3/mark_object.h"
#include "pipeline/output/files/remote_roll.h"
#include "pipeline/output/forms/convert.h"
#include "pipeline/output/row_view.h"

#define FILES_PER_MARK 100
#define HELD_BYTES_MAX (4 * MIB) /* of a file in memory; less than any part */
#define PUT_TRIES      3
#define BEHIND_COUNT   4         /* so many waiting manifests are a backlog... */
#define BEHIND_BYTES   (8 * MIB) /* ...and so are two, if the first has this size */
#define ROLL_WAIT_MS   5000      /* more than a small manifest takes at the pace of the mark */

struct s3_folder {
    struct remote_roll base;
    struct s3 *client;
    struct mark_object mark;
    char *upload;        /* the key that may have an open upload; or NULL */
    struct mark begun;   /* the epoch that is being sent, and... */
    uint64_t sent_count; /* ...how many of its files are in the bucket, at least */
    struct small_parts small_parts;
};

static struct s3_folder *of(void *output)
{
    return output;
}

/* Once the target has worked, any error counts as an outage, so the job waits. */
static int judge(const struct s3_folder *f, int rc, struct error *e)
{
    bool is_lasting = rc == MILL_EFAILED || rc == MILL_EINVAL;
    return is_lasting && f->base.remote.was_reached ? e->code = MILL_EDOWN : rc;
}

/* --- the mark --- */

static void note_begun(struct s3_folder *f, const struct mark *mark, uint64_t sent_count)
{
    if (!mark_equals(mark, &f->begun) || sent_count > f->sent_count) {
        f->begun = *mark;
        f->sent_count = sent_count;
    }
}

static int read_mark(struct s3_folder *f, struct mark *found, struct error *e)
{
    OWNED char *text = NULL;
    int rc = mark_object_read(&f->mark, f->client, &text, e);
    if (text == NULL) {
        return rc;
    }
    char *rest = text + mark_from_line(text, found);
    note_begun(f, found, strtoull(rest, &rest, 10));
    size_t size = strcspn(rest, "\n");
    if (f->base.remote.shared != NULL && size > 0) {
        remote_shared_copy(&f->base.remote.shared->columns, (struct slice){rest + 1, size - 1});
    }
    rest += size;
    memory_free(f->upload);
    f->upload = rest[0] == '\n' && rest[1] != '\0' ? memory_text(rest + 1) : NULL;
    return 0;
}

/* @owns the caller */
static char *columns_for(const struct remote_shared *shared, const struct mark *mark)
{
    if (shared == NULL) {
        return memory_text("");
    }
    bool follows_rows = mark->rows == MARK_ALL_ROWS && mark->id != 0;
    const struct buffer *columns = follows_rows ? &shared->next_columns : &shared->columns;
    return text_format(" %.*s", (int)columns->size, columns->size > 0 ? columns->data : "");
}

/* The mark names an upload until the upload is complete or aborted.
 * @param upload  the key of the next upload; or "" */
static int write_mark(struct s3_folder *f, const struct mark *mark, const char *upload,
                      struct error *e)
{
    int rc = f->upload == NULL ? 0 : s3_abort_uploads(f->client, f->upload, false, NULL, e);
    if (rc == MILL_EFAILED) {
        log_warn("%s: an upload of %s may stay open, so abort it yourself: %s",
                 f->base.remote.base.graph->label, f->upload, e->message);
    } else if (rc != 0) {
        return rc;
    }
    memory_free(f->upload);
    f->upload = NULL;
    note_begun(f, mark, 0);
    OWNED char *line = mark_to_line(mark);
    OWNED char *columns = columns_for(f->base.remote.shared, mark);
    OWNED char *text = text_format("%s\n%" PRIu64 "%s\n%s", line, f->sent_count, columns, upload);
    return mark_object_write(&f->mark, f->client, text, e);
}

/* --- files --- */

struct sending {
    struct file_sink sink;
    struct s3_folder *folder;
    const struct disk *disk;
    struct target names;
    struct mark begun;
    bool is_resumed; /* the next file may be in the bucket already */
    uint64_t index;  /* of the file that is being made */
    char *stem;      /* its key, up to the extension */
    const char *extension;
    struct buffer held;
    const char *path; /* holds the file if it is too large for memory */
    struct disk_file file;
    uint64_t size; /* of the file at `path` */
};

static int begin_file(struct file_sink *sink, const struct converted_file *file, struct error *e)
{
    (void)e;
    struct sending *s = (struct sending *)sink;
    char name[PART_NAME_MAX];
    target_part_name(&s->names, s->begun.epoch, file->number, "", name);
    memory_free(s->stem);
    s->stem = text_format("%s%.*s-%08" PRIx32, file->folder, (int)strlen(name) - 1, name,
                          (uint32_t)s->begun.id);
    s->extension = file->extension;
    s->size = 0;
    buffer_clear(&s->held);
    return 0;
}

static int append_to_disk(struct sending *s, struct slice bytes, struct error *e)
{
    s->size += bytes.size;
    return disk_write(s->disk, &s->file, bytes.data, bytes.size, s->size - bytes.size, e);
}

static int write_file(struct file_sink *sink, struct slice bytes, struct error *e)
{
    struct sending *s = (struct sending *)sink;
    if (remote_is_stopped(&s->folder->base.remote)) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    int rc = FAILPOINT_RESULT(file_output_write, e);
    if (rc != 0 || s->index < s->folder->sent_count) {
        return rc;
    }
    if (s->size == 0) {
        if (buffer_append(&s->held, bytes.data, bytes.size) == 0) {
            return 0;
        }
        rc = disk_open(s->disk, s->path, DISK_CREATE, &s->file, e);
        rc = rc == 0 ? append_to_disk(s, buffer_slice(&s->held), e) : rc;
    }
    return rc == 0 ? append_to_disk(s, bytes, e) : rc;
}

/* A failure costs a new conversion, so each file after the first gets a few tries. */
static int put_held(const struct sending *s, const struct s3_write *write, struct error *e)
{
    int rc = MILL_EDOWN;
    for (int left = s->index > 0 ? PUT_TRIES : 1; left > 0 && rc == MILL_EDOWN; left--) {
        rc = s3_put(s->folder->client, write, buffer_slice(&s->held), NULL, e);
    }
    return rc;
}

static int send_file(struct sending *s, struct error *e)
{
    struct s3_folder *f = s->folder;
    OWNED char *extension = target_linked_extension(&s->names, s->extension, s->sink.plain_bytes);
    OWNED char *key = text_format("%s.%s", s->stem, extension);
    struct s3_object object;
    int rc = s->is_resumed ? s3_head(f->client, key, &object, e) : MILL_ENOENT;
    if (rc != MILL_ENOENT) {
        return rc;
    }
    bool is_large = s->size > 0;
    bool needs_mark = is_large || s->is_resumed || s->index % FILES_PER_MARK == 0;
    s->is_resumed = false;
    rc = needs_mark ? write_mark(f, &s->begun, is_large ? key : "", e) : 0;
    rc = rc == 0 && needs_mark ? mark_object_rest(&f->mark, f->client, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(file_output_before_rename, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct s3_write write = {.key = key, .if_absent = true};
    rc = is_large ? s3_upload(f->client, &write, s->disk, s->path, e) : put_held(s, &write, e);
    f->upload = is_large && rc != 0 ? memory_text(key) : NULL;
    return rc == 0 || rc == S3_UNMET ? FAILPOINT_RESULT(file_output_after_rename, e) : rc;
}

static int end_file(struct file_sink *sink, struct error *e)
{
    struct sending *s = (struct sending *)sink;
    disk_close(s->disk, &s->file);
    int rc = s->index < s->folder->sent_count ? 0 : send_file(s, e);
    if (rc == 0) {
        note_begun(s->folder, &s->begun, ++s->index);
    }
    return rc;
}

/* --- struct remote_ops --- */

static int connect_bucket(struct remote *r, struct mark *found, struct error *e)
{
    const struct graph_output *g = r->base.graph;
    of(r)->mark.remote = r;
    int rc = s3_open(&of(r)->client, g->target, &g->settings, r->is_stopped, e);
    return judge(of(r), rc == 0 ? read_mark(of(r), found, e) : rc, e);
}

static int read_mark_again(struct remote *r, struct mark *found, struct error *e)
{
    return judge(of(r), read_mark(of(r), found, e), e);
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    return judge(of(r), write_mark(of(r), mark, "", e), e);
}

/* Unless files end by size, rows collect while a manifest is sent, so the pace holds none back.
 * A cluster does not count what waits, and only files that end by size can pile up there. */
static bool is_behind(const struct remote *r, const struct manifest *m)
{
    bool may_pile_up =
        r->shared != NULL && settings_count_or_zero(&r->base.graph->settings, "roll_bytes") > 0;
    bool is_followed = r->shared != NULL || r->waiting_count > 1;
    return may_pile_up || r->waiting_count >= BEHIND_COUNT ||
           (is_followed && m->byte_count >= BEHIND_BYTES);
}

static int send_rows(struct remote *r, const struct publication *p, uint64_t skipped,
                     struct error *e)
{
    check(skipped == 0 && p->next == NULL);
    OWNED char *path = text_format("%s/spill/upload-%016" PRIx64, p->env->data_folder,
                                   hash_bytes(r->name, strlen(r->name)));
    struct sending s = {.sink = {.begin = begin_file, .write = write_file, .end = end_file},
                        .folder = of(r),
                        .disk = p->env->disk,
                        .begun = remote_mark_after(r, p->manifest, 0),
                        .held = {.max = HELD_BYTES_MAX},
                        .path = path,
                        .file = {.fd = -1}};
    s.folder->mark.is_behind = is_behind(r, p->manifest);
    s.is_resumed = mark_equals(&r->mark, &s.begun);
    note_begun(s.folder, &s.begun, 0);
    s.names = target_of(s.disk, r->base.graph->target, p->env->store_id);
    s.names.link = s.begun.link;
    s.sink.wants_one_file = s.begun.link.number > 0;
    int rc = spool_convert(p, &s.sink, e);
    target_deinit(&s.names);
    memory_free(s.stem);
    buffer_deinit(&s.held);
    disk_close(s.disk, &s.file);
    (void)disk_remove(s.disk, path, NULL);
    struct mark done = remote_mark_after(r, p->manifest, MARK_ALL_ROWS);
    rc = rc == 0 ? write_mark(s.folder, &done, "", e) : rc;
    if (rc == 0) {
        row_counts_add_sent(&r->counts, r->base.graph, p->manifest->row_count);
        small_parts_note(&s.folder->small_parts, &r->base, p->manifest->time_ms, s.index,
                         p->manifest->byte_count, false);
    }
    return judge(s.folder, rc, e);
}

static void disconnect(struct remote *r)
{
    struct s3_folder *f = of(r);
    s3_close(f->client);
    memory_free(f->upload);
    f->client = NULL;
    f->upload = NULL;
}

static const struct remote_ops bucket_ops = {
    .connect = connect_bucket,
    .put_mark = put_mark,
    .send = send_rows,
    .disconnect = disconnect,
    .read_mark = read_mark_again,
    .swap_mark = put_mark,
};

static const struct manifest_ops manifests = {
    .number = 18,
    .framing = ROWS_LINES,
    .publish = remote_publish,
};

static int open_output(struct output *o, struct error *e)
{
    of(o)->base.timeout_ms = ROLL_WAIT_MS;
    return remote_roll_open(o, e);
}

static bool stands_in(const struct graph_output *graph)
{
    return strcmp(graph->kind, "to_files") == 0 && s3_is_url(graph->target);
}

const struct output_ops output_to_s3_files = {
    .name = "to_s3_files",
    .view = &row_view_of_lines,
    .stands_in = stands_in,
    .size = sizeof(struct s3_folder),
    .framing = ROWS_LINES,
    .manifests = {&manifests},
    .remote = &bucket_ops,
    .open = open_output,
    .close = remote_roll_close,
    .prepare = remote_roll_prepare,
    .commit_into = remote_roll_commit_into,
    .committed = remote_roll_committed,
    .is_idle = remote_roll_is_idle,
    .keeps = remote_roll_keeps,
};
