#include "connectors/files/output/old_parts.h"

#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/sort.h"

struct part_file {
    char *name;
    uint64_t size;
};

struct listing {
    struct part_file *files;
    uint32_t count;
    uint64_t bytes;
};

/* Sorts by name, which is the order of epochs. */
static int compare(const void *left, const void *right)
{
    return strcmp(((const struct part_file *)left)->name, ((const struct part_file *)right)->name);
}

static void list_files(const struct old_parts *o, struct listing *l)
{
    *l = (struct listing){0};
    FOR_EACH_FILE (file, o->disk, o->folder, NULL, NULL) {
        struct disk_entry entry;
        if (text_starts_with(file.name, "part-") &&
            disk_stat(o->disk, file.path, &entry, NULL) == 0 && entry.exists) {
            l->files = memory_grow(l->files, (l->count + 1) * sizeof *l->files);
            l->files[l->count++] = (struct part_file){memory_text(file.name), entry.size};
            l->bytes += entry.size;
        }
    }
    sort_array(l->files, l->count, sizeof *l->files, compare);
}

static void free_files(struct listing *l)
{
    for (uint32_t i = 0; i < l->count; i++) {
        memory_free(l->files[i].name);
    }
    memory_free(l->files);
}

void old_parts_open(struct old_parts *o)
{
    if (o->bytes_max > 0) {
        struct listing l;
        list_files(o, &l);
        o->bytes = l.bytes;
        free_files(&l);
    }
}

void old_parts_add(struct old_parts *o, uint64_t bytes)
{
    o->bytes += bytes;
    if (o->bytes_max == 0 || o->bytes <= o->bytes_max) {
        return;
    }
    struct listing l;
    list_files(o, &l);
    uint32_t removed = 0;
    uint64_t wanted = o->bytes_max - o->bytes_max / 8; /* leave room for the next parts */
    while (removed + 1 < l.count && l.bytes > wanted) {
        OWNED char *path = text_path(o->folder, l.files[removed].name);
        disk_remove(o->disk, path, NULL);
        l.bytes -= l.files[removed++].size;
    }
    if (removed > 0) {
        log_warn("%s have more than %" PRIu64 " MiB: the oldest %" PRIu32
                 " files of %s were removed",
                 o->label, (uint64_t)(o->bytes_max / MIB), removed, o->folder);
    }
    o->bytes = l.bytes;
    free_files(&l);
}
