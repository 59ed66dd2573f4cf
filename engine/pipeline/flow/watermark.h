/*
 * The watermark of one event_time(): how far event time has come. Windows that end at or below it
 * are closed.
 *
 *     each partition that counts: largest time believed - max_delay  ──min──►  earned, never back
 *     earned, and the ends that the clock or the end of the input reached ──max──►  watermark
 *
 * A source says which of four things is true of each partition (a file, a queue, a log):
 *   - It *has more*. It counts for the minimum, and holds the watermark back until its first time
 *     is read.
 *   - It *cannot be read yet*, and counts in the same way.
 *   - It *was not looked at*. It counts as it did at the last look, and the clock closes nothing.
 *   - At its *end*, it counts until it has been silent for `idle`. With --once it does not count.
 * If no partition counts, the earned watermark is the largest believed time minus max_delay.
 * Without --once, the clock then runs on from that time.
 *
 * A source that cannot be reached counts like one more partition, with the largest time of its own
 * (flow/absence.h).
 *
 * The clock does not move the watermark. It only sets how far stages may close windows
 * (watermark_reach). The watermark then steps to the last window that closed (watermark_step).
 *
 * A time is not *believed* if it is far ahead of the other times (flow/jump.h). Nor is a time well
 * ahead of the machine's clock, unless the whole feed is ahead. Other times are *punctual*.
 *
 * A *told* watermark has none of these rules. Another job has applied them, and its notes in the
 * input say how far time has come (watermark_tell).
 *
 * In each epoch, the caller reports what was read (watermark_saw, watermark_read) and the state of
 * each partition (watermark_found). Then it calls watermark_advance once. Until
 * watermark_committed, watermark_abandon undoes all of this.
 *
 *     watermark.c           the partitions, and the times that an epoch reads from them
 *     watermark_feed.c      decides whether the whole feed is ahead of the machine's clock
 *     watermark_advance.c   decides which partitions count, and moves the watermark
 *     watermark_told.c      the same for a told watermark
 *     watermark_store.c     the stored form
 *
 * docs/internals/windows.md has the reasons. Pure. Owner: the coordinator.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/flow/absence.h"
#include "pipeline/flow/jump.h"
#include "pipeline/flow/window.h"

struct store;

/** idle = "never". */
#define WATERMARK_NEVER ((int64_t)1 << 53)

#define WATERMARK_AHEAD_MS 60000 /* a time this far past its batch is well ahead of the clock */

struct watermark_options {
    int64_t max_delay_ms;
    int64_t idle_ms;
    bool once;
    int64_t max_jump_ms; /**< 0: jumps are not limited */
    bool keep_open;      /**< with once: the next run goes on with the same input */
    bool is_told;
};

/** The past stores these numbers. */
enum watermark_progress {
    PARTITION_WAITS = 0,   /**< it has more, and nothing tells how early its times may be */
    PARTITION_IS_OPEN = 1, /**< it has more */
    PARTITION_ENDED = 2,
    PARTITION_NOT_READY = 3, /**< it has more, which cannot be read yet */
    PARTITION_UNSEEN = 4,    /**< it was at its end, and was not looked at since */
    PARTITION_HAS_COME = 5   /**< it is not ready, and came after the input of all earlier epochs */
};

static inline bool partition_has_more(enum watermark_progress progress)
{
    return progress != PARTITION_ENDED && progress != PARTITION_UNSEEN;
}

/** In a cluster, each shard of another instance counts as a partition of this source. */
#define WATERMARK_OTHER_SHARD UINT16_MAX
#define WATERMARK_NO_OFFSET   UINT64_MAX

/** The time of a record, and where it is. */
struct watermark_record {
    int64_t time_ms; /**< WATERMARK_NONE: there is no such record */
    uint16_t source; /**< its number in the store */
    uint64_t partition;
    uint64_t offset; /**< or WATERMARK_NO_OFFSET */
};

#define WATERMARK_NO_RECORD ((struct watermark_record){.time_ms = WATERMARK_NONE})

static inline void watermark_keep_later(struct watermark_record *kept,
                                        struct watermark_record other)
{
    *kept = other.time_ms > kept->time_ms ? other : *kept;
}

/** How far time has come in a job that writes a stream. WATERMARK_NONE: it has no such time. */
struct watermark_note {
    int64_t earned_ms;
    int64_t reach_ms;
    int64_t quiet_at_ms; /**< by its machine's clock: its input was quiet then */
};

/** The times that were read from a partition. A time that is not known yet is WATERMARK_NONE. */
struct watermark_times {
    int64_t seen_ms; /**< the largest that is believed */
    union {
        uint64_t seen_offset;
        uint64_t floor_ms; /**< until it has a time: see watermark_found; or WATERMARK_NO_OFFSET */
    };
    int64_t ahead_ms; /**< the largest that was well ahead of the clock */
    uint64_t ahead_offset;
    int64_t idle_ms; /**< how long the partition has been at its end without new input */
    struct jump jump;
};

struct watermark_partition {
    uint16_t source; /**< its number in the store */
    uint64_t partition;
    struct watermark_times now;
    bool is_dirty; /**< differs from the stored record */
    bool is_new;   /**< first seen in the running epoch */

    /* Of the running epoch. */
    struct watermark_times next;
    enum watermark_progress progress;
    bool was_found; /**< the source still has this partition */
    bool was_read;
    bool is_away;      /**< its source has an outage, so it does not turn idle */
    bool is_succeeded; /**< a later file replaces it: watermark_found_files */
    bool was_punctual; /**< it had a believed time that is not well ahead of the clock */
    bool was_ahead;    /**< it had a time well ahead of the clock */
    uint32_t shards;   /**< in a cluster: a bit for each shard that reports it */
};

/** Whether times that are well ahead of the clock are believed. */
enum watermark_feed {
    FEED_UNKNOWN, /**< no punctual time yet: times ahead are believed once they close a window */
    FEED_PUNCTUAL,
    FEED_AHEAD
};

/** What last moved a watermark. */
enum watermark_mover { MOVED_BY_RECORD, MOVED_BY_CLOCK, MOVED_BY_END };

/** Why a watermark has its value. A time that is not known yet is WATERMARK_NONE. */
struct watermark_basis {
    struct watermark_record believed;  /**< has the largest time that is believed */
    struct watermark_record earned_by; /**< last moved earned_ms */
    enum watermark_mover mover;
    int64_t ended_ms; /**< the end of an input has closed everything up to here */
    int64_t clock_ms; /**< the event time that the clock has reached during silence */
    bool runs_alone;  /**< no partition counts, so the clock runs */
    int64_t empty_ms; /**< for how long it has had no time, and no partition that counts */
    struct jump jump; /**< of the furthest partition; new partitions start with a copy */

    enum watermark_feed feed;
    int64_t punctual_until_ms; /**< by the machine's clock: the feed is not ahead before this */
    int64_t alone_from_ms;     /**< the first time ahead since the last punctual time */
    uint8_t alone_epochs;      /**< epochs since then that had only times ahead */

    bool was_reset; /**< by a start with --reset-time, and each start since had the option */

    /* Not stored. */
    uint64_t held_count;          /**< records that were not believed */
    struct watermark_record held; /**< of those records, the latest */
    enum absence_effect absence;  /**< the strongest, of all its sources */
    uint16_t absent_source;       /**< has that effect */
    uint64_t passed_outages;      /**< that have lasted for longer than max_outage */
};

struct watermark {
    struct watermark_options options;
    int64_t now_ms;     /**< in force: of the newest committed epoch; WATERMARK_NONE */
    int64_t earned_ms;  /**< the watermark by records alone, without the clock; WATERMARK_NONE */
    int64_t largest_ms; /**< seen by any partition, ever, believed or not; WATERMARK_NONE */
    struct watermark_basis basis;
    struct watermark_partition *partitions; /**< by source, partition */
    uint32_t count;
    uint32_t capacity;

    /* Of the running epoch. */
    int64_t machine_ms;  /**< the machine's clock; WATERMARK_END: ignore that clock */
    int64_t punctual_ms; /**< later times are well ahead of that clock */
    int64_t next_ms;     /**< the value to commit; valid after watermark_advance */
    int64_t next_earned_ms;
    int64_t next_largest_ms;
    struct watermark_basis next;
    struct watermark_record on_trial; /**< would move the watermark if it were believed */
    struct watermark_record absent; /**< the least time of sources that hold it; or WATERMARK_END */
    int64_t newest_punctual_ms;
    int64_t newest_ahead_ms;
    uint64_t ahead_count;
    bool is_quiet;    /**< its input has brought nothing for `idle`, and has no more */
    bool is_unseen;   /**< a partition was not looked at, so the clock's time may be no silence */
    bool is_resuming; /**< after a start: unheard partitions keep their idle times */
};

/** Why a record is late. */
struct watermark_cause {
    uint32_t event;       /**< index in the graph */
    int64_t watermark_ms; /**< 0: the cause is not known */
    enum watermark_mover mover;
    struct watermark_record record; /**< of MOVED_BY_RECORD */
    bool is_ahead;                  /**< of the clock, with its whole feed */
    int64_t ahead_ms;               /**< of the record's time, if it is not well ahead; or 0 */
    bool follows_outage;            /**< one that was lately passed over */
};

/** Whether a partition has neither brought input nor been at its end in the running epoch. */
static inline bool watermark_is_unheard(const struct watermark_partition *p)
{
    return p->was_found && partition_has_more(p->progress) && !p->was_read;
}

struct watermark watermark_with(struct watermark_options options);
void watermark_deinit(struct watermark *w);
/** A local watermark that is freed at the end of its block. */
#define OWNED_WATERMARK __attribute__((cleanup(watermark_deinit))) struct watermark

/** Find a partition, or add it. */
struct watermark_partition *watermark_find(struct watermark *w, uint16_t source,
                                           uint64_t partition);
/** Copy the state of `before`, but keep the options of `w`. No epoch may be running. */
void watermark_follow(struct watermark *w, const struct watermark *before);
/** Forget all times but largest_ms: the next records set the watermark. No epoch may be running. */
void watermark_reset(struct watermark *w);

/**
 * Returns the latest time that is not well ahead of the clock.
 *  @param machine_ms  when the epoch begins; WATERMARK_END: ignore the clock
 */
int64_t watermark_punctual_until(int64_t machine_ms, int64_t batch_ms);
/** Begins a run of an epoch. */
void watermark_begin(struct watermark *w, int64_t machine_ms, int64_t batch_ms);
/** Report the time of a record. With max_jump, report every record, in the order of the input.
 *  Otherwise the largest time up to punctual_ms and the largest time after it are enough. */
void watermark_saw(struct watermark *w, const struct watermark_record *r);
/** Report the time of a record that belongs to no partition, such as a retried dead letter. */
void watermark_saw_aside(struct watermark *w, int64_t time_ms, uint16_t source);
/** Count records of the running epoch whose times are after punctual_ms. */
void watermark_count_ahead(struct watermark *w, uint64_t count);
/** Report that the running epoch has read from a partition, with or without times. */
void watermark_read(struct watermark *w, uint16_t source, uint64_t partition);
/** Report a partition's state at the end of the epoch. Call it for every partition of a source. */
void watermark_found(struct watermark *w, uint16_t source, uint64_t partition,
                     enum watermark_progress progress);
/** Call this after watermark_found if the partitions are files. With idle = "never", a new file
 *  replaces the files that are read to their end, which would hold the watermark back for ever.
 *  @param is_sorted  the files follow each other in time, so the furthest replaces all others */
void watermark_found_files(struct watermark *w, uint16_t source, bool is_sorted);
/** Report what a source's outage means, after all its times and partitions. */
void watermark_found_absence(struct watermark *w, uint16_t source, enum absence_effect effect);
/** Report a note to a told watermark, in the order of the input. The partition that has the latest
 *  note is the only one: its seen_ms is the earned time, and its ahead_ms the reach. */
void watermark_tell(struct watermark *w, uint16_t source, uint64_t partition,
                    struct watermark_note note);
/** watermark_advance for a told watermark. @param has_more  its source has unread input */
void watermark_advance_told(struct watermark *w, bool has_more);
/** In a cluster: take the report of another instance's shard, which counts as a partition.
 *  @param seen_ms  its watermark_of_shard. @param believed_ms  its basis.believed */
void watermark_hear(struct watermark *w, uint32_t shard, int64_t seen_ms, int64_t believed_ms);
/**
 * The epoch's input has ended: compute next_ms. The next four functions come after this one.
 * @param elapsed_ms  time since the previous epoch in which the job could read
 */
void watermark_advance(struct watermark *w, int64_t elapsed_ms);
/** Set the clock of a quiet watermark forward to the reach of another one, but keep a longer
 *  max_delay. @param max_delay_ms  of the other one */
void watermark_keep_up(struct watermark *w, int64_t reach_ms, int64_t max_delay_ms);
/** Undo the move of watermark_advance, but keep the partitions' times. */
void watermark_stay(struct watermark *w);
/**
 * Returns the least time of a shard's partitions that count. WATERMARK_NONE: a partition holds the
 *  watermark back; WATERMARK_END: no partition counts.
 */
int64_t watermark_of_shard(const struct watermark *w, uint32_t shard);
/** Returns the time up to which stages may close windows. It is at least next_ms. */
int64_t watermark_reach(const struct watermark *w);
/** The watermark of a stage that ignores the clock. @param earned_ms  in force, or the next */
static inline int64_t watermark_without_clock(const struct watermark *w, int64_t earned_ms)
{
    return earned_ms > w->basis.ended_ms ? earned_ms : w->basis.ended_ms;
}
/** A stage has closed a window that ends at end_ms: move the watermark at least that far. */
void watermark_step(struct watermark *w, int64_t end_ms);
/** Returns how far a punctual time is ahead of the machine's clock; 0 for any other time. */
int64_t watermark_small_lead(const struct watermark *w, int64_t time_ms);
/** Whether a record of this or an earlier epoch has a time later than all believed times. */
bool watermark_holds_back(const struct watermark *w);
/** The input has ended: move the watermark to the end of the last window. */
void watermark_close(struct watermark *w, int64_t end_ms);

/** Forget what the running epoch has reported, because it will run again. */
void watermark_abandon(struct watermark *w);
/**
 * The epoch was committed. Partitions that no source has any more are forgotten.
 * @param is_stored  false: in memory only, so changed partitions still have to be written
 */
void watermark_committed(struct watermark *w, bool is_stored);

/**
 * Lists the partitions that count for the watermark in force, the least time first.
 *  @param list  out: room for `max` >= 1; borrowed until the next epoch. @return how many
 */
uint32_t watermark_slowest(const struct watermark *w, uint32_t max,
                           const struct watermark_partition **list);
/**
 * Returns the partition that holds back the watermark in force. NULL: no partition counts, so the
 *  watermark follows the largest time or the clock.
 */
const struct watermark_partition *watermark_holder(const struct watermark *w);

/* --- the stored form: one record for the watermark, and one for each partition --- */

/** @return 0, or MILL_ELIMIT */
int watermark_encode(const struct watermark *w, struct buffer *into)
    __attribute__((warn_unused_result));
/** @return 0, or MILL_ECORRUPT */
int watermark_decode(struct watermark *w, struct slice bytes, struct error *e)
    __attribute__((warn_unused_result));
/** Decode the stored record of an event time, if there is one. @return 0, or what the store says */
int watermark_load(struct watermark *w, struct store *store, uint16_t event, struct error *e);
/** The short form of a partition's record is its first bytes: the time, and the idle time. */
#define WATERMARK_PARTITION_SHORT_BYTES 16
#define WATERMARK_PARTITION_BYTES       64
void watermark_partition_encode(const struct watermark_partition *p,
                                char bytes[WATERMARK_PARTITION_BYTES]);
int watermark_partition_decode(struct watermark *w, uint16_t source, uint64_t partition,
                               struct slice bytes, struct error *e)
    __attribute__((warn_unused_result));
