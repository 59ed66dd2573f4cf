/* Opening and closing, and the faults that concern several parts. */
#include "client.h"
#include "groups.h"

static struct kafka_functions real;

/* For each function, a stand-in that names it and aborts. */
#define DEFINE_MISSING(prefix, name)                                                               \
    static void prefix##name(void)                                                                 \
    {                                                                                              \
        check_failed("the fake Kafka has kafka." #name, __FILE__, __LINE__);                       \
    }
#define USE_MISSING(prefix, name) .name = (__typeof__(kafka.name))prefix##name,
KAFKA_FUNCTIONS(DEFINE_MISSING, missing_)

static void keep_pure_functions(void)
{
    kafka.err2name = real.err2name;
    kafka.err2str = real.err2str;
    kafka.mem_free = real.mem_free;
    kafka.mem_malloc = real.mem_malloc;
    kafka.msg_partitioner_murmur2 = real.msg_partitioner_murmur2;
    kafka.topic_partition_list_add = real.topic_partition_list_add;
    kafka.topic_partition_list_destroy = real.topic_partition_list_destroy;
    kafka.topic_partition_list_find = real.topic_partition_list_find;
    kafka.topic_partition_list_new = real.topic_partition_list_new;
    kafka.version = real.version;
}

void fake_kafka_open(const struct fake_kafka_host *host, uint64_t seed)
{
    struct error e;
    check(fake.host.now_us == NULL);
    check(kafka_load(&e) == 0);
    fake = (struct fake_world){*host, {.latency_us = 2 * MS}, .chance = seed};
    fake.arena = (struct arena){0};
    real = kafka;
    kafka = (struct kafka_functions){KAFKA_FUNCTIONS(USE_MISSING, missing_)};
    keep_pure_functions();
    fake_install_admin();
    fake_install_client();
    fake_install_consumer();
    fake_install_membership();
    fake_install_producer();
    fake_install_queries();
    fake_install_queues();
    fake_install_transactional();
}

void fake_kafka_close(void)
{
    EACH (rd_kafka_t, k, fake.clients) {
        REQUIRE(k->life.is_over, "every client is destroyed");
    }
    arena_deinit(&fake.arena);
    memset(&fake, 0, sizeof fake);
    kafka = real;
}

/* --- faults --- */

static void review_all(void)
{
    EACH (rd_kafka_t, k, fake.clients) {
        if (!k->life.is_over) {
            fake_connection_review(&k->connections[TO_LEADER]);
            fake_connection_review(&k->connections[TO_COORDINATOR]);
            fake_membership_review(k);
        }
    }
    EACH (struct group, g, fake.groups) {
        fake_group_review(g);
    }
}

void fake_kafka_set_network(const struct fake_network *network)
{
    check(network->latency_us > 0 && network->late_us >= 0);
    fake.network = *network;
}

void fake_kafka_kill(uint32_t process)
{
    EACH (rd_kafka_t, k, fake.clients) {
        k->life.is_over |= k->life.process == process;
    }
    review_all();
}

void fake_kafka_set_frozen(uint32_t process, bool is_frozen)
{
    check(process < FAKE_PROCESSES_MAX);
    fake.is_frozen[process] = is_frozen;
    review_all();
    if (!is_frozen) {
        fake_timers_thaw(process);
    }
}

void fake_kafka_set_cut_off(uint32_t process, bool is_cut_off)
{
    check(process < FAKE_PROCESSES_MAX);
    fake.is_cut_off[process] = is_cut_off;
    review_all();
}

void fake_kafka_set_down(bool is_down)
{
    fake.is_down = is_down;
    review_all();
}

bool fake_kafka_wedge(uint32_t process)
{
    bool has_any = false;
    EACH (rd_kafka_t, k, fake.clients) {
        has_any |= k->life.process == process && !k->life.is_over && fake_membership_wedge(k);
    }
    return has_any;
}

void fake_kafka_delete_topic(const char *topic)
{
    fake_topic_delete(fake_topic(topic));
    fake_offsets_forget(fake_topic(topic));
}
