#include "base/spool.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/memory.h"

#define SIZE_BYTES sizeof(uint32_t)

void spool_init(struct spool *s, const char *spill_folder)
{
    *s = (struct spool){.end.max = UINT32_MAX,
                        .block_bytes = failpoint_limit("TIDEMILL_TEST_SPOOL_BYTES", 2 * MIB),
                        .folder = spill_folder};
    spill_init(&s->spill);
}

void spool_deinit(struct spool *s)
{
    buffer_deinit(&s->end);
    spill_close(&s->spill);
}

void spool_clear(struct spool *s)
{
    buffer_clear(&s->end);
    s->count = 0;
    if (s->spill.size > 0) {
        spill_reset(&s->spill);
    }
}

struct buffer *spool_begin(struct spool *s)
{
    s->entry_at = s->end.size;
    (void)!bytes_add_u32(&s->end, 0);
    return &s->end;
}

int spool_end(struct spool *s, struct error *e)
{
    check(!s->end.failed);
    bytes_put_u32(s->end.data + s->entry_at, (uint32_t)(s->end.size - s->entry_at - SIZE_BYTES));
    s->count++;
    if (s->end.size < s->block_bytes) {
        return 0;
    }
    char size[SIZE_BYTES];
    bytes_put_u32(size, (uint32_t)s->end.size);
    int rc = s->spill.fd < 0 ? spill_open(&s->spill, s->folder, e) : 0;
    rc = rc == 0 ? spill_write(&s->spill, size, sizeof size, e) : rc;
    rc = rc == 0 ? spill_write(&s->spill, s->end.data, s->end.size, e) : rc;
    buffer_clear(&s->end);
    return rc;
}

int spool_add(struct spool *s, const void *bytes, size_t size, struct error *e)
{
    (void)!buffer_append(spool_begin(s), bytes, size);
    return spool_end(s, e);
}

static int read_block(struct spool_reader *r, struct error *e)
{
    const struct spill *file = &r->spool->spill;
    if (r->offset == file->size) {
        r->rest = buffer_slice(&r->spool->end);
        return 0;
    }
    char head[SIZE_BYTES];
    int rc = spill_read(file, head, sizeof head, r->offset, e);
    if (rc != 0) {
        return rc;
    }
    size_t size = bytes_get_u32(head);
    r->block = memory_grow(r->block, size);
    r->rest = (struct slice){r->block, size};
    r->offset += sizeof head + size;
    return spill_read(file, r->block, size, r->offset - size, e);
}

int spool_next(struct spool_reader *r, struct error *e)
{
    if (r->count == r->spool->count) {
        return 0;
    }
    int rc = r->rest.size == 0 ? read_block(r, e) : 0;
    if (rc != 0) {
        return rc;
    }
    r->entry = (struct slice){r->rest.data + SIZE_BYTES, bytes_get_u32(r->rest.data)};
    r->rest = slice_after(r->rest, SIZE_BYTES + r->entry.size);
    r->count++;
    return 1;
}

void spool_reader_close(struct spool_reader *r)
{
    if (r->block != NULL) {
        memory_free(r->block);
    }
}
