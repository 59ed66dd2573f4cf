/*
 * Joins of two streams in event time. Each record meets the records of the other side that are near
 * enough, or that come before the left record's own end time. A pair is given when the later of the
 * two comes. An outer join gives an unmatched record once no match can come any more.
 *
 *     shuffles of all workers ───────┐
 *     keys whose time has come ──────┴─merge─► keys, with their new records
 *                                                 │  headers, looked up in key order (join_kept.h)
 *                                                 ▼
 *           records of the other side, from the store ─► pairs: a group for each ─► segments
 *                                                 └────► what may still meet others ─► the store
 *
 * Values are msgpack, or the text of a record, from the shuffle to the group and to the store: the
 * stage never parses them. Records that expire by the end of the epoch never get to the store.
 *
 * A key whose new records are larger than a state is *large*. They are sorted by time, on disk, and
 * run in slices, as if they had come in small batches. If a key is paged (join_keep.h), its new
 * records meet one part after the other, and then each other.
 */
#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "operators/joins/join_form.h"
#include "operators/joins/join_index.h"
#include "operators/joins/join_keep.h"
#include "operators/joins/join_kept.h"
#include "operators/joins/join_ties.h"
#include "pipeline/data/cell.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/script/record_location.h"
#include "pipeline/stage/join_watch.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/stage_chunk.h"

#define KEYS_MAX     4096         /* looked up at a time */
#define BYTES_WANTED (128 * KIB)  /* of their records, which then stay in the processor's cache */
#define COPIED_MAX   (8 * MIB)    /* bytes of the parts read for these keys */
#define SORTED_MAX   (8 * MIB)    /* records of a large key, in memory; more go to disk */
#define LINE_BYTES   ((size_t)64) /* of the processor's cache */
#define FEW          16           /* records of a side, for which an index is not worth making */

/* A key of the batch, with its new records: left ones first, each side in order of position. */
struct join_key {
    struct slice key;
    uint32_t first;
    uint32_t count;
    size_t bytes; /* of its records */
};

/* Only the last of the collected keys can be large. */
struct large_key {
    uint64_t count; /* of its records; 0: there is no such key */
    struct join_coming coming;
    struct mill_shuffle sorted; /* its records, as the store would have them */
    struct arena values;        /* of the records that were read from `sorted` */
};

struct joins {
    struct stage_chunk *c;
    struct join_keep keep;
    struct join_key *keys;
    uint32_t key_count;
    struct join_record *records; /* the new records of `keys` */
    uint32_t record_count;
    uint32_t record_capacity;
    size_t bytes;            /* of `records` */
    struct arena arena;      /* keys, and records that were on disk */
    struct join_index index; /* of the side that the current records meet */
    struct join_ties ties;
    struct large_key large;
    /* Pairs of the running key whose place among ties depends on batches, by cause. */
    uint64_t overtaken; /* their partitions have overtaken each other */
    uint64_t twins;     /* join_ties.h */
    bool is_last;       /* no stage follows, so nothing needs the positions of its records */
    bool feeds_arrival; /* a stage takes its pairs as they arrive */
    bool feeds_time;    /* a stage orders them by time */
    bool follows_join;  /* some of its records are the pairs of another join in time */
};

/* --- pairs --- */

static bool is_by_time(const struct joins *w)
{
    return w->keep.within_ms < 0;
}

static bool meet(const struct joins *w, const struct join_record *left,
                 const struct join_record *right)
{
    double ahead = right->time_ms - left->time_ms;
    return is_by_time(w) ? ahead >= 0 && right->time_ms <= left->until_ms - 1
                         : ahead <= w->keep.life_ms[0] && ahead >= -w->keep.life_ms[1];
}

/* Returns a range with all records that `r` can meet, 1 ms wider since sums may be rounded. */
static struct join_reach reach_of(const struct joins *w, const struct join_record *r)
{
    const double *life_ms = w->keep.life_ms;
    if (!is_by_time(w)) {
        return (struct join_reach){r->time_ms - life_ms[1 - r->side] - 1,
                                   r->time_ms + life_ms[r->side] + 1, -(double)INFINITY};
    }
    return r->side == 0 ? (struct join_reach){r->time_ms, r->until_ms, -(double)INFINITY}
                        : (struct join_reach){-(double)INFINITY, r->time_ms, r->time_ms};
}

static void add_side(struct joins *w, const struct join_record *r)
{
    struct mill_cell cell = {.kind = MILL_EMPTY};
    if (r != NULL) {
        cell = cell_of_msgpack(r->value);
    }
    stage_chunk_add_cell(w->c, &cell, false);
}

static struct input_position position_of(const struct join_record *r)
{
    return r->position.partition != 0 ? r->position : position_unknown(0);
}

static uint64_t hash_of(const struct join_record *r)
{
    return hash_bytes(r->value.data, r->value.size) + ((uint64_t)fabs(r->time_ms) << 5);
}

/*
 * A pair has the position of its later record in time, however the input is split into partitions.
 * Only a stage that goes by arrival needs that of the record that completes the pair, which numbers
 * its pairs. Between sources there is no such record: which is read first depends on batches.
 * Within a source there is, as long as its partitions follow each other, as the files of one log
 * do.
 *
 * The order in which the pairs of an earlier join arrive depends on batches too, and their paths
 * have no room for another partner. A hash of the pair orders those.
 */
static int position_of_pair(struct joins *w, struct slice key, struct join_record *a,
                            struct join_record *b, struct input_position *p, struct error *e)
{
    int order = position_compare(&a->position, &b->position);
    bool is_in_order = w->feeds_arrival && position_has_same_source(&a->position, &b->position) &&
                       !w->follows_join;
    bool is_a_later = !is_in_order && a->time_ms != b->time_ms ? a->time_ms > b->time_ms
                      : order != 0                             ? order > 0
                                                               : a->side > b->side;
    struct join_record *later = is_a_later ? a : b;
    const struct join_record *partner = is_a_later ? b : a;
    int rc = 0;
    *p = position_of(later);
    if (w->is_last) {
        return 0;
    }
    if (is_in_order) {
        position_descend(p, later->pair_count++);
        w->overtaken += w->feeds_time && !later->is_new;
    } else if (w->follows_join) {
        position_mix(p, hash_of(later) * 31 + hash_of(partner) + hash_bytes(key.data, key.size));
    } else {
        rc = join_ties_rank(&w->ties, &w->keep, later, e);
        position_pair(p, &partner->position, (uint64_t)fabs(a->time_ms - b->time_ms),
                      partner->tie_rank);
        w->twins += partner->has_twin;
    }
    return rc;
}

/* @param due_ms  0 for a pair. Unmatched records follow the pairs, as they would in smaller batches
 */
static int give(struct joins *w, struct slice key, const struct join_record *const sides[2],
                uint64_t due_ms, struct input_position position, struct error *e)
{
    if (stage_chunk_is_full(w->c)) {
        int rc = stage_chunk_flush(w->c, e);
        if (rc != 0) {
            return rc;
        }
    }
    struct mill_group *g = stage_chunk_add_group(w->c, key.data, (uint32_t)key.size);
    for (uint32_t i = 0; i < 2; i++) {
        const struct join_record *r = sides[i];
        add_side(w, r);
        g->start_ms = r != NULL && r->time_ms > g->start_ms ? r->time_ms : g->start_ms;
    }
    stage_chunk_carry_at(w->c, due_ms, &position);
    g->count = 2;
    g->left = 1;
    return 0;
}

/* Give a pair for each loaded record of the other side that `r` meets, in order of arrival. */
static int match(struct joins *w, struct slice key, struct join_record *r, bool is_indexed,
                 struct error *e)
{
    struct join_list_of_side *others = &w->keep.sides[1 - r->side];
    uint32_t count = others->count;
    if (is_indexed) {
        struct join_reach reach = reach_of(w, r);
        join_index_find(&w->index, &reach);
        count = w->index.found_count;
    }
    int rc = 0;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        struct join_record *other = &others->records[is_indexed ? w->index.found[i] : i];
        const struct join_record *sides[] = {r->side == 0 ? r : other, r->side == 0 ? other : r};
        if (meet(w, sides[0], sides[1])) {
            join_keep_match(&w->keep, other);
            r->is_matched = true;
            struct input_position position;
            rc = position_of_pair(w, key, r, other, &position, e);
            rc = rc == 0 ? give(w, key, sides, 0, position, e) : rc;
        }
    }
    return rc;
}

/* Give the unmatched records that expire by `until_ms`. */
static int give_lonely(struct joins *w, struct slice key, double until_ms, struct error *e)
{
    int rc = 0;
    for (uint32_t side = 0; side < 2; side++) {
        const struct join_list_of_side *all = &w->keep.sides[side];
        for (uint32_t i = 0; w->keep.gives_lonely[side] && i < all->count && rc == 0; i++) {
            const struct join_record *r = &all->records[i];
            const struct join_record *sides[] = {side == 0 ? r : NULL, side == 0 ? NULL : r};
            if (!r->is_matched && r->until_ms <= until_ms) {
                uint64_t due_ms = (uint64_t)fmin(fmax(r->until_ms, 1), 0x1p52);
                rc = give(w, key, sides, due_ms, position_of(r), e);
            }
        }
    }
    return rc;
}

/* --- keys --- */

/* Make dead letters of the new records for which a key has no room. */
static int admit(struct joins *w, struct join_key *k, const struct join_coming *coming,
                 struct error *e)
{
    struct join_keep *keep = &w->keep;
    if (keep->bytes + coming->kept[0] + coming->kept[1] <= keep->kept_bytes_max) {
        keep->bytes += coming->kept[0] + coming->kept[1];
        return 0;
    }
    uint32_t count = 0;
    int rc = 0;
    for (uint32_t i = 0; i < k->count && rc == 0; i++) {
        struct join_record r = w->records[k->first + i];
        size_t size = r.until_ms > keep->sure_ms ? join_record_size(&r) : 0;
        if (size == 0 || keep->bytes + size <= keep->kept_bytes_max) {
            keep->bytes += size;
            w->records[k->first + count++] = r;
        } else {
            rc = dead_letter_of_key(
                w->c->h, w->c->task->stage, k->key,
                "the state is larger than 4 GiB: too many records of the key may "
                "still meet others. Shorten within or max_delay, or keep fewer fields",
                e);
        }
    }
    k->count = count;
    return rc;
}

/* @return whether the new records of a side find their partners by the index */
static bool index_others(struct joins *w, const struct join_coming *coming, uint8_t side)
{
    const struct join_list_of_side *others = &w->keep.sides[1 - side];
    if (coming->count[side] <= FEW || others->count <= FEW) {
        return false;
    }
    join_index_build(&w->index, others->records, others->count, &coming->reach[side]);
    return true;
}

static void report_unordered(struct joins *w, struct slice key)
{
    if (w->overtaken > 0) {
        record_location_count_untimely(
            w->c->h, w->c->task->stage, key, w->overtaken,
            "a later step takes the pairs as they arrive, so for all steps the order of pairs "
            "with equal times may vary. Give that step order = \"time\"");
    }
    if (w->twins > 0) {
        record_location_count_untimely(
            w->c->h, w->c->task->stage, key, w->twins,
            "two partitions have records with equal times, and the order of their pairs may "
            "vary. If that matters, give each topic or folder its own source");
    }
    w->overtaken = w->twins = 0;
}

/* Let the new records of the other side meet a part of a paged key. */
static int meet_part(struct joins *w, const struct join_key *k, const struct join_coming *coming,
                     uint32_t part, struct error *e)
{
    const struct join_part *p = &w->keep.header.parts[part];
    bool is_indexed = false;
    int rc = 0;
    for (uint32_t i = 0; i < k->count && rc == 0; i++) {
        struct join_record *r = &w->records[k->first + i];
        struct join_reach reach = reach_of(w, r);
        if (r->side == p->side || !join_keep_may_meet(&w->keep, p, &reach)) {
            continue;
        }
        if (!p->is_read) {
            rc = join_keep_visit(&w->keep, part, e);
            is_indexed = index_others(w, coming, r->side);
            w->ties.ranked[p->side] = RANKED_NONE;
        }
        rc = rc == 0 ? match(w, k->key, r, is_indexed, e) : rc;
    }
    if (rc != 0 || !p->is_read) {
        return rc;
    }
    rc = stage_chunk_flush(w->c, e);
    return rc == 0 ? join_keep_leave(&w->keep, false, e) : rc;
}

static int meet_parts(struct joins *w, const struct join_key *k, const struct join_coming *coming,
                      struct error *e)
{
    const struct join_header *h = &w->keep.header;
    int rc = 0;
    for (uint8_t side = 0; side < 2; side++) {
        join_ties_begin(&w->ties, w->records + k->first, k->count);
        for (uint32_t i = 0; i < h->part_count && coming->count[side] > 0 && rc == 0; i++) {
            const struct join_part *p = &h->parts[i];
            bool may_meet =
                p->side != side && join_keep_may_meet(&w->keep, p, &coming->reach[side]);
            rc = may_meet ? meet_part(w, k, coming, i, e) : 0;
        }
    }
    return rc;
}

/* Give the unmatched records of a paged key whose time has come. */
static int expire_parts(struct joins *w, struct slice key, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < w->keep.header.part_count && rc == 0; i++) {
        if (!join_keep_is_part_due(&w->keep, &w->keep.header.parts[i])) {
            continue;
        }
        rc = join_keep_visit(&w->keep, i, e);
        join_keep_step(&w->keep);
        rc = rc == 0 ? give_lonely(w, key, w->keep.due_ms, e) : rc;
        rc = rc == 0 ? stage_chunk_flush(w->c, e) : rc;
        rc = rc == 0 ? join_keep_leave(&w->keep, true, e) : rc;
    }
    return rc;
}

static int add_records(struct joins *w, struct join_key *k, const struct join_coming *coming,
                       struct error *e)
{
    int rc = admit(w, k, coming, e);
    rc = rc == 0 && w->keep.is_paged ? meet_parts(w, k, coming, e) : rc;
    join_ties_begin(&w->ties, w->records + k->first, k->count);
    for (uint8_t side = 0; side < 2 && rc == 0; side++) {
        bool is_indexed = index_others(w, coming, side);
        for (uint32_t i = 0; i < k->count && rc == 0; i++) {
            struct join_record *r = &w->records[k->first + i];
            if (r->side == side) {
                rc = match(w, k->key, r, is_indexed, e);
                join_keep_add(&w->keep, r);
                r->is_kept = true;
            }
        }
    }
    report_unordered(w, k->key);
    return rc;
}

static void add_coming(const struct joins *w, const struct join_record *r,
                       struct join_coming *coming)
{
    struct join_reach own = reach_of(w, r);
    struct join_reach *all = &coming->reach[r->side];
    if (coming->count[r->side]++ == 0) {
        *all = own;
    }
    all->from_ms = own.from_ms < all->from_ms ? own.from_ms : all->from_ms;
    all->to_ms = own.to_ms > all->to_ms ? own.to_ms : all->to_ms;
    all->until_ms = own.until_ms < all->until_ms ? own.until_ms : all->until_ms;
    coming->kept[r->side] += r->until_ms > w->keep.sure_ms ? join_record_size(r) : 0;
}

static struct join_coming coming_of(const struct joins *w, const struct join_key *k)
{
    struct join_coming coming = {0};
    for (uint32_t i = 0; i < k->count; i++) {
        add_coming(w, &w->records[k->first + i], &coming);
    }
    return coming;
}

/* Add a record to the last collected key. */
static void collect(struct joins *w, const struct join_record *r)
{
    w->records = memory_room(w->records, w->record_count, &w->record_capacity, sizeof *w->records);
    w->records[w->record_count++] = *r;
    w->keys[w->key_count - 1].count++;
    w->keys[w->key_count - 1].bytes += join_record_size(r);
}

static void forget_records(struct joins *w, struct join_key *k)
{
    w->record_count = k->first;
    k->count = 0;
    k->bytes = 0;
}

/* --- large keys --- */

static int sort_record(struct joins *w, const struct join_record *r, struct error *e)
{
    struct buffer *bytes = &w->keep.value;
    buffer_clear(bytes);
    int rc = join_record_add(bytes, r);
    check(rc == 0);
    struct shuffle_entry entry = {
        .key = GLOBAL_KEY,
        .key_size = sizeof GLOBAL_KEY - 1,
        .key_group = first_group_of_shard(w->c->task->shard),
        .order = (uint64_t)fmax(r->time_ms, 0),
        .origin = w->large.count++,
        .cell = cell_bytes(MILL_PACKED, buffer_slice(bytes)),
    };
    rc = shuffle_add_entry(&w->large.sorted, &entry);
    if (rc == 0) {
        add_coming(w, r, &w->large.coming);
    } else if (rc != MILL_ELIMIT) {
        *e = w->large.sorted.error;
    }
    return rc == MILL_ELIMIT
               ? dead_letter_of_key(w->c->h, w->c->task->stage, w->keys[w->key_count - 1].key,
                                    "the record is larger than 16 MiB. Keep fewer fields", e)
               : rc;
}

/* @param from_ms  no record of the next slices is earlier */
static int run_slice(struct joins *w, struct join_key *k, double from_ms, struct error *e)
{
    struct join_coming coming = coming_of(w, k);
    double until_ms = fmin(from_ms, w->keep.sure_ms);
    int rc = add_records(w, k, &coming, e);
    rc = rc == 0 ? give_lonely(w, k->key, until_ms, e) : rc;
    rc = rc == 0 ? stage_chunk_flush(w->c, e) : rc;
    struct arena old = w->large.values;
    w->large.values = (struct arena){0};
    rc = rc == 0 ? join_keep_pass(&w->keep, until_ms, &w->large.values, e) : rc;
    arena_deinit(&old);
    return rc;
}

static int run_slices(void *context, struct merge *m, struct error *e)
{
    struct joins *w = context;
    struct join_key *k = &w->keys[w->key_count - 1];
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        struct join_record r;
        size_t at = 0;
        rc = join_record_next((struct slice){entry->cell.ptr, entry->cell.len}, &at, &r, e);
        if (rc != 1) {
            return rc;
        }
        rc = 0;
        if (k->bytes >= JOIN_SLICE_BYTES(&w->keep)) {
            rc = run_slice(w, k, floor(r.time_ms), e);
            forget_records(w, k);
        }
        r.is_new = true;
        r.value = arena_slice(&w->large.values, r.value);
        collect(w, &r);
    }
    return rc == 0 ? run_slice(w, k, (double)INFINITY, e) : rc;
}

static void forget_large(struct large_key *l)
{
    if (l->count > 0) {
        l->count = 0;
        l->coming = (struct join_coming){0};
        shuffle_clear(&l->sorted);
        arena_reset(&l->values);
    }
}

/* --- running keys --- */

static int run_key(struct joins *w, uint32_t i, struct error *e)
{
    struct join_key *k = &w->keys[i];
    bool is_large = w->large.count > 0 && k == &w->keys[w->key_count - 1];
    struct join_coming coming = is_large ? w->large.coming : coming_of(w, k);
    int rc = join_keep_begin(&w->keep, k->key, state_values_found(&w->keep.values, i), e);
    if (rc != 0 || (k->count == 0 && !is_large && !join_keep_is_due(&w->keep))) {
        return rc; /* the key was only in an outdated list */
    }
    rc = join_keep_load(&w->keep, &coming, e);
    if (rc == 0) {
        rc = is_large           ? shard_read_own(w->c->task, &w->large.sorted, run_slices, w, e)
             : w->keep.is_paged ? run_slice(w, k, -(double)INFINITY, e)
                                : add_records(w, k, &coming, e);
    }
    rc = rc == 0 && w->keep.is_paged ? expire_parts(w, k->key, e) : rc;
    if (rc != 0) {
        return rc;
    }
    join_keep_step(&w->keep);
    rc = give_lonely(w, k->key, w->keep.due_ms, e);
    return rc == 0 ? join_keep_end(&w->keep, e) : rc;
}

/* Run the pairs, then free the bytes of the records, which the pairs borrow. */
static int run_pairs(struct joins *w, struct error *e)
{
    int rc = stage_chunk_flush(w->c, e);
    join_keep_forget(&w->keep);
    return rc;
}

/* Run the keys that were collected. */
static int flush(struct joins *w, struct error *e)
{
    for (uint32_t i = 0; i < w->key_count; i++) {
        state_values_want(&w->keep.values, w->keys[i].key);
    }
    int rc = state_values_look_up(&w->keep.values, e);
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        rc = run_key(w, i, e);
        rc = rc == 0 && w->keep.arena.bytes > COPIED_MAX ? run_pairs(w, e) : rc;
    }
    rc = rc == 0 ? run_pairs(w, e) : rc;
    w->key_count = w->record_count = 0;
    w->bytes = 0;
    forget_large(&w->large);
    arena_reset(&w->arena);
    return rc;
}

/* --- collecting --- */

static int add_record(struct joins *w, const struct shuffle_entry *entry, bool is_in_memory,
                      struct error *e)
{
    struct join_key *k = &w->keys[w->key_count - 1];
    struct join_record r = {.side = entry->input == 0 ? 0 : 1,
                            .part = JOIN_LOOSE,
                            .is_new = true,
                            .position = w->is_last ? (struct input_position){0} : entry->position};
    struct slice cell = {entry->cell.ptr, entry->cell.len};
    r.value = join_times_take(cell, &r.time_ms, &r.until_ms);
    if (w->large.count > 0 || k->bytes + join_record_size(&r) > w->keep.memory_bytes) {
        int rc = 0;
        for (uint32_t i = 0; i < k->count && rc == 0; i++) {
            rc = sort_record(w, &w->records[k->first + i], e);
        }
        forget_records(w, k);
        return rc == 0 ? sort_record(w, &r, e) : rc;
    }
    if (!is_in_memory) {
        r.value = arena_slice(&w->arena, r.value);
    }
    for (size_t at = LINE_BYTES; at < r.value.size && at <= 4 * LINE_BYTES; at += LINE_BYTES) {
        __builtin_prefetch(r.value.data + at); /* it is copied when its key runs */
    }
    w->bytes += join_record_size(&r);
    collect(w, &r);
    return 0;
}

static int add_entry(struct joins *w, const struct shuffle_entry *entry, bool is_in_memory,
                     struct error *e)
{
    struct slice key = {entry->key, entry->key_size};
    if (w->key_count == 0 || !slice_equal(w->keys[w->key_count - 1].key, key)) {
        bool is_full = w->key_count >= w->keep.values.lookup.wanted ||
                       w->bytes + w->arena.bytes > BYTES_WANTED || w->large.count > 0;
        int rc = is_full ? flush(w, e) : 0;
        if (rc != 0) {
            return rc;
        }
        key = arena_slice(&w->arena, key);
        w->keys[w->key_count++] = (struct join_key){.key = key, .first = w->record_count};
    }
    return shard_is_mark(entry) ? 0 : add_record(w, entry, is_in_memory, e);
}

static int run_entries(void *context, struct merge *m, struct error *e)
{
    struct joins *w = context;
    const struct shuffle_entry *entry = NULL;
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        rc = add_entry(w, entry, merge_is_in_memory(m), e);
        rc = rc == 0 ? merge_next(m, &entry, e) : rc;
    }
    return rc == 0 ? flush(w, e) : rc;
}

/* --- the stage --- */

/*
 * At the end of the input, each key says how far the watermark must go (join_keep_end). The
 * expiring entries of an inner join are in no list, so they are marked here: first those that are
 * ahead of the watermark. The others are needed only if none of these has moved it far enough.
 * Their keys may have run already, but then give the same time again, since no new record is
 * earlier.
 */
static int run_at_end(struct joins *w, struct error *e)
{
    const struct stage_task *t = w->c->task;
    struct state_values *values = &w->keep.values;
    uint64_t from_ms = t->before_ms < 0 ? 0 : (uint64_t)t->before_ms + 1;
    int rc = state_values_mark_offered(values, from_ms, UINT64_MAX, e);
    rc = rc == 0 ? shard_read(t, &values->marks, run_entries, w, e) : rc;
    uint64_t enough_ms = from_ms + state_values_life_ms(values);
    if (rc != 0 || w->c->h->stages[t->stage].window_end >= (int64_t)enough_ms) {
        return rc;
    }
    shuffle_clear(&values->marks);
    rc = state_values_mark_offered(values, 0, from_ms, e);
    return rc == 0 ? shard_read_own(t, &values->marks, run_entries, w, e) : rc;
}

static int run_shard(struct joins *w, struct error *e)
{
    bool is_inner = !w->keep.gives_lonely[0] && !w->keep.gives_lonely[1];
    int rc = w->keep.is_end && is_inner
                 ? run_at_end(w, e)
                 : shard_read(w->c->task, &w->keep.values.marks, run_entries, w, e);
    return rc == 0 ? state_values_end(&w->keep.values, e) : rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    if (!c->task->is_due) {
        return 0; /* like all stages after a window, wait for that window's results */
    }
    join_watch_run(c, &(struct join_layout){.read_entry = join_watch_read_pair});
    struct joins w = {
        .c = c,
        .is_last = settings_flag(&c->stage->settings, "is_last"),
        .feeds_arrival = settings_flag(&c->stage->settings, "feeds_arrival"),
        .feeds_time = settings_flag(&c->stage->settings, "feeds_time"),
        .follows_join = settings_flag(&c->stage->settings, "follows_join"),
        .keys = memory_alloc(KEYS_MAX * sizeof *w.keys),
    };
    shuffle_init(&w.large.sorted, c->h->options.spill_folder, SORTED_MAX);
    int rc = join_keep_init(&w.keep, c, KEYS_MAX, e);
    rc = rc == 0 ? run_shard(&w, e) : rc;
    join_keep_deinit(&w.keep);
    join_index_deinit(&w.index);
    join_ties_deinit(&w.ties);
    arena_deinit(&w.arena);
    arena_deinit(&w.large.values);
    shuffle_deinit(&w.large.sorted);
    memory_free(w.keys);
    memory_free(w.records);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    struct value_life life = join_keep_life(stage, t);
    return !t->is_due ||
           !state_values_are_due(t, &join_value_type, (uint64_t)(join_keep_due(t) + 1), &life);
}

const struct stage_ops stage_joins = {
    .name = "joins", .form_of = join_form_of, .has_values = true, .run = run, .is_idle = is_idle};
