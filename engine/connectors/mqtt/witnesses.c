#include "connectors/mqtt/witnesses.h"

#include <string.h>

#include "pipeline/output/outbox_rows.h"

bool mqtt_candidates_add(struct mqtt_candidates *c, struct mqtt_row_traits row)
{
    uint64_t order = row.topic == c->suspect_topic ? (uint64_t)__builtin_clzll(row.size | 1) : 0;
    uint64_t bit = (row.topic + order) % MQTT_SEARCH_BITS;
    bool is_new = !row_set_has(c->seen, bit);
    row_set_add(c->seen, bit);
    return is_new;
}

static void remove_at(struct mqtt_witnesses *w, uint32_t index)
{
    w->count--;
    memmove(&w->items[index], &w->items[index + 1], (w->count - index) * sizeof *w->items);
}

void mqtt_witnesses_add(struct mqtt_witnesses *w, struct mqtt_witness row)
{
    mqtt_witnesses_note_taken(w, row);
    if (w->count == MQTT_WITNESSES_MAX) {
        remove_at(w, 0);
    }
    w->items[w->count++] = row;
}

/* @return w->count: the row is no witness */
static uint32_t find(const struct mqtt_witnesses *w, uint64_t epoch, uint64_t row)
{
    uint32_t i = 0;
    while (i < w->count && (w->items[i].epoch != epoch || w->items[i].row != row)) {
        i++;
    }
    return i;
}

bool mqtt_witnesses_have(const struct mqtt_witnesses *w, uint64_t epoch, uint64_t row)
{
    return find(w, epoch, row) < w->count;
}

bool mqtt_witnesses_remove(struct mqtt_witnesses *w, uint64_t epoch, uint64_t row)
{
    uint32_t index = find(w, epoch, row);
    if (index == w->count) {
        return false;
    }
    remove_at(w, index);
    return true;
}

void mqtt_witnesses_note_taken(struct mqtt_witnesses *w, struct mqtt_witness row)
{
    for (uint32_t i = w->count; i-- > 0;) {
        const struct mqtt_witness *one = &w->items[i];
        bool is_later = one->epoch > row.epoch || (one->epoch == row.epoch && one->row > row.row);
        if (one->topic == row.topic && is_later) {
            remove_at(w, i);
        }
    }
}
