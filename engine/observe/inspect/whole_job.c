#include "observe/inspect/whole_job.h"

#include "base/check.h"
#include "base/text.h"
#include "observe/inspect/question.h"
#include "observe/inspect/state.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/pack.h"

/* --- answering surveys --- */

static void reply_page(void *call, const struct buffer *page, const struct error *e)
{
    survey_reply(call, page, e);
}

/* These methods only read: the topic gives nobody control of an instance. */
static void serve(void *runner, struct survey_call *call, struct slice method, struct slice request)
{
    struct runner *r = runner;
    uint32_t shards = survey_call_shards(call);
    const struct question_ops *question = question_find(method);
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    struct error e;
    int rc = 0;
    if (slice_is(method, "page")) {
        state_page_begin(r, request, shards, reply_page, call);
        return;
    }
    if (slice_is(method, "report")) {
        overview_pack_report(r, shards, &answer);
    } else if (slice_is(method, "state")) {
        rc = inspect_state(&r->now->job, shards, request, &answer, &e);
    } else if (question != NULL) {
        rc = question->answer(&r->now->job, shards, request, &answer, &e);
    } else {
        rc = error_set(&e, MILL_EINVAL,
                       "tidemill " TIDEMILL_VERSION " does not support this request");
    }
    survey_reply(call, &answer, rc == 0 ? NULL : &e);
}

void whole_job_start(struct whole_job *w, struct runner *r)
{
    if (r->cluster != NULL) {
        w->overview.runner = r;
        r->overview = &w->overview;
        r->survey = w->survey = survey_create(r, serve, r);
    }
}

void whole_job_stop(struct whole_job *w)
{
    if (w->survey != NULL) {
        w->overview.runner->survey = NULL;
        w->overview.runner->overview = NULL;
        survey_stop(w->survey);
    }
}

void whole_job_deinit(struct whole_job *w)
{
    if (w->survey != NULL) {
        survey_destroy(w->survey);
        overview_deinit(&w->overview);
    }
}

/* --- asking --- */

struct asking {
    const char *method;
    void (*merge)(const struct survey_answers *all, uint32_t limit, struct buffer *into);
    uint32_t limit;
    uint32_t wanted; /* all shards for a list, otherwise the shards of a key */
    whole_job_fn done;
    void *context;
};

static struct asking *copy_asking(struct asking a)
{
    struct asking *copy = memory_alloc(sizeof *copy);
    *copy = a;
    return copy;
}

static uint32_t count_items(const struct buffer *map, const char *name)
{
    uint32_t count = 0;
    struct slice list = cell_find(buffer_slice(map), name);
    return msgpack_array_header(list.data, list.size, &count) > 0 ? count : 0;
}

static void on_result(void *context, const struct survey_result *result)
{
    struct asking *a = context;
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    struct error e;
    a->merge(&result->answers, a->limit, &answer);
    /* The two forms of a key in a URL may be in different shards; finding either is enough. */
    bool is_found = count_items(&answer, "states") > 0;
    if (result->error != NULL) {
        a->done(a->context, NULL, NULL, result->error);
    } else if (result->missing != 0 && a->wanted != SHARDS_ALL && !is_found) {
        error_set(&e, MILL_EDOWN, "the key is in shard %u, and %s", shards_next(result->missing, 0),
                  result->why_missing);
        a->done(a->context, NULL, NULL, &e);
    } else {
        OWNED char *warning =
            text_format("the keys of %d of %d shards are missing: %s",
                        __builtin_popcount(result->missing), SHARD_COUNT, result->why_missing);
        a->done(a->context, &answer, result->missing != 0 ? warning : NULL, NULL);
    }
    memory_free(a);
}

static void add_word(struct buffer *command, struct slice word)
{
    if (word.size > 0) {
        OWNED char *text = memory_copy(word.data, word.size);
        OWNED char *quoted = text_shell_word(text);
        (void)!buffer_printf(command, " %s", quoted);
    }
}

/* @param key  encoded; empty: a list is wanted */
static void ask(struct runner *r, struct asking a, struct slice request, struct slice key)
{
    const char *job = r->now->job.graph->name;
    OWNED_BUFFER json = {.max = (size_t)LIMIT_KEY_BYTES_MAX * 8};
    OWNED_BUFFER words = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    struct slice typed =
        a.merge == survey_merge_states ? pack_find_text(request, "key", "") : (struct slice){0};
    if (key.size > 0 && typed.size == 0) {
        (void)!json_add_key(&json, key.data, key.size);
        typed = buffer_slice(&json);
    }
    (void)!buffer_append_text(&words, "tidemill state");
    add_word(&words, slice_of(job));
    add_word(&words, pack_find_text(request, "operator", ""));
    add_word(&words, typed);
    OWNED char *command = memory_copy(words.data, words.size);
    survey_ask(r->survey, &(struct survey_question){a.method, request, a.wanted, .command = command,
                                                    .done = on_result, .context = copy_asking(a)});
}

static uint32_t shards_of_key(struct slice key)
{
    return key.size == 0 ? SHARDS_ALL : 1u << shard_of_group(key_state_of(key).group);
}

/*
 * Refuse an instance of a cluster whose surveys have stopped: it could answer only for its shards.
 */
static int check_alone(const struct runner *r, struct error *e)
{
    return r->cluster == NULL
               ? 0
               : error_set(e, MILL_ESTOPPED, "the instance is stopping; ask another one");
}

static void answer_call(void *call, const struct buffer *answer, const char *warning,
                        const struct error *e)
{
    if (warning != NULL) {
        control_progress(call, warning);
    }
    control_answer(call, answer, e);
}

void whole_job_state(void *runner, struct control_call *call, struct slice request)
{
    struct runner *r = runner;
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    OWNED_BUFFER key = {.max = LIMIT_KEY_BYTES_MAX};
    struct slice given = cell_find(request, "key");
    struct error e;
    if (r->survey == NULL || pack_has(request, "operators")) {
        int rc = r->survey == NULL ? check_alone(r, &e) : 0;
        rc = rc == 0 ? inspect_state(&r->now->job, SHARDS_ALL, request, &answer, &e) : rc;
        control_answer(call, &answer, rc == 0 ? NULL : &e);
        return;
    }
    if (given.size > 0 && (!key_of_msgpack(given, &key) || key.failed)) {
        buffer_clear(&key); /* this instance's own answer says what is wrong */
    }
    uint32_t limit = given.size > 0 ? 1 : inspect_state_limit(request);
    ask(r,
        (struct asking){"state", survey_merge_states, limit, shards_of_key(buffer_slice(&key)),
                        answer_call, call},
        request, buffer_slice(&key));
}

/* `tidemill state` asks the rooms first, so a job without their operators must not wait for a
 * survey. */
void whole_job_question(void *runner, struct control_call *call, struct slice request)
{
    struct runner *r = runner;
    const struct question_ops *q = question_find(pack_find_text(request, "verb", ""));
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    struct error e;
    check(q != NULL);
    int rc = r->survey == NULL ? check_alone(r, &e) : 0;
    rc = rc == 0 ? q->answer(&r->now->job, r->survey == NULL ? SHARDS_ALL : 0, request, &answer, &e)
                 : rc;
    if (rc != 0 || r->survey == NULL || count_items(&answer, q->name) == 0) {
        control_answer(call, &answer, rc == 0 ? NULL : &e);
        return;
    }
    ask(r, (struct asking){q->name, q->merge, q->limit_of(request), SHARDS_ALL, answer_call, call},
        request, (struct slice){0});
}

void whole_job_overview(void *runner, struct control_call *call, struct slice request)
{
    const struct runner *r = runner;
    OWNED_BUFFER alone = {.max = KIB};
    (void)request;
    if (r->overview != NULL) {
        overview_answer(r->overview, call);
    } else {
        pack_boolean(&alone, false);
        control_answer(call, &alone, NULL);
    }
}

static void on_own_page(void *context, const struct buffer *page, const struct error *e)
{
    struct asking *a = context;
    a->done(a->context, page, NULL, e);
    memory_free(a);
}

void whole_job_page(struct runner *r, struct slice request, whole_job_fn done, void *context)
{
    struct slice key = survey_text(request, "key");
    uint32_t wanted = shards_of_key(key) | shards_of_key(survey_text(request, "other_key"));
    struct asking a = {"page", survey_merge_pages, state_page_limit(request), wanted, done,
                       context};
    struct error e;
    if (r->survey != NULL) {
        ask(r, a, request, key);
    } else if (check_alone(r, &e) == 0) {
        state_page_begin(r, request, SHARDS_ALL, on_own_page, copy_asking(a));
    } else {
        done(context, NULL, NULL, &e);
    }
}
