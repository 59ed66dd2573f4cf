/*
 * The surveyor takes a survey every few seconds, and so decides which partitions a source reads:
 * all of its topics'. It also reports committed offsets to a consumer group, for tools that show
 * lag. It never joins that group, and never reads offsets from it.
 *
 * Owner: the coordinator, which calls all of these functions. Only surveyor_close waits.
 */
#pragma once

#include "source/kafka/positions.h"
#include "source/kafka/survey.h"
#include "source/source.h"

struct surveyor;

/** @param o  its label and settings are borrowed until surveyor_close
 *  @param is_new  the source has never run, so its option `start` counts
 *  @return as kafka_client_open */
int surveyor_open(const struct source_options *o, bool is_new, struct surveyor **result,
                  struct error *e);
/** Open one, wait for its first survey, and close it. @thread any */
int surveyor_probe(const struct source_options *o, bool is_new, struct error *e);
/** Waits a moment for the group to take the last offsets. @param s  may be NULL */
void surveyor_close(struct surveyor *s);
void surveyor_set_bell(struct surveyor *s, struct source_bell bell);

/** @param survey  out: the next one, or NULL. @owns the caller
 *  @return 0; MILL_EINVAL or MILL_EFAILED: the source cannot go on */
int surveyor_take(struct surveyor *s, struct survey **survey, struct error *e);
/** Drop the surveys that were begun so far, and take one at once. @param is_new  as above */
void surveyor_restart(struct surveyor *s, bool is_new);
/** Have the group know the committed positions soon. */
void surveyor_report(struct surveyor *s, const struct positions *all);
