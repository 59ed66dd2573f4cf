/* Goal: a text of JSON in any form is read to its end, and each of its records is JSON.
 * Input: a byte of options, then the text. Values that nobody reads are checked, too: otherwise
 * they may be spelled in any way. */
#include "engine/decoders.h"
#include "formats/json/json_cut.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    struct slice text = {(const char *)data + 1, size - 1};
    struct decoder *decoder = json_decoder_create(true);
    decoder->is_stream = (data[0] & 2) != 0 ? json_is_stream(text) : (data[0] & 4) != 0;
    check_decoder(decoder, text.data, text.size);
    return 0;
}
