/*
 * --fresh: start over. The store is removed with all that it has written; otherwise old and new
 * results would mix. If that may be the only copy, it is set aside (set_aside.h), and not deleted:
 * the job has received input, it has a cluster's state, or its store cannot be read.
 *
 *     1. write and sync FRESH: the store's id, and every folder that it has written to
 *     2. remove its part files and hidden folders there, and the store, EPOCHS, outbox/
 *        and received/
 *     3. a new store is made
 *     4. remove FRESH
 *
 * Rows in remote targets stay; the new store takes their marks over
 * (pipeline/output/remote_notes.h).
 *
 * A start that finds FRESH does 2 to 4 first, so a crash at any point is finished, not repeated.
 */
#pragma once

#include "base/error.h"
#include "job/start/data_folder.h"

enum fresh_mode {
    FRESH_OFF,
    FRESH_ON,
    FRESH_DISCARD /**< set nothing aside, and delete what was set aside before */
};

/**
 * Do step 2 if FRESH exists. Then do steps 1 and 2 if `mode` asks for that. Logs what is set aside,
 * or how many unpublished rows and unread bytes are dropped.
 */
int fresh_run(struct data_folder *d, enum fresh_mode mode, struct error *e);
/** Do step 4, once the new store exists. */
int fresh_done(struct data_folder *d, struct error *e);
