#include "job/epoch/table_marks.h"

#include <string.h>

#include "base/hash.h"
#include "pipeline/state/meta.h"

#define MARK_BYTES      5
#define MARKS_BYTES_MAX ((size_t)MARK_BYTES * LIMIT_STAGES_MAX)

static void raise_mark(struct table_marks *m, struct marked_table *t, uint32_t mark)
{
    if (mark > t->mark) {
        t->mark = (enum mill_table_mark)mark;
        m->is_changed = true;
    }
}

/* Two steps may read one table. */
static enum mill_table_mark find_mark(struct slice stored, uint32_t id)
{
    uint8_t lowest = UINT8_MAX;
    for (size_t at = 0; at < stored.size; at += MARK_BYTES) {
        uint8_t mark = (uint8_t)stored.data[at + sizeof id];
        lowest = bytes_get_u32(stored.data + at) == id && mark < lowest ? mark : lowest;
    }
    return lowest <= MILL_TABLE_OVER ? (enum mill_table_mark)lowest : MILL_TABLE_SETTLED;
}

static bool has_mark(const struct table_marks *m, enum mill_table_mark mark)
{
    return table_marks_sources(m, mark) != 0;
}

static bool are_complete(const struct table_marks *m)
{
    return !has_mark(m, MILL_TABLE_UNSEEN) && !has_mark(m, MILL_TABLE_OPEN) &&
           !has_mark(m, MILL_TABLE_BEGUN);
}

static void add_table(struct table_marks *m, const struct job *job, uint32_t stage,
                      const char *name, struct slice stored)
{
    struct marked_table t = {.stage = stage,
                             .id = (uint32_t)hash_bytes(name, strlen(name)),
                             .sources = job->graph->stages[stage].sources};
    bool is_new = false;
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        const struct identity *source = identity_find(&job->identities, IDENTITY_SOURCE, i);
        if ((t.sources >> i & 1) != 0) {
            t.id += source->number;
            is_new = is_new || source->is_new;
        }
    }
    t.mark = is_new ? MILL_TABLE_UNSEEN : find_mark(stored, t.id);
    m->is_changed = m->is_changed || is_new;
    m->tables[m->count++] = t;
}

int table_marks_load(struct table_marks *m, const struct job *job, struct error *e)
{
    const struct graph *g = job->graph;
    OWNED_BUFFER value = {.max = MARKS_BYTES_MAX};
    int rc = meta_find(job->data->store, meta_key(META_TABLE_MARKS), &value, e);
    if (rc == 1 && value.size % MARK_BYTES != 0) {
        return error_set(e, MILL_ECORRUPT, "the record of the tables' snapshots is damaged");
    }
    *m = (struct table_marks){.count = 0};
    for (uint32_t i = 0; i < g->stage_count && rc >= 0 && g->cluster.count == 0; i++) {
        const char *name = settings_text(&g->stages[i].settings, "marked_table");
        if (name != NULL) {
            add_table(m, job, i, name, buffer_slice(&value));
        }
    }
    return rc < 0 ? rc : 0;
}

/* A snapshot that has completed all tables says nothing of those that a later script adds. */
void table_marks_follow(struct table_marks *m, const struct table_marks *before)
{
    for (uint32_t i = 0; i < m->count; i++) {
        for (const struct marked_table *t = before->tables; t < before->tables + before->count;
             t++) {
            if (m->tables[i].id == t->id) {
                raise_mark(m, &m->tables[i], are_complete(before) ? MILL_TABLE_SETTLED : t->mark);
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
    bool is_over = has_mark(m, MILL_TABLE_OVER);
    uint64_t begun = table_marks_sources(m, MILL_TABLE_BEGUN) |
                     (is_over ? 0 : table_marks_sources(m, MILL_TABLE_OPEN));
    bool is_between = has_mark(m, MILL_TABLE_ENDED) && !has_mark(m, MILL_TABLE_SETTLED) && !is_over;
    return begun != 0 || is_between ? begun | table_marks_sources(m, MILL_TABLE_UNSEEN) : 0;
}

void table_marks_commit_into(const struct table_marks *m, struct store_batch *batch)
{
    if (!m->is_changed) {
        return;
    }
    if (are_complete(m)) {
        meta_remove(batch, meta_key(META_TABLE_MARKS));
        return;
    }
    char bytes[MARKS_BYTES_MAX];
    size_t size = 0;
    for (const struct marked_table *t = m->tables; t < m->tables + m->count; t++) {
        bytes_put_u32(bytes + size, t->id);
        bytes[size + sizeof t->id] = (char)t->mark;
        size += MARK_BYTES;
    }
    meta_put(batch, meta_key(META_TABLE_MARKS), (struct slice){bytes, size});
}
