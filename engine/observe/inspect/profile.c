#include "observe/inspect/profile.h"

#include "base/clock.h"
#include "job/epoch/rejects_text.h"
#include "pipeline/data/pack.h"
#include "pipeline/script/profile/sampler.h"
#include "runtime/run/runner.h"

/*
 * The client asks each second. If the script runs only for the profile, the client asks between
 * batches and cannot disappear, so there is no time-out.
 */
#define TIMEOUT_US       ((int64_t)60 * 1000 * 1000)
#define TRIAL_TIMEOUT_US (INT64_MAX / 2)

/* The profile that is being taken, as it began. */
static struct {
    int64_t begun_us; /* also its id */
    uint64_t records;
    uint64_t script_hash;
} profile;

static void pack_sample(void *context, const struct sample *s, int64_t used_ns)
{
    static const char *const names[WORK_COUNT] = {
        [WORK_OTHER] = "other",         [WORK_SCRIPT] = "script",
        [WORK_FIELDS] = "fields",       [WORK_PACKING] = "packing",
        [WORK_COLLECTOR] = "collector", [WORK_COMPILER] = "compiler",
        [WORK_OPERATORS] = "operators", [WORK_INPUT] = "input",
        [WORK_SHUFFLE] = "shuffle",     [WORK_STORE] = "store",
        [WORK_TABLES] = "tables",       [WORK_COMMIT] = "commit",
        [WORK_OUTPUTS] = "outputs",     [WORK_COORDINATOR] = "coordinator",
        [WORK_ROCKSDB] = "rocksdb",     [WORK_KAFKA] = "kafka",
    };
    struct buffer *into = context;
    pack_map(into, 6);
    pack_text(into, "work", names[s->place.work]);
    pack_text(into, "operator", s->label);
    pack_text(into, "path", s->place.path);
    pack_number(into, "line", s->place.line);
    pack_number(into, "seconds", (double)used_ns / 1e9);
    pack_flag(into, "is_compiled", s->place.is_compiled);
}

static void pack_texts(const struct source_text *source, struct buffer *into)
{
    pack_map(into, 1 + source->modules.count);
    pack_name(into, source->path);
    pack_string(into, source->text, source->size);
    for (uint32_t i = 0; i < source->modules.count; i++) {
        const struct named_text *module = &source->modules.items[i];
        pack_name(into, module->path != NULL ? module->path : module->name);
        pack_string(into, module->text, module->size);
    }
}

/*
 * Append the count and the main reason of rejected records, if the script runs only for the
 * profile. Nothing else reports them in such a run.
 */
static void pack_rejects(const struct script_run *run, struct buffer *into)
{
    const struct reasons *all = &run->driver.commit.rejects.run;
    const struct reason *most = NULL;
    uint64_t count = 0;
    for (uint32_t i = 0; i < all->count && job_captures(&run->job); i++) {
        const struct reason *r = &all->items[i];
        if (r->kind == REASON_DEAD_LETTER || r->kind == REASON_SKIPPED || r->kind == REASON_LATE) {
            count += r->count;
            most = most == NULL || r->count > most->count ? r : most;
        }
    }
    OWNED_BUFFER text = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    if (most != NULL) {
        (void)!buffer_printf(&text, "%s: ", run->job.graph->operators[most->operator_id].label);
        rejects_add_first(&run->job, most, 0, &text);
    }
    pack_number(into, "rejected", (double)count);
    pack_slice(into, "reason", buffer_slice(&text));
}

static void pack_profile(const struct script_run *run, struct buffer *into)
{
    pack_map(into, 11);
    pack_number(into, "id", (double)profile.begun_us);
    pack_text(into, "job", run->job.graph->name);
    pack_number(into, "seconds", (double)(clock_elapsed_us() - profile.begun_us) / 1e6);
    pack_number(into, "records", (double)run->driver.total_records - (double)profile.records);
    pack_flag(into, "has_lines", lua_place_has_lines());
    pack_flag(into, "jit", !run->job.options.jit_off);
    pack_flag(into, "was_reloaded", run->job.script_hash != profile.script_hash);
    pack_rejects(run, into);
    pack_name(into, "texts");
    pack_texts(run->job.options.source, into);
    pack_name(into, "samples");
    size_t begin = into->size;
    sampler_each(pack_sample, into);
    pack_array_from(into, begin);
}

int inspect_profile(void *runner, struct slice request, struct buffer *answer, struct error *e)
{
    const struct script_run *run = ((const struct runner *)runner)->now;
    int64_t timeout_us = job_captures(&run->job) ? TRIAL_TIMEOUT_US : TIMEOUT_US;
    if (!pack_has(request, "id")) {
        profile.begun_us = clock_elapsed_us();
        profile.records = run->driver.total_records;
        profile.script_hash = run->job.script_hash;
        int rc = sampler_start(timeout_us, e);
        if (rc != 0) {
            return rc;
        }
    } else if (pack_find_number(request, "id", -1) != (double)profile.begun_us) {
        return error_set(e, MILL_EREFUSED, "another profile of this job has begun");
    } else if (!sampler_extend(timeout_us)) {
        sampler_stop();
        return error_set(e, MILL_EREFUSED,
                         "sampling has stopped, because the samples were not fetched for a minute");
    }
    pack_profile(run, answer);
    if (pack_has(request, "is_last")) {
        sampler_stop();
    }
    return 0;
}
