/*
 * Dead letters: records that could not be processed, each one line of JSON in the data directory:
 *
 *     {"epoch":3,"operator":"map at job.lua:7","source":"in","partition":"in/a.log","offset":120,
 *      "ordinal":2,"reason":"job.lua:7: ...","traceback":["at job.lua:3 in f"],
 *      "record":"the line as it was"}
 *
 * Bytes that are not UTF-8 are in "record_base64" instead of "record". After a shuffle a record has
 * no position, so the letter has its "key" and "values".
 *
 * The member "retry" has what it takes to feed the record in again (letters/route_text.h).
 *
 * Late records are written in the same way to another file. They are not errors.
 *
 * on_error decides what a failed record becomes: a dead letter, a count only (skip), or the end of
 * the job (fail).
 *
 * @thread the host's worker
 */
#pragma once

#include <stdint.h>

#include "base/error.h"
#include "pipeline/script/host.h"

/** @return the operator's label; "reading" for 0 */
const char *dead_letter_label(const struct host *h, uint32_t operator_id);
/** The same for programs: see graph_json_label. */
const char *dead_letter_json_label(const struct host *h, uint32_t operator_id);

/** Handle the failure of a segment's element at h->control. */
int dead_letter_of_segment(struct host *h, uint32_t segment, const char *message, struct error *e);

/** The element at h->control came too late for a stage's windows. */
int dead_letter_of_late(struct host *h, uint32_t segment, struct error *e);

/** A change of a key came too late for a stage. @param key  encoded */
int dead_letter_of_late_key(struct host *h, uint32_t stage, struct slice key, const char *why,
                            struct error *e);

/** A record failed outside of Lua: at an operator that runs in C, or before any operator saw it
 * (operator_id 0). */
int dead_letter_of_record(struct host *h, uint32_t operator_id, uint64_t offset,
                          struct slice record, const char *message, struct error *e);

/** A reader has found bytes that are not a record, or only part of a record. */
int dead_letter_of_fault(struct host *h, uint64_t offset, struct slice bytes, const char *message,
                         struct error *e);

/** The letter that is being fed has not reached its operator: write the letter again, with the
 * reason in h->feeding.failure. */
int dead_letter_again(struct host *h, struct error *e);
/** Whether a letter's values are being given straight to a stage. */
bool dead_letter_is_gathered(const struct host *h);

/** Handle a key whose values cannot be used at the end of the epoch. @param key  encoded */
int dead_letter_of_key(struct host *h, uint32_t stage, struct slice key, const char *message,
                       struct error *e);

/** A value in a table cannot be kept: the key loses its input of this epoch. */
int dead_letter_of_slot(struct host *h, uint32_t stage, uint32_t slot, const char *message,
                        struct error *e);
