#include "operators/lookups/known_keys.h"

#include "base/check.h"
#include "base/hash.h"

#define KEYS_BYTES_MAX    (16 * MIB)
#define ANSWERS_BYTES_MAX (16 * MIB) /* of the answers that stay, including expired answers */

void known_keys_init(struct known_keys *k, uint32_t count_max)
{
    *k = (struct known_keys){.items = NULL};
    keyset_init(&k->set, count_max, KEYS_BYTES_MAX);
}

void known_keys_deinit(struct known_keys *k)
{
    keyset_deinit(&k->set);
    arena_deinit(&k->answers);
    memory_free(k->items);
}

void known_keys_clear(struct known_keys *k)
{
    keyset_clear(&k->set);
    arena_reset(&k->answers);
}

void known_keys_begin(struct known_keys *k)
{
    k->run = k->run % UINT32_MAX + 1;
    if (k->answers.bytes >= ANSWERS_BYTES_MAX || k->run == 1) {
        known_keys_clear(k);
    }
}

enum known_kind known_keys_meet(struct known_keys *k, const struct answer_cache *cache,
                                struct slice key, uint32_t *number)
{
    uint32_t count = k->set.count;
    *number = keyset_add_key(&k->set, key);
    if (*number == 0) {
        return KNOWN_FULL;
    }
    if (*number > count) {
        while (*number >= k->capacity) {
            k->items = memory_room(k->items, k->capacity, &k->capacity, sizeof *k->items);
        }
        k->items[*number] = (struct known_key){.run = 0};
    }
    return known_keys_meet_found(k, cache, *number);
}

enum known_kind known_keys_meet_found(struct known_keys *k, const struct answer_cache *cache,
                                      uint32_t number)
{
    struct known_key *item = &k->items[number];
    if (item->run == k->run) {
        return KNOWN_AGAIN;
    }
    item->run = k->run;
    item->has_outcome = item->has_outcome && item->outcome.is_stored &&
                        answer_cache_is_fresh(cache, item->outcome.asked_ms);
    return item->has_outcome ? KNOWN_FRESH : KNOWN_MISSING;
}

void known_keys_search(const struct known_keys *k, const struct slice *keys, uint32_t count,
                       uint64_t *hashes, uint32_t *numbers)
{
    for (uint32_t i = 0; i < count; i++) {
        hashes[i] = keys[i].size > 0 ? hash_key(keys[i].data, keys[i].size) : 0;
    }
    keyset_prefetch(&k->set, hashes, count, numbers);
    for (uint32_t i = 0; i < count; i++) {
        numbers[i] = keys[i].size == 0 || numbers[i] == 0
                         ? 0
                         : keyset_find(&k->set, hashes[i], (uint8_t)keys[i].data[0],
                                       keys[i].data + 1, keys[i].size - 1);
    }
}

static uint32_t find(const struct known_keys *k, struct slice key)
{
    return keyset_find_key(&k->set, key);
}

bool known_keys_get(const struct known_keys *k, struct slice key, struct outcome *outcome)
{
    uint32_t number = find(k, key);
    if (number == 0 || !k->items[number].has_outcome) {
        return false;
    }
    *outcome = k->items[number].outcome;
    return true;
}

void known_keys_set(struct known_keys *k, struct slice key, struct outcome outcome)
{
    outcome.is_stored = outcome.is_stored && k->answers.bytes < ANSWERS_BYTES_MAX;
    if (outcome.is_stored) {
        outcome.bytes = arena_slice(&k->answers, outcome.bytes);
    }
    uint32_t number = find(k, key);
    check(number != 0);
    k->items[number] = (struct known_key){outcome, k->run, true};
}
