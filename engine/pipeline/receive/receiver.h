/*
 * Receivers: what peers send to a job goes into its receiver logs, from where epochs read it
 * (pipeline/source/received/receiver_source.h). Each source whose input is received has a receiver.
 *
 *     peer ─► receiver ─► line_receiver ─► receiver log
 *
 * A peer is not read while its log or the disk is full, or unread_max bytes wait to be handed to
 * workers.
 *
 * With --once, input that has an end is read up to there. Other peers are heard for one interval
 * from the start.
 *
 * Owner: the job's loop. @thread the loop's, unless a receiver says otherwise
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "base/limits.h"
#include "pipeline/flow/job_script.h"
#include "pipeline/flow/settings.h"
#include "pipeline/format/coding/recoder.h"
#include "pipeline/source/received/line_receiver.h"
#include "pipeline/source/source.h"

struct graph;
struct receiver;

/** What a reload asks of a receiver: would its stored position be refused? */
struct receiver_position_probe {
    const struct graph_source *graph;
    struct job_script script;
    struct position_guard guard;
    struct buffer bookmark; /**< a copy */
};

/** A reload that continues a source. */
struct receiver_reload {
    const struct graph_source *source; /**< of the new script */
    const struct graph *before;
    const struct graph *now;
    struct slice bookmark;
};

/** A reload that asks the running receivers whether its script may begin. */
struct receiver_wait {
    const struct graph *before;
    const struct graph *now;
    int64_t begun_us;  /**< of the first call; 0 before it */
    int64_t waited_ms; /**< since then; 0 only in that call */
};

/** A kind of receiver. */
struct receiver_ops {
    const char *name; /**< of the source, as in the plan */
    size_t size;      /**< of its struct, whose first member is a struct receiver */
    /** Set up what must not be zero. NULL: nothing */
    void (*init)(struct receiver *x);
    /** Begin to receive. */
    int (*start)(struct receiver *x, struct error *e);
    /** The room for input may have changed. NULL: there is nothing to do */
    void (*update)(struct receiver *x);
    /** Look at what the receiver's own thread has done. NULL: the receiver has no thread. */
    void (*heard)(struct receiver *x);
    /** For an advance: whether a poll is due, or runs and began after since_us. May be NULL. */
    bool (*is_polling)(struct receiver *x, int64_t since_us);
    /** Note unfinished lines in the log. NULL: its thread does that. */
    void (*save)(struct receiver *x);
    /** Called when the job ends: asks the receiver's program to end. is_ending stays set until the
     * program has ended or is late; then `stop` is called. NULL: the receiver has no program. */
    void (*end)(struct receiver *x);
    /** Receive no more. Also called if the receiver was not started. Its handles begin to close. */
    void (*stop)(struct receiver *x);
    /** Called after the loop was closed. */
    void (*deinit)(struct receiver *x);
    /** Before a reload: ask the server whether it fits new settings. May be NULL.
     *  @thread any. It may take seconds */
    int (*probe)(const struct graph_source *g, struct error *e);
    /** Likewise. @return 0, also if the server does not answer; MILL_EREFUSED */
    int (*probe_position)(const struct receiver_position_probe *p, struct error *e);
    /** Prepare the running job for the next script. May be NULL.
     *  @return 0; 1: ask again, and `e` may say what is awaited; MILL_EREFUSED */
    int (*await_reload)(struct receiver *x, const struct receiver_wait *w, struct error *e);
    /** Add lines for the report of a reload. May be NULL. */
    void (*describe_reload)(const struct receiver_reload *r, struct buffer *into);
    /** A script has lost such a source: say what it leaves on its server. May be NULL. */
    void (*report_removal)(const char *target);
    bool has_end;      /**< its input ends by itself, and the last line counts without a line end */
    bool has_protocol; /**< the receiver converts texts with `recoder`; else `lines` converts all */
    bool has_clients;  /**< as many as the setting `clients` */
};

/** Ends with NULL: base/kinds.h. */
extern const struct receiver_ops *const receiver_kinds[];

/** First member of each receiver. */
struct receiver {
    const struct receiver_ops *ops;
    struct receivers *all;
    struct arena texts;       /**< holds the settings and the name, which outlive the script */
    struct settings settings; /**< of the source */
    const char *name;         /**< for messages: "stdin", an address */
    struct source *source;
    struct receiver_log *log;
    struct line_receiver *lines;
    struct recoder *recoder; /**< with has_protocol and the setting `encoding`; else NULL */
    bool is_started;         /**< and not stopped */
    bool is_held;            /**< the receiver reads nothing now */
    bool is_forgotten;       /**< a script without its source has committed: its log may be gone */
    struct error fault;      /**< with --once: its input was processed, but has ended badly */
    bool is_ending;          /**< receivers_stop waits for the receiver's program */
    bool is_blocked;         /**< its log has no room */
    bool said_blocked;       /**< the lack of room was logged; false once there is room */
    bool has_advised;        /**< advice on the input's encoding was logged */
    bool wants_headers;      /**< the script can see the requests of a webhook */
    uint64_t refusals;       /**< calls of receiver_refused */
};

/** A state that copies something of a server, which the receiver can fetch again. */
struct receiver_copy {
    const struct graph_stage *stage;
    struct store *store; /**< NULL: no batch has committed the state yet */
    uint16_t number;
};

struct receivers_options {
    uv_loop_t *loop;
    int64_t once_ms;                 /**< with --once: how long peers are heard; else 0 */
    void (*received)(void *context); /**< there may be new input */
    void (*failed)(void *context, const struct error *e); /**< a log cannot be written */
    struct job_script (*find_script)(void *context);      /**< the running one: flow/job_script.h */
    /** Find the next state of the running script whose stage has `name` in its setting `copy_of`.
     *  @param copy  all zero at first  @return false: there are no more */
    bool (*next_copy)(void *context, const char *name, struct receiver_copy *copy);
    void *context;
};

/** The receivers of a job. All zero: there are none. */
struct receivers {
    struct receivers_options options;
    struct receiver *list[LIMIT_SOURCES_MAX];
    uint32_t count;
    struct receiver **stopped; /**< stopped; the loop may still call them */
    uint32_t stopped_count;
    bool has_begun;
    bool is_stopping;      /**< a signal ends the job: peers that end now are not missed */
    uint64_t epoch;        /**< the last committed epoch */
    uint64_t unread_max;   /**< LIMIT_RECEIVED_UNREAD_BYTES; less in tests */
    uv_async_t heard;      /**< a receiver's thread has done something */
    uv_timer_t once_timer; /**< the interval of --once */
};

/**
 * Make the receivers of all sources that need a receiver. Nothing is received yet.
 * @param sources the open sources, by their indexes in the graph
 */
void receivers_open(struct receivers *r, const struct receivers_options *options,
                    const struct graph *graph, struct source *const *sources);
/**
 * Another script takes over. Receivers whose source and settings stay notice nothing; other
 * receivers end, and new receivers begin.
 * @param may_return the previous script may go on: where that is possible, its receivers only read
 *                   nothing until the next call. Their sources stay open
 * @return 0, or why a receiver cannot receive
 */
int receivers_follow(struct receivers *r, const struct graph *graph, struct source *const *sources,
                     bool may_return, struct error *e);
/** Starts the receivers that are not started yet. @return 0, or why a receiver cannot start */
int receivers_start(struct receivers *r, struct error *e);
/** Stops and forgets the receiver at index `at`. Its source may be closed afterwards. */
void receivers_drop(struct receivers *r, uint32_t at);
/** Blocks were handed out, or an epoch was committed: there may be room. @param epoch  the last
 * that was committed */
void receivers_update(struct receivers *r, uint64_t epoch);
/** True while a peer is not read because there is no room for what it sends. */
bool receivers_are_blocked(const struct receivers *r);
/**
 * With --once: call this when all received input was processed.
 * @param fault set if input has ended badly, unless the job has failed already
 */
void receivers_judge(const struct receivers *r, struct error *fault);
/** Before a commit: note unfinished lines in the logs. */
void receivers_save(struct receivers *r);
/** The job ends: receive no more. Programs may end by themselves first; the loop runs until they
 * have, or are late. Unfinished lines go into the logs, which are synced. */
void receivers_stop(struct receivers *r);
/** Call this after the loop was closed. */
void receivers_close(struct receivers *r);

/** As source_probe, for a source whose input is received. */
int receiver_probe(const struct graph_source *g, const struct graph_source *running,
                   struct error *e);
/** Calls receiver_ops.probe_position, unless nothing can be refused. @thread any */
int receiver_probe_position(const struct receiver_position_probe *p, struct error *e);
/** Calls receiver_ops.await_reload of all receivers, and returns likewise. */
int receivers_await_reload(struct receivers *r, struct receiver_wait *w, struct error *e);
/** Calls receiver_ops.describe_reload, if the source has one. */
void receiver_describe_reload(const struct receiver_reload *r, struct buffer *into);
/** Whether a source of this kind leaves something on its server, which the user then removes. */
bool receiver_leaves_traces(const char *kind);
/** Calls receiver_ops.report_removal, if there is a receiver of that kind. */
void receiver_report_removal(const char *kind, const char *target);

/* For the receivers. */

/** receiver_ops.save of receivers that write the log in the loop's thread. */
void receiver_save_lines(struct receiver *x);
/** The log has no room (MILL_ELIMIT, MILL_ENOSPC), or has room again (code 0). Logged once. */
void receiver_blocked(struct receiver *x, const struct error *why);
/** There may be room again, but only new input can show that. If that input finds no room, nothing
 * is logged. */
void receiver_unblock(struct receiver *x);
/** Whether so much is unread that peers must wait. */
bool receiver_is_full(const struct receiver *x);
/** Append whole lines, up to RECEIVED_BYTES_MAX, as one record. A source with frames gives
 *  the result of received_frames_add instead.
 *  @param request  that brought the lines (pipeline/source/requests.h); may be empty
 *  @return false: nothing was appended, and the reason was reported */
bool receiver_append(struct receiver *x, uint64_t connection, struct slice lines,
                     struct slice request);
/** Make lines of JSON valid UTF-8 (pipeline/data/json/json.h). Invalid lines are counted, and
 *  logged once.
 */
void receiver_make_utf8(struct receiver *x, struct buffer *lines);
/** Input was not taken. Each reason is logged once, and the count at the stop. @param why constant;
 * NULL: the reason was logged before */
void receiver_refused(struct receiver *x, const char *why);
/** There may be new input. */
void receiver_received(struct receiver *x);
/** The log cannot be written: the job ends. */
void receiver_failed(struct receiver *x, const struct error *e);
