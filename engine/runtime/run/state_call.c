#include "runtime/run/state_call.h"

#include <inttypes.h>

#include "base/log.h"
#include "base/text.h"
#include "job/epoch/edit_batch.h"
#include "job/past/folder.h"
#include "pipeline/data/pack.h"

static struct slice text_of(const struct state_call *c, const char *name)
{
    return pack_find_text(buffer_slice(&c->request), name, "");
}

static bool is_edit(const struct state_call *c)
{
    return pack_has(buffer_slice(&c->request), "edit");
}

/* @owns the caller */
static char *path_of(const struct state_call *c, const struct data_folder *data, const char *name)
{
    struct slice folder = text_of(c, "folder");
    return text_format("%s/past/forks/%.*s/%s", data->path, (int)folder.size, folder.data, name);
}

void state_call_pack(const struct state_edit_result *result, uint64_t batch, struct buffer *into)
{
    pack_map(into, 6);
    pack_number(into, "batch", (double)batch);
    pack_number(into, "set", (double)result->set_count);
    pack_number(into, "deleted", (double)result->deleted_count);
    pack_slice(into, "summary", buffer_slice(&result->summary));
    pack_slice(into, "remarks", buffer_slice(&result->remarks));
    pack_slice(into, "states", buffer_slice(&result->states));
}

static int edit(const struct state_call *c, struct driver *d, struct buffer *answer,
                struct error *e)
{
    struct data_folder *data = d->job->data;
    OWNED char *path = path_of(c, data, "edit");
    OWNED_BUFFER text = {.max = STATE_EDIT_BYTES_MAX};
    struct state_edit_result result;
    past_fork_folders_sweep(data->path); /* drops the edit of a command that has ended */
    int rc = disk_read(&disk_real, path, &text, e);
    struct state_edit given = {.text = buffer_slice(&text),
                               .operator_name = text_of(c, "operator")};
    state_edit_result_init(&result);
    rc = rc == 0 ? edit_batch_commit(data, d, &given, &result, e) : rc;
    if (rc == 0 && result.summary.size > 0) {
        log_info("batch %" PRIu64 " is an edit: %.*s", data->last.number, (int)result.summary.size,
                 result.summary.data);
    }
    state_call_pack(&result, data->last.number, answer);
    state_edit_result_deinit(&result);
    return rc;
}

static int copy(const struct state_call *c, const struct data_folder *data, struct buffer *answer,
                struct error *e)
{
    OWNED char *path = path_of(c, data, "store");
    pack_uint64(answer, data->last.number);
    return store_copy(data->store, path, e);
}

static bool can_serve(const struct state_call *c, const struct driver *d, bool may_edit)
{
    if (d->job->data->store == NULL || driver_is_in_background(d) ||
        d->commit.result == COMMIT_UNKNOWN || d->commit.delta.has_failed) {
        return false;
    }
    return !is_edit(c) || (may_edit && d->status == DRIVER_IDLE && d->ahead.state == AHEAD_NONE &&
                           d->fault.code == 0 && d->epochs_run > 0);
}

void state_call_clear(struct state_call *c)
{
    buffer_deinit(&c->request);
    *c = (struct state_call){.call = NULL};
}

int state_call_serve(struct state_call *c, struct driver *d, bool may_edit, struct error *e)
{
    if (c->call == NULL || !can_serve(c, d, may_edit)) {
        return 0;
    }
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    int rc = is_edit(c) ? edit(c, d, &answer, e) : copy(c, d->job->data, &answer, e);
    bool is_unknown = d->commit.result == COMMIT_UNKNOWN;
    if (is_unknown) {
        error_prefix(e, "an edit of state was written whole or not at all, and the job ends: ");
    }
    control_answer(c->call, &answer, rc == 0 ? NULL : e);
    state_call_clear(c);
    return is_unknown ? rc : 0;
}

static int check_request(const struct state_call *c, const struct driver *d, struct slice request,
                         struct error *e)
{
    struct slice folder = pack_find_text(request, "folder", "");
    if (folder.size == 0 || folder.data[0] == '.' ||
        memchr(folder.data, '/', folder.size) != NULL) {
        return error_set(e, MILL_EINVAL, "the request names no folder");
    }
    if (d->job->options.share != NULL) {
        return edit_batch_refuse_cluster(e);
    }
    if (pack_has(request, "edit") && job_has_manual_clock(d->job) && d->epochs_run == 0) {
        return error_set(e, MILL_EREFUSED,
                         "the job's clock is manual, and no batch has run since the start; run "
                         "`tidemill advance` first, or stop the job");
    }
    if (c->call != NULL) {
        return error_set(e, MILL_EREFUSED, "another edit or export of this job waits; try again");
    }
    if (d->job->data->store == NULL || d->status == DRIVER_WAITS_FOR_SPACE) {
        return error_set(e, MILL_ENOSPC, "the data directory is closed until the disk has room");
    }
    return 0;
}

void state_call_begin(struct state_call *c, const struct driver *d, struct control_call *call,
                      struct slice request)
{
    struct error e;
    if (check_request(c, d, request, &e) != 0) {
        control_answer(call, NULL, &e);
        return;
    }
    *c = (struct state_call){call, {.max = request.size}};
    (void)!buffer_append(&c->request, request.data, request.size);
    control_progress(call, ""); /* a batch may take long */
}
