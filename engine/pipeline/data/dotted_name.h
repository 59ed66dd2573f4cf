/*
 * A dot in the name of a field has no special meaning, but users write "left.sold" for a nested
 * field. Messages about a missing field then give the function to write.
 *
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define DOTTED_ADVICE_BYTES 400

#pragma GCC visibility push(default)
/**
 * Writes the advice for a name. api/field_names.lua declares this function too.
 * @param of_pairs  the function gets a key, and then the value
 * @param may_lack  the function must return nil if an outer field is missing
 * @return false: the name is not a path, or the advice does not fit
 */
bool mill_dotted_advice(const char *name, bool of_pairs, bool may_lack, char *into, size_t size);
#pragma GCC visibility pop
