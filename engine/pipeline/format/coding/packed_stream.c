#include "pipeline/format/coding/packed_stream.h"

#define ZLIB_CONST
#include <string.h>
#include <zlib.h>

#include "base/check.h"
#include "base/limits.h"

#define BZIP2_MAGIC_BYTES 10
#define STEP_BYTES        (16 * KIB)

bool packed_stream_unpack(struct packed_stream *s, struct packing_io *io)
{
    while (io->out_size > 0) {
        while (!s->is_in_member && io->in_size > 0 && *io->in == 0) {
            io->in++;
            io->in_size--;
        }
        if (!s->is_in_member && io->in_size == 0) {
            break;
        }
        s->state = s->is_in_member ? s->state : packings[s->kind]->begin(s->state);
        bool has_bytes = io->in_size > 0;
        enum packing_result result = packings[s->kind]->step(s->state, io);
        s->is_in_member = result != PACKING_ENDED;
        if (result == PACKING_DAMAGED) {
            return !has_bytes; /* a step that has nothing to do fails, too */
        }
        if (s->is_in_member && io->in_size == 0) {
            break;
        }
    }
    return true;
}

void packed_stream_deinit(struct packed_stream *s)
{
    if (s->state != NULL) {
        packings[s->kind]->end(s->state);
        s->state = NULL;
    }
}

bool packed_stream_may_begin(struct slice head)
{
    static const struct slice magics[] = {
        {"\x1f\x8b\x08", 3}, {"\xfd\x37zXZ\0", 6}, {"\x28\xb5\x2f\xfd", 4}, {"P*M\x18", 4},
        {"BZh", 3},          {"\xff\xfe\0\0", 4},  {"\xfe\xff", 2},
    };
    for (size_t i = 0; i < sizeof magics / sizeof *magics; i++) {
        if (head.size < magics[i].size && memcmp(head.data, magics[i].data, head.size) == 0) {
            return true;
        }
    }
    return head.size >= 3 && head.size < BZIP2_MAGIC_BYTES && memcmp(head.data, "BZh", 3) == 0 &&
           memchr(head.data, '\n', head.size) == NULL;
}

bool packed_unpack_all(enum file_kind kind, struct slice packed, struct buffer *into)
{
    uint8_t step[STEP_BYTES];
    struct packed_stream stream = {.kind = kind};
    struct packing_io io = {.in = (const uint8_t *)packed.data, .in_size = packed.size};
    bool is_good = true;
    while (is_good && io.out_size == 0) {
        io.out = step;
        io.out_size = sizeof step;
        is_good = packed_stream_unpack(&stream, &io) &&
                  buffer_append(into, step, sizeof step - io.out_size) == 0;
    }
    packed_stream_deinit(&stream);
    return is_good && !stream.is_in_member;
}

bool packed_inflate_all(struct slice *packed, bool has_head, struct buffer *into)
{
    uint8_t step[STEP_BYTES];
    z_stream z = {.next_in = (const uint8_t *)packed->data, .avail_in = (unsigned)packed->size};
    int rc = inflateInit2(&z, has_head ? MAX_WBITS : -MAX_WBITS);
    check(rc == Z_OK);
    while (rc == Z_OK && !into->failed) {
        z.next_out = step;
        z.avail_out = sizeof step;
        rc = inflate(&z, Z_NO_FLUSH);
        (void)!buffer_append(into, step, sizeof step - z.avail_out);
    }
    *packed = (struct slice){(const char *)z.next_in, z.avail_in};
    inflateEnd(&z);
    return rc == Z_STREAM_END && !into->failed;
}
