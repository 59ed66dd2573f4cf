#include "change/fork/report.h"

#include <inttypes.h>

#include "change/fork/report_internal.h"

#define EXAMPLES_MAX 3 /* of each kind of difference, without has_all */

int report_flush(struct report *r, int colour, struct error *e)
{
    int rc = r->options->write(r->options->context, colour, buffer_slice(&r->text), e);
    buffer_clear(&r->text);
    return rc;
}

/* --- lists of what differs --- */

void report_begin_list(struct report *r, struct row_view *view, const struct difference_counts *c)
{
    r->view = view;
    r->is_state = false;
    r->listed = (struct difference_counts){0};
    r->left = *c;
    r->unlisted = difference_size(c);
}

bool report_is_wanted(struct report *r, const struct difference_entry *entry)
{
    uint64_t *left = difference_count_of(&r->left, entry->kind);
    if (entry->kind == DIFFERENCE_SAME || *left == 0) {
        return false;
    }
    bool is_last = ++*difference_count_of(&r->listed, entry->kind) == EXAMPLES_MAX;
    *left = is_last && !r->options->has_all ? 0 : *left - entry->count;
    r->unlisted -= entry->count;
    return true;
}

int report_go_on(const struct report *r, int rc)
{
    return rc == 0 && difference_size(&r->left) == 0 ? 1 : rc;
}

struct slice report_row_json(struct report *r, const struct difference_row *row)
{
    if (r->view == NULL) {
        return row->bytes;
    }
    buffer_clear(&r->row);
    row_view_json(r->view, row->bytes, &r->row);
    return buffer_slice(&r->row);
}

int report_each_output(struct report *r, int (*fn)(struct report *, uint32_t, struct error *),
                       struct error *e)
{
    const struct comparison_result *x = r->result;
    uint32_t count = x->script == NULL ? 0 : x->script->output_count;
    int rc = 0;
    for (uint32_t k = 0; k <= count; k++) {
        const struct fork_output *after = k < count ? &x->script->outputs[k] : NULL;
        for (uint32_t i = 0; i < x->output_count && rc == 0; i++) {
            const struct compared_output *o = &x->outputs[i];
            bool matters = after != NULL || o->before != NULL || o->counts.gone > 0;
            rc = o->after == after && matters ? fn(r, i, e) : 0;
        }
    }
    return rc;
}

/* --- the report --- */

int report_write(struct comparison *c, const struct report_options *options, struct error *e)
{
    struct report r = {.comparison = c, .options = options};
    buffer_init(&r.text, SIZE_MAX / 2);
    buffer_init(&r.row, ROW_VIEW_BYTES_MAX);
    int rc = comparison_result(c, &r.result, e);
    if (rc == 0) {
        rc = options->is_json ? report_write_json(&r, e) : report_write_text(&r, e);
    }
    buffer_deinit(&r.row);
    buffer_deinit(&r.text);
    return rc;
}
