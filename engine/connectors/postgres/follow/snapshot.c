#include "connectors/postgres/follow/snapshot.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "connectors/postgres/follow/stream.h"

#define WAIT_MS     50
#define QUIET_MS    2000
#define PROGRESS_US 5000000

struct copying {
    struct pg_follower *follower;
    struct postgres *server;
    const struct pg_table *table;
    struct pg_heading heading;
    uint64_t rows;
    uint64_t counted_rows;
    int64_t reported_us;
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

static int take_row(struct copying *c, char *bytes, size_t size, struct error *e)
{
    struct pg_follower *f = c->follower;
    if (!pg_read_copied(bytes, size, &c->row) || c->row.count != c->table->layout.count) {
        return error_set(e, MILL_EDOWN, "the server has sent a damaged row of %s", c->table->name);
    }
    pg_write_row(&f->writer, &c->heading, &c->row);
    c->rows++;
    if (f->writer.lines.size < PG_STORE_BYTES) {
        return 0;
    }
    int rc = pg_follower_store(f);
    return rc == 0 ? show_progress(c, e) : rc;
}

static int begin_copy(const struct copying *c, struct error *e)
{
    OWNED_BUFFER sql = {.max = SIZE_MAX / 2};
    for (uint32_t i = 0; i < c->table->layout.count; i++) {
        (void)!buffer_append_text(&sql, i == 0 ? "COPY (SELECT " : ", ");
        pg_add_name(&sql, c->table->layout.columns[i].name);
    }
    (void)!buffer_printf(&sql, " FROM %s) TO STDOUT%c", c->table->quoted, 0);
    return postgres_run(c->server, sql.data, NULL, 0, NULL, e);
}

/* There is no timeout: a scan through dead rows is silent. TCP notices a server that is gone. */
static int copy_rows(struct copying *c, struct error *e)
{
    int rc = 0;
    while (rc == 0) {
        char *bytes = NULL;
        rc = c->follower->thread.stop_wanted ? MILL_ESTOPPED
                                             : postgres_receive(c->server, WAIT_MS, &bytes, e);
        rc = rc > 0 ? take_row(c, bytes, (size_t)rc, e) : rc;
    }
    return rc == MILL_ENOENT ? show_progress(c, e) : rc;
}

static int copy_table(struct pg_follower *f, struct postgres *server, uint32_t index,
                      struct error *e)
{
    struct pg_table *t = &f->tables[index];
    struct pg_table_position *known = &f->position.tables[index];
    struct copying c = {
        .follower = f, .server = server, .table = t, .reported_us = clock_elapsed_us()};
    int rc = pg_find_forms(&f->catalog, &t->layout, e);
    rc = rc == 0 ? show_progress(&c, e) : rc;
    rc = rc == 0 ? begin_copy(&c, e) : rc;
    if (rc != 0) {
        return rc;
    }
    outage_end(&pg_source(f)->outage);
    if (known->generation != 0 && known->shape.key != t->shape.key) {
        pg_follower_truncate(f, index); /* or each row would count twice until the end */
    }
    known->shape = t->shape;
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
    return pg_follower_store(f);
}

/* COPY goes by the present catalog, so that must be the catalog of the snapshot. */
static int check_shapes(struct pg_follower *f, struct error *e)
{
    struct pg_shape before[LIMIT_FOLLOWED_TABLES_MAX];
    uint32_t count = f->table_count;
    for (uint32_t i = 0; i < count; i++) {
        before[i] = f->tables[i].shape;
    }
    int rc = pg_follower_read_catalog(f, e);
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        const struct pg_shape *now = &f->tables[i].shape;
        if (now->membership == 0 || memcmp(&before[i], now, sizeof *now) != 0) {
            rc = error_set(e, MILL_EDOWN, "%s was altered while its snapshot began",
                           f->tables[i].name);
        }
    }
    return rc;
}

static int catch_up(struct pg_follower *f, uint64_t lsn, struct error *e)
{
    struct pg_sender second = {0};
    int rc =
        pg_sender_open(&second, &f->catalog, &f->thread.base.settings, &f->thread.stop_wanted, e);
    rc = rc == 0 ? pg_stream(f, &second, PG_UNTIL_SNAPSHOT, lsn, e) : rc;
    postgres_close(second.server);
    return rc;
}

/* The first wait is short, so that a long one can be explained. */
static int create_slot(struct pg_follower *f, const struct pg_sender *sender, bool is_temporary,
                       uint64_t *lsn, struct error *e)
{
    static const char why[] =
        "the snapshot waits for the server's open transactions to end. This shows them: SELECT "
        "pid, xact_start FROM pg_stat_activity WHERE backend_xid IS NOT NULL;";
    int rc = pg_slot_ask(&f->catalog, sender, is_temporary, e);
    if (rc == 0 && !postgres_answers_within(sender->server, QUIET_MS) && !f->thread.stop_wanted) {
        log_warn("%s: %s", f->thread.base.name, why);
        outage_note(&pg_source(f)->outage, "%s", why);
    }
    return rc == 0 ? pg_slot_await(sender, lsn, e) : rc;
}

int pg_take_snapshot(struct pg_follower *f, const struct pg_sender *sender, struct error *e)
{
    bool has_slot = f->position.lsn != 0;
    uint64_t lsn = 0;
    int rc = create_slot(f, sender, has_slot, &lsn, e);
    rc = rc == 0 ? check_shapes(f, e) : rc;
    rc = rc == 0 && has_slot ? catch_up(f, lsn, e) : rc;
    if (rc == 0) {
        f->position.lsn = lsn;
        f->position.publication = f->catalog.publication;
    }
    for (uint32_t i = 0; i < f->table_count && rc == 0; i++) {
        rc = f->position.tables[i].is_complete ? 0 : copy_table(f, sender->server, i, e);
    }
    figures_notice(&pg_source(f)->figures, "");
    return rc;
}
