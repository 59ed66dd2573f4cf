#include "operators/changes/misses.h"

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/script/record_location.h"

static struct miss *slot_of(struct misses *m, uint64_t key)
{
    return &m->slots[key % MISSES_SLOTS];
}

void misses_add(struct misses *m, uint64_t key, uint64_t count, int64_t clock_ms)
{
    check(count > 0);
    struct miss *slot = slot_of(m, key);
    if (slot->count == 0 || slot->key != key || clock_ms - slot->first_ms > MISSES_KEPT_MS) {
        *slot = (struct miss){.key = key, .first_ms = clock_ms};
    }
    slot->last_ms = clock_ms;
    slot->count += count;
}

uint64_t misses_take(struct misses *m, uint64_t key, int64_t clock_ms)
{
    struct miss *slot = slot_of(m, key);
    if (slot->key != key) {
        return 0;
    }
    uint64_t count = clock_ms - slot->last_ms <= MISSES_KEPT_MS ? slot->count : 0;
    *slot = (struct miss){0};
    return count;
}

/* --- counts and warnings --- */

static uint64_t hash_of_group(const struct group *g)
{
    return hash_bytes_seeded(g->key.data, g->key.size, (uint64_t)g->window.end_ms);
}

void misses_note_events(const struct group *g, uint64_t count, bool are_dropped, bool warns)
{
    const struct stage_task *t = g->c->task;
    struct stage_memory *m = t->memory;
    if (are_dropped) {
        struct mill_counter *counts = &g->c->h->counts.heads[t->stage];
        counts->out += count;
        counts->filtered += count;
    }
    if (t->lag.is_empty) {
        record_location_count_untimely(g->c->h, t->stage, g->key, count,
                                       "a source of its table has had no record yet. If rows are "
                                       "to come, start the job after them");
    } else if (warns && m != NULL && m->takes_notes) {
        m->notes = m->notes != NULL ? m->notes : memory_zero(1, sizeof(struct misses));
        misses_add(m->notes, hash_of_group(g), count, t->clock_ms);
    }
}

void misses_note_first_row(const struct group *g)
{
    const struct stage_task *t = g->c->task;
    struct misses *misses = t->memory != NULL ? t->memory->notes : NULL;
    uint64_t count = misses != NULL ? misses_take(misses, hash_of_group(g), t->clock_ms) : 0;
    if (count > 0) {
        record_location_count_untimely(
            g->c->h, t->stage, g->key, count,
            "it found no match, because its row came just after it. To let "
            "events wait for their rows, put key_by(ID):latest() after them");
    }
}
