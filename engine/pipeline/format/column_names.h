/*
 * Names of columns as people write them: "Order ID " and "order id" are one name.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>

#include "base/bytes.h"
#include "pipeline/format/field.h"

struct column_names {
    const struct slice *items;
    uint32_t count;
};

/** Whether two names differ only in letter case (A to Z), blanks around them, and the # of a
 *  comment. */
bool column_names_are_alike(struct slice a, struct slice b);

/** Returns the index of the first name that is alike, or -1. */
int32_t column_names_index(const struct column_names *names, struct slice name);

/** Returns the index of the field with this name, else of the first whose name is alike, or -1. */
int32_t column_names_find(const struct field *fields, uint32_t count, struct slice name);

/**
 * Finds the field that was probably meant: at most two letters, and at most a third of its name,
 * may differ.
 * @return its index; -1 if no field is close enough
 */
int32_t column_names_guess(const struct field *fields, uint32_t count, struct slice name);

/**
 * Write which columns are missing, and which exist:
 *
 *     there is no column "amout"; did you mean "amount"? The columns are "id", "amount"
 *
 * @param into  the text is cut to fit
 * @return how many of its first bytes name the missing columns
 */
size_t column_names_explain(const struct field *fields, uint32_t count,
                            const struct column_names *missing, char *into, size_t size);
