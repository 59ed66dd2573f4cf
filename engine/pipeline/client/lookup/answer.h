/*
 * What a server has said about one key of a lookup.
 */
#pragma once

#include "base/bytes.h"

enum answer_kind {
    /** The earlier answers have taken LIMIT_ANSWERS_BYTES, or the call was stopped. Ask again. */
    ANSWER_NOT_ASKED,
    ANSWER_FOUND,
    ANSWER_NOT_FOUND,
    ANSWER_FAILED,
};

/** Its texts are borrowed until the next asker_ask. */
struct answer {
    enum answer_kind kind;
    struct slice value; /**< if found: one msgpack value, never nil. An object is a record */
    /* If the key has failed: */
    const char *reason;     /**< one line, without the key */
    bool may_pass;          /**< another try may help */
    bool is_of_server;      /**< any other key would fail too: no connection, a wrong login */
    bool is_forbidden;      /**< either the key or the login; only other keys can tell */
    bool is_page;           /**< ...and it has got a page for people, so the login is more likely */
    int64_t retry_after_ms; /**< the pause that the server asks for, or 0 */
};
