/*
 * How far a source has caught up with the clock. A key is not silent, and has not expired, while
 * its records may wait to be read. So what goes by the clock goes by the time up to which all input
 * is known to be read: the clock, less a *lag*.
 *
 * A busy source may never be at its end. So the job *marks* the input that waits at some time, and
 * has caught up with that time once it has read to the mark.
 *
 *     clock   ──┬────────────┬───────────┬──►
 *            read_ms     marked_ms      now
 *               └───────── lag ──────────┘
 *
 * The source of a table is *loading* until it has caught up for the first time, and during a
 * snapshot.
 *
 * Pure. Owner: the coordinator.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

/** What a source has left, once the blocks that it has handed out are read. */
enum source_progress {
    SOURCE_HAS_MORE,  /**< of the input that was marked */
    SOURCE_COPIES,    /**< likewise, and that is a snapshot of tables */
    SOURCE_UNSEEN,    /**< nothing that it could read now, but input may wait somewhere */
    SOURCE_PAST_MARK, /**< only input that came after the mark */
    SOURCE_AT_END
};

/** How a source learns of its input. */
enum source_hearing {
    SOURCE_LOOKS,   /**< it finds all that waits */
    SOURCE_IS_TOLD, /**< a peer says what it has, but that is out of date after a stall */
    SOURCE_LISTENS  /**< it cannot tell whether its peer has more */
};

/** What a stage knows of the input before it. All zero: nothing waits. */
struct lag {
    int64_t before_ms; /**< without the records of the running epoch */
    int64_t after_ms;  /**< with them */
    bool has_backlog;  /**< the job is reading what waits; else it cannot get at it */
    bool is_loading;   /**< after the epoch */
    bool was_loading;  /**< after the previous epoch */
    /** As before_ms, while the job reads what has come during its own downtime or stall; else 0. */
    int64_t missed_ms;
    bool is_empty; /**< the source of a table has had no record yet, after the epoch */
};

struct catch_up {
    uint16_t source; /**< its number in the store */
    struct lag lag;
    int64_t waited_ms; /**< in which the job has run, since it last reached a mark */
    bool is_copying;   /**< it is loading a snapshot, whose rows are in no order of time */

    /* Not stored. */
    int64_t clock_ms;  /**< of the epoch that the lag is about */
    int64_t marked_ms; /**< 0: there is no mark */
    int64_t doubt_ms;  /**< for so long, a peer may still bring what it has kept */
    bool is_new;       /**< no epoch has read the source yet */
    bool is_starting;  /**< none of this run has */
    bool has_stalled;  /**< the doubt is of a freeze or a pause */
    bool has_missed;   /**< it has not caught up since downtime or a stall */
    bool is_resuming;  /**< it is reading what came while the job was down */
};

/** What an epoch has found of a source. */
struct catch_up_news {
    int64_t clock_ms;
    int64_t elapsed_ms; /**< since the previous epoch, while the job could read */
    enum source_progress progress;
    bool has_input;
    bool has_records; /**< in that input */
    bool is_down;
    bool expects_rows;  /**< whatever `progress` says: a snapshot goes on, or the table is empty */
    bool has_own_clock; /**< each run has, so the time between two runs is no downtime */
    enum source_hearing hearing;
};

/** What a sender has kept is taken to arrive within this time. */
#define CATCH_UP_DOUBT_MS 5000

/** Whether a table cannot become complete in the epoch of `news`, however far it is read. */
bool catch_up_may_lack_rows(const struct catch_up *c, const struct catch_up_news *news);
/** The epoch's input has ended. */
void catch_up_advance(struct catch_up *c, const struct catch_up_news *news);
/** Add a source's lag to that of a stage, unless the job has waited for too long. */
void catch_up_add(const struct catch_up *c, int64_t max_outage_ms, struct lag *sum);

static inline bool catch_up_is_done(const struct catch_up *c)
{
    return c->lag.before_ms == 0 && !c->lag.has_backlog && !c->lag.is_loading &&
           !c->lag.was_loading && !c->lag.is_empty;
}

/* --- the stored form: source u16; before, after and waited u64; flags u8 --- */

#define CATCH_UP_BYTES 27

void catch_up_encode(const struct catch_up *c, char bytes[CATCH_UP_BYTES]);
/** Set what is stored, if the list has the source. @param list  stored forms, one after the other
 *  @return false: the list is damaged */
bool catch_up_find(struct catch_up *c, struct slice list);
