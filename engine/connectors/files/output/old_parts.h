/*
 * Limits the age and the size of a folder's parts, by removing the oldest. The output's settings:
 *
 *     keep_ms         the age at which a part is removed; 0: never
 *     bytes_max       the size of all parts; 0: no limit. The newest epoch's parts always stay
 *     counts_blocks   a part counts with its space on a disk, so tiny parts are limited too
 *     in_data_folder  the rows are the job's rejects: all parts are its own, and their lines count
 *     partition_levels  how the names of its subfolders begin, as in "day=/shop=/"; "*": any NAME=
 *
 * A *sweep* lists the folder and its partitions, and removes the parts of all epochs before some
 * epoch. Sweeps are a share of the limit apart, so each part is listed a fixed number of times.
 * Nothing is stored or synced: after a crash, the next sweep removes the same parts.
 *
 * Ages follow the job's clock, which does not jump. Parts of earlier runs may go sooner, by
 * their modification times.
 *
 * A part can stay about 5 % longer than keep_ms. A sweep for size frees a sixteenth of
 * bytes_max, and counts_blocks rounds each file up to 4 KiB. Partitions that a sweep leaves empty
 * are removed. A remote folder is swept only when it gets new files.
 *
 * @thread any, unless a function says otherwise
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include "pipeline/output/files/target.h"
#include "pipeline/output/output.h"

#define OLD_PARTS_STEPS 64 /* sweeps within keep_ms */

/** The parts that this run has published up to an epoch existed at a time. */
struct parts_stamp {
    bool has_earlier; /**< so did the parts of earlier runs */
    uint64_t epoch;
    int64_t clock_ms;
};

struct old_parts {
    struct output *output;
    const struct target *target;
    const char *levels;
    int64_t keep_ms;
    uint64_t bytes_max;
    bool counts_blocks;
    bool has_rejects;

    atomic_bool has_clock;
    int64_t first_clock_ms; /**< the job's clock and the machine's time at one moment */
    int64_t first_machine_ms;
    _Atomic int64_t clock_ms;
    _Atomic int64_t due_ms; /**< of the next sweep for age */

    pthread_mutex_t lock; /**< held while parts are published or swept; for the fields below */
    bool was_swept;
    bool was_stamped;
    bool are_earlier_old; /**< the parts of earlier runs, whatever their times */
    uint64_t files;       /**< in the folder, about; without a limit, those of this run */
    uint64_t bytes;
    uint64_t first_epoch; /**< that this run has published; 0: none */
    uint64_t last_epoch;
    uint64_t swept_epoch;                           /**< last_epoch at the previous sweep for age */
    uint64_t expired_epoch;                         /**< this run's parts up to it are too old */
    struct parts_stamp stamps[OLD_PARTS_STEPS + 2]; /**< the oldest first */
    uint32_t stamp_count;
};

/** Does not touch the folder. @param output, target  borrowed */
void old_parts_open(struct old_parts *o, struct output *output, const struct target *target);
/** Does nothing if `o` is all zero. */
void old_parts_close(struct old_parts *o);

/** Note the time of an epoch. @thread one at a time */
void old_parts_see_time(struct old_parts *o, int64_t clock_ms);
/** Whether a sweep for age is due at a time. */
bool old_parts_are_due(const struct old_parts *o, int64_t clock_ms);
/** Sweep if that is due, unless another thread is publishing. */
void old_parts_expire(struct old_parts *o);

/** Drop the first rejects of an epoch that alone has more than bytes_max.
 *  @return how many; give them to old_parts_note_dropped when the epoch is committed */
uint64_t old_parts_limit(const struct old_parts *o, struct rows_reader *rows);
void old_parts_note_dropped(const struct old_parts *o, uint64_t rows);

/* The caller of these holds the lock, from before the first part gets its name. */

void old_parts_count(struct old_parts *o, uint64_t part_bytes);
/** All parts of an epoch were counted and published. Sweeps if that is due. */
void old_parts_published(struct old_parts *o, uint64_t epoch);
/** Whether a limit keeps the folder below so many parts. */
bool old_parts_are_fewer(const struct old_parts *o, uint64_t count);
