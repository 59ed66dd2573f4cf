#include "connectors/files/source/folder_events.h"

#include <linux/magic.h>
#include <stddef.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#define EVENT_BYTES 4096
#define READS_MAX   2048 /* writers may cause events faster than they are read */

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

bool folder_events_read(int fd, folder_event_fn fn, void *context)
{
    char bytes[EVENT_BYTES];
    bool is_whole = true;
    for (int reads = 0; reads < READS_MAX; reads++) {
        ssize_t got = read(fd, bytes, sizeof bytes);
        if (got <= 0) {
            return is_whole;
        }
        struct inotify_event event;
        for (size_t at = 0; at < (size_t)got; at += sizeof event + event.len) {
            memcpy(&event, bytes + at, sizeof event);
            is_whole = is_whole && (event.mask & IN_Q_OVERFLOW) == 0;
            fn(context, &event, bytes + at + sizeof event);
        }
    }
    return false;
}
