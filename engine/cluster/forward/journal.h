/*
 * A journal is one value that the instances share, with compare-and-swap. It lives in a partition
 * of a route's topic that has no rows, so it never expires, and ends with the rows that it is
 * about.
 *
 *     "\xffnote"  offset u64  the value
 *
 * A writer puts the partition's end, as it last saw it, into its message. The message counts only
 * if it gets that offset. The value is that of the last message that counts.
 *
 * Functions block, and return what topics.h says.  @thread a forwarder's
 */
#pragma once

#include "cluster/forward/route.h"
#include "pipeline/client/kafka_producer.h"

#define JOURNAL_EMPTY (-1)

struct journal {
    const struct share *share;
    const struct route *route;
    const struct admin *admin;
    struct buffer value;
    int64_t version; /**< the offset of the value's message, or JOURNAL_EMPTY */

    int64_t end;     /* all messages before it were read */
    int64_t written; /* the offset of the last message that was sent */
    int64_t start;   /* as it was last trimmed */
    struct kafka_producer *producer;
};

/** Asks no broker. All arguments are borrowed. @param j  must not move afterwards */
void journal_open(struct journal *j, const struct share *share, const struct route *route,
                  const struct admin *admin);
void journal_close(struct journal *j);

/** Bring `value` and `version` up to date. */
int journal_read(struct journal *j, struct error *e);
/**
 * Replace the value, unless it has changed since it was read. A stop does not interrupt this.
 * @return 1; 0: it had changed, and was read again; or an error
 */
int journal_swap(struct journal *j, struct slice value, struct error *e);
/** Delete the messages before that of the value. */
int journal_trim(struct journal *j, struct error *e);
