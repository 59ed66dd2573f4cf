/*
 * Loads a script that ran earlier, only to learn its graph. None of its functions gets a record.
 *
 * @thread any
 */
#pragma once

#include "pipeline/flow/identity.h"
#include "pipeline/script/lua_state.h"
#include "pipeline/script/source_text.h"

struct recalled {
    struct arena arena;
    struct graph graph;
    struct identity_set members; /**< without numbers */
};

/**
 * @param r  all zero. recalled_deinit must follow, also after a failure
 * @param is_foreign  the script has come through a cluster's control topic
 * @return 0, MILL_ESCRIPT, MILL_ELIMIT, MILL_ENOMEM
 */
int recall_script(const struct embedded_module *modules, const struct source_text *script,
                  bool is_foreign, struct recalled *r, struct error *e);
void recalled_deinit(struct recalled *r);
