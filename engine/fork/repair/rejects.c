#include "fork/repair/rejects.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "output/files/part.h"

static const char *const folders[] = {"dead_letters", "late"};

int reject_files_open(struct reject_files *r, const char *folder, uint64_t store_id,
                      struct error *e)
{
    *r = (struct reject_files){folder, store_id, {{.file.fd = -1}, {.file.fd = -1}}, false, false};
    int rc = 0;
    for (size_t i = 0; i < 2 && rc == 0; i++) {
        OWNED char *path = text_path(folder, folders[i]);
        rc = disk_make_folder(&disk_real, path, e);
    }
    return rc;
}

void reject_files_close(struct reject_files *r)
{
    for (size_t i = 0; i < 2 && r->folder != NULL; i++) {
        disk_close(&disk_real, &r->open[i].file);
    }
}

static int begin_file(struct reject_files *r, size_t kind, uint64_t number, struct error *e)
{
    struct reject_file *f = &r->open[kind];
    struct target target;
    char name[PART_NAME_MAX];
    OWNED char *folder = text_path(r->folder, folders[kind]);
    target_init(&target, &disk_real, folder, r->store_id);
    target_part_name(&target, number, 0, part_extension("json"), name);
    target_deinit(&target);
    OWNED char *path = text_path(folder, name);
    disk_close(&disk_real, &f->file);
    f->number = number;
    f->size = 0;
    return disk_open(&disk_real, path, DISK_CREATE, &f->file, e);
}

int reject_files_take(void *reject_files, const struct fork_frame *frame, struct error *e)
{
    struct reject_files *r = reject_files;
    if ((frame->kind != FORK_FAILED && frame->kind != FORK_LATE) || frame->bytes.size == 0) {
        return 0;
    }
    size_t kind = frame->kind == FORK_LATE;
    struct reject_file *f = &r->open[kind];
    struct slice bytes = frame->bytes;
    int rc = f->number == frame->batch.number ? 0 : begin_file(r, kind, frame->batch.number, e);
    rc = rc == 0 ? disk_write(&disk_real, &f->file, bytes.data, bytes.size, f->size, e) : rc;
    f->size += bytes.size;
    r->has_unsynced = true;
    return rc == 0 && r->syncs_each ? disk_sync(&disk_real, &f->file, e) : rc;
}

static int sync_disk(const char *folder, struct error *e)
{
    int fd = open(folder, O_RDONLY | O_CLOEXEC);
    int rc = fd >= 0 && syncfs(fd) == 0 ? 0 : error_set_system(e, errno, "cannot sync %s", folder);
    if (fd >= 0) {
        close(fd);
    }
    return rc;
}

int reject_files_sync(struct reject_files *r, struct error *e)
{
    int rc = r->has_unsynced && !r->syncs_each ? sync_disk(r->folder, e) : 0;
    for (size_t i = 0; i < 2 && rc == 0 && r->has_unsynced; i++) {
        OWNED char *path = text_path(r->folder, folders[i]);
        rc = disk_sync_folder(&disk_real, path, e);
    }
    r->has_unsynced = false;
    r->syncs_each = true;
    return rc;
}
