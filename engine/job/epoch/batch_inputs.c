#include "job/epoch/batch_inputs.h"

#include "base/log.h"
#include "job/past/blob.h"
#include "pipeline/stage/recorded_answers.h"

#define TABLE_BYTES (2 * sizeof(uint64_t))

static struct recorded_answers *answers_of(const struct stages *stages, uint32_t stage)
{
    return stages == NULL || stages->servers[stage] == NULL ? NULL
                                                            : stages->servers[stage]->answers;
}

/* --- in the job --- */

static void add_table(struct job *job, uint32_t index, struct past_batch *b)
{
    struct slice text;
    uint64_t name = side_tables_version(job->sides, index);
    if (!past_use_blob(job->data->past, b, name)) {
        if (!side_tables_text(job->sides, index, &text)) {
            return;
        }
        name = past_put_blob(job->data->past, b, text);
    }
    char bytes[TABLE_BYTES];
    bytes_put_u64(bytes, side_tables_identity(job->sides, index));
    bytes_put_u64(bytes + sizeof name, name);
    past_add(b, PAST_TABLE, index, (struct slice){bytes, sizeof bytes});
}

void batch_inputs_begin(struct job *job, struct stages *stages, struct past_batch *b)
{
    const struct graph *g = job->graph;
    for (uint32_t i = 0; i < g->source_count; i++) {
        source_begin_run(job->sources[i], b != NULL && !job_reads_recorded(job));
    }
    for (uint32_t i = 0; i < g->side_count && b != NULL; i++) {
        add_table(job, i, b);
    }
    side_tables_forget_texts(job->sides);
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (answers_of(stages, i) != NULL) {
            recorded_answers_begin(answers_of(stages, i), b != NULL);
        }
    }
}

void batch_inputs_end(struct job *job)
{
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        source_end_run(job->sources[i]);
    }
}

void batch_inputs_add(struct job *job, const struct stages *stages, struct past_batch *b)
{
    OWNED_BUFFER section = {.max = PAST_RECORD_BYTES_MAX};
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        buffer_clear(&section);
        b->sections.failed |= source_record(job->sources[i], &section) != 0;
        past_add(b, PAST_INPUT, job->sources[i]->store_id, buffer_slice(&section));
    }
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        const struct recorded_answers *answers = answers_of(stages, i);
        if (answers != NULL && answers->notes.size > 0) {
            past_add(b, PAST_LOOKUP, i, buffer_slice(&answers->notes));
        }
    }
}

/* --- in a fork --- */

/* Find the blob of a table. Two tables of one file may have read it at different moments, so prefer
 * the section of this index. @return false: the batch has no section for the table */
static bool find_table(const struct past_batch *b, uint32_t index, uint64_t identity,
                       uint64_t *name)
{
    struct past_section s;
    bool is_found = false;
    for (size_t at = 0; past_next_section(b, &at, &s);) {
        if (s.kind == PAST_TABLE && s.bytes.size == TABLE_BYTES &&
            bytes_get_u64(s.bytes.data) == identity && (!is_found || s.member == index)) {
            *name = bytes_get_u64(s.bytes.data + sizeof identity);
            is_found = true;
        }
    }
    return is_found;
}

static int feed_table(struct job *job, uint32_t index, const struct past_batch *b,
                      const struct source_text *ran, const char *data_path, struct error *e)
{
    const struct graph_side *g = &job->graph->sides[index];
    uint64_t name = 0;
    if (!find_table(b, index, side_tables_identity(job->sides, index), &name)) {
        int rc = side_tables_read_now(job->sides, index, e);
        if (rc == 0) {
            log_warn_once(g->label,
                          "fork: %s: the rows of %s were not recorded, so they are read now",
                          g->label, g->path);
        }
        return rc;
    }
    if (!job->options.is_as_recorded && side_tables_is_replaced(job->sides, index, ran, name)) {
        return side_tables_read_now(job->sides, index, e);
    }
    if (name == side_tables_version(job->sides, index)) {
        return 0;
    }
    OWNED_BUFFER text = {.max = PAST_RECORD_BYTES_MAX + LIMIT_SIDE_BYTES};
    int rc = blob_read(data_path, name, &text, e);
    return rc == 0 ? side_tables_feed(job->sides, index, &text, e) : rc;
}

/* Lookups with the same request share their answers. The stage's own answers are fed last, so they
 * take precedence. */
static int feed_answers(struct recorded_answers *answers, uint32_t stage,
                        const struct past_batch *b, struct error *e)
{
    struct past_section s;
    int rc = 0;
    recorded_answers_next(answers);
    for (size_t at = 0; rc == 0 && past_next_section(b, &at, &s);) {
        bool is_other = s.kind == PAST_LOOKUP && s.member != stage;
        rc = is_other ? recorded_answers_feed(answers, s.bytes, e) : 0;
    }
    struct slice own = past_find(b, PAST_LOOKUP, stage);
    return rc == 0 && own.data != NULL ? recorded_answers_feed(answers, own, e) : rc;
}

int batch_inputs_feed(struct job *job, struct stages *stages, const struct past_batch *b,
                      const struct source_text *ran, const char *data_path, struct error *e)
{
    const struct graph *g = job->graph;
    int rc = 0;
    for (uint32_t i = 0; i < g->source_count && rc == 0; i++) {
        struct slice input = past_find(b, PAST_INPUT, job->sources[i]->store_id);
        rc = source_feed(job->sources[i],
                         graph_reads_source(g, i) ? input : (struct slice){NULL, 0}, e);
    }
    for (uint32_t i = 0; i < g->side_count && rc == 0; i++) {
        rc = feed_table(job, i, b, ran, data_path, e);
    }
    for (uint32_t i = 0; i < g->stage_count && rc == 0; i++) {
        rc = answers_of(stages, i) == NULL ? 0 : feed_answers(answers_of(stages, i), i, b, e);
    }
    return rc;
}

static struct source *find_source(struct job *job, uint32_t number)
{
    for (uint32_t i = 0; job != NULL && i < job->graph->source_count; i++) {
        if (job->sources[i]->store_id == number) {
            return job->sources[i];
        }
    }
    return NULL;
}

int batch_inputs_check(struct source_checker *c, struct job *job, const struct past_batch *b,
                       struct error *e)
{
    struct past_section s;
    int rc = 0;
    for (size_t at = 0; rc == 0 && past_next_section(b, &at, &s);) {
        rc = s.kind == PAST_INPUT ? source_check(c, find_source(job, s.member), s.bytes, e) : 0;
    }
    return rc;
}
