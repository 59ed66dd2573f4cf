#include "world.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

struct fake_world fake;

/* --- memory --- */

void *fake_zero(size_t count, size_t size)
{
    return memset(arena_alloc(&fake.arena, count * size + 1), 0, count * size);
}

void *fake_copy(const void *bytes, size_t size)
{
    if (bytes == NULL) {
        return NULL;
    }
    char *copy = arena_alloc(&fake.arena, size + 1);
    copy[size] = '\0';
    return memcpy(copy, bytes, size);
}

char *fake_text(const char *text)
{
    return fake_copy(text, strlen(text));
}

list_t *fake_list_copy(const list_t *list)
{
    list_t *copy =
        NEW(list_t, list->cnt, list->cnt, fake_zero((size_t)list->cnt, sizeof *list->elems));
    for (int i = 0; i < list->cnt; i++) {
        rd_kafka_topic_partition_t *p = &copy->elems[i];
        *p = list->elems[i];
        p->topic = i > 0 && strcmp(p[-1].topic, p->topic) == 0 ? p[-1].topic : fake_text(p->topic);
        p->metadata = fake_copy(p->metadata, p->metadata_size);
        p->err = 0;
    }
    return copy;
}

void fake_push(struct vector *v, void *item)
{
    if (v->count == v->capacity) {
        v->capacity = 2 * v->capacity + 4;
        void **items = arena_alloc(&fake.arena, v->capacity * sizeof *items);
        v->items = v->count == 0 ? items : memcpy(items, v->items, v->count * sizeof *items);
    }
    v->items[v->count++] = item;
}

void fake_remove(struct vector *v, const void *item)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < v->count; i++) {
        if (v->items[i] != item) {
            v->items[kept++] = v->items[i];
        }
    }
    v->count = kept;
}

/* --- options --- */

void fake_option_set(struct vector *options, const char *name, const char *value)
{
    EACH (struct kafka_option, o, *options) {
        if (strcmp(o->name, name) == 0) {
            o->value = fake_text(value);
            return;
        }
    }
    fake_push(options, NEW(struct kafka_option, fake_text(name), fake_text(value)));
}

const char *fake_option(const struct vector *options, const char *name, const char *otherwise)
{
    EACH (struct kafka_option, o, *options) {
        if (strcmp(o->name, name) == 0) {
            return o->value;
        }
    }
    return otherwise;
}

int64_t fake_option_number(const struct vector *options, const char *name, int64_t otherwise)
{
    const char *text = fake_option(options, name, NULL);
    return text == NULL ? otherwise : strtoll(text, NULL, 10);
}

/* --- chance: SplitMix64 --- */

int64_t fake_random(int64_t most)
{
    uint64_t x = fake.chance += 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return (int64_t)((x ^ x >> 31) % ((uint64_t)most + 1));
}

bool fake_happens(double share)
{
    return share > 0 && (double)fake_random(INT32_MAX - 1) < share * INT32_MAX;
}

int64_t fake_latency_us(void)
{
    return fake.network.latency_us - fake_random(fake.network.latency_us * 3 / 4);
}

void fake_trace(const char *format, ...)
{
    char line[512];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    fake.host.trace(line);
}

/* --- timers: a binary heap --- */

static struct timer *timer_at(uint32_t place)
{
    return fake.timers.items[place - 1];
}

static bool is_before(const struct timer *a, const struct timer *b)
{
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->order < b->order;
}

static void put(struct timer *t, uint32_t place)
{
    fake.timers.items[place - 1] = t;
    t->place = place;
}

static void settle(struct timer *t, uint32_t place)
{
    for (; place > 1 && is_before(t, timer_at(place / 2)); place /= 2) {
        put(timer_at(place / 2), place);
    }
    for (uint32_t child = 2 * place; child <= fake.timers.count; child = 2 * place) {
        child += child < fake.timers.count && is_before(timer_at(child + 1), timer_at(child));
        if (!is_before(timer_at(child), t)) {
            break;
        }
        put(timer_at(child), place);
        place = child;
    }
    put(t, place);
}

static void set_at(struct timer *t, int64_t at_us)
{
    t->at_us = at_us;
    t->order = ++fake.serial;
    if (t->place == 0) {
        fake_push(&fake.timers, t);
        t->place = fake.timers.count;
    }
    settle(t, t->place);
}

void fake_timer_set(struct timer *t, int64_t after_us)
{
    set_at(t, fake.host.now_us() + after_us);
}

void fake_timer_hasten(struct timer *t, int64_t after_us)
{
    int64_t at_us = fake.host.now_us() + after_us;
    if (t->place == 0 || (at_us < t->at_us && t->at_us != FAKE_NEVER)) {
        set_at(t, at_us);
    }
}

void fake_timer_stop(struct timer *t)
{
    if (t->place != 0) {
        struct timer *last = timer_at(fake.timers.count--);
        if (last != t) {
            settle(last, t->place);
        }
        t->place = 0;
    }
}

/* The threads of a process wake in any order. */
void fake_timers_thaw(uint32_t process)
{
    struct vector held = {0};
    EACH (struct timer, t, fake.timers) {
        if (t->at_us == FAKE_NEVER && t->life->process == process) {
            fake_push(&held, t);
        }
    }
    EACH (struct timer, t, held) {
        fake_timer_set(t, fake_latency_us());
    }
}

int64_t fake_kafka_next_us(void)
{
    return fake.timers.count == 0 ? FAKE_NEVER : timer_at(1)->at_us;
}

void fake_kafka_advance(void)
{
    while (fake_kafka_next_us() <= fake.host.now_us()) {
        struct timer *t = timer_at(1);
        fake_timer_stop(t);
        if (t->life != NULL && t->life->is_over) {
            continue;
        }
        if (t->life != NULL && fake.is_frozen[t->life->process]) {
            set_at(t, FAKE_NEVER);
        } else {
            t->fire(t->context);
        }
    }
}

/* --- waiting --- */

int64_t fake_deadline(int timeout_ms)
{
    return timeout_ms < 0 ? FAKE_NEVER : timeout_ms == 0 ? 0 : fake.host.now_us() + timeout_ms * MS;
}

bool fake_wait(const void *channel, int64_t until_us)
{
    if (until_us == 0 || fake.host.now_us() >= until_us) {
        return false;
    }
    fake.host.wait(channel, until_us);
    return true;
}
