/*
 * A script, read once: its text, the modules that it required, its arguments. Every Lua state of a
 * job runs this text, so they do not differ if a file changes meanwhile. The store keeps it
 * (start/versions.h), to compare it at the next start and to run it again.
 *
 * Owner: the control thread fills it before any worker starts. Then nothing changes it.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include <lua.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"

struct named_text {
    char *name;
    char *path; /**< of a module; NULL for an argument */
    char *text;
    size_t size;
};

struct named_texts {
    struct named_text *items;
    uint32_t count;
};

struct source_text {
    char *path;      /**< of the script, as the user gave it, for messages */
    char *canonical; /**< absolute, without links, for the store */
    char *text;
    size_t size;
    struct named_texts modules;
    struct named_texts args;      /**< --set */
    struct named_texts overrides; /**< --option */
    struct named_texts allow;     /**< --allow; names only */
    char *fingerprint; /**< of the plan that the first state made (compile/fingerprint.lua);
                        *   NULL: not known */
    char *steps;    /**< operators whose records are to be seen (compile/steps.lua); NULL: none */
    bool is_tested; /**< by its own tests: functions must follow the rules (compile/rules.lua) */
    /** The value of os.time() while the script is loaded. For a stored script, the time when the
     * job got it. 0: not known. */
    double time_ms;
    uint64_t first_epoch; /**< of a stored script: the first epoch that it ran. 0: not known */
    bool lacks_values;    /**< stored without args, overrides and allow, which are not known */
};

/** @param canonical  NULL: the same as path */
void source_text_init(struct source_text *s, const char *path, const char *canonical,
                      struct slice text);
/** Copy what source_text_encode keeps. @param s  out: initialised */
void source_text_copy(struct source_text *s, const struct source_text *of);
void source_text_deinit(struct source_text *s);
/** A local text that is freed at the end of its block. */
#define OWNED_SOURCE_TEXT __attribute__((cleanup(source_text_deinit))) struct source_text
void named_texts_add(struct named_texts *list, const char *name, const char *path,
                     struct slice text);

/** Push the table that tidemill.compile.script takes. Raises an error only if memory is short. */
void source_text_push(lua_State *L, const struct source_text *s);

/** @return a hash of the text and of all modules */
uint64_t source_text_hash(const struct source_text *s);
/** @return a hash of the arguments, and of the values that the functions have captured */
uint64_t source_text_hash_values(const struct source_text *s);

/** @return whether args, overrides and allow of both are known and the same, in any order */
bool source_text_has_values_of(const struct source_text *a, const struct source_text *b);

/** For the store: everything but `path`, `fingerprint`, `steps` and `is_tested`. @return 0, or
 * MILL_ELIMIT */
int source_text_encode(const struct source_text *s, struct buffer *into)
    __attribute__((warn_unused_result));
/** @param s  out: initialised. @return 0, or MILL_ECORRUPT */
int source_text_decode(struct slice bytes, struct source_text *s, struct error *e)
    __attribute__((warn_unused_result));
