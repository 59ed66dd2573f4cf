/* Goal: a script becomes the cluster's only when all shards have loaded it and are drained,
 * whatever else the topic has. Method: messages by hand, and damaged ones. */
#include "cluster/vote.h"
#include "testing.h"

static void encode(struct vote_message m, const char *text, struct buffer *into)
{
    OWNED_BUFFER body = {.max = KIB};
    struct source_text script;
    m.body = (struct slice){text, strlen(text)};
    source_text_init(&script, "job.lua", NULL, m.body);
    assert_int_equal(source_text_encode(&script, &body), 0);
    m.body = m.kind <= VOTE_PROPOSE ? buffer_slice(&body) : m.body;
    assert_int_equal(vote_encode(&m, into), 0);
    source_text_deinit(&script);
}

/* Each message comes twice. */
static void say(struct vote *b, enum vote_kind kind, uint64_t round, uint32_t shards,
                const char *text)
{
    OWNED_BUFFER bytes = {.max = KIB};
    encode((struct vote_message){kind, round, .shards = shards}, text, &bytes);
    assert_true(vote_apply(b, buffer_slice(&bytes)));
    assert_true(vote_apply(b, buffer_slice(&bytes)));
}

static struct vote propose(void)
{
    struct vote b = {0};
    say(&b, VOTE_IMPOSE, 0, 0, "old");
    say(&b, VOTE_IMPOSE, 0, 0, "of a second founder");
    say(&b, VOTE_PROPOSE, 1, 0, "new");
    say(&b, VOTE_PROPOSE, 1, 0, "at the same time");
    say(&b, VOTE_PROPOSE, 2, 0, "during the round");
    return b;
}

static void all_shards_must_load_and_then_drain(void **state)
{
    (void)state;
    struct vote b = propose();
    say(&b, VOTE_LOADED, 2, 0x7fff, "");
    say(&b, VOTE_DRAINED, 2, SHARDS_ALL, "");
    assert_false(vote_is_draining(&b));
    say(&b, VOTE_LOADED, 2, 0xff00, "");
    say(&b, VOTE_DRAINED, 2, 0xfffe, "");
    assert_true(vote_is_draining(&b));
    assert_string_equal(b.current.text.text, "old");
    say(&b, VOTE_DRAINED, 2, 1, "");
    say(&b, VOTE_REFUSE, 2, 0, "too late");
    assert_string_equal(b.current.text.text, "new");
    assert_false(vote_is_open(&b));
    vote_deinit(&b);
}

static void one_refusal_ends_a_round_and_its_votes(void **state)
{
    (void)state;
    struct vote b = propose();
    say(&b, VOTE_LOADED, 2, SHARDS_ALL, "");
    say(&b, VOTE_REFUSE, 2, 0, "no");
    say(&b, VOTE_DRAINED, 2, SHARDS_ALL, "");
    assert_string_equal(b.reason, "no");
    assert_string_equal(b.current.text.text, "old");
    say(&b, VOTE_PROPOSE, 2, 0, "third");
    say(&b, VOTE_LOADED, 2, SHARDS_ALL, "");
    say(&b, VOTE_REFUSE, 2, 0, "no");
    assert_true(vote_is_open(&b) && !vote_is_draining(&b));
    vote_deinit(&b);
}

static void a_script_has_passed_once_a_later_one_runs(void **state)
{
    (void)state;
    struct vote b = propose();
    uint64_t first = b.current.hash;
    uint64_t second = b.proposed.hash;
    assert_false(vote_has_passed(&b, first) || vote_has_passed(&b, second));
    say(&b, VOTE_IMPOSE, 2, 0, "third");
    assert_true(vote_has_passed(&b, first) && vote_has_passed(&b, second));
    named_texts_add(&b.current.text.overrides, "workers", NULL, (struct slice){"1", 1});
    assert_true(vote_hash(&b.current.text) == b.current.hash);
    named_texts_add(&b.current.text.args, "limit", NULL, (struct slice){"1", 1});
    assert_true(vote_hash(&b.current.text) != b.current.hash);
    vote_deinit(&b);
}

/* With a catalog, which has no members. */
static void reload(struct vote *v, const char *text, bool is_accepted)
{
    OWNED_BUFFER bytes = {.max = KIB};
    struct catalog c = {0};
    source_text_init(&c.script, "job.lua", NULL, (struct slice){text, strlen(text)});
    assert_int_equal(vote_encode_script(VOTE_PROPOSE, v->round, &c, &c, &bytes, NULL), 0);
    assert_true(vote_apply(v, buffer_slice(&bytes)));
    source_text_deinit(&c.script);
    say(v, VOTE_LOADED, v->round, SHARDS_ALL, VOTE_KNOWS_CATALOGS);
    say(v, VOTE_DRAINED, v->round, is_accepted ? SHARDS_ALL : 1, "");
}

static void scripts_are_withdrawn_back_to_one_that_has_settled(void **state)
{
    (void)state;
    struct vote v = {0};
    say(&v, VOTE_IMPOSE, 0, 0, "first");
    reload(&v, "second", true);
    say(&v, VOTE_SETTLED, 2, SHARDS_ALL, "");
    reload(&v, "third", true);
    say(&v, VOTE_SETTLED, 3, 0x7fff, "");
    reload(&v, "fourth", true);
    reload(&v, "fifth", false);
    say(&v, VOTE_WITHDRAW, 4, 0, "boom");
    say(&v, VOTE_WITHDRAW, 4, 0, "at the same time");
    say(&v, VOTE_REFUSE, 6, 0, "nobody can");
    say(&v, VOTE_DRAINED, 6, 0xfffe, "");
    say(&v, VOTE_HALT, 6, 0, "");
    assert_true(v.is_halted && vote_is_withdrawing(&v));
    assert_string_equal(v.current.fault, "boom");
    say(&v, VOTE_DRAINED, 6, 1, "");
    say(&v, VOTE_WITHDRAW, 4, 0, "late");
    assert_false(v.is_halted || vote_is_open(&v));
    assert_string_equal(v.current.text.text, "third");
    say(&v, VOTE_WITHDRAW, 6, 0, "boom");
    say(&v, VOTE_DRAINED, 7, SHARDS_ALL, "");
    assert_string_equal(v.current.text.text, "second");
    assert_false(vote_can_withdraw(&v, NULL));
    vote_deinit(&v);
}

static void an_earlier_version_shows_in_its_votes(void **state)
{
    (void)state;
    struct vote v = propose();
    assert_true(v.is_mixed);
    say(&v, VOTE_REFUSE, 2, 0, "no");
    reload(&v, "new", false);
    assert_false(v.is_mixed);
    say(&v, VOTE_LOADED, 3, 1, "");
    assert_true(v.is_mixed);
    vote_deinit(&v);
}

static void a_damaged_message_changes_nothing(void **state)
{
    (void)state;
    OWNED_BUFFER bytes = {.max = KIB};
    encode((struct vote_message){.kind = VOTE_IMPOSE}, "text", &bytes);
    for (size_t at = 0; at < bytes.size; at++) {
        for (int change = 0; change < 256; change++) {
            struct vote b = {0};
            assert_false(vote_apply(&b, (struct slice){bytes.data, at}));
            ((uint8_t *)bytes.data)[at]++;
            assert_true(vote_apply(&b, buffer_slice(&bytes)) || b.round == 0);
            vote_deinit(&b);
        }
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_shards_must_load_and_then_drain),
        cmocka_unit_test(one_refusal_ends_a_round_and_its_votes),
        cmocka_unit_test(a_script_has_passed_once_a_later_one_runs),
        cmocka_unit_test(scripts_are_withdrawn_back_to_one_that_has_settled),
        cmocka_unit_test(an_earlier_version_shows_in_its_votes),
        cmocka_unit_test(a_damaged_message_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
