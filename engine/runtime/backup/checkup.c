#include "runtime/backup/checkup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "job/start/backups/restore_swap.h"
#include "job/start/lock_file.h"
#include "job/start/owner.h"
#include "job/start/store_swap.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/state/store_manifest.h"
#include "runtime/backup/checkup_steps.h"
#include "runtime/backup/files.h"
#include "runtime/backup/series.h"
#include "runtime/backup/snapshot.h"
#include "runtime/control/backup.h"

#define TRIES 3 /* while the job starts or stops */

static bool has(const char *folder, const char *name)
{
    return disk_has(&disk_real, folder, name, NULL) == 1;
}

/* --- steps of every check --- */

/* @return whether there is a store to read */
static bool is_settled(struct checkup *c, const char *store)
{
    struct findings *f = c->findings;
    if (has(c->path, RESTORE_READY)) {
        findings_add(f, FOUND_NOTE, "restore",
                     "a restore was interrupted; the next start finishes it. Nothing was read");
    } else if (has(c->path, "FRESH")) {
        findings_add(f, FOUND_NOTE, "FRESH",
                     "--fresh was interrupted; the next start finishes it. Nothing was read");
    } else if (!has(c->path, store)) {
        findings_add(f, FOUND_STORE, store, "it is missing");
    } else {
        return true;
    }
    return false;
}

static int read_data(struct checkup *c)
{
    bool is_swapped = has(c->path, STORE_SWAP_FOLDER "/before");
    const char *store = is_swapped ? STORE_SWAP_FOLDER "/before" : "store";
    if (!is_settled(c, store)) {
        return 0;
    }
    struct store_scratch s;
    int is_sound = checkup_store_open(c, store, FOUND_STORE, &s);
    int rc = is_sound == 1 ? checkup_store_read(c, store, &s) : is_sound;
    rc = rc == 0 && s.data.store_id != 0 && s.data.store != NULL ? checkup_rows_read(c, &s.data)
                                                                 : rc;
    store_scratch_end(&s);
    return rc == 0 ? checkup_rows_read_kept(c) : rc;
}

/* --- a backup --- */

static int compare_entry(struct checkup *c, const struct contents_entry *listed)
{
    struct error why;
    struct contents_entry found = *listed;
    int rc = listed->is_folder ? 0 : files_sum(c->path, &found, c->progress, &why);
    if (rc == MILL_ESTOPPED) {
        *c->e = why;
        return rc;
    }
    if (rc == MILL_ENOENT || (listed->is_folder && !has(c->path, listed->path))) {
        findings_add(c->findings, FOUND_BACKUP, listed->path, "it is missing");
    } else if (rc != 0) {
        findings_add(c->findings, FOUND_BACKUP, listed->path, "%s", why.message);
    } else if (found.size != listed->size) {
        findings_add(c->findings, FOUND_BACKUP, listed->path,
                     "it has %" PRIu64 " bytes instead of %" PRIu64, found.size, listed->size);
    } else if (!XXH128_isEqual(found.sum, listed->sum)) {
        findings_add(c->findings, FOUND_BACKUP, listed->path, "it does not match its checksum");
    }
    return 0;
}

/* Whether a backup is named as --into names them. Such a backup must have CONTENTS. */
static bool is_of_series(const char *path)
{
    OWNED char *name = memory_text(path);
    for (size_t size = strlen(name); size > 1 && name[size - 1] == '/'; size--) {
        name[size - 1] = '\0';
    }
    const char *slash = strrchr(name, '/');
    const char *last = slash == NULL ? name : slash + 1;
    return series_is_name(last, NULL) && !series_is_name(last, "replaced");
}

static int compare_contents(struct checkup *c)
{
    struct error why;
    OWNED_CONTENTS listed = {.count = 0};
    int rc = files_read_contents(c->path, &listed, &why);
    c->findings->has_contents = rc == 0;
    if (rc == MILL_ENOENT && is_of_series(c->path)) {
        findings_add(c->findings, FOUND_BACKUP, BACKUP_CONTENTS,
                     "it is missing, or a job has used this backup. To use the backup anyway, "
                     "rename the backup's folder");
    } else if (rc == MILL_ENOENT) {
        findings_add(c->findings, FOUND_NOTE, BACKUP_CONTENTS,
                     "there is no such list of files, as in backups of earlier versions. So a lost "
                     "or changed dead letter may go unnoticed");
    } else if (rc == MILL_ECORRUPT) {
        findings_add(c->findings, FOUND_BACKUP, BACKUP_CONTENTS, "it does not match its checksum");
    } else if (rc != 0) {
        *c->e = why;
        return rc;
    }
    progress_begin(c->progress, "verifying", contents_bytes(&listed));
    c->findings->epoch = listed.epoch;
    rc = 0;
    for (uint32_t i = 0; i < listed.count && c->findings->has_contents && rc == 0; i++) {
        rc = compare_entry(c, &listed.entries[i]);
    }
    return rc;
}

bool checkup_finds_data(const char *path)
{
    return data_folder_check(path, NULL) == 0 || has(path, PUBLISHED_EPOCH) ||
           has(path, BACKUP_CONTENTS) || has(path, BACKUP_UNFINISHED) || has(path, "FRESH");
}

static int read_backup(struct checkup *c)
{
    c->findings->is_backup = true;
    if (has(c->path, BACKUP_UNFINISHED)) {
        findings_add(c->findings, FOUND_BACKUP, BACKUP_UNFINISHED, "the backup was interrupted");
        return 0;
    }
    int rc = compare_contents(c);
    return rc == 0 && c->findings->damaged == 0 ? read_data(c) : rc;
}

int checkup_backup(const char *path, struct findings *f, struct progress *p, struct error *e)
{
    struct checkup c = {.path = path, .findings = f, .progress = p, .e = e};
    int rc = checkup_finds_data(path) ? 0 : data_folder_check(path, e);
    rc = rc == 0 ? read_backup(&c) : rc;
    past_numbers_clear(&c.tables);
    return rc;
}

int checkup_links(const char *path, struct findings *f, struct progress *p, struct error *e)
{
    struct checkup c = {.path = path, .findings = f, .progress = p, .e = e};
    int rc = read_data(&c);
    past_numbers_clear(&c.tables);
    return rc;
}

/* --- owners and modes --- */

static bool is_written_in_place(const char *name)
{
    return text_ends_with(name, "LOCK") || strcmp(name, PUBLISHED_EPOCH) == 0 ||
           (text_ends_with(name, ".log") && !text_starts_with(name, "past/checkpoints/"));
}

/* On a disk that is mounted read-only, only reading counts. */
static bool check_rights_of(struct checkup *c, const char *name, const struct stat *s)
{
    OWNED char *path = text_path(c->path, name);
    bool is_folder = S_ISDIR(s->st_mode);
    bool may_read = faccessat(AT_FDCWD, path, R_OK | (is_folder ? X_OK : 0), AT_EACCESS) == 0;
    if (!may_read && errno == ENOENT) {
        return false; /* the job has removed it */
    }
    if (!may_read || ((is_folder || is_written_in_place(name)) &&
                      faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) != 0 && errno == EACCES)) {
        OWNED char *user = owner_name(geteuid());
        OWNED char *owner = owner_name(s->st_uid);
        findings_add(c->findings, FOUND_RIGHTS, name,
                     "the user %s cannot %s it: its owner is %s, and its mode %04o", user,
                     may_read ? "write to" : "read", owner, (unsigned)(s->st_mode & 07777));
    }
    return may_read;
}

/* @param folder  `path` as seen from the data directory; NULL: it is the data directory */
static void check_rights(struct checkup *c, const char *path, const char *folder)
{
    FOR_EACH_FILE (file, &disk_real, path, NULL, NULL) {
        struct stat s;
        OWNED char *own = folder == NULL ? memory_text(file.name) : text_path(folder, file.name);
        bool is_used = folder == NULL ? restore_swap_is_data(own) || strcmp(own, "LOCK") == 0
                                      : strcmp(own, "past/forks") != 0;
        if (is_used && stat(file.path, &s) == 0 && check_rights_of(c, own, &s) &&
            S_ISDIR(s.st_mode)) {
            check_rights(c, file.path, own);
        }
    }
}

/* --- a job --- */

/* The job writes a new CURRENT for the copy of its store, and reads its own only at a start. It
 * may begin another MANIFEST between the two steps of store_manifest_stat, so try again. */
static void check_current(struct checkup *c)
{
    struct store_manifest m = {0, 0};
    OWNED char *store = text_path(c->path, "store");
    for (int i = 0; i < TRIES && m.bytes == 0; i++) {
        (void)store_manifest_stat(store, &m, NULL);
    }
    if (m.bytes == 0) {
        findings_add(c->findings, FOUND_STORE, "store/CURRENT", "it names no MANIFEST");
    }
}

/* @return also 1: no job runs */
static int read_running(struct checkup *c)
{
    struct backup links;
    uint64_t epoch = 0;
    const char *path = c->path;
    int rc = snapshot_begin(&links, path, c->progress, c->e);
    rc = rc == 0 ? backup_ask(path, false, &epoch, c->e) : rc;
    bool is_gone = rc != 0 && strstr(c->e->message, strerror(ENOENT)) != NULL &&
                   strstr(c->e->message, "/store/") != NULL;
    if (is_gone || rc == MILL_ECORRUPT) {
        findings_add(c->findings, FOUND_STORE, "store", "%s", c->e->message);
        rc = 0;
    } else if (rc == 0) {
        c->findings->is_running = true;
        c->path = links.folder;
        rc = read_data(c);
        c->path = path;
        check_current(c);
    } else if (rc == MILL_ENOENT) {
        rc = 1;
    }
    backup_end(&links);
    return rc;
}

/* Whoever takes the lock writes to its file. */
static struct timespec time_of_lock(const char *path)
{
    struct stat s;
    OWNED char *lock = text_path(path, "LOCK");
    return stat(lock, &s) == 0 ? s.st_ctim : (struct timespec){0, 0};
}

/* @return also 1: the job has started or stopped meanwhile */
static int read_job(struct checkup *c)
{
    struct stat s;
    struct timespec before = time_of_lock(c->path);
    if (stat(c->path, &s) == 0 && check_rights_of(c, ".", &s)) {
        check_rights(c, c->path, NULL);
    }
    if (c->findings->damaged > 0) {
        findings_add(c->findings, FOUND_NOTE, ".", "nothing was read; check it again afterwards");
        return 0;
    }
    bool is_running = lock_file_is_held(c->path);
    int rc = is_running ? read_running(c) : read_data(c);
    rc = rc == 0 ? checkup_past_read(c) : rc;
    struct timespec after = time_of_lock(c->path);
    bool was_opened = before.tv_sec != after.tv_sec || before.tv_nsec != after.tv_nsec;
    bool is_doubtful = rc != MILL_ESTOPPED && (rc != 0 || c->findings->damaged > 0);
    return was_opened && is_doubtful ? 1 : rc;
}

int checkup_job(const char *path, struct findings *f, struct progress *p, struct error *e)
{
    if (backup_has_contents(path) || has(path, BACKUP_UNFINISHED) ||
        (has(path, WAITING_FOLDER) && !has(path, "LOCK"))) {
        return checkup_backup(path, f, p, e);
    }
    struct checkup c = {.path = path, .findings = f, .progress = p, .e = e};
    int rc = checkup_finds_data(path) ? 0 : data_folder_check(path, e);
    rc = rc == 0 ? 1 : rc;
    for (int i = 0; i < TRIES && rc == 1; i++) {
        findings_deinit(f);
        rc = read_job(&c);
    }
    past_numbers_clear(&c.tables);
    return rc == 1
               ? error_set(e, MILL_EFAILED,
                           "%s cannot be checked while its job starts and stops again and again",
                           path)
               : rc;
}
