#include "cluster/forward/row_message.h"

#include "base/check.h"
#include "base/hash.h"

#define MAGIC       "\xffrows"
#define MAGIC_BYTES (sizeof MAGIC - 1)
#define VERSION     1
#define CHECKSUM_AT (MAGIC_BYTES + 1)
#define BODY_AT     (CHECKSUM_AT + sizeof(uint32_t))

static uint32_t checksum_of(struct slice message)
{
    return (uint32_t)hash_bytes(message.data + BODY_AT, message.size - BODY_AT);
}

void row_message_encode(const struct row_message *m, struct buffer *into)
{
    buffer_clear(into);
    (void)!buffer_append(into, MAGIC, MAGIC_BYTES);
    (void)!bytes_add_u8(into, VERSION);
    (void)!bytes_add_u32(into, 0);
    (void)!bytes_add_u32(into, m->row_count);
    (void)!bytes_add_u64(into, m->script);
    (void)!bytes_add_u64(into, m->meaning);
    (void)!bytes_add_u64(into, (uint64_t)m->time_ms);
    (void)!bytes_add_u8(into, m->is_keyed);
    (void)!bytes_add_string(into, m->form.data, m->form.size);
    (void)!buffer_append(into, m->rows.data, m->rows.size);
    check(!into->failed);
    bytes_put_u32(into->data + CHECKSUM_AT, checksum_of(buffer_slice(into)));
}

static bool has_whole_rows(const struct row_message *m)
{
    struct reader r = reader_of(m->rows);
    for (uint32_t i = 0; i < m->row_count && !r.failed; i++) {
        if (m->form.size == 0) {
            (void)reader_bytes(&r, reader_u32(&r));
            continue;
        }
        const char *line = m->rows.data + (m->rows.size - reader_left(&r));
        const char *end = memchr(line, '\n', reader_left(&r));
        if (end == NULL) {
            return false;
        }
        (void)reader_bytes(&r, (size_t)(end + 1 - line));
    }
    return !r.failed && reader_left(&r) == 0;
}

enum row_message_kind row_message_decode(struct slice bytes, struct row_message *m)
{
    if (bytes.size <= MAGIC_BYTES || memcmp(bytes.data, MAGIC, MAGIC_BYTES) != 0) {
        return ROW_MESSAGE_FOREIGN;
    }
    struct reader r = reader_of(slice_after(bytes, MAGIC_BYTES));
    if (reader_u8(&r) != VERSION) {
        return ROW_MESSAGE_NEWER;
    }
    m->checksum = reader_u32(&r);
    m->row_count = reader_u32(&r);
    m->script = reader_u64(&r);
    m->meaning = reader_u64(&r);
    m->time_ms = (int64_t)(reader_u64(&r) & INT64_MAX);
    m->is_keyed = reader_u8(&r) != 0;
    m->form = reader_string(&r);
    m->rows = reader_bytes(&r, reader_left(&r));
    bool is_good = !r.failed && m->checksum == checksum_of(bytes) && has_whole_rows(m);
    return is_good ? ROW_MESSAGE_GOOD : ROW_MESSAGE_DAMAGED;
}
