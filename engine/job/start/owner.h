/*
 * Root acts as the user who owns a data directory. So it leaves no files that the job cannot open,
 * and neither a script nor a link that this user has put there gets the rights of root.
 *
 *     root ── owner_act ──► owner, with a way back ── owner_stay ──► owner
 *          ◄─ owner_leave ─      │        ▲
 *                       owner_reach    owner_return       for a file that root has named
 *
 * Programs that are started meanwhile have no way back. For other users than root, and for jobs of
 * root, these functions do nothing.
 *
 * @thread the main thread. The rights are those of all threads.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "base/error.h"

/** The folder with the data directories of services: $TIDEMILL_SERVICES, or /var/lib/tidemill. */
const char *owner_services(void);

/**
 * Find the job's user: the owner of its store. If there is no store, or root has left a store to a
 * service, it is the owner of the directory.
 * @return false: there is no such directory
 */
bool owner_find(const char *data, uid_t *uid);
/** Return a user's name, or else the user's number. @owns the caller */
char *owner_name(uid_t uid);

/** Take the owner's user id and groups.
 *  @return 0; MILL_EIO: root may not, or the owner cannot get to the directory */
int owner_act(const char *data, struct error *e);
/** Be root again, unless owner_stay was called. */
void owner_leave(void);
/** Give up the ability to become root again, before a script runs. */
void owner_stay(void);
/** Whether root acts as another user. @param uid  out: as whom; may be NULL */
bool owner_current(uid_t *uid);

/**
 * Take root's rights for a path that root has named, unless the owner could make the path lead
 * elsewhere.
 * @return whether the rights were taken. Call owner_return in any case
 */
bool owner_reach(const char *path);
void owner_return(void);
