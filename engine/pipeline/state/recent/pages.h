/*
 * Changes in memory, in the order of their keys, with only the last change of each key.
 *
 * They lie in pages of 1 to 2 KiB. A page that is shared never changes: a merge replaces it.
 * So a reader that shares the pages sees them as they were, however many merges follow.
 *
 * A sorted batch is merged in one pass, and a walk needs no sorting. With a sorted run for each
 * batch instead, a reader would ask all runs, and old values would hold memory. With many keys each
 * change hits a different page, so pages have spare room, and the pages of the next keys are
 * prefetched. Each page has a small hash index, so finding a key seldom reads another entry.
 *
 * A separate hash table of all states would need the memory of the pages again, and save little
 * time.
 *
 * @thread cursors: any; the rest: under one lock for all lists that share pages
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "pipeline/state/sorted_changes.h"

struct listed_page;

struct pages {
    struct listed_page *items;
    uint32_t count;
    uint32_t users;
    size_t bytes; /**< of memory */
};

/** @owns the caller, until pages_release */
struct pages *pages_create(void);
/** Adds a user of the pages. @owns the caller, until pages_release */
struct pages *pages_share(struct pages *p);
void pages_release(struct pages *p);

/** Whether the removal of a key must be remembered, because it may hide an older value. */
typedef bool (*pages_hides_fn)(void *context, struct slice key);

#define PAGES_THREADS_MAX 8

struct pages_merge {
    const struct sorted_changes *changes;
    pages_hides_fn hides; /**< is called only by the caller's thread. NULL: always true */
    void *context;
    uint32_t threads; /**< so many may merge a range of the pages each, with the caller's */
};

/** Add changes. Other users still see the old pages. @return the bytes that were copied */
size_t pages_merge(struct pages **p, const struct pages_merge *m);

/** Initialize with {.pages = p} to start at the first change. */
struct pages_cursor {
    const struct pages *pages;
    uint32_t page;
    uint32_t entry;
};

/** Move to the first change whose key is not smaller than `key`. A short move forward is
 * cheapest. */
void pages_seek(struct pages_cursor *c, struct slice key);
/** Return the change at the cursor, and advance: a sorted_change_fn. */
bool pages_next(void *cursor, struct sorted_change *change);
/** Look for the change of a key; this moves the cursor. */
bool pages_find(struct pages_cursor *c, struct slice key, struct sorted_change *change);

struct pages_lookup {
    const struct slice *keys; /**< ascending */
    struct slice *found;      /**< out, by key: the value of its change; data NULL for a removal */
    uint32_t *places; /**< in: ascending, of the wanted keys; out: of those without a change */
    uint32_t count;   /**< of `places` */
};

/** Look for the changes of many keys. The values are borrowed from the pages. */
void pages_find_many(const struct pages *p, struct pages_lookup *l);
