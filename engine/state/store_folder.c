#include "state/store_folder.h"

#include <string.h>

#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"

static int stop_at_data(void *context, const char *name)
{
    (void)context;
    return text_ends_with(name, ".sst") || text_ends_with(name, ".log") ? 1 : 0;
}

static int make_room_for_new(const struct disk *d, const char *path, struct error *e)
{
    OWNED char *above = text_folder_of(path);
    int rc = disk_make_folder(d, path, e);
    rc = rc == 0 ? disk_sync_folder(d, above, e) : rc;
    rc = rc == 0 ? disk_list(d, path, stop_at_data, NULL, e) : rc;
    return rc != 1 ? rc
                   : error_set(e, MILL_ECORRUPT,
                               "%s: there is data, but the file CURRENT is missing; restore the "
                               "data directory from a backup, or start over with --fresh",
                               path);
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

struct notes {
    const struct disk *disk;
    const char *folder;
};

static int remove_note(void *context, const char *name)
{
    const struct notes *n = context;
    if (strcmp(name, "LOG") == 0 || text_starts_with(name, "LOG.old.")) {
        OWNED char *path = text_path(n->folder, name);
        (void)disk_remove(n->disk, path, NULL);
    }
    return 0;
}

void store_folder_remove_notes(const char *path)
{
    struct notes notes = {&disk_real, path};
    (void)disk_list(&disk_real, path, remove_note, &notes, NULL);
}
