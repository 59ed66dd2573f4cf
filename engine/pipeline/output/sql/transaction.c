#include "pipeline/output/sql/transaction.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/unicode.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/sql/column_notes.h"
#include "pipeline/output/sql/read_back.h"
#include "pipeline/output/sql/schema.h"
#include "pipeline/output/sql/statement.h"

#define ANY_ROW "SELECT 1 FROM %t LIMIT 1"

#define REFUSALS_BYTES MIB /* for one statement */
#define TRIAL_EPOCHS   32  /* new epochs that an attempt tries after an epoch whose rows all fail */

/* --- the connection, and the mark --- */

static int read_mark(struct sql_output *o, struct mark *found, struct error *e)
{
    OWNED_TEXTS row = {0};
    int rc = dialect_run(o, "SELECT store, epoch FROM tidemill_marks WHERE output = $1",
                         (const char *[]){remote_mark_name(&o->database.remote), NULL}, &row, e);
    if (rc == 0 && row.count > 0) {
        struct slice text = slice_of(row.items[0]);
        *found = mark_from_text(text, strtoull(row.items[1], NULL, 10));
    }
    return rc;
}

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    int rc = database_judge_error(&o->database, o->dialect->connect(o, e), e);
    rc = rc == 0 ? schema_check(o, &o->has_table, e) : rc;
    r->has_made = r->has_made || (rc == 0 && !o->has_table);
    rc = rc == 0 ? read_mark(o, found, e) : rc;
    /* A sync without rows creates no table, so a trouble would come back at each start. */
    bool may_have_rows = r->sync.is_full || output_syncs_itself(r->base.graph);
    rc = rc == 0 && !o->has_table && may_have_rows ? remote_note_lost(r, found, e) : rc;
    return database_connected(&o->database, found, rc);
}

/* The job may not read the table, or it is gone, which the next transaction finds out. */
static int look(struct remote *r, enum remote_content *content, struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    struct columns c;
    OWNED_TEXTS found = {0};
    columns_init(&c, &r->base.graph->settings);
    OWNED char *query = statement_build(&c, ANY_ROW);
    columns_deinit(&c);
    int rc = o->has_table ? o->dialect->run(o, query, NULL, 0, &found, e) : MILL_EIO;
    *content = rc != 0 ? CONTENT_UNKNOWN : found.count > 0 ? CONTENT_SOME : CONTENT_NONE;
    return rc == MILL_EIO || rc == MILL_EREJECTED ? 0 : database_judge_error(&o->database, rc, e);
}

static int read_mark_again(struct remote *r, struct mark *found, struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    return database_connected(&o->database, found, read_mark(o, found, e));
}

static void disconnect(struct remote *r)
{
    struct sql_output *o = (struct sql_output *)r;
    o->dialect->disconnect(o);
}

/* Begin a transaction with a statement about marks: $1 is the output, $2 and $3 are the text and
 * the epoch of `mark`, and $4 and $5 those of `next`, unless that is NULL.
 *
 * The column "store" has the whole text. A column for the id would need the right to alter a table
 * that an earlier release has made. */
static int begin_with(struct sql_output *o, const char *statement, const struct mark *mark,
                      const struct mark *next, struct texts *values, struct error *e)
{
    OWNED char *text = mark_to_text(mark);
    OWNED char *epoch = text_format("%" PRIu64, mark->epoch);
    OWNED char *next_text = next == NULL ? NULL : mark_to_text(next);
    OWNED char *next_epoch = next == NULL ? NULL : text_format("%" PRIu64, next->epoch);
    const char *parameters[] = {
        remote_mark_name(&o->database.remote), text, epoch, next_text, next_epoch, NULL};
    int rc = database_judge_error(&o->database, o->dialect->begin(o, e), e);
    return rc == 0 ? dialect_run(o, statement, parameters, values, e) : rc;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    int rc = begin_with(o,
                        "INSERT INTO tidemill_marks (output, store, epoch) VALUES ($1, $2, $3) "
                        "ON CONFLICT (output) DO UPDATE SET store = $2, epoch = $3",
                        mark, NULL, NULL, e);
    return rc == 0 ? dialect_run(o, "COMMIT", NULL, NULL, e) : rc;
}

/* One statement without a transaction, so an instance that freezes holds no lock. */
static int swap_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    OWNED_TEXTS changed = {0};
    OWNED char *text = mark_to_text(mark);
    OWNED char *epoch = text_format("%" PRIu64, mark->epoch);
    OWNED char *old_text = mark_to_text(&r->mark);
    OWNED char *old_epoch = text_format("%" PRIu64, r->mark.epoch);
    const char *parameters[] = {remote_mark_name(r), text, epoch, old_text, old_epoch, NULL};
    int rc =
        dialect_run((struct sql_output *)r,
                    "INSERT INTO tidemill_marks AS m (output, store, epoch) "
                    "VALUES ($1, $2, $3) ON CONFLICT (output) DO UPDATE "
                    "SET store = $2, epoch = $3 WHERE m.store = $4 AND m.epoch = $5 RETURNING 1",
                    parameters, &changed, e);
    return rc == 0 && changed.count == 0 ? remote_mark_changed(r, e) : rc;
}

/* All shards of a cluster keep their columns in the mark that has the output's own name.
 * @param written  gets the mark's columns, unless the mark is not as expected */
static int advance_mark(struct sql_output *o, const struct mark *next, struct texts *written,
                        struct error *e)
{
    const struct remote *r = &o->database.remote;
    int rc = begin_with(o,
                        "UPDATE tidemill_marks SET store = $4, epoch = $5 "
                        "WHERE output = $1 AND store = $2 AND epoch = $3 RETURNING columns",
                        &r->mark, next, written, e);
    if (rc != 0 || written->count == 0 || strcmp(remote_mark_name(r), r->name) == 0) {
        return rc;
    }
    texts_clear(written);
    return dialect_run(o, "SELECT columns FROM tidemill_marks WHERE output = $1",
                       (const char *[]){r->name, NULL}, written, e);
}

static int back_out(struct sql_output *o, const struct mark *next, struct error *e)
{
    struct mark found = {0};
    int rc = dialect_run(o, "ROLLBACK", NULL, NULL, e);
    rc = rc == 0 ? read_mark(o, &found, e) : rc;
    return rc == 0 ? database_judge_mark(&o->database, &found, next, e) : rc;
}

/* --- rows --- */

struct transaction {
    struct sql_output *output;
    uint64_t epoch; /* of the row batch */
    uint64_t rows;
    uint64_t stuck_epoch;  /* the table took no row of this epoch, so the rest is a trial; or 0 */
    enum row_proof needed; /* the proof that would put the blame on that epoch's rows */
    char reason[ROW_REASON_BYTES];
    struct columns columns;
    struct row_batch row_batch;
    bool is_first; /* the output has never written a row; unknown in a cluster, so false */
};

/* Writes each character beyond ASCII as an escape, with a doubled backslash, so the escape survives
 * when the list is decoded. @param text  UTF-8 */
static void add_as_ascii(const char *text, struct buffer *into)
{
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0';) {
        unsigned more = (unsigned)(*at >= 0xc0) + (*at >= 0xe0) + (*at >= 0xf0);
        unsigned code = *at++ & (more == 0 ? 0x7fU : 0x3fU >> more);
        for (; utf8_continues((char)*at); at++) {
            code = code << 6 | (*at & 0x3fU);
        }
        if (code > 0xffff) {
            (void)!buffer_printf(into, "\\\\u%04x", 0xd7c0 + (code >> 10));
            code = 0xdc00 + (code & 0x3ff);
        }
        (void)!buffer_printf(into, more == 0 ? "%c" : "\\\\u%04x", code);
    }
    check(buffer_append_byte(into, '\0') == 0 && !into->failed);
}

static int insert_refusals(struct sql_output *o, struct buffer *list, struct error *e)
{
    OWNED char *statement = text_format(
        "INSERT INTO tidemill_refused (output, epoch, reason, data) SELECT value ->> 'output', "
        "CAST(value ->> 'epoch' AS bigint), value ->> 'reason', value ->> 'data' FROM %s",
        o->dialect->elements);
    check(buffer_append(list, "]", sizeof "]") == 0);
    OWNED_BUFFER ascii = {.max = INT32_MAX};
    OWNED_TEXTS narrow = {0};
    int rc =
        o->dialect->is_narrow == NULL ? 0 : dialect_run(o, o->dialect->is_narrow, NULL, &narrow, e);
    if (narrow.count > 0) {
        add_as_ascii(list->data, &ascii);
    }
    const char *parameters[] = {narrow.count > 0 ? ascii.data : list->data, NULL};
    rc = rc == 0 ? dialect_run(o, statement, parameters, NULL, e) : rc;
    buffer_clear(list);
    return rc;
}

static int keep_refused(struct transaction *t, struct error *e)
{
    OWNED_BUFFER list = {.max = ROW_TEXT_BYTES_MAX};
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < t->row_batch.count; i++) {
        const struct row_batch_row *row = &t->row_batch.rows[i];
        if (row->refusal != NULL) {
            json_add_text(&list, list.size == 0 ? "[" : ",");
            database_describe_refused(&t->output->database, t->epoch, row->bytes, row->refusal,
                                      &list);
            database_note_refused(&t->output->database, row->refusal);
            rc = list.size >= REFUSALS_BYTES ? insert_refusals(t->output, &list, e) : 0;
        }
    }
    return rc == 0 && list.size > 0 ? insert_refusals(t->output, &list, e) : rc;
}

/* Types are unknown until there are rows. If no row of the first row batch fits, the script is
 * wrong. */
static int check_types(struct transaction *t, struct error *e)
{
    bool is_wrong = t->is_first && t->row_batch.misfits == t->row_batch.count;
    t->is_first = false;
    return is_wrong ? error_set(e, MILL_EREJECTED,
                                "none of the first rows fits the table; change the table or the "
                                "options, and start again: %s",
                                t->row_batch.rows[0].refusal)
                    : 0;
}

/* Before rows are blamed, checks that the table still takes the statements. Earlier successes are
 * not enough: a privilege may have been revoked since, and a delete needs its own privilege. */
static int check_blame(struct transaction *t, struct error *e)
{
    uint32_t refused = 0;
    bool deletes = false;
    for (uint32_t i = 0; i < t->row_batch.count; i++) {
        const struct row_batch_row *row = &t->row_batch.rows[i];
        refused += row->refusal != NULL;
        deletes = deletes || (row->refusal != NULL && row->deletes && row->key != 0);
    }
    return refused > t->row_batch.misfits
               ? schema_check_statements(t->output, &t->columns, deletes, e)
               : 0;
}

static void report_losses(const struct transaction *t)
{
    const char *label = t->output->database.remote.base.graph->label;
    if (t->row_batch.contested != NULL) {
        OWNED char *topic = text_format("two values in %s", label);
        log_warn_once(topic,
                      "%s: a row has two values for the column \"%s\", and only the first is "
                      "written; the key of a pair comes before the fields",
                      label, t->row_batch.contested->name.data);
    }
    if (t->row_batch.losses.rounded != NULL) {
        OWNED char *topic = text_format("digits in %s", label);
        doubts_note(topic,
                    "%s: the column \"%s\" keeps about 16 digits of a number, and one has more; "
                    "a column of text keeps them all: give it the type \"string\" in `columns`",
                    label, t->row_batch.losses.rounded->name.data);
    }
    if (t->row_batch.losses.as_text != NULL) {
        OWNED char *topic = text_format("decimal texts in %s", label);
        doubts_note(
            topic,
            "%s: a decimal has more than 15 digits, so the column \"%s\" keeps it as a text, "
            "which SQL treats as greater than any number; round it, as in d:round(4), "
            "or give the column the type \"number\" or \"string\" in `columns`",
            label, t->row_batch.losses.as_text->name.data);
    }
}

/* A row that deletes has only its key, so it tells nothing about the other columns. */
static void count_filling_rows(struct unfilled_columns *u, const struct row_batch *b)
{
    for (uint32_t i = 0; !u->is_over && i < b->count; i++) {
        u->row_count += !b->rows[i].deletes && b->rows[i].refusal == NULL;
    }
}

static int write_row_batch(struct transaction *t, struct error *e)
{
    struct sql_output *o = t->output;
    count_filling_rows(&o->database.remote.unfilled, &t->row_batch);
    row_batch_finish(&t->row_batch);
    report_losses(t);
    bool has_rows = t->row_batch.misfits < t->row_batch.count;
    int rc = has_rows ? schema_provide(o, &t->columns, e) : 0;
    if (rc == 0 && has_rows) {
        rc = database_judge_error(&o->database, o->dialect->write(o, &t->row_batch, e), e);
        column_notes_report(&t->columns, o->database.remote.base.graph->label);
    }
    if (rc == 0 && o->search.needed != PROOF_NONE && t->stuck_epoch == 0) {
        t->stuck_epoch = t->epoch;
        t->needed = o->search.needed;
        o->search.is_stuck = true;
        snprintf(t->reason, sizeof t->reason, "%.*s", ROW_REASON_BYTES - 1, e->message);
    }
    if (rc == 0 && t->stuck_epoch == 0) {
        rc = check_types(t, e);
        rc = rc == 0 ? check_blame(t, e) : rc;
        rc = rc == 0 ? keep_refused(t, e) : rc;
    }
    row_batch_clear(&t->row_batch);
    return rc;
}

static bool has_found_proof(const struct transaction *t)
{
    return t->stuck_epoch != 0 && t->output->search.proof >= t->needed;
}

/* Rows that wait were made by an earlier script, so an edit must not lift their check of keys. */
static void recall_checks(struct transaction *t, const struct manifest *m, struct arena *arena)
{
    struct settings then;
    struct row_batch *b = &t->row_batch;
    bool has_settings = m->name.size > 0 && settings_decode(m->name, arena, &then);
    b->checked_then = has_settings ? settings_text(&then, "checked_keys") : NULL;
    b->prefers_fields = b->checked_then != NULL && *b->checked_then != '\0' &&
                        !t->output->database.remote.base.graph->is_keyed;
}

/* A row batch has rows of one epoch, so what the table gets does not depend on the backlog. */
static int write_epoch(struct transaction *t, struct publication one, struct error *e)
{
    struct outbox_rows rows;
    struct slice row;
    OWNED_ARENA arena = {0};
    recall_checks(t, one.manifest, &arena);
    one.next = NULL;
    t->epoch = one.manifest->epoch;
    t->rows += one.manifest->row_count;
    int rc = outbox_rows_open(&rows, &one, e);
    while (rc == 0 && !has_found_proof(t) && (rc = outbox_rows_next(&rows, &row, e)) == 1) {
        row_batch_add(&t->row_batch, row);
        rc = row_batch_is_full(&t->row_batch) ? write_row_batch(t, e) : 0;
    }
    rc = rc == 0 && t->row_batch.count > 0 ? write_row_batch(t, e) : rc;
    outbox_rows_close(&rows);
    return rc;
}

static struct sql_trial *trial_of(struct sql_output *o)
{
    const struct remote_shared *shared = o->database.remote.shared;
    return &o->trials[shared != NULL ? shared->shard : 0];
}

/* Tries the epochs that no attempt has tried yet, and retries one older epoch in rotation. */
static int try_later_epochs(struct transaction *t, const struct publication *p, struct error *e)
{
    struct sql_trial *trial = trial_of(t->output);
    uint64_t tried = trial->tried_epoch;
    uint64_t in_turn = trial->retried_epoch;
    uint32_t left = TRIAL_EPOCHS;
    int rc = 0;
    trial->retried_epoch = 0;
    for (; rc == 0 && p != NULL && left > 0 && !has_found_proof(t); p = p->next) {
        uint64_t epoch = p->manifest->epoch;
        if (epoch > tried) {
            trial->tried_epoch = epoch;
            left--;
        } else if (epoch > in_turn && trial->retried_epoch == 0) {
            trial->retried_epoch = epoch;
        } else {
            continue;
        }
        rc = write_epoch(t, *p, e);
    }
    return rc;
}

static int write_epochs(struct transaction *t, const struct publication *p, struct error *e)
{
    int rc = 0;
    row_batch_init(&t->row_batch, &t->columns, p->manifest->is_keyed);
    t->row_batch.keeps_digits = t->output->dialect->keeps_digits;
    for (; rc == 0 && p != NULL && t->stuck_epoch == 0; p = p->next) {
        rc = write_epoch(t, *p, e);
    }
    rc = rc == 0 && t->stuck_epoch != 0 ? try_later_epochs(t, p, e) : rc;
    row_batch_deinit(&t->row_batch);
    if (rc == 0) {
        struct remote *r = &t->output->database.remote;
        column_notes_unfilled(&t->columns, &r->unfilled, r->base.graph->label);
        if (r->base.graph->is_keyed) {
            column_notes_keys(&t->columns, &r->unfilled, r->base.graph->label);
        }
    }
    return rc;
}

/* Notes whether the table has rows. An upsert needs the right to read its key, which is enough for
 * this query. */
static int note_used(struct transaction *t, const char *written, struct error *e)
{
    OWNED_TEXTS found = {0};
    OWNED char *statement = statement_build(&t->columns, ANY_ROW);
    int rc = t->columns.has_table ? dialect_run(t->output, statement, NULL, &found, e) : 0;
    struct remote *r = &t->output->database.remote;
    /* After --fresh or a restore, the rows may be the job's own. The mark has columns then. */
    rc = rc == 0 && found.count > 0 && *written == '\0' ? remote_note_made(r, false, e) : rc;
    return rc == 0 ? remote_note_used(r, found.count > 0, e) : rc;
}

/* The mark remembers the written columns. Otherwise it would depend on the other rows of an epoch
 * whether a row without a field clears the column. */
static int write_rows(struct transaction *t, const struct publication *p, const char *written,
                      struct error *e)
{
    struct sql_output *o = t->output;
    const struct remote *r = &o->database.remote;
    columns_init(&t->columns, &r->base.graph->settings);
    int rc = schema_read(o, &t->columns, written, e);
    rc = rc == 0 && t->is_first && t->columns.key_count > 0 ? note_used(t, written, e) : rc;
    rc = rc == 0 ? write_epochs(t, p, e) : rc;
    o->has_table = t->columns.has_table;
    OWNED char *now = columns_written(&t->columns);
    columns_deinit(&t->columns);
    if (rc == 0 && strcmp(now, written) != 0) {
        OWNED_TEXTS changed = {0};
        rc = dialect_run(o,
                         "UPDATE tidemill_marks SET columns = $2 "
                         "WHERE output = $1 AND columns IN ($2, $3) RETURNING 1",
                         (const char *[]){r->name, now, written, NULL}, &changed, e);
        rc = rc == 0 && changed.count == 0 ? remote_mark_changed(r, e) : rc;
    }
    return rc;
}

static int commit(struct transaction *t, const struct mark *next, struct error *e)
{
    struct sql_output *o = t->output;
    if (o->search.proof < o->search.assumed) {
        return error_set(e, MILL_EDOWN, "the table has stopped taking rows");
    }
    database_committing(&o->database, next, t->rows);
    int rc = dialect_run(o, "COMMIT", NULL, NULL, e);
    if (rc == 0) {
        database_committed(&o->database);
        o->search.is_stuck = false;
        trial_of(o)->tried_epoch = 0;
    }
    return rc;
}

/* Runs one transaction. @param assumed  as in struct row_search
 * @return 0; an error; or 1: begin again, with the proof that was found */
static int transact(struct sql_output *o, const struct publication *p, enum row_proof assumed,
                    struct error *e)
{
    struct remote *r = &o->database.remote;
    struct transaction t = {.output = o, .is_first = r->mark.epoch == 0 && r->shared == NULL};
    struct mark next = remote_mark_after(r, remote_last_manifest(r, p), MARK_ALL_ROWS);
    OWNED_TEXTS written = {0};
    o->database.open = (struct database_rows){0};
    o->search.proof = o->search.needed = PROOF_NONE;
    o->search.assumed = assumed;
    int rc = advance_mark(o, &next, &written, e);
    if (rc == 0 && written.count == 0) {
        return back_out(o, &next, e);
    }
    rc = rc == 0 ? write_rows(&t, p, written.items[0], e) : rc;
    if (rc != 0 || t.stuck_epoch == 0) {
        return rc == 0 ? commit(&t, &next, e) : rc;
    }
    if (has_found_proof(&t)) {
        error_clear(e);
        rc = dialect_run(o, "ROLLBACK", NULL, NULL, e);
        return rc == 0 ? 1 : rc;
    }
    error_set(e, MILL_EIO, "%s", t.reason);
    return database_blame_target(&o->database, t.stuck_epoch, e);
}

/* A transaction begins again only with a stronger proof, so at most twice. */
static int send_epochs(struct remote *r, const struct publication *p, uint64_t skipped,
                       struct error *e)
{
    (void)skipped;
    struct sql_output *o = (struct sql_output *)r;
    int rc = transact(o, p, PROOF_NONE, e);
    while (rc == 1) {
        rc = transact(o, p, o->search.proof, e);
    }
    return rc;
}

const struct remote_ops transaction_ops = {
    .connect = connect_to,
    .put_mark = put_mark,
    .send = send_epochs,
    .disconnect = disconnect,
    .read_mark = read_mark_again,
    .swap_mark = swap_mark,
    .takes_many = true,
    .look = look,
    .reader = &read_back_reader,
};
