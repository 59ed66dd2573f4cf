/*
 * The side tables of a job (mill.table). All Lua states share their rows.
 *
 * All files are read before the first epoch. Later the coordinator polls them between epochs: a
 * file that was replaced, and did not change from one poll to the next, is read again. Readers keep
 * the rows that they have until they refresh: a worker when it begins an epoch, the publishing
 * thread before a call. If a file is missing or wrong, there is a warning, and its rows stay.
 * A table that changing rows follow is not read while its file is still being written.
 * The rows of a query (side_query.h) change at the same moments.
 *
 * A file beside the script is read in the script's release (release/release.h). If the file is gone
 * from that release, it is read where its path leads now, but only while the script's path leads to
 * the same script.
 *
 *     files ──poll──► version 2 ◄── worker 0
 *                     version 1 ◄── worker 1 (has not begun the epoch); freed after its last reader
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "pipeline/flow/graph.h"
#include "pipeline/format/side.h"
#include "pipeline/source/outage.h"

struct source_text;
struct side_tables; /* opaque */

/**
 * Read all tables of a graph.
 * @owns the caller, until side_tables_close
 * @param script must outlive the tables; may be NULL if no table is beside the script
 * @return 0, or why a table cannot be read, with its script's line; MILL_EREFUSED, MILL_EFAILED...
 */
int side_tables_open(const struct graph *graph, const struct source_text *script,
                     struct side_tables **result, struct error *e);
/** Does nothing for NULL. No reader may be left. */
void side_tables_close(struct side_tables *t);

/** Read replaced files again. @param t  may be NULL  @return whether a table has new rows
 *  @thread coordinator, between epochs */
bool side_tables_poll(struct side_tables *t);

/** Begin the queries that are due; a later poll takes their rows.
 *  @param t  may be NULL  @thread coordinator */
void side_tables_refresh(struct side_tables *t);
/** Whether a query runs that began after since_us. @param t  may be NULL  @thread coordinator */
bool side_tables_are_refreshing(const struct side_tables *t, int64_t since_us);

/** A hash of the newest rows of all tables.
 *  @param t  may be NULL  @thread coordinator */
uint64_t side_tables_hash(struct side_tables *t);

/** The same of some tables, whose edits correct changing rows. @param tables  a bit for each
 *  @return 0: one of them is empty, or was read while it was being written  @thread coordinator */
uint64_t side_tables_settled_hash(struct side_tables *t, uint64_t tables);

/** How many lines of a table's file, as it was last read, are in a wrong encoding.
 *  @param t  may be NULL  @thread coordinator */
uint64_t side_tables_misencoded(const struct side_tables *t, uint32_t index);

/** How many of a table's newest rows are left out, because their key repeats.
 *  @param t  may be NULL  @thread coordinator */
uint64_t side_tables_left_out(const struct side_tables *t, uint32_t index);

/** Whether a table keeps old rows because its file or query fails, or corrects none; see
 * outage_read.
 *  @param t  may be NULL  @thread coordinator */
bool side_tables_find_outage(const struct side_tables *t, uint32_t index, struct outage *found);

/* --- the past (epoch/batch_inputs.h). @thread coordinator ---
 *
 * What is recorded is the text that the rows were made of, so that a script with another key or
 * other types can use it. */

/** A hash of what a table reads: its file, or its query. */
uint64_t side_tables_identity(const struct side_tables *t, uint32_t index);
/** hash_bytes of the text of its newest rows. */
uint64_t side_tables_version(const struct side_tables *t, uint32_t index);
/**
 * Gets the text of a table's newest rows. A forgotten text is made again; for a query, the result
 * may then be another version.
 * @param text out; borrowed until side_tables_forget_texts
 * @return false: its file has changed
 */
bool side_tables_text(struct side_tables *t, uint32_t index, struct slice *text);
/** Frees the texts, which take as much memory as the rows. @param t may be NULL */
void side_tables_forget_texts(struct side_tables *t);

/** For a fork: as side_tables_open, but the tables are empty, and are never polled. */
int side_tables_open_empty(const struct graph *graph, const struct source_text *script,
                           struct side_tables **result, struct error *e);
/**
 * Gives a table of side_tables_open_empty the rows of a recorded text.
 * @param text is taken, and left empty
 * @return as side_tables_open
 */
int side_tables_feed(struct side_tables *t, uint32_t index, struct buffer *text, struct error *e);
/** Instead of side_tables_feed: gives the table the current rows of its file or database. The table
 * is not read twice in a row. */
int side_tables_read_now(struct side_tables *t, uint32_t index, struct error *e);
/** For a fork's new script: whether its release has another file for the table than the release of
 * the script that `ran`, with rows of this `version`. The new rows are then part of the change. If
 * the batch is to keep rows that the file beside the script does not have, this warns. */
bool side_tables_is_replaced(struct side_tables *t, uint32_t index, const struct source_text *ran,
                             uint64_t version);

/** The rows that one Lua state uses. */
struct side_reader {
    struct side_tables *tables;
    struct side_version **versions; /**< by table; owned */
    struct mill_side **rows;        /**< of these versions, for Lua; never moves. NULL: no tables */
};

/**
 * The reader holds no rows until it is refreshed.
 * @param tables may be NULL
 * @thread any; then the reader's thread
 */
void side_reader_init(struct side_reader *r, struct side_tables *tables);
void side_reader_deinit(struct side_reader *r);
/**
 * Change to the newest rows.
 * @return true if the rows have changed: the older rows must not be read any more
 */
bool side_reader_refresh(struct side_reader *r);
