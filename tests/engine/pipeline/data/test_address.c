/* Goal: a text is an address of IPv4 exactly if inet_pton takes it. Method: random texts that are
 * nearly addresses. tests/e2e/test_table_lookups.py compares networks with Python's. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/memory.h"
#include "pipeline/data/address.h"
#include "testing.h"

static void addresses_are_read_as_inet_pton_reads_them(void **state)
{
    (void)state;
    struct chance c = {1};
    OWNED_BUFFER wrong = {.max = 1024};
    for (int round = 0; round < 20000; round++) {
        char text[32];
        int length = snprintf(text, sizeof text, "%u.%u.%u.%u", chance_below(&c, 270),
                              chance_below(&c, 12), chance_below(&c, 270), chance_below(&c, 270));
        text[chance_below(&c, (uint32_t)length + 4)] = chance_of(&c, "0019. x");
        text[(uint32_t)length - chance_below(&c, 3)] = '\0';
        uint8_t bytes[4];
        struct interval network;
        OWNED char *exact = exact_copy(text, strlen(text));
        buffer_clear(&wrong);
        bool is_read = address_read_network((struct slice){exact, strlen(text)}, &network, &wrong);
        assert_int_equal(is_read, inet_pton(AF_INET, text, bytes));
        assert_true(!is_read || (network.first == bytes_get_u32(bytes) &&
                                 network.last == network.first && network.map == ADDRESS_V4));
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_are_read_as_inet_pton_reads_them)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
