#include "observe/inspect/survey.h"

#include "base/clock.h"
#include "base/log.h"
#include "cluster/survey/survey_topic.h"

#define STEP_MS           50
#define LINGER_US         250000  /* a further wait for instances without shards */
#define SUSPECT_US        1500000 /* then the brokers are asked who should have answered */
#define TIMEOUT_US        3000000
#define MESSAGE_BYTES_MAX (LIMIT_CONTROL_ANSWER_BYTES + 64 * KIB)

struct pending {
    struct pending *next;
    struct survey_question question;
    uint64_t id;
    struct arena arena;
    int64_t begun_us;
    int64_t whole_us;   /* when the last wanted shard was covered */
    int64_t suspect_us; /* when the members were asked for; 0: they were not */
    uint32_t covered;
    bool has_own;
    struct error error; /* of this instance's own answer */
    struct survey_answers answers;
    struct survey_answers failures;
};

struct survey {
    struct runner *runner;
    const struct share *share;
    survey_serve_fn serve;
    void *context;
    struct survey_topic *topic; /* NULL: survey_stop was called */
    uv_async_t news;
    uv_timer_t timer; /* runs while a question is pending */
    struct pending *pending;
    uint64_t last_id;
    struct members members;
    int64_t members_us;
};

struct survey_call {
    struct survey *survey;
    char *asker;
    uint64_t id;
    uint32_t shards;
    uint64_t assignment;
};

/* --- why shards are missing --- */

struct slice survey_host_of(const char *instance)
{
    const char *dash = strrchr(instance, '-');
    return dash == NULL ? slice_of(instance) : (struct slice){instance, (size_t)(dash - instance)};
}

static const struct survey_message *find_answer(const struct survey_answers *all, struct slice name)
{
    for (uint32_t i = 0; i < all->count; i++) {
        if (slice_equal(all->items[i].instance, name)) {
            return &all->items[i];
        }
    }
    return NULL;
}

static void describe_member(const struct survey *s, const struct pending *p, const char *name,
                            struct buffer *b)
{
    struct outage refusal;
    struct slice host = survey_host_of(name);
    const struct survey_message *failed = find_answer(&p->failures, slice_of(name));
    (void)!buffer_printf(b, "%sthe instance %s ", b->size > 0 ? "; " : "", name);
    if (failed != NULL) {
        (void)!buffer_printf(b, "says: %.*s", (int)failed->failure.size, failed->failure.data);
    } else if (find_answer(&p->answers, slice_of(name)) != NULL) {
        (void)!buffer_append_text(b, "waits for its shards; try again");
    } else {
        (void)!buffer_printf(b, "%s; on the host %.*s, run `%s`",
                             survey_find_refusal(s, &refusal) ? "cannot be asked"
                                                              : "does not answer",
                             (int)host.size, host.data, p->question.command);
    }
}

static void describe_missing(const struct survey *s, const struct pending *p,
                             const struct survey_result *result, struct buffer *b)
{
    if (result->members == NULL) {
        (void)!buffer_append_text(b, "the brokers do not answer, so the owners are not known");
        return;
    }
    for (uint32_t i = 0; i < result->members->count; i++) {
        if ((result->members->items[i].shards & result->missing) != 0) {
            describe_member(s, p, result->members->items[i].name, b);
        }
    }
    if (b->size == 0) {
        (void)!buffer_append_text(b, "the group is assigning the shards; try again");
    }
}

/* --- pending questions --- */

static uint32_t missing_of(const struct pending *p)
{
    return p->question.wanted & ~p->covered;
}

static bool knows_members(const struct survey *s, const struct pending *p)
{
    return p->suspect_us != 0 && s->members_us >= p->suspect_us;
}

static bool is_over(const struct survey *s, const struct pending *p)
{
    struct outage refusal;
    int64_t now_us = clock_elapsed_us();
    if (p->error.code != 0 || !p->has_own) {
        return p->error.code != 0;
    }
    if (missing_of(p) == 0) {
        return !p->question.is_for_all || now_us >= p->whole_us + LINGER_US;
    }
    return (p->suspect_us != 0 && now_us >= p->begun_us + TIMEOUT_US) ||
           (knows_members(s, p) && survey_find_refusal(s, &refusal));
}

static void finish(const struct survey *s, struct pending *p)
{
    OWNED_BUFFER why = {.max = 64 * KIB};
    struct survey_result result = {.error = &p->error};
    if (p->error.code == 0) {
        result = (struct survey_result){NULL, p->answers, missing_of(p),
                                        .members = knows_members(s, p) ? &s->members : NULL,
                                        .begun_us = p->begun_us};
    }
    if (result.missing != 0) {
        describe_missing(s, p, &result, &why);
    }
    OWNED char *text = memory_copy(why.size > 0 ? why.data : "", why.size);
    result.why_missing = text;
    p->question.done(p->question.context, &result);
    arena_deinit(&p->arena);
    memory_free(p);
}

/*
 * Finish the questions that are over. A callback may ask again, so the search restarts each time.
 */
static void finish_some(struct survey *s)
{
    for (struct pending **at = &s->pending; *at != NULL;) {
        struct pending *p = *at;
        if (is_over(s, p)) {
            *at = p->next;
            finish(s, p);
            at = &s->pending;
        } else {
            at = &p->next;
        }
    }
}

static struct pending *find_pending(const struct survey *s, uint64_t id)
{
    struct pending *p = s->pending;
    while (p != NULL && p->id != id) {
        p = p->next;
    }
    return p;
}

static struct slice keep(struct pending *p, struct slice text)
{
    return (struct slice){text.size > 0 ? arena_copy(&p->arena, text.data, text.size) : "",
                          text.size};
}

static void add_answer(struct pending *p, struct survey_message m)
{
    if (find_answer(&p->answers, m.instance) != NULL) {
        return;
    }
    if ((m.shards & p->covered) != 0 && !p->question.is_for_all) {
        m.failure = slice_of("its shards have just moved; try again");
    }
    struct survey_answers *list = m.failure.size > 0 ? &p->failures : &p->answers;
    if (list->count < SURVEY_INSTANCES_MAX) {
        list->items[list->count++] = (struct survey_message){.body = keep(p, m.body),
                                                             .instance = keep(p, m.instance),
                                                             .shards = m.shards,
                                                             .failure = keep(p, m.failure)};
        p->whole_us = missing_of(p) != 0 ? clock_elapsed_us() : p->whole_us;
        p->covered |= m.failure.size > 0 ? 0 : m.shards;
    }
}

/* --- answering --- */

static void send_message(const struct survey *s, const struct survey_message *m)
{
    OWNED_BUFFER bytes = {.max = MESSAGE_BYTES_MAX};
    survey_message_write(m, &bytes);
    if (!bytes.failed) {
        survey_topic_send(s->topic, buffer_slice(&bytes));
    }
}

static void begin_call(struct survey *s, const struct survey_message *m)
{
    const struct cluster *c = s->runner->cluster;
    struct survey_call *call = memory_alloc(sizeof *call);
    *call = (struct survey_call){s, memory_copy(m->asker.data, m->asker.size), m->id,
                                 cluster_current_shards(c), cluster_assignment(c)};
    s->serve(s->context, call, m->method, m->body);
}

uint32_t survey_call_shards(const struct survey_call *call)
{
    return call->shards;
}

static void deliver(const struct survey_call *call, const struct buffer *value,
                    const struct error *e)
{
    struct survey *s = call->survey;
    const struct cluster *c = s->runner->cluster;
    struct survey_message m = {slice_of(call->asker), call->id,
                               .instance = slice_of(s->share->instance), .shards = call->shards};
    if (e != NULL) {
        m.failure = slice_of(e->message);
    } else if (call->assignment != cluster_assignment(c) ||
               (call->shards & ~cluster_current_shards(c)) != 0) {
        m.failure = slice_of("its shards have just moved; try again");
    } else {
        m.body = buffer_slice(value);
    }
    struct pending *p = find_pending(s, call->id);
    if (!slice_equal(m.asker, m.instance)) {
        send_message(s, &m);
    } else if (p != NULL) {
        p->has_own = true;
        p->error = e != NULL ? *e : p->error;
        add_answer(p, m);
        finish_some(s);
    }
}

void survey_reply(struct survey_call *call, const struct buffer *value, const struct error *e)
{
    struct error too_large;
    if (e == NULL && value->failed) {
        error_set(&too_large, MILL_ELIMIT, "the answer is larger than 16 MiB; ask for fewer keys");
        e = &too_large;
    }
    if (call->survey->topic != NULL) {
        deliver(call, value, e);
    }
    memory_free(call->asker);
    memory_free(call);
}

/* --- the loop --- */

static void take_message(struct survey *s, const struct survey_message *m)
{
    bool is_ours = slice_is(m->asker, s->share->instance);
    struct pending *p = is_ours && m->method.size == 0 ? find_pending(s, m->id) : NULL;
    if (p != NULL) {
        add_answer(p, *m);
    } else if (!is_ours && m->method.size > 0 && s->runner->ending.end == RUNNER_RUNS &&
               !survey_topic_is_full(s->topic)) {
        begin_call(s, m);
    }
}

static void on_news(uv_async_t *handle)
{
    struct survey *s = handle->data;
    struct survey_message m;
    struct slice bytes;
    while (s->topic != NULL && survey_topic_take(s->topic, &bytes)) {
        if (survey_message_read(bytes, &m)) {
            take_message(s, &m);
        } else {
            log_warn_once("foreign survey", "%s: ignoring another program's messages in %s-survey",
                          s->share->label, s->share->prefix);
        }
    }
    finish_some(s);
}

static void on_step(uv_timer_t *timer)
{
    struct survey *s = timer->data;
    struct outage refusal;
    if (survey_topic_take_members(s->topic, &s->members)) {
        s->members_us = clock_elapsed_us();
    }
    on_news(&s->news);
    for (struct pending *p = s->pending; p != NULL; p = p->next) {
        bool is_late = clock_elapsed_us() >= p->begun_us + SUSPECT_US;
        if (p->suspect_us == 0 && missing_of(p) != 0 &&
            (is_late || survey_find_refusal(s, &refusal))) {
            p->suspect_us = clock_elapsed_us();
            survey_topic_list_members(s->topic);
        }
    }
    if (s->pending == NULL) {
        uv_timer_stop(timer);
    }
}

void survey_ask(struct survey *s, const struct survey_question *question)
{
    check(s->topic != NULL);
    struct pending *p = memory_alloc(sizeof *p);
    *p = (struct pending){s->pending, *question, ++s->last_id, .begun_us = clock_elapsed_us()};
    p->question.command = arena_text(&p->arena, question->command);
    s->pending = p;
    if (!uv_is_active((uv_handle_t *)&s->timer)) {
        uv_timer_start(&s->timer, on_step, STEP_MS, STEP_MS);
    }
    const struct survey_message m = {slice_of(s->share->instance), p->id, question->request,
                                     .method = slice_of(question->method)};
    if (question->is_for_all ||
        (question->wanted & ~cluster_current_shards(s->runner->cluster)) != 0) {
        send_message(s, &m);
    }
    begin_call(s, &m);
}

static void ring(void *handle)
{
    uv_async_send(handle);
}

/* Ids begin with the time, so that an answer to this instance's previous run matches nothing. */
struct survey *survey_create(struct runner *r, survey_serve_fn serve, void *context)
{
    struct survey *s = memory_alloc(sizeof *s);
    *s = (struct survey){r, r->now->job.options.share, serve, context,
                         .last_id = (uint64_t)clock_now_ms(&clock_machine) * 1000};
    uv_async_init(&r->loop.uv, &s->news, on_news);
    uv_timer_init(&r->loop.uv, &s->timer);
    s->news.data = s->timer.data = s;
    s->topic =
        survey_topic_open(s->share, (struct source_wakeup){.ring = ring, .context = &s->news});
    return s;
}

void survey_stop(struct survey *s)
{
    uv_timer_stop(&s->timer);
    survey_topic_close(s->topic);
    s->topic = NULL;
    for (struct pending *p = s->pending; p != NULL; p = p->next) {
        error_set(&p->error, MILL_ESTOPPED, "the job has ended");
    }
    finish_some(s);
}

void survey_destroy(struct survey *s)
{
    members_deinit(&s->members);
    memory_free(s);
}

bool survey_find_refusal(const struct survey *s, struct outage *refusal)
{
    return s != NULL && s->topic != NULL && survey_topic_find_refusal(s->topic, refusal);
}
