/*
 * changes(): an event for each changing row that comes, changes or goes. The stage keeps nothing
 * but its ledgers. A result has the old and the new value as its cells; its id is that of the row.
 *
 * A row may get another id and keep its key, as when it finds its match in an outer join. Users see
 * only keys, so with `is_by_key`, a key whose only changes are a withdrawal and an addition is
 * updated.
 */
#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "pipeline/data/cell.h"

struct changes {
    bool tells_time; /* rows get the time of their change */
    bool is_by_key;
    bool warns;     /* of a key that loses and gains rows, and is not updated */
    bool has_added; /* of the group, like the next: it has given such an event */
    bool has_withdrawn;
    struct arena arena;
};

static bool read_side(struct slice bytes, struct change_version *v, struct mill_cell *cell)
{
    *cell = (struct mill_cell){.kind = MILL_EMPTY};
    if (bytes.data == NULL) {
        return true;
    }
    bool is_sound = change_read_version(bytes, v);
    *cell = is_sound ? cell_of_msgpack(v->value) : *cell;
    return is_sound;
}

static bool only_adds(const struct row_change *c)
{
    return c->old.data == NULL && c->new.data != NULL;
}

static bool only_withdraws(const struct row_change *c)
{
    return c->old.data != NULL && c->new.data == NULL;
}

static int give_change(struct changes *s, struct group *g, const struct row_change *c,
                       struct error *e)
{
    struct change_version v = {.time_ms = 0};
    struct mill_cell cells[2];
    if (!read_side(c->old, &v, &cells[0]) || !read_side(c->new, &v, &cells[1])) {
        return row_set_damaged(e);
    }
    if (s->tells_time && cell_equals(&cells[0], &cells[1])) {
        return 0; /* only its time or its id has changed */
    }
    s->has_added = s->has_added || only_adds(c);
    s->has_withdrawn = s->has_withdrawn || only_withdraws(c);
    struct group_row row = {
        .id = c->suffix,
        .window = g->window,
        .time_ms =
            s->tells_time ? group_time_of_change(g, v.time_ms, g->window.end_ms != 0) : v.time_ms,
        .cells = cells,
        .cell_count = 2,
    };
    return group_give(g, &row, e);
}

/* Copy a change, so that it outlives the next step. */
static struct row_change keep_change(struct changes *s, const struct row_change *c)
{
    return (struct row_change){.suffix = row_copy(&s->arena, c->suffix),
                               .old = row_copy(&s->arena, c->old),
                               .new = row_copy(&s->arena, c->new)};
}

/* Give a group's first changes, for as long as they may turn out to be a replacement. */
static int give_first_changes(struct changes *s, struct group *g, struct error *e)
{
    struct row_change held[2];
    size_t count = 0;
    arena_reset(&s->arena);
    while (count < 2 && g->changes.at != NULL &&
           (only_adds(g->changes.at) || only_withdraws(g->changes.at))) {
        held[count++] = keep_change(s, g->changes.at);
        int rc = group_step(g, e);
        if (rc != 0) {
            return rc;
        }
    }
    if (count == 2 && g->changes.at == NULL && only_adds(&held[0]) != only_adds(&held[1])) {
        int added = only_adds(&held[1]);
        held[added].old = held[!added].old;
        return give_change(s, g, &held[added], e);
    }
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        rc = give_change(s, g, &held[i], e);
    }
    return rc;
}

static void warn_of_replacement(struct changes *s, const struct group *g)
{
    OWNED char *key = stage_key_text(g->key);
    stage_chunk_warn(g->c, "replaced rows",
                     "the key %.*s has lost a row and gained another in one batch. These are two "
                     "events, also if a row has only moved or found its match. For one update, "
                     "give each row a key of its own%s",
                     STAGE_KEY_SHOWN, key,
                     s->is_by_key ? "" : ", and put running():last() before it");
    s->warns = false;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct changes *s = context;
    s->has_added = s->has_withdrawn = false;
    int rc = s->is_by_key ? give_first_changes(s, g, e) : 0;
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        rc = give_change(s, g, g->changes.at, e);
    }
    if (s->warns && s->has_added && s->has_withdrawn) {
        warn_of_replacement(s, g);
    }
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    const struct settings *settings = &c->stage->settings;
    struct changes s = {
        .tells_time = settings_flag(settings, "tells_time"),
        .is_by_key = settings_flag(settings, "is_by_key"),
        .warns = settings_flag(settings, "warns"),
    };
    int rc = groups_run(c, run_group, &s, e);
    arena_deinit(&s.arena);
    return rc;
}

const struct stage_ops stage_changes = {
    .name = "changes",
    .form_of = changes_form_of_changes,
    .run = run,
    .is_idle = groups_are_idle,
    .pack_figures = groups_pack_figures,
};
