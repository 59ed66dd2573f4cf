#include "pipeline/output/extent_file.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/memory.h"

/* Where the fields of an entry of the index are. */
enum { ENTRY_OFFSET = 0, ENTRY_CHECKSUM = 8, ENTRY_SIZE = 16, ENTRY_DIRECT = 20, ENTRY_BYTES };

/* Bytes that bypass the page cache must be read back from the disk, one extent at a time. That pays
 * only for large files with large extents, on a fast disk. */
#define CACHED_BYTES            (4 * MIB)  /* at the start of each file */
#define DIRECT_EXTENT_BYTES_MIN (64 * KIB) /* on average */
#define DIRECT_BYTES_PER_US_MIN 400        /* that is MB/s */
#define DIRECT_GRACE_US         20000      /* one slow write does not decide */

struct file_extent {
    uint64_t order;
    uint64_t offset;
    uint64_t checksum;
    uint32_t size;
    bool leads;
};

struct extent_file {
    struct rows_outlet outlet;
    pthread_mutex_t lock;
    const struct disk *disk;
    char *path;
    bool is_open; /* the first extent creates the file */
    struct disk_file file;
    uint64_t size;              /* including the bytes in `stage` */
    struct direct_buffer stage; /* the bytes after the last multiple of DIRECT_BUFFER_BYTES */
    uint64_t direct_end;        /* the bytes from CACHED_BYTES to here bypassed the cache */
    int64_t direct_us;          /* time spent writing those bytes */
    struct file_extent *extents;
    uint32_t count;
    uint32_t capacity;
};

/* The library can choose the widest instructions that the processor has, which is three times as
 * fast as the inline form in base/hash.h. Not every build of it does. */
/* NOLINTNEXTLINE(readability-identifier-naming): the library chooses the name */
extern __typeof__(XXH3_64bits) XXH3_64bits_dispatch __attribute__((weak));

static uint64_t checksum_of(const void *bytes, size_t size)
{
    return XXH3_64bits_dispatch != NULL ? XXH3_64bits_dispatch(bytes, size)
                                        : XXH3_64bits(bytes, size);
}

/* --- writing --- */

/* Tries to bypass the page cache. Once a write has used the cache, all later writes use it too. */
static bool write_direct(struct extent_file *f, struct disk_write w)
{
    int64_t allowed_us =
        DIRECT_GRACE_US + (int64_t)(f->direct_end - CACHED_BYTES) / DIRECT_BYTES_PER_US_MIN;
    bool pays = f->size / f->count >= DIRECT_EXTENT_BYTES_MIN && f->direct_us <= allowed_us;
    if (!pays || w.offset != f->direct_end || w.size != DIRECT_BUFFER_BYTES) {
        return false;
    }
    int64_t begin_us = clock_elapsed_us();
    bool is_written = direct_write(f->disk, &f->file, w);
    f->direct_us += clock_elapsed_us() - begin_us;
    f->direct_end += is_written ? w.size : 0;
    return is_written;
}

static int write_stage(struct extent_file *f, size_t size, struct error *e)
{
    struct disk_write w = {f->stage.data, size, f->size - size};
    int rc = FAILPOINT_RESULT(outbox_write, e);
    if (rc != 0 || write_direct(f, w)) {
        return rc;
    }
    return disk_write(f->disk, &f->file, w.bytes, w.size, w.offset, e);
}

static int append(struct extent_file *f, struct slice bytes, struct error *e)
{
    int rc = 0;
    while (rc == 0 && bytes.size > 0) {
        size_t at = f->size % DIRECT_BUFFER_BYTES;
        size_t room = DIRECT_BUFFER_BYTES - at;
        size_t size = bytes.size < room ? bytes.size : room;
        memcpy(f->stage.data + at, bytes.data, size);
        bytes = slice_after(bytes, size);
        f->size += size;
        rc = size == room ? write_stage(f, DIRECT_BUFFER_BYTES, e) : 0;
    }
    return rc;
}

/* Records the extents that a worker has in memory. The caller appends their bytes next. */
static void note_extents(struct extent_file *f, const struct mill_rows *rows)
{
    size_t end = rows->row_start;
    for (uint32_t i = rows->extent_count; end > 0; i--) {
        const struct rows_extent *extent = &rows->extents[i - 1];
        size_t at = extent->offset > rows->written ? (size_t)(extent->offset - rows->written) : 0;
        f->extents = memory_room(f->extents, f->count, &f->capacity, sizeof *f->extents);
        f->extents[f->count++] = (struct file_extent){
            .order = extent->order,
            .offset = f->size + at,
            .checksum = checksum_of(rows->data.data + at, end - at),
            .size = (uint32_t)(end - at),
            .leads = rows->leads,
        };
        end = at;
    }
}

static int add_rows(struct rows_outlet *outlet, const struct mill_rows *rows, struct error *e)
{
    struct extent_file *f = (struct extent_file *)outlet;
    LOCKED(&f->lock);
    int rc = f->is_open ? 0 : disk_open(f->disk, f->path, DISK_CREATE, &f->file, e);
    if (rc != 0) {
        return rc;
    }
    f->is_open = true;
    direct_buffer_reserve(&f->stage, DIRECT_BUFFER_BYTES);
    note_extents(f, rows);
    return append(f, (struct slice){rows->data.data, rows->row_start}, e);
}

struct rows_outlet *extent_file_create(const struct disk *disk, const char *path)
{
    struct extent_file *f = memory_alloc(sizeof *f);
    *f = (struct extent_file){
        .outlet = {add_rows}, .disk = disk, .path = memory_text(path), .direct_end = CACHED_BYTES};
    pthread_mutex_init(&f->lock, NULL);
    return &f->outlet;
}

void extent_file_destroy(struct rows_outlet *outlet)
{
    struct extent_file *f = (struct extent_file *)outlet;
    if (f == NULL) {
        return;
    }
    if (f->is_open) {
        disk_close(f->disk, &f->file);
        disk_remove(f->disk, f->path, NULL);
    }
    pthread_mutex_destroy(&f->lock);
    direct_buffer_deinit(&f->stage);
    memory_free(f->extents);
    memory_free(f->path);
    memory_free(f);
}

static struct extent_file *file_of(const struct rows_reader *rows)
{
    return rows->extent_count == 0 ? NULL : (struct extent_file *)rows->extents[0].rows->outlet;
}

bool extent_file_is_begun(const struct rows_reader *rows)
{
    return file_of(rows) != NULL && file_of(rows)->is_open;
}

/* Appends the rows that are still in memory. Each worker is visited once, at its last extent. */
static int add_rests(struct extent_file *f, const struct rows_reader *all, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < all->extent_count && rc == 0; i++) {
        const struct mill_rows *rows = all->extents[i].rows;
        if (all->extents[i].extent == &rows->extents[rows->extent_count - 1] &&
            rows->row_start > 0) {
            rc = add_rows(&f->outlet, rows, e);
        }
    }
    return rc;
}

static int compare_extents(const void *left, const void *right)
{
    const struct file_extent *a = left;
    const struct file_extent *b = right;
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    if (a->leads != b->leads) {
        return a->leads ? -1 : 1;
    }
    return (a->offset > b->offset) - (a->offset < b->offset);
}

static int add_index(struct extent_file *f, struct extent_index *index, struct error *e)
{
    size_t size = (size_t)f->count * ENTRY_BYTES;
    OWNED char *entries = memory_alloc(size);
    qsort(f->extents, f->count, sizeof *f->extents, compare_extents);
    for (uint32_t i = 0; i < f->count; i++) {
        const struct file_extent *p = &f->extents[i];
        char *entry = entries + (size_t)i * ENTRY_BYTES;
        bytes_put_u64(entry + ENTRY_OFFSET, p->offset);
        bytes_put_u32(entry + ENTRY_SIZE, p->size);
        bytes_put_u64(entry + ENTRY_CHECKSUM, p->checksum);
        entry[ENTRY_DIRECT] =
            (char)(p->offset >= CACHED_BYTES && p->offset + p->size <= f->direct_end);
    }
    *index = (struct extent_index){f->size, f->count, checksum_of(entries, size)};
    return append(f, (struct slice){entries, size}, e);
}

int extent_file_finish(const struct rows_reader *rows, struct extent_index *index, struct error *e)
{
    struct extent_file *f = file_of(rows);
    int rc = add_rests(f, rows, e);
    check(rc != 0 || f->size == rows->byte_count);
    rc = rc == 0 ? add_index(f, index, e) : rc;
    rc = rc == 0 ? write_stage(f, f->size % DIRECT_BUFFER_BYTES, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(outbox_before_sync, e) : rc;
    rc = rc == 0 ? disk_sync(f->disk, &f->file, e) : rc;
    if (rc == 0) {
        disk_close(f->disk, &f->file);
        direct_buffer_deinit(&f->stage);
        f->is_open = false;
    }
    return rc;
}

/* --- reading --- */

struct entry {
    uint64_t begin;
    uint64_t end;
    uint64_t checksum;
    bool is_direct;
};

static int report_damage(const struct extent_reader *r, struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "rows that wait to be published are damaged (%s)", r->path);
}

static int read_range(struct extent_reader *r, struct disk_read range, struct error *e)
{
    size_t size = range.size;
    int rc = disk_read_at(r->disk, &r->file, range.into, &size, range.offset, e);
    return rc == 0 && size < range.size ? report_damage(r, e) : rc;
}

static int verify(const struct extent_reader *r, struct slice bytes, uint64_t checksum,
                  struct error *e)
{
    return checksum_of(bytes.data, bytes.size) == checksum ? 0 : report_damage(r, e);
}

int extent_reader_open(struct extent_reader *r, const struct disk *disk, const char *path,
                       struct extent_index index, struct error *e)
{
    size_t size = (size_t)index.count * ENTRY_BYTES;
    *r = (struct extent_reader){.disk = disk,
                                .path = path,
                                .file = {.fd = -1},
                                .entries = memory_alloc(size),
                                .count = index.count};
    int rc = disk_open(disk, path, DISK_READ, &r->file, e);
    rc = rc == 0 ? read_range(r, (struct disk_read){r->entries, size, index.offset}, e) : rc;
    return rc == 0 ? verify(r, (struct slice){r->entries, size}, index.checksum, e) : rc;
}

void extent_reader_close(struct extent_reader *r)
{
    disk_close(r->disk, &r->file);
    direct_buffer_deinit(&r->window);
    memory_free(r->entries);
}

static struct entry entry_at(const struct extent_reader *r, uint32_t index)
{
    const char *bytes = r->entries + (size_t)index * ENTRY_BYTES;
    uint64_t begin = bytes_get_u64(bytes + ENTRY_OFFSET);
    return (struct entry){begin, begin + bytes_get_u32(bytes + ENTRY_SIZE),
                          bytes_get_u64(bytes + ENTRY_CHECKSUM), bytes[ENTRY_DIRECT] != 0};
}

/* Widens a direct read to the next extents, while they are near and fill most of the read. */
static struct entry with_neighbors(const struct extent_reader *r, struct entry first)
{
    struct entry best = first;
    struct entry all = first;
    uint64_t used = first.end - first.begin;
    for (uint32_t i = r->at; i < r->count; i++) {
        struct entry next = entry_at(r, i);
        all.begin = next.begin < all.begin ? next.begin : all.begin;
        all.end = next.end > all.end ? next.end : all.end;
        used += next.end - next.begin;
        if (!next.is_direct || all.end - all.begin > DIRECT_BUFFER_BYTES - 2 * DIRECT_ALIGNMENT) {
            break;
        }
        best = used >= (all.end - all.begin) / 4 * 3 ? all : best;
    }
    return best;
}

static bool fill_direct(struct extent_reader *r, struct entry range)
{
    r->begin = range.begin / DIRECT_ALIGNMENT * DIRECT_ALIGNMENT;
    r->end = (range.end + DIRECT_ALIGNMENT - 1) / DIRECT_ALIGNMENT * DIRECT_ALIGNMENT;
    size_t size = r->end - r->begin;
    direct_buffer_reserve(&r->window, size);
    return direct_read(r->disk, &r->file, (struct disk_read){r->window.data, size, r->begin});
}

static int fill(struct extent_reader *r, struct entry extent, struct error *e)
{
    if (extent.is_direct && fill_direct(r, with_neighbors(r, extent))) {
        return 0;
    }
    r->begin = extent.begin;
    r->end = extent.end;
    size_t size = r->end - r->begin;
    direct_buffer_reserve(&r->window, size);
    return read_range(r, (struct disk_read){r->window.data, size, r->begin}, e);
}

int extent_reader_next(struct extent_reader *r, struct slice *extent, struct error *e)
{
    if (r->at == r->count) {
        return 0;
    }
    struct entry next = entry_at(r, r->at++);
    int rc = next.begin >= r->begin && next.end <= r->end ? 0 : fill(r, next, e);
    *extent = (struct slice){r->window.data + (next.begin - r->begin), next.end - next.begin};
    rc = rc == 0 ? verify(r, *extent, next.checksum, e) : rc;
    return rc == 0 ? 1 : rc;
}
