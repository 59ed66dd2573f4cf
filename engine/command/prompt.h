/*
 * What the prompt of `tidemill repl` asks of the terminal, as functions of tidemill.engine:
 *
 *     engine.clock()                 -> seconds since some moment in the past
 *     engine.terminal_width()        -> columns; 80 if standard output is no terminal
 *     engine.terminal_height()       -> rows; 24 if it is not a terminal
 *     engine.read_key(question)      -> shows a line until a key is pressed, and returns the key's
 *                                       bytes, also for Ctrl-C; nil: no more input
 *     engine.is_interactive()        -> whether a person types: standard input is a terminal, too
 *     engine.names(folder)           -> a list of some names in a folder, in no order
 *     engine.line_editor(history, complete)
 *                                    -> an editor of lines (command/line_editor.h), or nil.
 *     editor:read(prompt)            -> a line; nil: no more input; after Ctrl-C false, and whether
 *                                       the line had text
 *     editor:remember(entry)         adds the entry to the history
 *
 * `history` is a path or nil. complete(text before the cursor) returns what Tab inserts, what Tab
 * shows, and how many characters to remove first. Each may be nil.
 *
 * @thread the main thread
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg prompt_functions[];
