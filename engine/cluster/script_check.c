#include "cluster/script_check.h"

#include "client/kafka_producer.h"
#include "cluster/changelogs.h"
#include "cluster/topics.h"

/* --- names --- */

static int check_name(const struct identity *now, const struct identity_set *stored,
                      struct error *e)
{
    const struct identity *before = identity_numbered(stored, now->category, now->number);
    bool has_notes = now->category == IDENTITY_SOURCE || now->category == IDENTITY_EVENT;
    if (!has_notes || before == NULL || strcmp(before->identity, now->identity) == 0) {
        return 0;
    }
    return error_set(e, MILL_EREFUSED,
                     "%s: in a cluster, \"%s\" cannot become \"%s\", since it would forget its "
                     "progress; keep its name",
                     now->line, before->identity, now->identity);
}

int script_check_names(const struct job *job, struct error *e)
{
    struct changelogs *logs = NULL;
    int rc = changelogs_create(job, &logs, e);
    changelogs_destroy(logs);
    for (uint32_t i = 0; i < job->identities.count && rc == 0; i++) {
        rc = check_name(&job->identities.items[i], &job->changes.before, e);
    }
    return rc;
}

/* --- topics --- */

/* A producer asks, since brokers may create a topic for it. */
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
        if (name != NULL &&
            kafka_producer_topic(p, (struct slice){name, strlen(name)}, &topic, e)) {
            rc = error_prefix(e, "%s: ", o->label);
        }
    }
    kafka_producer_close(p);
    return rc;
}

static int check_unused(const struct admin *admin, const char *topic, struct error *e)
{
    rd_kafka_topic_partition_list_t *ends = kafka.topic_partition_list_new(SHARD_COUNT);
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
    kafka.topic_partition_list_destroy(ends);
    return rc;
}

static int check_changelogs(const struct job *job, struct error *e)
{
    struct changelogs *logs = NULL;
    struct admin admin;
    int rc = admin_open(&admin, job->options.share, e);
    rc = rc == 0 ? changelogs_create(job, &logs, e) : rc;
    for (uint32_t i = 1; rc == 0 && i < logs->count; i++) {
        if (identity_find(&job->identities, IDENTITY_STATE, logs->items[i].stage)->is_new) {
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
    return rc == 0 ? check_changelogs(job, e) : rc;
}
