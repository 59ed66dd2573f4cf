#include "operators/trailing/trail.h"

#include <math.h>

#include "base/check.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"

#define FLAGS_AT    (2 * sizeof(uint64_t)) /* in a key's value */
#define HAS_ENTRIES 1u                     /* its parts have items */
#define FRAME_SHIFT 1                      /* the other bits are an enum trail_frame */

const struct value_type trail_value_type = {.indexed_at = 0};

bool trail_value_read(struct slice stored, struct trail_value *v)
{
    reader_init(&v->parts, stored.data, stored.size);
    uint64_t indexed_ms = reader_u64(&v->parts);
    v->time_ms = reader_u64(&v->parts);
    unsigned flags = reader_u8(&v->parts);
    v->has_entries = (flags & HAS_ENTRIES) != 0;
    v->frame = (enum trail_frame)(flags >> FRAME_SHIFT);
    v->number = v->frame == TRAIL_BY_ROWS ? reader_u64(&v->parts) : 0;
    return !v->parts.failed && v->frame <= TRAIL_ENDLESS &&
           (indexed_ms > 0 || v->frame != TRAIL_BY_TIME);
}

bool trail_value_next(struct trail_value *v, struct slice *tag, struct slice *bytes)
{
    if (reader_left(&v->parts) == 0) {
        return false;
    }
    *tag = reader_string(&v->parts);
    *bytes = reader_string(&v->parts);
    v->parts.failed = v->parts.failed || tag->size == 0;
    return !v->parts.failed;
}

/* --- the parts --- */

static enum trail_kind kind_of_aggregate(enum summary_kind kind)
{
    static const enum trail_kind kinds[] = {
        [SUMMARY_COUNT] = TRAIL_COUNT,   [SUMMARY_SUM] = TRAIL_SUM,
        [SUMMARY_AVG] = TRAIL_AVG,       [SUMMARY_MIN] = TRAIL_MIN,
        [SUMMARY_MAX] = TRAIL_MAX,       [SUMMARY_DISTINCT] = TRAIL_DISTINCT,
        [SUMMARY_FIRST] = TRAIL_FIRST,   [SUMMARY_LAST] = TRAIL_LAST,
        [SUMMARY_STDDEV] = TRAIL_STDDEV,
    };
    check(kind < sizeof kinds / sizeof *kinds && kinds[kind] != 0);
    return kinds[kind];
}

void trail_init(struct trail *t, struct stage_chunk *c, uint64_t freed_ms, uint32_t keys_max)
{
    const struct summary_schema *schema = c->stage->summary;
    const struct settings *settings = &c->stage->settings;
    uint64_t rows = settings_count_or_zero(settings, "rows");
    *t = (struct trail){
        .c = c,
        .frame = settings_flag(settings, "is_endless") ? TRAIL_ENDLESS
                 : rows > 0                            ? TRAIL_BY_ROWS
                                                       : TRAIL_BY_TIME,
        .size_ms = settings_count_or_zero(settings, "size_ms"),
        .rows = rows,
        .half_life_ms = settings_count_or_zero(settings, "half_life_ms"),
        .freed_ms = freed_ms,
        .part_count = schema->count,
        .parts = memory_zero(schema->count, sizeof *t->parts),
        .tags = memory_zero(schema->count, sizeof *t->tags),
        .store.at = *STATE_OF(c->task),
        .value.max = SIZE_MAX / 2,
        .key.max = SIZE_MAX / 2,
    };
    state_values_init(&t->values, c, &trail_value_type, keys_max);
    for (uint32_t i = 0; i < schema->count; i++) {
        struct slice name = schema->parts[i].name;
        char *tag = arena_alloc(&t->arena, 1 + name.size);
        t->parts[i].kind =
            t->half_life_ms > 0 ? TRAIL_EWMA : kind_of_aggregate(schema->parts[i].kind);
        tag[0] = (char)t->parts[i].kind;
        memcpy(tag + 1, name.data, name.size);
        t->tags[i] = (struct slice){tag, 1 + name.size};
    }
}

void trail_deinit(struct trail *t)
{
    for (uint32_t i = 0; i < t->part_count; i++) {
        trail_part_deinit(&t->parts[i]);
    }
    memory_free(t->parts);
    memory_free(t->tags);
    state_values_deinit(&t->values);
    arena_deinit(&t->arena);
    buffer_deinit(&t->store.name);
    buffer_deinit(&t->value);
    buffer_deinit(&t->key);
}

static struct state_tag *store_of(struct trail *t, struct slice tag)
{
    t->store.tag = tag;
    return &t->store;
}

static void clear_parts(struct trail *t)
{
    for (uint32_t i = 0; i < t->part_count; i++) {
        trail_part_clear(&t->parts[i]);
    }
}

static int remove_entries(struct trail *t, struct error *e)
{
    int rc = t->has_entries ? state_tag_remove_all(store_of(t, (struct slice){"", 0}), e) : 0;
    t->has_entries = false;
    return rc;
}

/* --- a key --- */

static int read_part(struct trail *t, struct slice tag, struct slice bytes, struct error *e)
{
    for (uint32_t i = 0; i < t->part_count; i++) {
        if (slice_equal(t->tags[i], tag)) {
            return trail_part_read(&t->parts[i], bytes, e);
        }
    }
    t->is_changed = true;
    return t->has_entries ? state_tag_remove_all(store_of(t, tag), e) : 0;
}

int trail_open(struct trail *t, struct slice key, struct stored_value stored, struct error *e)
{
    struct trail_value v = {0};
    if (stored.exists && !trail_value_read(stored.bytes, &v)) {
        return trail_damaged(e);
    }
    buffer_clear(&t->key);
    int rc = buffer_append(&t->key, key.data, key.size);
    t->store.key = buffer_slice(&t->key);
    t->time_ms = v.time_ms;
    t->step.time_ms = v.number;
    t->stored = stored;
    t->is_empty = !stored.exists || v.frame != t->frame; /* an import may bring another frame */
    t->has_entries = v.has_entries;
    t->is_changed = false;
    clear_parts(t);
    struct slice tag;
    struct slice bytes;
    while (rc == 0 && !t->is_empty && trail_value_next(&v, &tag, &bytes)) {
        rc = read_part(t, tag, bytes, e);
    }
    return rc == 0 && v.parts.failed ? trail_damaged(e) : rc;
}

/* Returns the last time whose window has the key's latest record. */
static uint64_t end_of(const struct trail *t)
{
    return t->size_ms > 0 ? t->time_ms + t->size_ms : NO_DEADLINE;
}

static struct trail_step step_to(const struct trail *t, uint64_t time_ms)
{
    if (t->frame == TRAIL_ENDLESS) {
        return (struct trail_step){.decay = 1, .is_endless = true};
    }
    uint64_t last = t->frame == TRAIL_BY_ROWS ? t->step.time_ms + 1 : time_ms;
    uint64_t reach = t->frame == TRAIL_BY_ROWS ? t->rows - 1 : t->size_ms;
    return (struct trail_step){last > reach ? last - reach : 0, last, .decay = 1};
}

int trail_move(struct trail *t, uint64_t time_ms, struct error *e)
{
    uint64_t before_ms = t->time_ms;
    bool goes_on =
        !t->is_empty && time_ms <= end_of(t) && (before_ms <= time_ms || t->frame != TRAIL_BY_TIME);
    t->step = step_to(t, time_ms);
    t->time_ms = time_ms;
    t->is_empty = false;
    t->is_changed = true;
    if (!goes_on) {
        clear_parts(t);
        return remove_entries(t, e);
    }
    if (t->half_life_ms > 0) {
        t->step.decay = exp2(-(double)(time_ms - before_ms) / (double)t->half_life_ms);
    }
    int rc = 0;
    for (uint32_t i = 0; i < t->part_count && rc == 0; i++) {
        rc = trail_part_move(&t->parts[i], store_of(t, t->tags[i]), &t->step, e);
    }
    return rc;
}

int trail_add(struct trail *t, struct slice values, struct error *e)
{
    size_t at = 0;
    int rc = 0;
    for (uint32_t i = 0; i < t->part_count && rc == 0; i++) {
        struct slice value = msgpack_next(values, &at);
        check(value.size > 0);
        if (!slice_equal(value, MSGPACK_NIL_VALUE)) {
            rc = trail_part_add(&t->parts[i], store_of(t, t->tags[i]), &t->step, value, e);
        }
    }
    return rc;
}

static void write_parts(struct trail *t)
{
    struct buffer *into = &t->value;
    bool has_entries = false;
    buffer_clear(into);
    (void)!bytes_add_u64(into, 0);
    (void)!bytes_add_u64(into, t->time_ms);
    (void)!buffer_append_byte(into, 0);
    if (t->frame == TRAIL_BY_ROWS) {
        (void)!bytes_add_u64(into, t->step.time_ms);
    }
    for (uint32_t i = 0; i < t->part_count; i++) {
        (void)!bytes_add_string(into, t->tags[i].data, t->tags[i].size);
        (void)!bytes_add_u32(into, 0);
        size_t begin = into->size;
        trail_part_write(&t->parts[i], store_of(t, t->tags[i]), into);
        bytes_put_u32(into->data + begin - sizeof(uint32_t), (uint32_t)(into->size - begin));
        has_entries = has_entries || trail_part_has_entries(&t->parts[i]);
    }
    check(into->size <= LIMIT_STATE_VALUE_BYTES_MAX); /* a part has two values and two pages */
    into->data[FLAGS_AT] = (char)((has_entries ? HAS_ENTRIES : 0) | t->frame << FRAME_SHIFT);
}

int trail_close(struct trail *t, struct error *e)
{
    uint64_t end_ms = end_of(t);
    if (t->is_empty || end_ms < t->freed_ms) {
        state_values_remove(&t->values, buffer_slice(&t->key), &t->stored);
        return remove_entries(t, e);
    }
    if (t->is_changed || state_values_must_put(&t->values, &t->stored, end_ms)) {
        write_parts(t);
        state_values_put(&t->values, buffer_slice(&t->key), &t->stored, &t->value, end_ms);
    }
    return 0;
}
