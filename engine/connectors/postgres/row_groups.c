#include "connectors/postgres/row_groups.h"

#include "base/check.h"
#include "base/hash.h"

/* Bounds the parameters of a statement: a row that has few fields still sends many NULLs. */
#define GROUP_VALUES_MAX (1U << 20)

static struct row_group new_list(struct row_groups *g, size_t room)
{
    size_t size = (room + 1) * sizeof(const struct row_batch_row *);
    return (struct row_group){.rows = arena_alloc(&g->arena, size)};
}

/* Returns the number of `bytes` in the set, from 0. New bytes are added with the next number. */
static uint32_t number_in(struct keyset *set, const void *bytes, size_t size)
{
    uint32_t number = keyset_add(set, hash_tagged(0, bytes, size), 0, bytes, size);
    check(number != 0);
    return number - 1;
}

/* --- the rows of one key --- */

struct change {
    const struct row_batch_row *removal; /* or NULL */
    const struct row_batch_row *row;     /* the row after the removal; or NULL */
    struct mill_cell *cells;             /* of `row`, if it was merged from several */
};

static void overlay(const struct columns *c, const struct row_batch_row *row,
                    struct mill_cell *cells)
{
    for (uint32_t i = 0; i < row->width; i++) {
        if (row_batch_gives(c, &row->cells[i])) {
            cells[i] = row->cells[i];
        }
    }
}

static void merge(struct row_groups *g, const struct columns *c, struct change *change,
                  const struct row_batch_row *row)
{
    if (row->deletes) {
        *change = (struct change){.removal = row};
        return;
    }
    if (change->row == NULL) {
        change->row = row;
        return;
    }
    if (change->cells == NULL) {
        size_t size = c->count * sizeof *change->cells;
        change->cells = memset(arena_alloc(&g->arena, size), 0, size);
        overlay(c, change->row, change->cells);
        struct row_batch_row *merged = arena_alloc(&g->arena, sizeof *merged);
        *merged = (struct row_batch_row){.cells = change->cells, .width = c->count};
        change->row = merged;
    }
    overlay(c, row, change->cells);
}

/* Replace the rows by a delete, a row or both for each key, and list the keys. */
static void merge_keys(struct row_groups *g, const struct columns *c, struct row_group *all)
{
    OWNED struct change *changes = memory_zero(all->count + 1, sizeof *changes);
    struct keyset keys;
    keyset_init(&keys, INT32_MAX, INT32_MAX);
    for (uint32_t i = 0; i < all->count; i++) {
        const struct row_batch_row *row = all->rows[i];
        merge(g, c, &changes[number_in(&keys, &row->key, sizeof row->key)], row);
    }
    g->keys = new_list(g, keys.count);
    all->count = 0;
    for (const struct change *change = changes; change < changes + keys.count; change++) {
        if (change->removal != NULL) {
            all->rows[all->count++] = change->removal;
        }
        if (change->row != NULL) {
            all->rows[all->count++] = change->row;
        }
        g->keys.rows[g->keys.count++] = all->rows[all->count - 1];
    }
    keyset_deinit(&keys);
}

/* --- groups --- */

/* Adds an empty group; its rows are filled in once all sizes are known. @return its index */
static uint32_t add_group(struct row_groups *g, const struct columns *c, const bool *sent)
{
    g->items = memory_room(g->items, g->count, &g->capacity, sizeof *g->items);
    g->items[g->count] = (struct row_group){.sent = (bool *)arena_copy(&g->arena, sent, c->count)};
    return g->count++;
}

/* PostgreSQL's rules see only the rows of earlier statements, so with rules each row gets its own
 * statement. */
static bool has_room(const struct columns *c, const struct row_group *group)
{
    return (c->traits & TRAIT_RULES) == 0 && group->count * c->count < GROUP_VALUES_MAX;
}

/* Assigns the deletes, or the other rows, to groups. @param group_of  out: each row's group */
static void assign(struct row_groups *g, const struct columns *c, const struct row_group *all,
                   bool deletes, bool has_fallbacks, uint32_t *group_of)
{
    bool sent[LIMIT_TABLE_COLUMNS_MAX];
    OWNED uint32_t *open = memory_zero(all->count + 1, sizeof *open); /* by shape: a group, + 1 */
    struct keyset shapes;
    keyset_init(&shapes, INT32_MAX, INT32_MAX);
    uint32_t *group = open;
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->rows[i]->deletes != deletes) {
            continue;
        }
        row_batch_find_sent(c, all->rows[i], has_fallbacks, sent);
        if (*group == 0 || memcmp(g->items[*group - 1].sent, sent, c->count) != 0) {
            group = c->key_count > 0 ? &open[number_in(&shapes, sent, c->count)] : open;
            *group = c->key_count > 0 ? *group : 0;
        }
        if (*group == 0 || !has_room(c, &g->items[*group - 1])) {
            *group = add_group(g, c, sent) + 1;
        }
        group_of[i] = *group - 1;
        g->items[*group - 1].count++;
    }
    keyset_deinit(&shapes);
}

void row_groups_init(struct row_groups *g, const struct columns *c,
                     const struct row_batch_row *first, const struct row_batch_row *end,
                     bool has_fallbacks)
{
    *g = (struct row_groups){0};
    struct row_group all = new_list(g, (size_t)(end - first));
    for (const struct row_batch_row *row = first; row < end; row++) {
        all.rows[all.count] = row;
        all.count += row->refusal == NULL;
    }
    g->keys = all;
    if (c->keeps_missing) {
        merge_keys(g, c, &all);
    }
    g->keys.sent = arena_alloc(&g->arena, c->count + 1);
    row_batch_find_sent(c, &(struct row_batch_row){.deletes = true}, false, g->keys.sent);

    OWNED uint32_t *group_of = memory_zero(all.count + 1, sizeof *group_of);
    assign(g, c, &all, true, has_fallbacks, group_of);
    assign(g, c, &all, false, has_fallbacks, group_of);
    for (struct row_group *group = g->items; group < g->items + g->count; group++) {
        group->rows = new_list(g, group->count).rows;
        group->count = 0;
    }
    for (uint32_t i = 0; i < all.count; i++) {
        struct row_group *group = &g->items[group_of[i]];
        group->rows[group->count++] = all.rows[i];
    }
}

void row_groups_deinit(struct row_groups *g)
{
    memory_free(g->items);
    arena_deinit(&g->arena);
}
