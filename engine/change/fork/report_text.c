/* The report of a comparison as text for people. */
#include "base/controls.h"
#include "base/memory.h"
#include "base/text_ffi.h"
#include "base/unicode.h"
#include "change/fork/report.h"
#include "change/fork/report_internal.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"

#define SHOWN_BYTES    200 /* of a row in the text, without has_all */
#define NAME_WIDTH_MIN 18
#define NAME_WIDTH_MAX 40
#define COLUMN_GAP     3

#define RED   31
#define GREEN 32
#define BOLD  1

static const char *const reject_names[] = {"failed records", "late records"};

static void add_count(struct report *r, const char *before, uint64_t count, const char *after)
{
    json_add_text(&r->text, before);
    buffer_append_count(&r->text, count);
    json_add_text(&r->text, after);
}

/*
 * Append text from outside with its control characters escaped and its line ends as blanks, also if
 * the report goes to a file or a pager.
 */
static void add_outside(struct report *r, struct slice text, bool may_cut)
{
    struct controls_state state = {0};
    size_t size = may_cut && !r->options->has_all ? utf8_cut(text, SHOWN_BYTES) : text.size;
    size_t start = r->text.size;
    controls_escape(&state, (struct slice){text.data, size}, &r->text);
    json_add_text(&r->text, state.held_size > 0 ? "?" : ""); /* half a character */
    for (size_t i = start; i < r->text.size; i++) {
        if (r->text.data[i] == '\n') {
            r->text.data[i] = ' ';
        }
    }
    json_add_text(&r->text, size < text.size ? "..." : "");
}

static int end_line(struct report *r, int colour, struct error *e)
{
    int rc = colour == 0 ? 0 : report_flush(r, colour, e);
    json_add_text(&r->text, "\n");
    return rc == 0 ? report_flush(r, 0, e) : rc;
}

static void widen(struct report *r, const char *name)
{
    size_t width = mill_utf8_width(name, strlen(name));
    r->name_width = width > r->name_width && width <= NAME_WIDTH_MAX ? width : r->name_width;
}

static int begin_line(struct report *r, const char *name, bool differs, struct error *e)
{
    size_t width = mill_utf8_width(name, strlen(name));
    add_outside(r, slice_of(name), false);
    int rc = report_flush(r, differs ? BOLD : 0, e);
    size_t blanks = COLUMN_GAP + (width < r->name_width ? r->name_width - width : 0);
    (void)!buffer_printf(&r->text, "%*s", (int)blanks, "");
    return rc;
}

/* Lines of text are shown as they are, without the quotes of JSON. */
static void add_row(struct report *r, const struct difference_row *row)
{
    struct slice json = report_row_json(r, row);
    const char *format = r->view == NULL ? "json" : r->view->output.format;
    OWNED_ARENA arena = {0};
    if (strcmp(format, "text") == 0 || strcmp(format, "print") == 0) {
        struct mill_cell text = json_cell(json, &arena);
        json = text.kind == MILL_STRING ? (struct slice){text.ptr, text.len} : json;
    }
    add_outside(r, json, true);
}

static int write_row(struct report *r, const struct difference_entry *entry, bool is_after,
                     struct error *e)
{
    const char *signs = entry->kind == DIFFERENCE_CHANGED ? "<>" : "-+";
    (void)!buffer_printf(&r->text, "  %c ", signs[is_after]);
    if (r->is_state) {
        add_outside(r, entry->key, true);
        json_add_text(&r->text, ": ");
    }
    add_row(r, is_after ? &entry->after : &entry->before);
    if (entry->count > 1) {
        add_count(r, "  (", entry->count, " times)");
    }
    return end_line(r, is_after ? GREEN : RED, e);
}

static int write_entry(void *context, const struct difference_entry *entry, struct error *e)
{
    struct report *r = context;
    if (!report_is_wanted(r, entry)) {
        return report_go_on(r, 0);
    }
    int rc = entry->before.exists ? write_row(r, entry, false, e) : 0;
    rc = rc == 0 && entry->after.exists ? write_row(r, entry, true, e) : rc;
    return report_go_on(r, rc);
}

static const char *remark_on(const struct compared_output *o)
{
    if (o->presence == COMPARED_ADDED) {
        return o->is_changed ? " (with its new settings)" : " (a new output)";
    }
    if (o->presence == COMPARED_REMOVED) {
        return o->is_changed ? " (with its old settings)" : " (the output is removed)";
    }
    return o->is_reshaped ? " (written with other settings, such as columns)" : "";
}

static int write_output(struct report *r, uint32_t index, struct error *e)
{
    const struct compared_output *o = &r->result->outputs[index];
    const struct difference_counts *c = &o->counts;
    const uint64_t counts[] = {c->same, c->added, c->gone, c->changed};
    static const char *const words[] = {" same", " new", " gone", " changed"};
    const char *comma = "";
    int rc = begin_line(r, o->name, difference_size(c) > 0, e);
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        if (counts[i] > 0) {
            add_count(r, comma, counts[i], words[i]);
            comma = ", ";
        }
    }
    json_add_text(&r->text, *comma == '\0' ? "no rows" : "");
    json_add_text(&r->text, remark_on(o));
    rc = rc == 0 ? end_line(r, 0, e) : rc;
    report_begin_list(r, o->view, c);
    rc = rc == 0
             ? difference_each(r->result->rows, COMPARED_FIRST_OUTPUT + index, write_entry, r, e)
             : rc;
    if (rc == 0 && r->unlisted > 0) {
        add_count(r, "  ... and ", r->unlisted, " more");
        rc = end_line(r, 0, e);
    }
    return rc;
}

static int write_state(struct report *r, uint32_t index, struct error *e)
{
    const struct compared_state *s = &r->result->states[index];
    uint64_t differing = difference_size(&s->counts);
    uint64_t all = differing + s->counts.same;
    int rc = begin_line(r, s->name, differing > 0, e);
    if (all == 0) {
        json_add_text(&r->text, "no keys");
    } else if (s->presence != COMPARED_BOTH) {
        add_count(r, "", all, all == 1 ? " key" : " keys");
    } else if (differing == 0) {
        add_count(r, "", all, all == 1 ? " key, the same" : " keys, all the same");
    } else {
        add_count(r, "", differing, " of ");
        add_count(r, "", all, all == 1 ? " key" : " keys");
        json_add_text(&r->text, differing == 1 ? " differs" : " differ");
    }
    json_add_text(&r->text, s->presence == COMPARED_REMOVED ? " (the state is removed)"
                            : s->is_partial ? " (it starts empty in the first of these batches)"
                            : s->presence == COMPARED_ADDED ? " (a new state)"
                                                            : "");
    rc = rc == 0 ? end_line(r, 0, e) : rc;
    report_begin_list(r, NULL, &s->counts);
    r->is_state = true;
    bool has_list = rc == 0 && differing > 0 && r->options->has_all;
    return has_list ? comparison_each_key(r->comparison, index, write_entry, r, e) : rc;
}

/* Append the reason of the first new failed record, or else of the first record that is gone. */
static int add_reason(void *context, const struct difference_entry *entry, struct error *e)
{
    struct report *r = context;
    (void)e;
    if (r->left.added > 0 && entry->kind != DIFFERENCE_NEW) {
        return 0;
    }
    const struct difference_row *row = entry->after.exists ? &entry->after : &entry->before;
    struct mill_cell reason = json_member(row->bytes, "reason", &r->row);
    if (reason.kind == MILL_STRING) {
        json_add_text(&r->text, entry->after.exists ? ": " : "; before: ");
        add_outside(r, (struct slice){reason.ptr, reason.len}, true);
    }
    return 1;
}

static int write_rejects(struct report *r, uint32_t number, struct error *e)
{
    const struct compared_rejects *x = &r->result->rejects[number];
    bool differs = x->before != x->after || difference_size(&x->counts) > 0;
    if (x->before == 0 && x->after == 0 && !differs) {
        return 0;
    }
    int rc = begin_line(r, reject_names[number], differs, e);
    add_count(r, "", x->before, " before, ");
    add_count(r, "", x->after, " now");
    if (x->counts.added > 0 && x->counts.gone > 0) {
        add_count(r, " (", x->counts.added, " new, ");
        add_count(r, "", x->counts.gone, " gone)");
    }
    report_begin_list(r, NULL, &x->counts);
    if (rc == 0 && number == COMPARED_FAILED) {
        rc = difference_each(r->result->rows, number, add_reason, r, e);
    }
    rc = rc == 0 ? end_line(r, 0, e) : rc;
    bool has_list = rc == 0 && r->options->has_all;
    return has_list ? difference_each(r->result->rows, number, write_entry, r, e) : rc;
}

int report_write_text(struct report *r, struct error *e)
{
    const struct comparison_result *x = r->result;
    r->name_width = NAME_WIDTH_MIN;
    for (uint32_t i = 0; i < x->output_count; i++) {
        widen(r, x->outputs[i].name);
    }
    for (uint32_t i = 0; i < x->state_count; i++) {
        widen(r, x->states[i].name);
    }
    int rc = x->batch_count == 0 ? 0 : report_each_output(r, write_output, e);
    for (uint32_t i = 0; i < x->state_count && rc == 0; i++) {
        rc = write_state(r, i, e);
    }
    for (uint32_t i = 0; i < COMPARED_FIRST_OUTPUT && rc == 0; i++) {
        rc = write_rejects(r, i, e);
    }
    for (uint32_t i = 0; i < x->notes.count && rc == 0; i++) {
        json_add_text(&r->text, "note: ");
        add_outside(r, slice_of(x->notes.items[i]), false);
        rc = end_line(r, 0, e);
    }
    return rc;
}
