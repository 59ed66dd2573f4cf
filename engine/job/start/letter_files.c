#include "job/start/letter_files.h"

#include <stdlib.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/state/meta.h"

#define CHUNK_BYTES    ((size_t)256 * KIB)
#define NOTE_BYTES_MAX ((size_t)64 * MIB)
#define REST           ".rest"

int letter_files_list(const struct data_folder *d, struct texts *names, uint32_t *others,
                      struct error *e)
{
    int rc = 0;
    *others = 0;
    FOR_EACH_FILE (file, &d->disk, d->dead_letters, &rc, e) {
        if (file.name[0] != '.' && text_ends_with(file.name, ".json")) {
            texts_add(names, memory_text(file.name));
        } else {
            *others += text_starts_with(file.name, "part-");
        }
    }
    texts_sort(names); /* the numbers of batches have a fixed width in the names */
    return rc == MILL_ENOENT ? 0 : rc;
}

int letter_files_read(const struct disk *disk, const char *path, uint64_t *offset, size_t size,
                      struct buffer *into, struct error *e)
{
    struct disk_file file;
    size_t from = into->size;
    size_t got = CHUNK_BYTES;
    const char *end = NULL;
    int rc = disk_open(disk, path, DISK_READ, &file, e);
    while (rc == 0 && got == CHUNK_BYTES && (end == NULL || into->size - from < size)) {
        rc = buffer_reserve(into, CHUNK_BYTES + 1) == 0
                 ? disk_read_at(disk, &file, into->data + into->size, &got,
                                *offset + into->size - from, e)
                 : error_set(e, MILL_ELIMIT, "%s has a line that is too long", path);
        end = rc == 0 ? memrchr(into->data + into->size, '\n', got) : NULL;
        into->size += rc == 0 ? got : 0;
    }
    disk_close(disk, &file);
    if (rc == 0 && got == CHUNK_BYTES) {
        into->size = (size_t)(end - into->data) + 1;
    }
    *offset += into->size - from;
    if (rc == 0 && into->size > from && into->data[into->size - 1] != '\n') {
        into->data[into->size++] = '\n';
    }
    return rc;
}

void letter_files_note(struct buffer *note, const char *name, uint64_t size, uint64_t taken)
{
    (void)!bytes_add_string(note, name, strlen(name));
    (void)!bytes_add_u64(note, size);
    (void)!bytes_add_u64(note, taken);
}

void letter_files_commit_into(struct slice note, struct store_batch *batch)
{
    meta_put(batch, meta_key(META_RETRIED), note);
}

static int keep_rest(const struct data_folder *d, const char *path, uint64_t from, struct error *e)
{
    OWNED char *rest = text_path(d->dead_letters, REST);
    OWNED_BUFFER lines = {.max = NOTE_BYTES_MAX};
    struct disk_file file;
    uint64_t written = 0;
    int rc = disk_open(&d->disk, rest, DISK_CREATE, &file, e);
    do {
        buffer_clear(&lines);
        rc = rc == 0 ? letter_files_read(&d->disk, path, &from, MIB, &lines, e) : rc;
        rc = rc == 0 ? disk_write(&d->disk, &file, lines.data, lines.size, written, e) : rc;
        written += lines.size;
    } while (rc == 0 && lines.size > 0);
    rc = rc == 0 ? disk_sync(&d->disk, &file, e) : rc;
    disk_close(&d->disk, &file);
    rc = rc == 0 ? disk_rename(&d->disk, rest, path, e) : rc;
    if (rc != 0) {
        (void)disk_remove(&d->disk, rest, NULL);
    }
    return rc;
}

static int follow_file(const struct data_folder *d, struct reader *note, bool cuts, struct error *e)
{
    struct slice name = reader_string(note);
    uint64_t size = reader_u64(note);
    uint64_t taken = reader_u64(note);
    OWNED char *path = text_format("%s/%.*s", d->dead_letters, (int)name.size, name.data);
    struct disk_entry entry;
    int rc = FAILPOINT_RESULT(retry_before_removal, e);
    rc = rc == 0 ? disk_stat(&d->disk, path, &entry, e) : rc;
    if (rc != 0 || !entry.exists || entry.is_folder || entry.size != size) {
        return rc;
    }
    return taken >= size ? disk_remove(&d->disk, path, e) : cuts ? keep_rest(d, path, taken, e) : 0;
}

/* @return 1: the store has a note; 0; or an error */
static int follow(const struct data_folder *d, bool cuts, struct error *e)
{
    OWNED_BUFFER note = {.max = NOTE_BYTES_MAX};
    int rc = meta_find(d->store, meta_key(META_RETRIED), &note, e);
    if (rc != 1) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(&note));
    for (rc = 0; rc == 0 && reader_left(&in) > 0;) {
        rc = follow_file(d, &in, cuts, e);
    }
    rc = rc == 0 ? disk_sync_folder(&d->disk, d->dead_letters, e) : rc;
    rc = rc == 0 || rc == MILL_ENOENT ? FAILPOINT_RESULT(retry_after_removal, e) : rc;
    return rc == 0 ? 1 : rc;
}

int letter_files_remove(const struct data_folder *d, struct error *e)
{
    int rc = follow(d, false, e);
    return rc == 1 ? 0 : rc;
}

int letter_files_settle(const struct data_folder *d, struct error *e)
{
    int rc = d->in_memory ? 0 : follow(d, true, e);
    if (rc != 1) {
        return rc;
    }
    OWNED_BATCH *batch = store_batch_create();
    meta_remove(batch, meta_key(META_RETRIED));
    return store_write(d->store, batch, true, e);
}
