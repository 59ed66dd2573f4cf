/* A store in memory with the members of a job, which lines edit. */
#pragma once

#include "base/check.h"
#include "pipeline/stage/edit/state_edit.h"
#include "pipeline/stage/edit/state_export.h"
#include "pipeline/state/meta.h"

static inline void edit_world_add(struct identity_set *set, const char *name, const char *kind,
                                  const char *detail)
{
    struct identity *i = identity_set_add(set);
    *i = (struct identity){.category = IDENTITY_STATE,
                           .number = set->next_number++,
                           .is_named = true,
                           .is_present = true,
                           .version = 1};
    char **texts[] = {&i->target, &i->place, &i->content, &i->line, &i->aggregates};
    for (size_t k = 0; k < sizeof texts / sizeof *texts; k++) {
        *texts[k] = memory_text("");
    }
    i->identity = memory_text(name);
    i->kind = memory_text(kind);
    i->detail = memory_text(detail);
}

static inline struct store *edit_world_create(void)
{
    struct store *store = store_create_memory();
    struct identity_set set = {.next_number = 1};
    OWNED_BUFFER graph = {.max = 1 << 16};
    OWNED_BATCH *batch = store_batch_create();
    edit_world_add(&set, "m", "map_with_state", "");
    edit_world_add(&set, "u", "update_state_by_key", "");
    edit_world_add(&set, "r", "running_sum", "");
    edit_world_add(&set, "w", "sliding_max", "6000 ms every 4000 ms");
    edit_world_add(&set, "s", "session_list", "1000 ms");
    check(identity_set_encode(&set, &graph) == 0);
    meta_put(batch, meta_key(META_GRAPH), buffer_slice(&graph));
    check(store_write(store, batch, true, NULL) == 0);
    identity_set_deinit(&set);
    return store;
}

static inline int edit_world_edit(struct store *store, struct slice text, struct error *e)
{
    struct state_edit_result result;
    struct epoch_record record = {.number = 1};
    OWNED_BATCH *batch = store_batch_create();
    state_edit_result_init(&result);
    int rc =
        state_edit_build(&(struct state_edit){.text = text}, store, &record, batch, &result, e);
    state_edit_result_deinit(&result);
    return rc == 0 ? store_write(store, batch, true, e) : rc;
}

static inline int edit_world_keep(void *into, struct slice lines, struct error *e)
{
    (void)e;
    return buffer_append(into, lines.data, lines.size);
}

static inline int edit_world_export(struct store *store, struct buffer *into, struct error *e)
{
    struct state_export x = {.store = store, .write = edit_world_keep, .context = into};
    return state_export_run(&x, e);
}
