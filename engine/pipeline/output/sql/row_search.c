#include "pipeline/output/sql/row_search.h"

#include <stdio.h>

#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/output/row_counts.h"

/* A pipeline of single rows costs the server more than halving, but waits for the server only once.
 * It is used for the last few rows, and for whole tries if faults are less than DENSE_GAP rows
 * apart. */
#define FEW_ROWS   8
#define DENSE_ROWS 128
#define DENSE_GAP  160

/* A large range that fails may have many bad rows, and then its half fails too. So the tries in it
 * begin small, and double. Likewise, a long time without faults says little once faults have
 * begun. */
#define FIRST_ROWS 512
#define GAP_MAX    16384

/* Each probe that fails is a line in the server's log. */
#define FIRST_PROBES 1000
#define LATER_PROBES 16

struct search {
    struct row_search *state;
    struct halving *halving;
    const struct row_writer *writer;
    struct row_batch *row_batch;
    enum row_proof wanted;
    uint64_t failed_at;            /* the first row of the last try that has failed */
    char reason[ROW_REASON_BYTES]; /* of the last single row that has failed, apart from probes */
};

static enum row_proof proof_of(const struct row_batch_row *rows, uint64_t count)
{
    enum row_proof proof = PROOF_NONE;
    for (uint64_t i = 0; i < count && proof != PROOF_WRITE; i++) {
        if (rows[i].refusal == NULL) {
            proof = rows[i].deletes ? PROOF_DELETE : PROOF_WRITE;
        }
    }
    return proof;
}

static enum halving_outcome note_success(struct search *s, uint64_t first, uint64_t count)
{
    enum row_proof proof = proof_of(s->row_batch->rows + first, count);
    s->state->proof = proof > s->state->proof ? proof : s->state->proof;
    return proof != PROOF_NONE && proof >= s->wanted ? HALVING_TAKEN : HALVING_IGNORED;
}

static void note(struct search *s, struct halving_step step, int rc, const char *reason)
{
    if (rc == 0) {
        halving_note(s->halving, step, note_success(s, step.first, step.count));
        return;
    }
    s->failed_at = s->halving->done;
    if (step.action == HALVING_SEND && step.count == 1) {
        snprintf(s->reason, sizeof s->reason, "%s", reason);
    }
    halving_note(s->halving, step, rc == MILL_EREJECTED ? HALVING_REFUSED : HALVING_FAILED);
}

static void keep(struct search *s)
{
    row_batch_refuse(s->row_batch, &s->row_batch->rows[s->halving->done], s->reason,
                     strstr(s->reason, "(SQLSTATE 22") != NULL);
    halving_kept(s->halving);
    s->halving->gap = min_u64(s->halving->gap, GAP_MAX);
}

/* Shortens the statements after a timeout. A single row is never blamed for a timeout: the server
 * may be busy, or another client may hold a lock. */
static int shrink(struct search *s, uint64_t count, struct error *e)
{
    s->halving->rows_max = count == 1 ? s->writer->rows_max : (count + 3) / 4;
    return count == 1 ? e->code = MILL_EDOWN : 0;
}

static int try_at_once(struct search *s, struct halving_step step, struct error *e)
{
    uint32_t named = UINT32_MAX;
    int rc = s->writer->write(s->writer->context, s->row_batch->rows + step.first,
                              (uint32_t)step.count, step.action == HALVING_PROBE, &named, e);
    if (rc == MILL_ELIMIT) {
        return shrink(s, step.count, e);
    }
    if (rc == MILL_EDOWN && strstr(e->message, "(option timeout)") != NULL) {
        shrink(s, step.count, e);
    }
    if (rc != 0 && rc != MILL_EREJECTED && rc != MILL_EIO) {
        return rc;
    }
    note(s, step, rc, e->message);
    if (named != UINT32_MAX) {
        halving_hint(s->halving, step.first + named);
    }
    return 0;
}

/* Tries rows one by one, in a pipeline. They have failed together, so a row that fails here fails
 * for the second time. If such a row is not known to be at fault, no row that counts was written,
 * and the remaining rows can be tried again. */
static int try_singly(struct search *s, uint64_t count, struct error *e)
{
    const struct row_writer *w = s->writer;
    uint64_t first = s->halving->done;
    OWNED int *codes = memory_zero(count, sizeof *codes);
    OWNED_TEXTS reasons = {0};
    int rc = 0;
    for (uint64_t i = 0; rc == 0 && i < count; i++) {
        rc = w->queue(w->context, &s->row_batch->rows[first + i], e);
    }
    for (uint64_t i = 0; rc == 0 && i < count; i++) {
        codes[i] = w->collect(w->context, &s->row_batch->rows[first + i], e);
        texts_add(&reasons, codes[i] == 0 ? NULL : memory_text(e->message));
        if (codes[i] == 0) {
            s->halving->has_success |= note_success(s, first + i, 1) == HALVING_TAKEN;
        } else if (codes[i] != MILL_EREJECTED && codes[i] != MILL_EIO) {
            rc = codes[i] == MILL_ELIMIT ? shrink(s, 1, e) : codes[i];
        }
    }
    for (uint64_t i = 0; rc == 0 && i < count && s->halving->done == first + i; i++) {
        note(s, (struct halving_step){HALVING_SEND, first + i, 1}, codes[i], reasons.items[i]);
        if (halving_next(s->halving).action == HALVING_KEEP) {
            keep(s);
        }
    }
    return rc;
}

static int try_rows(struct search *s, struct halving_step step, struct error *e)
{
    const struct halving *h = s->halving;
    if (step.action == HALVING_PROBE || s->writer->queue == NULL) {
        return try_at_once(s, step, e);
    }
    uint64_t failed = halving_suspects(h);
    bool is_dense = h->gap > 0 && h->gap < DENSE_GAP && h->run < DENSE_GAP;
    if (failed > 1 && failed <= (is_dense ? DENSE_ROWS : FEW_ROWS)) {
        return try_singly(s, failed, e);
    }
    if (s->state->is_stuck && !h->has_success && h->done == 0) {
        step.count = 1;
    } else if (failed == 0 && is_dense) {
        step.count = min_u64(min_u64(DENSE_ROWS, h->rows_max), h->count - h->done);
    } else if (failed > 0 && h->suspect == 0) {
        step.count = min_u64(step.count, FIRST_ROWS + h->done - s->failed_at);
    }
    return try_at_once(s, step, e);
}

/* Statements that were shortened grow again slowly, since each statement that times out wastes its
 * time. */
static void begin(struct search *s)
{
    struct halving *h = s->halving;
    uint64_t grown = h->rows_max + h->rows_max / 32 + 1;
    h->rows_max = h->rows_max == 0 ? s->writer->rows_max : min_u64(grown, s->writer->rows_max);
    h->probes_max = s->state->is_stuck ? LATER_PROBES : FIRST_PROBES;
    h->can_undo = true;
    halving_begin(h, s->row_batch->count);
    s->wanted = proof_of(s->row_batch->rows, s->row_batch->count);
    h->has_success = s->state->proof >= s->wanted || s->state->assumed >= s->wanted;
}

int row_search_write(struct row_search *state, const struct row_writer *writer,
                     struct row_batch *row_batch, struct error *e)
{
    struct search s = {
        .state = state, .halving = &state->halving, .writer = writer, .row_batch = row_batch};
    int rc = 0;
    begin(&s);
    while (rc == 0) {
        struct halving_step step = halving_next(s.halving);
        if (step.action == HALVING_DONE) {
            error_clear(e);
            return 0;
        }
        if (step.action == HALVING_STUCK) {
            state->needed = s.wanted;
            error_set(e, MILL_EIO, "%s", s.reason);
            return 0;
        }
        if (step.action == HALVING_KEEP) {
            keep(&s);
        } else {
            rc = try_rows(&s, step, e);
        }
    }
    return rc;
}
