/*
 * A ready form (pipeline/stage/state_form.h) for an operator that keeps one list for each key. It
 * shows, exports and imports the list, as [{time, value}]. tests/rooms/toy has such an operator.
 *
 *     a key's value   the type's u64, then a list (state_list.h) of msgpack values
 */
#pragma once

#include "pipeline/stage/state_form.h"

extern const struct value_type list_value_type;
extern const struct state_form list_form;
