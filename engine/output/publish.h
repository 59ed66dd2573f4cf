/*
 * Publishing: what was committed goes out, in the order of epochs, and in an epoch in that of the
 * outputs' numbers. One manifest goes after the other, on a background thread.
 *
 * The mark of what was published is that it leaves OUTBOX, with the next epoch's commit. So after a
 * crash the last few manifests are published again: files have their names already, but standard
 * output and for_each_batch see those batches twice (at least once).
 *
 *   coordinator:  publisher_add after each commit, publisher_commit_into before each
 *   publishing thread: publisher_step, one at a time
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/disk.h"
#include "base/error.h"
#include "output/manifest.h"
#include "output/output.h"
#include "output/published_epoch.h"
#include "output/remotes.h"
#include "state/store.h"

struct publisher_item; /* a manifest that waits */

struct publisher {
    const struct output_env *env;
    struct output *const *outputs; /**< of the job, all open; borrowed */
    uint32_t output_count;
    struct remotes remotes;
    struct published_epoch published;
    pthread_mutex_t lock;        /**< over what follows */
    struct publisher_item *head; /**< oldest that waits */
    struct publisher_item *tail;
    atomic_bool is_stopped;
    struct publisher_item *done; /**< published, not yet in a commit; oldest first */
    struct publisher_item *done_tail;
    uint64_t waiting; /**< manifests from `head` on */
};

/** Before anything of the outputs is touched. @return 0, MILL_EREFUSED: the store was rewound */
int publisher_check(const struct disk *disk, const char *data_folder, uint64_t store_id,
                    uint64_t epoch, struct error *e);

/**
 * Open the publisher of a store: finish what outputs that were removed have left, and read what
 * waits.
 * @param env      borrowed, as the outputs have it
 * @param outputs  of the job; borrowed
 * @return 0, MILL_EREFUSED when the store was rewound, MILL_ECORRUPT, MILL_EIO
 */
int publisher_open(struct publisher *p, const struct output_env *env, struct output *const *outputs,
                   uint32_t output_count, struct error *e);
void publisher_close(struct publisher *p);

/** Remove the files that nobody needs: those of epochs that were never committed. */
int publisher_clean_up(struct publisher *p, struct error *e);

/** A manifest was committed. Its bytes are copied. @param is_stored  false: rows for standard
 * output of an epoch that is not in the store, so nothing is noted of them */
void publisher_add(struct publisher *p, struct slice manifest, bool is_stored);

/**
 * Publish the oldest manifest that waits.
 * @return 1 done, 0 nothing waits, or why it failed (it stays the oldest)
 */
int publisher_step(struct publisher *p, struct error *e);

/** Manifests that wait, and the oldest one's epoch (0: none). */
uint64_t publisher_waiting(struct publisher *p);
uint64_t publisher_oldest(struct publisher *p);
/** Whose the oldest is. */
uint16_t publisher_oldest_output(struct publisher *p);

/** From now on publisher_step publishes nothing. From any thread. */
void publisher_stop(struct publisher *p);
bool publisher_is_stopped(const struct publisher *p);

/** Add to a batch that what was published leaves OUTBOX. */
void publisher_commit_into(struct publisher *p, struct store_batch *batch);
/** The batch was written. */
void publisher_committed(struct publisher *p);

/** Rows that wait, for messages. */
uint64_t publisher_waiting_rows(struct publisher *p);

/** Called for each waiting manifest, oldest first; nonzero ends the walk. */
typedef int (*publisher_each_fn)(void *context, const struct manifest *m);
int publisher_each(struct publisher *p, publisher_each_fn fn, void *context);
