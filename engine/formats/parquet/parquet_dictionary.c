#include "formats/parquet/parquet_dictionary.h"

#include "base/hash.h"
#include "base/memory.h"

#define BYTES_MAX   (2 * MIB) /* a reader holds the dictionaries of all its columns */
#define VALUES_MIN  16        /* fewer do not pay for the header of another page */
#define REPEATS_MIN 3         /* of a value, on average */
#define PROBES_MAX  256       /* only values that were made to collide need more */

struct parquet_bucket {
    uint32_t end; /* of the value in `values`; 0: the bucket is free */
    uint32_t size;
    uint32_t number;
};

void parquet_dictionary_deinit(struct parquet_dictionary *d)
{
    buffer_deinit(&d->values);
    memory_free(d->numbers);
    memory_free(d->buckets);
}

/* @return the number of buckets, a power of two */
static uint32_t prepare(struct parquet_dictionary *d, uint32_t values)
{
    uint32_t buckets = VALUES_MIN;
    while (buckets < values / REPEATS_MIN * 2) {
        buckets *= 2;
    }
    if (values > d->capacity) {
        d->capacity = values;
        d->numbers = memory_grow(d->numbers, values * sizeof *d->numbers);
        d->buckets = memory_grow(d->buckets, buckets * sizeof *d->buckets);
    }
    memset(d->buckets, 0, buckets * sizeof *d->buckets);
    d->count = 0;
    d->values.max = BYTES_MAX;
    buffer_clear(&d->values);
    return buckets;
}

/* Find or add a value. It is inlined so that numbers are hashed and compared without a call.
 * @return NULL: there is no room */
static inline __attribute__((always_inline)) const struct parquet_bucket *
find(struct parquet_dictionary *d, uint32_t mask, const char *value, size_t size)
{
    uint64_t hash = hash_bytes(value, size);
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        struct parquet_bucket *b = &d->buckets[(hash + i) & mask];
        if (b->end == 0) {
            if (buffer_append(&d->values, value, size) != 0) {
                return NULL;
            }
            *b = (struct parquet_bucket){(uint32_t)d->values.size, (uint32_t)size, d->count++};
            return b;
        }
        if (b->size == size && memcmp(d->values.data + b->end - size, value, size) == 0) {
            return b;
        }
    }
    return NULL;
}

bool parquet_dictionary_build(struct parquet_dictionary *d, const struct parquet_column *c)
{
    if (c->count < VALUES_MIN || c->type == PARQUET_BOOLEAN) {
        return false;
    }
    uint32_t mask = prepare(d, c->count) - 1;
    uint32_t count_max = c->count / REPEATS_MIN;
    const char *at = c->values.data;
    for (uint32_t i = 0; i < c->count; i++) {
        size_t size = parquet_value_size(c->type, at);
        const struct parquet_bucket *b = size != sizeof(uint64_t)
                                             ? find(d, mask, at, size)
                                             : find(d, mask, at, sizeof(uint64_t));
        if (b == NULL || d->count > count_max) {
            return false;
        }
        d->numbers[i] = b->number;
        at += size;
    }
    return true;
}
