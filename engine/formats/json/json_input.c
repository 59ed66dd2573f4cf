/*
 * format = "json" of sources (pipeline/format/format.h).
 */
#include "formats/json/json_cut.h"
#include "formats/json/json_decoder.h"
#include "pipeline/format/format.h"

static struct decoder *create_decoder(const struct format_options *options)
{
    struct decoder *d = json_decoder_create(options->is_strict);
    d->decimals = (struct decimal_fields){options->csv.types, options->csv.type_count};
    return d;
}

static bool is_stream(const struct format_options *options, struct slice head)
{
    (void)options;
    return json_is_stream(head);
}

static enum line_form judge_line(struct slice line)
{
    if (line.size == 0 || line.data[0] != '{') {
        return LINE_UNTOLD;
    }
    struct mill_slice row;
    const char *end = line.data + line.size;
    size_t used = line.size;
    if (json_cut(line.data, &used, end, false, &row, 1) == 0) {
        return LINE_BEGUN;
    }
    return json_skip_between(line.data + used, end) == end ? LINE_WHOLE : LINE_UNTOLD;
}

const struct format_ops format_json = {
    .name = "json",
    .number = 1,
    .checks_utf8 = true,
    .head_bytes = JSON_HEAD_BYTES,
    .create_decoder = create_decoder,
    .is_stream = is_stream,
    .judge_line = judge_line,
    .advise = json_advise,
};
