/*
 * lookup: gives each record the answer for its key. One task has all records of the epoch, so that
 * only one client asks the server.
 *
 *     records ─► their different keys ─► known_keys.h, or outcomes.h ─► outcomes by key
 *        └──────────────────────────────────────────────────────────────┴─► answer_field.h
 *
 * If keys and outcomes fit in memory, a hash table joins them with the records. Else the records'
 * numbers are sorted by key, and with the outcomes by number again.
 *
 * The records go on in *portions*, which are cut by their numbers alone, and whose positions keep
 * them in order. If all is in memory, each portion is a task of a second pass, so that all workers
 * share the portions. Else the first task gives the portions one after the other, with the same
 * results.
 *
 * A shuffled record is a sequence of msgpack values: the encoded key to look up, the encoded key of
 * its pair (either may be empty), its time or its window's start, its window's end, and its value.
 *
 * Records whose answer is known pass through the stage too, because they would otherwise overtake
 * the other records.
 */
#include <string.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "operators/lookups/answer_cache.h"
#include "operators/lookups/answer_field.h"
#include "operators/lookups/known_keys.h"
#include "operators/lookups/lookup_form.h"
#include "operators/lookups/outcomes.h"
#include "operators/lookups/walk.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/script/letters/route_text.h"
#include "pipeline/stage/shard.h"

#define PORTION_RECORDS_MIN 2048
#define AHEAD               ((size_t)6) /* records between two steps of prefetching */

/* A bit of mill_group.left, which the loop reads. The other bit is GROUP_LACKS_KEY. */
#define HAS_FAILED 1u /* `state` has the reason */

struct listed_record {
    const char *bytes; /* in a worker's shuffle */
    uint32_t size;
    uint32_t key; /* the key's number among the known keys; 0: the record has no key */
};

struct lookup {
    struct stage_server server;
    struct asking asking;
    bool has_room; /* the following are initialized */
    struct outcomes outcomes;
    struct known_keys known;
    struct mill_shuffle by_key;
    struct mill_shuffle by_number;

    /* The current run. Its second pass reads only the following fields and `known`. */
    uint32_t shard; /* of its first task */
    uint64_t count; /* of records */
    bool is_listed; /* no shuffle has spilled, so `records` has all records */
    struct listed_record *records;
    uint32_t record_capacity;
    uint64_t portion_size;
};

/* A task that passes records on. */
struct giving {
    const struct lookup *l;
    struct stage_chunk *c;
    struct answer_field field;
    uint64_t number; /* of the next record */
    uint64_t portion_end;
};

static int open_lookup(const struct graph_stage *stage, const struct stage_server_options *options,
                       struct stage_server **result, struct error *e)
{
    struct lookup *l = memory_zero(1, sizeof *l);
    *result = &l->server;
    return asking_open(&l->asking, &l->server, &stage->settings, options, e);
}

static void make_room(struct lookup *l, const struct host *h)
{
    size_t bytes_max = h->stages[h->position.source].shuffle.bytes_max;
    uint64_t keys_max = failpoint_limit("TIDEMILL_TEST_LOOKUP_KEYS", LIMIT_LOOKUP_KEYS_IN_MEMORY);
    outcomes_init(&l->outcomes, h->options.spill_folder, bytes_max);
    known_keys_init(&l->known, (uint32_t)keys_max);
    shuffle_init(&l->by_key, h->options.spill_folder, bytes_max);
    shuffle_init(&l->by_number, h->options.spill_folder, bytes_max);
    l->has_room = true;
}

static void close_lookup(struct stage_server *server)
{
    struct lookup *l = (struct lookup *)server;
    if (l->has_room) {
        outcomes_deinit(&l->outcomes);
        known_keys_deinit(&l->known);
        shuffle_deinit(&l->by_key);
        shuffle_deinit(&l->by_number);
    }
    memory_free(l->records);
    asking_close(&l->asking);
    memory_free(l);
}

/* --- the records --- */

static struct walk walk_records(const struct stage_task *t)
{
    return (struct walk){.shuffles = t->shuffles,
                         .count = t->worker_count,
                         .shards = SHARDS_ALL & ~t->ignored_shards};
}

static struct slice bytes_of(const struct walk *records)
{
    return (struct slice){records->entry->cell.ptr, records->entry->cell.len};
}

/* next_key and next_time run several times for each record, so common forms have a fast path. */
static struct slice next_key(struct slice bytes, size_t *at)
{
    check(*at < bytes.size);
    size_t size = (size_t)(uint8_t)bytes.data[*at] - MSGPACK_SHORT_STRING;
    if (size <= MSGPACK_SHORT_STRING_MAX && size < bytes.size - *at) {
        *at += 1 + size;
        return (struct slice){bytes.data + *at - size, size};
    }
    struct mill_cell cell = cell_of_msgpack(msgpack_next(bytes, at));
    check(cell.kind == MILL_STRING);
    return (struct slice){cell.ptr, cell.len};
}

static double next_time(struct slice bytes, size_t *at)
{
    check(*at < bytes.size);
    uint8_t first = (uint8_t)bytes.data[*at];
    if (first == 0) {
        *at += 1;
        return 0;
    }
    if (first == MSGPACK_UINT64 && sizeof(uint64_t) < bytes.size - *at) {
        *at += 1 + sizeof(uint64_t);
        return (double)bytes_get_u64(bytes.data + *at - sizeof(uint64_t));
    }
    return cell_of_msgpack(msgpack_next(bytes, at)).num;
}

static struct slice key_of(const struct walk *records)
{
    size_t at = 0;
    return next_key(bytes_of(records), &at);
}

static const struct mill_cell no_value = {.kind = MILL_NUMBER};

/* The result of collecting the records' keys. */
struct collected {
    struct answer_cache cache;
    bool fits;      /* `known` has all keys */
    uint64_t count; /* of different keys, if `fits` */
    uint64_t hits;  /* keys whose answers `known` has */
};

/* Put a key whose answer is not known into by_key, at least once.
 * @param number  out: among the known keys; 0: the record has no key */
static int collect_key(struct lookup *l, struct collected *found, struct slice bytes,
                       uint32_t *number, struct error *e)
{
    size_t at = 0;
    struct slice key = next_key(bytes, &at);
    *number = 0;
    enum known_kind kind =
        key.size == 0 ? KNOWN_AGAIN : known_keys_meet(&l->known, &found->cache, key, number);
    found->count += kind != KNOWN_AGAIN;
    if (kind == KNOWN_FRESH && found->hits++ < ASKING_WITNESSES) {
        asking_note_answered(&l->asking, key);
    } else if (kind == KNOWN_FULL) {
        found->fits = false;
        known_keys_clear(&l->known);
    }
    bool is_wanted = kind == KNOWN_MISSING || kind == KNOWN_FULL;
    return is_wanted ? outcomes_add_entry(&l->by_key, key, found->count, &no_value, e) : 0;
}

/* Until its key is collected, a listed record has the key's hash in place of its number. */
static void list_record(struct lookup *l, const struct walk *records)
{
    uint32_t i = (uint32_t)l->count;
    struct slice bytes = bytes_of(records);
    struct slice key = key_of(records);
    uint32_t hash = key.size > 0 ? (uint32_t)hash_key(key.data, key.size) : 0;
    l->records = memory_room(l->records, i, &l->record_capacity, sizeof *l->records);
    l->records[i] = (struct listed_record){bytes.data, (uint32_t)bytes.size, hash};
}

static int collect_listed(struct lookup *l, struct collected *found, struct error *e)
{
    int rc = 0;
    for (uint64_t i = 0; i < l->count && rc == 0; i++) {
        struct listed_record *r = &l->records[i];
        if (i + 3 * AHEAD < l->count) {
            __builtin_prefetch(r[2 * AHEAD].bytes);
            known_keys_expect(&l->known, r[3 * AHEAD].key, r[2 * AHEAD].key, r[AHEAD].key);
        }
        rc = collect_key(l, found, (struct slice){r->bytes, r->size}, &r->key, e);
    }
    return rc;
}

static int collect_keys(struct lookup *l, const struct stage_chunk *c, struct collected *found,
                        struct error *e)
{
    OWNED_WALK records = walk_records(c->task);
    int rc = 0;
    *found = (struct collected){.cache = answer_cache_of(c->stage, c->task), .fits = true};
    for (l->count = 0; rc >= 0 && (rc = walk_next(&records, e)) == 1; l->count++) {
        uint32_t number = 0;
        if (l->is_listed) {
            list_record(l, &records);
        } else {
            rc = collect_key(l, found, bytes_of(&records), &number, e);
        }
    }
    return rc == 0 && l->is_listed ? collect_listed(l, found, e) : rc;
}

/*
 * Find the outcomes.
 * @param fits  out: `known` has all outcomes; else the rest are in l->outcomes.found
 */
static int find_outcomes(struct lookup *l, const struct stage_chunk *c, bool *fits, struct error *e)
{
    bool is_repeated = outcomes_are_repeated(&l->outcomes, &c->h->epoch);
    struct collected found;
    known_keys_begin(&l->known);
    bool had_keys = l->known.set.count > 0;
    int rc = collect_keys(l, c, &found, e);
    if (rc == 0 && !found.fits && had_keys) {
        known_keys_clear(&l->known);
        shuffle_clear(&l->by_key);
        rc = collect_keys(l, c, &found, e);
    }
    shuffle_seal(&l->by_key);
    l->server.hits += is_repeated ? 0 : found.hits;
    rc = rc == 0 ? outcomes_find(&l->outcomes, &l->by_key, &l->asking, c, e) : rc;
    const struct mill_shuffle *outcomes = l->outcomes.found;
    *fits = found.fits && outcomes->run_count == 0;
    for (uint32_t i = 0; rc == 0 && *fits && i < outcomes->count; i++) {
        const struct shuffle_entry *entry = &outcomes->entries[i];
        known_keys_set(&l->known, (struct slice){entry->key, entry->key_size},
                       outcome_of(&entry->cell));
    }
    return rc;
}

/* --- more keys than fit --- */

static int sort_by_key(struct lookup *l, const struct stage_task *t, struct error *e)
{
    OWNED_WALK records = walk_records(t);
    int rc = 0;
    shuffle_clear(&l->by_key);
    for (uint64_t number = 0; rc >= 0 && (rc = walk_next(&records, e)) == 1; number++) {
        struct slice key = key_of(&records);
        struct outcome outcome;
        bool is_wanted = key.size > 0 && !known_keys_get(&l->known, key, &outcome);
        rc = is_wanted ? outcomes_add_entry(&l->by_key, key, number, &no_value, e) : 0;
    }
    shuffle_seal(&l->by_key);
    return rc;
}

/*
 * Move `found` to `key`. Both walks have the same keys, so `key` is the current or the next entry.
 * @return 1, or an error
 */
static int move_to_key(struct walk *found, struct slice key, struct error *e)
{
    check(found->entry != NULL);
    struct slice at = walk_key(found);
    int rc = key_compare(at.data, at.size, key.data, key.size) == 0 ? 1 : walk_next(found, e);
    check(rc != 0);
    return rc;
}

/* Give by_number the outcome of each record that by_key has. */
static int sort_by_number(struct lookup *l, struct error *e)
{
    static const struct slice one_key = {GLOBAL_KEY, sizeof GLOBAL_KEY - 1};
    struct mill_shuffle *by_key = &l->by_key;
    OWNED_WALK numbers = {.shuffles = &by_key, .count = 1, .shards = SHARDS_ALL};
    OWNED_WALK found = {.shuffles = &l->outcomes.found, .count = 1, .shards = SHARDS_ALL};
    int rc = walk_next(&found, e);
    while (rc >= 0 && (rc = walk_next(&numbers, e)) == 1) {
        uint64_t number = numbers.entry->origin;
        rc = move_to_key(&found, walk_key(&numbers), e);
        rc = rc == 1 ? outcomes_add_entry(&l->by_number, one_key, number, &found.entry->cell, e)
                     : rc;
    }
    shuffle_seal(&l->by_number);
    return rc;
}

/* --- giving the records on --- */

static void leave_out(const struct lookup *l, struct stage_chunk *c)
{
    struct mill_counter *head = &c->h->counts.heads[c->task->stage];
    if (head->filtered++ == 0) {
        log_warn("%s: a trial asks for at most %d keys, for %d seconds; it leaves out the records "
                 "of other keys, unless their answer is cached",
                 l->asking.options.label, LIMIT_LOOKUP_TRIAL_KEYS, LIMIT_LOOKUP_TRIAL_MS / 1000);
    }
    head->out++;
}

static void add_record(struct giving *to, struct slice bytes, struct outcome outcome)
{
    struct stage_chunk *c = to->c;
    size_t at = 0;
    struct slice key = next_key(bytes, &at);
    struct slice own = next_key(bytes, &at);
    struct slice shown = own.size > 0   ? own
                         : key.size > 0 ? key
                                        : (struct slice){GLOBAL_KEY, sizeof GLOBAL_KEY - 1};
    struct mill_group *g = stage_chunk_add_group(c, shown.data, (uint32_t)shown.size);
    g->start_ms = next_time(bytes, &at);
    g->end_ms = next_time(bytes, &at);
    g->ordinal = (uint32_t)c->groups_run + c->group_count;
    g->left = own.size == 0 && c->stage->is_keyed ? GROUP_LACKS_KEY : 0;
    g->count = 1;
    struct slice value = {bytes.data + at, bytes.size - at};
    struct mill_cell cell;
    if (outcome.kind == OUTCOME_FAILED && to->l->asking.on_error != LOOKUP_NIL) {
        outcome.bytes.data = arena_copy(&c->h->arena, outcome.bytes.data, outcome.bytes.size);
        g->state = cell_bytes(MILL_STRING, outcome.bytes);
        g->left |= HAS_FAILED;
        cell = cell_of_msgpack(value);
    } else {
        outcome.bytes.size = outcome.kind == OUTCOME_FOUND ? outcome.bytes.size : 0;
        cell = answer_field_set(&to->field, value, outcome.bytes);
    }
    stage_chunk_add_cell(c, &cell, true);
}

/* @return 1, or an error */
static int next_outcome(struct walk *sorted, struct outcome *outcome, struct error *e)
{
    int rc = walk_next(sorted, e);
    check(rc != 0);
    if (rc == 1) {
        *outcome = outcome_of(&sorted->entry->cell);
    }
    return rc;
}

static void begin_portion(struct giving *to)
{
    const struct stage_task *t = to->c->task;
    uint64_t left = to->l->count - to->number;
    to->portion_end = to->number + (left < to->l->portion_size ? left : to->l->portion_size);
    if (to->l->portion_size < to->l->count) {
        host_set_order(to->c->h,
                       STAGE_ORDER(t->stage, SHARD_COUNT + to->number / to->l->portion_size));
        host_set_partition(to->c->h, t->shard);
        to->c->groups_run = to->number;
        for (uint32_t i = 0; i < to->c->h->graph->stage_count; i++) {
            /* repartition continues from where the previous portion ends */
            to->c->h->stages[i].shuffle.next_partition = t->shard + to->number;
        }
    }
}

static int give(struct giving *to, struct slice bytes, struct outcome outcome, struct error *e)
{
    if (to->number >= to->portion_end) {
        begin_portion(to);
    }
    if (outcome.kind == OUTCOME_LEFT_OUT) {
        leave_out(to->l, to->c);
    } else {
        add_record(to, bytes, outcome);
    }
    bool is_last = ++to->number == to->portion_end;
    return is_last || stage_chunk_is_full(to->c) ? stage_chunk_flush(to->c, e) : 0;
}

static const struct outcome no_outcome = {.kind = OUTCOME_NOT_FOUND};

static int give_listed(struct giving *to, uint64_t end, struct error *e)
{
    int rc = 0;
    while (rc == 0 && to->number < end) {
        const struct listed_record *r = &to->l->records[to->number];
        if (to->number + 2 * AHEAD < end) {
            __builtin_prefetch(r[AHEAD].bytes);
            __builtin_prefetch(r[AHEAD].bytes + r[AHEAD].size - 1);
            known_keys_expect_outcome(&to->l->known, r[2 * AHEAD].key, r[AHEAD].key);
        }
        rc = give(to, (struct slice){r->bytes, r->size},
                  r->key == 0 ? no_outcome : known_keys_outcome(&to->l->known, r->key), e);
    }
    return rc;
}

/* @param sorted  the outcomes of the keys that `known` lacks, one for each record */
static int give_walking(struct giving *to, struct walk *sorted, struct error *e)
{
    const struct known_keys *known = &to->l->known;
    OWNED_WALK records = walk_records(to->c->task);
    int rc = 0;
    while (rc >= 0 && (rc = walk_next(&records, e)) == 1) {
        struct slice key = key_of(&records);
        struct outcome outcome = no_outcome;
        if (key.size > 0 && !known_keys_get(known, key, &outcome)) {
            rc = next_outcome(sorted, &outcome, e);
        }
        rc = rc == 1 ? give(to, bytes_of(&records), outcome, e) : rc;
    }
    return rc;
}

/* --- a run --- */

static void begin_run(struct lookup *l, const struct stage_chunk *c)
{
    if (!l->has_room) {
        make_room(l, c->h);
    }
    l->shard = c->task->shard;
    l->is_listed = !shard_has_spilled(c->task);
}

static int run_first_pass(struct lookup *l, struct giving *to, struct error *e)
{
    struct stage_chunk *c = to->c;
    bool fits = false;
    begin_run(l, c);
    int rc = find_outcomes(l, c, &fits, e);
    uint64_t even = (l->count + SHARD_COUNT - 1) / SHARD_COUNT;
    bool has_portions = c->stage->is_global && !asking_is_limited(&l->asking);
    l->portion_size = !has_portions                ? UINT64_MAX
                      : even > PORTION_RECORDS_MIN ? even
                                                   : PORTION_RECORDS_MIN;
    if (rc == 0 && fits && l->is_listed) {
        bool is_shared = c->task->worker_count > 1 && l->portion_size < l->count;
        c->h->stages[c->task->stage].second_pass.until_ms = is_shared ? 0 : WATERMARK_NONE;
        rc = is_shared ? 0 : give_listed(to, l->count, e);
    } else if (rc == 0) {
        struct mill_shuffle *by_number = &l->by_number;
        OWNED_WALK sorted = {.shuffles = &by_number, .count = 1, .shards = SHARDS_ALL};
        rc = fits ? 0 : sort_by_key(l, c->task, e);
        rc = rc == 0 && !fits ? sort_by_number(l, e) : rc;
        rc = rc == 0 ? give_walking(to, &sorted, e) : rc;
    }
    shuffle_clear(&l->by_key);
    shuffle_clear(&l->by_number);
    return rc;
}

/*
 * The task's shard is the number of its portion. The portion runs under the first task's shard,
 * which seeds math.random.
 */
static int run_second_pass(const struct lookup *l, struct giving *to, struct error *e)
{
    const struct stage_task *task = to->c->task;
    struct stage_task first = *task;
    first.shard = l->shard;
    to->c->task = &first;
    to->number = task->shard * l->portion_size;
    uint64_t end = to->number + l->portion_size;
    int rc = give_listed(to, end < l->count ? end : l->count, e);
    to->c->task = task;
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct lookup *l = (struct lookup *)c->task->server;
    struct giving to = {.l = l, .c = c};
    answer_field_init(&to.field, settings_text(&c->stage->settings, "into"),
                      settings_text(&c->stage->settings, "decimals"));
    int rc = c->task->is_second_pass ? run_second_pass(l, &to, e) : run_first_pass(l, &to, e);
    answer_field_deinit(&to.field);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    struct answer_cache cache = answer_cache_of(stage, t);
    return !answer_cache_has_expired(&cache);
}

const struct stage_ops stage_lookups = {
    .name = "lookups",
    .form_of = lookup_form_of,
    .has_values = true,
    .has_one_task = true,
    .open = open_lookup,
    .close = close_lookup,
    .run = run,
    .is_idle = is_idle,
};
