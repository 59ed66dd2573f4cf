/*
 * The input of the jobs in shapes/, the same bytes each time, as lines of JSON on standard output:
 *
 *     generate_shapes spans|vehicles|payments|orders|impressions|clicks RECORDS
 *
 * Each stream has 1,000 records a second, which are up to 5 s out of order. Impressions and clicks
 * are two parts of one such stream: together they have about RECORDS.
 */
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chance.h"

#define SEED        20240917u
#define FIRST_MS    1750000000000u
#define DISORDER_MS 5000

#define SPANS_OF_TRACE 10
#define TRACES_AT_ONCE 300
#define VEHICLES       5000
#define ACCOUNTS       500000
#define RESEND_MS_MAX  1800000 /* a payment that is sent again follows within this time */
#define CLICK_MS_MAX   720000  /* so one click in six is too late for the join */
#define UUID_BYTES     37

#define COUNT_OF(list) (sizeof(list) / sizeof *(list))

static const char *const SERVICES[] = {"gateway", "cart", "catalog", "payment", "search", "stock"};
static const char *const COUNTRIES[] = {"de", "dk", "fr", "nl", "se", "us"};

/* The chance of one thing, such as a payment, whatever has been generated before. */
static uint64_t chance_of(uint64_t number)
{
    uint64_t seed = SEED + number;
    return next(&seed);
}

static uint64_t time_of(uint64_t *chance, uint64_t ms)
{
    return FIRST_MS + ms - below(chance, DISORDER_MS);
}

static const char *uuid(uint64_t *chance, char text[UUID_BYTES])
{
    uint64_t high = next(chance);
    uint64_t low = next(chance);
    snprintf(text, UUID_BYTES, "%08x-%04x-4%03x-a%03x-%012" PRIx64, (unsigned)(high >> 32),
             (unsigned)(high >> 16) & 0xffff, (unsigned)high & 0xfff, (unsigned)(low >> 52),
             low & 0xffffffffffff);
    return text;
}

static unsigned small(uint64_t *chance, unsigned bound)
{
    return (unsigned)below(chance, bound);
}

static void write_span(uint64_t i)
{
    uint64_t chance = chance_of(i);
    uint64_t trace = chance_of(~(i / SPANS_OF_TRACE + below(&chance, TRACES_AT_ONCE)));
    const char *service = SERVICES[below(&chance, COUNT_OF(SERVICES))];
    printf("{\"trace_id\":\"%016" PRIx64 "%016" PRIx64 "\"", trace, trace * SEED);
    printf(",\"span_id\":\"%016" PRIx64 "\",\"name\":\"GET /%s\"", next(&chance), service);
    printf(",\"ts\":%" PRIu64, time_of(&chance, i));
    printf(",\"duration_us\":%u", 50 + small(&chance, 200000));
    printf(",\"resource\":{\"service\":\"%s\",\"host\":\"node-%u\"}", service, small(&chance, 40));
    printf(",\"attributes\":[{\"key\":\"http.method\",\"value\":\"GET\"}");
    for (unsigned n = small(&chance, 3); n > 0; n--) {
        printf(",{\"key\":\"app.tag%u\",\"value\":\"v%u\"}", n, small(&chance, 1000));
    }
    printf(",{\"key\":\"http.status_code\",\"value\":%u}", small(&chance, 50) == 0 ? 503 : 200);
    printf(",{\"key\":\"net.peer.port\",\"value\":%u}]}\n", 1024 + small(&chance, 60000));
}

/* A vehicle stands for two minutes in each ten. */
static void write_position(uint64_t i)
{
    uint64_t chance = chance_of(i);
    unsigned vehicle = small(&chance, VEHICLES);
    uint64_t ts = time_of(&chance, i);
    uint64_t own_s = (ts - FIRST_MS + DISORDER_MS) / 1000 + vehicle;
    unsigned speed = own_s % 600 < 120 ? 0 : 20 + small(&chance, 90);
    printf("{\"vehicle\":\"v%u\",\"ts\":%" PRIu64 ",\"lat\":55.%05u,\"lon\":12.%05u", vehicle, ts,
           (unsigned)(own_s * 7 % 100000), (unsigned)(own_s * 11 % 100000));
    printf(",\"speed\":%u,\"fuel\":%u}\n", speed, small(&chance, 100));
}

/* One payment in twenty is a copy of an earlier one, with the time of its sending. */
static void write_payment(uint64_t i)
{
    uint64_t chance = chance_of(i);
    uint64_t ts = time_of(&chance, i);
    uint64_t back = small(&chance, 20) == 0 ? below(&chance, RESEND_MS_MAX) : 0;
    uint64_t payment = chance_of(~(back <= i ? i - back : i));
    char id[UUID_BYTES];
    printf("{\"id\":\"%s\"", uuid(&payment, id));
    printf(",\"account\":\"a%u\"", small(&payment, ACCOUNTS));
    printf(",\"cents\":%u,\"currency\":\"EUR\",\"ts\":%" PRIu64 "}\n", 1 + small(&payment, 99999),
           ts);
}

static void write_order(uint64_t i)
{
    uint64_t chance = chance_of(i);
    char id[UUID_BYTES];
    printf("{\"id\":\"%s\"", uuid(&chance, id));
    printf(",\"ts\":%" PRIu64 ",\"status\":\"paid\"", time_of(&chance, i));
    unsigned user = small(&chance, ACCOUNTS);
    printf(",\"user\":{\"id\":%u,\"name\":\"User %u\",\"email\":\"user%u@example.org\"", user, user,
           user);
    printf(",\"address\":{\"street\":\"Main Street %u\",\"zip\":\"%05u\",\"country\":\"%s\"}}",
           user % 200, user % 100000, COUNTRIES[user % COUNT_OF(COUNTRIES)]);
    printf(",\"payment\":{\"method\":\"card\",\"card\":\"4%015" PRIu64 "\"",
           below(&chance, 1000000000000000));
    printf(",\"cents\":%u},\"items\":[", 1 + small(&chance, 99999));
    for (unsigned n = 1 + small(&chance, 3); n > 0; n--) {
        printf("{\"sku\":\"p%u\"", small(&chance, 5000));
        printf(",\"count\":%u}%s", 1 + small(&chance, 4), n > 1 ? "," : "");
    }
    printf("],\"client\":{\"ip\":\"10.0.%u.%u\",\"agent\":\"Mozilla/5.0 (X11; Linux x86_64)\"}",
           user / 250 % 250, user % 250);
    printf(",\"debug\":{\"request\":\"%016" PRIx64 "\",\"retries\":0}}\n", next(&chance));
}

/* Each eleventh record is a click. */
static bool is_click(uint64_t i)
{
    return i % 11 == 10;
}

static void write_impression(uint64_t i)
{
    uint64_t chance = chance_of(i);
    char id[UUID_BYTES];
    if (is_click(i)) {
        return;
    }
    printf("{\"id\":\"%s\"", uuid(&chance, id));
    printf(",\"ts\":%" PRIu64, time_of(&chance, i));
    printf(",\"campaign\":\"c%u\"", small(&chance, 1000));
    printf(",\"site\":\"site%u.example.org\"", small(&chance, 300));
    printf(",\"bid\":%u}\n", 1 + small(&chance, 500));
}

static void write_click(uint64_t i)
{
    uint64_t chance = chance_of(i);
    char id[UUID_BYTES];
    if (!is_click(i)) {
        return;
    }
    uint64_t shown = i - below(&chance, i < CLICK_MS_MAX ? i : CLICK_MS_MAX);
    uint64_t impression = chance_of(shown - is_click(shown));
    printf("{\"impression\":\"%s\"", uuid(&impression, id));
    printf(",\"ts\":%" PRIu64, time_of(&chance, i));
    printf(",\"user\":\"u%u\"}\n", small(&chance, ACCOUNTS));
}

static const struct {
    const char *name;
    void (*write)(uint64_t i);
} STREAMS[] = {
    {"spans", write_span},   {"vehicles", write_position},      {"payments", write_payment},
    {"orders", write_order}, {"impressions", write_impression}, {"clicks", write_click}};

int main(int argc, char **argv)
{
    for (size_t s = 0; argc == 3 && s < COUNT_OF(STREAMS); s++) {
        if (strcmp(argv[1], STREAMS[s].name) == 0) {
            uint64_t count = strtoull(argv[2], NULL, 10);
            for (uint64_t i = 0; i < count; i++) {
                STREAMS[s].write(i);
            }
            return fflush(stdout) != 0 || ferror(stdout);
        }
    }
    fputs("usage: generate_shapes spans|vehicles|payments|orders|impressions|clicks RECORDS\n",
          stderr);
    return 2;
}
