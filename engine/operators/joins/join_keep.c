#include "operators/joins/join_keep.h"

#include <math.h>
#include <string.h>

#include "base/check.h"

#define LOOSE_MAX   1024 /* bytes of records in a header, which is written with each change */
#define PART_MAX    MIB  /* a larger part stays as it is */
#define PASSING_MAX (LIMIT_STATE_VALUE_BYTES_MAX + JOIN_SLICE_BYTES)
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
    };
    struct value_life life = join_keep_life(c->stage, c->task);
    state_values_init(&k->values, c, &join_value_type, keys_max);
    arena_init(&k->arena);
    buffer_init(&k->value, LIMIT_STATE_VALUE_BYTES_MAX * 3);
    return state_values_begin(&k->values, (uint64_t)(due_ms + 1), &life, e);
}

void join_keep_deinit(struct join_keep *k)
{
    state_values_deinit(&k->values);
    arena_deinit(&k->arena);
    buffer_deinit(&k->value);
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
    k->longer_ms = h->within_ms < 0 || k->within_ms < 0 ? 0 : k->within_ms - h->within_ms;
    h->within_ms = k->within_ms;
    if (k->longer_ms == 0) {
        return;
    }
    h->closed_ms += k->longer_ms;
    for (uint32_t i = 0; i < h->part_count; i++) {
        h->parts[i].last_ms += k->longer_ms;
    }
    k->is_stale = UINT64_MAX;
    k->is_changed = true;
}

int join_keep_begin(struct join_keep *k, struct slice key, struct stored_value stored,
                    struct error *e)
{
    k->key = key;
    k->due_ms = k->sure_ms;
    k->stored = stored;
    k->exists = stored.exists && !stored.is_in_slice;
    k->sides[0].count = k->sides[1].count = 0;
    k->passing = 0;
    k->passed_ms = (double)INFINITY;
    k->is_changed = false;
    k->is_read = k->is_stale = 0;
    k->header.indexed_ms = k->header.part_count = 0;
    k->header.closed_ms = k->header.within_ms = -1;
    k->header.loose = (struct slice){"", 0};
    int rc = stored.exists ? join_header_read(stored.bytes, &k->header, e) : 0;
    k->is_listed = k->exists && (double)k->header.indexed_ms > k->reach_ms;
    adopt_within(k);
    k->bytes = k->header.loose.size;
    for (uint32_t i = 0; i < k->header.part_count && rc == 0; i++) {
        k->bytes += k->header.parts[i].size;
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
static bool is_open(const struct join_keep *k, double until_ms)
{
    bool gives_lonely = k->gives_lonely[0] || k->gives_lonely[1];
    return until_ms > k->header.closed_ms && (gives_lonely || until_ms > k->before_ms);
}

/* Whether a stored record may still be kept after the epoch. */
static bool stays(const struct join_keep *k, double until_ms)
{
    return is_open(k, until_ms) && until_ms > k->sure_ms;
}

static void add(struct join_keep *k, const struct join_record *r)
{
    struct join_list_of_side *all = &k->sides[r->side];
    all->records = memory_room(all->records, all->count, &all->capacity, sizeof *all->records);
    all->records[all->count++] = *r;
}

static int add_stored(struct join_keep *k, struct slice records, uint64_t part, struct error *e)
{
    size_t at = 0;
    struct join_record r;
    int rc = 0;
    while ((rc = join_record_next(records, &at, &r, e)) == 1) {
        r.until_ms += k->longer_ms;
        r.part = part;
        if (is_open(k, r.until_ms)) {
            add(k, &r);
        }
        if (!stays(k, r.until_ms)) {
            k->bytes -= join_record_size(&r);
        }
    }
    return rc;
}

/* Read a part into k->value. */
static int get_part(struct join_keep *k, const struct join_part *p, struct error *e)
{
    int rc =
        state_get(STATE_OF(k->c->task), key_item_at(AREA_PART, p->number, k->key), &k->value, e);
    if (rc == 0) {
        return error_set(e, MILL_ECORRUPT, "records that a join keeps are missing");
    }
    return rc < 0 ? rc : 0;
}

static int read_part(struct join_keep *k, uint32_t i, struct error *e)
{
    const struct join_part *p = &k->header.parts[i];
    int rc = get_part(k, p, e);
    if (rc != 0) {
        return rc;
    }
    k->is_read |= (uint64_t)1 << i;
    char *bytes = arena_copy(&k->arena, k->value.data, k->value.size);
    return add_stored(k, (struct slice){bytes, k->value.size}, p->number, e);
}

/*
 * Whether a new part of `size` bytes absorbs the older part `i`. So a side has few parts, each at
 * least twice as large as the next.
 */
static bool is_absorbed(const struct join_keep *k, uint32_t i, size_t size)
{
    const struct join_part *p = &k->header.parts[i];
    bool is_full = k->header.part_count >= JOIN_PARTS_MAX - 2;
    return is_full || (p->size < 2 * size && p->size + size <= PART_MAX);
}

/* Returns a bit for each part that `size` bytes of new records of a side absorb. */
static uint64_t find_absorbed(const struct join_keep *k, uint8_t side, size_t size)
{
    uint64_t found = 0;
    for (uint32_t i = k->header.part_count; i-- > 0 && size > 0;) {
        const struct join_part *p = &k->header.parts[i];
        if (p->side == side && !is_absorbed(k, i, size)) {
            break;
        }
        if (p->side == side) {
            found |= (uint64_t)1 << i;
            size += p->size;
        }
    }
    return found;
}

/* Whether `time_ms` is after the end of the input as noted so far (note_end). */
static bool is_later(const struct join_keep *k, double time_ms)
{
    return time_ms > (double)k->c->h->stages[k->c->task->stage].window_end;
}

static bool may_meet(const struct join_part *p, const struct join_coming *coming)
{
    const struct join_reach *reach = &coming->reach[1 - p->side];
    return coming->count[1 - p->side] > 0 && p->to_ms >= reach->from_ms &&
           p->from_ms <= reach->to_ms && p->last_ms >= reach->until_ms;
}

int join_keep_load(struct join_keep *k, const struct join_coming *coming, struct error *e)
{
    size_t loose = k->header.loose.size; /* an upper bound: some loose records may expire */
    bool has_part = loose + coming->kept[0] + coming->kept[1] > LOOSE_MAX;
    uint64_t absorbed = 0;
    for (uint8_t side = 0; side < 2 && has_part; side++) {
        absorbed |= find_absorbed(k, side, coming->kept[side] + loose);
    }
    bool is_tight = k->bytes + coming->kept[0] + coming->kept[1] > LIMIT_STATE_VALUE_BYTES_MAX;
    int rc = 0;
    for (uint32_t i = 0; i < k->header.part_count && rc == 0; i++) {
        const struct join_part *p = &k->header.parts[i];
        bool frees_room = is_tight && !stays(k, p->least_ms) && stays(k, p->last_ms);
        bool may_end = k->is_end && is_later(k, p->last_ms) && !is_open(k, p->least_ms);
        bool is_needed = may_meet(p, coming) || p->lonely_ms <= k->reach_ms || frees_room ||
                         may_end || ((absorbed | k->is_stale) >> i & 1) != 0;
        if (is_needed && is_open(k, p->last_ms)) {
            rc = read_part(k, i, e);
        } else if (!stays(k, p->last_ms)) {
            k->bytes -= p->size;
        }
    }
    return rc == 0 ? add_stored(k, k->header.loose, JOIN_LOOSE, e) : rc;
}

static int add_unread(const struct join_keep *k, const struct join_reach *times,
                      struct join_list_of_side *into, struct error *e)
{
    size_t at = 0;
    struct join_record r;
    int rc = 0;
    while ((rc = join_record_next(buffer_slice(&k->value), &at, &r, e)) == 1) {
        if (r.time_ms >= times->from_ms && r.time_ms <= times->to_ms &&
            is_open(k, r.until_ms + k->longer_ms)) {
            r.value = (struct slice){NULL, 0};
            into->records = memory_room(into->records, into->count, &into->capacity, sizeof r);
            into->records[into->count++] = r;
        }
    }
    return rc;
}

int join_keep_find_unread(struct join_keep *k, uint8_t side, const struct join_reach *times,
                          struct join_list_of_side *into, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < k->header.part_count && rc == 0; i++) {
        const struct join_part *p = &k->header.parts[i];
        if (p->side == side && (k->is_read >> i & 1) == 0 && is_open(k, p->last_ms) &&
            p->to_ms >= times->from_ms && p->from_ms <= times->to_ms) {
            rc = get_part(k, p, e);
            rc = rc == 0 ? add_unread(k, times, into, e) : rc;
        }
    }
    return rc;
}

bool join_keep_has_room(const struct join_keep *k, const struct join_record *r)
{
    return r->until_ms <= k->sure_ms
               ? k->passing < PASSING_MAX
               : k->bytes + join_record_size(r) <= LIMIT_STATE_VALUE_BYTES_MAX;
}

void join_keep_add(struct join_keep *k, const struct join_record *r)
{
    *(r->until_ms <= k->sure_ms ? &k->passing : &k->bytes) += join_record_size(r);
    k->is_changed = k->is_changed || r->until_ms > k->due_ms;
    add(k, r);
}

void join_keep_pass(struct join_keep *k, double until_ms, struct arena *into)
{
    for (struct join_list_of_side *all = k->sides; all < k->sides + 2; all++) {
        uint32_t count = all->count;
        all->count = 0;
        for (uint32_t i = 0; i < count; i++) {
            struct join_record r = all->records[i];
            if (r.until_ms <= until_ms) {
                k->passing -= r.is_new ? join_record_size(&r) : 0;
                k->passed_ms = fmin(k->passed_ms, r.until_ms);
                continue;
            }
            r.value.data = r.is_new ? arena_copy(into, r.value.data, r.value.size) : r.value.data;
            all->records[all->count++] = r;
        }
    }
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
    for (uint32_t i = 0; i < k->header.part_count; i++) {
        k->is_stale |= k->header.parts[i].number == r->part ? (uint64_t)1 << i : 0;
    }
}

/* --- writing --- */

static struct join_part no_part(uint8_t side)
{
    return (struct join_part){.side = side,
                              .least_ms = (double)INFINITY,
                              .last_ms = -(double)INFINITY,
                              .lonely_ms = (double)INFINITY,
                              .from_ms = (double)INFINITY,
                              .to_ms = -(double)INFINITY};
}

/* Update a part's count and time bounds for one more record. */
static void widen(const struct join_keep *k, struct join_part *p, const struct join_record *r)
{
    bool is_lonely = !r->is_matched && k->gives_lonely[r->side];
    p->count++;
    p->from_ms = r->time_ms < p->from_ms ? r->time_ms : p->from_ms;
    p->to_ms = r->time_ms > p->to_ms ? r->time_ms : p->to_ms;
    p->least_ms = fmin(p->least_ms, r->until_ms);
    p->last_ms = fmax(p->last_ms, r->until_ms);
    p->lonely_ms = is_lonely ? fmin(p->lonely_ms, r->until_ms) : p->lonely_ms;
}

/*
 * Collect the unexpired records of p->side that are in the parts numbered `from` to `to`;
 * JOIN_LOOSE is the last number. Adds their count and times to `p`.
 * @param into  gets the records; NULL: they are only counted
 * @return their size in bytes
 */
static size_t collect(const struct join_keep *k, struct join_part *p, uint64_t from, uint64_t to,
                      struct buffer *into)
{
    const struct join_list_of_side *all = &k->sides[p->side];
    size_t size = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct join_record *r = &all->records[i];
        if (r->until_ms <= k->due_ms || r->part < from || r->part > to) {
            continue;
        }
        int rc = into == NULL ? 0 : join_record_add(into, r);
        check(rc == 0);
        size += join_record_size(r);
        widen(k, p, r);
    }
    return size;
}

static void remove_part(struct join_keep *k, uint32_t i)
{
    struct join_header *h = &k->header;
    state_remove(STATE_OF(k->c->task), key_item_at(AREA_PART, h->parts[i].number, k->key));
    uint64_t below = ((uint64_t)1 << i) - 1;
    k->is_read = (k->is_read & below) | (k->is_read >> 1 & ~below);
    k->is_stale = (k->is_stale & below) | (k->is_stale >> 1 & ~below);
    memmove(&h->parts[i], &h->parts[i + 1], (h->part_count - i - 1) * sizeof *h->parts);
    h->part_count--;
    k->is_changed = true;
}

static struct join_part write_part(struct join_keep *k, uint8_t side, uint64_t number,
                                   uint64_t from, uint64_t to)
{
    struct join_part p = no_part(side);
    buffer_clear(&k->value);
    p.size = (uint32_t)collect(k, &p, from, to, &k->value);
    p.number = number;
    state_put(STATE_OF(k->c->task), key_item_at(AREA_PART, number, k->key),
              buffer_slice(&k->value));
    k->is_changed = true;
    return p;
}

/* Remove the parts whose records have all expired, and update the parts that have changed. */
static void renew_parts(struct join_keep *k)
{
    for (uint32_t i = k->header.part_count; i-- > 0;) {
        struct join_part *p = &k->header.parts[i];
        bool is_given = p->lonely_ms <= k->due_ms;
        if (p->last_ms <= k->due_ms) {
            remove_part(k, i);
        } else if ((k->is_stale >> i & 1) != 0) {
            *p = write_part(k, p->side, p->number, p->number, p->number);
        } else if (is_given) {
            p->lonely_ms = (double)INFINITY;
            p->count = 0;
            (void)collect(k, p, p->number, p->number, NULL);
            k->is_changed = true;
        }
    }
}

/* Write a side's loose records to a new part, together with the records of smaller parts. */
static void add_part(struct join_keep *k, uint8_t side, size_t size)
{
    uint64_t number = state_part_time(k->c->h->epoch.number, side);
    uint64_t from = JOIN_LOOSE;
    uint64_t absorbed = find_absorbed(k, side, size);
    for (uint32_t i = k->header.part_count; i-- > 0;) {
        bool is_one = (absorbed >> i & 1) != 0;
        if (k->header.parts[i].side == side && (!is_one || (k->is_read >> i & 1) == 0)) {
            break;
        }
        if (is_one) {
            from = k->header.parts[i].number;
            remove_part(k, i);
        }
    }
    struct join_part p = write_part(k, side, number, from, JOIN_LOOSE);
    k->header.parts[k->header.part_count++] = p;
}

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
        (void)collect(k, &p, JOIN_LOOSE, JOIN_LOOSE, &k->value);
    }
    return buffer_slice(&k->value);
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
        size > VALUE_OFFERED_BYTES_MAX || last_ms > (double)TIME_MAX) {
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

/* Write the key to STATE, or remove it. @param size  of the loose records, by side */
static void keep_in_state(struct join_keep *k, const struct join_part loose[2],
                          const size_t size[2], double closed_ms)
{
    bool has_loose = size[0] + size[1] <= LOOSE_MAX;
    for (uint8_t side = 0; side < 2 && !has_loose; side++) {
        if (size[side] > 0) {
            add_part(k, side, size[side]);
        }
    }
    if (k->header.part_count == 0 && size[0] + size[1] == 0) {
        state_values_store(&k->values, k->key, &k->stored, (struct slice){NULL, 0});
        return;
    }
    set_time(k, loose);
    if (!k->exists || k->is_changed || size[0] + size[1] != k->header.loose.size) {
        state_values_store(&k->values, k->key, &k->stored, pack_header(k, has_loose, closed_ms));
    }
}

/* When the input has ended, the watermark goes to the time at which the last key had something to
 * expire. Records that are kept for ever do not count. */
static void note_end(const struct join_keep *k)
{
    int64_t *end_ms = &k->c->h->stages[k->c->task->stage].window_end;
    double least_ms = k->passed_ms;
    for (uint32_t i = 0; i < k->header.part_count; i++) {
        const struct join_part *p = &k->header.parts[i];
        bool is_here = (k->is_read >> i & 1) != 0 || !is_open(k, p->last_ms);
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

void join_keep_end(struct join_keep *k)
{
    if (k->is_end) {
        note_end(k);
    }
    bool is_by_clock = k->sure_ms < k->reach_ms;
    double closed_ms = is_by_clock ? fmax(k->header.closed_ms, k->due_ms) : k->due_ms;
    renew_parts(k);
    struct join_part loose[] = {no_part(0), no_part(1)};
    size_t size[2];
    for (uint8_t side = 0; side < 2; side++) {
        size[side] = collect(k, &loose[side], JOIN_LOOSE, JOIN_LOOSE, NULL);
    }
    if (size[0] + size[1] == 0 || !keep_expiring(k, loose, size[0] + size[1], closed_ms)) {
        keep_in_state(k, loose, size, closed_ms);
    }
}
