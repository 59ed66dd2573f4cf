/*
 * Looks up states for `tidemill state` and /state: the state of a key, or the first states in the
 * order of the store. The states are those of the newest committed epoch.
 *
 * @thread the coordinator, unless a function says otherwise
 */
#pragma once

#include "base/buffer.h"
#include "job/start/job.h"
#include "pipeline/stage/state_form.h"

/**
 * @param shards  keys of other shards are left out. Unless all shards are given, each state has its
 *        `shard`
 * @param request  {operator = its name, key = value, after = value, limit = number}; names may be
 *     missing. `after` is the last key of a list: the answer has the keys that follow it. With
 *     `held`, it also has keys that have only held records. With `operators`, the answer is a list
 *     of {operator, is_default} instead. With `readable`, values are for a person
 * @param into  gets a list of {key = JSON text, value = the state, more = what else the key has,
 *     such as timers}; either `value` or `more` may be missing. `is_raw` marks a value that
 *     `readable` would change
 * @return 0; MILL_EINVAL: there is no such operator; what the store says
 */
int inspect_state(const struct job *job, uint32_t shards, struct slice request, struct buffer *into,
                  struct error *e);
/** As inspect_state, where no job runs. A job_request_reader. */
int inspect_state_stored(const struct data_folder *d, struct slice request, struct buffer *into,
                         struct error *e);
/** How many states of a list a request wants. */
uint32_t inspect_state_limit(struct slice request);

/** Show each key of an operator as a person sees it. @thread any, except for opening */
struct state_look {
    struct state_subject subject;
    struct key_reader reader;
    struct state_shown shown;
};

/** @param name  as state_form_find takes it
 *  @return 0, MILL_EINVAL, what the store says. state_look_close is needed in any case */
int state_look_open(struct state_look *l, struct store *store, const struct identity_set *members,
                    struct slice name, struct error *e);
void state_look_close(struct state_look *l);
/**
 * As state_subject_show, into l->shown. Where each key that the script knows has a value, a key
 * that has only held records has no state yet.
 */
int state_look_show(struct state_look *l, const struct key_state *k, struct error *e);
