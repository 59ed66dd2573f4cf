#include "operators/lookups/lookup_form.h"

#include "operators/lookups/answer_cache.h"

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    (void)s;
    (void)e;
    answer_cache_show(k->items[0].value, &into->value);
    return 0;
}

const struct state_form *lookup_form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_VALUE),
        .has_values = true,
        .is_cache = true,
        .show = show,
    };
    return strcmp(kind, "lookup") == 0 ? &form : NULL;
}
