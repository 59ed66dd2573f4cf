#include "pipeline/flow/change.h"

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/narrow.h"
#include "pipeline/data/numbers.h"
#include "pipeline/state/keys.h"

/* The flags of a version. */
enum { HAS_TIME = 1, HAS_WINDOW = 2, IS_FILLED = 4, HAS_KEY = 8, HAS_POSITION = 16 };
#define ORIGIN_SHIFT 5 /* the other bits are an enum change_origin */

static void invert(struct buffer *b, size_t from)
{
    for (size_t i = from; i < b->size; i++) {
        b->data[i] = (char)~b->data[i];
    }
}

/* --- addresses --- */

void change_add_address(struct buffer *into, struct slice key, struct change_window window)
{
    char head[CHANGE_ADDRESS_HEAD_BYTES];
    uint16_t group = key_group_of(hash_key(key.data, key.size));
    bytes_put_u64(head, window.end_ms);
    bytes_put_u16(head + sizeof(uint64_t), (uint16_t)(group | STORE_ELEMENT_GROUP));
    (void)!buffer_append(into, head, sizeof head);
    key_add_as_element(into, key);
    if (window.end_ms != 0) {
        (void)!bytes_add_u64(into, window.start_ms);
    }
}

static size_t start_size(struct slice address)
{
    return bytes_get_u64(address.data) == 0 ? 0 : sizeof(uint64_t);
}

size_t change_address_size(struct slice bytes)
{
    if (bytes.size <= CHANGE_ADDRESS_HEAD_BYTES) {
        return 0;
    }
    size_t key_size = key_element_size(slice_after(bytes, CHANGE_ADDRESS_HEAD_BYTES));
    size_t size = CHANGE_ADDRESS_HEAD_BYTES + key_size + start_size(bytes);
    return key_size > 0 && size <= bytes.size ? size : 0;
}

struct change_window change_address_window(struct slice address)
{
    struct change_window w = {.end_ms = bytes_get_u64(address.data)};
    w.start_ms = w.end_ms == 0 ? 0 : bytes_get_u64(address.data + address.size - sizeof(uint64_t));
    return w;
}

uint16_t change_address_group(struct slice address)
{
    return bytes_get_u16(address.data + sizeof(uint64_t)) % KEY_GROUP_COUNT;
}

int change_address_key(struct slice address, struct buffer *into)
{
    size_t size = address.size - CHANGE_ADDRESS_HEAD_BYTES - start_size(address);
    return key_of_element((struct slice){address.data + CHANGE_ADDRESS_HEAD_BYTES, size}, into);
}

/* --- writing rows --- */

/* A sliding window may begin before 1970. Its start is then kept in two's complement. */
static uint64_t time_of(double ms)
{
    return (uint64_t)(int64_t)ms;
}

void mill_change_begin(struct buffer *row, const struct buffer *key, double start_ms, double end_ms,
                       uint32_t count, double step_ms)
{
    check(count > 0 && count <= UINT16_MAX);
    buffer_clear(row);
    struct change_window window = {time_of(start_ms), time_of(end_ms)};
    bool has_windows = window.end_ms != 0 || count > 1;
    change_add_address(row, buffer_slice(key), window);
    size_t size = row->size - sizeof window.end_ms;
    buffer_clear(row); /* the size takes the place of the end, which is longer */
    change_add_size(row, size);
    memmove(row->data + row->size, row->data + sizeof window.end_ms, size);
    row->size += size;
    change_add_size(row, has_windows ? count : 0);
    if (has_windows) {
        (void)!bytes_add_u64(row, window.end_ms);
    }
    if (count > 1) {
        (void)!bytes_add_u64(row, time_of(step_ms));
    }
}

void mill_change_item(struct buffer *row, const struct buffer *suffix, uint32_t id,
                      const struct buffer *value)
{
    (void)!buffer_append_byte(row, (uint8_t)id);
    change_add_string(row, buffer_slice(suffix));
    change_add_string(row, buffer_slice(value));
    row->failed =
        row->failed || suffix->failed || value->failed || suffix->size > CHANGE_NAME_BYTES_MAX;
}

void mill_change_order(struct buffer *suffix, const struct buffer *key, bool is_descending)
{
    size_t from = suffix->size;
    key_add_as_element(suffix, buffer_slice(key));
    if (is_descending) {
        invert(suffix, from);
    }
}

/* A tag is followed by the size of a double without the zeros at its end, or by this. */
#define MSGPACK_FOLLOWS 9

void mill_change_number(struct buffer *value, const char *tag, size_t size, double v)
{
    uint64_t bits = double_bits(v);
    size_t zeros = size == 0 ? 0 : bits == 0 ? sizeof bits : (size_t)__builtin_ctzll(bits) / 8;
    if (size > 0) {
        (void)!buffer_append(value, tag, size);
        (void)!buffer_append_byte(value, (uint8_t)(sizeof bits - zeros));
    }
    if (bytes_add_u64(value, bits) == 0) {
        value->size -= zeros;
    }
}

void mill_change_exact(struct buffer *value, const char *tag, size_t size,
                       const struct mill_cell *number)
{
    (void)!buffer_append(value, tag, size);
    (void)!buffer_append_byte(value, MSGPACK_FOLLOWS);
    (void)cell_add_msgpack(number, value);
}

struct mill_cell change_read_number(struct reader *in)
{
    uint8_t count = reader_u8(in);
    if (count < MSGPACK_FOLLOWS) {
        struct slice bytes = reader_bytes(in, count);
        uint64_t bits = 0;
        for (size_t i = 0; i < bytes.size; i++) {
            bits |= (uint64_t)(uint8_t)bytes.data[i] << (56 - 8 * i);
        }
        return (struct mill_cell){.kind = MILL_NUMBER, .len = 1, .u64 = bits};
    }
    size_t size = 0;
    (void)msgpack_next((struct slice){(const char *)in->at, reader_left(in)}, &size);
    struct mill_cell number = number_of_msgpack(reader_bytes(in, size));
    in->failed = in->failed || count > MSGPACK_FOLLOWS || number.kind == MILL_EMPTY;
    return number;
}

void mill_change_version(struct buffer *value, double time_ms, double start_ms, double end_ms,
                         bool is_filled, const struct buffer *key)
{
    unsigned flags = (time_ms != 0 ? HAS_TIME : 0u) | (end_ms != 0 ? HAS_WINDOW : 0u) |
                     (is_filled ? IS_FILLED : 0u) | (key != NULL ? HAS_KEY : 0u);
    buffer_clear(value);
    (void)!buffer_append_byte(value, (uint8_t)flags);
    if (time_ms != 0) {
        (void)!bytes_add_u64(value, time_of(time_ms));
    }
    if (end_ms != 0) {
        (void)!bytes_add_u64(value, time_of(start_ms));
        (void)!bytes_add_u64(value, time_of(end_ms));
    }
    if (key != NULL) {
        change_add_string(value, buffer_slice(key));
    }
}

void mill_change_narrow(struct buffer *version, const struct buffer *value, const char *need,
                        size_t size, uint32_t origin, struct buffer *scratch)
{
    if (value->failed) {
        version->failed = true;
        return;
    }
    version->data[0] = (char)((uint8_t)version->data[0] | origin << ORIGIN_SHIFT);
    if (origin == ORIGIN_COMPUTED) {
        (void)!bytes_add_u64(version, hash_bytes(value->data, value->size));
    }
    narrow_packed(version, buffer_slice(value), (struct slice){need, size}, scratch);
}

/* --- reading and sending rows --- */

bool change_read_version(struct slice bytes, struct change_version *v)
{
    struct reader in = reader_of(bytes);
    uint8_t flags = reader_u8(&in);
    *v = (struct change_version){.is_filled = (flags & IS_FILLED) != 0};
    v->position = (flags & HAS_POSITION) != 0 ? reader_bytes(&in, POSITION_BYTES).data : NULL;
    v->time_ms = (flags & HAS_TIME) != 0 ? reader_u64(&in) : 0;
    if ((flags & HAS_WINDOW) != 0) {
        v->window.start_ms = reader_u64(&in);
        v->window.end_ms = reader_u64(&in);
    }
    v->key = (flags & HAS_KEY) != 0 ? change_read_string(&in) : (struct slice){"", 0};
    v->origin = (enum change_origin)(flags >> ORIGIN_SHIFT);
    v->digest = v->origin == ORIGIN_COMPUTED ? reader_u64(&in) : 0;
    v->value = reader_bytes(&in, reader_left(&in));
    return v->value.size > 0;
}

void change_add_placed(struct buffer *into, struct slice version, const struct input_position *p)
{
    check(version.size > 0 && (version.data[0] & HAS_POSITION) == 0);
    char head[1 + POSITION_BYTES] = {(char)(version.data[0] | HAS_POSITION)};
    position_put(head + 1, p);
    (void)!buffer_append(into, head, sizeof head);
    (void)!buffer_append(into, version.data + 1, version.size - 1);
}

bool change_next_item(struct reader *in, struct change_item *item)
{
    if (reader_left(in) == 0) {
        return false;
    }
    item->id = (enum mill_item_id)reader_u8(in);
    item->suffix = change_read_string(in);
    item->value = change_read_string(in);
    in->failed = in->failed || item->id > MILL_ITEM_ID_HASHED;
    return !in->failed;
}

void change_add_suffix(struct buffer *into, const struct change_item *item, struct slice id)
{
    (void)!buffer_append(into, item->suffix.data, item->suffix.size);
    if (item->id == MILL_ITEM_ID_HASHED) {
        (void)!bytes_add_u16(into, (uint16_t)hash_bytes(id.data, id.size));
    }
    size_t from = into->size;
    if (item->id != MILL_ITEM_NO_ID) {
        (void)!buffer_append(into, id.data, id.size);
    }
    if (item->id == MILL_ITEM_ID_DESCENDING) {
        invert(into, from);
    }
}

/* The scratch buffer begins with the address. Only events have a position: the changes of an id
 * have one sender, and must stay in the order in which it made them. */
static int send_item(struct mill_shuffle *to, const struct change_item *item,
                     const struct change *change, unsigned sign, struct buffer *scratch)
{
    size_t address_size = scratch->size;
    change_add_suffix(scratch, item, change->id);
    size_t key_size = scratch->size;
    (void)!buffer_append_byte(scratch, (uint8_t)sign);
    (void)!buffer_append(scratch, item->value.data, item->value.size);
    check(!scratch->failed);
    uint32_t group = bytes_get_u16(scratch->data + sizeof(uint64_t)) & ~STORE_ELEMENT_GROUP;
    struct shuffle_entry entry = {
        .key = scratch->data,
        .key_size = (uint32_t)key_size,
        .key_group = first_group_of_shard(shard_of_group(group)),
        .order = change->from.order,
        .position = change->from.position,
        .origin = change->origin,
        .cell = {.kind = MILL_PACKED, .len = (uint32_t)(scratch->size - key_size)},
    };
    entry.cell.ptr = scratch->data + key_size;
    scratch->size = address_size;
    return shuffle_add_entry(to, &entry);
}

static void move_window(struct buffer *address, uint64_t step_ms)
{
    char *start = address->data + address->size - sizeof(uint64_t);
    bytes_put_u64(address->data, bytes_get_u64(address->data) + step_ms);
    bytes_put_u64(start, bytes_get_u64(start) + step_ms);
}

int change_send(struct mill_shuffle *to, struct slice row, const struct change *change,
                struct buffer *scratch, struct error *e)
{
    struct reader in = reader_of(row);
    struct slice place = change_read_string(&in);
    uint32_t count = change_read_size(&in);
    uint64_t end_ms = count > 0 ? reader_u64(&in) : 0;
    uint64_t step_ms = count > 1 ? reader_u64(&in) : 0;
    bool is_sound = !in.failed && place.size > sizeof(uint16_t) && count <= UINT16_MAX &&
                    bytes_get_u16(place.data) - STORE_ELEMENT_GROUP < KEY_GROUP_COUNT;
    int rc = 0;
    buffer_clear(scratch);
    (void)!bytes_add_u64(scratch, end_ms);
    (void)!buffer_append(scratch, place.data, place.size);
    for (uint32_t left = count > 0 ? count : 1; left > 0 && is_sound && rc == 0; left--) {
        struct reader items = in;
        struct change_item item;
        unsigned sign = change->sign | (left > 1 ? CHANGE_HAS_LATER : 0);
        while (rc == 0 && change_next_item(&items, &item)) {
            rc = send_item(to, &item, change, sign, scratch);
        }
        is_sound = !items.failed && rc != MILL_ELIMIT;
        if (left > 1) {
            move_window(scratch, step_ms);
        }
    }
    if (!is_sound) {
        return error_set(e, MILL_ECORRUPT, "a changing row in the data directory is damaged");
    }
    if (rc != 0) {
        *e = to->error;
    }
    return rc;
}
