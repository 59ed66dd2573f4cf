/* Goal: only the first message that closes a cut counts, and a cut never overlaps a round of the
 * vote. Method: messages by hand. */
#include "cluster/move/cut.h"
#include "testing.h"

/* @param seen  the cut as the sender knows it */
static void say(struct cut *c, struct vote *v, struct cut seen, enum cut_kind kind, uint64_t sender)
{
    char message[CUT_MESSAGE_BYTES];
    cut_encode(&seen, kind, sender, message);
    assert_true(cut_apply(c, v, (struct slice){message, sizeof message}));
}

static void propose(struct cut *c, struct vote *v)
{
    struct source_text text;
    OWNED_BUFFER script = {.max = KIB};
    OWNED_BUFFER message = {.max = KIB};
    source_text_init(&text, "job.lua", NULL, (struct slice){"", 0});
    assert_int_equal(source_text_encode(&text, &script), 0);
    const struct vote_message m = {VOTE_PROPOSE, v->round, 0, buffer_slice(&script)};
    assert_int_equal(vote_encode(&m, &message), 0);
    assert_true(cut_apply(c, v, buffer_slice(&message)));
    source_text_deinit(&text);
}

static void late_and_repeated_messages_change_nothing(void **state)
{
    (void)state;
    struct vote v = {0};
    struct cut c = {0};
    say(&c, &v, c, CUT_BEGIN, 7);
    struct cut first = c;
    say(&c, &v, first, CUT_RESUME, 0);
    say(&c, &v, (struct cut){0}, CUT_BEGIN, 7);
    say(&c, &v, first, CUT_END, 7);
    assert_true(!c.is_open && !c.is_final && c.closed_by == 0);
    say(&c, &v, c, CUT_BEGIN, 8);
    say(&c, &v, first, CUT_END, 7);
    assert_true(c.is_open && !c.is_final && cut_token(&c) != cut_token(&first));
}

static void nothing_follows_the_end(void **state)
{
    (void)state;
    struct vote v = {0};
    struct cut c = {0};
    say(&c, &v, c, CUT_BEGIN, 7);
    say(&c, &v, c, CUT_END, 7);
    say(&c, &v, c, CUT_RESUME, 0);
    propose(&c, &v);
    assert_true(c.is_open && c.is_final && c.closed_by == 7 && v.round == 0);
}

static void a_round_closes_a_cut_and_keeps_the_next_one_out(void **state)
{
    (void)state;
    struct vote v = {0};
    struct cut c = {0};
    say(&c, &v, c, CUT_BEGIN, 7);
    propose(&c, &v);
    say(&c, &v, c, CUT_END, 7);
    say(&c, &v, c, CUT_BEGIN, 7);
    assert_true(!c.is_open && !c.is_final);
    vote_deinit(&v);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_and_repeated_messages_change_nothing),
        cmocka_unit_test(nothing_follows_the_end),
        cmocka_unit_test(a_round_closes_a_cut_and_keeps_the_next_one_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
