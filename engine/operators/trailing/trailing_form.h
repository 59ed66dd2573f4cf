/*
 * The form (pipeline/stage/state_form.h) of trailing windows. A key shows the result of its latest
 * record, and that record's time.
 */
#pragma once

#include "pipeline/stage/state_form.h"

/** As stage_ops.form_of. */
const struct state_form *trailing_form_of(const char *kind);
