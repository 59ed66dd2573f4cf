#include "operators/changes/misses.h"

#include "base/check.h"

static struct miss *slot_of(struct misses *m, uint64_t key)
{
    return &m->slots[key % MISSES_SLOTS];
}

void misses_add(struct misses *m, uint64_t key, uint64_t count, int64_t clock_ms)
{
    check(count > 0);
    struct miss *slot = slot_of(m, key);
    if (slot->count == 0 || slot->key != key || clock_ms - slot->first_ms > MISSES_KEPT_MS) {
        *slot = (struct miss){.key = key, .first_ms = clock_ms};
    }
    slot->last_ms = clock_ms;
    slot->count += count;
}

uint64_t misses_take(struct misses *m, uint64_t key, int64_t clock_ms)
{
    struct miss *slot = slot_of(m, key);
    if (slot->key != key) {
        return 0;
    }
    uint64_t count = clock_ms - slot->last_ms <= MISSES_KEPT_MS ? slot->count : 0;
    *slot = (struct miss){0};
    return count;
}
