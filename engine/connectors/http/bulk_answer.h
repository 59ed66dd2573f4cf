/*
 * The answer of Elasticsearch to a bulk request. Its status is 200 even if no document was stored;
 * the body has an item for each document, in their order. Pure.
 *
 *     wrong    document_parsing_exception, mapper_parsing_exception,
 *              strict_dynamic_mapping_exception
 *     failed   fail_processor_exception, and any other error with status 400. The row is set
 *              aside only if the index takes another row
 *     busy     429, 5xx, a version conflict, index_closed_exception, cluster_block_exception.
 *              In a cluster, all later rows wait too
 *     denied   invalid_index_name_exception, validation_exception, or a status such as 403
 *              or 404. The rows wait
 *
 * A failed document is not sent again if a later row with the same `key` was stored.
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"

/** In order of severity: the worst result of the documents decides. */
enum bulk_outcome {
    BULK_STORED, /**< by this request or an earlier one */
    BULK_WRONG,  /**< the document is at fault */
    BULK_FAILED, /**< the document or the index may be at fault */
    BULK_BUSY,   /**< the index cannot take it now */
    BULK_DENIED  /**< the index or the rights are wrong */
};

struct bulk_item {
    enum bulk_outcome outcome;
    struct slice text; /**< borrowed from the answer; empty if all are stored */
};

/** @param items  out: one for each of the `count` documents of the request
 *  @return 0; MILL_EFAILED: the body is not an answer to that request */
int bulk_answer_read(struct slice answer, struct bulk_item *items, size_t count, struct error *e);

/** Sum up the items.
 *  @return 0               all are stored
 *          MILL_EREJECTED  the worst is BULK_WRONG or BULK_FAILED
 *          MILL_EDOWN      the worst is BULK_BUSY
 *          MILL_EFAILED    the worst is BULK_DENIED */
int bulk_answer_judge(const struct bulk_item *items, size_t count, struct error *e);
