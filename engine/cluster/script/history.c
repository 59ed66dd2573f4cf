#include "cluster/script/history.h"

#include "job/start/versions.h"
#include "pipeline/state/meta.h"

static int add_version(struct job *job, const struct source_text *script, struct store_batch *batch,
                       struct error *e)
{
    struct source_text text = *script;
    text.canonical = job->options.source->canonical;
    text.overrides = job->options.source->overrides;
    text.allow = job->options.source->allow;
    uint8_t slot = 0;
    int rc = versions_find(job->data->store, source_text_hash(&text), &slot, e);
    if (rc != 0 || slot == 0) {
        return rc;
    }
    job->changes.has_script = true; /* the job's text is no longer the newest */
    return versions_commit_into(job->data->store, batch, &text, 0, e);
}

int history_catch_up(const struct vote *v, struct job *job, struct error *e)
{
    OWNED_BUFFER stored = {.max = sizeof(uint64_t)};
    int rc = meta_find(job->data->store, meta_key(META_CLUSTER_ROUND), &stored, e);
    uint64_t known = stored.size == sizeof known ? bytes_get_u64(stored.data) : 0;
    for (uint64_t round = known + 1; round < v->current.round && rc >= 0; round++) {
        const struct vote_script *s = vote_script_of(v, round);
        if (s->has_run) {
            OWNED_BATCH *batch = store_batch_create();
            char value[sizeof round];
            bytes_put_u64(value, round);
            meta_put(batch, meta_key(META_CLUSTER_ROUND), (struct slice){value, sizeof value});
            rc = add_version(job, &s->text, batch, e);
            rc = rc == 0 ? store_write(job->data->store, batch, false, e) : rc;
        }
    }
    return rc < 0 ? rc : 0;
}
