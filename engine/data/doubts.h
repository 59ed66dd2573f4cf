/*
 * Doubts: warnings about values that went on, but perhaps not as the user wants, such as a null
 * that was dropped. Each is logged once, and kept until the program ends, so that a person who has
 * missed the line finds it among the job's troubles. To count each value would cost all records.
 *
 * @thread any
 */
#pragma once

#include "base/text.h"

/** As log_warn_once. */
void doubts_note(const char *topic, const char *format, ...) __attribute__((format(printf, 2, 3)));
/** Add a copy of each to a list, oldest first. */
void doubts_list(struct texts *list);
