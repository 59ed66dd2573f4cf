/*
 * job:postgres (follower.h). Its thread checks the server and the slot, and then takes a snapshot
 * or follows the changes, again and again.
 *
 * A failure stops only this source, which keeps trying. But with --once it ends the job, and so
 * does a mistake in the first attempt to read a table. In v2, so does a start with a position that
 * the server cannot continue.
 */
#include "base/check.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/wait_clock.h"
#include "connectors/postgres/follow/next_script.h"
#include "connectors/postgres/follow/publication.h"
#include "connectors/postgres/follow/snapshot.h"
#include "connectors/postgres/follow/stream.h"
#include "connectors/postgres/follow/table_stage.h"
#include "pipeline/source/received/receiver_source.h"

#define RETRY_MS_MIN 100
#define RETRY_MS_MAX 5000
#define BUSY_TRIES   100
#define BUSY_WAIT_MS 50

static struct pg_follower *of(struct receiver *x)
{
    return (struct pg_follower *)x;
}

/* --- the thread --- */

/* The server needs a moment to notice that our last connections are gone. */
static int claim_slot(struct pg_follower *f, struct pg_slot *slot, struct error *e)
{
    for (int i = 0; i < BUSY_TRIES; i++) {
        int rc = pg_follower_read_slot(f, slot, e);
        if (slot->is_foreign && f->position.lsn != 0) {
            return pg_slot_refuse_foreign(&f->catalog, e);
        }
        if (rc != 0 || !slot->is_busy) {
            return rc;
        }
        if (!receive_thread_sleep(&f->thread, BUSY_WAIT_MS)) {
            return MILL_ESTOPPED;
        }
    }
    return error_set(e, MILL_EDOWN,
                     "another connection uses the slot; if that is another job, give one of them "
                     "the option slot");
}

static int drop_old_slot(struct pg_follower *f, struct error *e)
{
    const char *name = f->catalog.slot;
    if (f->position.system == 0) {
        log_warn("%s: the slot is from another data directory, and is replaced. If that job still "
                 "exists, give it the option slot",
                 name);
    }
    return postgres_run(f->catalog.server, "SELECT pg_drop_replication_slot($1)", &name, 1, NULL,
                        e);
}

/* A backup's slot has gone on, or is gone. Another server is refused: the url may be wrong. */
static int check_slot(struct pg_follower *f, const struct pg_sender *sender,
                      const struct pg_slot *slot, struct error *e)
{
    const struct pg_position *p = &f->position;
    int rc = p->lsn != 0 ? pg_slot_check(&f->catalog, sender, slot, p, e) : 0;
    if (rc == MILL_EREFUSED && f->is_restored && sender->system == p->system) {
        log_warn("%s: the server no longer has the changes since the backup, so the job reads the "
                 "tables again, and corrects its results",
                 f->thread.base.name);
        pg_follower_begin_anew(f);
        return 0;
    }
    return rc;
}

/* Nothing on the server is changed before all checks have passed. */
static int prepare_server(struct pg_follower *f, const struct pg_sender *sender, struct error *e)
{
    struct pg_position *p = &f->position;
    struct pg_slot slot = {0};
    int rc = claim_slot(f, &slot, e);
    rc = rc == 0 ? pg_publication_read(&f->catalog, e) : rc;
    rc = rc == 0 ? check_slot(f, sender, &slot, e) : rc;
    rc = rc == 0 ? pg_follower_read_catalog(f, e) : rc;
    rc = rc == 0 ? pg_publication_update(&f->catalog, f->tables, f->table_count, e) : rc;
    rc = rc == 0 && pg_follower_needs_snapshot(f) ? pg_follower_read_catalog(f, e) : rc;
    rc = rc == 0 && p->lsn == 0 && slot.exists ? drop_old_slot(f, e) : rc;
    if (rc != 0) {
        return rc;
    }
    if (p->lsn != 0 && p->timeline != sender->timeline) {
        log_warn("%s: the server has failed over; the slot has all changes, so the job goes on",
                 f->catalog.slot);
        figures_add(&pg_source(f)->figures, "failovers", 1);
    }
    f->is_restored = false;
    p->system = sender->system;
    p->timeline = sender->timeline;
    return pg_follower_store(f);
}

static int run_sender(struct pg_follower *f, struct error *e)
{
    struct receiver *x = &f->thread.base;
    struct pg_sender sender = {0};
    int rc = pg_sender_open(&sender, &f->catalog, &x->settings, &f->thread.stop_wanted, e);
    rc = rc == 0 ? prepare_server(f, &sender, e) : rc;
    pg_follower_fall_behind(f);
    if (rc == 0 && pg_follower_needs_snapshot(f)) {
        rc = pg_take_snapshot(f, &sender, e);
    } else if (rc == 0 && x->all->options.once_ms > 0) {
        rc = pg_stream(f, &sender, PG_UNTIL_END, sender.lsn, e);
    } else if (rc == 0) {
        rc = pg_stream(f, &sender, PG_UNTIL_STALE, UINT64_MAX, e);
    }
    postgres_close(sender.server);
    return rc;
}

/* @return why it cannot go on */
static int attempt(struct pg_follower *f, struct error *e)
{
    int rc = pg_follower_load(f, e);
    rc = rc == 0 ? pg_follower_take_rereads(f) : rc;
    if (rc == 0) {
        pg_follower_take_news(f);
        rc = pg_follower_store(f);
    }
    pg_follower_fall_behind(f);
    outage_expect(&pg_source(f)->outage);
    rc = rc == 0 ? pg_catalog_open(&f->catalog, &f->thread.base.settings, &f->thread.stop_wanted, e)
                 : rc;
    f->writer.has_escapes = f->catalog.charset.rows != NULL;
    f->writer.has_bytes = *f->catalog.charset.name != '\0' && !f->writer.has_escapes;
    while (rc == 0) {
        rc = run_sender(f, e);
        pg_follower_take_news(f); /* of a reload during a snapshot */
    }
    pg_catalog_close(&f->catalog);
    return rc;
}

static bool ends_job(const struct pg_follower *f, int rc)
{
    bool has_new_table = false;
    for (uint32_t i = 0; i < f->table_count; i++) {
        has_new_table = has_new_table || f->position.tables[i].generation == 0;
    }
    bool is_mistake = (rc == MILL_EIO || rc == MILL_EINVAL) && has_new_table && f->is_of_start;
    bool is_refused = rc == MILL_EREFUSED && f->is_of_start &&
                      settings_flag(&f->thread.base.settings, "guards_position");
    return is_mistake || is_refused || rc == MILL_ECORRUPT || error_is_fatal(rc);
}

static void *follow(void *context)
{
    struct pg_follower *f = context;
    struct error before = {0};
    for (bool goes_on = !f->awaits_commit; goes_on;) {
        struct error e = {0};
        int rc = attempt(f, &e);
        if (rc == MILL_ESTOPPED || f->has_ended) {
            break;
        }
        receive_thread_end_attempt(&f->thread);
        outage_note(&pg_source(f)->outage, "%s", e.message);
        error_prefix(&e, "%s: ", f->thread.base.name);
        if (ends_job(f, rc)) {
            receive_thread_fail(&f->thread, &e);
            break;
        }
        if (f->thread.base.all->options.once_ms > 0) {
            receive_thread_end_input(&f->thread, &e);
            break;
        }
        if (f->failures == 0 || strcmp(e.message, before.message) != 0) {
            bool needs_help = rc == MILL_EREFUSED || rc == MILL_EIO;
            log_with(needs_help ? LOG_ERROR : LOG_WARN, NULL, "%s%s", e.message,
                     needs_help ? "" : "; trying again");
        }
        before = e;
        f->is_of_start = false;
        figures_add(&pg_source(f)->figures, "failed_attempts", 1);
        goes_on = receive_thread_rest(
            &f->thread, wait_clock_backoff_ms(RETRY_MS_MIN, RETRY_MS_MAX, f->failures++));
    }
    return NULL;
}

/* --- the loop --- */

static void tell_commit(struct receiver *x)
{
    struct pg_follower *f = of(x);
    const struct receivers_options *o = &x->all->options;
    LOCKED(&f->thread.lock);
    f->news_epoch = x->all->epoch;
    f->news.committed = receiver_source_committed(x->source);
    texts_clear(&f->news.fields);
    for (uint32_t i = 0; i < f->table_count; i++) {
        OWNED char *name = text_format("%s %s", x->name, pg_table_of(&x->settings, i).name);
        uint64_t least = UINT64_MAX;
        const char *fields = NULL; /* the same in each copy */
        for (struct receiver_copy c = {0}; o->next_copy(o->context, name, &c);) {
            uint64_t own = c.store == NULL ? 0 : pg_table_generation(c.store, c.number);
            least = own < least ? own : least;
            memory_free(f->news.names_read);
            f->news.names_read =
                text_format("\n%s\n", settings_text(&c.stage->settings, "names_read"));
            fields = settings_text(&c.stage->settings, "fields_read");
        }
        f->news.generations[i] = least;
        texts_add(&f->news.fields, memory_text(fields != NULL ? fields : ""));
    }
}

static bool is_reloading_with_reread(struct receiver *x)
{
    return receiver_source_is_reloading(x->source) &&
           receiver_source_rereads(x->source)->asked.count > 0;
}

static void hand_rereads(struct receiver *x)
{
    struct rereads *rereads = receiver_source_rereads(x->source);
    of(x)->awaits_commit = is_reloading_with_reread(x);
    if (rereads->asked.count > 0) {
        rereads_owe(rereads);
    }
    rereads_list(rereads, &of(x)->rereads);
}

static int start(struct receiver *x, struct error *e)
{
    struct pg_follower *f = of(x);
    f->is_of_start = x->all->epoch == 0;
    f->catalog.slot = settings_text(&x->settings, "slot");
    f->table_count = (uint32_t)settings_count(&x->settings, "table_count");
    check(f->table_count <= LIMIT_FOLLOWED_TABLES_MAX);
    for (uint32_t i = 0; i < f->table_count; i++) {
        f->tables[i] = pg_table_of(&x->settings, i);
    }
    pg_writer_init(&f->writer);
    buffer_init(&f->bookmark, RECEIVED_NOTE_BYTES_MAX);
    buffer_init(&f->texts, SIZE_MAX / 2);
    buffer_init(&f->old_texts, SIZE_MAX / 2);
    tell_commit(x);
    hand_rereads(x);
    bool lacks_rows = false;
    for (uint32_t i = 0; i < f->table_count; i++) {
        lacks_rows = lacks_rows || f->news.generations[i] == 0;
    }
    receiver_source_set_peer(x->source, lacks_rows ? PEER_COPIES : PEER_HAS_MORE);
    outage_end(&x->source->outage); /* of a receiver with other settings */
    return receive_thread_start(x, follow, e);
}

static void stop(struct receiver *x)
{
    struct pg_follower *f = of(x);
    receive_thread_stop(x);
    for (uint32_t i = 0; i < f->table_count; i++) {
        pg_table_deinit(&f->tables[i]);
    }
    pg_writer_deinit(&f->writer);
    buffer_deinit(&f->bookmark);
    buffer_deinit(&f->texts);
    buffer_deinit(&f->old_texts);
    texts_clear(&f->rereads);
    texts_clear(&f->news.fields);
    texts_clear(&f->fields);
    texts_clear(&f->next.fields);
    f->checked = f->next.checked = f->next.asked;
    memory_free(f->news.names_read);
    memory_free(f->names_read);
    f->names_read = f->news.names_read = NULL;
}

static void restart(struct receiver *x)
{
    struct error e = {0};
    stop(x);
    of(x)->thread.stop_wanted = false;
    x->is_started = start(x, &e) == 0;
    if (!x->is_started) {
        receiver_failed(x, &e);
    }
}

static void update(struct receiver *x)
{
    if (!x->is_held && of(x)->awaits_commit != is_reloading_with_reread(x)) {
        restart(x);
    }
    if (!x->is_held && of(x)->news_epoch != x->all->epoch) {
        tell_commit(x);
    }
    receive_thread_update(x);
}

/* The publication is changed only for a trial: the running script still needs its tables. */
static int probe(const struct graph_source *g, struct error *e)
{
    uint32_t count = (uint32_t)settings_count(&g->settings, "table_count");
    OWNED struct pg_table *tables = memory_zero(count, sizeof *tables);
    struct pg_catalog c;
    struct pg_sender sender = {0};
    int rc = pg_catalog_open(&c, &g->settings, NULL, e);
    rc = rc == 0 ? pg_sender_open(&sender, &c, &g->settings, NULL, e) : rc;
    postgres_close(sender.server);
    rc = rc == 0 ? pg_publication_read(&c, e) : rc;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        tables[i] = pg_table_of(&g->settings, i);
        rc = pg_table_read(&c, &tables[i], &(struct pg_shape){0}, &(struct pg_reads){0}, e);
    }
    rc = rc == 0 ? postgres_run(c.server, "BEGIN", NULL, 0, NULL, e) : rc;
    rc = rc == 0 ? pg_publication_update(&c, tables, count, e) : rc;
    for (uint32_t i = 0; i < count; i++) {
        pg_table_deinit(&tables[i]);
    }
    pg_catalog_close(&c);
    return rc == 0 ? 0 : error_prefix(e, "%s: ", g->target);
}

static int probe_position(const struct receiver_position_probe *asked, struct error *e)
{
    const struct settings *settings = &asked->graph->settings;
    OWNED struct pg_position *p = memory_alloc(sizeof *p);
    if (!pg_position_decode(buffer_slice(&asked->bookmark), p) || p->lsn == 0) {
        return 0;
    }
    struct pg_catalog c;
    struct pg_sender sender = {0};
    struct pg_slot slot = {0};
    struct error why = {0};
    int rc = pg_catalog_open(&c, settings, NULL, &why);
    rc = rc == 0 ? pg_sender_open(&sender, &c, settings, NULL, &why) : rc;
    rc = rc == 0 ? pg_publication_read(&c, &why) : rc;
    rc = rc == 0 ? pg_slot_read(&c, &slot, &why) : rc;
    slot.confirmed = 0; /* the running job has gone on since that position */
    rc = rc == 0 ? pg_slot_check(&c, &sender, &slot, p, &why) : rc;
    rc = slot.is_foreign ? pg_slot_refuse_foreign(&c, &why) : rc;
    postgres_close(sender.server);
    pg_catalog_close(&c);
    return rc == MILL_EREFUSED ? error_set(e, rc, "%s: %s", asked->graph->target, why.message) : 0;
}

static void report_removal(const char *slot)
{
    OWNED char *text = text_format(
        "the script no longer reads the slot %s, but PostgreSQL retains WAL for it until you run: "
        "SELECT pg_drop_replication_slot('%s'); DROP PUBLICATION \"%s\";",
        slot, slot, slot);
    log_warn_once(text, "%s", text);
}

const struct receiver_ops receiver_postgres = {
    .name = "postgres",
    .size = sizeof(struct pg_follower),
    .init = receive_thread_init,
    .start = start,
    .update = update,
    .heard = receive_thread_heard,
    .stop = stop,
    .deinit = receive_thread_deinit,
    .probe = probe,
    .probe_position = probe_position,
    .await_reload = pg_await_reload,
    .describe_reload = pg_describe_reload,
    .report_removal = report_removal,
    .has_end = true,
    .has_protocol = true,
};
