#include "cluster/owners.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/text.h"
#include "cluster/members.h"

int owners_find_changelog(struct kafka_producer *p, const char *name, rd_kafka_topic_t **topic,
                          struct error *e)
{
    int rc = kafka_producer_topic(p, slice_of(name), topic, e);
    return rc == MILL_EREJECTED ? error_set(e, MILL_EDOWN, "cannot find the topic %s", name) : rc;
}

int owners_fence(const struct group *g, const char *instance, struct kafka_producer_spec spec,
                 struct kafka_producer **producer, struct error *e)
{
    OWNED char *id = text_format("%s/%s", g->share->prefix, instance);
    spec.label = g->share->label;
    spec.settings = &g->share->settings;
    spec.transactional_id = id;
    spec.is_stopped = g->admin.is_stopped;
    struct kafka_producer *p = NULL;
    rd_kafka_topic_t *unused = NULL;
    int rc = kafka_producer_open(&p, &spec, e);
    /* Without a connection, the fence would first sleep for half a second. */
    rc = rc == 0 ? owners_find_changelog(p, g->topic, &unused, e) : rc;
    rc = rc == 0 ? kafka_producer_fence(p, e) : rc;
    if (rc != 0) {
        kafka_producer_close(p);
    }
    *producer = rc == 0 ? p : NULL;
    return rc;
}

static int fence_if_gone(const struct group *g, struct slice owner, struct error *e)
{
    OWNED char *name = memory_copy(owner.data, owner.size);
    struct members members;
    int rc = members_list(&g->admin, g->share->prefix, &members, e);
    if (rc == 0 && !members_have(&members, name)) {
        log_info("%s: %s has left; ending its transaction, if it has one", g->share->label, name);
        struct kafka_producer *p = NULL;
        rc = owners_fence(g, name, (struct kafka_producer_spec){0}, &p, e);
        kafka_producer_close(p);
    }
    members_deinit(&members);
    return rc;
}

static struct slice owner_of(const rd_kafka_topic_partition_list_t *all, uint32_t shard)
{
    return (struct slice){all->elems[shard].metadata, all->elems[shard].metadata_size};
}

/* Only the successor in an owner's first shard fences that owner; several would fence each
 * other. */
static bool is_first_of_owner(const rd_kafka_topic_partition_list_t *all, uint32_t shard)
{
    uint32_t first = 0;
    while (!slice_equal(owner_of(all, first), owner_of(all, shard))) {
        first++;
    }
    return first == shard;
}

int owners_fence_gone(const struct group *g, struct error *e)
{
    OWNED_PARTITIONS *all = kafka.topic_partition_list_new(SHARD_COUNT);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        kafka.topic_partition_list_add(all, g->topic, (int32_t)shard);
    }
    int rc = group_read_offsets(g, all, e);
    FOR_EACH_SHARD (shard, g->shards) {
        struct slice owner = owner_of(all, shard);
        bool is_other = owner.size > 0 && !slice_is(owner, g->share->instance);
        if (rc == 0 && is_other && is_first_of_owner(all, shard)) {
            rc = fence_if_gone(g, owner, e);
        }
    }
    return rc;
}

static void read_stamp(struct slice metadata, struct shard_stamp *stamp)
{
    OWNED char *text = memory_copy(metadata.size > 0 ? metadata.data : "", metadata.size);
    char *rest = NULL;
    uint64_t epoch = strtoull(text, &rest, 10);
    stamp->epoch = *rest == ' ' ? epoch : 0;
    (void)snprintf(stamp->instance, sizeof stamp->instance, "%s", *rest == ' ' ? rest + 1 : "");
}

/* Each transaction has an offset in the repartition topic for each of its shards. */
int owners_read_stamps(const struct admin *a, const struct share *share, struct changelogs *logs,
                       struct error *e)
{
    OWNED_PARTITIONS *list = kafka.topic_partition_list_new(SHARD_COUNT);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        kafka.topic_partition_list_add(list, share->repartition, (int32_t)shard);
    }
    int rc = topics_read_offsets(a, list, e);
    logs->begun = 0;
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        logs->begun |= (uint32_t)(list->elems[shard].offset >= 0) << shard;
        read_stamp(owner_of(list, shard), &logs->stamps[shard]);
    }
    return rc;
}

static void set_metadata(rd_kafka_topic_partition_t *p, const char *text)
{
    p->metadata_size = strlen(text);
    p->metadata = kafka.mem_malloc(NULL, p->metadata_size); /* the list frees it */
    memcpy(p->metadata, text, p->metadata_size);
}

void owners_stamp(const struct share *share, const struct changelogs *logs,
                  rd_kafka_topic_partition_list_t *offsets)
{
    for (rd_kafka_topic_partition_t *p = offsets->elems; p < offsets->elems + offsets->cnt; p++) {
        if (strcmp(p->topic, share->repartition) == 0) {
            OWNED char *text =
                text_format("%" PRIu64 " %s", logs->stamps[p->partition].epoch, share->instance);
            set_metadata(p, text);
        }
    }
}

rd_kafka_topic_partition_list_t *owners_list(const struct share *share,
                                             const struct changelog *notes, uint32_t shards)
{
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(SHARD_COUNT);
    FOR_EACH_SHARD (shard, shards) {
        rd_kafka_topic_partition_t *p =
            kafka.topic_partition_list_add(list, notes->topic, (int32_t)shard);
        p->offset = notes->replicas[shard].whole.offset;
        set_metadata(p, share->instance);
    }
    return list;
}

int owners_claim(const struct group *g, const struct changelog *notes, struct error *e)
{
    OWNED_PARTITIONS *list = owners_list(g->share, notes, g->shards);
    return list->cnt > 0 ? group_commit(g, list, e) : 0;
}
