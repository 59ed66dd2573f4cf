/*
 * Settings: the named values that the plan passes to one kind of source, output or stage. The graph
 * carries them without knowing them, so a new kind changes neither the graph nor how it is read.
 *
 * The script's half has checked them (lua/tidemill/api/options.lua). A required setting that is
 * missing, or a setting of the wrong type, is a bug in tidemill, and ends the process.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/memory.h"

enum setting_type { SETTING_NUMBER, SETTING_TEXT, SETTING_FLAG };

struct setting {
    const char *name;
    enum setting_type type;
    double number;    /**< of SETTING_NUMBER; of SETTING_FLAG 0 or 1 */
    const char *text; /**< of SETTING_TEXT */
};

/** Plain data, borrowed from the graph's arena. */
struct settings {
    const struct setting *items;
    uint32_t count;
};

/** Returns a setting that is a whole number, at least 0. The plan must have the setting. */
uint64_t settings_count(const struct settings *s, const char *name);
/** Like settings_count, but returns 0 if the plan lacks the setting. */
uint64_t settings_count_or_zero(const struct settings *s, const char *name);
/** @return NULL if the plan lacks the setting */
const char *settings_text(const struct settings *s, const char *name);
/** @return false if the plan lacks the setting */
bool settings_flag(const struct settings *s, const char *name);

/** Whether both have the same names with the same values. */
bool settings_are_equal(const struct settings *a, const struct settings *b);
/** A copy that lives as long as the arena. */
struct settings settings_copy(const struct settings *s, struct arena *arena);

/** The settings and one more. The list lives as long as the arena; its texts are borrowed. */
struct settings settings_with(const struct settings *s, struct setting more, struct arena *arena);

/** Appends the settings in their stored form. @return 0, MILL_ELIMIT */
int settings_encode(const struct settings *s, struct buffer *into);
/** @param s  out: lives as long as the arena. @return false: the bytes are damaged */
bool settings_decode(struct slice bytes, struct arena *arena, struct settings *s);
