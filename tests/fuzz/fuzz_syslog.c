/* Goal: lines of any bytes are of syslog, with fields that make JSON, or say that they are not. */
#include "engine/decoders.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct format_options options = {.form.time.year = 2024};
    check_decoder(decoder_named("syslog", &options), data, size);
    return 0;
}
