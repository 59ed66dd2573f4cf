/*
 * The keys of META, OUTBOX and REDO. keys.h has those of the operators' state.
 *
 * META
 *     "version"                     u32 format version, u64 store id
 *     "job"                         name, path of the script
 *     "graph"                       identities and kinds of sources, operators, outputs
 *     "text" u8 slot                a script that ran, newest first (start/versions.h)
 *     "values_before"               the newest script before its values changed (likewise)
 *     "values_reloaded"             empty: its values came from a reload or a repair (likewise)
 *     "gone_back"                   the texts that the job went back from (start/withdrawn.h)
 *     "given_path"                  the script's path with its links (start/script_link.h)
 *     "cluster"                     the id of the cluster whose cache the store is
 *     "descent"                     the cluster whose backup it was (cluster/move/descent.h)
 *     "c" u16, shard u16            how far a changelog was applied (cluster/replica.h)
 *     "epoch"                       newest epoch record
 *     "clock"                       what the machine's clock has done (epoch/stored_clock.h)
 *     "outages"                     of the sources (epoch/outages.h)
 *     "lags"                        how far the sources are behind (epoch/lags.h)
 *     "clock_in_silence", "forgotten"  more of event times (epoch/times_store.c)
 *     "last_repair"                 the batches of the newest repair (past/repaired.h)
 *     "input_gone"                  empty: a receiver log was removed (start/removed.h)
 *     "ids"                         what the ids of epochs are made of (output/batch_ids.h)
 *     "dashboard"..., "metrics"     the charts and the series (web/showing.h)
 *     "e" u64                       record of an epoch (history)
 *     "f" u16 u32                   files of a source (files/source/file_registry.h)
 *     "l" u16                       how far a receiver log was read (receiver_source.h)
 *     "q" u16                       position in a queue (source/queue_source.c)
 *     "n" u16                       how far a rate_stream was made (rate/rate_source.c)
 *     "p" u16                       how far another kind of source was read (kafka/positions.h)
 *     "w" u16                       a watermark (flow/watermark.h)
 *     "w" u16, source u16, u64      what a watermark knows of a partition
 *     "b" u16                       the script that brings a state back (start/rollback_script.h)
 *     "m" u16                       of earlier versions; nothing reads it
 *     "o" target                    how far a remote target has come (output/remote_notes.h)
 *     "x" target; "x#" number       of an output's backlog: rows that were dropped (output/lane.h)
 *     "y" target                    rows that the target has refused (output/row_counts.h)
 *     "h" target                    how many rows to_http has numbered (http/http_output.c)
 *     "r" u16                       an output's open file (roll)
 *     "R" u16                       the same of a remote target (output/files/remote_roll.h)
 *     "k" u16                       the columns of an output's files (output/forms/row_form.h)
 *     "s" ...                       elements that ran past their deadline in the running epoch
 *     "a" path                      stores whose parts may stay in a folder (adoption.h)
 *     "t" path                      a folder of this store: "claiming" or "claimed"
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "pipeline/state/store.h"

/** Room for any key of META, OUTBOX or REDO but "t". */
#define STORE_KEY_BYTES 32

struct store_key {
    char bytes[STORE_KEY_BYTES];
    size_t size;
};

static inline struct slice store_key_slice(const struct store_key *k)
{
    return (struct slice){k->bytes, k->size};
}

struct store_key store_key_text(const char *text);
struct store_key store_key_history(uint64_t epoch);
struct store_key store_key_roll(uint16_t output);
struct store_key store_key_remote_roll(uint16_t output);
struct store_key store_key_columns(uint16_t output);
struct store_key store_key_rollback_script(uint16_t state);
/** @param letter  'l', 'n' or 'q' as above; 'p' for any other kind of source */
struct store_key store_key_position(char letter, uint16_t source);
struct store_key store_key_watermark(uint16_t event);
struct store_key store_key_watermark_partition(uint16_t event, uint16_t source, uint64_t partition);
struct store_key store_key_replica(uint16_t operator_id, uint32_t shard);
struct store_key store_key_script(uint8_t slot);
struct store_key store_key_outbox(uint64_t epoch, uint16_t output);
struct store_key store_key_redo(uint64_t epoch, uint32_t fragment);

/**
 * Look a value of META up, and append it.
 * @return 1; 0: the key is missing; what store_get returns
 */
int meta_find(struct store *s, struct store_key key, struct buffer *value, struct error *e);
void meta_put(struct store_batch *b, struct store_key key, struct slice value);
void meta_remove(struct store_batch *b, struct store_key key);
