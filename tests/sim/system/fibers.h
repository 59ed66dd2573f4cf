/*
 * Processes and their threads, in one thread. Each thread is a fiber, which runs until it waits.
 * The seed chooses which one runs next. Time passes only when all of them wait.
 *
 * The fibers of a killed process never run again, and nothing of it is freed.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define NEVER  INT64_MAX
#define MS     INT64_C(1000)
#define SECOND (1000 * MS)

/** What outlasts a process. */
struct machine {
    char name[16];
    int64_t clock_ahead_us;
    struct store *store;       /**< NULL: its disk is new */
    struct store *saved_store; /**< what its last backup has of `store` */
    bool loses_power;          /**< with the next kill */
    struct disks *disks;       /**< what disks_equip has added; or NULL */
};

struct process {
    uint32_t id;
    struct machine *machine;
    enum { PROCESS_RUNS, PROCESS_FROZEN, PROCESS_DEAD } state;
};

/** The part of a fiber that other files use. */
struct fiber {
    struct process *process;
    uint32_t lock_count;
    bool has_ended;                    /**< its address is woken then */
    struct time_context *time_context; /**< the engine has one for each thread */
};

void fibers_open(uint64_t seed);
/** Run fibers and the brokers until this fiber ends. */
void fibers_run(const struct fiber *last);

struct fiber *fiber_start(struct process *p, void *(*run)(void *context), void *context);
/** Outside fibers_run and between fibers, one that belongs to the test and must not wait. */
struct fiber *fiber_self(void);

/** Wait for fiber_wake with this address, or until the time. */
void fiber_wait(const void *channel, int64_t until_us);
void fiber_wake(const void *channel);
void fiber_sleep(int64_t us);
/** By chance, let others run. Processes share a few locks, so one who holds any goes on. */
void fiber_preempt(void);

int64_t now_us(void);
/** 0 to n - 1, from the seed. */
uint32_t random_below(uint32_t n);
int64_t random_between(int64_t least, int64_t most);

static inline bool one_in(uint32_t n)
{
    return random_below(n) == 0;
}
