/* Goal: lines of any bytes are of an access log, or say where they stop being one. */
#include "engine/decoders.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct slice names[] = {{"a", 1}, {"id", 2}, {"rest", 4}};
    static const struct format_options options = {
        .csv = {.columns = {.items = names, .count = 3}, .has_balancer_fields = true}};
    check_decoder(decoder_named("access_log", &options), data, size);
    return 0;
}
