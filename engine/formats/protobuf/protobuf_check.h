/*
 * The one pass that each message gets. It checks all items at any depth against the schema, and
 * notes where the fields of the outermost message are. Later steps trust the bytes.
 *
 * Pure. @thread owner only
 */
#pragma once

#include "formats/protobuf/protobuf_schema.h"

/** The last item of a field. */
struct pb_seen {
    struct pb_value value;
    uint64_t serial;   /**< of the last message that had the field */
    uint64_t previous; /**< equal to `serial` if that message had several items of the field */
};

struct pb_check {
    const struct pb_type *root;
    uint64_t serial;                /**< counts the messages, so that `seen` need not be cleared */
    struct pb_seen *seen;           /**< by pb_check_slot */
    const struct pb_field **chosen; /**< by oneof: the field that came last */
    const struct pb_type *unknown_in; /**< a type that had an unknown field; or NULL */
    uint32_t unknown_number;
    /** A required field may be missing. Only pb_json_message can tell, because the parts of a
     * message are merged. */
    bool is_in_doubt;
    struct error error;
};

void pb_check_init(struct pb_check *c, const struct pb_type *root);
void pb_check_deinit(struct pb_check *c);

/** @return 0, or MILL_EINVAL with c->error as for pb_blame */
int pb_check_message(struct pb_check *c, struct slice message);

/** A short tag gives the slot without a look at its field, which the store would wait for. */
static inline uint32_t pb_check_slot(const struct pb_field *f)
{
    return f->number < PB_LOW_NUMBERS ? f->number : PB_LOW_NUMBERS + f->index;
}

/** @param f  of the root. @return NULL if the last message lacks the field */
static inline const struct pb_seen *pb_check_find(const struct pb_check *c,
                                                  const struct pb_field *f)
{
    const struct pb_seen *seen = &c->seen[pb_check_slot(f)];
    return seen->serial == c->serial && (f->oneof == 0 || c->chosen[f->oneof] == f) ? seen : NULL;
}
