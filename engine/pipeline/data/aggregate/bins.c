#include "pipeline/data/aggregate/bins.h"

#include <stdlib.h>

#include "pipeline/data/varint.h"

#define BITS_MIN            2
#define BIN_BYTES_MAX       15 /* two varints */
#define SORTED_BY_INSERTION 16

/* --- the table --- */

static void grow(struct bins *b, struct arena *arena)
{
    struct bins old = *b;
    b->bits = old.table == NULL ? BITS_MIN : old.bits + 1;
    b->table = arena_alloc(arena, sizeof *b->table << b->bits);
    memset(b->table, 0, sizeof *b->table << b->bits);
    for (uint32_t i = 0; old.table != NULL && i < 1u << old.bits; i++) {
        if (old.table[i].value != 0) {
            *bins_place(b, old.table[i].index) = old.table[i];
        }
    }
}

void bins_insert(struct bins *b, uint32_t index, uint64_t value, struct arena *arena)
{
    /* About half of the places stay free; in the smallest table, one place. */
    if (b->table == NULL || b->count > 1u << (b->bits - 1)) {
        grow(b, arena);
    }
    *bins_place(b, index) = (struct bin){.value = value, .index = index};
    b->count++;
}

/* --- writing --- */

struct bin_writer {
    struct buffer *into;
    enum bins_rule rule;
    uint32_t next; /* the least index that may follow */
    uint32_t count;
    uint64_t carry; /* of digits */
    uint32_t carry_at;
};

static void put(struct bin_writer *w, uint32_t index, uint64_t value)
{
    struct buffer *b = w->into;
    if (buffer_reserve(b, BIN_BYTES_MAX) != 0) {
        b->failed = true;
        return;
    }
    b->size = (size_t)(varint_put(varint_put(b->data + b->size, index - w->next), value) - b->data);
    w->next = index + 1;
    w->count++;
}

static void put_digit(struct bin_writer *w, uint64_t value)
{
    uint64_t low = (value & UINT32_MAX) + (w->carry & UINT32_MAX);
    w->carry = (value >> 32) + (w->carry >> 32) + (low >> 32);
    if ((low & UINT32_MAX) != 0) {
        put(w, w->carry_at, low & UINT32_MAX);
    }
    w->carry_at++;
}

/* Writes the carried digits that belong before `index`. */
static void put_carry(struct bin_writer *w, uint32_t index)
{
    while (w->carry != 0 && w->carry_at < index) {
        put_digit(w, 0);
    }
}

static void write_bin(struct bin_writer *w, struct bin bin)
{
    if (w->rule != BINS_DIGITS) {
        put(w, bin.index, bin.value);
        return;
    }
    put_carry(w, bin.index);
    w->carry_at = bin.index;
    put_digit(w, bin.value);
}

static int compare_bins(const void *a, const void *b)
{
    uint32_t left = ((const struct bin *)a)->index;
    uint32_t right = ((const struct bin *)b)->index;
    return (left > right) - (left < right);
}

static void sort(struct bin *list, uint32_t count)
{
    if (count > SORTED_BY_INSERTION) {
        qsort(list, count, sizeof *list, compare_bins);
        return;
    }
    for (uint32_t i = 1; i < count; i++) {
        struct bin bin = list[i];
        uint32_t at = i;
        for (; at > 0 && list[at - 1].index > bin.index; at--) {
            list[at] = list[at - 1];
        }
        list[at] = bin;
    }
}

void bins_write(struct bins *b, enum bins_rule rule, struct buffer *into)
{
    struct bin_writer w = {.into = into, .rule = rule};
    for (uint32_t from = 0, to = 0; to < b->count; from++) {
        if (b->table[from].value != 0) {
            b->table[to++] = b->table[from];
        }
    }
    sort(b->table, b->count);
    for (uint32_t i = 0; i < b->count; i++) {
        write_bin(&w, b->table[i]);
    }
    put_carry(&w, UINT32_MAX);
    *b = (struct bins){0};
}

/* --- reading --- */

struct bin_reader bins_read(struct slice list)
{
    struct bin_reader r = {.next = 0};
    reader_init(&r.in, list.size == 0 ? "" : list.data, list.size);
    return r;
}

bool bins_next(struct bin_reader *r, struct bin *bin)
{
    if (r->in.failed || r->in.at == r->in.end) {
        return false;
    }
    uint64_t gap = varint_read(&r->in);
    bin->value = varint_read(&r->in);
    bin->index = (uint32_t)(r->next + gap);
    r->in.failed = r->in.failed || gap > INT32_MAX || r->next + gap > INT32_MAX || bin->value == 0;
    r->next += gap + 1;
    return !r->in.failed;
}

struct bins_totals bins_totals_of(struct slice list)
{
    struct bins_totals t = {0};
    struct bin_reader r = bins_read(list);
    struct bin bin;
    while (bins_next(&r, &bin)) {
        t.count++;
        t.last_index = bin.index;
        t.largest = bin.value > t.largest ? bin.value : t.largest;
        t.sum += (double)bin.value;
    }
    t.is_sound = !r.in.failed;
    return t;
}

uint32_t bins_merge(struct slice a, struct slice b, enum bins_rule rule, struct buffer *into)
{
    struct bin_writer w = {.into = into, .rule = rule};
    struct bin_reader left = bins_read(a);
    struct bin_reader right = bins_read(b);
    struct bin x = {0};
    struct bin y = {0};
    bool has_x = bins_next(&left, &x);
    bool has_y = bins_next(&right, &y);
    while (has_x || has_y) {
        bool takes_x = has_x && (!has_y || x.index <= y.index);
        bool takes_y = has_y && (!has_x || y.index <= x.index);
        struct bin bin = takes_x ? x : y;
        if (takes_x && takes_y) {
            uint64_t largest = x.value > y.value ? x.value : y.value;
            bin.value = rule == BINS_LARGEST ? largest : x.value + y.value;
        }
        write_bin(&w, bin);
        has_x = takes_x ? bins_next(&left, &x) : has_x;
        has_y = takes_y ? bins_next(&right, &y) : has_y;
    }
    put_carry(&w, UINT32_MAX);
    return w.count;
}

void bins_subtract(struct slice a, struct slice b, enum bins_rule rule, struct buffer *into)
{
    struct bin_writer w = {.into = into, .rule = BINS_SUM};
    struct bin_reader left = bins_read(a);
    struct bin_reader right = bins_read(b);
    struct bin x = {0};
    struct bin y = {0};
    bool has_x = bins_next(&left, &x);
    bool has_y = bins_next(&right, &y);
    uint64_t borrow = 0;
    for (uint32_t index = 0; has_x; index++) {
        if (borrow == 0) {
            index = has_y && y.index < x.index ? y.index : x.index;
        }
        uint64_t value = x.index == index ? x.value : 0;
        uint64_t taken = borrow + (has_y && y.index == index ? y.value : 0);
        borrow = rule == BINS_DIGITS && taken > value;
        value += borrow << 32;
        if (value > taken) {
            put(&w, index, value - taken);
        }
        has_x = x.index == index ? bins_next(&left, &x) : has_x;
        has_y = has_y && y.index == index ? bins_next(&right, &y) : has_y;
    }
}
