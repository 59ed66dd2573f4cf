/*
 * Checks every detail of JSON (RFC 8259): for `strict = true`, and for a script's text before it is
 * decoded.
 */
#pragma once

#include <stddef.h>

#include "base/bytes.h"

/**
 * Checks for one value of any kind, perhaps between blanks: UTF-8, at most LIMIT_JSON_DEPTH_MAX
 * deep.
 * @param at  out: the offset of the fault
 * @return NULL, or what is wrong
 */
const char *json_check(struct slice text, size_t *at);

/** Like json_check, for a text that is made UTF-8 later, or is known to be UTF-8. */
const char *json_check_syntax(struct slice text, size_t *at);

/** Whether json_check_syntax accepts a value inside a few objects or arrays. */
bool json_is_valid_within(struct slice text, int containers);
