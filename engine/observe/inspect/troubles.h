/*
 * The troubles of a running job: what is wrong with it now, or has left something for a person to
 * do. `tidemill stats`, `errors` and `why`, /ready, /metrics and the dashboard are all made from
 * this one list, so they agree. It is made when somebody asks.
 *
 * A new kind is a name in the list of troubles.c, a function there that finds it, and a line in
 * docs/reference/inspecting.md.
 *
 * @thread the coordinator
 */
#pragma once

#include "base/text.h"
#include "runtime/run/runner.h"

enum trouble_kind {
    TROUBLE_SOURCE_DOWN,
    TROUBLE_FILE_UNREADABLE,
    TROUBLE_OUTPUT_DOWN,
    TROUBLE_OUTPUT_BEHIND,
    TROUBLE_OUTPUT_REFUSING,
    TROUBLE_OUT_OF_SYNC,
    TROUBLE_ROWS_REFUSED,
    TROUBLE_ROWS_DROPPED,
    TROUBLE_TABLE_STALE,
    TROUBLE_LOOKUP_DOWN,
    TROUBLE_RELOAD_REFUSED,
    TROUBLE_RELOAD_WITHDRAWN,
    TROUBLE_OTHER_SCRIPT,
    TROUBLE_DEAD_LETTERS,
    TROUBLE_REFUSED_KEPT,
    TROUBLE_VALUES_DOUBTED,
    TROUBLE_LOG_LOST,
    TROUBLE_METRICS_LEFT_OUT,
    TROUBLE_CERTIFICATE,
    TROUBLE_CLUSTER_WAITING,
    TROUBLE_SURVEY_REFUSED,
    TROUBLE_STATE_MIXED,
    TROUBLE_CONNECTOR_NOTICE,
    TROUBLE_STATE_GROWS,
    TROUBLE_DISK_FILLS,
    TROUBLE_KINDS
};

struct trouble {
    enum trouble_kind kind;
    const char *label; /**< of an operator, or of what else has the trouble; borrowed */
    const char *step;  /**< what messages say in place of the label; or NULL */
    char *reason;      /**< what is wrong, as it reads after "LABEL: " */
    uint64_t count;    /**< of records, rows or lines; 0: the trouble has no count */
    int64_t since_us;  /**< by clock_elapsed_us; 0: not known */
    bool hinders;      /**< the job cannot do its work */
    char *kept_in;     /**< where the records are; or NULL */
};

/** Valid until the coordinator goes on with the job. */
struct troubles {
    struct runner *runner;
    struct trouble *items;
    uint32_t count;
    uint32_t capacity;
    bool has_past; /**< from troubles_find_with_past */
};

void troubles_find(struct troubles *t, struct runner *r);
/** As troubles_find, but include rows that were refused at any time since the script began. */
void troubles_find_with_past(struct troubles *t, struct runner *r);
void troubles_deinit(struct troubles *t);
#define OWNED_TROUBLES __attribute__((cleanup(troubles_deinit))) struct troubles

/**
 * Return the first trouble that keeps the job from doing its work; or NULL.
 */
const struct trouble *troubles_find_hindering(const struct troubles *t);

/**
 * Return why the job's results are not getting out; or NULL. The caller frees it. Unlike
 * troubles_find_hindering, this counts an output that is down while its backlog has room.
 */
char *troubles_describe_stoppage(const struct troubles *t);

const char *trouble_kind_name(enum trouble_kind kind);
/** Append a map. It has the fields that each entry of `errors` has. */
void trouble_pack(const struct trouble *one, struct buffer *into);
/** Append the troubles as a list. */
void troubles_pack(const struct troubles *t, struct buffer *into);

/** Append fields to the map of stats_pack: the list, and the figures that it was made from. */
void troubles_pack_stats(const struct troubles *t, struct buffer *into);
