#include "operators/lookups/outcomes.h"

#include <string.h>

#include "base/check.h"
#include "operators/lookups/answer_cache.h"
#include "operators/lookups/walk.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/recorded_answers.h"
#include "pipeline/stage/types/state_map.h"

#define KEYS_BYTES_MAX (4 * MIB) /* of one lookup in the store, or one call of the server */

void outcomes_init(struct outcomes *o, const char *spill_folder, size_t bytes_max)
{
    *o = (struct outcomes){memory_alloc(sizeof *o->found), memory_alloc(sizeof *o->spare), 0, 0};
    shuffle_init(o->found, spill_folder, bytes_max);
    shuffle_init(o->spare, spill_folder, bytes_max);
}

void outcomes_deinit(struct outcomes *o)
{
    shuffle_deinit(o->found);
    shuffle_deinit(o->spare);
    memory_free(o->found);
    memory_free(o->spare);
}

int outcomes_add_entry(struct mill_shuffle *s, struct slice key, uint64_t origin,
                       const struct mill_cell *cell, struct error *e)
{
    struct shuffle_entry entry = shuffle_entry_of(key);
    entry.origin = origin;
    entry.cell = *cell;
    int rc = shuffle_put(s, &entry, e);
    check(rc == 0 || s->error.code != 0); /* an answer is no larger than a record */
    return rc;
}

struct search {
    struct asking *asking;
    struct answer_cache cache;
    int64_t time_ms;
    struct mill_shuffle *into;
    struct walk earlier; /* the outcomes of the previous run */
    bool is_repeated;
    bool is_limited;
    struct buffer bytes;

    /* Keys that are to be looked up in the store. */
    struct state_lookup stored;
    uint64_t places[STAGE_CHUNK_GROUPS_MAX];

    /* Keys that are to be asked for. */
    struct arena missing_keys;
    struct slice *missing;
    int64_t *expired_ms; /* the times of their expired answers in the store */
    uint32_t missing_count;
};

static int add(struct search *s, struct slice key, const struct outcome *outcome, struct error *e)
{
    buffer_clear(&s->bytes);
    char head[OUTCOME_HEAD_BYTES] = {(char)outcome->kind, (char)outcome->is_stored};
    bytes_put_u64(head + 2, (uint64_t)outcome->asked_ms);
    int rc = buffer_append(&s->bytes, head, sizeof head);
    rc = rc == 0 ? buffer_append(&s->bytes, outcome->bytes.data, outcome->bytes.size) : rc;
    check(rc == 0);
    struct mill_cell cell = cell_bytes(MILL_PACKED, buffer_slice(&s->bytes));
    return outcomes_add_entry(s->into, key, 0, &cell, e);
}

static int add_new(struct search *s, struct slice key, const struct outcome *outcome,
                   int64_t expired_ms, struct error *e)
{
    bool is_answer = outcome->kind == OUTCOME_FOUND || outcome->kind == OUTCOME_NOT_FOUND;
    struct recorded_answer noted = {(uint8_t)outcome->kind, s->cache.now_ms, outcome->bytes, 0};
    recorded_answers_note(s->asking->server->answers, key, &noted);
    if (is_answer) {
        answer_cache_put(&s->cache, key, outcome, expired_ms);
    }
    return add(s, key, outcome, e);
}

/* --- keys that the cache does not have --- */

static int take(void *context, uint32_t index, const struct outcome *outcome, struct error *e)
{
    struct search *s = context;
    return add_new(s, s->missing[index], outcome, s->expired_ms[index], e);
}

static int ask_missing(struct search *s, struct error *e)
{
    struct asking_keys keys = {s->missing, s->missing_count, s->time_ms, take, s};
    int rc = asking_run(s->asking, &keys, e);
    s->missing_count = 0;
    arena_reset(&s->missing_keys);
    return rc;
}

/* Keys come in the order of a shuffle. @return 1: s->earlier is at the key; 0; or an error */
static int find_earlier(struct search *s, struct slice key, struct error *e)
{
    struct shuffle_entry wanted = shuffle_entry_of(key);
    while (s->earlier.entry != NULL) {
        int order = shuffle_compare(s->earlier.entry, &wanted);
        int rc = order < 0 ? walk_next(&s->earlier, e) : order == 0;
        if (order >= 0 || rc < 0) {
            return rc;
        }
    }
    return 0;
}

/* In a fork: find the answer that the job got in this batch, or in a batch within `ttl`. */
static bool find_recorded(const struct search *s, struct slice key, struct outcome *outcome)
{
    const struct recorded_answers *all = s->asking->server->answers;
    const struct recorded_answer *a = recorded_answers_find(all, key);
    if (a == NULL || a->kind > OUTCOME_FAILED) {
        return false;
    }
    *outcome = (struct outcome){.kind = (enum outcome_kind)a->kind, .bytes = a->bytes};
    return a->batch == all->batch ||
           (a->kind != OUTCOME_FAILED && answer_cache_is_fresh(&s->cache, a->asked_ms));
}

static int add_missing(struct search *s, struct slice key, uint64_t place, int64_t expired_ms,
                       struct error *e)
{
    int rc = find_earlier(s, key, e);
    if (rc == 1) {
        struct outcome outcome = outcome_of(&s->earlier.entry->cell);
        return add_new(s, key, &outcome, expired_ms, e);
    }
    if (rc != 0) {
        return rc;
    }
    struct outcome recorded;
    if (find_recorded(s, key, &recorded)) {
        return add_new(s, key, &recorded, expired_ms, e);
    }
    if (s->is_limited && place > LIMIT_LOOKUP_TRIAL_KEYS) {
        return add(s, key, &(struct outcome){.kind = OUTCOME_LEFT_OUT}, e);
    }
    s->missing[s->missing_count] = arena_slice(&s->missing_keys, key);
    s->expired_ms[s->missing_count++] = expired_ms;
    bool is_full =
        s->missing_count == LIMIT_LOOKUP_KEYS_AT_ONCE || s->missing_keys.bytes > KEYS_BYTES_MAX;
    return is_full ? ask_missing(s, e) : 0;
}

/* --- the cache --- */

static int read_stored(struct search *s, struct error *e)
{
    int rc = state_lookup_run(&s->stored, e);
    uint32_t hits = 0;
    for (uint32_t i = 0; i < s->stored.count && rc == 0; i++) {
        struct slice key = state_lookup_key(&s->stored, i);
        struct outcome outcome;
        int64_t asked_ms = 0;
        rc = answer_cache_read(&s->cache, s->stored.found[i], &outcome, &asked_ms, e);
        if (rc == 1) {
            if (hits++ < ASKING_WITNESSES) {
                asking_note_answered(s->asking, key);
            }
            rc = add(s, key, &outcome, e);
        } else if (rc == 0) {
            rc = add_missing(s, key, s->places[i], asked_ms, e);
        }
    }
    s->asking->server->hits += s->is_repeated ? 0 : hits;
    state_lookup_clear(&s->stored);
    return rc;
}

static bool is_last_stored(const struct search *s, struct slice key)
{
    return s->stored.count > 0 &&
           slice_equal(state_lookup_key(&s->stored, s->stored.count - 1), key);
}

static int search_all(struct search *s, struct mill_shuffle *keys, struct error *e)
{
    OWNED_WALK w = {.shuffles = &keys, .count = 1, .shards = SHARDS_ALL};
    int rc = walk_next(&s->earlier, e);
    while (rc >= 0 && (rc = walk_next(&w, e)) == 1) {
        if (is_last_stored(s, walk_key(&w))) {
            continue;
        }
        if (s->stored.count >= s->stored.wanted || s->stored.arena.bytes > KEYS_BYTES_MAX) {
            rc = read_stored(s, e);
        }
        uint32_t place = state_lookup_add(&s->stored, key_item_at(AREA_VALUE, 0, walk_key(&w)));
        s->places[place] = w.entry->origin;
    }
    rc = rc == 0 ? read_stored(s, e) : rc;
    return rc == 0 ? ask_missing(s, e) : rc;
}

bool outcomes_are_repeated(const struct outcomes *o, const struct host_epoch *epoch)
{
    return o->epoch == epoch->number && o->time_ms == epoch->time_ms;
}

int outcomes_find(struct outcomes *o, struct mill_shuffle *keys, struct asking *a,
                  const struct stage_chunk *c, struct error *e)
{
    const struct host_epoch *epoch = &c->h->epoch;
    bool is_repeated = outcomes_are_repeated(o, epoch);
    OWNED struct slice *missing = memory_alloc(LIMIT_LOOKUP_KEYS_AT_ONCE * sizeof *missing);
    OWNED int64_t *expired_ms = memory_alloc(LIMIT_LOOKUP_KEYS_AT_ONCE * sizeof *expired_ms);
    struct search s = {
        .asking = a,
        .cache = answer_cache_of(c->stage, c->task),
        .time_ms = epoch->time_ms,
        .into = o->spare,
        .earlier = {.shuffles = &o->found, .count = 1, .shards = is_repeated ? SHARDS_ALL : 0},
        .is_repeated = is_repeated,
        .is_limited = asking_is_limited(a),
        .bytes = {.max = SIZE_MAX},
        .missing = missing,
        .expired_ms = expired_ms,
    };
    state_lookup_init(&s.stored, STATE_OF(c->task), STAGE_CHUNK_GROUPS_MAX);
    int rc = answer_cache_remove_expired(&s.cache, e);
    rc = rc == 0 ? search_all(&s, keys, e) : rc;
    walk_close(&s.earlier);
    state_lookup_deinit(&s.stored);
    arena_deinit(&s.missing_keys);
    buffer_deinit(&s.bytes);
    if (rc == 0) {
        *o = (struct outcomes){s.into, o->found, epoch->number, epoch->time_ms};
    }
    shuffle_clear(o->spare);
    return rc;
}
