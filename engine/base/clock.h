/*
 * Clocks. Inside the engine a point in time is an int64_t: `_ms` milliseconds since 1970 where
 * users see it (batch times), `_us` microseconds where precision matters. Elapsed time comes
 * from the monotonic clock, never from the machine's.
 *
 * A `struct clock` is handed to whatever asks for the machine's time, so that tests and
 * `--clock virtual` bring their own.
 */
#pragma once

#include <stdint.h>
#include <time.h>

/** What a machine's clocks show at one moment. Only now_ms can jump. */
struct clock_reading {
    int64_t now_ms;
    int64_t since_boot_ms; /**< with the time in which the machine was suspended */
    int64_t awake_ms;      /**< without the suspended time */
    uint64_t boot_id;      /**< readings with the same id count from the same boot; 0: not known */
};

struct clock {
    int64_t (*now_ms)(const struct clock *c);     /**< the machine's time */
    int64_t (*elapsed_us)(const struct clock *c); /**< only differences mean something */
    int64_t fixed_ms;                             /**< what a virtual clock answers */
    /** NULL: the machine is never suspended, and its boot is not known. */
    struct clock_reading (*read)(const struct clock *c);
};

/** The machine's clock. */
extern const struct clock clock_machine;
/** A clock whose machine's time stands still until `fixed_ms` is set. */
struct clock clock_virtual(int64_t start_ms);

int64_t clock_now_ms(const struct clock *c);
int64_t clock_elapsed(const struct clock *c);
struct clock_reading clock_read(const struct clock *c);

/** Microseconds on the monotonic clock; only differences mean something. */
int64_t clock_elapsed_us(void);

/** Nanoseconds on one of the system's clocks, such as a thread's processor time; 0 if it is gone.
 */
int64_t clock_system_ns(clockid_t id);
