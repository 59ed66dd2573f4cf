/*
 * How people see and change the state of the stages of changing rows (pipeline/stage/state_form.h).
 */
#pragma once

#include "pipeline/stage/state_form.h"

/** As stage_ops.form_of. */
const struct state_form *changes_form_of(const char *kind);
