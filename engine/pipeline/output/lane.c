#include "pipeline/output/lane.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/unicode.h"
#include "pipeline/output/remote.h"
#include "pipeline/state/meta.h"

/* The limits of one attempt. A single manifest may be larger. */
#define TAKE_COUNT_MAX    1024
#define TAKE_BYTES_MAX    (16 * MIB)
#define TAKE_GROWTH       4
#define DOUBT_SHARE       4  /* with drops_oldest, an attempt takes at most 1/4 of the backlog */
#define KEPT_COUNT        64 /* manifests in memory, unless an attempt needs more */
#define KEPT_BYTES        MIB
#define LOADED_BYTES_MAX  (4 * MIB)
#define NOTES_BYTES       24
#define SHORT_NOTES_BYTES 16 /* no row was dropped */

struct lane *lane_create(struct slice label, uint16_t number, struct remote *remote)
{
    struct lane *l = memory_zero(1, sizeof *l);
    l->label = memory_copy(label.data, label.size);
    l->key = remote != NULL ? memory_text(remote->base.graph->target) : text_format("#%u", number);
    l->number = number;
    l->remote = remote;
    l->take_max = TAKE_COUNT_MAX;
    l->round.due_us = INT64_MAX;
    l->notes = l->in_batch = l->stored = (struct lane_notes){.sent_max = LANE_NO_BOUND};
    return l;
}

void lane_destroy(struct lane *l)
{
    lane_unload(l, 0);
    memory_free(l->label);
    memory_free(l->key);
    memory_free(l);
}

/* --- the queue --- */

static uint64_t bytes_on_disk(const struct manifest *m, size_t size)
{
    bool has_file = m->file.size > 0 && manifest_ops_of(m)->publish != NULL;
    return size + (has_file ? m->byte_count : 0);
}

static void note_first(struct lane *l, const struct manifest *m)
{
    if (l->round.passed == 0) {
        l->first_epoch = m->epoch;
        l->first_time_ms = manifest_began_ms(m);
    }
}

struct lane_item *lane_item_create(struct slice bytes)
{
    struct lane_item *item = memory_alloc(sizeof *item + bytes.size);
    *item = (struct lane_item){.size = bytes.size};
    memcpy(item->bytes, bytes.data, bytes.size);
    int rc = manifest_decode((struct slice){item->bytes, bytes.size}, &item->manifest, NULL);
    check(rc == 0);
    return item;
}

void lane_load(struct lane *l, struct slice bytes)
{
    check(l->loaded_count < lane_ahead(l));
    struct lane_item *item = lane_item_create(bytes);
    *(l->head == NULL ? &l->head : &l->tail->next) = item;
    l->tail = item;
    l->loaded_count++;
    l->loaded_bytes += bytes.size;
    note_first(l, &l->head->manifest);
}

void lane_add(struct lane *l, struct slice bytes, const struct manifest *m, uint64_t order,
              bool is_stored)
{
    bool are_all_loaded = l->loaded_count == lane_ahead(l);
    check(is_stored || are_all_loaded);
    l->batches++;
    l->rows += manifest_waiting_rows(m);
    l->bytes += bytes_on_disk(m, bytes.size);
    l->last_epoch = m->epoch;
    bool has_room = l->loaded_count < KEPT_COUNT && l->loaded_bytes < KEPT_BYTES;
    if (are_all_loaded && (has_room || !is_stored)) {
        lane_load(l, bytes);
        l->tail->order = order;
        l->tail->is_unstored = !is_stored;
    } else if (are_all_loaded) {
        l->stored_from = store_key_outbox(m->epoch, m->output);
    }
}

static bool takes_many(const struct lane *l)
{
    return l->remote != NULL && l->remote->base.ops->remote->takes_many;
}

static uint32_t take_count_max(const struct lane *l)
{
    return l->wants_later_rows ? TAKE_COUNT_MAX : takes_many(l) ? l->take_max : 1;
}

bool lane_wants_more(const struct lane *l)
{
    bool is_small = l->loaded_count < KEPT_COUNT && l->loaded_bytes < KEPT_BYTES;
    bool is_enough = l->loaded_count >= take_count_max(l) || l->loaded_bytes >= LOADED_BYTES_MAX;
    return l->loaded_count < lane_ahead(l) && (is_small || !is_enough);
}

static struct lane_item *unlink_item(struct lane *l, struct lane_item *before)
{
    struct lane_item **at = before == NULL ? &l->head : &before->next;
    struct lane_item *item = *at;
    *at = item->next;
    l->tail = item == l->tail ? before : l->tail;
    l->loaded_count--;
    l->loaded_bytes -= item->size;
    return item;
}

static void note_visit(struct lane *l, const struct manifest *m)
{
    l->round.unvisited -= l->round.unvisited > 0 && m->epoch <= l->round.passed_epoch;
}

void lane_uncount(struct lane *l, const struct lane_item *item)
{
    l->batches--;
    l->rows -= manifest_waiting_rows(&item->manifest);
    l->bytes -= bytes_on_disk(&item->manifest, item->size);
}

struct lane_item *lane_remove(struct lane *l, struct lane_item *before)
{
    struct lane_item *item = unlink_item(l, before);
    note_visit(l, &item->manifest);
    lane_uncount(l, item);
    if (l->head != NULL) {
        note_first(l, &l->head->manifest);
    }
    return item;
}

void lane_replace_oldest(struct lane *l, struct slice bytes)
{
    struct lane_item *old = l->head;
    struct lane_item *item = lane_item_create(bytes);
    check(item->manifest.epoch == old->manifest.epoch && !old->is_unstored);
    item->next = old->next;
    item->order = old->order;
    l->head = item;
    l->tail = l->tail == old ? item : l->tail;
    l->loaded_bytes += item->size - old->size;
    l->bytes += item->size - old->size;
    l->rows -= item->manifest.settled_count - old->manifest.settled_count;
    memory_free(old);
}

void lane_pass(struct lane *l)
{
    check(l->taken_count > 0 && !l->head->is_unstored);
    OWNED struct lane_item *item = unlink_item(l, NULL);
    if (l->round.unvisited == 0) { /* after a failure, this lowers it */
        l->round.passed_epoch = item->manifest.epoch;
    }
    note_visit(l, &item->manifest);
    l->round.passed++;
    l->taken_count = l->failures = 0;
}

void lane_unload(struct lane *l, uint64_t epoch)
{
    while (l->head != NULL) {
        memory_free(unlink_item(l, NULL));
    }
    l->stored_from = store_key_outbox(epoch, 0);
}

/* --- attempts --- */

static uint64_t take_bytes_max(const struct lane *l)
{
    uint64_t share = l->bytes_max / DOUBT_SHARE;
    return l->drops_oldest && share < TAKE_BYTES_MAX ? share : TAKE_BYTES_MAX;
}

static bool may_follow(const struct lane *l, const struct manifest *m)
{
    const struct manifest *first = &l->head->manifest;
    return m->epoch <= l->notes.sent_max && m->output == first->output &&
           m->is_keyed == first->is_keyed && slice_equal(m->part, first->part) &&
           (l->wants_later_rows || slice_equal(m->name, first->name));
}

/* Returns the table in which the output replaces rows by key, or its key in Redis; else NULL. */
static const char *place_of_keys(const struct remote *r)
{
    const char *key = settings_text(&r->base.graph->settings, "key");
    const char *table = settings_text(&r->base.graph->settings, "table");
    return key != NULL && table != NULL ? table : key;
}

/* If two tables have foreign keys, only the later output in the script waits, so each can send many
 * epochs at once. A lane that needs later rows would never get them if it took turns. */
bool lane_follows(const struct lane *l, const struct lane *other, bool is_earlier)
{
    const struct remote *a = l->remote;
    const struct remote *b = other->remote;
    if (a == NULL || b == NULL || l->is_removed || other->is_removed ||
        a->base.ops != b->base.ops || a->address != b->address) {
        return false;
    }
    if (a->refers_to_others && (is_earlier || !b->refers_to_others)) {
        return true;
    }
    const char *ours = place_of_keys(a);
    const char *theirs = place_of_keys(b);
    return !l->wants_later_rows && ours != NULL && theirs != NULL && strcmp(ours, theirs) == 0;
}

uint32_t lane_take(struct lane *l, uint64_t epoch_max)
{
    check(l->head != NULL && l->taken_count == 0);
    uint64_t bytes = bytes_on_disk(&l->head->manifest, l->head->size);
    l->taken_count = 1;
    for (const struct lane_item *i = l->head->next; i != NULL; i = i->next) {
        bytes += bytes_on_disk(&i->manifest, i->size);
        bool fits = bytes <= take_bytes_max(l) || (l->wants_later_rows && l->taken_count == 1);
        if (l->taken_count == take_count_max(l) || !fits || i->manifest.epoch > epoch_max ||
            !may_follow(l, &i->manifest)) {
            break;
        }
        l->taken_count++;
    }
    return l->taken_count;
}

/* After a crash, more manifests may be in doubt than one attempt takes. They cannot all stay, or
 * the backlog would have no room for new rows. */
struct lane_item *lane_last_in_doubt(const struct lane *l)
{
    struct lane_item *last = NULL;
    uint64_t bytes = 0;
    uint32_t count = 0;
    for (struct lane_item *i = l->head; i != NULL; i = i->next) {
        bytes += bytes_on_disk(&i->manifest, i->size);
        bool fits = count == 0 || (count < TAKE_COUNT_MAX && bytes <= take_bytes_max(l));
        if (count++ >= l->taken_count && (i->manifest.epoch > l->sent_epoch || !fits)) {
            break;
        }
        last = i;
    }
    return last;
}

uint32_t lane_succeeded(struct lane *l)
{
    uint32_t count = takes_many(l) || l->taken_count == 0 ? l->taken_count : 1;
    bool is_proven = count > 0 || l->batches == 0 || l->remote == NULL || l->remote->has_marks;
    l->done_count += count;
    l->notes.sent_max = LANE_NO_BOUND;
    l->taken_count = 0;
    l->take_max = l->take_max < TAKE_COUNT_MAX ? l->take_max * TAKE_GROWTH : TAKE_COUNT_MAX;
    if (is_proven) { /* without marks, `connect` may not have asked the target */
        l->failures = 0;
        l->reason[0] = '\0';
    }
    return count;
}

/* A failure that is about rows is narrowed down to one manifest, so that its message can name the
 * batch. But a kind can tell wrong rows from a wrong target only with the help of other rows. */
bool lane_failed(struct lane *l, const struct error *e, int64_t now_us)
{
    uint32_t count = l->taken_count;
    l->taken_count = 0;
    l->take_max = 1;
    if (e->code == MILL_ESTOPPED && atomic_load(&l->is_stopped)) {
        return false;
    }
    bool may_be_rows =
        e->code != MILL_EDOWN && e->code != MILL_EREFUSED && !error_is_fatal(e->code);
    if (count > 1 && may_be_rows && !l->wants_later_rows) {
        l->rejected_epoch = l->first_epoch;
        return true;
    }
    bool takes_more = takes_many(l) || l->wants_later_rows;
    if (count == 1 && e->code == MILL_EREJECTED && takes_more && l->batches > 1 &&
        l->rejected_epoch != l->first_epoch) {
        l->rejected_epoch = l->first_epoch;
        l->take_max = TAKE_COUNT_MAX;
        return true;
    }
    uint64_t sent_rows = l->remote != NULL ? row_counts_read(&l->remote->counts).sent : 0;
    l->failed.doublings =
        l->failures > 0 && sent_rows == l->failed.sent_rows ? l->failed.doublings + 1 : 0;
    l->failed.sent_rows = sent_rows;
    l->down_since_us = l->failures++ == 0 ? now_us : l->down_since_us;
    l->is_resting = true;
    l->failed.epoch = l->head != NULL ? l->head->manifest.epoch : 0;
    l->failed.output = l->head != NULL ? l->head->manifest.output : l->number;
    size_t size = utf8_cut(slice_of(e->message), sizeof l->reason - 1);
    memcpy(l->reason, e->message, size);
    l->reason[size] = '\0';
    return false;
}

bool lane_is_full(const struct lane *l)
{
    return l->bytes_max > 0 && !l->drops_oldest && l->bytes >= l->bytes_max;
}

/* --- notes --- */

/* The drop must be stored first. Otherwise a crash would bring dropped manifests back, and they
 * would count as published, because the mark is beyond them. */
bool lane_needs_commit(const struct lane *l)
{
    bool has_bound = l->stored.sent_max != LANE_NO_BOUND || l->in_batch.sent_max != LANE_NO_BOUND;
    return l->notes.dropped_rows != l->stored.dropped_rows ||
           (l->notes.sent_max == LANE_NO_BOUND && has_bound);
}

int lane_read_notes(struct lane *l, struct store *store, struct error *e)
{
    OWNED_BUFFER value = {.max = NOTES_BYTES};
    int rc = meta_find_named(store, META_DROPPED_ROWS, l->key, &value, e);
    if (rc == MILL_ELIMIT ||
        (rc == 1 && value.size != NOTES_BYTES && value.size != SHORT_NOTES_BYTES)) {
        return error_set(e, MILL_ECORRUPT, "the stored details of %s are damaged", l->label);
    }
    if (rc != 1) {
        return rc;
    }
    l->stored = (struct lane_notes){
        bytes_get_u64(value.data), bytes_get_u64(value.data + 8),
        value.size == NOTES_BYTES ? (int64_t)bytes_get_u64(value.data + 16) : 0};
    l->notes = l->in_batch = l->stored;
    l->said_dropped.rows = l->stored.dropped_rows;
    return 0;
}

void lane_commit_into(struct lane *l, struct store_batch *batch)
{
    l->in_batch = l->notes;
    l->done_count = 0;
    l->round.has_news = false;
    if (l->notes.dropped_rows != l->stored.dropped_rows ||
        l->notes.sent_max != l->stored.sent_max) {
        char value[NOTES_BYTES];
        bytes_put_u64(value, l->notes.dropped_rows);
        bytes_put_u64(value + 8, l->notes.sent_max);
        bytes_put_u64(value + 16, (uint64_t)l->notes.dropped_at_ms);
        size_t size = l->notes.dropped_rows > 0 ? NOTES_BYTES : SHORT_NOTES_BYTES;
        meta_put_named(batch, META_DROPPED_ROWS, l->key, (struct slice){value, size});
    }
}
