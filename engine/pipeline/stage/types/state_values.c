#include "pipeline/stage/types/state_values.h"

#include <math.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/place_changes.h"
#include "pipeline/state/expiring/expiring_walk.h"

#define MARKS_BYTES_MAX (8 * MIB) /* in memory; more goes to disk */
/* An epoch with fewer records is small: single items are fast enough, and `stats` counts them
 * exactly. */
#define RECORDS_MIN 512
/* A state with fewer keys than RECORDS_MIN times this stays among the store's recent changes. */
#define EPOCHS_MIN   400
#define INDEX_CACHES 4 /* an operator's indexes may have so many times the option state_cache */
/* Records a second, up to which a job has time to pack its slices. */
#define QUIET_RATE_MAX 4000

static struct expiring_place slices_of(const struct state_place *at)
{
    return (struct expiring_place){at->store, at->operator_number, at->shard};
}

static struct expiring_time slice_time(uint64_t due_ms, const struct value_life *life)
{
    return life != NULL ? (struct expiring_time){life->due_ms, life->life_ms}
                        : (struct expiring_time){due_ms, 0};
}

/* --- an epoch --- */

void state_values_init(struct state_values *v, struct stage_chunk *c, const struct value_type *type,
                       uint32_t keys_max)
{
    *v = (struct state_values){
        .c = c,
        .at = *STATE_OF(c->task),
        .type = type,
        .slice_times = memory_alloc((keys_max + 1) * sizeof *v->slice_times),
    };
    shuffle_init(&v->marks, c->h->options.spill_folder, MARKS_BYTES_MAX);
    state_lookup_init(&v->lookup, &v->at, keys_max);
}

void state_values_deinit(struct state_values *v)
{
    shuffle_deinit(&v->marks);
    state_lookup_deinit(&v->lookup);
    due_lists_deinit(&v->lists);
    expiring_deinit(&v->slices);
    expiring_cache_deinit(&v->own_cache);
    memory_free(v->slice_times);
}

static int begin_slices(struct state_values *v, struct expiring_time time, struct error *e)
{
    const struct stage_task *t = v->c->task;
    uint64_t records = shard_count_records(t);
    uint64_t cache_bytes = v->c->h->graph->options.state_cache;
    /* After a start or a pause, many records are a backlog, however long the pause was. */
    double spent_ms = fmin((double)t->elapsed_ms, 2 * (double)v->c->h->graph->options.batch_ms);
    struct expiring_options options = {
        .place = slices_of(&v->at),
        .cache = t->memory != NULL ? &t->memory->expiring : &v->own_cache,
        .cache_bytes_max =
            (cache_bytes > 0 ? cache_bytes : LIMIT_BLOCK_CACHE_BYTES) / SHARD_COUNT * INDEX_CACHES,
        .epoch = v->c->h->epoch.number,
        .records = records,
        .time = time,
        .packs = (double)records * 1000 <= spent_ms * QUIET_RATE_MAX,
    };
    v->has_slices = true;
    return expiring_begin(&v->slices, &options, e);
}

int state_values_begin(struct state_values *v, uint64_t due_ms, const struct value_life *life,
                       struct error *e)
{
    const struct stage_chunk *c = v->c;
    double least = (double)failpoint_limit("TIDEMILL_TEST_SLICE_RECORDS", RECORDS_MIN);
    double records = fmax((double)shard_count_records(c->task), 1);
    double pace_ms = (double)stage_chunk_pace_ms(c);
    v->due_ms = due_ms;
    v->has_lists = records >= least;
    v->far_ms =
        v->has_lists ? (double)due_ms + pace_ms * EPOCHS_MIN * least / records : (double)INFINITY;
    due_lists_init(&v->lists, &v->at, value_type_index(v->type), c->h->epoch.number, due_ms,
                   pace_ms);
    int rc = due_lists_mark(&v->lists, &v->marks, e);
    if (rc != 0 || v->type->keys_recur) {
        return rc;
    }
    if (c->task->migration.max == 0) {
        return begin_slices(v, slice_time(due_ms, life), e);
    }
    rc = begin_slices(v, slice_time(UINT64_MAX, NULL), e); /* all slices go, so their keys move */
    return rc == 0 ? state_values_mark_offered(v, 0, UINT64_MAX, e) : rc;
}

static void warn_of_full_index(const struct stage_chunk *c)
{
    const char *label = dead_letter_label(c->h, c->stage->operator_id);
    OWNED char *topic = text_format("index of %s", label);
    log_warn_once(topic,
                  "%s: has more keys than its index in memory may have, so the further ones take "
                  "several times as long; nothing is lost. To give the index more memory, raise "
                  "the job's option state_cache",
                  label);
}

int state_values_end(struct state_values *v, struct error *e)
{
    due_lists_write(&v->lists);
    if (!v->has_slices) {
        return 0;
    }
    if (v->slices.is_full) {
        warn_of_full_index(v->c);
    }
    int rc = expiring_end(&v->slices, place_changes(&v->at), e);
    place_changed(&v->at);
    return rc;
}

/* --- reading --- */

int state_values_look_up(struct state_values *v, struct error *e)
{
    struct state_lookup *l = &v->lookup;
    int rc = state_lookup_run(l, e);
    if (rc == 0 && v->has_slices) {
        struct expiring_lookup rest = {l->keys, l->count, l->found, v->slice_times};
        rc = expiring_find(&v->slices, &rest, e);
    }
    state_lookup_clear(l);
    return rc;
}

int state_values_get(struct state_values *v, struct slice key, struct stored_value *stored,
                     struct error *e)
{
    state_values_want(v, key);
    int rc = state_values_look_up(v, e);
    *stored = rc == 0 ? state_values_found(v, 0) : (struct stored_value){0};
    return rc;
}

/* --- the steps --- */

static uint64_t time_in_slice(const struct stored_value *old)
{
    return old->is_in_slice ? old->slice_ms : EXPIRING_NONE;
}

uint64_t state_values_schedule(struct state_values *v, struct slice key, double time_ms,
                               bool is_exact)
{
    uint64_t listed_ms = due_lists_time(&v->lists, time_ms, is_exact);
    due_lists_add(&v->lists, key, listed_ms);
    return listed_ms;
}

bool state_values_offer(struct state_values *v, struct slice key, const struct stored_value *old,
                        struct slice value, uint64_t time_ms)
{
    struct expiring_entry entry = {key, value, time_ms};
    check(old->is_in_slice || !old->exists);
    if (!v->has_slices || !expiring_takes(&v->slices, &entry, time_in_slice(old))) {
        return false;
    }
    expiring_put(&v->slices, &entry, time_in_slice(old), place_changes(&v->at));
    place_changed(&v->at);
    return true;
}

void state_values_store(struct state_values *v, struct slice key, const struct stored_value *old,
                        struct slice value)
{
    if (old->is_in_slice) {
        expiring_remove(&v->slices, key, old->slice_ms, place_changes(&v->at));
        place_changed(&v->at);
    }
    if (value.data != NULL || (old->exists && !old->is_in_slice)) {
        struct key_item item = key_item_at(AREA_VALUE, 0, key);
        state_write(&v->at, &item, value);
    }
}

static int mark_offered(void *context, const struct expiring_entry *entry, struct error *e)
{
    return shard_mark(context, entry->key, e);
}

int state_values_mark_offered(struct state_values *v, uint64_t from_ms, uint64_t end_ms,
                              struct error *e)
{
    struct expiring_place place = slices_of(&v->at);
    return expiring_each_written(&place, (uint64_t[]){from_ms, end_ms}, mark_offered, &v->marks, e);
}

uint64_t state_values_life_ms(const struct state_values *v)
{
    return v->slices.writer.note.life_ms;
}

/* --- changing --- */

/* Whether a key is in a slice that does not have it after this epoch. */
static bool leaves_slice(const struct state_values *v, const struct stored_value *old)
{
    return old->is_in_slice && old->slice_ms < v->slices.writer.now_ms;
}

/* Whether a later epoch is going to mark the key. */
static bool is_scheduled(const struct state_values *v, const struct stored_value *old)
{
    return old->indexed_ms != 0 && old->indexed_ms >= v->due_ms &&
           !(old->is_in_slice && v->type->goes_unseen);
}

/* A key stays in a list, where it does no harm. */
static void unschedule(struct state_values *v, struct slice key, const struct stored_value *old)
{
    if (is_scheduled(v, old) && !old->is_in_slice) {
        state_remove(&v->at, key_item_at(value_type_index(v->type), old->indexed_ms, key));
    }
}

/* Have the key marked no later than its deadline. @return when; 0: never */
static uint64_t reschedule(struct state_values *v, struct slice key, const struct stored_value *old,
                           uint64_t deadline_ms)
{
    if (deadline_ms != NO_DEADLINE && is_scheduled(v, old) && old->indexed_ms <= deadline_ms) {
        return old->indexed_ms;
    }
    unschedule(v, key, old);
    if (deadline_ms == NO_DEADLINE) {
        return 0;
    }
    if (v->has_lists && deadline_ms > 0) {
        return state_values_schedule(v, key, (double)deadline_ms, true);
    }
    state_put(&v->at, key_item_at(value_type_index(v->type), deadline_ms, key), STATE_EMPTY);
    return deadline_ms;
}

bool state_values_must_put(const struct state_values *v, const struct stored_value *old,
                           uint64_t deadline_ms)
{
    if (leaves_slice(v, old)) {
        return true;
    }
    if (deadline_ms == NO_DEADLINE) {
        return old->indexed_ms != 0;
    }
    return (!old->is_in_slice && !is_scheduled(v, old)) || old->indexed_ms > deadline_ms;
}

/* A key that is to be marked stays in its slice until its list has come. */
static bool put_in_slice(struct state_values *v, struct slice key, const struct stored_value *old,
                         struct buffer *value, uint64_t deadline_ms)
{
    bool is_new_and_far = !old->exists && (double)deadline_ms >= v->far_ms;
    if (!v->has_slices || deadline_ms == NO_DEADLINE || deadline_ms == 0 ||
        !(is_new_and_far || leaves_slice(v, old))) {
        return false;
    }
    bool is_listed = !v->type->goes_unseen;
    uint64_t time_ms =
        is_listed ? due_lists_time(&v->lists, (double)deadline_ms, true) : deadline_ms;
    bytes_put_u64(value->data + v->type->indexed_at, time_ms);
    if (!state_values_offer(v, key, &(struct stored_value){0}, buffer_slice(value), time_ms)) {
        return false;
    }
    if (is_listed) {
        due_lists_add(&v->lists, key, time_ms);
    }
    return true;
}

void state_values_put(struct state_values *v, struct slice key, const struct stored_value *old,
                      struct buffer *value, uint64_t deadline_ms)
{
    check(value->size >= v->type->indexed_at + sizeof(uint64_t));
    if (!put_in_slice(v, key, old, value, deadline_ms)) {
        bytes_put_u64(value->data + v->type->indexed_at, reschedule(v, key, old, deadline_ms));
        state_values_store(v, key, old, buffer_slice(value));
    }
}

void state_values_remove(struct state_values *v, struct slice key, const struct stored_value *old)
{
    unschedule(v, key, old);
    state_values_store(v, key, old, PLACE_REMOVAL);
}

/* --- all keys --- */

static bool has_slice_before(const struct state_place *at, uint32_t shards,
                             struct expiring_time time)
{
    FOR_EACH_SHARD (shard, shards) {
        struct expiring_place place = slices_of(STATE_BESIDE(at, shard));
        if (expiring_has_due(&place, time)) {
            return true;
        }
    }
    return false;
}

bool state_values_are_due(const struct stage_task *t, const struct value_type *type,
                          uint64_t due_ms, const struct value_life *life)
{
    const struct state_place *at = STATE_OF(t);
    uint32_t shards = ~t->ignored_shards;
    return state_has_any(at, shards, state_times(value_type_index(type), 0, due_ms)) ||
           (type->goes_unseen && has_slice_before(at, shards, slice_time(due_ms, life)));
}

bool state_values_exist(const struct state_place *at, uint32_t shards)
{
    return state_has_any(at, shards, state_area(AREA_VALUE)) ||
           has_slice_before(at, shards, slice_time(UINT64_MAX, NULL));
}

struct bulk_visit {
    state_item_fn fn;
    void *context;
};

static int visit_in_bulk(void *context, const struct expiring_entry *entry, struct error *e)
{
    const struct bulk_visit *visit = context;
    struct key_item item = key_item_at(AREA_VALUE, 0, entry->key);
    item.value = entry->value;
    return visit->fn(visit->context, &item, e);
}

int state_values_each_in_bulk(const struct state_place *at, state_item_fn fn, void *context,
                              struct error *e)
{
    struct expiring_place place = slices_of(at);
    struct expiring_keys all = {.to_group = KEY_GROUP_COUNT};
    return expiring_each_value(&place, &all, visit_in_bulk, &(struct bulk_visit){fn, context}, e);
}

int state_values_each(const struct state_place *at, state_item_fn fn, void *context,
                      struct error *e)
{
    int rc = state_values_each_in_bulk(at, fn, context, e);
    return rc == 0 ? state_each(at, state_area(AREA_VALUE), fn, context, e) : rc;
}
