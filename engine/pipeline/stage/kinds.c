#include <string.h>

#include "base/check.h"
#include "base/profile/activity.h"
#include "pipeline/script/host.h"
#include "pipeline/stage/changes/ledger.h"
#include "pipeline/stage/stage.h"
#include "pipeline/stage/stage_chunk.h"
#include "pipeline/state/delta.h"

#define FORGOTTEN_BYTES_MAX ((size_t)(4 * MIB)) /* of a shard, in memory */

const struct stage_ops *stage_ops_of(const struct graph_stage *stage)
{
    const struct stage_ops *const *kind = stage_kinds;
    while (*kind != NULL && strcmp((*kind)->name, stage->kind) != 0) {
        kind++;
    }
    check(*kind != NULL);
    return *kind;
}

uint32_t stage_state_owner(const struct graph *g, uint32_t stage)
{
    const struct graph_stage *s = &g->stages[stage];
    const struct stage_ops *ops = stage_ops_of(s);
    if (ops->state_owner != NULL) {
        return ops->state_owner(s);
    }
    return s->has_state ? stage : STAGE_NONE;
}

bool stage_migrates_lazily(const struct graph_stage *stage)
{
    const struct stage_ops *ops = stage_ops_of(stage);
    return ops->migrates_lazily != NULL && ops->migrates_lazily(stage);
}

bool stage_can_give_all(const struct graph_stage *stage)
{
    const struct stage_ops *ops = stage_ops_of(stage);
    return ops->can_give_all != NULL && ops->can_give_all(stage);
}

bool stage_is_always_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    (void)t;
    return true;
}

static int run_kind(struct stage_chunk *c, struct error *e)
{
    c->gives_all = c->gives_anew = settings_flag(&c->stage->settings, "gives_anew");
    int rc = ledgers_open(c, e);
    rc = rc == 0 ? stage_ops_of(c->stage)->run(c, e) : rc;
    return ledgers_close(c, rc, e);
}

/* The results of an incomplete window come again later. So run the stage, but discard its changes
 * of state, except for the initial states of a new operator. */
static int run_partial(struct stage_chunk *c, struct error *e)
{
    const struct stage_ops *ops = stage_ops_of(c->stage);
    const struct stage_task *task = c->task;
    struct stage_task own = *task;
    struct delta forgotten;
    delta_init(&forgotten, task->store, c->h->graph->stage_count, FORGOTTEN_BYTES_MAX);
    forgotten.forgets = true;
    own.delta = &forgotten;
    c->task = &own;
    int rc = run_kind(c, e);
    delta_deinit(&forgotten);
    if (rc == 0 && task->initial_count > 0) {
        own = *task;
        own.worker_count = 0;
        own.is_due = false;
        rc = ops->run(c, e);
    }
    c->task = task;
    return rc;
}

int stage_run(struct host *h, const struct stage_task *task, struct error *e)
{
    WORKING_FOR(WORK_OPERATORS,
                graph_json_label(&h->graph->operators[h->graph->stages[task->stage].operator_id]));
    struct stage_chunk c = {.h = h, .task = task, .stage = &h->graph->stages[task->stage]};
    uint32_t pass = task->is_second_pass ? 1 : 0;
    c.groups_run = (uint64_t)pass << 40; /* it seeds math.random */
    host_set_order(h, STAGE_ORDER(task->stage, pass * SHARD_COUNT + task->shard));
    h->position.input = INPUT_GROUPS;
    h->position.source = task->stage;
    arena_reset(&h->arena);
    host_give_back_cells(h);
    bool keeps_states = !task->is_partial || !c.stage->has_state;
    int rc = keeps_states ? run_kind(&c, e) : run_partial(&c, e);
    summary_space_deinit(&c.space);
    bool has_delta = keeps_states && task->delta != NULL;
    return rc == 0 && has_delta ? delta_end_shard(task->delta, task->stage, task->shard, e) : rc;
}
