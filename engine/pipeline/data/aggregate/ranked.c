#include "pipeline/data/aggregate/ranked.h"

#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/numbers.h"
#include "pipeline/data/order.h"

/* The fields of an entry. */
enum { VALUE, TIME, EPOCH, BLOCK, PLACE, SCORE, NUMBER, IS_PACKED, FIELD_COUNT };

static int compare_numbers(double a, double b)
{
    return a < b ? -1 : a > b;
}

int ranked_compare_scores(const struct ranked *a, const struct ranked *b)
{
    int order = compare_numbers(b->score, a->score);
    order = order == 0 ? compare_numbers(b->rest, a->rest) : order;
    return order == 0 && order_is_by_key(a->rest) ? slice_compare(b->by, a->by) : order;
}

int ranked_compare(const struct ranked *a, const struct ranked *b)
{
    int order = ranked_compare_scores(a, b);
    for (uint32_t i = 0; i < 4 && order == 0; i++) {
        order = compare_numbers(a->place[i], b->place[i]);
    }
    return order == 0 ? compare_numbers(a->number, b->number) : order;
}

/* --- writing --- */

static bool is_container(struct slice value)
{
    uint32_t count = 0;
    return msgpack_array_header(value.data, value.size, &count) > 0 ||
           msgpack_map_header(value.data, value.size, &count) > 0;
}

void ranked_add(struct buffer *into, const struct ranked *rank, const struct mill_cell *value)
{
    struct slice bytes = {value->ptr, value->len};
    bool is_packed = value->kind == MILL_RECORD || is_container(bytes);
    mill_pack_array(into, is_packed ? FIELD_COUNT : IS_PACKED);
    if (value->kind == MILL_RECORD) {
        msgpack_add_packed_record(into, bytes);
    } else if (is_packed) {
        mill_pack_string(into, bytes.data, bytes.size);
    } else {
        (void)!buffer_append(into, bytes.data, bytes.size);
    }
    for (uint32_t i = 0; i < 4; i++) {
        mill_pack_number(into, rank->place[i]);
    }
    if (order_is_by_key(rank->rest)) {
        mill_pack_string(into, rank->by.data, rank->by.size);
    } else {
        number_add_split(into, (struct split_number){rank->score, rank->rest});
    }
    mill_pack_number(into, rank->number);
    if (is_packed) {
        mill_pack_boolean(into, true);
    }
}

/* --- reading --- */

/*
 * Finds the fields of an entry. Lua writes an entry without a value as a map, keyed by the numbers
 * of the fields.
 * @param entry  more bytes may follow  @return the entry's size; 0 if it is damaged
 */
static size_t read_fields(struct slice entry, struct slice fields[FIELD_COUNT])
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(entry.data, entry.size, &count);
    bool is_map = at == 0;
    at = is_map ? msgpack_map_header(entry.data, entry.size, &count) : at;
    for (uint32_t i = 0; i < count && at > 0; i++) {
        uint32_t place = i;
        if (is_map) {
            struct mill_cell number = cell_of_msgpack(msgpack_next(entry, &at));
            bool is_place =
                number.kind == MILL_NUMBER && number.num >= 1 && number.num <= FIELD_COUNT;
            place = is_place ? (uint32_t)number.num - 1 : FIELD_COUNT;
        }
        struct slice field = msgpack_next(entry, &at);
        if (place >= FIELD_COUNT || field.size == 0) {
            return 0;
        }
        fields[place] = field;
    }
    return at;
}

static bool read_number(struct slice field, double *number)
{
    struct mill_cell cell = cell_of_msgpack(field);
    *number = cell.kind == MILL_NUMBER ? cell.num : 0;
    return cell.kind == MILL_NUMBER;
}

static bool read_score(struct slice field, struct ranked *rank)
{
    struct split_number score;
    if (number_read_split(field, &score)) {
        rank->score = score.near;
        rank->rest = score.rest;
        return !order_is_by_key(score.rest);
    }
    struct mill_cell key = cell_of_msgpack(field);
    if (key.kind != MILL_STRING) {
        return false;
    }
    rank->score = rank->rest = ORDER_BY_KEY;
    rank->by = cell_slice(&key);
    return true;
}

bool ranked_next(struct slice entries, size_t *at, struct ranked *rank)
{
    struct slice fields[FIELD_COUNT] = {{0}};
    struct slice rest = {entries.data + *at, entries.size - *at};
    *rank = (struct ranked){.bytes = {rest.data, read_fields(rest, fields)}};
    *at += rank->bytes.size;
    bool good = rank->bytes.size > 0;
    for (uint32_t i = 0; i < 4 && good; i++) {
        good = read_number(fields[TIME + i], &rank->place[i]);
    }
    bool has_number = fields[NUMBER].size > 0;
    return good && read_score(fields[SCORE], rank) &&
           (!has_number || read_number(fields[NUMBER], &rank->number));
}

struct mill_cell ranked_value(const struct ranked *rank)
{
    struct slice fields[FIELD_COUNT] = {{0}};
    size_t size = read_fields(rank->bytes, fields);
    check(size > 0);
    struct mill_cell value = cell_of_msgpack(fields[VALUE]);
    bool is_packed = fields[IS_PACKED].size > 0 && value.kind == MILL_STRING;
    return is_packed ? cell_of_msgpack((struct slice){value.ptr, value.len}) : value;
}
