#include "pipeline/state/store_neighbors.h"

#include "base/limits.h"
#include "pipeline/data/key.h"

#define KEYS_MIN        64 /* fewer keys do not repay the walk's first seek, which uses no filter */
#define PAUSE_MAX       64u       /* lookups without a walk, after walks that did not pay */
#define REMOVALS_MAX    64        /* passed in one step */
#define VALUE_BYTES_MAX (4 * MIB) /* of all copies */

/* Costs, as the bytes that could be read in the same time. */
#define STEP_COST   64
#define SEARCH_COST 2048
#define MISS_COST   256 /* of a search that only asks filters */
#define TRIAL_COST  8192

/* Returns how many entries the thread's iterators have passed, with the versions and removals that
 * they do not show. */
static uint64_t count_passed(rocksdb_perfcontext_t *counters)
{
    return rocksdb_perfcontext_metric(counters, rocksdb_internal_key_skipped_count) +
           rocksdb_perfcontext_metric(counters, rocksdb_internal_delete_skipped_count);
}

/* @return how many keys are answered */
static uint32_t walk(rocksdb_iterator_t *at, rocksdb_perfcontext_t *counters,
                     struct store_lookup *l, const struct store_asked *a, struct arena *values)
{
    size_t saved = TRIAL_COST;
    size_t spent = 0;
    bool is_used = false; /* whether the walk's current entry was wanted */
    uint32_t i = 0;
    rocksdb_iter_seek(at, a->keys[0], a->sizes[0]);
    uint64_t passed = count_passed(counters);
    while (i < a->count && spent <= saved && rocksdb_iter_valid(at)) {
        struct slice key;
        struct slice value;
        key.data = rocksdb_iter_key(at, &key.size);
        value.data = rocksdb_iter_value(at, &value.size);
        int order = key_compare(key.data, key.size, a->keys[i], a->sizes[i]);
        if (order < 0) {
            size_t bytes = key.size + value.size;
            uint64_t before = passed;
            rocksdb_iter_next(at);
            passed = count_passed(counters);
            size_t versions = passed > before ? (size_t)(passed - before) : 1;
            spent += versions * (STEP_COST + bytes) - (is_used ? bytes : 0);
            is_used = false;
        } else if (order > 0) {
            saved += MISS_COST;
            i++;
        } else if (values->bytes + value.size <= VALUE_BYTES_MAX) {
            const char *copy = value.size == 0 ? "" : arena_copy(values, value.data, value.size);
            l->found[a->places[i++]] = (struct slice){copy, value.size};
            saved += SEARCH_COST;
            is_used = true;
        } else {
            break;
        }
    }
    return i;
}

/* Two threads may count down from the same value, which is harmless: the pause is only a hint. */
static bool is_paused(struct rocksdb_store *s)
{
    unsigned left = atomic_load(&s->lookups_without_walk);
    if (left > 0) {
        atomic_store(&s->lookups_without_walk, left - 1);
    }
    return left > 0;
}

/* The pause doubles with each failure in a row. So a few sparse lookups do not stop the walks of
 * the dense ones between them. */
static void note_walk(struct rocksdb_store *s, bool has_paid)
{
    unsigned last = atomic_load(&s->last_walk_pause);
    unsigned pause = has_paid ? 0 : last == 0 ? 1 : 2 * last;
    pause = pause < PAUSE_MAX ? pause : PAUSE_MAX;
    atomic_store(&s->last_walk_pause, pause);
    atomic_store(&s->lookups_without_walk, pause);
}

uint32_t store_neighbors_find(struct rocksdb_store *s, struct store_lookup *l,
                              const struct store_asked *a, struct arena *values)
{
    if (l->family != STORE_STATE || a->count < KEYS_MIN || is_paused(s)) {
        return 0;
    }
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_max_skippable_internal_keys(options, REMOVALS_MAX);
    rocksdb_readoptions_set_background_purge_on_iterator_cleanup(options, 1);
    rocksdb_iterator_t *at = rocksdb_create_iterator_cf(s->db, options, store_handle(s, l->family));
    rocksdb_set_perf_level(rocksdb_enable_count);
    rocksdb_perfcontext_t *counters = rocksdb_perfcontext_create();
    uint32_t answered = walk(at, counters, l, a, values);
    rocksdb_perfcontext_destroy(counters);
    rocksdb_iter_destroy(at);
    rocksdb_readoptions_destroy(options);
    uint32_t found = 0;
    for (uint32_t i = 0; i < answered; i++) {
        found += l->found[a->places[i]].data != NULL;
    }
    note_walk(s, found >= KEYS_MIN / 2);
    return answered;
}
