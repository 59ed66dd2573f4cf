/*
 * with_previous(): each result of a window, with its key's result for an earlier window.
 *
 * The loop sends a result to two groups (operators/changes/groups.h): to that of its own window,
 * and to that of the later window that looks back at it. So a group has all that its row needs,
 * and expires with its window. Expiry settles the row, and withdraws nothing.
 *
 * A group keeps two slots, the earlier result and its own. Each is the suffix of its change and a
 * version (pipeline/flow/change.h), as strings; both are empty if there is no result. A final
 * result is given as it comes, so its own slot is not kept.
 */
#include "operators/changes/groups.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/state_form.h"

#define SEVERAL                                                                                    \
    "several results have this key and window; combine them first, as in :by_window():sum()"

enum { SLOT_EARLIER, SLOT_OWN, SLOTS }; /* the first byte of a suffix */

struct slot {
    struct slice suffix;
    struct slice version;
};

struct previous {
    bool is_producer; /* the results are changing rows */
    struct arena arena;

    /* Of the group. */
    struct slot slots[SLOTS];
    uint64_t added[SLOTS];
    struct carried from; /* of a final result */
};

static bool read_slots(struct slice kept, struct slot slots[SLOTS])
{
    struct reader in = reader_of(kept);
    for (uint32_t i = 0; i < SLOTS; i++) {
        slots[i].suffix = kept.size > 0 ? reader_string(&in) : STATE_EMPTY;
        slots[i].version = kept.size > 0 ? reader_string(&in) : STATE_EMPTY;
    }
    return !in.failed && reader_left(&in) == 0;
}

/* --- the stage --- */

static void keep_slots(const struct previous *p, struct group *g)
{
    const struct slot none = {STATE_EMPTY, STATE_EMPTY};
    const struct slot kept[] = {p->slots[SLOT_EARLIER], p->is_producer ? p->slots[SLOT_OWN] : none};
    if (kept[SLOT_EARLIER].version.size + kept[SLOT_OWN].version.size == 0) {
        return;
    }
    for (uint32_t i = 0; i < SLOTS; i++) {
        (void)!bytes_add_string(&g->next, kept[i].suffix.data, kept[i].suffix.size);
        (void)!bytes_add_string(&g->next, kept[i].version.data, kept[i].version.size);
    }
}

/* A row may be replaced by one with another id, and in any order. */
static int take_change(struct previous *p, const struct row_change *c, struct error *e)
{
    uint8_t index = c->suffix.size > 0 ? (uint8_t)c->suffix.data[0] : SLOTS;
    if (index >= SLOTS) {
        return row_set_damaged(e);
    }
    struct slot *slot = &p->slots[index];
    if (c->new.data != NULL) {
        *slot = (struct slot){row_copy(&p->arena, c->suffix), row_copy(&p->arena, c->new)};
        p->added[index] += c->delta > 1 ? (uint64_t)c->delta : 1;
        p->from = index == SLOT_OWN ? c->from : p->from;
    } else if (c->delta < 0 && slice_equal(c->suffix, slot->suffix)) {
        *slot = (struct slot){STATE_EMPTY, STATE_EMPTY};
    }
    return 0;
}

static int give(const struct previous *p, struct group *g, bool is_again, struct error *e)
{
    struct slice before = p->slots[SLOT_EARLIER].version;
    struct change_version own;
    struct change_version earlier;
    if (!change_read_version(p->slots[SLOT_OWN].version, &own) ||
        (before.size > 0 && !change_read_version(before, &earlier))) {
        return row_set_damaged(e);
    }
    struct mill_cell cells[] = {cell_of_msgpack(own.value), {.kind = MILL_EMPTY}};
    if (before.size > 0) {
        cells[1] = cell_of_msgpack(earlier.value);
    }
    struct group_row row = {.window = g->window,
                            .cells = cells,
                            .cell_count = 2,
                            .is_again = is_again,
                            .is_filled = own.is_filled,
                            .from = p->is_producer ? NULL : &p->from};
    return group_give(g, &row, e);
}

static int give_changes(const struct previous *p, struct group *g, bool had_row, struct error *e)
{
    if (!p->is_producer) {
        return p->added[SLOT_OWN] == 1 ? give(p, g, false, e) : 0;
    }
    if (p->slots[SLOT_OWN].version.size == 0) {
        return had_row ? group_withdraw(g, g->window, STATE_EMPTY, e) : 0;
    }
    bool has_changed = group_has_changed(g);
    return has_changed || g->c->gives_all ? give(p, g, !has_changed, e) : 0;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct previous *p = context;
    int rc = read_slots(g->stored, p->slots) ? 0 : row_set_damaged(e);
    bool had_row = p->slots[SLOT_OWN].version.size > 0;
    arena_reset(&p->arena);
    memset(p->added, 0, sizeof p->added);
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        rc = take_change(p, g->changes.at, e);
    }
    for (uint32_t i = 0; i < SLOTS; i++) {
        p->slots[i] = p->added[i] > 1 ? (struct slot){STATE_EMPTY, STATE_EMPTY} : p->slots[i];
    }
    if (rc == 0 && p->added[SLOT_OWN] > 1) {
        rc = dead_letter_of_key(g->c->h, g->c->task->stage, g->key, SEVERAL, e);
    }
    keep_slots(p, g);
    return rc == 0 ? give_changes(p, g, had_row, e) : rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct previous p = {.is_producer = settings_flag(&c->stage->settings, "is_producer")};
    int rc = groups_run(c, run_group, &p, e);
    arena_deinit(&p.arena);
    return rc;
}

/* --- its form: a list of {start, end, previous, value} --- */

static bool show_window(const struct key_item *group, struct buffer *into)
{
    static const char *const names[] = {"previous", "value"};
    struct slot slots[SLOTS];
    struct slice kept;
    uint8_t flags = 0;
    uint64_t indexed_ms = 0;
    if (group->rest.size != sizeof(uint64_t) ||
        !group_read_value(group->value, &flags, &indexed_ms, &kept) || !read_slots(kept, slots)) {
        return false;
    }
    mill_pack_map(into, 2u + (slots[0].version.size > 0) + (slots[1].version.size > 0));
    msgpack_add_number(into, "start", (double)(int64_t)bytes_get_u64(group->rest.data));
    msgpack_add_number(into, "end", (double)group->time_ms);
    for (uint32_t i = 0; i < SLOTS; i++) {
        struct change_version v;
        if (slots[i].version.size == 0) {
            continue;
        }
        msgpack_add_name(into, names[i]);
        if (!change_read_version(slots[i].version, &v) || !state_form_add_value(v.value, into)) {
            return false;
        }
    }
    return true;
}

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    mill_pack_array(&into->value, k->count);
    for (uint32_t i = 0; i < k->count; i++) {
        if (!show_window(&k->items[i], &into->value)) {
            return state_form_damaged(s, e);
        }
    }
    return 0;
}

static const struct state_form *form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_GROUP), .reads_changes = true, .follows_input = true, .show = show};
    return strcmp(kind, "with_previous") == 0 ? &form : NULL;
}

const struct stage_ops stage_previous = {
    .name = "previous",
    .form_of = form_of,
    .run = run,
    .can_give_all = groups_can_give_all,
    .is_idle = groups_are_idle,
    .gone_until = groups_gone_until,
    .pack_figures = groups_pack_figures,
};
