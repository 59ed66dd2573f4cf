/*
 * What a job goes back to if a script fails soon after a reload (change/reload/withdrawal.h): the
 * scripts that were replaced within the last minute, the newest first.
 *
 * Each is a copy in memory, because the store keeps only the latest option values of a text. It is
 * loaded again and not kept alive, so that a reload does not double the memory for a minute.
 *
 * Owner: the coordinator.
 */
#pragma once

#include "job/epoch/driver.h"

struct fallback {
    struct fallback *earlier;
    struct source_text script; /**< with its values, and its path as it was given */
    struct buffer request;     /**< for a reload: what has to be decided about the states */
    uint64_t since;            /**< the first epoch of the script that replaced `script` */
    uint64_t round;            /**< in a cluster, the round that brought that newer script */
    int64_t until_us;
};

/**
 * @param next  was compared with the store, and is about to replace `now`
 * @owns the caller.
 * @return NULL: the scripts are the same, or the script is too large
 */
struct fallback *fallback_create(const struct job *now, const struct job *next);
/** Destroy a fallback and the earlier fallbacks. Does nothing for NULL. */
void fallback_destroy(struct fallback *f);

/**
 * Add a fallback to the list, once the script that replaces it has committed its first epoch. Does
 * nothing for NULL.
 */
void fallback_push(struct fallback **list, struct fallback *f, uint64_t epoch);
/** Remove the newest fallback. @owns the caller @return NULL: the list is empty */
struct fallback *fallback_pop(struct fallback **list);
/**
 * After a successful epoch, forget the fallbacks whose minute is over. So an epoch that begins
 * within the minute counts, however long it takes to fail.
 */
void fallback_expire(struct fallback **list);

/**
 * A script with a fault never runs again, and its last epoch must leave nothing in the store.
 * @return 1: another script may take over; 0: the script's threads are not quiet yet; or an error
 */
int fallback_retire(struct driver *d, struct error *e);
