#include "operators/lookups/asking.h"

#include <string.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/min_max.h"
#include "base/text.h"
#include "base/wait_clock.h"
#include "operators/lookups/answer_field.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/stage/recorded_answers.h"

#define WAIT_MS_MIN        50
#define WAIT_MS_MAX        3200
#define RETRY_AFTER_MS_MAX 60000
#define NAP_US             50000
#define WARN_EVERY_US      60000000
#define PROBE_KEYS         4  /* that are asked for in each try, while the server is down */
#define PROBE_FACTOR       4  /* after a good try, the next try has this many times more keys */
#define KEY_TRIES          6  /* in a row, while the server answers others: 3 seconds */
#define LONE_KEY_TRIES     22 /* tries in a row without a witness: a minute */
#define LONE_KEYS_MAX      9  /* if more keys fail and no key is answered, the server is at fault */
#define GIVEN_UP_KEYS_MAX  65536
#define GIVEN_UP_BYTES_MAX (4 * MIB)

/* --- opening --- */

static enum lookup_on_error on_error_of(const struct settings *settings)
{
    const char *word = settings_text(settings, "on_error");
    return strcmp(word, "wait") == 0  ? LOOKUP_WAITS
           : strcmp(word, "nil") == 0 ? LOOKUP_NIL
                                      : LOOKUP_DEAD_LETTER;
}

static struct settings with_short_timeouts(const struct settings *s, struct arena *arena)
{
    struct setting *items = arena_alloc(arena, s->count * sizeof *items);
    for (uint32_t i = 0; i < s->count; i++) {
        items[i] = s->items[i];
        if (text_ends_with(items[i].name, "timeout") && items[i].number > LIMIT_LOOKUP_TRIAL_MS) {
            items[i].number = LIMIT_LOOKUP_TRIAL_MS;
        }
    }
    return (struct settings){items, s->count};
}

static int open_asker(struct asking *a, struct error *e)
{
    int rc = asker_open(&a->asker, &a->settings, &a->server->is_stopped, e);
    if (rc != 0) {
        asker_close(a->asker);
        a->asker = NULL;
        error_prefix(e, "%s: ", a->options.label);
    }
    return rc;
}

/* Check the query and login now, or the first batch would wait. A server that is down passes. */
static int check_server(struct asking *a, struct error *e)
{
    struct settings brief = with_short_timeouts(&a->settings, &a->arena);
    struct asker *asker = NULL;
    struct error found;
    int rc = asker_open(&asker, &brief, NULL, &found);
    rc = rc == 0 ? asker_check(asker, &found) : rc;
    asker_close(asker);
    return rc == 0 || rc == MILL_EDOWN
               ? 0
               : error_set(e, rc, "%s: %s", a->options.label, found.message);
}

static void expect_typed(struct asking *a, const char *names)
{
    a->typed = (struct unseen_names){.label = a->options.label, .holder = "answer"};
    for (struct slice name; answer_field_next_typed(&names, &name);) {
        unseen_names_add(&a->typed, "types", arena_slice(&a->arena, name));
    }
}

int asking_open(struct asking *a, struct stage_server *server, const struct settings *settings,
                const struct stage_server_options *options, struct error *e)
{
    const char *given = settings_text(settings, "answers");
    *a = (struct asking){
        .server = server,
        .options = *options,
        .on_error = on_error_of(settings),
        .has_given = given != NULL && settings_flag(settings, "is_test"),
        .trial_keys = settings_flag(settings, "is_question") ? 0 : LIMIT_LOOKUP_TRIAL_KEYS,
        .trial_us = LIMIT_LOOKUP_TRIAL_MS * INT64_C(1000),
    };
    a->settings = options->is_trial ? with_short_timeouts(settings, &a->arena) : *settings;
    expect_typed(a, settings_text(settings, "decimals"));
    given_answers_init(&a->given, given != NULL ? given : "");
    keyset_init(&a->given_up, GIVEN_UP_KEYS_MAX, GIVEN_UP_BYTES_MAX);
    for (uint32_t i = 0; i < ASKING_WITNESSES; i++) {
        buffer_init(&a->witnesses[i], SIZE_MAX);
    }
    const char *meaning = settings_text(settings, "meaning");
    server->answers = memory_alloc(sizeof *server->answers);
    recorded_answers_init(server->answers,
                          meaning == NULL ? 0 : hash_bytes(meaning, strlen(meaning)));
    if (options->is_trial || options->is_recorded) {
        return 0;
    }
    int rc = open_asker(a, e);
    return rc == 0 && a->on_error == LOOKUP_WAITS ? check_server(a, e) : rc;
}

void asking_close(struct asking *a)
{
    asker_close(a->asker);
    recorded_answers_deinit(a->server->answers);
    memory_free(a->server->answers);
    given_answers_deinit(&a->given);
    unseen_names_deinit(&a->typed);
    keyset_deinit(&a->given_up);
    for (uint32_t i = 0; i < ASKING_WITNESSES; i++) {
        buffer_deinit(&a->witnesses[i]);
    }
    arena_deinit(&a->arena);
}

bool asking_is_limited(const struct asking *a)
{
    return a->options.is_trial && !settings_flag(&a->settings, "is_test");
}

/* --- what is remembered of keys --- */

void asking_note_answered(struct asking *a, struct slice key)
{
    for (uint32_t i = 0; i < ASKING_WITNESSES; i++) {
        if (slice_equal(buffer_slice(&a->witnesses[i]), key)) {
            return;
        }
    }
    struct buffer *witness = &a->witnesses[a->next_witness++ % ASKING_WITNESSES];
    buffer_clear(witness);
    (void)!buffer_append(witness, key.data, key.size);
}

static bool was_given_up(const struct asking *a, struct slice key)
{
    return keyset_find_key(&a->given_up, key) != 0;
}

static void note_given_up(struct asking *a, struct slice key)
{
    if (keyset_add_key(&a->given_up, key) == 0) {
        keyset_clear(&a->given_up);
    }
}

/* --- a try --- */

/* The keys of one asking_run. */
struct work {
    struct asking *a;
    const struct asking_keys *all;
    uint32_t *left; /* indexes of the keys without an outcome, the longest waiting first */
    uint32_t count;
    struct slice *keys; /* room for a call of the asker */
    struct answer *answers;
    uint32_t *again;
};

/* How a try went. */
struct attempt {
    bool gives_up; /* in: give up on keys that fail, unless the server is at fault */
    /* In: give up even if the server seems at fault, since it has just answered other keys. */
    bool gives_up_all;
    uint32_t answered;
    uint32_t failed;    /* keys that failed and are still left */
    uint32_t blamed;    /* failed keys for which the server is at fault */
    uint32_t forbidden; /* failed keys for which the login may be at fault */
    uint32_t pages;     /* those of them that have got a page */
    bool is_of_server;  /* the server is at fault for some failure */
    bool needs_repair;  /* ...and that failure will not pass by itself */
    int64_t retry_after_ms;
    char reason[OUTAGE_REASON_BYTES];
};

/* An answer is a record, a list of records, or a value without fields. */
static void look_for_typed(struct unseen_names *typed, struct slice answer)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(answer.data, answer.size, &count);
    struct slice text = msgpack_record(at > 0 && count > 0 ? msgpack_next(answer, &at) : answer);
    if (text.data != NULL) {
        unseen_names_see(typed, text);
    }
}

static int settle(struct work *w, uint32_t index, struct outcome outcome, struct error *e)
{
    struct stage_server *s = w->a->server;
    s->asked += outcome.kind != OUTCOME_LEFT_OUT;
    s->not_found += outcome.kind == OUTCOME_NOT_FOUND;
    s->failed += outcome.kind == OUTCOME_FAILED;
    if (outcome.kind == OUTCOME_FOUND && w->a->typed.count > 0) {
        look_for_typed(&w->a->typed, outcome.bytes);
    }
    return w->all->take(w->all->context, index, &outcome, e);
}

static void note_failure(struct attempt *t, const struct answer *answer)
{
    if (t->reason[0] == '\0' || (answer->is_of_server && !t->is_of_server)) {
        size_t size = strnlen(answer->reason, sizeof t->reason - 1);
        memcpy(t->reason, answer->reason, size);
        t->reason[size] = '\0';
    }
    t->is_of_server = t->is_of_server || answer->is_of_server;
    t->needs_repair = t->needs_repair || (answer->is_of_server && !answer->may_pass);
    t->retry_after_ms = max_i64(t->retry_after_ms, answer->retry_after_ms);
}

static bool is_final(const struct asking *a, const struct attempt *t, const struct answer *answer,
                     struct slice key)
{
    return a->on_error != LOOKUP_WAITS || (t->gives_up_all && answer->may_pass) ||
           (!answer->is_of_server && (!answer->may_pass || t->gives_up || was_given_up(a, key)));
}

/* @return 1: the key is still left; 0; or an error */
static int take_answer(struct work *w, struct attempt *t, uint32_t index,
                       const struct answer *answer, struct error *e)
{
    struct asking *a = w->a;
    struct slice key = w->all->keys[index];
    if (answer->kind == ANSWER_NOT_ASKED) {
        return 1;
    }
    if (answer->kind != ANSWER_FAILED) {
        t->answered++;
        asking_note_answered(a, key);
        struct outcome found = {.kind = OUTCOME_FOUND, .bytes = answer->value};
        struct outcome none = {.kind = OUTCOME_NOT_FOUND};
        return settle(w, index, answer->kind == ANSWER_FOUND ? found : none, e);
    }
    if (!is_final(a, t, answer, key)) {
        t->failed++;
        t->blamed += answer->is_of_server;
        t->forbidden += answer->is_forbidden;
        t->pages += answer->is_page;
        note_failure(t, answer);
        return 1;
    }
    if (answer->is_of_server && !t->gives_up_all) {
        note_failure(t, answer);
    } else if (a->on_error == LOOKUP_NIL) {
        log_warn_once(a->options.label,
                      "%s: %s; the records of keys that fail go on without an answer, and `stats` "
                      "counts these keys",
                      a->options.label, answer->reason);
    } else if (t->gives_up) {
        note_given_up(a, key);
    }
    struct slice reason = {answer->reason, strlen(answer->reason)};
    return settle(w, index, (struct outcome){.kind = OUTCOME_FAILED, .bytes = reason}, e);
}

static int give_way(const struct asking *a, struct error *e)
{
    return error_set(e, MILL_EDOWN, "%s: the server has not answered", a->options.label);
}

/* Ask for the first `count` keys that are left. Keys that still have no outcome move to the end. */
static int try_first(struct work *w, uint32_t count, struct attempt *t, struct error *e)
{
    count = count < w->count ? count : w->count;
    for (uint32_t i = 0; i < count; i++) {
        w->keys[i] = w->all->keys[w->left[i]];
    }
    if (asker_ask(w->a->asker, w->keys, count, w->answers) != 0) {
        return give_way(w->a, e);
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        int rc = take_answer(w, t, w->left[i], &w->answers[i], e);
        if (rc < 0) {
            return rc;
        }
        w->again[kept] = w->left[i];
        kept += (uint32_t)rc;
    }
    w->count -= count;
    memmove(w->left, w->left + count, w->count * sizeof *w->left);
    memcpy(w->left + w->count, w->again, kept * sizeof *w->left);
    w->count += kept;
    return 0;
}

/* --- whether the server is down --- */

static void note_down(struct asking *a, const char *reason)
{
    static const char *const meanwhile[] = {
        [LOOKUP_WAITS] = "the batch waits, and the job keeps trying",
        [LOOKUP_DEAD_LETTER] = "records fail unless their answer is cached",
        [LOOKUP_NIL] = "records go on without an answer unless it is cached",
    };
    int64_t now_us = clock_elapsed_us();
    outage_note(&a->server->outage, "%s; %s", reason, meanwhile[a->on_error]);
    a->server->is_waiting = a->on_error == LOOKUP_WAITS;
    if (!a->has_warned && (a->warned_us == 0 || now_us - a->warned_us > WARN_EVERY_US)) {
        log_warn("%s: %s; %s", a->options.label, reason, meanwhile[a->on_error]);
        a->has_warned = true;
        a->warned_us = now_us;
    }
}

static void note_up(struct asking *a)
{
    a->server->is_waiting = false;
    outage_end(&a->server->outage);
    if (a->has_warned) {
        log_info("%s: the server answers again", a->options.label);
    }
    a->has_warned = false;
}

enum verdict { SERVER_IS_UP, SERVER_IS_DOWN, SERVER_IS_UNKNOWN };

static bool is_left(const struct work *w, struct slice key)
{
    for (uint32_t i = 0; i < w->count; i++) {
        if (slice_equal(w->all->keys[w->left[i]], key)) {
            return true;
        }
    }
    return false;
}

/* Many keys that fail look like an outage to the asker, so only witnesses can tell. */
static enum verdict hear_witnesses(struct work *w, const struct attempt *t)
{
    bool is_doubtful = w->count <= LONE_KEYS_MAX && !t->is_of_server;
    enum verdict verdict = is_doubtful ? SERVER_IS_UNKNOWN : SERVER_IS_DOWN;
    for (uint32_t i = 0; i < ASKING_WITNESSES; i++) {
        struct slice key = buffer_slice(&w->a->witnesses[i]);
        struct answer answer;
        if (key.size == 0 || is_left(w, key)) {
            continue;
        }
        if (asker_ask(w->a->asker, &key, 1, &answer) != 0 || answer.is_of_server) {
            return SERVER_IS_DOWN;
        }
        if (answer.kind != ANSWER_FAILED) {
            return SERVER_IS_UP;
        }
        verdict = SERVER_IS_DOWN;
    }
    return verdict;
}

/* --- waiting --- */

/* How the tries since the last answer went. */
struct failures {
    uint32_t tries;
    uint32_t of_keys; /* the latest tries in which the server was not known to be down */
    bool is_for_many; /* the server has failed for more keys than can be at fault themselves */
    enum verdict verdict;
};

/* Tries of single keys are counted, so an advance must not use them up. */
static int64_t pause_clock_us(const struct failures *f)
{
    return f->verdict == SERVER_IS_DOWN ? wait_clock_us() : clock_elapsed_us();
}

/* @param failed_us  by pause_clock_us */
static int pause_after(struct asking *a, const struct attempt *t, struct failures *f,
                       int64_t failed_us, struct error *e)
{
    uint32_t tries = f->tries++;
    bool is_down = f->verdict != SERVER_IS_UP; /* a wait for single keys does not take long */
    uint32_t ms_max = (uint32_t)failpoint_limit("TIDEMILL_TEST_LOOKUP_WAIT_MS", WAIT_MS_MAX);
    int64_t ms = backoff_ms(WAIT_MS_MIN, ms_max, tries, backoff_random());
    int64_t wanted_ms =
        t->retry_after_ms < RETRY_AFTER_MS_MAX ? t->retry_after_ms : RETRY_AFTER_MS_MAX;
    int64_t until_us = failed_us + 1000 * (wanted_ms > ms ? wanted_ms : ms);
    for (int64_t left_us = 1; left_us > 0; left_us = until_us - pause_clock_us(f)) {
        enum stage_on_down on_down = is_down ? a->server->on_down : ON_DOWN_WAITS;
        on_down = is_down && a->options.is_recorded ? ON_DOWN_FAILS : on_down;
        if (a->server->is_stopped || on_down == ON_DOWN_GIVES_WAY) {
            return give_way(a, e);
        }
        if (on_down == ON_DOWN_FAILS && tries > 1) {
            return error_set(e, MILL_EFAILED, "%s: %s", a->options.label, t->reason);
        }
        usleep((useconds_t)(left_us < NAP_US ? left_us : NAP_US));
    }
    return 0;
}

static int wait_after(struct work *w, const struct attempt *t, struct failures *f, struct error *e)
{
    struct asking *a = w->a;
    f->is_for_many = t->blamed > LONE_KEYS_MAX || (f->is_for_many && t->blamed > 0);
    if (t->answered > 0) {
        f->verdict = SERVER_IS_UP;
    } else if (t->needs_repair || t->retry_after_ms > 0 || f->is_for_many) {
        f->verdict = SERVER_IS_DOWN;
    } else {
        f->verdict = hear_witnesses(w, t);
    }
    bool is_of_login = f->verdict == SERVER_IS_DOWN
                           ? t->forbidden == t->failed
                           : f->verdict != SERVER_IS_UP && t->pages == t->failed;
    bool is_locked_out = is_of_login && t->retry_after_ms == 0 && !a->server->is_stopped;
    if (a->options.once && (t->needs_repair || is_locked_out)) {
        return error_set(e, MILL_EFAILED, "%s: %s%s", a->options.label, t->reason,
                         t->pages > 0 ? "; if only these keys are at fault, set on_error" : "");
    }
    f->of_keys = f->verdict == SERVER_IS_DOWN ? 0 : f->of_keys + 1;
    int64_t failed_us = pause_clock_us(f); /* before an advance can see the failure */
    if (f->verdict == SERVER_IS_UP) {
        note_up(a);
    } else if (!a->server->is_stopped) {
        note_down(a, t->reason);
    }
    return pause_after(a, t, f, failed_us, e);
}

static int ask_server(struct work *w, struct error *e)
{
    struct failures f = {0};
    uint32_t at_once = w->count; /* asking for all keys at once may have overloaded the server */
    int rc = 0;
    while (rc == 0 && w->count > 0) {
        uint32_t tries_max = f.verdict == SERVER_IS_UP ? KEY_TRIES : LONE_KEY_TRIES;
        struct attempt t = {.gives_up = f.of_keys >= tries_max};
        uint32_t before = w->count;
        t.gives_up_all = t.gives_up && f.verdict == SERVER_IS_UP && w->count <= LONE_KEYS_MAX;
        rc = try_first(w, at_once, &t, e);
        f.tries = w->count < before ? 0 : f.tries;
        if (t.answered > 0 || t.failed == 0) {
            f = (struct failures){0};
        }
        if (rc == 0 && t.failed > 0) {
            rc = wait_after(w, &t, &f, e);
        } else if (rc == 0 && t.is_of_server) {
            note_down(w->a, t.reason);
        } else if (rc == 0) {
            w->a->has_warned = w->a->has_warned && t.answered > 0;
            note_up(w->a);
        }
        bool may_grow = t.failed == 0 && at_once < w->count;
        at_once = f.verdict == SERVER_IS_DOWN ? PROBE_KEYS
                  : may_grow                  ? at_once * PROBE_FACTOR
                                              : w->count;
    }
    w->a->server->is_waiting = false;
    return rc;
}

/* --- forks, trials and tests --- */

static int ask_now(struct work *w, struct error *e)
{
    struct asking *a = w->a;
    OWNED char *topic = text_format("%s: now", a->options.label);
    log_warn_once(
        topic, "fork: %s: the answers for some keys were not recorded, so they are looked up now",
        a->options.label);
    int rc = a->asker == NULL ? open_asker(a, e) : 0;
    return rc == 0 ? ask_server(w, e) : rc;
}

static int ask_briefly(struct work *w, struct error *e)
{
    struct asking *a = w->a;
    uint32_t at_once = (uint32_t)settings_count_or_zero(&a->settings, "concurrency");
    int rc = a->asker == NULL && a->trial_keys > 0 ? open_asker(a, e) : 0;
    while (rc == 0 && w->count > 0 && a->trial_keys > 0 && a->trial_us > 0) {
        uint32_t count = at_once > 0 && at_once < w->count ? at_once : w->count;
        count = count < a->trial_keys ? count : a->trial_keys;
        struct attempt t = {.gives_up = true};
        int64_t begun_us = clock_elapsed_us();
        rc = try_first(w, count, &t, e);
        a->trial_keys -= count;
        a->trial_us -= clock_elapsed_us() - begun_us;
        if (rc == 0 && t.needs_repair) {
            rc = error_set(e, MILL_EFAILED, "%s: %s", a->options.label, t.reason);
        } else if (t.is_of_server) {
            log_warn("%s: %s; a trial does not wait for the server", a->options.label, t.reason);
            a->trial_keys = 0;
        }
    }
    for (uint32_t i = 0; i < w->count && rc == 0; i++) {
        rc = settle(w, w->left[i], (struct outcome){.kind = OUTCOME_LEFT_OUT}, e);
    }
    return rc;
}

static int ask_table(struct work *w, struct error *e)
{
    struct asking *a = w->a;
    if (!a->has_given) {
        return error_set(e, MILL_EFAILED,
                         "%s: tests ask no server; write t:answers { KEY = ANSWER } in the test, "
                         "or give lookup the option sample = { KEY = ANSWER }",
                         a->options.label);
    }
    int rc = 0;
    for (uint32_t i = 0; i < w->count && rc == 0; i++) {
        rc = settle(w, i, given_answers_find(&a->given, w->all->time_ms, w->all->keys[i]), e);
    }
    return rc;
}

int asking_run(struct asking *a, const struct asking_keys *keys, struct error *e)
{
    if (keys->count == 0) {
        return 0;
    }
    OWNED uint32_t *left = memory_alloc(keys->count * sizeof *left);
    OWNED uint32_t *again = memory_alloc(keys->count * sizeof *again);
    OWNED struct slice *asked = memory_alloc(keys->count * sizeof *asked);
    OWNED struct answer *answers = memory_alloc(keys->count * sizeof *answers);
    for (uint32_t i = 0; i < keys->count; i++) {
        left[i] = i;
    }
    struct work w = {a, keys, left, keys->count, asked, answers, again};
    if (settings_flag(&a->settings, "is_test")) {
        return ask_table(&w, e);
    }
    if (a->options.is_recorded) {
        return ask_now(&w, e);
    }
    return a->options.is_trial ? ask_briefly(&w, e) : ask_server(&w, e);
}
