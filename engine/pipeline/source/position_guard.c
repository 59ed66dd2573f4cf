#include "pipeline/source/position_guard.h"

enum position_way position_guard_judge(const struct position_guard *g, enum position_finding f)
{
    if (f == POSITION_MISSING) {
        return g->is_strict && g->keeps_state && !g->is_reread ? POSITION_REFUSE : POSITION_START;
    }
    if (g->is_adopted || (f == POSITION_IN_DOUBT && g->is_renamed)) {
        return POSITION_GO_ON;
    }
    if (position_guard_may_refuse(g)) {
        return POSITION_REFUSE;
    }
    if (f == POSITION_SUSPECT && !g->is_reread && g->has_state == g->keeps_state) {
        return g->is_strict ? POSITION_REFUSE : POSITION_GO_ON;
    }
    return f == POSITION_IN_DOUBT && g->is_named ? POSITION_GO_ON : POSITION_START;
}

void position_guard_note_records(struct position_guard *g)
{
    g->keeps_state = g->has_state;
    g->is_adopted = g->is_reread = g->is_renamed = false;
}

static int refuse(const struct position_guard *g, enum position_finding f, const char *why,
                  struct error *e)
{
    if (!g->has_state) {
        return error_set(e, MILL_EREFUSED,
                         "%s. Going on may skip records. Run or reload with one of:\n"
                         "   to go on from the position:  --adopt %s\n"
                         "   to read from the start:      --reread %s",
                         why, g->name, g->name);
    }
    const char *harm = f == POSITION_ON_OTHER_DATA || f == POSITION_SUSPECT
                           ? "Going on may skip records, and the job's state is of the old data"
                           : "From the start, it may count records twice in the job's state";
    bool has_position = f != POSITION_MISSING;
    return error_set(e, MILL_EREFUSED,
                     "%s. %s. Run or reload with one of:\n"
                     "   to go on from the position, with the state:  %s%s\n"
                     "   to read from the start, into the state:      --reread %s\n"
                     "   to read from the start, without the state:   --reread %s%s",
                     why, harm, has_position ? "--adopt " : "the source as it was",
                     has_position ? g->name : "", g->name, g->name, g->resets);
}

static const char *harm_of_start(const struct position_guard *g, enum position_finding f)
{
    if (f == POSITION_ON_OTHER_DATA) {
        return g->keeps_state ? ", into a state that also has the old data" : "";
    }
    return g->keeps_state ? ", so the job's state may count records twice"
                          : ", and may give records again";
}

int position_guard_explain(const struct position_guard *g, enum position_finding f, const char *why,
                           struct error *e)
{
    enum position_way way = position_guard_judge(g, f);
    if (way == POSITION_REFUSE) {
        return refuse(g, f, why, e);
    }
    if (!g->can_reread) {
        return error_set(e, 0, "%s. It %s%s", why,
                         way == POSITION_GO_ON ? "goes on from the position"
                                               : "reads from the start",
                         way == POSITION_GO_ON ? "" : harm_of_start(g, f));
    }
    if (way == POSITION_GO_ON) {
        return error_set(e, 0, "%s. It goes on from the position; --reread %s reads from the start",
                         why, g->name);
    }
    if (!g->keeps_state) {
        return error_set(e, 0, "%s. It reads from the start%s", why, harm_of_start(g, f));
    }
    return error_set(e, 0,
                     "%s. It reads from the start%s. To do so without that state, run or reload "
                     "with --reread %s%s",
                     why, harm_of_start(g, f), g->name, g->resets);
}
