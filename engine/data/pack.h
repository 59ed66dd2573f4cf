/*
 * Members of msgpack maps, as the control socket sends them: a name and its value.
 */
#pragma once

#include <string.h>

#include "base/ffi.h"

static inline void pack_name(struct buffer *b, const char *name)
{
    mill_pack_string(b, name, strlen(name));
}

static inline void pack_text(struct buffer *b, const char *name, const char *text)
{
    pack_name(b, name);
    pack_name(b, text);
}

static inline void pack_number(struct buffer *b, const char *name, double number)
{
    pack_name(b, name);
    mill_pack_number(b, number);
}
