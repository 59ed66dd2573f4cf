/*
 * What a kind of source does so that its batches can run again (source_past.h): source_ops.past.
 * In the job, the source describes each block. In a fork, a *finder* gets the block's input back
 * from that description.
 *
 * @thread the coordinator's
 */
#pragma once

#include "pipeline/source/section.h"
#include "pipeline/source/source_report.h"

/** First member of every finder. */
struct source_finder {
    const struct source_recorded *where;
    const struct graph_source *graph; /**< NULL: the finder is only used for source_check */
    struct arena *arena;              /**< for what lives as long as the batch */
    /** The script finds the borders of records differently from the script that read the blocks. So
     * the blocks are joined (section_join_blocks). */
    bool reads_otherwise;
};

struct source_earlier_ops;

struct source_past_ops {
    char letter; /**< the first byte of its sections; it is stored */

    /** Append the details of a block, just before source_ops.block_done. */
    void (*describe)(struct source *s, const struct source_block *block,
                     const struct source_done *done, struct buffer *details);
    /** Like each_partition, but only for the partitions that may have moved since the last call.
     * NULL, or a result of false: the source does not know which have moved. */
    bool (*each_moved)(struct source *s, source_partition_fn fn, void *context);

    size_t size;     /**< of its finder, which begins as all zero */
    bool cuts_bytes; /**< its blocks are ranges of a text, so `reads_otherwise` may be set */
    /** Called only for a recorded source. `close` is called even if `open` fails. May be NULL. */
    int (*open)(struct source_finder *f, const struct source_options *o, struct error *e);
    void (*close)(struct source_finder *f); /**< may be NULL */
    /** As source_check. NULL: the details contain all of the input. */
    int (*find)(struct source_finder *f, const struct recorded_block *b, struct error *e);
    /** @param block  in: b->block, with source and graph; out: also its reader and input
     *  @return as source_check */
    int (*take)(struct source_finder *f, const struct recorded_block *b, struct source_block *block,
                struct error *e);
    /** Releases the `input` of a block once no worker holds it. May be NULL. */
    void (*give_back)(struct source_finder *f, void *input);

    const struct source_earlier_ops *earlier; /**< source/earlier_kind.h */

    /** As in source_report_ops, with the same meaning of NULL. */
    uint64_t (*find_line)(struct source_finder *f, const struct reason_location *at,
                          uint64_t bytes_max);
    bool (*add_location)(const struct source *s, const struct reason_location *at,
                         struct buffer *b); /**< ignores `s` */
};
