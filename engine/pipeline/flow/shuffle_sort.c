/* Sorts the entries that a shuffle has in memory, in the order of shuffle_compare. */
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/profile/activity.h"
#include "pipeline/data/key.h"
#include "pipeline/flow/shuffle.h"

/* What the entries of one sort have in common. */
struct sort_plan {
    const struct shuffle_entry *entries;
    uint32_t places[sizeof(uint64_t)]; /* of the first bytes in which keys differ: the prefix */
    uint32_t place_count;              /* 0: the prefix is the eight bytes from places[0] on */
    uint32_t decided;                  /* keys with equal prefixes are equal before this byte */
    bool is_enough; /* equal prefixes are equal keys, and each input's entries came in order */
    struct shuffle_key *spare; /* where a pass of the radix sort puts keys; owned */
    uint32_t spare_count;
};

#define INSERTION_SORT_MAX 24
#define PREFIXES_MAX       8 /* per key; after so many prefixes, whole entries are compared */
#define RADIX              256
#define DISCOVERED_BYTES   40 /* leading bytes of the keys that differences_of compares */
#define DISCOVERED_INPUTS  2

static inline int compare_to_order(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    if (a->key_group != b->key_group) {
        return a->key_group < b->key_group ? -1 : 1;
    }
    int order = key_compare(a->key, a->key_size, b->key, b->key_size);
    if (order != 0) {
        return order;
    }
    if (a->input != b->input) {
        return a->input < b->input ? -1 : 1;
    }
    return a->order < b->order ? -1 : a->order > b->order;
}

static int compare_origins(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    return a->origin < b->origin ? -1 : a->origin > b->origin;
}

int shuffle_compare(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    int order = compare_to_order(a, b);
    order = order != 0 ? order : position_compare(&a->position, &b->position);
    return order != 0 ? order : compare_origins(a, b);
}

int shuffle_compare_received(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    int order = compare_to_order(a, b);
    return order != 0 ? order : compare_origins(a, b);
}

static bool comes_later(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    if (a->order != b->order) {
        return a->order > b->order;
    }
    int order = position_compare(&a->position, &b->position);
    return order != 0 ? order > 0 : a->origin > b->origin;
}

/* A worker gets its blocks in order, so the records of an input mostly are in order already. */
static bool came_in_order(const struct mill_shuffle *s)
{
    const struct shuffle_entry *last[DISCOVERED_INPUTS] = {NULL};
    for (const struct shuffle_entry *entry = s->entries; entry < s->entries + s->count; entry++) {
        if (entry->input >= DISCOVERED_INPUTS ||
            (last[entry->input] != NULL && comes_later(last[entry->input], entry))) {
            return false;
        }
        last[entry->input] = entry;
    }
    return true;
}

/* Eight bytes of a key, with zeros after its end. */
static inline uint64_t word_at(const struct shuffle_entry *entry, uint32_t at)
{
    if (at >= entry->key_size) {
        return 0;
    }
    const uint8_t *b = (const uint8_t *)entry->key + at;
    uint32_t left = entry->key_size - at;
    if (left >= sizeof(uint64_t)) {
        return bytes_get_u64(b);
    }
    uint32_t last = 64 - 8 * left; /* the lowest bit of the last byte */
    if (left >= sizeof(uint32_t)) {
        return (uint64_t)bytes_get_u32(b) << 32 |
               (uint64_t)bytes_get_u32(b + left - sizeof(uint32_t)) << last;
    }
    return (uint64_t)b[0] << 56 | (uint64_t)b[left / 2] << (56 - 8 * (left / 2)) |
           (uint64_t)b[left - 1] << last;
}

/* How the keys of a sort differ, as word_at reads them. */
struct differences {
    uint64_t bits[DISCOVERED_BYTES / sizeof(uint64_t)];
    uint32_t size_max;
    bool hides_some; /* keys may differ only in zeros at their ends */
};

static struct differences differences_of(const struct mill_shuffle *s)
{
    enum { WORD = sizeof(uint64_t), WORDS = DISCOVERED_BYTES / WORD };
    const struct shuffle_entry *first = s->entries;
    struct differences d = {.size_max = first->key_size};
    uint64_t words[WORDS];
    bool has_other_size = false;
    bool ends_with_zero = false;
    for (uint32_t i = 0; i < WORDS; i++) {
        words[i] = word_at(first, i * WORD);
    }
    for (const struct shuffle_entry *entry = first; entry < first + s->count; entry++) {
        uint32_t size = entry->key_size;
        d.size_max = size > d.size_max ? size : d.size_max;
        has_other_size |= size != first->key_size;
        ends_with_zero |= size > 0 && entry->key[size - 1] == 0;
        for (uint32_t i = 0; i < WORDS && i * WORD < d.size_max; i++) {
            d.bits[i] |= word_at(entry, i * WORD) ^ words[i];
        }
    }
    d.hides_some = has_other_size && ends_with_zero;
    return d;
}

/* Returns the first place from `at` on where keys may differ. It may be beyond the longest key. */
static uint32_t next_place(const struct differences *d, uint32_t at)
{
    while (at < DISCOVERED_BYTES && (uint8_t)(d->bits[at / 8] >> (56 - at % 8 * 8)) == 0) {
        at++;
    }
    return at;
}

/*
 * Chooses the bytes of the prefix. It skips those bytes that are the same in all keys, such as a
 * window's pane, or the type and both ends of a number.
 */
static struct sort_plan plan_sort(const struct mill_shuffle *s)
{
    struct differences d = differences_of(s);
    struct sort_plan plan = {.entries = s->entries};
    uint32_t at = next_place(&d, 0);
    plan.decided = at;
    for (; plan.place_count < sizeof(uint64_t) && at < d.size_max; at = next_place(&d, at + 1)) {
        plan.places[plan.place_count++] = at;
        plan.decided = at + 1;
    }
    if (plan.place_count > 0 && plan.decided - plan.places[0] <= sizeof(uint64_t)) {
        plan.place_count = 0;
    }
    plan.is_enough = at >= d.size_max && !d.hides_some && came_in_order(s);
    return plan;
}

/* Returns a number that sorts like the key, though different keys may get the same number. */
static inline uint64_t prefix_of(const struct shuffle_entry *entry, const struct sort_plan *plan)
{
    if (plan->place_count == 0) {
        return word_at(entry, plan->places[0]);
    }
    uint64_t prefix = 0;
    for (uint32_t i = 0; i < plan->place_count; i++) {
        uint32_t at = plan->places[i];
        prefix = prefix << 8 | (at < entry->key_size ? (uint8_t)entry->key[at] : 0);
    }
    return prefix;
}

static void sort_by_insertion(struct shuffle_key *keys, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        struct shuffle_key key = keys[i];
        uint32_t at = i;
        while (at > 0 && key.prefix < keys[at - 1].prefix) {
            keys[at] = keys[at - 1];
            at--;
        }
        keys[at] = key;
    }
}

/* A stable radix sort. Each level takes the highest eight bits in which prefixes differ. */
/* NOLINTNEXTLINE(misc-no-recursion): at most eight levels */
static void sort_by_prefix(struct shuffle_key *keys, uint32_t count, struct sort_plan *plan)
{
    if (count <= INSERTION_SORT_MAX) {
        sort_by_insertion(keys, count);
        return;
    }
    uint64_t differs = 0;
    bool is_sorted = true;
    for (uint32_t i = 1; i < count; i++) {
        differs |= keys[i].prefix ^ keys[0].prefix;
        is_sorted &= keys[i - 1].prefix <= keys[i].prefix;
    }
    if (is_sorted) {
        return;
    }
    if (plan->spare_count < count) {
        plan->spare_count = count;
        plan->spare = memory_grow(plan->spare, (size_t)count * sizeof *keys);
    }
    int shift = differs < RADIX ? 0 : 56 - __builtin_clzll(differs);
    uint32_t start[RADIX + 1] = {0};
    for (uint32_t i = 0; i < count; i++) {
        start[(keys[i].prefix >> shift) % RADIX + 1]++;
    }
    for (uint32_t digit = 0; digit < RADIX; digit++) {
        start[digit + 1] += start[digit];
    }
    for (uint32_t i = 0; i < count; i++) {
        plan->spare[start[(keys[i].prefix >> shift) % RADIX]++] = keys[i];
    }
    memcpy(keys, plan->spare, (size_t)count * sizeof *keys);
    for (uint32_t digit = 0, from = 0; digit < RADIX; from = start[digit++]) {
        if (start[digit] - from > 1) {
            sort_by_prefix(keys + from, start[digit] - from, plan);
        }
    }
}

static inline void sort_by_input(struct shuffle_key *keys, uint32_t count, struct sort_plan *plan)
{
    uint32_t same = 1;
    while (same < count && keys[same].input == keys[0].input) {
        same++;
    }
    if (same == count) {
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        keys[i].prefix = keys[i].input;
    }
    sort_by_prefix(keys, count, plan);
}

/* Entries are in memory in the order in which they were added, so indexes make the sort stable. */
static int compare_entries(const void *left, const void *right, void *context)
{
    const struct sort_plan *plan = context;
    const struct shuffle_key *a = left;
    const struct shuffle_key *b = right;
    int order = shuffle_compare(&plan->entries[a->index], &plan->entries[b->index]);
    if (order != 0) {
        return order;
    }
    return a->index < b->index ? -1 : a->index > b->index;
}

static bool is_in_order(const struct shuffle_key *keys, uint32_t count, struct sort_plan *plan)
{
    uint32_t i = 1;
    while (i < count && compare_entries(&keys[i - 1], &keys[i], plan) <= 0) {
        i++;
    }
    return i == count;
}

/* Returns the first byte in which any keys differ, as word_at reads them; else UINT32_MAX. */
static uint32_t find_difference(const struct shuffle_key *keys, uint32_t count, uint32_t from,
                                const struct shuffle_entry *entries)
{
    const struct shuffle_entry *first = &entries[keys[0].index];
    uint32_t found = UINT32_MAX;
    for (uint32_t i = 1; i < count && found > from; i++) {
        const struct shuffle_entry *entry = &entries[keys[i].index];
        uint32_t size = entry->key_size > first->key_size ? entry->key_size : first->key_size;
        for (uint32_t at = from; at < size && at < found; at += sizeof(uint64_t)) {
            uint64_t differs = word_at(entry, at) ^ word_at(first, at);
            uint32_t place = differs == 0 ? found : at + (uint32_t)__builtin_clzll(differs) / 8;
            found = place < found ? place : found;
        }
    }
    return found;
}

/* Sort by prefix, then each run of equal prefixes by the next bytes in which its keys differ.
 * @param from   keys with equal prefixes are equal before this byte
 * @param taken  prefixes of these keys so far */
/* NOLINTNEXTLINE(misc-no-recursion): at most PREFIXES_MAX levels */
static void sort_group(struct shuffle_key *keys, uint32_t count, uint32_t from, uint32_t taken,
                       struct sort_plan *plan)
{
    sort_by_prefix(keys, count, plan);
    for (uint32_t begin = 0, size = 0; begin < count; begin += size) {
        struct shuffle_key *run = keys + begin;
        size = 1;
        while (begin + size < count && run[size].prefix == run->prefix) {
            size++;
        }
        if (plan->is_enough) {
            sort_by_input(run, size, plan);
            continue;
        }
        if (is_in_order(run, size, plan)) {
            continue;
        }
        uint32_t at =
            taken < PREFIXES_MAX ? find_difference(run, size, from, plan->entries) : UINT32_MAX;
        if (at == UINT32_MAX) {
            qsort_r(run, size, sizeof *run, compare_entries, plan);
            continue;
        }
        for (uint32_t i = 0; i < size; i++) {
            run[i].prefix = word_at(&plan->entries[run[i].index], at);
        }
        sort_group(run, size, at + sizeof(uint64_t), taken + 1, plan);
    }
}

/* Put each entry into its key group, then sort the groups. Hashes make them equally large. */
void shuffle_sort(struct mill_shuffle *s)
{
    WORKING_ON(WORK_SHUFFLE);
    if (s->sort_capacity < s->count) {
        s->sort_capacity = s->capacity;
        s->sort_keys = memory_grow(s->sort_keys, (size_t)s->sort_capacity * sizeof *s->sort_keys);
        s->sorted = memory_grow(s->sorted, (size_t)s->sort_capacity * sizeof *s->sorted);
    }
    uint32_t start[KEY_GROUP_COUNT + 1] = {0};
    for (uint32_t i = 0; i < s->count; i++) {
        start[s->entries[i].key_group + 1]++;
    }
    for (uint32_t g = 0; g < KEY_GROUP_COUNT; g++) {
        start[g + 1] += start[g];
    }
    for (uint32_t shard = 0; shard <= SHARD_COUNT; shard++) {
        s->shard_start[shard] = start[first_group_of_shard(shard)];
    }
    struct sort_plan plan = plan_sort(s);
    for (uint32_t i = 0; i < s->count; i++) {
        const struct shuffle_entry *entry = &s->entries[i];
        s->sort_keys[start[entry->key_group]++] =
            (struct shuffle_key){prefix_of(entry, &plan), entry->input, i};
    }
    uint32_t from = 0;
    for (uint32_t g = 0; g < KEY_GROUP_COUNT; g++) {
        sort_group(s->sort_keys + from, start[g] - from, plan.decided, 1, &plan);
        from = start[g];
    }
    memory_free(plan.spare);
    for (uint32_t i = 0; i < s->count; i++) {
        s->sorted[i] = s->sort_keys[i].index;
    }
}
