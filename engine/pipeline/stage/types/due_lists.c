#include "pipeline/stage/types/due_lists.h"

#include <math.h>

#include "base/check.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/item_key.h"
#include "pipeline/stage/types/place_changes.h"
#include "pipeline/stage/types/state_map.h"

#define LIST_BYTES  (256 * KIB) /* a longer list is written, and another one begins */
#define FINENESS    16          /* a list's time may be off by 1/FINENESS of the time until then */
#define EXACT_LISTS 8      /* come in an epoch, at least; the last may be too early for its keys */
#define STEP_FIRST  1024   /* ms, while there is no watermark */
#define NEVER       0x1p53 /* ms; later than the end of the input */

void due_lists_init(struct due_lists *t, const struct state_place *at, enum key_area area,
                    uint64_t epoch, uint64_t due_ms, double pace_ms)
{
    *t = (struct due_lists){at, area, epoch, due_ms, .pace_ms = pace_ms};
}

void due_lists_deinit(struct due_lists *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        buffer_deinit(&t->lists[i].keys);
    }
}

static int mark_list(struct mill_shuffle *marks, struct slice keys, struct error *e)
{
    int rc = 0;
    struct reader in = reader_of(keys);
    while (rc == 0 && reader_left(&in) > 0) {
        struct slice key = reader_string(&in);
        rc = key.size > 0 ? shard_mark(marks, key, e) : item_key_damaged(e);
    }
    return rc;
}

int due_lists_mark(const struct due_lists *t, struct mill_shuffle *marks, struct error *e)
{
    OWNED_CURSOR due;
    int rc = 0;
    state_cursor_open(&due, t->at, state_times(t->area, 0, t->due_ms));
    while (rc == 0 && (rc = state_cursor_next(&due, e)) == 1) {
        rc = due.item.value.size > 0 ? mark_list(marks, due.item.value, e)
                                     : shard_mark(marks, due.item.key, e);
        place_change(t->at, STORE_STATE, due.stored, PLACE_REMOVAL);
    }
    return rc;
}

/*
 * Returns the step that a list's time is rounded to: a power of two, so that the lists of several
 * epochs have the same times.
 */
static double step_of(const struct due_lists *t, double time_ms, bool is_exact)
{
    double ahead = t->due_ms == 0 ? STEP_FIRST * FINENESS : time_ms - (double)(t->due_ms - 1);
    uint64_t most =
        (uint64_t)fmax(fmin(ahead / FINENESS, is_exact ? t->pace_ms / EXACT_LISTS : NEVER), 1);
    return (double)((uint64_t)1 << (63 - __builtin_clzll(most)));
}

uint64_t due_lists_time(const struct due_lists *t, double time_ms, bool is_exact)
{
    time_ms = fmin(time_ms, NEVER);
    double step = step_of(t, time_ms, is_exact);
    double at = (is_exact ? floor(time_ms / step) : ceil(time_ms / step)) * step;
    at = at < (double)t->due_ms ? ceil(time_ms) : at;
    return at < 1 ? 1 : (uint64_t)at;
}

static void write_list(struct due_lists *t, struct due_list *l)
{
    char key[STORE_LIST_KEY_BYTES];
    if (l->keys.size == 0) {
        return;
    }
    store_list_key(key, t->at->operator_number, t->at->shard, l->time_ms, t->epoch, t->written++);
    if (t->area == AREA_EARLIER) {
        store_idle_header(key, t->at->operator_number, t->at->shard, l->time_ms);
        key[IDLE_KEY_HEADER_BYTES] = (char)UINT8_MAX; /* no encoded key begins with it */
    }
    place_change(t->at, STORE_STATE, (struct slice){key, sizeof key}, buffer_slice(&l->keys));
    buffer_clear(&l->keys);
}

static struct due_list *list_at(struct due_lists *t, uint64_t time_ms)
{
    uint32_t i = 0;
    while (i < t->count && t->lists[i].time_ms != time_ms) {
        i++;
    }
    if (i == DUE_LISTS_MAX) {
        i = (uint32_t)(time_ms % DUE_LISTS_MAX);
        write_list(t, &t->lists[i]);
    } else if (i == t->count) {
        t->count++;
        buffer_init(&t->lists[i].keys, LIST_BYTES + 2 * LIMIT_KEY_BYTES_MAX);
    }
    t->lists[i].time_ms = time_ms;
    return &t->lists[i];
}

void due_lists_add(struct due_lists *t, struct slice key, uint64_t time_ms)
{
    struct due_list *l = list_at(t, time_ms);
    int rc = bytes_add_string(&l->keys, key.data, key.size);
    check(rc == 0);
    if (l->keys.size > LIST_BYTES) {
        write_list(t, l);
    }
}

void due_lists_write(struct due_lists *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        write_list(t, &t->lists[i]);
    }
}
