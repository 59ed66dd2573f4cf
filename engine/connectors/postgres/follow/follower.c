#include "connectors/postgres/follow/follower.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/lock.h"
#include "base/log.h"
#include "connectors/postgres/follow/column_types.h"
#include "connectors/postgres/follow/publication.h"
#include "pipeline/data/doubts.h"
#include "pipeline/source/received/receiver_source.h"

#define OFFER_MS 1000
#define NO_STANDBY                                                                                 \
    "the server holds changes back for a standby that is not connected; start the standby, or "    \
    "take its slot out of synchronized_standby_slots"

/* --- the log --- */

static void note_stored(struct pg_follower *f)
{
    struct receiver_log *log = f->thread.base.log;
    if (!f->position.last.is_open) {
        f->stored =
            (struct pg_stored){f->position.lsn, receiver_log_text_end(log), receiver_log_end(log)};
    }
}

int pg_follower_load(struct pg_follower *f, struct error *e)
{
    OWNED struct pg_position *found = memory_alloc(sizeof *found);
    if (!pg_position_decode(receiver_log_bookmark(f->thread.base.log), found)) {
        return error_set(e, MILL_ECORRUPT,
                         "the stored position is damaged; restore the data directory, or start "
                         "over with --fresh");
    }
    f->position = *found;
    f->position.table_count = f->table_count;
    for (uint32_t i = 0; i < f->table_count; i++) {
        struct pg_table_position *t = &f->position.tables[i];
        *t = (struct pg_table_position){
            .name = hash_bytes(f->tables[i].name, strlen(f->tables[i].name))};
        for (uint32_t k = 0; k < found->table_count; k++) {
            *t = found->tables[k].name == t->name ? found->tables[k] : *t;
        }
    }
    buffer_clear(&f->writer.lines);
    note_stored(f);
    return 0;
}

static void report_escapes(struct pg_follower *f)
{
    if (f->writer.escaped == 0) {
        return;
    }
    OWNED char *text = text_format(
        "%s: some values have bytes that are no characters in the database's encoding, or are not "
        "UTF-8. Rows have them as escapes, such as \\xe9",
        f->thread.base.name);
    doubts_note(text, "%s", text);
    figures_add(&pg_source(f)->figures, "values_escaped", (double)f->writer.escaped);
    f->writer.escaped = 0;
}

int pg_follower_offer(struct pg_follower *f)
{
    report_escapes(f);
    buffer_clear(&f->bookmark);
    pg_position_encode(&f->position, &f->bookmark);
    struct received_record record = {.kind = RECEIVED_LINES,
                                     .note = buffer_slice(&f->bookmark),
                                     .is_bookmark = true,
                                     .continues = f->position.last.is_open != 0};
    if (f->writer.lines.size == 0 &&
        slice_equal(record.note, receiver_log_bookmark(f->thread.base.log))) {
        return 0;
    }
    int rc = receive_thread_offer(&f->thread, &record, buffer_slice(&f->writer.lines), OFFER_MS);
    if (rc == 0) {
        buffer_trim(&f->writer.lines, 4 * PG_STORE_BYTES);
        buffer_trim(&f->writer.row, PG_STORE_BYTES);
        note_stored(f);
    }
    return rc;
}

int pg_follower_store(struct pg_follower *f)
{
    int rc = MILL_ELIMIT;
    while (rc == MILL_ELIMIT) {
        rc = pg_follower_offer(f);
    }
    return rc;
}

/* --- which tables need a snapshot --- */

void pg_follower_reread(struct pg_follower *f, uint32_t table, const char *why)
{
    if (f->position.tables[table].is_complete) {
        f->has_old_rows[table] = true;
        log_warn("%s: %s is read again, because %s", f->thread.base.name, f->tables[table].name,
                 why);
    }
    f->position.tables[table].is_complete = false;
}

bool pg_follower_needs_snapshot(const struct pg_follower *f)
{
    bool needs = false;
    for (uint32_t i = 0; i < f->table_count; i++) {
        needs = needs || !f->position.tables[i].is_complete;
    }
    return needs;
}

bool pg_follower_follows_all(const struct pg_follower *f)
{
    bool follows = true;
    for (uint32_t i = 0; i < f->table_count; i++) {
        const struct pg_table_position *known = &f->position.tables[i];
        const struct pg_shape *now = &f->tables[i].shape;
        follows = follows && (known->is_complete || f->has_old_rows[i]) && known->generation != 0 &&
                  known->shape.key == now->key && known->shape.membership == now->membership;
    }
    return follows;
}

void pg_follower_begin_anew(struct pg_follower *f)
{
    for (uint32_t i = 0; i < f->table_count; i++) {
        f->position.tables[i].is_complete = false;
        f->position.tables[i].facts = 0;
    }
    f->position.lsn = 0;
}

static void take_reread(struct pg_follower *f, const char *name)
{
    bool is_slot = strcmp(name, f->catalog.slot) == 0;
    for (uint32_t i = 0; i < f->table_count; i++) {
        if (is_slot || strcmp(name, f->tables[i].name) == 0) {
            f->position.tables[i].is_complete = false;
            f->position.tables[i].facts = 0;
            f->tables[i].may_lose_columns = true;
        }
    }
    if (is_slot) {
        pg_follower_begin_anew(f);
    }
    f->is_restored = f->is_restored || strcmp(name, REREADS_RESTORED) == 0;
}

int pg_follower_take_rereads(struct pg_follower *f)
{
    for (uint32_t i = 0; i < f->rereads.count; i++) {
        take_reread(f, f->rereads.items[i]);
    }
    texts_clear(&f->rereads);
    return pg_follower_store(f);
}

void pg_follower_take_news(struct pg_follower *f)
{
    LOCKED(&f->thread.lock);
    if (f->news.names_read != NULL) {
        memory_free(f->names_read);
        f->names_read = f->news.names_read;
        f->news.names_read = NULL;
        texts_clear(&f->fields);
        f->fields = f->news.fields;
        f->news.fields = (struct texts){0};
    }
    for (uint32_t i = 0; i < f->table_count; i++) {
        struct pg_table_position *t = &f->position.tables[i];
        if (f->news.committed > t->begun_at && f->news.generations[i] != t->generation) {
            pg_follower_reread(f, i, "a state of it is new or was reset");
            t->facts = 0;
            t->generation = 0; /* its changes are of no use before that */
        }
    }
}

static void report_ignored(const struct pg_follower *f, const struct pg_table *t)
{
    log_info("%s: %s has a new column that the script does not read, so its rows go on without "
             "it. Change to a script that reads it with a reload, not with a restart",
             f->thread.base.name, t->name);
}

/* A snapshot that was interrupted has stored its shape, but only a part of the rows has it. */
static bool lacks_column(const struct pg_follower *f, uint32_t table)
{
    const struct pg_table *t = &f->tables[table];
    const struct pg_table_position *known = &f->position.tables[table];
    bool was_interrupted = !known->is_complete && !f->has_old_rows[table] && !t->may_lose_columns;
    return known->generation != 0 && (t->lacks_name || (t->has_new_name && was_interrupted));
}

static void report_lack(const struct pg_follower *f, const struct pg_table *t)
{
    OWNED char *text = text_format(
        "%s: the script reads a column that the stored rows of %s lack. It sees nil until the "
        "table has been read again, and events and appended rows keep such results",
        f->thread.base.name, t->name);
    doubts_note(text, "%s", text);
}

static int write_facts(struct pg_follower *f, uint32_t table, struct error *e)
{
    uint64_t version = pg_facts_version(&f->catalog, &f->tables[table]);
    if (f->position.tables[table].facts == version) {
        return 0;
    }
    OWNED_BUFFER facts = {.max = SIZE_MAX / 2};
    int rc = pg_read_facts(&f->catalog, &f->tables[table], &facts, e);
    if (rc == 0) {
        struct pg_heading heading = pg_follower_heading(f, table, NULL);
        pg_write_facts(&f->writer, &heading, buffer_slice(&facts));
        f->position.tables[table].facts = version;
    }
    return rc;
}

/*
 * @param fields  gets what is read of each table, also by a script that waits
 * @return next.asked
 */
static uint64_t list_fields(struct pg_follower *f, struct texts *fields)
{
    LOCKED(&f->thread.lock);
    const struct texts *own = f->next.asked != f->checked ? &f->next.fields : &f->fields;
    for (uint32_t i = 0; i < f->table_count; i++) {
        texts_add(fields, memory_text(i < own->count ? own->items[i] : ""));
    }
    return f->next.asked;
}

int pg_follower_read_catalog(struct pg_follower *f, struct error *e)
{
    struct postgres *server = f->catalog.server;
    OWNED_TEXTS seen = {0};
    uint64_t asked = list_fields(f, &seen);
    int rc =
        postgres_run(server, "BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ", NULL, 0, NULL, e);
    rc = rc == 0 ? pg_publication_read(&f->catalog, e) : rc;
    for (uint32_t i = 0; i < f->table_count && rc == 0; i++) {
        struct pg_table *t = &f->tables[i];
        struct pg_table_position *known = &f->position.tables[i];
        check(i < seen.count && seen.items != NULL);
        const char *fields = seen.items[i];
        struct pg_reads reads = {f->names_read, *fields != '\0' ? fields : NULL,
                                 known->is_complete != 0};
        rc = pg_table_read(&f->catalog, t, &known->shape, &reads, e);
        rc = rc == 0 ? write_facts(f, i, e) : rc;
        if (rc == 0 && (lacks_column(f, i) || (t->lacks_column_read && asked == f->checked))) {
            report_lack(f, t);
        }
        if (rc == 0 && t->change != NULL) {
            pg_follower_reread(f, i, t->change);
        } else if (rc == 0) {
            if (t->shape.ignores_columns && !known->shape.ignores_columns && t->wanted == NULL) {
                report_ignored(f, t);
            }
            known->shape = t->shape;
        }
    }
    f->checked = rc == 0 ? asked : f->checked;
    return rc == 0 ? postgres_run(server, "COMMIT", NULL, 0, NULL, e) : rc;
}

bool pg_follower_is_asked(struct pg_follower *f)
{
    LOCKED(&f->thread.lock);
    return f->next.asked != f->checked;
}

void pg_follower_answer(struct pg_follower *f)
{
    uint64_t end = receiver_log_text_end(f->thread.base.log);
    LOCKED(&f->thread.lock);
    f->next.checked = f->checked;
    for (uint32_t i = 0; i < f->table_count; i++) {
        const struct pg_table_position *t = &f->position.tables[i];
        if (!t->is_complete && (f->has_old_rows[i] || t->shape.ignores_columns)) {
            f->next.fresh_at[i] = UINT64_MAX;
        } else if (t->is_complete && f->next.fresh_at[i] == UINT64_MAX) {
            f->next.fresh_at[i] = end;
        }
    }
}

int pg_follower_read_slot(struct pg_follower *f, struct pg_slot *slot, struct error *e)
{
    int rc = pg_slot_read(&f->catalog, slot, e);
    if (rc == 0) {
        uint64_t lsn = f->position.lsn;
        if (slot->waits_for_standby && !f->waits_for_standby) {
            log_warn("%s: " NO_STANDBY, f->thread.base.name);
        }
        f->waits_for_standby = slot->waits_for_standby;
        figures_set(&pg_source(f)->figures, "slot_retained_bytes", (double)slot->retained_bytes);
        figures_set(&pg_source(f)->figures, "wal_unread_bytes",
                    lsn != 0 && lsn < slot->server_lsn ? (double)(slot->server_lsn - lsn) : 0);
    }
    return rc;
}

/* --- generations --- */

struct pg_heading pg_follower_heading(const struct pg_follower *f, uint32_t table,
                                      const struct pg_layout *layout)
{
    const struct pg_transaction *last = &f->position.last;
    int64_t at_ms = !f->tables[table].is_stamped ? 0
                    : last->is_open              ? pg_time_ms(last->time)
                                                 : clock_now_ms(&clock_machine);
    return (struct pg_heading){f->tables[table].name, f->position.tables[table].generation, layout,
                               (uint64_t)at_ms, !last->is_open};
}

/* The clock keeps generations apart when a state outlives its source, as under a new slot name. */
void pg_follower_begin(struct pg_follower *f, uint32_t table)
{
    struct pg_position *p = &f->position;
    uint64_t now_ms = (uint64_t)clock_now_ms(&clock_machine);
    p->generation = now_ms > p->generation ? now_ms : p->generation + 1;
    p->tables[table].generation = p->generation;
    p->tables[table].begun_at = receiver_log_text_end(f->thread.base.log);
    struct pg_heading heading = pg_follower_heading(f, table, NULL);
    pg_write_bound(&f->writer, &heading, "begin");
}

void pg_follower_truncate(struct pg_follower *f, uint32_t table)
{
    pg_follower_begin(f, table);
    struct pg_heading heading = pg_follower_heading(f, table, NULL);
    pg_write_bound(&f->writer, &heading, "end");
}

void pg_follower_fall_behind(struct pg_follower *f)
{
    receiver_source_set_peer(pg_source(f),
                             pg_follower_needs_snapshot(f) ? PEER_COPIES : PEER_HAS_MORE);
}

void pg_follower_recover(struct pg_follower *f)
{
    if (f->waits_for_standby) {
        outage_note(&pg_source(f)->outage, NO_STANDBY);
        return;
    }
    if (f->failures > 0) {
        log_info("%s: connected", f->thread.base.name);
    }
    f->failures = 0;
    outage_end(&pg_source(f)->outage);
}
