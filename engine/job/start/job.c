#include "job/start/job.h"

#include "base/check.h"
#include "base/text.h"
#include "job/start/script_link.h"
#include "job/start/versions.h"
#include "job/start/withdrawn.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/meta.h"

#define META_BYTES_MAX ((size_t)256 << 20)

void job_init(struct job *job, struct data_folder *data, const struct job_options *options)
{
    *job = (struct job){.options = *options, .graph = options->graph, .data = data};
    check(job_reads_recorded(job) == (options->recorded != NULL));
}

struct job_script job_script_of(const struct job *job)
{
    const struct job_options *o = &job->options;
    return (struct job_script){o->modules, o->source, job->graph->options.memory_max,
                               job->graph->options.deadline_ms, o->jit_off};
}

struct host_options job_host_options(const struct job *job)
{
    return (struct host_options){
        .modules = job->options.modules,
        .source = job->options.source,
        .graph = job->graph,
        .identities = &job->identities,
        .backs = job->rollback_script.items,
        .back_count = job->rollback_script.count,
        .sides = job->sides,
        .recent = job->options.recent,
        .spill_folder = job->data->spill,
        .jit_off = job->options.jit_off,
        .capture = job_captures(job) && !job->options.mode.keeps_framing,
        .is_quiet = job->options.mode.voice == MODE_SAYS_NOTHING,
        .trace = job->options.trace,
    };
}

bool job_has_new_source(const struct job *job)
{
    bool has_new = false;
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        has_new = has_new || identity_find(&job->identities, IDENTITY_SOURCE, i)->is_new;
    }
    return has_new;
}

bool job_has_hidden_rows(const struct job *job)
{
    bool has_hidden = false;
    for (uint32_t i = 0; i < job->output_count; i++) {
        has_hidden = has_hidden || job->outputs[i]->has_hidden_rows;
    }
    return has_hidden;
}

char *job_output_name(const struct job *job, uint16_t number)
{
    const struct identity *i = identity_numbered(&job->identities, IDENTITY_OUTPUT, number);
    return i == NULL ? NULL : text_shell_word(i->identity);
}

/* --- the first commit --- */

static void remove_keys(struct store_batch *batch, uint16_t number)
{
    char from[sizeof(uint16_t)];
    char to[sizeof(uint16_t)];
    bytes_put_u16(from, number);
    bytes_put_u16(to, (uint16_t)(number + 1));
    store_batch_remove_range(batch, STORE_STATE, (struct slice){from, sizeof from},
                             (struct slice){to, sizeof to});
    store_batch_remove_range(batch, STORE_PARTS, (struct slice){from, sizeof from},
                             (struct slice){to, sizeof to});
}

void job_remove_state(struct store_batch *batch, uint16_t number)
{
    remove_keys(batch, number);
    remove_keys(batch, (uint16_t)(number | STORE_DEADLINE_OPERATOR));
}

static int put_graph(const struct job *job, struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = META_BYTES_MAX};
    int rc = identity_set_encode(&job->identities, &value);
    meta_put(batch, meta_key(META_GRAPH), buffer_slice(&value));
    return rc;
}

static int put_withdrawn(const struct job *job, struct store_batch *batch, struct error *e)
{
    const struct job_options *o = &job->options;
    OWNED_SOURCE_TEXT newest = {0};
    int rc = versions_read(job->data->store, 0, &newest, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    struct withdrawn_change change = {
        .from = source_text_hash(&newest),
        .to = job->script_hash,
        .goes_back = o->goes_back,
        .since = o->withdrawn_since != 0 ? o->withdrawn_since : newest.first_epoch,
    };
    return withdrawn_commit_into(job->data->store, batch, change, o->source, e);
}

static int put_script(const struct job *job, struct store_batch *batch, struct error *e)
{
    script_link_commit_into(job->options.source, job->changes.is_adopted, batch);
    int rc = put_withdrawn(job, batch, e);
    if (rc == 0) {
        rc = versions_note_origin(job->data->store, batch, job->options.source,
                                  job->changes.is_reloaded, e);
    }
    if (rc == 0) {
        rc = versions_commit_into(job->data->store, batch, job->options.source,
                                  job->data->last.number + 1, e);
    }
    if (job->options.goes_back) { /* no change of values is left to undo */
        versions_forget_values(batch);
    }
    return rc;
}

static int changes_into(const struct job *job, struct store_batch *batch, struct error *e)
{
    const struct job_changes *c = &job->changes;
    for (uint32_t i = 0; i < c->dropped_count; i++) {
        job_remove_state(batch, c->dropped[i]);
    }
    removed_logs_commit_into(&c->removed_logs, batch);
    int rc = c->has_script ? put_script(job, batch, e) : 0;
    if (rc == 0 && c->has_graph) {
        rc = rollback_script_commit_into(&job->rollback_script, &c->before, &job->identities, batch,
                                         e);
        rc = rc == 0 ? put_graph(job, batch) : rc;
    }
    return rc;
}

int job_commit_into(struct job *job, struct store_batch *batch, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->source_count && rc == 0; i++) {
        struct source *s = job->sources[i]; /* a repair opens no sources */
        rc = s == NULL ? 0 : s->ops->commit_into(s, batch, e);
    }
    for (uint32_t i = 0; i < job->output_count && rc == 0; i++) {
        rc = output_commit_into(job->outputs[i], batch);
    }
    return rc == 0 ? changes_into(job, batch, e) : rc;
}

int job_values_into(const struct job *job, struct store_batch *batch, struct error *e)
{
    const struct job_changes *c = &job->changes;
    return c->has_values && !c->has_script ? put_script(job, batch, e) : 0;
}

void job_committed(struct job *job, bool is_stored)
{
    struct job_changes *c = &job->changes;
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        job->sources[i]->ops->committed(job->sources[i]);
    }
    for (uint32_t i = 0; i < job->output_count; i++) {
        output_committed(job->outputs[i]);
    }
    for (uint32_t i = 0; i < job->identities.count; i++) {
        job->identities.items[i].is_new = false;
    }
    c->has_graph = false;
    job->options.goes_back = job->options.goes_back && !is_stored;
    c->has_script = false;
    c->is_new_text = false;
    c->has_values = c->has_values && !is_stored;
    c->is_decided = c->awaits_end = c->takes_no_input = false;
    c->dropped_count = 0;
    removed_logs_committed(&c->removed_logs, job->data);
}
