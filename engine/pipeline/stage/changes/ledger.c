#include "pipeline/stage/changes/ledger.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/search.h"
#include "pipeline/data/key.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/changes/ledger_entry.h"
#include "pipeline/stage/changes/ledger_run.h"
#include "pipeline/stage/types/place_changes.h"

#define SEEN_BYTES_MAX ((size_t)(8 * MIB)) /* in memory; then runs on disk */
#define NO_GROUP       UINT32_MAX

static void note_changes(const struct ledgers *all, const struct ledger *l)
{
    delta_added(all->c->task->delta, l->plan->reader, all->c->task->shard);
}

/* --- sending --- */

/* The reader's id of a row: the slot, the producer's id without its key group, the row's branch,
 * and its number. So it stays while rows of other branches or groups come and go. */
static int send(struct ledgers *all, const struct ledger *l, struct slice key,
                const struct entry_reader *r, enum change_sign sign, struct error *e)
{
    const char *address = key.data + LEDGER_PREFIX_BYTES;
    struct buffer *id = &all->id;
    buffer_clear(id);
    (void)!buffer_append_byte(id, (uint8_t)key.data[STATE_KEY_HEADER_BYTES]);
    (void)!buffer_append(id, address + CHANGE_ADDRESS_HEAD_BYTES,
                         key.size - LEDGER_PREFIX_BYTES - CHANGE_ADDRESS_HEAD_BYTES);
    if (bytes_get_u64(address) != 0) {
        (void)!buffer_append(id, address, sizeof(uint64_t));
    }
    (void)!buffer_append_byte(id, r->branch);
    (void)!buffer_append_byte(id, r->number < UINT8_MAX ? (uint8_t)r->number : UINT8_MAX);
    if (r->number >= UINT8_MAX) {
        (void)!bytes_add_u32(id, r->number);
    }
    struct change change = {.sign = sign, .id = buffer_slice(id)};
    return change_send(&all->c->h->stages[l->plan->reader].shuffle, r->row, &change, &all->scratch,
                       e);
}

/* Below 0: the old row has no new one in its place. Above 0: the reverse. */
static int compare_rows(const struct entry_reader *old, const struct entry_reader *new)
{
    if (old->row.size == 0 || new->row.size == 0) {
        return old->row.size == 0 ? 1 : -1;
    }
    return entry_compare_places(old->branch, old->row, new->branch, new->row);
}

/* Of two rows in the same place. @param id  NULL: nobody wants to know of a repeat */
static enum row_difference difference_of(struct ledgers *all, struct ledger *l,
                                         const struct row_id *id, struct slice old,
                                         struct slice new)
{
    if (id != NULL && narrowed_applies(&l->narrowed)) {
        return narrowed_compare(&l->narrowed, &all->c->h->chunk.groups[id->group],
                                (id->flags & (MILL_ROW_AGAIN | LEDGER_ROW_SAME)) != 0, old, new);
    }
    bool repeats =
        id != NULL && l->plan->wants_repeats &&
        ((id->flags & MILL_ROW_AGAIN) == 0 || (l->is_refreshed && l->plan->repeats_refresh));
    return !slice_equal(old, new) ? DIFFERS_IN_VALUE : repeats ? DIFFERS_IN_FORM : DIFFERS_NOT;
}

static int send_difference(struct ledgers *all, struct ledger *l, struct slice key,
                           const struct slice entries[2], const struct row_id *id, struct error *e)
{
    struct entry_reader old;
    struct entry_reader new;
    entry_first_row(&old, entries[0]);
    entry_first_row(&new, entries[1]);
    int rc = 0;
    while (rc == 0 && !old.in.failed && old.row.size + new.row.size > 0) {
        int order = compare_rows(&old, &new);
        enum row_difference d =
            order == 0 ? difference_of(all, l, id, old.row, new.row) : DIFFERS_IN_VALUE;
        if (d == DIFFERS_IN_VALUE || d == DIFFERS_UNSEEN) {
            rc = order <= 0 ? send(all, l, key, &old, CHANGE_WITHDRAWN, e) : 0;
            rc = rc == 0 && order >= 0 ? send(all, l, key, &new, CHANGE_ADDED, e) : rc;
        }
        if (rc == 0 && (d == DIFFERS_IN_FORM || d == DIFFERS_UNSEEN)) {
            rc = send(all, l, key, &new, CHANGE_REPEATED, e); /* equal rows would cancel out */
        }
        if (order <= 0) {
            entry_next_row(&old);
        }
        if (order >= 0) {
            entry_next_row(&new);
        }
    }
    return rc == 0 && old.in.failed ? ledger_damaged(e) : rc;
}

static void write_entry(struct ledgers *all, struct ledger *l, struct slice key, struct slice old,
                        struct slice new)
{
    if (old.size > 0 && l->note.entries > 0) {
        l->note.entries--;
        l->note.bytes -= key.size + old.size;
    }
    if (new.size == 0) {
        store_batch_remove(ledger_changes(all, l), STORE_STATE, key);
        note_changes(all, l);
        return;
    }
    uint64_t end_ms = bytes_get_u64(key.data + LEDGER_PREFIX_BYTES);
    l->first_put_ms = end_ms < l->first_put_ms ? end_ms : l->first_put_ms;
    l->note.entries++;
    l->note.bytes += key.size + new.size;
    store_batch_put(ledger_changes(all, l), STORE_STATE, key, new);
    note_changes(all, l);
}

int ledger_withdraw_entry(struct ledgers *all, struct ledger *l, struct slice key,
                          struct slice entry, struct error *e)
{
    const struct slice entries[] = {entry, {"", 0}};
    write_entry(all, l, key, entry, entries[1]);
    return send_difference(all, l, key, entries, NULL, e);
}

static int send_settled(struct ledgers *all, const struct ledger *l, struct slice key,
                        struct slice entry, struct error *e)
{
    struct entry_reader r;
    int rc = 0;
    for (entry_first_row(&r, entry); rc == 0 && r.row.size > 0; entry_next_row(&r)) {
        rc = send(all, l, key, &r, CHANGE_SETTLED, e);
    }
    return rc == 0 && r.in.failed ? ledger_damaged(e) : rc;
}

int ledger_settle_entry(struct ledgers *all, struct ledger *l, struct slice key, struct slice entry,
                        struct error *e)
{
    write_entry(all, l, key, entry, (struct slice){"", 0});
    return l->plan->wants_settled ? send_settled(all, l, key, entry, e) : 0;
}

int ledger_forget_entry(struct ledgers *all, struct ledger *l, struct slice key, struct slice entry,
                        struct slice last, struct error *e)
{
    if (!l->plan->keeps_forgotten) {
        return ledger_withdraw_entry(all, l, key, entry, e);
    }
    const struct slice entries[] = {entry, last};
    write_entry(all, l, key, entry, (struct slice){"", 0});
    int rc = send_difference(all, l, key, entries, NULL, e);
    return rc == 0 ? send_settled(all, l, key, last, e) : rc;
}

/* --- the rows of a chunk --- */

static int compare_given(const void *left, const void *right)
{
    const struct given_row *a = left;
    const struct given_row *b = right;
    if (a->ledger != b->ledger) {
        return a->ledger < b->ledger ? -1 : 1;
    }
    if (a->origin != b->origin) {
        return a->origin < b->origin ? -1 : 1;
    }
    int order = entry_compare_places(a->branch, a->row, b->branch, b->row);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

static int compare_ids(const void *left, const void *right)
{
    const struct row_id *a = left;
    const struct row_id *b = right;
    return key_compare(a->bytes.data, a->bytes.size, b->bytes.data, b->bytes.size);
}

/* Most lists are in order already. */
static void sort(void *items, uint32_t count, size_t size,
                 int (*compare)(const void *, const void *))
{
    for (uint32_t i = 1; i < count; i++) {
        if (compare((char *)items + (i - 1) * size, (char *)items + i * size) > 0) {
            qsort(items, count, size, compare);
            return;
        }
    }
}

/* Merge the ids from `middle` on with those before it. Both parts are sorted. */
static void merge_ids(struct id_list *list, uint32_t middle)
{
    struct row_id first[IDS_MAX];
    check(middle <= IDS_MAX);
    memcpy(first, list->items, middle * sizeof *first);
    for (uint32_t a = 0, b = middle, to = 0; a < middle; to++) {
        bool is_second = b < list->count && compare_ids(&list->items[b], &first[a]) < 0;
        list->items[to] = is_second ? list->items[b++] : first[a++];
    }
}

static bool is_before(const struct given_row *row, uint32_t ledger, uint32_t group)
{
    return row->ledger != ledger ? row->ledger < ledger : row->origin < group;
}

/* The rows of a group mostly follow those that were collected last. */
static uint32_t find_given(const struct ledgers *all, uint32_t ledger, uint32_t group)
{
    const struct given_rows *given = &all->c->h->given;
    uint32_t low = all->collected;
    if (low < given->count && !is_before(&given->items[low], ledger, group) &&
        (low == 0 || is_before(&given->items[low - 1], ledger, group))) {
        return low;
    }
    return SEARCH_COUNT(i, given->count, is_before(&given->items[i], ledger, group));
}

/* Put the rows that a group has given to a ledger into all->bytes.
 * @return false: it gave none, because a function failed */
static bool collect(struct ledgers *all, struct ledger *l, uint32_t group)
{
    const struct given_rows *given = &all->c->h->given;
    uint32_t low = find_given(all, l->index, group);
    bool has_failed = false;
    for (; low < given->count && given->items[low].ledger == l->index &&
           given->items[low].origin == group;
         low++) {
        struct slice row = given->items[low].row;
        has_failed = has_failed || row.size == 0;
        if (row.size > 0) {
            (void)!buffer_append_byte(&all->bytes, given->items[low].branch);
            change_add_string(&all->bytes, row);
        }
    }
    all->collected = low;
    l->note.has_failures = l->note.has_failures || has_failed;
    return !has_failed || all->bytes.size > 0;
}

/* Whether the old entry stays after a function has failed. What a replaced version gave must go.
 * If later functions would miss a field, all->bytes gets what takes the entry's place. */
static bool may_stand(struct ledgers *all, struct ledger *l, const struct row_id *id,
                      struct slice old)
{
    if (l->plan->keeps_failed ||
        (id->flags & (MILL_ROW_AGAIN | MILL_ROW_RERUN)) != MILL_ROW_AGAIN) {
        return l->plan->keeps_failed;
    }
    if (l->narrowed.lacks_fields && old.data != NULL) {
        narrowed_restore(&l->narrowed, &all->c->h->chunk.groups[id->group], old, &all->bytes);
    }
    return !l->narrowed.lacks_fields;
}

/* @param old  its entry; data NULL: it has none */
static int take_row(struct ledgers *all, struct ledger *l, const struct row_id *id,
                    struct slice key, struct slice old, struct error *e)
{
    struct stage_chunk *c = all->c;
    buffer_clear(&all->bytes);
    if ((id->flags & MILL_ROW_GONE) == 0 &&
        (stage_chunk_is_lost(c, &c->h->chunk.groups[id->group]) ||
         (!collect(all, l, id->group) && may_stand(all, l, id, old)))) {
        return 0;
    }
    if (all->bytes.size > LIMIT_STATE_VALUE_BYTES_MAX) {
        return dead_letter_of_key(c->h, c->task->stage,
                                  stage_group_key(&c->h->chunk.groups[id->group]),
                                  "a changing row has become more than 16 MiB of rows", e);
    }
    struct slice new = {all->bytes.size == 0 ? "" : all->bytes.data, all->bytes.size};
    const struct slice entries[] = {old.data == NULL ? (struct slice){"", 0} : old, new};
    if ((id->flags & LEDGER_ROW_FORGOTTEN) != 0) {
        bool is_given = (id->flags & MILL_ROW_GONE) == 0;
        return ledger_forget_entry(all, l, key, entries[0], is_given ? new : entries[0], e);
    }
    if (!slice_equal(entries[0], new)) {
        write_entry(all, l, key, entries[0], new);
    }
    return send_difference(all, l, key, entries, id, e);
}

struct slice ledger_key(struct ledgers *all, const struct ledger *l, struct slice id)
{
    char *key = arena_alloc(&all->keys, LEDGER_PREFIX_BYTES + id.size);
    memcpy(key, l->prefix, LEDGER_PREFIX_BYTES);
    memcpy(key + LEDGER_PREFIX_BYTES, id.data, id.size);
    return (struct slice){key, LEDGER_PREFIX_BYTES + id.size};
}

/* The entries of a stale ledger may be of rows that its producer does not know, and those of a
 * window may outlive it. */
static bool may_have_entry(const struct ledger *l, const struct row_id *id)
{
    return (id->flags & MILL_ROW_FIRST) == 0 || l->is_stale || l->plan->has_windows;
}

static int take_ids(struct ledgers *all, struct ledger *l, const struct id_list *list,
                    struct error *e)
{
    bool skips_unchanged = !l->is_refreshed && !graph_ledger_follows(l->plan);
    int rc = 0;
    for (uint32_t at = 0; at < list->count && rc == 0;) {
        const struct row_id *taken[IDS_MAX];
        uint32_t count = 0;
        uint32_t asked = 0;
        for (; at < list->count && count < all->lookup.wanted; at++) {
            const struct row_id *id = &list->items[at];
            if (skips_unchanged &&
                (id->flags & (MILL_ROW_AGAIN | LEDGER_ROW_RESTATED)) == MILL_ROW_AGAIN) {
                continue;
            }
            taken[count++] = id;
            if (may_have_entry(l, id)) {
                all->lookup.keys[asked++] = ledger_key(all, l, id->bytes);
            }
        }
        all->lookup.count = asked;
        rc = state_lookup_run(&all->lookup, e);
        for (uint32_t i = 0, found = 0; i < count && rc == 0; i++) {
            if (may_have_entry(l, taken[i])) {
                rc = take_row(all, l, taken[i], all->lookup.keys[found], all->lookup.found[found],
                              e);
                found++;
            } else {
                rc = take_row(all, l, taken[i], ledger_key(all, l, taken[i]->bytes),
                              (struct slice){NULL, 0}, e);
            }
        }
        arena_reset(&all->keys);
    }
    return rc;
}

static int note_seen(struct ledgers *all, struct slice id, uint16_t input, struct error *e)
{
    struct shuffle_entry entry = {
        .key = id.data,
        .key_size = (uint32_t)id.size,
        .key_group = first_group_of_shard(all->c->task->shard),
        .input = input,
        .cell = {.kind = MILL_NUMBER},
    };
    return id.size <= ELEMENT_KEY_BYTES_MAX ? shuffle_put(&all->seen, &entry, e) : 0;
}

/* @param given  how many ids at the end are of a chunk */
static int take_list(struct ledgers *all, struct id_list *list, uint32_t given, struct error *e)
{
    int rc = 0;
    uint32_t gone = list->count - given;
    sort(list->items, gone, sizeof *list->items, compare_ids);
    sort(list->items + gone, given, sizeof *list->items, compare_ids);
    merge_ids(list, gone);
    for (uint32_t i = 0; i < list->count && all->notes_seen && rc == 0; i++) {
        rc = note_seen(all, list->items[i].bytes, SEEN_GIVEN, e);
    }
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        rc = take_ids(all, &all->items[i], list, e);
    }
    rc = rc == 0 ? reruns_take(all->reruns, list->items, list->count, e) : rc;
    list->count = 0;
    arena_reset(&list->arena);
    return rc;
}

/* @return borrowed until all->id is used again */
static struct slice id_of(struct ledgers *all, struct slice key, struct change_window window,
                          struct slice rest)
{
    buffer_clear(&all->id);
    change_add_address(&all->id, key,
                       all->items[0].plan->has_windows ? window : (struct change_window){0, 0});
    (void)!buffer_append(&all->id, rest.data, rest.size);
    return buffer_slice(&all->id);
}

static void add_id(struct id_list *list, struct slice id, uint32_t group, uint32_t flags)
{
    check(list->count < 2 * IDS_MAX);
    id = arena_slice(&list->arena, id);
    list->items[list->count++] = (struct row_id){id, group, flags};
}

/* Take the groups of a chunk that has just run, with the rows that its loops have given. */
static int take_chunk(struct stage_chunk *c, struct error *e)
{
    struct ledgers *all = c->ledgers;
    struct given_rows *given = &c->h->given;
    sort(given->items, given->count, sizeof *given->items, compare_given);
    for (uint32_t i = 0; i < c->group_count; i++) {
        const struct mill_group *g = &c->h->chunk.groups[i];
        struct change_window window = {(uint64_t)(int64_t)g->start_ms, (uint64_t)g->end_ms};
        struct slice rest = {"", 0};
        if ((g->row & MILL_ROW_HAS_ID) != 0) {
            rest = (struct slice){g->after.ptr, g->after.len};
        }
        add_id(&all->ids, id_of(all, stage_group_key(g), window, rest), i, g->row);
    }
    int rc = take_list(all, &all->ids, c->group_count, e);
    given_rows_clear(given);
    return rc;
}

static int add_gone(struct stage_chunk *c, struct slice key, struct change_window window,
                    struct slice rest, uint32_t flags, struct error *e)
{
    struct ledgers *all = c->ledgers;
    if (all == NULL) {
        return 0;
    }
    add_id(&all->ids, id_of(all, key, window, rest), NO_GROUP, MILL_ROW_GONE | flags);
    bool is_full = all->ids.count == IDS_MAX || all->ids.arena.bytes >= MIB;
    return is_full ? take_list(all, &all->ids, 0, e) : 0;
}

int ledgers_withdraw(struct stage_chunk *c, struct slice key, struct change_window window,
                     struct slice rest, struct error *e)
{
    return add_gone(c, key, window, rest, 0, e);
}

int ledgers_forget_row(struct stage_chunk *c, struct slice key, struct change_window window,
                       struct slice rest, struct error *e)
{
    return add_gone(c, key, window, rest, LEDGER_ROW_FORGOTTEN, e);
}

int ledgers_keep(struct stage_chunk *c, struct slice key, struct change_window window,
                 struct error *e)
{
    struct ledgers *all = c->ledgers;
    if (all == NULL) {
        return 0;
    }
    for (uint32_t i = 0; i < all->count; i++) {
        all->items[i].note.has_failures = true;
    }
    struct slice id = id_of(all, key, window, (struct slice){"", 0});
    return all->notes_seen ? note_seen(all, id, SEEN_GIVEN, e) : 0;
}

int ledgers_forget(struct stage_chunk *c, struct slice key, struct error *e)
{
    struct ledgers *all = c->ledgers;
    if (all == NULL) {
        return 0;
    }
    check(c->groups_run == 0);
    all->notes_seen = true;
    struct slice id = id_of(all, key, (struct change_window){0, 0}, (struct slice){"", 0});
    int rc = reruns_forget(all->reruns, id, e);
    return rc == 0 ? note_seen(all, id, SEEN_FORGOTTEN, e) : rc;
}

/* --- opening and closing --- */

static int open_ledger(struct ledgers *all, uint32_t index, const struct producer_note *of,
                       struct error *e)
{
    struct stage_chunk *c = all->c;
    const struct stage_task *t = c->task;
    struct ledger *l = &all->items[all->count++];
    *l = (struct ledger){
        .plan = &c->h->graph->ledgers[index], .index = index, .first_put_ms = UINT64_MAX};
    ledger_prefix(l->prefix, t->operator_numbers[l->plan->reader], t->shard, l->plan->slot);
    int rc = ledger_note_read(t->store, l->prefix, &l->stored, e);
    l->note = l->stored;
    if (ledger_inherits(l->plan, &l->stored)) {
        l->note.hash = ledger_note_hash(l->plan);
    }
    narrowed_init(&l->narrowed, c, l->plan, &l->stored);
    l->is_stale = ledger_is_stale(l->plan, &l->stored, of) ||
                  (c->h->epoch.is_retry && l->stored.has_failures);
    if (!l->narrowed.lacks_fields || t->may_refresh) {
        ledger_note_set_need(&l->note, l->plan);
    }
    if (rc != 0 || !l->is_stale || !t->may_refresh) {
        return rc;
    }
    /* A producer that cannot give its rows again leaves them as they are, unless it is new. */
    bool gives_all = stage_can_give_all(c->stage);
    l->is_refreshed = gives_all || l->stored.producer.birth != of->birth;
    l->note.hash = ledger_note_hash(l->plan);
    l->note.producer = *of;
    l->note.has_failures = false;
    all->notes_seen = all->notes_seen || (l->is_refreshed && l->stored.entries > 0);
    c->gives_all = c->gives_all || gives_all;
    return 0;
}

static int find_producer(const struct stage_chunk *c, struct producer_note *n, struct error *e)
{
    const struct stage_task *t = c->task;
    int rc = producer_note_read(t->store, t->operator_number, t->shard, n, e);
    if (rc != 0 || n->birth != 0) {
        return rc;
    }
    n->birth = (c->h->epoch.number + 1) * LIMIT_STAGES_MAX + t->stage;
    producer_note_put(place_changes(STATE_OF(t)), t->operator_number, t->shard, n);
    return 0;
}

int ledgers_open(struct stage_chunk *c, struct error *e)
{
    const struct graph *g = c->h->graph;
    uint32_t count = 0;
    for (uint32_t i = 0; i < g->ledger_count; i++) {
        count += graph_ledger_is_of(g, i, c->task->stage);
    }
    if (count == 0) {
        return 0;
    }
    struct ledgers *all = c->ledgers = memory_zero(1, sizeof *all);
    all->c = c;
    c->after_run = take_chunk;
    all->items = memory_zero(count, sizeof *all->items);
    all->ids.items = memory_alloc(2 * sizeof(struct row_id) * IDS_MAX);
    all->bytes.max = all->id.max = all->scratch.max = SIZE_MAX / 2;
    shuffle_init(&all->seen, c->h->options.spill_folder, SEEN_BYTES_MAX);
    state_lookup_init(&all->lookup, STATE_OF(c->task), IDS_MAX);
    given_rows_clear(&c->h->given);
    c->h->given.is_open = true;
    struct producer_note of;
    int rc = find_producer(c, &of, e);
    for (uint32_t i = 0; i < g->ledger_count && rc == 0; i++) {
        struct producer_note own = ledger_producer(&g->ledgers[i], c->task, of);
        rc = graph_ledger_is_of(g, i, c->task->stage) ? open_ledger(all, i, &own, e) : 0;
    }
    return rc == 0 ? reruns_open(&all->reruns, c, e) : rc;
}

bool ledgers_absorb_repeats(const struct stage_chunk *c)
{
    const struct ledgers *all = c->ledgers;
    bool absorbs = all != NULL;
    for (uint32_t i = 0; absorbs && i < all->count; i++) {
        const struct ledger *l = &all->items[i];
        absorbs = !l->is_stale && !l->stored.has_failures && !l->plan->wants_repeats;
    }
    return absorbs;
}

int ledgers_close(struct stage_chunk *c, int rc, struct error *e)
{
    struct ledgers *all = c->ledgers;
    if (all == NULL) {
        return rc;
    }
    rc = rc == 0 ? take_list(all, &all->ids, 0, e) : rc;
    rc = reruns_close(all->reruns, rc, e);
    for (uint32_t i = 0; i < all->count; i++) {
        rc = rc == 0 ? ledger_finish(all, &all->items[i], e) : rc;
        narrowed_deinit(&all->items[i].narrowed);
    }
    shuffle_deinit(&all->seen);
    state_lookup_deinit(&all->lookup);
    arena_deinit(&all->ids.arena);
    arena_deinit(&all->keys);
    buffer_deinit(&all->bytes);
    buffer_deinit(&all->id);
    buffer_deinit(&all->scratch);
    memory_free(all->ids.items);
    memory_free(all->items);
    memory_free(all);
    c->ledgers = NULL;
    c->after_run = NULL;
    c->gives_all = c->h->given.is_open = false;
    return rc;
}
