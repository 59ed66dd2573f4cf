#include "runtime/backup/files.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "job/start/backups/backup_copy.h"
#include "job/start/backups/restore_swap.h"
#include "job/start/backups/restored.h"
#include "job/start/owner.h"

#define READ_BYTES ((size_t)MIB)

/* Below a folder that the job's user cannot enter, such as /root, that user can change nothing, not
 * even its own files. */
void files_reach(const char *path)
{
    if (!owner_current(NULL)) {
        return;
    }
    for (const char *slash = strchr(path, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        OWNED char *above = memory_copy(path, (size_t)(slash - path) + 1);
        if (access(above, X_OK) != 0 && errno == EACCES && owner_reach(above)) {
            return;
        }
    }
    (void)owner_reach(path);
}

/* --- listing --- */

struct listing {
    const char *top;
    const char *folder; /* relative to `top`; NULL: `top` itself */
    struct contents *contents;
    struct error *e;
};

/* @param name  in the data directory itself */
static bool is_listed(const char *name)
{
    static const char *const own[] = {BACKUP_CONTENTS, BACKUP_UNFINISHED, RESTORED_FILE, "spill",
                                      "past"};
    bool is_wanted = restore_swap_is_data(name);
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
        is_wanted = is_wanted && strcmp(name, own[i]) != 0;
    }
    return is_wanted;
}

/* Links that lead in a circle end with ELOOP. */
static int list_one(void *context, const char *name)
{
    struct listing l = *(const struct listing *)context;
    struct stat s;
    OWNED char *path = l.folder == NULL ? memory_text(name) : text_path(l.folder, name);
    OWNED char *whole = text_path(l.top, path);
    if (l.folder == NULL && !is_listed(name)) {
        return 0;
    }
    if (stat(whole, &s) != 0) {
        return error_set_system(l.e, errno, "cannot read %s", whole);
    }
    if (S_ISREG(s.st_mode)) {
        contents_add(l.contents, (struct contents_entry){.path = memory_text(path),
                                                         .size = (uint64_t)s.st_size});
    }
    if (!S_ISDIR(s.st_mode)) {
        return 0;
    }
    contents_add(l.contents, (struct contents_entry){.path = memory_text(path), .is_folder = true});
    l.folder = path;
    return disk_list(&disk_real, whole, list_one, &l, l.e);
}

int files_list(const char *folder, struct contents *c, struct error *e)
{
    struct listing l = {folder, NULL, c, e};
    int rc = disk_list(&disk_real, folder, list_one, &l, e);
    contents_sort(c);
    return rc;
}

/* --- one file --- */

struct stream {
    const char *from;
    const char *to;
    int in;
    int out; /* -1: only read, do not copy */
    uint64_t size_max;
    struct progress *progress;
};

static int write_bytes(const struct stream *s, struct slice bytes, uint64_t at, struct error *e)
{
    int rc = FAILPOINT_RESULT(backup_write, e);
    return rc != 0 || file_write(s->out, bytes.data, bytes.size, at) == 0
               ? rc
               : error_set_system(e, errno, "cannot write %s", s->to);
}

static int pump(const struct stream *s, struct contents_entry *found, struct error *e)
{
    OWNED char *bytes = memory_alloc(READ_BYTES);
    XXH3_state_t *sum = hash_sum_create();
    XXH3_128bits_reset(sum);
    int rc = 0;
    found->size = 0;
    for (size_t got = READ_BYTES; got == READ_BYTES && rc == 0; found->size += got) {
        uint64_t left = s->size_max - found->size;
        size_t size = left < READ_BYTES ? (size_t)left : READ_BYTES;
        if (file_read(s->in, bytes, size, found->size, &got) != 0) {
            rc = error_set_system(e, errno, "cannot read %s", s->from);
            break;
        }
        XXH3_128bits_update(sum, bytes, got);
        rc = s->out < 0 ? 0 : write_bytes(s, (struct slice){bytes, got}, found->size, e);
        rc = rc == 0 ? progress_add(s->progress, got, e) : rc;
    }
    found->sum = XXH3_128bits_digest(sum);
    XXH3_freeState(sum);
    return rc;
}

int files_sum(const char *folder, struct contents_entry *entry, struct progress *p, struct error *e)
{
    OWNED char *path = text_path(folder, entry->path);
    struct stream s = {path, NULL, file_open(path), -1, UINT64_MAX, p};
    if (s.in < 0) {
        return error_set_system(e, errno, "cannot open %s", path);
    }
    int rc = pump(&s, entry, e);
    close(s.in);
    return rc;
}

static bool is_same(const struct contents_entry *a, const struct contents_entry *b)
{
    return a->size == b->size && XXH128_isEqual(a->sum, b->sum);
}

/* --- copying --- */

static void reach_if(bool is_of_backup, const char *path)
{
    if (is_of_backup) {
        files_reach(path);
    }
}

static int open_both(const struct files_copy *copy, struct stream *s, struct error *e)
{
    reach_if(copy->is_restore, s->from);
    s->in = file_open(s->from);
    owner_return();
    if (s->in < 0) {
        return error_set_system(e, errno, "cannot open %s", s->from);
    }
    reach_if(!copy->is_restore, s->to);
    s->out = open(s->to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    owner_return();
    return s->out >= 0 ? 0 : error_set_system(e, errno, "cannot make %s", s->to);
}

/* Drops a backup's file from the page cache: the job needs the cache, and --verify must read from
 * the disk. */
static int copy_file(const struct files_copy *copy, struct contents_entry *entry, struct error *e)
{
    OWNED char *from = text_path(copy->from, entry->path);
    OWNED char *to = text_path(copy->to, entry->path);
    struct stream s = {from, to, -1, -1, entry->size, copy->progress};
    struct contents_entry found = *entry;
    int rc = open_both(copy, &s, e);
    rc = rc == 0 ? pump(&s, &found, e) : rc;
    rc = rc == 0 ? disk_sync(&disk_real, &(struct disk_file){.fd = s.out}, e) : rc;
    if (rc == 0 && copy->has_sums && !is_same(entry, &found)) {
        rc = error_set(e, MILL_ECORRUPT, "%s does not match its checksum", from);
    }
    if (rc == 0 && !copy->is_restore) {
        (void)posix_fadvise(s.out, 0, 0, POSIX_FADV_DONTNEED);
    }
    *entry = found;
    disk_close(&disk_real, &(struct disk_file){.fd = s.in});
    disk_close(&disk_real, &(struct disk_file){.fd = s.out});
    return rc;
}

/* Links to the previous backup's copy of a file, but only for files that no job changes, even a job
 * that is started on a backup. Both copies are read, so damage does not pass to the new backup.
 * @return 1: the file is shared; 0: the file must be copied; MILL_ESTOPPED */
static int share_file(struct files_copy *copy, const struct contents *previous,
                      struct contents_entry *entry, struct error *e)
{
    const struct contents_entry *listed = contents_find(previous, entry->path);
    bool is_fixed =
        text_starts_with(entry->path, "store/changes-") ||
        (text_starts_with(entry->path, "store/") && text_ends_with(entry->path, ".sst"));
    if (!is_fixed || listed == NULL || listed->size != entry->size) {
        return 0;
    }
    OWNED char *from = text_path(copy->previous, entry->path);
    OWNED char *to = text_path(copy->to, entry->path);
    struct contents_entry kept = *entry;
    uint64_t done = copy->progress->done;
    int rc = files_sum(copy->from, entry, copy->progress, e);
    copy->progress->done = done;
    files_reach(from);
    bool is_shared = rc == 0 && is_same(entry, listed) && link(from, to) == 0;
    rc = is_shared ? files_sum(copy->previous, &kept, copy->progress, e) : rc;
    if (is_shared && (rc != 0 || !is_same(entry, &kept))) {
        (void)unlink(to);
        is_shared = false;
    }
    owner_return();
    copy->progress->done = done + (is_shared ? entry->size : 0);
    copy->shared_bytes += is_shared ? entry->size : 0;
    return rc == MILL_ESTOPPED ? rc : is_shared;
}

static int copy_entry(struct files_copy *copy, const struct contents *previous,
                      struct contents_entry *entry, struct error *e)
{
    if (!entry->is_folder) {
        int rc = share_file(copy, previous, entry, e);
        return rc == 0 ? copy_file(copy, entry, e) : rc == 1 ? 0 : rc;
    }
    OWNED char *to = text_path(copy->to, entry->path);
    reach_if(!copy->is_restore, to);
    int rc = disk_make_folder(&disk_real, to, e);
    owner_return();
    return rc;
}

int files_copy(struct files_copy *copy, struct contents *c, struct error *e)
{
    OWNED_CONTENTS previous = {.count = 0};
    if (copy->previous != NULL) {
        files_reach(copy->previous);
        (void)files_read_contents(copy->previous, &previous, NULL); /* else nothing is shared */
        owner_return();
    }
    progress_begin(copy->progress, "copying", contents_bytes(c));
    int rc = 0;
    for (uint32_t i = 0; i < c->count && rc == 0; i++) {
        rc = copy_entry(copy, &previous, &c->entries[i], e);
    }
    reach_if(!copy->is_restore, copy->to);
    rc = rc == 0 ? tree_sync(copy->to, e) : rc;
    owner_return();
    return rc;
}

/* --- the list --- */

int files_read_contents(const char *folder, struct contents *c, struct error *e)
{
    OWNED char *path = text_path(folder, BACKUP_CONTENTS);
    OWNED_BUFFER text = {.max = CONTENTS_BYTES_MAX};
    int rc = disk_read(&disk_real, path, &text, e);
    if (rc != 0) {
        return rc;
    }
    rc = contents_decode(buffer_slice(&text), c);
    if (rc == MILL_EREFUSED) {
        return error_set(e, rc, "%s was made by a newer tidemill; use that one", folder);
    }
    return rc == 0 ? 0 : error_set(e, rc, "%s does not match its checksum", path);
}

int files_write_contents(const char *folder, const struct contents *c, struct error *e)
{
    OWNED char *path = text_path(folder, BACKUP_CONTENTS);
    OWNED_BUFFER text = {.max = CONTENTS_BYTES_MAX};
    return contents_encode(c, &text) == 0
               ? disk_replace(&disk_real, path, text.data, text.size, e)
               : error_set(e, MILL_ELIMIT, "the job has too many files for %s", path);
}
