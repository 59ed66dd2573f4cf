#include "pipeline/flow/operator_ids.h"

#include <string.h>

#include "base/kinds.h"
#include "base/memory.h"
#include "base/url.h"

static uint32_t operator_of(const struct graph *g, const struct identity *i)
{
    return i->category == IDENTITY_SOURCE  ? g->sources[i->index].operator_id
           : i->category == IDENTITY_STATE ? g->stages[i->index].operator_id
           : i->category == IDENTITY_EVENT ? g->events[i->index].operator_id
                                           : g->outputs[i->index].operator_id;
}

/* The identity without secrets. Metrics are stored on other machines, and a command's arguments or
 * a URL's login, path and query may hold a password. */
static char *public_name(const struct identity *i)
{
    struct url url;
    if (i->is_named || i->category != IDENTITY_SOURCE) {
        return memory_text(i->identity);
    }
    if (kind_can(i->kind, CAPABILITY_READS_COMMAND)) {
        return text_format("%s:%.*s", i->kind, (int)strcspn(i->target, " "), i->target);
    }
    if (kind_can(i->kind, CAPABILITY_READS_URL) &&
        url_split(slice_of(i->target), URL_LOGIN_ESCAPED, &url)) {
        return text_format("%s:%.*s", i->kind, (int)url.host.size, url.host.data);
    }
    return memory_text(i->identity);
}

/* @return NULL if the operator has neither an identity nor a name. @owns the caller */
static char *find_own(const struct graph *g, const struct identity_set *identities, uint32_t number)
{
    for (uint32_t k = 0; k < identities->count; k++) {
        const struct identity *i = &identities->items[k];
        if (i->is_present && operator_of(g, i) == number) {
            return public_name(i);
        }
    }
    return memory_text(g->operators[number].name);
}

static char *make_unique(const struct texts *bases, const char *base)
{
    uint32_t before = 0;
    for (uint32_t k = 0; k < bases->count; k++) {
        before += strcmp(bases->items[k], base) == 0;
    }
    return before == 0 ? memory_text(base) : text_format("%s#%u", base, before + 1);
}

void operator_ids_make(const struct graph *g, const struct identity_set *identities,
                       struct texts *ids)
{
    OWNED_TEXTS bases = {0};
    /* For each operator: the nearest operator at or before it that has its own id. */
    OWNED uint32_t *anchors = memory_zero(g->operator_count + 1, sizeof *anchors);
    *ids = (struct texts){0};
    texts_add(ids, memory_text(""));
    for (uint32_t number = 1; number <= g->operator_count; number++) {
        const struct graph_operator *o = &g->operators[number];
        OWNED char *own = find_own(g, identities, number);
        uint32_t anchor = o->input_count == 0 ? 0 : anchors[o->inputs[0]];
        char *base = o->role == ROLE_UNUSED ? memory_text("")
                     : own != NULL          ? memory_text(own)
                                            : text_format("%s/%s", ids->items[anchor], o->kind);
        anchors[number] = own != NULL ? number : anchor;
        texts_add(ids, make_unique(&bases, base));
        texts_add(&bases, base);
    }
}
