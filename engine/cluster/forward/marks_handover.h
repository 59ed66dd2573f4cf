/*
 * Hands the databases and folders of a job that ran alone to a cluster, and back. No mark changes
 * here: the new owner gets the right to replace the marks, and from then on the former owner is
 * refused.
 *
 * Both functions take a job that does not run, and that was compared with its store.
 */
#pragma once

#include "job/start/job.h"

/** @param single  has published all its rows  @param notes  gets a note for each shard
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int marks_hand_to_cluster(const struct job *single, struct store_batch *notes, struct error *e);

/**
 * Deliver all rows that the cluster's topics have now, or wait until the instances have, and
 * prepare the job's data directory. It blocks, and is safe beside running instances. The job needs
 * no --adopt; if the cluster goes on, cluster/move/descent.h keeps the job from starting unasked.
 * @param single  its store has the notes of all shards
 * @return 0; MILL_EDOWN: a target does not take its rows; MILL_ESTOPPED; the store's errors
 */
int marks_hand_to_job(const struct share *share, const struct job *single, struct error *e);
