/*
 * Ledgers: what each row of a producer has become, so that exactly that can be taken back.
 *
 *     producer ─ (id, new row) ─► loops ─► given rows ─┐
 *              ─ (id, gone) ───────────────────────────┼─► ledger ─► minus the old, plus the new
 *                                              store ──┘             to the reader's shuffle
 *
 * A row's id is its key, its window, and what its producer adds. A producer gives an id at most
 * once in an epoch. The script's functions see only new rows, so they may be impure, or change in a
 * reload.
 *
 * There is a ledger for each producer and each input of a stage that reads its changes
 * (struct graph_ledger). It runs in the producer's task and shard, and is a part of the reader's
 * state:
 *
 *     reader, shard + 0x7a00, slot u8, address, the producer's part of the id
 *         -> for each row: its branch u8, the row as a string of flow/change.h
 *
 * A *refresh* has the producer give all its rows again, and withdraws what it has not given.
 * ledger_note.h says when one is due. Single rows run again when the clock or a side table changes
 * what they become: reruns.h.
 *
 * @thread the host's worker
 */
#pragma once

#include "pipeline/flow/change.h"
#include "pipeline/stage/changes/row_id.h"
#include "pipeline/stage/stage_chunk.h"

/** Open the ledgers of the chunk's stage, and set c->ledgers and c->gives_all. ledgers_close must
 * follow, also after a failure. @return 0, MILL_ECORRUPT, MILL_EIO */
int ledgers_open(struct stage_chunk *c, struct error *e);
/** @param rc  of the stage so far; an error is returned as it is */
int ledgers_close(struct stage_chunk *c, int rc, struct error *e);

/** Whether a row that comes as it came before would reach no reader, and make no dead letter. The
 * caller knows that the functions on the way give the same again. */
bool ledgers_absorb_repeats(const struct stage_chunk *c);

/* The next four do nothing if the stage has no ledgers. */

/** Withdraw a row that is not given in this epoch. @param rest  of its id; may be empty */
int ledgers_withdraw(struct stage_chunk *c, struct slice key, struct change_window window,
                     struct slice rest, struct error *e);
/** The same for a row that has expired: the readers with keeps_forgotten get CHANGE_SETTLED. */
int ledgers_forget_row(struct stage_chunk *c, struct slice key, struct change_window window,
                       struct slice rest, struct error *e);
/** A function has failed, so a row is not given. Its earlier version stands, also in a refresh. */
int ledgers_keep(struct stage_chunk *c, struct slice key, struct change_window window,
                 struct error *e);
/** A key without a window was forgotten, and may begin again in this epoch. Call this before any
 * chunk runs. */
int ledgers_forget(struct stage_chunk *c, struct slice key, struct error *e);
