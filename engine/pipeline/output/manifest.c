#include "pipeline/output/manifest.h"

#include <inttypes.h>

#include "base/hash.h"
#include "base/memory.h"

enum {
    VERSION_PLAIN = 1,
    VERSION_EXTENTS = 2,   /* it ends with extent_count */
    VERSION_ID = 3,        /* it ends with extent_count and id */
    VERSION_FIRST_ROW = 4, /* it ends with extent_count, id and first_row */
    VERSION_LEFT = 5,      /* settled_count and left follow those */
    VERSION_BEGAN = 6      /* machine_ms follows those */
};

int manifest_encode(const struct manifest *m, struct buffer *into)
{
    uint8_t version = m->id != 0            ? VERSION_ID
                      : m->extent_count > 0 ? VERSION_EXTENTS
                                            : VERSION_PLAIN;
    version = m->first_row > 0 ? VERSION_FIRST_ROW : version;
    version = m->left.size > 0 ? VERSION_LEFT : version;
    version = manifest_began_ms(m) != m->time_ms ? VERSION_BEGAN : version;
    int rc = bytes_add_u8(into, version);
    rc = rc == 0 ? bytes_add_u8(into, m->kind) : rc;
    rc = rc == 0 ? bytes_add_u16(into, m->output) : rc;
    const uint64_t numbers[] = {m->epoch,     (uint64_t)m->time_ms, m->is_keyed,
                                m->row_count, m->byte_count,        m->checksum};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && rc == 0; i++) {
        rc = bytes_add_u64(into, numbers[i]);
    }
    const struct slice strings[] = {m->rows, m->file, m->folder, m->name, m->part, m->label};
    for (size_t i = 0; i < sizeof strings / sizeof *strings && rc == 0; i++) {
        rc = bytes_add_string(into, strings[i].data, strings[i].size);
    }
    rc = rc == 0 && version >= VERSION_EXTENTS ? bytes_add_u32(into, m->extent_count) : rc;
    rc = rc == 0 && version >= VERSION_ID ? bytes_add_u64(into, m->id) : rc;
    rc = rc == 0 && version >= VERSION_FIRST_ROW ? bytes_add_u64(into, m->first_row) : rc;
    if (rc != 0 || version < VERSION_LEFT) {
        return rc;
    }
    rc = bytes_add_u64(into, m->settled_count);
    rc = rc == 0 ? bytes_add_string(into, m->left.data, m->left.size) : rc;
    return rc == 0 && version >= VERSION_BEGAN ? bytes_add_u64(into, (uint64_t)m->machine_ms) : rc;
}

int manifest_decode(struct slice bytes, struct manifest *m, struct error *e)
{
    struct reader in = reader_of(bytes);
    uint8_t version = reader_u8(&in);
    m->kind = reader_u8(&in);
    m->output = reader_u16(&in);
    m->epoch = reader_u64(&in);
    m->time_ms = (int64_t)reader_u64(&in);
    m->is_keyed = reader_u64(&in) != 0;
    m->row_count = reader_u64(&in);
    m->byte_count = reader_u64(&in);
    m->checksum = reader_u64(&in);
    m->rows = reader_string(&in);
    m->file = reader_string(&in);
    m->folder = reader_string(&in);
    m->name = reader_string(&in);
    m->part = reader_string(&in);
    m->label = reader_string(&in);
    m->extent_count = version >= VERSION_EXTENTS ? reader_u32(&in) : 0;
    m->id = version >= VERSION_ID ? reader_u64(&in) : 0;
    m->first_row = version >= VERSION_FIRST_ROW ? reader_u64(&in) : 0;
    m->settled_count = version >= VERSION_LEFT ? reader_u64(&in) : 0;
    m->left = version >= VERSION_LEFT ? reader_string(&in) : (struct slice){"", 0};
    m->machine_ms = version >= VERSION_BEGAN ? (int64_t)reader_u64(&in) : 0;
    bool known = version >= VERSION_PLAIN && version <= VERSION_BEGAN;
    bool good = known && !in.failed && reader_left(&in) == 0 && m->settled_count <= m->row_count;
    return good ? 0
                : error_set(e, MILL_ECORRUPT,
                            "a description of waiting rows in the data directory is damaged");
}

#define CHUNK_BYTES ((size_t)256 * 1024)

static int each_extent(const struct disk *disk, const struct manifest *m, const char *path,
                       manifest_rows_fn fn, void *context, struct error *e)
{
    struct slice extent;
    struct extent_reader reader;
    int rc = extent_reader_open(&reader, disk, path, manifest_index(m), e);
    while (rc == 0 && (rc = extent_reader_next(&reader, &extent, e)) == 1) {
        rc = fn == NULL ? 0 : fn(context, extent, e);
    }
    extent_reader_close(&reader);
    return rc;
}

int manifest_rows_each(const struct disk *disk, const struct manifest *m, const char *path,
                       manifest_rows_fn fn, void *context, struct error *e)
{
    if (path == NULL) {
        return m->rows.size == 0 ? 0 : fn(context, m->rows, e);
    }
    if (m->extent_count > 0) {
        return each_extent(disk, m, path, fn, context, e);
    }
    return file_pieces_each(disk, path, fn, context, e);
}

int file_pieces_each(const struct disk *disk, const char *path, manifest_rows_fn fn, void *context,
                     struct error *e)
{
    struct disk_file file;
    int rc = disk_open(disk, path, DISK_READ, &file, e);
    OWNED char *chunk = memory_alloc(CHUNK_BYTES);
    uint64_t offset = 0;
    size_t size = CHUNK_BYTES;
    while (rc == 0 && size == CHUNK_BYTES) {
        rc = disk_read_at(disk, &file, chunk, &size, offset, e);
        rc = rc == 0 && size > 0 ? fn(context, (struct slice){chunk, size}, e) : rc;
        offset += size;
    }
    disk_close(disk, &file);
    return rc;
}

static int add_to_sum(void *context, struct slice bytes, struct error *e)
{
    (void)e;
    XXH3_64bits_update(context, bytes.data, bytes.size);
    return 0;
}

int file_checksum(const struct disk *disk, const char *path, uint64_t *sum, struct error *e)
{
    XXH3_state_t *state = hash_sum_create();
    int rc = file_pieces_each(disk, path, add_to_sum, state, e);
    *sum = XXH3_64bits_digest(state);
    XXH3_freeState(state);
    return rc;
}

static int check_sum(const struct disk *disk, const struct manifest *m, const char *path,
                     struct error *e)
{
    XXH3_state_t *state = hash_sum_create();
    int rc = manifest_rows_each(disk, m, path, add_to_sum, state, e);
    rc = rc == 0 && XXH3_64bits_digest(state) != m->checksum ? MILL_ECORRUPT : rc;
    XXH3_freeState(state);
    return rc;
}

int manifest_rows_check(const struct disk *disk, const struct manifest *m, const char *path,
                        struct error *e)
{
    int rc = m->extent_count > 0 ? each_extent(disk, m, path, NULL, NULL, e)
                                 : check_sum(disk, m, path, e);
    if (rc == MILL_ECORRUPT) {
        rc = error_set(e, MILL_ECORRUPT, "%.*s: the rows of batch %" PRIu64 " are damaged (%s)",
                       (int)m->label.size, m->label.data, m->epoch,
                       path != NULL ? path : "in the data directory");
    }
    return rc;
}
