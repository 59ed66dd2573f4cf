/* Goal: in a fork, a script that ran gets the numbers that it had, and a new one keeps every state
 * that fits, starts the others empty, and finds the job's sources.
 * Method: little graphs, matched against a store and against what the job has today. */
#include "job/start/recorded_match.h"
#include "job/start/state_changes.h"
#include "pipeline/flow/identity_world.h"
#include "pipeline/source/source_past.h"

struct outcome {
    int rc;
    char states[100];
    char sources[100];
    char dropped[100];
    struct error error;
};

/* The store is that of `w`, and the job has `known` today. */
static struct outcome match(struct world *w, const struct identity_set *known,
                            const struct script *s, bool is_as_recorded)
{
    struct outcome o = {.rc = 0};
    struct job *job = memory_zero(1, sizeof *job);
    struct source_text text = {.path = (char[]){"job.lua"}};
    OWNED struct data_folder *data = memory_zero(1, sizeof *data);
    const struct source_recorded recorded = {0};
    job->graph = &s->graph;
    job->data = data;
    job->options = (struct job_options){.mode = modes[MODE_FORK],
                                        .graph = &s->graph,
                                        .source = &text,
                                        .recorded = &recorded,
                                        .known = known,
                                        .is_as_recorded = is_as_recorded};
    record(&w->store, &job->changes.before);
    assert_int_equal(identity_set_of_graph(&s->graph, &job->identities, NULL), 0);
    state_changes_allow(job);
    o.rc = recorded_match(job, &o.error);
    o.rc = o.rc == 0 && !is_as_recorded ? state_changes_decide(job, &o.error) : o.rc;
    struct world seen = {.set = job->identities};
    snprintf(o.states, sizeof o.states, "%s", numbers(&seen, IDENTITY_STATE));
    snprintf(o.sources, sizeof o.sources, "%s", numbers(&seen, IDENTITY_SOURCE));
    for (size_t i = 0, at = 0; i < w->store.count; i++) {
        const struct identity *old = &w->store.items[i];
        if (old->category == IDENTITY_STATE &&
            identity_numbered(&job->identities, IDENTITY_STATE, old->number) == NULL) {
            at += (size_t)snprintf(o.dropped + at, sizeof o.dropped - at, "%s%u", at > 0 ? " " : "",
                                   old->number);
        }
    }
    state_changes_clear(job);
    identity_set_deinit(&job->identities);
    identity_set_deinit(&job->changes.before);
    memory_free(job);
    return o;
}

static void gets(struct world *w, const struct identity_set *known, const struct script *s,
                 const char *wanted, const char *dropped)
{
    struct outcome o = match(w, known, s, false);
    assert_string_equal(o.error.message, "");
    assert_string_equal(o.states, wanted);
    assert_string_equal(o.dropped, dropped);
}

static void states_get(struct world *w, const char *text, const char *wanted, const char *dropped)
{
    struct script s;
    states(&s, text);
    gets(w, &w->store, &s, wanted, dropped);
}

/* The job goes on to another script; `w` stays at the checkpoint. */
static void go_on(const struct world *w, const struct script *s, struct world *today)
{
    *today = (struct world){.store.count = 0};
    record(&w->store, &today->store);
    assert_int_equal(start(today, s), 0);
    identity_set_deinit(&today->set);
}

static void a_new_script_keeps_what_a_reload_would(void **state)
{
    struct world *w = *state;
    accepted(w, "update=a map_with_state", "1new 2new");
    states_get(w, "update=a map_with_state", "1 2", "");
    states_get(w, "update=b map_with_state=c", "1 2", "");
    states_get(w, "update=new update=a map_with_state", "3new 1 2", "");
}

static void a_state_that_is_removed_or_of_another_kind_is_dropped(void **state)
{
    struct world *w = *state;
    accepted(w, "update=a update=b", "1new 2new");
    states_get(w, "update=b", "2", "1");
    states_get(w, "map_with_state=a update=b", "3new 2", "1");
}

static void unnamed_windows_are_told_apart_by_their_sizes(void **state)
{
    struct world *w = *state;
    struct script s;
    begin(&s);
    windows_of(&s, "count", 1000, 1000);
    windows_of(&s, "count", 5000, 5000);
    assert_int_equal(start(w, &s), 0);
    begin(&s);
    windows_of(&s, "count", 2000, 2000);
    windows_of(&s, "count", 5000, 5000);
    gets(w, &w->store, &s, "3new 2", "1");
    windows_of(&s, "count", 1000, 1000);
    gets(w, &w->store, &s, "3new 2 1", "");
}

static void a_version_that_cannot_be_migrated_starts_empty(void **state)
{
    struct world *w = *state;
    struct script s;
    states(&s, "update=a");
    s.operators[1].role = ROLE_STAGE;
    s.stages[0].version = 1;
    assert_int_equal(start(w, &s), 0);
    s.stages[0].version = 2;
    gets(w, &w->store, &s, "2new", "1");
    s.stages[0].migrates = MIGRATES_NEXT;
    gets(w, &w->store, &s, "1", "");
}

static void a_name_that_came_after_the_checkpoint_is_followed(void **state)
{
    struct world *w = *state;
    struct world today;
    struct script s;
    accepted(w, "update=a", "1new");
    states(&s, "update=b<a update=later");
    go_on(w, &s, &today);
    states(&s, "update=b update=c<later");
    gets(w, &today.store, &s, "1 3new", "");
    identity_set_deinit(&today.store);
}

static void a_source_has_the_jobs_number_or_is_refused(void **state)
{
    struct world *w = *state;
    struct world today;
    struct script s;
    begin(&s);
    source_of(&s, "files=first", "a");
    assert_int_equal(start(w, &s), 0);
    source_of(&s, "files=skipped", "b");
    source_of(&s, "files=third", "c");
    go_on(w, &s, &today);
    begin(&s);
    source_of(&s, "files=third", "c");
    assert_string_equal(match(w, &today.store, &s, false).sources, "3");
    source_of(&s, "files=first", "elsewhere");
    struct outcome o = match(w, &today.store, &s, false);
    assert_int_equal(o.rc, MILL_EREFUSED);
    assert_non_null(strstr(o.error.message, "the job has not read elsewhere"));
    begin(&s);
    source_of(&s, "files", "d");
    assert_int_equal(match(w, &today.store, &s, false).rc, MILL_EREFUSED);
    identity_set_deinit(&today.store);
}

static void a_script_that_ran_gets_what_was_decided_then(void **state)
{
    struct world *w = *state;
    struct world then = {.store.next_number = 7};
    struct script s;
    accepted(w, "update=a", "1new");
    states(&s, "update=a");
    assert_int_equal(start(&then, &s), 0);
    struct outcome o = match(w, &then.store, &s, true);
    assert_string_equal(o.states, "7new");
    assert_string_equal(o.dropped, "1");
    states(&s, "update=a update=more");
    assert_int_equal(match(w, &then.store, &s, true).rc, MILL_EREFUSED);
    identity_set_deinit(&then.store);
    identity_set_deinit(&then.set);
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, begin_world, end_world)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_new_script_keeps_what_a_reload_would),
        WORLD_TEST(a_state_that_is_removed_or_of_another_kind_is_dropped),
        WORLD_TEST(unnamed_windows_are_told_apart_by_their_sizes),
        WORLD_TEST(a_version_that_cannot_be_migrated_starts_empty),
        WORLD_TEST(a_name_that_came_after_the_checkpoint_is_followed),
        WORLD_TEST(a_source_has_the_jobs_number_or_is_refused),
        WORLD_TEST(a_script_that_ran_gets_what_was_decided_then),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
