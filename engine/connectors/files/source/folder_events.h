/*
 * Whether anything has changed in a folder, also a file that grew. The kernel reports it (inotify),
 * so a large folder without changes need not be listed again.
 *
 * The kernel does not report what other machines change, or what is written through a name in
 * another folder. There this cannot be used (folder_events_open, file_list.has_links).
 *
 * Owner: one file watch.
 */
#pragma once

#include <stdbool.h>
#include <sys/inotify.h>

#define FOLDER_EVENTS                                                                              \
    (IN_MODIFY | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF)

/** Whether the folder is on a file system that only this machine writes to. */
bool folder_events_are_all(const char *folder);

struct folder_events; /* opaque */

/** Begin to watch. @return NULL: this folder cannot be watched, or not reliably */
struct folder_events *folder_events_open(const char *folder);
/** Does nothing for NULL. */
void folder_events_close(struct folder_events *w);

/** True when something happened since the last call, or may have: then list the folder. */
bool folder_events_take(struct folder_events *w);
