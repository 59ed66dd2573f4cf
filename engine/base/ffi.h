/*
 * The FFI headers for C: tidemill_ffi.h and the others below have no includes and no
 * macros, because LuaJIT reads them too. Their functions are the program's only exported symbols.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma GCC visibility push(default)
#include "base/changes_ffi.h"
#include "base/key_ffi.h"
#include "base/members_ffi.h"
#include "base/number_ffi.h"
#include "base/summary_ffi.h"
#include "base/tidemill_ffi.h"
/* This header uses the structs of the headers above. */
#include "base/message_ffi.h"
#pragma GCC visibility pop

/* Bits of mill_group.changed. */
#define GROUP_CHANGED 1u  /* `after` is to be written */
#define GROUP_INITIAL 2u  /* else `state` is to be written: the store lacks it in this form */
#define GROUP_OLD     4u  /* `state` has another form than the script's functions know */
#define GROUP_WAITS   8u  /* the group is there only for that form: no function gets it */
#define GROUP_FOLLOWS 64u /* `state` is what the call before it left: mill_state_follow */
