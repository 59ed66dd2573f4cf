/*
 * A survey asks all instances of a cluster the same question, through a topic. Each answers for the
 * shards that it owns at that moment. The survey ends when the answers cover the wanted shards, or
 * after three seconds. Nothing is sent while nobody asks.
 *
 * Periodic reports would keep an idle cluster busy, and could not answer for one key. The control
 * topic keeps its messages for ever, and each start reads them all, so surveys have their own
 * topic.
 *
 * A store keeps stale copies of former shards. So an instance answers only for
 * cluster_current_shards, and discards an answer if the assignment changed while it was read.
 *
 * @thread the coordinator
 */
#pragma once

#include "cluster/members.h"
#include "observe/inspect/survey_merge.h"
#include "runtime/run/runner.h"

struct survey;
struct survey_call;

/** Borrowed during the callback that gets it. */
struct survey_result {
    const struct error *error; /**< this instance cannot answer, and the rest is empty; or NULL */
    struct survey_answers answers;
    uint32_t missing;              /**< wanted shards that no answer covers */
    const char *why_missing;       /**< names their instances, and what to do */
    const struct members *members; /**< of the group, if shards are missing; NULL: not known */
    int64_t begun_us;              /**< no answer is older */
};

struct survey_question {
    const char *method;
    struct slice request;
    uint32_t wanted;     /**< shards; an instance that has them all asks no other instance */
    bool is_for_all;     /**< also hear instances with no shards, or with the same shards */
    const char *command; /**< that a person can run on a silent instance; copied */
    /** Called once, perhaps from within survey_ask. */
    void (*done)(void *context, const struct survey_result *result);
    void *context;
};

/** Answers a question of any instance with survey_reply, now or later. The slices are borrowed. */
typedef void (*survey_serve_fn)(void *context, struct survey_call *call, struct slice method,
                                struct slice request);

/** @param r  has a cluster. @owns the caller */
struct survey *survey_create(struct runner *r, survey_serve_fn serve, void *context);
/** End all questions with an error, and close the topic. Call it before the runner closes. */
void survey_stop(struct survey *s);
/** Free the survey, after the loop was closed. */
void survey_destroy(struct survey *s);

void survey_ask(struct survey *s, const struct survey_question *question);
/** The shards that a call must answer for. */
uint32_t survey_call_shards(const struct survey_call *call);
/** End a call. @param e  not NULL: why there is no value */
void survey_reply(struct survey_call *call, const struct buffer *value, const struct error *e);

/** @param s  may be NULL. @return whether the brokers refuse the topic; `refusal` says why */
bool survey_find_refusal(const struct survey *s, struct outage *refusal);
/** Return the host in an instance's name. */
struct slice survey_host_of(const char *instance);
