#include "formats/protobuf/protobuf_check.h"

#include "pipeline/data/utf8.h"

#define HIGH_BITS 0x8080808080808080u

void pb_check_init(struct pb_check *c, const struct pb_type *root)
{
    *c = (struct pb_check){.root = root,
                           .seen = memory_zero(PB_LOW_NUMBERS + root->field_count, sizeof *c->seen),
                           .chosen = memory_zero(root->oneof_count + 1, sizeof(void *))};
}

void pb_check_deinit(struct pb_check *c)
{
    memory_free(c->seen);
    memory_free(c->chosen);
}

static PB_INLINE bool is_ascii(struct slice s)
{
    uint64_t all = 0;
    if (s.size >= 8) {
        memcpy(&all, s.data + s.size - 8, 8);
        for (size_t i = 0; i + 8 < s.size; i += 8) {
            uint64_t word = 0;
            memcpy(&word, s.data + i, 8);
            all |= word;
        }
    } else if (s.size >= 4) {
        all = bytes_get_u32(s.data) | bytes_get_u32(s.data + s.size - 4);
    } else if (s.size > 0) {
        all = (uint8_t)(s.data[0] | s.data[s.size / 2] | s.data[s.size - 1]);
    }
    return (all & HIGH_BITS) == 0;
}

static bool is_packed_list(enum pb_wire wire, struct slice bytes)
{
    const char *at = bytes.data;
    const char *end = at + bytes.size;
    for (struct pb_value v; at != NULL && at < end;) {
        at = pb_read_value(at, end, wire, &v);
    }
    return at != NULL;
}

static int refuse_field(struct pb_check *c, const struct pb_field *f, const char *why)
{
    error_set(&c->error, MILL_EINVAL, ": %s", why);
    return f == NULL ? MILL_EINVAL : pb_blame(&c->error, f->name);
}

static int check_inner(struct pb_check *c, const struct pb_field *f, struct slice bytes,
                       uint32_t depth);

/* A message that is being checked. */
struct level {
    const struct pb_type *type;
    uint32_t depth;
    uint32_t required_count; /* of those that came in the usual, ascending order */
    uint32_t last_required;
};

static inline void note_item(struct pb_check *c, const struct pb_field *f, uint32_t slot,
                             struct pb_value v)
{
    struct pb_seen *seen = &c->seen[slot];
    *seen = (struct pb_seen){v, c->serial, seen->serial};
    if (f->oneof != 0) {
        c->chosen[f->oneof] = f;
    }
}

static const char *find_fault(const struct pb_field *f, const struct pb_item *item)
{
    struct slice bytes = pb_bytes(item->value);
    if (item->wire == PB_LENGTH && pb_is_packable(f)) {
        return is_packed_list(f->wire, bytes) ? NULL : "the packed list is cut off";
    }
    if (item->wire != f->wire) {
        return "it was written with another type than the schema has";
    }
    bool is_good = !f->needs_utf8 || is_ascii(bytes) || utf8_is_valid(bytes.data, bytes.size);
    return is_good ? NULL : "the string is not UTF-8";
}

/* Check an item of any form. @return its end; NULL with c->error */
static const char *check_item(struct pb_check *c, struct level *l, const char *at, const char *end)
{
    struct pb_item item;
    at = pb_read_rare_item(at, end, &item);
    const struct pb_field *f = pb_field_numbered(l->type, item.number);
    if (at != NULL && f == NULL) {
        c->unknown_in = l->type;
        c->unknown_number = item.number;
        return at;
    }
    const char *why =
        at == NULL ? "the bytes are cut off, or are not Protobuf" : find_fault(f, &item);
    if (why != NULL) {
        refuse_field(c, f, why);
        return NULL;
    }
    if (f->is_required && f->number > l->last_required) {
        l->last_required = f->number;
        l->required_count++;
    }
    if (l->depth == 1) {
        note_item(c, f, pb_check_slot(f), item.value);
    }
    return pb_is_message(f) && check_inner(c, f, pb_bytes(item.value), l->depth + 1) != 0 ? NULL
                                                                                          : at;
}

/* The usual items are checked here, and all others by check_item. This is inlined twice, so that
 * the loop for nested messages computes no values. */
static PB_INLINE int check_fields(struct pb_check *c, const struct pb_type *t, struct slice bytes,
                                  uint32_t depth, bool is_root)
{
    struct level level = {.type = t, .depth = depth};
    const char *end = bytes.data + bytes.size;
    for (const char *at = bytes.data; at < end;) {
        uint8_t tag = (uint8_t)*at;
        enum pb_step step = t->steps[tag];
        const char *next = NULL;
        struct pb_value v = {0, at};
        if (step == PB_STEP_VARINT) {
            next = varint_get(at + 1, end, &v.bits);
        } else if (step == PB_STEP_TEXT) {
            next = pb_read_value(at + 1, end, PB_LENGTH, &v);
            next = next != NULL && is_ascii(pb_bytes(v)) ? next : NULL;
        } else if (step == PB_STEP_MESSAGE) {
            next = pb_read_value(at + 1, end, PB_LENGTH, &v);
            if (next != NULL &&
                check_inner(c, t->by_low_number[tag >> 3], pb_bytes(v), depth + 1) != 0) {
                return MILL_EINVAL;
            }
        } else if (step == PB_STEP_OTHER) {
            next = pb_read_value(at + 1, end, tag & 7, &v);
        }
        if (next != NULL && is_root) {
            note_item(c, t->by_low_number[tag >> 3], tag >> 3, v);
        }
        at = next != NULL ? next : check_item(c, &level, at, end);
        if (at == NULL) {
            return MILL_EINVAL;
        }
    }
    c->is_in_doubt |= level.required_count < t->required_count;
    return 0;
}

static int check_inner(struct pb_check *c, const struct pb_field *f, struct slice bytes,
                       uint32_t depth)
{
    /* An entry of a map may omit its value, which then is an empty message. */
    const struct pb_field *value = pb_is_map(f) ? &f->type->fields[1] : NULL;
    bool has_message = value != NULL && pb_is_message(value);
    if (depth + has_message > LIMIT_PROTOBUF_DEPTH_MAX) {
        return refuse_field(c, f, PB_TOO_DEEP);
    }
    c->is_in_doubt |= has_message && value->type->required_count > 0;
    return check_fields(c, f->type, bytes, depth, false) == 0 ? 0 : pb_blame(&c->error, f->name);
}

int pb_check_message(struct pb_check *c, struct slice message)
{
    c->serial++;
    c->unknown_in = NULL;
    c->is_in_doubt = false;
    return check_fields(c, c->root, message, 1, true);
}
