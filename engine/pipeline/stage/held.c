#include "pipeline/stage/held.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/min_max.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/stage/held_store.h"
#include "pipeline/stage/shard.h"

#define BLOCK_BYTES      (4 * KIB) /* an epoch reads all blocks that have begun */
#define READS_MAX        32        /* a block that would be read in more epochs is written again */
#define BLOCK_BYTES_MAX  (BLOCK_BYTES + LIMIT_KEY_BYTES_MAX + LIMIT_RECORD_BYTES_MAX + KIB)
#define LATER_BYTES_MAX  (8 * MIB) /* in memory; more goes to disk */
#define HEAD_BYTES       16        /* time, number */
#define FEW_RECORDS      16        /* insertion sort gives way to qsort at this distance */
#define USUAL_HEAD_BYTES 11        /* of a record with its time */

struct sorting {
    struct stage_chunk *c;
    const struct held_release *release;
    struct held_note stored;
    struct held_note note;
    bool takes_new;
    struct mill_shuffle later;            /* a key is the time and number, then the record's key */
    struct buffer bytes;                  /* a key of `later`; a block */
    struct merge own;                     /* of release->own */
    const struct shuffle_entry *next_own; /* NULL: there are no more */
    struct shuffle_entry *of_key;         /* a key's new records that are due */
    uint32_t of_key_count;
    uint32_t of_key_capacity;
};

/* --- a record with its time, from a cluster's topic: the array [time, input, value] --- */

struct mill_cell held_unpack_time(const struct shuffle_entry *entry, uint64_t otherwise_ms,
                                  uint64_t *time_ms)
{
    struct slice all = {entry->cell.ptr, entry->cell.kind == MILL_PACKED ? entry->cell.len : 0};
    const uint8_t *head = (const uint8_t *)all.data;
    if (all.size > USUAL_HEAD_BYTES && head[0] == MSGPACK_SHORT_ARRAY + 3 &&
        head[1] == MSGPACK_UINT64 && head[2] == 0 && head[3] < 0x20 &&
        head[USUAL_HEAD_BYTES - 1] == entry->input) {
        *time_ms = bytes_get_u64(head + 2); /* from 1970-02-20 on, and below 2^53 */
        return cell_of_msgpack(
            (struct slice){all.data + USUAL_HEAD_BYTES, all.size - USUAL_HEAD_BYTES});
    }
    uint32_t count = 0;
    size_t at = all.size == 0 ? 0 : msgpack_array_header(all.data, all.size, &count);
    *time_ms = otherwise_ms;
    if (at == 0 || count < 2 || count > 3) {
        return entry->cell;
    }
    struct mill_cell time = cell_of_msgpack(msgpack_next(all, &at));
    struct mill_cell input = cell_of_msgpack(msgpack_next(all, &at));
    if (time.kind != MILL_NUMBER || input.kind != MILL_NUMBER || input.num != entry->input) {
        return entry->cell;
    }
    *time_ms = time.num > 0 ? (uint64_t)time.num : 0;
    return cell_of_msgpack(count == 2 ? MSGPACK_NIL_VALUE
                                      : (struct slice){all.data + at, all.size - at});
}

/* --- the note --- */

bool held_has_note(const struct stage_task *t, uint32_t shards)
{
    struct held_note n;
    FOR_EACH_SHARD (shard, shards) {
        if (held_read_note(STATE_IN(t, shard), &n, NULL) != 0) {
            return true; /* the stage meets an error again, and reports it */
        }
    }
    return false;
}

bool held_waits_for_end(const struct stage_task *t)
{
    return held_has_note(t, ~t->ignored_shards);
}

struct stage_held held_count(const struct state_place *at)
{
    struct held_note sum = {0};
    state_note_sum(at, SHARDS_ALL, &held_note_type, &sum);
    return sum.held;
}

/* --- dividing --- */

/* @param entry  `order` is the record's time, and `origin` its number */
static int add_record(struct sorting *s, struct shuffle_entry entry, struct error *e)
{
    struct mill_shuffle *to = entry.order < s->release->until_ms ? s->release->own : &s->later;
    if (to == &s->later) {
        buffer_clear(&s->bytes);
        int added = bytes_add_u64(&s->bytes, entry.order);
        added = added == 0 ? bytes_add_u64(&s->bytes, entry.origin | HELD_HAS_POSITION) : added;
        added = added == 0 ? buffer_append(&s->bytes, entry.key, entry.key_size) : added;
        check(added == 0);
        entry.parsed_size = 0;
        entry.key = s->bytes.data;
        entry.key_size = (uint32_t)s->bytes.size;
        entry.key_group = first_group_of_shard(s->c->task->shard);
    }
    int rc = shuffle_put(to, &entry, e);
    return rc == MILL_ELIMIT ? held_damaged(e) : rc;
}

/* @param record  out: a new record with its time and its number */
static inline void take_new(struct sorting *s, const struct shuffle_entry *entry,
                            struct shuffle_entry *record)
{
    *record = *entry;
    record->order = s->release->untimed_ms;
    record->origin = s->note.next++;
    if (entry->position.partition == 0) { /* an earlier version sent it through a cluster's topic */
        record->position = position_unknown(record->origin);
    }
    if (s->release->has_times) {
        record->cell = held_take_time(entry, s->release->untimed_ms, &record->order);
    }
}

static int add_new(void *context, struct merge *m, struct error *e)
{
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        struct shuffle_entry record;
        take_new(context, entry, &record);
        rc = add_record(context, record, e);
    }
    return rc;
}

/* Take the records before a time out of a block. @param in  is left at the first other record */
static int take_records(struct sorting *s, struct reader *in, uint64_t until_ms, struct error *e)
{
    struct reader next = *in;
    struct held_record r;
    int rc = 0;
    while (rc == 0 && (rc = held_next_record(&next, &r, e)) == 1 && r.time_ms < until_ms) {
        rc = 0;
        if (r.time_ms >= s->stored.released_ms) {
            struct shuffle_entry record = shuffle_entry_of(r.key);
            record.order = r.time_ms;
            record.origin = r.number;
            record.cell = cell_of_msgpack(r.value);
            record.position = r.position;
            s->note.held.records--;
            s->note.held.bytes -= reader_left(in) - reader_left(&next);
            rc = add_record(s, record, e);
        }
        *in = next;
    }
    return rc < 0 ? rc : 0;
}

/* Whether the rest of a block is all due within READS_MAX epochs. */
static bool ends_soon(const struct sorting *s, struct reader rest)
{
    struct held_record r;
    uint64_t last_ms = 0;
    while (held_next_record(&rest, &r, NULL) == 1) {
        last_ms = r.time_ms;
    }
    return (last_ms - s->release->until_ms) / READS_MAX <= stage_chunk_pace_ms(s->c);
}

/* If the time has gone back, new records may be earlier than released ones. Then no block may
 * keep released records. */
static int add_block(struct sorting *s, const struct state_cursor *block, struct error *e)
{
    uint64_t until_ms = s->release->until_ms;
    struct reader in = reader_of(block->item.value);
    int rc = take_records(s, &in, until_ms, e);
    if (rc == 0 && reader_left(&in) > 0 && until_ms >= s->stored.released_ms && ends_soon(s, in)) {
        s->note.first_ms = min_u64(s->note.first_ms, reader_u64(&in));
        s->note.from_ms = min_u64(s->note.from_ms, block->item.time_ms);
        s->note.released_ms = until_ms;
        return 0;
    }
    held_remove_block(STATE_OF(s->c->task), block);
    return rc == 0 ? take_records(s, &in, UINT64_MAX, e) : rc;
}

/* Divide the records of the blocks that have begun. */
static int add_stored(struct sorting *s, struct error *e)
{
    uint64_t until_ms = s->release->until_ms;
    if (s->stored.first_ms >= until_ms && s->stored.released_ms <= until_ms) {
        return 0;
    }
    OWNED_CURSOR blocks;
    int rc = 0;
    state_cursor_open(&blocks, STATE_OF(s->c->task), held_blocks(&s->stored));
    s->note.first_ms = s->note.from_ms = UINT64_MAX;
    s->note.released_ms = 0;
    while (rc == 0 && (rc = state_cursor_next(&blocks, e)) == 1) {
        if (blocks.item.time_ms >= max_u64(until_ms, s->stored.released_ms)) {
            s->note.first_ms = min_u64(s->note.first_ms, blocks.item.time_ms);
            s->note.from_ms = min_u64(s->note.from_ms, blocks.item.time_ms);
            return 0;
        }
        rc = add_block(s, &blocks, e);
    }
    return rc;
}

bool held_has_due(const struct stage_task *t, uint64_t until_ms)
{
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        struct held_note n;
        if (held_read_note(STATE_IN(t, shard), &n, NULL) < 0 || n.first_ms < until_ms) {
            return true; /* the stage meets an error again, and reports it */
        }
    }
    return false;
}

/* --- giving what is due --- */

/* Give the stage's own entries up to a record. @param until  NULL: all */
static int give_own(struct sorting *s, const struct shuffle_entry *until, struct error *e)
{
    int rc = 0;
    while (rc == 0 && s->next_own != NULL &&
           (until == NULL || shuffle_compare(s->next_own, until) <= 0)) {
        rc = s->release->take(s->release->context, s->next_own, e);
        rc = rc == 0 ? shard_step(&s->own, &s->next_own, e) : rc;
    }
    return rc;
}

static inline int compare_of_key(const void *left, const void *right)
{
    const struct shuffle_entry *a = left;
    const struct shuffle_entry *b = right;
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    int order = position_compare(&a->position, &b->position);
    return order != 0 ? order : (a->origin > b->origin) - (a->origin < b->origin);
}

static void sort_of_key(struct shuffle_entry *all, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (compare_of_key(&all[i - 1], &all[i]) < 0) {
            continue;
        }
        struct shuffle_entry moved = all[i];
        uint32_t at = i;
        for (; at > 0 && i - at < FEW_RECORDS && compare_of_key(&all[at - 1], &moved) > 0; at--) {
            all[at] = all[at - 1];
        }
        all[at] = moved;
        if (i - at == FEW_RECORDS) {
            qsort(all, count, sizeof *all, compare_of_key);
            return;
        }
    }
}

static int give_key(struct sorting *s, struct error *e)
{
    int rc = 0;
    sort_of_key(s->of_key, s->of_key_count);
    for (uint32_t i = 0; i < s->of_key_count && rc == 0; i++) {
        rc = give_own(s, &s->of_key[i], e);
        rc = rc == 0 ? s->release->take(s->release->context, &s->of_key[i], e) : rc;
    }
    s->of_key_count = 0;
    return rc;
}

static int give_new(void *context, struct merge *m, struct error *e)
{
    struct sorting *s = context;
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        bool is_other =
            s->of_key_count > 0 && !slice_equal((struct slice){s->of_key->key, s->of_key->key_size},
                                                (struct slice){entry->key, entry->key_size});
        rc = is_other ? give_key(s, e) : 0;
        s->of_key = memory_room(s->of_key, s->of_key_count, &s->of_key_capacity, sizeof *entry);
        struct shuffle_entry *record = &s->of_key[s->of_key_count];
        take_new(s, entry, record);
        if (record->order < s->release->until_ms) {
            s->of_key_count++;
        } else if (rc == 0) {
            rc = add_record(s, *record, e);
        }
    }
    return rc == 0 ? give_key(s, e) : rc;
}

static int give_due(struct sorting *s, struct error *e)
{
    const struct stage_task *t = s->c->task;
    int rc = merge_open(&s->own, &s->release->own, 1, t->shard, e);
    rc = rc == 0 ? shard_step(&s->own, &s->next_own, e) : rc;
    rc =
        rc == 0 && s->takes_new && !shard_has_spilled(t) ? shard_read(t, NULL, give_new, s, e) : rc;
    rc = rc == 0 ? give_own(s, NULL, e) : rc;
    merge_close(&s->own);
    return rc;
}

/* --- writing blocks --- */

static void write_block(struct sorting *s)
{
    held_put_block(STATE_OF(s->c->task), buffer_slice(&s->bytes), &s->note);
    buffer_clear(&s->bytes);
}

static void add_to_block(struct buffer *block, const struct shuffle_entry *entry)
{
    char head[HEAD_BYTES + POSITION_BYTES];
    memcpy(head, entry->key, HEAD_BYTES);
    position_put(head + HEAD_BYTES, &entry->position);
    int rc = buffer_append(block, head, sizeof head);
    rc = rc == 0 ? bytes_add_string(block, entry->key + HEAD_BYTES, entry->key_size - HEAD_BYTES)
                 : rc;
    rc = rc == 0 ? bytes_add_u32(block, 0) : rc;
    size_t begin = block->size;
    bool is_value = cell_add_msgpack(&entry->cell, block);
    check(rc == 0 && is_value && !block->failed);
    bytes_put_u32(block->data + begin - sizeof(uint32_t), (uint32_t)(block->size - begin));
}

static int write_blocks(void *context, struct merge *m, struct error *e)
{
    struct sorting *s = context;
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    buffer_clear(&s->bytes);
    while ((rc = merge_next(m, &entry, e)) == 1) {
        /* A large record gets a block of its own, so that it is not written again with others. */
        size_t size =
            POSITION_BYTES + entry->key_size + (cell_has_bytes(&entry->cell) ? entry->cell.len : 0);
        if (s->bytes.size > 0 && s->bytes.size + size > BLOCK_BYTES) {
            write_block(s);
        }
        add_to_block(&s->bytes, entry);
        s->note.held.records++;
    }
    if (rc == 0 && s->bytes.size > 0) {
        write_block(s);
    }
    return rc;
}

int held_release(struct stage_chunk *c, const struct held_release *r, struct error *e)
{
    const struct stage_task *t = c->task;
    struct sorting s = {.c = c, .release = r};
    check(!r->is_last || r->until_ms == UINT64_MAX);
    int rc = held_read_note(STATE_OF(t), &s.stored, e);
    bool had_note = rc == 1;
    s.note = s.stored;
    s.takes_new = !(r->ignores_new && had_note);
    shuffle_init(&s.later, c->h->options.spill_folder, LATER_BYTES_MAX);
    buffer_init(&s.bytes, BLOCK_BYTES_MAX);
    rc = rc >= 0 ? add_stored(&s, e) : rc;
    rc = rc == 0 && s.takes_new && shard_has_spilled(t) ? shard_read(t, NULL, add_new, &s, e) : rc;
    rc = rc == 0 ? give_due(&s, e) : rc;
    rc = rc == 0 ? shard_read_own(t, &s.later, write_blocks, &s, e) : rc;
    if (r->is_last && had_note) {
        state_note_remove(STATE_OF(t), &held_note_type);
    } else if (!r->is_last && memcmp(&s.note, &s.stored, sizeof s.note) != 0) {
        state_note_write(STATE_OF(t), &held_note_type, &s.note);
    }
    shuffle_deinit(&s.later);
    buffer_deinit(&s.bytes);
    memory_free(s.of_key);
    return rc;
}

/* --- for trials --- */

uint64_t held_first_block_end(const struct stage_task *t)
{
    struct held_note n;
    if (held_read_note(STATE_OF(t), &n, NULL) != 1 || n.held.records == 0) {
        return UINT64_MAX;
    }
    OWNED_CURSOR later;
    state_cursor_open(&later, STATE_OF(t), state_times(AREA_EARLIER, n.first_ms + 1, UINT64_MAX));
    return state_cursor_next(&later, NULL) == 1 ? later.item.time_ms : UINT64_MAX;
}
