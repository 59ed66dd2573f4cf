#include "observe/inspect/growing.h"

#include <math.h>

#include "pipeline/data/pack.h"

static void pack_state(struct script_run *s, const struct state_growth *one, struct buffer *into)
{
    const struct graph_operator *o = &s->job.graph->operators[one->operator_id];
    size_t begin = into->size;
    pack_text(into, "operator", graph_json_label(o));
    if (o->json_label != NULL) {
        pack_text(into, "step", o->label);
    }
    pack_text(into, "id", stats_id(&s->stats, &s->job, one->operator_id));
    pack_number(into, "only_grows", one->only_grows);
    pack_number(into, "entries", one->now[TREND_ITEMS]);
    pack_number(into, "bytes", one->now[TREND_BYTES]);
    pack_number(into, "entries_per_day", round(one->per_day[TREND_ITEMS]) + 0.0);
    pack_number(into, "bytes_per_day", round(one->per_day[TREND_BYTES]) + 0.0);
    pack_text(into, "option", one->option);
    pack_text(into, "advice", one->advice);
    pack_map_from(into, begin);
}

static void pack_disk(struct script_run *s, const struct disk_growth *d, struct buffer *into)
{
    size_t begin = into->size;
    pack_text(into, "path", d->path);
    pack_text(into, "id",
              d->operator_id == 0 ? "data" : stats_id(&s->stats, &s->job, d->operator_id));
    pack_number(into, "free_bytes", d->free[TREND_BYTES]);
    if (d->free[TREND_ITEMS] >= 0) {
        pack_number(into, "free_inodes", d->free[TREND_ITEMS]);
    }
    if (isfinite(d->days[TREND_BYTES])) {
        pack_number(into, "full_in", round(d->days[TREND_BYTES] * TREND_DAY_MS));
    }
    if (isfinite(d->days[TREND_ITEMS])) {
        pack_number(into, "inodes_full_in", round(d->days[TREND_ITEMS] * TREND_DAY_MS));
    }
    pack_map_from(into, begin);
}

void growing_pack(struct runner *r, struct buffer *into)
{
    struct growth *g = &r->notes.growth;
    const struct job *job = &r->now->job;
    struct state_growth state;
    pack_name(into, "growth");
    size_t begin = into->size;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        if (growth_of_state(g, job, i, &state)) {
            pack_state(r->now, &state, into);
        }
    }
    pack_array_from(into, begin);

    struct disk_growth disks[GROWTH_DISKS_MAX];
    uint32_t count = growth_of_disks(g, job, disks);
    pack_name(into, "disks");
    pack_array(into, count);
    for (uint32_t i = 0; i < count; i++) {
        pack_disk(r->now, &disks[i], into);
    }
}
