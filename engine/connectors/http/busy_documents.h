/*
 * Lets a few documents wait that Elasticsearch keeps putting off, such as those of a shard that is
 * down. They and the later rows with their _id wait for the lane's next round (output/round.h), and
 * the other rows go on. If many documents are put off, the server counts as down.
 *
 * Owner: the output.  @thread the one that publishes its rows
 */
#pragma once

#include "connectors/http/bulk_answer.h"
#include "connectors/http/request.h"
#include "pipeline/output/held_keys.h"
#include "pipeline/output/round.h"

/** All zero at first, but for the limit of rest.left. */
struct busy_documents {
    struct remote_rest rest;
    struct held_keys held;
    uint8_t *waiting; /* the rows of the batch that wait; NULL: no row does */
    int64_t since_us; /* when a document of the batch was first put off; 0: never */
};

/** Call this before the first attempt at a batch in a round. */
void busy_documents_begin(struct busy_documents *b);
/** Lets those rows of the request wait whose _id is held, and adds them to `skipped`.
 *  @return whether it has found any, so that the request must be filled again */
bool busy_documents_hold_back(struct busy_documents *b, struct request *r, uint8_t *skipped);
/** The same for the busy items of an answer, if they should wait.
 *  @param why  the verdict on the answer. @return whether they wait */
bool busy_documents_put_off(struct busy_documents *b, struct request *r,
                            const struct bulk_item *items, uint8_t *skipped,
                            const struct error *why);
/** Tells the lane what an attempt has left. @param skipped  the rows that are settled or wait */
void busy_documents_end(struct busy_documents *b, const struct manifest *m, const uint8_t *skipped);
void busy_documents_deinit(struct busy_documents *b);
