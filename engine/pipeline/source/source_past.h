/*
 * Reading input again: a source notes what a batch has read, and a fork reads the same from that
 * note.
 *
 *     the job   source_begin_run ─► source_block_done* ─► source_end_run ─► source_record
 *     a fork    source_feed(section) ─► plan ─► next_block* ─► ...  as with any source
 *
 * The note is called a *section*. A section has the blocks with their boundaries, where each
 * partition stood afterwards, and how the bytes are found and recognized. It does not have the
 * bytes: files and topics are read where they are, and receiver logs are moved to the past in place
 * of being deleted. A section can be read without any earlier section. While a source is
 * silent, its sections are equal.
 *
 * A *recorded source* is opened by source_open with `source_options.recorded`. It touches nothing
 * of the job that runs: it has no listener, starts no program, reports to no group, and neither
 * loads nor commits a position. No receiver may be opened for it. Its plan is all that it was fed,
 * whatever `bytes_max` is, and it hands out each block at once.
 *
 * @thread the coordinator's
 */
#pragma once

#include "base/buffer.h"
#include "pipeline/source/source.h"

/* --- in the job --- */

/** Append the section of the running batch. Reads only the notes, since the source may get new
 *  input meanwhile. A recorded source gives what it was fed.
 *  @return 0, MILL_ELIMIT  @thread as source_ops.commit_into, too */
int source_record(struct source *s, struct buffer *section);

/** Call this before a run of a batch hands out any block. @param is_noted  source_record may
 *  follow */
void source_begin_run(struct source *s, bool is_noted);
/** Call this in place of source_ops.block_done. */
void source_block_done(struct source *s, const struct source_block *block,
                       const struct source_done *done);
/** Notes where the partitions stand, unless that is noted already. Every block handed out is
 *  done. */
void source_end_run(struct source *s);
/** Call this in place of source_ops.each_partition. The first answer in a run is recorded, and
 *  later calls repeat it. */
void source_each_partition(struct source *s, source_partition_fn fn, void *context);
/** Does nothing for NULL. */
void source_close(struct source *s);

/* --- in a fork, or a command --- */

/** source_options.recorded. All fields are borrowed. */
struct source_recorded {
    const char *kept;     /**< past/received of the job */
    const char *received; /**< the job's own folder of receiver logs */
    const char *scratch;  /**< a folder of this process on the same disk, for links to log files and
                               for files that are unpacked. The owner removes it */
};

/**
 * Give a recorded source the input of its next batch, before the batch is planned. Without this
 * call, or with an empty section, the batch has no input and no partitions. The section is copied.
 * @return 0, MILL_ECORRUPT. If the input is gone, next_block fails with MILL_ENOENT; if its bytes
 *         have changed, next_block or source_prepare fails. The messages are those of source_check
 */
int source_feed(struct source *base, struct slice section, struct error *e);

/** Tells whether recorded batches can still be read. It remembers what it has found, so asking for
 *  each batch of a day is quick. Relative paths are taken from the working folder. */
struct source_checker;

/** @owns the caller, until source_checker_close */
struct source_checker *source_checker_open(const struct source_recorded *where);
void source_checker_close(struct source_checker *c);

/**
 * A change in the middle of a file is only noticed when the batch is read.
 * @param s  the recorded source that the section is for. It may be NULL: then no server is asked,
 *           and a topic counts as whole
 * @return 0; MILL_ENOENT: not all of its input is there ("in/a.log is gone, and no file of in/ has
 *         its content"); MILL_ECORRUPT; or why a server or a file cannot be asked
 */
int source_check(struct source_checker *c, struct source *s, struct slice section, struct error *e);
