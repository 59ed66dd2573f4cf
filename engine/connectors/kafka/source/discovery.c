#include "connectors/kafka/source/discovery.h"

#include <unistd.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/text.h"
#include "connectors/kafka/source/client_thread.h"

/* A request cannot be interrupted, so a stop may wait this long. Slow brokers get more time. */
#define ASK_MS_MIN     1000
#define ASK_MS_MAX     4000
#define ROUND_US       500000 /* between two reports, and after a failed listing */
#define LAST_REPORT_US 3000000
#define PROBE_STEP_US  10000
#define QUIET_US       5000000 /* before the first warning about failed listings */

struct discovery {
    struct client_thread thread;
    struct partition_list_request request;
    regex_t pattern;
    int64_t every_us;
    int64_t timeout_us; /* with --once: give up when listings have failed this long; else 0 */

    /* Under the lock. */
    struct partition_list *news;
    bool must_restart;
    bool is_new; /* the source is new at that restart */
    rd_kafka_topic_partition_list_t *to_report;
    struct partition_list *question; /* a question that the thread has not taken yet, or NULL */
    enum discovery_answer answer;
    bool is_failing; /* since the last list, the brokers have failed to answer */

    /* Used only by the thread. */
    int64_t due_us;
    int64_t failing_since_us; /* 0: the last listing succeeded */
    bool has_warned;
    rd_kafka_queue_t *answers;
    rd_kafka_topic_partition_list_t *reported; /* offsets that await the group's answer; or NULL */
};

/* --- listing partitions --- */

static void allow_more_time(struct discovery *s, int rc)
{
    if (rc == MILL_EDEADLINE && s->request.timeout_ms < ASK_MS_MAX) {
        s->request.timeout_ms *= 2;
    }
}

/* @return 0: the listing will be tried again */
static int judge_failure(struct discovery *s, int64_t begun_us, struct error *e)
{
    if (e->code != MILL_EIO && e->code != MILL_EDEADLINE) {
        return e->code;
    }
    allow_more_time(s, e->code);
    s->failing_since_us = s->failing_since_us != 0 ? s->failing_since_us : begun_us;
    int64_t failing_us = clock_elapsed_us() - s->failing_since_us;
    error_prefix(e, "the brokers at %s have not reported the offsets for %d s: ",
                 settings_text(s->request.settings, "brokers"), (int)(failing_us / 1000000));
    if (s->timeout_us > 0 && failing_us >= s->timeout_us) {
        e->code = MILL_EFAILED;
        return e->code;
    }
    outage_note(&s->thread.outage, "%s", e->message);
    if (failing_us >= QUIET_US && !s->has_warned) {
        log_warn("%s: %s; the job waits for them", s->thread.label, e->message);
        s->has_warned = true;
    }
    return 0;
}

static void judge_leaders(struct discovery *s, const struct partition_list *found)
{
    for (uint32_t i = 0; i < found->count; i++) {
        const struct partition_list_entry *p = &found->entries[i];
        if (!p->has_leader) {
            outage_note(&s->thread.outage, "%s-%d has no leader among the brokers", p->topic,
                        (int)p->number);
            return;
        }
    }
    outage_end(&s->thread.outage);
}

/* A continuous job waits for its topics. With --once, a missing topic is likely a mistake. */
static int judge_topics(struct discovery *s, const struct partition_list *found, struct error *e)
{
    if (found->missing == NULL && found->count > 0) {
        judge_leaders(s, found);
        return 0;
    }
    const struct settings *settings = s->request.settings;
    bool is_named = found->missing != NULL;
    error_set(e, MILL_EFAILED, "the brokers at %s have no topic %s\"%s\"",
              settings_text(settings, "brokers"), is_named ? "" : "that matches ",
              is_named ? found->missing : settings_text(settings, "pattern"));
    if (s->timeout_us > 0) {
        return e->code;
    }
    outage_note(&s->thread.outage, "%s", e->message);
    log_warn_once(e->message, "%s: %s; the job waits for it", s->thread.label, e->message);
    return 0;
}

static void note_success(struct discovery *s)
{
    if (s->has_warned) {
        log_info("%s: the brokers answer again", s->thread.label);
    }
    s->failing_since_us = 0;
    s->has_warned = false;
    s->request.uses_start = false;
}

static void take_partition_list(struct discovery *s)
{
    struct error e;
    struct partition_list *found = NULL;
    int64_t begun_us = clock_elapsed_us();
    s->request.needs_all = s->request.uses_start || s->timeout_us > 0;
    int rc = partition_list_take(&s->request, &found, &e);
    s->due_us = clock_elapsed_us() + (rc == 0 ? s->every_us : ROUND_US);
    if (rc == 0) {
        note_success(s);
    }
    if ((rc == 0 ? judge_topics(s, found, &e) : judge_failure(s, begun_us, &e)) != 0) {
        error_prefix(&e, "%s: ", s->thread.label);
        client_thread_fail(&s->thread, &e);
    }
    LOCKED(&s->thread.lock);
    s->news = found;
    s->is_failing = rc != 0;
    if (s->is_failing && s->answer == DISCOVERY_WAITS) {
        s->answer = DISCOVERY_UNSURE;
    }
    client_thread_ring(&s->thread);
}

/* A request that began before a question does not answer that question. The next listing reports
 * any failure. Slow brokers get more time, as in a listing. */
static void answer_question(struct discovery *s)
{
    pthread_mutex_lock(&s->thread.lock);
    struct partition_list *known = s->answer == DISCOVERY_WAITS ? s->question : NULL;
    s->question = known == NULL ? s->question : NULL;
    pthread_mutex_unlock(&s->thread.lock);
    if (known == NULL) {
        return;
    }
    struct error e;
    bool is_same = false;
    s->request.needs_all = false;
    int rc = partition_list_compare(&s->request, known, &is_same, &e);
    partition_list_destroy(known);
    allow_more_time(s, rc);
    LOCKED(&s->thread.lock);
    s->is_failing = s->is_failing || rc != 0;
    s->due_us = is_same ? s->due_us : 0;
    if (s->question == NULL || rc != 0) {
        s->answer = is_same ? DISCOVERY_SAME : DISCOVERY_UNSURE;
        client_thread_ring(&s->thread);
    }
}

/* The coordinator must take each list before the next is made: only the first list says where the
 * source starts. */
static bool is_partition_list_due(struct discovery *s)
{
    LOCKED(&s->thread.lock);
    if (s->must_restart) {
        partition_list_destroy(s->news);
        s->news = NULL;
        s->request.uses_start = s->is_new;
        s->due_us = 0;
        s->must_restart = false;
    }
    return s->news == NULL && clock_elapsed_us() >= s->due_us;
}

/* --- reports to the group --- */

static void replace_list(rd_kafka_topic_partition_list_t **list,
                         rd_kafka_topic_partition_list_t *by)
{
    if (*list != NULL) {
        kafka.topic_partition_list_destroy(*list);
    }
    *list = by;
}

static void end_report(struct discovery *s, rd_kafka_resp_err_t code)
{
    bool may_pass = kafka_error_is_temporary(code);
    if (code != 0 && !may_pass) {
        log_warn_once("the group of a Kafka source",
                      "%s: the consumer group rejects the offsets (%s), so other tools show a "
                      "wrong lag; the option group.id names another group",
                      s->thread.label, kafka.err2str(code));
    }
    LOCKED(&s->thread.lock);
    if (may_pass && s->to_report == NULL) {
        s->to_report = s->reported;
        s->reported = NULL;
    }
    replace_list(&s->reported, NULL);
}

/* Sends offsets to the group, one report at a time. @return whether a report is under way */
static bool report(struct discovery *s, int wait_ms)
{
    rd_kafka_event_t *answer = s->reported == NULL ? NULL : kafka.queue_poll(s->answers, wait_ms);
    if (answer != NULL) {
        end_report(s, kafka.event_error(answer));
        kafka.event_destroy(answer);
    }
    LOCKED(&s->thread.lock);
    if (s->reported == NULL && s->to_report != NULL && s->failing_since_us == 0) {
        s->reported = s->to_report;
        s->to_report = NULL;
        (void)kafka.commit_queue(s->thread.handle, s->reported, s->answers, NULL, NULL);
    }
    return s->reported != NULL;
}

/* --- the thread --- */

static void *run(void *context)
{
    struct discovery *s = context;
    while (client_thread_goes_on(&s->thread)) {
        answer_question(s);
        if (is_partition_list_due(s)) {
            take_partition_list(s);
        }
        (void)report(s, 0);
        LOCKED(&s->thread.lock);
        if (!s->must_restart && s->answer != DISCOVERY_WAITS) {
            client_thread_wait(&s->thread, clock_elapsed_us() + ROUND_US);
        }
    }
    int64_t end_us = clock_elapsed_us() + LAST_REPORT_US;
    while (s->failing_since_us == 0 && report(s, 100) && clock_elapsed_us() < end_us) {
    }
    return NULL;
}

/* --- the coordinator's side --- */

int discovery_take(struct discovery *s, struct partition_list **partition_list, struct error *e)
{
    pthread_mutex_lock(&s->thread.lock);
    *partition_list = NULL;
    if (!s->must_restart) {
        *partition_list = s->news;
        s->news = NULL;
    }
    pthread_mutex_unlock(&s->thread.lock);
    return client_thread_check(&s->thread, e);
}

void discovery_restart(struct discovery *s, bool is_new)
{
    LOCKED(&s->thread.lock);
    s->must_restart = true;
    s->is_new = is_new;
    pthread_cond_signal(&s->thread.changed);
}

void discovery_ask(struct discovery *s, struct partition_list *known)
{
    LOCKED(&s->thread.lock);
    partition_list_destroy(s->question);
    s->question = known;
    s->answer = s->is_failing ? DISCOVERY_UNSURE : DISCOVERY_WAITS;
    pthread_cond_signal(&s->thread.changed);
}

enum discovery_answer discovery_answer(struct discovery *s)
{
    LOCKED(&s->thread.lock);
    return s->thread.failure.code != 0 ? DISCOVERY_UNSURE : s->answer;
}

void discovery_report(struct discovery *s, const struct positions *all)
{
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new((int)all->count);
    for (uint32_t i = 0; i < all->count; i++) {
        const struct kafka_partition *p = &all->items[i];
        if (p->is_assigned) {
            kafka.topic_partition_list_add(list, p->topic, p->number)->offset =
                (int64_t)p->committed.next;
        }
    }
    if (list->cnt == 0) {
        replace_list(&list, NULL);
    }
    LOCKED(&s->thread.lock);
    replace_list(&s->to_report, list);
}

void discovery_set_wakeup(struct discovery *s, struct source_wakeup wakeup)
{
    client_thread_set_wakeup(&s->thread, wakeup);
}

bool discovery_find_outage(const struct discovery *s, struct outage *found)
{
    return outage_read(&s->thread.outage, found);
}

static int compile_pattern(struct discovery *s, const char *pattern, struct error *e)
{
    if (partition_list_compile(&s->pattern, pattern, e) != 0) {
        return error_prefix(e, "%s: ", s->thread.label);
    }
    s->request.pattern = &s->pattern;
    return 0;
}

/* librdkafka does not close a client until its report has ended, so the time-outs are short. */
static int open_client(struct discovery *s, const struct source_options *o, struct error *e)
{
    OWNED char *group = text_format("tidemill-%s", o->job_name);
    const struct kafka_option defaults[] = {{"group.id", group}, {NULL, NULL}};
    const struct kafka_option fixed[] = {
        {"enable.auto.commit", "false"},
        {"isolation.level", "read_committed"},
        {"session.timeout.ms", "1000"},
        {"socket.timeout.ms", "5000"},
        {source_is_captured(o) ? "group.id" : NULL, ""}, /* sampling the input leaves no trace */
        {NULL, NULL},
    };
    struct kafka_client_spec spec = {RD_KAFKA_CONSUMER, o->label, &o->graph->settings,
                                     .defaults = defaults, .fixed = fixed};
    return client_thread_open(&s->thread, &spec, e);
}

static int64_t timeout_us(const struct source_options *o)
{
    uint64_t ms = source_is_captured(o) ? LIMIT_KAFKA_SAMPLE_WAIT_MS : LIMIT_KAFKA_ONCE_WAIT_MS;
    return o->mode.is_bounded ? (int64_t)failpoint_limit("TIDEMILL_TEST_KAFKA_WAIT_MS", ms) * 1000
                              : 0;
}

int discovery_open(const struct source_options *o, bool is_new, struct discovery **result,
                   struct error *e)
{
    const struct settings *settings = &o->graph->settings;
    const char *pattern = settings_text(settings, "pattern");
    struct discovery *s = memory_zero(1, sizeof *s);
    int rc = open_client(s, o, e);
    s->answer = DISCOVERY_UNSURE;
    s->request = (struct partition_list_request){s->thread.handle, settings,
                                                 .timeout_ms = ASK_MS_MIN, .uses_start = is_new};
    rc = rc == 0 && pattern != NULL ? compile_pattern(s, pattern, e) : rc;
    if (rc != 0) {
        discovery_close(s);
        return rc;
    }
    s->every_us = (int64_t)settings_count(settings, "discover_ms") * 1000;
    s->timeout_us = timeout_us(o);
    s->answers = kafka.queue_new(s->thread.handle);
    client_thread_start(&s->thread, run, s);
    *result = s;
    return 0;
}

void discovery_close(struct discovery *s)
{
    if (s == NULL) {
        return;
    }
    client_thread_stop(&s->thread);
    partition_list_destroy(s->news);
    partition_list_destroy(s->question);
    replace_list(&s->to_report, NULL);
    replace_list(&s->reported, NULL);
    if (s->answers != NULL) {
        kafka.queue_destroy(s->answers);
    }
    if (s->request.pattern != NULL) {
        regfree(&s->pattern);
    }
    client_thread_close(&s->thread);
    memory_free(s);
}

/* --- before a reload --- */

static int await_partition_list(struct discovery *s, struct error *e)
{
    uint64_t ms = failpoint_limit("TIDEMILL_TEST_KAFKA_WAIT_MS", LIMIT_KAFKA_SILENCE_MS);
    int64_t end_us = clock_elapsed_us() + (int64_t)ms * 1000;
    while (clock_elapsed_us() < end_us) {
        struct partition_list *found = NULL;
        int rc = discovery_take(s, &found, e);
        bool has_succeeded = found != NULL && !found->has_failed;
        partition_list_destroy(found);
        if (rc != 0 || has_succeeded) {
            return rc;
        }
        usleep(PROBE_STEP_US);
    }
    OWNED char *trouble = kafka_client_trouble(s->thread.client);
    return error_set(e, MILL_EDOWN, "%s: the brokers do not answer: %s", s->thread.label,
                     trouble != NULL ? trouble : settings_text(s->request.settings, "brokers"));
}

int discovery_probe(const struct source_options *o, bool is_new, struct error *e)
{
    struct source_options looking = *o;
    struct discovery *s = NULL;
    looking.mode.outputs = MODE_OUTPUTS_CAPTURED;
    int rc = discovery_open(&looking, is_new, &s, e);
    rc = rc == 0 ? await_partition_list(s, e) : rc;
    discovery_close(s);
    return rc;
}
