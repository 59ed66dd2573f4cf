/*
 * The forms (pipeline/stage/state_form.h) of the operators that run in with_state.c.
 *
 * @thread any
 */
#pragma once

#include "pipeline/stage/state_form.h"

/** As stage_ops.form_of. */
const struct state_form *call_forms_of_with_state(const char *kind);
const struct state_form *call_forms_of_time_order(const char *kind);
