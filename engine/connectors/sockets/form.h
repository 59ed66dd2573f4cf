/*
 * Forms, as browsers and many services post them, and other lists of names and values.
 *
 * The bytes may be anything. Pure. Owner: the caller. All zero is an empty form.
 */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "pipeline/format/coding/recoder.h"

#define FORM_FIELDS_MAX 10000 /* of a body */

struct form_field {
    struct slice name;
    struct slice value;
    uint32_t next; /**< after form_link: the next field with this name; 0: there is none */
    bool is_later; /**< after form_link: an earlier field has this name */
};

struct form {
    struct form_field *fields; /**< in their order; their bytes are in `arena` */
    uint32_t count;
    uint32_t capacity;
    struct arena arena;
};

void form_deinit(struct form *f);
/** Add a copy of a field. */
void form_add(struct form *f, struct slice name, struct slice value);
/** As form_add, but decodes each %XX, and each + as a blank. */
void form_add_encoded(struct form *f, struct slice name, struct slice value);
/** Link the fields that have the same name. */
void form_link(struct form *f);

/** Whether a body is a form. curl and others call JSON a form unless they are told its type, so the
 *  body must look like one too. @param type  the header Content-Type; may be NULL */
bool form_is_body(const char *type, struct slice body);
/** Read a body for which form_is_body holds. @return NULL, or what is wrong with the body */
const char *form_read(struct form *f, const char *type, struct slice body);
/** Append the form as a JSON object of strings, with a list for a name that comes several times. If
 *  its only field is `payload` and begins as JSON does, append that instead, as it is.
 *  @param recoder  converts the names and values; may be NULL */
void form_to_json(struct form *f, struct recoder *recoder, struct buffer *json);
