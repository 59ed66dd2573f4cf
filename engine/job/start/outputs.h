/*
 * Opening all outputs of a job, the dead letters and late records among them, and the publisher.
 * What a crash left is closed or removed: open files of outputs that were removed or have moved,
 * temporary files that no manifest names.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/** Find the store's place among those that have written to the outputs: sets job.env.
 *  @return 0, MILL_EREFUSED: the store was rewound */
int outputs_find_env(struct job *job, struct error *e);
/**
 * @return 0; MILL_EREFUSED: a folder has changed, two outputs share a folder, or rows wait for a
 * function that is gone; or an error of the disk or the store
 */
int outputs_open(struct job *job, struct error *e);
void outputs_close(struct job *job);

/** Note that the stored charts and series miss no rows up to an epoch (observe/web/showing.h). */
void outputs_note_shown(uint64_t epoch, struct store_batch *batch);
/** For an epoch that runs no stage: if they miss no rows so far, they miss none after it.
 *  @return 0, or the store's error */
int outputs_carry_shown(const struct data_folder *d, uint64_t epoch, struct store_batch *batch,
                        struct error *e);
