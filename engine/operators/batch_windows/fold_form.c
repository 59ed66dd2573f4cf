/*
 * The form (pipeline/stage/state_form.h) of windows over batches that reduce, with an inverse or
 * without.
 */
#include "operators/batch_windows/fold_form.h"

#include "base/text.h"
#include "operators/windows/window_forms.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/stage/state_form.h"

static bool is_part(struct slice part)
{
    struct reader in = reader_of(part);
    while (reader_left(&in) > 0) {
        struct slice value = reader_string(&in);
        size_t size = 0;
        if (in.failed || msgpack_scan(value.data, value.size, &size) != 0 || size != value.size) {
            return false;
        }
    }
    return true;
}

/* Each worker has folded a batch's values by itself, so only the batch's time is shown. */
static int show_inverse(const struct state_subject *s, const struct key_state *k,
                        struct state_shown *into, struct error *e)
{
    struct key_state parts = key_state_in(k, AREA_PANE);
    bool is_sound = true;
    if (k->items[0].area == AREA_VALUE) {
        struct reader in = reader_of(k->items[0].value);
        (void)reader_u64(&in);
        is_sound = state_form_add_value(reader_bytes(&in, reader_left(&in)), &into->value);
    }
    if (parts.count > 0 && parts.items[0].time_ms == 0) { /* a function has failed */
        parts.items++;
        parts.count--;
    }
    if (parts.count > 0 && !s->is_brief) {
        mill_pack_array(state_shown_more(into, "batches"), parts.count);
    }
    for (uint32_t i = 0; i < parts.count && is_sound && !s->is_brief; i++) {
        mill_pack_number(&into->more, (double)parts.items[i].time_ms);
        is_sound = is_part(parts.items[i].value);
    }
    return is_sound ? 0 : state_form_damaged(s, e);
}

/* The identity does not say whether there is an inverse. A part begins with the zeros of a length,
 * which no value of a pane does. */
static int show_folds(const struct state_subject *s, const struct key_state *k,
                      struct state_shown *into, struct error *e)
{
    const struct key_item *first = &k->items[0];
    bool has_inverse =
        first->area == AREA_VALUE || is_part(first->value) ||
        (first->time_ms == 0 && first->value.size == sizeof(uint64_t) && first->value.data[0] == 0);
    return has_inverse ? show_inverse(s, k, into, e) : form_of_windows.show(s, k, into, e);
}

static const struct state_form form_of_folds = {.is_result = true,
                                                .areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_PANE),
                                                .needs_same_time = true,
                                                .show = show_folds};

const struct state_form *fold_form_of(const char *kind)
{
    if (!text_ends_with(kind, "window")) {
        return NULL;
    }
    return text_starts_with(kind, "reduce_") ? &form_of_folds : &form_of_windows;
}
