/*
 * The engine's rules for marks (output/mark.h), for lua/tidemill/connectors/kit/marks.lua, which
 * repeats these declarations. Pure.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#pragma GCC visibility push(default)

/** Write the mark of a target that has `rows` of the `total` rows of an epoch. */
void mill_kit_mark(uint32_t epoch, uint32_t rows, uint32_t total, char *text, size_t size);

/** Judge a target's mark; the bounds are those of struct mark_bounds. @return enum mark_verdict */
int mill_kit_judge(const char *text, uint32_t published, uint32_t sent);

/** How many of the `total` rows of an epoch a target with a good mark has. */
uint32_t mill_kit_rows_of(const char *text, uint32_t epoch, uint32_t total);

#pragma GCC visibility pop
