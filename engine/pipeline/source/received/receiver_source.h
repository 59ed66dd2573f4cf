/*
 * The text of a receiver log as a source (receiver_log.h). Receivers write the log (receive/), and
 * workers read its blocks (receiver_reader.c). There is one partition, 0, whose offsets are places
 * of the text. Records come in the order of the log, however many workers there are.
 *
 * The store keeps, in META, "l" u16 source -> u64 text, u64 end: how far committed epochs have read
 * the text, and how far the log was synced then.
 *
 * With --once, input arrives while the epoch runs. The plan is all of `bytes_max`, whether those
 * bytes have arrived or not, so epochs end at the same lines however fast the input is. The epoch
 * waits until they are there (source_is_waiting). It ends earlier only if the input ends, or
 * nothing more can be received before a commit. Blocks are then cut at multiples of
 * LIMIT_BLOCK_BYTES.
 *
 * With the setting `has_transactions`, no block ends within a transaction of the log, so an epoch
 * may take more than its share.
 *
 * A rerun reads the same range of the text again; the blocks may differ.
 */
#pragma once

#include "pipeline/source/received/receiver_log.h"
#include "pipeline/source/received/rereads.h"
#include "pipeline/source/source.h"

/** Counts the bytes that no committed epoch has read, in the log of a source that is not open.
 *  @param log  its `committed` is taken from the store
 *  @return 0, MILL_EREFUSED, MILL_ECORRUPT, MILL_EIO */
int receiver_source_count(const struct receiver_log_options *log, uint16_t store_id,
                          struct store *store, struct receiver_rest *rest, struct error *e);

/** Delete what committed epochs have read, as each prepare does. */
int receiver_source_release(struct source *s, struct error *e);

struct rereads *receiver_source_rereads(struct source *s);

/* For the receiver, until it is closed. */

/**
 * Between epochs, while nothing is received: --reread gives up the log's bookmark. The next commit
 * owes that. If the states begin empty, what waits in the log is left out, unless the setting
 * `acknowledges` or the first edition keeps it. A reload that fails takes both back.
 */
void receiver_source_begin_again(struct source *base);

struct receiver_log *receiver_source_log(struct source *s);

/** Whether the script that has taken the source over has not committed yet. */
bool receiver_source_is_reloading(const struct source *s);

/** Marks the input as open again, for a new receiver of this source. */
void receiver_source_begin_input(struct source *s);
/** Nothing more will be received. */
void receiver_source_end_input(struct source *s);
/** The log or the disk is full: nothing can be received before a commit. */
void receiver_source_block_input(struct source *s, bool is_blocked);

/** What a receiver knows of the input that its peer still has. */
enum receiver_peer {
    PEER_IS_HEARD,   /**< all that it sends arrives, but it may have kept some. At first */
    PEER_IS_CURRENT, /**< it has said that it has no more, and sends what comes */
    PEER_HAS_MORE,
    PEER_MAY_HAVE_MORE, /**< see receiver_source_expect_more */
    PEER_COPIES,        /**< it sends a snapshot of tables */
    PEER_IS_UNSEEN      /**< it sends only when it is asked */
};

/** Call this when all that came before is in the log. @thread any */
void receiver_source_set_peer(struct source *s, enum receiver_peer peer);
/** The peer has more, unless nothing comes for so long: then it is heard. @thread any */
void receiver_source_expect_more(struct source *s, int64_t within_ms);
/** Whether its records are the rows of a table. @thread any */
bool receiver_source_is_table(const struct source *s);
/** The peer was asked, and all that it had is in the log. @thread any */
void receiver_source_count_look(struct source *s);

/** What the receivers of a source count for struct source_count, since the source was opened. */
struct receiver_counts {
    uint64_t escaped; /**< records that were not UTF-8, and went into the log with escapes */
    uint64_t refused; /**< requests, messages and clients */
    /* Any thread may change these. */
    _Atomic uint64_t lost_connections; /**< to a broker */
    _Atomic uint64_t lost_sessions;
    _Atomic uint64_t refused_filters;   /**< that the broker refuses now */
    _Atomic uint64_t doubtful_payloads; /**< that may need another option */
};

struct receiver_counts *receiver_source_counts(struct source *s);

/** Returns source_options.idle_ms, which a reload may change. @thread any */
int64_t receiver_source_idle_ms(const struct source *s);
/** Returns the offset up to which the text was handed out. */
uint64_t receiver_source_handed(const struct source *s);
/** Returns the offset up to which committed epochs have read the text. */
uint64_t receiver_source_committed(const struct source *s);
/**
 * Count the lines that no epoch of this run has seen.
 * @param lacking in: count at most this many; out: reduced by the lines that were found.
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int receiver_source_count_lines(struct source *base, uint64_t *lacking, struct error *e);
