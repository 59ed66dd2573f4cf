#include "pipeline/output/files/folder_mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/output/files/folder_lock.h"

/* The offsets of the line in STORE, and of the fields in the line. */
enum { LINE_AT = STORE_ID_BYTES + 1, ID_AT = 21, FLAG_AT = 38, SUM_AT = 40, LINE_BYTES = 57 };
/* The lines after the store's id. */
enum { MARK_LINE, FIRST_REWIND_LINE, LAST_REWIND_LINE = 64 };
_Static_assert(LINE_AT + (LAST_REWIND_LINE + 1) * LINE_BYTES < STORE_BYTES_MAX, "STORE has room");

/* --- the line --- */

static void format_line(const struct folder_mark *mark, char line[LINE_BYTES + 1])
{
    snprintf(line, SUM_AT + 1, "%020" PRIu64 " %016" PRIx64 " %c ", mark->epoch, mark->id,
             mark->is_swept ? 's' : '-');
    snprintf(line + SUM_AT, LINE_BYTES + 1 - SUM_AT, "%016" PRIx64 "\n", hash_bytes(line, SUM_AT));
}

static int read_line(const struct target *t, size_t number, struct folder_mark *mark,
                     struct error *e)
{
    size_t at = LINE_AT + number * LINE_BYTES;
    OWNED char *path = target_hidden_path(t, STORE_FILE);
    OWNED_BUFFER text = {.max = STORE_BYTES_MAX};
    *mark = (struct folder_mark){0};
    int rc = disk_read(t->disk, path, &text, e);
    if (rc != 0 || text.size < at + LINE_BYTES) {
        return rc == MILL_ENOENT ? 0 : rc; /* target_check reports a missing STORE */
    }
    OWNED char *line = memory_copy(text.data + at, LINE_BYTES);
    struct folder_mark found = {strtoull(line, NULL, 10), strtoull(line + ID_AT, NULL, 16),
                                line[FLAG_AT] == 's'};
    char expected[LINE_BYTES + 1];
    format_line(&found, expected);
    *mark = memcmp(line, expected, LINE_BYTES) == 0 ? found : *mark;
    return 0;
}

int folder_mark_read(const struct target *t, struct folder_mark *mark, struct error *e)
{
    return read_line(t, MARK_LINE, mark, e);
}

static struct folder_mark mark_of(const struct target *t, uint64_t epoch, bool is_swept)
{
    return (struct folder_mark){epoch, batch_ids_of(t->ids, epoch), is_swept};
}

/* A full disk must not keep files from being published or removed. */
static int write_line(const struct target *t, size_t number, struct folder_mark mark,
                      bool must_sync, struct error *e)
{
    char line[LINE_BYTES + 1];
    format_line(&mark, line);
    OWNED char *path = target_hidden_path(t, STORE_FILE);
    struct disk_file file = {.fd = -1};
    int rc = disk_open(t->disk, path, DISK_UPDATE, &file, e);
    rc = rc == 0 ? disk_write(t->disk, &file, line, LINE_BYTES, LINE_AT + number * LINE_BYTES, e)
                 : rc;
    rc = rc == 0 && must_sync ? disk_sync(t->disk, &file, e) : rc;
    disk_close(t->disk, &file);
    return rc == MILL_ENOSPC ? 0 : rc;
}

/* --- which copy owns the folder --- */

/* The store's newest epoch when the outputs were opened. */
static uint64_t epoch_at_start(const struct target *t)
{
    return batch_ids_current(t->ids).first_epoch - 1;
}

static int take_lock(struct target *t, struct error *e)
{
    if (t->disk->ops != NULL || folder_lock_take(t->hidden, &t->lock)) {
        return 0;
    }
    return error_set(
        e, MILL_EREFUSED,
        "a job on a copy of this data directory writes to %s, and still runs. Only one "
        "of the two can go on: to use this one, stop the other first",
        t->folder);
}

int folder_mark_lock(struct target *t, const struct output_env *env, struct error *e)
{
    t->ids = env->ids;
    return t->ids == NULL ? 0 : take_lock(t, e);
}

int folder_mark_check_unused(const struct disk *disk, const char *folder, uint64_t store_id,
                             struct error *e)
{
    OWNED_TARGET t = target_of(disk, folder, store_id);
    return take_lock(&t, e);
}

static int read_own(const struct target *t, struct folder_mark *mark, struct error *e)
{
    int rc = folder_mark_read(t, mark, e);
    if (rc != 0 || batch_ids_have(t->ids, mark->epoch, mark->id)) {
        return rc;
    }
    OWNED char *folder = text_shell_word(t->folder);
    return error_set(
        e, MILL_EREFUSED,
        "%s has rows of batch %" PRIu64
        " from a copy of this data directory: this one is older, as a backup is, or "
        "the two have diverged. If that copy is the one to keep, use only it. "
        "If it is a stray one, or is lost, make sure that it does not run, and continue here "
        "with --publish-again %s. That removes the results of later batches than "
        "this one has, or sets them aside if the input cannot be read again, and may write rows a "
        "second time",
        folder, mark->epoch, folder);
}

int folder_mark_check(const struct target *t, struct error *e)
{
    struct folder_mark mark;
    return t->ids == NULL ? 0 : read_own(t, &mark, e);
}

void folder_mark_committed(const struct target *t, uint64_t epoch)
{
    struct folder_mark mark;
    struct error unused;
    if (t->ids != NULL && read_own(t, &mark, &unused) == 0 && mark.epoch < epoch) {
        (void)write_line(t, MARK_LINE, mark_of(t, epoch, mark.is_swept), false, &unused);
    }
}

int folder_mark_take_over(const struct target *t, struct error *e)
{
    return t->ids == NULL ? 0
                          : write_line(t, MARK_LINE, mark_of(t, epoch_at_start(t), true), true, e);
}

/* --- rewinds --- */

/* A rewind replaces one to a later epoch: every store that the old line concerns sees the new. */
int folder_mark_rewind(const struct target *t, struct batch_ids_run run, struct error *e)
{
    for (size_t n = FIRST_REWIND_LINE;; n++) {
        struct folder_mark line;
        int rc = read_line(t, n, &line, e);
        if (rc != 0) {
            return rc;
        }
        if (line.epoch == 0 || line.epoch >= run.first_epoch || n == LAST_REWIND_LINE) {
            return write_line(t, n, (struct folder_mark){run.first_epoch, run.key, false}, true, e);
        }
    }
}

static void warn_of_rewind(const struct target *t, uint64_t first_epoch)
{
    log_warn(
        "%s: the rows of batches %" PRIu64 " to %" PRIu64
        " may be missing there, or be there twice: an older backup or copy has removed them "
        "with --publish-again. To compute them again, restore a backup from before batch %" PRIu64,
        t->folder, first_epoch, epoch_at_start(t), first_epoch);
}

static bool has_unknown_rewind(const struct target *t)
{
    struct folder_mark line;
    for (size_t n = FIRST_REWIND_LINE; read_line(t, n, &line, NULL) == 0 && line.epoch > 0; n++) {
        if (line.epoch <= epoch_at_start(t) &&
            !batch_ids_have_run(t->ids, (struct batch_ids_run){line.epoch, line.id})) {
            return true;
        }
    }
    return false;
}

/* A release without ids leaves the mark of a later one as it is, so that mark proves nothing. */
void folder_mark_warn_of_copy(const struct target *t, uint64_t epoch)
{
    if (batch_ids_of(t->ids, epoch) == 0 || epoch > epoch_at_start(t) || has_unknown_rewind(t)) {
        return;
    }
    log_warn("%s: rows of batches up to %" PRIu64
             " may be missing there, or be there twice: another backup or copy has written its own "
             "batch %" PRIu64
             ". To compute them again, restore a backup from before the two diverged",
             t->folder, epoch_at_start(t), epoch);
}

int folder_mark_follow_rewinds(const struct target *t, struct error *e)
{
    int rc = 0;
    uint64_t warned_from = UINT64_MAX;
    for (size_t n = FIRST_REWIND_LINE; t->ids != NULL && n <= LAST_REWIND_LINE && rc == 0; n++) {
        struct folder_mark line;
        rc = read_line(t, n, &line, e);
        if (rc != 0 || line.epoch == 0) {
            return rc;
        }
        if (batch_ids_have_run(t->ids, (struct batch_ids_run){line.epoch, line.id})) {
            continue;
        }
        if (line.epoch <= epoch_at_start(t) && line.epoch < warned_from) {
            warn_of_rewind(t, line.epoch);
            warned_from = line.epoch;
        }
        line.id = batch_ids_current(t->ids).key;
        rc = write_line(t, n, line, true, e);
    }
    return rc;
}

/* --- publishing --- */

/* While "swept" is set, the mark must be synced before the file is renamed. An epoch of this run
 * clears the flag, because no copy has that epoch. */
int folder_mark_publish(const struct target *t, const struct manifest *m, struct error *e)
{
    struct folder_mark mark = {0};
    int rc = t->ids == NULL ? 0 : read_own(t, &mark, e);
    if (rc != 0 || t->ids == NULL || (mark.epoch >= m->epoch && !mark.is_swept)) {
        return rc;
    }
    uint64_t epoch = mark.epoch > m->epoch ? mark.epoch : m->epoch;
    bool stays_swept = mark.is_swept && m->epoch <= epoch_at_start(t);
    return write_line(t, MARK_LINE, mark_of(t, epoch, stays_swept), mark.is_swept, e);
}

int folder_mark_missing(const struct target *t, const struct manifest *m, const char *to,
                        struct error *e)
{
    struct folder_mark mark = {0};
    int rc = t->ids == NULL ? 0 : read_own(t, &mark, e);
    if (rc != 0 || !mark.is_swept || mark.epoch >= m->epoch) {
        return rc;
    }
    rc = manifest_rows_check(t->disk, m, to, e);
    if (rc != MILL_ENOENT && rc != MILL_ECORRUPT) {
        return rc;
    }
    OWNED char *folder = text_shell_word(t->folder);
    return error_set(e, MILL_EREFUSED,
                     "%s: %" PRIu64 " rows of batch %" PRIu64
                     " are gone: a job on a copy of this data directory has removed them while "
                     "they waited. Use only that copy, or continue here without them with "
                     "--assume-published %s",
                     folder, m->row_count, m->epoch, folder);
}

/* --- removing what is not committed --- */

/* If "swept" is set already, the mark keeps its epoch: an earlier sweep may have removed files that
 * this store needs. */
int folder_mark_sweep(const struct target *t, struct error *e)
{
    struct folder_mark mark = {0};
    int rc = t->ids == NULL ? 0 : read_own(t, &mark, e);
    if (rc != 0 || t->ids == NULL) {
        return rc;
    }
    bool stays = mark.is_swept || mark.epoch > epoch_at_start(t);
    return write_line(t, MARK_LINE, mark_of(t, stays ? mark.epoch : epoch_at_start(t), true), true,
                      e);
}

struct sweep {
    const struct target *target;
    target_keep_fn keep;
    void *context;
    bool is_noted;
    int rc;
    struct error *e;
};

static bool keep_or_note(void *context, const char *name)
{
    struct sweep *s = context;
    if (s->rc != 0 || s->keep(s->context, name)) {
        return true;
    }
    bool has_rows = text_starts_with(name, "epoch-") || text_starts_with(name, "open-");
    if (!s->is_noted && has_rows &&
        strchr(name, '.') == NULL) { /* a name with a dot is a converted file */
        s->is_noted = true;
        s->rc = folder_mark_sweep(s->target, s->e);
    }
    return s->rc != 0;
}

int folder_mark_clean_up(struct target *t, target_keep_fn keep, void *context, struct error *e)
{
    struct sweep s = {.target = t, .keep = keep, .context = context, .e = e};
    int rc = target_clean_up(t, keep_or_note, &s, e);
    return s.rc != 0 ? s.rc : rc;
}
