#include "pipeline/output/sync/sync_file.h"

#include "base/limits.h"
#include "base/memory.h"

#define PIECE_BYTES (256 * KIB)

int sync_file_open(struct sync_file *f, const struct disk *disk, char *path, struct error *e)
{
    *f = (struct sync_file){disk, path, .file.fd = -1, .waiting.max = SIZE_MAX / 2};
    return disk_open(disk, path, DISK_CREATE, &f->file, e);
}

int sync_file_put(struct sync_file *f, struct error *e)
{
    return f->waiting.size < PIECE_BYTES ? 0 : sync_file_flush(f, e);
}

int sync_file_flush(struct sync_file *f, struct error *e)
{
    if (f->waiting.size == 0) {
        return 0;
    }
    int rc = disk_write(f->disk, &f->file, f->waiting.data, f->waiting.size, f->size, e);
    f->size += f->waiting.size;
    buffer_clear(&f->waiting);
    return rc;
}

void sync_file_close(struct sync_file *f)
{
    if (f->path != NULL) {
        disk_close(f->disk, &f->file);
    }
    buffer_deinit(&f->waiting);
    memory_free(f->path);
}
