/*
 * running(), tumbling and sliding windows and top_keys, of changing rows. A group keeps the parts
 * of its aggregates (parts.h). A row is sent to each of its windows.
 *
 * A group gives its result once its window has closed, or at once if it does not wait for that. It
 * gives it again after each change, and withdraws it when its last row goes.
 */
#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "operators/changes/parts.h"
#include "pipeline/stage/changes/ledger.h"

static int give_result(struct parts *p, struct group *g, bool was_given, bool is_again,
                       struct error *e)
{
    int rc = parts_make_result(p, g->key, e);
    struct group_row row = {.window = g->window,
                            .time_ms = parts_time(p),
                            .cells = p->cells,
                            .cell_count = p->cell_count,
                            .is_again = is_again,
                            .is_first = !was_given};
    return rc == 1   ? group_give(g, &row, e)
           : rc == 0 ? ledgers_keep(g->c, g->key, row.window, e)
                     : rc;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct parts *p = context;
    if (!parts_read(p, g->stored)) {
        return row_set_damaged(e);
    }
    int rc = parts_change(p, &g->place, g->key, &g->changes, &g->next, e);
    bool was_given = g->is_given;
    bool has_closed = g->window.end_ms != 0 && (int64_t)g->window.end_ms <= g->times.closed_ms;
    bool is_changed = group_has_changed(g) && (p->has_changed || !p->has_settled);
    if (has_closed && p->rows > 0) {
        stage_chunk_reach(g->c, (int64_t)g->window.end_ms);
    }
    g->c->h->counts.heads[g->c->task->stage].corrections +=
        was_given && is_changed && g->window.end_ms != 0 &&
        (int64_t)g->window.end_ms <= g->times.closed_before_ms;
    if (rc != 0 || p->rows == 0) {
        return rc == 0 && was_given ? group_withdraw(g, g->window, (struct slice){"", 0}, e) : rc;
    }
    g->is_given = was_given || has_closed || !settings_flag(&g->c->stage->settings, "waits");
    bool is_new = !was_given || is_changed;
    return g->is_given && (is_new || g->c->gives_all) ? give_result(p, g, was_given, !is_new, e)
                                                      : 0;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct parts p;
    parts_init(&p, c);
    int rc = groups_run(c, run_group, &p, e);
    parts_deinit(&p);
    return rc;
}

const struct stage_ops stage_changing_aggregates = {
    .name = "changing_aggregates",
    .form_of = changes_form_of_aggregates,
    .run = run,
    .can_give_all = groups_can_give_all,
    .is_idle = groups_are_idle,
    .open_windows = groups_count_open,
    .gone_until = groups_gone_until,
    .pack_figures = groups_pack_figures,
};
