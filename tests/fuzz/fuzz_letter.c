/* Goal: any line is a dead letter whose values become msgpack, or it is none. */
#include "base/check.h"
#include "fuzz/fuzz.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/format/letters/letter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena arena = {0};
    struct letter l;
    struct slice line;
    for (struct slice rest = {(const char *)data, size}; letter_next_line(&rest, &line);) {
        OWNED_BUFFER packed = {.max = 16 * size + 64};
        size_t used = 0;
        if (letter_read(line, &arena, &l) && letter_pack_json(l.values, &arena, &packed)) {
            check(msgpack_scan(packed.data, packed.size, &used) == 0 && used == packed.size);
        }
        (void)letter_record_hash(&l);
    }
    arena_deinit(&arena);
    return 0;
}
