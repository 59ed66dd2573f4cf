#include "runtime/backup/series.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/tree.h"
#include "runtime/backup/files.h"

#define STAMP       "-%Y%m%dT%H%M%SZ"
#define STAMP_BYTES (sizeof "-20261227T031500Z" - 1)
#define UNFINISHED  ".unfinished"
#define AHEAD_S_MAX 60 /* backups that follow each other quickly take the next seconds */

/* --- names --- */

static char *name_at(const char *job, time_t time)
{
    char stamp[64];
    struct tm utc;
    (void)strftime(stamp, sizeof stamp, STAMP, gmtime_r(&time, &utc));
    return text_format("%s%s", job, stamp);
}

/* @return the time at the end of a name; -1: the name does not end with a time */
static time_t time_of(const char *name)
{
    struct tm utc = {0};
    size_t size = strlen(name);
    if (size <= STAMP_BYTES || strptime(name + size - STAMP_BYTES, STAMP, &utc) == NULL) {
        return -1;
    }
    time_t time = timegm(&utc);
    OWNED char *stamp = name_at("", time);
    return text_ends_with(name, stamp) ? time : -1;
}

bool series_is_name(const char *name, const char *job)
{
    return time_of(name) >= 0 && (job == NULL || (text_starts_with(name, job) &&
                                                  strlen(name) == strlen(job) + STAMP_BYTES));
}

char *series_job_of(const char *name)
{
    check(series_is_name(name, NULL));
    return memory_copy(name, strlen(name) - STAMP_BYTES);
}

char *series_next_name(const char *job, const struct texts *names, int64_t now)
{
    const char *newest = names->count == 0 ? "" : names->items[names->count - 1];
    time_t last = time_of(newest);
    char *name = name_at(job, last < now ? (time_t)now : last + 1);
    if (last > now + AHEAD_S_MAX) {
        log_warn("the clock is behind the time of %s, so the new backup is named %s", newest, name);
    }
    return name;
}

char *series_unfinished_path(const char *folder, const char *name)
{
    OWNED char *hidden = text_format(".%s" UNFINISHED, name);
    return text_path(folder, hidden);
}

/* --- the folder --- */

int series_list(const char *folder, const char *job, struct texts *names, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, folder, &rc, e) {
        if (series_is_name(file.name, job)) {
            texts_add(names, memory_text(file.name));
        }
    }
    texts_sort(names);
    return rc;
}

/* On a file system without flock, the lock in the data directory keeps a job's commands apart. */
int series_hold(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        close(fd);
        return -1;
    }
    return fd;
}

int series_sweep(const char *folder, const char *job, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, folder, &rc, e) {
        if (file.name[0] != '.' || !text_ends_with(file.name + 1, UNFINISHED)) {
            continue;
        }
        OWNED char *whole = memory_copy(file.name + 1, strlen(file.name + 1) - strlen(UNFINISHED));
        int fd = series_is_name(whole, job) ? series_hold(file.path) : -1;
        if (fd >= 0) {
            rc = tree_remove(file.path, e);
            close(fd);
        }
    }
    return rc;
}

char *series_path_if_ours(const char *folder, const char *name, uint64_t store_id)
{
    struct stat s;
    OWNED_CONTENTS c = {.count = 0};
    OWNED char *path = text_path(folder, name);
    bool is_ours = lstat(path, &s) == 0 && S_ISDIR(s.st_mode) &&
                   files_read_contents(path, &c, NULL) == 0 && c.store_id == store_id;
    return is_ours ? memory_text(path) : NULL;
}

int series_remove(const char *folder, const char *name, struct error *e)
{
    OWNED char *path = text_path(folder, name);
    OWNED char *hidden = series_unfinished_path(folder, name);
    int rc = disk_rename(&disk_real, path, hidden, e);
    rc = rc == 0 ? disk_sync_folder(&disk_real, folder, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(backup_while_removing, e) : rc;
    return rc == 0 ? tree_remove(hidden, e) : rc;
}
