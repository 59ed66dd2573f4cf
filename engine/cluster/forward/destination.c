#include "cluster/forward/destination.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/forward/predecessor.h"

/* The home's mark has the name that a job without a cluster uses, so a cluster and such a job see
 * each other's marks. */
void destination_open(struct destination *d, const struct destination_spec *spec)
{
    const struct route *route = spec->route;
    *d = (struct destination){
        .spec = *spec,
        .env = {.disk = spec->disk,
                .job_name = route->job_name,
                .data_folder = spec->data_folder,
                .store_id = predecessor_writer(spec->predecessor, spec->share->prefix),
                .script = route->script},
        .shared = {.shards = spec->shards & route->shards,
                   .figures = spec->figures,
                   .columns = {.max = LIMIT_RECORD_BYTES_MAX},
                   .next_columns = {.max = LIMIT_RECORD_BYTES_MAX}},
    };
    d->remote = remote_open_shared(output_forwarded_ops(&route->output), &d->env, &route->output,
                                   &d->shared);
    d->remote->is_stopped = spec->is_stopped;
    d->progress.remote = d->remote;
    journal_open(&d->progress.journal, spec->share, route, spec->admin);
    FOR_EACH_SHARD (shard, route->shards) {
        d->shared.names[shard] = shard == route->home
                                     ? memory_text(d->remote->name)
                                     : text_format("%s#%u", d->remote->name, shard);
    }
}

void destination_close(struct destination *d)
{
    progress_close(&d->progress);
    output_close(&d->remote->base);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        memory_free(d->shared.names[shard]);
    }
    buffer_deinit(&d->shared.columns);
    buffer_deinit(&d->shared.next_columns);
}

static int connect_to(struct remote *r, struct mark *found, struct error *e)
{
    r->is_connected = true;
    int rc = r->base.ops->remote->connect(r, found, e);
    if (r->refers_to_others) {
        OWNED char *topic = text_format("foreign key of %s", r->name);
        log_warn_once(topic,
                      "%s: its table has a foreign key. In a cluster, no output waits for another, "
                      "so a row that comes before the one it refers to goes to tidemill_refused",
                      r->base.graph->label);
    }
    r->was_reached = r->was_reached || rc == 0;
    return rc;
}

static bool has_progress(const struct destination *d)
{
    return d->spec.route->needs_script && d->spec.admin != NULL;
}

static bool goes_by_progress(const struct destination *d)
{
    return has_progress(d) && (!d->remote->has_marks || d->spec.only_watches);
}

/* The mark is read only by the script, which a backup and a later script lack. */
static int copy_mark(struct destination *d, struct error *e)
{
    const struct mark *m = &d->remote->mark;
    if (!has_progress(d) || goes_by_progress(d) || d->shared.shards == 0 ||
        m->store_id != d->env.store_id) {
        return 0;
    }
    struct mark noted;
    uint64_t next = m->epoch - (m->rows != MARK_ALL_ROWS);
    int rc = progress_read(&d->progress, false, &noted, e);
    bool is_same = noted.store_id != 0 && noted.epoch == next;
    return rc != 0 || is_same ? rc : progress_put(&d->progress, (int64_t)next, e);
}

static int conclude(struct destination *d, int rc, struct error *e)
{
    rc = rc == 0 ? copy_mark(d, e) : rc;
    if (rc == 0) {
        d->marks[d->shared.shard] = d->remote->mark;
    } else {
        remote_leave(d->remote);
    }
    return rc;
}

static int read_progress(struct destination *d, struct mark *found, struct error *e)
{
    bool is_connected = d->remote->is_connected;
    int rc = is_connected || d->spec.only_watches ? 0 : connect_to(d->remote, found, e);
    return rc == 0 ? progress_read(&d->progress, is_connected, found, e) : rc;
}

int destination_read_mark(struct destination *d, uint32_t shard, struct error *e)
{
    struct remote *r = d->remote;
    struct mark found = {0};
    d->shared.shard = shard;
    buffer_clear(&d->shared.columns);
    int rc = goes_by_progress(d) ? read_progress(d, &found, e)
             : r->is_connected   ? r->base.ops->remote->read_mark(r, &found, e)
                                 : connect_to(r, &found, e);
    r->mark = found;
    if (d->shared.columns.size == 0) {
        remote_shared_copy(&d->shared.columns,
                           predecessor_columns(d->spec.predecessor, r->base.graph->target));
    }
    return conclude(d, rc, e);
}

/* Some kinds of output compare with the mark that they read last, so a new connection must find the
 * same mark. */
static int turn_to(struct destination *d, uint32_t shard, struct error *e)
{
    if (d->spec.only_watches) {
        return error_set(
            e, MILL_EDOWN,
            "no instance delivers to %s: the target takes no rows, or their writer has "
            "started since the output was removed, and needs it back in the script",
            d->spec.route->output.target);
    }
    struct mark expected = d->marks[shard];
    int rc = d->remote->is_connected ? 0 : destination_read_mark(d, shard, e);
    d->shared.shard = shard;
    d->remote->mark = expected;
    return rc == 0 && !mark_equals(&expected, &d->marks[shard]) ? remote_mark_changed(d->remote, e)
                                                                : rc;
}

enum mark_verdict destination_judge(const struct destination *d, uint32_t shard,
                                    struct offset_range range)
{
    const struct mark *m = &d->marks[shard];
    bool is_void = shard != d->spec.route->home || predecessor_has_mark(d->spec.predecessor, m);
    return shard_mark_judge(m, d->env.store_id, is_void, range);
}

bool destination_has_mark(const struct destination *d, uint32_t shard)
{
    return d->marks[shard].store_id == d->env.store_id;
}

int destination_claim(struct destination *d, uint32_t shard, struct offset_range range,
                      struct error *e)
{
    struct mark next = shard_mark_at(d->env.store_id, range);
    int rc = turn_to(d, shard, e);
    if (rc == 0) {
        rc = goes_by_progress(d) ? progress_put(&d->progress, range.start, e)
                                 : d->remote->base.ops->remote->swap_mark(d->remote, &next, e);
    }
    d->remote->mark = next;
    return conclude(d, rc, e);
}

int destination_send(struct destination *d, uint32_t shard, struct message_batch *p, bool is_full,
                     struct error *e)
{
    check(destination_has_mark(d, shard));
    int rc = turn_to(d, shard, e);
    rc = rc == 0 ? FAILPOINT_RESULT(publish_before, e) : rc;
    if (rc == 0) {
        rc = goes_by_progress(d) ? progress_send(&d->progress, p, is_full, e)
                                 : message_batch_send(p, e);
    }
    return conclude(d, rc == 0 ? FAILPOINT_RESULT(publish_after, e) : rc, e);
}
