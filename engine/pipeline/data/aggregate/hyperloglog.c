#include "pipeline/data/aggregate/hyperloglog.h"

#include <math.h>

#define BITS        14
#define SPARSE_BITS 31
#define REGISTERS   (1u << BITS)
#define RANK_MAX    (64 - BITS + 1) /* all other bits are 0 */

enum form { SPARSE, DENSE };

/* The place of the first 1 after so many bits, counted from 1. */
static uint8_t rank_of(uint64_t hash, int bits)
{
    return (uint8_t)(__builtin_clzll(hash << bits | (uint64_t)1 << (bits - 1)) + 1);
}

static void raise_register(uint8_t *registers, uint64_t hash)
{
    uint8_t *at = &registers[hash >> (64 - BITS)];
    uint8_t rank = rank_of(hash, BITS);
    *at = rank > *at ? rank : *at;
}

/* Returns a hash that gives this bin, and so the same register and rank as the original hash. */
static uint64_t hash_of(struct bin bin)
{
    uint64_t first = (uint64_t)1 << (64 - SPARSE_BITS);
    return bin.index * first | first >> bin.value;
}

static void make_dense(struct hyperloglog *h, struct arena *arena)
{
    h->registers = arena_alloc(arena, REGISTERS);
    memset(h->registers, 0, REGISTERS);
    for (uint32_t i = 0; i < 1u << h->bins.bits; i++) {
        if (h->bins.table[i].value != 0) {
            raise_register(h->registers, hash_of(h->bins.table[i]));
        }
    }
}

void hyperloglog_add(struct hyperloglog *h, uint64_t hash, struct arena *arena)
{
    if (h->registers != NULL) {
        raise_register(h->registers, hash);
        return;
    }
    uint32_t index = (uint32_t)(hash >> (64 - SPARSE_BITS));
    uint8_t rank = rank_of(hash, SPARSE_BITS);
    struct bin *bin = bins_find(&h->bins, index);
    if (bin != NULL) {
        bin->value = rank > bin->value ? rank : bin->value;
        return;
    }
    bins_insert(&h->bins, index, rank, arena);
    if (h->bins.count > HYPERLOGLOG_SPARSE_MAX) {
        make_dense(h, arena);
    }
}

/* --- bytes --- */

static struct slice body_of(struct slice bytes)
{
    return slice_after(bytes, 1);
}

static void add_form(struct buffer *into, enum form form)
{
    into->failed = buffer_append_byte(into, (uint8_t)form) != 0 || into->failed;
}

static void add_dense(struct buffer *into, const uint8_t *registers)
{
    add_form(into, DENSE);
    into->failed = buffer_append(into, registers, REGISTERS) != 0 || into->failed;
}

void hyperloglog_write(struct hyperloglog *h, struct buffer *into)
{
    if (h->registers != NULL) {
        add_dense(into, h->registers);
        return;
    }
    add_form(into, SPARSE);
    bins_write(&h->bins, BINS_LARGEST, into);
}

static void raise_registers(uint8_t *restrict registers, struct slice bytes)
{
    if (bytes.data[0] == DENSE) {
        const uint8_t *own = (const uint8_t *)bytes.data + 1;
        for (uint32_t i = 0; i < REGISTERS; i++) {
            registers[i] = own[i] > registers[i] ? own[i] : registers[i];
        }
        return;
    }
    struct bin_reader r = bins_read(body_of(bytes));
    struct bin bin;
    while (bins_next(&r, &bin)) {
        raise_register(registers, hash_of(bin));
    }
}

void hyperloglog_merge(struct slice a, struct slice b, struct buffer *into)
{
    if (a.data[0] == SPARSE && b.data[0] == SPARSE) {
        size_t before = into->size;
        add_form(into, SPARSE);
        if (bins_merge(body_of(a), body_of(b), BINS_LARGEST, into) <= HYPERLOGLOG_SPARSE_MAX) {
            return;
        }
        into->size = before;
    }
    uint8_t registers[REGISTERS] = {0};
    raise_registers(registers, a);
    raise_registers(registers, b);
    add_dense(into, registers);
}

bool hyperloglog_is_sound(struct slice bytes)
{
    if (bytes.size == 1 + REGISTERS && bytes.data[0] == DENSE) {
        uint8_t largest = 0;
        for (uint32_t i = 1; i <= REGISTERS; i++) {
            largest = (uint8_t)bytes.data[i] > largest ? (uint8_t)bytes.data[i] : largest;
        }
        return largest > 0 && largest <= RANK_MAX;
    }
    if (bytes.size < 2 || bytes.data[0] != SPARSE) {
        return false;
    }
    struct bins_totals t = bins_totals_of(body_of(bytes));
    return t.is_sound && t.count <= HYPERLOGLOG_SPARSE_MAX && t.largest <= 64 - SPARSE_BITS + 1;
}

/* --- the estimate: algorithm 6 of the paper, with its names --- */

/* For the share of registers that are 0, which is below 1. */
static double sigma(double x)
{
    double y = 1;
    double z = x;
    double before = -1;
    while (z != before) {
        x *= x;
        before = z;
        z += x * y;
        y += y;
    }
    return z;
}

/* For the share of registers that are not full. */
static double tau(double x)
{
    if (x == 0 || x == 1) {
        return 0;
    }
    double y = 1;
    double z = 1 - x;
    double before = -1;
    while (z != before) {
        x = sqrt(x);
        before = z;
        y /= 2;
        z -= (1 - x) * (1 - x) * y;
    }
    return z / 3;
}

double hyperloglog_estimate(struct slice bytes)
{
    if (bytes.data[0] == SPARSE) {
        return bins_totals_of(body_of(bytes)).count;
    }
    uint32_t counts[UINT8_MAX + 1] = {0};
    for (uint32_t i = 1; i <= REGISTERS; i++) {
        counts[(uint8_t)bytes.data[i]]++;
    }
    const double m = REGISTERS;
    double z = m * tau(1 - counts[RANK_MAX] / m);
    for (int k = RANK_MAX - 1; k >= 1; k--) {
        z = (z + counts[k]) / 2;
    }
    z += m * sigma(counts[0] / m);
    /*
     * A dense sketch has had more values than the sparse limit, and a running count must not fall.
     */
    return fmax(round(m * m / (2 * M_LN2 * z)), HYPERLOGLOG_SPARSE_MAX + 1);
}
