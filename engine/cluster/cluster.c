#include "cluster/cluster.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/exchange/kafka_exchange.h"
#include "cluster/kafka_committer.h"
#include "cluster/move/descent.h"
#include "cluster/rebalancer.h"
#include "cluster/roster.h"
#include "job/start/lock_file.h"
#include "pipeline/state/meta.h"

#define DELIVERY_US 10000000 /* an instance that ends delivers rows for so long, at most */

struct cluster {
    struct arena arena; /* has the share's texts, which outlive the script */
    struct share share;
    atomic_bool is_stopped;
    struct kafka_committer committer;
    struct rebalancer *rebalancer;
    uint64_t asked; /* requests for an assignment; the last driver to ask has this number */
    uint64_t begun;
    const struct job *job; /* of the assignment that has begun last */
    uint64_t checked;      /* the last assignment whose rosters were in order */
};

/* --- opening --- */

/* A store belongs either to a job that runs alone or to one cluster. Only cluster/move/ changes
 * that.
 * @param id  NULL: the job runs alone */
static int claim_store(const struct data_folder *data, const char *id, struct error *e)
{
    OWNED_BUFFER stored = {.max = KIB};
    int rc = meta_find(data->store, meta_key(META_CLUSTER), &stored, e);
    if (rc == 1 && (id == NULL || !slice_is(buffer_slice(&stored), id))) {
        return error_set(e, MILL_EREFUSED,
                         "%s belongs to an instance of the cluster \"%.*s\"; go on from a backup "
                         "of that cluster (`tidemill backup --end-cluster`), use another data "
                         "directory, or empty this one with --fresh",
                         data->path, (int)stored.size, stored.data);
    }
    if (rc != 0) {
        return rc < 0 ? rc : 0;
    }
    if (id == NULL) {
        return descent_check(data, false, e);
    }
    if (data->last.number > 0) {
        return error_set(e, MILL_EREFUSED,
                         "%s belongs to a job that ran alone; give its state to the cluster with "
                         "`tidemill cluster adopt JOB`, or use another data directory",
                         data->path);
    }
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, meta_key(META_CLUSTER), slice_of(id));
    return store_write(data->store, batch, true, e);
}

/* The name survives a restart, but differs for a copy of the data directory. */
static char *name_instance(const struct data_folder *data)
{
    char host[HOST_NAME_MAX + 1] = "";
    char path[PATH_MAX] = "";
    (void)gethostname(host, sizeof host - 1);
    const char *place = realpath(data->path, path) != NULL ? path : data->path;
    uint64_t hash = hash_bytes(place, strlen(place)) ^ data->store_id;
    return text_format("%s-%08" PRIx32, host, (uint32_t)hash);
}

void cluster_name_share(struct share *share, const struct settings *settings, struct arena *arena)
{
    const char *id = settings_text(settings, "id");
    share->label = arena_take(arena, text_format("cluster %s", id));
    share->prefix = arena_take(arena, text_format("tidemill-%s", id));
    share->repartition = arena_take(arena, text_format("%s-repartition", share->prefix));
    share->settings = settings_copy(settings, arena);
}

int cluster_open(struct cluster **result, struct data_folder *data, struct job_options *options,
                 struct source_wakeup wakeup, struct error *e)
{
    const struct settings *settings = &options->graph->cluster;
    const char *id = settings_text(settings, "id");
    *result = NULL;
    if (options->mode.outputs != MODE_OUTPUTS_PUBLISHED) {
        return 0;
    }
    int rc = claim_store(data, id, e);
    if (rc == 0 && data->lock >= 0) {
        lock_file_note(data->lock, "cluster", id); /* for `tidemill backup` */
    }
    if (rc != 0 || id == NULL) {
        return rc;
    }
    struct cluster *c = *result = memory_zero(1, sizeof *c);
    cluster_name_share(&c->share, settings, &c->arena);
    c->share.instance = arena_take(&c->arena, name_instance(data));
    c->share.is_stopped = &c->is_stopped;
    kafka_committer_init(&c->committer, &c->share);
    c->committer.forwarders = forwarders_create(&c->share, data);
    options->share = &c->share;
    options->committer = &c->committer.base;
    options->exchange_ops = &kafka_exchange_ops;
    return rebalancer_open(&c->rebalancer, &c->share, data->store, wakeup, e);
}

void cluster_stop(struct cluster *c)
{
    if (c != NULL) {
        c->is_stopped = true;
    }
}

static void await_forwarders(struct forwarders *all)
{
    struct error e;
    (void)forwarders_wait(all, clock_elapsed_us() + DELIVERY_US);
    if (forwarders_check_done(all, &e) != 0) {
        log_warn("%s; another instance delivers them, or the next start", e.message);
    }
}

/* This may be the last instance, so it delivers its rows now. It leaves the group first, so that
 * other instances need not wait. */
void cluster_leave(struct cluster *c)
{
    if (c != NULL) {
        cluster_stop(c);
        forwarders_finish(c->committer.forwarders);
        rebalancer_close(c->rebalancer);
        await_forwarders(c->committer.forwarders);
    }
}

void cluster_close(struct cluster *c)
{
    if (c != NULL) {
        forwarders_destroy(c->committer.forwarders);
        arena_deinit(&c->arena);
        memory_free(c);
    }
}

/* --- assignments --- */

static void take_shards(struct share *share, const struct assignment *a)
{
    share->shards = a->shards;
    memset(share->new_shards, 0, sizeof share->new_shards);
    for (uint32_t i = 1; i < a->logs->count; i++) {
        const struct changelog *log = &a->logs->items[i];
        FOR_EACH_SHARD (shard, a->shards) {
            share->new_shards[log->stage] |= log->replicas[shard].lineage == 0 ? 1u << shard : 0;
        }
    }
}

static int begin_assignment(struct cluster *c, struct driver *d, struct error *e)
{
    const struct assignment *a = c->committer.assignment;
    c->begun++;
    c->job = d->job;
    take_shards(&c->share, a);
    log_info("%s: %s has %d of %d shards", c->share.label, c->share.instance,
             __builtin_popcount(a->shards), SHARD_COUNT);
    struct epoch_last epochs[SHARD_COUNT] = {0};
    int rc = assignment_read_epochs(a, d->job->data->store, epochs, e);
    rc = rc == 0 ? driver_follow_shards(d, a->shards, epochs, e) : rc;
    return rc == 0 ? driver_reassign(d, e) : rc;
}

int cluster_poll(struct cluster *c, struct driver *d, struct error *e)
{
    struct assignment **assignment = &c->committer.assignment;
    bool is_over = *assignment != NULL &&
                   ((*assignment)->is_broken || rebalancer_must_reassign(c->rebalancer) ||
                    kafka_exchange_has_gap(d->commit.exchange));
    if (is_over || d->assignment == 0 || d->assignment != c->asked) {
        d->assignment = ++c->asked;
        *assignment = NULL;
        rebalancer_ask(c->rebalancer, changelogs_create(d->job));
    }
    int rc = 0;
    if (*assignment == NULL) {
        rc = rebalancer_take(c->rebalancer, assignment, e);
        rc = *assignment != NULL ? begin_assignment(c, d, e) : rc;
    }
    return rc != 0 ? rc : *assignment != NULL;
}

int cluster_check_states(struct cluster *c, struct store *s, struct error *e)
{
    struct assignment *a = c->committer.assignment;
    if (c->checked == c->begun) {
        return 1;
    }
    FOR_EACH_SHARD (shard, a->shards) {
        if (roster_check(a->logs, s, shard, e) != 0) {
            return error_prefix(e, "%s: ", c->share.label);
        }
    }
    int rc = forwarders_assign(c->committer.forwarders, c->job, a->shards, e);
    if (rc != 0) {
        return rc;
    }
    c->checked = c->begun;
    return 1;
}

bool cluster_must_reassign(struct cluster *c)
{
    return rebalancer_must_reassign(c->rebalancer);
}

uint64_t cluster_assignment(const struct cluster *c)
{
    return c->begun;
}

uint32_t cluster_current_shards(const struct cluster *c)
{
    return c->committer.assignment != NULL && rebalancer_is_member(c->rebalancer) ? c->share.shards
                                                                                  : 0;
}

bool cluster_find_wait(const struct cluster *c, struct outage *wait)
{
    return c != NULL && rebalancer_find_wait(c->rebalancer, wait);
}

uint64_t cluster_rejoins(const struct cluster *c)
{
    return c == NULL ? 0 : rebalancer_rejoins(c->rebalancer);
}
