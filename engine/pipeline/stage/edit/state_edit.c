#include "pipeline/stage/edit/state_edit.h"

#include <inttypes.h>

#include "base/limits.h"
#include "base/text.h"
#include "pipeline/flow/watermark.h"
#include "pipeline/stage/edit/edit_keys.h"
#include "pipeline/state/meta.h"

#define TEXT_BYTES_MAX (16 * KIB)

void state_edit_result_init(struct state_edit_result *r)
{
    *r = (struct state_edit_result){
        .summary.max = TEXT_BYTES_MAX, .remarks.max = TEXT_BYTES_MAX, .states.max = MIB};
}

void state_edit_result_deinit(struct state_edit_result *r)
{
    buffer_deinit(&r->summary);
    buffer_deinit(&r->states);
    buffer_deinit(&r->remarks);
    memory_free(r->unfit);
}

/* Store the latest imported time as the watermark with number 0, which no event_time() has. Stages
 * look for panes only up to the largest time of any stored watermark (job/epoch/times.c). */
static int note_latest(struct edit_lines *l, int64_t latest_ms, struct error *e)
{
    OWNED_BUFFER record = {.max = KIB};
    OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
    int rc = watermark_load(&w, l->store, 0, e);
    w.largest_ms = latest_ms > w.largest_ms ? latest_ms : w.largest_ms;
    watermark_abandon(&w);
    rc = rc == 0 ? watermark_encode(&w, &record) : rc;
    meta_put(l->batch, store_key_watermark(0), buffer_slice(&record));
    return rc;
}

static int put_members(const struct edit_lines *l)
{
    OWNED_BUFFER graph = {.max = SIZE_MAX / 2};
    int rc = identity_set_encode(&l->members, &graph);
    meta_put(l->batch, meta_key(META_GRAPH), buffer_slice(&graph));
    return rc;
}

static void sum_up(const struct edit_lines *l, struct state_edit_result *r)
{
    for (const struct edit_operator *o = l->operators; o < l->operators + l->operator_count; o++) {
        uint64_t first = o->set_count > 0 ? o->set_count : o->deleted_count;
        r->set_count += o->set_count;
        r->deleted_count += o->deleted_count;
        if (first == 0) {
            continue;
        }
        (void)!buffer_printf(&r->summary, "%sstate \"%s\": %" PRIu64 " %s %s",
                             r->summary.size > 0 ? "; " : "", o->subject.name, first,
                             first == 1 ? "key" : "keys", o->set_count > 0 ? "set" : "deleted");
        if (o->set_count > 0 && o->deleted_count > 0) {
            (void)!buffer_printf(&r->summary, ", %" PRIu64 " deleted", o->deleted_count);
        }
    }
    if (l->left_out > 0) {
        (void)!buffer_printf(&r->remarks, "left out: %u %s of other operators\n", l->left_out,
                             l->left_out == 1 ? "key" : "keys");
    }
}

static void list_states(const struct identity_set *members, struct buffer *into)
{
    for (const struct identity *i = members->items; i < members->items + members->count; i++) {
        if (state_form_is_listed(i)) {
            (void)!buffer_printf(into, "%s %s\n", i->kind, i->identity);
        }
    }
}

static int report_mistakes(const struct edit_lines *l, struct state_edit_result *r, struct error *e)
{
    OWNED_BUFFER text = {.max = TEXT_BYTES_MAX};
    if (l->edit->recorded != NULL) {
        r->unfit = text_format("%u %s left out; line %u: %s", l->mistake_count,
                               l->mistake_count == 1 ? "line does not fit this script, and is"
                                                     : "lines do not fit this script, and are",
                               l->mistakes[0].line, l->mistakes[0].text);
        return 0;
    }
    for (uint32_t i = 0; i < EDIT_MISTAKES_SHOWN && i < l->mistake_count; i++) {
        (void)!buffer_printf(&text, "%sline %u: %s", i > 0 ? "\n" : "", l->mistakes[i].line,
                             l->mistakes[i].text);
    }
    if (l->mistake_count > EDIT_MISTAKES_SHOWN) {
        (void)!buffer_printf(&text, "\n%u lines are wrong in all", l->mistake_count);
    }
    return error_set(e, MILL_EINVAL, "%.*s", (int)text.size, text.data);
}

int state_edit_build(const struct state_edit *edit, struct store *store,
                     struct epoch_record *record, struct store_batch *batch,
                     struct state_edit_result *result, struct error *e)
{
    struct edit_lines l = {.edit = edit,
                           .store = store,
                           .record = record,
                           .batch = batch,
                           .remarks = &result->remarks};
    int64_t latest_ms = WATERMARK_NONE;
    int rc = edit_lines_read(&l, e);
    for (uint32_t i = 0; i < l.operator_count && rc == 0; i++) {
        rc = edit_keys_change(&l, (uint16_t)i, &latest_ms, e);
    }
    rc = rc == 0 && l.mistake_count > 0 ? report_mistakes(&l, result, e) : rc;
    rc = rc == 0 && latest_ms != WATERMARK_NONE ? note_latest(&l, latest_ms, e) : rc;
    result->has_members = l.is_new && l.members.count > 0;
    rc = rc == 0 && result->has_members ? put_members(&l) : rc;
    if (rc == 0 && l.operator_count > 0) {
        sum_up(&l, result);
        list_states(&l.members, &result->states);
    } else if (rc == 0 && l.left_out > 0 && l.mistake_count == 0) {
        rc = error_set(e, MILL_EINVAL, "no line is about %.*s", (int)edit->operator_name.size,
                       edit->operator_name.data);
    }
    edit_lines_deinit(&l);
    return rc;
}
