/*
 *     kafka_contract                             all cases on the fake, each with many seeds
 *     kafka_contract CASE SEED                   one of them, with its trace
 *     kafka_contract --list                      the cases for a real broker
 *     kafka_contract CASE NAME BROKER PROXY      one of those; tests/kafka/test_contract.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "contract.h"

#define CASES_MAX 100
#define SEEDS     25

static struct contract_case cases[CASES_MAX];
static size_t case_count;
static const struct contract_case *current;
static uint64_t seed;
static struct fake_kafka_host hooks;

void contract_add(struct contract_case c)
{
    check(case_count < CASES_MAX);
    cases[case_count++] = c;
}

void expect_number(int64_t found, int64_t wanted, const char *what, const char *file, int line)
{
    if (found != wanted) {
        check_failed(text_format("%s == %" PRId64 " (it is %" PRId64 ")", what, wanted, found),
                     file, line);
    }
}

void expect_text(const char *found, const char *wanted, const char *file, int line)
{
    if (strcmp(found, wanted) != 0) {
        check_failed(text_format("\"%s\" == \"%s\"", found, wanted), file, line);
    }
}

bool contract_survives(void (*run)(void))
{
    pid_t child = fork();
    if (child == 0) {
        run();
        _exit(0);
    }
    int status = 0;
    check(child > 0 && waitpid(child, &status, 0) == child);
    return status == 0;
}

static void run_on_fake(void)
{
    venue_open_fake(seed, hooks);
    current->run();
    peers_close();
    fake_kafka_close();
}

static int run_all(void)
{
    int passed = 0;
    int failed = 0;
    for (current = cases; current < cases + case_count; current++) {
        if (!current->is_for_fake) {
            continue;
        }
        for (seed = 1; seed <= SEEDS && contract_survives(run_on_fake); seed++) {
        }
        if (seed > SEEDS) {
            passed++;
        } else {
            failed++;
            printf("FAILED: kafka_contract %s %" PRIu64 "\n", current->name, seed);
        }
    }
    printf("# %d passed, %d failed\n", passed, failed);
    return failed > 0;
}

static void show(const char *line)
{
    puts(line);
}

int main(int count, char **words)
{
    struct error e;
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    check(kafka_load(&e) == 0);
    if (count == 1) {
        return run_all();
    }
    bool lists = strcmp(words[1], "--list") == 0;
    for (const struct contract_case *c = cases; c < cases + case_count; c++) {
        current = strcmp(c->name, words[1]) == 0 ? c : current;
        if (lists && c->is_for_real) {
            puts(c->name);
        }
    }
    if (current != NULL && count == 3 && current->is_for_fake) {
        seed = strtoull(words[2], NULL, 10);
        hooks.trace = show;
        run_on_fake();
    } else if (current != NULL && count == 5 && current->is_for_real) {
        venue_open_real(words[2], words[3], words[4]);
        current->run();
        peers_close();
    } else if (!lists) {
        puts("usage: kafka_contract [CASE SEED | --list | CASE NAME BROKER PROXY]");
        return 2;
    }
    return 0;
}
