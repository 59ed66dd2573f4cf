/*
 * Turns the rows of to_redis into commands. For the types that keep a value by key, only the last
 * row of each key gives one. Pure. The settings:
 *
 *     key   the name in Redis; for the type "string", the start of the names
 *     type  missing: "hash" for pairs, "list" for records
 *     ttl   in ms. Each string expires on its own; with the other types, `key` does
 */
#pragma once

#include "pipeline/data/keyset.h"
#include "pipeline/flow/settings.h"

struct redis_command {
    struct slice words[5];
    uint32_t count;
    bool removes;
};

struct commands {
    struct redis_command *items;
    uint32_t count;
    const char *needed_type; /**< that `key` must have, as TYPE names it; NULL: any will do */
    uint32_t last;           /**< the item of the row that was added last */
    size_t word_max; /**< the owner may set the bytes that Redis takes for a name or value */
    struct redis_command expiry; /**< follows the rows of a transaction, unless it has no words */

    uint32_t capacity;
    const struct redis_type *type;
    struct slice key;
    struct slice ttl;
    char ttl_digits[24];
    bool is_keyed;
    struct keyset names;
    struct buffer name;
    struct buffer scratch;
    struct arena arena;
};

/** `c` must not move. @param settings  borrowed  @param is_keyed  the rows are pairs */
void commands_init(struct commands *c, const struct settings *settings, bool is_keyed);
void commands_deinit(struct commands *c);
void commands_clear(struct commands *c);

/** Returns the command that removes a field, a member or a string. It borrows the name. */
struct redis_command commands_removal_of(const struct commands *c, struct slice name);
/** How to read back what a command of a type with keys writes or removes. */
struct commands_reading {
    struct redis_command get;
    struct slice name;
    struct slice value; /**< empty for a removal */
    bool is_score;      /**< Redis gives the value back in its own spelling */
};
struct commands_reading commands_reading_of(const struct commands *c,
                                            const struct redis_command *command);
/** Whether the type keeps whole rows one after the other, and not a value by key. */
bool commands_append(const struct commands *c);
/** @param row  of the format "rows"  @return NULL, or why Redis would refuse it */
const char *commands_add(struct commands *c, struct slice row);
bool commands_are_full(const struct commands *c);
