#include "operators/windows/unchanged.h"

#include <string.h>

#include "base/hash.h"
#include "operators/windows/window_part.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/shard.h"

#define PARTS_BYTES_MAX ((size_t)(8 * MIB)) /* in memory; then runs on disk */
#define INPUT_GIVEN     0                   /* comes before the window's parts */

void unchanged_init(struct unchanged *u, struct stage_chunk *c, bool has_elements)
{
    u->c = c;
    u->has_elements = has_elements;
    if (c->gives_all) {
        shuffle_init(&u->parts, c->h->options.spill_folder, PARTS_BYTES_MAX);
    }
}

void unchanged_deinit(struct unchanged *u)
{
    if (u->c->gives_all) {
        shuffle_deinit(&u->parts);
    }
}

static int add(struct unchanged *u, struct slice key, int64_t end_ms, struct shuffle_entry entry,
               struct error *e)
{
    char header[PANE_HEADER_BYTES];
    OWNED_BUFFER full = {.max = SIZE_MAX / 2};
    pane_header_put(header, (uint64_t)end_ms, key_group_of(hash_key(key.data, key.size)));
    (void)!buffer_append(&full, header, sizeof header);
    if (u->has_elements) {
        key_add_as_element(&full, key);
    } else {
        (void)!buffer_append(&full, key.data, key.size);
    }
    entry.key = full.data;
    entry.key_size = (uint32_t)full.size;
    entry.key_group = first_group_of_shard(u->c->task->shard);
    return window_part_add(u->c, &u->parts, &entry, e);
}

int unchanged_leave_out(struct unchanged *u, struct slice key, int64_t end_ms, struct error *e)
{
    struct shuffle_entry mark = {.input = INPUT_GIVEN, .cell = {.kind = MILL_NUMBER}};
    return add(u, key, end_ms, mark, e);
}

int unchanged_add(struct unchanged *u, struct slice key, int64_t end_ms, uint64_t origin,
                  const struct mill_cell *cell, struct error *e)
{
    struct shuffle_entry part = {.input = UNCHANGED_FIRST_INPUT, .origin = origin, .cell = *cell};
    return add(u, key, end_ms, part, e);
}

struct slice unchanged_key_of(const struct shuffle_entry *entry)
{
    return (struct slice){entry->key + PANE_HEADER_BYTES, entry->key_size - PANE_HEADER_BYTES};
}

/* --- the second pass --- */

struct giving {
    struct unchanged *u;
    struct idle_keys *idle;
    stage_chunk_read_fn read;
    void *context;
    struct buffer skipped; /* the key of the window that is left out */
};

static bool is_skipped(const struct giving *g, const struct shuffle_entry *entry)
{
    size_t size = g->skipped.size;
    return (g->u->has_elements ? entry->key_size >= size : entry->key_size == size) &&
           memcmp(entry->key, g->skipped.data, size) == 0;
}

static int skip_window(struct giving *g, struct merge *m, const struct shuffle_entry **entry,
                       struct error *e)
{
    int rc = 1;
    buffer_clear(&g->skipped);
    (void)!buffer_append(&g->skipped, (*entry)->key, (*entry)->key_size);
    while (rc == 1 && is_skipped(g, *entry)) {
        rc = merge_next(m, entry, e);
    }
    return rc;
}

/* Give the last group the time of its key, or remove it if the key is forgotten in this epoch. */
static int follow_idle(struct stage_chunk *c, struct idle_keys *idle, struct error *e)
{
    struct mill_group *last = &c->h->chunk.groups[c->group_count - 1];
    struct idle_key old;
    int rc = idle_keys_get(idle, stage_group_key(last), &old, e);
    if (rc != 0) {
        return rc;
    }
    last->state.num = (double)old.last_ms;
    if (old.is_expired) {
        c->cell_count = last->first;
        c->group_count--;
    }
    return 0;
}

static int read_window(void *context, struct merge *m, const struct shuffle_entry **entry,
                       struct error *e)
{
    struct giving *g = context;
    struct stage_chunk *c = g->u->c;
    if ((*entry)->input == INPUT_GIVEN) {
        return skip_window(g, m, entry, e);
    }
    uint32_t at = c->group_count;
    int rc = g->read(g->context, m, entry, e);
    if (rc < 0 || c->group_count == at) {
        return rc;
    }
    c->h->chunk.groups[at].row = MILL_ROW_AGAIN;
    int followed = g->idle != NULL && g->idle->is_on ? follow_idle(c, g->idle, e) : 0;
    return followed != 0 ? followed : rc;
}

static int read_windows(void *context, struct merge *m, struct error *e)
{
    struct giving *g = context;
    return stage_chunk_run_merged(g->u->c, m, read_window, g, e);
}

int unchanged_give(struct unchanged *u, struct idle_keys *idle, stage_chunk_read_fn read,
                   void *context, struct error *e)
{
    struct giving g = {u, idle, read, context, {.max = SIZE_MAX / 2}};
    int64_t *last = &u->c->h->stages[u->c->task->stage].window_end;
    int64_t last_ms = *last;
    int rc = shard_read_own(u->c->task, &u->parts, read_windows, &g, e);
    *last = last_ms; /* these windows do not close now, so they must not move the watermark */
    buffer_deinit(&g.skipped);
    return rc;
}
