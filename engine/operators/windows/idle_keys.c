#include "operators/windows/idle_keys.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "pipeline/data/key.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/changes/ledger.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

#define NOTE_BYTES        16         /* of a key: last record, indexed */
#define CHECKED_EVERY     MIB        /* of changes */
#define ENTRIES_BYTES_MAX (16 * MIB) /* in memory; then runs on disk */
#define DUE_BYTES_MAX     (4 * MIB)  /* likewise */

struct note {
    uint64_t last_ms;
    uint64_t indexed_ms;
};

/* A key without a record for so long is forgotten; 0: never. */
static int64_t ttl_of(const struct graph_stage *stage)
{
    return (int64_t)settings_count_or_zero(&stage->settings, "ttl_ms");
}

static uint64_t since_of(const struct graph_stage *stage, const struct stage_task *t)
{
    int64_t ttl_ms = ttl_of(stage);
    int64_t now_ms = t->idle_ms - (stage->event_count > 0 ? 0 : t->lag.before_ms);
    return ttl_ms > 0 && now_ms > ttl_ms ? (uint64_t)(now_ms - ttl_ms) : 0;
}

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the time of a key of running() is damaged");
}

static int check_changes(struct idle_keys *k, size_t more, struct error *e)
{
    const struct stage_task *t = k->c->task;
    if (store_batch_bytes(shard_changes(t)) < k->checked + more) {
        return 0;
    }
    int rc = shard_check_changes(t, k->checked, e);
    k->checked = store_batch_bytes(shard_changes(t));
    arena_reset(&k->c->h->arena);
    return rc;
}

/* --- entries of the store --- */

static void put_entry(struct idle_keys *k, struct slice key, uint64_t time_ms)
{
    char time[sizeof time_ms];
    bytes_put_u64(time, time_ms);
    struct slice full = stage_chunk_key(k->c, (struct slice){time, sizeof time}, key);
    struct shuffle_entry entry = {
        .key = full.data,
        .key_size = (uint32_t)full.size,
        .key_group = first_group_of_shard(k->c->task->shard),
        .cell = {.kind = MILL_NUMBER},
    };
    (void)shuffle_add_entry(&k->entries, &entry); /* idle_keys_end reports an error */
}

/* Write the entries in sorted order, in which a memtable takes them much faster. */
static int write_entries(void *context, struct merge *m, struct error *e)
{
    struct idle_keys *k = context;
    const struct stage_task *t = k->c->task;
    const struct shuffle_entry *entry = NULL;
    char header[IDLE_KEY_HEADER_BYTES];
    int rc = 0;
    k->checked = store_batch_bytes(shard_changes(t));
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        struct slice key = {entry->key + sizeof(uint64_t), entry->key_size - sizeof(uint64_t)};
        store_idle_header(header, t->operator_number, t->shard, bytes_get_u64(entry->key));
        store_batch_put(shard_changes(t), STORE_STATE,
                        stage_chunk_key(k->c, (struct slice){header, sizeof header}, key),
                        (struct slice){"", 0});
        rc = check_changes(k, CHECKED_EVERY, e);
    }
    return rc == 0 ? check_changes(k, 0, e) : rc;
}

static void put_note(const struct idle_keys *k, struct slice key, const struct note *n)
{
    char bytes[NOTE_BYTES];
    bytes_put_u64(bytes, n->last_ms);
    bytes_put_u64(bytes + 8, n->indexed_ms);
    store_batch_put(shard_changes(k->c->task), STORE_STATE, stage_chunk_state_key(k->c, key),
                    (struct slice){bytes, sizeof bytes});
}

/* Read the note of key i of the last lookup. @return whether the store has a valid note */
static bool read_note(const struct idle_keys *k, uint32_t i, struct note *n)
{
    struct slice value = k->lookup.found[i];
    if (!k->is_trusted || value.data == NULL) {
        return false;
    }
    *n = (struct note){bytes_get_u64(value.data), bytes_get_u64(value.data + 8)};
    return true;
}

int idle_keys_lookup(struct idle_keys *k, uint32_t count, struct error *e)
{
    int rc = k->is_on ? state_lookup_run(&k->lookup, k->c->task->store, count, e) : 0;
    for (uint32_t i = 0; i < count && k->is_on && rc == 0; i++) {
        struct slice value = k->lookup.found[i];
        rc = value.data != NULL && value.size != NOTE_BYTES ? damaged(e) : 0;
    }
    return rc;
}

/* --- keys whose time has come --- */

/* Remove a key's elements. The store keys of all these entries begin with the encoded key. */
static int remove_elements(const struct idle_keys *k, struct slice key, struct error *e)
{
    const struct stage_task *t = k->c->task;
    char header[DEADLINE_KEY_HEADER_BYTES];
    OWNED_BUFFER from = {.max = DEADLINE_KEY_HEADER_BYTES + 3 * LIMIT_KEY_BYTES_MAX};
    store_element_header(header, t->operator_number, key_group_of(hash_key(key.data, key.size)), 0);
    int rc = buffer_append(&from, header, sizeof header);
    key_add_as_element(&from, key);
    return rc == 0 ? shard_remove_all(t, buffer_slice(&from), e) : rc;
}

static int forget(const struct idle_keys *k, struct slice key, struct error *e)
{
    struct store_batch *changes = shard_changes(k->c->task);
    store_batch_remove(changes, STORE_STATE, stage_chunk_state_key(k->c, key));
    store_batch_remove(changes, STORE_STATE, stage_chunk_due_key(k->c, key, 0));
    int rc = k->has_elements ? remove_elements(k, key, e) : 0;
    return rc == 0 ? ledgers_forget(k->c, key, e) : rc;
}

/* @param i  its note's place in the lookup  @param time_ms  of its entry, which has come */
static int check_key(struct idle_keys *k, uint32_t i, uint64_t time_ms, struct error *e)
{
    struct slice stored = k->lookup.keys[i];
    struct slice key = {stored.data + STATE_KEY_HEADER_BYTES, stored.size - STATE_KEY_HEADER_BYTES};
    struct note n;
    if (!read_note(k, i, &n) || n.indexed_ms != time_ms) {
        return 0;
    }
    if (n.last_ms < k->since_ms) {
        return forget(k, key, e);
    }
    put_entry(k, key, n.last_ms);
    put_note(k, key, &(struct note){n.last_ms, n.last_ms});
    return 0;
}

static struct store_iterator *iterate(const struct stage_task *t, uint32_t shard, uint64_t since_ms)
{
    char from[IDLE_KEY_HEADER_BYTES];
    char to[IDLE_KEY_HEADER_BYTES];
    store_idle_header(from, t->operator_number, shard, 0);
    store_idle_header(to, t->operator_number, shard, since_ms);
    return store_iterate(t->store, STORE_STATE, (struct slice){from, sizeof from},
                         (struct slice){to, sizeof to});
}

/* Keys are looked up many at a time, in the store's order. */
static int check_keys(void *context, struct merge *m, struct error *e)
{
    struct idle_keys *k = context;
    uint64_t times_ms[STAGE_CHUNK_GROUPS_MAX];
    const struct shuffle_entry *entry = NULL;
    int more = merge_next(m, &entry, e);
    int rc = 0;
    while (more == 1 && rc == 0) {
        uint32_t count = 0;
        for (; more == 1 && count < k->lookup.wanted; more = merge_next(m, &entry, e)) {
            k->lookup.keys[count] =
                stage_chunk_state_key(k->c, (struct slice){entry->key, entry->key_size});
            times_ms[count++] = entry->order;
        }
        rc = more < 0 ? more : idle_keys_lookup(k, count, e);
        for (uint32_t i = 0; i < count && rc == 0; i++) {
            rc = check_key(k, i, times_ms[i], e);
            rc = rc == 0 ? shard_check_after(k->c->task, &k->checked, CHECKED_EVERY, e) : rc;
        }
        arena_reset(&k->c->h->arena);
    }
    return more < 0 ? more : rc;
}

/* Remove an entry whose time has come, and mark its key. The mark's order is that time. */
static int take_entry(struct idle_keys *k, struct slice entry, struct mill_shuffle *due,
                      struct error *e)
{
    if (entry.size <= IDLE_KEY_HEADER_BYTES) {
        return damaged(e);
    }
    store_batch_remove(shard_changes(k->c->task), STORE_STATE, entry);
    due->order = bytes_get_u64(entry.data + STATE_KEY_HEADER_BYTES);
    int rc = shard_mark(due, entry, IDLE_KEY_HEADER_BYTES, "a key of running()", e);
    return rc == 0 ? check_changes(k, CHECKED_EVERY, e) : rc;
}

static int check_entries(struct idle_keys *k, struct error *e)
{
    OWNED_ITERATOR *i = iterate(k->c->task, k->c->task->shard, k->since_ms);
    struct mill_shuffle due;
    struct slice entry;
    struct slice value;
    int rc = 0;
    shuffle_init(&due, k->c->h->options.spill_folder, DUE_BYTES_MAX);
    while (rc == 0 && (rc = store_next(i, &entry, &value, e)) == 1) {
        rc = take_entry(k, entry, &due, e);
    }
    rc = rc == 0 ? shard_read_own(k->c->task, &due, check_keys, k, e) : rc;
    shuffle_deinit(&due);
    return rc;
}

bool idle_keys_none_due(const struct graph_stage *stage, const struct stage_task *t)
{
    uint64_t since_ms = since_of(stage, t);
    FOR_EACH_SHARD (shard, since_ms > 0 ? ~t->ignored_shards : 0) {
        OWNED_ITERATOR *i = iterate(t, shard, since_ms);
        struct slice entry;
        struct slice value;
        if (store_next(i, &entry, &value, NULL) != 0) {
            return false; /* the stage meets an error again, and reports it */
        }
    }
    return true;
}

bool idle_keys_have_expired(const struct graph_stage *stage, const struct stage_task *t)
{
    return stage->event_count == 0 && settings_flag(&stage->settings, "withdraws") &&
           !idle_keys_none_due(stage, t);
}

/* --- the operator got its ttl, or lost it --- */

static void warn_of_unknown_times(const struct stage_chunk *c)
{
    const char *label = dead_letter_label(c->h, c->stage->operator_id);
    if (settings_flag(&c->stage->settings, "keeps_time")) {
        log_warn_once(label,
                      "%s: its results need an event time now, and the keys were stored without "
                      "one. Each has the time of the watermark until its next record comes; "
                      "reload --since computes the true times",
                      label);
    }
}

struct starting {
    struct idle_keys *k;
    struct buffer key; /* the previous key */
    struct buffer next;
};

static int start_key(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct starting *s = context;
    int64_t now_ms = s->k->c->task->idle_ms;
    struct slice rest = {entry.data + DEADLINE_KEY_HEADER_BYTES,
                         entry.size - DEADLINE_KEY_HEADER_BYTES};
    bool is_element = (bytes_get_u16(entry.data + 12) & STORE_ELEMENT_GROUP) != 0;
    (void)value;
    if (s->key.size == 0) {
        warn_of_unknown_times(s->k->c);
    }
    if (now_ms < 0) {
        return 1; /* there is no watermark yet */
    }
    buffer_clear(&s->next);
    int rc = is_element
                 ? key_of_element((struct slice){rest.data, key_element_size(rest)}, &s->next)
                 : buffer_append(&s->next, rest.data, rest.size);
    if (rc != 0 || slice_equal(buffer_slice(&s->next), buffer_slice(&s->key))) {
        return rc == 0 ? 0 : shard_damaged_window(e);
    }
    struct buffer last = s->key;
    s->key = s->next;
    s->next = last;
    put_entry(s->k, buffer_slice(&s->key), (uint64_t)now_ms);
    put_note(s->k, buffer_slice(&s->key), &(struct note){(uint64_t)now_ms, (uint64_t)now_ms});
    return check_changes(s->k, CHECKED_EVERY, e);
}

static int start_all(struct idle_keys *k, struct slice at, uint8_t by, struct error *e)
{
    struct starting s = {.k = k};
    buffer_init(&s.key, LIMIT_KEY_BYTES_MAX + KIB);
    buffer_init(&s.next, LIMIT_KEY_BYTES_MAX + KIB);
    int rc = shard_each_due(k->c->task, 1, start_key, &s, e);
    if (rc == 0) {
        store_batch_put(shard_changes(k->c->task), STORE_STATE, at,
                        (struct slice){(const char *)&by, 1});
    }
    buffer_deinit(&s.key);
    buffer_deinit(&s.next);
    return rc < 0 ? rc : 0;
}

static int begin(struct idle_keys *k, struct error *e)
{
    const struct stage_task *t = k->c->task;
    uint8_t by = k->c->stage->event_count > 0 ? 2 : 1;
    char at[STATE_KEY_HEADER_BYTES];
    OWNED_BUFFER found = {.max = KIB};
    store_state_header(at, t->operator_number, (uint16_t)(STORE_IDLE_GROUP | t->shard));
    int rc = store_get(t->store, STORE_STATE, (struct slice){at, sizeof at}, &found, e);
    if (rc != 0 && rc != MILL_ENOENT) {
        return rc;
    }
    k->is_trusted = k->is_on && rc == 0 && found.size == 1 && (uint8_t)found.data[0] == by;
    if (k->is_trusted) {
        return check_entries(k, e);
    }
    if (!k->is_on && rc == 0) {
        store_batch_remove(shard_changes(t), STORE_STATE, (struct slice){at, sizeof at});
    }
    return k->is_on ? start_all(k, (struct slice){at, sizeof at}, by, e) : 0;
}

int idle_keys_begin(struct idle_keys *k, struct stage_chunk *c, bool has_elements, struct error *e)
{
    *k = (struct idle_keys){
        .c = c,
        .is_on = ttl_of(c->stage) > 0 || settings_flag(&c->stage->settings, "keeps_time"),
        .has_elements = has_elements,
        .since_ms = since_of(c->stage, c->task),
        .checked = store_batch_bytes(shard_changes(c->task)),
    };
    if (k->is_on) {
        state_lookup_init(&k->lookup, STAGE_CHUNK_GROUPS_MAX);
        shuffle_init(&k->entries, c->h->options.spill_folder, ENTRIES_BYTES_MAX);
    }
    int rc = c->stage->is_endless ? begin(k, e) : 0;
    return rc == 0 ? check_changes(k, 0, e) : rc;
}

int idle_keys_end(struct idle_keys *k, int rc, struct error *e)
{
    if (!k->is_on) {
        return rc;
    }
    if (rc == 0 && k->entries.error.code != 0) {
        *e = k->entries.error;
        rc = e->code;
    }
    rc = rc == 0 ? shard_read_own(k->c->task, &k->entries, write_entries, k, e) : rc;
    shuffle_deinit(&k->entries);
    state_lookup_deinit(&k->lookup);
    return rc;
}

/* --- keys with records --- */

bool idle_keys_is_expired(const struct idle_keys *k, uint32_t i)
{
    struct note n;
    return k->is_on && read_note(k, i, &n) && n.last_ms < k->since_ms;
}

uint64_t idle_keys_last_ms(const struct idle_keys *k, uint32_t i)
{
    const struct stage_task *t = k->c->task;
    struct note n;
    if (read_note(k, i, &n)) {
        return n.last_ms;
    }
    /* As start_key notes it. Without a watermark, take the latest time that is known. */
    int64_t now_ms = t->idle_ms >= 0 ? t->idle_ms : t->largest_ms;
    return now_ms > 0 ? (uint64_t)now_ms : 0;
}

uint64_t idle_keys_note(struct idle_keys *k, uint32_t i, struct slice key, uint64_t last_ms)
{
    struct note old;
    if (!k->is_on) {
        return 0;
    }
    bool is_known = read_note(k, i, &old) && old.last_ms >= k->since_ms;
    struct note new = {.last_ms =
                           k->c->stage->event_count > 0 ? last_ms : (uint64_t)k->c->task->idle_ms};
    if (!is_known) {
        new.indexed_ms = new.last_ms;
        put_entry(k, key, new.last_ms);
        put_note(k, key, &new);
        return new.last_ms;
    }
    /* If the time of the key's index entry has come, idle_keys_begin has moved that entry. */
    new.indexed_ms = old.indexed_ms < k->since_ms ? old.last_ms : old.indexed_ms;
    new.last_ms = new.last_ms > old.last_ms ? new.last_ms : old.last_ms;
    if (new.last_ms != old.last_ms) {
        put_note(k, key, &new);
    }
    return new.last_ms;
}

/* @return borrowed until the next key */
static struct slice key_of(const struct idle_keys *k, struct slice element)
{
    struct buffer *key = &k->c->h->key;
    buffer_clear(key);
    int rc = key_of_element(element, key);
    check(rc == 0);
    return buffer_slice(key);
}

int idle_keys_lookup_element(struct idle_keys *k, struct slice element, struct error *e)
{
    if (!k->is_on) {
        return 0;
    }
    k->lookup.keys[0] = stage_chunk_state_key(k->c, key_of(k, element));
    return idle_keys_lookup(k, 1, e);
}

uint64_t idle_keys_note_element(struct idle_keys *k, struct slice element, uint64_t last_ms)
{
    return k->is_on ? idle_keys_note(k, 0, key_of(k, element), last_ms) : 0;
}
