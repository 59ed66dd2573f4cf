/*
 * The layout of what C and Lua share. The same numbers stand in lua/tidemill/abi.lua.
 */
#include "base/ffi.h"
#include "base/limits.h"

_Static_assert(sizeof(struct mill_cell) == 16, "mill_cell");
_Static_assert(offsetof(struct mill_cell, num) == 8, "mill_cell.num");
_Static_assert(sizeof(struct mill_slice) == 16, "mill_slice");
_Static_assert(sizeof(struct mill_word) == 8, "mill_word");
_Static_assert(sizeof(struct mill_cursor) == 48, "mill_cursor");
_Static_assert(sizeof(struct mill_member) == 56, "mill_member");
_Static_assert(sizeof(struct mill_members) == 24, "mill_members");
_Static_assert(sizeof(struct mill_lives) == 12, "mill_lives");
_Static_assert(sizeof(struct mill_lookup) == 4, "mill_lookup");
_Static_assert(sizeof(struct mill_range) == 8, "mill_range");
_Static_assert(sizeof(struct mill_group) == 88, "mill_group");
_Static_assert(sizeof(struct mill_call) == 80, "mill_call");
_Static_assert(sizeof(struct mill_input) == 128, "mill_input");
_Static_assert(sizeof(struct mill_control) == 120, "mill_control");
_Static_assert(sizeof(struct mill_trial) == 24, "mill_trial");
_Static_assert(offsetof(struct mill_control, j3) == offsetof(struct mill_control, j[3]), "j3");
_Static_assert(offsetof(struct mill_control, m3) == offsetof(struct mill_control, m[3]), "m3");
_Static_assert(LIMIT_OPERATORS_MAX < MILL_IN_LIST, "mill_between");
_Static_assert(sizeof(struct mill_counter) == 88, "mill_counter");
_Static_assert(sizeof(struct mill_slot) == 16, "mill_slot");
_Static_assert(sizeof(struct mill_event) == 80, "mill_event");
_Static_assert(sizeof(struct mill_span) == 16, "mill_span");
_Static_assert(sizeof(struct mill_column) == 16, "mill_column");
_Static_assert(sizeof(struct mill_summaries) == 64, "mill_summaries");
_Static_assert(sizeof(struct mill_period) == 24, "mill_period");
_Static_assert(sizeof(struct mill_time_form) == 24, "mill_time_form");
_Static_assert(sizeof(struct mill_table) == 40, "mill_table");
_Static_assert(sizeof(struct mill_rank) == 40, "mill_rank");
_Static_assert(sizeof(struct mill_place) == 64, "mill_place");
_Static_assert(sizeof(struct mill_message) == 64, "mill_message");
_Static_assert(sizeof(struct mill_sorted) == 24, "mill_sorted");
_Static_assert(sizeof(struct mill_csv_options) == 32, "mill_csv_options");
_Static_assert(sizeof(((struct mill_tee *)0)->origin) / sizeof(uint32_t) == LIMIT_CHUNK_RECORDS_MAX,
               "mill_tee.origin");
