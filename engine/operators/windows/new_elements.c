#include "operators/windows/new_elements.h"

#include "base/limits.h"

#define BYTES_MAX MIB /* of the keys of one lookup */

void new_elements_init(struct new_elements *n, const struct state_place *at, new_element_fn fn,
                       void *context)
{
    *n = (struct new_elements){
        .fn = fn, .context = context, .names = memory_alloc(NEW_ELEMENTS_MAX * sizeof *n->names)};
    state_lookup_init(&n->lookup, at, NEW_ELEMENTS_MAX);
}

void new_elements_deinit(struct new_elements *n)
{
    state_lookup_deinit(&n->lookup);
    arena_deinit(&n->arena);
    memory_free(n->names);
}

int new_elements_add(struct new_elements *n, struct key_item member, struct error *e)
{
    struct state_lookup *l = &n->lookup;
    struct slice name = member.rest;
    if (l->count == 0 || !slice_equal(n->names[l->count - 1], name)) {
        name = arena_slice(&n->arena, name);
        n->names[state_lookup_add(l, member)] = name;
    }
    return l->count == NEW_ELEMENTS_MAX || l->arena.bytes > BYTES_MAX ? new_elements_flush(n, e)
                                                                      : 0;
}

int new_elements_flush(struct new_elements *n, struct error *e)
{
    int rc = n->is_empty ? 0 : state_lookup_run(&n->lookup, e);
    for (uint32_t i = 0; i < n->lookup.count && rc == 0; i++) {
        if (n->is_empty || n->lookup.found[i].data == NULL) {
            rc = n->fn(n->context, n->names[i], e);
        }
    }
    state_lookup_clear(&n->lookup);
    arena_reset(&n->arena);
    return rc;
}
