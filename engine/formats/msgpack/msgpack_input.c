/*
 * format = "msgpack" of sources (pipeline/format/format.h).
 */
#include "formats/msgpack/msgpack_decoder.h"
#include "pipeline/format/format.h"

static struct decoder *create_decoder(const struct format_options *options)
{
    struct decoder *d = msgpack_decoder_create();
    d->decimals = (struct decimal_fields){options->csv.types, options->csv.type_count};
    return d;
}

static bool is_stream(const struct format_options *options, struct slice head)
{
    (void)options;
    (void)head;
    return true;
}

const struct format_ops format_msgpack = {
    .name = "msgpack",
    .number = 5,
    .is_binary = true,
    .create_decoder = create_decoder,
    .is_stream = is_stream,
};
