#include "cluster/changelogs.h"

#include <ctype.h>
#include <inttypes.h>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "state/keys.h"
#include "state/shard_notes.h"

#define NAME_BYTES_MAX 40 /* of an identity in the name of a topic */
#define ROSTER_NOTE    "changelogs"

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

/* --- rosters: for each changelog its topic as a string, and its lineage as a u32 --- */

void changelogs_put_roster(const struct changelogs *all, uint32_t shard, struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = UINT32_MAX};
    for (uint32_t i = 0; i < all->count; i++) {
        const struct changelog *log = &all->items[i];
        int rc = bytes_add_string(&value, log->topic, strlen(log->topic));
        rc = rc == 0 ? bytes_add_u32(&value, log->replicas[shard].lineage) : rc;
        check(rc == 0);
    }
    shard_note_put(batch, shard, ROSTER_NOTE, buffer_slice(&value));
}

/* @param lineages  out, by changelog; one more for those that the script does not have */
static int read_roster(const struct changelogs *all, struct slice roster, uint32_t *lineages,
                       struct error *e)
{
    struct reader in;
    reader_init(&in, roster.data, roster.size);
    while (reader_left(&in) > 0 && !in.failed) {
        struct slice topic = reader_string(&in);
        uint32_t i = 0;
        while (i < all->count && !slice_is(topic, all->items[i].topic)) {
            i++;
        }
        lineages[i] = reader_u32(&in);
        if (i == all->count && !in.failed) {
            OWNED char *name = memory_copy(topic.data, topic.size);
            log_warn_once(name, "the script no longer has the state in %s; delete that topic",
                          name);
        }
    }
    return in.failed ? error_set(e, MILL_ECORRUPT, "a shard's list of changelogs is damaged") : 0;
}

static int check_lineage(const struct changelog *log, uint32_t shard, uint32_t listed,
                         struct error *e)
{
    if (log->replicas[shard].lineage == listed) {
        return 0;
    }
    return error_set(e, MILL_EREFUSED,
                     listed == 0
                         ? "the topic %s is left from an earlier state; delete it, or give "
                           "the state a new name with named()"
                         : "the topic %s was deleted or has lost its first messages, so its state "
                           "is lost; to continue with an empty state, give it a new name with "
                           "named(), and start with --drop-state OLD_NAME --adopt SCRIPT",
                     log->topic);
}

int changelogs_check_roster(struct changelogs *all, struct store *s, uint32_t shard,
                            struct error *e)
{
    OWNED uint32_t *listed = memory_zero(all->count + 1, sizeof *listed);
    OWNED_BUFFER roster = {.max = UINT32_MAX};
    int rc = shard_note_find(s, shard, ROSTER_NOTE, &roster, e);
    if (rc == 0 && shards_have(all->begun, shard)) {
        return error_set(e, MILL_EREFUSED,
                         "the topic %s was deleted or has lost its first messages, so the job does "
                         "not know what it has read; start over with a new id and --fresh",
                         all->items[0].topic);
    }
    rc = rc == 1 ? read_roster(all, buffer_slice(&roster), listed, e) : rc;
    bool is_outdated = listed[all->count] != 0;
    for (uint32_t i = 0; i < all->count && rc == 0; i++) {
        rc = check_lineage(&all->items[i], shard, listed[i], e);
        is_outdated = is_outdated || listed[i] == 0;
    }
    all->outdated = (all->outdated & ~(1u << shard)) | (uint32_t)is_outdated << shard;
    return rc;
}
