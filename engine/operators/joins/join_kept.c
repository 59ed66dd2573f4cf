#include "operators/joins/join_kept.h"

#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/ffi.h"
#include "base/memory.h"

/* The first byte of a header. */
#define FORM_UNTIMED 2 /* of 0.2.0: its parts lack from_ms and to_ms */
#define FORM         3
#define FORM_LONG    4 /* the count of its parts is a u32 before them, and each has its piece */
#define FORM_SKEWED  5 /* as FORM_LONG, with skew_ms after that count */

#define RECORD_HEADER_BYTES 21
#define HEADER_BYTES        26
#define UNTIMED_PART_BYTES  41
#define PART_BYTES          57
#define LONG_PART_BYTES     61
#define SHORT_PARTS_MAX     64
#define IS_RIGHT            1
#define IS_MATCHED          2
#define HAS_POSITION        4

const struct value_type join_value_type = {.indexed_at = 1, .goes_unseen = true};

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the records that a join keeps are damaged");
}

static void put_double(char *at, double v)
{
    bytes_put_u64(at, double_bits(v));
}

static void put_times(char bytes[JOIN_TIMES_BYTES], double time_ms, double until_ms)
{
    put_double(bytes, time_ms);
    put_double(bytes + 8, until_ms);
}

struct slice join_times_take(struct slice cell, double *time_ms, double *until_ms)
{
    *time_ms = bytes_get_double(cell.data);
    *until_ms = bytes_get_double(cell.data + 8);
    return (struct slice){cell.data + JOIN_TIMES_BYTES, cell.size - JOIN_TIMES_BYTES};
}

void mill_join_begin(struct buffer *value, double time_ms, double until_ms)
{
    buffer_clear(value);
    int rc = buffer_reserve(value, JOIN_TIMES_BYTES);
    check(rc == 0);
    put_times(value->data, time_ms, until_ms);
    value->size = JOIN_TIMES_BYTES;
}

static size_t head_size(bool has_position)
{
    return RECORD_HEADER_BYTES + (has_position ? POSITION_BYTES : 0);
}

size_t join_record_size(const struct join_record *r)
{
    return head_size(r->position.partition != 0) + r->value.size;
}

int join_record_add(struct buffer *b, const struct join_record *r)
{
    if (buffer_reserve(b, join_record_size(r)) != 0) {
        return MILL_ELIMIT;
    }
    char *at = b->data + b->size;
    bool has_position = r->position.partition != 0;
    at[0] = (char)((r->side == 1 ? IS_RIGHT : 0) | (r->is_matched ? IS_MATCHED : 0) |
                   (has_position ? HAS_POSITION : 0));
    bytes_put_u32(at + 1, (uint32_t)r->value.size);
    put_times(at + 5, r->time_ms, r->until_ms);
    if (has_position) {
        position_put(at + RECORD_HEADER_BYTES, &r->position);
    }
    memcpy(at + head_size(has_position), r->value.data, r->value.size);
    b->size += join_record_size(r);
    return 0;
}

int join_record_next(struct slice records, size_t *at, struct join_record *r, struct error *e)
{
    if (*at == records.size) {
        return 0;
    }
    const char *from = records.data + *at;
    size_t left = records.size - *at;
    bool has_position = (from[0] & HAS_POSITION) != 0;
    size_t head = head_size(has_position);
    if (left < head || left - head < bytes_get_u32(from + 1)) {
        return damaged(e);
    }
    *r = (struct join_record){
        .time_ms = bytes_get_double(from + 5),
        .until_ms = bytes_get_double(from + 13),
        .value = {from + head, bytes_get_u32(from + 1)},
        .part = JOIN_LOOSE,
        .side = (from[0] & IS_RIGHT) != 0,
        .is_matched = (from[0] & IS_MATCHED) != 0,
    };
    if (has_position) {
        r->position = position_get(from + RECORD_HEADER_BYTES);
    }
    *at += head + r->value.size;
    return 1;
}

static void put_part(char *at, const struct join_part *p)
{
    at[0] = (char)p->side;
    bytes_put_u64(at + 1, p->number);
    bytes_put_u32(at + 9, p->size);
    bytes_put_u32(at + 13, p->count);
    put_double(at + 17, p->least_ms);
    put_double(at + 25, p->last_ms);
    put_double(at + 33, p->lonely_ms);
    put_times(at + UNTIMED_PART_BYTES, p->from_ms, p->to_ms);
    bytes_put_u32(at + PART_BYTES, p->piece);
}

static struct join_part get_part(const char *at, int form)
{
    bool has_times = form != FORM_UNTIMED;
    return (struct join_part){
        .side = at[0] != 0,
        .number = bytes_get_u64(at + 1),
        .piece = form == FORM_LONG ? bytes_get_u32(at + PART_BYTES) : 0,
        .is_stored = true,
        .size = bytes_get_u32(at + 9),
        .count = bytes_get_u32(at + 13),
        .least_ms = bytes_get_double(at + 17),
        .last_ms = bytes_get_double(at + 25),
        .lonely_ms = bytes_get_double(at + 33),
        .from_ms = has_times ? bytes_get_double(at + UNTIMED_PART_BYTES) : -(double)INFINITY,
        .to_ms = has_times ? bytes_get_double(at + UNTIMED_PART_BYTES + 8) : (double)INFINITY,
    };
}

void join_header_deinit(struct join_header *h)
{
    memory_free(h->parts);
}

void join_header_add_part(struct join_header *h, struct join_part part)
{
    h->parts = memory_room(h->parts, h->part_count, &h->part_capacity, sizeof part);
    h->parts[h->part_count++] = part;
}

int join_header_read(struct slice value, struct join_header *h, struct error *e)
{
    int form = value.size >= HEADER_BYTES ? value.data[0] : 0;
    bool is_skewed = form == FORM_SKEWED;
    form = is_skewed ? FORM_LONG : form;
    size_t at = HEADER_BYTES + (form == FORM_LONG ? sizeof(uint32_t) : 0) +
                (is_skewed ? sizeof(double) : 0);
    if (form < FORM_UNTIMED || form > FORM_LONG || value.size < at) {
        return damaged(e);
    }
    size_t part_bytes = form == FORM        ? PART_BYTES
                        : form == FORM_LONG ? LONG_PART_BYTES
                                            : UNTIMED_PART_BYTES;
    uint32_t count =
        form == FORM_LONG ? bytes_get_u32(value.data + HEADER_BYTES) : (uint8_t)value.data[17];
    if (value.size - at < count * part_bytes) {
        return damaged(e);
    }
    h->indexed_ms = bytes_get_u64(value.data + 1);
    h->closed_ms = bytes_get_double(value.data + 9);
    h->within_ms = bytes_get_double(value.data + 18);
    h->skew_ms = is_skewed ? bytes_get_double(value.data + at - sizeof(double)) : 0;
    for (h->part_count = 0; h->part_count < count; at += part_bytes) {
        join_header_add_part(h, get_part(value.data + at, form));
    }
    h->loose = slice_after(value, at);
    return 0;
}

int join_header_add(struct buffer *b, const struct join_header *h)
{
    char bytes[LONG_PART_BYTES];
    bool is_skewed = h->skew_ms != 0;
    bool is_long = is_skewed || h->part_count > SHORT_PARTS_MAX;
    for (uint32_t i = 0; i < h->part_count && !is_long; i++) {
        is_long = h->parts[i].piece > 0;
    }
    bytes[0] = is_skewed ? FORM_SKEWED : is_long ? FORM_LONG : FORM;
    bytes_put_u64(bytes + 1, h->indexed_ms);
    put_double(bytes + 9, h->closed_ms);
    bytes[17] = (char)(is_long ? 0 : h->part_count);
    put_double(bytes + 18, h->within_ms);
    int rc = buffer_append(b, bytes, HEADER_BYTES);
    rc = rc == 0 && is_long ? bytes_add_u32(b, h->part_count) : rc;
    rc = rc == 0 && is_skewed ? bytes_add_u64(b, double_bits(h->skew_ms)) : rc;
    for (uint32_t i = 0; i < h->part_count && rc == 0; i++) {
        put_part(bytes, &h->parts[i]);
        rc = buffer_append(b, bytes, is_long ? LONG_PART_BYTES : PART_BYTES);
    }
    return rc;
}
