/*
 * What a method of the control socket answers, for tests: parts of a msgpack value as text.
 */
#pragma once

#include <stdio.h>

#include "base/text.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "run_world.h"

/** The value of a name in the n-th map of a list. */
static inline struct slice looking_find(struct slice list, uint32_t n, const char *name)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(list.data, list.size, &count);
    struct slice map = {NULL, 0};
    assert_true(n < count);
    for (uint32_t i = 0; i <= n; i++) {
        map = msgpack_next(list, &at);
    }
    return cell_find(map, name);
}

/** The same as text; "" when there is none. */
static inline const char *looking_at(struct slice list, uint32_t n, const char *name)
{
    static char text[4][500];
    static int turn;
    struct mill_cell cell = cell_of_msgpack(looking_find(list, n, name));
    char *result = text[turn++ % 4];
    snprintf(result, sizeof text[0], "%.*s", cell.kind == MILL_STRING ? (int)cell.len : 0,
             cell.kind == MILL_STRING ? cell.ptr : "");
    if (cell.kind == MILL_NUMBER) {
        snprintf(result, sizeof text[0], "%.0f", cell.num);
    }
    return result;
}

/** Open a job in a data directory, and run one epoch. @param once  over all that there is */
static inline void looking_step(struct run *x, bool once, const char *script)
{
    x->data = x->data == NULL ? text_path(x->folder, "data") : x->data;
    x->options = (struct runner_options){
        .job = {.mode = modes[once ? MODE_ONCE : MODE_LIVE], .jit_off = UNDER_TSAN}};
    run_plan(x, "batch = '200ms', workers = 1", script);
    if (run_open(x) != 0 || run_step(x) != 0) {
        fail_msg("%s", x->error.message);
    }
}
