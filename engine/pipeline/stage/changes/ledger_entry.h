/*
 * Reads an entry of a ledger (ledger.h): the rows that one row of a producer has become.
 *
 * Pure. @thread any
 */
#pragma once

#include "pipeline/data/key.h"
#include "pipeline/flow/change.h"

/** Reads the rows of an entry, which ascend by their branch, their address and their number. */
struct entry_reader {
    struct reader in;
    struct slice row; /**< empty at the end */
    uint8_t branch;
    uint32_t number; /**< among the rows with its branch and address */
};

static inline struct slice entry_address_in(struct slice row)
{
    struct reader in = reader_of(row);
    return row.size == 0 ? row : change_read_string(&in);
}

static inline int entry_compare_places(uint8_t branch, struct slice row, uint8_t other,
                                       struct slice other_row)
{
    if (branch != other) {
        return branch < other ? -1 : 1;
    }
    struct slice a = entry_address_in(row);
    struct slice b = entry_address_in(other_row);
    return key_compare(a.data, a.size, b.data, b.size);
}

static inline void entry_next_row(struct entry_reader *r)
{
    struct slice last = r->row;
    uint8_t branch = r->branch;
    r->row = (struct slice){"", 0};
    if (reader_left(&r->in) == 0) {
        return;
    }
    r->branch = reader_u8(&r->in);
    r->row = change_read_string(&r->in);
    bool is_same = last.size > 0 && entry_compare_places(branch, last, r->branch, r->row) == 0;
    r->number = is_same ? r->number + 1 : 0;
}

static inline void entry_first_row(struct entry_reader *r, struct slice entry)
{
    reader_init(&r->in, entry.data, entry.size);
    r->branch = entry.size > 0 ? reader_u8(&r->in) : 0;
    r->row = entry.size > 0 ? change_read_string(&r->in) : (struct slice){"", 0};
    r->number = 0;
}
