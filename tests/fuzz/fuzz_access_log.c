/* Goal: lines of any bytes are of an access log, or say where they stop being one. */
#include "formats/logs/pattern_decoder.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct slice names[] = {{"a", 1}, {"id", 2}, {"rest", 4}};
    static const struct csv_options extra = {.columns = {.items = names, .count = 3},
                                             .has_balancer_fields = true};
    check_decoder(access_log_decoder_extend(access_log_decoder_create(), &extra), data, size);
    return 0;
}
