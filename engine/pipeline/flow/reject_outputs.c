#include "pipeline/flow/reject_outputs.h"

#include <string.h>

#include "base/failpoint.h"

static bool keeps_late(const struct graph *g)
{
    bool has_times = false;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        has_times = has_times || g->stages[i].event_count > 0;
    }
    return has_times && g->options.late == LATE_DEAD_LETTER;
}

/* @param bytes_max  of all files in the folder; 0: no limit */
static struct settings settings_of(struct arena *arena, uint64_t bytes_max, bool counts_blocks)
{
    const struct setting items[] = {
        {.name = "in_data_folder", .type = SETTING_FLAG, .number = 1},
        {.name = "bytes_max", .number = (double)bytes_max},
        {.name = "counts_blocks", .type = SETTING_FLAG, .number = counts_blocks},
        {.name = "roll_bytes"},
        {.name = "roll_ms"},
    };
    struct setting *copy = arena_alloc(arena, sizeof items);
    memcpy(copy, items, sizeof items);
    return (struct settings){copy, sizeof items / sizeof *items};
}

static uint32_t add(struct graph *g, const struct graph_output *output)
{
    struct graph_output *o = &g->outputs[g->output_count];
    *o = *output;
    o->kind = "to_files";
    o->format = "json";
    return g->output_count++;
}

void reject_outputs_add(struct graph *g, struct arena *arena)
{
    struct graph_output *outputs =
        arena_alloc(arena, (g->output_count + REJECT_OUTPUTS_MAX) * sizeof *outputs);
    memcpy(outputs, g->outputs, g->output_count * sizeof *outputs);
    g->outputs = outputs;
    uint64_t dead_max = g->options.drops_dead_letters ? g->options.dead_letters_max : 0;
    g->dead_letters = add(g, &(struct graph_output){
                                 .label = "dead letters",
                                 .target = "dead_letters",
                                 .number = REJECT_OUTPUTS_DEAD_NUMBER,
                                 .settings = settings_of(arena, dead_max, true),
                             });
    if (keeps_late(g)) {
        uint64_t bytes_max = failpoint_limit("TIDEMILL_TEST_LATE_BYTES", LIMIT_LATE_BYTES);
        g->late_records = add(g, &(struct graph_output){
                                     .label = "late records",
                                     .target = "late",
                                     .number = REJECT_OUTPUTS_LATE_NUMBER,
                                     .settings = settings_of(arena, bytes_max, false),
                                 });
    }
}
