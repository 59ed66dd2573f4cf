#include "change/reload/rebuild_plan.h"

#include <string.h>

#include "base/text.h"

/* Return an option for each state that is rebuilt. @owns the caller */
static char *find_way_on(const struct job *job)
{
    char *text = memory_text("");
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        enum state_outcome outcome = job->states[i].outcome;
        if (outcome == STATE_REBUILT || outcome == STATE_FILLED) {
            OWNED char *before = text;
            OWNED char *word =
                text_shell_word(identity_find(&job->identities, IDENTITY_STATE, i)->identity);
            enum override_kind kind =
                job->states[i].fits ? OVERRIDE_KEEP_STATE : OVERRIDE_RESET_STATE;
            text = text_format("%s%s%s %s", before, *before == '\0' ? "" : " ",
                               override_option(kind), word);
        }
    }
    return text;
}

int rebuild_plan_make(const struct job *job, struct buffer *into, struct error *e)
{
    OWNED char *way_on = find_way_on(job);
    struct rebuild_plan plan = {
        .script = *job->options.source, .members = job->identities, .way_on = way_on};
    rebuild_scope_make(job, &plan.scope);
    return rebuild_plan_encode(&plan, into, e);
}

/* The scope is written as it is in memory, so only the same version reads it. */
int rebuild_plan_encode(const struct rebuild_plan *plan, struct buffer *into, struct error *e)
{
    OWNED_BUFFER members = {.max = into->max};
    int rc = identity_set_encode(&plan->members, &members);
    rc = rc == 0 ? bytes_add_string(into, TIDEMILL_VERSION, strlen(TIDEMILL_VERSION)) : rc;
    rc = rc == 0 ? bytes_add_string(into, (const char *)&plan->scope, sizeof plan->scope) : rc;
    rc = rc == 0 ? bytes_add_string(into, plan->way_on, strlen(plan->way_on)) : rc;
    rc = rc == 0 ? bytes_add_string(into, members.data, members.size) : rc;
    rc = rc == 0 ? bytes_add_string(into, plan->script.path, strlen(plan->script.path)) : rc;
    rc = rc == 0 ? source_text_encode(&plan->script, into) : rc;
    return rc == 0 ? 0 : error_set(e, MILL_ELIMIT, "the script is too large for a rebuild");
}

static bool is_sound(const struct rebuild_scope *s)
{
    return s->state_count <= LIMIT_STAGES_MAX && s->output_count <= LIMIT_OUTPUTS_MAX &&
           s->event_count <= LIMIT_EVENT_TIMES_MAX && s->need_count <= 2 * LIMIT_STAGES_MAX;
}

int rebuild_plan_decode(struct slice bytes, struct rebuild_plan *plan, struct error *e)
{
    struct reader in;
    *plan = (struct rebuild_plan){.way_on = NULL};
    reader_init(&in, bytes.size > 0 ? bytes.data : "", bytes.size);
    struct slice version = reader_string(&in);
    struct slice scope = reader_string(&in);
    struct slice way_on = reader_string(&in);
    struct slice members = reader_string(&in);
    struct slice path = reader_string(&in);
    if (in.failed || !slice_is(version, TIDEMILL_VERSION) || scope.size != sizeof plan->scope) {
        return error_set(e, MILL_EREFUSED,
                         "the job runs another version of tidemill; start it with this one first");
    }
    memcpy(&plan->scope, scope.data, scope.size);
    plan->way_on = memory_copy(way_on.data, way_on.size);
    int rc = is_sound(&plan->scope) ? identity_set_decode(members, &plan->members, e)
                                    : error_set(e, MILL_ECORRUPT, "the plan is damaged");
    rc = rc == 0 ? source_text_decode(reader_bytes(&in, reader_left(&in)), &plan->script, e) : rc;
    if (rc == 0) {
        memory_free(plan->script.path);
        plan->script.path = memory_copy(path.data, path.size);
    }
    return rc;
}

void rebuild_plan_deinit(struct rebuild_plan *plan)
{
    source_text_deinit(&plan->script);
    identity_set_deinit(&plan->members);
    memory_free(plan->way_on);
    plan->way_on = NULL;
}

const char *rebuild_plan_name(const struct rebuild_plan *plan, uint16_t state)
{
    return identity_numbered(&plan->members, IDENTITY_STATE, state)->identity;
}
