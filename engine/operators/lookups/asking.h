/*
 * Gets an outcome for each key of a list: from the server, waiting as `on_error` says; in a trial
 * from a few requests; in a test from its table.
 *
 * A key that fails while others are answered is at fault itself, and is given up. If no other key
 * is left, *witnesses* show whether the server works: keys that it has answered before.
 *
 * With on_error = "wait" (asking.c has the constants):
 *   - A key is given up after 3 seconds. Later batches try it only once each.
 *   - If no key has succeeded yet and fewer than ten fail, they are given up after a minute.
 *   - If the server seems down for ten or more keys, it counts as down even if it answers others.
 *     A reload with another on_error gets past these keys.
 *   - After an outage or a statement's timeout, a try has four keys. Each good try is followed by
 *     one with four times as many.
 *
 * @thread one worker at a time
 */
#pragma once

#include "operators/lookups/given_answers.h"
#include "operators/lookups/outcome.h"
#include "pipeline/client/lookup/asker.h"
#include "pipeline/data/keyset.h"
#include "pipeline/format/unseen_names.h"
#include "pipeline/stage/server.h"

#define ASKING_WITNESSES 3

enum lookup_on_error { LOOKUP_WAITS, LOOKUP_DEAD_LETTER, LOOKUP_NIL };

struct asking {
    struct stage_server *server; /**< borrowed */
    struct stage_server_options options;
    struct arena arena; /**< has the settings */
    struct settings settings;
    enum lookup_on_error on_error;
    struct asker *asker; /**< NULL until it is needed */
    bool has_given;
    struct given_answers given;
    struct buffer witnesses[ASKING_WITNESSES]; /**< encoded keys; empty: an unused slot */
    uint32_t next_witness;
    struct keyset given_up; /**< keys that get one try in an epoch */
    uint32_t trial_keys;    /**< how many more keys a trial may ask for */
    int64_t trial_us;       /**< how much longer a trial may take */
    int64_t warned_us;      /**< by clock_elapsed_us; 0: never */
    bool has_warned;        /**< about the current outage */
    struct unseen_names typed;
};

/** @return 0, or as asker_open. asking_close is needed in any case */
int asking_open(struct asking *a, struct stage_server *server, const struct settings *settings,
                const struct stage_server_options *options, struct error *e);
void asking_close(struct asking *a);

/** Remember a key that the server has answered, as a witness. */
void asking_note_answered(struct asking *a, struct slice key);

struct asking_keys {
    const struct slice *keys; /**< encoded */
    uint32_t count;
    int64_t time_ms; /**< of the batch */
    /** Called once for each key, in any order. @return 0 to go on */
    int (*take)(void *context, uint32_t index, const struct outcome *outcome, struct error *e);
    void *context;
};

/** @return 0; what `take` returned; MILL_EDOWN: see struct stage_server; MILL_EFAILED; as
 *  asker_open */
int asking_run(struct asking *a, const struct asking_keys *keys, struct error *e);
/** Whether only a few keys are asked for, as in a trial. */
bool asking_is_limited(const struct asking *a);
