#include "cluster/changelogs.h"

#include <ctype.h>
#include <inttypes.h>

#include "base/text.h"
#include "state/keys.h"
#include "state/shard_notes.h"

#define NAME_BYTES_MAX 40 /* of an identity in the name of a topic */

/* --- which changelogs a script has --- */

/* The hash covers what the form of the state depends on, such as the size of windows. */
static char *name_topic(const char *prefix, const struct identity *state)
{
    OWNED char *all = text_format("%s\n%s\n%s", state->identity, state->kind, state->detail);
    OWNED char *name = text_format("%.*s", NAME_BYTES_MAX, state->identity);
    for (char *c = name; *c != '\0'; c++) {
        *c = isascii(*c) && isalnum((unsigned char)*c) ? *c : '_';
    }
    return text_format("%s-changelog-%s-%08" PRIx32, prefix, name,
                       (uint32_t)hash_bytes(all, strlen(all)));
}

static void add(struct changelogs *all, char *topic, uint32_t stage, uint16_t number)
{
    struct changelog *log = &all->items[all->count++];
    log->topic = topic;
    log->stage = stage;
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        log->replicas[shard] = (struct replica){.operator_number = number, .shard = shard};
    }
}

/* The store knows a state by its number, and the brokers by its topic. They must agree. */
static int check_state(const struct changelogs *all, const char *prefix,
                       const struct identity *stored, struct error *e)
{
    OWNED char *topic = name_topic(prefix, stored);
    for (uint32_t i = 1; i < all->count; i++) {
        bool has_number = all->items[i].replicas[0].operator_number == stored->number;
        bool has_topic = strcmp(all->items[i].topic, topic) == 0;
        if (has_number && !has_topic) {
            return error_set(e, MILL_EREFUSED,
                             "in a cluster, the state \"%s\" cannot change its name or its form; "
                             "keep both, or start it empty with a new name and --drop-state",
                             stored->identity);
        }
        if (has_topic && !has_number) {
            return error_set(e, MILL_EREFUSED,
                             "the state \"%s\" would come back from its changelog; to start it "
                             "empty, give it a new name with named()",
                             stored->identity);
        }
    }
    return 0;
}

static int check_states(const struct changelogs *all, const struct job *job, struct error *e)
{
    struct identity_set stored = {0};
    OWNED_BUFFER value = {.max = UINT32_MAX};
    int rc = meta_find(job->data->store, store_key_text("graph"), &value, e);
    rc = rc == 1 ? identity_set_decode(buffer_slice(&value), &stored, e) : rc;
    for (uint32_t i = 0; i < stored.count && rc == 0; i++) {
        if (stored.items[i].category == IDENTITY_STATE) {
            rc = check_state(all, job->options.share->prefix, &stored.items[i], e);
        }
    }
    identity_set_deinit(&stored);
    return rc;
}

int changelogs_create(const struct job *job, struct changelogs **result, struct error *e)
{
    const char *prefix = job->options.share->prefix;
    uint32_t stages = job->graph->stage_count;
    struct changelogs *all = memory_zero(1, sizeof *all + (stages + 1) * sizeof *all->items);
    add(all, text_format("%s" SHARDS_TOPIC, prefix), 0, SHARD_NOTES_OPERATOR);
    for (uint32_t i = 0; i < stages; i++) {
        if (job->graph->stages[i].has_state) {
            const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
            add(all, name_topic(prefix, state), i, state->number);
        }
    }
    int rc = check_states(all, job, e);
    if (rc != 0) {
        changelogs_destroy(all);
    }
    *result = rc == 0 ? all : NULL;
    return rc;
}

void changelogs_destroy(struct changelogs *all)
{
    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        memory_free(all->items[i].topic);
    }
    memory_free(all);
}

void changelogs_save(struct changelogs *all, uint32_t shards, struct store_batch *batch)
{
    for (uint32_t i = 0; i < all->count; i++) {
        FOR_EACH_SHARD (shard, shards) {
            replica_save(&all->items[i].replicas[shard], batch);
        }
    }
}

int changelogs_create_topics(struct changelogs *all, const struct admin *a,
                             const struct share *share, struct error *e)
{
    static const struct kafka_option trimmed[] = {
        {"cleanup.policy", "delete"},
        {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {"retention.bytes", "-1"},
        {"retention.ms", "-1"},
        {"segment.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {NULL, NULL},
    };
    static const struct kafka_option compacted[] = {
        {"cleanup.policy", "compact"},
        {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {"segment.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {NULL, NULL},
    };
    int replicas = (int)settings_count(&share->settings, "replicas");
    int rc = topics_create(
        a, &(struct topic_spec){share->repartition, SHARD_COUNT, replicas, trimmed}, e);
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        struct changelog *log = &all->items[i];
        rc =
            topics_create(a, &(struct topic_spec){log->topic, SHARD_COUNT, replicas, compacted}, e);
        rc = rc == 0 ? topics_read_retention(a, log->topic, &log->deletes_ms, e) : rc;
    }
    return rc;
}
