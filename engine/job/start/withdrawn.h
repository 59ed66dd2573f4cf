/*
 * The texts that a job has gone back from, by `undo` or by itself. Their files are usually still
 * there, and a start or --watch must not take them for something new. A text is forgotten when its
 * file runs with a text that nobody went back to.
 *
 * META "gone_back" -> since u64, then the hash u64 of each text, the newest first.
 *
 * The comparison refuses such a text, and the command line then starts again with the newest stored
 * version. Checking beforehand would make every start open the store twice.
 */
#pragma once

#include "job/start/versions.h"

struct withdrawn {
    uint64_t since; /**< the first epoch that the texts ran; 0: repaired, or not known */
    uint64_t hashes[VERSIONS_KEPT];
    uint32_t count;
};

/** A change from one script to another. */
struct withdrawn_change {
    uint64_t from; /**< hashes of their texts */
    uint64_t to;
    bool goes_back; /**< `from` is withdrawn... */
    uint64_t since; /**< ...and began with this epoch; 0: all that was withdrawn is repaired */
};

/** @param w out: all zero if no text is withdrawn. @return 0, MILL_ECORRUPT, MILL_EIO */
int withdrawn_read(struct store *store, struct withdrawn *w, struct error *e);
bool withdrawn_has(const struct withdrawn *w, uint64_t hash);
/**
 * Update the withdrawn texts in the batch that commits a change.
 * @param to  the script that follows  @return as withdrawn_read
 */
int withdrawn_commit_into(struct store *store, struct store_batch *batch,
                          struct withdrawn_change change, const struct source_text *to,
                          struct error *e);
