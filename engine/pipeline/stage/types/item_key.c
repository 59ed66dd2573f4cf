#include "pipeline/stage/types/item_key.h"

#include "base/check.h"
#include "pipeline/data/key.h"

#define FILLED_TAG 2 /* the note of fill has 1 */

/* A key begins with the operator's number. The parts of a layout follow in this order. */
struct layout {
    bool is_by_deadline; /* the number has STORE_DEADLINE_OPERATOR */
    bool has_shard;      /* plus `base` */
    uint16_t base;
    uint8_t tag; /* 0: none */
    bool has_time;
    bool has_group; /* plus `flag` */
    uint16_t flag;
    bool has_name; /* the key is then written as in a list, so that its end is known */
};

#define BY_DEADLINE .is_by_deadline = true, .has_shard = true, .has_time = true, .has_group = true

static const struct layout layouts[] = {
    [AREA_VALUE] = {.has_group = true},
    [AREA_PANE] = {BY_DEADLINE},
    [AREA_ELEMENT] = {BY_DEADLINE, .flag = STORE_ELEMENT_GROUP, .has_name = true},
    [AREA_GROUP] = {BY_DEADLINE, .flag = STORE_ELEMENT_GROUP, .has_name = true},
    [AREA_KEPT] = {.has_shard = true, .base = STORE_KEPT_GROUP, .has_name = true},
    [AREA_GROWING] = {.has_shard = true, .base = STORE_GROWING_GROUP, .has_name = true},
    [AREA_FILLED] = {.has_shard = true,
                     .base = STORE_KEPT_GROUP,
                     .tag = FILLED_TAG,
                     .has_group = true},
    [AREA_EARLIER] = {.has_shard = true, .base = STORE_IDLE_GROUP, .has_time = true},
    [AREA_INDEX] = {.has_shard = true, .base = STORE_INDEX_GROUP, .has_time = true},
    [AREA_PART] = {.has_time = true, .has_group = true},
};

static const struct layout *layout_of(uint8_t area)
{
    check(area <= AREA_PART && area != AREA_HELD);
    return &layouts[area];
}

bool item_key_has_time(enum key_area area)
{
    return layout_of((uint8_t)area)->has_time;
}

bool item_key_has_name(enum key_area area)
{
    return layout_of((uint8_t)area)->has_name;
}

int item_key_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a key of a state in the data directory is damaged");
}

static char *put_u16(char *at, uint32_t number)
{
    bytes_put_u16(at, (uint16_t)number);
    return at + sizeof(uint16_t);
}

struct slice item_key_write(char *into, uint16_t operator_number, const struct key_item *item)
{
    const struct layout *l = layout_of(item->area);
    char *at = put_u16(into, operator_number | (l->is_by_deadline ? STORE_DEADLINE_OPERATOR : 0));
    if (l->has_shard) {
        at = put_u16(at, l->base + shard_of_group(item->group));
    }
    if (l->tag != 0) {
        *at++ = (char)l->tag;
    }
    if (l->has_time) {
        bytes_put_u64(at, item->time_ms);
        at += sizeof item->time_ms;
    }
    if (l->has_group) {
        at = put_u16(at, item->group | l->flag);
    }
    if (item->key.size == 0) {
        return (struct slice){into, (size_t)(at - into)};
    }
    if (!l->has_name) {
        at = mempcpy(at, item->key.data, item->key.size);
        return (struct slice){into, (size_t)(at - into)};
    }
    size_t room = item_key_bytes_max(item);
    struct buffer all = {into, (size_t)(at - into), room, room, false};
    key_add_as_element(&all, item->key);
    int rc = buffer_append(&all, item->rest.data, item->rest.size);
    check(rc == 0 && !all.failed);
    return buffer_slice(&all);
}

struct slice item_key_make(struct item_key *room, uint16_t operator_number,
                           const struct key_item *item)
{
    size_t size = item_key_bytes_max(item);
    if (size > sizeof room->small) {
        check(room->large == NULL);
        room->large = memory_alloc(size);
    }
    return item_key_write(room->large != NULL ? room->large : room->small, operator_number, item);
}

/* Split the key of an item with a name. @return false: it is damaged */
static bool split_name(struct key_item *item, struct buffer *scratch)
{
    struct slice element = {item->key.data, key_element_size(item->key)};
    buffer_clear(scratch);
    if (element.size == 0 || key_of_element(element, scratch) != 0) {
        return false;
    }
    item->rest = (struct slice){element.data + element.size, item->key.size - element.size};
    item->key = buffer_slice(scratch);
    return true;
}

int item_key_read(struct slice stored, struct key_item *item, struct buffer *scratch,
                  struct error *e)
{
    const struct layout *l = layout_of(item->area);
    size_t at = sizeof(uint16_t) * (1u + l->has_shard) + (l->tag != 0);
    size_t group_at = at + sizeof(uint64_t) * l->has_time;
    size_t key_at = group_at + sizeof(uint16_t) * l->has_group;
    if (stored.size <= key_at) {
        return item_key_damaged(e);
    }
    uint16_t group = l->has_group ? bytes_get_u16(stored.data + group_at) : 0;
    if (l->is_by_deadline && item->area != AREA_GROUP) {
        item->area = (group & STORE_ELEMENT_GROUP) != 0 ? AREA_ELEMENT : AREA_PANE;
    }
    item->time_ms = l->has_time ? bytes_get_u64(stored.data + at) : 0;
    item->key = (struct slice){stored.data + key_at, stored.size - key_at};
    item->rest = (struct slice){"", 0};
    if (layouts[item->area].has_name && !split_name(item, scratch)) {
        return item_key_damaged(e);
    }
    item->group = l->has_group ? group & (uint16_t)~STORE_ELEMENT_GROUP
                               : key_group_of(hash_key(item->key.data, item->key.size));
    return 0;
}

size_t item_key_step_over(char *bytes, size_t size)
{
    while ((uint8_t)bytes[size - 1] == UINT8_MAX) { /* it stops at the byte of a group or shard */
        size--;
    }
    bytes[size - 1] = (char)((uint8_t)bytes[size - 1] + 1);
    return size;
}
