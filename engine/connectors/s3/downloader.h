/*
 * Threads that list a bucket and copy its objects, so that the coordinator never waits for the
 * network. They try a request again until it works, and warn meanwhile. Copies are fetched side by
 * side, and taken in the order in which they were asked for. Each answer rings the wakeup.
 *
 * Owner: one source.  @thread the coordinator's
 */
#pragma once

#include "connectors/s3/object_copy.h"
#include "pipeline/source/files/file_list.h"
#include "pipeline/source/source.h"

struct downloader;

/** @param is_new  the source was never listed, so a bucket that refuses is the script's mistake
 *  @return as s3_open */
int downloader_open(const struct source_options *o, bool is_new, struct downloader **result,
                    struct error *e);
/** Removes the copies that were not taken. Does nothing for NULL. */
void downloader_close(struct downloader *d);
void downloader_set_wakeup(struct downloader *d, struct source_wakeup wakeup);

/** @return 0, or why the downloader has given up, which ends the job */
int downloader_check(struct downloader *d, struct error *e);
bool downloader_find_outage(const struct downloader *d, struct outage *found);

/** @return false if the previous listing was not taken yet */
bool downloader_ask_list(struct downloader *d);
/** @param list  out. @owns the caller  @param at_us  out: when it was complete
 *  @return false if no listing is complete yet */
bool downloader_take_list(struct downloader *d, struct file_list *list, int64_t *at_us);

/** Name an object that was read, to try when another is refused. No copy may be asked for just now.
 *  @param key  is copied; NULL: there is none */
void downloader_set_witness(struct downloader *d, const char *key);
/** Whether another copy may be asked for. */
bool downloader_has_room(const struct downloader *d);
/** @param copy  taken */
void downloader_ask_copy(struct downloader *d, struct object_copy copy);
/** The oldest copy that was asked for. @param copy  out. @owns the caller
 *  @param why  out: code 0; MILL_ENOENT: the object is gone; else the server refuses this
 * object
 *  @return false if that copy is not complete yet */
bool downloader_take_copy(struct downloader *d, struct object_copy *copy, struct error *why);
/** Remove a copy that was taken; on some disks that takes milliseconds. @param path  taken */
void downloader_remove_copy(struct downloader *d, char *path);
