#include "operators/joins/join_keep.h"

#include <math.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/search.h"

#define LOOSE_MAX     1024 /* bytes of records in a header, which is written with each change */
#define PART_BYTES(k) ((k)->memory_bytes / 16) /* a part of this size takes no more records */
/* Least delay before a key that only the clock has passed is due again. */
#define AGAIN_MS 60000
#define TIME_MAX ((int64_t)1 << 52) /* the year 144000; later times never come */
/* An expiring entry is written again with each change, and the old one stays. So a key with more
 * records goes to STATE. */
#define EXPIRING_RECORDS_MAX 4

int64_t join_keep_due(const struct stage_task *t)
{
    return t->watermark_ms == WATERMARK_END ? TIME_MAX : t->watermark_ms < 0 ? -1 : t->watermark_ms;
}

/* Return join_keep.sure_ms. */
static int64_t sure_of(const struct stage_task *t)
{
    int64_t due_ms = join_keep_due(t);
    int64_t earned_ms = t->before_ms > t->earned_ms ? t->before_ms : t->earned_ms;
    bool is_by_clock = t->watermark_ms != WATERMARK_END && earned_ms < due_ms;
    return !is_by_clock ? due_ms : earned_ms < 0 ? -1 : earned_ms;
}

static bool is_outer(const struct settings *s)
{
    return settings_flag(s, "keeps_left") || settings_flag(s, "keeps_right");
}

/* A join with until_time makes no expiring entries, but may have those of an earlier script. */
struct value_life join_keep_life(const struct graph_stage *stage, const struct stage_task *t)
{
    const struct settings *s = &stage->settings;
    uint64_t life_ms = is_outer(s) ? 0 : settings_count(s, "within_ms");
    return (struct value_life){(uint64_t)(sure_of(t) + 1),
                               settings_flag(s, "is_by_time") ? VALUE_SAME_LIFE : life_ms};
}

int join_keep_init(struct join_keep *k, struct stage_chunk *c, uint32_t keys_max, struct error *e)
{
    const struct settings *s = &c->stage->settings;
    int64_t due_ms = join_keep_due(c->task);
    *k = (struct join_keep){
        .c = c,
        .gives_lonely = {settings_flag(s, "keeps_left"), settings_flag(s, "keeps_right")},
        .within_ms = settings_flag(s, "is_by_time") ? -1 : (double)settings_count(s, "within_ms"),
        .before_ms = (double)c->task->before_ms,
        .sure_ms = (double)sure_of(c->task),
        .reach_ms = (double)due_ms,
        .is_end = c->task->watermark_ms == WATERMARK_END,
        .memory_bytes = failpoint_limit("TIDEMILL_TEST_JOIN_BYTES", LIMIT_STATE_VALUE_BYTES_MAX),
        .kept_bytes_max = failpoint_limit("TIDEMILL_TEST_JOIN_KEPT_BYTES", JOIN_KEPT_BYTES_MAX),
    };
    uint32_t left = c->stage->is_mirrored ? 1 : 0;
    k->life_ms[left] = k->within_ms - (double)settings_count_or_zero(s, "left_less_ms");
    k->life_ms[1 - left] = k->within_ms - (double)settings_count_or_zero(s, "right_less_ms");
    struct value_life life = join_keep_life(c->stage, c->task);
    state_values_init(&k->values, c, &join_value_type, keys_max);
    buffer_init(&k->value, LIMIT_STATE_VALUE_BYTES_MAX * 3);
    buffer_init(&k->page, k->value.max);
    join_parts_init(&k->parts, STATE_OF(c->task), c->h->options.spill_folder);
    return state_values_begin(&k->values, (uint64_t)(due_ms + 1), &life, e);
}

void join_keep_deinit(struct join_keep *k)
{
    state_values_deinit(&k->values);
    arena_deinit(&k->arena);
    buffer_deinit(&k->value);
    buffer_deinit(&k->page);
    join_parts_deinit(&k->parts);
    join_header_deinit(&k->header);
    memory_free(k->sides[0].records);
    memory_free(k->sides[1].records);
}

void join_keep_forget(struct join_keep *k)
{
    arena_reset(&k->arena);
}

/* --- reading --- */

/* Records expire by the current script's `within`. If that changed, rewrite all records. */
static void adopt_within(struct join_keep *k)
{
    struct join_header *h = &k->header;
    bool has_lives = h->within_ms >= 0 && k->within_ms >= 0;
    k->longer_ms[0] = has_lives ? k->life_ms[0] - h->within_ms - fmin(h->skew_ms, 0) : 0;
    k->longer_ms[1] = has_lives ? k->life_ms[1] - h->within_ms + fmax(h->skew_ms, 0) : 0;
    h->within_ms = k->within_ms;
    h->skew_ms = k->life_ms[0] - k->life_ms[1];
    if (k->longer_ms[0] == 0 && k->longer_ms[1] == 0) {
        return;
    }
    for (uint32_t i = 0; i < h->part_count; i++) {
        h->parts[i].last_ms += k->longer_ms[h->parts[i].side];
        h->parts[i].is_stale = true;
    }
    k->is_changed = true;
}

int join_keep_begin(struct join_keep *k, struct slice key, struct stored_value stored,
                    struct error *e)
{
    k->key = k->parts.key = key;
    k->due_ms = k->sure_ms;
    k->stored = stored;
    k->exists = stored.exists && !stored.is_in_slice;
    k->sides[0].count = k->sides[1].count = 0;
    k->passed_ms = (double)INFINITY;
    k->is_changed = k->is_paged = false;
    k->pieces[0] = k->pieces[1] = 0;
    k->header.indexed_ms = k->header.part_count = 0;
    k->header.closed_ms = k->header.within_ms = -1;
    k->header.loose = (struct slice){"", 0};
    int rc = stored.exists ? join_header_read(stored.bytes, &k->header, e) : 0;
    k->is_listed = k->exists && (double)k->header.indexed_ms > k->reach_ms;
    adopt_within(k);
    k->bytes = k->header.loose.size;
    for (uint32_t i = 0; i < k->header.part_count && rc == 0; i++) {
        k->bytes += k->header.parts[i].last_ms > k->sure_ms ? k->header.parts[i].size : 0;
    }
    return rc;
}

bool join_keep_is_due(const struct join_keep *k)
{
    return k->exists ? (double)k->header.indexed_ms <= k->reach_ms : k->stored.exists;
}

/*
 * Whether a record was still kept at the end of the previous epoch. Inner joins do not visit a key
 * each time that one of its records expires.
 */
static bool is_open(const struct join_keep *k, uint8_t side, double until_ms)
{
    bool gives_lonely = k->gives_lonely[0] || k->gives_lonely[1];
    return until_ms > k->header.closed_ms + k->longer_ms[side] &&
           (gives_lonely || until_ms > k->before_ms);
}

/* The epoch spills only records that are still kept. */
static bool is_part_open(const struct join_keep *k, const struct join_part *p)
{
    return p->is_spilled || is_open(k, p->side, p->last_ms);
}

static void add(struct join_keep *k, const struct join_record *r)
{
    struct join_list_of_side *all = &k->sides[r->side];
    all->records = memory_room(all->records, all->count, &all->capacity, sizeof *all->records);
    all->records[all->count++] = *r;
}

int join_keep_read(struct join_keep *k, uint32_t part, struct buffer *into, struct join_reading *r,
                   struct error *e)
{
    int rc = join_parts_get(&k->parts, &k->header.parts[part], into, e);
    *r = (struct join_reading){buffer_slice(into), .part = part};
    if (rc == 0) {
        return error_set(e, MILL_ECORRUPT, "records that a join keeps are missing");
    }
    return rc < 0 ? rc : 0;
}

int join_keep_next(const struct join_keep *k, struct join_reading *r, struct error *e)
{
    bool is_spilled = r->part != JOIN_LOOSE && k->header.parts[r->part].is_spilled;
    int rc = 0;
    while ((rc = join_record_next(r->bytes, &r->at, &r->record, e)) == 1) {
        r->record.part = r->part;
        r->record.until_ms += is_spilled ? 0 : k->longer_ms[r->record.side];
        if (is_spilled || is_open(k, r->record.side, r->record.until_ms)) {
            break;
        }
    }
    return rc;
}

static int read_part(struct join_keep *k, uint32_t i, struct error *e)
{
    struct join_reading r;
    int rc = join_keep_read(k, i, &k->page, &r, e);
    if (rc != 0) {
        return rc;
    }
    k->header.parts[i].is_read = true;
    r.bytes.data = k->is_paged ? r.bytes.data : arena_copy(&k->arena, r.bytes.data, r.bytes.size);
    while ((rc = join_keep_next(k, &r, e)) == 1) {
        add(k, &r.record);
    }
    return rc;
}

/* Whether `time_ms` is after the end of the input as noted so far (note_end). */
static bool is_later(const struct join_keep *k, double time_ms)
{
    return time_ms > (double)k->c->h->stages[k->c->task->stage].window_end;
}

bool join_keep_may_meet(const struct join_keep *k, const struct join_part *p,
                        const struct join_reach *reach)
{
    return p->to_ms >= reach->from_ms && p->from_ms <= reach->to_ms &&
           p->last_ms >= reach->until_ms && is_part_open(k, p);
}

bool join_keep_is_part_due(const struct join_keep *k, const struct join_part *p)
{
    bool may_end = k->is_end && is_later(k, p->last_ms) && !is_open(k, p->side, p->least_ms);
    return (p->lonely_ms <= k->reach_ms || may_end || p->is_stale) && is_part_open(k, p);
}

static bool is_needed(const struct join_keep *k, uint32_t i, const struct join_coming *coming)
{
    const struct join_part *p = &k->header.parts[i];
    return (coming->count[1 - p->side] > 0 &&
            join_keep_may_meet(k, p, &coming->reach[1 - p->side])) ||
           join_keep_is_part_due(k, p);
}

static int page_out(struct join_keep *k, struct error *e);

/* An imported key has all its records in its header, however many they are. */
static int read_loose(struct join_keep *k, struct error *e)
{
    struct join_reading r = {k->header.loose, .part = JOIN_LOOSE};
    size_t paged = 0;
    int rc = 0;
    while (rc == 0 && (rc = join_keep_next(k, &r, e)) == 1) {
        bool is_full = k->is_paged && r.at - paged > JOIN_SLICE_BYTES(k);
        add(k, &r.record);
        paged = is_full ? r.at : paged;
        rc = is_full ? page_out(k, e) : 0;
    }
    return rc == 0 && k->is_paged ? page_out(k, e) : rc;
}

int join_keep_load(struct join_keep *k, const struct join_coming *coming, struct error *e)
{
    if (!k->stored.exists) {
        return 0;
    }
    size_t needed[] = {0,
                       k->header.loose.size}; /* bytes in parts with expired records, and without */
    for (uint32_t i = 0; i < k->header.part_count; i++) {
        const struct join_part *p = &k->header.parts[i];
        needed[is_open(k, p->side, p->least_ms)] += is_needed(k, i, coming) ? p->size : 0;
    }
    k->is_paged = needed[1] > k->memory_bytes || needed[0] + needed[1] > 2 * k->memory_bytes;
    int rc = 0;
    for (uint32_t i = 0; i < k->header.part_count && !k->is_paged && rc == 0; i++) {
        rc = is_needed(k, i, coming) ? read_part(k, i, e) : 0;
    }
    return rc == 0 ? read_loose(k, e) : rc;
}

void join_keep_add(struct join_keep *k, const struct join_record *r)
{
    k->is_changed = k->is_changed || r->until_ms > k->due_ms;
    add(k, r);
}

void join_keep_match(struct join_keep *k, struct join_record *r)
{
    if (r->is_matched || !k->gives_lonely[r->side]) {
        return;
    }
    r->is_matched = true;
    if (r->part == JOIN_LOOSE) {
        k->is_changed = k->is_changed || !r->is_new;
        return;
    }
    k->header.parts[r->part].is_stale = true;
}

/* --- writing parts --- */

static inline struct join_part no_part(uint8_t side)
{
    struct join_part p = {.side = side};
    join_part_clear(&p);
    return p;
}

/* Update a part's size, count and time bounds for one more record. */
static void widen(const struct join_keep *k, struct join_part *p, const struct join_record *r)
{
    bool is_lonely = !r->is_matched && k->gives_lonely[r->side];
    p->size += (uint32_t)join_record_size(r);
    p->count++;
    p->from_ms = r->time_ms < p->from_ms ? r->time_ms : p->from_ms;
    p->to_ms = r->time_ms > p->to_ms ? r->time_ms : p->to_ms;
    p->least_ms = r->until_ms < p->least_ms ? r->until_ms : p->least_ms;
    p->last_ms = r->until_ms > p->last_ms ? r->until_ms : p->last_ms;
    p->lonely_ms = is_lonely ? fmin(p->lonely_ms, r->until_ms) : p->lonely_ms;
}

/* Returns where the records of a part begin. A side has them in the order of their parts. */
static uint32_t find_first(const struct join_list_of_side *all, uint32_t part)
{
    return SEARCH_COUNT(i, all->count, all->records[i].part < part);
}

/* Add a record to a part, unless it has expired. A paged key may still need it then.
 * @param into  gets its bytes; NULL: it is only counted */
static void collect_one(const struct join_keep *k, struct join_part *p, const struct join_record *r,
                        struct buffer *into)
{
    if (k->is_paged || r->until_ms > k->due_ms) {
        int rc = into == NULL ? 0 : join_record_add(into, r);
        check(rc == 0);
        widen(k, p, r);
    }
}

/* The same, for all records of p->side that are in a part. */
static void collect(const struct join_keep *k, struct join_part *p, uint32_t part,
                    struct buffer *into)
{
    const struct join_list_of_side *all = &k->sides[p->side];
    for (uint32_t i = find_first(all, part); i < all->count && all->records[i].part == part; i++) {
        collect_one(k, p, &all->records[i], into);
    }
}

/* Write k->value as a part. */
static int put_part(struct join_keep *k, struct join_part *p, struct error *e)
{
    k->is_changed = true;
    p->is_stale = false;
    if (p->size == 0) {
        join_parts_remove(&k->parts, p);
    } else if (k->is_paged) {
        return join_parts_spill(&k->parts, p, buffer_slice(&k->value), e);
    } else {
        join_parts_put(&k->parts, p, buffer_slice(&k->value));
    }
    return 0;
}

static int rewrite_part(struct join_keep *k, uint32_t i, struct error *e)
{
    struct join_part *p = &k->header.parts[i];
    buffer_clear(&k->value);
    join_part_clear(p);
    collect(k, p, i, &k->value);
    return put_part(k, p, e);
}

/* Remove the parts whose records have all expired, and update the parts that have changed. */
static int renew_parts(struct join_keep *k, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < k->header.part_count && rc == 0; i++) {
        struct join_part *p = &k->header.parts[i];
        if (p->last_ms <= k->due_ms) {
            join_parts_remove(&k->parts, p);
            k->is_changed = true;
        } else if (p->is_stale) {
            rc = rewrite_part(k, i, e);
        } else if (p->lonely_ms <= k->due_ms) {
            struct join_part left = no_part(p->side);
            collect(k, &left, i, NULL);
            p->lonely_ms = left.lonely_ms;
            p->count = left.count;
            k->is_changed = true;
        }
    }
    return rc;
}

/*
 * A new part of `size` bytes absorbs the last parts of its side while they are small. So each part
 * is about full, or at least twice as large as the next.
 * @return the first part that is absorbed; JOIN_LOOSE: none
 */
static uint32_t find_absorbed(const struct join_keep *k, uint8_t side, size_t size)
{
    uint32_t first = JOIN_LOOSE;
    for (uint32_t i = k->header.part_count; i-- > 0 && size > 0;) {
        const struct join_part *p = &k->header.parts[i];
        if (p->side != side || p->size == 0) {
            continue;
        }
        if (p->size >= 2 * size || p->size + size > PART_BYTES(k)) {
            break;
        }
        first = i;
        size += p->size;
    }
    return first;
}

/* Move the records of an older part to the new one in k->value. */
static int absorb(struct join_keep *k, uint32_t i, struct join_part *into, struct error *e)
{
    struct join_part *p = &k->header.parts[i];
    int rc = 0;
    if (p->is_read) {
        collect(k, into, i, &k->value);
    } else if (is_part_open(k, p)) {
        struct join_reading r;
        rc = join_keep_read(k, i, &k->page, &r, e);
        while (rc >= 0 && (rc = join_keep_next(k, &r, e)) == 1) {
            collect_one(k, into, &r.record, &k->value);
        }
    }
    join_parts_remove(&k->parts, p);
    return rc;
}

/* Write a side's loose records to new parts, together with the records of smaller parts. */
static int add_parts(struct join_keep *k, uint8_t side, size_t size, struct error *e)
{
    const struct join_list_of_side *all = &k->sides[side];
    struct join_part p = no_part(side);
    int rc = 0;
    buffer_clear(&k->value);
    for (uint32_t i = find_absorbed(k, side, size); i < k->header.part_count && rc == 0; i++) {
        rc = k->header.parts[i].side == side ? absorb(k, i, &p, e) : 0;
    }
    for (uint32_t i = find_first(all, JOIN_LOOSE); i < all->count && rc == 0; i++) {
        collect_one(k, &p, &all->records[i], &k->value);
        if (p.size > PART_BYTES(k) || (p.size > 0 && i + 1 == all->count)) {
            p.number = state_part_time(k->c->h->epoch.number, side);
            p.piece = k->pieces[side]++;
            rc = put_part(k, &p, e);
            join_header_add_part(&k->header, p);
            p = no_part(side);
            buffer_clear(&k->value);
        }
    }
    return rc;
}

/* --- large and paged keys --- */

/* Move all records in memory to parts. */
static int page_out(struct join_keep *k, struct error *e)
{
    int rc = 0;
    k->is_paged = k->is_changed = true;
    for (uint32_t i = 0; i < k->header.part_count && rc == 0; i++) {
        rc = k->header.parts[i].is_read ? rewrite_part(k, i, e) : 0;
        k->header.parts[i].is_read = false;
    }
    for (uint8_t side = 0; side < 2 && rc == 0; side++) {
        struct join_part loose = no_part(side);
        collect(k, &loose, JOIN_LOOSE, NULL);
        rc = add_parts(k, side, loose.size, e);
        k->sides[side].count = 0;
    }
    return rc;
}

static void drop_expired(struct join_keep *k, double until_ms)
{
    for (struct join_list_of_side *all = k->sides; all < k->sides + 2; all++) {
        uint32_t count = all->count;
        all->count = 0;
        for (uint32_t i = 0; i < count; i++) {
            if (all->records[i].until_ms <= until_ms) {
                k->passed_ms = fmin(k->passed_ms, all->records[i].until_ms);
            } else {
                all->records[all->count++] = all->records[i];
            }
        }
    }
}

int join_keep_pass(struct join_keep *k, double until_ms, struct arena *into, struct error *e)
{
    size_t staying = 0;
    size_t passing = 0; /* new records that expire in this epoch */
    drop_expired(k, until_ms);
    for (uint32_t side = 0; side < 2 && !k->is_paged; side++) {
        for (uint32_t i = 0; i < k->sides[side].count; i++) {
            struct join_record *r = &k->sides[side].records[i];
            staying += r->until_ms > k->sure_ms ? join_record_size(r) : 0;
            passing += r->until_ms <= k->sure_ms && r->is_new ? join_record_size(r) : 0;
            r->value.data =
                r->is_new ? arena_copy(into, r->value.data, r->value.size) : r->value.data;
        }
    }
    bool is_full = staying > k->memory_bytes || passing > k->memory_bytes + JOIN_SLICE_BYTES(k);
    return k->is_paged || is_full ? page_out(k, e) : 0;
}

int join_keep_visit(struct join_keep *k, uint32_t part, struct error *e)
{
    check(k->is_paged && k->sides[0].count == 0 && k->sides[1].count == 0);
    k->visited = &k->header.parts[part];
    return read_part(k, part, e);
}

int join_keep_leave(struct join_keep *k, bool is_done, struct error *e)
{
    uint32_t i = (uint32_t)(k->visited - k->header.parts);
    if (is_done) {
        drop_expired(k, k->due_ms);
    }
    int rc = is_done || k->visited->is_stale ? rewrite_part(k, i, e) : 0;
    k->header.parts[i].is_read = false;
    k->sides[0].count = k->sides[1].count = 0;
    k->visited = NULL;
    return rc;
}

/* --- writing the header --- */

/* Set the time of the key's next list. @param loose  by side: the bounds of the loose records */
static void set_time(struct join_keep *k, const struct join_part loose[2])
{
    double lonely_ms = fmin(loose[0].lonely_ms, loose[1].lonely_ms);
    double last_ms = fmax(loose[0].last_ms, loose[1].last_ms);
    for (uint32_t i = 0; i < k->header.part_count; i++) {
        lonely_ms = fmin(lonely_ms, k->header.parts[i].lonely_ms);
        last_ms = fmax(last_ms, k->header.parts[i].last_ms);
    }
    if (!k->is_listed || lonely_ms < (double)k->header.indexed_ms) {
        bool is_exact = lonely_ms <= last_ms;
        /* A key that only the clock has passed stays, and must not be due in each epoch. */
        last_ms = last_ms <= k->reach_ms ? k->reach_ms + fmax(k->within_ms, AGAIN_MS) : last_ms;
        k->header.indexed_ms =
            state_values_schedule(&k->values, k->key, is_exact ? lonely_ms : last_ms, is_exact);
        k->is_changed = k->is_listed = true;
    }
}

static struct slice pack_header(struct join_keep *k, bool has_loose, double closed_ms)
{
    k->header.closed_ms = closed_ms;
    buffer_clear(&k->value);
    int rc = join_header_add(&k->value, &k->header);
    check(rc == 0);
    for (uint8_t side = 0; side < 2 && has_loose; side++) {
        struct join_part p = no_part(side);
        collect(k, &p, JOIN_LOOSE, &k->value);
    }
    return buffer_slice(&k->value);
}

/* An inner join keeps an expiring entry for within_ms after its latest record. That is too long if
 * this record is of the side with the shorter life. */
static bool would_linger(const struct join_keep *k, const struct join_part loose[2])
{
    uint8_t shorter = k->life_ms[0] < k->life_ms[1] ? 0 : 1;
    return k->life_ms[shorter] < k->within_ms && !k->gives_lonely[0] && !k->gives_lonely[1] &&
           loose[shorter].to_ms > loose[1 - shorter].to_ms;
}

/*
 * Keep the key as an expiring entry, if it is fit for that.
 * @param size  of its records. @return false: it goes to STATE
 */
static bool keep_expiring(struct join_keep *k, const struct join_part loose[2], size_t size,
                          double closed_ms)
{
    double last_ms = ceil(fmax(loose[0].last_ms, loose[1].last_ms));
    if (k->exists || k->within_ms < 0 || loose[0].count + loose[1].count > EXPIRING_RECORDS_MAX ||
        size > VALUE_OFFERED_BYTES_MAX || last_ms > (double)TIME_MAX || would_linger(k, loose)) {
        return false;
    }
    bool is_changed = k->is_changed || size != k->header.loose.size;
    double time_ms = fmax(fmax(last_ms - k->within_ms, 0), (double)k->stored.slice_ms);
    k->header.indexed_ms = (uint64_t)fmax(last_ms, 1);
    if (k->gives_lonely[0] || k->gives_lonely[1]) {
        set_time(k, loose);
        time_ms = fmax(fmax(time_ms, last_ms), (double)k->header.indexed_ms);
    }
    if (!is_changed && k->stored.exists && k->stored.slice_ms == (uint64_t)time_ms) {
        return true;
    }
    return state_values_offer(&k->values, k->key, &k->stored, pack_header(k, true, closed_ms),
                              (uint64_t)time_ms);
}

/* Write the key to STATE, or remove it. @param size  of the loose records */
static int keep_in_state(struct join_keep *k, const struct join_part loose[2], size_t size,
                         double closed_ms, struct error *e)
{
    bool has_loose = size <= LOOSE_MAX;
    int rc = 0;
    for (uint8_t side = 0; side < 2 && !has_loose && rc == 0; side++) {
        rc = add_parts(k, side, loose[side].size, e);
    }
    rc = rc == 0 ? join_parts_end(&k->parts, &k->header, &k->value, e) : rc;
    if (rc != 0) {
        return rc;
    }
    if (k->header.part_count == 0 && size == 0) {
        state_values_store(&k->values, k->key, &k->stored, (struct slice){NULL, 0});
        return 0;
    }
    set_time(k, loose);
    if (!k->exists || k->is_changed || size != k->header.loose.size) {
        state_values_store(&k->values, k->key, &k->stored, pack_header(k, has_loose, closed_ms));
    }
    return 0;
}

/* When the input has ended, the watermark goes to the time at which the last key had something to
 * expire. Records that are kept for ever do not count. */
static void note_end(const struct join_keep *k)
{
    int64_t *end_ms = &k->c->h->stages[k->c->task->stage].window_end;
    double least_ms = k->passed_ms;
    for (uint32_t i = 0; i < k->header.part_count; i++) {
        const struct join_part *p = &k->header.parts[i];
        bool is_here = p->is_read || !is_part_open(k, p);
        least_ms = is_here ? least_ms : fmin(least_ms, p->least_ms);
    }
    for (uint32_t side = 0; side < 2; side++) {
        for (uint32_t i = 0; i < k->sides[side].count; i++) {
            least_ms = fmin(least_ms, k->sides[side].records[i].until_ms);
        }
    }
    if (least_ms < k->due_ms && ceil(least_ms) > (double)*end_ms) {
        *end_ms = (int64_t)ceil(least_ms);
    }
}

void join_keep_step(struct join_keep *k)
{
    for (uint32_t side = 0; side < 2 && k->sure_ms < k->reach_ms; side++) {
        for (uint32_t i = 0; k->gives_lonely[side] && i < k->sides[side].count; i++) {
            const struct join_record *r = &k->sides[side].records[i];
            bool is_given = !r->is_matched && r->until_ms <= k->reach_ms;
            k->due_ms = is_given ? fmax(k->due_ms, r->until_ms) : k->due_ms;
        }
    }
    if (k->due_ms > k->sure_ms && is_later(k, k->due_ms)) {
        k->c->h->stages[k->c->task->stage].window_end = (int64_t)k->due_ms;
    }
}

int join_keep_end(struct join_keep *k, struct error *e)
{
    if (k->is_end) {
        note_end(k);
    }
    bool is_by_clock = k->sure_ms < k->reach_ms;
    double was_closed_ms = k->header.closed_ms + fmin(k->longer_ms[0], k->longer_ms[1]);
    double closed_ms = is_by_clock ? fmax(was_closed_ms, k->due_ms) : k->due_ms;
    int rc = renew_parts(k, e);
    struct join_part loose[] = {no_part(0), no_part(1)};
    collect(k, &loose[0], JOIN_LOOSE, NULL);
    collect(k, &loose[1], JOIN_LOOSE, NULL);
    size_t size = (size_t)loose[0].size + loose[1].size;
    if (rc != 0 || (size > 0 && keep_expiring(k, loose, size, closed_ms))) {
        return rc;
    }
    return keep_in_state(k, loose, size, closed_ms, e);
}
