#include "job/start/key_search.h"

#include "pipeline/stage/state_form.h"

static bool has_wanted_part(struct key_search *s, struct slice key)
{
    struct reader in = reader_of(key);
    bool is_found = false;
    int depth = 0;
    do {
        struct key_element part = {.type = KEY_IS_END};
        if (!key_read(&in, depth > 0, &part)) {
            return false;
        }
        depth += (part.type == KEY_IS_ARRAY) - (part.type == KEY_IS_END);
        if (s->is_wanted(&part)) {
            is_found = true;
            s->number = part.number;
        }
    } while (depth > 0);
    return is_found && reader_left(&in) == 0;
}

/* The distinct values of a window are stored as keys too. */
static bool has_wanted_key_or_element(struct key_search *s, const struct key_state *k)
{
    struct key_state elements = key_state_in(k, AREA_ELEMENT);
    bool is_found = has_wanted_part(s, k->key);
    for (uint32_t i = 0; i < elements.count && !is_found; i++) {
        is_found = has_wanted_part(s, elements.items[i].rest);
    }
    return is_found;
}

bool key_search_run(struct key_search *s, struct store *store, const struct identity *state)
{
    const struct state_form *form = state_form_of(state);
    if (form == NULL || form->is_cache) {
        return false;
    }
    struct key_reader reader;
    struct key_state k;
    struct error ignored;
    bool is_found = false;
    uint64_t count = 0;
    key_reader_init(&reader, store, state->number, form->areas);
    while (!is_found && count < s->items_max && key_reader_next(&reader, &k, &ignored) == 1) {
        is_found = has_wanted_key_or_element(s, &k);
        count += k.count;
    }
    key_reader_deinit(&reader);
    return is_found;
}
