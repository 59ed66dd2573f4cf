/* The offsets that groups have committed, and those that wait for the end of a transaction. */
#include "groups.h"

#define METADATA_BYTES_MAX 4096 /* offset.metadata.max.bytes */

static struct group_offset *find(const struct vector *all, const struct topic *t, int32_t partition)
{
    EACH (struct group_offset, o, *all) {
        if (o->partition == partition && o->topic == t) {
            return o;
        }
    }
    return NULL;
}

/* The offset that was sent last wins, not the one whose transaction ends last. */
static void store(struct group *g, const struct group_offset *o)
{
    struct group_offset *old = find(&g->offsets, o->topic, o->partition);
    if (old == NULL) {
        fake_push(&g->offsets, fake_copy(o, sizeof *o));
    } else if (old->order < o->order) {
        *old = *o;
    }
}

static code_t admit(const identity_t *who, bool is_transactional)
{
    const struct group *g = who->group;
    if (who->generation < 0 &&
        (g->members.count == 0 || (is_transactional && *who->member == '\0'))) {
        return 0;
    }
    code_t code = fake_group_check(who);
    bool must_wait = code == 0 && !is_transactional && g->phase == GROUP_SYNCING;
    return must_wait ? ERR(REBALANCE_IN_PROGRESS) : code;
}

code_t fake_offsets_commit(const struct offset_commit *c, const void *transaction)
{
    struct group *g = c->identity.group;
    code_t code = admit(&c->identity, transaction != NULL);
    if (code != 0) {
        return code;
    }
    bool has_stored = false;
    EACH_PARTITION (p, c->list) {
        struct group_offset o = {fake_topic(p->topic), p->partition,  p->offset,
                                 p->metadata,          ++fake.serial, transaction};
        if (p->offset < 0) {
            continue; /* librdkafka leaves these out */
        }
        if (fake_partition(o.topic, o.partition) == NULL) {
            code = p->err = ERR(UNKNOWN_TOPIC_OR_PART);
        } else if (p->metadata_size > METADATA_BYTES_MAX) {
            code = p->err = ERR(OFFSET_METADATA_TOO_LARGE);
        } else if (transaction != NULL) {
            fake_push(&g->pending, fake_copy(&o, sizeof o));
        } else {
            store(g, &o);
            has_stored = true;
        }
    }
    return has_stored ? 0 : code;
}

void fake_offsets_end(struct group *g, const void *transaction, bool is_aborted)
{
    uint32_t kept = 0;
    EACH (struct group_offset, o, g->pending) {
        if (o->transaction != transaction) {
            g->pending.items[kept++] = o;
        } else if (!is_aborted) {
            store(g, o);
        }
    }
    g->pending.count = kept;
}

code_t fake_offsets_fetch(const struct group *g, list_t *list, bool must_be_stable)
{
    EACH_PARTITION (p, list) {
        const struct topic *t = fake_topic(p->topic);
        if (must_be_stable && find(&g->pending, t, p->partition) != NULL) {
            return ERR(UNSTABLE_OFFSET_COMMIT);
        }
        const struct group_offset *o = find(&g->offsets, t, p->partition);
        p->offset = o == NULL ? RD_KAFKA_OFFSET_INVALID : o->offset;
        p->metadata = o == NULL ? NULL : o->metadata;
        p->metadata_size = p->metadata == NULL ? 0 : strlen(p->metadata);
    }
    return 0;
}

static void forget(struct vector *all, const struct topic *t)
{
    uint32_t kept = 0;
    EACH (struct group_offset, o, *all) {
        if (o->topic != t) {
            all->items[kept++] = o;
        }
    }
    all->count = kept;
}

void fake_offsets_forget(const struct topic *t)
{
    EACH (struct group, g, fake.groups) {
        forget(&g->offsets, t);
        forget(&g->pending, t);
    }
}

int64_t fake_kafka_committed(const char *group, const char *topic, int32_t partition,
                             const char **metadata)
{
    const struct group_offset *o = find(&fake_group(group)->offsets, fake_topic(topic), partition);
    if (metadata != NULL) {
        *metadata = o == NULL || o->metadata == NULL ? "" : o->metadata;
    }
    return o == NULL ? -1 : o->offset;
}
