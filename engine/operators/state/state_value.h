/*
 * The stored value of a key of map_with_state:
 *
 *     deadline u64, the type's u64, [extension], state
 *
 *     extension   0xc1 0x00 0x00, flags u8, then for each flag that is set:
 *                 1 latest u64;  2 timeout u64;  4 named timers, as a string (timers.h);
 *                 32 the lead of the timer without a name, u64.
 *                 8: the deadline is a timer's;  16: it is a timeout's
 *     state       msgpack, with its version (pipeline/state/value_version.h). No version is 0
 *
 * Pure. @thread any
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/stage/types/value_type.h"

/** A reload may switch between timer and timeout. Releases before 0.3.0 did not store the kind. */
enum deadline_kind { DEADLINE_UNKNOWN, DEADLINE_OF_TIMER, DEADLINE_OF_TIMEOUT };

/** Times are in ms; 0 means not set. */
struct key_times {
    uint64_t deadline_ms; /**< of the timer without a name, or of a timeout by the clock */
    enum deadline_kind kind;
    uint64_t lead_ms;    /**< of that timer: timers.h */
    uint64_t timeout_ms; /**< of a timeout in event time */
    uint64_t latest_ms;  /**< of the key's records, in the order of arrival */
    struct slice named;  /**< borrowed */
};

extern const struct value_type state_value_type;

struct state_value {
    struct key_times times;
    uint64_t indexed_ms; /**< value_type.indexed_at */
    struct slice state;  /**< with its version; borrowed */
};

/** @return 0, MILL_ECORRUPT */
int state_value_read(struct slice bytes, struct state_value *v, struct error *e);
/** Append everything that precedes the state. The buffer must have room. */
void state_value_begin(const struct key_times *times, uint64_t indexed_ms, struct buffer *into);
