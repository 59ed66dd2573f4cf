#include "cluster/forward/predecessor.h"

#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"

void predecessor_begin(struct buffer *into, uint64_t store_id, uint64_t epoch, struct slice former)
{
    size_t count = former.size / sizeof store_id;
    (void)!bytes_add_u64(into, epoch);
    (void)!bytes_add_u32(into, (uint32_t)count + 1);
    (void)!bytes_add_u64(into, store_id);
    (void)!buffer_append(into, former.data, count * sizeof store_id);
}

void predecessor_add_columns(struct buffer *into, const char *target, struct slice columns)
{
    (void)!bytes_add_string(into, target, strlen(target));
    (void)!bytes_add_string(into, columns.data, columns.size);
}

uint64_t predecessor_writer(struct slice predecessor, const char *prefix)
{
    uint64_t seed = predecessor.size > 0 ? hash_bytes(predecessor.data, predecessor.size) : 0;
    return hash_bytes_seeded(prefix, strlen(prefix), seed) | 1;
}

bool predecessor_has_mark(struct slice predecessor, const struct mark *m)
{
    if (predecessor.size == 0) {
        return false;
    }
    struct reader in = reader_of(predecessor);
    uint64_t epoch = reader_u64(&in);
    uint32_t count = reader_u32(&in);
    for (uint32_t i = 0; i < count && !in.failed; i++) {
        if (reader_u64(&in) == m->store_id && !in.failed) {
            return i > 0 || m->epoch <= epoch;
        }
    }
    return false;
}

struct slice predecessor_columns(struct slice predecessor, const char *target)
{
    struct reader in;
    reader_init(&in, predecessor.size > 0 ? predecessor.data : "", predecessor.size);
    (void)reader_u64(&in);
    (void)reader_bytes(&in, reader_u32(&in) * sizeof(uint64_t));
    while (!in.failed) {
        struct slice name = reader_string(&in);
        struct slice columns = reader_string(&in);
        OWNED char *path = in.failed ? NULL : memory_copy(name.data, name.size);
        if (path != NULL && text_same_path(path, target)) {
            return columns;
        }
    }
    return (struct slice){"", 0};
}
