#include "operators/windows/element_counts.h"

#include "base/min_max.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/state_note.h"

#define COUNT_MIN 16 /* a smaller set is faster to read whole than to look up */

static const struct note_type latest_pane = {NOTE_OF_GROWING, .numbers = 1};

static int remove_number(void *context, const struct key_item *item, struct error *e)
{
    const struct element_counts *k = context;
    (void)e;
    if (item->area == AREA_ELEMENT && item->value.size > 0) {
        state_remove(STATE_OF(k->task), *item);
    }
    return 0;
}

int element_counts_begin(struct element_counts *k, const struct stage_task *t, bool updates,
                         struct error *e)
{
    *k = (struct element_counts){t, -1, -1};
    int rc = state_note_read(STATE_OF(t), &latest_pane, &k->stored_ms, e);
    if (rc != 1) {
        return rc;
    }
    k->latest_ms = updates ? k->stored_ms : -1;
    struct state_range counted = state_times(AREA_PANE, 0, (uint64_t)k->stored_ms + 1);
    return updates ? 0 : state_each(STATE_OF(t), counted, remove_number, k, e);
}

void element_counts_end(const struct element_counts *k, int64_t needed_from)
{
    bool has_any = k->latest_ms >= 0 && k->latest_ms >= needed_from;
    if (has_any && k->latest_ms != k->stored_ms) {
        state_note_write(STATE_OF(k->task), &latest_pane, &k->latest_ms);
    } else if (!has_any && k->stored_ms >= 0) {
        state_note_remove(STATE_OF(k->task), &latest_pane);
    }
}

int element_counts_get(const struct element_counts *k, struct key_item set, uint64_t *count,
                       struct error *e)
{
    OWNED_BUFFER value = {.max = KIB};
    *count = 0;
    int rc =
        (int64_t)set.time_ms <= k->stored_ms ? state_get(STATE_OF(k->task), set, &value, e) : 0;
    if (rc != 1) {
        return rc;
    }
    if (value.size != sizeof *count) {
        return shard_damaged_window(e);
    }
    *count = bytes_get_u64(value.data);
    return 0;
}

void element_counts_put(struct element_counts *k, struct key_item set, uint64_t count)
{
    char value[sizeof count];
    if (count < COUNT_MIN) {
        return;
    }
    bytes_put_u64(value, count);
    state_put(STATE_OF(k->task), set, (struct slice){value, sizeof value});
    k->latest_ms = max_i64(k->latest_ms, (int64_t)set.time_ms);
}
