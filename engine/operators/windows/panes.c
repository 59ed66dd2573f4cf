#include "operators/windows/panes.h"

#include "base/memory.h"
#include "base/min_max.h"
#include "pipeline/data/keyset.h"

/* Keys whose newest pane is remembered; a window of any further key may count twice. */
#define KEYS_MAX ((uint32_t)1 << 22)

/* Panes that start before the returned time are in a window that closes in this epoch. Returns 0 if
 * no window closes. */
static uint64_t closing_until(const struct graph_stage *stage, const struct stage_task *t)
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

static struct state_range closing_panes(const struct corrections *k)
{
    uint64_t from = k->is_on ? needed_from(k, k->task.before_ms) : 0;
    return state_times(AREA_PANE, from, closing_until(k->stage, &k->task));
}

int panes_each_closing(const struct corrections *k, state_item_fn fn, void *context,
                       struct error *e)
{
    return state_each(STATE_OF(&k->task), closing_panes(k), fn, context, e);
}

void panes_close(struct corrections *k, const struct stage_chunk *c, const struct key_item *item,
                 int64_t needed_from_ms)
{
    if ((int64_t)item->time_ms < needed_from_ms && !k->is_on) {
        state_remove(STATE_OF(c->task), *item);
    }
    if (!k->updates) {
        return;
    }
    const struct window_shape *s = &c->stage->window;
    int64_t *last = &c->h->stages[c->task->stage].window_end;
    int64_t end_ms = (int64_t)item->time_ms + s->size_ms;
    k->next.given_ms = max_i64(k->next.given_ms, end_ms);
    *last = max_i64(*last, window_time(s, end_ms));
}

struct window_ends panes_given_ends(const struct corrections *k)
{
    /* After --reset-time, windows that are open have given results, too. */
    int64_t last_ms = k->note.given_ms > k->task.before_ms ? k->note.given_ms : k->task.before_ms;
    return (struct window_ends){k->gone_ms, k->updates ? WATERMARK_END : last_ms};
}

int panes_each_given(const struct corrections *k, state_item_fn fn, void *context, struct error *e)
{
    struct window_ends ends = panes_given_ends(k);
    uint64_t from = needed_from(k, ends.after_ms);
    int64_t until = window_open_from(&k->stage->window, ends.until_ms);
    struct state_range given = state_times(AREA_PANE, from, (uint64_t)max_i64(until, 0));
    return state_each(STATE_OF(&k->task), given, fn, context, e);
}

/* The expired panes include all kept panes if the script has lost correct_for. */
static struct state_range expired_panes(const struct corrections *k)
{
    bool is_first = k->is_on && !k->has_note;
    uint64_t from = is_first ? 0 : needed_from(k, k->note.gone_ms);
    uint64_t until = k->is_on || k->has_note ? needed_from(k, k->expired_ms) : 0;
    return state_times(AREA_PANE, from, until);
}

int panes_expire(const struct corrections *k, struct error *e)
{
    return state_remove_all(STATE_OF(&k->task), expired_panes(k), e);
}

enum window_result panes_result(const struct corrections *k, int64_t end_ms, bool was_stored)
{
    return was_stored && (k->updates || end_ms <= k->task.before_ms || end_ms <= k->note.given_ms)
               ? RESULT_AGAIN
               : RESULT_FIRST;
}

static bool shard_is_idle(const struct corrections *k)
{
    const struct state_place *at = STATE_OF(&k->task);
    return !state_has_any(at, 1u << at->shard, closing_panes(k)) &&
           !state_has_any(at, 1u << at->shard, expired_panes(k));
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
    uint64_t count;
};

/* Count the windows that have this pane but not the key's previous pane. Panes come by time. */
static int count_pane(void *context, const struct key_item *item, struct error *e)
{
    (void)e;
    struct counting *c = context;
    int64_t pane_ms = (int64_t)item->time_ms;
    uint32_t before = c->keys.count;
    uint32_t number = keyset_add_key(&c->keys, item->key);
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
    c->count += first > last ? 0 : (uint64_t)((last - first) / c->shape->slide_ms + 1);
    return 0;
}

uint64_t panes_open_windows(const struct graph_stage *stage, const struct stage_task *t)
{
    struct counting c = {.shape = &stage->window,
                         .open_from = window_needed_from(&stage->window, t->watermark_ms)};
    keyset_init(&c.keys, KEYS_MAX, SIZE_MAX / 2);
    struct state_range open = state_times(AREA_PANE, (uint64_t)max_i64(c.open_from, 0), UINT64_MAX);
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        (void)state_each(STATE_IN(t, shard), open, count_pane, &c, NULL);
    }
    keyset_deinit(&c.keys);
    memory_free(c.newest);
    return c.count;
}
