#include "change/reload/probes.h"

#include "job/start/positions.h"
#include "pipeline/receive/receiver.h"
#include "pipeline/source/received/receiver_source.h"
#include "pipeline/source/source_reload.h"

struct probe {
    const struct graph_source *running; /* NULL: the source is new */
    struct receiver_position_probe position;
};

struct probes {
    const struct graph *graph;
    struct probe items[LIMIT_SOURCES_MAX];
};

static void prepare(struct probe *p, const struct job *job, uint32_t index, struct source *running)
{
    const struct graph_source *g = &job->options.graph->sources[index];
    if (running->ops != &source_received || graph_source_is_like(g, p->running)) {
        return;
    }
    p->position.graph = g;
    p->position.script = job_script_of(job);
    p->position.bookmark.max = RECEIVED_NOTE_BYTES_MAX;
    positions_make_guard(job, index, &p->position.guard);
    receiver_log_copy_bookmark(receiver_source_log(running), &p->position.bookmark);
}

struct probes *probes_create(const struct job *job, const struct job *running)
{
    struct probes *p = memory_zero(1, sizeof *p);
    p->graph = job->options.graph;
    for (uint32_t i = 0; i < p->graph->source_count; i++) {
        uint16_t number = identity_find(&job->identities, IDENTITY_SOURCE, i)->number;
        for (uint32_t k = 0; k < running->graph->source_count; k++) {
            if (running->sources[k]->store_id == number) {
                p->items[i].running = &running->graph->sources[k];
                prepare(&p->items[i], job, i, running->sources[k]);
            }
        }
    }
    return p;
}

int probes_run(const struct probes *p, struct error *e)
{
    const struct graph *g = p->graph;
    int rc = 0;
    for (uint32_t i = 0; i < g->source_count && rc == 0; i++) {
        const struct probe *one = &p->items[i];
        struct source_options o = {.graph = &g->sources[i],
                                   .label = g->operators[g->sources[i].operator_id].label,
                                   .job_name = g->name};
        rc = o.graph->is_received ? receiver_probe(o.graph, one->running, e)
                                  : source_probe(&o, one->running, e);
        rc = rc == 0 ? receiver_probe_position(&one->position, e) : rc;
    }
    return rc;
}

void probes_destroy(struct probes *p)
{
    for (uint32_t i = 0; i < p->graph->source_count; i++) {
        buffer_deinit(&p->items[i].position.bookmark);
    }
    memory_free(p);
}

void probes_describe(const struct job *job, const struct job *running, struct buffer *into)
{
    const struct graph *g = job->options.graph;
    for (uint32_t i = 0; i < g->source_count; i++) {
        uint16_t number = identity_find(&job->identities, IDENTITY_SOURCE, i)->number;
        for (uint32_t k = 0; k < running->graph->source_count; k++) {
            struct source *s = running->sources[k];
            if (s->store_id != number || s->ops != &source_received || !g->sources[i].is_received) {
                continue;
            }
            OWNED_BUFFER bookmark = {.max = RECEIVED_NOTE_BYTES_MAX};
            receiver_log_copy_bookmark(receiver_source_log(s), &bookmark);
            struct receiver_reload r = {&g->sources[i], running->graph, g, buffer_slice(&bookmark)};
            receiver_describe_reload(&r, into);
        }
    }
}
