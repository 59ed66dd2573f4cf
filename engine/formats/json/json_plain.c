#include "formats/json/json_plain.h"

#define PLAIN_DEPTH_MAX 32 /* deeper values are for the walk */

_Static_assert(PLAIN_DEPTH_MAX < LIMIT_JSON_DEPTH_MAX, "the record is one more level");

/* @return where the member's value begins, or NULL */
static inline const char *plain_pass_name(const char *at, const char *end)
{
    at = at < end && *at == '"' ? plain_end_of_string(at + 1, end) : NULL;
    if (at == NULL || *at != ':') {
        return NULL;
    }
    return json_pass_sign(at);
}

/* @return where the value of a container's next member or element begins, or NULL */
static inline const char *plain_begin_item(const char *at, const char *end, char closing)
{
    return closing == '}' ? plain_pass_name(at, end) : at;
}

/* A closing bracket is its opening bracket plus 2. */
const char *plain_end_of_container(const char *at, const char *end)
{
    char outer[PLAIN_DEPTH_MAX]; /* the closing brackets of the containers around this one */
    size_t depth = 0;
    char closing = '\0';
    while (at != NULL && at < end) {
        if (*at == '"') {
            at = plain_end_of_string(at + 1, end);
        } else if ((*at | 0x20) != '{') {
            bool is_plain = plain_begins_scalar(*at) && !json_may_be_non_finite(at);
            at = is_plain ? plain_end_of_scalar(at, end) : NULL;
        } else if (depth == PLAIN_DEPTH_MAX) {
            return NULL;
        } else {
            outer[depth++] = closing;
            closing = (char)(*at++ + 2);
            if (*at != closing) {
                at = plain_begin_item(at, end, closing);
                continue;
            }
        }
        for (; at != NULL && at < end && *at == closing && depth > 0; at++) {
            closing = outer[--depth];
        }
        if (at == NULL || depth == 0) {
            return at;
        }
        if (*at != ',') {
            return NULL;
        }
        at = plain_begin_item(json_pass_sign(at), end, closing);
    }
    return NULL;
}
