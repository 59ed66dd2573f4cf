#include "connectors/files/source/folder_events.h"

#include <errno.h>
#include <linux/magic.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"

#define EVENT_BYTES 4096

struct folder_events {
    int fd;
    char *folder; /* owned */
    dev_t device; /* of the folder that is watched */
    ino_t inode;
};

bool folder_events_are_all(const char *folder)
{
    static const long types[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC, TMPFS_MAGIC};
    struct statfs s;
    if (statfs(folder, &s) != 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if ((long)s.f_type == types[i]) {
            return true;
        }
    }
    return false;
}

struct folder_events *folder_events_open(const char *folder)
{
    struct stat s;
    int fd = folder_events_are_all(folder) ? inotify_init1(IN_NONBLOCK | IN_CLOEXEC) : -1;
    if (fd < 0) {
        return NULL;
    }
    if (inotify_add_watch(fd, folder, FOLDER_EVENTS) < 0 || stat(folder, &s) != 0) {
        close(fd);
        return NULL;
    }
    struct folder_events *w = memory_alloc(sizeof *w);
    *w = (struct folder_events){fd, memory_text(folder), s.st_dev, s.st_ino};
    return w;
}

void folder_events_close(struct folder_events *w)
{
    if (w != NULL) {
        close(w->fd);
        memory_free(w->folder);
        memory_free(w);
    }
}

/* Another folder may have replaced the watched folder at its path. */
static bool is_same_folder(const struct folder_events *w)
{
    struct stat s;
    return stat(w->folder, &s) == 0 && s.st_dev == w->device && s.st_ino == w->inode;
}

bool folder_events_take(struct folder_events *w)
{
    char bytes[EVENT_BYTES] __attribute__((aligned(8)));
    bool has_any = !is_same_folder(w);
    ssize_t got = read(w->fd, bytes, sizeof bytes);
    while (got > 0 || (got < 0 && errno == EINTR)) {
        has_any = has_any || got > 0;
        got = read(w->fd, bytes, sizeof bytes);
    }
    return has_any || errno != EAGAIN;
}
