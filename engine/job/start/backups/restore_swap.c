#include "job/start/backups/restore_swap.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"

#define FOLDER "restore"
#define OLD    FOLDER "/old"

static const char *const entries[] = {
    "store",   "EPOCHS",  "received", "outbox",     "dead_letters",  "late",          "given_up",
    "refused", "past",    "spill",    "repairs",    "swap",          "FRESH",         "FORMER",
    "used",    "waiting", "CONTENTS", "UNFINISHED", "PUBLISH_AGAIN", "setting-aside", "GROWTH"};
#define ENTRY_COUNT (sizeof entries / sizeof *entries)

bool restore_swap_is_data(const char *name)
{
    for (size_t i = 0; i < ENTRY_COUNT; i++) {
        if (strcmp(name, entries[i]) == 0) {
            return true;
        }
    }
    return false;
}

static int sync_both(const char *one, const char *other, struct error *e)
{
    int rc = disk_sync_folder(&disk_real, one, e);
    return rc == 0 ? disk_sync_folder(&disk_real, other, e) : rc;
}

static int move_entries(const char *from, const char *to, struct error *e)
{
    int rc = 0;
    for (size_t i = 0; i < ENTRY_COUNT && rc == 0; i++) {
        OWNED char *old_path = text_path(from, entries[i]);
        OWNED char *new_path = text_path(to, entries[i]);
        rc = disk_has(&disk_real, from, entries[i], e);
        if (rc == 1) {
            rc = disk_rename(&disk_real, old_path, new_path, e);
            rc = rc == 0 ? FAILPOINT_RESULT(restore_after_move, e) : rc;
        }
    }
    return rc == 0 ? sync_both(to, from, e) : rc;
}

static char *name_aside(const char *data_path)
{
    for (time_t now = time(NULL);; now++) {
        char name[40];
        struct tm utc;
        (void)strftime(name, sizeof name, "replaced-%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
        if (disk_has(&disk_real, data_path, name, NULL) != 1) {
            return text_path(data_path, name);
        }
    }
}

static int set_aside(const char *data_path, char **aside, struct error *e)
{
    OWNED char *old = text_path(data_path, OLD);
    OWNED char *folder = text_path(data_path, FOLDER);
    int rc = disk_has(&disk_real, data_path, OLD, e);
    if (rc != 1) {
        return rc;
    }
    rc = move_entries(data_path, old, e);
    rc = rc == 0 ? disk_has_any(&disk_real, old, e) : rc;
    if (rc == 1) {
        *aside = name_aside(data_path);
        rc = disk_rename(&disk_real, old, *aside, e);
    } else if (rc == 0) {
        rc = disk_remove_folder(&disk_real, old, e);
    }
    return rc == 0 ? sync_both(data_path, folder, e) : rc;
}

static int finish(const char *data_path, char **aside, struct error *e)
{
    OWNED char *ready = text_path(data_path, RESTORE_READY);
    OWNED char *folder = text_path(data_path, FOLDER);
    int rc = set_aside(data_path, aside, e);
    rc = rc == 0 ? move_entries(ready, data_path, e) : rc;
    rc = rc == 0 ? tree_remove(ready, e) : rc;
    (void)rmdir(folder); /* it stays if a person keeps backups in a folder of that name */
    return rc == 0 ? disk_sync_folder(&disk_real, data_path, e) : rc;
}

/* Moving a folder changes its "..", so the folder itself must be writable. */
static int check_movable(const char *data_path, struct error *e)
{
    for (size_t i = 0; i < ENTRY_COUNT; i++) {
        struct disk_entry entry;
        OWNED char *path = text_path(data_path, entries[i]);
        if (disk_stat(&disk_real, path, &entry, NULL) == 0 && entry.is_folder &&
            faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) != 0) {
            return error_set(e, MILL_EREFUSED,
                             "%s cannot be set aside: %s. Give it to the owner of %s first", path,
                             strerror(errno), data_path);
        }
    }
    return 0;
}

int restore_swap_run(const char *data_path, char **aside, struct error *e)
{
    OWNED char *folder = text_path(data_path, FOLDER);
    OWNED char *old = text_path(data_path, OLD);
    OWNED char *copy = text_path(data_path, RESTORE_NEW);
    OWNED char *ready = text_path(data_path, RESTORE_READY);
    *aside = NULL;
    int rc = check_movable(data_path, e);
    rc = rc == 0 ? disk_make_folder(&disk_real, old, e) : rc;
    rc = rc == 0 ? sync_both(folder, data_path, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(restore_before_decision, e) : rc;
    rc = rc == 0 ? disk_rename(&disk_real, copy, ready, e) : rc;
    if (rc != 0) {
        return rc;
    }
    rc = disk_sync_folder(&disk_real, folder, e);
    rc = rc == 0 ? finish(data_path, aside, e) : rc;
    return rc == 0 ? 0 : error_prefix(e, "the job's next start finishes the restore: ");
}

int restore_swap_recover(const char *data_path, struct error *e)
{
    OWNED char *folder = text_path(data_path, FOLDER);
    OWNED char *copy = text_path(data_path, RESTORE_NEW);
    OWNED char *old = text_path(data_path, OLD);
    OWNED char *aside = NULL;
    int rc = disk_has(&disk_real, data_path, RESTORE_READY, e);
    if (rc == 0 && disk_has(&disk_real, data_path, FOLDER, NULL) == 1) {
        rc = tree_remove(copy, e);
        (void)rmdir(old); /* it is empty until the decision */
        (void)rmdir(folder);
    }
    if (rc != 1) {
        return rc;
    }
    rc = finish(data_path, &aside, e);
    if (rc == 0) {
        log_warn("a restore of %s was interrupted, and is now finished%s%s", data_path,
                 aside == NULL ? "" : "; what it has replaced is in ", aside == NULL ? "" : aside);
    }
    return rc;
}
