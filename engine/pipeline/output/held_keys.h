/*
 * The keys whose rows wait in this round of a lane (output/round.h), because the target keeps
 * putting them off. Keys are known by a hash, so another key may have to wait with one.
 *
 * Pure. All zero is a valid start.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define HELD_KEY_BITS 65536

struct held_keys {
    uint8_t now[HELD_KEY_BITS / 8];
    uint8_t before[HELD_KEY_BITS / 8];
    uint32_t count;        /**< of the bits in `now` */
    uint32_t count_before; /**< of the bits in `before` */
    uint32_t again;        /* of the bits in both */
    uint64_t epoch;        /* of the last batch */
};

/** Call this for each batch. One that is not newer than the last begins a round. */
void held_keys_visit(struct held_keys *h, uint64_t epoch);
void held_keys_add(struct held_keys *h, uint64_t key);
bool held_keys_has(const struct held_keys *h, uint64_t key);
/** Whether the key was held in the last round. */
bool held_keys_had(const struct held_keys *h, uint64_t key);
/** Whether all keys of the last round are held again. */
bool held_keys_are_as_before(const struct held_keys *h);
