#include "pipeline/flow/state_versions.h"

#include <stdio.h>

#include "base/memory.h"
#include "pipeline/flow/state_match.h"

static int refuse_third(const struct identity *o, const struct identity *i, struct error *e)
{
    const char *wait =
        o->has_failed ? "Some values could not be migrated: the dead letters say why. Fix that "
                        "script's function, and run it until all are migrated"
                      : "Run that script until all are migrated (--stored runs it even if the file "
                        "has changed)";
    return error_set(e, MILL_EREFUSED,
                     "%s: the state of \"%s\" cannot become version %d yet: %d %% of its values "
                     "were migrated from version %d to %d. %s",
                     i->line, o->identity, i->version, o->changed_percent, o->version_before,
                     o->version, wait);
}

static bool can_migrate(enum graph_migrates range, uint16_t from, uint16_t to)
{
    bool is_next = from + 1 == to || to + 1 == from;
    return range == MIGRATES_ANY || (range == MIGRATES_NEXT && is_next);
}

/* Refuses a script whose migration function converts only between adjacent versions. */
static int refuse_gap(const struct identity *o, const struct identity *i, uint16_t from,
                      struct error *e)
{
    bool is_back = from > i->version;
    return error_set(e, MILL_EREFUSED,
                     "%s: the state of \"%s\" has version %d in the data directory, and this is "
                     "version %d: %s converts only between adjacent versions. Run the versions "
                     "between them first, or let it take the other version as its third argument",
                     i->line, o->identity, from, i->version, is_back ? "migrate_back" : "migrate");
}

static int refuse_version(const struct identity *o, const struct identity *i, uint16_t from,
                          struct error *e)
{
    static const char forward[] = "migrate = function(old, key) return new end";
    static const char back[] = "migrate_back = function(new, key) return old end\nIf its functions "
                               "already handle that version, declare it: version = ";
    bool is_back = from > i->version;
    OWNED char *advice = state_match_advice(i);
    char known[8] = "";
    if (is_back) {
        snprintf(known, sizeof known, "%d", from);
    }
    return error_set(e, MILL_EREFUSED,
                     "%s: the state of \"%s\" %s version %d in the data directory, and this is "
                     "version %d. Say how to change it:\n   %s%s\nOr: %s",
                     i->line, o->identity, o->version == from ? "has" : "still has values of", from,
                     i->version, is_back ? back : forward, known, advice);
}

/*
 * Returns another script's operator whose migrate_back can be used, or 0. The store keeps that
 * script until all values have the previous format.
 */
static uint16_t find_back(const struct identity *o, const struct identity *i)
{
    if (i->migrates_back != MIGRATES_NONE) {
        return 0;
    }
    bool is_new = i->version != o->version;
    return !is_new                                                 ? o->back_operator
           : can_migrate(o->migrates_back, o->version, i->version) ? o->operator_id
                                                                   : 0;
}

static int refuse_meaning(const struct identity *o, const struct identity *i, struct error *e)
{
    static const char *const inputs[] = {"events", "changing rows"};
    OWNED char *advice = state_match_advice(i);
    return error_set(e, MILL_EREFUSED,
                     "%s: \"%s\" reads %s now, but its state in the data directory was built from "
                     "%s, and cannot be used. %s",
                     i->line, o->identity, inputs[i->reads_changes], inputs[o->reads_changes],
                     advice);
}

int state_version_match(const struct identity *old, struct identity *state, struct error *e)
{
    if (!old->reads_changes && state->former != NULL) {
        identity_take_former(state);
    }
    if (old->reads_changes != state->reads_changes) {
        return refuse_meaning(old, state, e);
    }
    bool is_same = state->version == old->version;
    bool has_two = old->version_before > 0 && (old->changed_percent < 100 || old->has_failed);
    if (!is_same && has_two && old->version_before != state->version) {
        return refuse_third(old, state, e);
    }
    uint16_t from = !is_same ? old->version : has_two ? old->version_before : 0;
    state->version_before = from;
    state->back_operator = from > state->version ? find_back(old, state) : 0;
    bool is_back = from > state->version;
    enum graph_migrates own = is_back ? state->migrates_back : state->migrates;
    if (from == 0 || state->back_operator > 0 || can_migrate(own, from, state->version)) {
        return 0;
    }
    bool has_function = own != MIGRATES_NONE || (is_back && old->migrates_back != MIGRATES_NONE);
    return has_function ? refuse_gap(old, state, from, e) : refuse_version(old, state, from, e);
}

int state_versions_match(const struct identity_set *old, struct identity_set *set, struct error *e)
{
    int rc = 0;
    for (uint32_t k = 0; k < set->count && rc == 0; k++) {
        struct identity *i = &set->items[k];
        bool is_state = i->category == IDENTITY_STATE && i->is_present;
        const struct identity *o =
            is_state ? identity_numbered(old, IDENTITY_STATE, i->number) : NULL;
        rc = o != NULL ? state_version_match(o, i, e) : 0;
    }
    return rc;
}
