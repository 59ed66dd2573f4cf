/*
 * The data directory of a job:
 *
 *     LOCK            held by the engine that runs the job; its process id and script, for messages
 *     store/          RocksDB
 *     EPOCHS          the newest published epoch (pipeline/output/published_epoch.h)
 *     GROWTH          the sizes of states and disks over time (runtime/run/growth/growth.h)
 *     received/       what was received and may still be read, by source (receiver_log.h)
 *     outbox/         rows that wait to be published and are too many for the store
 *     dead_letters/   records that could not be processed, exactly once
 *     late/           records that came too late for their windows, exactly once
 *     given_up/       rows that a person gave up (pipeline/output/give_up.h)
 *     refused/        rows that a server refused, if it has no place for them
 *                     (pipeline/output/kept_rows.h)
 *     past/           what forks need to run batches again (job/past/folder.h)
 *     spill/          what does not fit into memory; emptied at every start. A file there has
 *                     no name, or is named KIND-ID, with an id of 16 hexadecimal digits
 *     repairs/        rows that repairs could not correct (job/past/repaired.h), and the
 *                     reports and saved rows of syncs (pipeline/output/sync/sync_send.h)
 *     swap/           only while a repair takes over (store_swap.h)
 *     repair.lock     held by the command that repairs the job (change/reload/repair/lock.h)
 *     FRESH           only while --fresh is at work
 *     setting-aside/  likewise; it becomes...
 *     before-fresh/   ...what --fresh has set aside (set_aside.h)
 *     FORMER          stores that --fresh has removed, for remote targets
 *                     (pipeline/output/remote_notes.h)
 *     waiting/        only of a backup: rows that waited elsewhere
 *                     (pipeline/output/files/waiting.h)
 *     CONTENTS        only of a backup: its files and their checksums (runtime/backup/contents.h)
 *     UNFINISHED      only of a backup that was broken off
 *     backup/         only while a backup is made (backups/backup_copy.h)
 *     restore/        only while a backup is restored (backups/restore_swap.h)
 *     replaced-TIME/  what a restore has set aside
 *     PUBLISH_AGAIN   from a restore to the next batch (backups/restored.h)
 *     used/           which remote targets had rows before the store's
 *                     (pipeline/output/remote_notes.h), and which need a sync
 *                     (pipeline/output/sync/sync_notes.h)
 *     http.token      opens the state and the script of a job with --http (observe/web/token.h)
 *     control.sock    answers other programs while the job runs (runtime/control/server.h)
 *
 * A job without a directory (tests) has its store in memory, and only spill/ on disk.
 *
 * Owner: the coordinator.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/disk.h"
#include "base/error.h"
#include "pipeline/state/epoch_record.h"
#include "pipeline/state/store.h"

struct past;

struct data_folder {
    struct disk disk;
    char *path;
    char *outbox;
    char *spill;
    char *dead_letters;
    char *late;
    char *received;
    int lock; /**< file descriptor; -1: not locked */
    bool in_memory;
    bool is_only_read; /**< keep an older format, so the older program can go on */
    struct store *store;
    struct past *past;          /**< job/past/past.h; NULL: batches are not recorded */
    struct store_budget budget; /**< all zero: the store's own default */
    uint32_t view_count;        /**< other threads that read the store, which must stay open */
    bool has_lookup;            /**< the thread that answers /state reads the store too */
    uint64_t store_id;
    struct epoch_record last; /**< newest epoch, without its ranges; number 0: no epoch yet */
};

/** Set the paths of the directory's subfolders; data_open.h opens the directory. */
void data_folder_init(struct data_folder *d, const char *path);
/** @return 0; MILL_EINVAL: there is no store at this path */
int data_folder_check(const char *path, struct error *e);
/** Make the folders, and open the store. @return 0; MILL_EREFUSED: its format is newer;
 *  MILL_ECORRUPT... */
int data_folder_open_store(struct data_folder *d, struct error *e);
/** Read the open store's own records, and finish the work left by its newest epoch. */
int data_folder_read_store(struct data_folder *d, struct error *e);
/** Write the format's version and `store_id` to the store, with a sync. */
int data_folder_write_version(struct data_folder *d, struct error *e);
/** Remove the files in a folder, but not its subfolders. A missing folder is not an error. */
int data_folder_empty(struct data_folder *d, const char *folder, struct error *e);
/** Open a store in memory, and a temporary folder to spill to. */
int data_folder_open_memory(struct data_folder *d, struct error *e);
/** Set what the store may use, for each time that it is opened. */
void data_folder_set_budget(struct data_folder *d, struct store_budget b);
/** Note a committed epoch: jobs that open later continue from it. */
void data_folder_committed(struct data_folder *d, const struct epoch_record *record);
/**
 * Close the store and open it again: after a failed write, its contents are not known.
 * @return also MILL_ENOSPC: try again later
 */
int data_folder_reopen(struct data_folder *d, struct error *e);
void data_folder_close(struct data_folder *d);
