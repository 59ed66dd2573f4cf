/*
 * The keys that a lookup has met, with their outcomes in the running epoch. An answer that was read
 * from the store stays for later epochs, so a key that comes again costs one hash table lookup.
 * Such an answer was committed, and the stored answer stays the same until it expires.
 *
 * @thread one worker at a time; the functions that take it as const: any thread, while no thread
 *        changes the keys
 */
#pragma once

#include "operators/lookups/answer_cache.h"
#include "pipeline/data/keyset.h"

struct known_key {
    struct outcome outcome; /**< its bytes are borrowed from the run's outcomes, unless it stays */
    uint32_t run;           /**< the last run that met the key */
    bool has_outcome;
};

struct known_keys {
    struct keyset set;
    struct known_key *items; /**< by the numbers of the set */
    uint32_t capacity;
    struct arena answers;
    uint32_t run;
};

enum known_kind {
    KNOWN_AGAIN,   /**< this run has met the key before */
    KNOWN_FRESH,   /**< the key has an answer that has not expired */
    KNOWN_MISSING, /**< the key needs known_keys_set */
    KNOWN_FULL     /**< there is no room for the key */
};

void known_keys_init(struct known_keys *k, uint32_t count_max);
void known_keys_deinit(struct known_keys *k);
void known_keys_clear(struct known_keys *k);

/** Call this before a run of the stage meets its keys. */
void known_keys_begin(struct known_keys *k);
/** @param key  encoded  @param number  out: the key's, from 1 */
enum known_kind known_keys_meet(struct known_keys *k, const struct answer_cache *cache,
                                struct slice key, uint32_t *number);
/** Get the outcome of a key of this run. @return false if no outcome is known */
bool known_keys_get(const struct known_keys *k, struct slice key, struct outcome *outcome);
/** @param outcome  borrowed until the next run begins */
void known_keys_set(struct known_keys *k, struct slice key, struct outcome outcome);

/** As known_keys_meet, for a key that known_keys_search has found since the keys were cleared. */
enum known_kind known_keys_meet_found(struct known_keys *k, const struct answer_cache *cache,
                                      uint32_t number);

#define KNOWN_SEARCHED_MAX 64
/**
 * Look for some keys at once, so that they share the waits for memory.
 * @param keys  encoded, or empty
 * @param hashes, numbers  out; the number is 0 if the key is not there
 */
void known_keys_search(const struct known_keys *k, const struct slice *keys, uint32_t count,
                       uint64_t *hashes, uint32_t *numbers);

/**
 * Prefetch for a key that is met soon. Unless it is inlined at once, gcc drops a function that only
 * prefetches.
 * @param key  its number if it was found; else the lower half of its hash
 */
__attribute__((always_inline)) static inline void known_keys_expect(const struct known_keys *k,
                                                                    bool is_found, uint32_t key)
{
    __builtin_prefetch(is_found ? (const void *)&k->items[key]
                                : &k->set.buckets[key & k->set.mask]);
}

/** Prefetch for known_keys_outcome. @param far, near  numbers of keys, or 0 */
__attribute__((always_inline)) static inline void
known_keys_expect_outcome(const struct known_keys *k, uint32_t far, uint32_t near)
{
    if (far != 0 && near != 0) {
        __builtin_prefetch(&k->items[far]);
        __builtin_prefetch(k->items[near].outcome.bytes.data);
    }
}

static inline struct outcome known_keys_outcome(const struct known_keys *k, uint32_t number)
{
    return k->items[number].outcome;
}
