#include "job/start/state_report.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "job/start/state_changes.h"
#include "pipeline/flow/state_memory.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"

#define COUNTED_KEYS_MAX 20000 /* beyond these, the key groups that they fill give an estimate */

#define ADD(into, ...) ((void)!buffer_printf(into, __VA_ARGS__))

static const struct identity *state_of(const struct job *job, uint32_t stage)
{
    return identity_find(&job->identities, IDENTITY_STATE, stage);
}

/* Append "total (shop.lua:4): its values changed: ...". */
static void add_change(const struct job *job, uint32_t stage, struct buffer *into)
{
    const struct identity *i = state_of(job, stage);
    const struct identity *o = state_changes_predecessor(job, stage);
    const struct lineage_change *c = &job->states[stage].lineage;
    const char *at = strstr(i->line, " at ");
    const char *line = at != NULL ? at + strlen(" at ") : i->line;
    ADD(into, "%s (%s): ", i->identity, c->line != NULL ? c->line : line);
    if (o == NULL) {
        ADD(into, "it is new");
    } else if (strcmp(o->kind, i->kind) != 0 ||
               (o->is_named && strcmp(o->identity, i->identity) != 0 && i->was == NULL)) {
        ADD(into, "it replaces the %s \"%s\", whose state is dropped", o->kind, o->identity);
    } else if (strcmp(o->detail, i->detail) != 0) {
        ADD(into, "its %s changed: %s -> %s", i->has_windows ? "windows" : "options", o->detail,
            i->detail);
    } else {
        ADD(into, "%s",
            c->what != NULL    ? c->what
            : o->mixed != NULL ? o->mixed
                               : "the stored state has another form");
    }
}

static void add_key_count(const struct job *job, const struct identity *old, struct buffer *into)
{
    struct state_entry entry = {0};
    struct error ignored;
    uint64_t count = 0;
    uint64_t groups = 1;
    struct state_view *view =
        state_form_is_listed(old) ? state_view_open(job->data->store, old) : NULL;
    while (view != NULL && count < COUNTED_KEYS_MAX &&
           state_view_next(view, &entry, &ignored) == 1) {
        groups = bytes_get_u16(entry.place.data) + 1u;
        count++;
    }
    if (view != NULL) {
        state_view_close(view);
    }
    if (count == 0 && job->options.share == NULL) {
        ADD(into, "It is empty, but may get values of the old script from a state before it.");
        return;
    }
    bool is_estimated = count == COUNTED_KEYS_MAX;
    ADD(into, "%s", is_estimated ? "About " : "");
    buffer_append_count(into,
                        is_estimated ? count * KEY_GROUP_COUNT / groups / 1000 * 1000 : count);
    ADD(into, " %s values of the old script%s.", count == 1 ? "key holds" : "keys hold",
        job->options.share != NULL ? " on this instance" : "");
}

static void add_rebuild_advice(const struct job *job, uint32_t stage, struct buffer *into)
{
    const struct job_review *review = job->options.review;
    uint64_t since = state_changes_predecessor(job, stage)->history.since;
    if (job->graph->cluster.count > 0) {
        ADD(into, "A cluster keeps no past to build it again from.");
    } else if (job->states[stage].gets_difference) {
        ADD(into, "It cannot be built again now, since changes() reports rows to it. After the "
                  "next batch, --rebuild does that, and sends the rows that differ again.");
        if (job->states[stage].lineage.verdict != LINEAGE_SAME) {
            ADD(into, " If the edit reaches it in no other way, keep it instead.");
        }
    } else if (review == NULL || review->kept_from == 0) {
        ADD(into, "The job keeps no past to build it again from.");
    } else if (review->has_failed) {
        ADD(into, "It was not built again.");
    } else if (job_review_reaches(review, since)) {
        ADD(into,
            "--rebuild builds it again from the past, which reaches back to its first record.");
    } else {
        ADD(into,
            "--rebuild builds it again from the past, which reaches back to batch %" PRIu64
            ", and from earlier input that is still there.",
            review->kept_from);
    }
}

static void add_mixed(const struct job *job, uint32_t stage, struct buffer *into)
{
    OWNED char *word = text_shell_word(state_of(job, stage)->identity);
    bool is_endless = state_memory_of(&job->graph->stages[stage]) == MEMORY_ALL;
    add_change(job, stage, into);
    ADD(into, ". ");
    add_key_count(job, state_changes_holder(job, state_changes_predecessor(job, stage)), into);
    if (!job_reads_recorded(job)) {
        ADD(into, "\n  ");
        add_rebuild_advice(job, stage, into);
        ADD(into,
            "\n  As it is, %s mix the old values with the new: --keep-state %s accepts that, and "
            "--reset-state %s empties it.",
            is_endless ? "its results" : "its next results", word, word);
    }
    ADD(into, "\n");
}

bool state_report_outcome(const struct job *job, uint32_t stage, struct buffer *into)
{
    enum state_outcome outcome = job->states[stage].outcome;
    bool is_stored = state_changes_predecessor(job, stage) != NULL;
    if (outcome == STATE_MIXED) {
        ADD(into, "! ");
        add_mixed(job, stage, into);
    } else if (outcome == STATE_RESET && is_stored) {
        const char *name = state_of(job, stage)->identity;
        const char *old = state_changes_predecessor(job, stage)->identity;
        bool is_other = strcmp(name, old) != 0;
        ADD(into, "- %s: its state is emptied%s%s\n", name, is_other ? "; it was that of " : "",
            is_other ? old : "");
    } else if (outcome == STATE_REBUILT || outcome == STATE_FILLED) {
        ADD(into, is_stored ? "~ " : "+ ");
        add_change(job, stage, into);
        ADD(into, ". It is built %sfrom the past.\n", is_stored ? "again " : "");
    } else if (outcome == STATE_FOLLOWS && is_stored) {
        ADD(into, "~ %s: is built again with its input\n", state_of(job, stage)->identity);
    } else {
        return false;
    }
    return true;
}

char *state_report_remark(const struct job *job, uint32_t stage)
{
    const struct state_decision *c = &job->states[stage];
    if (c->outcome == STATE_ACCEPTED) {
        return text_format("as --keep-state says, though %s",
                           c->lineage.what != NULL ? c->lineage.what
                                                   : state_changes_predecessor(job, stage)->mixed);
    }
    const char *tried = "its code has changed, but gives the same results on the latest records. "
                        "If older ones differ, `reload --since all` repairs it";
    bool is_tried = c->outcome == STATE_TRIED;
    bool has_memory = state_memory_of(&job->graph->stages[stage]) != MEMORY_NONE;
    if (c->outcome <= STATE_TRIED && c->lineage.rules != NULL && has_memory) {
        const char *caveat = settings_text(&job->graph->stages[stage].settings, "rule_caveat");
        return text_format("a rule has changed, and applies from now on: %s%s%s%s%s",
                           c->lineage.rules, is_tried ? "; " : "", is_tried ? tried : "",
                           caveat != NULL ? ". " : "", caveat != NULL ? caveat : "");
    }
    return is_tried ? memory_text(tried) : NULL;
}

int state_report_refuse(const struct job *job, const char *why, struct error *e)
{
    OWNED_BUFFER lines = {.max = ERROR_MESSAGE_BYTES_MAX};
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        if (job->states[i].outcome == STATE_MIXED) {
            ADD(&lines, "! ");
            add_mixed(job, i, &lines);
        }
    }
    return lines.size == 0
               ? 0
               : error_set(e, MILL_EREFUSED, "a state has changed its meaning, and %s:\n%.*s", why,
                           (int)lines.size - 1, lines.data);
}
