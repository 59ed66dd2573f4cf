/*
 * What a rebuild leaves besides the store; repaired.h calls this for it. Its fork has run only a
 * part of the script, so the job keeps its own past, and adds a note and a checkpoint:
 *
 *     C────────C────────┤note C────►    a fork that runs the past goes on from that checkpoint
 *
 * The note has the rows that the rebuild gave each output (PAST_CORRECTIONS), and those that it
 * listed as extra (PAST_LISTED). So the past still tells what the outputs have. The folder of the
 * takeover has:
 *
 *     note, script            the note without those rows, and its script's blob (script.h)
 *     rows/<index>            the corrections
 *     rows/<index>.extra      the listed rows
 *     dead_letters/           of the part that was run, with the new script
 *     ran/dead_letters/       the same with the scripts that ran. The former replace these
 *
 * Each step can be repeated after a kill. Owner: the opener of the data directory.
 */
#pragma once

#include "job/past/batch_record.h"
#include "job/start/job.h"

#define REBUILT_ROWS_FOLDER   "rows"
#define REBUILT_EXTRA_ENDING  ".extra"
#define REBUILT_BEFORE_FOLDER "ran"
/** The member of PAST_CORRECTIONS for dead letters. */
#define REBUILT_LETTERS UINT32_MAX

/** Before the takeover is decided: write its note and script. @return 0, MILL_ENOSPC, MILL_EIO */
int rebuilt_prepare(const struct job *job, struct past_batch *note, struct error *e);
/** Whether a decided takeover is that of a rebuild. */
bool rebuilt_is_waiting(const struct data_folder *d);

/** @param first  the span's first batch. @return 0, MILL_ENOSPC, MILL_EIO, MILL_ESYNC */
int rebuilt_replace_letters(const struct data_folder *d, uint64_t first, struct error *e);
/** The past is closed. @return 0; or an error, after which the job has no past */
int rebuilt_add_note(const struct data_folder *d, struct error *e);
