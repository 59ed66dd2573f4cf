#include "pipeline/state/store_options.h"

#include "base/check.h"
#include "pipeline/state/store_ingest.h"
#include "pipeline/state/store_logger.h"

/* Many small memtables, about one for each batch. A sorted batch is appended to an empty memtable,
 * at a quarter of the cost of inserting it between the keys of another batch. They are skip lists:
 * a vector commits a little faster, but is sorted again for each read. */
#define STATE_MEMTABLE_BYTES (8 * MIB)
#define STATE_MEMTABLE_COUNT ((int)(STORE_MEMTABLES_BYTES / STATE_MEMTABLE_BYTES))
/* The small families get some 100 bytes an epoch. 1 MiB would fill for a quarter of an hour, and
 * look like a leak. Not less either: each one that is full begins a new log. */
#define SMALL_MEMTABLE_BYTES (256 * KIB)
#define SMALL_MEMTABLE_COUNT 8
/* Larger records of the change log are files. */
#define REDO_MEMTABLE_BYTES (2 * MIB)
#define REDO_MEMTABLE_COUNT 2
#define REDO_LEVEL0_FILES   24

#define STATE_BLOCK_BYTES    (8 * KIB)
#define STATE_FILE_BYTES     (16 * MIB)
#define STATE_LEVEL1_BYTES   (128 * MIB)
#define STATE_BLOOM_BITS     10.0
#define MEMTABLE_BLOOM_SHARE 0.03
#define OTHER_BLOCK_BYTES    (4 * KIB) /* in PARTS, one block of a slice: each is read alone */
#define PARTS_FILE_BYTES     (64 * MIB)
#define PARTS_LEVEL1_BYTES   (512 * MIB)
#define PARTS_LEVEL0_FILES   24
#define SMALL_FILE_BYTES     (8 * MIB)
#define BACKGROUND_JOBS      3 /* the third is for files that pile up behind a long compaction */
#define OPEN_FILES_MAX       256
#define MANIFEST_BYTES       (4 * MIB)

/* In tiers: RocksDB compacts when there are so many sorted runs, and then merges at least so many
 * whose sizes differ by no more than this. It merges all when the others are so much larger than
 * the oldest. */
#define TIER_RUNS            6
#define TIER_SIZE_PERCENT    50
#define TIER_SURPLUS_PERCENT 200
#define TIER_FILE_BYTES      (64 * MIB)
/* Else the state of an operator that was removed could stay on the disk for a month. */
#define TIER_MERGE_ALL_DAILY "periodic_compaction_seconds=86400"

#define COMPACTION_READAHEAD_BYTES (256 * KIB)

/* At this many files in level 0, writers are slowed down, or wait. RocksDB's defaults of 20 and 36
 * are meant for much larger files, and cause long stalls here. */
#define LEVEL0_SLOW       40
#define LEVEL0_STOP       64
#define SMALL_LEVEL0_SLOW 160
#define SMALL_LEVEL0_STOP 288

/* A batch has ascending keys for each operator and kind of entry, which the first bytes tell, but
 * their kinds take turns. A memtable remembers where the last key of each beginning went, and looks
 * for the place of the next one from there on. RocksDB also does so for removals of ranges, and
 * then confuses their places with those of keys: the bounds of a range must be shorter than this.
 */
#define KEYS_THAT_ASCEND "fixed:3"

/* Constants that RocksDB's C header leaves without a name. */
#define RECOVERY_TOLERATES_TORN_TAIL    0
#define STOP_AT_DIFFERENT_SIZE          0
#define TABLE_FORMAT_SINCE_ROCKSDB_6_15 5

enum filter { NO_FILTER, WHOLE_FILTER, PARTITIONED_FILTER };

/* Indexes and filters grow with the state, so they count against the cache's budget. Those of large
 * families are in partitions: 50 million keys have 60 MiB of filters, and a lookup reads only what
 * it needs. The open table has the index of the partitions, and a whole filter: the cache might
 * evict that, and each lookup would read it again. */
static void configure_tables(rocksdb_options_t *o, rocksdb_cache_t *cache, enum filter filter,
                             size_t block_bytes)
{
    rocksdb_block_based_table_options_t *t = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_block_cache(t, cache);
    rocksdb_block_based_options_set_block_size(t, block_bytes);
    /* Not the default, which rises: a build with an older RocksDB must read the store too. */
    rocksdb_block_based_options_set_format_version(t, TABLE_FORMAT_SINCE_ROCKSDB_6_15);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(t, filter == NO_FILTER);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks_with_high_priority(t, 1);
    if (filter != NO_FILTER) {
        rocksdb_block_based_options_set_filter_policy(
            t, rocksdb_filterpolicy_create_bloom_full(STATE_BLOOM_BITS));
        rocksdb_block_based_options_set_index_type(
            t, rocksdb_block_based_table_index_type_two_level_index_search);
        rocksdb_block_based_options_set_partition_filters(t, filter == PARTITIONED_FILTER);
    }
    rocksdb_options_set_block_based_table_factory(o, t);
    rocksdb_block_based_options_destroy(t);
}

/* Levels fill from the last one up, because that is where RocksDB puts a file of ours that overlaps
 * no other (store_bulk.h). */
static void set_levels(rocksdb_options_t *o, uint64_t first_bytes)
{
    rocksdb_options_set_level_compaction_dynamic_level_bytes(o, 1);
    rocksdb_options_set_max_bytes_for_level_base(o, first_bytes);
}

/* The C interface has no functions for some options. Takes `base`. */
static rocksdb_options_t *with_option(rocksdb_options_t *base, const char *option)
{
    rocksdb_options_t *o = rocksdb_options_create();
    char *text = NULL;
    rocksdb_get_options_from_string(base, option, o, &text);
    check(text == NULL);
    rocksdb_options_destroy(base);
    return o;
}

rocksdb_options_t *store_state_options(rocksdb_cache_t *cache)
{
    rocksdb_options_t *o = rocksdb_options_create();
    rocksdb_options_set_write_buffer_size(o, STATE_MEMTABLE_BYTES);
    rocksdb_options_set_max_write_buffer_number(o, STATE_MEMTABLE_COUNT);
    /* Files of level 0 are soon written again. The last kind counts for all deeper levels. */
    int compression[] = {rocksdb_no_compression, rocksdb_lz4_compression};
    rocksdb_options_set_compression_per_level(o, compression, 2);
    rocksdb_options_set_target_file_size_base(o, STATE_FILE_BYTES);
    rocksdb_options_set_target_file_size_multiplier(o, 2);
    set_levels(o, STATE_LEVEL1_BYTES);
    rocksdb_options_set_level0_slowdown_writes_trigger(o, LEVEL0_SLOW);
    rocksdb_options_set_level0_stop_writes_trigger(o, LEVEL0_STOP);
    configure_tables(o, cache, PARTITIONED_FILTER, STATE_BLOCK_BYTES);
    /* A new key is in no memtable: a filter tells so without a search. */
    rocksdb_options_set_memtable_prefix_bloom_size_ratio(o, MEMTABLE_BLOOM_SHARE);
    o = with_option(o, "memtable_whole_key_filtering=true");
    return with_option(o, "memtable_insert_with_hint_prefix_extractor=" KEYS_THAT_ASCEND);
}

rocksdb_options_t *store_new_tier_options(rocksdb_cache_t *cache)
{
    rocksdb_options_t *o = store_state_options(cache);
    configure_tables(o, cache, WHOLE_FILTER, STATE_BLOCK_BYTES);
    return o;
}

rocksdb_options_t *store_state_in_tiers(rocksdb_options_t *state)
{
    rocksdb_universal_compaction_options_t *tiers = rocksdb_universal_compaction_options_create();
    rocksdb_universal_compaction_options_set_stop_style(tiers, STOP_AT_DIFFERENT_SIZE);
    rocksdb_universal_compaction_options_set_min_merge_width(tiers, TIER_RUNS);
    rocksdb_universal_compaction_options_set_size_ratio(tiers, TIER_SIZE_PERCENT);
    rocksdb_universal_compaction_options_set_max_size_amplification_percent(tiers,
                                                                            TIER_SURPLUS_PERCENT);
    rocksdb_options_set_compaction_style(state, rocksdb_universal_compaction);
    rocksdb_options_set_universal_compaction_options(state, tiers);
    rocksdb_universal_compaction_options_destroy(tiers);
    rocksdb_options_set_level0_file_num_compaction_trigger(state, TIER_RUNS);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(state, 0);
    rocksdb_options_set_target_file_size_base(state, TIER_FILE_BYTES);
    rocksdb_options_set_target_file_size_multiplier(state, 1);
    /* Other runs are compressed as the levels are: all but those that stay in level 0. */
    rocksdb_options_set_bottommost_compression(state, rocksdb_lz4_compression);
    return with_option(state, TIER_MERGE_ALL_DAILY);
}

static rocksdb_options_t *plain_options(rocksdb_cache_t *cache, size_t memtable_bytes,
                                        int memtable_count, bool has_parts)
{
    rocksdb_options_t *o = rocksdb_options_create();
    rocksdb_options_set_write_buffer_size(o, memtable_bytes);
    rocksdb_options_set_max_write_buffer_number(o, memtable_count);
    rocksdb_options_set_compression(o, rocksdb_no_compression);
    rocksdb_options_set_target_file_size_base(o, has_parts ? PARTS_FILE_BYTES : SMALL_FILE_BYTES);
    configure_tables(o, cache, has_parts ? PARTITIONED_FILTER : NO_FILTER, OTHER_BLOCK_BYTES);
    return o;
}

rocksdb_options_t *store_small_options(rocksdb_cache_t *cache)
{
    rocksdb_options_t *o = plain_options(cache, SMALL_MEMTABLE_BYTES, SMALL_MEMTABLE_COUNT, false);
    rocksdb_options_set_level0_slowdown_writes_trigger(o, SMALL_LEVEL0_SLOW);
    rocksdb_options_set_level0_stop_writes_trigger(o, SMALL_LEVEL0_STOP);
    return o;
}

/* Keys ascend from epoch to epoch, so files overlap only by their removals. Then a compaction
 * writes again all that is left of those epochs: it waits until more of that is gone. Compressing
 * parts would take longer than all else that is done with them. */
rocksdb_options_t *store_parts_options(rocksdb_cache_t *cache)
{
    rocksdb_options_t *o = plain_options(cache, STATE_MEMTABLE_BYTES, STATE_MEMTABLE_COUNT, true);
    rocksdb_options_set_level0_file_num_compaction_trigger(o, PARTS_LEVEL0_FILES);
    set_levels(o, PARTS_LEVEL1_BYTES);
    rocksdb_options_set_level0_slowdown_writes_trigger(o, LEVEL0_SLOW);
    rocksdb_options_set_level0_stop_writes_trigger(o, LEVEL0_STOP);
    return o;
}

/* A small change log waits in level 0 until it is removed. On the last level, RocksDB writes all
 * of it again in each catch-up, when the ingestion releases its snapshot (store_ingest.h). */
rocksdb_options_t *store_redo_options(rocksdb_cache_t *cache)
{
    rocksdb_options_t *o = plain_options(cache, REDO_MEMTABLE_BYTES, REDO_MEMTABLE_COUNT, false);
    rocksdb_options_set_level0_file_num_compaction_trigger(o, REDO_LEVEL0_FILES);
    rocksdb_options_set_level0_slowdown_writes_trigger(o, SMALL_LEVEL0_SLOW);
    rocksdb_options_set_level0_stop_writes_trigger(o, SMALL_LEVEL0_STOP);
    return o;
}

rocksdb_options_t *store_database_options(bool create)
{
    rocksdb_options_t *o = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(o, create);
    /* Also where there is one already: its making may have been cut short. */
    rocksdb_options_set_create_missing_column_families(o, 1);
    rocksdb_options_set_paranoid_checks(o, 1);
    rocksdb_options_set_wal_recovery_mode(o, RECOVERY_TOLERATES_TORN_TAIL);
    rocksdb_options_set_max_total_wal_size(o, LIMIT_LOG_BYTES);
    rocksdb_options_set_db_write_buffer_size(o, STORE_MEMTABLES_BYTES);
    /* One thread writes: the way for several costs more and gives nothing. */
    rocksdb_options_set_allow_concurrent_memtable_write(o, 0);
    rocksdb_options_set_max_background_jobs(o, BACKGROUND_JOBS);
    rocksdb_options_compaction_readahead_size(o, COMPACTION_READAHEAD_BYTES);
    rocksdb_options_set_max_open_files(o, OPEN_FILES_MAX);
    rocksdb_options_set_max_manifest_file_size(o, MANIFEST_BYTES);
    store_logger_set(o);
    store_ingest_allow(o);
    rocksdb_options_set_stats_dump_period_sec(o, 0);
    rocksdb_options_set_stats_persist_period_sec(o, 0);
    rocksdb_options_set_skip_stats_update_on_db_open(o, 1);
    /* Each family would start 16 threads to open a handful of files: a third of a start. */
    rocksdb_options_set_max_file_opening_threads(o, 1);
    /* What the log holds stays in it when the database is opened: no file is written and synced
     * before the first epoch. */
    return with_option(o, "avoid_flush_during_recovery=true");
}

rocksdb_readoptions_t *store_walk_options(void)
{
    rocksdb_readoptions_t *o = rocksdb_readoptions_create();
    /* A walk over all state must not throw out what single reads have in the cache. */
    rocksdb_readoptions_set_fill_cache(o, 0);
    rocksdb_readoptions_set_background_purge_on_iterator_cleanup(o, 1);
    return o;
}
