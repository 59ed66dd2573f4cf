/*
 * format = "csv" of sources (pipeline/format/format.h).
 */
#include "formats/csv/csv_decoder.h"
#include "pipeline/format/format.h"

static struct decoder *create_decoder(const struct format_options *options)
{
    struct decoder *d = csv_decoder_create(&options->csv);
    if (slice_is(options->prepared, "null")) {
        csv_decoder_null_empties(d);
    } else if (options->prepared.size > 0) {
        csv_decoder_watch(d, options->prepared);
    }
    return d;
}

static bool is_stream(const struct format_options *options, struct slice head)
{
    (void)head;
    return options->csv.is_multiline;
}

const struct format_ops format_csv = {
    .name = "csv",
    .number = 2,
    .has_header = true,
    .create_decoder = create_decoder,
    .is_stream = is_stream,
};
