#include "change/fork/forked_rows.h"

#include <inttypes.h>

#include "base/lock.h"
#include "change/fork/reach.h"
#include "job/past/blob.h"
#include "job/past/rebuilt.h"
#include "job/start/state_report.h"
#include "pipeline/output/row_view.h"

#define WAITING_BYTES ((size_t)64 << 10)

/* --- frames --- */

void forked_note(struct forked_out *out, char *text)
{
    LOCKED(&out->lock);
    texts_add(&out->notes, text);
}

static void add_notes(struct forked_out *out)
{
    LOCKED(&out->lock);
    for (uint32_t i = 0; i < out->notes.count; i++) {
        const char *text = out->notes.items[i];
        wire_add(&out->waiting, (struct wire_head){.kind = FORK_NOTE, .batch = out->batch},
                 slice_of(text));
    }
    texts_clear(&out->notes);
}

int forked_flush(struct forked_out *out, struct error *e)
{
    return wire_flush(out->fd, &out->waiting, e);
}

int forked_send(struct forked_out *out, struct wire_head head, struct slice bytes, struct error *e)
{
    add_notes(out);
    head.batch = out->batch;
    wire_add(&out->waiting, head, bytes);
    return out->waiting.size >= WAITING_BYTES ? forked_flush(out, e) : 0;
}

/* --- a script --- */

static void note_mixed_states(struct forked_out *out, const struct job *job)
{
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        OWNED_BUFFER line = {.max = WAITING_BYTES};
        if (job->states[i].outcome == STATE_MIXED && state_report_outcome(job, i, &line)) {
            forked_note(out, text_format("at --since: %.*s", (int)line.size - 1, line.data));
        }
    }
}

static void note_dropped_states(struct forked_out *out, const struct job *job)
{
    for (uint32_t i = 0; i < job->changes.dropped_count; i++) {
        const struct identity *o =
            identity_numbered(&job->changes.before, IDENTITY_STATE, job->changes.dropped[i]);
        if (identity_named(&job->identities, IDENTITY_STATE, o->identity) == NULL &&
            !identity_is_derived(o)) {
            forked_note(out, text_format("the new script has no operator for the state of \"%s\" "
                                         "(%s), and drops it",
                                         o->identity, o->line));
        }
    }
}

static uint32_t find_empties(const struct job *job, struct fork_empty *empties)
{
    const struct graph *g = job->graph;
    uint32_t count = 0;
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        if (i->category == IDENTITY_STATE && i->is_present && i->is_new &&
            !identity_is_derived(i)) {
            const struct graph_stage *s = &g->stages[i->index];
            empties[count++] = (struct fork_empty){
                .identity = i->identity,
                .label = g->operators[s->operator_id].label,
                .has_windows = s->has_windows && !s->is_endless,
            };
        }
    }
    return count;
}

int forked_send_script(struct forked_out *out, const struct forked_script *s, struct error *e)
{
    const struct job *job = &s->job;
    const struct graph *g = job->graph;
    OWNED struct fork_output *outputs = memory_zero(g->output_count, sizeof *outputs);
    OWNED struct fork_empty *empties = memory_zero(g->stage_count + 1, sizeof *empties);
    struct fork_script script = {*s->options.source, job->identities, outputs, 0,
                                 s->is_new,          empties,         0};
    for (uint32_t i = 0; i < g->output_count && g->outputs[i].operator_id != 0; i++) {
        const struct identity *id = identity_find(&job->identities, IDENTITY_OUTPUT, i);
        outputs[script.output_count++] = (struct fork_output){
            g->outputs[i], id->identity, id->number, output_ops_of(&g->outputs[i])->framing};
    }
    if (s->is_new) {
        script.empty_count = find_empties(job, empties);
        note_mixed_states(out, job);
    }
    if (s->is_new && job->options.members == NULL) {
        note_dropped_states(out, job);
    }
    OWNED_BUFFER bytes = {.max = WIRE_BYTES_MAX};
    wire_script_encode(&script, &bytes);
    return bytes.failed
               ? error_set(e, MILL_ELIMIT, "the script is too large")
               : forked_send(out, (struct wire_head){.kind = FORK_SCRIPT}, buffer_slice(&bytes), e);
}

/* --- rows --- */

/* @return the size of the row that the bytes begin with; 0: it is not whole */
static size_t row_size(enum rows_framing framing, const char *bytes, size_t size)
{
    if (framing == ROWS_LINES) {
        const char *end = memchr(bytes, '\n', size);
        return end == NULL ? 0 : (size_t)(end - bytes) + 1;
    }
    size_t at = 0;
    for (int fields = framing == ROWS_KEYED ? 2 : 1; fields > 0; fields--) {
        if (size < at + sizeof(uint32_t)) {
            return 0;
        }
        at += sizeof(uint32_t) + bytes_get_u32(bytes + at);
    }
    return at <= size ? at : 0;
}

/* Send the whole rows that `held` begins with. */
static int send_whole(struct forked_out *out, struct commit *c, struct wire_head head,
                      struct buffer *held, struct error *e)
{
    enum rows_framing framing = output_ops_of(&c->job->graph->outputs[head.output])->framing;
    size_t at = 0;
    for (size_t size = 0; (size = row_size(framing, held->data + at, held->size - at)) > 0;) {
        at += size;
        head.count++;
    }
    int rc = at > 0 ? forked_send(out, head, (struct slice){held->data, at}, e) : 0;
    if (head.kind == FORK_FAILED) { /* a later retry may use up these dead letters */
        retry_note_own(&c->retry, c->job, out->batch.number, (struct slice){held->data, at});
    }
    buffer_drop(held, at);
    return rc;
}

static int send_output(struct forked_out *out, struct commit *c, uint32_t output, struct error *e)
{
    const struct graph *g = c->job->graph;
    struct wire_head head = {.kind = FORK_ROWS, .output = output};
    if (g->outputs[output].operator_id == 0) {
        head.kind = output == g->dead_letters ? FORK_FAILED : FORK_LATE;
    }
    OWNED_BUFFER held = {.max = WIRE_BYTES_MAX};
    OWNED_ROWS_READER reader = {0};
    struct slice bytes;
    commit_open_rows(c, output, &reader);
    int rc = 0;
    while (rc == 0 && (rc = rows_reader_bytes(&reader, &bytes, e)) == 1) {
        rc = buffer_append(&held, bytes.data, bytes.size) == 0
                 ? 0
                 : error_set(e, MILL_ELIMIT, "a row is too large for a fork");
        if (rc == 0 && held.size >= WAITING_BYTES) {
            rc = send_whole(out, c, head, &held, e);
        }
    }
    return rc == 0 && held.size > 0 ? send_whole(out, c, head, &held, e) : rc;
}

static int send_fed(struct forked_out *out, const struct retry *r, struct error *e)
{
    struct wire_head head = {.kind = FORK_FED};
    for (uint32_t i = 0; i < LETTER_VERDICTS; i++) {
        head.count += i == LETTER_FED ? 0 : r->feed.verdicts[i];
    }
    return r->text.size > 0 ? forked_send(out, head, buffer_slice(&r->text), e) : 0;
}

int forked_send_rows(struct forked_out *out, struct commit *c, struct error *e)
{
    struct slice used = buffer_slice(&c->retry.used);
    int rc =
        used.size > 0 ? forked_send(out, (struct wire_head){.kind = FORK_RETRIED}, used, e) : 0;
    rc = rc == 0 ? send_fed(out, &c->retry, e) : rc;
    for (uint32_t i = 0; i < c->job->graph->output_count && rc == 0; i++) {
        const struct graph *g = c->job->graph;
        bool is_late = g->outputs[i].operator_id == 0 && i != g->dead_letters;
        rc =
            g->outputs[i].is_left_out || (is_late && g->is_partial) ? 0 : send_output(out, c, i, e);
    }
    return rc;
}

static bool has_keys(const struct graph_output *output)
{
    struct row_view *view = row_view_create(output);
    bool has = row_view_has_keys(view);
    row_view_destroy(view);
    return has;
}

int forked_send_keyed_rows(struct forked_out *out, struct commit *c, struct error *e)
{
    const struct graph *g = c->job->graph;
    int rc = 0;
    for (uint32_t i = 0; i < g->output_count && g->outputs[i].operator_id != 0 && rc == 0; i++) {
        rc = has_keys(&g->outputs[i]) && !g->outputs[i].is_left_out ? send_output(out, c, i, e) : 0;
    }
    return rc == 0 ? forked_flush(out, e) : rc;
}

/* The rows of a rebuild have no times, so an output that takes only later rows gets none. */
static int send_correction(struct forked_out *out, struct commit *c, const struct past_section *s,
                           const char *blobs, struct error *e)
{
    const struct graph *g = c->job->graph;
    bool has_letters = s->member == REBUILT_LETTERS;
    struct wire_head head = {.kind = has_letters              ? FORK_FAILED
                                     : s->kind == PAST_LISTED ? FORK_LISTED
                                                              : FORK_ROWS,
                             .output = has_letters ? g->dead_letters : s->member};
    const struct graph_output *o = &g->outputs[head.output];
    if (o->is_left_out || o->rows_from_ms != 0 || (has_letters && !g->is_partial)) {
        return 0;
    }
    if (s->bytes.size < sizeof(uint64_t)) {
        forked_note(out,
                    text_format("%s: the rebuild in batch %" PRIu64 " corrected more rows than "
                                "the past keeps, so this output may keep the rows of that rebuild",
                                o->label, out->batch.number));
        return 0;
    }
    OWNED_BUFFER rows = {.max = WIRE_BYTES_MAX};
    int rc = blob_read(blobs, bytes_get_u64(s->bytes.data), &rows, e);
    return rc == 0 ? send_whole(out, c, head, &rows, e) : rc;
}

static bool counts_rows(const struct graph *g, const struct past_section *s)
{
    return s->member != REBUILT_LETTERS && !g->outputs[s->member].is_left_out &&
           g->outputs[s->member].rows_from_ms == 0 && !has_keys(&g->outputs[s->member]);
}

/* A listed row from before the span would seem to be missing, and be sent again. */
int forked_send_corrections(struct forked_out *out, struct commit *c, const struct recorded *note,
                            uint64_t first, struct error *e)
{
    struct slice repair = past_find(note->batch, PAST_REPAIR, 0);
    uint64_t rebuilt_from = repair.size < sizeof(uint64_t) ? first : bytes_get_u64(repair.data);
    bool is_covered = first <= rebuilt_from;
    bool is_unsure = false;
    struct past_section s;
    int rc = 0;
    for (size_t at = 0; rc == 0 && past_next_section(note->batch, &at, &s);) {
        bool has_rows = s.kind == PAST_CORRECTIONS || s.kind == PAST_LISTED;
        is_unsure = is_unsure || (has_rows && !is_covered && counts_rows(c->job->graph, &s));
        if (has_rows && (is_covered || s.kind == PAST_CORRECTIONS)) {
            rc = send_correction(out, c, &s, note->blobs, e);
        }
    }
    if (is_unsure) {
        forked_note(out, text_format("the rebuild in batch %" PRIu64
                                     " has corrected rows from batch %" PRIu64
                                     " on. This span begins later, so rows without a key may be "
                                     "reported as wrong although they are right",
                                     note->batch->number, rebuilt_from));
    }
    return rc;
}

/* --- the check --- */

static char *find_cause(const struct forked_script *s)
{
    const char *version = s->driver.commit.recorded.script->version;
    if (s->driver.rerun.strikes > 0) {
        return memory_text("A function ran past its deadline this time, but not in the original "
                           "run; try again when the machine is less busy");
    }
    if (s->doubt != NULL) {
        return text_format("The cause is most likely that %s", s->doubt);
    }
    if (strcmp(version, TIDEMILL_VERSION) != 0) {
        return text_format("The cause is most likely that tidemill %s ran it, and this is %s",
                           version, TIDEMILL_VERSION);
    }
    return memory_text("Its rows depend on more than records and state: on a variable that a "
                       "function keeps between records, or on the address of a table");
}

int forked_refuse(const struct forked_script *s, const char *what, struct error *e)
{
    const struct past_batch *b = s->driver.commit.recorded.batch;
    char time[REACH_TIME_BYTES];
    OWNED char *cause = find_cause(s);
    OWNED char *text = memory_text(what); /* `what` may be the message of `e` */
    return error_set(e, MILL_EREFUSED,
                     "the past is not repeatable: when batch %" PRIu64
                     " (%s) is run again, %s. %s. Such a past cannot be compared or repaired",
                     b->number, reach_time(b->time_ms, time), text, cause);
}

/*
 * Describe how an output's rows differ from the recorded rows; NULL: they are equal. Dead letters
 * and late records are only counted, since their messages may contain addresses.
 */
static char *compare_output(const struct commit *c, uint32_t output)
{
    const struct graph *g = c->job->graph;
    const struct graph_output *o = &g->outputs[output];
    struct past_rows now = recording_rows(&c->recording, output);
    struct past_rows then = past_find_rows(c->recorded.batch, output);
    if (o->is_left_out || o->rows_from_ms != 0 || (o->operator_id == 0 && g->is_partial)) {
        return NULL;
    }
    if (o->operator_id == 0) {
        return now.count == then.count
                   ? NULL
                   : text_format("%" PRIu64 " records %s, but originally %" PRIu64 " did",
                                 now.count, output == g->dead_letters ? "fail" : "come late",
                                 then.count);
    }
    if (now.count != then.count) {
        return text_format("%s gets %" PRIu64 " rows, but originally got %" PRIu64, o->label,
                           now.count, then.count);
    }
    return now.hash == then.hash
               ? NULL
               : text_format("%s gets other rows than it got originally", o->label);
}

int forked_check(const struct forked_script *s, struct error *e)
{
    const struct commit *c = &s->driver.commit;
    for (uint32_t i = 0; i < c->job->graph->output_count; i++) {
        OWNED char *difference = compare_output(c, i);
        if (difference != NULL) {
            return forked_refuse(s, difference, e);
        }
    }
    return 0;
}
