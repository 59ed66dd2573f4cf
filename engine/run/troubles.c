#include "run/troubles.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/memory.h"
#include "data/pack.h"
#include "run/log_queue.h"

static const struct {
    const char *name;
    bool hinders; /* the job cannot do its work */
} kinds[TROUBLE_KINDS] = {
    [TROUBLE_SOURCE_DOWN] = {"source_down", true},
    [TROUBLE_TABLE_STALE] = {"table_stale", false},
    [TROUBLE_RELOAD_REFUSED] = {"reload_refused", false},
    [TROUBLE_DEAD_LETTERS] = {"dead_letters_kept", false},
    [TROUBLE_LOG_LOST] = {"log_lost", false},
};

/* --- finding them --- */

/* @param reason  taken */
static struct trouble *add(struct troubles *t, enum trouble_kind kind, const char *label,
                           char *reason)
{
    t->items = memory_room(t->items, t->count, &t->capacity, sizeof *t->items);
    t->items[t->count] = (struct trouble){.kind = kind, .label = label, .reason = reason};
    return &t->items[t->count++];
}

static void find_sources(struct troubles *t, const struct job *job)
{
    const struct graph *g = job->graph;
    struct outage down;
    for (uint32_t i = 0; i < g->source_count; i++) {
        if (source_find_outage(job->sources[i], &down)) {
            const char *label = g->operators[g->sources[i].operator_id].label;
            add(t, TROUBLE_SOURCE_DOWN, label, memory_text(down.reason))->since_us = down.since_us;
        }
    }
    for (uint32_t i = 0; i < g->side_count; i++) {
        if (side_tables_find_outage(job->sides, i, &down)) {
            char *reason = text_format("%s; the rows stay as they were", down.reason);
            add(t, TROUBLE_TABLE_STALE, g->sides[i].label, reason)->since_us = down.since_us;
        }
    }
}

static void find_reload(struct troubles *t, const struct trouble_notes *notes)
{
    if (notes->reload_refused_us != 0) {
        char *reason = text_format("refused, so the previous script keeps running: %s",
                                   notes->reload_refusal.message);
        add(t, TROUBLE_RELOAD_REFUSED, "reload", reason)->since_us = notes->reload_refused_us;
    }
}

static void add_kept(struct troubles *t, enum trouble_kind kind, const char *label,
                     const struct kept_files *k, const char *folder)
{
    if (k->records == 0) {
        return;
    }
    struct trouble *one = add(t, kind, label,
                              text_format("%s%" PRIu64 " %s in %s", k->is_estimated ? "about " : "",
                                          k->records, k->records == 1 ? "waits" : "wait", folder));
    one->count = k->records;
    one->kept_in = memory_text(folder);
}

static void find_kept(struct troubles *t, const struct data_folder *data,
                      struct trouble_notes *notes)
{
    if (data->dead_letters != NULL) {
        kept_files_count(&notes->dead_letters, &data->disk, data->dead_letters);
        add_kept(t, TROUBLE_DEAD_LETTERS, "dead letters", &notes->dead_letters, data->dead_letters);
    }
}

static void find_log(struct troubles *t)
{
    uint64_t lost = log_queue_lost();
    if (lost > 0) {
        char *reason =
            text_format("%" PRIu64 " %s lost, because standard error did not take %s", lost,
                        lost == 1 ? "line is" : "lines are", lost == 1 ? "it" : "them");
        add(t, TROUBLE_LOG_LOST, "the log", reason)->count = lost;
    }
}

void troubles_find(struct troubles *t, struct runner *r)
{
    *t = (struct troubles){.runner = r};
    find_sources(t, &r->now->job);
    find_reload(t, &r->notes);
    find_kept(t, &r->data, &r->notes);
    find_log(t);
}

void troubles_deinit(struct troubles *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        memory_free(t->items[i].reason);
        memory_free(t->items[i].kept_in);
    }
    memory_free(t->items);
    *t = (struct troubles){.runner = NULL};
}

const struct trouble *troubles_find_hindering(const struct troubles *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        if (kinds[t->items[i].kind].hinders) {
            return &t->items[i];
        }
    }
    return NULL;
}

/* --- what a client gets --- */

const char *trouble_kind_name(enum trouble_kind kind)
{
    return kinds[kind].name;
}

void trouble_pack(const struct trouble *one, struct buffer *into)
{
    mill_pack_map(into, 5u + (one->since_us != 0) + (one->kept_in != NULL));
    pack_text(into, "kind", kinds[one->kind].name);
    pack_text(into, "operator", one->label);
    pack_number(into, "count", (double)one->count);
    pack_text(into, "reason", one->reason);
    pack_name(into, "hinders");
    mill_pack_boolean(into, kinds[one->kind].hinders);
    if (one->since_us != 0) {
        int64_t age_ms = (clock_elapsed_us() - one->since_us) / 1000;
        pack_number(into, "age", (double)age_ms);
    }
    if (one->kept_in != NULL) {
        pack_text(into, "kept_in", one->kept_in);
    }
}

void troubles_pack(const struct troubles *t, struct buffer *into)
{
    mill_pack_array(into, t->count);
    for (uint32_t i = 0; i < t->count; i++) {
        trouble_pack(&t->items[i], into);
    }
}

static void pack_kept(const char *name, const struct kept_files *k, struct buffer *into)
{
    pack_name(into, name);
    mill_pack_map(into, 4);
    pack_number(into, "records", (double)k->records);
    pack_number(into, "files", (double)k->files);
    pack_number(into, "bytes", (double)k->bytes);
    pack_text(into, "is", k->is_estimated ? "estimated" : "exact");
}

void troubles_pack_stats(const struct troubles *t, struct buffer *into)
{
    const struct trouble_notes *notes = &t->runner->notes;
    pack_name(into, "troubles");
    troubles_pack(t, into);
    pack_kept("dead_letters", &notes->dead_letters, into);
    pack_number(into, "refused_reloads", (double)notes->refused_reloads);
    pack_number(into, "lost_log_lines", (double)log_queue_lost());
}
