#include "cluster/script_check.h"

#include "cluster/changelogs.h"
#include "cluster/exchange/stage_address.h"
#include "cluster/exchange/watermark_exchange.h"
#include "cluster/forward/route_check.h"
#include "cluster/topics.h"
#include "job/start/catalog/catalog.h"
#include "pipeline/client/kafka_producer.h"

/* --- records on their way --- */

static bool has_address(const struct job *job, const char *address)
{
    bool has = false;
    for (uint32_t i = 0; i < job->graph->stage_count && !has; i++) {
        OWNED char *own = stage_address_of(job->graph, &job->identities, i);
        has = strcmp(own, address) == 0;
    }
    return has;
}

/* Return a flag for each operator: whether the operator is, or follows, a stage whose records
 * `before` cannot take.
 * @owns the caller */
static bool *find_cut_off(const struct job *job, const struct job *before)
{
    const struct graph *g = job->graph;
    bool *is_cut_off = memory_zero(g->operator_count + 1, sizeof *is_cut_off);
    for (uint32_t i = 0; i < g->stage_count; i++) {
        OWNED char *address = stage_address_of(g, &job->identities, i);
        is_cut_off[g->stages[i].operator_id] =
            stage_is_exchanged(&g->stages[i]) && !has_address(before, address);
    }
    for (uint32_t id = 1; id <= g->operator_count; id++) { /* each comes after its inputs */
        for (uint32_t i = 0; i < g->operators[id].input_count; i++) {
            is_cut_off[id] = is_cut_off[id] || is_cut_off[g->operators[id].inputs[i]];
        }
    }
    return is_cut_off;
}

/* Windows get partial values through the exchange. Such a value has no version, so nothing migrates
 * it. */
static bool sends_other_version(const struct graph *g, const struct identity *state,
                                const struct identity *old)
{
    return g->stages[state->index].has_windows && state->version != old->version;
}

bool script_check_can_halt(const struct job *job, const struct job *before)
{
    const struct graph *g = job->graph;
    OWNED bool *is_cut_off = find_cut_off(job, before);
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        const struct identity *old = catalog_find(&before->identities, i);
        if (!i->is_present || old == NULL || !old->is_present) {
            continue;
        }
        if ((i->category == IDENTITY_STATE &&
             (is_cut_off[i->operator_id] || sends_other_version(g, i, old))) ||
            (i->category == IDENTITY_OUTPUT && is_cut_off[g->outputs[i->index].operator_id])) {
            return false;
        }
    }
    return true;
}

/* --- topics --- */

/* Ask with a producer, since brokers may create a topic that a producer asks for. */
static int check_outputs(const struct job *job, struct error *e)
{
    const struct share *share = job->options.share;
    const struct kafka_producer_spec spec = {share->label, &share->settings,
                                             .is_stopped = share->is_stopped};
    struct kafka_producer *p = NULL;
    int rc = kafka_producer_open(&p, &spec, e);
    for (uint32_t i = 0; i < job->graph->output_count && rc == 0; i++) {
        const struct graph_output *o = &job->graph->outputs[i];
        const char *name = settings_text(&o->settings, "topic");
        rd_kafka_topic_t *topic = NULL;
        if (name != NULL && kafka_producer_topic(p, slice_of(name), &topic, e)) {
            rc = error_prefix(e, "%s: ", o->label);
        }
    }
    kafka_producer_close(p);
    return rc;
}

static int check_unused(const struct admin *admin, const char *topic, struct error *e)
{
    OWNED_PARTITIONS *ends = kafka.topic_partition_list_new(SHARD_COUNT);
    int rc = topics_add_partitions(admin, topic, ends, e);
    rc = rc == 0 ? topics_find_ends(admin, ends, e) : rc;
    for (int i = 0; i < ends->cnt && rc == 0; i++) {
        if (ends->elems[i].offset > 0) {
            rc = error_set(e, MILL_EREFUSED,
                           "the topic %s is left from an earlier state; delete it, or give the "
                           "state a new name with named()",
                           topic);
        }
    }
    return rc;
}

static int check_changelogs(const struct job *job, struct error *e)
{
    struct changelogs *logs = changelogs_create(job);
    struct admin admin;
    int rc = admin_open(&admin, job->options.share, e);
    for (uint32_t i = 1; rc == 0 && i < logs->count; i++) {
        const struct identity *state =
            identity_find(&job->identities, IDENTITY_STATE, logs->items[i].stage);
        if (state->is_new && catalog_entry_of(job->options.basis.catalog, state) == NULL) {
            rc = check_unused(&admin, logs->items[i].topic, e);
        }
    }
    changelogs_destroy(logs);
    kafka_client_close(admin.client);
    return rc;
}

int script_check_topics(const struct job *job, struct error *e)
{
    int rc = check_outputs(job, e);
    rc = rc == 0 ? route_check_job(job, e) : rc;
    return rc == 0 ? check_changelogs(job, e) : rc;
}
