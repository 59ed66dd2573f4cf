#include "pipeline/stage/types/state_map.h"

#include "base/check.h"
#include "base/limits.h"
#include "pipeline/flow/share.h"
#include "pipeline/stage/types/item_key.h"
#include "pipeline/stage/types/place_changes.h"
#include "pipeline/state/parts.h"

#define WANTED_FIRST  16         /* nothing is known about the values' size yet */
#define VALUES_WANTED (32 * MIB) /* of one lookup; with more, the next one has fewer items */

/* --- one item --- */

int state_get(const struct state_place *at, struct key_item item, struct buffer *value,
              struct error *e)
{
    ITEM_KEY(room);
    buffer_clear(value);
    int rc = store_get(at->store, item_key_family(item.area),
                       item_key_make(&room, at->operator_number, &item), value, e);
    return rc == 0 ? 1 : rc == MILL_ENOENT ? 0 : rc;
}

void state_write(const struct state_place *at, const struct key_item *item, struct slice value)
{
    ITEM_KEY(room);
    check(item->key.size > 0);
    struct slice key = item_key_make(&room, at->operator_number, item);
    /* A part of an earlier epoch is committed, so its new version must wait for the commit. */
    if (item->area == AREA_PART && value.data != NULL && at->batch == NULL &&
        item->time_ms >= part_number(at->delta->epoch, 0)) {
        delta_put_part(at->delta, at->stage, at->shard, key, value);
        return;
    }
    place_change(at, item_key_family(item->area), key, value);
}

uint64_t state_part_time(uint64_t epoch, uint32_t kind)
{
    return part_number(epoch, kind);
}

/* --- many items --- */

void state_lookup_init(struct state_lookup *l, const struct state_place *at, uint32_t keys_max)
{
    *l = (struct state_lookup){
        .at = *at,
        .keys = memory_alloc((keys_max + 1) * sizeof *l->keys),
        .found = memory_alloc((keys_max + 1) * sizeof *l->found),
        .wanted = WANTED_FIRST,
        .keys_max = keys_max,
    };
    buffer_init(&l->values, (keys_max + 1) * (size_t)(LIMIT_STATE_VALUE_BYTES_MAX + 32));
}

void state_lookup_deinit(struct state_lookup *l)
{
    buffer_deinit(&l->values);
    arena_deinit(&l->arena);
    memory_free(l->keys);
    memory_free(l->found);
}

void state_lookup_clear(struct state_lookup *l)
{
    l->count = 0;
    arena_reset(&l->arena);
}

uint32_t state_lookup_append(struct state_lookup *l, const struct key_item *item)
{
    check(l->count <= l->keys_max && item->area != AREA_PART);
    char *room = arena_alloc(&l->arena, item_key_bytes_max(item));
    l->keys[l->count] = item_key_write(room, l->at.operator_number, item);
    return l->count++;
}

int state_lookup_run(struct state_lookup *l, struct error *e)
{
    buffer_clear(&l->values);
    struct store_lookup all = {STORE_STATE, l->keys, l->count, &l->values, l->found};
    int rc = store_get_many(l->at.store, &all, e);
    if (l->values.size > VALUES_WANTED) {
        l->wanted = l->wanted > 4 ? l->wanted / 4 : 1;
    } else if (l->values.size < VALUES_WANTED / 4) {
        l->wanted = l->wanted * 2 < l->keys_max ? l->wanted * 2 : l->keys_max;
    }
    return rc;
}

struct slice state_lookup_key(const struct state_lookup *l, uint32_t index)
{
    struct slice stored = l->keys[index];
    return (struct slice){stored.data + STATE_KEY_HEADER_BYTES,
                          stored.size - STATE_KEY_HEADER_BYTES};
}

/* --- ranges --- */

static void open_names(struct state_cursor *c, const struct state_place *at,
                       const struct state_range *range)
{
    struct key_item last = key_item_named(range->first, range->last);
    ITEM_KEY(from_room);
    ITEM_KEY(to_room);
    check(item_key_has_name(last.area));
    struct slice from = item_key_make(&from_room, at->operator_number, &range->first);
    struct slice to = item_key_make(&to_room, at->operator_number, &last);
    to.size = item_key_step_over(to_room.large != NULL ? to_room.large : to_room.small, to.size);
    c->entries = store_iterate(at->store, STORE_STATE, from, to);
    c->name_at = from.size - range->first.rest.size;
    (void)!buffer_append(&c->key, last.key.data, last.key.size);
    c->item.key = buffer_slice(&c->key);
}

/* A walk by time begins with 12 bytes, as state/recent/time_bounds.h wants it. */
static void open_shard(struct state_cursor *c, const struct state_place *at,
                       const struct state_range *range, struct slice resumed)
{
    char from[DEADLINE_KEY_HEADER_BYTES] = {0};
    char to[DEADLINE_KEY_HEADER_BYTES];
    struct key_item first = range->first;
    struct key_item last = first;
    check(first.area != AREA_PART);
    first.group = first_group_of_shard(at->shard);
    last.group = (uint16_t)(first_group_of_shard(at->shard + 1) - 1);
    last.time_ms = range->end_ms;
    size_t from_size = item_key_write(from, at->operator_number, &first).size;
    size_t to_size = item_key_write(to, at->operator_number, &last).size;
    if (item_key_has_time(first.area)) {
        from_size = to_size = DEADLINE_TIME_END;
    } else {
        from_size += item_key_has_name(first.area); /* such an area may begin with a note */
        to_size = item_key_step_over(to, to_size);
    }
    c->entries = store_iterate(at->store, STORE_STATE,
                               resumed.size > 0 ? resumed : (struct slice){from, from_size},
                               (struct slice){to, to_size});
}

void state_cursor_open(struct state_cursor *c, const struct state_place *at,
                       struct state_range range)
{
    *c = (struct state_cursor){.item = range.first, .key.max = SIZE_MAX / 2};
    if (range.first.key.size > 0) {
        open_names(c, at, &range);
    } else if (range.first.time_ms < range.end_ms) {
        open_shard(c, at, &range, STATE_EMPTY);
    }
}

void state_cursor_resume(struct state_cursor *c, const struct state_place *at, enum key_area area,
                         struct slice from)
{
    struct state_range range = state_area(area);
    *c = (struct state_cursor){.item = range.first, .key.max = SIZE_MAX / 2};
    open_shard(c, at, &range, from);
}

static int step_cursor(struct state_cursor *c, struct error *e)
{
    return c->entries == NULL ? 0 : store_next(c->entries, &c->stored, &c->item.value, e);
}

int state_cursor_next(struct state_cursor *c, struct error *e)
{
    int rc = step_cursor(c, e);
    if (rc != 1) {
        return rc;
    }
    if (c->name_at > 0) {
        c->item.rest = (struct slice){c->stored.data + c->name_at, c->stored.size - c->name_at};
        return 1;
    }
    rc = item_key_read(c->stored, &c->item, &c->key, e);
    return rc == 0 ? 1 : rc;
}

void state_cursor_close(struct state_cursor *c)
{
    store_iterate_end(c->entries);
    buffer_deinit(&c->key);
    *c = (struct state_cursor){0};
}

int state_each(const struct state_place *at, struct state_range range, state_item_fn fn,
               void *context, struct error *e)
{
    OWNED_CURSOR c;
    int rc = 0;
    state_cursor_open(&c, at, range);
    while (rc == 0 && (rc = state_cursor_next(&c, e)) == 1) {
        rc = fn(context, &c.item, e);
    }
    return rc;
}

int state_remove_all(const struct state_place *at, struct state_range range, struct error *e)
{
    OWNED_CURSOR c;
    int rc = 0;
    state_cursor_open(&c, at, range);
    while ((rc = step_cursor(&c, e)) == 1) {
        place_change(at, STORE_STATE, c.stored, PLACE_REMOVAL);
    }
    return rc;
}

bool state_has_any(const struct state_place *at, uint32_t shards, struct state_range range)
{
    FOR_EACH_SHARD (shard, shards) {
        OWNED_CURSOR c;
        state_cursor_open(&c, STATE_BESIDE(at, shard), range);
        if (step_cursor(&c, NULL) != 0) {
            return true;
        }
    }
    return false;
}
