/*
 * A *cut*: all instances drain the repartition topic and wait, so that the changelogs have one
 * consistent state for a backup. Its messages share the control topic with the votes.
 *
 *     BEGIN ─┬─► RESUME, or a round of the vote ─► the cluster goes on
 *            └─► END ────────────────────────────► the cluster never runs an epoch again
 *
 * Only the first message that closes a cut counts. So its sender knows that no instance had gone on
 * before. A message is: u8 0x80, u8 kind, u32 number, u64 sender.
 *
 * A single job has one watermark, but a cluster's later stages lag behind. A job restored with the
 * higher watermark would skip windows, and with the lower one it would repeat some. So the drain of
 * a cut brings all stages to one watermark (DRAIN_ALIGNS).
 *
 * Pure. Owner: the reader of the control topic.
 */
#pragma once

#include "cluster/vote.h"

#define CUT_MESSAGE_BYTES 14

enum cut_kind { CUT_BEGIN = 1, CUT_RESUME, CUT_END };

/** All zero at first. */
struct cut {
    uint32_t number; /**< of the newest cut */
    bool is_open;
    bool is_final;      /**< the cut stays open for ever */
    uint64_t closed_by; /**< the sender of RESUME or END */
};

/**
 * Encode a message that begins the next cut, or closes the open cut.
 * @param sender  0, unless the sender needs to know whether its message has counted
 */
void cut_encode(const struct cut *c, enum cut_kind kind, uint64_t sender,
                char message[CUT_MESSAGE_BYTES]);
/** Apply any message of the control topic, to the cut or to the vote. @return as vote_apply */
bool cut_apply(struct cut *c, struct vote *v, struct slice message);
/** The token of the newest cut's drain. */
uint64_t cut_token(const struct cut *c);
