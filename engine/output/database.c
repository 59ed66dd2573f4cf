#include "output/database.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "data/json/json.h"
#include "output/row_parts.h"

#define WARNING_PAUSE_US (60 * INT64_C(1000000))

static void report_refused(struct database *d)
{
    if (d->untold > 0) {
        log_warn("%s: %s has refused %" PRIu64 " %s in tidemill_refused: %s",
                 d->remote.base.graph->label, d->remote.base.graph->target, d->untold,
                 d->untold == 1 ? "row, which is" : "rows, which are", d->reason);
        d->untold = 0;
        d->quiet_until_us = clock_elapsed_us() + WARNING_PAUSE_US;
    }
}

void database_close(struct output *o)
{
    report_refused((struct database *)o);
    remote_close(o);
}

int database_connected(struct database *d, int rc)
{
    d->has_answered = d->has_answered || rc == 0;
    d->has_committed = false;
    d->refused = 0;
    return rc;
}

/* Only the first error of an outage is reported anyway, but a later one may be why it lasts. */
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

int database_judge_mark(const struct database *d, const struct mark *found,
                        const struct mark *wanted, struct error *e)
{
    const struct remote *r = &d->remote;
    bool has_advanced = found->store_id == r->mark.store_id && found->epoch > r->mark.epoch;
    if (has_advanced && d->has_committed) { /* so no older commit of ours was on its way */
        return error_set(
            e, MILL_EREFUSED,
            "a job on a copy of this data directory writes to %s too; keep only that one running",
            r->base.graph->target);
    }
    if (mark_equals(found, wanted)) {
        return 0;
    }
    /* The next connection judges it. */
    return error_set(e, MILL_EDOWN, "the mark of %s has changed", r->base.graph->target);
}

static void add_string(struct buffer *entry, const char *before, struct slice text)
{
    struct mill_cell value = cell_bytes(MILL_STRING, text);
    json_add_text(entry, before);
    row_parts_add_json(&value, entry);
}

void database_refuse(struct database *d, uint64_t epoch, struct slice row, const char *reason,
                     struct buffer *entry)
{
    if (d->refused++ == 0) {
        snprintf(d->reason, sizeof d->reason, "%s", reason);
    }
    /* The row goes as a string, since a database may refuse its JSON too. */
    OWNED_BUFFER json = {.max = ROW_TEXT_BYTES_MAX};
    struct mill_cell value = cell_of_scalar(row);
    row_parts_add_json(&value, &json);
    add_string(entry, "{\"output\":", (struct slice){d->remote.name, strlen(d->remote.name)});
    json_add_text(entry, ",\"epoch\":");
    mill_json_uint64(entry, epoch);
    add_string(entry, ",\"reason\":", (struct slice){reason, strlen(reason)});
    add_string(entry, ",\"data\":", buffer_slice(&json));
    json_add_text(entry, "}");
}

void database_committed(struct database *d)
{
    d->has_committed = true;
    d->last_error = 0;
    d->untold += d->refused;
    d->refused = 0;
    if (clock_elapsed_us() >= d->quiet_until_us) {
        report_refused(d);
    }
}
