#include "operators/state/state_value.h"

#include <string.h>

#include "base/check.h"

enum {
    HAS_LATEST = 1,
    HAS_TIMEOUT = 2,
    HAS_NAMED = 4,
    OF_TIMER = 8,
    OF_TIMEOUT = 16,
    HAS_LEAD = 32,
    FLAGS_END = 64
};

const struct value_type state_value_type = {.indexed_at = sizeof(uint64_t)};

static const char extension[] = {'\xc1', 0, 0};

static void read_extension(struct reader *in, struct key_times *times)
{
    if (reader_left(in) < sizeof extension || memcmp(in->at, extension, sizeof extension) != 0) {
        return;
    }
    (void)reader_bytes(in, sizeof extension);
    uint8_t flags = reader_u8(in);
    times->latest_ms = (flags & HAS_LATEST) != 0 ? reader_u64(in) : 0;
    times->timeout_ms = (flags & HAS_TIMEOUT) != 0 ? reader_u64(in) : 0;
    times->named = (flags & HAS_NAMED) != 0 ? reader_string(in) : times->named;
    times->lead_ms = (flags & HAS_LEAD) != 0 ? reader_u64(in) : 0;
    times->kind = (flags & OF_TIMER) != 0     ? DEADLINE_OF_TIMER
                  : (flags & OF_TIMEOUT) != 0 ? DEADLINE_OF_TIMEOUT
                                              : DEADLINE_UNKNOWN;
    in->failed = in->failed || flags >= FLAGS_END;
}

int state_value_read(struct slice bytes, struct state_value *v, struct error *e)
{
    struct reader in = reader_of(bytes);
    *v = (struct state_value){.times.named = {"", 0}};
    v->times.deadline_ms = reader_u64(&in);
    v->indexed_ms = reader_u64(&in);
    read_extension(&in, &v->times);
    v->state = reader_bytes(&in, reader_left(&in));
    return v->state.size > 0 ? 0
                             : error_set(e, MILL_ECORRUPT, "a state of map_with_state is damaged");
}

void state_value_begin(const struct key_times *times, uint64_t indexed_ms, struct buffer *into)
{
    int flags = (times->latest_ms > 0 ? HAS_LATEST : 0) |
                (times->timeout_ms > 0 ? HAS_TIMEOUT : 0) |
                (times->named.size > 0 ? HAS_NAMED : 0) | (times->lead_ms > 0 ? HAS_LEAD : 0);
    if (times->deadline_ms > 0 && times->kind != DEADLINE_UNKNOWN) {
        flags |= times->kind == DEADLINE_OF_TIMER ? OF_TIMER : OF_TIMEOUT;
    }
    int rc = bytes_add_u64(into, times->deadline_ms);
    rc = rc == 0 ? bytes_add_u64(into, indexed_ms) : rc;
    if (flags != 0) {
        rc = rc == 0 ? buffer_append(into, extension, sizeof extension) : rc;
        rc = rc == 0 ? bytes_add_u8(into, (uint8_t)flags) : rc;
    }
    rc = rc == 0 && times->latest_ms > 0 ? bytes_add_u64(into, times->latest_ms) : rc;
    rc = rc == 0 && times->timeout_ms > 0 ? bytes_add_u64(into, times->timeout_ms) : rc;
    if (rc == 0 && times->named.size > 0) {
        rc = bytes_add_string(into, times->named.data, times->named.size);
    }
    rc = rc == 0 && times->lead_ms > 0 ? bytes_add_u64(into, times->lead_ms) : rc;
    check(rc == 0);
}
