#include "connectors/kafka/output/message_row.h"

#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"

/* Take a string or a nil from the start of `rest`. */
static inline bool take_text(struct slice *rest, struct slice *text)
{
    const uint8_t *bytes = (const uint8_t *)rest->data;
    uint8_t tag = rest->size > 0 ? bytes[0] : 0;
    size_t head = 1;
    size_t size = 0;
    if (tag >= MSGPACK_STRING_8 && tag <= MSGPACK_STRING_32) {
        head += (size_t)1 << (tag - MSGPACK_STRING_8);
        for (size_t i = 1; i < head && i < rest->size; i++) {
            size = size << 8 | bytes[i];
        }
    } else if (tag >= MSGPACK_SHORT_STRING && tag < MSGPACK_NIL) {
        size = (size_t)tag - MSGPACK_SHORT_STRING;
    } else if (tag != MSGPACK_NIL) {
        return false;
    }
    if (head + size > rest->size) {
        return false;
    }
    *text = (struct slice){tag == MSGPACK_NIL ? NULL : rest->data + head, size};
    *rest = (struct slice){rest->data + head + size, rest->size - head - size};
    return true;
}

static inline bool take_time(struct slice *rest, int64_t *ms)
{
    const size_t size = 1 + sizeof *ms;
    bool has_time = rest->size > 0 && (uint8_t)rest->data[0] == MSGPACK_UINT64;
    *ms = 0;
    if (!has_time || rest->size < size) {
        return !has_time;
    }
    *ms = (int64_t)bytes_get_u64(rest->data + 1);
    *rest = slice_after(*rest, size);
    return true;
}

bool message_row_read(struct slice bytes, struct message_row *row)
{
    uint32_t count = 0;
    bool has_no_headers = bytes.size > 0 && (uint8_t)bytes.data[0] == MSGPACK_SHORT_ARRAY + 3;
    size_t head = has_no_headers ? 1 : msgpack_array_header(bytes.data, bytes.size, &count);
    struct slice *rest = &row->headers;
    *rest = slice_after(bytes, head);
    return head > 0 && take_text(rest, &row->topic) && take_text(rest, &row->key) &&
           take_text(rest, &row->value) && take_time(rest, &row->time_ms);
}

bool message_row_header(struct message_row *row, struct slice *name, struct slice *value)
{
    return take_text(&row->headers, name) && name->data != NULL && take_text(&row->headers, value);
}

void message_row_wrap_note(struct slice note, struct buffer *row)
{
    static const char key[] = "watermark";
    mill_pack_array(row, 3);
    mill_pack_nil(row);
    mill_pack_string(row, key, sizeof key - 1);
    mill_pack_string(row, note.data, note.size);
}
