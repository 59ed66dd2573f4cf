#include "observe/inspect/overview.h"

#include <limits.h>
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/text.h"
#include "job/epoch/rejects_pack.h"
#include "observe/inspect/question.h"
#include "observe/inspect/why.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/pack.h"
#include "pipeline/source/source_report.h"
#include "pipeline/state/state_size.h"
#include "runtime/run/output_figures.h"

#define REFRESH_US 1000000
#define RECENT_US  10000000
#define FORGET_US  600000000 /* then an instance that has left is forgotten */

#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* --- the report of this instance --- */

/* Append the sizes of the states. Unlike `stats`, leave out the copies of other instances' keys. */
static void pack_states(struct script_run *s, uint32_t shards, struct buffer *into)
{
    const struct job *job = &s->job;
    size_t begin = into->size;
    for (uint32_t i = 0; i < job->graph->stage_count && job->data->store != NULL; i++) {
        const struct graph_stage *stage = &job->graph->stages[i];
        if (stage->has_state) {
            const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
            struct state_size size;
            int rc = state_size_of_shards(job->data->store, state->number,
                                          stats_layout_of(job, state), shards, &size, NULL);
            pack_map(into, 5);
            pack_text(into, "id", stats_id(&s->stats, job, stage->operator_id));
            pack_number(into, "keys", floor(size.entries));
            pack_number(into, "bytes", floor(size.bytes));
            pack_number(into, "estimates", size.kind == SIZE_ESTIMATED);
            pack_number(into, "lower_bounds", rc != 0 || size.kind == SIZE_AT_LEAST);
        }
    }
    pack_array_from(into, begin);
}

void overview_pack_report(struct runner *r, uint32_t shards, struct buffer *into)
{
    struct script_run *s = r->now;
    char path[PATH_MAX];
    struct error e;
    struct source_count left =
        sources_count(s->job.sources, shards != 0 ? s->job.graph->source_count : 0);
    size_t begin = into->size;
    stats_pack_figures(&s->stats, &s->driver, into);
    pack_text(into, "data", realpath(r->data.path, path) != NULL ? path : r->data.path);
    pack_number(into, "records", (double)s->driver.total_records);
    pack_number(into, "lag", (double)left.lag);
    pack_number(into, "rejoins", (double)cluster_rejoins(r->cluster));
    pack_name(into, "outputs");
    output_figures_pack(s, into);
    pack_name(into, "states");
    pack_states(s, shards, into);
    pack_name(into, "why");
    inspect_why(r, into);
    pack_name(into, "errors");
    rejects_pack_within(&s->job, &s->driver.commit.rejects.run, 0, 0, into);
    for (const struct question_ops *const *q = question_kinds; *q != NULL; q++) {
        pack_name(into, (*q)->name);
        /* the instance's page warns of errors */
        (void)(*q)->pack_for_page(&s->job, shards, into, &e);
    }
    pack_map_from(into, begin);
}

/* --- the list of instances --- */

static void forget(struct overview *o, uint32_t at)
{
    memory_free(o->instances[at].name);
    buffer_deinit(&o->instances[at].report);
    o->instances[at] = o->instances[--o->count];
}

void overview_deinit(struct overview *o)
{
    while (o->count > 0) {
        forget(o, 0);
    }
    memory_free(o->why_missing);
}

/* In a full list, a new instance replaces the instance that was heard longest ago. */
static struct overview_instance *find_or_add(struct overview *o, struct slice name)
{
    uint32_t oldest = 0;
    for (uint32_t i = 0; i < o->count; i++) {
        if (slice_is(name, o->instances[i].name)) {
            return &o->instances[i];
        }
        oldest = o->instances[i].heard_us < o->instances[oldest].heard_us ? i : oldest;
    }
    if (o->count == SURVEY_INSTANCES_MAX) {
        forget(o, oldest);
    }
    o->instances[o->count] = (struct overview_instance){memory_copy(name.data, name.size),
                                                        .report.max = LIMIT_CONTROL_ANSWER_BYTES};
    return &o->instances[o->count++];
}

static int by_name(const void *left, const void *right)
{
    const struct overview_instance *a = left;
    const struct overview_instance *b = right;
    return strcmp(a->name, b->name);
}

static void take(struct overview *o, const struct survey_result *result)
{
    bool knows_group = result->missing == 0 || result->members != NULL;
    o->taken_us = clock_elapsed_us();
    o->missing = result->missing;
    memory_free(o->why_missing);
    o->why_missing = memory_text(result->why_missing);
    for (uint32_t i = o->count; i-- > 0;) {
        struct overview_instance *one = &o->instances[i];
        bool has_left = knows_group || one->state == INSTANCE_HAS_LEFT;
        one->state = has_left ? INSTANCE_HAS_LEFT : INSTANCE_IS_SILENT;
        one->shards = 0;
        if (has_left && (one->report.size == 0 || o->taken_us - one->heard_us > FORGET_US)) {
            forget(o, i);
        }
    }
    for (uint32_t i = 0; result->members != NULL && i < result->members->count; i++) {
        const struct member *m = &result->members->items[i];
        struct overview_instance *one = find_or_add(o, slice_of(m->name));
        one->state = INSTANCE_IS_SILENT;
        one->shards |= m->shards;
    }
    for (uint32_t i = 0; i < result->answers.count; i++) {
        const struct survey_message *m = &result->answers.items[i];
        struct overview_instance *one = find_or_add(o, m->instance);
        one->state = INSTANCE_ANSWERS;
        one->shards = m->shards;
        one->heard_us = result->begun_us;
        buffer_clear(&one->report);
        (void)!buffer_append(&one->report, m->body.data, m->body.size);
    }
    qsort(o->instances, o->count, sizeof *o->instances, by_name);
}

/* --- what a client gets --- */

static void pack_shards(struct buffer *into, const char *name, uint32_t shards)
{
    pack_name(into, name);
    pack_array(into, (uint32_t)__builtin_popcount(shards));
    FOR_EACH_SHARD (shard, shards) {
        pack_double(into, shard);
    }
}

static void pack_instance(const struct overview_instance *one, struct buffer *into)
{
    static const char *const states[] = {"answers", "silent", "left"};
    static const char *const copied[] = {"data", "records", "lag", "rejoins", "why", "errors"};
    bool was_heard = one->report.size > 0;
    uint32_t count = one->state == INSTANCE_ANSWERS ? sizeof copied / sizeof *copied : was_heard;
    pack_map(into, 4u + was_heard + count);
    pack_text(into, "instance", one->name);
    pack_slice(into, "host", survey_host_of(one->name));
    pack_text(into, "state", states[one->state]);
    pack_shards(into, "shards", one->shards);
    if (was_heard) {
        pack_number(into, "age", floor((double)(clock_elapsed_us() - one->heard_us) / 1000));
    }
    for (uint32_t i = 0; i < count; i++) {
        pack_copy(into, copied[i], cell_find(buffer_slice(&one->report), copied[i]));
    }
}

static void pack_sums(const struct survey_answers *reports, const char *name,
                      const char *const *copied, const char *const *summed, struct buffer *into)
{
    struct survey_answers lists = survey_answers_field(reports, name);
    pack_name(into, name);
    survey_merge_sums(&lists, &(struct survey_sum){"id", copied, summed}, into);
}

static void pack_totals(const struct overview *o, struct buffer *into)
{
    struct survey_answers reports = {.count = 0};
    double records = 0;
    double lag = 0;
    for (uint32_t i = 0; i < o->count; i++) {
        struct slice report = buffer_slice(&o->instances[i].report);
        if (o->instances[i].state == INSTANCE_ANSWERS) {
            reports.items[reports.count++].body = report;
            records += survey_number(report, "records");
            lag += survey_number(report, "lag");
        }
    }
    pack_map(into, 5 + question_count());
    pack_number(into, "records", records);
    pack_number(into, "lag", lag);
    pack_sums(&reports, "operators", NAMES("operator", "name"),
              NAMES("in", "out", "filtered", "dead", "skipped", "late", "lacking", "filled",
                    "cut_gaps", "corrections", "out_of_order", "dropped_matches", "untimely"),
              into);
    pack_sums(&reports, "states", NAMES(NULL), NAMES("keys", "bytes", "estimates", "lower_bounds"),
              into);
    pack_sums(&reports, "outputs", NAMES("output"), NAMES("sent", "refused", "dropped", "rows"),
              into);
    for (const struct question_ops *const *q = question_kinds; *q != NULL; q++) {
        struct survey_answers fields = survey_answers_field(&reports, (*q)->name);
        pack_name(into, (*q)->name);
        (*q)->merge_for_page(&fields, into);
    }
}

static void pack(const struct overview *o, struct buffer *into)
{
    const struct share *share = o->runner->now->job.options.share;
    pack_map(into, 6);
    pack_text(into, "cluster", settings_text(&share->settings, "id"));
    pack_text(into, "instance", share->instance);
    pack_shards(into, "missing", o->missing);
    pack_text(into, "why_missing", o->why_missing);
    pack_name(into, "instances");
    pack_array(into, o->count);
    for (uint32_t i = 0; i < o->count; i++) {
        pack_instance(&o->instances[i], into);
    }
    pack_name(into, "totals");
    pack_totals(o, into);
}

/* --- asking --- */

struct asking {
    struct overview *overview;
    struct control_call *call; /* NULL: the survey is for overview_pack_recent */
};

static void on_result(void *context, const struct survey_result *result)
{
    struct asking *a = context;
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    if (result->error == NULL) {
        take(a->overview, result);
        pack(a->overview, &answer);
    }
    if (a->call != NULL) {
        control_answer(a->call, &answer, result->error);
    } else {
        a->overview->is_refreshing = false;
    }
    memory_free(a);
}

void overview_answer(struct overview *o, struct control_call *call)
{
    OWNED char *job = text_shell_word(o->runner->now->job.graph->name);
    OWNED char *command = text_format("tidemill stats %s", job);
    struct asking *a = memory_alloc(sizeof *a);
    *a = (struct asking){o, call};
    survey_ask(o->runner->survey,
               &(struct survey_question){"report", .wanted = SHARDS_ALL, .is_for_all = true,
                                         .command = command, .done = on_result, .context = a});
}

void overview_pack_recent(struct overview *o, struct buffer *into)
{
    int64_t age_us = o->taken_us == 0 ? INT64_MAX : clock_elapsed_us() - o->taken_us;
    if (age_us < RECENT_US) {
        pack(o, into);
    } else {
        pack_nil(into);
    }
    if (age_us >= REFRESH_US && !o->is_refreshing && o->runner->ending.end == RUNNER_RUNS) {
        o->is_refreshing = true;
        overview_answer(o, NULL);
    }
}
