/*
 * A receiver with its own thread, for input that an event loop cannot wait for. The thread writes
 * the log, and waits here while there is no room.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "pipeline/receive/receiver.h"

/** First member of such a receiver. */
struct receive_thread {
    struct receiver base;
    pthread_t thread;
    struct line_connection *connection; /**< the thread's; NULL before its first bytes */
    atomic_bool stop_wanted;            /**< may be read without the lock */

    pthread_mutex_t lock; /**< protects the fields below */
    pthread_cond_t changed;
    uint64_t handed;       /**< workers have the text up to here */
    uint64_t commits;      /**< changes when there may be room in the log */
    int64_t rest_until_us; /**< by wait_clock_us; 0: the thread does not rest */
    int64_t woken_us;      /**< when its last rest ended, by clock_elapsed_us; 0: never */
    int64_t skipped_us;    /**< wait_clock_skipped_us then, or when an attempt last failed */
    bool is_held;
    bool has_ended;
    struct error fault;   /**< with which the input has ended; code 0: no fault */
    struct error blocked; /**< why there is no room; code 0: there is room */
    struct error failed;  /**< code 0: nothing has failed */
};

/* --- for receiver_ops --- */

void receive_thread_init(struct receiver *x);
/** @param run  gets the receiver */
int receive_thread_start(struct receiver *x, void *(*run)(void *), struct error *e);
void receive_thread_update(struct receiver *x);
void receive_thread_heard(struct receiver *x);
/** Whether the thread's rest is over, since since_us at most, and it has room for input. */
bool receive_thread_is_awake(struct receiver *x, int64_t since_us);
/** Waits until the thread has returned. */
void receive_thread_stop(struct receiver *x);
void receive_thread_deinit(struct receiver *x);

/* --- for the thread, which must return after `false` --- */

/** Call this before reading more. */
bool receive_thread_wait_for_room(struct receive_thread *t);
/** Wait in real time, within an attempt. */
bool receive_thread_sleep(struct receive_thread *t, int64_t ms);
/** Call this before a failure is reported: only later advances shorten the rest that follows. */
void receive_thread_end_attempt(struct receive_thread *t);
/** Wait for the next attempt or poll, by base/wait_clock.h. */
bool receive_thread_rest(struct receive_thread *t, int64_t ms);
/** Write bytes of the current connection to the log. */
bool receive_thread_take(struct receive_thread *t, struct slice bytes);
/** Like receive_thread_take, for whole lines, as line_receiver_put takes them. */
bool receive_thread_put(struct receive_thread *t, struct slice lines, struct slice bookmark);
/**
 * Append a record, for a thread that has other work while there is no room.
 * @return 0; MILL_ELIMIT: there was no room for about `ms`; MILL_ESTOPPED, after which the thread
 * must return
 */
int receive_thread_offer(struct receive_thread *t, struct received_record *record,
                         struct slice bytes, int64_t ms);
bool receive_thread_end_connection(struct receive_thread *t);
/** Sync the log. @return 0; MILL_ESTOPPED: the sync has failed, which ends the job */
int receive_thread_sync(struct receive_thread *t, struct error *e);
/** Nothing more will come. @param fault  see struct receiver */
void receive_thread_end_input(struct receive_thread *t, const struct error *fault);
/** End the job. */
void receive_thread_fail(struct receive_thread *t, const struct error *e);
