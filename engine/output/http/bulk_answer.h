/*
 * The answer of Elasticsearch to a bulk request. Its status is 200 even if no document was stored;
 * the body has a status for each. Pure.
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"

/** @return 0               all documents are stored, by this request or an earlier one
 *          MILL_EDOWN      the server could not take some of them now
 *          MILL_EREJECTED  some documents are wrong; all others are stored
 *          MILL_EFAILED    the index or the rights are wrong, or this is no such answer */
int bulk_answer_judge(struct slice answer, struct error *e);
