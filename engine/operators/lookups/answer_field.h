/*
 * Puts an answer into a field of a value. The value's other bytes stay as they are, so a record
 * stays a view, with its order of fields and its digits. Pure.
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"
#include "pipeline/format/decimal_fields.h"

struct answer_field {
    struct slice name;    /**< borrowed */
    struct buffer quoted; /**< the name as JSON */
    struct buffer result;
    struct buffer scratch;
    struct field *decimals; /**< the fields of answers that `types` names */
    uint32_t decimal_count;
    struct buffer typed; /**< an answer with these fields as decimals */
};

/**
 * Take the next name of the setting `decimals`, in which each has a line end.
 * @param names  moves on; may point to NULL. @param name  out: borrows it
 */
bool answer_field_next_typed(const char **names, struct slice *name);

/** @param decimals  that setting, borrowed; or NULL */
void answer_field_init(struct answer_field *f, const char *name, const char *decimals);
void answer_field_deinit(struct answer_field *f);

/**
 * Set the field in a record or a map, replacing a field of that name. Nil stays nil. Any other
 * value v becomes {value = v, NAME = answer}.
 * @param value, answer  msgpack. An empty answer leaves the field out
 * @param parsed  empty, or the parsed fields of a record, of which this field is the first
 * @return borrowed from `value`, or until the next call. A record may have parsed fields
 */
struct mill_cell answer_field_set(struct answer_field *f, struct slice value, struct slice parsed,
                                  struct slice answer);
