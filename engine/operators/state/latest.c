#include "operators/state/latest.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/search.h"
#include "operators/state/latest_items.h"
#include "operators/state/state_value.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/stage/join_watch.h"
#include "pipeline/stage/shard.h"

#define ENTRY_BYTES_MAX (LIMIT_RECORD_BYTES_MAX + KIB)
#define KEPT_BYTES_MAX  (LIMIT_STATE_VALUE_BYTES_MAX - 16) /* the rest is for the lists' headers */
#define SORTED_MAX      (8 * MIB)                          /* in memory; more goes to disk */
#define AGAIN_MS        60000 /* until a null that only the clock has passed is looked at again */
/* A bit of a position's partition: sorts a left after the rights of its time. */
#define IS_LEFT ((uint64_t)1 << 63)

struct entry {
    uint64_t time_ms;
    struct mill_cell value;
    struct slice bytes; /* the whole entry; empty: the entry is damaged */
    struct input_position position;
};

void latest_init(struct latest *l, struct stage_chunk *chunk, const struct call_rules *rules)
{
    uint64_t earned_ms = chunk->task->earned_ms > 0 ? (uint64_t)chunk->task->earned_ms : 0;
    *l = (struct latest){
        .chunk = chunk,
        .due_ms = rules->due_ms > 0 ? rules->due_ms - 1 : 0,
        .oldest_ms = earned_ms > rules->earliest_ms ? earned_ms : rules->earliest_ms,
        .reads_table = settings_flag(&chunk->stage->settings, "reads_table"),
        .bytes_max = failpoint_limit("TIDEMILL_TEST_JOIN_BYTES", KEPT_BYTES_MAX),
        .newest.max = ENTRY_BYTES_MAX,
        .waiting.max = KEPT_BYTES_MAX,
        .right_bytes.max = KEPT_BYTES_MAX,
        .scratch.max = ENTRY_BYTES_MAX,
    };
    spool_init(&l->due, chunk->h->options.spill_folder);
    spool_init(&l->coming[0], l->due.folder);
    spool_init(&l->coming[1], l->due.folder);
    shuffle_init(&l->sorted, chunk->h->options.spill_folder, SORTED_MAX);
}

void latest_deinit(struct latest *l)
{
    buffer_deinit(&l->waiting);
    buffer_deinit(&l->right_bytes);
    spool_deinit(&l->due);
    buffer_deinit(&l->scratch);
    buffer_deinit(&l->newest);
    spool_deinit(&l->coming[0]);
    spool_deinit(&l->coming[1]);
    shuffle_deinit(&l->sorted);
    memory_free(l->rights);
}

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a state of join_latest is damaged");
}

static void append(struct buffer *b, struct slice bytes)
{
    int rc = buffer_append(b, bytes.data, bytes.size);
    check(rc == 0);
}

/* --- entries --- */

/* Move *at to the first element of a list. @return false if no list begins at *at */
static bool read_list(struct slice bytes, size_t *at, uint32_t *count)
{
    size_t size =
        *at < bytes.size ? msgpack_array_header(bytes.data + *at, bytes.size - *at, count) : 0;
    *at += size;
    return size > 0;
}

static bool is_time(const struct mill_cell *c)
{
    return c->kind == MILL_NUMBER && c->num >= 0 && c->num < 0x1p63;
}

static struct entry read_entry(struct slice bytes, size_t *at)
{
    size_t from = *at;
    uint32_t count = 0;
    if (!read_list(bytes, at, &count) || count < 2 || count > 4) {
        return (struct entry){.time_ms = 0};
    }
    struct mill_cell time = cell_of_msgpack(msgpack_next(bytes, at));
    struct slice last = msgpack_next(bytes, at);
    struct entry entry = {.value = cell_of_msgpack(last), .position = position_unknown(0)};
    for (uint32_t i = 2; i < count; i++) {
        last = msgpack_next(bytes, at);
        if (i == 2 && last.size == 1 + POSITION_BYTES) { /* a short string */
            entry.position = position_get(last.data + 1);
        }
    }
    if (!is_time(&time) || last.size == 0) {
        return (struct entry){.time_ms = 0};
    }
    if (count == 4 && (uint8_t)last.data[0] == MSGPACK_TRUE && entry.value.kind == MILL_STRING) {
        entry.value.kind = MILL_RECORD;
    }
    entry.time_ms = (uint64_t)time.num;
    entry.bytes = (struct slice){bytes.data + from, *at - from};
    return entry;
}

static struct input_position position_of_record(const struct call_record *r)
{
    return r->from.position.partition != 0 ? r->from.position : position_unknown(0);
}

/* @return the entry; its bytes are borrowed until the buffer is used again */
static struct entry write_entry(struct buffer *into, const struct call_record *r)
{
    bool is_text = r->value.kind == MILL_RECORD;
    buffer_clear(into);
    mill_pack_array(into, 4);
    mill_pack_number(into, (double)r->time_ms);
    if (is_text) {
        mill_pack_string(into, r->value.ptr, r->value.len);
    } else if (!cell_add_msgpack(&r->value, into)) {
        mill_pack_nil(into);
    }
    struct input_position p = position_of_record(r);
    char position[POSITION_BYTES];
    position_put(position, &p);
    mill_pack_string(into, position, sizeof position);
    mill_pack_boolean(into, is_text);
    check(!into->failed);
    return (struct entry){r->time_ms, r->value, buffer_slice(into), p};
}

void mill_latest_place(struct mill_shuffle *s, uint32_t origin, char hex[LATEST_PLACE_BYTES + 1])
{
    struct shuffle_entry found = {0};
    shuffle_locate(s, origin, &found);
    const struct input_position *p = &found.position;
    snprintf(hex, LATEST_PLACE_BYTES + 1, "%016" PRIx64 "%016" PRIx64 "%016" PRIx64, p->partition,
             p->block, p->offset);
}

/* --- groups --- */

/* @param left  without bytes: its value outlives the chunk  @param right  NULL: it is refused */
static int add_group(struct latest *l, struct slice key, const struct entry *left,
                     const struct mill_cell *right, struct error *e)
{
    int rc = stage_chunk_is_full(l->chunk) ? stage_chunk_flush(l->chunk, e) : 0;
    if (rc != 0) {
        return rc;
    }
    struct mill_group *g = stage_chunk_add_group(l->chunk, key.data, (uint32_t)key.size);
    g->count = right != NULL ? 2 : 1;
    g->left = 1;
    g->ordinal = l->ordinal++;
    g->start_ms = (double)left->time_ms;
    stage_chunk_carry_at(l->chunk, left->time_ms, &left->position);
    stage_chunk_add_cell(l->chunk, &left->value, left->bytes.size > 0);
    if (right != NULL) {
        stage_chunk_add_cell(l->chunk, right, true);
    }
    return 0;
}

/* --- taking records --- */

static void add_waiting(struct latest *l, const struct entry *left)
{
    append(&l->waiting, left->bytes);
    l->waiting_count++;
    l->next_ms = l->next_ms == 0 || left->time_ms < l->next_ms ? left->time_ms + 1 : l->next_ms;
}

static int compare_rights(const void *first, const void *second)
{
    const struct latest_right *a = first;
    const struct latest_right *b = second;
    if (a->time_ms != b->time_ms) {
        return a->time_ms < b->time_ms ? -1 : 1;
    }
    int order = position_compare(&a->position, &b->position);
    return order != 0 ? order : a->at < b->at ? -1 : a->at > b->at;
}

static void add_right(struct latest *l, const struct entry *right)
{
    uint32_t n = l->right_count++;
    l->rights = memory_room(l->rights, n, &l->right_capacity, sizeof *l->rights);
    l->rights[n] = (struct latest_right){right->time_ms, (uint32_t)l->right_bytes.size,
                                         (uint32_t)right->bytes.size, right->position};
    l->is_sorted = l->is_sorted && (n == 0 || compare_rights(&l->rights[n - 1], &l->rights[n]) < 0);
    append(&l->right_bytes, right->bytes);
}

static int add_sorted(struct latest *l, const struct entry *entry, bool is_left, struct error *e)
{
    struct shuffle_entry sorted = {
        .key = GLOBAL_KEY,
        .key_size = sizeof GLOBAL_KEY - 1,
        .key_group = first_group_of_shard(l->chunk->task->shard),
        .order = entry->time_ms,
        .origin = l->sorted_count++,
        .cell = cell_bytes(MILL_PACKED, entry->bytes),
        .position = entry->position,
    };
    sorted.position.partition |= is_left ? IS_LEFT : 0;
    return shuffle_put(&l->sorted, &sorted, e);
}

/* Move the rights that the watermark has passed to `sorted`, which makes the key large. */
static int sort_passed(struct latest *l, struct error *e)
{
    uint32_t count = l->right_count;
    size_t size = 0;
    int rc = 0;
    l->right_count = 0;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        struct latest_right r = l->rights[i];
        struct slice bytes = {l->right_bytes.data + r.at, r.size};
        if (r.time_ms < l->oldest_ms) {
            rc = add_sorted(
                l, &(struct entry){.time_ms = r.time_ms, .bytes = bytes, .position = r.position},
                false, e);
        } else {
            memmove(l->right_bytes.data + size, bytes.data, bytes.size);
            r.at = (uint32_t)size;
            l->rights[l->right_count++] = r;
            size += r.size;
        }
    }
    l->right_bytes.size = size;
    l->was_full = true;
    return rc;
}

static bool has_room(const struct latest *l, const struct entry *entry)
{
    return l->waiting.size + l->right_bytes.size + entry->bytes.size <= l->bytes_max;
}

static int add_coming(struct latest *l, uint8_t side, struct slice entries, struct error *e)
{
    int rc = 0;
    for (size_t at = 0; at < entries.size && rc == 0;) {
        struct slice entry = msgpack_next(entries, &at);
        rc = entry.size == 0 ? damaged(e) : spool_add(&l->coming[side], entry.data, entry.size, e);
    }
    return rc;
}

/* Take the entries that wait out of the state. */
static int begin_paging(struct latest *l, struct error *e)
{
    int rc = add_coming(l, 0, buffer_slice(&l->waiting), e);
    rc = rc == 0 ? add_coming(l, 1, buffer_slice(&l->right_bytes), e) : rc;
    buffer_clear(&l->waiting);
    buffer_clear(&l->right_bytes);
    l->waiting_count = l->right_count = 0;
    l->is_paged = true;
    return rc;
}

static int add_entry(struct latest *l, struct slice key, const struct entry *entry, bool is_left,
                     bool is_new, struct error *e)
{
    if (is_left && entry->time_ms < l->due_ms) {
        l->is_changed = l->is_changed || !is_new;
        l->given_ms = max_u64(l->given_ms, entry->time_ms + 1);
        return spool_add(&l->due, entry->bytes.data, entry->bytes.size, e);
    }
    if (entry->bytes.size > KEPT_BYTES_MAX) {
        l->is_changed = l->is_changed || !is_new;
        return add_group(l, key, entry, NULL, e);
    }
    if (l->is_paged) {
        return add_coming(l, !is_left, entry->bytes, e);
    }
    int rc = l->was_full || has_room(l, entry) ? 0 : sort_passed(l, e);
    if (rc != 0 || (l->was_full && !is_left && entry->time_ms < l->oldest_ms)) {
        return rc != 0 ? rc : add_sorted(l, entry, false, e);
    }
    if (!has_room(l, entry)) {
        rc = begin_paging(l, e);
        return rc == 0 ? add_coming(l, !is_left, entry->bytes, e) : rc;
    }
    l->is_changed = l->is_changed || is_new;
    (is_left ? add_waiting : add_right)(l, entry);
    return 0;
}

static int add_stored(struct latest *l, const struct call_key *k, struct error *e)
{
    struct slice bytes = {k->state.ptr, k->state.kind == MILL_PACKED ? k->state.len : 0};
    size_t at = 0;
    uint32_t count = 0;
    int rc = read_list(bytes, &at, &count) && (count == 2 || count == 4) ? 0 : damaged(e);
    bool has_items = count == 4;
    l->is_paged = has_items;
    for (uint32_t side = 0; side < 2 && rc == 0; side++) {
        rc = read_list(bytes, &at, &count) ? 0 : damaged(e);
        for (uint32_t i = 0; i < count && rc == 0; i++) {
            struct entry entry = read_entry(bytes, &at);
            rc = entry.bytes.size == 0 || entry.bytes.size > ENTRY_BYTES_MAX
                     ? damaged(e)
                     : add_entry(l, k->key, &entry, side == 0, false, e);
        }
    }
    for (uint32_t side = 0; side < 2 && has_items && rc == 0; side++) {
        struct mill_cell time = cell_of_msgpack(msgpack_next(bytes, &at));
        rc = is_time(&time) ? 0 : damaged(e);
        l->item_ms[side] = rc == 0 ? (uint64_t)time.num : 0;
    }
    return rc;
}

static int open_key(struct latest *l, const struct call_key *k, struct error *e)
{
    buffer_clear(&l->waiting);
    spool_clear(&l->due);
    buffer_clear(&l->right_bytes);
    l->waiting_count = 0;
    l->right_count = 0;
    l->ordinal = 0;
    l->given_ms = 0;
    l->next_ms = 0;
    l->is_open = true;
    l->is_sorted = true;
    l->was_full = l->is_paged = false;
    l->item_ms[0] = l->item_ms[1] = 0;
    l->is_changed = false;
    return k->state.kind == MILL_EMPTY ? 0 : add_stored(l, k, e);
}

/* --- paged keys --- */

/* Move the items of a side before a time to `sorted`. */
static int take_items(struct latest *l, struct slice key, uint8_t side, uint64_t end_ms,
                      struct error *e)
{
    if (l->item_ms[side] == 0 || l->item_ms[side] > end_ms) {
        return 0;
    }
    const struct state_place *at = STATE_OF(l->chunk->task);
    OWNED_CURSOR items = {0};
    latest_items_open(&items, at, key, side, l->item_ms[side] - 1);
    l->item_ms[side] = 0;
    int rc = 0;
    while (rc == 0 && (rc = state_cursor_next(&items, e)) == 1) {
        struct entry entry = read_entry(items.item.value, &(size_t){0});
        if (entry.bytes.size == 0 || entry.bytes.size > KEPT_BYTES_MAX) {
            return damaged(e);
        }
        if (entry.time_ms >= end_ms) {
            l->item_ms[side] = entry.time_ms + 1;
            return 0;
        }
        l->given_ms = side == 0 ? max_u64(l->given_ms, entry.time_ms + 1) : l->given_ms;
        state_remove(at, items.item);
        rc = add_sorted(l, &entry, side == 0, e);
    }
    return rc;
}

static void put_item(struct latest *l, struct slice key, uint8_t side, const struct entry *entry)
{
    char name[LATEST_NAME_BYTES];
    char *at = name + latest_name_begin(name, side, entry->time_ms);
    position_put(at, &entry->position);
    bytes_put_u64(at + POSITION_BYTES, l->chunk->h->epoch.number);
    bytes_put_u64(at + POSITION_BYTES + sizeof(uint64_t), l->item_count++);
    state_put(STATE_OF(l->chunk->task),
              key_item_named(key_item_at(AREA_GROWING, 0, key), (struct slice){name, sizeof name}),
              entry->bytes);
    if (l->item_ms[side] == 0 || entry->time_ms < l->item_ms[side]) {
        l->item_ms[side] = entry->time_ms + 1;
    }
}

/* Move the entries of a side before a time to `sorted`, and keep the others as items. */
static int page_side(struct latest *l, struct slice key, uint8_t side, uint64_t end_ms,
                     struct error *e)
{
    OWNED_SPOOL_READER coming = {.spool = &l->coming[side]};
    int rc = take_items(l, key, side, end_ms, e);
    while (rc >= 0 && (rc = spool_next(&coming, e)) == 1) {
        struct entry entry = read_entry(coming.entry, &(size_t){0});
        if (entry.time_ms < end_ms) {
            rc = add_sorted(l, &entry, side == 0, e);
        } else {
            put_item(l, key, side, &entry);
        }
    }
    spool_clear(&l->coming[side]);
    return rc;
}

/* The due lefts decide how far the rights are passed, so they come first. */
static int page(struct latest *l, struct slice key, struct error *e)
{
    int rc = page_side(l, key, 0, l->due_ms, e);
    l->next_ms = l->item_ms[0];
    return rc == 0 ? page_side(l, key, 1, max_u64(l->given_ms, l->oldest_ms) + 1, e) : rc;
}

/* --- giving pairs --- */

/* Count the rights at or before `time_ms`. The last of them is the newest. */
static uint32_t count_until(const struct latest *l, uint64_t time_ms)
{
    return SEARCH_COUNT(i, l->right_count, l->rights[i].time_ms <= time_ms);
}

/* The right of the last pair. The next left often has the same. */
struct partner {
    uint32_t number; /* as for read_right; UINT32_MAX: none was read */
    struct mill_cell value;
    uint64_t last_ms; /* a later left has no partner */
};

/* Take the row out of a version of a table. */
static void open_version(struct partner *p)
{
    static const char expiring[] = "\x93\xa4\0ttl";
    struct slice bytes = cell_slice(&p->value);
    size_t at = sizeof expiring - 1;
    if (slice_equal(bytes, MSGPACK_NIL_VALUE)) {
        p->value = (struct mill_cell){.kind = MILL_EMPTY};
    } else if (bytes.size > at && memcmp(bytes.data, expiring, at) == 0) {
        struct mill_cell time = cell_of_msgpack(msgpack_next(bytes, &at));
        p->last_ms = is_time(&time) ? (uint64_t)time.num : UINT64_MAX;
        p->value = cell_of_msgpack(msgpack_next(bytes, &at));
    }
}

/* Returns right `number`, from 1. For 0: l->newest, which may be empty. */
static struct partner read_right(const struct latest *l, uint32_t number)
{
    size_t from = number > 0 ? l->rights[number - 1].at : 0;
    struct entry right = read_entry(buffer_slice(number > 0 ? &l->right_bytes : &l->newest), &from);
    struct partner p = {number, right.value, UINT64_MAX};
    if (l->reads_table && p.value.kind == MILL_PACKED) {
        open_version(&p);
    }
    return p;
}

static int give_pair(struct latest *l, struct slice key, const struct entry *left,
                     struct partner *right, struct error *e)
{
    static const struct mill_cell none = {.kind = MILL_EMPTY};
    uint32_t number = count_until(l, left->time_ms);
    if (number != right->number) {
        *right = read_right(l, number);
    }
    return add_group(l, key, left, left->time_ms <= right->last_ms ? &right->value : &none, e);
}

static int give(struct latest *l, struct slice key, struct slice entry, struct partner *right,
                struct error *e)
{
    struct entry left = read_entry(entry, &(size_t){0});
    return left.bytes.size == 0 ? damaged(e) : give_pair(l, key, &left, right, e);
}

/* Whether a record is a left one that is given while the stage still has it. It needs no entry. */
static bool passes_through(const struct latest *l, const struct call_key *k,
                           const struct call_record *r)
{
    return k->is_complete && r->input == 0 && r->time_ms < l->due_ms;
}

/* @param records  the key's */
static int give_due(struct latest *l, const struct call_key *k, const struct call_record *records,
                    struct error *e)
{
    OWNED_SPOOL_READER due = {.spool = &l->due};
    struct partner right = {.number = UINT32_MAX};
    int rc = 0;
    while (rc == 0 && (rc = spool_next(&due, e)) == 1) {
        rc = give(l, k->key, due.entry, &right, e);
    }
    for (const struct call_record *r = records; r < records + k->count && rc == 0; r++) {
        if (passes_through(l, k, r)) {
            struct entry left = {r->time_ms, r->value, .position = position_of_record(r)};
            l->given_ms = max_u64(l->given_ms, r->time_ms + 1);
            rc = r->value.kind == MILL_RECORD
                     ? give_pair(l, k->key, &left, &right, e)
                     : give(l, k->key, write_entry(&l->scratch, r).bytes, &right, e);
        }
    }
    return rc;
}

static int sort_due(struct latest *l, struct slice key, struct error *e)
{
    OWNED_SPOOL_READER due = {.spool = &l->due};
    int rc = 0;
    while (rc == 0 && (rc = spool_next(&due, e)) == 1) {
        struct entry left = read_entry(due.entry, &(size_t){0});
        rc = left.bytes.size == 0               ? damaged(e)
             : left.bytes.size > KEPT_BYTES_MAX ? add_group(l, key, &left, NULL, e)
                                                : add_sorted(l, &left, true, e);
    }
    return rc;
}

struct giving {
    struct latest *l;
    struct slice key;
};

static int give_sorted(void *context, struct merge *m, struct error *e)
{
    const struct giving *g = context;
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        struct slice bytes = {entry->cell.ptr, entry->cell.len};
        bool is_left = (entry->position.partition & IS_LEFT) != 0;
        rc = is_left ? give(g->l, g->key, bytes, &(struct partner){.number = UINT32_MAX}, e) : 0;
        if (!is_left) {
            buffer_clear(&g->l->newest);
            append(&g->l->newest, bytes);
        }
    }
    return rc;
}

/* Give the pairs of a large key. Its newest passed right stays. */
static int give_large(struct latest *l, struct slice key, struct error *e)
{
    int rc = sort_due(l, key, e);
    rc = rc == 0
             ? shard_read_own(l->chunk->task, &l->sorted, give_sorted, &(struct giving){l, key}, e)
             : rc;
    if (rc == 0 && l->newest.size > 0 && count_until(l, l->oldest_ms) == 0) {
        struct entry newest = read_entry(buffer_slice(&l->newest), &(size_t){0});
        if (!l->is_paged && !has_room(l, &newest)) {
            rc = begin_paging(l, e);
            rc = rc == 0 ? page_side(l, key, 0, 0, e) : rc;
            rc = rc == 0 ? page_side(l, key, 1, 0, e) : rc;
        }
        add_right(l, &newest);
        qsort(l->rights, l->right_count, sizeof *l->rights, compare_rights);
    }
    buffer_clear(&l->newest);
    shuffle_clear(&l->sorted);
    l->sorted_count = 0;
    l->is_changed = true;
    return rc;
}

/* @param first  index of the first right that stays */
static struct mill_cell write_state(struct latest *l, uint32_t first)
{
    bool has_items = l->item_ms[0] > 0 || l->item_ms[1] > 0;
    if (!has_items && l->waiting_count == 0 && l->right_count == first) {
        return (struct mill_cell){.kind = MILL_EMPTY};
    }
    struct buffer *b = &l->scratch;
    buffer_clear(b);
    mill_pack_array(b, has_items ? 4 : 2);
    mill_pack_array(b, l->waiting_count);
    append(b, buffer_slice(&l->waiting));
    mill_pack_array(b, l->right_count - first);
    for (uint32_t i = first; i < l->right_count; i++) {
        append(b, (struct slice){l->right_bytes.data + l->rights[i].at, l->rights[i].size});
    }
    for (uint32_t side = 0; side < 2 && has_items; side++) {
        mill_pack_number(b, (double)l->item_ms[side]);
    }
    return cell_bytes(MILL_PACKED, buffer_slice(b));
}

/* Make entries of the key's records that pass through, or of the others. */
static int add_records(struct latest *l, const struct call_key *k,
                       const struct call_record *records, bool passing, struct error *e)
{
    int rc = 0;
    for (const struct call_record *r = records; r < records + k->count && rc == 0; r++) {
        if (passes_through(l, k, r) == passing) {
            struct entry entry = write_entry(&l->scratch, r);
            rc = add_entry(l, k->key, &entry, r->input == 0, true, e);
        }
    }
    return rc;
}

/* Count the rights that no left needs any more. If the last one is a null that is not passed yet,
 * have the key come again for it. */
static uint32_t count_needless(struct latest *l)
{
    /* Without input, and at the end of the input, the watermark moves only as far as given_ms. */
    uint32_t passed = count_until(l, max_u64(l->given_ms, l->oldest_ms));
    uint32_t but_newest = passed > 0 ? passed - 1 : 0;
    if (!l->reads_table || l->right_count == 0 ||
        read_right(l, l->right_count).value.kind != MILL_EMPTY) {
        return but_newest;
    }
    /* At the end, the stage before has moved it past the null, unless that is ahead of the clock.
     */
    uint64_t time_ms = l->rights[l->right_count - 1].time_ms;
    bool is_end = l->chunk->task->watermark_ms == WATERMARK_END;
    int64_t now_ms = l->chunk->h->epoch.time_ms - l->chunk->h->epoch.lead_ms;
    if (passed == l->right_count || (is_end && (int64_t)time_ms <= now_ms)) {
        return l->right_count;
    }
    if (l->next_ms == 0) {
        l->next_ms = time_ms < l->due_ms && !is_end ? l->due_ms + AGAIN_MS : time_ms + 1;
    }
    return but_newest;
}

static int close_key(struct latest *l, struct call_key *k, const struct call_record *records,
                     struct error *e)
{
    if (!l->is_sorted) {
        qsort(l->rights, l->right_count, sizeof *l->rights, compare_rights);
    }
    bool is_large = l->is_paged || l->sorted_count > 0;
    int rc = is_large ? add_records(l, k, records, true, e) : give_due(l, k, records, e);
    rc = rc == 0 && l->is_paged ? page(l, k->key, e) : rc;
    rc = rc == 0 && is_large ? give_large(l, k->key, e) : rc;
    uint32_t needless = count_needless(l);
    l->reached_ms = max_u64(l->reached_ms, l->given_ms);
    l->is_open = false;
    k->state = write_state(l, needless);
    k->has_new_state = l->is_changed || needless > 0;
    k->has_new_timers = l->next_ms != k->times.deadline_ms;
    k->times = (struct key_times){.deadline_ms = l->next_ms, .kind = DEADLINE_OF_TIMER};
    k->earliest_ms = l->next_ms;
    return rc;
}

int latest_run(struct latest *l, struct call_key *k, const struct call_record *records,
               struct error *e)
{
    int rc = l->is_open ? 0 : open_key(l, k, e);
    rc = rc == 0 ? add_records(l, k, records + k->first, false, e) : rc;
    return rc == 0 && k->is_complete ? close_key(l, k, records + k->first, e) : rc;
}

static void watch_state(struct join_watch *w, struct slice key, struct slice stored)
{
    struct state_value value;
    struct error ignored;
    size_t at = 0;
    uint32_t count = 0;
    if (state_value_read(stored, &value, &ignored) != 0 || !read_list(value.state, &at, &count)) {
        return;
    }
    bool has_records[2];
    bool is_paged = count > 2;
    for (int side = 0; side < 2; side++) {
        size_t first = 0;
        has_records[side] = read_list(msgpack_next(value.state, &at), &first, &count) && count > 0;
    }
    for (int side = 0; side < 2; side++) {
        bool has_items = is_paged && cell_of_msgpack(msgpack_next(value.state, &at)).num > 0;
        if (has_records[side] || has_items) {
            join_watch_add(w, (struct side_key){key, 0, side == 1});
        }
    }
}

void latest_watch(const struct stage_chunk *chunk)
{
    static const struct join_layout layout = {.read_entry = join_watch_read_pair,
                                              .read_stored = watch_state};
    join_watch_run(chunk, &layout);
}
