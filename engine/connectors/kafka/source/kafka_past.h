/*
 * The messages of recorded batches (source/past_kind.h). A block's details name its partition, and
 * have the number of its messages and the mark of the last one (positions.h). So a topic that was
 * compacted or made again is noticed.
 *
 * Batches need a little of each partition in turn, and beginning to fetch takes a round trip. So
 * each partition keeps fetching into its own queue. A fork has no other work, so the coordinator
 * itself waits for the messages. The client belongs to no group.
 */
#pragma once

#include "connectors/kafka/source/converter.h"
#include "connectors/kafka/source/message_batch.h"
#include "pipeline/source/past_kind.h"

struct kafka_finder {
    struct source_finder base;
    const char *label;
    bool has_client;             /**< it is opened when it is first needed */
    struct client_thread client; /**< its thread is not started */
    struct converter converter;
    bool wants_headers;
    struct buffer headers;
    struct kafka_lane **lanes; /**< by partition of the source; NULL: it was not asked for */
    uint32_t lane_count;
    struct message_batch *spares;
    struct message_batch *ahead;      /**< what kafka_past_read has fetched, oldest first... */
    struct message_batch *last_ahead; /**< ...up to this one, if there is any */
};

/** Offsets of a partition. */
struct kafka_span {
    const struct kafka_partition *partition;
    uint32_t index; /**< among the source's positions */
    uint64_t from;
    uint64_t end;
};

/** Asks for the partition's oldest offset.
 *  @return 0; MILL_ENOENT: it is gone, or ends before the span does; MILL_EFAILED */
int kafka_past_find_oldest(struct kafka_finder *f, const struct kafka_span *span, uint64_t *oldest,
                           struct error *e);
/**
 * Fetches one block's messages off the front of a span, and keeps them for kafka_past_take.
 * @param only_one  one message, after which the partition is not fetched any more
 * @param result    out: empty if the span has no message. Borrowed until the next call
 * @return as source_check
 */
int kafka_past_read(struct kafka_finder *f, struct kafka_span *span, bool only_one,
                    struct message_batch **result, struct error *e);
/** Drops what was fetched and not taken. */
void kafka_past_drop_ahead(struct kafka_finder *f);

/** Ignores `s` and `done`. */
void kafka_past_describe(struct source *s, const struct source_block *block,
                         const struct source_done *done, struct buffer *details);

/* As in source_past_ops. */
int kafka_past_open(struct source_finder *f, const struct source_options *o, struct error *e);
void kafka_past_close(struct source_finder *base);
int kafka_past_find(struct source_finder *f, const struct recorded_block *b, struct error *e);
int kafka_past_take(struct source_finder *base, const struct recorded_block *b,
                    struct source_block *block, struct error *e);
void kafka_past_give_back(struct source_finder *f, void *input);
