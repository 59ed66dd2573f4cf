#include "stage/windows/panes.h"

#include "base/hash.h"
#include "base/memory.h"
#include "data/key.h"
#include "data/keyset.h"
#include "stage/shard.h"
#include "state/keys.h"

/* Keys whose newest pane is remembered; of further ones a window may count twice. */
#define KEYS_MAX ((uint32_t)1 << 22)

uint64_t panes_closing_until(const struct graph_stage *stage, const struct stage_task *t)
{
    int64_t open_from = window_open_from(&stage->window, t->watermark_ms);
    bool is_same = open_from == window_open_from(&stage->window, t->before_ms);
    return is_same || open_from < 0 ? 0 : (uint64_t)open_from;
}

bool panes_are_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    uint64_t until = panes_closing_until(stage, t);
    return until == 0 || !shard_has_due(t, until);
}

/* --- how many windows are open --- */

struct counting {
    const struct window_shape *shape;
    int64_t open_from; /* the first window that is open begins here; WATERMARK_NONE */
    struct keyset keys;
    int64_t *newest; /* by number of the key: its pane that was met last */
    uint32_t capacity;
    struct buffer user; /* its key */
    uint64_t count;
};

/* Windows with this pane and not with the one before it of the same key. Panes come by time. */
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

/* The user's key in the key of a pane, or of an element in it. */
static bool find_key(struct slice key, struct buffer *user)
{
    struct slice rest = {key.data + DEADLINE_KEY_HEADER_BYTES,
                         key.size - DEADLINE_KEY_HEADER_BYTES};
    buffer_clear(user);
    if ((bytes_get_u16(key.data + 12) & STORE_ELEMENT_GROUP) == 0) {
        return buffer_append(user, rest.data, rest.size) == 0;
    }
    rest.size = key_part_size(rest);
    return rest.size > 0 && key_of_part(rest, user) == 0;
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
        (void)shard_each_due(&shard, UINT64_MAX, add_pane, &c, NULL);
    }
    buffer_deinit(&c.user);
    keyset_deinit(&c.keys);
    memory_free(c.newest);
    return c.count;
}
