#include "pipeline/state/store.h"

#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/profile/activity.h"
#include "pipeline/data/key.h"

/* Far above what an epoch writes (LIMIT_DELTA_BYTES and its rows): reaching it is a bug. */
#define BATCH_BYTES_MAX ((size_t)(1 * GIB))

/* A large batch is a list of buffers that double up to this size. One buffer would be copied as it
 * grows. */
#define BUFFER_BYTES (256 * KIB)
#define COPIED_BYTES (4 * KIB) /* a smaller buffer does grow */

/* How far ahead to prefetch. A large batch is no longer in the processor's caches, and only a
 * change's header tells where the next change is. */
#define AHEAD_BYTES (2 * KIB)
#define LINE_BYTES  64

/* One change in the buffer; the key's bytes and then the value's follow it. */
struct change {
    uint32_t key_size;
    uint32_t value_size;
    uint8_t change; /* enum store_change */
    uint8_t family; /* enum store_family */
    uint8_t reserved[2];
};

struct store_batch {
    struct buffer *earlier; /* the buffers before `changes`, oldest first */
    uint32_t earlier_count;
    uint32_t earlier_capacity;
    struct buffer changes; /* the buffer to which new changes are added */
    size_t bytes[STORE_FAMILY_COUNT];
};

struct store_batch *store_batch_create(void)
{
    struct store_batch *b = memory_zero(1, sizeof *b);
    buffer_init(&b->changes, BATCH_BYTES_MAX);
    return b;
}

void store_batch_destroy(struct store_batch *b)
{
    if (b != NULL) {
        store_batch_clear(b);
        buffer_deinit(&b->changes);
        memory_free(b->earlier);
        memory_free(b);
    }
}

void store_batch_clear(struct store_batch *b)
{
    while (b->earlier_count > 0) {
        buffer_deinit(&b->earlier[--b->earlier_count]);
    }
    memset(b->bytes, 0, sizeof b->bytes);
    buffer_clear(&b->changes);
}

static void take_changes(struct store_batch *b, struct buffer *changes)
{
    if (changes->size == 0) {
        return;
    }
    b->earlier =
        memory_room(b->earlier, b->earlier_count, &b->earlier_capacity, sizeof *b->earlier);
    b->earlier[b->earlier_count++] = *changes;
    buffer_init(changes, BATCH_BYTES_MAX);
}

void store_batch_move(struct store_batch *b, struct store_batch *from)
{
    take_changes(b, &b->changes);
    for (uint32_t i = 0; i < from->earlier_count; i++) {
        take_changes(b, &from->earlier[i]);
    }
    take_changes(b, &from->changes);
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        b->bytes[f] += from->bytes[f];
    }
    store_batch_clear(from);
}

static void append(struct store_batch *b, const struct change *change, struct slice key,
                   struct slice value)
{
    check(change->family < STORE_FAMILY_COUNT);
    check(key.size <= LIMIT_RECORD_BYTES_MAX && value.size <= BATCH_BYTES_MAX);
    struct change header = *change;
    header.key_size = (uint32_t)key.size;
    header.value_size = (uint32_t)value.size;
    size_t size = sizeof header + key.size + value.size;
    b->bytes[change->family] += size;
    size_t room = size;
    if (b->changes.size + size > b->changes.capacity && b->changes.size >= COPIED_BYTES) {
        room = max_u64(size, min_u64(2 * b->changes.capacity, BUFFER_BYTES));
        take_changes(b, &b->changes);
    }
    int rc = buffer_reserve(&b->changes, room);
    check(rc == 0);
    char *at = mempcpy(b->changes.data + b->changes.size, &header, sizeof header);
    at = key.size > 0 ? mempcpy(at, key.data, key.size) : at;
    memory_put(at, value.data, value.size);
    b->changes.size += size;
}

void store_batch_put(struct store_batch *b, enum store_family f, struct slice key,
                     struct slice value)
{
    append(b, &(struct change){.change = STORE_PUT, .family = (uint8_t)f}, key, value);
}

void store_batch_remove(struct store_batch *b, enum store_family f, struct slice key)
{
    append(b, &(struct change){.change = STORE_REMOVE, .family = (uint8_t)f}, key,
           (struct slice){0});
}

void store_batch_remove_range(struct store_batch *b, enum store_family f, struct slice from,
                              struct slice to)
{
    /* RocksDB takes an end before the beginning for an error; to us it is an empty range. */
    if (key_compare(from.data, from.size, to.data, to.size) < 0) {
        append(b, &(struct change){.change = STORE_REMOVE_RANGE, .family = (uint8_t)f}, from, to);
    }
}

size_t store_batch_bytes(const struct store_batch *b)
{
    size_t bytes = 0;
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        bytes += b->bytes[f];
    }
    return bytes;
}

size_t store_batch_bytes_of(const struct store_batch *b, enum store_family f)
{
    return b->bytes[f];
}

static void each_change(const struct buffer *changes, store_batch_fn fn, void *context)
{
    size_t at = 0;
    while (at < changes->size) {
        if (at + AHEAD_BYTES + LINE_BYTES < changes->size) {
            __builtin_prefetch(changes->data + at + AHEAD_BYTES);
            __builtin_prefetch(changes->data + at + AHEAD_BYTES + LINE_BYTES);
        }
        struct change header;
        memcpy(&header, changes->data + at, sizeof header);
        at += sizeof header;
        struct slice key = {changes->data + at, header.key_size};
        struct slice value = {key.data + key.size, header.value_size};
        at += key.size + value.size;
        check(at <= changes->size);
        fn(context, (enum store_change)header.change, (enum store_family)header.family, key, value);
    }
}

void store_batch_each(const struct store_batch *b, store_batch_fn fn, void *context)
{
    for (uint32_t i = 0; i < b->earlier_count; i++) {
        each_change(&b->earlier[i], fn, context);
    }
    each_change(&b->changes, fn, context);
}

struct store *store_create_view(struct store *s)
{
    struct store *view = memory_zero(1, sizeof *view);
    view->viewed = s;
    return view;
}

/* Returns the store to read from: the viewed store, or `s` itself. */
static struct store *read_of(struct store *s)
{
    return s->viewed != NULL ? s->viewed : s;
}

void store_close(struct store *s)
{
    if (s != NULL && s->viewed != NULL) {
        memory_free(s);
    } else if (s != NULL) {
        s->ops->close(s);
    }
}

void store_set_budget(struct store *s, struct store_budget b)
{
    if (s->viewed == NULL && s->ops->set_budget != NULL) {
        s->ops->set_budget(s, b);
    }
}

int store_copy(struct store *s, const char *path, struct error *e)
{
    return s->viewed == NULL && s->ops->copy != NULL
               ? s->ops->copy(s, path, e)
               : error_set(e, MILL_EINVAL, "state in memory cannot be copied to %s", path);
}

int store_get(struct store *s, enum store_family f, struct slice key, struct buffer *value,
              struct error *e)
{
    WORKING_ON(WORK_STORE);
    check(f < STORE_FAMILY_COUNT);
    return read_of(s)->ops->get(read_of(s), f, key, value, e);
}

int store_get_many(struct store *s, struct store_lookup *l, struct error *e)
{
    WORKING_ON(WORK_STORE);
    check(l->count <= STORE_LOOKUP_MAX);
    for (uint32_t i = 1; i < l->count; i++) {
        check(slice_compare(l->keys[i - 1], l->keys[i]) <= 0);
    }
    return l->count == 0 ? 0 : read_of(s)->ops->get_many(read_of(s), l, e);
}

int store_write(struct store *s, const struct store_batch *b, bool sync, struct error *e)
{
    return s->viewed != NULL ? 0 : s->ops->write(s, b, sync, e);
}

struct store_iterator *store_iterate(struct store *s, enum store_family f, struct slice from,
                                     struct slice to)
{
    WORKING_ON(WORK_STORE);
    check(f < STORE_FAMILY_COUNT);
    return read_of(s)->ops->iterate(read_of(s), f, from, to);
}

int store_next(struct store_iterator *i, struct slice *key, struct slice *value, struct error *e)
{
    WORKING_ON(WORK_STORE);
    return i->ops->next(i, key, value, e);
}

void store_iterate_end(struct store_iterator *i)
{
    if (i != NULL) {
        i->ops->iterate_end(i);
    }
}

int store_has_any(struct store *s, enum store_family f, struct slice from, struct slice to,
                  struct error *e)
{
    OWNED_ITERATOR *i = store_iterate(s, f, from, to);
    struct slice key;
    struct slice value;
    return store_next(i, &key, &value, e);
}
