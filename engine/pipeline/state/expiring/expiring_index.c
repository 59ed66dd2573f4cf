#include "pipeline/state/expiring/expiring_index.h"

#include "base/memory.h"

#define BUCKET_SLOTS   16
#define BUCKET_BYTES   (BUCKET_SLOTS * sizeof(uint32_t))
#define BUCKET_ENTRIES 13 /* on average, at most: then hardly any two buckets are full */
#define NEW_ENTRIES    9  /* of a bucket, on average, when the index is made */
#define BUCKETS_MIN    16
#define PLACE_BITS_MIN 6
#define PLACE_BITS_MAX 28

struct expiring_overflow {
    uint32_t hash;
    uint32_t place;
};

static uint64_t buckets_for(uint64_t entries)
{
    return entries / NEW_ENTRIES + BUCKETS_MIN;
}

static uint32_t place_bits_for(uint64_t blocks)
{
    uint32_t bits = PLACE_BITS_MIN;
    while (bits < PLACE_BITS_MAX && (uint64_t)1 << bits < blocks + blocks / 2) {
        bits++;
    }
    return bits;
}

size_t expiring_index_bytes(uint64_t entries, uint64_t blocks)
{
    return buckets_for(entries) * BUCKET_BYTES + blocks * sizeof(struct expiring_block);
}

void expiring_index_deinit(struct expiring_index *x)
{
    memory_free(x->memory);
    memory_free(x->blocks);
    memory_free(x->overflow);
    *x = (struct expiring_index){0};
}

void expiring_index_reset(struct expiring_index *x, uint64_t entries, uint64_t blocks)
{
    expiring_index_deinit(x);
    check(buckets_for(entries) < UINT32_MAX);
    x->bucket_count = (uint32_t)buckets_for(entries);
    x->place_bits = place_bits_for(blocks);
    char *memory = x->memory = memory_zero((size_t)x->bucket_count + 1, BUCKET_BYTES);
    x->slots = (void *)(memory + (BUCKET_BYTES - (uintptr_t)memory % BUCKET_BYTES));
    x->blocks = memory_alloc(((size_t)1 << x->place_bits) * sizeof *x->blocks);
}

bool expiring_index_is_too_large(const struct expiring_index *x)
{
    return x->bucket_count > 4 * buckets_for(x->entry_count) + KIB;
}

/* @param which  0 or 1 */
static inline uint32_t *bucket_of(const struct expiring_index *x, uint32_t hash, int which)
{
    uint32_t mixed = which == 0 ? hash : (hash ^ hash >> 16) * 0x9e3779b1u;
    return x->slots + ((uint64_t)mixed * x->bucket_count >> 32) * BUCKET_SLOTS;
}

void expiring_index_expect(const struct expiring_index *x, uint32_t hash)
{
    if (x->slots != NULL) {
        __builtin_prefetch(bucket_of(x, hash, 0));
        __builtin_prefetch(bucket_of(x, hash, 1));
    }
}

/* Return the hash at a byte of a block's hashes, and expect a later one. */
static inline uint32_t hash_at(const struct expiring_index *x, struct slice hashes, size_t at)
{
    size_t ahead = at + EXPIRING_INDEX_AHEAD * sizeof(uint32_t);
    if (ahead < hashes.size) {
        expiring_index_expect(x, bytes_get_u32(hashes.data + ahead));
    }
    return bytes_get_u32(hashes.data + at);
}

/* The loops over a bucket have no branch, so that the compiler does four slots at once. */
static inline uint32_t count_slots(const uint32_t *bucket, uint32_t mask, uint32_t wanted)
{
    uint32_t count = 0;
    for (int i = 0; i < BUCKET_SLOTS; i++) {
        count += (bucket[i] & mask) == wanted;
    }
    return count;
}

static inline bool may_have_hash(const struct expiring_index *x, const uint32_t *bucket,
                                 uint32_t hash)
{
    return count_slots(bucket, UINT32_MAX << x->place_bits, hash << x->place_bits) > 0;
}

/* Return the place of a slot's block if the slot may be that of the hash, else 0. */
static inline uint32_t place_of(const struct expiring_index *x, uint32_t slot, uint32_t hash)
{
    uint32_t place = slot ^ hash << x->place_bits;
    return place >> x->place_bits == 0 ? place : 0;
}

/* --- adding --- */

static void add_hash(struct expiring_index *x, uint32_t hash, uint32_t place)
{
    uint32_t *buckets[] = {bucket_of(x, hash, 0), bucket_of(x, hash, 1)};
    uint32_t empty[] = {count_slots(buckets[0], UINT32_MAX, 0),
                        count_slots(buckets[1], UINT32_MAX, 0)};
    int which = empty[1] > empty[0];
    if (empty[which] > 0) { /* the empty slots of a bucket are its last ones */
        buckets[which][BUCKET_SLOTS - empty[which]] = hash << x->place_bits | place;
        return;
    }
    x->overflow =
        memory_room(x->overflow, x->overflow_count, &x->overflow_capacity, sizeof *x->overflow);
    x->overflow[x->overflow_count++] = (struct expiring_overflow){hash, place};
}

bool expiring_index_add(struct expiring_index *x, const struct expiring_directory *d)
{
    uint64_t entries = x->entry_count + d->hashes.size / sizeof(uint32_t);
    uint64_t blocks = (uint64_t)x->block_count + expiring_block_count(d);
    if (entries > (uint64_t)x->bucket_count * BUCKET_ENTRIES || blocks >> x->place_bits != 0) {
        return false;
    }
    x->entry_count = entries;
    x->block_count = (uint32_t)blocks;
    struct expiring_directory rest = *d;
    struct expiring_block block;
    struct slice hashes;
    while (expiring_directory_take(&rest, &block, &hashes)) {
        uint32_t place = x->free_place != 0 ? x->free_place : ++x->used_places;
        x->free_place = x->free_place != 0 ? (uint32_t)x->blocks[place].part : 0;
        x->blocks[place] = block;
        hashes.size += rest.hashes.size; /* to expect those of the next block */
        for (size_t at = 0; at < hashes.size - rest.hashes.size; at += sizeof(uint32_t)) {
            add_hash(x, hash_at(x, hashes, at), place);
        }
    }
    return true;
}

/* --- removing --- */

/* Clear the slots of a hash that name a block. Two hashes of a block may have equal slots, and then
 * the first takes both. @return the block's place; 0 if no slot was found */
static uint32_t remove_hash(struct expiring_index *x, uint32_t hash, uint64_t number)
{
    uint32_t found = 0;
    for (int which = 0; which < 2; which++) {
        uint32_t *bucket = bucket_of(x, hash, which);
        if (!may_have_hash(x, bucket, hash)) {
            continue;
        }
        uint32_t used = BUCKET_SLOTS - count_slots(bucket, UINT32_MAX, 0);
        for (uint32_t i = used; i-- > 0;) {
            uint32_t place = place_of(x, bucket[i], hash);
            if (place != 0 && x->blocks[place].number == number) {
                bucket[i] = bucket[--used];
                bucket[used] = 0;
                found = place;
            }
        }
    }
    for (uint32_t i = x->overflow_count; i-- > 0;) {
        struct expiring_overflow o = x->overflow[i];
        if (o.hash == hash && x->blocks[o.place].number == number) {
            x->overflow[i] = x->overflow[--x->overflow_count];
            found = o.place;
        }
    }
    return found;
}

void expiring_index_remove(struct expiring_index *x, const struct expiring_directory *d)
{
    struct expiring_directory rest = *d;
    struct expiring_block block;
    struct slice hashes;
    x->entry_count -= d->hashes.size / sizeof(uint32_t);
    while (expiring_directory_take(&rest, &block, &hashes)) {
        uint32_t place = 0;
        hashes.size += rest.hashes.size;
        for (size_t at = 0; at < hashes.size - rest.hashes.size; at += sizeof(uint32_t)) {
            uint32_t found = remove_hash(x, hash_at(x, hashes, at), block.number);
            place = found != 0 ? found : place;
        }
        if (place != 0) { /* else the block has no entry */
            x->blocks[place] = (struct expiring_block){.part = x->free_place};
            x->free_place = place;
            x->block_count--;
        }
    }
}

/* --- finding --- */

static inline void prefer(struct expiring_block *best, struct expiring_block b, uint64_t below)
{
    if (b.number < below && b.number > best->number) {
        *best = b;
    }
}

struct expiring_block expiring_index_find(const struct expiring_index *x, uint32_t hash,
                                          uint64_t below)
{
    struct expiring_block best = {0, 0};
    for (int which = 0; which < 2 && x->slots != NULL; which++) {
        const uint32_t *bucket = bucket_of(x, hash, which);
        bool may_have = may_have_hash(x, bucket, hash);
        for (int i = 0; i < BUCKET_SLOTS && may_have; i++) {
            uint32_t place = place_of(x, bucket[i], hash);
            if (place != 0) {
                prefer(&best, x->blocks[place], below);
            }
        }
    }
    for (uint32_t i = 0; i < x->overflow_count; i++) {
        if (x->overflow[i].hash == hash) {
            prefer(&best, x->blocks[x->overflow[i].place], below);
        }
    }
    return best;
}
