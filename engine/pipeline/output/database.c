#include "pipeline/output/database.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/row_fields.h"

/* Counts the rows of the unanswered COMMIT if the target's mark shows that it succeeded. */
static void count_if_committed(struct database *d, const struct mark *found)
{
    const struct database_rows *rows = &d->committing;
    struct remote *r = &d->remote;
    if (rows->sent + rows->refused > 0 && mark_equals(found, &rows->mark)) {
        /* First, so that no reader of the counts sees too large a share of refused rows. */
        row_counts_add_sent(&r->counts, r->base.graph, rows->sent);
        row_counts_add_refused(&r->counts, r->base.graph, rows->refused, rows->reason,
                               "tidemill_refused");
        d->committing = (struct database_rows){0};
    }
}

int database_connected(struct database *d, const struct mark *found, int rc)
{
    d->has_answered = d->has_answered || rc == 0;
    d->has_committed = false;
    count_if_committed(d, found);
    return rc;
}

/* remote.c reports only the first error of an outage, but a later error may be why it lasts. */
static void report_if_new(struct database *d, const char *message)
{
    uint64_t hash = hash_bytes(message, strlen(message));
    if (hash != d->last_error && d->remote.down_since_us != 0) {
        log_warn("%s: %s; the job keeps trying", d->remote.base.graph->label, message);
    }
    d->last_error = hash;
}

int database_judge_error(struct database *d, int rc, struct error *e)
{
    if (rc == 0 || rc == MILL_EDOWN || rc == MILL_ESTOPPED || !d->has_answered) {
        return rc;
    }
    report_if_new(d, e->message);
    return e->code = MILL_EDOWN;
}

int database_judge_mark(struct database *d, const struct mark *found, const struct mark *wanted,
                        struct error *e)
{
    const struct remote *r = &d->remote;
    bool has_advanced = found->store_id == r->mark.store_id && found->epoch > r->mark.epoch;
    /* Once this connection has committed, no older transaction of this job can still arrive. */
    if (has_advanced && d->has_committed && r->shared == NULL) {
        return error_set(
            e, MILL_EREFUSED,
            "a job on a copy of this data directory has written to %s too, and may still run. "
            "Decide which of the two to keep, and stop the other. The next start of this one says "
            "how to go on with it",
            r->base.graph->target);
    }
    count_if_committed(d, found);
    if (mark_equals(found, wanted)) {
        return 0;
    }
    return remote_mark_changed(r, e);
}

static void add_string(struct buffer *entry, const char *before, struct slice text)
{
    struct mill_cell value = cell_bytes(MILL_STRING, text);
    json_add_text(entry, before);
    row_fields_add_json(&value, entry);
}

void database_describe_refused(const struct database *d, uint64_t epoch, struct slice row,
                               const char *reason, struct buffer *entry)
{
    /* The row goes as a string, since a database may refuse its JSON too. */
    OWNED_BUFFER json = {.max = ROW_TEXT_BYTES_MAX};
    struct mill_cell value = row_fields_cell(row);
    row_fields_add_json(&value, &json);
    add_string(entry, "{\"output\":", slice_of(d->remote.name));
    json_add_text(entry, ",\"epoch\":");
    mill_json_uint64(entry, epoch);
    add_string(entry, ",\"reason\":", slice_of(reason));
    add_string(entry, ",\"data\":", buffer_slice(&json));
    json_add_text(entry, "}");
}

void database_note_refused(struct database *d, const char *reason)
{
    if (d->open.refused++ == 0) {
        snprintf(d->open.reason, sizeof d->open.reason, "%s", reason);
    }
}

int database_blame_target(struct database *d, uint64_t epoch, struct error *e)
{
    OWNED char *reason = memory_text(e->message);
    d->remote.wants_later_rows = true;
    OWNED char *other_way = text_format(", or give them up with --skip-epoch %" PRIu64, epoch);
    error_set(e, MILL_EIO,
              "%s; no row is accepted, so the rows wait. Fix %s%s. Once it accepts a later row, "
              "the rows that fail go to tidemill_refused",
              reason, d->remote.base.graph->target, d->remote.shared == NULL ? other_way : "");
    return database_judge_error(d, MILL_EIO, e);
}

void database_committing(struct database *d, const struct mark *mark, uint64_t rows)
{
    d->committing = d->open;
    d->committing.mark = *mark;
    d->committing.sent = rows - d->open.refused;
}

void database_committed(struct database *d)
{
    d->has_committed = true;
    d->last_error = 0;
    d->remote.wants_later_rows = false;
    count_if_committed(d, &d->committing.mark);
}
