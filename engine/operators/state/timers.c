#include "operators/state/timers.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/key.h"

/* With more names, timers_forget drops the unused names. */
#define NAMES_KEPT (2 * LIMIT_TIMERS_MAX)
#define NAMES_MAX  (16 * LIMIT_TIMERS_MAX)

#define HAS_LEAD ((uint64_t)1 << 63)

static void add_item(struct timers *t)
{
    t->items = memory_room(t->items, t->item_count, &t->item_capacity, sizeof *t->items);
    t->items[t->item_count++] = (struct timer){.heap_index = 0};
}

void timers_init(struct timers *t)
{
    *t = (struct timers){.items = NULL};
    while (t->item_count < TIMER_FIRST_NAMED) {
        add_item(t);
    }
}

void timers_deinit(struct timers *t)
{
    if (t->names.buckets != NULL) {
        keyset_deinit(&t->names);
    }
    memory_free(t->items);
    memory_free(t->heap);
    memory_free(t->log);
    *t = (struct timers){.items = NULL};
}

/* --- names --- */

uint32_t timers_number(struct timers *t, struct slice name)
{
    check(name.size > 0);
    if (t->names.buckets == NULL) {
        keyset_init(&t->names, NAMES_MAX, SIZE_MAX / 2);
    }
    uint32_t found = keyset_add_key(&t->names, name);
    if (found == 0) {
        return TIMER_NONE;
    }
    uint32_t number = found - 1 + TIMER_FIRST_NAMED;
    if (number == t->item_count) {
        add_item(t);
    }
    return number;
}

struct slice timers_name(const struct timers *t, uint32_t number)
{
    check(number >= TIMER_FIRST_NAMED && number < t->item_count);
    const struct keyset_key *name = &t->names.keys[number - TIMER_FIRST_NAMED + 1];
    return (struct slice){name->bytes, name->size};
}

/* --- the heap --- */

static bool is_before(const struct timers *t, uint32_t a, uint32_t b)
{
    const struct timer_setting *x = &t->items[a].setting;
    const struct timer_setting *y = &t->items[b].setting;
    if (x->waits != y->waits) {
        return y->waits;
    }
    if (x->time_ms != y->time_ms) {
        return x->time_ms < y->time_ms;
    }
    if (a < TIMER_FIRST_NAMED || b < TIMER_FIRST_NAMED) {
        return a == TIMER_UNNAMED || b == TIMER_TIMEOUT;
    }
    struct slice p = timers_name(t, a);
    struct slice q = timers_name(t, b);
    return key_compare(p.data, p.size, q.data, q.size) < 0;
}

static void put(struct timers *t, uint32_t index, uint32_t number)
{
    t->heap[index] = number;
    t->items[number].heap_index = index;
}

/* Put a timer into the gap at `index`, or above or below it. */
static void sift(struct timers *t, uint32_t index, uint32_t number)
{
    while (index > 0 && is_before(t, number, t->heap[(index - 1) / 2])) {
        put(t, index, t->heap[(index - 1) / 2]);
        index = (index - 1) / 2;
    }
    for (uint32_t child = 2 * index + 1; child < t->count; child = 2 * index + 1) {
        child += child + 1 < t->count && is_before(t, t->heap[child + 1], t->heap[child]);
        if (!is_before(t, t->heap[child], number)) {
            break;
        }
        put(t, index, t->heap[child]);
        index = child;
    }
    put(t, index, number);
}

static void change(struct timers *t, uint32_t number, struct timer_setting setting)
{
    struct timer *timer = &t->items[number];
    bool was_set = timer->setting.time_ms != 0;
    timer->setting = setting;
    if (setting.time_ms != 0 && !was_set) {
        t->heap = memory_room(t->heap, t->count, &t->heap_capacity, sizeof *t->heap);
        timer->heap_index = t->count++;
    }
    if (setting.time_ms != 0) {
        sift(t, timer->heap_index, number);
    } else if (was_set && timer->heap_index != --t->count) {
        sift(t, timer->heap_index, t->heap[t->count]);
    }
}

uint32_t timers_due(const struct timers *t, uint64_t end_ms)
{
    if (t->count == 0) {
        return TIMER_NONE;
    }
    const struct timer_setting *first = &t->items[t->heap[0]].setting;
    return first->time_ms < end_ms && !first->waits ? t->heap[0] : TIMER_NONE;
}

/* --- changes --- */

/* Only a timer's first change after a mark is logged, so a call that loops needs no memory. */
void timers_set(struct timers *t, uint32_t number, struct timer_setting setting)
{
    check(number < t->item_count);
    struct timer *timer = &t->items[number];
    bool is_logged = timer->log_index >= t->mark && timer->log_index < t->log_count &&
                     t->log[timer->log_index].number == number;
    if (!is_logged) {
        t->log = memory_room(t->log, t->log_count, &t->log_capacity, sizeof *t->log);
        timer->log_index = t->log_count;
        t->log[t->log_count++] = (struct timer_change){number, timer->setting};
    }
    change(t, number, setting);
}

void timers_cancel_all(struct timers *t)
{
    while (t->count > 0) {
        timers_set(t, t->heap[t->count - 1], (struct timer_setting){0});
    }
}

uint32_t timers_mark(struct timers *t)
{
    t->mark = t->log_count;
    return t->mark;
}

void timers_undo(struct timers *t, uint32_t mark)
{
    check(mark <= t->log_count);
    while (t->log_count > mark) {
        const struct timer_change *undone = &t->log[--t->log_count];
        change(t, undone->number, undone->before);
    }
    t->mark = mark;
}

void timers_forget(struct timers *t)
{
    if (t->item_count > NAMES_KEPT) {
        struct timers old = *t;
        timers_init(t);
        for (uint32_t i = 0; i < old.count; i++) {
            uint32_t number = old.heap[i];
            bool is_named = number >= TIMER_FIRST_NAMED;
            change(t, is_named ? timers_number(t, timers_name(&old, number)) : number,
                   timers_get(&old, number));
        }
        timers_deinit(&old);
    }
    t->log_count = 0;
    t->mark = 0;
}

/* --- the stored list --- */

bool timers_read_named(struct timers *t, struct slice list)
{
    struct reader in = reader_of(list);
    while (reader_left(&in) > 0) {
        uint64_t time_ms = reader_u64(&in);
        uint64_t lead_ms = (time_ms & HAS_LEAD) != 0 ? reader_u64(&in) : 0;
        struct slice name = reader_string(&in);
        if (name.size == 0 || name.size > LIMIT_TIMER_NAME_BYTES || t->count > LIMIT_TIMERS_MAX) {
            return false;
        }
        change(t, timers_number(t, name),
               (struct timer_setting){.time_ms = time_ms & ~HAS_LEAD, .lead_ms = lead_ms});
    }
    return true;
}

void timers_add_named(const struct timers *t, struct buffer *into)
{
    int rc = 0;
    for (uint32_t i = 0; i < t->count && rc == 0; i++) {
        if (t->heap[i] >= TIMER_FIRST_NAMED) {
            struct slice name = timers_name(t, t->heap[i]);
            struct timer_setting s = timers_get(t, t->heap[i]);
            rc = bytes_add_u64(into, s.time_ms | (s.lead_ms > 0 ? HAS_LEAD : 0));
            rc = rc == 0 && s.lead_ms > 0 ? bytes_add_u64(into, s.lead_ms) : rc;
            rc = rc == 0 ? bytes_add_string(into, name.data, name.size) : rc;
        }
    }
    check(rc == 0);
}
