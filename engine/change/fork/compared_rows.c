#include "change/fork/compared_rows.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/format/letters/letter.h"
#include "pipeline/script/letters/feed.h"

#define WAITING_BYTES_MAX (32 * MIB) /* in the difference's memory; more goes to its store */
#define HELD_BYTES_MAX    (8 * MIB)  /* held for all outputs; more goes to the difference */
#define HELD_BYTES_KEPT   (256 * KIB)

/* The private data of a compared output. */
struct compared_track {
    uint16_t numbers[2]; /* by side: in the fork's store; 0: that side has never had it */
    uint64_t shape;      /* row_view.shape in the last old script that had the output */
    bool has_shapes;     /* the old scripts gave the output several shapes */

    struct buffer held; /* rows of one side that the other has not given yet, from `at` on */
    size_t at;
    uint64_t held_count;
    enum difference_side side;
};

static void merge(void *context, uint32_t number, struct slice earlier, struct slice later,
                  struct buffer *into)
{
    const struct compared_rows *r = context;
    row_view_merge(r->outputs[number - COMPARED_FIRST_OUTPUT].view, earlier, later, into);
}

void compared_rows_init(struct compared_rows *r, struct store *scratch)
{
    *r = (struct compared_rows){0};
    r->difference =
        difference_create(&(struct difference_options){scratch, WAITING_BYTES_MAX, merge, r});
    buffer_init(&r->name, ROW_VIEW_BYTES_MAX);
}

void compared_rows_deinit(struct compared_rows *r)
{
    for (uint32_t i = 0; i < r->output_count; i++) {
        memory_free(r->outputs[i].identity);
        memory_free(r->outputs[i].name);
        row_view_destroy(r->outputs[i].view);
        buffer_deinit(&r->tracks[i].held);
    }
    memory_free(r->outputs);
    memory_free(r->tracks);
    memory_free(r->of_script[0]);
    memory_free(r->of_script[1]);
    difference_destroy(r->difference);
    buffer_deinit(&r->name);
    *r = (struct compared_rows){0};
}

/* --- which output is which --- */

/* An identity is a name, or kind and target: "to_postgres:postgres:alerts", "print:stdout#2". */
static char *name_of(const struct fork_output *o)
{
    /* Several methods may run as one kind. The user knows only the method. */
    const char *colon = strchr(o->identity, ':');
    const char *target = o->graph.target;
    OWNED char *kind = colon != NULL && *target != '\0' && text_starts_with(colon + 1, target)
                           ? text_format("%.*s", (int)(colon - o->identity), o->identity)
                           : memory_text(o->graph.kind);
    OWNED char *unnamed = text_format("%s%s%s", kind, *target == '\0' ? "" : ":", target);
    const char *rest = text_starts_with(o->identity, unnamed) ? o->identity + strlen(unnamed) : "?";
    if (*rest != '\0' && *rest != '#') {
        return text_format("%s \"%s\"", kind, o->identity);
    }
    OWNED char *scheme = text_format("%s:", text_starts_with(kind, "to_") ? kind + 3 : kind);
    OWNED char *whole = text_format("%s:", target);
    if (strcmp(whole, scheme) == 0 || strcmp(target, "stdout") == 0) {
        target = "";
    }
    target += text_starts_with(target, scheme) ? strlen(scheme) : 0;
    return text_format("%s%s%s%s", kind, *target == '\0' ? "" : " ", target, rest);
}

/*
 * Find the compared output for `o`: by its number, which survives a rename, or else by its
 * identity.
 * @param taken  the indexes that earlier outputs of the same script have
 * @return the index; r->output_count: there is no such output
 */
static uint32_t find(const struct compared_rows *r, const struct fork_output *o, uint64_t meaning,
                     const uint32_t *taken, uint32_t taken_count)
{
    uint32_t found = r->output_count;
    for (uint32_t i = 0; i < r->output_count; i++) {
        bool fits = r->outputs[i].view->meaning == meaning;
        for (uint32_t k = 0; k < taken_count && fits; k++) {
            fits = taken[k] != i;
        }
        if (fits &&
            (r->tracks[i].numbers[0] == o->number || r->tracks[i].numbers[1] == o->number)) {
            return i;
        }
        found = fits && strcmp(r->outputs[i].identity, o->identity) == 0 ? i : found;
    }
    return found;
}

static void add_output(struct compared_rows *r)
{
    uint32_t at = r->output_count++;
    r->outputs = memory_grow(r->outputs, r->output_count * sizeof *r->outputs);
    r->tracks = memory_grow(r->tracks, r->output_count * sizeof *r->tracks);
    r->outputs[at] = (struct compared_output){0};
    r->tracks[at] = (struct compared_track){.held = {.max = SIZE_MAX / 2}};
}

/*
 * Set an output's name and view, unless the new script has set them.
 * @param view  ownership is taken
 */
static void describe(struct compared_output *c, const struct fork_output *o, struct row_view *view)
{
    if (c->after != NULL) {
        row_view_destroy(view);
        return;
    }
    memory_free(c->identity);
    memory_free(c->name);
    row_view_destroy(c->view);
    c->identity = memory_text(o->identity);
    c->name = name_of(o);
    c->view = view;
}

static const struct fork_output **in_script(struct compared_output *c, enum difference_side side)
{
    return side == DIFFERENCE_BEFORE ? &c->before : &c->after;
}

static void take_script(struct compared_rows *r, enum difference_side side,
                        const struct fork_script *script)
{
    uint32_t *indexes = memory_zero(script->output_count + 1, sizeof *indexes);
    for (uint32_t i = 0; i < r->output_count; i++) {
        *in_script(&r->outputs[i], side) = NULL;
    }
    for (uint32_t k = 0; k < script->output_count; k++) {
        const struct fork_output *o = &script->outputs[k];
        struct row_view *view = row_view_create(&o->graph);
        indexes[k] = find(r, o, view->meaning, indexes, k);
        if (indexes[k] == r->output_count) {
            add_output(r);
        }
        struct compared_track *t = &r->tracks[indexes[k]];
        if (side == DIFFERENCE_BEFORE) {
            t->has_shapes = t->has_shapes || (t->numbers[side] != 0 && t->shape != view->shape);
            t->shape = view->shape;
        }
        t->numbers[side] = o->number;
        describe(&r->outputs[indexes[k]], o, view);
        *in_script(&r->outputs[indexes[k]], side) = o;
    }
    memory_free(r->of_script[side]);
    r->of_script[side] = indexes;
}

/* --- rows --- */

int compared_rows_add(struct compared_rows *r, uint32_t output, enum difference_side side,
                      struct slice rows, const struct span_batch *batch, struct error *e)
{
    struct row_view *view = r->outputs[output].view;
    struct difference_row row = {.batch = batch->number, .time_ms = batch->time_ms};
    int rc = 0;
    while (rc == 0 && row_view_next(view, &rows, &row.bytes)) {
        buffer_clear(&r->name);
        struct difference_name name = {row.bytes, false, false};
        if (row_view_key(view, row.bytes, &r->name)) {
            name = (struct difference_name){buffer_slice(&r->name), true, view->merges};
        } else if (view->ops->content != NULL && view->ops->content(view, row.bytes, &r->name)) {
            name.bytes = buffer_slice(&r->name);
        }
        rc = difference_add(r->difference, COMPARED_FIRST_OUTPUT + output, side, &name, &row, e);
    }
    return rc == 0 && rows.size > 0
               ? error_set(e, MILL_ECORRUPT, "%s: a row is cut off", r->outputs[output].name)
               : rc;
}

static struct slice held_of(const struct compared_track *t)
{
    return (struct slice){t->held.size == 0 ? "" : t->held.data + t->at, t->held.size - t->at};
}

static void forget_held(struct compared_rows *r, struct compared_track *t)
{
    r->held_bytes -= t->held.size;
    buffer_trim(&t->held, HELD_BYTES_KEPT);
    t->at = 0;
    t->held_count = 0;
}

static int release(struct compared_rows *r, uint32_t output, const struct span_batch *batch,
                   struct error *e)
{
    struct compared_track *t = &r->tracks[output];
    int rc = compared_rows_add(r, output, t->side, held_of(t), batch, e);
    forget_held(r, t);
    return rc;
}

int compared_rows_end_batch(struct compared_rows *r, const struct span_batch *batch,
                            struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < r->output_count && rc == 0 && r->held_bytes > 0; i++) {
        rc = release(r, i, batch, e);
    }
    return rc;
}

/*
 * Cancel rows against the other side's held rows. If the bytes of one side begin with the bytes of
 * the other side, then the rows do too.
 */
static int take_rows(struct compared_rows *r, enum difference_side side,
                     const struct fork_frame *frame, struct error *e)
{
    uint32_t output = r->of_script[side][frame->output];
    struct compared_track *t = &r->tracks[output];
    struct slice rows = frame->bytes;
    struct slice held = held_of(t);
    uint64_t count = frame->row_count;
    if (row_view_has_keys(r->outputs[output].view)) {
        return compared_rows_add(r, output, side, rows, &frame->batch, e);
    }
    if (held.size > 0 && t->side != side) {
        size_t size = held.size < rows.size ? held.size : rows.size;
        if (memcmp(held.data, rows.data, size) != 0) {
            int rc = release(r, output, &frame->batch, e);
            return rc == 0 ? compared_rows_add(r, output, side, rows, &frame->batch, e) : rc;
        }
        uint64_t same = size == held.size ? t->held_count : count;
        difference_add_same(r->difference, COMPARED_FIRST_OUTPUT + output, same);
        if (size < held.size) {
            t->at += size;
            t->held_count -= same;
            return 0;
        }
        forget_held(r, t);
        rows = (struct slice){rows.data + size, rows.size - size};
        count -= same;
    }
    check(buffer_append(&t->held, rows.data, rows.size) == 0);
    t->held_count += count;
    t->side = side;
    r->held_bytes += rows.size;
    return r->held_bytes > HELD_BYTES_MAX ? compared_rows_end_batch(r, &frame->batch, e) : 0;
}

/* --- records that failed or were late --- */

static void add_record_of(struct slice letter, struct buffer *into)
{
    static const char *const names[] = {"partition",     "offset", "record",
                                        "record_base64", "key",    "values"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct slice text = json_member_text(letter, names[i]);
        mill_json_raw(into, text.data, text.size);
        json_add_text(into, "\n");
    }
}

static int take_letters(struct compared_rows *r, uint32_t number, enum difference_side side,
                        const struct fork_frame *frame, struct error *e)
{
    struct difference_row row = {.batch = frame->batch.number, .time_ms = frame->batch.time_ms};
    int rc = 0;
    for (size_t at = 0; at < frame->bytes.size && rc == 0; at += row.bytes.size + 1) {
        const char *start = frame->bytes.data + at;
        const char *end = memchr(start, '\n', frame->bytes.size - at);
        row.bytes =
            (struct slice){start, end == NULL ? frame->bytes.size - at : (size_t)(end - start)};
        buffer_clear(&r->name);
        add_record_of(row.bytes, &r->name);
        struct difference_name name = {.bytes = buffer_slice(&r->name)};
        rc = difference_add(r->difference, number, side, &name, &row, e);
    }
    return rc;
}

static enum difference_side other_side(enum difference_side side)
{
    return side == DIFFERENCE_BEFORE ? DIFFERENCE_AFTER : DIFFERENCE_BEFORE;
}

static void count_rejects(struct compared_rejects *c, enum difference_side side, uint64_t count)
{
    *(side == DIFFERENCE_BEFORE ? &c->before : &c->after) += count;
}

/*
 * Subtract the span's dead letters that a retry feeds in, by adding each to the other side. Letters
 * that the retry leaves alone are written again without failing, so they are counted here.
 */
static int take_fed(struct compared_rows *r, enum difference_side side,
                    const struct fork_frame *frame, struct error *e)
{
    struct compared_rejects *c = &r->rejects[COMPARED_FAILED];
    uint64_t *count = side == DIFFERENCE_BEFORE ? &c->before : &c->after;
    struct slice rest = frame->bytes;
    struct fork_frame one = *frame;
    bool is_of_span = false;
    int rc = 0;
    *count += frame->row_count;
    while (rc == 0 && letter_next_line(&rest, &one.bytes)) {
        if (one.bytes.size > 0 && one.bytes.data[0] == FEED_MARK) { /* a line end follows */
            is_of_span = strtoull(one.bytes.data + 1, NULL, 10) >= r->first_batch;
        } else if (one.bytes.size > 0 && is_of_span && *count > 0 && !letter_has_row(one.bytes)) {
            --*count;
            rc = take_letters(r, COMPARED_FAILED, other_side(side), &one, e);
        }
    }
    return rc;
}

int compared_rows_take(struct compared_rows *r, enum difference_side side,
                       const struct fork_frame *frame, struct error *e)
{
    switch (frame->kind) {
    case FORK_SCRIPT:
        take_script(r, side, frame->script);
        return 0;
    case FORK_ROWS:
        return take_rows(r, side, frame, e);
    case FORK_LISTED: /* they count as removed, as after a repair */
        return compared_rows_add(r, r->of_script[side][frame->output], other_side(side),
                                 frame->bytes, &frame->batch, e);
    case FORK_FAILED:
        return take_letters(r, COMPARED_FAILED, side, frame, e);
    case FORK_LATE:
        return take_letters(r, COMPARED_LATE, side, frame, e);
    case FORK_END:
        count_rejects(&r->rejects[COMPARED_FAILED], side, frame->failed);
        count_rejects(&r->rejects[COMPARED_LATE], side, frame->late);
        return 0;
    case FORK_FED:
        return take_fed(r, side, frame, e);
    case FORK_BATCH:
        r->first_batch = r->first_batch == 0 ? frame->batch.number : r->first_batch;
        return 0;
    case FORK_RETRIED:
    case FORK_TRACE:
    case FORK_NOTE:
    case FORK_PROGRESS:
    case FORK_REACHED:
        break;
    }
    return 0;
}

/* --- counts --- */

static bool has_twin(const struct compared_rows *r, const struct compared_output *o)
{
    for (const struct compared_output *x = r->outputs; x < r->outputs + r->output_count; x++) {
        if (x->presence != o->presence && strcmp(x->identity, o->identity) == 0) {
            return true;
        }
    }
    return false;
}

int compared_rows_count(struct compared_rows *r, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < COMPARED_FIRST_OUTPUT && rc == 0; i++) {
        rc = difference_count(r->difference, i, &r->rejects[i].counts, e);
    }
    for (uint32_t i = 0; i < r->output_count && rc == 0; i++) {
        struct compared_output *o = &r->outputs[i];
        const struct compared_track *t = &r->tracks[i];
        o->presence = o->after == NULL                     ? COMPARED_REMOVED
                      : t->numbers[DIFFERENCE_BEFORE] == 0 ? COMPARED_ADDED
                                                           : COMPARED_BOTH;
        o->is_reshaped =
            o->presence == COMPARED_BOTH && (t->has_shapes || t->shape != o->view->shape);
        rc = difference_count(r->difference, COMPARED_FIRST_OUTPUT + i, &o->counts, e);
    }
    for (uint32_t i = 0; i < r->output_count; i++) {
        struct compared_output *o = &r->outputs[i];
        o->is_changed = o->presence != COMPARED_BOTH && has_twin(r, o);
    }
    return rc;
}
