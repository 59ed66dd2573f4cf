/*
 * What the command line asks of the engine besides running a job, as functions of tidemill.engine:
 *
 *     engine.log_as(level, format, script)
 *                                    from now on: error|warn|info|debug, text|json; the name
 *                                    of a script that runs beside others, or nil
 *     engine.log(level, text)
 *     engine.dismiss_doubts()        from now on, no warning about fields that records lack
 *     engine.stored(data, number)    -> {path=, text=, modules=} of a version of the script;
 *                                       or nil, message, exit code
 *     engine.stop(data)              -> exit code, message
 *     engine.backup, check, restore  see command/backups.h
 *     engine.jobs(root)              -> a list of the jobs below a folder (command/job_list.h)
 *     engine.is_folder(path)         -> whether the folder exists
 *     engine.make_folder(path)       -> true; or nil, message, also if it is there already
 *     engine.run_folder(path, options, http)
 *                                    -> exit code, message: runs its scripts (command/folder.h),
 *                                    each in a process that has these options; http may be nil
 *     engine.supervise(parent, folder)
 *                                    from now on this is such a process (command/supervised.h)
 *     engine.is_terminal()           -> whether standard output is a terminal
 *     engine.ask(data, method, fields, on_progress)
 *                                    the answer of a running job (command/ask.h)
 *     engine.diff(data, options)     compares another script with the past (command/diff.h)
 *     engine.now_ms()                -> the machine's time
 *     engine.wait_for_save(paths, read_ms)   -> true, or false: a signal came
 *                                            (change/reload/watch.h)
 *     engine.failpoints()            -> their names; empty except in test builds
 *
 * @thread the main thread
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg tools_functions[];
