#include "change/fork/comparison.h"

#include "base/check.h"
#include "base/memory.h"

#define WAIT_MS   20  /* for a fork, before the other fork and the watcher get a turn */
#define NOTES_MAX 100 /* then a last note says that there are more */

struct side {
    struct fork *fork;
    uint64_t earlier; /* index of the last batch that it has run for its state only */

    /* Of the batch that is being read. */
    bool has_begun;
    bool has_ended;
    bool has_reached; /* the fork is at the goal, so there is no such batch */
    uint64_t bytes;
    struct span_batch batch;
};

struct comparison {
    const struct span *span;
    struct comparison_options options; /* without `after` */
    struct side sides[2];
    uint64_t goal; /* index up to which the forks run */
    struct store *scratch;
    struct compared_rows rows;
    struct state_difference states;
    struct comparison_result result;
};

int comparison_start(struct comparison **result, const struct span *span,
                     const struct comparison_options *options, struct error *e)
{
    struct comparison *c = memory_zero(1, sizeof *c);
    *result = c;
    c->span = span;
    c->options = *options;
    c->options.after = (struct fork_options){0};
    struct fork_options before = {.name = "before",
                                  .has_consent = options->after.has_consent,
                                  .rebuild = options->after.rebuild};
    struct fork_options after = options->after;
    after.name = "after";
    OWNED char *path = text_path(span->folder, "difference");
    int rc = fork_start(&c->sides[DIFFERENCE_BEFORE].fork, span, &before, e);
    rc = rc == 0 ? fork_start(&c->sides[DIFFERENCE_AFTER].fork, span, &after, e) : rc;
    rc = rc == 0 ? store_open_rocksdb(path, true, &c->scratch, e) : rc;
    if (rc == 0) {
        compared_rows_init(&c->rows, c->scratch);
    }
    return rc;
}

static void close_states(struct comparison *c)
{
    state_difference_clear(&c->states);
    for (uint32_t i = 0; i < 2; i++) {
        if (c->states.stores[i] != NULL) {
            store_close(c->states.stores[i]);
            c->states.stores[i] = NULL;
        }
    }
}

void comparison_close(struct comparison *c)
{
    if (c == NULL) {
        return;
    }
    fork_close(c->sides[DIFFERENCE_BEFORE].fork);
    fork_close(c->sides[DIFFERENCE_AFTER].fork);
    close_states(c);
    compared_rows_deinit(&c->rows);
    if (c->scratch != NULL) {
        store_close(c->scratch);
    }
    texts_clear(&c->result.notes);
    memory_free(c);
}

struct fork *comparison_new_fork(const struct comparison *c)
{
    return c->sides[DIFFERENCE_AFTER].fork;
}

/* --- reading two forks in step --- */

static int tell(const struct comparison *c, const struct comparison_progress *p, struct error *e)
{
    const struct comparison_watcher *w = &c->options.watcher;
    return w->progress == NULL ? 0 : w->progress(w->context, p, e);
}

static int tell_batches(const struct comparison *c, struct error *e)
{
    const struct span *s = c->span;
    uint64_t a = c->sides[0].earlier;
    uint64_t b = c->sides[1].earlier;
    uint64_t slower = a < b ? a : b;
    struct comparison_progress p = {COMPARING_ROWS, c->result.batch_count,
                                    c->goal < s->first.index ? 0 : c->goal - s->first.index + 1};
    if (p.done == 0 && s->first.index > s->checkpoint + 1) {
        p = (struct comparison_progress){COMPARING_EARLIER,
                                         slower > s->checkpoint ? slower - s->checkpoint : 0,
                                         s->first.index - s->checkpoint - 1};
    }
    return tell(c, &p, e);
}

static void add_note(struct texts *notes, struct slice text)
{
    for (uint32_t i = 0; i < notes->count; i++) {
        if (slice_is(text, notes->items[i])) {
            return;
        }
    }
    if (notes->count < NOTES_MAX) {
        texts_add(notes, memory_copy(text.data, text.size));
    } else if (notes->count == NOTES_MAX) {
        texts_add(notes, memory_text("further notes are left out"));
    }
}

static int take_frame(struct comparison *c, enum difference_side side, struct error *e)
{
    struct side *s = &c->sides[side];
    struct fork_frame frame;
    int rc = fork_next(s->fork, &frame, e);
    if (rc != 0) {
        return rc;
    }
    if (frame.kind == FORK_NOTE) {
        add_note(&c->result.notes, frame.bytes);
    } else {
        s->bytes += frame.bytes.size;
    }
    s->earlier = frame.kind == FORK_PROGRESS ? frame.batch.index : s->earlier;
    s->batch = frame.kind == FORK_BATCH ? frame.batch : s->batch;
    s->has_begun = s->has_begun || frame.kind == FORK_BATCH;
    s->has_reached = frame.kind == FORK_REACHED;
    s->has_ended = frame.kind == FORK_END || s->has_reached;
    if (side == DIFFERENCE_BEFORE) {
        c->result.record_count += frame.kind == FORK_END ? frame.records : 0;
        void *context = c->options.before_context;
        rc = context == NULL ? 0 : c->options.on_frame(context, &frame, e);
    } else {
        c->result.script = frame.script;
        if (frame.stops && c->result.stops_after == 0) {
            c->result.stops_after = frame.batch.number;
        }
        rc = c->options.on_frame == NULL ? 0 : c->options.on_frame(c->options.context, &frame, e);
    }
    return rc == 0 ? compared_rows_take(&c->rows, side, &frame, e) : rc;
}

/*
 * Return whether to read this side next. The side that has given fewer bytes goes first, so that
 * few rows are held, and their order does not depend on which fork is faster.
 */
static bool has_turn(const struct comparison *c, enum difference_side side)
{
    const struct side *s = &c->sides[side];
    const struct side *other = &c->sides[1 - side];
    return !s->has_ended && (!s->has_begun || other->has_ended || s->bytes < other->bytes ||
                             (s->bytes == other->bytes && side == DIFFERENCE_BEFORE));
}

/* Take a frame of each side that has its turn and is ready; or wait a moment. */
static int step(struct comparison *c, struct error *e)
{
    bool has_taken = false;
    int rc = 0;
    for (enum difference_side side = DIFFERENCE_BEFORE; side <= DIFFERENCE_AFTER; side++) {
        if (rc == 0 && has_turn(c, side) && fork_is_ready(c->sides[side].fork, 0)) {
            has_taken = true;
            rc = take_frame(c, side, e);
        }
    }
    if (!has_taken) {
        bool is_before = has_turn(c, DIFFERENCE_BEFORE);
        (void)fork_is_ready(c->sides[is_before ? DIFFERENCE_BEFORE : DIFFERENCE_AFTER].fork,
                            WAIT_MS);
    }
    return rc == 0 ? tell_batches(c, e) : rc;
}

/* Compare the next batch. @return 1; 0: both forks have reached the goal; or an error */
static int compare_batch(struct comparison *c, struct error *e)
{
    struct side *before = &c->sides[DIFFERENCE_BEFORE];
    struct side *after = &c->sides[DIFFERENCE_AFTER];
    int rc = 0;
    for (uint32_t i = 0; i < 2; i++) {
        c->sides[i] = (struct side){.fork = c->sides[i].fork, .earlier = c->sides[i].earlier};
    }
    while (rc == 0 && !(before->has_ended && after->has_ended)) {
        rc = step(c, e);
    }
    if (rc != 0) {
        return rc;
    }
    check(before->has_reached == after->has_reached && before->batch.index == after->batch.index);
    if (before->has_reached) {
        return 0;
    }
    c->result.first = c->result.batch_count++ == 0 ? before->batch : c->result.first;
    c->result.last = before->batch;
    rc = compared_rows_end_batch(&c->rows, &before->batch, e);
    return rc == 0 ? 1 : rc;
}

int comparison_run_to(struct comparison *c, uint64_t index, struct error *e)
{
    c->goal = index;
    int rc = fork_run_to(c->sides[DIFFERENCE_BEFORE].fork, index, e);
    rc = rc == 0 ? fork_run_to(c->sides[DIFFERENCE_AFTER].fork, index, e) : rc;
    for (rc = rc == 0 ? 1 : rc; rc == 1;) {
        rc = compare_batch(c, e);
    }
    return rc;
}

int comparison_unsend(struct comparison *c, uint32_t output, struct slice rows, struct error *e)
{
    return compared_rows_add(&c->rows, output, DIFFERENCE_UNSENT, rows, &c->result.last, e);
}

/* --- states --- */

static int tell_keys(void *context, uint64_t keys, struct error *e)
{
    return tell(context, &(struct comparison_progress){COMPARING_STATES, keys, 0}, e);
}

static int open_state(struct comparison *c, enum difference_side side, struct error *e)
{
    int rc = tell_keys(c, 0, e);
    return rc == 0 ? fork_open_state(c->sides[side].fork, &c->states.stores[side], e) : rc;
}

int comparison_compare_states(struct comparison *c, struct error *e)
{
    close_states(c);
    if (c->result.batch_count == 0) {
        return 0;
    }
    struct state_difference_options options = {c->result.script, c->span->is_from_start, tell_keys,
                                               c};
    int rc = open_state(c, DIFFERENCE_BEFORE, e);
    rc = rc == 0 ? open_state(c, DIFFERENCE_AFTER, e) : rc;
    return rc == 0 ? state_difference_count(&c->states, &options, e) : rc;
}

int comparison_each_key(struct comparison *c, uint32_t state, difference_fn fn, void *context,
                        struct error *e)
{
    return state_difference_each(&c->states, state, fn, context, e);
}

/* --- the result --- */

static bool differs(const struct comparison_result *r)
{
    bool does = false;
    for (const struct compared_output *o = r->outputs; o < r->outputs + r->output_count; o++) {
        does = does || difference_size(&o->counts) > 0 || (o->is_reshaped && o->counts.same > 0);
    }
    for (uint32_t i = 0; i < r->state_count; i++) {
        does = does || difference_size(&r->states[i].counts) > 0;
    }
    for (uint32_t i = 0; i < COMPARED_FIRST_OUTPUT; i++) {
        const struct compared_rejects *x = &r->rejects[i];
        does = does || x->before != x->after || difference_size(&x->counts) > 0;
    }
    return does;
}

int comparison_result(struct comparison *c, const struct comparison_result **result,
                      struct error *e)
{
    struct comparison_result *r = &c->result;
    int rc = compared_rows_count(&c->rows, e);
    r->rows = c->rows.difference;
    r->outputs = c->rows.outputs;
    r->output_count = c->rows.output_count;
    memcpy(r->rejects, c->rows.rejects, sizeof r->rejects);
    r->states = c->states.states;
    r->state_count = c->states.count;
    r->differs = differs(r);
    *result = r;
    return rc;
}
