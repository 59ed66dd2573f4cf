#include "pipeline/state/value_codec.h"

#include "base/check.h"

#define ZSTD_LEVEL 1

void value_codec_deinit(struct value_codec *c)
{
    ZSTD_freeCCtx(c->packer);
    ZSTD_freeDCtx(c->unpacker);
    buffer_deinit(&c->result);
}

static char *make_room(struct value_codec *c, size_t size)
{
    c->result.max = SIZE_MAX / 2;
    int rc = buffer_reserve(&c->result, size);
    check(rc == 0);
    return c->result.data;
}

struct slice value_codec_pack(struct value_codec *c, struct slice plain, uint8_t mark)
{
    c->packer = c->packer != NULL ? c->packer : ZSTD_createCCtx();
    check(c->packer != NULL && plain.size > 1);
    char *packed = make_room(c, plain.size);
    packed[0] = (char)mark;
    size_t size = ZSTD_compressCCtx(c->packer, packed + 1, plain.size - 1, plain.data + 1,
                                    plain.size - 1, ZSTD_LEVEL);
    return ZSTD_isError(size) ? plain : (struct slice){packed, size + 1};
}

bool value_codec_unpack(struct value_codec *c, struct slice *bytes, size_t bytes_max)
{
    struct slice frame = *bytes;
    unsigned long long size = ZSTD_getFrameContentSize(frame.data, frame.size);
    if (size == 0 || size > bytes_max) { /* its errors are large numbers */
        return false;
    }
    c->unpacker = c->unpacker != NULL ? c->unpacker : ZSTD_createDCtx();
    check(c->unpacker != NULL);
    char *plain = make_room(c, size);
    *bytes = (struct slice){plain, size};
    return ZSTD_decompressDCtx(c->unpacker, plain, size, frame.data, frame.size) == size;
}
