#include "pipeline/output/held_keys.h"

#include <string.h>

#include "pipeline/output/outbox_rows.h"

void held_keys_visit(struct held_keys *h, uint64_t epoch)
{
    if (epoch <= h->epoch) {
        memcpy(h->before, h->now, sizeof h->now);
        memset(h->now, 0, sizeof h->now);
        h->count_before = h->count;
        h->count = h->again = 0;
    }
    h->epoch = epoch;
}

void held_keys_add(struct held_keys *h, uint64_t key)
{
    if (!held_keys_has(h, key)) {
        row_set_add(h->now, key % HELD_KEY_BITS);
        h->count++;
        h->again += held_keys_had(h, key);
    }
}

bool held_keys_has(const struct held_keys *h, uint64_t key)
{
    return row_set_has(h->now, key % HELD_KEY_BITS);
}

bool held_keys_had(const struct held_keys *h, uint64_t key)
{
    return row_set_has(h->before, key % HELD_KEY_BITS);
}

bool held_keys_are_as_before(const struct held_keys *h)
{
    return h->count_before > 0 && h->again == h->count_before;
}
