/*
 * The files of another job's stream are a *chain*: each name gives the file's size, and the file
 * before it (pipeline/output/files/target.h). A file is begun only after that one, so a file that
 * was deleted unread or cut short is noticed. The known files have all that this needs, so nothing
 * more is stored.
 *
 * A folder with no such name is from another tool, and is not checked. Owner: one source.
 */
#pragma once

#include "connectors/files/source/file_plan.h"
#include "connectors/files/source/file_watch.h"

/** Before a block of the plan's current range is cut: check that its file may be begun.
 *  @return 0, or MILL_EREFUSED */
int file_chain_check(struct file_watch *w, struct file_plan *plan, struct error *e);

/** Before the commit: check that no file was read after a packed one that is damaged. With --once,
 *  which closes the windows, the last file must be readable too.
 *  @return 0, or MILL_EREFUSED */
int file_chain_check_epoch(struct file_watch *w, const struct file_plan *plan, struct error *e);

/** --accept-loss, before the first listing. @return as source_apply_override */
int file_chain_accept_loss(struct file_watch *w, const struct override *c);

/** Keep unread files in the order of their names. A file may have been put back, renamed, or
 *  missed by a listing. Call this before file_registry_finish. */
void file_chain_take_listing(struct file_watch *w);

/** After file_registry_finish: block the files whose names have another size, or no link. Skip the
 *  copies of files that were read.
 *  @return 0; or with --once, MILL_EREFUSED if the last file cannot be read */
int file_chain_check_files(struct file_watch *w, struct error *e);

/** Whether a file of a chain was read to its end, so that it does no harm if it shrinks. */
bool file_chain_is_past(const struct file_watch *w, const struct known_file *f);

/** Returns the name of a listing's last file of a chain, or "". @owns the caller */
char *file_chain_find_end(const struct file_list *list);
/** Drop the files of a chain that come after that one. */
void file_chain_cut(struct file_list *list, const char *end);
