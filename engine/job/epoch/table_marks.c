#include "job/epoch/table_marks.h"

#include "pipeline/state/keys.h"

#define MARKS_KEY       "table_marks"
#define MARK_BYTES      3
#define MARKS_BYTES_MAX ((size_t)MARK_BYTES * LIMIT_STAGES_MAX)

static void raise_mark(struct table_marks *m, struct marked_table *t, uint32_t mark)
{
    if (mark > t->mark) {
        t->mark = (enum mill_table_mark)mark;
        m->is_changed = true;
    }
}

static bool has_new_source(const struct job *job, uint64_t sources)
{
    bool has = false;
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        has = has || ((sources >> i & 1) != 0 &&
                      identity_find(&job->identities, IDENTITY_SOURCE, i)->is_new);
    }
    return has;
}

static enum mill_table_mark find_mark(struct slice stored, uint16_t number)
{
    for (size_t at = 0; at < stored.size; at += MARK_BYTES) {
        if (bytes_get_u16(stored.data + at) == number) {
            return (enum mill_table_mark)(stored.data[at + 2] & MILL_TABLE_SETTLED);
        }
    }
    return MILL_TABLE_SETTLED;
}

int table_marks_load(struct table_marks *m, const struct job *job, struct error *e)
{
    const struct graph *g = job->graph;
    OWNED_BUFFER value = {.max = MARKS_BYTES_MAX};
    int rc = meta_find(job->data->store, store_key_text(MARKS_KEY), &value, e);
    if (rc == 1 && value.size % MARK_BYTES != 0) {
        return error_set(e, MILL_ECORRUPT, "the record of the tables' snapshots is damaged");
    }
    *m = (struct table_marks){.count = 0};
    for (uint32_t i = 0; i < g->stage_count && rc >= 0 && g->cluster.count == 0; i++) {
        const struct graph_stage *s = &g->stages[i];
        if (!settings_flag(&s->settings, "has_table_marks")) {
            continue;
        }
        const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
        bool is_new = state->is_new && has_new_source(job, s->sources);
        m->is_changed = m->is_changed || is_new;
        m->tables[m->count++] = (struct marked_table){
            i, state->number, s->sources,
            is_new ? MILL_TABLE_UNSEEN : find_mark(buffer_slice(&value), state->number)};
    }
    return rc < 0 ? rc : 0;
}

void table_marks_follow(struct table_marks *m, const struct table_marks *before)
{
    for (uint32_t i = 0; i < m->count; i++) {
        for (uint32_t k = 0; k < before->count; k++) {
            if (m->tables[i].number == before->tables[k].number) {
                raise_mark(m, &m->tables[i], before->tables[k].mark);
            }
        }
    }
}

void table_marks_take(struct table_marks *m, const struct pool *pool)
{
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t host_count = m->count > 0 ? pool_hosts(pool, hosts) : 0;
    for (uint32_t w = 0; w < host_count; w++) {
        for (struct marked_table *t = m->tables; t < m->tables + m->count; t++) {
            raise_mark(m, t, hosts[w]->stages[t->stage].table_mark);
        }
    }
}

void table_marks_give_up(struct table_marks *m, uint32_t source)
{
    for (struct marked_table *t = m->tables; t < m->tables + m->count; t++) {
        if ((t->sources >> source & 1) != 0) {
            raise_mark(m, t, MILL_TABLE_SETTLED);
        }
    }
}

uint64_t table_marks_sources(const struct table_marks *m, enum mill_table_mark mark)
{
    uint64_t sources = 0;
    for (uint32_t i = 0; i < m->count; i++) {
        sources |= m->tables[i].mark == mark ? m->tables[i].sources : 0;
    }
    return sources;
}

uint64_t table_marks_awaited(const struct table_marks *m)
{
    uint64_t begun = table_marks_sources(m, MILL_TABLE_BEGUN);
    bool goes_on = begun != 0 || table_marks_sources(m, MILL_TABLE_ENDED) != 0;
    return goes_on ? begun | table_marks_sources(m, MILL_TABLE_UNSEEN) : 0;
}

void table_marks_commit_into(const struct table_marks *m, struct store_batch *batch)
{
    if (!m->is_changed) {
        return;
    }
    char bytes[MARKS_BYTES_MAX];
    size_t size = 0;
    for (const struct marked_table *t = m->tables; t < m->tables + m->count; t++) {
        if (t->mark != MILL_TABLE_SETTLED) {
            bytes_put_u16(bytes + size, t->number);
            bytes[size + 2] = (char)t->mark;
            size += MARK_BYTES;
        }
    }
    if (size > 0) {
        meta_put(batch, store_key_text(MARKS_KEY), (struct slice){bytes, size});
    } else {
        meta_remove(batch, store_key_text(MARKS_KEY));
    }
}
