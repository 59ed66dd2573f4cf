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

/* "#" or "#N". */
static bool is_of_key(const char *name)
{
    return *name == '#' && name[1 + strspn(name + 1, "0123456789")] == '\0';
}

/* @param column  three texts of query_ops.list_reformed. @owns the caller */
static char *describe(char *const *column, bool is_sure, const char *label)
{
    OWNED char *shown =
        is_of_key(column[0]) ? memory_text("the key") : text_format("the column \"%s\"", column[0]);
    if (*column[2] == '\0') {
        return text_format("it %s %s of %s, and %s has another form in this edition",
                           is_sure ? "keeps" : "may keep", shown, label, column[1]);
    }
    return text_format("its keys come from %s of %s, and as a key, %s has another form in this "
                       "edition%s",
                       shown, label, column[1],
                       text_starts_with(column[2], "met ") ? " if it meets another type" : "");
}

/* A column, as a line of the setting names it. */
struct named_column {
    uint32_t index;
    const char *name; /* empty for all columns */
    const char *label;
    const struct settings *query;
};

/* @param text  "INDEX COLUMN" */
static struct named_column read_column(const struct graph *g, const char *text, bool is_side)
{
    char *end = NULL;
    unsigned long i = strtoul(text, &end, 10);
    check(*end == ' ' && i < (is_side ? g->side_count : g->stage_count));
    return (struct named_column){
        .index = (uint32_t)i,
        .name = end + 1,
        .label = is_side ? g->sides[i].label : g->operators[g->stages[i].operator_id].label,
        .query = is_side ? &g->sides[i].settings : &g->stages[i].settings,
    };
}

/* "#" stands for each part of a key. */
static bool is_same_name(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || (is_of_key(a) && is_of_key(b) && (a[1] == '\0' || b[1] == '\0'));
}

static bool is_named(const struct named_column *c, char *const *column)
{
    return *c->name == '\0' || is_same_name(c->name, column[0]);
}

/* What the columns of a line meet. */
struct met {
    struct named_column other;
    const struct texts *columns; /* of the other's query; NULL for a key of events */
    bool is_by_parts;            /* two whole keys meet */
};

static int read_met(struct queried_forms *f, const struct named_column *c, const char *text,
                    struct met *met, struct error *e)
{
    if (*text == '\0') {
        return 0;
    }
    met->other = read_column(f->job->options.graph, text, false);
    met->is_by_parts = strcmp(c->name, "#") == 0 && strcmp(met->other.name, "#") == 0;
    return ask(f, met->other.query, met->other.label, &met->columns, e);
}

/* Whether a column meets a type that gives it another form. */
static bool differs_by(char *const *column, const struct met *met)
{
    if (met->columns == NULL) {
        return strstr(column[2], "<>") != NULL;
    }
    bool differs = false;
    for (uint32_t i = 0; i + 2 < met->columns->count && !differs; i += 3) {
        char *const *other = met->columns->items + i;
        OWNED char *type = text_format("<%s>", other[1]);
        differs = is_named(&met->other, other) && strcmp(other[2], "type") == 0 &&
                  (!met->is_by_parts || is_same_name(column[0], other[0])) &&
                  strstr(column[2], type) != NULL;
    }
    return differs;
}

/* @param line  of the setting, without its end; it is cut at its tab */
static int check_line(struct queried_forms *f, char *line, struct reformed *found, struct error *e)
{
    char *tab = strchr(line, '\t');
    line[strcspn(line, "\t")] = '\0';
    struct slice word = {line, strcspn(line, " ")};
    bool is_side = slice_is(word, "side");
    struct slice use = is_side || slice_is(word, "stage") ? slice_of("") : word;
    struct named_column c = read_column(f->job->options.graph, line + word.size, is_side);
    bool is_in_past =
        settings_flag(c.query, use.size == 0 ? "has_forms_in_past" : "may_lack_facts");
    if (f->recorded != NULL && !(is_in_past && is_recorded_otherwise(f, c.index))) {
        return 0;
    }
    struct met met = {0};
    const struct texts *columns = NULL;
    int rc = tab != NULL ? read_met(f, &c, tab + 1, &met, e) : 0;
    rc = rc == 0 ? ask(f, c.query, c.label, &columns, e) : rc;
    for (uint32_t i = 0; rc == 0 && i + 2 < columns->count; i += 3) {
        char *const *column = columns->items + i;
        if (is_named(&c, column) && (found->what == NULL || is_in_past) &&
            (tab != NULL ? differs_by(column, &met) : slice_is(use, column[2]))) {
            memory_free(found->what);
            found->what = describe(column, *c.name != '\0', c.label);
            found->is_in_past = is_in_past;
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
        rc = text_starts_with(line, "input ") ? 0 : check_line(f, line, found, e);
    }
    return rc;
}

char *queried_forms_list_resets(const struct job *job, uint32_t stage)
{
    const struct graph *g = job->options.graph;
    const char *line = settings_text(&g->stages[stage].settings, "queried");
    char *words = memory_text("");
    for (; line != NULL && text_starts_with(line, "input "); line += strcspn(line, "\n") + 1) {
        uint32_t table = read_column(g, line + strlen("input"), false).index;
        OWNED char *word =
            text_shell_word(identity_find(&job->identities, IDENTITY_STATE, table)->identity);
        OWNED char *earlier = words;
        words = text_format("%s --reset-state %s", earlier, word);
    }
    return words;
}

void queried_forms_deinit(struct queried_forms *f)
{
    for (uint32_t i = 0; i < f->count; i++) {
        texts_clear(&f->answers[i].columns);
    }
    memory_free(f->answers);
}
