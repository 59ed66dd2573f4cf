#include "operators/windows/panes.h"

#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/data/key.h"
#include "pipeline/data/keyset.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

/* Keys whose newest pane is remembered; a window of any further key may count twice. */
#define KEYS_MAX ((uint32_t)1 << 22)

uint64_t panes_closing_until(const struct graph_stage *stage, const struct stage_task *t)
{
    int64_t open_from = window_open_from(&stage->window, t->watermark_ms);
    bool is_same = open_from == window_open_from(&stage->window, t->before_ms);
    return is_same || open_from < 0 ? 0 : (uint64_t)open_from;
}

/* Returns the first pane of the windows that are open at a watermark. */
static uint64_t needed_from(const struct corrections *k, int64_t watermark_ms)
{
    int64_t from_ms = window_needed_from(&k->stage->window, watermark_ms);
    return from_ms < 0 ? 0 : (uint64_t)from_ms;
}

int panes_each_closing(const struct corrections *k, shard_due_fn fn, void *context, struct error *e)
{
    uint64_t from = k->is_on ? needed_from(k, k->task.before_ms) : 0;
    uint64_t until = panes_closing_until(k->stage, &k->task);
    return from >= until ? 0 : shard_each_between(&k->task, from, until, fn, context, e);
}

void panes_note_closed(struct corrections *k, const struct stage_chunk *c, struct slice entry)
{
    const struct window_shape *s = &c->stage->window;
    int64_t *last = &c->h->stages[c->task->stage].window_end;
    int64_t end_ms = (int64_t)bytes_get_u64(entry.data + 4) + s->size_ms;
    k->next.given_ms = end_ms > k->next.given_ms ? end_ms : k->next.given_ms;
    end_ms = window_time(s, end_ms);
    *last = end_ms > *last ? end_ms : *last;
}

struct window_ends panes_given_ends(const struct corrections *k)
{
    /* After --reset-time, windows that are open have given results, too. */
    int64_t last_ms = k->note.given_ms > k->task.before_ms ? k->note.given_ms : k->task.before_ms;
    return (struct window_ends){k->gone_ms, k->updates ? WATERMARK_END : last_ms};
}

int panes_each_given(const struct corrections *k, shard_due_fn fn, void *context, struct error *e)
{
    struct window_ends ends = panes_given_ends(k);
    uint64_t from = needed_from(k, ends.after_ms);
    int64_t until = window_open_from(&k->stage->window, ends.until_ms);
    return until <= (int64_t)from
               ? 0
               : shard_each_between(&k->task, from, (uint64_t)until, fn, context, e);
}

/* Call `fn` for each expired pane, including all kept panes if the script has lost correct_for. */
static int each_expired(const struct corrections *k, shard_due_fn fn, void *context,
                        struct error *e)
{
    bool is_first = k->is_on && !k->has_note;
    uint64_t from = is_first ? 0 : needed_from(k, k->note.gone_ms);
    uint64_t until = k->is_on || k->has_note ? needed_from(k, k->expired_ms) : 0;
    return from >= until ? 0 : shard_each_between(&k->task, from, until, fn, context, e);
}

static int remove_entry(void *context, struct slice key, struct slice value, struct error *e)
{
    const struct stage_task *t = context;
    size_t before = store_batch_bytes(shard_changes(t));
    (void)value;
    store_batch_remove(shard_changes(t), STORE_STATE, key);
    return shard_check_changes(t, before, e);
}

int panes_expire(const struct corrections *k, struct error *e)
{
    struct stage_task t = k->task;
    return each_expired(k, remove_entry, &t, e);
}

enum window_result panes_result(const struct corrections *k, int64_t end_ms, bool was_stored)
{
    return was_stored && (k->updates || end_ms <= k->task.before_ms || end_ms <= k->note.given_ms)
               ? RESULT_AGAIN
               : RESULT_FIRST;
}

static int stop(void *context, struct slice key, struct slice value, struct error *e)
{
    (void)context;
    (void)key;
    (void)value;
    (void)e;
    return 1;
}

static bool shard_is_idle(const struct corrections *k)
{
    return panes_each_closing(k, stop, NULL, NULL) == 0 && each_expired(k, stop, NULL, NULL) == 0;
}

bool panes_are_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    return corrections_are_idle(stage, t, shard_is_idle);
}

/* --- how many windows are open --- */

struct counting {
    const struct window_shape *shape;
    int64_t open_from; /* start of the first open window, or WATERMARK_NONE */
    struct keyset keys;
    int64_t *newest; /* by number of the key: the last pane seen */
    uint32_t capacity;
    struct buffer user; /* the user's key of the current pane */
    uint64_t count;
};

/* Count the windows that have this pane but not the key's previous pane. Panes come by time. */
static uint64_t count_pane(struct counting *c, int64_t pane_ms, struct slice key)
{
    uint64_t hash = hash_key(key.data, key.size);
    uint32_t before = c->keys.count;
    uint32_t number = keyset_add(&c->keys, hash, (uint8_t)key.data[0], key.data + 1, key.size - 1);
    int64_t first = window_first(c->shape, pane_ms);
    int64_t last = window_last(c->shape, pane_ms);
    first = first < c->open_from ? c->open_from : first;
    if (number >= c->capacity) {
        c->capacity = number * 2 + 64;
        c->newest = memory_grow(c->newest, c->capacity * sizeof *c->newest);
    }
    if (number > 0 && number <= before && window_last(c->shape, c->newest[number]) >= first) {
        first = window_last(c->shape, c->newest[number]) + c->shape->slide_ms;
    }
    if (number > 0) {
        c->newest[number] = pane_ms;
    }
    return first > last ? 0 : (uint64_t)((last - first) / c->shape->slide_ms + 1);
}

/* Extract the user's key from the store key of a pane or of an element. */
static bool find_key(struct slice key, struct buffer *user)
{
    struct slice rest = {key.data + DEADLINE_KEY_HEADER_BYTES,
                         key.size - DEADLINE_KEY_HEADER_BYTES};
    buffer_clear(user);
    if ((bytes_get_u16(key.data + 12) & STORE_ELEMENT_GROUP) == 0) {
        return buffer_append(user, rest.data, rest.size) == 0;
    }
    rest.size = key_element_size(rest);
    return rest.size > 0 && key_of_element(rest, user) == 0;
}

static int add_pane(void *context, struct slice key, struct slice value, struct error *e)
{
    struct counting *c = context;
    (void)value;
    (void)e;
    if (key.size > DEADLINE_KEY_HEADER_BYTES && find_key(key, &c->user)) {
        struct slice user = {c->user.data, c->user.size};
        c->count += count_pane(c, (int64_t)bytes_get_u64(key.data + 4), user);
    }
    return 0;
}

uint64_t panes_open_windows(const struct graph_stage *stage, const struct stage_task *t)
{
    struct counting c = {.shape = &stage->window,
                         .open_from = window_needed_from(&stage->window, t->watermark_ms)};
    keyset_init(&c.keys, KEYS_MAX, SIZE_MAX / 2);
    buffer_init(&c.user, LIMIT_KEY_BYTES_MAX);
    struct stage_task shard = *t;
    FOR_EACH_SHARD (i, ~t->ignored_shards) {
        shard.shard = i;
        (void)shard_each_between(&shard, c.open_from < 0 ? 0 : (uint64_t)c.open_from, UINT64_MAX,
                                 add_pane, &c, NULL);
    }
    buffer_deinit(&c.user);
    keyset_deinit(&c.keys);
    memory_free(c.newest);
    return c.count;
}
