/*
 * What a data directory remembers for syncs (docs/internals/sync.md). The notes are files, because
 * a publishing thread must make them durable before it changes a mark.
 *
 *     used/HASH.due    store id u64, reasons u32, sync_notes.dropped_rows u64
 *     used/HASH.back   store id u64, sync_notes.restored_epoch u64
 *     used/HASH.made   address u64: the job has created the target at this address
 *     used/HASH.full   address u64: the target had rows when the job last wrote there
 *
 * graph_output.current describes an output of changing rows:
 *
 *     form       a hash of the steps between the last state and the output
 *     syncs      a sync that is due runs by itself
 *     owns       "yes", "no", or "if made"; missing: the script does not say
 *     finals     rows that leave the job and stay in the target: "windows", "any"; missing: none
 *     open_ms    with "windows": a window is final so long after it has closed
 *     earlier_ms with "windows": a row's window begins so much before that of the last stage
 *     keeps_rows the steps after the last state drop no row, and change no key
 *     keeps_last the target keeps each key's last message
 *     only_adds  with "windows": no row is ever withdrawn
 *     of_pushed  a source gets its input from senders, which do not repeat it
 *     of_snapshots   each of its sources begins with all rows of its tables
 *
 * @thread any
 */
#pragma once

#include <stdatomic.h>

#include "pipeline/output/output.h"

static inline bool output_syncs_itself(const struct graph_output *g)
{
    return settings_flag(&g->current, "syncs");
}

static inline bool output_has_finals(const struct graph_output *g)
{
    return settings_text(&g->current, "finals") != NULL;
}

/** These bits are stored. */
enum sync_reason {
    SYNC_RESTORED = 1 << 0, /**< the job comes from a backup */
    SYNC_FRESH = 1 << 1,    /**< another store, or a state that was reset, has written its rows */
    SYNC_LOST = 1 << 2,     /**< the target has lost rows */
    SYNC_FORGOT = 1 << 3,   /**< it may have rightful rows of the job that the job has forgotten */
    SYNC_NEW = 1 << 4,      /**< the output is younger than its rows */
    SYNC_EDITED = 1 << 5,
    SYNC_SKIPPED = 1 << 6,    /**< waiting rows were dropped or given up; they may fail again */
    SYNC_HAS_EXTRA = 1 << 7,  /**< a sync has left rows that the job does not have */
    SYNC_UNREAD = 1 << 8,     /**< a sync could not look for such rows */
    SYNC_OLDER = 1 << 9,      /**< the target comes from a backup */
    SYNC_RETURNED = 1 << 10,  /**< the job has run without the output for a while */
    SYNC_UNJUDGED = 1 << 11,  /**< a sync could not tell stale rows from those that must stay */
    SYNC_NEW_VALUES = 1 << 12 /**< as SYNC_EDITED, but no key can be stale */
};

/** The reasons that another sync without options would not remove. */
#define SYNC_LEFT_OVER (SYNC_HAS_EXTRA | SYNC_UNREAD | SYNC_UNJUDGED)
/** The reasons for which a sync is due. */
#define SYNC_DUE (~(unsigned)(SYNC_LEFT_OVER | SYNC_FORGOT))

/** A member of a remote output. All zero: the output has no current rows, or no keys. */
struct sync_notes {
    const struct output *output;
    uint64_t address;
    atomic_uint reasons;
    _Atomic uint64_t restored_epoch; /**< manifests up to it come from a backup */
    uint64_t dropped_rows;           /**< those of the backlog's count that have become a reason */
    bool is_full;                    /**< as in the note; for the publishing thread */
    atomic_bool is_told;             /**< the user must act, so the reasons are a trouble */
    unsigned told_reasons;           /**< for the coordinator */
    bool is_sending;                 /**< the publishing thread is in a sync */
    bool skips_rows;                 /**< that sync does not send the rows that it has found */
    _Atomic uint64_t compared_rows;  /**< by that sync, of the job and of the target */
};

void sync_notes_open(struct sync_notes *n, const struct output *o, uint64_t address);

/** Add reasons, durably. Does nothing for notes that are all zero. @return 0, or a disk error */
int sync_notes_add(struct sync_notes *n, unsigned reasons, struct error *e);
int sync_notes_remove(struct sync_notes *n, unsigned reasons, struct error *e);

/** Add SYNC_RESTORED. The manifests that the job had when it opened come from the backup. */
int sync_notes_add_restored(struct sync_notes *n, struct error *e);
/** Add SYNC_SKIPPED if the backlog has dropped more rows. @thread the coordinator */
int sync_notes_count_dropped(struct sync_notes *n, uint64_t dropped_rows, struct error *e);
/** Add SYNC_SKIPPED before the outputs are opened. */
int sync_notes_add_skipped(const struct output_env *env, const char *target, struct error *e);

/** Note whether the target is one that the job has created. @return 0, or a disk error */
int sync_notes_put_made(const struct sync_notes *n, bool is_made, struct error *e);
bool sync_notes_is_made(const struct sync_notes *n);
/** Note whether the target has rows. @return 0, or a disk error. @thread publishing */
int sync_notes_put_full(struct sync_notes *n, bool is_full, struct error *e);

/** Returns why the target may be wrong, and the command that mends it; NULL: the user has nothing
 *  to do. @owns the caller */
char *sync_notes_trouble(const struct sync_notes *n);
