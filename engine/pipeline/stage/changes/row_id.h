/* A row of a producer, as its ledgers (ledger.h) and its copies (reruns.h) get it. Pure. */
#pragma once

#include "base/bytes.h"

/** In mill_group.row, beside enum mill_row_flag: the row is forgotten after this version. */
#define LEDGER_ROW_FORGOTTEN 0x100u
/** Likewise, with MILL_ROW_AGAIN: it comes with other fields, so no ledger skips it. */
#define LEDGER_ROW_RESTATED 0x200u
/** Likewise: it is a new version, but has the value of the last one. */
#define LEDGER_ROW_SAME 0x400u

struct row_id {
    struct slice bytes; /**< as in the keys of a ledger */
    uint32_t group;     /**< in the chunk, unless the row is gone */
    uint32_t flags;     /**< as in mill_group.row */
};
