#include "change/fork/forked_earlier.h"

#include <inttypes.h>

#include "change/fork/reach.h"
#include "pipeline/source/source_earlier.h"

struct earlier {
    struct forked *fork;
    const struct recorded *first;
    struct source_earlier *sources[LIMIT_SOURCES_MAX]; /* NULL: not needed, or read to its end */
    char *missing;                                     /* or NULL */
    bool has_gap;
    struct watermark marks[LIMIT_EVENT_TIMES_MAX]; /* of the checkpoint */
    struct past_batch batch;
    uint64_t records;
    uint64_t failed;
};

static struct times *times_of(const struct earlier *x)
{
    return &x->fork->now->driver.commit.times;
}

/* Return the strongest need that the past is too short for; or NULL. A need of all batches comes
 * before one of a time. */
static const struct rebuild_need *find_short(const struct rebuild_scope *s)
{
    const struct rebuild_need *found = NULL;
    for (const struct rebuild_need *n = s->needs; n < s->needs + s->need_count; n++) {
        if (n->is_short && (found == NULL || n->strength > found->strength ||
                            (n->strength == found->strength && n->kind == NEED_BATCH))) {
            found = n;
        }
    }
    return found;
}

static int open_sources(struct earlier *x, struct error *e)
{
    struct job *job = &x->fork->now->job;
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->source_count && rc == 0; i++) {
        if (!graph_reads_source(job->graph, i)) {
            continue;
        }
        rc = source_earlier_open(job->sources[i], job->data->store, &x->sources[i], e);
        const char *missing = rc == 0 ? source_earlier_missing(x->sources[i]) : NULL;
        if (missing != NULL) {
            OWNED char *before = x->missing;
            x->missing =
                before == NULL ? memory_text(missing) : text_format("%s; %s", before, missing);
            x->has_gap = x->has_gap || source_earlier_has_gap(x->sources[i]);
        }
    }
    return rc;
}

/* --- input that is gone --- */

static int refuse(const struct earlier *x, const struct rebuild_need *need, struct error *e)
{
    const struct past_batch *b = x->first->batch;
    char begins[REACH_TIME_BYTES];
    char time[REACH_TIME_BYTES];
    OWNED char *from = need->kind == NEED_BATCH
                           ? text_format("from batch %" PRId64 " on", need->from)
                           : text_format("with times from %s on", reach_time(need->from, time));
    return error_set(e, MILL_EREFUSED,
                     "\"%s\" needs the records %s. The past begins with batch %" PRIu64
                     " (%s), and not all input before it can be read again: %s",
                     rebuild_plan_name(x->fork->rebuild, need->state), from, b->number,
                     reach_time(b->time_ms, begins), x->missing);
}

/* Go on with the past alone. The states remember that, for their next rebuild. */
static void begin_late(struct earlier *x)
{
    struct rebuild_plan *plan = x->fork->rebuild;
    struct identity_set *sets[] = {&plan->members, &x->fork->now->job.identities};
    uint64_t first = x->first->batch->number;
    for (uint32_t i = 0; i < plan->scope.need_count; i++) {
        const struct rebuild_need *n = &plan->scope.needs[i];
        for (size_t k = 0; k < 2 && n->is_short && n->strength == NEED_WISHED && n->born == 0;
             k++) {
            const struct identity *state = identity_numbered(sets[k], IDENTITY_STATE, n->state);
            sets[k]->items[state - sets[k]->items].history.since = first;
        }
        if (n->is_short) {
            forked_note(&x->fork->out,
                        text_format("\"%s\" lacks the records before batch %" PRIu64 ": %s",
                                    rebuild_plan_name(plan, n->state), first,
                                    x->missing != NULL ? x->missing : "the past begins there"));
        }
    }
}

/* Whether the oldest input that is left may be old enough. A kept state would lack the rest. */
static bool may_be_enough(const struct earlier *x, const struct rebuild_need *need)
{
    const struct rebuild_scope *s = &x->fork->rebuild->scope;
    bool may = need->kind == NEED_EVENT_TIME && !x->has_gap;
    for (uint32_t i = 0; i < s->need_count; i++) {
        may = may && s->needs[i].born == 0;
    }
    return may;
}

/* After the oldest input was read: refuse if a state needs earlier times. */
static int check_times(const struct earlier *x, struct error *e)
{
    const struct rebuild_scope *s = &x->fork->rebuild->scope;
    for (const struct rebuild_need *n = s->needs; n < s->needs + s->need_count; n++) {
        for (uint32_t i = 0; i < s->event_count && n->is_short && n->strength == NEED_REQUIRED;
             i++) {
            int64_t oldest_ms = times_of(x)->marks[i].basis.believed.time_ms;
            if ((n->events >> i & 1) != 0 &&
                (oldest_ms == WATERMARK_NONE || oldest_ms >= n->from)) {
                return refuse(x, n, e);
            }
        }
    }
    return 0;
}

/* --- running --- */

static int empty_states(struct earlier *x, struct error *e)
{
    static const struct slice all[] = {{"\0", 1}, {"\xff\xff\xff", 3}};
    struct times *t = times_of(x);
    OWNED_BATCH *batch = store_batch_create();
    store_batch_remove_range(batch, STORE_STATE, all[0], all[1]);
    store_batch_remove_range(batch, STORE_PARTS, all[0], all[1]);
    for (uint32_t i = 0; i < t->count; i++) {
        watermark_follow(&x->marks[i], &t->marks[i]);
        watermark_reset(&t->marks[i]);
        t->given[i] = (struct times_given){true, WATERMARK_NONE, WATERMARK_NONE};
    }
    return store_write(x->fork->data.store, batch, false, e);
}

/* Make x->batch a batch without input, at the time before the span's first. */
static void begin_batch(struct earlier *x)
{
    const struct past_batch *first = x->first->batch;
    struct past_section s;
    past_batch_copy(&x->batch, first);
    buffer_clear(&x->batch.sections);
    x->batch.clock_ms -= first->previous_ms > 0 ? first->time_ms - first->previous_ms : 0;
    x->batch.time_ms = first->previous_ms > 0 ? first->previous_ms : first->time_ms;
    x->batch.previous_ms = x->batch.time_ms;
    x->batch.elapsed_ms = 0;
    x->batch.kind = EPOCH_REGULAR;
    x->batch.closes_all = false;
    for (size_t at = 0; past_next_section(first, &at, &s);) {
        if (s.kind == PAST_TABLE) {
            past_add(&x->batch, s.kind, s.member, s.bytes);
        }
    }
}

/* @return 1: x->batch has got input; 0: all is read */
static int add_input(struct earlier *x, struct error *e)
{
    const struct job *job = &x->fork->now->job;
    int has_input = 0;
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        OWNED_BUFFER section = {.max = PAST_RECORD_BYTES_MAX};
        int rc =
            x->sources[i] == NULL
                ? 0
                : source_earlier_next(x->sources[i], job->graph->options.batch_bytes, &section, e);
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            past_add(&x->batch, PAST_INPUT, job->sources[i]->store_id, buffer_slice(&section));
            has_input = 1;
        } else {
            source_earlier_close(x->sources[i]);
            x->sources[i] = NULL;
        }
    }
    return has_input;
}

static int run_batch(struct earlier *x, struct error *e)
{
    struct commit *c = &x->fork->now->driver.commit;
    c->recorded = (struct recorded){&x->batch, x->first->script, x->first->blobs};
    int rc = forked_drive(x->fork, e);
    error_clear(&x->fork->now->driver.fault);
    x->records += c->record.records;
    x->failed += c->totals.errors;
    return rc == 0 ? forked_send_keyed_rows(&x->fork->out, c, e) : rc;
}

/* Close the windows that were closed at the checkpoint, and go on with its watermarks. */
static int close_windows(struct earlier *x, struct error *e)
{
    const struct rebuild_scope *s = &x->fork->rebuild->scope;
    struct times *t = times_of(x);
    for (uint32_t i = 0; i < t->count; i++) {
        if (!s->events[i].is_changed) {
            t->given[i] = (struct times_given){true, x->marks[i].now_ms, x->marks[i].earned_ms};
        }
    }
    int rc = run_batch(x, e);
    for (uint32_t i = 0; i < t->count; i++) {
        if (!s->events[i].is_changed) {
            watermark_follow(&t->marks[i], &x->marks[i]);
        }
        for (uint32_t k = 0; k < t->marks[i].count; k++) {
            t->marks[i].partitions[k].is_dirty = true; /* the store has lost it */
        }
    }
    return rc;
}

static int read_all(struct earlier *x, struct error *e)
{
    int rc = empty_states(x, e);
    for (bool is_oldest = true; rc == 0; is_oldest = false) {
        begin_batch(x);
        int has_input = add_input(x, e);
        rc = has_input == 1 ? run_batch(x, e) : has_input;
        rc = rc == 0 && is_oldest && x->missing != NULL ? check_times(x, e) : rc;
        if (has_input == 0) {
            break;
        }
    }
    rc = rc == 0 ? close_windows(x, e) : rc;
    if (rc == 0) {
        forked_note(
            &x->fork->out,
            text_format("%" PRIu64 " records from before the past were read again, and %" PRIu64
                        " of them failed. They ran as if they had come at once: none "
                        "was late, no time passed, and only outputs with keys get their rows",
                        x->records, x->failed));
    }
    return rc;
}

static int run(struct earlier *x, struct error *e)
{
    const struct rebuild_need *need = find_short(&x->fork->rebuild->scope);
    int rc = need != NULL && need->strength > NEED_KEPT_PAST ? open_sources(x, e) : 0;
    if (rc != 0 || need == NULL) {
        return rc;
    }
    if (need->strength == NEED_KEPT_PAST || (need->strength == NEED_WISHED && x->missing != NULL)) {
        begin_late(x);
        return 0;
    }
    return x->missing == NULL || may_be_enough(x, need) ? read_all(x, e) : refuse(x, need, e);
}

int forked_earlier_run(struct forked *f, const struct recorded *first, struct error *e)
{
    const struct rebuild_scope *s = &f->rebuild->scope;
    struct earlier x = {.fork = f, .first = first};
    past_batch_init(&x.batch);
    for (uint32_t i = 0; i < s->event_count; i++) {
        if (s->events[i].is_changed && !s->is_whole) {
            watermark_reset(&times_of(&x)->marks[i]);
        }
    }
    int rc = run(&x, e);
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        source_earlier_close(x.sources[i]);
    }
    for (uint32_t i = 0; i < s->event_count; i++) {
        watermark_deinit(&x.marks[i]);
    }
    past_batch_deinit(&x.batch);
    memory_free(x.missing);
    return rc;
}

int forked_earlier_forget(struct forked *f, const struct past_batch *b, struct error *e)
{
    struct rebuild_scope *s = &f->rebuild->scope;
    OWNED_BATCH *batch = store_batch_create();
    for (struct rebuild_state *x = s->states; x < s->states + s->state_count; x++) {
        bool begins = x->is_built && x->since > 0 && x->since <= b->number;
        if (begins && b->index > f->start.first) {
            job_remove_state(batch, x->number);
        }
        x->since = begins ? 0 : x->since;
    }
    return store_batch_bytes(batch) > 0 ? store_write(f->data.store, batch, false, e) : 0;
}
