/* Goal: pages have the last change of each key, whether a merge changes them in place or makes them
 * anew, and a reader keeps what it saw. Method: random merges of few and of many changes, with keys
 * that differ early or only after 16 bytes, against an array. */
#include <stdio.h>
#include <string.h>

#include "base/memory.h"
#include "pipeline/state/recent/pages.h"
#include "testing.h"

enum { KEYS = 3000, VALUE_MAX = 5000, ABSENT = -1, REMOVED = -2 };

struct model {
    int sizes[KEYS]; /* of the values */
    char fills[KEYS];
};

static struct slice key_of(uint32_t i, char room[40])
{
    return (struct slice){
        room, (size_t)snprintf(room, 40, i < KEYS / 2 ? "a%04u" : "b-a-long-beginning-%04u", i)};
}

static bool hides(void *context, struct slice key)
{
    (void)context;
    return key.data[key.size - 1] % 2 == 0;
}

/* @return the bytes that were copied */
static size_t merge(struct pages **p, struct model *m, struct chance *chance, uint32_t count)
{
    OWNED_BATCH *batch = store_batch_create();
    char room[40];
    char value[VALUE_MAX];
    for (uint32_t n = 0; n < count; n++) {
        uint32_t i = chance_below(chance, KEYS);
        struct slice key = key_of(i, room);
        uint32_t kind = chance_below(chance, 200);
        if (kind < 50) {
            store_batch_remove(batch, STORE_STATE, key);
            m->sizes[i] = hides(NULL, key) ? REMOVED : ABSENT;
            continue;
        }
        m->sizes[i] = kind < 120 ? 20 : (int)chance_below(chance, kind == 199 ? VALUE_MAX : 60);
        m->fills[i] = (char)chance_below(chance, 100);
        memset(value, m->fills[i], (size_t)m->sizes[i]);
        store_batch_put(batch, STORE_STATE, key, (struct slice){value, (size_t)m->sizes[i]});
    }
    struct sorted_changes changes;
    assert_true(sorted_changes_init(&changes, batch, STORE_STATE));
    size_t bytes = pages_merge(p, &(struct pages_merge){&changes, hides, NULL, 1 + count % 4});
    sorted_changes_deinit(&changes);
    return bytes;
}

/* Look for every `step`-th key of a range at once. */
static void compare_many(const struct pages *p, const struct model *m, uint32_t from,
                         uint32_t count, uint32_t step)
{
    static char rooms[KEYS][40];
    struct slice keys[KEYS];
    struct slice found[KEYS];
    uint32_t places[KEYS];
    struct pages_lookup l = {keys, found, places, 0};
    for (uint32_t i = from; i < from + count; i += step) {
        keys[i] = key_of(i, rooms[i]);
        found[i] = slice_of("untouched");
        places[l.count++] = i;
    }
    pages_find_many(p, &l);
    uint32_t lacking = 0;
    for (uint32_t i = from; i < from + count; i += step) {
        if (m->sizes[i] == ABSENT) {
            assert_true(lacking < l.count && places[lacking++] == i);
            assert_true(slice_is(found[i], "untouched"));
        } else {
            assert_int_equal(found[i].data == NULL ? REMOVED : (int)found[i].size, m->sizes[i]);
            assert_true(found[i].size == 0 || found[i].data[0] == m->fills[i]);
        }
    }
    assert_int_equal(lacking, l.count);
}

static void compare(const struct pages *p, const struct model *m)
{
    struct pages_cursor walk = {.pages = p};
    struct pages_cursor search = {.pages = p};
    struct sorted_change c;
    char room[40];
    for (uint32_t i = 0; i < KEYS; i++) {
        uint32_t other = i * 7 % KEYS;
        assert_int_equal(pages_find(&search, key_of(other, room), &c), m->sizes[other] != ABSENT);
        if (m->sizes[i] == ABSENT) {
            continue;
        }
        assert_true(pages_next(&walk, &c) && slice_equal(sorted_change_key(&c), key_of(i, room)));
        assert_int_equal(c.is_removal ? REMOVED : (int)c.value_size, m->sizes[i]);
        for (uint32_t at = 0; at < c.value_size; at++) {
            assert_int_equal(sorted_change_value(&c).data[at], m->fills[i]);
        }
    }
    assert_false(pages_next(&walk, &c));
    compare_many(p, m, 0, KEYS, 1);
    compare_many(p, m, 0, KEYS, 37);
    for (uint32_t from = 0; from + 3 <= KEYS; from += 3) {
        compare_many(p, m, from, 1 + from / 3 % 3, 1);
    }
}

static void pages_have_the_last_changes_and_readers_keep_theirs(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= rounds(2); seed++) {
        struct chance chance = {seed};
        struct model m;
        memset(m.sizes, 0xff, sizeof m.sizes);
        struct pages *p = pages_create();
        for (int round = 0; round < 40; round++) {
            struct model seen = m;
            struct pages *shared = round % 5 == 4 ? pages_share(p) : NULL;
            for (int i = 0; i < 10; i++) {
                (void)merge(&p, &m, &chance, 1 + chance_below(&chance, i == 0 ? 1500 : 40));
            }
            compare(p, &m);
            if (shared != NULL) {
                compare(shared, &seen);
                pages_release(shared);
            }
        }
        pages_release(p);
    }
}

static void a_single_change_copies_less_than_a_page(void **state)
{
    struct chance chance = {1};
    struct model m;
    struct pages *p = pages_create();
    size_t bytes = 0;
    (void)state;
    (void)merge(&p, &m, &chance, KEYS);
    for (int i = 0; i < 1000; i++) {
        bytes += merge(&p, &m, &chance, 1);
    }
    assert_in_range(bytes / 1000, 1, 800);
    pages_release(p);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_have_the_last_changes_and_readers_keep_theirs),
        cmocka_unit_test(a_single_change_copies_less_than_a_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
