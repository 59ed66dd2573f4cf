/*
 * What the prompt of `tidemill attach` needs beside the job's answers. It adds to tidemill.engine:
 *
 *     past_rows(data, {request =, since =, run_unsafe =})  ->  found, or nil and a message
 *         A fork runs a span with the script of `request` (change/fork/fork.h), which has one step
 *         that is to be seen (compile/steps.lua). That step's rows go into a file of JSON lines. A
 *         row that is not an object is wrapped as the field "tidemill.row". Ctrl-C ends the fork.
 *         found: {folder =, step = the name of the output, rows =, wrapped = those not objects,
 *         batch = the number of the first batch, files = a value that holds the folder until it is
 *         collected, or until files:close()}
 *     rows_folder(data, linked)  ->  files as above and a folder, or nil and a message
 *         The folder is empty, or has links to the files of the folder `linked`.
 *     snapshot(data), tail(data, ...)      see attach/snapshot.h and attach/tail.h
 *     give_way(is_on)                      to the job, during an entry (change/fork/priority.h)
 *     exact_json(msgpack)  ->  JSON, as an import of state reads it
 *     run_command(words)  ->  exit code
 *         This program as a child, on the same terminal. Ctrl-C ends only the child.
 *     change_folder(path)  ->  whether that is the working folder
 *
 * @thread the main thread
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg attach_functions[];
