#include "base/clock.h"

#include <fcntl.h>
#include <pthread.h>
#include <time.h>
#include <unistd.h>

#include "base/failpoint.h"
#include "base/hash.h"

#define READING_US_MAX 20000 /* if it takes longer, the thread was held up between two clocks */
#define READING_TRIES  8

int64_t clock_system_ns(clockid_t id)
{
    struct timespec t = {0};
    clock_gettime(id, &t);
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

static int64_t read_us(clockid_t id)
{
    return clock_system_ns(id) / 1000;
}

static int64_t machine_now_ms(const struct clock *c)
{
    (void)c;
    int64_t wrong_ms = (int64_t)failpoint_limit("TIDEMILL_TEST_CLOCK_AHEAD_MS", 0);
    return read_us(CLOCK_REALTIME) / 1000 + wrong_ms;
}

static int64_t virtual_now_ms(const struct clock *c)
{
    return c->fixed_ms;
}

static int64_t machine_elapsed_us(const struct clock *c)
{
    (void)c;
    return clock_elapsed_us();
}

static uint64_t boot_id;

/* @return 0: it cannot be read */
static uint64_t hash_file(const char *path)
{
    char text[128];
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    ssize_t size = read(fd, text, sizeof text);
    (void)close(fd);
    return size > 0 ? hash_bytes(text, (size_t)size) : 0;
}

/* A container may count from another moment than its machine. */
static void find_boot_id(void)
{
    uint64_t id = hash_file("/proc/sys/kernel/random/boot_id");
    boot_id = id == 0 ? 0 : id ^ hash_file("/proc/self/timens_offsets");
}

static struct clock_reading read_machine(const struct clock *c)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, find_boot_id);
    for (int tries = 1;; tries++) {
        int64_t before_us = read_us(CLOCK_BOOTTIME);
        int64_t now_ms = machine_now_ms(c);
        int64_t after_us = read_us(CLOCK_BOOTTIME);
        if (after_us - before_us <= READING_US_MAX || tries == READING_TRIES) {
            return (struct clock_reading){now_ms, after_us / 1000, clock_elapsed_us() / 1000,
                                          boot_id};
        }
    }
}

const struct clock clock_machine = {
    .now_ms = machine_now_ms, .elapsed_us = machine_elapsed_us, .read = read_machine};

struct clock clock_virtual(int64_t start_ms)
{
    return (struct clock){
        .now_ms = virtual_now_ms, .elapsed_us = machine_elapsed_us, .fixed_ms = start_ms};
}

int64_t clock_now_ms(const struct clock *c)
{
    return c->now_ms(c);
}

int64_t clock_elapsed(const struct clock *c)
{
    return c->elapsed_us(c);
}

struct clock_reading clock_read(const struct clock *c)
{
    if (c->read != NULL) {
        return c->read(c);
    }
    int64_t elapsed_ms = clock_elapsed(c) / 1000;
    return (struct clock_reading){clock_now_ms(c), elapsed_ms, elapsed_ms, 0};
}

int64_t clock_elapsed_us(void)
{
    return read_us(CLOCK_MONOTONIC);
}
