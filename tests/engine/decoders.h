/*
 * Decoders of the formats, for tests and fuzzed functions. @owns the caller, until ops->destroy
 */
#pragma once

#include "pipeline/format/format.h"

/** @param options  borrowed as long as the decoder lives */
static inline struct decoder *decoder_named(const char *name, const struct format_options *options)
{
    return format_named(name)->create_decoder(options);
}

/* These decoders copy what they need of their options. */

static inline struct decoder *json_decoder_create(bool is_strict)
{
    return decoder_named("json", &(struct format_options){.is_strict = is_strict});
}

static inline struct decoder *csv_decoder_create(const struct csv_options *options)
{
    return decoder_named("csv", &(struct format_options){.csv = *options});
}

static inline struct decoder *msgpack_decoder_create(void)
{
    return decoder_named("msgpack", &(struct format_options){0});
}

static inline struct decoder *pattern_decoder_create(const char *layout)
{
    return decoder_named("pattern", &(struct format_options){.layout = layout});
}
