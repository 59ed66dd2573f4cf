/* Goal: a text is an address exactly if inet_pton takes it. Method: random texts that are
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

static void so_are_those_of_IPv6(void **state)
{
    (void)state;
    struct chance c = {1};
    OWNED_BUFFER wrong = {.max = 1024};
    for (int round = 0; round < 100000; round++) {
        OWNED_BUFFER text = {.max = 256};
        for (uint32_t left = 1 + chance_below(&c, 10); left > 0; left--) {
            uint32_t size =
                chance_below(&c, 8) == 0 ? chance_below(&c, 2) * 5 : 1 + chance_below(&c, 4);
            for (size *= chance_below(&c, 8) > 0; size > 0; size--) {
                const char *choices = chance_below(&c, 60) == 0 ? "gG@`. " : "019afAF";
                (void)!buffer_append_byte(&text, (uint8_t)chance_of(&c, choices));
            }
            (void)!buffer_append_byte(&text, left > 1 ? ':' : '\0');
        }
        uint8_t bytes[16];
        struct interval network;
        OWNED char *exact = exact_copy(text.data, text.size - 1);
        buffer_clear(&wrong);
        bool is_read = address_read_network((struct slice){exact, text.size - 1}, &network, &wrong);
        assert_int_equal(is_read, inet_pton(AF_INET6, text.data, bytes));
        assert_true(!is_read || network.map == ADDRESS_V4 ||
                    network.first ==
                        ((interval_point)bytes_get_u64(bytes) << 64 | bytes_get_u64(bytes + 8)));
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(addresses_are_read_as_inet_pton_reads_them),
                                       cmocka_unit_test(so_are_those_of_IPv6)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
