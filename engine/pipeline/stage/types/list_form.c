#include "pipeline/stage/types/list_form.h"

#include "pipeline/data/msgpack_member.h"
#include "pipeline/stage/types/state_list.h"

const struct value_type list_value_type = {.indexed_at = 0};

/* @return false: the page is damaged */
static bool show_page(struct slice page, struct buffer *into, uint32_t *count)
{
    for (struct timed_value v; state_list_take(&page, &v); ++*count) {
        mill_pack_map(into, 2);
        msgpack_add_number(into, "time", (double)v.time_ms);
        msgpack_add_name(into, "value");
        if (!state_form_add_value(v.value, into)) {
            return false;
        }
    }
    return page.size == 0;
}

static int show_list(const struct state_subject *s, const struct key_state *k,
                     struct state_shown *into, struct error *e)
{
    struct key_state pages = key_state_in(k, AREA_GROWING);
    OWNED_BUFFER values = {.max = into->value.max};
    struct state_list list = {0};
    uint32_t count = 0;
    struct reader in = reader_of(k->items[0].value);
    (void)reader_u64(&in);
    state_list_read(&list, &in);
    bool is_sound = !in.failed && k->items[0].area == AREA_VALUE &&
                    pages.count == list.next_page - list.first_page &&
                    show_page(buffer_slice(&list.head.bytes), &values, &count);
    for (uint32_t i = 0; i < pages.count && is_sound; i++) {
        is_sound = show_page(pages.items[i].value, &values, &count);
    }
    is_sound = is_sound && show_page(buffer_slice(&list.tail.bytes), &values, &count);
    state_form_add_list(&values, count, &into->value);
    state_list_deinit(&list);
    return is_sound ? 0 : state_form_damaged(s, e);
}

const struct state_form list_form = {
    .areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_GROWING),
    .values = &list_value_type,
    .has_values = true,
    .show = show_list,
};
