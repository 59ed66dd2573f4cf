/* Time and faults: on the fake, and on a real broker. */
#include <poll.h>
#include <stdio.h>

#include "base/check.h"
#include "contract.h"

struct venue venue;

/* --- the fake, with a host that has one fiber --- */

static int64_t time_us;
static const void *awaited;

static int64_t now_us(void)
{
    return time_us;
}

/* It never returns early, so that a missing wake shows. */
static void wait_on(const void *channel, int64_t until_us)
{
    for (awaited = channel; awaited != NULL && time_us < until_us; fake_kafka_advance()) {
        time_us = fake_kafka_next_us() < until_us ? fake_kafka_next_us() : until_us;
        check(time_us != FAKE_NEVER);
    }
}

static void wake(const void *channel)
{
    awaited = channel == awaited ? NULL : awaited;
}

static uint32_t process(void)
{
    return venue.side;
}

static void pause_fake(int ms)
{
    wait_on(&time_us, time_us + ms * INT64_C(1000));
}

static void compact_fake(void)
{
    fake_kafka_compact(false);
}

static void cut_fake(bool is_cut_off)
{
    fake_kafka_set_cut_off(FAR, is_cut_off);
}

static void trap_fake(enum fake_request_kind kind, bool is_served)
{
    fake_kafka_trap(FAR, kind, is_served);
}

static void release_fake(void)
{
    pause_fake(2000);
    bool was_held = fake_kafka_release();
    check(was_held);
}

void venue_open_fake(uint64_t seed, struct fake_kafka_host hooks)
{
    time_us = INT64_C(1700000000000000);
    fake_kafka_open(
        &(struct fake_kafka_host){now_us, wait_on, wake, process, hooks.trace, hooks.on_step},
        seed);
    venue = (struct venue){"t",
                           {"127.0.0.1:1", "127.0.0.1:1"},
                           NEAR,
                           pause_fake,
                           compact_fake,
                           cut_fake,
                           trap_fake,
                           release_fake,
                           fake_kafka_delete_topic};
}

/* --- a real broker; the parent process runs the proxy, and confirms each order with a line --- */

static void order(const char *what, const char *object)
{
    printf("%s %s\n", what, object);
    check(getchar() == '\n');
}

static void pause_real(int ms)
{
    poll(NULL, 0, ms);
}

static void compact_real(void)
{
    pause_real(200);
}

static void cut_real(bool is_cut_off)
{
    order(is_cut_off ? "cut" : "heal", "-");
}

static void trap_real(enum fake_request_kind kind, bool is_served)
{
    order(is_served ? "serve" : "hold", fake_request_name(kind));
}

static void release_real(void)
{
    order("release", "-");
}

static void delete_real(const char *topic)
{
    order("delete", topic);
}

void venue_open_real(const char *name, const char *near, const char *far)
{
    venue = (struct venue){name,     {near, far}, NEAR,         pause_real, compact_real,
                           cut_real, trap_real,   release_real, delete_real};
}
