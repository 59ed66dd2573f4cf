#include "connectors/files/source/own_files.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/memory.h"
#include "base/text.h"
#include "pipeline/output/files/target.h"
#include "pipeline/source/files/file_pattern.h"

struct own_files own_files_of(uint64_t store_id, const char *spill)
{
    struct own_files own = {0};
    uint32_t id = (uint32_t)(store_id >> 32);
    snprintf(own.hidden, sizeof own.hidden, HIDDEN_PREFIX "%08" PRIx32, id);
    snprintf(own.part, sizeof own.part, "part-%08" PRIx32 "-", id);
    OWNED char *data = spill == NULL ? NULL : text_folder_of(spill);
    struct stat s;
    if (data != NULL && stat(data, &s) == 0) {
        own.device = s.st_dev;
        own.inode = s.st_ino;
    }
    return own;
}

bool own_files_have_folder(const struct own_files *own, const char *path)
{
    struct stat s;
    if (own->hidden[0] == '\0' || stat(path, &s) != 0) {
        return false;
    }
    OWNED char *hidden = text_path(path, own->hidden);
    return (s.st_dev == own->device && s.st_ino == own->inode) || stat(hidden, &s) == 0;
}

bool own_files_have_part(const struct own_files *own, const char *path)
{
    return own->part[0] != '\0' && text_starts_with(file_pattern_base(path), own->part);
}
