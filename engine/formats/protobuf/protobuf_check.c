#include "formats/protobuf/protobuf_check.h"

#include "pipeline/data/utf8.h"

#define HIGH_BITS 0x8080808080808080u

void pb_check_init(struct pb_check *c, const struct pb_type *root)
{
    *c = (struct pb_check){.root = root,
                           .seen = memory_zero(root->field_count + 1, sizeof *c->seen),
                           .chosen = memory_zero(root->oneof_count + 1, sizeof(void *))};
}

void pb_check_deinit(struct pb_check *c)
{
    memory_free(c->seen);
    memory_free(c->chosen);
}

static inline bool is_ascii(struct slice s)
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

/* Read an item of any form, and say what is wrong with it. @return as pb_read_item */
static const char *check_item(struct pb_check *c, const struct pb_type *t, const char *at,
                              const char *end, struct pb_item *item)
{
    at = pb_read_item(at, end, item);
    const struct pb_field *f = pb_field_numbered(t, item->number);
    const char *why = at == NULL ? "the bytes are cut off, or are not Protobuf" : NULL;
    if (f == NULL) {
        c->unknown_in = t;
        c->unknown_number = item->number;
    } else if (at != NULL && item->wire == PB_LENGTH && pb_is_packable(f)) {
        why = is_packed_list(f->wire, pb_bytes(item->value)) ? NULL : "the packed list is cut off";
    } else if (at != NULL && item->wire != f->wire) {
        why = "it was written with another type than the schema has";
    }
    return why != NULL && refuse_field(c, f, why) != 0 ? NULL : at;
}

static int check_inner(struct pb_check *c, const struct pb_field *f, struct slice bytes,
                       uint32_t depth);

/* Inlined twice, so that neither loop asks whether it is the root's. */
__attribute__((always_inline)) static inline int check_fields(struct pb_check *c,
                                                              const struct pb_type *t,
                                                              struct slice bytes, uint32_t depth,
                                                              bool is_root)
{
    const char *end = bytes.data + bytes.size;
    uint32_t required_count = 0; /* of those that came in the usual, ascending order */
    uint32_t last_required = 0;
    for (const char *at = bytes.data, *next = NULL; at < end; at = next) {
        uint8_t tag = (uint8_t)*at;
        const struct pb_field *f = tag < 0x80 ? t->by_low_number[tag >> 3] : NULL;
        struct pb_value v;
        next = f != NULL && f->wire == (tag & 7) ? pb_read_value(at + 1, end, tag & 7, &v) : NULL;
        if (next == NULL) {
            struct pb_item item;
            next = check_item(c, t, at, end, &item);
            if (next == NULL) {
                return MILL_EINVAL;
            }
            v = item.value;
            f = pb_field_numbered(t, item.number);
        }
        if (f == NULL) {
            continue;
        }
        if (f->needs_utf8 && !is_ascii(pb_bytes(v)) && !utf8_is_valid(v.data, v.bits)) {
            return refuse_field(c, f, "the string is not UTF-8");
        }
        if (pb_is_message(f) && check_inner(c, f, pb_bytes(v), depth + 1) != 0) {
            return pb_blame(&c->error, f->name);
        }
        if (f->is_required && f->number > last_required) {
            last_required = f->number;
            required_count++;
        }
        if (is_root) {
            struct pb_seen *seen = &c->seen[f - t->fields];
            *seen = (struct pb_seen){v, c->serial, seen->serial};
            c->chosen[f->oneof] = f;
        }
    }
    c->is_in_doubt |= required_count < t->required_count;
    return 0;
}

static int check_inner(struct pb_check *c, const struct pb_field *f, struct slice bytes,
                       uint32_t depth)
{
    /* An entry of a map may omit its value, which then is an empty message. */
    const struct pb_field *value = pb_is_map(f) ? &f->type->fields[1] : NULL;
    bool has_message = value != NULL && pb_is_message(value);
    if (depth + has_message > LIMIT_PROTOBUF_DEPTH_MAX) {
        return refuse_field(c, NULL, PB_TOO_DEEP);
    }
    c->is_in_doubt |= has_message && value->type->required_count > 0;
    return check_fields(c, f->type, bytes, depth, false);
}

int pb_check_message(struct pb_check *c, struct slice message)
{
    c->serial++;
    c->unknown_in = NULL;
    c->is_in_doubt = false;
    return check_fields(c, c->root, message, 1, true);
}
