#include "change/fork/repair/rejects.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/memory.h"
#include "base/search.h"
#include "base/text.h"
#include "base/tree.h"
#include "job/epoch/retry/retry.h"
#include "job/start/letter_files.h"
#include "pipeline/output/files/part.h"

static const char *const folders[] = {"dead_letters", "late"};

int reject_files_open(struct reject_files *r, const char *folder, uint64_t store_id,
                      struct error *e)
{
    *r = (struct reject_files){folder, store_id, {{.file.fd = -1}, {.file.fd = -1}}, false, false};
    int rc = 0;
    for (size_t i = 0; i < 2 && rc == 0; i++) {
        OWNED char *path = text_path(folder, folders[i]);
        rc = disk_make_folder(&disk_real, path, e);
    }
    return rc;
}

void reject_files_close(struct reject_files *r)
{
    for (size_t i = 0; i < 2 && r->folder != NULL; i++) {
        disk_close(&disk_real, &r->open[i].file);
    }
}

/* @owns the caller */
static char *path_of(const struct reject_files *r, size_t kind, uint64_t number)
{
    char name[PART_NAME_MAX];
    OWNED char *folder = text_path(r->folder, folders[kind]);
    OWNED_TARGET target = target_of(&disk_real, folder, r->store_id);
    target_part_name(&target, number, 0, part_extension("json"), name);
    return text_path(folder, name);
}

static int begin_file(struct reject_files *r, size_t kind, uint64_t number, struct error *e)
{
    struct reject_file *f = &r->open[kind];
    OWNED char *path = path_of(r, kind, number);
    disk_close(&disk_real, &f->file);
    f->number = number;
    f->size = 0;
    return disk_open(&disk_real, path, DISK_CREATE, &f->file, e);
}

/* --- letters that the fork has retried --- */

static int compare_letters(const void *left, const void *right)
{
    const struct retry_letter *a = left;
    const struct retry_letter *b = right;
    if (a->batch != b->batch) {
        return a->batch < b->batch ? -1 : 1;
    }
    return a->line_hash < b->line_hash ? -1 : a->line_hash > b->line_hash;
}

/* Letters of one batch, sorted. */
struct used_letters {
    const struct retry_letter *items;
    uint32_t *matched; /* by the first of equal letters: how many lines have matched them */
    size_t count;
};

static bool is_used(const struct used_letters *u, struct slice line)
{
    uint64_t hash = hash_bytes(line.data, line.size);
    size_t low = SEARCH_COUNT(i, u->count, u->items[i].line_hash < hash);
    size_t at = low < u->count ? low + u->matched[low] : low;
    if (at == u->count || u->items[at].line_hash != hash) {
        return false;
    }
    u->matched[low]++;
    return true;
}

/* Remove the used letters from a file, in place. A file that becomes empty is removed. */
static int remove_lines(const char *path, const struct used_letters *u, struct error *e)
{
    OWNED_BUFFER lines = {.max = RETRY_TEXT_BYTES_MAX};
    struct disk_file file;
    uint64_t read = 0;
    uint64_t written = 0;
    int rc = disk_open(&disk_real, path, DISK_UPDATE, &file, e);
    do {
        buffer_clear(&lines);
        rc = rc == 0 ? letter_files_read(&disk_real, path, &read, MIB, &lines, e) : rc;
        struct slice rest = buffer_slice(&lines);
        struct slice line;
        size_t kept = 0;
        while (letter_next_line(&rest, &line)) {
            size_t size = is_used(u, line) ? 0 : line.size + 1;
            memmove(lines.data + kept, line.data, size);
            kept += size;
        }
        rc = rc == 0 && kept > 0 ? disk_write(&disk_real, &file, lines.data, kept, written, e) : rc;
        written += kept;
    } while (rc == 0 && lines.size > 0);
    rc = rc == 0 ? disk_truncate(&disk_real, &file, written, e) : rc;
    rc = rc == 0 && written > 0 ? disk_sync(&disk_real, &file, e) : rc;
    disk_close(&disk_real, &file);
    return rc == 0 && written == 0 ? disk_remove(&disk_real, path, e) : rc;
}

static int remove_retried(struct reject_files *r, struct slice bytes, struct error *e)
{
    size_t count = bytes.size / sizeof(struct retry_letter);
    OWNED struct retry_letter *letters = memory_alloc(bytes.size);
    OWNED uint32_t *matched = memory_zero(count, sizeof *matched);
    memcpy(letters, bytes.data, bytes.size);
    qsort(letters, count, sizeof *letters, compare_letters);
    r->has_unsynced = true;
    int rc = 0;
    for (size_t first = 0, end = 0; first < count && rc == 0; first = end) {
        while (end < count && letters[end].batch == letters[first].batch) {
            end++;
        }
        OWNED char *path = path_of(r, 0, letters[first].batch);
        struct used_letters used = {letters + first, matched + first, end - first};
        rc = remove_lines(path, &used, e);
    }
    return rc;
}

int reject_files_take(void *reject_files, const struct fork_frame *frame, struct error *e)
{
    struct reject_files *r = reject_files;
    if (frame->kind == FORK_RETRIED) {
        return remove_retried(r, frame->bytes, e);
    }
    if ((frame->kind != FORK_FAILED && frame->kind != FORK_LATE) || frame->bytes.size == 0) {
        return 0;
    }
    size_t kind = frame->kind == FORK_LATE;
    struct reject_file *f = &r->open[kind];
    struct slice bytes = frame->bytes;
    int rc = f->number == frame->batch.number ? 0 : begin_file(r, kind, frame->batch.number, e);
    rc = rc == 0 ? disk_write(&disk_real, &f->file, bytes.data, bytes.size, f->size, e) : rc;
    f->size += bytes.size;
    r->has_unsynced = true;
    return rc == 0 && r->syncs_each ? disk_sync(&disk_real, &f->file, e) : rc;
}

int reject_files_sync(struct reject_files *r, struct error *e)
{
    int rc = r->has_unsynced && !r->syncs_each ? tree_sync_file_system(r->folder, e) : 0;
    for (size_t i = 0; i < 2 && rc == 0 && r->has_unsynced; i++) {
        OWNED char *path = text_path(r->folder, folders[i]);
        rc = disk_sync_folder(&disk_real, path, e);
    }
    r->has_unsynced = false;
    r->syncs_each = true;
    return rc;
}
