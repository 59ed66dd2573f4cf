#include "job/start/changes.h"

#include <inttypes.h>
#include <string.h>

#include "base/log.h"
#include "job/start/key_forms.h"
#include "job/start/meanings.h"
#include "job/start/positions.h"
#include "job/start/rounded_keys.h"
#include "job/start/script_link.h"
#include "job/start/state_changes.h"
#include "job/start/state_report.h"
#include "job/start/versions.h"
#include "pipeline/output/remote.h"

#define WARNINGS_BYTES_MAX (256 * KIB)

/* A very long list is cut. */
#define ADD_LINE(into, ...)                                                                        \
    ((void)(buffer_printf(into, __VA_ARGS__) == 0 && buffer_append_byte(into, '\n') == 0))

/* --- sources, states, outputs --- */

static void describe_member(const struct job *job, const struct identity *i, struct buffer *into)
{
    static const char *const begins[] = {
        [IDENTITY_SOURCE] = "new source",
        [IDENTITY_STATE] = "begins without state: its values count from the next batch on",
        [IDENTITY_OUTPUT] = "new output, from the next batch on",
    };
    const struct identity *b =
        i->is_new ? NULL : identity_numbered(&job->changes.before, i->category, i->number);
    if (i->category == IDENTITY_STATE && state_report_outcome(job, i->index, into)) {
        return;
    }
    const char *lacks = b == NULL && i->category == IDENTITY_STATE
                            ? settings_text(&job->graph->stages[i->index].settings, "new_lacks")
                            : NULL;
    if (lacks != NULL) {
        ADD_LINE(into, "+ %s: begins without state: %s", i->identity, lacks);
    } else if (b == NULL && i->reads_changes) {
        ADD_LINE(into, "+ %s: begins with the rows that can still change", i->identity);
    } else if (b == NULL || !b->is_present) {
        ADD_LINE(into, b == NULL ? "+ %s: %s" : "+ %s: is back, and continues where it ended",
                 i->identity, begins[i->category]);
    } else if (strcmp(b->identity, i->identity) != 0) {
        ADD_LINE(into, "= %s: continues from %s", i->identity, b->identity);
    } else if (i->category == IDENTITY_STATE && i->version != b->version) {
        ADD_LINE(into, "= %s: its state changes from version %d to %d", i->identity, b->version,
                 i->version);
    } else if (i->version_before != 0 && i->version_before != i->version) {
        ADD_LINE(into, "= %s: keeps its state, whose form changes from version %u to %u",
                 i->identity, i->version_before, i->version);
    } else if (i->category == IDENTITY_STATE) {
        ADD_LINE(into, "= %s: keeps its state", i->identity);
    }
    OWNED char *remark = i->category == IDENTITY_STATE ? state_report_remark(job, i->index) : NULL;
    if (remark != NULL) {
        ADD_LINE(into, "  %s", remark);
    }
}

static bool is_removed(const struct job *job, const struct identity *b)
{
    const struct identity *i = identity_numbered(&job->identities, b->category, b->number);
    return b->category != IDENTITY_STATE && b->is_present && (i == NULL || !i->is_present);
}

static void describe_removed(const struct identity *b, struct buffer *into)
{
    bool is_source = b->category == IDENTITY_SOURCE;
    ADD_LINE(into, "- %s: %s", b->identity,
             is_source ? "is not read any more" : "gets no more rows");
}

static void describe_dropped(const struct overrides *list, struct buffer *into)
{
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        const struct override *c = &list->items[i];
        if (c->kind == OVERRIDE_DROP_STATE && c->is_taken) {
            ADD_LINE(into, "- %s: its state is dropped", c->name);
        }
    }
}

static bool is_shown(const struct identity *i)
{
    return i->category != IDENTITY_EVENT && !identity_is_derived(i);
}

/* --- changing rows --- */

/* Return the derived state that tells an output what to delete; or NULL. */
static const struct identity *find_derived(const struct identity_set *set,
                                           const struct identity *output)
{
    for (const struct identity *i = set->items; i < set->items + set->count; i++) {
        if (i->is_present && identity_is_derived(i) && identity_owner(set, i) == output) {
            return i;
        }
    }
    return NULL;
}

/* Of the others, some have no keys, and some cannot be read back. */
static bool is_synced(const struct graph_output *g)
{
    const struct output_ops *ops = output_ops_of(g);
    return output_syncs_itself(g) && ops->remote != NULL && ops->remote->reader != NULL;
}

/* Only its derived state knows which rows a target has. Say what it means if that comes or goes. */
static void describe_target(const struct job *job, const struct identity *i, const char *prefix,
                            struct buffer *into)
{
    const struct identity_set *before = &job->changes.before;
    const struct identity *b = identity_numbered(before, IDENTITY_OUTPUT, i->number);
    if (b == NULL || !i->is_present || i->is_legacy || strcmp(b->target, i->target) != 0) {
        return;
    }
    const struct identity *was = find_derived(before, b);
    const struct identity *is = find_derived(&job->identities, i);
    bool gets_all = is != NULL && is->is_new && job->states[is->index].outcome != STATE_FOLLOWS;
    if (is_synced(&job->graph->outputs[i->index])) {
        if (gets_all || (is == NULL && was != NULL)) {
            ADD_LINE(into,
                     "%s%s: gets all current rows, by a sync. That deletes other rows only if the "
                     "output owns its target",
                     prefix, i->identity);
        }
    } else if (gets_all) {
        ADD_LINE(into,
                 "%s%s: gets all current rows, and from then on their withdrawals. Other rows that "
                 "it got before are not withdrawn; a new, empty target gets only the current ones",
                 prefix, i->identity);
    } else if (is == NULL && was != NULL) {
        ADD_LINE(into, "%s%s: keeps the rows that it has, and gets others only when they change",
                 prefix, i->identity);
    }
}

static void describe_targets(const struct job *job, const char *prefix, struct buffer *into)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        describe_target(job, &job->identities.items[k], prefix, into);
    }
}

static void describe_refreshes(const struct job *job, struct buffer *into)
{
    const struct graph *g = job->graph;
    for (const struct graph_ledger *l = g->ledgers; l < g->ledgers + g->ledger_count; l++) {
        uint64_t count = state_changes_count_stale(job, l);
        if (count == 0) {
            continue;
        }
        const struct identity *i = identity_find(&job->identities, IDENTITY_STATE, l->reader);
        ADD_LINE(into, "~ %s: the first batch computes its input again, about %" PRIu64 " row%s%s",
                 identity_is_derived(i) ? i->target : i->identity, count, count == 1 ? "" : "s",
                 job->options.share != NULL ? " on this instance" : "");
    }
}

/* --- options --- */

static void describe_number(const char *name, uint64_t before, uint64_t now, struct buffer *into)
{
    if (before != now) {
        ADD_LINE(into, "  %s: %" PRIu64 ", before %" PRIu64, name, now, before);
    }
}

static void describe_options(const struct graph_options *b, const struct graph_options *o,
                             struct buffer *into)
{
    describe_number("batch (ms)", (uint64_t)b->batch_ms, (uint64_t)o->batch_ms, into);
    describe_number("workers", b->workers, o->workers, into);
    describe_number("batch_bytes", b->batch_bytes, o->batch_bytes, into);
    describe_number("deadline (ms)", (uint64_t)b->deadline_ms, (uint64_t)o->deadline_ms, into);
    describe_number("max_outage (ms)", (uint64_t)b->max_outage_ms, (uint64_t)o->max_outage_ms,
                    into);
    describe_number("max_strikes", b->max_strikes, o->max_strikes, into);
    describe_number("memory_max", b->memory_max, o->memory_max, into);
    describe_number("shuffle_memory", b->shuffle_memory, o->shuffle_memory, into);
    describe_number("collect_max", b->rows_max, o->rows_max, into);
    describe_number("dead_letters_max", b->dead_letters_max, o->dead_letters_max, into);
    describe_number("received_max", b->received_max, o->received_max, into);
    describe_number("keep (ms)", (uint64_t)b->keep_ms, (uint64_t)o->keep_ms, into);
    describe_number("keep_max", b->keep_max, o->keep_max, into);
    if (b->on_error != o->on_error || b->late != o->late ||
        b->drops_dead_letters != o->drops_dead_letters ||
        b->max_error_ratio != o->max_error_ratio) {
        ADD_LINE(into, "  the handling of failed or late records changes");
    }
    if (b->state_cache != o->state_cache) {
        ADD_LINE(into, "  state_cache: takes effect at the next start");
    }
}

static bool has_value(const struct named_texts *list, const struct named_text *value)
{
    for (uint32_t i = 0; i < list->count; i++) {
        const struct named_text *t = &list->items[i];
        if (strcmp(t->name, value->name) == 0 && strcmp(t->text, value->text) == 0) {
            return true;
        }
    }
    return false;
}

static void describe_lost(const char *option, const struct named_texts *before,
                          const struct named_texts *now, struct buffer *into)
{
    for (uint32_t i = 0; i < before->count; i++) {
        const struct named_text *t = &before->items[i];
        if (!has_value(now, t)) {
            ADD_LINE(into,
                     "a reload gave the job %s %s=%s, but this start does not, so that value no "
                     "longer applies. To keep it, add it to the command, or start with --stored",
                     option, t->name, t->text);
        }
    }
}

static void describe_lost_values(const struct job *job, struct buffer *into)
{
    const struct job_options *o = &job->options;
    OWNED_SOURCE_TEXT newest = {0};
    if (job->changes.has_values && job_publishes(job) && o->share == NULL &&
        versions_has_reloaded_values(job->data->store) &&
        versions_read(job->data->store, 0, &newest, NULL) == 0) {
        describe_lost("--set", &newest.args, &o->source->args, into);
        describe_lost("--option", &newest.overrides, &o->source->overrides, into);
    }
}

/* Warn if the start runs another file than the last run did. The start may be automatic, and then
 * nobody expects another script. */
static void describe_other_file(const struct job *job, struct buffer *into)
{
    const struct job_options *o = &job->options;
    OWNED_SOURCE_TEXT newest = {0};
    if (job->changes.is_new_text && o->shuns_withdrawn && !job->changes.is_adopted &&
        versions_read(job->data->store, 0, &newest, NULL) == 0 &&
        !script_link_leads_to(o->source, newest.path)) {
        ADD_LINE(into,
                 "this start changes the script: %s ran last, and %s differs from it. "
                 "`tidemill undo` goes back",
                 newest.path, o->source->path);
    }
}

static void log_lines(enum log_level level, const struct buffer *lines)
{
    for (size_t at = 0, end = 0; end < lines->size; end++) {
        if (lines->data[end] == '\n') {
            OWNED char *line = memory_copy(lines->data + at, end - at);
            log_text(level, line);
            at = end + 1;
        }
    }
}

void changes_log_states(const struct job *job)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        if (i->category != IDENTITY_STATE || !i->is_present || !is_shown(i)) {
            continue;
        }
        bool is_warned = job->states[i->index].outcome == STATE_MIXED;
        OWNED char *remark = state_report_remark(job, i->index);
        OWNED_BUFFER lines = {.max = WARNINGS_BYTES_MAX};
        bool is_said = state_report_outcome(job, i->index, &lines);
        if (!is_said && remark != NULL) {
            ADD_LINE(&lines, "%s keeps its state; %s", i->identity, remark);
        } else if (!is_said && i->is_new && job->changes.is_new_text) {
            describe_member(job, i, &lines);
        }
        log_lines(is_warned ? LOG_WARN : LOG_INFO, &lines);
    }
}

void changes_warn(const struct job *job)
{
    OWNED_BUFFER lines = {.max = WARNINGS_BYTES_MAX};
    describe_other_file(job, &lines);
    describe_lost_values(job, &lines);
    meanings_describe(job, "", &lines);
    describe_targets(job, "", &lines);
    if (!job_reads_recorded(job)) {
        positions_describe(job, "", &lines);
    }
    log_lines(LOG_WARN, &lines);
    if (job_reports(job) && !job_reads_recorded(job)) {
        changes_log_states(job);
        rounded_keys_warn(job);
    }
}

void changes_describe(const struct job *job, const struct graph *before, struct buffer *into)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        if (i->is_present && is_shown(i)) {
            describe_member(job, i, into);
        }
    }
    for (uint32_t k = 0; k < job->changes.before.count; k++) {
        const struct identity *b = &job->changes.before.items[k];
        if (is_shown(b) && is_removed(job, b)) {
            describe_removed(b, into);
        }
    }
    describe_dropped(job->options.overrides, into);
    meanings_describe(job, "! ", into);
    describe_targets(job, "! ", into);
    positions_describe(job, "! ", into);
    key_forms_describe(job, into);
    describe_refreshes(job, into);
    describe_options(&before->options, &job->graph->options, into);
}
