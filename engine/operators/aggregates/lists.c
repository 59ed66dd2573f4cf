/*
 * group_by_key, cogroup and the joins of a batch: all values of each key. Those of the first input
 * come before those of the second, each in order of position.
 */
#include "pipeline/data/key.h"
#include "pipeline/stage/join_watch.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/stage_chunk.h"

static int read_key(void *context, struct merge *m, const struct shuffle_entry **entry,
                    struct error *e)
{
    struct stage_chunk *c = context;
    struct mill_group *g = stage_chunk_add_group(c, (*entry)->key, (*entry)->key_size);
    return stage_chunk_read_key(c, m, entry, g, e);
}

static int run_records(void *context, struct merge *m, struct error *e)
{
    return stage_chunk_run_merged(context, m, read_key, context, e);
}

/* The key of a window's result is the list of its own key, its start and its end. */
static void watch_result(struct join_watch *w, const struct shuffle_entry *entry)
{
    struct reader in;
    struct key_element end;
    if (entry->key_size <= KEY_NUMBER_BYTES) {
        return;
    }
    reader_init(&in, entry->key + entry->key_size - 1 - KEY_NUMBER_BYTES, KEY_NUMBER_BYTES);
    if (key_read(&in, true, &end) && end.type == KEY_IS_NUMBER) {
        struct slice key = {entry->key + 1, entry->key_size - 1};
        join_watch_add(w, (struct side_key){key, (uint64_t)(int64_t)end.number, entry->input == 1});
    }
}

static int run(struct stage_chunk *c, struct error *e)
{
    static const struct join_layout pairs = {.read_entry = join_watch_read_pair};
    static const struct join_layout results = {.read_entry = watch_result, .in_lists = true};
    if (settings_flag(&c->stage->settings, "has_sides")) {
        join_watch_run(c, settings_flag(&c->stage->settings, "has_windows") ? &results : &pairs);
    }
    return shard_read(c->task, NULL, run_records, c, e);
}

const struct stage_ops stage_lists = {.name = "lists", .run = run, .is_idle = stage_is_always_idle};
