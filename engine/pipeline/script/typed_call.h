/*
 * Calls what somebody typed at a prompt. It may take any time, and Ctrl-C (SIGINT) stops it instead
 * of the process. A second Ctrl-C during the same call ends the process: a C function, such as
 * string.find with a pattern that backtracks without end, cannot be stopped.
 *
 * @thread the state's owner. One such call runs at a time in a process
 */
#pragma once

#include "pipeline/script/loading.h"

/** Push a function that works like xpcall(f, handler), for functions without arguments. If it
 *  fails, it returns false, a message, and whether Ctrl-C stopped it. The call has the same memory
 *  limit as a script that is being loaded.
 *  @param g  the guard of the state (script/loading.h) */
void typed_call_push(struct loading_guard *g, lua_State *L);

/**
 * From now on, a SIGINT outside of a call is only noted, and stops the next call. Forgets an
 * earlier one.
 */
void typed_call_note_interrupts(void);
/** Whether that handler of SIGINT is the current one. */
bool typed_call_notes_interrupts(void);
/** Whether a SIGINT was noted. Forgets it. */
bool typed_call_take_interrupt(void);
