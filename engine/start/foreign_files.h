/*
 * Files of other users in a data directory. Earlier releases left them when root ran a command.
 */
#pragma once

#include "base/error.h"

/** Look for what this user cannot use, although the directory is theirs.
 *  @return 0; MILL_EREFUSED: the message names it, and the chown that helps */
int foreign_files_check(const char *data, struct error *e);
