#include "connectors/postgres/follow/next_script.h"

#include <string.h>

#include "base/hash.h"
#include "base/lock.h"
#include "base/text.h"
#include "connectors/postgres/follow/follower.h"
#include "pipeline/data/doubts.h"
#include "pipeline/flow/graph.h"
#include "pipeline/source/received/receiver_source.h"

#define CHECK_WAIT_MS    10000 /* a thread that takes longer is busy with a large transaction */
#define SNAPSHOT_WAIT_MS 60000

/* --- what a script reads --- */

/* @return a setting of the stages that copy a table; "\n" if the script has no such stage */
static const char *copy_setting(const struct graph *g, const char *copy, const char *name)
{
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const char *copied = settings_text(&g->stages[i].settings, "copy_of");
        if (copied != NULL && strcmp(copied, copy) == 0) {
            return settings_text(&g->stages[i].settings, name);
        }
    }
    return "\n";
}

/* @return the columns that a script can see of a table, between line ends; NULL: all */
static const char *fields_read(const struct graph *g, const char *copy)
{
    return copy_setting(g, copy, "fields_read");
}

static bool reads_more(const char *before, const char *now)
{
    if (before == NULL || now == NULL) {
        return before != NULL;
    }
    for (const char *end; (end = strchr(now + 1, '\n')) != NULL; now = end) {
        OWNED char *name = memory_copy(now, (size_t)(end - now) + 1);
        if (end > now + 1 && strstr(before, name) == NULL) {
            return true;
        }
    }
    return false;
}

/* Of a script that sees whole rows, only the names in its functions tell what it needs. */
static bool needs_more(const struct receiver_wait *w, const char *copy)
{
    const char *before = fields_read(w->before, copy);
    if (before != NULL) {
        return reads_more(before, fields_read(w->now, copy));
    }
    OWNED char *old = text_format("\n%s\n", copy_setting(w->before, copy, "names_read"));
    OWNED char *new = text_format("\n%s\n", copy_setting(w->now, copy, "names_read"));
    return reads_more(old, new);
}

/* --- waiting --- */

static void ask_for_check(struct pg_follower *f, const struct receiver_wait *w)
{
    LOCKED(&f->thread.lock);
    texts_clear(&f->next.fields);
    for (uint32_t i = 0; i < f->table_count; i++) {
        const char *table = pg_table_of(&f->thread.base.settings, i).name;
        OWNED char *copy = text_format("%s %s", f->thread.base.name, table);
        const char *before = fields_read(w->before, copy);
        const char *now = fields_read(w->now, copy);
        texts_add(&f->next.fields, before == NULL || now == NULL
                                       ? memory_text("")
                                       : text_format("%s%s", before, now));
    }
    f->next.asked++;
}

static uint64_t read_fresh_at(struct pg_follower *f, uint32_t table)
{
    LOCKED(&f->thread.lock);
    return f->next.fresh_at[table];
}

/* Once the table is in the log, a batch must still commit it, and a batch may be long. */
static int await_table(struct pg_follower *f, uint32_t index, const struct receiver_wait *w,
                       struct error *e)
{
    const struct receiver *x = &f->thread.base;
    const char *table = pg_table_of(&x->settings, index).name;
    bool is_read = read_fresh_at(f, index) != UINT64_MAX;
    int64_t batches_ms = is_read ? 2 * (int64_t)w->before->options.batch_ms : 0;
    if (w->waited_ms < SNAPSHOT_WAIT_MS + batches_ms) {
        (void)error_set(e, MILL_EREFUSED, "waiting until %s has been read again", table);
        return 1;
    }
    if (!settings_flag(&x->settings, "guards_position")) {
        OWNED char *text = text_format(
            "%s: a reload could not wait until %s was read again. The script may see nil for a new "
            "column until then, and events and appended rows keep such results",
            x->name, table);
        doubts_note(text, "%s", text);
        return 0;
    }
    if (is_read) {
        return error_set(e, MILL_EREFUSED,
                         "%s has been read again, but until a batch has taken its rows the script "
                         "would see nil for a new column. Resume the job if it is paused, and "
                         "reload when it has caught up",
                         table);
    }
    return error_set(e, MILL_EREFUSED,
                     "%s is still being read again, and until then the script would see nil for a "
                     "new column. Reload when the log says \"has read %s\"",
                     table, table);
}

static bool has_checked(struct pg_follower *f)
{
    LOCKED(&f->thread.lock);
    return f->next.checked == f->next.asked;
}

/* A source that fails does not hold the reload up, which may be its remedy. */
int pg_await_reload(struct receiver *x, const struct receiver_wait *w, struct error *e)
{
    struct pg_follower *f = (struct pg_follower *)x;
    /* This is read first: the thread sets fresh_at before it answers or copies. */
    bool is_settled = f->is_copying || (w->waited_ms > 0 && has_checked(f));
    bool needs_check = false;
    uint32_t stale = UINT32_MAX;
    for (uint32_t i = 0; i < f->table_count && f->failures == 0; i++) {
        const char *table = pg_table_of(&x->settings, i).name;
        OWNED char *copy = text_format("%s %s", x->name, table);
        if (needs_more(w, copy)) {
            needs_check = true;
            stale = read_fresh_at(f, i) <= receiver_source_committed(x->source) ? stale : i;
        }
    }
    if (needs_check && w->waited_ms == 0) {
        ask_for_check(f, w);
    }
    if (stale != UINT32_MAX) {
        return await_table(f, stale, w, e);
    }
    return needs_check && !is_settled && w->waited_ms < CHECK_WAIT_MS;
}

/* --- the report --- */

static bool lacks_columns(const struct pg_position *p, const char *table)
{
    for (uint32_t i = 0; i < p->table_count; i++) {
        if (p->tables[i].name == hash_bytes(table, strlen(table))) {
            return p->tables[i].shape.ignores_columns != 0;
        }
    }
    return false;
}

/* Whether the option `columns` of a table lets more columns into its rows. */
static bool wants_more(const struct receiver_reload *r, struct pg_table now)
{
    for (uint32_t i = 0; i < r->before->source_count; i++) {
        const struct graph_source *g = &r->before->sources[i];
        bool is_same = strcmp(g->target, r->source->target) == 0;
        for (uint32_t k = 0; is_same && k < settings_count_or_zero(&g->settings, "table_count");
             k++) {
            struct pg_table before = pg_table_of(&g->settings, k);
            if (strcmp(before.name, now.name) == 0) {
                return reads_more(before.wanted, now.wanted);
            }
        }
    }
    return false;
}

void pg_describe_reload(const struct receiver_reload *r, struct buffer *into)
{
    const struct settings *settings = &r->source->settings;
    OWNED struct pg_position *p = memory_alloc(sizeof *p);
    uint64_t count =
        pg_position_decode(r->bookmark, p) ? settings_count(settings, "table_count") : 0;
    for (uint32_t i = 0; i < count; i++) {
        const char *table = pg_table_of(settings, i).name;
        OWNED char *copy = text_format("%s %s", r->source->target, table);
        if (wants_more(r, pg_table_of(settings, i))) {
            (void)!buffer_printf(
                into,
                "! %s: the option columns has more columns. The script sees nil for them until "
                "the table has been read again, and events and appended rows keep such results\n",
                table);
        } else if (lacks_columns(p, table) &&
                   reads_more(fields_read(r->before, copy), fields_read(r->now, copy))) {
            (void)!buffer_printf(
                into,
                "! %s: its rows lack a column that was added to the table, and this script reads "
                "more columns. If it reads that one, it sees nil until the table has been read "
                "again, and events and appended rows keep such results\n",
                table);
        }
    }
}
