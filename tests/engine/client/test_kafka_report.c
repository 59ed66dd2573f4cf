/*
 * Only an answer of the broker is a refusal; a connection that breaks during the login is not.
 */
#include "client/kafka_report.h"
#include "testing.h"

static void a_broken_connection_is_not_a_refusal(void **state)
{
    (void)state;
    assert_non_null(kafka_report_advice("SASL authentication error: Authentication failed"));
    assert_null(kafka_report_advice("SASL authentication error: SaslAuthenticateRequest failed: "
                                    "Local: Broker transport failure"));
    assert_null(kafka_report_advice("SSL handshake failed: Disconnected"));
}

static void the_state_is_left_out(void **state)
{
    (void)state;
    assert_int_equal(kafka_report_size("refused (after 0ms in state CONNECT)"), 7);
    assert_int_equal(kafka_report_size("refused"), 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_broken_connection_is_not_a_refusal),
        cmocka_unit_test(the_state_is_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
