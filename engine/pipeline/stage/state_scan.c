#include "pipeline/stage/state_scan.h"

#include "base/hash.h"
#include "base/search.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/shard.h"

void state_scan_open(struct state_scan *s, const struct stage_task *task)
{
    *s = (struct state_scan){.task = task};
    if (task->initial == NULL) {
        state_cursor_open(&s->stored, STATE_OF(task), state_area(AREA_VALUE));
    }
}

void state_scan_close(struct state_scan *s)
{
    state_cursor_close(&s->stored);
    *s = (struct state_scan){0};
}

static int next_initial(struct state_scan *s)
{
    while (s->at < s->task->initial_count) {
        const struct stage_initial *i = &s->task->initial[s->at++];
        if (shard_of_group(i->key_group) == s->task->shard) {
            s->key_group = i->key_group;
            s->key = (struct slice){i->key, i->key_size};
            s->value = (struct slice){i->value, i->value_size};
            s->is_initial = true;
            return 1;
        }
    }
    return 0;
}

int state_scan_next(struct state_scan *s, struct error *e)
{
    if (s->task->initial != NULL) {
        return next_initial(s);
    }
    int rc = state_cursor_next(&s->stored, e);
    s->key_group = s->stored.item.group;
    s->key = s->stored.item.key;
    s->value = s->stored.item.value;
    return rc;
}

int state_merge_next(struct state_merge *k, struct error *e)
{
    bool is_first = !k->has_state && !k->has_records;
    if (is_first) {
        k->entries_left = merge_next(k->merge, &k->entry, e);
    }
    if (k->entries_left < 0) {
        return k->entries_left;
    }
    if (is_first || k->has_state) {
        k->states_left = state_scan_next(&k->scan, e);
    }
    if (k->states_left < 0 || k->states_left + k->entries_left == 0) {
        return k->states_left;
    }
    int order = k->entries_left == 0  ? 1
                : k->states_left == 0 ? -1
                                      : shard_compare_key(k->entry, k->scan.key_group, k->scan.key);
    k->has_records = order <= 0;
    k->has_state = order >= 0;
    k->key = k->has_records ? (struct slice){k->entry->key, k->entry->key_size} : k->scan.key;
    return 1;
}

static int compare_initial(const struct stage_initial *i, uint16_t key_group, struct slice key)
{
    if (i->key_group != key_group) {
        return i->key_group < key_group ? -1 : 1;
    }
    return key_compare(i->key, i->key_size, key.data, key.size);
}

const struct stage_initial *state_initial_find(const struct stage_task *task, struct slice key)
{
    if (task->initial_count == 0) {
        return NULL;
    }
    uint16_t key_group = key_group_of(hash_key(key.data, key.size));
    const struct stage_initial *all = task->initial;
    uint32_t at =
        SEARCH_COUNT(i, task->initial_count, compare_initial(&all[i], key_group, key) < 0);
    return at < task->initial_count && compare_initial(&all[at], key_group, key) == 0 ? &all[at]
                                                                                      : NULL;
}
