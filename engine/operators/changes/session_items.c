#include "operators/changes/session_items.h"

#include <stdlib.h>

#include "pipeline/data/cell.h"
#include "pipeline/flow/change.h"

/* Move the items in memory to the shuffle. */
static int spill_items(struct session_items *s, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        const struct row *item = &s->few[i];
        struct shuffle_entry entry = {.key = item->name.data,
                                      .key_size = (uint32_t)item->name.size,
                                      .cell = cell_bytes(MILL_PACKED, item->value)};
        rc = shuffle_put(&s->many, &entry, e);
    }
    s->count = 0;
    arena_reset(&s->arena);
    return rc;
}

int session_items_add(struct session_items *s, struct slice id, struct slice items, struct error *e)
{
    struct change_item item;
    struct reader in = reader_of(items);
    while (change_next_item(&in, &item)) {
        buffer_clear(&s->suffix);
        (void)!buffer_append_byte(&s->suffix, 0); /* a shuffle takes no empty key */
        change_add_suffix(&s->suffix, &item, id);
        s->few = memory_room(s->few, s->count, &s->capacity, sizeof *s->few);
        s->few[s->count++] = (struct row){row_copy(&s->arena, buffer_slice(&s->suffix)),
                                          row_copy(&s->arena, item.value)};
    }
    if (in.failed || s->count == 0) {
        return row_set_damaged(e);
    }
    return s->arena.bytes + s->count * sizeof *s->few > s->many.bytes_max / 2 ? spill_items(s, e)
                                                                              : 0;
}

static int compare_items(const void *left, const void *right)
{
    return slice_compare(((const struct row *)left)->name, ((const struct row *)right)->name);
}

/* @return 1; 0 at the end; an error */
static int next_sorted(struct session_items *s, struct row *item, struct error *e)
{
    if (s->at < s->count) {
        *item = s->few[s->at++];
        return 1;
    }
    const struct shuffle_entry *entry = NULL;
    int rc = s->merge != NULL ? merge_next(s->merge, &entry, e) : 0;
    if (rc == 1) {
        *item = (struct row){{entry->key, entry->key_size}, {entry->cell.ptr, entry->cell.len}};
    }
    return rc;
}

/* Of equal suffixes only the first counts: that is all that distinct needs. */
static int next_item(struct change_reader *r, struct error *e)
{
    struct session_items *s = (struct session_items *)r;
    struct row item;
    int rc = 0;
    r->at = NULL;
    while ((rc = next_sorted(s, &item, e)) == 1) {
        struct slice suffix = slice_after(item.name, 1);
        if (suffix.size > 0 && slice_equal(suffix, buffer_slice(&s->suffix))) {
            continue;
        }
        buffer_clear(&s->suffix);
        s->change.suffix = suffix;
        s->change.new = item.value.size > 0 ? item.value : STATE_EMPTY;
        r->at = &s->change;
        return buffer_append(&s->suffix, suffix.data, suffix.size);
    }
    return rc;
}

static int apply_sorted(struct session_items *s, struct parts *parts, struct slice key,
                        struct error *e)
{
    struct row_place nowhere = {.at = NULL};
    buffer_clear(&s->suffix);
    buffer_clear(&s->kept);
    (void)parts_read(parts, STATE_EMPTY);
    int rc = next_item(&s->reader, e);
    rc = rc == 0 ? parts_change(parts, &nowhere, key, &s->reader, &s->kept, e) : rc;
    s->count = s->at = 0;
    arena_reset(&s->arena);
    return rc;
}

int session_items_apply(struct session_items *s, struct parts *parts, struct slice key,
                        struct error *e)
{
    if (s->many.count == 0) {
        qsort(s->few, s->count, sizeof *s->few, compare_items);
        return apply_sorted(s, parts, key, e);
    }
    struct mill_shuffle *many = &s->many;
    struct merge merge = {0};
    int rc = spill_items(s, e);
    s->merge = &merge;
    rc = rc == 0 ? merge_open(&merge, &many, 1, shard_of_group(0), e) : rc;
    rc = rc == 0 ? apply_sorted(s, parts, key, e) : rc;
    merge_close(&merge);
    s->merge = NULL;
    shuffle_clear(many);
    return rc;
}

void session_items_init(struct session_items *s, const char *spill_folder, size_t bytes_max)
{
    *s = (struct session_items){.reader.step = next_item,
                                .change.delta = 1,
                                .suffix.max = SIZE_MAX / 2,
                                .kept.max = SIZE_MAX / 2};
    shuffle_init(&s->many, spill_folder, bytes_max);
}

void session_items_deinit(struct session_items *s)
{
    memory_free(s->few);
    arena_deinit(&s->arena);
    shuffle_deinit(&s->many);
    buffer_deinit(&s->suffix);
    buffer_deinit(&s->kept);
}
