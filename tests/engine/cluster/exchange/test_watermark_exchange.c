/* Goal: no record arrives after the watermark has passed it, and none that is in order counts as
 * late. Watermarks catch up, an idle cluster falls silent, and a drain leaves nothing on its way.
 * Method: three simulated instances with two stages in a row. They run in random order, hear only
 * some of their messages, lose transactions, and trade shards. */
#include "base/memory.h"
#include "cluster/exchange/watermark_exchange.h"
#include "testing.h"

enum { INSTANCES = 3, PARTITIONS = 5, STAGES = 2, SHARD_TABLE = STAGES, MESSAGES_MAX = 4096 };

static struct graph_operator operators[] = {
    {0},
    {.role = ROLE_SOURCE},
    {.role = ROLE_STAGE, .inputs = (uint32_t[]){1}, .input_count = 1},
    {.role = ROLE_STAGE, .inputs = (uint32_t[]){2}, .input_count = 1},
};
static struct graph_stage stages[] = {{.operator_id = 2}, {.operator_id = 3}};
static const struct graph graph = {.operators = operators,
                                   .operator_count = 3,
                                   .stages = stages,
                                   .stage_count = STAGES,
                                   .event_count = 1};

struct message {
    uint32_t stage;
    int64_t time_ms;
    struct buffer shard_table;
};

/* What is committed. */
struct progress {
    uint32_t read[SHARD_COUNT];
    uint32_t written[SHARD_COUNT];
    int64_t seen_ms[PARTITIONS]; /* partition N belongs to shard N */
    int64_t closed_ms[SHARD_COUNT][STAGES];
    uint32_t on_the_way;
};

struct world {
    struct chance chance;
    struct message topic[SHARD_COUNT][MESSAGES_MAX];
    struct buffer notes[SHARD_COUNT];
    struct progress at;
    struct watermark_exchange exchanges[INSTANCES];
    struct watermark marks[INSTANCES];
    uint64_t drain;
    bool is_calm; /* no input, no faults */
    bool is_idle;
    bool waits; /* instance 0 */
};

static void assign(struct world *w, uint32_t instance, uint32_t shards)
{
    char *names[] = {(char[]){"a"}, (char[]){"b"}};
    struct watermark_exchange *p = &w->exchanges[instance];
    watermark_exchange_deinit(p);
    watermark_exchange_init(p, &graph, shards, names, names);
    FOR_EACH_SHARD (shard, shards) {
        assert_true(w->notes[shard].size == 0 ||
                    watermark_exchange_load(p, shard, buffer_slice(&w->notes[shard])));
    }
    watermark_deinit(&w->marks[instance]);
    w->marks[instance] = watermark_with((struct watermark_options){0});
    watermark_exchange_resume(p, 0, &w->marks[instance]);
}

static void rebalance(struct world *w)
{
    uint32_t shards[INSTANCES] = {1u << 15};
    uint32_t count = 1 + chance_below(&w->chance, INSTANCES);
    FOR_EACH_SHARD (shard, SHARDS_ALL >> 1) {
        shards[chance_below(&w->chance, count)] |= 1u << shard;
    }
    for (uint32_t i = 0; i < INSTANCES; i++) {
        assign(w, i, shards[i]);
    }
}

static struct message *send(struct world *w, uint32_t shard, uint32_t stage)
{
    assert_true(w->at.written[shard] < MESSAGES_MAX);
    struct message *m = &w->topic[shard][w->at.written[shard]++];
    buffer_deinit(&m->shard_table);
    *m = (struct message){stage, .shard_table = {.max = 4 * KIB}};
    return m;
}

static void send_record(struct world *w, const struct watermark_exchange *p, uint32_t stage,
                        int64_t time_ms)
{
    assert_true(time_ms >= watermark_exchange_sent(p, stage, 0));
    send(w, chance_below(&w->chance, SHARD_COUNT), stage)->time_ms = time_ms;
    w->at.on_the_way++;
}

static void receive(struct world *w, struct watermark_exchange *p, uint32_t shard, uint32_t end)
{
    while (w->at.read[shard] < end && (w->is_calm || chance_below(&w->chance, 8) > 0)) {
        const struct message *m = &w->topic[shard][w->at.read[shard]++];
        if (m->stage == SHARD_TABLE) {
            assert_true(shard_table_apply(&p->received[shard].next, buffer_slice(&m->shard_table)));
            continue;
        }
        assert_true(m->time_ms >= w->at.closed_ms[shard][m->stage]);
        w->at.on_the_way--;
        if (m->stage == 0) {
            send_record(w, p, 1, m->time_ms);
        }
    }
}

static void close_windows(struct world *w, const struct watermark_exchange *p, uint32_t shard)
{
    for (uint32_t stage = 0; stage < STAGES; stage++) {
        int64_t ms = watermark_exchange_received(p, shard, stage, 0, true);
        int64_t *closed_ms = &w->at.closed_ms[shard][stage];
        ms = ms < 0 ? 0 : ms;
        assert_true(ms == *closed_ms ||
                    (ms > *closed_ms && shards_have(watermark_exchange_running(p, stage), shard)));
        *closed_ms = ms;
    }
}

/* Besides a record in order, each partition sends the oldest one that is not late. */
static void read_sources(struct world *w, const struct watermark_exchange *p,
                         struct watermark *mark)
{
    FOR_EACH_SHARD (shard, p->shards & ((1u << PARTITIONS) - 1)) {
        if (!w->is_calm && w->drain == 0) {
            w->at.seen_ms[shard] += chance_below(&w->chance, 10);
            send_record(w, p, 0, w->at.seen_ms[shard]);
            send_record(w, p, 0,
                        watermark_exchange_sent(p, 0, 0) < 0 ? 0
                                                             : watermark_exchange_sent(p, 0, 0));
        }
        watermark_saw(mark, &(struct watermark_record){w->at.seen_ms[shard], 1, shard, 0});
        watermark_found(mark, 1, shard, w->is_idle ? PARTITION_ENDED : PARTITION_IS_OPEN);
    }
    for (uint32_t i = 0; i < mark->count && mark->partitions[i].source == 1; i++) {
        mark->partitions[i].shards = 1u << mark->partitions[i].partition;
    }
}

static void commit(struct world *w, struct watermark_exchange *p, struct watermark *mark)
{
    FOR_EACH_SHARD (shard, watermark_exchange_has_changes(p) ? SHARDS_ALL : 0) {
        shard_table_encode(&p->sent.next, p->shards, &send(w, shard, SHARD_TABLE)->shard_table);
    }
    FOR_EACH_SHARD (shard, p->shards) {
        buffer_clear(&w->notes[shard]);
        watermark_exchange_save(p, shard, &w->notes[shard]);
    }
    watermark_exchange_committed(p);
    watermark_committed(mark, true);
}

static void run_epoch(struct world *w, uint32_t instance)
{
    struct watermark_exchange *p = &w->exchanges[instance];
    struct watermark *mark = &w->marks[instance];
    struct progress before = w->at;
    p->drain = w->drain;
    FOR_EACH_SHARD (shard, p->shards) {
        receive(w, p, shard, before.written[shard]);
        close_windows(w, p, shard);
    }
    read_sources(w, p, mark);
    watermark_exchange_add_reports(p, 0, mark);
    watermark_advance(mark, 100);
    watermark_step(mark, watermark_reach(mark)); /* as if a window ended at each time */
    uint32_t level = watermark_exchange_drain_level(p);
    bool goes_further = watermark_exchange_can_drain_further(p);
    watermark_exchange_announce(p, mark, w->waits && instance == 0);
    if (w->is_calm || chance_below(&w->chance, 20) > 0) {
        commit(w, p, mark);
        assert_true(goes_further == (w->drain != 0 && watermark_exchange_drain_level(p) > level));
    } else {
        w->at = before;
        rebalance(w);
    }
}

static void run_epochs(struct world *w, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        run_epoch(w, w->is_calm ? i % INSTANCES : chance_below(&w->chance, INSTANCES));
    }
}

static struct world *world_create(uint64_t seed)
{
    struct world *w = memory_zero(1, sizeof *w);
    w->chance.state = seed;
    w->waits = true;
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        buffer_init(&w->notes[shard], 4 * KIB);
    }
    rebalance(w);
    run_epochs(w, 200);
    return w;
}

static void world_destroy(struct world *w)
{
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        for (uint32_t i = 0; i < MESSAGES_MAX; i++) {
            buffer_deinit(&w->topic[shard][i].shard_table);
        }
        buffer_deinit(&w->notes[shard]);
    }
    for (uint32_t i = 0; i < INSTANCES; i++) {
        watermark_exchange_deinit(&w->exchanges[i]);
        watermark_deinit(&w->marks[i]);
    }
    memory_free(w);
}

static void check_that_it_catches_up(struct world *w)
{
    int64_t slowest = INT64_MAX;
    for (uint32_t i = 0; i < PARTITIONS; i++) {
        slowest = w->at.seen_ms[i] < slowest ? w->at.seen_ms[i] : slowest;
    }
    w->is_calm = true;
    run_epochs(w, 5 * INSTANCES);
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        assert_int_equal(w->at.closed_ms[shard][1], slowest);
    }
}

static bool falls_silent(struct world *w)
{
    run_epochs(w, 5 * INSTANCES);
    uint32_t written = w->at.written[0];
    run_epochs(w, 5 * INSTANCES);
    return w->at.written[0] == written;
}

static void the_slowest_partition_counts_and_the_clock_only_while_a_shard_waits(void **state)
{
    (void)state;
    for (uint32_t seed = 0; seed < rounds(10); seed++) {
        struct world *w = world_create(seed);
        check_that_it_catches_up(w);
        assert_true(falls_silent(w));
        w->is_idle = true;
        assert_false(falls_silent(w));
        assert_true(w->at.closed_ms[15][1] > w->marks[0].largest_ms);
        w->waits = false;
        assert_true(falls_silent(w));
        world_destroy(w);
    }
}

static bool is_drained(const struct world *w)
{
    bool all = true;
    for (uint32_t i = 0; i < INSTANCES; i++) {
        all = all && w->exchanges[i].drain == w->drain &&
              watermark_exchange_is_drained(&w->exchanges[i]);
    }
    return all;
}

static void a_drain_leaves_nothing_on_its_way(void **state)
{
    (void)state;
    for (uint32_t seed = 0; seed < rounds(10); seed++) {
        struct world *w = world_create(seed);
        for (w->drain = 1 + seed; !is_drained(w);) {
            run_epochs(w, 1);
        }
        assert_int_equal(w->at.on_the_way, 0);
        assert_int_equal(watermark_exchange_running(&w->exchanges[0], STAGES - 1), 0);
        w->drain = 0;
        run_epochs(w, 50);
        check_that_it_catches_up(w);
        world_destroy(w);
    }
}

static void a_drain_for_a_backup_leaves_one_watermark(void **state)
{
    (void)state;
    for (uint32_t seed = 0; seed < rounds(30); seed++) {
        struct world *w = world_create(seed);
        for (w->drain = DRAIN_ALIGNS | 1; !is_drained(w);) {
            run_epochs(w, 1);
        }
        assert_int_equal(w->at.on_the_way, 0);
        assign(w, 0, SHARDS_ALL);
        assert_true(watermark_exchange_join(&w->exchanges[0], 0, &w->marks[0]));
        FOR_EACH_SHARD (shard, SHARDS_ALL) {
            assert_int_equal(w->at.closed_ms[shard][0], w->marks[0].now_ms);
            assert_int_equal(w->at.closed_ms[shard][1], w->marks[0].now_ms);
        }
        world_destroy(w);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_slowest_partition_counts_and_the_clock_only_while_a_shard_waits),
        cmocka_unit_test(a_drain_for_a_backup_leaves_one_watermark),
        cmocka_unit_test(a_drain_leaves_nothing_on_its_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
