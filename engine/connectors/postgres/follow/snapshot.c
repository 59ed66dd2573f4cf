#include "connectors/postgres/follow/snapshot.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "connectors/postgres/follow/column_types.h"
#include "connectors/postgres/follow/publication.h"
#include "connectors/postgres/follow/stream.h"

#define WAIT_MS     50
#define QUIET_MS    2000
#define CHECK_US    1000000
#define PROGRESS_US 5000000

struct copying {
    struct pg_follower *follower;
    struct postgres *server;
    const struct pg_table *table;
    struct pg_heading heading;
    uint64_t rows;
    uint64_t counted_rows;
    int64_t reported_us;
    int64_t checked_us; /* for others that wait for our lock */
    uint64_t pid;       /* of the server's process */
    struct pg_tuple row;
};

static int show_progress(struct copying *c, struct error *e)
{
    struct pg_follower *f = c->follower;
    OWNED_BUFFER text = {.max = ERROR_MESSAGE_BYTES_MAX};
    (void)!buffer_printf(&text, "reading %s: ", c->table->name);
    buffer_append_count(&text, c->rows);
    if (c->table->row_estimate > c->rows) {
        (void)!buffer_append_text(&text, " of about ");
        buffer_append_count(&text, c->table->row_estimate);
    }
    (void)!buffer_printf(&text, " rows; results are partial until the snapshot ends%c", 0);
    figures_notice(&pg_source(f)->figures, text.data);
    figures_add(&pg_source(f)->figures, "snapshot_rows", (double)(c->rows - c->counted_rows));
    c->counted_rows = c->rows;
    if (clock_elapsed_us() - c->reported_us < PROGRESS_US) {
        return 0;
    }
    struct pg_slot slot;
    c->reported_us = clock_elapsed_us();
    log_info("%s: %s", f->thread.base.name, text.data);
    return pg_follower_read_slot(f, &slot, e);
}

/* While an ALTER TABLE waits for our lock, all queries of the application wait too. */
static int give_way(struct copying *c, struct error *e)
{
    if (clock_elapsed_us() - c->checked_us < CHECK_US) {
        return 0;
    }
    OWNED char *query = text_format(
        "SELECT 1 FROM pg_locks WHERE CASE WHEN NOT granted AND locktype = 'relation' THEN %" PRIu64
        " = ANY (pg_blocking_pids(pid)) END",
        c->pid);
    OWNED_TEXTS v = {0};
    int rows = pg_query(c->follower->catalog.server, query, NULL, 1, &v, e);
    c->checked_us = clock_elapsed_us();
    if (rows <= 0) {
        return rows;
    }
    return error_set(
        e, MILL_EDOWN,
        "the snapshot of %s was cancelled, so that a statement that waits for its lock can run",
        c->table->name);
}

static int store_rows(struct copying *c, struct error *e)
{
    int rc = MILL_ELIMIT;
    while (rc == MILL_ELIMIT) {
        rc = give_way(c, e);
        rc = rc == 0 ? pg_follower_offer(c->follower) : rc;
    }
    return rc == 0 ? show_progress(c, e) : rc;
}

static int take_row(struct copying *c, char *bytes, size_t size, struct error *e)
{
    struct pg_follower *f = c->follower;
    if (!pg_read_copied(bytes, size, &c->row) || c->row.count != c->table->layout.count) {
        return error_set(e, MILL_EDOWN, "the server has sent a damaged row of %s", c->table->name);
    }
    int rc = pg_charset_convert(&f->catalog.charset, &c->row, &f->texts, e);
    if (rc != 0) {
        return rc;
    }
    pg_write_row(&f->writer, &c->heading, &c->row);
    c->rows++;
    return f->writer.lines.size < PG_STORE_BYTES ? 0 : store_rows(c, e);
}

static int begin_copy(struct copying *c, struct error *e)
{
    const char *encoding = c->follower->catalog.charset.name;
    c->checked_us = clock_elapsed_us();
    OWNED_BUFFER sql = {.max = SIZE_MAX / 2};
    for (uint32_t i = 0; i < c->table->layout.count; i++) {
        (void)!buffer_append_text(&sql, i == 0 ? "COPY (SELECT " : ", ");
        pg_add_name(&sql, c->table->layout.columns[i].name);
    }
    (void)!buffer_printf(&sql, " FROM %s", c->table->quoted);
    int rc = pg_publication_add_filter(c->server, c->table, &sql, e);
    (void)!buffer_printf(&sql, ") TO STDOUT (ENCODING '%s')%c",
                         *encoding != '\0' ? encoding : "UTF8", 0);
    return rc == 0 ? postgres_run(c->server, sql.data, NULL, 0, NULL, e) : rc;
}

/* There is no timeout: a scan through dead rows is silent. TCP notices a server that is gone. */
static int copy_rows(struct copying *c, struct error *e)
{
    int rc = 0;
    while (rc == 0) {
        char *bytes = NULL;
        rc = c->follower->thread.stop_wanted ? MILL_ESTOPPED
                                             : postgres_receive(c->server, WAIT_MS, &bytes, e);
        if (rc > 0) {
            rc = take_row(c, bytes, (size_t)rc, e);
        } else if (rc == 0) {
            rc = give_way(c, e);
        }
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

static int copy_table(struct pg_follower *f, const struct pg_sender *sender, uint32_t index,
                      struct error *e)
{
    struct pg_table *t = &f->tables[index];
    struct pg_table_position *known = &f->position.tables[index];
    struct copying c = {.follower = f,
                        .server = sender->server,
                        .pid = sender->pid,
                        .table = t,
                        .reported_us = clock_elapsed_us()};
    int rc = pg_find_forms(&f->catalog, &t->layout, e);
    rc = rc == 0 ? show_progress(&c, e) : rc;
    rc = rc == 0 ? begin_copy(&c, e) : rc;
    if (rc != 0) {
        return rc;
    }
    outage_end(&pg_source(f)->outage);
    if (known->shape.key != 0 && known->shape.key != t->shape.key) {
        pg_follower_truncate(f, index); /* or each row would count twice until the end */
    }
    known->shape = t->shape;
    t->may_lose_columns = f->has_old_rows[index] = false;
    pg_follower_begin(f, index);
    c.heading = pg_follower_heading(f, index, &t->layout);
    rc = copy_rows(&c, e);
    if (rc != 0) {
        return rc;
    }
    pg_write_bound(&f->writer, &c.heading, "end");
    known->is_complete = true;
    pg_follower_recover(f);
    figures_add(&pg_source(f)->figures, "snapshots", 1);
    log_info("%s: has read %s: %" PRIu64 " row%s", f->thread.base.name, t->name, c.rows,
             c.rows == 1 ? "" : "s");
    return store_rows(&c, e);
}

/* COPY goes by the present catalog, and finds no rows in a table that was rewritten after the
 * snapshot began. TRUNCATE alone does no harm, since it follows among the changes. */
static bool is_unaltered(const struct pg_table *t, struct pg_shape before)
{
    before.file = t->shape.file;
    return before.membership != 0 && memcmp(&before, &t->shape, sizeof before) == 0;
}

/* The table is locked only while it is read. One that was altered waits for the next snapshot. */
static int lock_and_copy(struct pg_follower *f, const struct pg_sender *sender, uint32_t index,
                         const struct pg_shape *before, struct error *e)
{
    struct postgres *server = sender->server;
    OWNED char *lock =
        text_format("SAVEPOINT locked; SELECT FROM %s LIMIT 0", f->tables[index].quoted);
    int rc = postgres_run(server, lock, NULL, 0, NULL, e);
    rc = rc == 0 ? pg_follower_read_catalog(f, e) : rc;
    if (rc == 0 && is_unaltered(&f->tables[index], *before)) {
        rc = copy_table(f, sender, index, e);
    } else if (rc == 0) {
        log_info("%s: %s was just altered, so it needs another snapshot", f->thread.base.name,
                 f->tables[index].name);
    }
    return rc == 0 ? postgres_run(server, "ROLLBACK TO locked", NULL, 0, NULL, e) : rc;
}

static int catch_up(struct pg_follower *f, struct pg_new_slot *slot, struct error *e)
{
    struct pg_sender second = {0};
    int rc =
        pg_sender_open(&second, &f->catalog, &f->thread.base.settings, &f->thread.stop_wanted, e);
    rc = rc == 0 ? pg_catch_up(f, &second, slot, e) : rc;
    postgres_close(second.server);
    pg_follower_fall_behind(f);
    return rc;
}

/* The first wait is short, so that a long one can be explained. A temporary slot may not be made
 * yet when this returns. */
static int create_slot(struct pg_follower *f, struct pg_new_slot *slot, bool is_temporary,
                       struct error *e)
{
    static const char why[] =
        "the snapshot waits for the server's open transactions to end. This shows them: SELECT "
        "pid, xact_start FROM pg_stat_activity WHERE backend_xid IS NOT NULL;";
    int rc = pg_slot_ask(&f->catalog, slot->sender, is_temporary, e);
    if (rc != 0) {
        return rc;
    }
    if (postgres_answers_within(slot->sender->server, QUIET_MS) || f->thread.stop_wanted) {
        return pg_slot_await(slot, e);
    }
    log_warn("%s: %s", f->thread.base.name, why);
    if (is_temporary && pg_follower_follows_all(f)) {
        figures_notice(&pg_source(f)->figures, why);
    } else {
        outage_note(&pg_source(f)->outage, "%s", why);
    }
    return is_temporary ? 0 : pg_slot_await(slot, e);
}

int pg_take_snapshot(struct pg_follower *f, const struct pg_sender *sender, struct error *e)
{
    bool has_slot = f->position.lsn != 0;
    struct pg_new_slot slot = {.sender = sender};
    OWNED struct pg_shape *before = memory_zero(f->table_count, sizeof *before);
    for (uint32_t i = 0; i < f->table_count; i++) {
        before[i] = f->tables[i].shape;
    }
    pg_follower_answer(f);
    f->is_copying = !has_slot;
    int rc = create_slot(f, &slot, has_slot, e);
    rc = rc == 0 && has_slot ? catch_up(f, &slot, e) : rc;
    f->is_copying = true;
    bool is_at_slot = !has_slot || f->position.lsn <= slot.lsn;
    if (rc == 0 && !has_slot) {
        /* A part of a transaction may come out now, before the snapshot corrects it. */
        f->position.lsn = slot.lsn;
        f->position.last = (struct pg_transaction){0};
        f->position.publication = f->catalog.publication;
        rc = pg_follower_store(f);
    }
    /* The rows of the other tables may be events for those that are awaited. */
    for (uint32_t turn = 0; turn < 2 * f->table_count && is_at_slot && rc == 0; turn++) {
        uint32_t i = turn < f->table_count ? turn : turn - f->table_count;
        bool is_its_turn = f->tables[i].is_awaited == (turn < f->table_count);
        if (is_its_turn && !f->position.tables[i].is_complete) {
            rc = lock_and_copy(f, sender, i, &before[i], e);
        }
        if (rc == 0) {
            pg_follower_answer(f);
        }
    }
    f->is_copying = false;
    figures_notice(&pg_source(f)->figures, "");
    return rc;
}
