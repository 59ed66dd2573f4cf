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
 * them in order. With several workers, the portions are the tasks of a second pass. Else the first
 * task gives them one after the other, with the same results.
 *
 *     in memory   all tasks search their records' keys ─► the last finds outcomes ─► all give
 *     on disk     the first pass finds outcomes ─► each task reads a portion in turn, and gives it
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
#define TAKEN_BYTES_MAX     (16 * MIB)  /* of a portion that was on disk */

/* A bit of mill_group.left, which the loop reads. The other bit is GROUP_LACKS_KEY. */
#define HAS_FAILED 1u /* `state` has the reason */

struct listed_record {
    const char *bytes; /* in a worker's shuffle */
    uint32_t size;
    uint8_t parsed_size; /* as in its entry */
    bool is_found;       /* its key was known before this run */
    /* The key's number among the known keys; 0: the record has no key. Until a key that was not
     * found is collected: the lower half of its hash. */
    uint32_t key;
    struct carried from;
};

struct lookup {
    struct stage_server server;
    struct asking asking;
    bool has_room; /* the following are initialized */
    struct outcomes outcomes;
    struct known_keys known;
    struct mill_shuffle by_key;
    struct mill_shuffle by_number;

    /* The current run. */
    struct stage_task first; /* its first task */
    struct mill_shuffle *shuffles[LIMIT_WORKERS_MAX];
    uint64_t count; /* of records */
    bool is_listed; /* no shuffle has spilled, so `records` has all records */
    bool fits;      /* `known` has all outcomes */
    struct listed_record *records;
    uint32_t record_capacity;
    uint64_t portion_size;

    /* What the tasks of its second pass change, under the lock. */
    pthread_mutex_t lock;
    pthread_cond_t found;
    uint64_t claimed;   /* records that some task searches, or has searched */
    uint64_t searched;  /* records */
    bool has_outcomes;  /* or `error` */
    struct error error; /* its code is 0 if nothing has failed */
    struct mill_shuffle *sorted_shuffle;
    struct walk unread; /* the records, unless they are given from `records` */
    struct walk sorted; /* the outcomes of the keys that `known` lacks, one for each record */
    uint64_t read;      /* records of `unread` */
};

/* A task that passes records on. */
struct giving {
    const struct lookup *l;
    struct stage_chunk *c;
    struct answer_field field;
    uint64_t number; /* of the next record */
    uint64_t portion_end;
    struct slice parsed; /* fields of the next record; only listed records have them */
};

static int open_lookup(const struct graph_stage *stage, const struct stage_server_options *options,
                       struct stage_server **result, struct error *e)
{
    struct lookup *l = memory_zero(1, sizeof *l);
    *result = &l->server;
    pthread_mutex_init(&l->lock, NULL);
    pthread_cond_init(&l->found, NULL);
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

static void end_reading(struct lookup *l)
{
    walk_close(&l->unread);
    walk_close(&l->sorted);
    shuffle_clear(&l->by_key);
    shuffle_clear(&l->by_number);
}

static void close_lookup(struct stage_server *server)
{
    struct lookup *l = (struct lookup *)server;
    if (l->has_room) {
        end_reading(l);
        outcomes_deinit(&l->outcomes);
        known_keys_deinit(&l->known);
        shuffle_deinit(&l->by_key);
        shuffle_deinit(&l->by_number);
    }
    memory_free(l->records);
    asking_close(&l->asking);
    pthread_mutex_destroy(&l->lock);
    pthread_cond_destroy(&l->found);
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

static struct carried carried_by(const struct walk *records)
{
    return (struct carried){records->entry->order, records->entry->position};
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

static int list_records(struct lookup *l, struct error *e)
{
    OWNED_WALK records = walk_records(&l->first);
    int rc = 0;
    for (l->count = 0; (rc = walk_next(&records, e)) == 1; l->count++) {
        uint32_t i = (uint32_t)l->count;
        struct slice bytes = bytes_of(&records);
        l->records = memory_room(l->records, i, &l->record_capacity, sizeof *l->records);
        l->records[i] = (struct listed_record){.bytes = bytes.data,
                                               .size = (uint32_t)bytes.size,
                                               .parsed_size = (uint8_t)records.entry->parsed_size,
                                               .from = carried_by(&records)};
    }
    return rc;
}

/* Look for the keys of some listed records among the known keys. */
static void search_listed(const struct lookup *l, uint64_t from, uint64_t end)
{
    struct slice keys[KNOWN_SEARCHED_MAX];
    uint64_t hashes[KNOWN_SEARCHED_MAX];
    uint32_t numbers[KNOWN_SEARCHED_MAX];
    for (; from < end; from += KNOWN_SEARCHED_MAX) {
        struct listed_record *r = &l->records[from];
        uint32_t count =
            end - from < KNOWN_SEARCHED_MAX ? (uint32_t)(end - from) : KNOWN_SEARCHED_MAX;
        for (uint32_t i = 0; i < count; i++) {
            __builtin_prefetch(r[i].bytes);
        }
        for (uint32_t i = 0; i < count; i++) {
            keys[i] = next_key((struct slice){r[i].bytes, r[i].size}, &(size_t){0});
        }
        known_keys_search(&l->known, keys, count, hashes, numbers);
        for (uint32_t i = 0; i < count; i++) {
            r[i].is_found = numbers[i] != 0;
            r[i].key = numbers[i] != 0 ? numbers[i] : (uint32_t)hashes[i];
        }
    }
}

/* --- their different keys --- */

/* The result of collecting the records' keys. */
struct collected {
    struct answer_cache cache;
    bool is_cleared; /* the known keys are no longer those that were searched */
    bool fits;       /* `known` has all keys */
    uint64_t count;  /* of different keys, if `fits` */
    uint64_t hits;   /* keys whose answers `known` has */
};

/* Count a record's key. If its answer is not known, put it into by_key, at least once. */
static int note_key(struct lookup *l, struct collected *found, struct slice bytes,
                    enum known_kind kind, struct error *e)
{
    found->count += kind != KNOWN_AGAIN;
    if (kind == KNOWN_AGAIN || (kind == KNOWN_FRESH && found->hits++ >= ASKING_WITNESSES)) {
        return 0;
    }
    struct slice key = next_key(bytes, &(size_t){0});
    if (kind == KNOWN_FRESH) {
        asking_note_answered(&l->asking, key);
        return 0;
    }
    if (kind == KNOWN_FULL) {
        found->fits = false;
        found->is_cleared = true;
        known_keys_clear(&l->known);
    }
    return outcomes_add_entry(&l->by_key, key, found->count, &no_value, e);
}

/* @param number  out: among the known keys; 0: the record has no key */
static enum known_kind meet_key(struct lookup *l, const struct collected *found, struct slice bytes,
                                uint32_t *number)
{
    struct slice key = next_key(bytes, &(size_t){0});
    *number = 0;
    return key.size == 0 ? KNOWN_AGAIN : known_keys_meet(&l->known, &found->cache, key, number);
}

static int collect_listed(struct lookup *l, struct collected *found, struct error *e)
{
    int rc = 0;
    for (uint64_t i = 0; i < l->count && rc == 0; i++) {
        struct listed_record *r = &l->records[i];
        struct slice bytes = {r->bytes, r->size};
        if (i + 2 * AHEAD < l->count) {
            bool is_found = r[2 * AHEAD].is_found && !found->is_cleared;
            __builtin_prefetch(is_found ? NULL : r[2 * AHEAD].bytes);
            known_keys_expect(&l->known, is_found, r[2 * AHEAD].key);
        }
        enum known_kind kind = r->is_found && !found->is_cleared
                                   ? known_keys_meet_found(&l->known, &found->cache, r->key)
                                   : meet_key(l, found, bytes, &r->key);
        rc = note_key(l, found, bytes, kind, e);
    }
    return rc;
}

static int collect_keys(struct lookup *l, const struct stage_chunk *c, struct collected *found,
                        struct error *e)
{
    *found = (struct collected){
        .cache = answer_cache_of(c->stage, c->task), .is_cleared = found->is_cleared, .fits = true};
    if (l->is_listed) {
        return collect_listed(l, found, e);
    }
    OWNED_WALK records = walk_records(&l->first);
    int rc = 0;
    for (l->count = 0; rc >= 0 && (rc = walk_next(&records, e)) == 1; l->count++) {
        struct slice bytes = bytes_of(&records);
        rc = note_key(l, found, bytes, meet_key(l, found, bytes, &(uint32_t){0}), e);
    }
    return rc;
}

/* Find the outcomes. Unless they fit into `known`, the rest are in l->outcomes.found. */
static int find_outcomes(struct lookup *l, const struct stage_chunk *c, struct error *e)
{
    bool is_repeated = outcomes_are_repeated(&l->outcomes, &c->h->epoch);
    struct collected found = {.is_cleared = false};
    bool had_keys = l->known.set.count > 0;
    int rc = collect_keys(l, c, &found, e);
    if (rc == 0 && !found.fits && had_keys) {
        known_keys_clear(&l->known);
        shuffle_clear(&l->by_key);
        rc = collect_keys(l, c, &found, e);
    }
    l->server.hits += is_repeated ? 0 : found.hits;
    rc = rc == 0 ? outcomes_find(&l->outcomes, &l->by_key, &l->asking, c, e) : rc;
    const struct mill_shuffle *outcomes = l->outcomes.found;
    l->fits = found.fits && outcomes->run_count == 0;
    for (uint32_t shard = 0; rc == 0 && l->fits && shard < SHARD_COUNT; shard++) {
        for (uint32_t i = 0; i < outcomes->lanes[shard].count; i++) {
            const struct shuffle_entry *entry = outcomes->lanes[shard].entries[i];
            known_keys_set(&l->known, (struct slice){entry->key, entry->key_size},
                           outcome_of(&entry->cell));
        }
    }
    return rc;
}

/* --- more keys than fit --- */

static int sort_by_key(struct lookup *l, struct error *e)
{
    OWNED_WALK records = walk_records(&l->first);
    int rc = 0;
    shuffle_clear(&l->by_key);
    for (uint64_t number = 0; rc >= 0 && (rc = walk_next(&records, e)) == 1; number++) {
        struct slice key = key_of(&records);
        struct outcome outcome;
        bool is_wanted = key.size > 0 && !known_keys_get(&l->known, key, &outcome);
        rc = is_wanted ? outcomes_add_entry(&l->by_key, key, number, &no_value, e) : 0;
    }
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
    return rc;
}

/* --- giving the records on --- */

static void leave_out(const struct lookup *l, struct stage_chunk *c)
{
    struct mill_counter *head = &c->h->counts.heads[c->task->stage];
    bool is_first = head->filtered++ == 0;
    if (is_first && settings_flag(&l->asking.settings, "is_question")) {
        log_warn("left out: the records for which %s has no cached answer, because state() asks "
                 "no server; past() has the rows that the job has emitted",
                 l->asking.options.label);
    } else if (is_first) {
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
        outcome.bytes = arena_slice(&c->h->arena, outcome.bytes);
        g->state = cell_bytes(MILL_STRING, outcome.bytes);
        g->left |= HAS_FAILED;
        cell = cell_of_msgpack(value);
    } else {
        outcome.bytes.size = outcome.kind == OUTCOME_FOUND ? outcome.bytes.size : 0;
        cell = answer_field_set(&to->field, value, to->parsed, outcome.bytes);
    }
    bool has_parsed = cell.kind == MILL_RECORD && cell.known > 0;
    if (has_parsed) {
        cell.ptr =
            arena_copy(&c->h->arena, cell.ptr - cell.known, cell.known + cell.len) + cell.known;
    }
    stage_chunk_add_cell(c, &cell, !has_parsed);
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
        host_set_partition(to->c->h, t->shard, to->c->h->epoch.number);
        to->c->groups_run = to->number;
        for (uint32_t i = 0; i < to->c->h->graph->stage_count; i++) {
            /* repartition continues from where the previous portion ends */
            to->c->h->stages[i].shuffle.next_partition = t->shard + to->number;
        }
    }
}

static int give(struct giving *to, struct slice bytes, struct carried from, struct outcome outcome,
                struct error *e)
{
    if (to->number >= to->portion_end) {
        begin_portion(to);
    }
    if (outcome.kind == OUTCOME_LEFT_OUT) {
        leave_out(to->l, to->c);
    } else {
        add_record(to, bytes, outcome);
        stage_chunk_carry(to->c, &from);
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
            __builtin_prefetch(r[AHEAD].bytes - r[AHEAD].parsed_size);
            __builtin_prefetch(r[AHEAD].bytes);
            __builtin_prefetch(r[AHEAD].bytes + r[AHEAD].size - 1);
            known_keys_expect_outcome(&to->l->known, r[2 * AHEAD].key, r[AHEAD].key);
        }
        to->parsed = (struct slice){r->bytes - r->parsed_size, r->parsed_size};
        rc = give(to, (struct slice){r->bytes, r->size}, r->from,
                  r->key == 0 ? no_outcome : known_keys_outcome(&to->l->known, r->key), e);
    }
    return rc;
}

/* Read the next record of l->unread. Both results are borrowed until the next one. */
static int read_next(struct lookup *l, struct slice *bytes, struct outcome *outcome,
                     struct error *e)
{
    int rc = walk_next(&l->unread, e);
    if (rc < 0) {
        return rc;
    }
    check(rc == 1);
    struct slice key = key_of(&l->unread);
    *bytes = bytes_of(&l->unread);
    *outcome = no_outcome;
    l->read++;
    if (key.size > 0 && !known_keys_get(&l->known, key, outcome)) {
        rc = next_outcome(&l->sorted, outcome, e);
    }
    return rc < 0 ? rc : 0;
}

/* Give the records of l->unread up to a number, as they are read. */
static int give_unread(struct lookup *l, struct giving *to, uint64_t end, struct error *e)
{
    int rc = 0;
    while (rc == 0 && l->read < end) {
        struct slice bytes;
        struct outcome outcome;
        rc = read_next(l, &bytes, &outcome, e);
        rc = rc == 0 ? give(to, bytes, carried_by(&l->unread), outcome, e) : rc;
    }
    return rc;
}

/* Copies of records from l->unread. */
struct taken {
    struct taken_record {
        struct slice bytes;
        struct outcome outcome;
        struct carried from;
    } * items;
    uint32_t count;
    uint32_t capacity;
    struct arena arena;
};

static int take_unread(struct lookup *l, uint64_t end, struct taken *t, struct error *e)
{
    while (l->read < end && t->arena.bytes + t->count * sizeof *t->items < TAKEN_BYTES_MAX) {
        struct taken_record r;
        int rc = read_next(l, &r.bytes, &r.outcome, e);
        if (rc != 0) {
            return rc;
        }
        r.from = carried_by(&l->unread);
        r.bytes = arena_slice(&t->arena, r.bytes);
        if (!l->fits) {
            r.outcome.bytes = arena_slice(&t->arena, r.outcome.bytes);
        }
        t->items = memory_room(t->items, t->count, &t->capacity, sizeof *t->items);
        t->items[t->count++] = r;
    }
    return 0;
}

static int give_taken(struct giving *to, struct taken *t, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < t->count && rc == 0; i++) {
        rc = give(to, t->items[i].bytes, t->items[i].from, t->items[i].outcome, e);
    }
    t->count = 0;
    arena_reset(&t->arena);
    return rc;
}

static uint64_t end_of_portion(const struct lookup *l, uint64_t first)
{
    return first + l->portion_size < l->count ? first + l->portion_size : l->count;
}

/* Give the next portion of l->unread. While its last records go on, another task can read. */
static int give_next_portion(struct lookup *l, struct giving *to, struct error *e)
{
    struct taken t = {.items = NULL};
    pthread_mutex_lock(&l->lock);
    to->number = l->read;
    uint64_t end = end_of_portion(l, l->read);
    int rc = 0;
    while (rc == 0 && l->read < end) {
        rc = give_taken(to, &t, e);
        rc = rc == 0 ? take_unread(l, end, &t, e) : rc;
    }
    l->read = rc == 0 ? l->read : l->count;
    if (l->read == l->count) {
        end_reading(l);
    }
    pthread_mutex_unlock(&l->lock);
    rc = rc == 0 ? give_taken(to, &t, e) : rc;
    arena_deinit(&t.arena);
    memory_free(t.items);
    return rc;
}

/* --- a run --- */

static void begin_run(struct lookup *l, const struct stage_chunk *c)
{
    if (!l->has_room) {
        make_room(l, c->h);
    }
    end_reading(l); /* an epoch may have been given up before its second pass */
    l->first = *c->task;
    for (uint32_t i = 0; i < c->task->worker_count; i++) {
        l->shuffles[i] = c->task->shuffles[i];
    }
    l->first.shuffles = l->shuffles;
    l->is_listed = !shard_has_spilled(c->task);
    l->claimed = l->searched = l->read = 0;
    l->has_outcomes = false;
    error_clear(&l->error);
    known_keys_begin(&l->known);
}

static bool gives_listed(const struct lookup *l)
{
    return l->is_listed && l->fits;
}

/* Find the outcomes, and get ready to give the records. */
static int prepare(struct lookup *l, const struct stage_chunk *c, struct error *e)
{
    int rc = find_outcomes(l, c, e);
    rc = rc == 0 && !l->fits ? sort_by_key(l, e) : rc;
    rc = rc == 0 && !l->fits ? sort_by_number(l, e) : rc;
    l->sorted_shuffle = &l->by_number;
    l->sorted = (struct walk){.shuffles = &l->sorted_shuffle, .count = 1, .shards = SHARDS_ALL};
    l->unread = walk_records(&l->first);
    if (rc != 0 || l->fits) {
        shuffle_clear(&l->by_key);
    }
    return rc;
}

static int run_first_pass(struct lookup *l, struct giving *to, struct error *e)
{
    struct stage_chunk *c = to->c;
    begin_run(l, c);
    int rc = l->is_listed ? list_records(l, e) : prepare(l, c, e);
    uint64_t even = (l->count + SHARD_COUNT - 1) / SHARD_COUNT;
    bool has_portions = c->stage->is_global && !asking_is_limited(&l->asking);
    l->portion_size = !has_portions                ? UINT64_MAX
                      : even > PORTION_RECORDS_MIN ? even
                                                   : PORTION_RECORDS_MIN;
    l->has_outcomes = !l->is_listed;
    if (rc == 0 && c->task->worker_count > 1 && l->portion_size < l->count) {
        c->h->stages[c->task->stage].second_pass.until_ms = 0;
        return 0;
    }
    if (rc == 0 && l->is_listed) {
        search_listed(l, 0, l->count);
        rc = prepare(l, c, e);
    }
    if (rc == 0) {
        rc = gives_listed(l) ? give_listed(to, l->count, e) : give_unread(l, to, l->count, e);
    }
    end_reading(l);
    return rc;
}

/*
 * Search portions of the records until none is left. The task that ends the search finds the
 * outcomes. The others wait only for tasks that run, so any number of workers gets through.
 */
static int prepare_together(struct lookup *l, const struct stage_chunk *c, struct error *e)
{
    pthread_mutex_lock(&l->lock);
    while (!l->has_outcomes && l->claimed < l->count) {
        uint64_t from = l->claimed;
        uint64_t end = l->claimed = end_of_portion(l, from);
        pthread_mutex_unlock(&l->lock);
        search_listed(l, from, end);
        pthread_mutex_lock(&l->lock);
        l->searched += end - from;
        if (l->searched == l->count) {
            l->error.code = prepare(l, c, &l->error);
            l->has_outcomes = true;
            pthread_cond_broadcast(&l->found);
        }
    }
    while (!l->has_outcomes) {
        pthread_cond_wait(&l->found, &l->lock);
    }
    pthread_mutex_unlock(&l->lock);
    if (l->error.code != 0) {
        *e = l->error;
    }
    return l->error.code;
}

/*
 * The task's shard is the number of a listed portion. The portion runs under the first task's
 * shard, which seeds math.random.
 */
static int run_second_pass(struct lookup *l, struct giving *to, struct error *e)
{
    const struct stage_task *task = to->c->task;
    struct stage_task first = l->first;
    first.delta = task->delta;
    first.is_second_pass = true;
    to->c->task = &first;
    int rc = prepare_together(l, to->c, e);
    if (rc == 0 && gives_listed(l)) {
        to->number = task->shard * l->portion_size;
        rc = give_listed(to, end_of_portion(l, to->number), e);
    } else if (rc == 0) {
        rc = give_next_portion(l, to, e);
    }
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
    .form_of = answer_cache_form_of,
    .has_values = true,
    .has_one_task = true,
    .open = open_lookup,
    .close = close_lookup,
    .run = run,
    .is_idle = is_idle,
};
