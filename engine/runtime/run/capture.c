#include "runtime/run/capture.h"

#include "pipeline/output/output.h"
#include "pipeline/output/print.h"

struct capture {
    capture_fn fn;
    void *context;
    uint32_t output;
};

static void give(const struct capture *x, struct rows_reader *reader)
{
    struct slice bytes;
    while (rows_reader_bytes(reader, &bytes, NULL) == 1) {
        x->fn(x->context, x->output, bytes);
    }
}

/* Rows with keys are shown in the order of their keys. */
static void give_sorted(const struct capture *x, struct rows_reader *reader, const char *spill)
{
    struct mill_rows text;
    struct mill_rows *only = &text;
    rows_init(&text, ROWS_LINES, spill, LIMIT_COLLECT_BYTES);
    if (print_all(reader, &text, NULL) == 0) {
        OWNED_ROWS_READER printed = {0};
        rows_reader_open(&printed, &only, 1);
        give(x, &printed);
    }
    rows_deinit(&text);
}

void capture_rows(const struct commit *c, capture_fn fn, void *context)
{
    struct capture x = {fn, context, 0};
    const struct graph *g = c->job->graph;
    for (; x.output < g->output_count; x.output++) {
        OWNED_ROWS_READER reader = {0};
        commit_open_rows(c, x.output, &reader);
        if (output_ops_of(&g->outputs[x.output])->framing == ROWS_KEYED) {
            give_sorted(&x, &reader, c->job->data->spill);
        } else {
            give(&x, &reader);
        }
    }
}
