/* The machine's disk, with one folder on another disk. */
#pragma once

#include "base/disk.h"

struct mount {
    char *folder;      /**< below the working folder */
    struct disk inner; /**< its root is that folder */
    void (*before_write)(bool is_sync);
};

/** The mount is borrowed. */
struct disk mount_disk(struct mount *m);
