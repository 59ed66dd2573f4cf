#include "pipeline/source/received/received_message.h"

#include "base/check.h"
#include "base/error.h"

#define HEADER_BYTES 11

int received_message_add(struct buffer *into, const struct message *m)
{
    size_t fault_size = m->fault == NULL ? 0 : strlen(m->fault) + 1;
    check(fault_size <= UINT8_MAX && m->key.size <= UINT16_MAX);
    if (HEADER_BYTES + fault_size + m->key.size + m->headers.size + m->value.size >
        into->max - into->size) {
        return MILL_ELIMIT;
    }
    (void)!bytes_add_u8(into, (uint8_t)fault_size);
    (void)!bytes_add_u16(into, (uint16_t)m->key.size);
    (void)!bytes_add_u32(into, (uint32_t)m->headers.size);
    (void)!bytes_add_u32(into, (uint32_t)m->value.size);
    (void)!buffer_append(into, m->fault == NULL ? "" : m->fault, fault_size);
    (void)!buffer_append(into, m->key.data, m->key.size);
    (void)!buffer_append(into, m->headers.data, m->headers.size);
    return buffer_append(into, m->value.data, m->value.size);
}

int received_frames_add(struct buffer *into, const struct framing *f, struct slice bytes)
{
    size_t before = into->size;
    int rc = 0;
    for (bool has_more = bytes.size > 0 || f->kind == FRAME_MESSAGE; has_more && rc == 0;) {
        struct message m = {.value = bytes};
        enum frame_found found = framing_next(f, &bytes, &m.value);
        m.fault = found == FRAME_WHOLE ? NULL : framing_fault(found, &m.value);
        rc = received_message_add(into, &m);
        has_more = found == FRAME_WHOLE && bytes.size > 0;
    }
    into->size = rc == 0 ? into->size : before;
    return rc;
}

bool received_message_next(struct slice *bytes, struct message *m)
{
    struct reader in = reader_of(*bytes);
    uint8_t fault_size = reader_u8(&in);
    uint16_t key_size = reader_u16(&in);
    uint32_t headers_size = reader_u32(&in);
    uint32_t value_size = reader_u32(&in);
    struct slice fault = reader_bytes(&in, fault_size);
    *m = (struct message){.time_ms = -1, .fault = fault.size > 0 ? fault.data : NULL};
    m->key = reader_bytes(&in, key_size);
    m->headers = reader_bytes(&in, headers_size);
    m->value = reader_bytes(&in, value_size);
    *bytes = reader_bytes(&in, reader_left(&in));
    return !in.failed && (fault.size == 0 || fault.data[fault.size - 1] == '\0');
}
