/*
 * sim SEED [COUNT]: simulates COUNT seeds from SEED on (sim.h). Prints the seeds that fail, each
 * with what is wrong and a trace of its operations, and how many passed. `sim -v SEED` traces.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/memory.h"
#include "sim.h"

#define LIVES_MAX  12
#define TRACES_MAX 3 /* that are printed: they are long */

/* For whoever ends the process in the middle of a seed: check(), a sanitizer. */
static uint64_t running_seed;

void sim_fail(struct sim *s, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(s->why, sizeof s->why, format, args);
    va_end(args);
    longjmp(s->failed, 1);
}

void sim_note(struct sim *s, const char *format, ...)
{
    char line[512];
    va_list args;
    va_start(args, format);
    int size = vsnprintf(line, sizeof line, format, args);
    va_end(args);
    size = size < (int)sizeof line ? size : (int)sizeof line - 1;
    uint64_t parts[2] = {s->fingerprint, hash_bytes(line, (size_t)size)};
    s->fingerprint = hash_bytes(parts, sizeof parts);
    if (s->is_traced) {
        printf("   %4" PRIu64 " %s\n", s->operations, line);
    }
}

uint32_t sim_below(struct sim *s, uint32_t n)
{
    return chance_below(&s->chance, n);
}

bool sim_maybe(struct sim *s, uint32_t percent)
{
    return sim_below(s, 100) < percent;
}

static struct sim *create(uint64_t seed, bool is_traced)
{
    struct sim *s = memory_zero(1, sizeof *s);
    s->seed = seed;
    s->chance.state = seed;
    s->is_traced = is_traced;
    s->fake = fake_disk_create(seed + 1);
    s->memory = store_create_memory();
    s->store_id = chance_next(&s->chance);
    s->clock_ms = 1700000000000 + sim_below(s, 100000);
    s->epochs = memory_zero(SIM_EPOCHS_MAX, sizeof *s->epochs);
    buffer_init(&s->given, 16 * MIB);
    sim_faults_open(s);
    sim_job_make(s);
    /* The data directory is where the store is: as safe as that. */
    int rc = disk_make_folder(&s->fake_disk, "data", NULL);
    rc = rc == 0 ? disk_sync_folder(&s->fake_disk, "/", NULL) : rc;
    check(rc == 0);
    return s;
}

static void destroy(struct sim *s)
{
    sim_misuse_end(s);
    fake_disk_destroy(s->fake);
    store_close(s->memory);
    buffer_deinit(&s->given);
    memory_free(s->epochs);
    memory_free(s->deliveries);
    memory_free(s);
}

static void live(struct sim *s, bool is_last)
{
    sim_faults_choose(s, is_last);
    s->calm_lives = is_last ? s->calm_lives + 1 : 0;
    sim_process_run(s, is_last);
    sim_note(s, "%s",
             s->end == SIM_CRASHED  ? "crashed"
             : s->end == SIM_FAILED ? "failed"
                                    : "stopped");
    if (is_last && s->end != SIM_STOPPED) {
        sim_fail(s, "without faults it did not come to its end");
    }
    if (!is_last) {
        sim_faults_crash(s);
    }
}

/* Lives that end somehow, then one without faults, to the end, and one that finds nothing to do. */
static void run_lives(struct sim *s)
{
    uint32_t lives = 1 + sim_below(s, LIVES_MAX);
    for (uint32_t i = 0; i < lives; i++) {
        live(s, false);
        sim_misuse(s);
        if (sim_maybe(s, 25)) {
            sim_job_change(s);
        }
    }
    live(s, true);
    uint32_t deliveries = s->delivery_count;
    uint64_t epochs = s->epoch_count;
    live(s, true);
    if (deliveries != s->delivery_count || epochs != s->epoch_count) {
        sim_fail(s, "a start without new input did something");
    }
}

/* @return whether all held; the fingerprint of what happened */
static bool run_seed(uint64_t seed, bool is_traced, uint64_t *fingerprint)
{
    struct sim *volatile s = create(seed, is_traced);
    running_seed = seed;
    if (setjmp(s->failed) != 0) {
        *fingerprint = s->fingerprint;
        printf("%s%s\n", is_traced ? "   failed: " : "   ", s->why);
        return false; /* what it had is not given back: it may be in any state */
    }
    run_lives(s);
    sim_copies(s);
    *fingerprint = s->fingerprint;
    destroy(s);
    return true;
}

static void on_abort(int number)
{
    char text[64];
    int size =
        snprintf(text, sizeof text, "not ok seed %" PRIu64 ": signal %d\n", running_seed, number);
    (void)!write(STDOUT_FILENO, text, (size_t)size);
    signal(number, SIG_DFL);
    raise(number);
}

/* Every seed once; now and then twice, to see that it goes the same way. */
static bool try_seed(uint64_t seed)
{
    static uint32_t traces;
    uint64_t first = 0;
    uint64_t second = 0;
    bool passed = run_seed(seed, false, &first);
    if (!passed) {
        printf("not ok seed %" PRIu64 "\n", seed);
    }
    if (!passed && traces++ < TRACES_MAX) {
        (void)run_seed(seed, true, &second);
    } else if (seed % 64 == 0) {
        (void)run_seed(seed, false, &second);
    }
    if (second != 0 && second != first) {
        printf("not ok seed %" PRIu64 ": it went another way the second time\n", seed);
        passed = false;
    }
    return passed;
}

static void drop_line(void *context, enum log_level level, const char *line)
{
    (void)context;
    (void)level;
    (void)line;
}

int main(int argc, char **argv)
{
    bool is_traced = argc > 1 && strcmp(argv[1], "-v") == 0;
    if (argc < 2 + is_traced) {
        fprintf(stderr, "sim [-v] SEED [COUNT]\n");
        return 2;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    log_to(drop_line, NULL, LOG_ERROR); /* servers are down all the time */
    signal(SIGABRT, on_abort);
    signal(SIGSEGV, on_abort);
    uint64_t seed = strtoull(argv[1 + is_traced], NULL, 10);
    uint64_t count = argc > 2 + is_traced ? strtoull(argv[2 + is_traced], NULL, 10) : 1;
    uint64_t failed = 0;
    for (uint64_t i = 0; i < count; i++) {
        uint64_t fingerprint = 0;
        failed += is_traced ? !run_seed(seed + i, true, &fingerprint) : !try_seed(seed + i);
    }
    printf("# %" PRIu64 " passed, %" PRIu64 " failed\n", count - failed, failed);
    return failed == 0 ? 0 : 1;
}
