/* Goal: the settings reach the server, and a missing secret is found before that. Method: a fake.
 */
#include "connectors/http/http_settings.h"
#include "fake_http.h"
#include "testing.h"

static void headers_are_sent_once_their_secret_is_there(void **state)
{
    (void)state;
    struct fake_http server;
    fake_http_start(&server, (const char *[]){"200 OK\n\n", NULL});
    struct setting items[] = {{"http.url", SETTING_TEXT, 0, server.url},
                              {"http.header.a", SETTING_TEXT, 0, "A: ${secret:TIDEMILL_NOT_SET}"}};
    struct settings settings = {items, 2};
    struct arena arena = {0};
    struct http_client *c = NULL;
    assert_int_equal(http_settings_open(&c, &settings, &arena, NULL), MILL_EINVAL);
    items[1].text = "A: b";
    assert_int_equal(http_settings_open(&c, &settings, &arena, NULL), 0);
    assert_int_equal(http_send(c, &(struct http_request){0}, &(struct http_response){0}, NULL), 0);
    http_close(c);
    arena_deinit(&arena);
    fake_http_stop(&server);
    assert_non_null(strstr(server.requests, "\r\nA: b\r\n"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(headers_are_sent_once_their_secret_is_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
