#include "cluster/changelogs.h"

#include <ctype.h>
#include <inttypes.h>

#include "base/text.h"
#include "job/start/catalog/catalog.h"
#include "pipeline/state/shard_notes.h"

#define NAME_BYTES_MAX 40 /* of an identity in the name of a topic */

/* --- which changelogs a script has --- */

/* The hash covers what the form of the state depends on, such as the size of windows. */
static char *name_topic(const char *prefix, const struct identity *state)
{
    OWNED char *all = text_format("%s\n%s\n%s", identity_origin(state), state->kind, state->detail);
    OWNED char *name = text_format("%.*s", NAME_BYTES_MAX, identity_origin(state));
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

/* A new name with --fresh and --adopt gives up what is lost. Unlike --drop-state, it keeps the
 * records that are on their way to the state. */
static bool may_be_lost(const struct job *job, const struct identity *state)
{
    const struct job_options *o = &job->options;
    return job->data->last.number == 0 && o->basis.catalog != NULL &&
           overrides_find_path(o->overrides, OVERRIDE_ADOPT, o->source->path) != NULL &&
           identity_named(&o->basis.catalog->members, IDENTITY_STATE, state->identity) == NULL;
}

struct changelogs *changelogs_create(const struct job *job)
{
    const char *prefix = job->options.share->prefix;
    uint32_t stages = job->graph->stage_count;
    struct changelogs *all = memory_zero(1, sizeof *all + (stages + 1) * sizeof *all->items);
    add(all, text_format("%s" SHARDS_TOPIC, prefix), 0, SHARD_NOTES_OPERATOR);
    for (uint32_t i = 0; i < stages; i++) {
        if (job->graph->stages[i].has_state) {
            const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
            add(all, name_topic(prefix, state), i, state->number);
            const struct catalog_entry *entry = catalog_entry_of(job->options.basis.catalog, state);
            all->items[all->count - 1].is_revived = entry != NULL && entry->is_revived;
            all->items[all->count - 1].may_be_lost = may_be_lost(job, state);
        }
    }
    return all;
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
    static const struct kafka_option compacted[] = {
        {"cleanup.policy", "compact"},
        {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {"segment.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {NULL, NULL},
    };
    int replicas = (int)settings_count(&share->settings, "replicas");
    int rc = topics_create(
        a, &(struct topic_spec){share->repartition, SHARD_COUNT, replicas, topics_trimmed_config},
        e);
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        struct changelog *log = &all->items[i];
        rc =
            topics_create(a, &(struct topic_spec){log->topic, SHARD_COUNT, replicas, compacted}, e);
        rc = rc == 0 ? topics_read_retention(a, log->topic, &log->deletes_ms, e) : rc;
    }
    return rc;
}
