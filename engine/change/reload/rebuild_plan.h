/*
 * The plan of a rebuild: which states are built, what runs for that, and how far back it must go.
 * The process that has the store makes it. A command carries it out as a repair that runs only a
 * part of the script (change/fork/repair/repair.h), and takes only the built states.
 *
 *     source ─► kept state ─► built state ─► state that follows ─► output    the rest is left out
 *               runs, and     begins empty   begins empty          corrected
 *               is not taken
 *
 * Members go by their numbers in the store, which hold for all scripts of the past.
 *
 *     rebuild_plan.c    the encoded form
 *     rebuild_scope.c   makes the scope from a compared job
 *
 * @thread any
 */
#pragma once

#include "job/start/job.h"

#define REBUILD_PLAN_BYTES_MAX ((size_t)256 << 20)
/** As rows_from_ms: no row is known to be right. */
#define REBUILD_NO_ROWS ((int64_t)1 << 53)

enum rebuild_need_kind { NEED_BATCH, NEED_EVENT_TIME, NEED_CLOCK };

/** What happens if the past is too short for a need. */
enum rebuild_strength {
    NEED_KEPT_PAST, /**< the past is enough */
    NEED_WISHED,    /**< earlier input is read again, if all of it is still there */
    NEED_REQUIRED   /**< likewise; else the rebuild is refused */
};

/** From where on a state must get its input. */
struct rebuild_need {
    uint16_t state;
    enum rebuild_need_kind kind;
    enum rebuild_strength strength;
    int64_t from;    /**< the number of a batch, or a time */
    uint64_t events; /**< of NEED_EVENT_TIME: a bit for each of scope.events */
    uint64_t born;   /**< of a kept state: no need if the past has it before this batch; else 0 */
    bool is_short;   /**< the past does not reach so far; the command sets it */
};

struct rebuild_state {
    uint16_t number;
    uint16_t predecessor; /**< or 0 */
    uint64_t since;       /**< as in identity_history, once it is built */
    bool is_built;        /**< else it only runs, for what follows it */
};

struct rebuild_output {
    uint16_t number;
    int64_t rows_from_ms; /**< earlier rows are right only if the span is whole; 0: all are */
};

struct rebuild_event {
    uint16_t number;
    bool runs;
    bool is_shared;  /**< a kept state goes by it */
    bool is_changed; /**< it gives other times, so its stored watermark says nothing */
};

/** Plain data. */
struct rebuild_scope {
    struct rebuild_state states[LIMIT_STAGES_MAX];
    uint32_t state_count;
    struct rebuild_output outputs[LIMIT_OUTPUTS_MAX];
    uint32_t output_count;
    struct rebuild_event events[LIMIT_EVENT_TIMES_MAX];
    uint32_t event_count;
    struct rebuild_need needs[2 * LIMIT_STAGES_MAX];
    uint32_t need_count;
    uint16_t next_number; /**< of the store that the plan was made for */
    bool is_adopted;      /**< as in job_changes */
    bool goes_back;       /**< as in job_options */
    bool is_whole;        /**< the span begins with the job's first batch; the command sets it */
};

struct rebuild_plan {
    struct rebuild_scope scope;
    struct source_text script;
    struct identity_set members;
    char *way_on; /**< the options with which the script takes over without a rebuild */
};

/** Whether the fork's watermark is in each batch what the job's was. */
static inline bool rebuild_follows(const struct rebuild_scope *s, const struct rebuild_event *event)
{
    return !event->is_changed && (event->is_shared || !s->is_whole);
}

/** @param job  compared with the store */
void rebuild_scope_make(const struct job *job, struct rebuild_scope *scope);

/** Append the plan for a compared job. @return 0, MILL_ELIMIT */
int rebuild_plan_make(const struct job *job, struct buffer *into, struct error *e);
/** @return 0, MILL_ELIMIT */
int rebuild_plan_encode(const struct rebuild_plan *plan, struct buffer *into, struct error *e);
/** @return 0; MILL_EREFUSED: another version has made it; MILL_ECORRUPT. @owns the caller, in any
 *  case, until rebuild_plan_deinit */
int rebuild_plan_decode(struct slice bytes, struct rebuild_plan *plan, struct error *e);
/** `plan` may be all zero. */
void rebuild_plan_deinit(struct rebuild_plan *plan);

/** Return the name of a state of the plan. */
const char *rebuild_plan_name(const struct rebuild_plan *plan, uint16_t state);
