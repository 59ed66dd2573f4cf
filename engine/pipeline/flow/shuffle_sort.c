/* Sorts the entries of lanes, in the order of shuffle_compare. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/profile/activity.h"
#include "pipeline/data/key.h"
#include "pipeline/flow/shuffle_lane.h"

/* What the entries of one sort have in common. */
struct sort_plan {
    uint32_t places[sizeof(uint64_t)]; /* of the first bytes in which keys differ: the prefix */
    uint32_t place_count;              /* 0: the prefix is the eight bytes from places[0] on */
    uint32_t decided;                  /* keys with equal prefixes are equal before this byte */
    bool has_whole_keys;               /* equal prefixes are equal keys */
    bool is_in_order;                  /* entries came in the order of compare_ties */
    struct shuffle_ref *spare;         /* where a pass of the radix sort puts references */
};

#define INSERTION_SORT_MAX 24
#define PREFIXES_MAX       8 /* per key; after so many prefixes, whole entries are compared */
#define RADIX              256
#define DISCOVERED_BYTES   40 /* leading bytes of the keys that differences_of compares */
#define SHARD_GROUPS       (KEY_GROUP_COUNT / SHARD_COUNT)

static inline int compare_numbers(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

static inline int compare_entry_keys(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    return a->key_group != b->key_group ? compare_numbers(a->key_group, b->key_group)
                                        : key_compare(a->key, a->key_size, b->key, b->key_size);
}

static inline int compare_orders(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    return a->input != b->input ? compare_numbers(a->input, b->input)
                                : compare_numbers(a->order, b->order);
}

/* Compares two entries of one key. */
static inline int compare_ties(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    int order = compare_orders(a, b);
    order = order != 0 ? order : position_compare(&a->position, &b->position);
    return order != 0 ? order : compare_numbers(a->origin, b->origin);
}

int shuffle_compare(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    int order = compare_entry_keys(a, b);
    return order != 0 ? order : compare_ties(a, b);
}

int shuffle_compare_received(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    int order = compare_entry_keys(a, b);
    order = order != 0 ? order : compare_orders(a, b);
    return order != 0 ? order : compare_numbers(a->origin, b->origin);
}

/* --- prefixes --- */

static inline uint64_t word_at(const struct shuffle_entry *entry, uint32_t at)
{
    return slice_word_at((struct slice){entry->key, entry->key_size}, at);
}

/* How the keys of a sort differ, as word_at reads them. */
struct differences {
    uint64_t bits[DISCOVERED_BYTES / sizeof(uint64_t)];
    uint32_t size_max;
    bool hides_some;  /* keys may differ only in zeros at their ends */
    bool is_in_order; /* as in struct sort_plan */
};

/* The first pass over the rows. @param in_group  gets how many entries each key group has */
static struct differences differences_of(const struct shuffle_ref *refs, uint32_t count,
                                         uint32_t in_group[SHARD_GROUPS])
{
    enum { WORD = sizeof(uint64_t), WORDS = DISCOVERED_BYTES / WORD };
    const struct shuffle_entry *first = refs[0].entry;
    struct differences d = {.size_max = first->key_size, .is_in_order = true};
    uint64_t words[WORDS];
    bool has_other_size = false;
    bool ends_with_zero = false;
    for (uint32_t i = 0; i < WORDS; i++) {
        words[i] = word_at(first, i * WORD);
    }
    for (const struct shuffle_ref *r = refs; r < refs + count; r++) {
        const struct shuffle_entry *entry = r->entry;
        uint32_t size = entry->key_size;
        shuffle_prefetch(r, refs + count);
        in_group[entry->key_group % SHARD_GROUPS]++;
        d.is_in_order = d.is_in_order && (r == refs || compare_ties(r[-1].entry, entry) <= 0);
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
static struct sort_plan plan_sort(struct differences d)
{
    struct sort_plan plan = {.is_in_order = d.is_in_order};
    uint32_t at = next_place(&d, 0);
    plan.decided = at;
    for (; plan.place_count < sizeof(uint64_t) && at < d.size_max; at = next_place(&d, at + 1)) {
        plan.places[plan.place_count++] = at;
        plan.decided = at + 1;
    }
    if (plan.place_count > 0 && plan.decided - plan.places[0] <= sizeof(uint64_t)) {
        plan.place_count = 0;
    }
    plan.has_whole_keys = at >= d.size_max && !d.hides_some;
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

/* --- sorting --- */

static inline void sort_by_insertion(struct shuffle_ref *refs, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        struct shuffle_ref moved = refs[i];
        uint32_t at = i;
        while (at > 0 && moved.prefix < refs[at - 1].prefix) {
            refs[at] = refs[at - 1];
            at--;
        }
        refs[at] = moved;
    }
}

/* A stable radix sort. Each level takes the highest eight bits in which prefixes differ. */
/* NOLINTNEXTLINE(misc-no-recursion): at most eight levels */
static void sort_by_prefix(struct shuffle_ref *refs, uint32_t count, struct sort_plan *plan)
{
    if (count <= INSERTION_SORT_MAX) {
        sort_by_insertion(refs, count);
        return;
    }
    uint64_t differs = 0;
    bool is_sorted = true;
    for (uint32_t i = 1; i < count; i++) {
        differs |= refs[i].prefix ^ refs[0].prefix;
        is_sorted &= refs[i - 1].prefix <= refs[i].prefix;
    }
    if (is_sorted) {
        return;
    }
    int shift = differs < RADIX ? 0 : 56 - __builtin_clzll(differs);
    uint32_t start[RADIX + 1] = {0};
    for (uint32_t i = 0; i < count; i++) {
        start[(refs[i].prefix >> shift) % RADIX + 1]++;
    }
    for (uint32_t digit = 0; digit < RADIX; digit++) {
        start[digit + 1] += start[digit];
    }
    for (uint32_t i = 0; i < count; i++) {
        plan->spare[start[(refs[i].prefix >> shift) % RADIX]++] = refs[i];
    }
    memcpy(refs, plan->spare, (size_t)count * sizeof *refs);
    for (uint32_t digit = 0, from = 0; digit < RADIX; from = start[digit++]) {
        if (start[digit] - from > 1) {
            sort_by_prefix(refs + from, start[digit] - from, plan);
        }
    }
}

/* Prefixes are places here, which makes the sort stable. */
static int compare_refs(const void *left, const void *right)
{
    const struct shuffle_ref *a = left;
    const struct shuffle_ref *b = right;
    int order = shuffle_compare(a->entry, b->entry);
    return order != 0 ? order : compare_numbers(a->prefix, b->prefix);
}

static void sort_by_entries(struct shuffle_ref *refs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        refs[i].prefix = i;
    }
    qsort(refs, count, sizeof *refs, compare_refs);
}

/* Returns how many references at the beginning have the same prefix. */
static inline uint32_t run_size(const struct shuffle_ref *refs, uint32_t count)
{
    uint32_t size = 1;
    while (size < count && refs[size].prefix == refs->prefix) {
        size++;
    }
    return size;
}

/* Sort the entries of one key: by input, then by order. Those of one block are mostly in order. */
/* NOLINTNEXTLINE(misc-no-recursion): at most three levels */
static void sort_ties(struct shuffle_ref *refs, uint32_t count, struct sort_plan *plan)
{
    bool is_sorted = true;
    bool has_inputs = false;
    bool has_orders = false;
    for (uint32_t i = 1; i < count; i++) {
        shuffle_prefetch(refs + i, refs + count);
        is_sorted = is_sorted && compare_ties(refs[i - 1].entry, refs[i].entry) <= 0;
        has_inputs |= refs[i].entry->input != refs->entry->input;
        has_orders |= refs[i].entry->order != refs->entry->order;
    }
    if (is_sorted) {
        return;
    }
    if (!has_inputs && !has_orders) {
        sort_by_entries(refs, count);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        refs[i].prefix = has_inputs ? refs[i].entry->input : refs[i].entry->order;
    }
    sort_by_prefix(refs, count, plan);
    for (uint32_t begin = 0, size = 0; begin < count; begin += size) {
        size = run_size(refs + begin, count - begin);
        if (size > 1) {
            sort_ties(refs + begin, size, plan);
        }
    }
}

static bool have_one_size(const struct shuffle_ref *refs, uint32_t count)
{
    uint32_t i = 1;
    while (i < count && refs[i].entry->key_size == refs->entry->key_size) {
        i++;
    }
    return i == count;
}

/* Returns the first byte in which any keys differ, as word_at reads them; else UINT32_MAX. */
static uint32_t find_difference(const struct shuffle_ref *refs, uint32_t count, uint32_t from)
{
    const struct shuffle_entry *first = refs[0].entry;
    uint32_t found = UINT32_MAX;
    for (uint32_t i = 1; i < count && found > from; i++) {
        const struct shuffle_entry *entry = refs[i].entry;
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
static void sort_group(struct shuffle_ref *refs, uint32_t count, uint32_t from, uint32_t taken,
                       struct sort_plan *plan)
{
    sort_by_prefix(refs, count, plan);
    for (uint32_t begin = 0, size = 0; begin < count; begin += size) {
        struct shuffle_ref *run = refs + begin;
        size = run_size(run, count - begin);
        if (size == 1) {
            continue;
        }
        uint32_t at = plan->has_whole_keys ? UINT32_MAX : find_difference(run, size, from);
        if (at != UINT32_MAX && taken < PREFIXES_MAX) {
            for (uint32_t i = 0; i < size; i++) {
                run[i].prefix = word_at(run[i].entry, at);
            }
            sort_group(run, size, at + sizeof(uint64_t), taken + 1, plan);
        } else if (at != UINT32_MAX || !(plan->has_whole_keys || have_one_size(run, size))) {
            sort_by_entries(run, size);
        } else if (!plan->is_in_order) {
            sort_ties(run, size, plan);
        }
    }
}

static struct shuffle_refs list_entries(const struct shuffle_lane *const *lanes,
                                        uint32_t lane_count)
{
    size_t count = 0;
    for (uint32_t i = 0; i < lane_count; i++) {
        count += lanes[i]->count;
    }
    check(count <= UINT32_MAX);
    struct shuffle_refs all = {NULL, 0};
    if (count == 0) {
        return all;
    }
    all.items = memory_alloc(count * sizeof *all.items);
    for (uint32_t i = 0; i < lane_count; i++) {
        for (uint32_t n = 0; n < lanes[i]->count; n++) {
            all.items[all.count++] = (struct shuffle_ref){0, lanes[i]->entries[n]};
        }
    }
    return all;
}

/* Put each entry into its key group, then sort the groups. Hashes make them equally large. */
struct shuffle_refs shuffle_sort(const struct shuffle_lane *const *lanes, uint32_t lane_count)
{
    WORKING_ON(WORK_SHUFFLE);
    struct shuffle_refs came = list_entries(lanes, lane_count);
    if (came.count < 2) {
        return came;
    }
    uint32_t start[SHARD_GROUPS + 1] = {0};
    struct differences d = differences_of(came.items, came.count, start + 1);
    struct sort_plan plan = plan_sort(d);
    bool has_one_key = plan.has_whole_keys && next_place(&d, 0) >= d.size_max &&
                       start[1 + came.items->entry->key_group % SHARD_GROUPS] == came.count;
    if (has_one_key && plan.is_in_order) {
        return came;
    }
    for (uint32_t g = 0; g < SHARD_GROUPS; g++) {
        start[g + 1] += start[g];
    }
    struct shuffle_ref *sorted = memory_alloc(came.count * sizeof *sorted);
    for (uint32_t i = 0; i < came.count; i++) {
        const struct shuffle_entry *entry = came.items[i].entry;
        shuffle_prefetch(came.items + i, came.items + came.count);
        sorted[start[entry->key_group % SHARD_GROUPS]++] =
            (struct shuffle_ref){prefix_of(entry, &plan), entry};
    }
    plan.spare = came.items;
    for (uint32_t g = 0, from = 0; g < SHARD_GROUPS; from = start[g++]) {
        if (start[g] - from > 1) {
            sort_group(sorted + from, start[g] - from, plan.decided, 1, &plan);
        }
    }
    memory_free(came.items);
    return (struct shuffle_refs){sorted, came.count};
}
