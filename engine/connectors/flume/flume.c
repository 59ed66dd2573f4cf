#include "connectors/flume/flume.h"

#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_lines.h"
#include "pipeline/format/avro_binary.h"

#define FRAME_HEADER_BYTES 8
#define CHUNK_HEADER_BYTES 4
#define CHUNKS_MAX         (1 << 20) /* Java fills chunks of 8 KiB; text or TLS reads as far more */
#define MD5_BYTES          16

/* --- frames --- */

static enum flume_progress take_header_byte(struct flume_frames *f, uint8_t byte)
{
    f->head = f->head << 8 | byte;
    f->head_size++;
    if (f->head_size == FRAME_HEADER_BYTES) {
        f->head_size = 0;
        f->serial = (uint32_t)(f->head >> 32);
        f->chunks_left = (uint32_t)f->head;
        return f->chunks_left > CHUNKS_MAX ? FLUME_NO_FRAME : FLUME_NEEDS_MORE;
    }
    if (f->head_size == CHUNK_HEADER_BYTES && f->chunks_left > 0) {
        f->head_size = 0;
        f->chunks_left--;
        f->bytes_left = (uint32_t)f->head;
    }
    return f->bytes_left > f->call.max - f->call.size ? FLUME_TOO_LARGE : FLUME_NEEDS_MORE;
}

enum flume_progress flume_frames_take(struct flume_frames *f, struct slice *rest)
{
    enum flume_progress progress = FLUME_NEEDS_MORE;
    while (progress == FLUME_NEEDS_MORE && rest->size > 0) {
        size_t size = 1;
        if (f->bytes_left == 0) {
            progress = take_header_byte(f, (uint8_t)*rest->data);
        } else {
            size = rest->size < f->bytes_left ? rest->size : f->bytes_left;
            (void)!buffer_append(&f->call, rest->data, size);
            f->bytes_left -= (uint32_t)size;
        }
        *rest = slice_after(*rest, size);
        if (f->head_size == 0 && f->chunks_left == 0 && f->bytes_left == 0) {
            progress = FLUME_HAS_CALL;
        }
    }
    return progress;
}

/* --- calls --- */

/* Arrays and maps come in blocks. A negative count is followed by the block's size.
 * @param left  items of the block; 0 at first */
static bool has_item(struct reader *in, uint64_t *left)
{
    if (*left == 0) {
        int64_t count = avro_take_long(in);
        *left = count < 0 ? -(uint64_t)count : (uint64_t)count;
        if (count < 0) {
            avro_take_long(in);
        }
    }
    return !in->failed && (*left)-- > 0;
}

static void skip_map(struct reader *in)
{
    for (uint64_t left = 0; has_item(in, &left);) {
        avro_take_bytes(in);
        avro_take_bytes(in);
    }
}

/* The hashes of the protocol need no check: each call must have a known name and form. */
static void skip_handshake(struct reader *in)
{
    reader_bytes(in, MD5_BYTES);
    if (avro_take_long(in) != 0) {
        avro_take_bytes(in); /* the client's protocol */
    }
    reader_bytes(in, MD5_BYTES);
    if (avro_take_long(in) != 0) {
        skip_map(in);
    }
}

static void read_headers(struct flume_call *call, struct reader *in, struct buffer *lines)
{
    const struct slice none = {"", 0};
    struct slice token = none;
    size_t start = lines->size;
    for (uint64_t left = 0; has_item(in, &left);) {
        struct slice name = avro_take_bytes(in);
        struct slice value = avro_take_bytes(in);
        if (call->takes_token && slice_is(name, "token")) {
            token = value;
        } else if (call->form == FLUME_EVENT) {
            mill_json_raw(lines, ",", lines->size > start);
            mill_json_string(lines, name.data, name.size);
            mill_json_raw(lines, ":", 1);
            mill_json_string(lines, value.data, value.size);
        }
    }
    call->token = call->event_count++ == 0 || slice_equal(token, call->token) ? token : none;
}

static void read_event(struct flume_call *call, struct reader *in, struct buffer *converted,
                       struct buffer *lines)
{
    (void)!buffer_append_text(lines, call->form == FLUME_EVENT ? "{\"headers\":{" : "");
    read_headers(call, in, lines);
    struct slice body = recoder_convert(call->recoder, avro_take_bytes(in), converted);
    lines->failed = lines->failed || converted->failed;
    if (call->form == FLUME_EVENT) {
        (void)!buffer_append_text(lines, "},\"body\":");
        mill_json_string(lines, body.data, body.size);
        (void)!buffer_append_text(lines, "}\n");
    } else if (call->form == FLUME_JSON_BODY) {
        json_lines_add(lines, body);
    } else {
        mill_json_raw(lines, body.data, body.size);
        mill_json_raw(lines, "\n", body.size == 0 || body.data[body.size - 1] != '\n');
    }
}

bool flume_read_call(struct flume_call *call, struct slice bytes, struct buffer *lines)
{
    struct reader in;
    OWNED_BUFFER converted = {.max = lines->max};
    reader_init(&in, bytes.size > 0 ? bytes.data : "", bytes.size);
    if (call->has_handshake) {
        skip_handshake(&in);
    }
    skip_map(&in);
    struct slice name = avro_take_bytes(&in);
    if (slice_is(name, "append")) {
        read_event(call, &in, &converted, lines);
    } else if (slice_is(name, "appendBatch")) {
        for (uint64_t left = 0; has_item(&in, &left);) {
            read_event(call, &in, &converted, lines);
        }
    } else {
        return false;
    }
    return !in.failed && reader_left(&in) == 0;
}

size_t flume_write_answer(char frame[FLUME_ANSWER_BYTES_MAX], uint32_t serial, bool has_handshake,
                          bool is_ok)
{
    /* Each field is a zero byte: the handshake's BOTH and three nulls; no metadata, no error, and
     * OK. */
    enum { HANDSHAKE_BYTES = 4, RESULT_BYTES = 3, STATUS_FAILED = 2 };
    uint32_t chunk_size = has_handshake ? HANDSHAKE_BYTES + RESULT_BYTES : RESULT_BYTES;
    size_t size = FRAME_HEADER_BYTES + CHUNK_HEADER_BYTES + chunk_size;
    memset(frame, 0, size);
    bytes_put_u64(frame, (uint64_t)serial << 32 | 1);
    bytes_put_u32(frame + FRAME_HEADER_BYTES, chunk_size);
    frame[size - 1] = is_ok ? 0 : STATUS_FAILED;
    return size;
}
