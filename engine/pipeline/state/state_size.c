#include "pipeline/state/state_size.h"

#include <string.h>

#include "base/limits.h"
#include "pipeline/data/key.h"
#include "pipeline/state/expiring/expiring_format.h"
#include "pipeline/state/keys.h"

#define COUNTED_MAX       2048 /* entries */
#define SHARD_COUNTED_MAX 1024
#define BYTES_MAX         (4 * MIB)

/* Limits for estimating a large state of windows. */
#define PANES_MAX        32
#define PANE_COUNTED_MAX 128
#define GROUPS_OF_SHARD  (KEY_GROUP_COUNT / SHARD_COUNT)

/* Offsets of the key group in a key. The bytes before the group name one operator, or one pane. */
#define GROUP_OF_KEY  2
#define GROUP_OF_PART 10
#define GROUP_OF_PANE DEADLINE_TIME_END

#define TIMES_BYTES 16 /* of a key of LAYOUT_RUNNING */

/* state_size_closely counts so many times more, and doubles its stride after so many panes. */
#define CLOSE_EFFORT 16
#define STRIDE_PANES 128
#define STRIDES_MAX  16

struct method {
    enum state_layout layout;
    uint32_t effort; /* multiplies the limits */
};

struct sum {
    uint64_t entries;
    uint64_t bytes;
    uint64_t states; /* of the entries: those that people count */
};

struct tally {
    struct method how; /* in */
    struct sum all;
    struct sum whole; /* of the key groups that were counted to their end */
    uint16_t group;   /* the first key group that was not counted to its end */
    uint64_t time_ms; /* of a pane */
    bool has_ended;   /* nothing is left to count */
};

/* The key of a group of changing rows ends with its key, or with the start of its window. */
static bool is_group(struct slice key)
{
    if (key.size <= DEADLINE_KEY_HEADER_BYTES ||
        (bytes_get_u16(key.data + GROUP_OF_PANE) & STORE_ELEMENT_GROUP) == 0) {
        return false;
    }
    struct slice rest = {key.data + DEADLINE_KEY_HEADER_BYTES,
                         key.size - DEADLINE_KEY_HEADER_BYTES};
    bool has_window = bytes_get_u64(key.data + STATE_KEY_HEADER_BYTES) != 0;
    return key_element_size(rest) + (has_window ? sizeof(uint64_t) : 0) == rest.size;
}

static bool is_state(enum state_layout layout, struct slice key, struct slice value)
{
    return layout == LAYOUT_GROUPS    ? is_group(key)
           : layout == LAYOUT_RUNNING ? value.size > TIMES_BYTES
                                      : true;
}

static struct method as_layout(struct method how, enum state_layout layout)
{
    return (struct method){layout, how.effort};
}

static uint64_t bytes_max(struct method how)
{
    return how.effort > 1 ? 4 * BYTES_MAX : BYTES_MAX;
}

/* Count entries from a key on, up to `max` of them, as long as the bytes before the key group stay
 * the same. */
static int count(struct store *s, const struct slice range[2], size_t group_at, uint64_t max,
                 struct tally *t, struct error *e)
{
    char header[DEADLINE_KEY_HEADER_BYTES];
    struct slice key;
    struct slice value;
    OWNED_ITERATOR *i = store_iterate(s, STORE_STATE, range[0], range[1]);
    int rc = 1;
    *t = (struct tally){.how = t->how};
    while (t->all.entries < max && t->all.bytes < bytes_max(t->how) &&
           (rc = store_next(i, &key, &value, e)) == 1) {
        if (key.size == STATE_KEY_HEADER_BYTES) {
            continue; /* a note of the operator */
        }
        if (t->all.entries == 0) {
            memcpy(header, key.data, group_at);
            t->time_ms = group_at == GROUP_OF_PANE ? bytes_get_u64(key.data + 4) : 0;
        } else if (memcmp(header, key.data, group_at) != 0) {
            rc = 0;
            break;
        }
        uint16_t group = bytes_get_u16(key.data + group_at) & (uint16_t)~STORE_ELEMENT_GROUP;
        if (group != t->group) {
            t->group = group;
            t->whole = t->all;
        }
        t->all.entries++;
        t->all.states += is_state(t->how.layout, key, value);
        t->all.bytes += key.size + value.size;
    }
    t->has_ended = rc == 0;
    return rc < 0 ? rc : 0;
}

/* Add a tally to a size. An unfinished tally is extrapolated to all `groups`, unless most
 * of it is of one group, as with a hot key. */
static void add(struct state_size *size, const struct tally *t, uint32_t groups)
{
    bool is_known = !t->has_ended && t->whole.entries > t->all.entries / 4 && t->group > 0;
    const struct sum *sum = is_known ? &t->whole : &t->all;
    double factor = is_known ? (double)groups / t->group : 1;
    size->entries += (double)sum->states * factor;
    size->bytes += (double)sum->bytes * factor;
    if (!t->has_ended) {
        size->kind = !is_known || size->kind == SIZE_AT_LEAST ? SIZE_AT_LEAST : SIZE_ESTIMATED;
    }
}

static bool is_part_of(struct slice key, bool is_of_sessions, uint32_t shards)
{
    size_t at = is_of_sessions ? GROUP_OF_KEY : GROUP_OF_PART;
    uint32_t group = key.size >= at + 2 ? bytes_get_u16(key.data + at) : 0;
    uint32_t shard = is_of_sessions ? group : group / GROUPS_OF_SHARD;
    return (shards >> shard % SHARD_COUNT & 1) != 0;
}

struct part_span {
    enum store_family family;
    uint32_t shards; /* a bit for each */
};

/* Add the bytes of the parts of large states. Parts do not count as entries. */
static int add_parts(struct store *s, uint16_t operator_id, struct method how,
                     struct part_span span, struct state_size *size, struct error *e)
{
    bool is_of_sessions = span.family == STORE_STATE;
    char bounds[2][STATE_KEY_HEADER_BYTES];
    struct slice key;
    struct slice value;
    uint64_t bytes = 0;
    uint32_t count = 0;
    bool is_block = false; /* of expiring entries, which add_expiring counts */
    int rc = 1;
    store_state_header(bounds[0], operator_id, is_of_sessions ? STORE_GROWING_GROUP : 0);
    store_state_header(bounds[1], operator_id,
                       is_of_sessions ? STORE_GROWING_GROUP + SHARD_COUNT : UINT16_MAX);
    OWNED_ITERATOR *i = store_iterate(s, span.family, (struct slice){bounds[0], sizeof bounds[0]},
                                      (struct slice){bounds[1], sizeof bounds[1]});
    while (count < COUNTED_MAX * how.effort && bytes < bytes_max(how) &&
           (rc = store_next(i, &key, &value, e)) == 1) {
        count++;
        bytes += key.size + value.size;
        is_block = !is_of_sessions && expiring_is_block_key(key);
        bool counts = !is_block && is_part_of(key, is_of_sessions, span.shards);
        size->bytes += counts ? (double)(key.size + value.size) : 0;
    }
    size->kind = rc == 1 && !is_block ? SIZE_AT_LEAST : size->kind;
    return rc < 0 ? rc : 0;
}

/* Add the expiring entries. Some of them are gone already. */
static int add_expiring(struct store *s, uint16_t operator_id, uint32_t shards,
                        struct state_size *size, struct error *e)
{
    int rc = 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT && rc == 0; shard++) {
        struct expiring_note n = {0};
        if ((shards >> shard & 1) != 0) {
            rc = expiring_note_read(&(struct expiring_place){s, operator_id, shard}, &n, e);
        }
        size->entries += n.entries > n.surplus ? (double)(n.entries - n.surplus) : 0;
        size->bytes += (double)n.bytes;
        size->kind = n.blocks > 0 && size->kind == SIZE_EXACT ? SIZE_ESTIMATED : size->kind;
    }
    return rc;
}

/* Some key groups, or a shard whose number stands in place of a key group. */
struct group_span {
    uint32_t first;
    uint32_t count;
    uint32_t counted_max; /* entries */
};

static int count_groups(struct store *s, uint16_t operator_id, struct group_span span,
                        struct tally *t, struct error *e)
{
    char from[STATE_KEY_HEADER_BYTES];
    char to[STATE_KEY_HEADER_BYTES];
    store_state_header(from, operator_id, (uint16_t)span.first);
    store_state_header(to, operator_id, (uint16_t)(span.first + span.count));
    const struct slice range[] = {{from, sizeof from}, {to, sizeof to}};
    return count(s, range, GROUP_OF_KEY, (uint64_t)span.counted_max * t->how.effort, t, e);
}

static int add_groups(struct store *s, uint16_t operator_id, struct method how,
                      struct group_span span, struct state_size *size, struct error *e)
{
    struct tally t = {.how = how};
    int rc = count_groups(s, operator_id, span, &t, e);
    t.group = (uint16_t)(t.group % span.count);
    add(size, &t, span.count);
    return rc;
}

/* Add what a state by key has beside the entries of its keys. */
static int add_rest(struct store *s, uint16_t operator_id, struct method how, uint32_t shards,
                    struct state_size *size, struct error *e)
{
    struct part_span of_states = {STORE_PARTS, shards};
    struct part_span of_sessions = {STORE_STATE, shards};
    int rc = add_expiring(s, operator_id, shards, size, e);
    rc = rc == 0 ? add_parts(s, operator_id, how, of_states, size, e) : rc;
    return rc == 0 ? add_parts(s, operator_id, how, of_sessions, size, e) : rc;
}

static int measure_keys(struct store *s, uint16_t operator_id, struct method how,
                        struct state_size *result, struct error *e)
{
    struct group_span keys = {0, KEY_GROUP_COUNT, COUNTED_MAX};
    /* The sessions that are kept for late records are in order of shards. */
    struct group_span kept = {STORE_KEPT_GROUP, SHARD_COUNT, COUNTED_MAX};
    *result = (struct state_size){.kind = SIZE_EXACT};
    int rc = add_groups(s, operator_id, how, keys, result, e);
    rc = rc == 0 ? add_groups(s, operator_id, as_layout(how, LAYOUT_KEYS), kept, result, e) : rc;
    return rc == 0 ? add_rest(s, operator_id, how, UINT32_MAX, result, e) : rc;
}

/* Estimate the panes of one shard. With more effort, a later pane stands for more and more of its
 * neighbors, so that the estimate reaches the end of very many panes. */
static int estimate_panes(struct store *s, uint16_t operator_id, struct method how, uint32_t shard,
                          struct state_size *result, struct error *e)
{
    char from[DEADLINE_KEY_HEADER_BYTES];
    char to[DEADLINE_KEY_HEADER_BYTES];
    struct tally t = {.how = how};
    uint32_t panes = 0;
    uint32_t panes_max = how.effort > 1 ? STRIDE_PANES * STRIDES_MAX : PANES_MAX;
    uint64_t first_ms = 0;
    uint64_t pane_ms = 0; /* the mean distance of the first panes */
    int rc = 0;
    uint16_t first = (uint16_t)(shard * GROUPS_OF_SHARD);
    store_deadline_header(to, operator_id, first, UINT64_MAX);
    *result = (struct state_size){.kind = SIZE_ESTIMATED};
    for (uint64_t time_ms = 0; panes < panes_max; panes++) {
        store_deadline_header(from, operator_id, first, time_ms);
        const struct slice range[] = {{from, DEADLINE_TIME_END}, {to, DEADLINE_TIME_END}};
        bool is_wide = how.layout == LAYOUT_GROUPS && panes == 0; /* it may be the only pane */
        rc = count(s, range, GROUP_OF_PANE, is_wide ? SHARD_COUNTED_MAX : PANE_COUNTED_MAX, &t, e);
        if (rc != 0 || t.all.entries == 0) {
            break;
        }
        t.group %= GROUPS_OF_SHARD;
        uint64_t stride = UINT64_C(1) << panes / STRIDE_PANES;
        struct state_size before = *result;
        add(result, &t, GROUPS_OF_SHARD);
        result->entries += (result->entries - before.entries) * (double)(stride - 1);
        result->bytes += (result->bytes - before.bytes) * (double)(stride - 1);
        if (how.layout == LAYOUT_GROUPS && t.time_ms == 0) {
            break; /* it has no windows, and deadlines follow */
        }
        first_ms = panes == 0 ? t.time_ms : first_ms;
        pane_ms = stride == 1 && panes > 0 ? (t.time_ms - first_ms) / panes : pane_ms;
        time_ms = t.time_ms + 1 + (stride - 1) * pane_ms;
    }
    result->kind = panes == panes_max ? SIZE_AT_LEAST : result->kind;
    return rc;
}

static int measure_panes(struct store *s, uint16_t operator_id, struct method how,
                         struct state_size *result, struct error *e)
{
    struct tally t = {.how = how};
    struct group_span all = {0, SHARD_COUNT, COUNTED_MAX};
    *result = (struct state_size){.kind = SIZE_EXACT};
    int rc = count_groups(s, operator_id | STORE_DEADLINE_OPERATOR, all, &t, e);
    if (rc == 0 && !t.has_ended) {
        rc = estimate_panes(s, operator_id, how, 0, result, e);
        result->entries *= SHARD_COUNT;
        result->bytes *= SHARD_COUNT;
    }
    /* A few keys may have all entries. */
    if (rc == 0 && result->entries < (double)t.all.states) {
        *result = (struct state_size){(double)t.all.states, (double)t.all.bytes,
                                      t.has_ended ? SIZE_EXACT : SIZE_AT_LEAST};
    }
    return rc;
}

static bool is_by_key(enum state_layout layout)
{
    return layout == LAYOUT_KEYS || layout == LAYOUT_RUNNING;
}

static void add_size(struct state_size *sum, const struct state_size *more)
{
    sum->entries += more->entries;
    sum->bytes += more->bytes;
    sum->kind = more->kind > sum->kind ? more->kind : sum->kind;
}

static int measure(struct store *s, uint16_t operator_id, struct method how,
                   struct state_size *result, struct error *e)
{
    if (!is_by_key(how.layout)) {
        return measure_panes(s, operator_id, how, result, e);
    }
    struct state_size panes = {.kind = SIZE_EXACT};
    int rc = measure_keys(s, operator_id, how, result, e);
    if (rc == 0 && how.layout == LAYOUT_RUNNING) {
        rc = measure_panes(s, operator_id, as_layout(how, LAYOUT_PANES), &panes, e);
    }
    add_size(result, &panes);
    return rc;
}

int state_size_of(struct store *s, uint16_t operator_id, enum state_layout layout,
                  struct state_size *result, struct error *e)
{
    return measure(s, operator_id, (struct method){layout, 1}, result, e);
}

int state_size_closely(struct store *s, uint16_t operator_id, enum state_layout layout,
                       struct state_size *result, struct error *e)
{
    struct method how = {layout, CLOSE_EFFORT};
    struct state_size keys = {.kind = SIZE_EXACT};
    int rc = measure(s, operator_id, how, result, e);
    if (rc == 0 && layout == LAYOUT_PANES) { /* such as the keys that are filled */
        rc = measure_keys(s, operator_id, as_layout(how, LAYOUT_KEYS), &keys, e);
    }
    add_size(result, &keys);
    return rc;
}

/* --- some shards --- */

static int measure_shard(struct store *s, uint16_t operator_id, enum state_layout layout,
                         uint32_t shard, struct state_size *size, struct error *e)
{
    struct method how = {layout, 1};
    *size = (struct state_size){.kind = SIZE_EXACT};
    if (is_by_key(layout)) {
        struct group_span keys = {shard * GROUPS_OF_SHARD, GROUPS_OF_SHARD, SHARD_COUNTED_MAX};
        struct group_span kept = {STORE_KEPT_GROUP + shard, 1, SHARD_COUNTED_MAX};
        int rc = add_groups(s, operator_id, how, keys, size, e);
        return rc == 0 ? add_groups(s, operator_id, how, kept, size, e) : rc;
    }
    struct state_size estimate = {.entries = 0};
    int rc = add_groups(s, operator_id | STORE_DEADLINE_OPERATOR, how,
                        (struct group_span){shard, 1, SHARD_COUNTED_MAX}, size, e);
    if (rc == 0 && size->kind != SIZE_EXACT) {
        rc = estimate_panes(s, operator_id, how, shard, &estimate, e);
    }
    *size = estimate.entries > size->entries ? estimate : *size;
    return rc;
}

int state_size_of_shards(struct store *s, uint16_t operator_id, enum state_layout layout,
                         uint32_t shards, struct state_size *result, struct error *e)
{
    int rc = 0;
    *result = (struct state_size){.kind = SIZE_EXACT};
    for (uint32_t shard = 0; shard < SHARD_COUNT && rc == 0; shard++) {
        struct state_size one;
        if ((shards >> shard & 1) == 0) {
            continue;
        }
        rc = measure_shard(s, operator_id, layout, shard, &one, e);
        add_size(result, &one);
        if (rc == 0 && layout == LAYOUT_RUNNING) {
            rc = measure_shard(s, operator_id, LAYOUT_PANES, shard, &one, e);
            add_size(result, &one);
        }
    }
    return rc == 0 && is_by_key(layout)
               ? add_rest(s, operator_id, (struct method){layout, 1}, shards, result, e)
               : rc;
}
