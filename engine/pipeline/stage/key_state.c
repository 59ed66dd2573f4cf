#include "pipeline/stage/key_state.h"

#include "base/hash.h"
#include "pipeline/data/sort.h"
#include "pipeline/flow/change.h"
#include "pipeline/stage/held.h"
#include "pipeline/stage/types/item_key.h"
#include "pipeline/state/expiring/expiring_walk.h"

#define GROUPS_OF_SHARD (KEY_GROUP_COUNT / SHARD_COUNT)
#define READ_BYTES      ((size_t)(4 * MIB)) /* the span grows while less is read */
#define READ_BYTES_MAX  ((size_t)2 << 30)

static int compare_keys(const struct key_item *a, uint16_t group, struct slice key)
{
    return a->group != group ? a->group - group : slice_compare(a->key, key);
}

static int compare_items(const void *left, const void *right)
{
    const struct key_item *a = left;
    const struct key_item *b = right;
    int order = compare_keys(a, b->group, b->key);
    order = order != 0 ? order : a->area - b->area;
    order = order != 0 ? order : (a->time_ms > b->time_ms) - (a->time_ms < b->time_ms);
    return order != 0 ? order : slice_compare(a->rest, b->rest);
}

/* --- lists --- */

void key_items_deinit(struct key_items *list)
{
    memory_free(list->items);
    arena_deinit(&list->arena);
}

void key_items_clear(struct key_items *list)
{
    list->count = 0;
    arena_reset(&list->arena);
}

static struct slice keep(struct key_items *list, struct slice s)
{
    return (struct slice){s.size == 0 ? "" : arena_copy(&list->arena, s.data, s.size), s.size};
}

void key_items_add(struct key_items *list, const struct key_item *item)
{
    struct key_item own = *item;
    struct slice last = list->count > 0 ? list->items[list->count - 1].key : (struct slice){0};
    own.key = slice_equal(last, item->key) ? last : keep(list, item->key);
    own.rest = keep(list, item->rest);
    own.value = keep(list, item->value);
    list->items = memory_room(list->items, list->count, &list->capacity, sizeof own);
    list->items[list->count++] = own;
}

static void sort(struct key_items *list)
{
    sort_array(list->items, list->count, sizeof *list->items, compare_items);
}

struct key_state key_items_sort(struct key_items *list, const struct key_state *of)
{
    sort(list);
    return (struct key_state){of->key, of->group, list->items, list->count};
}

/* --- one key --- */

struct key_state key_state_of(struct slice key)
{
    return (struct key_state){.key = key, .group = key_group_of(hash_key(key.data, key.size))};
}

struct key_state key_state_in(const struct key_state *k, enum key_area area)
{
    struct key_state in = *k;
    for (; in.count > 0 && in.items[0].area < area; in.count--) {
        in.items++;
    }
    uint32_t count = 0;
    while (count < in.count && in.items[count].area == area) {
        count++;
    }
    in.count = count;
    return in;
}

void key_items_put(struct key_items *list, const struct key_state *k, enum key_area area,
                   uint64_t time_ms, struct slice value)
{
    key_items_add(list,
                  &(struct key_item){k->key, k->group, (uint8_t)area, time_ms, {"", 0}, value});
}

/* --- reading some groups of one shard --- */

static int add_item(struct key_reader *r, struct key_item *p, struct error *e)
{
    if (p->key.size == 0) {
        return item_key_damaged(e);
    }
    p->group = key_state_of(p->key).group;
    if (p->group < r->from || p->group >= r->to ||
        (r->only.size > 0 && !slice_equal(p->key, r->only))) {
        return 0;
    }
    key_items_add(&r->read, p);
    return r->read.arena.bytes + r->read.count * sizeof *p <= READ_BYTES_MAX
               ? 0
               : error_set(e, MILL_ELIMIT,
                           "a key has more than 2 GiB of state, which is too much to show");
}

static int add_entry(struct key_reader *r, enum key_area area, struct slice entry,
                     struct slice value, struct error *e)
{
    if (entry.size == STATE_KEY_HEADER_BYTES) {
        return 0; /* a note of the shard */
    }
    struct key_item p = {.area = (uint8_t)area, .value = value};
    int rc = item_key_read(entry, &p, &r->entry_key, e);
    return rc == 0 ? add_item(r, &p, e) : rc;
}

/* Return the size of the key of the group that an entry of AREA_GROUP belongs to. */
static size_t group_key_size(struct slice entry)
{
    return STATE_KEY_HEADER_BYTES +
           change_address_size((struct slice){entry.data + STATE_KEY_HEADER_BYTES,
                                              entry.size - STATE_KEY_HEADER_BYTES});
}

/* A group may have any number of rows, so the walk leaps over them. */
static int read_range(struct key_reader *r, enum key_area area, struct slice from, struct slice to,
                      struct error *e)
{
    OWNED_ITERATOR *i = store_iterate(r->store, STORE_STATE, from, to);
    struct slice entry;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &entry, &value, e)) == 1) {
        size_t size = area == AREA_GROUP ? group_key_size(entry) : entry.size;
        if (size == entry.size) {
            rc = add_entry(r, area, entry, value, e);
        } else if (size <= DEADLINE_KEY_HEADER_BYTES) {
            rc = item_key_damaged(e);
        } else {
            OWNED char *next = memcpy(memory_alloc(size), entry.data, size);
            store_iterate_end(i);
            i = store_iterate(r->store, STORE_STATE,
                              (struct slice){next, item_key_step_over(next, size)}, to);
            rc = 0;
        }
    }
    return rc;
}

/* Read the entries of an area at one time; for AREA_EARLIER, at all times. */
static int read_area(struct key_reader *r, enum key_area area, uint64_t time_ms, struct error *e)
{
    struct slice key = area == AREA_EARLIER ? STATE_EMPTY : r->only;
    struct key_item first = {key, (uint16_t)r->from, (uint8_t)area, time_ms, .rest = {"", 0}};
    struct key_item last = first;
    last.group = (uint16_t)(r->to - 1);
    last.time_ms = area == AREA_EARLIER ? UINT64_MAX : time_ms;
    ITEM_KEY(room);
    OWNED char *end = memory_alloc(item_key_bytes_max(&last) + 1);
    struct slice to = item_key_write(end, r->operator_number, &last);
    if (key.size > 0 && !item_key_has_name(area)) {
        end[to.size++] = 0;
    } else {
        to.size = item_key_step_over(end, to.size);
    }
    return read_range(r, area, item_key_make(&room, r->operator_number, &first), to, e);
}

/* Find the shard's first pane at or after *time_ms, and set *time_ms to its time. @return 1; 0: no
 * such pane */
static int find_pane(const struct key_reader *r, uint64_t *time_ms, struct error *e)
{
    char from[DEADLINE_KEY_HEADER_BYTES];
    char to[DEADLINE_KEY_HEADER_BYTES];
    store_deadline_header(from, r->operator_number, (uint16_t)r->from, *time_ms);
    store_deadline_header(to, r->operator_number, (uint16_t)r->from, UINT64_MAX);
    OWNED_ITERATOR *i =
        store_iterate(r->store, STORE_STATE, (struct slice){from, DEADLINE_TIME_END},
                      (struct slice){to, DEADLINE_TIME_END});
    struct slice entry;
    struct slice value;
    int rc = store_next(i, &entry, &value, e);
    if (rc == 1 && entry.size < DEADLINE_KEY_HEADER_BYTES) {
        return item_key_damaged(e);
    }
    *time_ms = rc == 1 ? bytes_get_u64(entry.data + STATE_KEY_HEADER_BYTES) : 0;
    return rc;
}

static int read_panes(struct key_reader *r, struct error *e)
{
    int rc = 0;
    for (uint64_t time_ms = 0; rc == 0 && (rc = find_pane(r, &time_ms, e)) == 1; time_ms++) {
        rc = read_area(r, AREA_PANE, time_ms, e);
        if (rc == 0 && (r->areas & AREA_BIT(AREA_ELEMENT)) != 0) {
            rc = read_area(r, AREA_ELEMENT, time_ms, e);
        }
    }
    return rc;
}

/* Groups without a window have the time 0. All later entries are then their deadlines. */
static int read_changing_groups(struct key_reader *r, struct error *e)
{
    int rc = 0;
    for (uint64_t time_ms = 0; rc == 0 && (rc = find_pane(r, &time_ms, e)) == 1; time_ms++) {
        rc = read_area(r, AREA_GROUP, time_ms, e);
        if (time_ms == 0) {
            break;
        }
    }
    return rc;
}

static int add_held(void *context, const struct held_record *record, struct error *e)
{
    char number[POSITION_BYTES + sizeof record->number];
    position_put(number, &record->position);
    bytes_put_u64(number + POSITION_BYTES, record->number);
    struct key_item p = {record->key,  0, AREA_HELD, record->time_ms, {number, sizeof number},
                         record->value};
    return add_item(context, &p, e);
}

static int add_expiring(void *context, const struct expiring_entry *entry, struct error *e)
{
    struct key_item p = {entry->key, 0, AREA_VALUE, 0, {"", 0}, entry->value};
    return add_item(context, &p, e);
}

static int read_values(struct key_reader *r, uint32_t shard, struct error *e)
{
    struct expiring_place place = {r->store, r->operator_number, shard};
    struct expiring_keys keys = {r->from, r->to, r->only};
    int rc = expiring_each_value(&place, &keys, add_expiring, r, e);
    return rc == 0 ? read_area(r, AREA_VALUE, 0, e) : rc;
}

/* A key that has moved from a slice to STATE between the two reads has two values. Keep one. */
static void drop_twins(struct key_items *sorted)
{
    uint32_t count = 0;
    for (const struct key_item *p = sorted->items; p < sorted->items + sorted->count; p++) {
        if (count == 0 || p->area != AREA_VALUE ||
            compare_items(&sorted->items[count - 1], p) != 0) {
            sorted->items[count++] = *p;
        }
    }
    sorted->count = count;
}

static int read_groups(struct key_reader *r, uint32_t from, uint32_t span, struct error *e)
{
    uint32_t shard = shard_of_group(from);
    uint32_t end = (shard + 1) * GROUPS_OF_SHARD;
    struct state_place at = {r->store, r->operator_number, .shard = shard};
    int rc = 0;
    key_items_clear(&r->read);
    r->at = 0;
    r->from = from;
    if ((r->skipped_shards >> shard & 1) != 0) {
        r->to = end;
        return 0;
    }
    r->to = from + span < end ? from + span : end;
    for (enum key_area area = 0; area < AREA_COUNT && rc == 0; area++) {
        if ((r->areas & AREA_BIT(area)) == 0 || area == AREA_ELEMENT) {
            continue;
        }
        rc = area == AREA_PANE    ? read_panes(r, e)
             : area == AREA_VALUE ? read_values(r, shard, e)
             : area == AREA_GROUP ? read_changing_groups(r, e)
             : area == AREA_HELD  ? held_each(&at, add_held, r, e)
                                  : read_area(r, area, 0, e);
    }
    sort(&r->read);
    if (r->read.count > 1) {
        drop_twins(&r->read);
    }
    return rc;
}

static int read_span(struct key_reader *r, uint32_t from, struct error *e)
{
    int rc = read_groups(r, from, r->span, e);
    size_t bytes = r->read.arena.bytes + r->read.count * sizeof *r->read.items;
    bool is_skipped = (r->skipped_shards >> shard_of_group(from) & 1) != 0;
    if (!is_skipped && bytes < READ_BYTES && r->span < GROUPS_OF_SHARD) {
        r->span *= 4;
    } else if (bytes > 8 * READ_BYTES && r->span > 1) {
        r->span /= 4;
    }
    return rc;
}

/* --- key by key --- */

void key_reader_init(struct key_reader *r, struct store *store, uint16_t operator_number,
                     uint32_t areas)
{
    *r = (struct key_reader){.store = store,
                             .operator_number = operator_number,
                             .areas = areas,
                             .span = 1,
                             .entry_key.max = SIZE_MAX / 2};
}

void key_reader_deinit(struct key_reader *r)
{
    key_items_deinit(&r->read);
    buffer_deinit(&r->entry_key);
}

/* Move the reader past key `k`, and give `k` its items from those that were read. */
static void take(struct key_reader *r, struct key_state *k)
{
    while (r->at < r->read.count && compare_keys(&r->read.items[r->at], k->group, k->key) < 0) {
        r->at++;
    }
    k->items = r->at < r->read.count ? &r->read.items[r->at] : NULL;
    k->count = 0;
    while (r->at < r->read.count && compare_keys(&r->read.items[r->at], k->group, k->key) == 0) {
        r->at++;
        k->count++;
    }
}

int key_reader_next(struct key_reader *r, struct key_state *k, struct error *e)
{
    int rc = 0;
    while (rc == 0 && r->at == r->read.count && r->to < KEY_GROUP_COUNT) {
        rc = read_span(r, r->to, e);
    }
    if (rc != 0 || r->at == r->read.count) {
        return rc;
    }
    *k = (struct key_state){.key = r->read.items[r->at].key, .group = r->read.items[r->at].group};
    take(r, k);
    return 1;
}

int key_reader_advance(struct key_reader *r, struct key_state *k, struct error *e)
{
    int rc = k->group >= r->to ? read_span(r, k->group, e) : 0;
    take(r, k);
    return rc;
}

int key_reader_find(struct key_reader *r, struct key_state *k, struct error *e)
{
    r->only = k->key;
    int rc = read_groups(r, k->group, 1, e);
    r->only = (struct slice){0};
    take(r, k);
    r->to = r->from; /* the other keys of the group were not read */
    return rc;
}
