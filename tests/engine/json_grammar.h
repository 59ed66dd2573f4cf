/*
 * The grammar of JSON (RFC 8259), for tests that ask whether a text has it. Strings may hold any
 * bytes that JSON does not reserve, as data/json/json.h writes them.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/** True when the text is one JSON value and nothing else, not even blanks. */
bool is_json(const char *text, size_t size);
