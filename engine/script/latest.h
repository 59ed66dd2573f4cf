/*
 * The latest records of each source, as text: what a script that is to take over is tried on
 * (run/trial.h). Workers note the end of what they read, one piece after the other; a worker that
 * finds another one at it does not wait.
 *
 * Owner: whoever runs the job; it outlives the workers. @thread any
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "data/messages.h"

/** So much text is kept of each. */
#define LATEST_BYTES ((size_t)32 * KIB)

struct latest {
    pthread_mutex_t lock;
    struct buffer
        heads[LIMIT_SOURCES_MAX]; /**< lines that name the fields; empty: there are none */
    struct buffer texts[LIMIT_SOURCES_MAX]; /**< whole records */
};

void latest_init(struct latest *l);
void latest_deinit(struct latest *l);
/** Another script has other sources. */
void latest_clear(struct latest *l);

/** Lines were read, after the file's head. */
void latest_note(struct latest *l, uint32_t source, struct slice lines);
/** The same for a source of messages. */
void latest_note_messages(struct latest *l, uint32_t source, const struct messages *m);
/** The head of the file that is read: it may be empty. */
void latest_note_head(struct latest *l, uint32_t source, struct slice head);

/** Append the head that was read last. @return 0, MILL_ELIMIT */
int latest_copy_head(struct latest *l, uint32_t source, struct buffer *into);
/** Append a source's latest records, after their head. @return 0, MILL_ELIMIT */
int latest_copy(struct latest *l, uint32_t source, struct buffer *into);
