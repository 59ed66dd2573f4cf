/*
 * Doubts: warnings about values that were processed, but perhaps not as the user wants, such as a
 * null that was dropped. Each is logged once, and kept until the program ends, so that a person who
 * has missed the line finds it among the job's troubles. Values are not counted, since that would
 * slow down all records.
 *
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"

/** As log_warn_once. */
void doubts_note(const char *topic, const char *format, ...) __attribute__((format(printf, 2, 3)));
/** Records a warning that a later value, in any thread, may cancel. The warning waits for
 * doubts_note_suspected, unless `is_due`. A later text replaces the earlier text. */
void doubts_suspect(const char *topic, const char *text, bool is_due);
/** Whether any thread has first given another form for this topic. @param form  not 0 */
__attribute__((visibility("default"))) bool mill_doubt_differs(const char *topic, uint32_t form);
/** Cancels the pending warning for this topic, and ignores later ones. */
void doubts_dismiss(const char *topic);
/** Like doubts_dismiss, for all topics: the few records of a test prove nothing. */
void doubts_dismiss_all(void);
/** Forgets all pending and cancelled warnings, and undoes doubts_dismiss_all. */
void doubts_forget_suspected(void);
/** Logs all pending warnings. Call it when no more values will come. */
void doubts_note_suspected(void);
/** Adds a copy of each logged warning to a list, oldest first. */
void doubts_list(struct texts *list);
