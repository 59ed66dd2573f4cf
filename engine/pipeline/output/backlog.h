/*
 * The backlog of an output: the rows that are committed for it, but not published yet.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define BACKLOG_REASON_BYTES 512

/** A copy of the figures, from publisher_backlog. */
struct output_backlog {
    const char *label;  /**< of the output; borrowed from the job */
    const char *target; /**< of a remote output, else NULL; borrowed too */
    uint16_t output;    /**< its number in the store */
    bool is_removed;    /**< the script no longer has the output, or gives it another target */

    uint64_t batches;
    uint64_t rows;
    uint64_t bytes;         /**< size of the backlog in the data directory */
    uint64_t bytes_max;     /**< the option `backlog`; 0: not set */
    int64_t oldest_time_ms; /**< when the oldest epoch began; 0: nothing waits */
    bool is_full;           /**< the backlog is full, so the job takes no input */
    bool drops_oldest;      /**< the option `when_full` */
    uint64_t dropped_rows;  /**< since the data directory has had the output */
    int64_t dropped_at_ms;  /**< when rows were last dropped, by the machine's clock */

    bool is_down;                      /**< the last attempt has failed, or rows were put off */
    int64_t down_since_us;             /**< by clock_elapsed_us */
    char reason[BACKLOG_REASON_BYTES]; /**< of the last failure; "" unless it is down */
};
