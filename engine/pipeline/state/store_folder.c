#include "pipeline/state/store_folder.h"

#include <string.h>
#include <sys/statvfs.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"

#define ROOM_FACTOR    4
#define ROOM_BYTES_MIN (2 * GIB)

static int make_room_for_new(const struct disk *d, const char *path, struct error *e)
{
    OWNED char *above = text_folder_of(path);
    int rc = disk_make_folder(d, path, e);
    rc = rc == 0 ? disk_sync_folder(d, above, e) : rc;
    FOR_EACH_FILE (file, d, path, &rc, e) {
        if (text_ends_with(file.name, ".sst") || text_ends_with(file.name, ".log")) {
            return error_set(e, MILL_ECORRUPT,
                             "%s: there is data, but the file CURRENT is missing; restore the "
                             "data directory from a backup, or start over with --fresh",
                             path);
        }
    }
    return rc;
}

int store_folder_prepare(const char *path, bool create, struct error *e)
{
    OWNED char *current = text_path(path, "CURRENT");
    struct disk_entry entry;
    int rc = disk_stat(&disk_real, current, &entry, e);
    if (rc != 0 || entry.exists) {
        return rc;
    }
    return create ? make_room_for_new(&disk_real, path, e)
                  : error_set(e, MILL_ENOENT, "%s: it does not exist", path);
}

void store_folder_remove_notes(const char *path)
{
    FOR_EACH_FILE (file, &disk_real, path, NULL, NULL) {
        if (strcmp(file.name, "LOG") == 0 || text_starts_with(file.name, "LOG.old.")) {
            (void)disk_remove(&disk_real, file.path, NULL);
        }
    }
}

int store_folder_sync_log(const char *path, struct error *e)
{
    struct disk_file file = {.fd = -1};
    int rc = disk_open(&disk_real, path, DISK_READ, &file, e);
    rc = rc == 0 ? disk_sync(&disk_real, &file, e) : rc;
    disk_close(&disk_real, &file);
    return rc == MILL_ENOENT ? 0 : rc; /* a log that is gone is in RocksDB's tables */
}

int store_folder_sync_logs(const char *path, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, path, &rc, e) {
        rc = text_ends_with(file.name, ".log") ? store_folder_sync_log(file.path, e) : 0;
    }
    return rc;
}

bool store_folder_has_room(const char *path)
{
    uint64_t table_bytes = 0;
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, path, &rc, NULL) {
        struct disk_entry entry;
        if (text_ends_with(file.name, ".sst") &&
            disk_stat(&disk_real, file.path, &entry, NULL) == 0) {
            table_bytes += entry.size;
        }
    }
    struct statvfs disk;
    uint64_t spare = failpoint_limit("TIDEMILL_TEST_ROOM_BYTES", ROOM_BYTES_MIN);
    return rc == 0 && statvfs(path, &disk) == 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize >= ROOM_FACTOR * table_bytes + spare;
}
