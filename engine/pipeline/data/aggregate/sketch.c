#include "pipeline/data/aggregate/sketch.h"

#include <math.h>

#include "base/check.h"

#define COUNT_MAX 0x1p53

void sketch_add_to_histogram(union sketch *s, const double *bounds, uint32_t n, double v,
                             struct arena *arena)
{
    uint32_t first = 0;
    while (n > 0) {
        uint32_t half = n / 2;
        bool is_above = v > bounds[first + half];
        first = is_above ? first + half + 1 : first;
        n = is_above ? n - half - 1 : half;
    }
    bins_add(&s->bins, first, 1, arena);
}

void sketch_read_histogram(struct slice bytes, uint32_t n, double *counts)
{
    struct bin_reader r = bins_read(bytes);
    struct bin bin;
    memset(counts, 0, (n + 1) * sizeof *counts);
    while (bins_next(&r, &bin)) {
        counts[bin.index < n ? bin.index : n] += (double)bin.value;
    }
    for (uint32_t i = 1; i <= n; i++) {
        counts[i] += counts[i - 1];
    }
}

static enum bins_rule rule_of(enum sketch_kind kind)
{
    return kind == SKETCH_STDDEV ? BINS_DIGITS : BINS_SUM;
}

void sketch_write(enum sketch_kind kind, union sketch *s, struct buffer *into)
{
    if (kind == SKETCH_PERCENTILE) {
        percentile_write(&s->percentile, into);
    } else if (kind == SKETCH_APPROX_DISTINCT) {
        hyperloglog_write(&s->hyperloglog, into);
    } else if (kind == SKETCH_EXACT_PERCENTILE) {
        exact_percentile_write(&s->exact, into);
    } else {
        bins_write(&s->bins, rule_of(kind), into);
    }
}

bool sketch_is_sound(enum sketch_kind kind, struct slice bytes, double count)
{
    if (!(count >= 1 && count <= COUNT_MAX) || count != floor(count)) {
        return false;
    }
    if (kind == SKETCH_HISTOGRAM) {
        struct bins_totals t = bins_totals_of(bytes);
        return t.is_sound && t.sum == count;
    }
    if (kind == SKETCH_EXACT_PERCENTILE) {
        return exact_percentile_is_sound(bytes, count);
    }
    return kind == SKETCH_PERCENTILE        ? percentile_is_sound(bytes, count)
           : kind == SKETCH_APPROX_DISTINCT ? hyperloglog_is_sound(bytes)
                                            : deviation_is_sound(bytes);
}

/* --- merging --- */

void sketch_space_deinit(struct sketch_space *space)
{
    buffer_deinit(&space->halves[0]);
    buffer_deinit(&space->halves[1]);
}

static void merge_two(enum sketch_kind kind, struct slice a, struct slice b, struct buffer *into)
{
    if (kind == SKETCH_PERCENTILE) {
        percentile_merge(a, b, into);
    } else if (kind == SKETCH_APPROX_DISTINCT) {
        hyperloglog_merge(a, b, into);
    } else if (kind == SKETCH_EXACT_PERCENTILE) {
        exact_percentile_merge(a, b, into);
    } else {
        bins_merge(a, b, rule_of(kind), into);
    }
}

/* Merges adjacent sketches in pairs. @return how many sketches are left */
static uint32_t halve(enum sketch_kind kind, struct slice *list, uint32_t count,
                      struct buffer *into)
{
    uint32_t left = 0;
    into->max = SIZE_MAX / 2;
    buffer_clear(into);
    int rc = buffer_reserve(into, 1); /* so that an empty sketch has an address */
    for (uint32_t i = 0; i < count && rc == 0; i += 2) {
        size_t before = into->size;
        if (i + 1 < count) {
            merge_two(kind, list[i], list[i + 1], into);
        } else {
            rc = buffer_append(into, list[i].data, list[i].size);
        }
        list[left++].size = into->size - before;
    }
    check(rc == 0 && !into->failed);
    const char *at = into->data;
    for (uint32_t i = 0; i < left; at += list[i++].size) {
        list[i].data = at;
    }
    return left;
}

/*
 * Merges in rounds, so that a sliding window's many small panes are not each added to a large sum.
 */
struct slice sketch_merge(enum sketch_kind kind, struct slice *list, uint32_t count,
                          struct sketch_space *space)
{
    for (uint32_t round = 0; count > 1; round++) {
        count = halve(kind, list, count, &space->halves[round % 2]);
    }
    return list[0];
}
