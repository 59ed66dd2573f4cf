#include "connectors/postgres/follow/slot.h"

#include <inttypes.h>

#include "base/backoff.h"

#define VERSION_WITH_FAILOVER 170000

/* Say why a login for replication has failed, when an ordinary one has worked. */
static int explain_login(const struct pg_catalog *c, struct error *e)
{
    OWNED char *why = memory_text(e->message);
    if (strstr(why, " 42501: ") != NULL) {
        return error_set(e, MILL_EIO,
                         "%s may not follow changes. Run this as a superuser: ALTER ROLE %s "
                         "REPLICATION; on Amazon RDS: GRANT rds_replication TO %s;",
                         c->user, c->user, c->user);
    }
    if (strstr(why, "max_wal_senders") != NULL) {
        return error_set(e, MILL_EIO,
                         "%s. Raise the limit as a superuser, and restart the server: ALTER SYSTEM "
                         "SET max_wal_senders = 20;",
                         why);
    }
    return e->code;
}

int pg_sender_open(struct pg_sender *s, const struct pg_catalog *c, const struct settings *settings,
                   const atomic_bool *is_stopped, struct error *e)
{
    OWNED_TEXTS v = {0};
    if (postgres_open_replication(&s->server, settings, is_stopped, e) != 0) {
        return explain_login(c, e);
    }
    int rc = pg_prepare_session(s->server, e);
    rc = rc == 0 ? pg_query_row(s->server, "SELECT pg_backend_pid()", NULL, 1, &v, e) : rc;
    s->pid = rc == 0 ? pg_number(v.items[0]) : 0;
    rc = rc == 0 ? pg_query_row(s->server, "IDENTIFY_SYSTEM", NULL, 4, &v, e) : rc;
    if (rc == 0) {
        s->system = pg_number(v.items[0]);
        s->timeline = pg_number(v.items[1]);
        s->lsn = pg_lsn_of(v.items[2]);
    }
    return rc;
}

int pg_sender_is_busy(const struct pg_catalog *c, const struct pg_sender *s, struct error *e)
{
    OWNED char *query =
        text_format("SELECT 1 FROM pg_stat_activity WHERE pid = %" PRIu64
                    " AND coalesce(wait_event_type, '') NOT IN ('Client', 'Activity')",
                    s->pid);
    OWNED_TEXTS v = {0};
    return pg_query(c->server, query, NULL, 1, &v, e);
}

/* A slot is not active during a snapshot, so a lock keeps a second job away. */
int pg_slot_read(const struct pg_catalog *c, struct pg_slot *slot, struct error *e)
{
    enum {
        IS_LOCKED,
        LSN,
        NAME,
        IS_OURS,
        IS_ACTIVE,
        IS_INVALID,
        CONFIRMED,
        RETAINED,
        WAITS,
        IS_SYNCHRONOUS,
        WIDTH
    };
    OWNED_TEXTS v = {0};
    int rc = pg_query_row(
        c->server,
        "SELECT pg_try_advisory_lock(hashtext('tidemill'), hashtext($1)), lsn, slot_name,"
        " database = current_database() AND plugin = 'pgoutput', active,"
        " wal_status = 'lost' OR to_jsonb(s) ->> 'invalidation_reason' IS NOT NULL,"
        " confirmed_flush_lsn, greatest(lsn - restart_lsn, 0),"
        " (to_jsonb(s) ->> 'failover')::bool AND EXISTS (SELECT lower(btrim(n, ' \"'))"
        "  FROM string_to_table(current_setting('synchronized_standby_slots', true), ',') n"
        "  EXCEPT SELECT slot_name FROM pg_replication_slots WHERE active),"
        " regexp_split_to_array(lower(current_setting('synchronous_standby_names')), '[ ,()\"]+')"
        "  && ARRAY['*', nullif(lower(current_setting('application_name')), '')]"
        " FROM pg_current_wal_lsn() lsn LEFT JOIN pg_replication_slots s ON slot_name = $1",
        (const char *[]){c->slot, NULL}, WIDTH, &v, e);
    if (rc != 0) {
        return rc;
    }
    *slot = (struct pg_slot){
        .exists = *v.items[NAME] != '\0',
        .is_foreign = *v.items[NAME] != '\0' && *v.items[IS_OURS] != 't',
        .is_invalid = *v.items[IS_INVALID] == 't',
        .is_busy = *v.items[IS_LOCKED] != 't' || *v.items[IS_ACTIVE] == 't',
        .waits_for_standby = *v.items[WAITS] == 't',
        .confirmed = pg_lsn_of(v.items[CONFIRMED]),
        .retained_bytes = pg_number(v.items[RETAINED]),
        .server_lsn = pg_lsn_of(v.items[LSN]),
    };
    if (*v.items[IS_SYNCHRONOUS] == 't') {
        return error_set(e, MILL_EIO,
                         "the server would treat this job as a synchronous standby, and so report "
                         "commits that no standby has. Name the standbys instead: ALTER SYSTEM SET "
                         "synchronous_standby_names = 'NAME'; SELECT pg_reload_conf();");
    }
    if (slot->is_foreign) {
        return error_set(e, MILL_EIO,
                         "the server has a slot of this name for another database or purpose; "
                         "choose another name with the option slot");
    }
    return 0;
}

int pg_slot_refuse(const struct pg_catalog *c, const char *why, struct error *e)
{
    return error_set(e, MILL_EREFUSED,
                     "%s, so the job cannot know what has changed. To read the tables again and "
                     "correct the results, run or reload the job with --reread %s",
                     why, c->slot);
}

int pg_slot_refuse_foreign(const struct pg_catalog *c, struct error *e)
{
    return error_set(e, MILL_EREFUSED,
                     "this is another database than that of the slot %s. If the url is wrong, "
                     "correct it. To read this database's tables and correct the results, choose "
                     "another name with the option slot",
                     c->slot);
}

/* A promoted standby may lack the last commits that the job has read. */
static int check_timeline(const struct pg_catalog *c, const struct pg_sender *s,
                          const struct pg_position *p, struct error *e)
{
    uint64_t end = s->timeline == p->timeline ? s->lsn : 0;
    if (s->timeline > p->timeline) {
        OWNED char *command = text_format("TIMELINE_HISTORY %" PRIu64, s->timeline);
        OWNED_TEXTS v = {0};
        int rc = pg_query_row(s->server, command, NULL, 2, &v, e);
        if (rc != 0) {
            return rc;
        }
        end = pg_timeline_end(v.items[1], p->timeline);
    }
    if (end < p->lsn || end <= p->last.lsn) {
        return pg_slot_refuse(
            c, "the server lacks WAL that the job has read, as after a failover or a restore", e);
    }
    return 0;
}

int pg_slot_check(const struct pg_catalog *c, const struct pg_sender *s, const struct pg_slot *slot,
                  const struct pg_position *p, struct error *e)
{
    const char *why = NULL;
    if (s->system != p->system) {
        (void)pg_slot_refuse(
            c, "this is another server than before, as after an upgrade or a restore from a dump",
            e);
        OWNED char *text = memory_text(e->message);
        return error_set(e, MILL_EREFUSED, "%s; to go on with the old server, correct the url",
                         text);
    }
    if (!slot->exists) {
        why = s->timeline == p->timeline ? "the slot was dropped"
                                         : "the slot is gone after a failover or a restore";
    } else if (slot->is_invalid) {
        why = "the server has invalidated the slot, as it does when its WAL exceeds "
              "max_slot_wal_keep_size";
    } else if (slot->confirmed > p->lsn) {
        why = "the slot is ahead of the job: another job has used it, or the data directory is "
              "from a backup";
    } else if (c->publication != p->publication) {
        why = "the publication was dropped";
    }
    return why != NULL ? pg_slot_refuse(c, why, e) : check_timeline(c, s, p, e);
}

int pg_slot_ask(const struct pg_catalog *c, const struct pg_sender *s, bool is_temporary,
                struct error *e)
{
    OWNED char *name = is_temporary
                           ? text_format("\"%.50s_%08x\" TEMPORARY", c->slot, backoff_random())
                           : text_format("\"%s\"", c->slot);
    OWNED char *command =
        text_format("CREATE_REPLICATION_SLOT %s LOGICAL pgoutput (SNAPSHOT 'use'%s)", name,
                    !is_temporary && c->version >= VERSION_WITH_FAILOVER ? ", FAILOVER" : "");
    int rc = postgres_run(s->server, "BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ", NULL, 0,
                          NULL, e);
    if (rc == 0) {
        postgres_send(s->server, command);
    }
    return rc;
}

int pg_slot_await(struct pg_new_slot *slot, struct error *e)
{
    OWNED_TEXTS v = {0};
    int rc = postgres_await(slot->sender->server, &v, e);
    if (rc != 0 && strstr(e->message, "SQLSTATE 53400") != NULL) {
        return error_set(
            e, MILL_EIO,
            "all replication slots are in use, and a snapshot needs one. Raise the limit as a "
            "superuser, and restart the server: ALTER SYSTEM SET max_replication_slots = 20;");
    }
    slot->lsn = v.count > 1 ? pg_lsn_of(v.items[1]) : 0;
    return rc;
}

/* A slot begins after the end of each transaction that it waits for, and so after all WAL that was
 * written before it is seen to wait. */
int pg_slot_poll(const struct pg_catalog *c, struct pg_new_slot *slot, struct error *e)
{
    if (postgres_answers_within(slot->sender->server, 1)) {
        return pg_slot_await(slot, e);
    }
    OWNED char *query = text_format(
        "SELECT pg_current_wal_insert_lsn(); SELECT 1 FROM pg_locks WHERE pid = %" PRIu64
        " AND locktype = 'transactionid' AND NOT granted",
        slot->sender->pid);
    OWNED_TEXTS v = {0};
    int rows = pg_query(c->server, query, NULL, 1, &v, e);
    if (rows > 1) {
        slot->least_lsn = pg_lsn_of(v.items[0]);
    }
    return rows < 0 ? rows : 0;
}
