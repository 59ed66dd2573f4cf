/*
 * The simulation (docs/internals/simulation.md).
 *
 *     sim [-v | -vv] [-m MUTANT] KIND SEED [COUNT]     KIND: a name in `kinds`
 *     sim [-v] [-m MUTANT] job FILE                    a case that a failure has left
 *     sim -M KIND                                      each mutant of the kind must be found
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/disk.h"
#include "base/text.h"
#include "kinds.h"
#include "mutants.h"
#include "pipeline/client/kafka.h"
#include "pipeline/script/watchdog.h"
#include "system/fibers.h"
#include "system/lua_stock.h"
#include "testing.h"

#define MUTANT_SEEDS 1000
#define ENOUGH_SEEDS 200 /* for all that is counted to happen */
#define REPEAT_EVERY 25  /* such a seed runs twice, and must do the same */
#define SEED_CPU_S   120 /* ends a loop that never waits */
#define SHRUNK_MAX   3   /* failures of a run: shrinking takes some seconds */

static const struct kind {
    const char *name;
    void (*run)(void);
    enum counter counters[2]; /* the first, and the one after the last */
    enum mutant mutants[2];
    bool is_cut;
} kinds[] = {
    {"job",
     alone_run,
     {COUNT_rows, COUNT_backups},
     .mutants = {MUTANT_FRESH_IS_ENDED, MUTANT_NONE_IS_FINAL}},
    {"cuts", alone_run, {COUNT_rows, COUNT_backups}, .is_cut = true},
    {"cluster",
     cluster_run_events,
     {0, COUNT_power_cuts},
     .mutants = {MUTANT_NO_GENERATION, MUTANT_FRESH_IS_ENDED}},
    {"changes", cluster_run_changes, .counters = {0, COUNT_power_cuts}},
    {"following", cluster_run_following, .counters = {0, COUNT_power_cuts}},
    {"fed", cluster_run_fed, .counters = {0, COUNT_power_cuts}},
    {"copies", .run = copies_run},
    {"syncs",
     syncs_run,
     {COUNT_backups, COUNTER_COUNT},
     .mutants = {MUTANT_NONE_IS_FINAL, MUTANT_COUNT}},
};

static const struct kind *kind;
static enum trace_level level;
static enum mutant mutant;

static bool has_cases(void)
{
    return kind->run == alone_run;
}

/* --- one seed --- */

static void *run_kind(void *unused)
{
    kind->run();
    return unused;
}

/* Functions take no time here, so its thread never runs. */
static void start_watchdog(void)
{
    static struct process idle = {.state = PROCESS_DEAD};
    struct process *own = fiber_self()->process;
    fiber_self()->process = &idle;
    watchdog_start(NULL, NULL);
    fiber_self()->process = own;
}

static void run_child(uint64_t seed, const char *folder)
{
    (void)setrlimit(RLIMIT_CPU, &(struct rlimit){SEED_CPU_S, SEED_CPU_S});
    int rc = chdir(folder);
    check(rc == 0);
    fibers_open(seed);
    trace_open(level);
    cluster_open_brokers(seed, level);
    mutant_use(mutant);
    start_watchdog();
    fibers_run(fiber_start(fiber_self()->process, run_kind, NULL));
    _Exit(0);
}

/* Killed instances free nothing, so each seed has its own process. @return whether all is right */
static bool run_apart_from(uint64_t seed)
{
    char *folder = folder_create();
    *outcome = (struct outcome){0};
    pid_t child = fork();
    check(child >= 0);
    if (child == 0) {
        run_child(seed, folder);
    }
    int status = 0;
    (void)waitpid(child, &status, 0);
    folder_remove(folder);
    if (status != 0 && outcome->failure[0] == '\0') {
        snprintf(outcome->failure, sizeof outcome->failure, "crash: wait status %d", status);
    }
    return status == 0;
}

static bool case_fails(const char *text)
{
    return !run_apart_from(alone_use_case(text));
}

static bool try_seed(uint64_t seed)
{
    if (!has_cases()) {
        return run_apart_from(seed);
    }
    OWNED char *text = alone_make_case(seed, kind->is_cut);
    return !case_fails(text);
}

static bool repeats(uint64_t seed)
{
    uint64_t fingerprint = outcome->fingerprint;
    if (try_seed(seed) && outcome->fingerprint == fingerprint) {
        return true;
    }
    snprintf(outcome->failure, sizeof outcome->failure, "a second run differs");
    return false;
}

static void leave_small_case(uint64_t seed)
{
    OWNED char *text = alone_make_case(seed, kind->is_cut);
    OWNED char *small = alone_shrink_case(text, case_fails);
    OWNED char *path = text_format("%s/seed-%" PRIu64 ".lua", SIM_CASES, seed);
    FILE *file = fopen(path, "we");
    check(file != NULL && fputs(small, file) >= 0 && fclose(file) == 0);
    (void)case_fails(small);
    printf("   shrunk: %s\n   to repeat: tests/sim/run %s -v -m %s job %s\n", outcome->failure,
           SIM_BUILD, mutant_names[mutant], path);
}

/* --- many seeds --- */

static int report(uint64_t count, uint64_t failed)
{
    printf("# %" PRIu64 " passed, %" PRIu64 " failed\n", count - failed, failed);
    return failed > 0;
}

/* @return how many of them are 0, though they should not be */
static uint64_t print_counts(const struct outcome *all, bool are_enough)
{
    uint64_t missing = 0;
    for (enum counter i = kind->counters[0]; i < kind->counters[1]; i++) {
        printf("%s=%" PRIu64 " ", counter_names[i], all->counts[i]);
    }
    printf("longest_recovery=%" PRId64 "s\n", all->recovery_us / SECOND);
    for (enum counter i = kind->counters[0]; i < kind->counters[1] && are_enough; i++) {
        if (all->counts[i] == 0) {
            printf("not ok: there were no %s\n", counter_names[i]);
            missing++;
        }
    }
    return missing;
}

static int try_seeds(uint64_t first, uint64_t count)
{
    struct outcome all = {0};
    uint64_t failed = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        bool is_repeated = seed % REPEAT_EVERY == 0 && level == TRACE_NONE;
        bool is_right = try_seed(seed) && (!is_repeated || repeats(seed));
        for (int i = 0; i < COUNTER_COUNT; i++) {
            all.counts[i] += outcome->counts[i];
        }
        if (outcome->recovery_us > all.recovery_us) {
            all.recovery_us = outcome->recovery_us;
        }
        if (!is_right) {
            printf("not ok seed %" PRIu64 ": %s\n", seed, outcome->failure);
        }
        if (!is_right && ++failed <= SHRUNK_MAX && has_cases() && level == TRACE_NONE) {
            leave_small_case(seed);
        }
    }
    return report(count, failed + print_counts(&all, count >= ENOUGH_SEEDS && failed == 0));
}

static int try_file(const char *path)
{
    OWNED_BUFFER text = {.max = SIZE_MAX / 2};
    struct error e;
    if (disk_read(&disk_real, path, &text, &e) != 0 || buffer_append_byte(&text, '\0') != 0) {
        fprintf(stderr, "%s\n", e.message);
        return 2;
    }
    bool has_failed = case_fails(text.data);
    if (has_failed) {
        printf("not ok: %s\n", outcome->failure);
    }
    return report(1, has_failed);
}

static int try_mutants(void)
{
    uint64_t failed = 0;
    for (enum mutant m = kind->mutants[0]; m < kind->mutants[1]; m++) {
        uint64_t seed = 1;
        for (mutant = m; seed <= MUTANT_SEEDS && try_seed(seed);) {
            seed++;
        }
        struct outcome found = *outcome;
        mutant = MUTANT_NONE;
        bool is_found = seed <= MUTANT_SEEDS && try_seed(seed);
        printf("%s %s, seed %" PRIu64 ": %s\n", is_found ? "ok" : "not ok", mutant_names[m], seed,
               found.failure);
        failed += !is_found;
    }
    return report(kind->mutants[1] - kind->mutants[0], failed);
}

/* --- the command line --- */

static enum mutant find_mutant(const char *name)
{
    enum mutant m = MUTANT_NONE;
    while (m < MUTANT_COUNT && strcmp(mutant_names[m], name) != 0) {
        m++;
    }
    return m;
}

static const struct kind *find_kind(const char *name)
{
    for (const struct kind *k = kinds; k < kinds + sizeof kinds / sizeof *kinds; k++) {
        if (name != NULL && strcmp(k->name, name) == 0) {
            return k;
        }
    }
    return NULL;
}

static void open_parent(void)
{
    setenv("PWD", "/", 1); /* without it, the engine takes another path */
    setvbuf(stdout, NULL, _IOLBF, 0);
    outcome =
        mmap(NULL, sizeof *outcome, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check(outcome != MAP_FAILED);
    (void)kafka_load(NULL); /* once for all seeds, which report a failure */
    if (has_cases()) {
        alone_open();
    }
    if (kind->run != copies_run) {
        lua_stock_fill();
    }
}

int main(int argc, char **argv)
{
    bool tries_mutants = false;
    for (int option = 0; (option = getopt(argc, argv, "vm:M")) != -1;) {
        tries_mutants = tries_mutants || option == 'M';
        level += option == 'v' && level < TRACE_REQUESTS;
        mutant = option == 'm' ? find_mutant(optarg) : option == '?' ? MUTANT_COUNT : mutant;
    }
    kind = find_kind(argv[optind]);
    const char *first = kind == NULL ? NULL : argv[optind + 1];
    if (kind == NULL || (first == NULL) != tries_mutants || mutant == MUTANT_COUNT) {
        fputs("usage: sim [-v | -vv] [-m MUTANT] KIND SEED [COUNT]\n"
              "       sim [-v] [-m MUTANT] job FILE\n"
              "       sim -M job|cluster|syncs\n"
              "KIND: job, cuts, cluster, changes, following, fed, copies, syncs\n",
              stderr);
        return 2;
    }
    open_parent();
    if (tries_mutants) {
        return try_mutants();
    }
    if (has_cases() && !isdigit((unsigned char)*first)) {
        return try_file(first);
    }
    uint64_t count = optind + 2 < argc ? strtoull(argv[optind + 2], NULL, 10) : 1;
    return try_seeds(strtoull(first, NULL, 10), count);
}
