#include "cluster/exchange/stage_address.h"

#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"

static const struct graph_operator *operator_of(const struct graph *g, uint32_t stage)
{
    return &g->operators[g->stages[stage].operator_id];
}

/* A stage without state has no identity. */
static char *name_stateless(const struct graph *g, uint32_t stage)
{
    const char *kind = operator_of(g, stage)->kind;
    uint32_t number = 0;
    uint32_t count = 0;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        count += !g->stages[i].has_state && strcmp(operator_of(g, i)->kind, kind) == 0;
        number = i == stage ? count : number;
    }
    return text_format("%s %u of %u", kind, number, count);
}

char *stage_address_of(const struct graph *g, const struct identity_set *identities, uint32_t stage)
{
    const struct graph_stage *s = &g->stages[stage];
    const struct identity *state =
        s->has_state ? identity_find(identities, IDENTITY_STATE, stage) : NULL;
    OWNED char *name =
        state != NULL ? memory_text(identity_origin(state)) : name_stateless(g, stage);
    OWNED char *form = state != NULL ? text_format("%s %s", state->kind, state->detail)
                                     : text_format("%s %d", s->kind, (int)s->combine);
    uint64_t hash = hash_bytes(form, strlen(form));
    if (s->reads_changes) { /* it takes the items of any aggregates, and no events of 0.3.0 */
        hash = hash_bytes_seeded(s->kind, strlen(s->kind), hash);
    } else if (s->summary != NULL) {
        hash = hash_bytes_seeded(s->summary->bytes.data, s->summary->bytes.size, hash);
    }
    return text_format("%s (%08x)", name, (uint32_t)hash);
}
