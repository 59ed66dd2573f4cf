/* Goal: all workers' records come out as one stable sort by key group, key, input, order and origin
 * would put them, wherever they were: in memory or in runs on disk.
 * Method: random records over several workers with budgets so small that most of them spill,
 * against qsort over all of them. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/data/key.h"
#include "pipeline/flow/merge.h"
#include "testing.h"

enum { WORKERS_MAX = 5 };

struct record {
    struct buffer key;
    uint32_t key_group;
    uint16_t input;
    uint64_t order;
    uint64_t origin;
    uint32_t appearance; /* with its worker; records of one order are of one worker */
    struct mill_cell cell;
};

struct world {
    struct chance chance;
    char *folder;
    struct mill_shuffle shuffles[WORKERS_MAX];
    struct mill_shuffle *list[WORKERS_MAX];
    uint32_t worker_count;
    struct record *records;
    uint32_t count;
    char bytes[3000]; /* what values are cut from */
};

static int compare_records(const void *left, const void *right)
{
    const struct record *a = left;
    const struct record *b = right;
    if (a->key_group != b->key_group) {
        return a->key_group < b->key_group ? -1 : 1;
    }
    int order = key_compare(a->key.data, a->key.size, b->key.data, b->key.size);
    if (order != 0) {
        return order;
    }
    if (a->input != b->input) {
        return a->input < b->input ? -1 : 1;
    }
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    if (a->origin != b->origin) {
        return a->origin < b->origin ? -1 : 1;
    }
    return a->appearance < b->appearance ? -1 : a->appearance > b->appearance;
}

/* Few keys that differ late, so that many records share one, and some that share a prefix. */
static void make_key(struct world *w, struct buffer *key)
{
    struct chance *c = &w->chance;
    buffer_init(key, 1000);
    if (chance_below(c, 3) == 0) {
        mill_key_int64(key, chance_below(c, 20));
        return;
    }
    char text[12] = "prefix";
    uint32_t size = 4 + chance_below(c, 4);
    for (uint32_t i = 6; i < size; i++) {
        text[i] = "\0a\xff"[chance_below(c, 3)];
    }
    mill_key_string(key, text, size);
}

static struct mill_cell make_cell(struct world *w)
{
    struct chance *c = &w->chance;
    if (chance_below(c, 2) == 0) {
        return (struct mill_cell){.kind = MILL_NUMBER, .len = 1, .num = w->count};
    }
    uint32_t size = chance_below(c, 10) == 0 ? chance_below(c, 3000) : chance_below(c, 20);
    return (struct mill_cell){.kind = chance_below(c, 2) == 0 ? MILL_STRING : MILL_PACKED,
                              .len = size,
                              .ptr = w->bytes + chance_below(c, 3000 - size)};
}

/* One block's records go to one worker, in chunks; several segments feed it from each chunk, each
 * one input of the stage, so origins begin again. */
static void add_block(struct world *w, uint64_t order)
{
    struct mill_shuffle *s = &w->shuffles[chance_below(&w->chance, w->worker_count)];
    uint32_t chunk_count = chance_below(&w->chance, 3);
    s->order = order;
    for (uint32_t chunk = 0; chunk < chunk_count; chunk++) {
        s->origin.base = ((uint64_t)chunk << 40) + 20;
        for (uint32_t i = 0; i < 40; i++) {
            w->records = memory_grow(w->records, (w->count + 1) * sizeof *w->records);
            struct record *r = &w->records[w->count];
            uint32_t origin = i % 20 / 2;
            s->input = (uint16_t)(i / 20);
            *r = (struct record){.input = s->input,
                                 .order = order,
                                 .origin = s->origin.base + origin,
                                 .appearance = w->count};
            make_key(w, &r->key);
            r->key_group = key_group_of(hash_key(r->key.data, r->key.size));
            r->cell = make_cell(w);
            struct slice key = {r->key.data, r->key.size};
            assert_int_equal(shuffle_add(s, key, &r->cell, origin), 0);
            w->count++;
        }
    }
}

static void begin_world(struct world *w, uint64_t seed)
{
    *w = (struct world){.chance = {seed}, .folder = folder_create()};
    chance_bytes(&w->chance, w->bytes, sizeof w->bytes);
    w->worker_count = 1 + chance_below(&w->chance, WORKERS_MAX);
    for (uint32_t i = 0; i < w->worker_count; i++) {
        uint32_t budget =
            chance_below(&w->chance, 3) == 0 ? 1 << 20 : chance_below(&w->chance, 9000);
        shuffle_init(&w->shuffles[i], w->folder, budget);
        w->list[i] = &w->shuffles[i];
    }
}

static void forget_records(struct world *w)
{
    for (uint32_t i = 0; i < w->count; i++) {
        buffer_deinit(&w->records[i].key);
    }
    w->count = 0;
}

static void end_world(struct world *w)
{
    forget_records(w);
    memory_free(w->records);
    for (uint32_t i = 0; i < w->worker_count; i++) {
        shuffle_deinit(&w->shuffles[i]);
    }
    folder_remove(w->folder);
}

static void is_record(const struct shuffle_entry *e, const struct record *r)
{
    assert_int_equal(e->key_group, r->key_group);
    assert_int_equal(e->key_size, r->key.size);
    assert_memory_equal(e->key, r->key.data, e->key_size);
    assert_int_equal(e->input, r->input);
    assert_true(e->order == r->order);
    assert_int_equal(e->origin, r->origin);
    assert_int_equal(e->cell.kind, r->cell.kind);
    assert_int_equal(e->cell.len, r->cell.len);
    if (e->cell.kind == MILL_NUMBER) {
        assert_true(e->cell.num == r->cell.num);
    } else {
        assert_true(e->cell.len == 0 || memcmp(e->cell.ptr, r->cell.ptr, e->cell.len) == 0);
    }
}

static void comes_out_sorted(struct world *w)
{
    if (w->count > 0) {
        qsort(w->records, w->count, sizeof *w->records, compare_records);
    }
    uint32_t at = 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        struct merge m;
        struct error e = {0};
        const struct shuffle_entry *entry = NULL;
        assert_int_equal(merge_open(&m, w->list, w->worker_count, shard, &e), 0);
        while (merge_next(&m, &entry, &e) == 1) {
            assert_int_equal(shard_of_group(entry->key_group), shard);
            assert_true(at < w->count);
            is_record(entry, &w->records[at++]);
        }
        assert_int_equal(merge_next(&m, &entry, &e), 0);
        merge_close(&m);
    }
    assert_int_equal(at, w->count);
}

static void everything_comes_out_as_one_stable_sort(void **state)
{
    (void)state;
    uint32_t runs = 0;
    for (uint32_t seed = 1; seed <= rounds(60); seed++) {
        struct world w;
        begin_world(&w, seed);
        for (int epoch = 0; epoch < 2; epoch++) {
            for (uint64_t order = 0; order < 12; order++) {
                add_block(&w, order << 50 | order);
            }
            comes_out_sorted(&w);
            for (uint32_t i = 0; i < w.worker_count; i++) {
                runs += w.shuffles[i].run_count;
                shuffle_clear(&w.shuffles[i]);
            }
            forget_records(&w);
        }
        end_world(&w);
    }
    assert_true(runs > 200);
}

/* In order: byte by byte, and a key before those that it begins. */
#define ENDING(text)                                                                               \
    {                                                                                              \
        text, sizeof(text) - 1                                                                     \
    }
static const struct slice endings[] = {
    ENDING(""),
    ENDING("\0"),
    ENDING("\0\0"),
    ENDING("\0\0\0\0\0\0\0\0"),
    ENDING("\0\0\0\0\0\0\0\0\0"),
    ENDING("\0\0\0\0\0\0\0\0\1"),
    ENDING("\0\0\0\0\0\0\0\xff"),
    ENDING("\0\xff"),
    ENDING("a"),
    ENDING("a\0"),
    ENDING("aaaaaaa"),
    ENDING("aaaaaaaa"),
    ENDING("aaaaaaaa\0"),
    ENDING("aaaaaaaaa"),
    ENDING("aaaaaaaa\xff"),
    ENDING("aaaaaaab"),
    ENDING("\x7f"),
    ENDING("\x80"),
    ENDING("\xff"),
    ENDING("\xff\0"),
    ENDING("\xff\xff\xff\xff\xff\xff\xff\xff"),
    ENDING("\xff\xff\xff\xff\xff\xff\xff\xff\0"),
    ENDING("\xff\xff\xff\xff\xff\xff\xff\xff\xff"),
};
enum { ENDINGS = sizeof endings / sizeof *endings, OF_EACH = 3, COMMON_MAX = 100 };

/* As windows and running() add them: all keys are in one group. */
static void add_endings(struct world *w, const char *common, uint32_t size)
{
    for (uint32_t i = 0; i < ENDINGS * OF_EACH; i++) {
        uint32_t mixed = i * 31 % (ENDINGS * OF_EACH);
        const struct slice *ending = &endings[mixed / OF_EACH];
        char key[COMMON_MAX + 9];
        memcpy(key, common, size);
        memcpy(key + size, ending->data, ending->size);
        struct shuffle_entry entry = {
            .key = key,
            .key_size = size + (uint32_t)ending->size,
            .origin = mixed % OF_EACH,
            .cell = {.kind = MILL_NUMBER, .len = 1, .num = mixed},
        };
        struct mill_shuffle *s = &w->shuffles[chance_below(&w->chance, w->worker_count)];
        assert_int_equal(shuffle_add_entry(s, &entry), 0);
    }
}

static void keys_with_a_common_beginning_come_in_order(void **state)
{
    (void)state;
    static const uint32_t sizes[] = {1, 7, 8, 9, 16, 24, 31, 32, 33, COMMON_MAX};
    char common[COMMON_MAX];
    for (uint32_t i = 0; i < COMMON_MAX; i++) {
        common[i] = "\xff\0k"[i % 3];
    }
    for (uint32_t seed = 0; seed < 20 * sizeof sizes / sizeof *sizes; seed++) {
        struct world w;
        struct merge m;
        const struct shuffle_entry *entry = NULL;
        begin_world(&w, seed);
        add_endings(&w, common, sizes[seed / 20]);
        assert_int_equal(merge_open(&m, w.list, w.worker_count, 0, NULL), 0);
        for (uint32_t i = 0; i < ENDINGS * OF_EACH; i++) {
            assert_int_equal(merge_next(&m, &entry, NULL), 1);
            assert_true(entry->cell.num == i);
        }
        assert_int_equal(merge_next(&m, &entry, NULL), 0);
        merge_close(&m);
        end_world(&w);
    }
}

/* What a join does: it reads a key's left records, then its right ones. */
static void a_merge_can_be_read_again_without_a_sort(void **state)
{
    (void)state;
    char *folder = folder_create();
    struct mill_shuffle s;
    struct mill_shuffle *all = &s;
    struct merge first;
    shuffle_init(&s, folder, 3000);
    for (uint32_t i = 0; i < 100; i++) {
        struct shuffle_entry entry = {
            .key = "k", .key_size = 1, .order = 99 - i, .cell = {.kind = MILL_NUMBER}};
        assert_int_equal(shuffle_add_entry(&s, &entry), 0);
    }
    assert_int_equal(merge_open(&first, &all, 1, 0, NULL), 0);
    for (int round = 0; round < 2; round++) {
        struct merge m;
        const struct shuffle_entry *entry = NULL;
        assert_int_equal(merge_open_again(&m, &first, NULL), 0);
        assert_ptr_equal(m.cursors[s.run_count].sorted.items,
                         first.cursors[s.run_count].sorted.items);
        for (uint32_t i = 0; i < 100; i++) {
            assert_int_equal(merge_next(&m, &entry, NULL), 1);
            assert_int_equal(entry->order, i);
        }
        merge_close(&m);
    }
    merge_close(&first);
    shuffle_deinit(&s);
    folder_remove(folder);
}

static void records_of_two_inputs_come_one_input_after_the_other(void **state)
{
    (void)state;
    char *folder = folder_create();
    struct mill_shuffle s;
    struct mill_shuffle *const list[] = {&s};
    struct slice key = {"\x20k", 2};
    shuffle_init(&s, folder, 1000); /* most records go to disk */
    enum { COUNT = 200 };
    for (uint32_t i = 0; i < COUNT; i++) {
        struct mill_cell cell = {.kind = MILL_NUMBER, .len = 1, .num = i};
        s.input = i % 2 == 0;
        assert_int_equal(shuffle_add(&s, key, &cell, i), 0);
    }
    assert_true(s.run_count > 3 && s.count > 0);
    struct merge m;
    const struct shuffle_entry *entry = NULL;
    uint32_t shard = shard_of_group(key_group_of(hash_key(key.data, key.size)));
    assert_int_equal(merge_open(&m, list, 1, shard, NULL), 0);
    for (uint32_t i = 0; i < COUNT; i++) {
        uint32_t input = i / (COUNT / 2);
        assert_int_equal(merge_next(&m, &entry, NULL), 1);
        assert_int_equal(entry->input, input);
        assert_true(entry->cell.num == i % (COUNT / 2) * 2 + (input == 0));
    }
    assert_int_equal(merge_next(&m, &entry, NULL), 0);
    merge_close(&m);
    shuffle_deinit(&s);
    folder_remove(folder);
}

struct share {
    struct world *world;
    uint32_t first_shard; /* and every other one from there on */
    uint32_t entry_count;
    uint32_t stray_count;
};

/* Without cmocka's asserts, which belong to its own thread. */
static void *merge_share(void *context)
{
    struct share *share = context;
    for (uint32_t shard = share->first_shard; shard < SHARD_COUNT; shard += 2) {
        struct merge m;
        const struct shuffle_entry *entry = NULL;
        int rc = merge_open(&m, share->world->list, share->world->worker_count, shard, NULL);
        while (rc == 0 && merge_next(&m, &entry, NULL) == 1) {
            share->entry_count++;
            share->stray_count += shard_of_group(entry->key_group) != shard;
        }
        merge_close(&m);
    }
    return NULL;
}

static void shards_are_merged_by_several_threads_at_once(void **state)
{
    (void)state;
    struct world w;
    begin_world(&w, 3);
    for (uint64_t order = 0; order < 100; order++) {
        add_block(&w, order);
    }
    struct share even = {.world = &w, .first_shard = 0};
    struct share odd = {.world = &w, .first_shard = 1};
    pthread_t other;
    assert_int_equal(pthread_create(&other, NULL, merge_share, &even), 0);
    merge_share(&odd);
    pthread_join(other, NULL);
    assert_int_equal(even.entry_count + odd.entry_count, w.count);
    assert_int_equal(even.stray_count + odd.stray_count, 0);
    end_world(&w);
}

static void nothing_merges_to_nothing(void **state)
{
    (void)state;
    struct merge m;
    const struct shuffle_entry *entry = NULL;
    assert_int_equal(merge_open(&m, NULL, 0, 0, NULL), 0);
    assert_int_equal(merge_next(&m, &entry, NULL), 0);
    merge_close(&m);
    struct world w;
    begin_world(&w, 1);
    comes_out_sorted(&w);
    end_world(&w);
}

/* Workers whose runs are cut off in the file. */
static void begin_with_damage(struct world *w, off_t size)
{
    begin_world(w, 3);
    for (uint64_t order = 0; order < 40; order++) {
        add_block(w, order);
    }
    for (uint32_t i = 0; i < w->worker_count; i++) {
        assert_int_equal(shuffle_spill(&w->shuffles[i]), 0);
        assert_int_equal(ftruncate(w->shuffles[i].spill.fd, size), 0);
    }
}

static void a_disk_that_fails_is_an_error(void **state)
{
    (void)state;
    for (off_t size = 0; size < 20000; size += 5000) {
        struct world w;
        begin_with_damage(&w, size);
        uint32_t failed = 0;
        for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
            struct merge m;
            struct error e = {0};
            const struct shuffle_entry *entry = NULL;
            int rc = merge_open(&m, w.list, w.worker_count, shard, &e);
            bool is_open = rc == 0;
            for (rc = is_open ? 1 : rc; rc == 1;) {
                rc = merge_next(&m, &entry, &e);
            }
            if (is_open) {
                merge_close(&m); /* one that did not open needs no closing */
            }
            assert_true(rc == 0 || (rc == MILL_EIO && e.code == MILL_EIO));
            failed += rc != 0;
        }
        assert_true(failed > 0);
        end_world(&w);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(everything_comes_out_as_one_stable_sort),
        cmocka_unit_test(keys_with_a_common_beginning_come_in_order),
        cmocka_unit_test(a_merge_can_be_read_again_without_a_sort),
        cmocka_unit_test(records_of_two_inputs_come_one_input_after_the_other),
        cmocka_unit_test(shards_are_merged_by_several_threads_at_once),
        cmocka_unit_test(nothing_merges_to_nothing),
        cmocka_unit_test(a_disk_that_fails_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
