/*
 * What the kernel reports of a folder (inotify), also of a file that grew. It does not report what
 * other machines change, or what is written through a name in another folder (file_list.has_links).
 */
#pragma once

#include <stdbool.h>
#include <sys/inotify.h>

#define FOLDER_EVENTS                                                                              \
    (IN_MODIFY | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF)

/** Whether the folder is on a file system that only this machine writes to. */
bool folder_events_are_all(const char *folder);

/** @param name  of the file in the folder, if event.len is not 0 */
typedef void (*folder_event_fn)(void *context, const struct inotify_event *event, const char *name);
/** Take the events that wait in an inotify instance. @return false: some are missing */
bool folder_events_read(int fd, folder_event_fn fn, void *context);
