/*
 * A descriptor set (protoc --descriptor_set_out): what it declares, and the parts of a declaration.
 * protobuf_schema.c builds types from these. A pb_set borrows the set's bytes.
 *
 * Pure. @thread owner only
 */
#pragma once

#include "base/error.h"
#include "base/memory.h"
#include "formats/protobuf/protobuf_wire.h"

#define PB_NAME_BYTES_MAX 1024

/* The numbers of fields in descriptor.proto. */
enum { D_NAME = 1, D_SET_FILE = 1, D_ENUM_VALUE_NUMBER = 2 };
enum { D_FILE_PACKAGE = 2, D_FILE_MESSAGE = 4, D_FILE_ENUM = 5, D_FILE_SYNTAX = 12 };
enum { D_MEMBER = 2, D_NESTED_MESSAGE = 3, D_NESTED_ENUM = 4, D_MESSAGE_OPTIONS = 7 };
enum { D_FILE_EXTENSION = 7, D_NESTED_EXTENSION = 6, D_EXTENDEE = 2, D_EXTENSION_RANGE = 5 };
enum { D_NUMBER = 3, D_LABEL, D_KIND, D_TYPE_NAME, D_DEFAULT, D_FIELD_OPTIONS, D_ONEOF };
enum { D_OPTION_MESSAGE_SET = 1, D_OPTION_PACKED = 2, D_OPTION_MAP_ENTRY = 7 };
enum { D_LABEL_REQUIRED = 2, D_LABEL_REPEATED = 3 };

/** A field that is declared outside its message. */
struct pb_declared_extension {
    struct slice name;
    struct slice full_name; /**< with its scope; a NUL follows */
    uint32_t number;
    struct slice bytes;
    struct slice syntax;
    struct pb_declared_extension *next;
};

/** A message or an enum; or a file, as the scope of these. */
struct pb_declaration {
    struct slice name; /**< with its scope; a NUL follows */
    struct slice bytes;
    struct slice syntax;
    bool is_enum;
    const struct pb_declaration *scope;
    uint32_t depth;                           /**< 0: a file */
    uint32_t index;                           /**< among the messages of its scope */
    struct pb_declared_extension *extensions; /**< of this message, in the order of the set */

    /* protobuf_schema.c sets these while it builds the types. */
    uint32_t first_value;        /**< of an enum */
    struct pb_type *type;        /**< NULL: nothing uses it yet */
    struct pb_declaration *next; /**< in a list of types to build */
};

/** All zero: ready for pb_set_read. The first failure of any function sticks in `error`. */
struct pb_set {
    struct arena arena;
    struct pb_declaration **all; /**< sorted by name */
    uint32_t count;
    uint32_t capacity;
    struct pb_declared_extension *unattached; /**< while it is read */
    struct error error;
};

void pb_set_read(struct pb_set *s, struct slice set);
void pb_set_deinit(struct pb_set *s);
/** @param name  with its scope  @return or NULL */
struct pb_declaration *pb_set_find(const struct pb_set *s, struct slice name);

/** Unless a condition holds, the set is damaged. @return whether there was no failure so far */
bool pb_expect(struct pb_set *s, bool condition);
/** Take the next part with this number off the bytes of a declaration. @return false: no more */
bool pb_next_part(struct pb_set *s, struct slice *rest, uint32_t number, enum pb_wire wire,
                  struct pb_value *value);
struct slice pb_text_part(struct pb_set *s, struct slice bytes, uint32_t number);
uint32_t pb_number_part(struct pb_set *s, struct slice bytes, uint32_t number, uint32_t absent);
/** A text that may go into JSON and into messages as it is. */
struct slice pb_name_part(struct pb_set *s, struct slice bytes, uint32_t number);

/** For qsort, of pointers to fields and to declarations, which both begin with their name. */
int pb_compare_named(const void *a, const void *b);
