/*
 * How people see and change the state of the stages of changing rows (pipeline/stage/state_form.h).
 * A key's items are its groups (groups.h). Only latest() and debezium() of events can be changed:
 * the other stages follow their input.
 */
#pragma once

#include "pipeline/stage/state_form.h"

/* As stage_ops.form_of, for the stage of each name. */
const struct state_form *changes_form_of_latest(const char *kind);
const struct state_form *changes_form_of_shown(const char *kind);
const struct state_form *changes_form_of_changes(const char *kind);
const struct state_form *changes_form_of_aggregates(const char *kind);
const struct state_form *changes_form_of_sessions(const char *kind);
const struct state_form *changes_form_of_join(const char *kind);
