#include "pipeline/stage/join_watch.h"

#include "base/hash.h"
#include "pipeline/data/key.h"
#include "pipeline/flow/merge.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/state/keys.h"

#define STORED_KEYS_MAX 1024

struct join_watch {
    const struct stage_task *task;
    const struct join_layout *layout;
    struct join_keys *keys;
    enum join_pass pass;
    struct buffer key;
};

void join_watch_add(struct join_watch *w, struct side_key k)
{
    if (w->layout->in_lists) {
        k.key.size = key_element_size(k.key);
        buffer_clear(&w->key);
        if (k.key.size == 0 || key_of_element(k.key, &w->key) != 0) {
            return;
        }
        k.key = buffer_slice(&w->key);
    }
    k.is_right = k.is_right != w->layout->is_mirrored;
    join_keys_add(w->keys, w->pass, &k);
}

void join_watch_read_pair(struct join_watch *w, const struct shuffle_entry *entry)
{
    join_watch_add(w, (struct side_key){{entry->key, entry->key_size}, 0, entry->input == 1});
}

static void watch_shard(struct join_watch *w, uint32_t shard)
{
    const struct shuffle_entry *entry = NULL;
    struct merge m;
    struct error ignored;
    if (merge_open(&m, w->task->shuffles, w->task->worker_count, shard, &ignored) != 0) {
        return;
    }
    for (uint64_t n = 0;
         n < join_keys_wanted(w->keys, w->pass) && merge_next(&m, &entry, &ignored) == 1; n++) {
        w->layout->read_entry(w, entry);
    }
    merge_close(&m);
}

static void watch_store(struct join_watch *w)
{
    uint16_t number = (uint16_t)(w->task->operator_number |
                                 (w->layout->is_by_time ? STORE_DEADLINE_OPERATOR : 0));
    char from[STATE_KEY_HEADER_BYTES];
    char to[STATE_KEY_HEADER_BYTES];
    store_state_header(from, number, 0);
    store_state_header(to, number, KEY_GROUP_COUNT);
    OWNED_ITERATOR *i =
        store_iterate(w->task->store, STORE_STATE, (struct slice){from, sizeof from},
                      (struct slice){to, sizeof to});
    struct slice key;
    struct slice value;
    struct error ignored;
    for (uint32_t n = 0; n < STORED_KEYS_MAX && join_keys_wanted(w->keys, w->pass) > 0 &&
                         store_next(i, &key, &value, &ignored) == 1;
         n++) {
        if (key.size > sizeof from) {
            w->layout->read_stored(
                w, (struct slice){key.data + sizeof from, key.size - sizeof from}, value);
        }
    }
}

static void watch_pass(struct join_watch *w, enum join_pass pass)
{
    w->pass = pass;
    for (uint32_t shard = 0; shard < SHARD_COUNT && join_keys_wanted(w->keys, pass) > 0; shard++) {
        watch_shard(w, shard);
    }
    /* Before a refresh, the store may have keys that the script has corrected since. */
    if (w->layout->read_stored != NULL && w->task->may_refresh && join_keys_is_new(w->keys) &&
        join_keys_wanted(w->keys, pass) > 0) {
        watch_store(w);
    }
}

void join_watch_run(const struct stage_chunk *c, const struct join_layout *layout)
{
    const struct stage_task *t = c->task;
    if (t->worker_count == 0 || t->is_second_pass) {
        return;
    }
    struct join_batch batch = {
        .plan = c->h->graph,
        .stage = t->stage,
        .label = dead_letter_label(c->h, c->stage->operator_id),
        .shifts_windows = settings_flag(&c->stage->settings, "shifts_windows"),
        .attempt = c->h->epoch.attempt,
        .clock_ms = t->clock_ms,
    };
    struct join_watch w = {
        .task = t, .layout = layout, .keys = join_keys_lock(&batch), .key.max = SIZE_MAX / 2};
    if (w.keys == NULL) {
        return;
    }
    watch_pass(&w, JOIN_COLLECT);
    watch_pass(&w, JOIN_COMPARE);
    join_keys_unlock(w.keys);
    buffer_deinit(&w.key);
}
