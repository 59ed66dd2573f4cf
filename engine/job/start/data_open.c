#include "job/start/data_open.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/memory.h"
#include "base/text.h"
#include "job/start/backups/backup_copy.h"
#include "job/start/backups/restore_swap.h"
#include "job/start/foreign_files.h"
#include "job/start/lock_file.h"
#include "job/start/store_swap.h"

/* Only its user may enter a new data directory, because it has the job's records and scripts. The
 * folders above it follow the umask. */
static int make_private(const struct data_folder *d, struct error *e)
{
    OWNED char *path = memory_text(d->path);
    for (size_t size = strlen(path); size > 1 && path[size - 1] == '/'; size--) {
        path[size - 1] = '\0';
    }
    OWNED char *above = text_folder_of(path);
    if (mkdir(path, 0700) != 0 && errno == ENOENT && disk_make_folder(&d->disk, above, NULL) == 0) {
        (void)mkdir(path, 0700);
    }
    return disk_make_folder(&d->disk, d->path, e); /* says what is wrong */
}

static int open_folder(struct data_folder *d, const char *script, enum fresh_mode fresh,
                       struct error *e)
{
    int rc = make_private(d, e);
    rc = rc == 0 ? foreign_files_check(d->path, script != NULL, e) : rc;
    rc = rc == 0 ? lock_file_take(d->path, script, &d->lock, e) : rc;
    rc = rc == 0 ? restore_swap_recover(d->path, e) : rc;
    rc = rc == 0 ? backup_check(d, e) : rc;
    rc = rc == 0 ? store_swap_recover(d, e) : rc;
    rc = rc == 0 ? fresh_run(d, fresh, e) : rc;
    rc = rc == 0 ? data_folder_open_store(d, e) : rc;
    rc = rc == 0 ? fresh_done(d, e) : rc;
    if (rc != 0) {
        data_folder_close(d);
    }
    return rc;
}

int data_folder_open(struct data_folder *d, const char *path, const char *script,
                     enum fresh_mode fresh, struct error *e)
{
    data_folder_init(d, path);
    return open_folder(d, script, fresh, e);
}

int data_folder_open_existing(struct data_folder *d, const char *path, struct error *e)
{
    int rc = data_folder_check(path, e);
    if (rc != 0) {
        return rc;
    }
    data_folder_init(d, path);
    d->is_only_read = true;
    return open_folder(d, NULL, FRESH_OFF, e);
}
