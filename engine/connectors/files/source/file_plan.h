/*
 * The plan of an epoch: which ranges of which files belong to it, and which of their blocks were
 * handed out.
 *
 *     files by serial   ▏done▕▒▒▒▒▒▒▒▒▒▏  ▏▒▒▒▒▒▒▏  ▏▒▒▒▒    ▏        ▒ planned: bytes_max in all
 *                            ↑start    ↑limit            ↑end
 *     blocks                 └─┴───┴───┘                 the line in which `end` lies goes on
 *
 * Blocks are cut at multiples of LIMIT_BLOCK_BYTES of the file, so they are the same whatever was
 * handed out before. A packed file is one block, and so is the range of a file whose records are
 * not lines.
 *
 * When the epoch is to be run again, the plan is trimmed to what was handed out.
 *
 * Pure: opening files is the caller's job. Owner: one file source.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "connectors/files/source/file_registry.h"
#include "pipeline/source/files/input_file.h"
#include "pipeline/source/reader.h"
#include "pipeline/source/source.h"

struct file_range {
    uint32_t serial;
    bool is_packed;
    bool is_left_out;      /**< it became shorter: a rerun leaves it out */
    bool is_stream;        /**< its records are not lines: it is one block. Set by the owner */
    bool takes_unfinished; /**< the file stood still: its last line counts without a line end */
    uint64_t start;        /**< offset */
    uint64_t at;           /**< blocks up to here were handed out */
    uint64_t end;          /**< the last byte of the share is before this one */
    uint64_t limit;        /**< size when listed */
    uint64_t share;        /**< its part of the plan's bytes (those of the file) */
    char *path; /**< for messages; set when the file is opened, lives as long as the plan */
    struct input_file *file; /**< NULL while it is not open */
    uint32_t in_flight;      /**< blocks handed out and not done */
};

/** All zero: empty. */
struct file_plan {
    struct file_range *ranges; /**< by serial */
    uint32_t count;
    uint32_t capacity;
    uint32_t
        ranges_max; /**< planned at a time, if a limit on lines may end the epoch early; 0: all */
    uint64_t bytes_max;               /**< the share */
    uint32_t next;                    /**< where the backlog goes on after the planned ranges... */
    bool has_more;                    /**< ...if there is more */
    uint32_t cursor;                  /**< range from which the next block comes */
    uint64_t bytes;                   /**< planned in all */
    uint64_t sequence;                /**< blocks handed out */
    uint64_t in_flight;               /**< of them, not done */
    const struct graph_source *graph; /**< how the files are read; set by the owner */
    bool is_noted;                    /**< the batch may be recorded; set by the owner */
    bool is_rerun; /**< it holds what an abandoned epoch handed out, and no more */
};

void file_plan_deinit(struct file_plan *p);

/** Drop the plan and close its files. Nobody reads its blocks any more. */
void file_plan_clear(struct file_plan *p);

/** Make a new plan of what was listed and not read, in order of the serial numbers. */
void file_plan_make(struct file_plan *p, struct file_registry *r, uint64_t bytes_max);

/** Plan the next `ranges_max` ranges of the share. @return false: there are no more */
bool file_plan_more(struct file_plan *p, const struct file_registry *r);

/** Plan one more file, whose serial follows the others. @return false: none of it is planned */
bool file_plan_add(struct file_plan *p, const struct known_file *f);

/** The range from which the next block comes. @return NULL: all was handed out */
struct file_range *file_plan_current(struct file_plan *p);

/** @return NULL: the file has no range */
struct file_range *file_plan_find(const struct file_plan *p, uint64_t serial);

/** Whether something is left of what was handed out: an unfinished line.
 *  @param known  the range's file, as it is once the epoch is committed */
bool file_range_is_unfinished(const struct file_range *range, const struct known_file *known);

/** Leave the current range out of the epoch: it cannot be read. None of it was handed out. */
void file_plan_drop(struct file_plan *p);

/** Opening the file of the current range has shown whether it is packed: plan it again. None of it
 * was handed out. @return false: none of it can be read now */
bool file_plan_change(struct file_plan *p, const struct known_file *f);

/** The next block of the current range, whose file is open. Nothing changes. */
void file_plan_peek(struct file_plan *p, uint32_t source, struct source_block *block);

/** Hand out the block that was peeked at. The caller may have shortened it. */
void file_plan_take(struct file_plan *p, const struct source_block *block);

/** End the epoch at an offset of the current range. The ranges after it do not belong to it either.
 * @param end  not before what was handed out; UINT64_MAX: the range's own */
void file_plan_end(struct file_plan *p, uint64_t end);

/** Peek and take. The plan ends where a limit on lines is reached; the limit reads the block.
 *  @return 1; 0: the plan ends before the block; or why the block cannot be read */
int file_plan_cut(struct file_plan *p, struct line_limit *limit, uint32_t source,
                  struct source_block *block, struct error *e);

/** True when all was handed out. */
bool file_plan_is_through(const struct file_plan *p);

/** A block is done. @return its range */
struct file_range *file_plan_done(struct file_plan *p, const struct source_block *block);

/** A rerun is to leave out the file of a block. */
void file_plan_leave_out(struct file_plan *p, const struct source_block *block);

/** Begin with the first block again. The plan becomes what was handed out, unless it was a rerun
 *  already. Nobody reads its blocks any more. */
void file_plan_rewind(struct file_plan *p);

/**
 * Call a function with each file as a partition of event time, where it stands once the running
 * epoch is committed. A file waits while nothing of it was read, and is open while it has more to
 * read. It has ended when it was read to its end, or nobody waits for its rest.
 * @param by_name  the files are in order of time: only the last one that was begun counts
 */
void file_partitions_each(const struct file_registry *r, bool by_name, source_partition_fn fn,
                          void *context);
/** Call the function for one file, if that file is a partition of a source that is not by_name. */
void file_partition_tell(const struct known_file *f, source_partition_fn fn, void *context);
