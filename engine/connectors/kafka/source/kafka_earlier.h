/*
 * The earlier input of topics (source/earlier_kind.h): each partition from the first message that
 * the job has read, or the oldest that is left, to the last. The history of a partition
 * (positions.h) says where that is, and how many messages there were.
 *
 * Offsets do not tell sizes, so a section's messages are fetched while it is made. The finder keeps
 * them for the batch. The next block comes from the partition with the oldest timestamps.
 */
#pragma once

#include "pipeline/source/earlier_kind.h"

extern const struct source_earlier_ops kafka_earlier_ops;
