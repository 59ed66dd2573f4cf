/*
 * The form (pipeline/stage/state_form.h) of join_latest. A detached key has all its entries in its
 * value, and the stage pages it again if they are too many.
 */
#pragma once

#include "pipeline/stage/state_form.h"

extern const struct state_form latest_form;
