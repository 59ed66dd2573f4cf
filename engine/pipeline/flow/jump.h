/*
 * max_jump: decides which event times of a partition are believed, without a clock.
 *
 * Times are judged one by one, in the order of the input. So batches and workers make no
 * difference. A time is *far* if it is more than max_jump ahead of the largest believed time. Far
 * times are believed once they outnumber the near times by half the count of all believed times, at
 * least by 3 and at most by JUMP_LEAD_MAX. The first times of a partition may be wrong themselves,
 * so a time that is far below them replaces them.
 *
 * Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "pipeline/flow/window.h"

#define JUMP_LEAD_MAX 1000
#define JUMP_FIRST    8 /**< so many first times of a partition may be replaced */

struct jump {
    int64_t reached_ms; /**< the largest believed time, or WATERMARK_NONE */
    int64_t least_ms;   /**< of the newest far times */
    uint16_t believed;  /**< count of believed times, up to twice JUMP_LEAD_MAX */
    uint16_t lead;      /**< by how many the far times outnumber the near times */
    uint16_t far_count; /**< since the lead was 0; wraps */
    uint8_t own;        /**< times of this partition, up to JUMP_FIRST */
    bool is_sure;       /**< reached_ms is not a stray: many agree, or some are far above it */
};

#define JUMP_EMPTY ((struct jump){.reached_ms = WATERMARK_NONE})

enum jump_verdict {
    JUMP_NEAR, /**< believed */
    JUMP_FAR,
    JUMP_ANEW /**< believed, instead of the times before it */
};

/** Reports that another partition has reached the coming times. If those times are far, the
 * smallest lead is then enough to believe them. */
void jump_confirm(struct jump *j);
enum jump_verdict jump_judge(struct jump *j, int64_t max_jump_ms, int64_t time_ms);

/** What a step of event time looks like, in which nothing happened. It needs no max_jump. */
enum jump_leap {
    LEAP_USUAL,
    LEAP_SUSPECT,  /**< over ten years from January 1980 or 2000, where some clocks begin */
    LEAP_FROM_1970 /**< likewise from 1970, so a clock was surely not set */
};

enum jump_leap jump_judge_leap(uint64_t from_ms, uint64_t to_ms);
