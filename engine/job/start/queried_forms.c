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

/* A fork changes nothing, and a job that goes back or follows its cluster has no other script. */
static bool can_refuse(const struct job *job)
{
    return !job_reads_recorded(job) && !job->options.goes_back && !job->options.is_agreed;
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
    if (query_ops_of(query)->list_reformed(query, &a->columns, &why) == 0 || !can_refuse(f->job)) {
        return 0;
    }
    OWNED char *hidden = secret_hide(why.message);
    return error_set(e, MILL_EREFUSED,
                     "%s: a move between editions needs the types of its columns. Try "
                     "again when the server tells them: %s",
                     label, hidden);
}

/* @param line  of the setting, without its end */
static int check_line(struct queried_forms *f, const char *line, struct reformed *found,
                      struct error *e)
{
    const struct graph *g = f->job->options.graph;
    bool is_side = slice_starts_with(slice_of(line), "side ");
    char *end = NULL;
    unsigned long index = strtoul(line + strcspn(line, " "), &end, 10);
    check(*end == ' ' && index < (is_side ? g->side_count : g->stage_count));
    const char *name = end + 1;
    const char *label =
        is_side ? g->sides[index].label : g->operators[g->stages[index].operator_id].label;
    const struct texts *columns = NULL;
    const struct settings *query = is_side ? &g->sides[index].settings : &g->stages[index].settings;
    int rc = ask(f, query, label, &columns, e);
    for (uint32_t i = 0; rc == 0 && found->what == NULL && i + 1 < columns->count; i += 2) {
        if (*name == '\0' || strcmp(name, columns->items[i]) == 0) {
            found->is_in_past = settings_flag(query, "has_forms_in_past");
            found->what =
                text_format("it %s the column \"%s\" of %s, and %s has another form in this "
                            "edition",
                            *name == '\0' ? "may keep" : "keeps", columns->items[i], label,
                            columns->items[i + 1]);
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
    if (lines == NULL || job_reads_given(job) || readings_find_move(job) == MOVE_NONE) {
        return 0;
    }
    int rc = 0;
    for (size_t size = 0; *lines != '\0' && rc == 0 && found->what == NULL; lines += size + 1) {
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
