#include "change/reload/repair/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"

#define NAME "repair.lock"

int repair_lock_take(const char *data_path, int *fd, struct error *e)
{
    OWNED char *path = text_path(data_path, NAME);
    struct flock all = {.l_type = F_WRLCK};
    *fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (*fd < 0) {
        return error_set_system(e, errno, "cannot open %s", path);
    }
    if (fcntl(*fd, F_SETLK, &all) == 0) {
        return 0;
    }
    return errno == EAGAIN || errno == EACCES
               ? error_set(e, MILL_EREFUSED,
                           "another command is repairing this job; wait for it, or end it")
               : error_set_system(e, errno, "cannot lock %s", path);
}

bool repair_lock_is_held(const char *data_path)
{
    OWNED char *path = text_path(data_path, NAME);
    struct flock all = {.l_type = F_WRLCK};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_held = fd >= 0 && fcntl(fd, F_GETLK, &all) == 0 && all.l_type != F_UNLCK;
    file_close(fd);
    return is_held;
}
