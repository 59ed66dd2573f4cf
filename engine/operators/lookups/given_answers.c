#include "operators/lookups/given_answers.h"

#include "base/check.h"
#include "base/hex.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"

void given_answers_init(struct given_answers *g, const char *hex)
{
    *g = (struct given_answers){.packed = {.max = SIZE_MAX}};
    keyset_init(&g->keys, INT32_MAX, SIZE_MAX);
    for (; hex[0] != '\0'; hex += 2) {
        int rc = buffer_append_byte(&g->packed, (uint8_t)hex_byte(hex));
        check(rc == 0);
    }
}

void given_answers_deinit(struct given_answers *g)
{
    buffer_deinit(&g->packed);
    keyset_deinit(&g->keys);
    memory_free(g->answers);
}

static void advance(struct given_answers *g, int64_t time_ms)
{
    struct slice packed = buffer_slice(&g->packed);
    for (size_t at = g->at; at < packed.size; g->at = at) {
        struct mill_cell next = cell_of_msgpack(msgpack_next(packed, &at));
        if (next.kind == MILL_NUMBER && next.num >= (double)time_ms) {
            return;
        }
        if (next.kind == MILL_NUMBER) {
            keyset_clear(&g->keys);
            continue;
        }
        check(next.kind == MILL_STRING);
        uint32_t number = keyset_add_key(&g->keys, (struct slice){next.ptr, next.len});
        g->answers = memory_room(g->answers, number - 1, &g->capacity, sizeof *g->answers);
        g->answers[number - 1] = msgpack_next(packed, &at);
    }
}

struct outcome given_answers_find(struct given_answers *g, int64_t time_ms, struct slice key)
{
    advance(g, time_ms);
    uint32_t number = keyset_find_key(&g->keys, key);
    return number == 0 ? (struct outcome){.kind = OUTCOME_NOT_FOUND}
                       : (struct outcome){.kind = OUTCOME_FOUND, .bytes = g->answers[number - 1]};
}
