#include "job/start/queried_forms.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/secret.h"
#include "base/text.h"
#include "job/start/readings.h"
#include "pipeline/client/lookup/query_ops.h"

struct queried_answer {
    const struct settings *query;
    struct texts columns; /* as query_ops.list_reformed gives them */
};

/* Opening a fork changes nothing. A job that goes back or follows its cluster has no other script.
 */
static bool can_refuse(const struct queried_forms *f)
{
    const struct job *job = f->job;
    return f->recorded != NULL ||
           (!job_reads_recorded(job) && !job->options.goes_back && !job->options.is_agreed);
}

static int ask(struct queried_forms *f, const struct settings *query, const char *label,
               const struct texts **columns, struct error *e)
{
    for (uint32_t i = 0; i < f->count; i++) {
        if (f->answers[i].query == query) {
            *columns = &f->answers[i].columns;
            return 0;
        }
    }
    f->answers = memory_room(f->answers, f->count, &f->capacity, sizeof *f->answers);
    struct queried_answer *a = &f->answers[f->count++];
    *a = (struct queried_answer){.query = query};
    *columns = &a->columns;
    struct error why;
    if (query_ops_of(query)->list_reformed(query, &a->columns, &why) == 0 || !can_refuse(f)) {
        return 0;
    }
    OWNED char *hidden = secret_hide(why.message);
    return error_set(e, MILL_EREFUSED,
                     "%s: a move between editions needs the types of its columns. Try "
                     "again when the server tells them: %s",
                     label, hidden);
}

/* Whether the recorded script has followed a table in another edition than this table's. */
static bool is_recorded_otherwise(const struct queried_forms *f, uint32_t stage)
{
    const struct identity *now = identity_find(&f->job->identities, IDENTITY_STATE, stage);
    bool is_v2 = lineage_has_reading(now->lineage, "column_values", "on");
    bool is_so = false;
    for (uint32_t k = 0; k < f->recorded->count && !is_so; k++) {
        const struct identity *i = &f->recorded->items[k];
        is_so = i->category == IDENTITY_STATE && i->is_present && strcmp(i->kind, now->kind) == 0 &&
                lineage_has_reading(i->lineage, "column_values", "on") != is_v2;
    }
    return is_so;
}

/* @param column  three texts of query_ops.list_reformed. @owns the caller */
static char *describe(char *const *column, bool is_sure, const char *label)
{
    OWNED char *shown = strcmp(column[0], "#") == 0 ? memory_text("the key")
                                                    : text_format("the column \"%s\"", column[0]);
    if (*column[2] == '\0') {
        return text_format("it %s %s of %s, and %s has another form in this edition",
                           is_sure ? "keeps" : "may keep", shown, label, column[1]);
    }
    return text_format("its keys come from %s of %s, and as a key, %s has another form in this "
                       "edition%s",
                       shown, label, column[1],
                       strcmp(column[2], "met") == 0 ? " if it meets another type" : "");
}

/* @param line  of the setting, without its end */
static int check_line(struct queried_forms *f, const char *line, struct reformed *found,
                      struct error *e)
{
    const struct graph *g = f->job->options.graph;
    struct slice word = {line, strcspn(line, " ")};
    bool is_side = slice_is(word, "side");
    struct slice use = is_side || slice_is(word, "stage") ? slice_of("") : word;
    char *end = NULL;
    unsigned long index = strtoul(line + word.size, &end, 10);
    check(*end == ' ' && index < (is_side ? g->side_count : g->stage_count));
    const char *name = end + 1;
    const char *label =
        is_side ? g->sides[index].label : g->operators[g->stages[index].operator_id].label;
    const struct settings *query = is_side ? &g->sides[index].settings : &g->stages[index].settings;
    bool is_in_past = settings_flag(query, use.size == 0 ? "has_forms_in_past" : "may_lack_facts");
    if (f->recorded != NULL && !(is_in_past && is_recorded_otherwise(f, (uint32_t)index))) {
        return 0;
    }
    const struct texts *columns = NULL;
    int rc = ask(f, query, label, &columns, e);
    for (uint32_t i = 0; rc == 0 && i + 2 < columns->count; i += 3) {
        char *const *column = columns->items + i;
        bool is_named = *name == '\0' || strcmp(name, column[0]) == 0;
        if (is_named && slice_is(use, column[2]) && (found->what == NULL || is_in_past)) {
            memory_free(found->what);
            *found = (struct reformed){describe(column, *name != '\0', label), is_in_past, NULL};
            if (settings_flag(query, "gives_versions")) {
                found->table = identity_find(&f->job->identities, IDENTITY_STATE, (uint32_t)index);
            }
            break;
        }
    }
    return rc;
}

int queried_forms_find(struct queried_forms *f, uint32_t stage, struct reformed *found,
                       struct error *e)
{
    const struct job *job = f->job;
    const char *lines = settings_text(&job->options.graph->stages[stage].settings, "queried");
    *found = (struct reformed){0};
    if (lines == NULL || job_reads_given(job) ||
        (f->recorded == NULL && readings_find_move(job) == MOVE_NONE)) {
        return 0;
    }
    int rc = 0;
    for (size_t size = 0; *lines != '\0' && rc == 0 && !found->is_in_past; lines += size + 1) {
        size = strcspn(lines, "\n");
        OWNED char *line = memory_copy(lines, size);
        rc = check_line(f, line, found, e);
    }
    return rc;
}

void queried_forms_deinit(struct queried_forms *f)
{
    for (uint32_t i = 0; i < f->count; i++) {
        texts_clear(&f->answers[i].columns);
    }
    memory_free(f->answers);
}
