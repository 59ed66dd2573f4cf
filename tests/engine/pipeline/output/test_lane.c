/* Goal: lanes go apart; a backlog of any length takes the same memory, and goes out in large lists;
 * each row arrives once or is counted as dropped. Method: a publisher with two targets that are
 * structs, driven without threads: by hand, and from seeds with outages, lost answers and crashes.
 */
#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "output_world.h"
#include "pipeline/output/remote.h"
#include "pipeline/state/meta.h"

#define ROW_BYTES 100

extern const struct output_ops output_to_redis; /* lends its kind of manifest */

struct server {
    struct remote remote;
    struct graph_output graph;
    struct setting settings[2];
    struct mark mark;
    bool is_down;
    bool loses_answer; /* of the next transaction */
    uint64_t rejects;  /* the epoch; 0: none */
    uint64_t rows;
    uint64_t first_epoch;
    uint32_t transactions;
};

struct fixture {
    struct output_world *w;
    struct output_ops ops;
    struct server servers[2];
    struct output *outputs[2];
    struct publisher p;
    size_t batch_bytes; /* of the last commit */
};

static int connect_server(struct remote *r, struct mark *found, struct error *e)
{
    const struct server *s = (struct server *)r;
    *found = s->mark;
    return s->is_down ? error_set(e, MILL_EDOWN, "down") : 0;
}

static int put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    (void)e;
    ((struct server *)r)->mark = *mark;
    return 0;
}

static int send_list(struct remote *r, const struct publication *first, uint64_t skipped,
                     struct error *e)
{
    struct server *s = (struct server *)r;
    assert_int_equal(skipped, 0);
    for (const struct publication *p = first; p != NULL; p = p->next) {
        if (s->is_down || p->manifest->epoch == s->rejects) {
            return error_set(e, s->is_down ? MILL_EDOWN : MILL_EREJECTED, "no");
        }
    }
    for (const struct publication *p = first; p != NULL; p = p->next) {
        assert_true(p->manifest->epoch > s->mark.epoch);
        s->first_epoch = s->rows++ == 0 ? p->manifest->epoch : s->first_epoch;
        s->mark = remote_mark_after(r, p->manifest, MARK_ALL_ROWS);
    }
    s->transactions++;
    bool is_lost = s->loses_answer;
    s->loses_answer = false;
    return is_lost ? error_set(e, MILL_EDOWN, "lost") : 0;
}

static void disconnect(struct remote *r)
{
    (void)r;
}

static void start(struct fixture *x)
{
    x->w->env.epoch = x->w->epoch;
    for (uint16_t i = 0; i < 2; i++) {
        struct server *s = &x->servers[i];
        s->remote = (struct remote){
            .base = {.ops = &x->ops, .env = &x->w->env, .graph = &s->graph, .number = i + 1}};
        x->outputs[i] = &s->remote.base;
        assert_int_equal(remote_open(x->outputs[i], NULL), 0);
    }
    assert_int_equal(publisher_open(&x->p, &x->w->env, x->outputs, 2, NULL), 0);
}

/* Without a last commit, as after a kill. */
static void stop(struct fixture *x)
{
    remote_close(x->outputs[0]);
    remote_close(x->outputs[1]);
    publisher_close(&x->p);
}

/* The first server has these options, and the second none. */
static void begin(struct fixture *x, void **state, double backlog, bool drops)
{
    static const struct remote_ops remote = {.connect = connect_server,
                                             .put_mark = put_mark,
                                             .send = send_list,
                                             .disconnect = disconnect,
                                             .takes_many = true};
    *x = (struct fixture){.w = *state};
    assert_int_equal(world_open(x->w), 0); /* for its env */
    x->ops = (struct output_ops){.remote = &remote, .manifests = {output_to_redis.manifests[0]}};
    for (uint32_t i = 0; i < 2; i++) {
        struct server *s = &x->servers[i];
        s->settings[0] = (struct setting){"backlog_bytes", SETTING_NUMBER, backlog, NULL};
        s->settings[1] = (struct setting){"drops_oldest", SETTING_FLAG, drops, NULL};
        s->graph = (struct graph_output){.label = "out",
                                         .format = "rows",
                                         .target = i == 0 ? "a" : "b",
                                         .settings = {s->settings, i == 0 ? 2 : 0}};
    }
    start(x);
}

static void write_batch(struct fixture *x, struct store_batch *batch)
{
    publisher_commit_into(&x->p, batch);
    x->batch_bytes = store_batch_bytes(batch);
    assert_int_equal(store_write(x->w->store, batch, true, NULL), 0);
    publisher_committed(&x->p);
}

/* An epoch with one row for each server. */
static void commit(struct fixture *x)
{
    static const char row[ROW_BYTES] = {0};
    struct buffer bytes[2] = {{.max = KIB}, {.max = KIB}};
    OWNED_BATCH *batch = store_batch_create();
    uint64_t epoch = ++x->w->epoch;
    for (uint32_t i = 0; i < 2; i++) {
        struct manifest m = output_manifest(x->outputs[i], &(struct output_epoch){.number = epoch},
                                            x->ops.manifests[0]);
        m.folder = (struct slice){x->servers[i].graph.target, 1};
        m.rows = (struct slice){row, sizeof row};
        m.row_count = 1;
        m.checksum = hash_bytes(row, sizeof row);
        assert_int_equal(manifest_encode(&m, &bytes[i]), 0);
        struct store_key key = store_key_outbox(epoch, m.output);
        store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key), buffer_slice(&bytes[i]));
        x->servers[i].remote.preparing = epoch;
    }
    write_batch(x, batch);
    for (uint32_t i = 0; i < 2; i++) {
        publisher_add(&x->p, buffer_slice(&bytes[i]), true);
        buffer_deinit(&bytes[i]);
    }
}

/* One attempt, as run/publishing.c prepares it. */
static int work(struct fixture *x, uint32_t index)
{
    struct lane *l = x->p.lanes[index];
    if (lane_needs_commit(l)) {
        OWNED_BATCH *batch = store_batch_create();
        write_batch(x, batch);
    }
    publisher_wake(&x->p, l);
    assert_int_equal(publisher_fill(&x->p, l, NULL), 0);
    return publisher_work(&x->p, l->thread, true, &l, &x->w->error);
}

static int drain(struct fixture *x, uint32_t index)
{
    int rc = 1;
    while (rc == 1) {
        rc = work(x, index);
    }
    return rc;
}

static struct output_backlog backlog_of(struct fixture *x, uint32_t index)
{
    struct output_backlog b;
    publisher_backlog(&x->p, index, &b);
    return b;
}

/* The first server was reached, and is down for so many epochs. */
static void outage(struct fixture *x, uint32_t count)
{
    assert_int_equal(drain(x, 0), 0);
    remote_leave(&x->servers[0].remote);
    x->servers[0].is_down = true;
    for (uint32_t i = 0; i < count; i++) {
        commit(x);
        assert_int_equal(work(x, 0), MILL_EDOWN);
        assert_int_equal(drain(x, 1), 0);
    }
}

static void a_long_outage_costs_no_memory_and_ends_in_few_transactions(void **state)
{
    struct fixture x;
    begin(&x, state, GIB, false);
    outage(&x, 3000);
    assert_int_equal(x.servers[1].rows, 3000);
    assert_in_range(x.p.lanes[0]->loaded_count, 1, 64);
    assert_in_range(x.batch_bytes, 1, 2 * KIB);
    struct output_backlog b = backlog_of(&x, 0);
    assert_true(b.is_down && !b.is_full && b.rows == 3000 && x.p.lanes[0]->first_epoch == 1);
    assert_string_equal(b.reason, "out: down");
    stop(&x);
    start(&x);
    assert_in_range(x.p.lanes[0]->loaded_count, 1, 64);
    assert_int_equal(backlog_of(&x, 0).bytes, b.bytes);
    x.servers[0].is_down = false;
    assert_int_equal(drain(&x, 0), 0);
    assert_int_equal(x.servers[0].rows, 3000);
    assert_in_range(x.servers[0].transactions, 3, 9);
    b = backlog_of(&x, 0);
    assert_true(!b.is_down && b.bytes == 0 && b.batches == 0);
    stop(&x);
}

static void a_full_backlog_keeps_its_rows(void **state)
{
    struct fixture x;
    begin(&x, state, 10 * ROW_BYTES, false);
    outage(&x, 20);
    assert_true(backlog_of(&x, 0).is_full && backlog_of(&x, 0).rows == 20);
    assert_false(backlog_of(&x, 1).is_full);
    stop(&x);
}

static void the_oldest_are_dropped_and_the_count_survives(void **state)
{
    struct fixture x;
    begin(&x, state, 200 * ROW_BYTES, true);
    outage(&x, 500);
    struct output_backlog b = backlog_of(&x, 0);
    assert_false(b.is_full);
    assert_in_range(b.rows, 100, 200);
    assert_int_equal(b.dropped_rows, 500 - b.rows);
    stop(&x);
    start(&x);
    assert_int_equal(backlog_of(&x, 0).dropped_rows, b.dropped_rows);
    x.servers[0].is_down = false;
    assert_int_equal(drain(&x, 0), 0);
    assert_int_equal(x.servers[0].first_epoch, backlog_of(&x, 0).dropped_rows + 1);
    assert_int_equal(x.servers[0].rows + backlog_of(&x, 0).dropped_rows, 500);
    stop(&x);
}

static void nothing_is_sent_before_a_drop_is_stored(void **state)
{
    struct fixture x;
    begin(&x, state, 5 * ROW_BYTES, true);
    assert_int_equal(drain(&x, 0), 0);
    for (int i = 0; i < 10; i++) {
        commit(&x);
    }
    OWNED_BATCH *unwritten = store_batch_create();
    publisher_commit_into(&x.p, unwritten);
    assert_false(publisher_has_work(&x.p, x.p.lanes[0]->thread, true));
    commit(&x);
    assert_true(publisher_has_work(&x.p, x.p.lanes[0]->thread, true));
    stop(&x);
}

static void rejected_rows_come_down_to_their_batch(void **state)
{
    struct fixture x;
    begin(&x, state, GIB, false);
    outage(&x, 300);
    x.servers[0].is_down = false;
    x.servers[0].rejects = 177;
    assert_int_equal(drain(&x, 0), MILL_EREJECTED);
    assert_int_equal(x.p.lanes[0]->failed.epoch, 177);
    assert_int_equal(x.servers[0].rows, 176);
    stop(&x);
}

/* The other lane has published all epochs. */
static void assume_published_leaves_out_no_rows_that_were_never_sent(void **state)
{
    struct fixture x;
    begin(&x, state, GIB, false);
    commit(&x);
    outage(&x, 50);
    stop(&x);
    x.servers[0].mark = (struct mark){0};
    x.servers[0].is_down = false;
    struct overrides overrides = {&(struct override){OVERRIDE_ASSUME_PUBLISHED, "a", false}, 1};
    x.w->env.overrides = &overrides;
    start(&x);
    x.w->env.overrides = NULL;
    assert_int_equal(drain(&x, 0), 0);
    assert_int_equal(x.servers[0].rows, 51);
    stop(&x);
}

static void take_random_step(struct fixture *x, struct chance *c, bool may_crash)
{
    uint32_t index = chance_below(c, 2);
    uint32_t what = chance_below(c, 100);
    if (what < 45) {
        commit(x);
    } else if (what < 93) {
        int rc = work(x, index);
        assert_true(rc >= 0 || rc == MILL_EDOWN);
    } else if (what < 96) {
        x->servers[index].is_down = !x->servers[index].is_down;
    } else if (what < 98) {
        x->servers[index].loses_answer = true;
    } else if (may_crash) {
        stop(x);
        start(x);
    }
}

/* After a crash, more may be in doubt than is kept: such rows may be counted and have arrived. */
static void each_row_arrives_once_or_is_counted(void **state)
{
    uint64_t dropped = 0;
    for (uint32_t seed = 1; seed <= rounds(60); seed++) {
        struct fixture x;
        struct chance c = {seed};
        output_world_end(state);
        output_world_begin(state);
        begin(&x, state, (5 + seed % 7 * 20) * ROW_BYTES, true);
        assert_true(drain(&x, 0) == 0 && drain(&x, 1) == 0);
        for (int i = 0; i < 600; i++) {
            take_random_step(&x, &c, seed % 2 == 0);
        }
        for (uint32_t i = 0; i < 2; i++) {
            x.servers[i].is_down = x.servers[i].loses_answer = false;
            assert_int_equal(drain(&x, i), 0);
        }
        uint64_t accounted = x.servers[0].rows + backlog_of(&x, 0).dropped_rows;
        assert_true(seed % 2 == 0 ? accounted >= x.w->epoch : accounted == x.w->epoch);
        assert_int_equal(x.servers[1].rows, x.w->epoch);
        assert_int_equal(publisher_waiting(&x.p), 0);
        dropped += backlog_of(&x, 0).dropped_rows;
        stop(&x);
    }
    assert_true(dropped > 0);
}

static void the_pause_grows_only_while_the_target_takes_no_row(void **state)
{
    (void)state;
    struct graph_output graph = {.target = "t"};
    struct remote remote = {.base = {.ops = &output_to_redis, .graph = &graph}};
    struct lane *l = lane_create(slice_of("t"), 1, &remote);
    const struct error down = {.code = MILL_EDOWN};
    const uint64_t taken[] = {9, 0, 0, 9, 0};
    const uint32_t doublings[] = {0, 1, 2, 0, 1};
    for (size_t i = 0; i < sizeof taken / sizeof *taken; i++) {
        row_counts_add_sent(&remote.counts, &graph, taken[i]);
        assert_false(lane_failed(l, &down, 1));
        assert_int_equal(l->failed.doublings, doublings[i]);
    }
    lane_destroy(l);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, output_world_begin, output_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_long_outage_costs_no_memory_and_ends_in_few_transactions),
        TEST(a_full_backlog_keeps_its_rows),
        TEST(the_oldest_are_dropped_and_the_count_survives),
        TEST(nothing_is_sent_before_a_drop_is_stored),
        TEST(rejected_rows_come_down_to_their_batch),
        TEST(assume_published_leaves_out_no_rows_that_were_never_sent),
        TEST(each_row_arrives_once_or_is_counted),
        TEST(the_pause_grows_only_while_the_target_takes_no_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
