/* Goal: any text is a pattern or is refused; lines of any bytes match one or say where they stop.
 * Input: the pattern in the first line, then the text. */
#include "engine/decoders.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"
#include "pipeline/format/decoder.h"
#include "pipeline/format/lines/pattern.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size == 0 ? NULL : memchr(data, '\n', size);
    size_t first = end == NULL ? size : (size_t)(end - data);
    struct pattern *pattern = NULL;
    struct error e = {0};
    if (pattern_compile((const char *)data, first, &pattern, &e) != 0) {
        check(e.message[0] != '\0');
        return 0;
    }
    pattern_destroy(pattern);
    size_t rest = end == NULL ? size : first + 1;
    OWNED char *layout = memory_copy(data, first);
    if (strlen(layout) == first) { /* the layout of a source is a C string */
        check_decoder(pattern_decoder_create(layout), data + rest, size - rest);
    }
    return 0;
}
