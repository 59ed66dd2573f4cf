#include "pipeline/client/kafka.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/secret.h"
#include "base/text.h"
#include "base/thread.h"
#include "pipeline/client/kafka_report.h"
#include "pipeline/client/kafka_token.h"
#include "pipeline/client/tls/authorities.h"
#include "pipeline/client/tls/openssl.h"

#define OPTION_PREFIX    "kafka."
#define SYSLOG_WARNING   4 /* the levels of the library's log */
#define SYSLOG_DEBUG     7
#define FRAMING_BYTES    512 /* the library wants this much room around what it fetches */
#define REASON_BYTES_MAX 512
#define WARNING_PAUSE_US (30 * 1000000LL)
#define DESTROY_S        3

struct kafka_functions kafka;

static __typeof__(kafka.destroy_flags) library_destroy; /* tests may replace kafka.destroy_flags */

static void set_up(void)
{
    library_destroy = kafka.destroy_flags;
}

static const char *const names[] = {KAFKA_FUNCTIONS(LIBRARY_NAME, rd_kafka_) NULL};
static struct library library = {.file = "librdkafka.so.1",
                                 .package = "librdkafka1",
                                 .names = names,
                                 .functions = &kafka,
                                 .set_up = set_up};

struct kafka_client {
    rd_kafka_t *handle;
    char *label;
    void (*on_delivery)(void *context, const rd_kafka_message_t *message);
    void (*on_throttle)(void *context, int ms);
    void *context;
    struct arena arena;
    struct settings settings; /**< a copy in the arena */
    bool may_linger;          /**< a consumer whose threads use nothing of its owner's */
    atomic_bool is_closing;
    atomic_bool lacks_token; /**< the token endpoint is down, so our token may have expired */
    pthread_mutex_t lock;    /**< for the fields below, which the library's threads write */
    struct error refusal;
    int64_t quiet_until_us;
    char *trouble;
};

/* --- what the library's threads report --- */

static void refuse(struct kafka_client *c, const struct error *why)
{
    LOCKED(&c->lock);
    if (c->refusal.code == 0) {
        c->refusal = *why;
    }
}

static void warn(struct kafka_client *c, const char *trouble)
{
    LOCKED(&c->lock);
    memory_free(c->trouble);
    c->trouble = memory_text(trouble);
    if (c->refusal.code == 0 && !c->is_closing && clock_elapsed_us() >= c->quiet_until_us) {
        c->quiet_until_us = clock_elapsed_us() + WARNING_PAUSE_US;
        log_warn("%s: %s; trying again", c->label, c->trouble);
    }
}

/* The library reports idle connections that a broker closes too, with a lower level. */
static void take_failure(struct kafka_client *c, int level, const char *line, const char *shown)
{
    struct kafka_report report = kafka_report_read(line, kafka.version());
    struct error why;
    error_set(&why, MILL_EFAILED, "%.*s%s", kafka_report_size(shown), shown, report.advice);
    if (report.is_refusal && !c->lacks_token) {
        refuse(c, &why);
    } else if (level <= SYSLOG_WARNING || strstr(why.message, "security.protocol") != NULL) {
        warn(c, why.message);
    }
}

static void on_log(const rd_kafka_t *handle, int level, const char *facility, const char *line)
{
    struct kafka_client *c = kafka.opaque(handle);
    OWNED char *shown = secret_hide(line);
    if (level == SYSLOG_DEBUG) {
        log_relay("%s: %s", c->label, shown); /* the option "debug" has asked for this line */
        return;
    }
    log_debug("%s: %s", c->label, shown);
    if (strcmp(facility, "FAIL") == 0) {
        take_failure(c, level, line, shown);
    }
}

static int set_token(rd_kafka_t *handle, const struct kafka_token *token, struct error *e)
{
    char reason[REASON_BYTES_MAX];
    int64_t end_ms = clock_now_ms(&clock_machine) + token->bearer.lifetime_ms;
    void *extensions = token->extensions.items;
    if (kafka.oauthbearer_set_token(handle, token->bearer.text, end_ms, "tidemill", extensions,
                                    token->extensions.count, reason, sizeof reason) != 0) {
        OWNED char *shown = secret_hide(reason);
        return error_set(e, MILL_EFAILED, "cannot use the token: %s", shown);
    }
    return 0;
}

/* The library calls this at 80 % of a token's lifetime, and 10 s after a failure. */
static void on_token_needed(rd_kafka_t *handle, const char *config, void *client)
{
    (void)config;
    struct kafka_client *c = client;
    struct kafka_token token;
    struct error e;
    int rc = kafka_token_get(&token, &c->settings, &c->is_closing, &e);
    rc = rc != 0 ? rc : set_token(handle, &token, &e);
    kafka_token_deinit(&token);
    c->lacks_token = rc != 0;
    if (rc == MILL_EDOWN) {
        warn(c, e.message);
        kafka.oauthbearer_set_token_failure(handle, e.message);
    } else if (rc != 0) {
        refuse(c, &e);
    }
}

static void on_delivery(rd_kafka_t *handle, const rd_kafka_message_t *message, void *client)
{
    (void)handle;
    const struct kafka_client *c = client;
    c->on_delivery(c->context, message);
}

static void on_throttle(rd_kafka_t *handle, const char *broker, int32_t id, int ms, void *client)
{
    (void)handle, (void)broker, (void)id;
    const struct kafka_client *c = client;
    c->on_throttle(c->context, ms);
}

/* --- making a client --- */

static int set_option(rd_kafka_conf_t *conf, const char *name, const char *value, struct error *e)
{
    char reason[REASON_BYTES_MAX];
    OWNED char *resolved = NULL;
    int rc = secret_resolve(value, &resolved, e);
    if (rc != 0 ||
        kafka.conf_set(conf, name, resolved, reason, sizeof reason) == RD_KAFKA_CONF_OK) {
        return rc;
    }
    /* The reason may quote a part of the value, which secret_hide would not find. */
    return secret_is_in(value)
               ? error_set(e, MILL_EINVAL, "options: %s is not a valid %s", value, name)
               : error_set(e, MILL_EINVAL, "options: %s", reason);
}

static int set_options(rd_kafka_conf_t *conf, const struct kafka_option *list, struct error *e)
{
    int rc = 0;
    for (; rc == 0 && list != NULL && list->name != NULL; list++) {
        rc = set_option(conf, list->name, list->value, e);
    }
    return rc;
}

static int set_script_options(rd_kafka_conf_t *conf, const struct settings *s, struct error *e)
{
    int rc = set_option(conf, "bootstrap.servers", settings_text(s, "brokers"), e);
    for (uint32_t i = 0; rc == 0 && i < s->count; i++) {
        const char *name = s->items[i].name;
        if (text_starts_with(name, OPTION_PREFIX) && !text_starts_with(name, KAFKA_TOKEN_PREFIX)) {
            rc = set_option(conf, name + strlen(OPTION_PREFIX), s->items[i].text, e);
        }
    }
    if (kafka_token_is_used(s)) {
        kafka.conf_set_oauthbearer_token_refresh_cb(conf, on_token_needed);
        kafka.conf_enable_sasl_queue(conf, 1);
    }
    return rc;
}

/* librdkafka refuses a fetch.max.bytes that contradicts these options of the script. */
static int fit_fetches(rd_kafka_conf_t *conf, const struct settings *s, struct error *e)
{
    char text[32] = "";
    (void)kafka.conf_get(conf, "fetch.max.bytes", text, &(size_t){sizeof text});
    uint64_t bytes = strtoull(text, NULL, 10);
    uint64_t least = kafka_option_number(s, "kafka.message.max.bytes", 0);
    uint64_t most =
        kafka_option_number(s, "kafka.receive.message.max.bytes", UINT64_MAX) - FRAMING_BYTES;
    if (bytes >= least && bytes <= most) {
        return 0;
    }
    OWNED char *fitting = text_format("%" PRIu64, bytes < least ? least : most);
    return set_option(conf, "fetch.max.bytes", fitting, e);
}

/* The library would trust the machine's authorities in addition to ssl.ca.pem. */
static int trust_machine(rd_kafka_conf_t *conf, const struct settings *s, struct error *e)
{
    OWNED char *file = authorities_file();
    bool is_wanted = file != NULL && settings_text(s, OPTION_PREFIX "ssl.ca.pem") == NULL;
    return is_wanted ? set_option(conf, "ssl.ca.location", file, e) : 0;
}

static int configure(rd_kafka_conf_t *conf, const struct kafka_client_spec *spec, struct error *e)
{
    static const struct kafka_option common[] = {
        {"client.id", "tidemill"},
        {"log.thread.name", "false"},
        {"reconnect.backoff.max.ms", "2000"},
        {"socket.keepalive.enable", "true"},
        {"socket.nagle.disable", "true"},
        {NULL, NULL},
    };
    kafka.conf_set_log_cb(conf, on_log);
    if (spec->on_delivery != NULL) {
        kafka.conf_set_dr_msg_cb(conf, on_delivery);
    }
    if (spec->on_throttle != NULL) {
        kafka.conf_set_throttle_cb(conf, on_throttle);
    }
    if (spec->configure != NULL) {
        spec->configure(spec->context, conf);
    }
    int rc = set_options(conf, common, e);
    rc = rc != 0 ? rc : trust_machine(conf, spec->settings, e);
    rc = rc != 0 ? rc : set_options(conf, spec->defaults, e);
    rc = rc != 0 || spec->type != RD_KAFKA_CONSUMER ? rc : fit_fetches(conf, spec->settings, e);
    rc = rc != 0 ? rc : set_script_options(conf, spec->settings, e);
    return rc != 0 ? rc : set_options(conf, spec->fixed, e);
}

/* When kafka.new fails, it may have freed the interceptors of the configuration, and conf_destroy
 * would free them again. So that configuration is never freed; this pointer keeps a leak checker
 * from reporting it. */
static rd_kafka_conf_t *_Atomic abandoned __attribute__((used));

static int make_handle(struct kafka_client *c, const struct kafka_client_spec *spec,
                       struct error *e)
{
    rd_kafka_conf_t *conf = kafka.conf_new();
    kafka.conf_set_opaque(conf, c);
    int rc = configure(conf, spec, e);
    if (rc != 0) {
        kafka.conf_destroy(conf);
        return rc;
    }
    char reason[REASON_BYTES_MAX] = "";
    c->handle = kafka.new(spec->type, conf, reason, sizeof reason);
    if (c->handle != NULL) {
        return 0;
    }
    abandoned = conf;
    OWNED char *shown = secret_hide(reason);
    return error_set(
        e, MILL_EINVAL, "options: %s%s", shown,
        text_starts_with(reason, "ssl.")
            ? "; check that the file exists, its format, and its password if it has one"
            : "");
}

/* Let a thread of the library ask for tokens, so that the caller need not poll. */
static int start_tokens(const struct kafka_client *c, struct error *e)
{
    rd_kafka_error_t *failure = kafka_token_is_used(&c->settings)
                                    ? kafka.sasl_background_callbacks_enable(c->handle)
                                    : NULL;
    if (failure == NULL) {
        return 0;
    }
    error_set(e, MILL_EFAILED, "%s", kafka.error_string(failure));
    kafka.error_destroy(failure);
    return MILL_EFAILED;
}

static void warn_of_passwords(const struct kafka_client *c)
{
    static const char *const endings[] = {".password", ".secret", ".token", ".key.pem",
                                          ".authorization"};
    for (uint32_t i = 0; i < c->settings.count; i++) {
        const struct setting *s = &c->settings.items[i];
        const char *name =
            s->name + (text_starts_with(s->name, OPTION_PREFIX) ? strlen(OPTION_PREFIX) : 0);
        for (size_t k = 0; k < sizeof endings / sizeof *endings; k++) {
            if (text_ends_with(name, endings[k]) && !secret_is_in(s->text)) {
                log_warn_once(name,
                              "%s: %s is given as text, which the data directory saves; write "
                              "mill.secret(\"NAME\") instead",
                              c->label, name);
            }
        }
    }
}

/* If librdkafka set OpenSSL up, exit() would free it under a consumer that was left behind. */
int kafka_load(struct error *e)
{
    (void)openssl_load(NULL);
    return library_load(&library, e);
}

int kafka_client_open(struct kafka_client **client, const struct kafka_client_spec *spec,
                      struct error *e)
{
    struct kafka_client *c = memory_zero(1, sizeof *c);
    c->label = memory_text(spec->label);
    c->on_delivery = spec->on_delivery;
    c->on_throttle = spec->on_throttle;
    c->context = spec->context;
    c->may_linger = spec->type == RD_KAFKA_CONSUMER && spec->context == NULL;
    c->settings = settings_copy(spec->settings, &c->arena);
    c->quiet_until_us = spec->is_quiet ? INT64_MAX : 0;
    pthread_mutex_init(&c->lock, NULL);
    warn_of_passwords(c);
    memory_keep_large_blocks();
    int rc = kafka_load(e);
    rc = rc != 0 ? rc : make_handle(c, spec, e);
    rc = rc != 0 ? rc : start_tokens(c, e);
    if (rc != 0) {
        error_prefix(e, "%s: ", spec->label);
        kafka_client_close(c);
    }
    *client = rc == 0 ? c : NULL;
    return rc;
}

static void *destroy(void *client)
{
    struct kafka_client *c = client;
    if (c->handle != NULL) {
        kafka.destroy_flags(c->handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    }
    pthread_mutex_destroy(&c->lock);
    arena_deinit(&c->arena);
    memory_free(c->label);
    memory_free(c->trouble);
    memory_free(c);
    return NULL;
}

/* librdkafka 2.0 may never end a consumer that has read a topic which was deleted later (its pull
 * request 4724). Such a client is left behind, so that the job can end and say why. */
void kafka_client_close(struct kafka_client *c)
{
    if (c == NULL) {
        return;
    }
    c->is_closing = true;
    pthread_t thread;
    if (!c->may_linger || kafka.destroy_flags != library_destroy ||
        thread_try_start(&thread, destroy, c) != 0) {
        (void)destroy(c);
        return;
    }
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += DESTROY_S;
    if (pthread_timedjoin_np(thread, NULL, &until) != 0) {
        pthread_detach(thread);
    }
}

rd_kafka_t *kafka_client_handle(const struct kafka_client *c)
{
    return c->handle;
}

int kafka_client_check(struct kafka_client *c, struct error *e)
{
    LOCKED(&c->lock);
    if (c->refusal.code == 0) {
        return 0;
    }
    return error_set(e, c->refusal.code, "%s: %s", c->label, c->refusal.message);
}

char *kafka_client_trouble(struct kafka_client *c)
{
    LOCKED(&c->lock);
    return memory_text(c->trouble);
}

uint64_t kafka_option_number(const struct settings *s, const char *name, uint64_t otherwise)
{
    const char *text = settings_text(s, name);
    uint64_t number = text == NULL ? 0 : strtoull(text, NULL, 10);
    return number > 0 ? number : otherwise;
}

bool kafka_error_is_temporary(rd_kafka_resp_err_t code)
{
    static const rd_kafka_resp_err_t temporary[] = {
        RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN,
        RD_KAFKA_RESP_ERR__MSG_TIMED_OUT,
        RD_KAFKA_RESP_ERR__RESOLVE,
        RD_KAFKA_RESP_ERR__TIMED_OUT,
        RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE,
        RD_KAFKA_RESP_ERR__TRANSPORT,
        RD_KAFKA_RESP_ERR__WAIT_COORD,
        RD_KAFKA_RESP_ERR_BROKER_NOT_AVAILABLE,
        RD_KAFKA_RESP_ERR_CONCURRENT_TRANSACTIONS,
        RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS,
        RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE,
        RD_KAFKA_RESP_ERR_KAFKA_STORAGE_ERROR,
        RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE,
        RD_KAFKA_RESP_ERR_NETWORK_EXCEPTION,
        RD_KAFKA_RESP_ERR_NOT_COORDINATOR,
        RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS,
        RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND,
        RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION,
        RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE,
        RD_KAFKA_RESP_ERR_REPLICA_NOT_AVAILABLE,
        RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT,
        RD_KAFKA_RESP_ERR_UNSTABLE_OFFSET_COMMIT,
    };
    for (size_t i = 0; i < sizeof temporary / sizeof *temporary; i++) {
        if (code == temporary[i]) {
            return true;
        }
    }
    return false;
}

/* librdkafka would go on after messages that it cannot unpack. */
bool kafka_error_ends_reading(rd_kafka_resp_err_t code)
{
    bool is_missing = code == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC ||
                      code == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION ||
                      code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    bool is_moving =
        code == RD_KAFKA_RESP_ERR_UNKNOWN_LEADER_EPOCH || code == RD_KAFKA_RESP_ERR_UNKNOWN;
    return !is_missing && !is_moving && !kafka_error_is_temporary(code);
}

const char *kafka_config_value(const void *topic, const char *name)
{
    size_t count = 0;
    const rd_kafka_ConfigEntry_t **all = kafka.ConfigResource_configs(topic, &count);
    for (size_t i = 0; i < count; i++) {
        const char *value = kafka.ConfigEntry_value(all[i]);
        if (strcmp(kafka.ConfigEntry_name(all[i]), name) == 0 && value != NULL) {
            return value;
        }
    }
    return "";
}
