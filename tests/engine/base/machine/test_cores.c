/* Goal: the quota of a cgroup is found wherever a system keeps it. Method: folders that look like
 * /sys/fs/cgroup of a service, and of containers, in both versions. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/machine/cores.h"
#include "base/memory.h"
#include "base/text.h"
#include "testing.h"

static void put(const char *root, const char *name, const char *text)
{
    OWNED char *path = text_path(root, name);
    for (char *at = path + strlen(root) + 1; (at = strchr(at, '/')) != NULL; *at++ = '/') {
        *at = '\0';
        (void)mkdir(path, 0700);
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

static uint32_t quota_of(const char *root, const char *groups)
{
    OWNED char *path = text_path(root, "groups");
    put(root, "groups", groups);
    return cores_quota(path, root);
}

static void the_smallest_quota_above_a_service_counts(void **state)
{
    (void)state;
    char *root = folder_create();
    put(root, "a.slice/b.service/cpu.max", "max 100000\n");
    assert_int_equal(quota_of(root, "0::/a.slice/b.service\n"), UINT32_MAX);
    put(root, "a.slice/cpu.max", "250000 100000\n");
    assert_int_equal(quota_of(root, "0::/a.slice/b.service\n"), 3);
    put(root, "a.slice/b.service/cpu.max", "5000 100000\n");
    assert_int_equal(quota_of(root, "0::/a.slice/b.service\n"), 1);
    assert_int_equal(quota_of(root, "0::/other.slice\n"), UINT32_MAX);
    folder_remove(root);
}

static void a_container_has_its_quota_at_the_root(void **state)
{
    (void)state;
    char *root = folder_create();
    put(root, "cpu/cpu.cfs_period_us", "100000\n");
    put(root, "cpu/cpu.cfs_quota_us", "-1\n");
    assert_int_equal(quota_of(root, "4:cpu,cpuacct:/docker/a\n0::/\n"), UINT32_MAX);
    put(root, "cpu/cpu.cfs_quota_us", "400000\n");
    assert_int_equal(quota_of(root, "5:memory:/\n4:cpu,cpuacct:/docker/a\n0::/\n"), 4);
    assert_int_equal(quota_of(root, "3:cpuset:/docker/a\n"), UINT32_MAX);
    put(root, "cpu.max", "200000 100000\n");
    assert_int_equal(quota_of(root, "0::/\n"), 2);
    folder_remove(root);
}

static void what_cannot_be_read_is_no_quota(void **state)
{
    (void)state;
    char *root = folder_create();
    put(root, "cpu.max", "100000 0\n");
    assert_int_equal(quota_of(root, "\n0\n0:\n0::\n0::/"), UINT32_MAX);
    assert_int_equal(cores_quota("/nowhere", root), UINT32_MAX);
    folder_remove(root);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_smallest_quota_above_a_service_counts),
        cmocka_unit_test(a_container_has_its_quota_at_the_root),
        cmocka_unit_test(what_cannot_be_read_is_no_quota),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
