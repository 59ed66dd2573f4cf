/* Goal: a script takes over only after the drain, and then the one before runs no epoch. Method:
 * agreements on a mock cluster. tests/kafka/test_cluster_reload.py has whole instances. */
#include "cluster/agreement.h"
#include "exchange_world.h"

struct instance {
    struct setting settings[3];
    struct share share;
    struct agreement *agreement;
    bool must_load;
    bool is_decided;
    struct error decision;
};

static const struct source_text next = {
    .canonical = (char[]){"next.lua"}, .text = (char[]){"next"}, .size = 4};

static const struct graph no_graph;
static struct job offered;

static void ring(void *context)
{
    (void)context;
}

static void load(void *context, const struct vote_script *script, bool is_current)
{
    assert_false(is_current);
    assert_string_equal(script->text.text, next.text);
    ((struct instance *)context)->must_load = true;
}

static void on_decided(void *context, const struct error *e)
{
    struct instance *i = context;
    i->is_decided = true;
    i->decision = e != NULL ? *e : i->decision;
}

static void join(struct exchange_world *w, struct instance *i, const char *name, uint32_t shards)
{
    struct error e;
    *i = (struct instance){.settings = {w->kafka->brokers,
                                        {"replicas", SETTING_NUMBER, 0, NULL},
                                        {"session_ms", SETTING_NUMBER, 60000, NULL}}};
    i->share = (struct share){"c", "c", name, .settings = {i->settings, 3}, .shards = shards};
    mock.topic_create(w->kafka->cluster, "c-control", 1, 1);
    struct agreement_calls calls = {{ring, i}, load};
    assert_int_equal(agreement_open(&i->agreement, &i->share, calls, &e), 0);
    assert_int_equal(agreement_begin(i->agreement, w->epochs->driver.job, true, &e), 0);
}

static void offer(struct instance *i)
{
    offered = (struct job){.options = {.source = &next, .basis.round = 1}, .graph = &no_graph};
    agreement_offer(i->agreement, (struct offer){&offered, false, on_decided, i});
}

static void leave(struct instance *i)
{
    agreement_leave(i->agreement);
    agreement_close(i->agreement);
}

static void hear(struct instance *i)
{
    struct error e;
    usleep(1000);
    assert_int_equal(agreement_poll(i->agreement, &e), 0);
}

static void a_script_is_accepted_when_all_records_have_arrived(void **state)
{
    struct exchange_world *w = *state;
    struct instance a;
    struct error e;
    exchange_world_open(w, "messages:count_by_value():to_stdout()");
    kafka_world_send(w->kafka, "in", 0, "ant");
    exchange_world_read(w, 1);
    join(w, &a, "a", SHARDS_ALL);
    offer(&a);
    for (; !a.is_decided; hear(&a)) {
        if (agreement_admit(a.agreement, &w->epochs->driver, 1, &e) == 1 &&
            agreement_is_draining(a.agreement)) {
            exchange_world_step(w);
        }
    }
    assert_true(a.decision.code == 0 && slice_is(buffer_slice(&w->rows), "[\"ant\",1]\n"));
    assert_int_equal(agreement_admit(a.agreement, &w->epochs->driver, 1, &e), 0);

    agreement_swapped(a.agreement, &(struct error){MILL_ESCRIPT, "its first batch fails"});
    while (!agreement_is_draining(a.agreement)) {
        hear(&a);
    }
    assert_string_equal(agreement_current(a.agreement)->fault,
                        "on the instance a, its first batch fails");
    leave(&a);
}

static void the_proposer_hears_why_another_instance_refuses(void **state)
{
    struct instance a;
    struct instance b;
    exchange_world_open(*state, "messages:to_stdout()");
    join(*state, &a, "a", 0x00ff);
    join(*state, &b, "b", 0xff00);
    offer(&a);
    for (; !b.must_load; hear(&a)) {
        hear(&b);
    }
    agreement_loaded(b.agreement, &(struct error){MILL_ESCRIPT, "a file is missing"});
    for (; !a.is_decided; hear(&a)) {
        assert_false(agreement_is_draining(a.agreement));
    }
    assert_string_equal(a.decision.message, "the instance b refuses: a file is missing");
    leave(&a);
    leave(&b);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, exchange_world_begin, exchange_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_script_is_accepted_when_all_records_have_arrived),
        TEST(the_proposer_hears_why_another_instance_refuses),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
