#include "pipeline/state/recent/pages.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/profile/activity.h"
#include "base/search.h"
#include "base/thread.h"
#include "pipeline/data/key.h"

/* A page has less than twice this many bytes, or a single entry. */
#define PAGE_BYTES 1024

/* Up to MOVES_MAX changes may move a page's entries in place; with more, the page is rebuilt. A
 * page that is rebuilt for fewer changes gets 1 / SPARE_DIVISOR more room. */
#define MOVES_MAX     4
#define SPARE_DIVISOR 8

/* Pages are allocated in steps of this size. So a merge can reuse those that it has just replaced,
 * which are still in the processor's cache. */
#define STEP_BYTES 128
#define STEP_COUNT (4 * PAGE_BYTES / STEP_BYTES)
#define REUSED_MAX 8 /* of each size */

#define IS_REMOVAL 0x80000000u

#define LINE_BYTES  ((size_t)64)
#define PAGES_AHEAD 3  /* a merge prefetches the pages of so many changes */
#define KEYS_AHEAD  16 /* a lookup takes each step for so many keys, whose waits then overlap */

/* After the starts come a tag for each entry, and the entries. A *tag* is a byte of the key's hash.
 * An entry is a u32, the size of its key and perhaps IS_REMOVAL; the key; the value. */
struct page {
    uint32_t users; /* how many struct pages have it */
    uint32_t count; /* never 0 */
    uint32_t count_max;
    uint32_t size_max; /* of its entries */
    uint32_t starts[]; /* of each entry, and the end of the last one */
};

/* The first 24 bytes of a key, with zeros after its end. Up to 15 of them are its header. */
struct prefix {
    uint64_t high;
    uint64_t middle;
    uint64_t low;
};

/* A page with the prefix of its first key, so that a search passes most pages without reading
 * them. */
struct listed_page {
    struct prefix first;
    struct page *page;
};

static const uint8_t *tags_of(const struct page *p)
{
    return (const uint8_t *)(p->starts + p->count_max + 1);
}

static const char *entries_of(const struct page *p)
{
    return (const char *)tags_of(p) + p->count_max;
}

static inline uint8_t tag_of(struct slice key)
{
    return (uint8_t)hash_bytes(key.data, key.size);
}

static size_t page_bytes(uint32_t count, size_t entry_bytes)
{
    size_t bytes = sizeof(struct page) + (count + 1) * sizeof(uint32_t) + count + entry_bytes;
    return (bytes + STEP_BYTES - 1) / STEP_BYTES * STEP_BYTES;
}

static inline struct sorted_change entry_at(const struct page *p, uint32_t index)
{
    const char *at = entries_of(p) + p->starts[index];
    uint32_t word = 0;
    memcpy(&word, at, sizeof word);
    uint32_t size = p->starts[index + 1] - p->starts[index] - (uint32_t)sizeof word;
    return (struct sorted_change){.key = at + sizeof word,
                                  .key_size = word & INT32_MAX,
                                  .is_removal = (word & IS_REMOVAL) != 0,
                                  .value_size = size - (word & INT32_MAX)};
}

static inline int compare_entry(const struct page *p, uint32_t index, struct slice key)
{
    struct sorted_change c = entry_at(p, index);
    return key_compare(c.key, c.key_size, key.data, key.size);
}

/* Returns the first entry, from `low` on, whose key is not smaller than `key`. */
static uint32_t entry_of_key(const struct page *p, uint32_t low, struct slice key)
{
    return low + SEARCH_COUNT(i, p->count - low, compare_entry(p, low + i, key) < 0);
}

/* Returns the first entry with a tag, from `low` on; else the page's count. */
static inline uint32_t entry_of_tag(const struct page *p, uint32_t low, uint8_t tag)
{
    const uint8_t *found = memchr(tags_of(p) + low, tag, p->count - low);
    return found != NULL ? (uint32_t)(found - tags_of(p)) : p->count;
}

/* Returns the entry of a key; else the page's count. @param at  from entry_of_tag */
static inline uint32_t match_entry(const struct page *p, uint32_t at, struct slice key)
{
    while (at < p->count && compare_entry(p, at, key) != 0) {
        at = entry_of_tag(p, at + 1, tags_of(p)[at]);
    }
    return at;
}

static inline struct prefix prefix_of(struct slice key)
{
    return (struct prefix){slice_word_at(key, 0), slice_word_at(key, sizeof(uint64_t)),
                           slice_word_at(key, 2 * sizeof(uint64_t))};
}

static struct listed_page listed(struct page *p)
{
    struct sorted_change first = entry_at(p, 0);
    return (struct listed_page){prefix_of(sorted_change_key(&first)), p};
}

/* Whether there is such a page, and its first key is not larger than `key`. */
static inline bool has_begun(const struct pages *p, uint32_t page, struct slice key,
                             struct prefix prefix)
{
    if (page >= p->count) {
        return false;
    }
    const struct listed_page *l = &p->items[page];
    if (l->first.high != prefix.high) {
        return l->first.high < prefix.high;
    }
    if (l->first.middle != prefix.middle) {
        return l->first.middle < prefix.middle;
    }
    return l->first.low != prefix.low ? l->first.low < prefix.low
                                      : compare_entry(l->page, 0, key) <= 0;
}

/* Returns the last page after `low` whose first key is not larger than `key`; else `low`. */
static inline uint32_t page_of_prefix(const struct pages *p, uint32_t low, struct slice key,
                                      struct prefix prefix)
{
    uint32_t step = 1;
    while (has_begun(p, low + step, key, prefix)) {
        low += step;
        step *= 2;
    }
    for (step /= 2; step > 0; step /= 2) {
        if (has_begun(p, low + step, key, prefix)) {
            low += step;
        }
    }
    return low;
}

static uint32_t page_of_key(const struct pages *p, uint32_t low, struct slice key)
{
    return page_of_prefix(p, low, key, prefix_of(key));
}

/* @param page  where the search begins if the key is not before it */
static uint32_t page_near(const struct pages *p, uint32_t page, struct slice key)
{
    struct prefix prefix = prefix_of(key);
    return page_of_prefix(p, page > 0 && has_begun(p, page, key, prefix) ? page : 0, key, prefix);
}

/* Always inlined, because GCC drops a call that only prefetches. */
static inline __attribute__((always_inline)) void prefetch(const void *from, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += LINE_BYTES) {
        __builtin_prefetch((const char *)from + at);
    }
}

/* --- sharing --- */

struct pages *pages_create(void)
{
    struct pages *p = memory_zero(1, sizeof *p);
    p->users = 1;
    return p;
}

struct pages *pages_share(struct pages *p)
{
    p->users++;
    return p;
}

static void release_page(struct page *p)
{
    if (--p->users == 0) {
        memory_free(p);
    }
}

void pages_release(struct pages *p)
{
    if (--p->users == 0) {
        for (uint32_t i = 0; i < p->count; i++) {
            release_page(p->items[i].page);
        }
        memory_free(p->items);
        memory_free(p);
    }
}

/* Returns the same pages in a list that has no other user. */
static struct pages *own_list(struct pages *p)
{
    if (p->users == 1) {
        return p;
    }
    struct pages *own = memory_alloc(sizeof *own);
    *own = (struct pages){memory_alloc(p->count * sizeof *p->items), p->count, 1, p->bytes};
    for (uint32_t i = 0; i < p->count; i++) {
        own->items[i] = p->items[i];
        own->items[i].page->users++;
    }
    p->users--;
    return own;
}

/* --- merging --- */

/* The most entries that wait for a page. They have less than two pages of bytes, and then get up to
 * two more. An entry has at least four bytes. */
#define WAITING_MAX PAGE_BYTES

/* Merges some of the changes into the range of pages that they belong to. */
struct merging {
    struct pages old;
    const struct sorted_change *first;
    const struct sorted_change *end;
    const bool *is_kept; /* by change, from `first` on: false for a removal that hides nothing */
    pthread_t thread;
    bool has_thread;

    struct pages result; /* `bytes` is the difference to the old ones, modulo 2^64 */
    uint32_t capacity;   /* of result.items */
    size_t made_bytes;
    bool leaves_room; /* in the next pages */
    uint32_t count;   /* of the entries that wait for their page */
    uint32_t starts[WAITING_MAX + 1];
    uint8_t tags[WAITING_MAX];
    char entries[4 * PAGE_BYTES];
    struct page *unused[STEP_COUNT][REUSED_MAX]; /* by their size */
    uint8_t unused_counts[STEP_COUNT];
};

static struct page *take_page(struct merging *m, size_t bytes)
{
    size_t step = bytes / STEP_BYTES;
    return step < STEP_COUNT && m->unused_counts[step] > 0
               ? m->unused[step][--m->unused_counts[step]]
               : memory_alloc(bytes);
}

static void drop_page(struct merging *m, struct page *p)
{
    size_t bytes = page_bytes(p->count_max, p->size_max);
    size_t step = bytes / STEP_BYTES;
    m->result.bytes -= bytes;
    if (p->users == 1 && step < STEP_COUNT && m->unused_counts[step] < REUSED_MAX) {
        m->unused[step][m->unused_counts[step]++] = p;
    } else {
        release_page(p);
    }
}

static void free_unused(struct merging *m)
{
    for (size_t step = 0; step < STEP_COUNT; step++) {
        while (m->unused_counts[step] > 0) {
            memory_free(m->unused[step][--m->unused_counts[step]]);
        }
    }
}

static void list_pages(struct merging *m, const struct listed_page *pages, uint32_t count)
{
    if (m->result.items == NULL || m->result.count + count > m->capacity) {
        m->capacity = m->result.count + count + m->result.count / 2 + m->old.count / 8 * 9;
        m->result.items = memory_grow(m->result.items, m->capacity * sizeof *pages);
    }
    memcpy(m->result.items + m->result.count, pages, count * sizeof *pages);
    m->result.count += count;
}

static uint8_t *tags_to_write(struct page *p)
{
    return (uint8_t *)(p->starts + p->count_max + 1);
}

static char *entries_to_write(struct page *p)
{
    return (char *)tags_to_write(p) + p->count_max;
}

/* Allocate a page. The caller writes its tags and entries. */
static struct page *make_page(struct merging *m, const uint32_t *starts, uint32_t count)
{
    uint32_t size = starts[count];
    uint32_t size_max = size + size / SPARE_DIVISOR < 2 * PAGE_BYTES ? size + size / SPARE_DIVISOR
                                                                     : 2 * PAGE_BYTES - 1;
    bool has_room = m->leaves_room && size < 2 * PAGE_BYTES;
    struct page head = {1, count, has_room ? count + count / SPARE_DIVISOR + 1 : count,
                        has_room ? size_max : size};
    size_t bytes = page_bytes(head.count_max, head.size_max);
    struct page *p = take_page(m, bytes);
    memcpy(p, &head, sizeof head);
    memcpy(p->starts, starts, (count + 1) * sizeof *starts);
    m->result.bytes += bytes;
    m->made_bytes += size;
    return p;
}

static void list_page(struct merging *m, struct page *p)
{
    struct listed_page item = listed(p);
    list_pages(m, &item, 1);
}

/* Make a page of the first entries that wait. */
static void cut(struct merging *m, uint32_t count)
{
    if (count == 0) {
        return;
    }
    uint32_t size = m->starts[count];
    struct page *p = make_page(m, m->starts, count);
    memcpy(tags_to_write(p), m->tags, count);
    memcpy(entries_to_write(p), m->entries, size);
    list_page(m, p);
    memmove(m->entries, m->entries + size, m->starts[m->count] - size);
    m->count -= count;
    memmove(m->tags, m->tags + count, m->count);
    for (uint32_t i = 0; i <= m->count; i++) {
        m->starts[i] = m->starts[i + count] - size;
    }
}

/* Some entries keep waiting, so that a full page that gets one more entry becomes two halves. */
static void cut_when_full(struct merging *m)
{
    while (m->starts[m->count] >= 2 * PAGE_BYTES) {
        uint32_t count = 1;
        while (m->starts[count + 1] <= PAGE_BYTES) {
            count++;
        }
        cut(m, count);
    }
}

static void write_entry(char *at, const struct sorted_change *c)
{
    uint32_t word = c->key_size | (c->is_removal ? IS_REMOVAL : 0);
    memcpy(at, &word, sizeof word);
    memcpy(at + sizeof word, c->key, (size_t)c->key_size + c->value_size);
}

/* A large batch is no longer in the processor's caches. */
static inline __attribute__((always_inline)) void expect_change(const struct merging *m,
                                                                const struct sorted_change *c)
{
    enum { AHEAD = 12 };
    if (m->end - c > AHEAD) {
        prefetch(c[AHEAD].key, 2 * LINE_BYTES);
    }
}

static void add_change(struct merging *m, const struct sorted_change *c)
{
    expect_change(m, c);
    if (!m->is_kept[c - m->first]) {
        return;
    }
    uint32_t size = (uint32_t)sizeof(uint32_t) + c->key_size + c->value_size;
    if (size >= 2 * PAGE_BYTES) {
        cut(m, m->count);
        struct page *p = make_page(m, (uint32_t[]){0, size}, 1);
        *tags_to_write(p) = tag_of(sorted_change_key(c));
        write_entry(entries_to_write(p), c);
        list_page(m, p);
        return;
    }
    write_entry(m->entries + m->starts[m->count], c);
    m->tags[m->count] = tag_of(sorted_change_key(c));
    m->starts[m->count + 1] = m->starts[m->count] + size;
    m->count++;
    cut_when_full(m);
}

static void add_entries(struct merging *m, struct page *p, uint32_t from, uint32_t to)
{
    uint32_t size = p->starts[to] - p->starts[from];
    if (size >= 2 * PAGE_BYTES) { /* one large entry, whose page stays */
        check(p->count == 1);
        cut(m, m->count);
        p->users++;
        list_page(m, p);
        m->result.bytes += page_bytes(1, size);
        return;
    }
    uint32_t end = m->starts[m->count];
    memcpy(m->tags + m->count, tags_of(p) + from, to - from);
    memcpy(m->entries + end, entries_of(p) + p->starts[from], size);
    for (uint32_t i = from + 1; i <= to; i++) {
        m->starts[++m->count] = end + (p->starts[i] - p->starts[from]);
    }
    cut_when_full(m);
}

/* Replace a page. @param next  the page after it, or NULL. @return the first change that belongs to
 * a later page */
static const struct sorted_change *merge_page(struct merging *m, struct page *p,
                                              const struct page *next,
                                              const struct sorted_change *c,
                                              const struct sorted_change *end)
{
    uint32_t done = 0;
    for (; c < end; c++) {
        struct slice key = sorted_change_key(c);
        uint32_t at = done;
        int order = at < p->count ? compare_entry(p, at, key) : 1;
        if (order < 0) {
            at = entry_of_key(p, at + 1, key);
            order = at < p->count ? compare_entry(p, at, key) : 1;
        }
        if (at == p->count && next != NULL && compare_entry(next, 0, key) <= 0) {
            break;
        }
        if (at > done) {
            add_entries(m, p, done, at);
        }
        add_change(m, c);
        done = at + (order == 0);
    }
    add_entries(m, p, done, p->count);
    drop_page(m, p);
    return c;
}

/* Make a change in its page. @param moves  in and out: how often the page's entries have moved
 * @return false: the page must be rebuilt */
static bool change_in_place(struct merging *m, struct listed_page *l, const struct sorted_change *c,
                            uint32_t *moves)
{
    struct page *p = l->page;
    expect_change(m, c);
    struct slice key = sorted_change_key(c);
    uint8_t tag = tag_of(key);
    uint32_t at = match_entry(p, entry_of_tag(p, 0, tag), key);
    uint32_t gone = at < p->count;
    at = gone ? at : entry_of_key(p, 0, key);
    uint32_t added = m->is_kept[c - m->first];
    size_t size = added * (sizeof(uint32_t) + c->key_size + c->value_size);
    uint32_t from = p->starts[at];
    uint32_t rest = p->starts[p->count] - p->starts[at + gone];
    uint32_t shift = from + (uint32_t)size - p->starts[at + gone]; /* modulo 2^32 */
    if (shift != 0) {
        size_t end = from + size + rest;
        if (end > p->size_max || end < p->size_max / 2 || p->size_max >= 2 * PAGE_BYTES ||
            p->count + added - gone > p->count_max || ++*moves > MOVES_MAX) {
            return false;
        }
        memmove(entries_to_write(p) + from + size, entries_of(p) + p->starts[at + gone], rest);
        memmove(&p->starts[at + added], &p->starts[at + gone],
                (p->count + 1 - at - gone) * sizeof *p->starts);
        memmove(tags_to_write(p) + at + added, tags_of(p) + at + gone, p->count - at - gone);
        p->count += added - gone;
        for (uint32_t i = at + added; i <= p->count; i++) {
            p->starts[i] += shift;
        }
        m->made_bytes += rest;
    }
    if (added > 0) {
        tags_to_write(p)[at] = tag;
        write_entry(entries_to_write(p) + from, c);
    }
    if (at == 0) {
        *l = listed(p);
    }
    m->made_bytes += size;
    return true;
}

static void keep_pages(struct merging *m, const struct pages *old, uint32_t from, uint32_t to)
{
    if (from < to) {
        cut(m, m->count);
        list_pages(m, old->items + from, to - from);
    }
}

/* Whether a page gets few of the changes. @param c  the page's first change */
static bool has_few(const struct pages *p, uint32_t page, const struct sorted_change *c,
                    const struct sorted_change *end)
{
    if (end - c <= MOVES_MAX) {
        return true;
    }
    struct slice key = sorted_change_key(c + MOVES_MAX);
    return has_begun(p, page + 1, key, prefix_of(key));
}

/* @param ahead  the last page that was prefetched  @return the last one now */
static uint32_t prefetch_pages_after(const struct pages *p, uint32_t page, uint32_t ahead)
{
    ahead = ahead > page ? ahead : page;
    while (ahead < page + PAGES_AHEAD && ahead + 1 < p->count) {
        prefetch(p->items[++ahead].page, (size_t)2 * PAGE_BYTES);
    }
    return ahead;
}

static void merge_range(struct merging *m)
{
    struct pages *old = &m->old;
    const struct sorted_change *c = m->first;
    const struct sorted_change *end = m->end;
    bool is_dense = (size_t)(end - c) > 2 * (size_t)old->count; /* most pages change */
    uint32_t done = 0;
    for (uint32_t page = 0, ahead = 0, moves = 0; c < end && done < old->count;) {
        if (is_dense) {
            ahead = prefetch_pages_after(old, page, ahead);
        } else if (end - c > PAGES_AHEAD) { /* pages before `done` may be freed, and are not read */
            uint32_t before = ahead > page ? ahead : page;
            ahead = page_of_key(old, before, sorted_change_key(c + PAGES_AHEAD));
            prefetch(old->items[ahead].page, ahead != before ? (size_t)2 * PAGE_BYTES : 0);
        }
        uint32_t found = page_of_key(old, page, sorted_change_key(c));
        moves = found == page ? moves : 0;
        page = found;
        if (old->items[page].page->users == 1 && change_in_place(m, &old->items[page], c, &moves)) {
            c++;
            continue;
        }
        keep_pages(m, old, done, page);
        done = page + 1;
        m->leaves_room = moves < MOVES_MAX && has_few(old, page, c, end);
        c = merge_page(m, old->items[page].page, done < old->count ? old->items[done].page : NULL,
                       c, end);
        page = done;
        moves = 0;
    }
    for (; c < end; c++) {
        add_change(m, c); /* there was no page */
    }
    cut(m, m->count);
    keep_pages(m, old, done, old->count);
    free_unused(m);
}

static void *merge_in_thread(void *context)
{
    WORKING_FOR(WORK_COMMIT, NULL);
    merge_range(context);
    return NULL;
}

/* Move the end of a range to another one: the page of a change, and all that follows. */
static void split_range(struct merging *m, const struct sorted_change *at, struct merging *rest)
{
    uint32_t page = at < m->end ? page_of_key(&m->old, 0, sorted_change_key(at)) : 0;
    if (page == 0) {
        return;
    }
    while (at > m->first &&
           compare_entry(m->old.items[page].page, 0, sorted_change_key(at - 1)) <= 0) {
        at--;
    }
    rest->old = (struct pages){.items = m->old.items + page, .count = m->old.count - page};
    rest->first = at;
    rest->end = m->end;
    rest->is_kept = m->is_kept + (at - m->first);
    m->old.count = page;
    m->end = at;
}

/* Merge all ranges at once, and put the results together in the first. */
static void merge_ranges(struct merging *all, uint32_t count)
{
    for (struct merging *m = all + 1; m < all + count; m++) {
        m->has_thread = m->first != m->end && thread_try_start(&m->thread, merge_in_thread, m) == 0;
    }
    merge_range(all);
    for (struct merging *m = all + 1; m < all + count; m++) {
        if (m->has_thread) {
            pthread_join(m->thread, NULL);
        } else {
            merge_range(m);
        }
        keep_pages(all, &m->result, 0, m->result.count);
        all->result.bytes += m->result.bytes;
        all->made_bytes += m->made_bytes;
        memory_free(m->result.items);
    }
}

size_t pages_merge(struct pages **p, const struct pages_merge *m)
{
    struct pages *old = *p = own_list(*p);
    const struct sorted_change *changes = m->changes->items;
    uint32_t count = m->changes->count;
    OWNED bool *is_kept = memory_alloc(count * sizeof *is_kept);
    for (uint32_t i = 0; i < count; i++) {
        is_kept[i] = !changes[i].is_removal || m->hides == NULL ||
                     m->hides(m->context, sorted_change_key(&changes[i]));
    }
    check(m->threads > 0 && m->threads <= PAGES_THREADS_MAX);
    OWNED struct merging *all = memory_zero(m->threads, sizeof *all);
    all->old = *old;
    all->first = changes;
    all->end = changes + count;
    all->is_kept = is_kept;
    for (uint32_t i = m->threads - 1; i > 0; i--) {
        split_range(all, changes + (size_t)count * i / m->threads, &all[i]);
    }
    merge_ranges(all, m->threads);
    memory_free(old->items);
    *old = (struct pages){all->result.items, all->result.count, 1, old->bytes + all->result.bytes};
    return all->made_bytes;
}

/* --- reading --- */

void pages_seek(struct pages_cursor *c, struct slice key)
{
    const struct pages *p = c->pages;
    if (p->count > 0) {
        c->page = page_near(p, c->page, key);
        c->entry = entry_of_key(p->items[c->page].page, 0, key);
    }
}

bool pages_next(void *cursor, struct sorted_change *change)
{
    struct pages_cursor *c = cursor;
    const struct pages *p = c->pages;
    if (p->count == 0) {
        return false;
    }
    if (c->entry == p->items[c->page].page->count) {
        if (c->page + 1 == p->count) {
            return false;
        }
        c->page++;
        c->entry = 0;
    }
    *change = entry_at(p->items[c->page].page, c->entry++);
    return true;
}

bool pages_find(struct pages_cursor *c, struct slice key, struct sorted_change *change)
{
    if (c->pages->count == 0) {
        return false;
    }
    c->page = page_near(c->pages, c->page, key);
    const struct page *page = c->pages->items[c->page].page;
    c->entry = match_entry(page, entry_of_tag(page, 0, tag_of(key)), key);
    if (c->entry == page->count) {
        return false;
    }
    *change = entry_at(page, c->entry);
    return true;
}

/* @param wanted  at most KEYS_AHEAD places in the lookup */
static void find_some(const struct pages *p, uint32_t *page, struct pages_lookup *l,
                      const uint32_t *wanted, uint32_t count)
{
    const struct page *pages[KEYS_AHEAD];
    uint32_t entries[KEYS_AHEAD];
    for (uint32_t i = 0; i < count; i++) {
        *page = page_of_key(p, *page, l->keys[wanted[i]]);
        pages[i] = p->items[*page].page;
        prefetch(pages[i], 4 * LINE_BYTES);
    }
    for (uint32_t i = 0; i < count; i++) {
        entries[i] = entry_of_tag(pages[i], 0, tag_of(l->keys[wanted[i]]));
        prefetch(entries_of(pages[i]) + pages[i]->starts[entries[i]], 2 * LINE_BYTES);
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t place = wanted[i];
        uint32_t at = match_entry(pages[i], entries[i], l->keys[place]);
        if (at == pages[i]->count) {
            l->places[l->count++] = place;
            continue;
        }
        struct sorted_change c = entry_at(pages[i], at);
        l->found[place] = c.is_removal ? (struct slice){NULL, 0} : sorted_change_value(&c);
    }
}

void pages_find_many(const struct pages *p, struct pages_lookup *l)
{
    if (p->count == 0 || l->count == 0) {
        return;
    }
    uint32_t count = l->count;
    struct pages_cursor first = {.pages = p};
    struct sorted_change next;
    pages_seek(&first, l->keys[l->places[0]]);
    uint32_t page = first.page;
    if (!pages_next(&first, &next) ||
        slice_compare(sorted_change_key(&next), l->keys[l->places[count - 1]]) > 0) {
        return;
    }
    l->count = 0;
    for (uint32_t at = 0; at < count; at += KEYS_AHEAD) {
        find_some(p, &page, l, l->places + at, count - at < KEYS_AHEAD ? count - at : KEYS_AHEAD);
    }
}
