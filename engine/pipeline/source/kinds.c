#include "base/kinds.h"

#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/source/recorded_source.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_past.h"
#include "pipeline/source/source_reload.h"

/* What peers send is read from a receiver log, whatever the kind of receiver. */
static const struct source_ops *find(const struct graph_source *g)
{
    const struct source_ops *ops = g->is_received ? &source_received : NULL;
    for (const struct source_ops *const *k = source_kinds; *k != NULL && ops == NULL; k++) {
        ops = strcmp((*k)->name, g->kind) == 0 ? *k : NULL;
    }
    check(ops != NULL);
    return ops;
}

static const struct source_ops *ops_of(const struct source_options *o)
{
    const struct source_ops *ops = find(o->graph);
    bool is_given =
        o->mode.input == MODE_INPUT_GIVEN && !kind_can(o->graph->kind, CAPABILITY_MAKES_OWN_INPUT);
    bool is_unheard = source_is_captured(o) && o->graph->is_received;
    return is_given || is_unheard ? &source_queue : ops;
}

int source_open(const struct source_options *o, struct source **result, struct error *e)
{
    if (o->recorded != NULL) {
        return recorded_source_open(find(o->graph), o, result, e);
    }
    const struct source_ops *ops = ops_of(o);
    struct source *s = memory_zero(1, ops->size);
    *s = (struct source){.ops = ops, .index = o->index, .store_id = o->store_id};
    int rc = ops->open(s, o, e);
    if (rc != 0) {
        source_close(s);
        return rc;
    }
    *result = s;
    return 0;
}

int source_probe(const struct source_options *o, const struct graph_source *running,
                 struct error *e)
{
    const struct source_ops *ops = ops_of(o);
    bool is_same = graph_source_is_like(o->graph, running);
    bool can_probe = o->recorded == NULL && ops->probe != NULL;
    return !can_probe || is_same ? 0 : ops->probe(o, running == NULL, e);
}

enum position_likeness source_recognize(const struct source_options *o, const char *target)
{
    const struct source_ops *ops = find(o->graph);
    return ops->recognize == NULL ? DATA_MAY_BE_SAME : ops->recognize(o, target);
}

bool source_keep(struct source *s, const struct source_options *o)
{
    bool is_kept = s->ops->keep != NULL && s->ops == ops_of(o) && s->ops->keep(s, o);
    s->index = is_kept ? o->index : s->index;
    return is_kept;
}
