#include "operators/windows/set_members.h"

#include "base/check.h"
#include "operators/windows/new_elements.h"
#include "operators/windows/set_parts.h"

#define TAG           0xff
#define SET_BYTES_MIN (8 * KIB) /* a smaller set stays in the value */
#define SET_BYTES_MAX (4 * MIB) /* a larger set always becomes members */
#define MEMBER_COST   16        /* one lookup costs about as much as merging this many values */

bool set_members_has_item(const struct key_item *item)
{
    return item->rest.size > 0 && (uint8_t)item->rest.data[0] == TAG;
}

/* The members of one aggregate. */
struct members {
    const struct state_place *at;
    struct key_item pane;
    bool is_kept;
    double count;
};

static int add_member(void *context, struct slice name, struct error *e)
{
    struct members *m = context;
    (void)e;
    m->count++;
    if (m->is_kept) {
        state_put(m->at, key_item_named(m->pane, name), STATE_EMPTY);
    }
    return 0;
}

static int settle_part(struct stage_chunk *c, const struct mill_group *g, struct summary *s,
                       uint32_t i, bool is_kept, struct error *e)
{
    const struct summary_schema *form = c->stage->summary;
    struct members m = {STATE_OF(c->task),
                        key_item_at(AREA_ELEMENT, (uint64_t)g->start_ms, stage_group_key(g)),
                        is_kept, summary_outside(&s->columns[i])};
    OWNED_BUFFER name = {.max = SIZE_MAX / 2};
    (void)!bytes_add_u8(&name, TAG);
    (void)!bytes_add_string(&name, form->parts[i].name.data, form->parts[i].name.size);
    size_t prefix_size = name.size;
    struct new_elements found;
    struct element element;
    new_elements_init(&found, m.at, add_member, &m);
    found.is_empty = !summary_has_outside(&s->columns[i]);
    struct state_range all = state_names(key_item_named(m.pane, buffer_slice(&name)));
    int rc = found.is_empty ? state_remove_all(m.at, all, e) : 0;
    struct reader in = reader_of(s->set);
    while (rc == 0 && element_set_next(&in, form->width, &element)) {
        if ((element.bits >> form->parts[i].bit & 1) != 0) {
            name.size = prefix_size;
            (void)!buffer_append(&name, element.value.data, element.value.size);
            rc = new_elements_add(&found, key_item_named(m.pane, buffer_slice(&name)), e);
        }
    }
    rc = rc == 0 ? new_elements_flush(&found, e) : rc;
    summary_set_outside(&s->columns[i], m.count);
    new_elements_deinit(&found);
    return rc;
}

static bool has_any(const struct summary_schema *form, const struct summary *s)
{
    for (uint32_t i = 0; i < form->count; i++) {
        if (form->parts[i].kind == SUMMARY_DISTINCT && summary_has_outside(&s->columns[i])) {
            return true;
        }
    }
    return false;
}

/* If a group's `left` is 1, its first cell is the stored value. */
static bool is_too_large(const struct stage_chunk *c, const struct mill_group *g, size_t set_bytes)
{
    size_t new_bytes = 0;
    for (uint32_t i = g->left; i < g->count; i++) {
        new_bytes += c->h->chunk.cells[g->first + i].len;
    }
    return set_bytes > SET_BYTES_MAX ||
           (set_bytes > SET_BYTES_MIN && set_bytes > MEMBER_COST * new_bytes);
}

int set_members_settle(struct stage_chunk *c, struct mill_group *g, bool updates, bool is_kept,
                       struct error *e)
{
    const struct summary_schema *form = c->stage->summary;
    if (form == NULL || form->width == 0 || g->after.kind != MILL_PACKED ||
        (g->left == 0 && g->after.len <= SET_BYTES_MAX)) {
        return 0;
    }
    struct summary s;
    bool is_read = summary_read(form, (struct slice){g->after.ptr, g->after.len}, &s);
    check(is_read);
    if (!has_any(form, &s) && !(updates && is_kept && is_too_large(c, g, s.set.size))) {
        return 0;
    }
    int rc = 0;
    for (uint32_t i = 0; i < form->count && rc == 0; i++) {
        rc = form->parts[i].kind == SUMMARY_DISTINCT ? settle_part(c, g, &s, i, is_kept, e) : 0;
    }
    s.set = (struct slice){0};
    g->after = set_parts_cell(c, &s);
    return rc;
}
