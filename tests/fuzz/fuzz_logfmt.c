/* Goal: lines of any bytes are logfmt, or say where they stop being it. */
#include "engine/decoders.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct field types[] = {{.name = {"id", 2}, .type = FIELD_NUMBER}};
    static const struct format_options options = {.csv = {.types = types, .type_count = 1}};
    check_decoder(decoder_named("logfmt", &options), data, size);
    return 0;
}
