/*
 * Writes the keys of an operator as rows {"key":, "value":}, by its form
 * (pipeline/stage/state_form.h). Memory follows the size of a key group.
 *
 * @thread any; nobody writes to the store meanwhile
 */
#pragma once

#include <stdatomic.h>

#include "command/attach/row_file.h"
#include "pipeline/stage/state_form.h"

struct state_rows {
    bool has_details;    /**< add timers and the like, and the keys that have no value */
    atomic_bool is_over; /**< another thread sets it to end the work */
    atomic_int percent;  /**< out */
    uint64_t only_held;  /**< out: keys that were left out, and have records that wait */
};

/** @return 0, also if is_over; as key_reader_next and row_file_add */
int state_rows_write(struct state_rows *r, const struct state_subject *s, struct row_file *file,
                     struct error *e);
