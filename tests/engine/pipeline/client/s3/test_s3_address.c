/* Goal: requests go where AWS and other servers expect them. Method: examples; nothing is sent. */
#include <string.h>

#include "base/text.h"
#include "pipeline/client/s3/s3_address.h"
#include "testing.h"

/* @param wanted  NULL: it is refused */
static void expect(const char *url, struct s3_server server, const char *key, const char *wanted)
{
    struct arena arena = {0};
    struct s3_address a;
    struct error e = {0};
    assert_int_equal(s3_address_find(&a, url, &server, &arena, &e),
                     wanted != NULL ? 0 : MILL_EINVAL);
    assert_null(strstr(e.message, "hunter2"));
    if (wanted != NULL) {
        OWNED char *path = s3_address_path(&a, key);
        OWNED char *whole = text_format("%s%s", a.origin, path);
        assert_string_equal(whole, wanted);
        assert_string_equal(strstr(a.origin, "//") + 2, a.host);
    }
    arena_deinit(&arena);
}

static void without_an_endpoint_it_is_aws(void **state)
{
    (void)state;
    const struct s3_server aws = {.region = "eu-west-3"};
    expect("s3://b/p/", aws, "a =+%2F/c",
           "https://b.s3.eu-west-3.amazonaws.com/p/a%20%3D%2B%252F/c");
    expect("s3://b/p", aws, NULL, "https://b.s3.eu-west-3.amazonaws.com/");
    expect("s3://b.c", aws, "k", "https://s3.eu-west-3.amazonaws.com/b.c/k");
    expect("s3://b", (struct s3_server){.region = "cn-north-1"}, "k",
           "https://b.s3.cn-north-1.amazonaws.com.cn/k");
}

static void an_endpoint_keeps_its_port_and_path(void **state)
{
    (void)state;
    expect("s3://b/p", (struct s3_server){"http://[::1]:9/", "r", false}, NULL, "http://[::1]:9/b");
    expect("s3://b/", (struct s3_server){"https://h/s3/", "r", false}, "k", "https://h/s3/b/k");
    expect("s3://b/p", (struct s3_server){"https://h:9", "r", true}, "k", "https://b.h:9/p/k");
}

static void what_could_lead_to_another_host_is_refused(void **state)
{
    (void)state;
    const char *const urls[] = {"s3://", "s3:///p", "s3://a:hunter2@b", "s3://b#", "s3://..", "b"};
    const char *const endpoints[] = {"h:9", "ftp://h", "http://", "http://a:hunter2@h",
                                     "http://h?a"};
    for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
        expect(urls[i], (struct s3_server){.region = "r"}, "k", NULL);
    }
    for (size_t i = 0; i < sizeof endpoints / sizeof *endpoints; i++) {
        expect("s3://b", (struct s3_server){endpoints[i], "r", false}, "k", NULL);
    }
    expect("s3://b", (struct s3_server){.region = "h/"}, "k", NULL);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_an_endpoint_it_is_aws),
        cmocka_unit_test(an_endpoint_keeps_its_port_and_path),
        cmocka_unit_test(what_could_lead_to_another_host_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
