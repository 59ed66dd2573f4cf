/* Goal: lines of any bytes are of syslog, with fields that make JSON, or say that they are not. */
#include "formats/logs/syslog_decoder.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct mill_time_form form = {.year = 2024};
    check_decoder(syslog_decoder_create(&form, false), data, size);
    return 0;
}
