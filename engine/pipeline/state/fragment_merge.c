#include "pipeline/state/fragment_merge.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "pipeline/state/fragment.h"
#include "pipeline/state/sorted_changes.h"

#define OPEN_MAX       32
#define OPEN_BYTES_MAX LIMIT_DELTA_BYTES

struct fragment_start {
    struct slice key;
    uint32_t number;
};

struct open_fragment {
    uint32_t number;
    struct buffer bytes;
    struct reader rest;
    struct fragment_change at;
};

struct merging {
    const struct fragment_list *list;
    struct store *store;
    uint64_t epoch;
    uint32_t opened; /* so many of the list */
    struct open_fragment open[OPEN_MAX];
    uint32_t open_count;
    size_t open_bytes;
    struct buffer given; /* the key and the value of the last change */
    bool is_crowded;
    int rc;
    struct error error;
};

void fragment_list_add(struct fragment_list *l, uint32_t number, struct slice fragment)
{
    struct fragment_change first;
    struct reader in = reader_of(fragment);
    int rc = fragment_next(&in, &first, NULL);
    check(rc == 1);
    first.key = arena_slice(&l->keys, first.key);
    l->items = memory_room(l->items, l->count, &l->capacity, sizeof *l->items);
    l->items[l->count++] = (struct fragment_start){first.key, number};
    l->bytes += fragment.size;
}

void fragment_list_clear(struct fragment_list *l)
{
    memory_free(l->items);
    arena_deinit(&l->keys);
    *l = (struct fragment_list){0};
}

static int compare_starts(const void *a, const void *b)
{
    return slice_compare(((const struct fragment_start *)a)->key,
                         ((const struct fragment_start *)b)->key);
}

/* Go to the next change of an open fragment. At its end, the last open fragment takes its place. */
static int advance(struct merging *m, struct open_fragment *f)
{
    int rc = fragment_next(&f->rest, &f->at, &m->error);
    if (rc == 0) {
        m->open_bytes -= f->bytes.size;
        buffer_deinit(&f->bytes);
        *f = m->open[--m->open_count];
    }
    return rc < 0 ? rc : 0;
}

static int open_next(struct merging *m)
{
    struct open_fragment *f = &m->open[m->open_count++];
    *f = (struct open_fragment){.number = m->list->items[m->opened++].number,
                                .bytes.max = FRAGMENT_BYTES_MAX};
    int rc = fragment_read(m->store, m->epoch, f->number, &f->bytes, &m->error);
    m->open_bytes += f->bytes.size;
    reader_init(&f->rest, f->bytes.data, f->bytes.size);
    return rc == 0 ? advance(m, f) : rc;
}

/* @return the latest of the open fragments that are at the smallest key; NULL if none is open */
static const struct open_fragment *find_least(const struct merging *m)
{
    const struct open_fragment *least = NULL;
    for (const struct open_fragment *f = m->open; f < m->open + m->open_count; f++) {
        int order = least == NULL ? -1 : slice_compare(f->at.key, least->at.key);
        least = order < 0 || (order == 0 && f->number > least->number) ? f : least;
    }
    return least;
}

/* Open the fragments that may have the next key. @return as find_least; NULL after a failure too */
static const struct open_fragment *find_next(struct merging *m)
{
    const struct open_fragment *least = find_least(m);
    while (m->opened < m->list->count &&
           (least == NULL || slice_compare(m->list->items[m->opened].key, least->at.key) <= 0)) {
        m->is_crowded = m->open_count == OPEN_MAX || m->open_bytes > OPEN_BYTES_MAX;
        m->rc = m->is_crowded ? 0 : open_next(m);
        if (m->is_crowded || m->rc != 0) {
            return NULL;
        }
        least = find_least(m);
    }
    return least;
}

static bool next_change(void *context, struct sorted_change *next)
{
    struct merging *m = context;
    const struct open_fragment *least = m->rc == 0 ? find_next(m) : NULL;
    if (least == NULL) {
        return false;
    }
    struct fragment_change c = least->at;
    buffer_clear(&m->given);
    int rc = buffer_append(&m->given, c.key.data, c.key.size) +
             buffer_append(&m->given, c.value.data, c.value.size);
    check(rc == 0);
    *next = (struct sorted_change){.key = m->given.data,
                                   .key_size = (uint32_t)c.key.size & INT32_MAX,
                                   .is_removal = c.change == STORE_REMOVE,
                                   .value_size = (uint32_t)c.value.size};
    for (uint32_t i = m->open_count; i > 0 && m->rc == 0; i--) {
        struct open_fragment *f = &m->open[i - 1];
        m->rc = slice_equal(f->at.key, sorted_change_key(next)) ? advance(m, f) : 0;
    }
    return true;
}

int fragment_merge(struct fragment_list *l, struct store *store, uint64_t epoch, struct error *e)
{
    check(l->count > 0);
    qsort(l->items, l->count, sizeof *l->items, compare_starts);
    struct merging m = {.list = l, .store = store, .epoch = epoch, .given.max = FRAGMENT_BYTES_MAX};
    struct store_sorted changes = {next_change, &m, l->bytes};
    bool has_any = find_next(&m) != NULL;
    int rc = has_any ? sorted_changes_write(store, &changes, e) : 0;
    while (m.open_count > 0) {
        buffer_deinit(&m.open[--m.open_count].bytes);
    }
    buffer_deinit(&m.given);
    if (rc == 0 && m.rc != 0) {
        rc = error_set(e, m.rc, "%s", m.error.message);
    }
    return rc == 0 && !m.is_crowded ? 1 : rc;
}
