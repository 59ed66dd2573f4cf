/*
 * Runs all scripts of a folder, for `tidemill run FOLDER`: each in a process of its own, so that
 * one job's end does not touch the others.
 *
 *     a.lua appears       it is started
 *     a.lua is saved      its process loads it again (run --watch); if it has ended, it is started
 *     a.lua disappears    its process is stopped, as when it is renamed to a.off
 *     a process fails     it is started again after a while (command/child.h)
 *
 * Scripts are files *.lua, but not those that begin with "." or "#", as copies of editors do. What
 * is special about the processes: command/supervised.h.
 */
#pragma once

#include "base/error.h"

struct web_options;

/**
 * Run until SIGINT or SIGTERM, which end all processes with their last epoch. A second signal ends
 * everything at once.
 * @param path  the folder
 * @param arguments  of a process, before its script: the program and its options, and NULL
 * @param http  where to serve the jobs' pages and metrics (command/folder_web.h); or NULL
 * @return 0; MILL_EFAILED: a process has failed at its end; or why the folder cannot be read, or
 *         the address cannot be used
 */
int folder_run(const char *path, char *const *arguments, const struct web_options *http,
               struct error *e);
