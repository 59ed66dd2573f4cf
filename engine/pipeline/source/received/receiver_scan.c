#include "pipeline/source/received/receiver_scan.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/source/received/received_record.h"

#define DIGITS     16
#define NAME_BYTES (2 * DIGITS + 5) /* "<start>-<text>.log" */

/* --- the list of files --- */

struct receiver_file *receiver_files_add(struct receiver_files *s, uint64_t start, uint64_t text)
{
    s->items = memory_room(s->items, s->count, &s->capacity, sizeof *s->items);
    struct receiver_file *file = memory_zero(1, sizeof *file);
    file->start = file->end = file->synced = start;
    file->text = text;
    uint32_t place = s->count++;
    while (place > 0 && s->items[place - 1]->start > start) {
        s->items[place] = s->items[place - 1];
        place--;
    }
    s->items[place] = file;
    return file;
}

void receiver_files_drop_first(struct receiver_files *s)
{
    check(s->count > 0 && !s->items[0]->is_open);
    memory_free(s->items[0]);
    s->count--;
    memmove(s->items, s->items + 1, s->count * sizeof(struct receiver_file *));
}

void receiver_files_drop_last(struct receiver_files *s)
{
    check(s->count > 0 && !s->items[s->count - 1]->is_open);
    memory_free(s->items[--s->count]);
}

void receiver_files_deinit(struct receiver_files *s)
{
    while (s->count > 0) {
        receiver_files_drop_last(s);
    }
    memory_free(s->items);
    *s = (struct receiver_files){0};
}

struct receiver_file *receiver_files_at(const struct receiver_files *s, uint64_t at)
{
    for (uint32_t i = s->count; i > 0; i--) {
        if (s->items[i - 1]->start <= at) {
            return s->items[i - 1];
        }
    }
    return NULL;
}

char *receiver_file_path(const char *folder, uint64_t start, uint64_t text)
{
    return text_format("%s/%016" PRIx64 "-%016" PRIx64 ".log", folder, start, text);
}

static bool read_name(const char *name, uint64_t *start, uint64_t *text)
{
    size_t first = strspn(name, "0123456789abcdef");
    if (strlen(name) != NAME_BYTES || first != DIGITS || name[DIGITS] != '-' ||
        strspn(name + DIGITS + 1, "0123456789abcdef") != DIGITS || !text_ends_with(name, ".log")) {
        return false;
    }
    *start = strtoull(name, NULL, 16);
    *text = strtoull(name + DIGITS + 1, NULL, 16);
    return true;
}

int receiver_files_find(const struct disk *disk, const char *folder, struct receiver_files *s,
                        struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, disk, folder, &rc, e) {
        uint64_t start = 0;
        uint64_t text = 0;
        if (!read_name(file.name, &start, &text)) {
            continue;
        }
        struct disk_entry entry;
        rc = disk_stat(disk, file.path, &entry, e);
        if (rc == 0 && entry.exists && !entry.is_folder) {
            receiver_files_add(s, start, text)->end = start + entry.size;
        }
    }
    return rc;
}

/* --- lines that did not end --- */

static struct receiver_partial *find_partial(struct receiver_scan *s, uint64_t connection)
{
    for (uint32_t i = 0; i < s->partial_count; i++) {
        if (s->partials[i].connection == connection) {
            return &s->partials[i];
        }
    }
    return NULL;
}

static void drop_partial(struct receiver_scan *s, struct receiver_partial *partial)
{
    buffer_deinit(&partial->bytes);
    *partial = s->partials[--s->partial_count];
}

static void note_partial(struct receiver_scan *s, const struct received_record *r,
                         struct slice bytes)
{
    struct receiver_partial *partial = find_partial(s, r->connection);
    if (r->kind != RECEIVED_PARTIAL) {
        if (partial != NULL) {
            drop_partial(s, partial);
        }
        return;
    }
    if (partial == NULL) {
        s->partials = memory_grow(s->partials, (s->partial_count + 1) * sizeof *s->partials);
        partial = &s->partials[s->partial_count++];
        partial->connection = r->connection;
        buffer_init(&partial->bytes, RECEIVED_BYTES_MAX);
    }
    if (r->restarts) {
        buffer_clear(&partial->bytes);
    }
    if (buffer_append(&partial->bytes, bytes.data, bytes.size) != 0) {
        drop_partial(s, partial); /* too long: the receiver gave the line up, too */
    }
}

/* --- files that do not count --- */

static int remove_file(const struct receiver_log_options *o, const struct receiver_file *g,
                       struct error *e)
{
    OWNED char *path = receiver_file_path(o->folder, g->start, g->text);
    return o->is_only_read ? 0 : disk_remove(o->disk, path, e);
}

/* After a power cut, some deleted files may be back. Removes those that a gap separates from the
 * place where reading goes on. */
static int drop_stale(struct receiver_scan *s, const struct receiver_log_options *o,
                      struct error *e)
{
    uint32_t first = 0;
    for (uint32_t i = 1; i < s->files.count; i++) {
        const struct receiver_file *g = s->files.items[i];
        if (g->text <= o->committed.text && s->files.items[i - 1]->end != g->start) {
            first = i;
        }
    }
    int rc = 0;
    for (; first > 0 && rc == 0; first--) {
        rc = remove_file(o, s->files.items[0], e);
        receiver_files_drop_first(&s->files);
    }
    return rc;
}

/* Before the first commit, a power cut may remove the first file and leave later ones. */
static int drop_headless(struct receiver_scan *s, const struct receiver_log_options *o,
                         struct error *e)
{
    int rc = 0;
    bool is_headless = o->committed.end == 0 && s->files.count > 0 && s->files.items[0]->start > 0;
    while (is_headless && s->files.count > 0 && rc == 0) {
        rc = remove_file(o, s->files.items[s->files.count - 1], e);
        receiver_files_drop_last(&s->files);
    }
    bool is_changed = is_headless && !o->is_only_read;
    return rc == 0 && is_changed ? disk_sync_folder(o->disk, o->folder, e) : rc;
}

/* End the log at `at`: a crash has torn what follows. */
static int cut(struct receiver_scan *s, const struct receiver_log_options *o, uint64_t at,
               struct error *e)
{
    int rc = 0;
    uint64_t torn = 0;
    bool is_changed = false;
    /* Remove files that become empty, except the first one. */
    bool is_first = at == s->files.items[0]->start;
    struct receiver_file *last = receiver_files_at(&s->files, is_first ? at : at - 1);
    while (s->files.items[s->files.count - 1] != last && rc == 0) {
        const struct receiver_file *g = s->files.items[s->files.count - 1];
        torn += g->end - g->start;
        is_changed = true;
        rc = remove_file(o, g, e);
        receiver_files_drop_last(&s->files);
    }
    if (rc == 0 && last->end > at) {
        torn += last->end - at;
        is_changed = true;
        OWNED char *path = receiver_file_path(o->folder, last->start, last->text);
        struct disk_file file;
        rc = disk_open(o->disk, path, DISK_UPDATE, &file, e);
        if (rc == 0) {
            rc = disk_truncate(o->disk, &file, at - last->start, e);
            rc = rc == 0 ? disk_sync(o->disk, &file, e) : rc;
            disk_close(o->disk, &file);
        }
        last->end = at;
    }
    if (is_changed && rc == 0) { /* sync before anything is appended */
        rc = disk_sync_folder(o->disk, o->folder, e);
        rc = rc == 0 ? FAILPOINT_RESULT(received_after_cut, e) : rc;
    }
    if (torn > 0 && rc == 0) {
        log_warn(
            "%s: %" PRIu64
            " received bytes were only partly written when the job last stopped; they are not read",
            o->name, torn);
    }
    return rc;
}

static int refuse(const struct receiver_log_options *o, uint64_t at, struct error *e)
{
    return error_set(e, MILL_EREFUSED,
                     "%s: the received data in %s ends at byte %" PRIu64
                     ", but the job has saved up to byte %" PRIu64
                     " of it; restore the files, or start over with --fresh",
                     o->name, o->folder, at, o->committed.end);
}

/* Decide what it means that there is no valid record at `at`. */
static int judge(struct receiver_scan *s, const struct receiver_log_options *o, uint64_t at,
                 struct error *e)
{
    if (at >= o->committed.end) {
        return o->is_only_read ? 0 : cut(s, o, at, e);
    }
    const struct receiver_file *last = s->files.items[s->files.count - 1];
    const struct receiver_file *here = receiver_files_at(&s->files, at);
    if (last->end < o->committed.end && here == last) {
        return refuse(o, at, e);
    }
    return error_set(e, MILL_ECORRUPT,
                     "%s: the received data in %s/%016" PRIx64 "-%016" PRIx64
                     ".log is damaged at byte %" PRIu64
                     "; restore the file, or start over with --fresh",
                     o->name, o->folder, here->start, here->text, at - here->start);
}

/* @return 0 with s->end where the records of the file end; MILL_EIO */
static int scan_file(struct receiver_scan *s, const struct receiver_log_options *o,
                     struct received_walk *w, const struct receiver_file *g, struct error *e)
{
    OWNED char *path = receiver_file_path(o->folder, g->start, g->text);
    struct disk_file file;
    int rc = disk_open(o->disk, path, DISK_READ, &file, e);
    if (rc != 0) {
        return rc;
    }
    received_walk_begin(w, &file, g->start, g->start, g->end);
    struct received_record record;
    struct slice bytes;
    rc = received_walk_next(w, &record, &bytes, e);
    while (rc == 1 && record.text == s->text) {
        if (s->seen != NULL) {
            s->seen(s->context, s->end, s->text, s->end == g->start, s->open_bytes == 0);
        }
        note_partial(s, &record, bytes);
        if (record.note.size > 0) {
            buffer_clear(&s->bookmark);
            (void)!buffer_append(&s->bookmark, record.note.data,
                                 record.is_bookmark ? record.note.size : 0);
        }
        s->text += received_text_bytes(&record);
        s->open_bytes = record.continues ? s->open_bytes + received_text_bytes(&record) : 0;
        s->end = w->at;
        rc = received_walk_next(w, &record, &bytes, e);
    }
    disk_close(o->disk, &file);
    s->has_bad_record = rc == MILL_ECORRUPT;
    return rc == MILL_EIO ? rc : 0;
}

/* Skips a damaged file that was read to its end. It may have been deleted, and be back with only
 * some of its bytes. Then only unfinished lines are lost. @return false: its bytes are still
 * needed */
static bool pass_over(struct receiver_scan *s, const struct receiver_log_options *o, uint32_t i)
{
    const struct receiver_file *next = i + 1 < s->files.count ? s->files.items[i + 1] : NULL;
    if (next == NULL || next->text > o->committed.text) {
        return false;
    }
    while (s->partial_count > 0) {
        drop_partial(s, &s->partials[0]);
    }
    s->end = next->start;
    s->text = next->text;
    s->open_bytes = 0;
    return true;
}

static int scan_all(struct receiver_scan *s, const struct receiver_log_options *o,
                    struct received_walk *w, struct error *e)
{
    const struct receiver_file *first = s->files.items[0];
    s->end = first->start;
    s->text = first->text;
    if (first->text > o->committed.text) {
        return error_set(e, MILL_EREFUSED,
                         "%s: the received data in %s begins after the job's read position; "
                         "restore the files, or start over with --fresh",
                         o->name, o->folder);
    }
    for (uint32_t i = 0; i < s->files.count; i++) {
        const struct receiver_file *g = s->files.items[i];
        if (g->start != s->end || g->text != s->text) {
            break;
        }
        int rc = scan_file(s, o, w, g, e);
        if (rc != 0) {
            return rc;
        }
        if (s->end < g->end && !pass_over(s, o, i)) {
            break;
        }
    }
    return judge(s, o, s->end, e);
}

int receiver_scan_run(struct receiver_scan *s, const struct receiver_log_options *o,
                      struct error *e)
{
    buffer_init(&s->bookmark, RECEIVED_NOTE_BYTES_MAX);
    int rc = receiver_files_find(o->disk, o->folder, &s->files, e);
    rc = rc == 0 ? drop_headless(s, o, e) : rc;
    rc = rc == 0 ? drop_stale(s, o, e) : rc;
    if (rc != 0 || s->files.count == 0) {
        return rc == 0 && o->committed.end > 0 ? refuse(o, 0, e) : rc;
    }
    struct received_walk w;
    received_walk_init(&w);
    w.disk = o->disk;
    w.key = o->key;
    rc = scan_all(s, o, &w, e);
    received_walk_deinit(&w);
    return rc;
}

void receiver_scan_deinit(struct receiver_scan *s)
{
    for (uint32_t i = 0; i < s->partial_count; i++) {
        buffer_deinit(&s->partials[i].bytes);
    }
    memory_free(s->partials);
    buffer_deinit(&s->bookmark);
    receiver_files_deinit(&s->files);
}
