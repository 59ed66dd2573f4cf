/*
 * How much of the disk the past takes. A file counts once, whatever names it has, and not at all
 * while the job itself still has it. The folders of commands do not count.
 *
 * The folder is measured, because counting writes is not enough. The past also grows when a
 * compaction deletes table files that a checkpoint still links.
 *
 * @thread any
 */
#pragma once

#include <stdint.h>

struct past_usage {
    uint64_t bytes;
    uint64_t copy_bytes; /**< that a new checkpoint adds at most: the store's growing files */
};

struct past_usage past_usage_measure(const char *data_path);

/**
 * Return the free bytes on the disk.
 * @param reserve out: how many of them the past leaves to the job
 */
uint64_t past_usage_free(const char *data_path, uint64_t *reserve);
