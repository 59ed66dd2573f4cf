/*
 * Watches what grows: the size of each state, and the free space of each disk that the job writes
 * to. Every six hours of the job's clock, it measures them after a commit. Other commits cost an
 * addition and a comparison. Once a week it also tidies the store, whose logs and deleted entries
 * would else pile up for months in a quiet job.
 *
 * The samples are in the file GROWTH of the data directory. Nothing here fails: if that file is
 * lost or damaged, the watch begins again.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/epoch/driver.h"
#include "runtime/run/growth/trend.h"

/** A disk that will be full this soon is a trouble. */
#define GROWTH_DISK_DAYS 14
#define GROWTH_DISKS_MAX (1 + LIMIT_OUTPUTS_MAX)

/** All zero at first. It outlives a reload. */
struct growth {
    struct trend *trends;
    uint32_t count;
    uint32_t capacity;
    bool is_read;
    int64_t step;         /**< of the last samples (trend_step_of); 0: there are none */
    int64_t tidied_step;  /**< when the store was last tidied, or the watch began */
    double records;       /**< that the job has read, also in earlier runs */
    double saved_records; /**< as the file has it */
};

/** Call this after each commit. It warns in the log of what has begun to be a trouble. */
void growth_note(struct growth *g, const struct driver *d, const struct epoch_report *report);
/** Save what is not saved, and free the memory. */
void growth_close(struct growth *g, const struct data_folder *data);

struct state_growth {
    uint32_t operator_id;
    bool only_grows;
    double now[TREND_FIGURES]; /**< at the last sample */
    double per_day[TREND_FIGURES];
    const char *option; /**< that bounds the state; "" if there is none. Borrowed from the graph */
    const char *advice; /**< likewise */
};

/** @return false: the stage has no state, or the state has not been measured yet */
bool growth_of_state(struct growth *g, const struct job *job, uint32_t stage,
                     struct state_growth *result);
/** Return a sentence on a state that only grows. The caller frees it. */
char *growth_describe_state(const struct state_growth *s);

struct disk_growth {
    const char *path;           /**< of the first thing that the job has on it; borrowed */
    uint32_t operator_id;       /**< of the output that writes there; 0: the data directory */
    double free[TREND_FIGURES]; /**< inodes and bytes, now. -1: it has no limit on inodes */
    double loss_per_day[TREND_FIGURES];
    double days[TREND_FIGURES]; /**< until none are left; INFINITY: they are not running out */
};

/**
 * List the disk of the data directory, and then the other disks of outputs.
 * @param results  has room for GROWTH_DISKS_MAX. @return how many there are
 */
uint32_t growth_of_disks(struct growth *g, const struct job *job, struct disk_growth *results);
/** Return a sentence if the disk is full within GROWTH_DISK_DAYS, or NULL. The caller frees it. */
char *growth_describe_disk(const struct disk_growth *d);
