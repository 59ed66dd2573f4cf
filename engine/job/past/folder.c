#include "job/past/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/search.h"
#include "base/text.h"
#include "base/tree.h"

#define NAME_DIGITS 16
#define FORK_TRIES  8

/* --- lists of numbers --- */

/* Return the index of the first item that is not smaller than `number`. */
static uint32_t place_of(const struct past_numbers *list, uint64_t number)
{
    return SEARCH_COUNT(i, list->count, list->items[i] < number);
}

bool past_numbers_has(const struct past_numbers *list, uint64_t number)
{
    uint32_t at = place_of(list, number);
    return at < list->count && list->items[at] == number;
}

void past_numbers_add(struct past_numbers *list, uint64_t number)
{
    uint32_t at = place_of(list, number);
    if (at == list->count || list->items[at] != number) {
        list->items = memory_room(list->items, list->count, &list->capacity, sizeof *list->items);
        memmove(list->items + at + 1, list->items + at, (list->count++ - at) * sizeof *list->items);
        list->items[at] = number;
    }
}

void past_numbers_clear(struct past_numbers *list)
{
    memory_free(list->items);
    *list = (struct past_numbers){.items = NULL};
}

/* --- files --- */

char *past_path(const char *data_path, const char *subfolder, uint64_t number, const char *ending)
{
    return text_format("%s/past/%s/%016" PRIx64 "%s", data_path, subfolder, number, ending);
}

int past_list(const char *data_path, const char *subfolder, const char *ending,
              struct past_numbers *list, struct error *e)
{
    OWNED char *folder = text_format("%s/past/%s", data_path, subfolder);
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, folder, &rc, e) {
        if (strspn(file.name, "0123456789abcdef") == NAME_DIGITS &&
            strcmp(file.name + NAME_DIGITS, ending) == 0) {
            past_numbers_add(list, strtoull(file.name, NULL, 16));
        }
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

static int write_file(const char *path, mode_t mode, const void *bytes, size_t size,
                      struct error *e)
{
    OWNED char *folder = text_folder_of(path);
    OWNED char *temporary = text_path(folder, "new");
    int rc = disk_make_folder(&disk_real, folder, e);
    int fd = rc == 0 ? open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode) : -1;
    if (rc == 0 && (fd < 0 || (size > 0 && file_write(fd, bytes, size, 0) != 0))) {
        rc = error_set_system(e, errno, "cannot write %s", temporary);
    }
    file_close(fd);
    return rc == 0 ? disk_rename(&disk_real, temporary, path, e) : rc;
}

int past_write_file(const char *path, const void *bytes, size_t size, struct error *e)
{
    return write_file(path, 0666, bytes, size, e);
}

int past_write_private_file(const char *path, const void *bytes, size_t size, struct error *e)
{
    return write_file(path, 0600, bytes, size, e);
}

/* The journal goes first: the rest is of no use without it, so a start removes what a kill
 * leaves. */
int past_remove(const char *data_path, struct error *e)
{
    static const char *const subfolders[] = {"batches", "checkpoints", "blobs", "received",
                                             "recent"};
    OWNED char *folder = text_path(data_path, "past");
    int rc = 0;
    for (size_t i = 0; i < sizeof subfolders / sizeof *subfolders && rc == 0; i++) {
        OWNED char *path = text_path(folder, subfolders[i]);
        rc = tree_remove(path, NULL) == 0 ? 0 : tree_remove(path, e); /* a log file may have come */
    }
    OWNED char *forks = text_path(folder, "forks");
    (void)rmdir(forks); /* unless a command is at work */
    (void)rmdir(folder);
    return rc;
}

/* --- the folders of commands --- */

/* @return a descriptor that holds the folder's lock; -1: the folder is locked already, or is
 * gone */
static int lock_folder(const char *path)
{
    struct stat s;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 && (flock(fd, LOCK_EX | LOCK_NB) != 0 || stat(path, &s) != 0)) {
        close(fd);
        return -1;
    }
    return fd;
}

/* Try several times: a sweep may remove the folder between its creation and its locking. */
int past_fork_folder_open(struct past_fork_folder *f, const char *data_path, struct error *e)
{
    *f = (struct past_fork_folder){.lock = -1};
    past_fork_folders_sweep(data_path);
    OWNED char *forks = text_path(data_path, "past/forks");
    int rc = 0;
    int why = 0;
    for (int i = 0; i < FORK_TRIES && f->lock < 0; i++) {
        memory_free(f->path);
        f->path = text_format("%s/%d-XXXXXX", forks, (int)getpid());
        rc = disk_make_folder(&disk_real, forks, e);
        f->lock = rc == 0 && mkdtemp(f->path) != NULL ? lock_folder(f->path) : -1;
        why = errno;
    }
    if (f->lock < 0) {
        past_fork_folder_close(f);
        return rc != 0 ? rc : error_set_system(e, why, "cannot make a folder in %s", forks);
    }
    return 0;
}

/* Remove past/forks with its last folder: if root has made past/forks, the job's user cannot use
 * it. */
void past_fork_folder_close(struct past_fork_folder *f)
{
    if (f->path != NULL && f->lock >= 0) {
        OWNED char *forks = text_folder_of(f->path);
        (void)tree_remove(f->path, NULL); /* else the next sweep does */
        (void)rmdir(forks);
        close(f->lock);
    }
    memory_free(f->path);
    *f = (struct past_fork_folder){.lock = -1};
}

static bool is_fork_name(const char *name)
{
    const char *rest = name + strspn(name, "0123456789");
    return rest != name && *rest == '-' && strlen(rest) == strlen("-XXXXXX");
}

void past_fork_folders_sweep(const char *data_path)
{
    OWNED char *forks = text_path(data_path, "past/forks");
    FOR_EACH_FILE (file, &disk_real, forks, NULL, NULL) {
        if (is_fork_name(file.name)) {
            struct past_fork_folder f = {.path = memory_text(file.path)};
            f.lock = lock_folder(f.path);
            past_fork_folder_close(&f);
        }
    }
}
