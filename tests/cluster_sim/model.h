/*
 * The input of job.lua, and the rows that it must give. It knows nothing of the engine: it writes
 * one topic, and reads another one and a folder. A row that cannot be right fails the seed at once.
 */
#pragma once

#include "script.h"

void model_open(const struct script *first);
/** Write one more event. Times are out of order, but none is late. */
void model_feed(void);
/** Write what closes all windows. */
void model_end_input(void);
uint32_t model_event_count(void);

/** Check the rows that were committed since the last call. */
void model_read(void);
/** After model_end_input. @return a row that has not come yet, or NULL. @owns the caller */
char *model_find_missing(void);
