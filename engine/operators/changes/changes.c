/*
 * changes(): an event for each changing row that comes, changes or goes. The stage keeps nothing
 * but its ledgers. A result has the old and the new value as its cells; its id is that of the row.
 */
#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "pipeline/data/cell.h"

static bool read_side(struct slice bytes, struct change_version *v, struct mill_cell *cell)
{
    *cell = (struct mill_cell){.kind = MILL_EMPTY};
    if (bytes.data == NULL) {
        return true;
    }
    bool is_sound = change_read_version(bytes, v);
    *cell = is_sound ? cell_of_msgpack(v->value) : *cell;
    return is_sound;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    const bool *tells_time = context;
    int rc = 0;
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        const struct row_change *c = g->changes.at;
        struct change_version v = {.time_ms = 0};
        struct mill_cell cells[2];
        if (!read_side(c->old, &v, &cells[0]) || !read_side(c->new, &v, &cells[1])) {
            return row_set_damaged(e);
        }
        if (*tells_time && cell_equals(&cells[0], &cells[1])) {
            continue; /* only its time has changed */
        }
        struct group_row row = {
            .id = c->suffix,
            .window = g->window,
            .time_ms =
                *tells_time ? group_time_of_change(g, v.time_ms, g->window.end_ms != 0) : v.time_ms,
            .cells = cells,
            .cell_count = 2,
        };
        rc = group_give(g, &row, e);
    }
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    bool tells_time = settings_flag(&c->stage->settings, "tells_time");
    return groups_run(c, run_group, &tells_time, e);
}

const struct stage_ops stage_changes = {
    .name = "changes",
    .form_of = changes_form_of_changes,
    .run = run,
    .is_idle = groups_are_idle,
    .pack_figures = groups_pack_figures,
};
