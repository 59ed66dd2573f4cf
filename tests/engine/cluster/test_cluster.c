/* Goal: a store is never taken for what it is not. Method: one store, opened with several ids. */
#include "cluster/cluster.h"
#include "cluster_world.h"

/* @param id  NULL: the job runs alone */
static int open_as(struct cluster_world *w, const char *id, uint64_t epoch)
{
    struct data_folder data = {.path = (char[]){"data"}, .store = w->store, .last.number = epoch};
    struct graph graph = {.cluster = {w->settings, id == NULL ? 0 : 4}};
    struct job_options options = {.graph = &graph};
    struct cluster *c = NULL;
    w->settings[3].text = id;
    int rc = cluster_open(&c, &data, &options, (struct source_wakeup){0}, &w->error);
    assert_int_equal(options.share != NULL, rc == 0 && id != NULL);
    cluster_leave(c);
    cluster_close(c);
    return rc;
}

static void the_store_of_a_single_job_joins_no_cluster(void **state)
{
    assert_int_equal(open_as(*state, "c", 3), MILL_EREFUSED);
    assert_int_equal(open_as(*state, NULL, 3), 0);
}

static void the_store_of_an_instance_stays_in_its_cluster(void **state)
{
    assert_int_equal(open_as(*state, "c", 0), 0);
    assert_int_equal(open_as(*state, "c", 3), 0);
    assert_int_equal(open_as(*state, "d", 3), MILL_EREFUSED);
    assert_int_equal(open_as(*state, NULL, 3), MILL_EREFUSED);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(the_store_of_a_single_job_joins_no_cluster),
        CLUSTER_TEST(the_store_of_an_instance_stays_in_its_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
