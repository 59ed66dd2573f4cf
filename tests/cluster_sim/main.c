/*
 * The simulation of a cluster (docs/internals/cluster-simulation.md).
 *
 *     cluster_sim [-v | -vv] [-c] [-m MUTANT] SEED [COUNT]       -c: graphs of changing rows
 *     cluster_sim -M       each mutant must be found within 200 seeds
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "model.h"
#include "pipeline/client/kafka.h"
#include "seed.h"
#include "system/lua_stock.h"
#include "testing.h"

#define MUTANT_SEEDS 200
#define ENOUGH_SEEDS 200 /* for all that is counted to happen */
#define REPEAT_EVERY 25  /* such a seed runs twice, and must do the same */
#define SEED_CPU_S   120 /* ends a loop that never waits */

#define COUNTER_NAME(name) #name

static enum trace_level level;

/* Killed instances free nothing, so each seed has its own process. @return whether all is right */
static bool try_seed(uint64_t seed, enum mutant mutant)
{
    char *folder = folder_create();
    *outcome = (struct outcome){0};
    pid_t child = fork();
    check(child >= 0);
    if (child == 0) {
        (void)setrlimit(RLIMIT_CPU, &(struct rlimit){SEED_CPU_S, SEED_CPU_S});
        int rc = chdir(folder);
        check(rc == 0);
        seed_run(seed, level, mutant);
        _Exit(0);
    }
    int status = 0;
    (void)waitpid(child, &status, 0);
    folder_remove(folder);
    if (status != 0 && outcome->failure[0] == '\0') {
        snprintf(outcome->failure, sizeof outcome->failure, "crash: wait status %d", status);
    }
    return status == 0;
}

static bool repeats(uint64_t seed, enum mutant mutant)
{
    uint64_t fingerprint = outcome->fingerprint;
    if (try_seed(seed, mutant) && outcome->fingerprint == fingerprint) {
        return true;
    }
    snprintf(outcome->failure, sizeof outcome->failure, "a second run differs");
    return false;
}

static int report(uint64_t count, uint64_t failed)
{
    printf("# %" PRIu64 " passed, %" PRIu64 " failed\n", count - failed, failed);
    return failed > 0;
}

static int try_seeds(uint64_t first, uint64_t count, enum mutant mutant)
{
    static const char *const names[] = {COUNTERS(COUNTER_NAME)};
    struct outcome all = {0};
    uint64_t failed = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        bool is_repeated = seed % REPEAT_EVERY == 0 && level == TRACE_NONE;
        if (!try_seed(seed, mutant) || (is_repeated && !repeats(seed, mutant))) {
            printf("not ok seed %" PRIu64 ": %s\n", seed, outcome->failure);
            failed++;
        }
        for (int i = 0; i < COUNTER_COUNT; i++) {
            all.counts[i] += outcome->counts[i];
        }
        if (outcome->recovery_us > all.recovery_us) {
            all.recovery_us = outcome->recovery_us;
        }
    }
    for (int i = 0; i < COUNTER_COUNT; i++) {
        printf("%s=%" PRIu64 " ", names[i], all.counts[i]);
    }
    printf("longest_recovery=%" PRId64 "s\n", all.recovery_us / 1000000);
    for (int i = 0; i < COUNTER_COUNT && count >= ENOUGH_SEEDS && failed == 0; i++) {
        if (all.counts[i] == 0) {
            printf("not ok: there were no %s\n", names[i]);
            failed++;
        }
    }
    return report(count, failed);
}

static int try_mutants(void)
{
    uint64_t failed = 0;
    for (enum mutant m = MUTANT_NONE + 1; m < MUTANT_COUNT; m++) {
        uint64_t seed = 1;
        while (seed <= MUTANT_SEEDS && try_seed(seed, m)) {
            seed++;
        }
        struct outcome found = *outcome;
        bool is_found = seed <= MUTANT_SEEDS && try_seed(seed, MUTANT_NONE);
        printf("%s %s, seed %" PRIu64 ": %s\n", is_found ? "ok" : "not ok", mutant_names[m], seed,
               found.failure);
        failed += !is_found;
    }
    return report(MUTANT_COUNT - 1, failed);
}

static enum mutant find_mutant(const char *name)
{
    enum mutant m = MUTANT_NONE;
    while (m < MUTANT_COUNT && strcmp(mutant_names[m], name) != 0) {
        m++;
    }
    return m;
}

int main(int argc, char **argv)
{
    enum mutant mutant = MUTANT_NONE;
    setenv("PWD", "/", 1); /* without it, the engine takes another path */
    setvbuf(stdout, NULL, _IOLBF, 0);
    outcome =
        mmap(NULL, sizeof *outcome, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check(outcome != MAP_FAILED);
    (void)kafka_load(NULL); /* once for all seeds, which report a failure */
    lua_stock_fill();
    for (int option = 0; (option = getopt(argc, argv, "cvm:M")) != -1;) {
        if (option == 'M') {
            return try_mutants();
        }
        model = option == 'c' ? &changes_model : model;
        level += option == 'v' && level < TRACE_REQUESTS;
        mutant = option == 'm' ? find_mutant(optarg) : option == '?' ? MUTANT_COUNT : mutant;
    }
    if (optind == argc || mutant == MUTANT_COUNT) {
        fputs("usage: cluster_sim [-v | -vv] [-c] [-m MUTANT] SEED [COUNT]; or cluster_sim -M\n",
              stderr);
        return 2;
    }
    uint64_t count = optind + 1 < argc ? strtoull(argv[optind + 1], NULL, 10) : 1;
    return try_seeds(strtoull(argv[optind], NULL, 10), count, mutant);
}
