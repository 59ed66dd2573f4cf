#include "job/start/set_aside.h"

#include <inttypes.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/failpoint.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/tree.h"
#include "job/start/lock_file.h"
#include "pipeline/output/files/target.h"

#define UNFINISHED_FOLDER "setting-aside"
#define RESULTS_FOLDER    "results"
#define SPARE_BYTES       (16 * MIB) /* for the new store */

static int remove_entry(struct data_folder *d, const char *name, struct error *e)
{
    int rc = disk_has(&d->disk, d->path, name, e);
    if (rc != 1) {
        return rc;
    }
    OWNED char *path = text_path(d->path, name);
    rc = tree_remove(path, e);
    return rc == 0 ? disk_sync_folder(&d->disk, d->path, e) : rc;
}

/* --- before anything is decided --- */

static int check_earlier_unused(const struct data_folder *d, struct error *e)
{
    OWNED char *path = text_path(d->path, SET_ASIDE_FOLDER);
    return lock_file_is_held(path)
               ? error_set(e, MILL_EREFUSED,
                           "--fresh would delete %s, but a job or a command uses it; stop that "
                           "first, and move the folder away if you need it",
                           path)
               : 0;
}

/* Results on another file system are copied. */
static int check_room(const struct data_folder *d, const struct set_aside_results *results,
                      struct error *e)
{
    struct disk_entry data;
    struct statvfs s;
    uint64_t bytes = 0;
    int rc = disk_stat(&d->disk, d->path, &data, e);
    for (uint32_t i = 0; i < results->folders.count && rc == 0; i++) {
        const char *folder = results->folders.items[i];
        struct disk_entry entry;
        rc = disk_stat(&d->disk, folder, &entry, e);
        if (rc == 0 && entry.exists && entry.device != data.device) {
            bytes += target_measure(&d->disk, folder, results->store_id);
        }
    }
    if (rc != 0 || bytes == 0 || statvfs(d->path, &s) != 0 || s.f_blocks == 0) {
        return rc;
    }
    uint64_t room = failpoint_limit("TIDEMILL_TEST_FREE_BYTES", (uint64_t)s.f_bavail * s.f_frsize);
    return room >= bytes + SPARE_BYTES
               ? 0
               : error_set(
                     e, MILL_EREFUSED,
                     "--fresh must set the job's results aside in %s, as they may be the only "
                     "copy. Those on other disks have %" PRIu64
                     " bytes, which do not fit there. Make room, or move the part files "
                     "away, or delete all with --fresh --discard",
                     d->path, bytes);
}

/* The new store needs FORMER and used/ too, so they are copied. */
int set_aside_begin(struct data_folder *d, const struct set_aside_results *results, struct error *e)
{
    static const char *const shared[] = {"FORMER", "used"};
    OWNED char *folder = text_path(d->path, UNFINISHED_FOLDER);
    int rc = check_earlier_unused(d, e);
    rc = rc == 0 ? check_room(d, results, e) : rc;
    rc = rc == 0 ? disk_make_folder(&d->disk, folder, e) : rc;
    for (size_t i = 0; i < sizeof shared / sizeof *shared && rc == 0; i++) {
        OWNED char *from = text_path(d->path, shared[i]);
        OWNED char *to = text_path(folder, shared[i]);
        rc = disk_has(&d->disk, d->path, shared[i], e);
        rc = rc == 1 ? tree_copy(from, to, e) : rc;
    }
    return rc == 0 ? disk_sync_folder(&d->disk, d->path, e) : rc;
}

int set_aside_has_begun(const struct data_folder *d, struct error *e)
{
    return disk_has(&d->disk, d->path, UNFINISHED_FOLDER, e);
}

int set_aside_cancel(struct data_folder *d, struct error *e)
{
    return remove_entry(d, UNFINISHED_FOLDER, e);
}

/* --- moving --- */

static int move_entries(struct data_folder *d, const char *const *entries, const char *folder,
                        struct error *e)
{
    int rc = 0;
    for (; *entries != NULL && rc == 0; entries++) {
        OWNED char *from = text_path(d->path, *entries);
        OWNED char *to = text_path(folder, *entries);
        rc = disk_has(&d->disk, d->path, *entries, e);
        if (rc == 1) {
            rc = disk_rename(&d->disk, from, to, e);
            rc = rc == 0 ? FAILPOINT_RESULT(fresh_after_store, e) : rc;
        }
    }
    rc = rc == 0 ? disk_sync_folder(&d->disk, folder, e) : rc;
    return rc == 0 ? disk_sync_folder(&d->disk, d->path, e) : rc;
}

static bool is_among(const struct texts *names, const char *name)
{
    bool is_found = false;
    for (uint32_t i = 0; i < names->count && !is_found; i++) {
        is_found = strcmp(names->items[i], name) == 0;
    }
    return is_found;
}

/* Name each folder by the last part of its path. A name that is taken gets a number. */
static void name_results(const struct texts *folders, struct texts *names)
{
    for (uint32_t i = 0; i < folders->count; i++) {
        OWNED char *path = memory_text(folders->items[i]);
        for (size_t size = strlen(path); size > 0 && path[size - 1] == '/'; size--) {
            path[size - 1] = '\0';
        }
        const char *last = strrchr(path, '/') == NULL ? path : strrchr(path, '/') + 1;
        last += strspn(last, ".");
        last = *last == '\0' ? "folder" : last;
        char *name = text_path(RESULTS_FOLDER, last);
        for (uint32_t n = 2; is_among(names, name); n++) {
            memory_free(name);
            name = text_format(RESULTS_FOLDER "/%s-%" PRIu32, last, n);
        }
        texts_add(names, name);
    }
}

static int move_results(struct data_folder *d, const struct set_aside_results *results,
                        const struct texts *names, const char *folder, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < names->count && rc == 0; i++) {
        const char *from = results->folders.items[i];
        OWNED char *to = text_path(folder, names->items[i]);
        rc = target_remove(&d->disk, from, results->store_id, to, e);
        rc = rc == 0 ? FAILPOINT_RESULT(fresh_after_outputs, e) : rc;
    }
    return rc;
}

static void report_moved(const struct data_folder *d, const struct texts *folders,
                         const struct texts *names, bool has_replaced)
{
    OWNED char *kept = text_path(d->path, SET_ASIDE_FOLDER);
    log_warn("--fresh has set the job's data aside in %s, because it may be the only copy%s. "
             "`tidemill restore` takes it as a backup. It stays until --fresh sets another copy "
             "aside, or is given with --discard",
             kept, has_replaced ? "; the earlier copy there is deleted" : "");
    for (uint32_t i = 0; i < names->count; i++) {
        OWNED char *name = text_path(SET_ASIDE_FOLDER, names->items[i]);
        if (disk_has(&d->disk, d->path, name, NULL) == 1) {
            log_warn("--fresh has moved the results in %s to %s/%s", folders->items[i], kept,
                     names->items[i]);
        }
    }
}

/* The entries go first: the store also lists the folders of dead letters and late records. */
int set_aside_finish(struct data_folder *d, const char *const *entries,
                     const struct set_aside_results *results, struct error *e)
{
    OWNED char *folder = text_path(d->path, UNFINISHED_FOLDER);
    OWNED char *kept = text_path(d->path, SET_ASIDE_FOLDER);
    OWNED_TEXTS names = {NULL, 0};
    name_results(&results->folders, &names);
    bool replaces = disk_has(&d->disk, d->path, SET_ASIDE_FOLDER, NULL) == 1;
    int rc = move_entries(d, entries, folder, e);
    rc = rc == 0 ? move_results(d, results, &names, folder, e) : rc;
    rc = rc == 0 ? remove_entry(d, SET_ASIDE_FOLDER, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(fresh_after_outputs, e) : rc;
    rc = rc == 0 ? disk_rename(&d->disk, folder, kept, e) : rc;
    rc = rc == 0 ? disk_sync_folder(&d->disk, d->path, e) : rc;
    if (rc == 0) {
        report_moved(d, &results->folders, &names, replaces);
    } else {
        error_prefix(e, "--fresh cannot set the job's data aside; the next start tries again, and "
                        "--fresh --discard deletes everything: ");
    }
    return rc;
}

/* --- the copy of an earlier --fresh --- */

void set_aside_report_earlier(const struct data_folder *d)
{
    if (disk_has(&d->disk, d->path, SET_ASIDE_FOLDER, NULL) == 1) {
        log_info("what --fresh has set aside before stays in %s/" SET_ASIDE_FOLDER, d->path);
    }
}

int set_aside_discard_earlier(struct data_folder *d, struct error *e)
{
    int rc = disk_has(&d->disk, d->path, SET_ASIDE_FOLDER, e);
    if (rc != 1) {
        return rc;
    }
    rc = check_earlier_unused(d, e);
    rc = rc == 0 ? remove_entry(d, SET_ASIDE_FOLDER, e) : rc;
    if (rc == 0) {
        log_warn("--discard has deleted %s/" SET_ASIDE_FOLDER, d->path);
    }
    return rc;
}
