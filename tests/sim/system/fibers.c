#include "system/fibers.h"

#include <errno.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "base/check.h"
#include "base/memory.h"
#include "fake_kafka.h"
#include "pipeline/data/time/time_context.h"
#include "system/wrap.h"
#include "testing.h"
#include "trace.h"

#define FIBERS_MAX   256
#define STACK_BYTES  ((size_t)2 << 20)
#define GUARD_BYTES  ((size_t)64 << 10)
#define SWITCHES_MAX 200000 /* at one moment */

struct coroutine {
    struct fiber fiber;
    void *(*run)(void *context);
    void *context;
    char *stack;
    ucontext_t registers;
};

/* Of a fiber that may still run. */
struct slot {
    struct coroutine *coroutine;
    const struct process *process;
    const void *channel;
    int64_t until_us;
};

static struct machine test_machine = {.name = "test"};
static struct process test_process = {.machine = &test_machine};
static struct coroutine scheduler = {.fiber.process = &test_process};

static struct slot slots[FIBERS_MAX];
static uint32_t slot_count;
static struct slot *running; /* NULL: the scheduler */
static char *spare_stacks[FIBERS_MAX];
static uint32_t spare_count;
static int64_t time_us = 1000 * SECOND; /* the engine takes 0 for "never" */
static struct chance chance;

void fibers_open(uint64_t seed)
{
    chance.state = chance_next(&(struct chance){seed});
}

int64_t now_us(void)
{
    return time_us;
}

uint32_t random_below(uint32_t n)
{
    return chance_below(&chance, n);
}

int64_t random_between(int64_t least, int64_t most)
{
    return least + (int64_t)(chance_next(&chance) % (uint64_t)(most - least + 1));
}

/* --- fibers --- */

struct fiber *fiber_self(void)
{
    return running != NULL ? &running->coroutine->fiber : &scheduler.fiber;
}

WRAP(void, time_context_use, struct time_context *c)
{
    fiber_self()->time_context = c;
    REAL(time_context_use)(c);
}

static void enter(void)
{
    struct coroutine *c = running->coroutine;
    (void)c->run(c->context);
    c->fiber.has_ended = true;
    fiber_wake(&c->fiber);
}

static char *take_stack(void)
{
    if (spare_count > 0) {
        return spare_stacks[--spare_count];
    }
    char *stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    check(stack != MAP_FAILED);
    (void)mprotect(stack, GUARD_BYTES, PROT_NONE);
    return stack;
}

struct fiber *fiber_start(struct process *p, void *(*run)(void *context), void *context)
{
    struct coroutine *c = memory_alloc(sizeof *c);
    *c = (struct coroutine){{.process = p}, run, context, .stack = take_stack()};
    check(slot_count < FIBERS_MAX);
    slots[slot_count++] = (struct slot){c, p, NULL, 0};
    (void)getcontext(&c->registers);
    c->registers.uc_stack = (stack_t){.ss_sp = c->stack, .ss_size = STACK_BYTES};
    c->registers.uc_link = &scheduler.registers;
    makecontext(&c->registers, enter, 0);
    return &c->fiber;
}

void fiber_wait(const void *channel, int64_t until_us)
{
    check(running != NULL);
    int own_errno = errno;
    running->channel = channel;
    running->until_us = until_us;
    (void)swapcontext(&running->coroutine->registers, &scheduler.registers);
    errno = own_errno;
}

void fiber_wake(const void *channel)
{
    for (uint32_t i = 0; i < slot_count; i++) {
        if (slots[i].channel == channel) {
            slots[i].until_us = 0;
        }
    }
}

void fiber_sleep(int64_t us)
{
    fiber_wait(NULL, time_us + us);
}

void fiber_preempt(void)
{
    if (running != NULL && fiber_self()->lock_count == 0 && one_in(64)) {
        fiber_sleep(one_in(32) ? random_between(0, 50 * MS) : 0);
    }
}

/* --- the scheduler --- */

/* @param next_us  lowered to when a fiber is due. @return NULL: none is now */
static struct slot *choose(int64_t *next_us)
{
    uint32_t due[FIBERS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < slot_count; i++) {
        const struct slot *s = &slots[i];
        if (s->process->state == PROCESS_DEAD) {
            slots[i--] = slots[--slot_count];
        } else if (s->process->state == PROCESS_RUNS) {
            due[count] = i;
            count += s->until_us <= time_us;
            *next_us = s->until_us < *next_us ? s->until_us : *next_us;
        }
    }
    return count == 0 ? NULL : &slots[due[random_below(count)]];
}

static void resume(struct slot *s)
{
    struct coroutine *c = s->coroutine;
    running = s;
    time_context_use(c->fiber.time_context);
    (void)swapcontext(&scheduler.registers, &c->registers);
    running = NULL;
    if (c->fiber.has_ended) {
        spare_stacks[spare_count++] = c->stack;
        *s = slots[--slot_count];
    }
}

void fibers_run(const struct fiber *last)
{
    for (uint32_t switches = 0; !last->has_ended;) {
        int64_t next_us = fake_kafka_next_us();
        struct slot *s = NULL;
        if (next_us <= time_us) {
            fake_kafka_advance();
        } else if ((s = choose(&next_us)) == NULL) {
            check(next_us != NEVER);
            time_us = next_us;
            switches = 0;
        } else if (++switches < SWITCHES_MAX) {
            resume(s);
        } else {
            trace_fail("a thread of %s spins", s->process->machine->name);
        }
    }
}
