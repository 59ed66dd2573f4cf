/*
 * The receiver of job:postgres. Its thread writes the rows and changes of all tables into one
 * receiver log, as lines (change_line.h) with the position after them (position.h).
 *
 *     receive_postgres.c   connects, and decides what comes next
 *     snapshot.c           copies the tables that are not complete
 *     stream.c             follows the changes, and confirms them
 *
 * This file has what they share. After any failure the thread drops what is not in the log, and
 * goes on from the log's bookmark, as a start does.
 *
 * The figures in `stats` and /metrics:
 *
 *     slot_retained_bytes       the WAL that the server retains for the slot
 *     wal_unread_bytes          the WAL that the job has not received
 *     snapshots, snapshot_rows  tables and rows that were read since the job started
 *     failed_attempts           failed connections
 *     failovers                 those that lost no data
 *     values_escaped            values with a byte that is no character
 *     values_fetched            large (TOAST) values that the job fetched separately
 *
 * A published table must keep its primary key or REPLICA IDENTITY FULL, or the server rejects its
 * updates. With FULL, PostgreSQL 18 also rejects them if the table gets a virtual generated column.
 * If a table with a row filter or a column list leaves the publication, the source stops until it
 * is published again.
 *
 * Functions return as those of slot.h do. @thread the receiver's
 */
#pragma once

#include "connectors/postgres/follow/slot.h"
#include "pipeline/receive/receive_thread.h"

/** Lines are stored once they have this size. With the largest row, they still fit into a record.
 */
#define PG_STORE_BYTES ((size_t)LIMIT_RECEIVE_BYTES)

/** What the job's loop tells the thread. thread.lock protects it. */
struct pg_news {
    uint64_t committed;                              /**< bytes of the log's text */
    uint64_t generations[LIMIT_FOLLOWED_TABLES_MAX]; /**< of the stored copies then */
    char *names_read;    /**< as in struct pg_reads; NULL: the thread has taken them */
    struct texts fields; /**< likewise, by table; "": the whole rows */
};

/** How the loop and the thread prepare a reload (next_script.h). thread.lock protects it. */
struct pg_next_script {
    struct texts fields; /**< as in struct pg_news, of both scripts together */
    uint64_t asked;      /**< counts the reloads that want the catalog to be checked */
    uint64_t checked;    /**< the last of them for which fresh_at tells the result */
    /** By table: bytes of the log's text once it was read again; UINT64_MAX until then. */
    uint64_t fresh_at[LIMIT_FOLLOWED_TABLES_MAX];
};

/** A position that may be confirmed once the log is committed up to there. */
struct pg_stored {
    uint64_t lsn;
    uint64_t text;
    uint64_t end;
};

struct pg_follower {
    struct receive_thread thread;
    struct pg_news news;
    struct pg_next_script next;
    atomic_bool is_copying; /**< the thread takes a snapshot, and answers no reload */
    uint64_t checked;       /**< next.asked at the last reading of the catalog */
    uint64_t news_epoch;    /**< the loop's: the batch that `news` is about */
    bool is_of_start;       /**< it was started with the job, not by a reload */
    bool awaits_commit;     /**< of a reload with --reread; the thread does nothing until then */
    bool is_restored;       /**< from a backup; until the slot is checked */
    struct texts rereads;   /**< the names of --reread that the log does not show yet */

    struct pg_catalog catalog;
    char *names_read;
    struct texts fields;
    bool waits_for_standby;                            /**< as in struct pg_slot */
    struct pg_table tables[LIMIT_FOLLOWED_TABLES_MAX]; /**< in the order of position.tables */
    uint32_t table_count;
    bool has_old_rows[LIMIT_FOLLOWED_TABLES_MAX]; /**< all of its last snapshot, though stale */
    struct buffer texts, old_texts;               /**< for pg_charset_convert */
    struct pg_writer writer;
    struct pg_position position; /**< after the writer's lines */
    struct pg_stored stored;     /**< the newest in the log that is outside of a transaction */
    struct buffer bookmark;
    _Atomic uint32_t failures; /**< in a row */
    bool has_ended;            /**< with --once: all input is in the log */
};

static inline struct source *pg_source(const struct pg_follower *f)
{
    return f->thread.base.source;
}

/** Go back to the log's position. It keeps only the script's tables. */
int pg_follower_load(struct pg_follower *f, struct error *e);
/** Append the lines and the position to the log. @return 0; MILL_ESTOPPED; MILL_ELIMIT: there was
 * no room for a second */
int pg_follower_offer(struct pg_follower *f);
/** The same, but it waits for room. */
int pg_follower_store(struct pg_follower *f);

/** Mark the tables that --reread names, and store that. */
int pg_follower_take_rereads(struct pg_follower *f);
/** Give up the slot and the position, and mark all tables. */
void pg_follower_begin_anew(struct pg_follower *f);
/** Mark the tables whose copy the job has lost. */
void pg_follower_take_news(struct pg_follower *f);
/** Read all tables from the catalog, and mark those whose rows have become stale. */
int pg_follower_read_catalog(struct pg_follower *f, struct error *e);
/** Whether a reload waits for a reading of the catalog. */
bool pg_follower_is_asked(struct pg_follower *f);
/** Tell a reload what the catalog has shown, and which tables are being read again. */
void pg_follower_answer(struct pg_follower *f);
/** Read the slot, and show its figures in `stats`. */
int pg_follower_read_slot(struct pg_follower *f, struct pg_slot *slot, struct error *e);

/** Mark a table as one that needs a snapshot, and say why. */
void pg_follower_reread(struct pg_follower *f, uint32_t table, const char *why);
bool pg_follower_needs_snapshot(const struct pg_follower *f);
/** Whether each table has its rows and takes its changes, even if it needs a snapshot. */
bool pg_follower_follows_all(const struct pg_follower *f);

struct pg_heading pg_follower_heading(const struct pg_follower *f, uint32_t table,
                                      const struct pg_layout *layout);
/** Write the `begin` of a table's next generation. */
void pg_follower_begin(struct pg_follower *f, uint32_t table);
/** Write the lines that withdraw all rows of a table. */
void pg_follower_truncate(struct pg_follower *f, uint32_t table);

/** Tell the source that the server has more: a snapshot, or the changes since the position. */
void pg_follower_fall_behind(struct pg_follower *f);
/** The server sends what the job needs: an outage is over. */
void pg_follower_recover(struct pg_follower *f);
