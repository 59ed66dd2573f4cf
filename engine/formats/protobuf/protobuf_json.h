/*
 * Writes a checked message (protobuf_check.h) as JSON, which is how the engine keeps whole records
 * and nested values.
 *
 * The items of a field may lie anywhere in a message, and a nested message may come in several
 * parts. So one pass first links the items of each field into a chain. Then the fields are written
 * in the order of their numbers, and maps in the order of their keys: equal messages give equal
 * texts. Chains live on a stack, which shrinks when their message is written.
 *
 * Most writers put the items in order, so a single pass without chains is tried first.
 *
 * Pure. @thread owner only
 */
#pragma once

#include "formats/protobuf/protobuf_schema.h"

/** All zero at first. Its memory is reused. */
struct pb_json {
    struct slice message;
    struct buffer *into;
    struct pb_link *links;
    uint32_t link_count;
    uint32_t link_capacity;
    struct pb_entry *entries;
    uint32_t entry_count;
    uint32_t entry_capacity;
    struct error error;
};

void pb_json_deinit(struct pb_json *j);

/**
 * @param only  NULL: the whole message. Else a field that is repeated, or is in the message
 * @return 0; or MILL_EINVAL, with j->error as for pb_blame, if a required field is missing or the
 *         buffer is full
 */
int pb_json_message(struct pb_json *j, const struct pb_type *t, struct slice message,
                    const struct pb_field *only, struct buffer *into);
