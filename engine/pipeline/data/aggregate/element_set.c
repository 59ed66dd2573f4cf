#include "pipeline/data/aggregate/element_set.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define HEAD_BYTES 2 /* size of the value */

/* The first eight bytes of a value, as a number that sorts like them. */
static uint64_t prefix_of(struct slice value)
{
    if (value.size >= sizeof(uint64_t)) {
        return bytes_get_u64(value.data);
    }
    uint8_t first[sizeof(uint64_t)] = {0};
    memcpy(first, value.data, value.size);
    return bytes_get_u64(first);
}

static int compare(const struct element *a, const struct element *b)
{
    if (a->prefix != b->prefix) {
        return a->prefix < b->prefix ? -1 : 1;
    }
    return slice_compare(a->value, b->value);
}

static int compare_elements(const void *left, const void *right)
{
    return compare(left, right);
}

/* Writes an element; the caller has reserved the room. */
static char *write(char *at, const struct element *e, uint32_t width)
{
    bytes_put_u16(at, (uint16_t)(e->value.size - 1));
    memcpy(at + HEAD_BYTES, e->value.data, e->value.size);
    at += HEAD_BYTES + e->value.size;
    for (uint32_t i = 0; i < width; i++) {
        *at++ = (char)(e->bits >> 8 * i);
    }
    return at;
}

void element_set_add(struct element *list, uint32_t count, uint32_t width, struct buffer *into)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < count; i++) {
        check(list[i].value.size > 0 && list[i].value.size - 1 <= UINT16_MAX);
        list[i].prefix = prefix_of(list[i].value);
        bytes += HEAD_BYTES + list[i].value.size + width;
    }
    if (count == 0 || buffer_reserve(into, bytes) != 0) {
        return; /* a full buffer has failed */
    }
    qsort(list, count, sizeof *list, compare_elements);
    char *at = into->data + into->size;
    for (uint32_t i = 0; i < count; i++) {
        while (i + 1 < count && compare(&list[i], &list[i + 1]) == 0) {
            list[i + 1].bits |= list[i].bits;
            i++;
        }
        at = write(at, &list[i], width);
    }
    into->size = (size_t)(at - into->data);
}

bool element_set_next(struct reader *in, uint32_t width, struct element *element)
{
    size_t left = (size_t)(in->end - in->at);
    size_t size = left < HEAD_BYTES ? 0 : (size_t)bytes_get_u16(in->at) + 1;
    if (size == 0 || left < HEAD_BYTES + size + width) {
        in->failed = in->failed || left > 0;
        return false;
    }
    element->value = (struct slice){(const char *)in->at + HEAD_BYTES, size};
    element->prefix = prefix_of(element->value);
    in->at += HEAD_BYTES + size;
    element->bits = 0;
    for (uint32_t i = 0; i < width; i++) {
        element->bits |= (uint64_t)*in->at++ << 8 * i;
    }
    return true;
}

/* --- uniting --- */

void element_space_deinit(struct element_space *space)
{
    buffer_deinit(&space->halves[0]);
    buffer_deinit(&space->halves[1]);
}

/* @param at  has room for both  @return the end of what was written */
static char *unite_two(struct slice left, struct slice right, uint32_t width, char *at)
{
    struct element x;
    struct element y;
    struct reader a = reader_of(left);
    struct reader b = reader_of(right);
    bool has_x = element_set_next(&a, width, &x);
    bool has_y = element_set_next(&b, width, &y);
    while (has_x && has_y) {
        int order = compare(&x, &y);
        if (order == 0) {
            x.bits |= y.bits;
            has_y = element_set_next(&b, width, &y);
        }
        at = write(at, order <= 0 ? &x : &y, width);
        if (order <= 0) {
            has_x = element_set_next(&a, width, &x);
        } else {
            has_y = element_set_next(&b, width, &y);
        }
    }
    for (; has_x; has_x = element_set_next(&a, width, &x)) {
        at = write(at, &x, width);
    }
    for (; has_y; has_y = element_set_next(&b, width, &y)) {
        at = write(at, &y, width);
    }
    return at;
}

/* Unites adjacent sets, so that half as many are left. No input set may lie in `into`. */
static uint32_t unite_pairs(struct slice *sets, uint32_t count, uint32_t width, struct buffer *into)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < count; i++) {
        bytes += sets[i].size;
    }
    into->max = SIZE_MAX / 2;
    buffer_clear(into);
    int rc = buffer_reserve(into, bytes);
    check(rc == 0);
    char *at = into->data;
    for (uint32_t i = 0; i < count; i += 2) {
        struct slice other = i + 1 < count ? sets[i + 1] : (struct slice){0};
        char *end = unite_two(sets[i], other, width, at);
        sets[i / 2] = (struct slice){at, (size_t)(end - at)};
        at = end;
    }
    return (count + 1) / 2;
}

struct slice element_set_unite(struct slice *sets, uint32_t count, uint32_t width,
                               struct element_space *space)
{
    uint32_t left = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (sets[i].size > 0) {
            sets[left++] = sets[i];
        }
    }
    for (int half = 0; left > 1; half = 1 - half) {
        left = unite_pairs(sets, left, width, &space->halves[half]);
    }
    return left == 0 ? (struct slice){0} : sets[0];
}
