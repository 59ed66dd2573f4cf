#include "operators/alerts/alert_judge.h"

#include <math.h>

#include "pipeline/data/cell.h"

/* The cells after a value, as in verdicts.lua. Lua leaves those alone that have no answer. */
enum { CELL_IS_AWAITED = 1, CELL_HOLD, CELL_SINCE, CELL_SILENT, CELL_WAKE, CELL_END };

#define NO_SINCE (-1)

static struct alert_answers read_answers(const struct alert_judge *j, const struct mill_cell *cells)
{
    int64_t since_ms = (int64_t)cells[CELL_SINCE].num;
    double wake_ms = ceil(cells[CELL_WAKE].num);
    return (struct alert_answers){
        .hold_ms = (uint64_t)cells[CELL_HOLD].num,
        .since_ms = since_ms == NO_SINCE ? ALERT_NEVER : not_negative(since_ms - j->offset_ms),
        .silent_ms = (uint64_t)cells[CELL_SILENT].num,
        .wake_ms = wake_ms < (double)ALERT_FOREVER ? (uint64_t)wake_ms : 0,
    };
}

int alert_judge_run(struct alert_judge *j, struct error *e)
{
    struct stage_chunk *c = j->c;
    int rc = c->group_count > 0 ? stage_chunk_merge(c, e) : 0;
    c->h->counts.heads[c->task->stage].elements += c->group_count; /* for the trial of a reload */
    for (uint32_t i = 0; i < c->group_count; i++) {
        const struct mill_group *g = &c->h->chunk.groups[i];
        j->asked[i]->verdict = (enum alert_verdict)g->left;
        if (j->has_answers && g->left != VERDICT_FAILED) {
            j->asked[i]->answers = read_answers(j, &c->h->chunk.cells[g->first]);
        }
    }
    stage_chunk_clear(c);
    return rc;
}

static void add_cells_for_answers(struct stage_chunk *c, bool is_awaited)
{
    const double numbers[CELL_END] = {[CELL_IS_AWAITED] = is_awaited, [CELL_SINCE] = NO_SINCE};
    for (int i = CELL_IS_AWAITED; i < CELL_END; i++) {
        struct mill_cell cell = cell_number(numbers[i]);
        stage_chunk_add_cell(c, &cell, false);
    }
}

int alert_judge_ask(struct alert_judge *j, const struct alert_asking *who, struct alert_sample *s,
                    struct error *e)
{
    struct stage_chunk *c = j->c;
    if (!j->has_functions) {
        s->verdict = VERDICT_GOOD;
        return 0;
    }
    struct mill_cell cell = cell_of_msgpack(s->value);
    j->asked[c->group_count] = s;
    struct mill_group *g = stage_chunk_add_value(c, who->key, &cell, false);
    g->ordinal = who->ordinal;
    g->start_ms = (double)s->start_ms;
    g->end_ms = (double)s->end_ms;
    g->changed = s->is_filled ? GROUP_FILLED : 0;
    if (j->has_answers) {
        add_cells_for_answers(c, who->is_awaited);
    }
    return stage_chunk_is_full(c) ? alert_judge_run(j, e) : 0;
}
