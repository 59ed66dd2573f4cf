/* Goal: whatever a client sends, a frame lies within it, and is found again in its own bytes alone;
 * looking for names stays within its map. */
#include "base/check.h"
#include "base/error.h"
#include "control/frame.h"
#include "data/cell.h"
#include "fuzz/fuzz.h"

#define MAX 1000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice bytes = {(const char *)data, size};
    struct control_frame frame;
    int rc = control_frame_find(bytes, MAX, &frame);
    if (rc != 1) {
        check(rc == 0 || rc == MILL_ELIMIT || rc == MILL_ECORRUPT);
        return 0;
    }
    check(frame.size <= size && frame.map.size == frame.size - CONTROL_HEADER_BYTES);
    check(frame.map.size <= MAX);
    struct slice method = cell_find(frame.map, "verb");
    check(method.size < frame.size);
    struct control_frame again;
    check(control_frame_find((struct slice){bytes.data, frame.size}, MAX, &again) == 1);
    check(again.size == frame.size);
    check(control_frame_find((struct slice){bytes.data, frame.size - 1}, MAX, &again) == 0);
    return 0;
}
