/*
 * A stream carries values without the types of their columns. So its reader cannot know that a
 * database holds two spellings of a key equal. This finds the spelling, for a warning.
 * lua/tidemill/formats/stream/keys.lua declares it too.
 *
 * Pure. @thread any
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define SPELLINGS_OF_KIND 16

enum key_kind { KEY_IS_PLAIN, KEY_IS_UUID, KEY_IS_TIME, KEY_IS_ADDRESS, KEY_IS_PADDED };

#pragma GCC visibility push(default)
/** Returns the text's kind times SPELLINGS_OF_KIND, plus the number of its spelling. */
uint32_t mill_stream_spelling(const char *text, size_t size);
#pragma GCC visibility pop
