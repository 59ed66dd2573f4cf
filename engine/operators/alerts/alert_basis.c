#include "operators/alerts/alert_basis.h"

#include "operators/alerts/alert_roster.h"

void alert_basis_note(const struct graph_stage *stage, const struct stage_task *t,
                      struct alert_note *n)
{
    const struct settings *s = &stage->settings;
    /* The times of `since` are the machine's, so their deadlines move when its clock jumps. */
    bool follows_jumps = stage->event_count == 0 && settings_flag(s, "asks_since");
    n->judged_by = t->script_hash + (follows_jumps ? (uint64_t)t->clock_offset_ms : 0) +
                   settings_count_or_zero(s, "keys_hash") + settings_count_or_zero(s, "slide_ms");
    n->tables = settings_flag(s, "reads_tables") ? t->moment.tables : 0;
}

bool alert_basis_has_changed(const struct graph_stage *stage, const struct stage_task *t,
                             const struct alert_note *n)
{
    if (n->keys == 0 && !alert_has_roster(stage)) {
        return false;
    }
    struct alert_note now;
    alert_basis_note(stage, t, &now);
    /* A table that is empty or unfinished changes nothing. Its hash is 0, so keys that it judges
     * meanwhile are judged again afterwards. */
    return n->judged_by != now.judged_by || (now.tables != 0 && n->tables != now.tables);
}
