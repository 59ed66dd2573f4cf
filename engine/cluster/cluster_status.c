#include "cluster/cluster_status.h"

#include "pipeline/data/pack.h"
#include "pipeline/source/kafka/partition_list.h"

#define PARTITION_LIST_MS 5000

void cluster_status_init(struct cluster_status *c, const struct job *job)
{
    *c = (struct cluster_status){job->options.share, .source_count = job->graph->source_count};
    for (uint32_t i = 0; i < c->source_count; i++) {
        c->sources[i] = settings_copy(&job->graph->sources[i].settings, &c->arena);
    }
    c->logs = changelogs_create(job);
}

void cluster_status_deinit(struct cluster_status *c)
{
    changelogs_destroy(c->logs);
    members_deinit(&c->members);
    memory_free(c->partitions);
    arena_deinit(&c->arena);
}

/* --- partitions and their ends --- */

static void add(struct cluster_status *c, struct cluster_status_partition p)
{
    p.topic = arena_text(&c->arena, p.topic);
    c->partitions = memory_room(c->partitions, c->count, &c->capacity, sizeof p);
    c->partitions[c->count++] = p;
}

static int add_discovered(struct cluster_status *c, const struct partition_list_request *request,
                          struct error *e)
{
    struct partition_list *s = NULL;
    int rc = partition_list_take(request, &s, e);
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        const struct partition_list_entry *p = &s->entries[i];
        add(c, (struct cluster_status_partition){p->topic, p->number,
                                                 share_shard_of(p->topic, p->number), "source",
                                                 .end = (int64_t)p->end});
    }
    partition_list_destroy(s);
    return rc;
}

static int add_source(struct cluster_status *c, const struct admin *a,
                      const struct settings *source, struct error *e)
{
    struct partition_list_request request = {kafka_client_handle(a->client), source,
                                             .timeout_ms = PARTITION_LIST_MS};
    const char *text = settings_text(source, "pattern");
    if (text == NULL) {
        return add_discovered(c, &request, e);
    }
    regex_t pattern;
    int rc = partition_list_compile(&pattern, text, e);
    if (rc == 0) {
        request.pattern = &pattern;
        rc = add_discovered(c, &request, e);
        regfree(&pattern);
    }
    return rc;
}

static int add_own_topic(struct cluster_status *c, const struct admin *a, const char *topic,
                         const char *role, struct error *e)
{
    OWNED_PARTITIONS *ends = kafka.topic_partition_list_new(SHARD_COUNT);
    int rc = topics_add_partitions(a, topic, ends, e);
    rc = rc == 0 ? topics_find_ends(a, ends, e) : rc;
    for (int i = 0; i < ends->cnt && rc == 0; i++) {
        add(c, (struct cluster_status_partition){topic, i, (uint32_t)i, role,
                                                 .end = ends->elems[i].offset});
    }
    return rc;
}

/* --- the group's offsets --- */

static int read_offsets(struct cluster_status *c, const struct admin *a, struct error *e)
{
    OWNED_PARTITIONS *list = kafka.topic_partition_list_new(SHARD_COUNT);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        kafka.topic_partition_list_add(list, c->logs->items[0].topic, (int32_t)shard);
    }
    for (uint32_t i = 0; i < c->count; i++) {
        kafka.topic_partition_list_add(list, c->partitions[i].topic, c->partitions[i].number);
    }
    int rc = topics_read_offsets(a, list, e);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        const rd_kafka_topic_partition_t *p = &list->elems[shard];
        c->claims[shard] = arena_string(&c->arena, p->metadata, p->metadata_size);
    }
    for (uint32_t i = 0; i < c->count; i++) {
        c->partitions[i].offset = list->elems[SHARD_COUNT + i].offset;
    }
    return rc;
}

int cluster_status_take(struct cluster_status *c, struct error *e)
{
    struct admin a;
    int rc = admin_open(&a, c->share, e);
    rc = rc == 0 ? add_own_topic(c, &a, c->share->repartition, "shuffle", e) : rc;
    for (uint32_t i = 0; i < c->source_count && rc == 0; i++) {
        rc = add_source(c, &a, &c->sources[i], e);
    }
    for (uint32_t i = 1; i < c->logs->count && rc == 0; i++) {
        rc = add_own_topic(c, &a, c->logs->items[i].topic, "changelog", e);
    }
    rc = rc == 0 ? members_list(&a, c->share->prefix, &c->members, e) : rc;
    rc = rc == 0 ? read_offsets(c, &a, e) : rc;
    kafka_client_close(a.client);
    return rc;
}

/* --- shards --- */

const char *cluster_status_owner(const struct cluster_status *c, uint32_t shard)
{
    for (uint32_t i = 0; i < c->members.count; i++) {
        if (shards_have(c->members.items[i].shards, shard)) {
            return c->members.items[i].name;
        }
    }
    return NULL;
}

const char *cluster_status_state(const struct cluster_status *c, uint32_t shard)
{
    const char *owner = cluster_status_owner(c, shard);
    if (owner == NULL) {
        return "unassigned";
    }
    return strcmp(owner, c->claims[shard]) == 0 ? "ready" : "restoring";
}

/* --- as msgpack --- */

static void pack_shard(const struct cluster_status *c, uint32_t shard, struct buffer *into)
{
    const char *owner = cluster_status_owner(c, shard);
    pack_map(into, owner == NULL ? 2 : 3);
    pack_number(into, "shard", shard);
    pack_text(into, "state", cluster_status_state(c, shard));
    if (owner != NULL) {
        pack_text(into, "instance", owner);
    }
}

static void pack_partition(const struct cluster_status_partition *p, struct buffer *into)
{
    pack_map(into, 6);
    pack_text(into, "topic", p->topic);
    pack_number(into, "partition", p->number);
    pack_number(into, "shard", p->shard);
    pack_text(into, "role", p->role);
    pack_number(into, "offset", p->offset < 0 ? -1 : (double)p->offset);
    pack_number(into, "end", p->end < 0 ? -1 : (double)p->end);
}

void cluster_status_pack(const struct cluster_status *c, struct buffer *into)
{
    pack_map(into, 5);
    pack_text(into, "cluster", settings_text(&c->share->settings, "id"));
    pack_text(into, "instance", c->share->instance);
    pack_name(into, "instances");
    pack_array(into, c->members.count);
    for (uint32_t i = 0; i < c->members.count; i++) {
        pack_name(into, c->members.items[i].name);
    }
    pack_name(into, "shards");
    pack_array(into, SHARD_COUNT);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        pack_shard(c, shard, into);
    }
    pack_name(into, "partitions");
    pack_array(into, c->count);
    for (uint32_t i = 0; i < c->count; i++) {
        pack_partition(&c->partitions[i], into);
    }
}
