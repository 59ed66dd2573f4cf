#include "inspect/cluster.h"

#include "cluster/cluster_status.h"
#include "data/pack.h"
#include "run/background.h"

#define LOOKS_MAX 2 /* at a time; commits need threads of the pool, too */

struct look {
    struct runner *runner;
    void (*done)(void *context, const struct buffer *answer, const struct error *e);
    void *context;
    struct cluster_status cluster_status;
    int rc;
    struct error error;
};

/* --- the answer --- */

static void pack_shard(const struct cluster_status *c, uint32_t shard, struct buffer *into)
{
    const char *owner = cluster_status_owner(c, shard);
    mill_pack_map(into, owner == NULL ? 2 : 3);
    pack_number(into, "shard", shard);
    pack_text(into, "state", cluster_status_state(c, shard));
    if (owner != NULL) {
        pack_text(into, "instance", owner);
    }
}

static void pack_partition(const struct cluster_status_partition *p, struct buffer *into)
{
    mill_pack_map(into, 6);
    pack_text(into, "topic", p->topic);
    pack_number(into, "partition", p->number);
    pack_number(into, "shard", p->shard);
    pack_text(into, "role", p->role);
    pack_number(into, "offset", p->offset < 0 ? -1 : (double)p->offset);
    pack_number(into, "end", p->end < 0 ? -1 : (double)p->end);
}

static void pack_cluster_status(const struct cluster_status *c, struct buffer *into)
{
    mill_pack_map(into, 5);
    pack_text(into, "cluster", settings_text(&c->share->settings, "id"));
    pack_text(into, "instance", c->share->instance);
    pack_name(into, "instances");
    mill_pack_array(into, c->members.count);
    for (uint32_t i = 0; i < c->members.count; i++) {
        pack_name(into, c->members.items[i].name);
    }
    pack_name(into, "shards");
    mill_pack_array(into, SHARD_COUNT);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        pack_shard(c, shard, into);
    }
    pack_name(into, "partitions");
    mill_pack_array(into, c->count);
    for (uint32_t i = 0; i < c->count; i++) {
        pack_partition(&c->partitions[i], into);
    }
}

/* --- asking --- */

static void on_work(void *context)
{
    struct look *x = context;
    x->rc = x->rc == 0 ? cluster_status_take(&x->cluster_status, &x->error) : x->rc;
}

static void on_taken(void *context)
{
    struct look *x = context;
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    x->runner->cluster_status_count--;
    if (x->rc == 0) {
        pack_cluster_status(&x->cluster_status, &answer);
    }
    if (x->runner->ending.end == RUNNER_RUNS) {
        x->done(x->context, &answer, x->rc == 0 ? NULL : &x->error);
    }
    cluster_status_deinit(&x->cluster_status);
    memory_free(x);
}

void inspect_cluster_begin(struct runner *r,
                           void (*done)(void *context, const struct buffer *answer,
                                        const struct error *e),
                           void *context)
{
    OWNED_BUFFER alone = {.max = KIB};
    struct error e;
    if (r->cluster == NULL) {
        mill_pack_boolean(&alone, false);
        done(context, &alone, NULL);
    } else if (r->cluster_status_count >= LOOKS_MAX || r->data.store == NULL) {
        error_set(&e, MILL_EREFUSED, "the instance is busy; try again");
        done(context, NULL, &e);
    } else {
        struct look *x = memory_alloc(sizeof *x);
        *x = (struct look){.runner = r, .done = done, .context = context};
        x->rc = cluster_status_init(&x->cluster_status, &r->now->job, &x->error);
        r->cluster_status_count++;
        background_run(&r->loop.uv, on_work, on_taken, x);
    }
}
