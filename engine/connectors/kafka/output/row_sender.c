#include "connectors/kafka/output/row_sender.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "connectors/kafka/output/message_row.h"
#include "connectors/kafka/output/topic_config.h"
#include "pipeline/data/json/json.h"

/* A topic's settings can change, so its rules refuse a row only up to this age. */
#define DESCRIBED_US 1000000
#define LEARNED_US   60000000

#define SET_BYTES_MIN 256
#define DELTAS_BYTES  16 /* extra bytes of a message that is not the first of its set */

struct known_rules {
    char *name;
    size_t name_size;
    rd_kafka_topic_t *handle; /* the producer's; NULL: not looked up */
    struct topic_rules rules;
    int64_t valid_until_us; /* 0: the rules were never requested */
    uint64_t unflushed;     /* bytes, if the producer's sets are too large for the topic */
    bool has_keyless;       /* a message without a key is on its way */
};

/* --- opening and closing --- */

static int open_writer(const struct settings *settings, const atomic_bool *is_stopped,
                       const char *field, struct codec_writer **writer, struct error *e)
{
    const char *topic = settings_text(settings, "topic");
    int rc = codec_open_writer(writer, settings, field, is_stopped, e);
    if (rc != 0 || *writer == NULL) {
        return rc;
    }
    return topic == NULL ? (*writer)->ops->probe_writer(*writer, e)
                         : (*writer)->ops->choose_topic(*writer, slice_of(topic), e);
}

int row_sender_open(struct row_sender *s, const struct settings *settings,
                    const atomic_bool *is_stopped, struct error *e)
{
    s->is_stopped = is_stopped;
    int rc = open_writer(settings, is_stopped, "key", &s->keys, e);
    return rc == 0 ? open_writer(settings, is_stopped, "value", &s->values, e) : rc;
}

static void forget_producer(struct row_sender *s)
{
    s->producer = NULL;
    for (uint32_t i = 0; i < s->topic_count; i++) {
        s->topics[i].handle = NULL;
        s->topics[i].unflushed = 0;
        s->topics[i].has_keyless = false;
    }
}

void row_sender_leave(struct row_sender *s)
{
    codec_close_writer(s->keys);
    codec_close_writer(s->values);
    s->keys = s->values = NULL;
    forget_producer(s);
}

void row_sender_close(struct row_sender *s)
{
    row_sender_leave(s);
    for (uint32_t i = 0; i < s->topic_count; i++) {
        memory_free(s->topics[i].name);
    }
    memory_free(s->topics);
    *s = (struct row_sender){0};
}

static bool names_codec(const struct settings *settings, const char *option)
{
    const char *codec = settings_text(settings, option);
    return codec != NULL && strcmp(codec, "none") != 0;
}

int row_sender_use(struct row_sender *s, const struct settings *settings,
                   struct kafka_producer *producer, struct error *e)
{
    const char *topic = settings_text(settings, "topic");
    forget_producer(s);
    s->producer = producer;
    s->topic = (struct slice){topic, topic == NULL ? 0 : strlen(topic)};
    const struct settings *client = s->shared != NULL ? s->shared : settings;
    s->set_bytes = s->set_bytes > 0 ? s->set_bytes : kafka_set_bytes(client);
    s->bytes_max = kafka_option_number(settings, "kafka.message.max.bytes", KAFKA_MESSAGE_BYTES);
    s->is_compressed = names_codec(client, "kafka.compression.codec") ||
                       names_codec(client, "kafka.compression.type");
    bool is_ordered = settings_text(settings, "envelope") != NULL;
    s->partition = is_ordered ? KAFKA_PARTITION_FIRST : RD_KAFKA_PARTITION_UA;
    rd_kafka_topic_t *unused = NULL;
    return topic == NULL ? 0 : kafka_producer_topic(producer, s->topic, &unused, e);
}

/* --- topics and their rules --- */

static uint64_t set_bytes_now(const struct row_sender *s)
{
    return s->wanted_set_bytes > 0 ? s->wanted_set_bytes : s->set_bytes;
}

static void shrink_sets(struct row_sender *s, uint64_t bytes)
{
    bytes = bytes > SET_BYTES_MIN ? bytes : SET_BYTES_MIN;
    s->wanted_set_bytes = bytes < set_bytes_now(s) ? bytes : s->wanted_set_bytes;
}

/* @return whether the rules have changed */
static bool ask_for_rules(struct row_sender *s, struct known_rules *t)
{
    struct topic_rules before = t->rules;
    bool is_new = t->valid_until_us == 0;
    bool is_known = s->is_stopped != NULL && topic_config_ask(kafka_producer_client(s->producer),
                                                              t->name, s->is_stopped, &t->rules);
    int64_t now_us = clock_elapsed_us();
    if (is_known) {
        t->valid_until_us = now_us + DESCRIBED_US;
        shrink_sets(s, t->rules.bytes_max);
    } else if (t->rules.is_described || now_us >= t->valid_until_us) {
        t->rules = topic_rules_none();
        t->valid_until_us = now_us + LEARNED_US;
    }
    bool has_changed = !topic_rules_are_equal(&before, &t->rules);
    s->has_success = s->has_success && (is_new || !has_changed);
    return has_changed;
}

static bool is_named(const struct known_rules *t, struct slice name)
{
    return slice_equal((struct slice){t->name, t->name_size}, name);
}

/* Sets s->current to the topic's index, and adds the topic if it is new. */
static int find_topic(struct row_sender *s, struct slice name, struct error *e)
{
    s->current = 0;
    while (s->current < s->topic_count && !is_named(&s->topics[s->current], name)) {
        s->current++;
    }
    if (s->current == s->topic_count) {
        s->topics = memory_room(s->topics, s->topic_count, &s->topic_capacity, sizeof *s->topics);
        s->topics[s->topic_count++] = (struct known_rules){memory_copy(name.data, name.size),
                                                           name.size, .rules = topic_rules_none()};
    }
    struct known_rules *t = &s->topics[s->current];
    int rc = t->handle != NULL ? 0 : kafka_producer_topic(s->producer, name, &t->handle, e);
    if (rc == 0 && t->valid_until_us == 0) {
        ask_for_rules(s, t);
    }
    return rc;
}

static bool is_about_size(rd_kafka_resp_err_t code)
{
    return code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
           code == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
}

bool row_sender_adapt(struct row_sender *s, const struct kafka_refusal *refusal)
{
    s->has_success = false;
    for (uint32_t i = 0; i < s->topic_count; i++) {
        struct known_rules *t = &s->topics[i];
        if (t->handle == refusal->topic && ask_for_rules(s, t) && t->rules.is_described) {
            return true;
        }
    }
    /* The delivery reports of several sets look like the reports of one set. Smaller sets do not
     * help messages that fill a set alone. */
    uint64_t before = set_bytes_now(s);
    if (is_about_size(refusal->code) && refusal->count > 1 &&
        refusal->bytes / refusal->count < before / 2) {
        shrink_sets(s, before / 2);
    }
    return set_bytes_now(s) < before;
}

void row_sender_learn(struct row_sender *s, rd_kafka_resp_err_t code)
{
    struct topic_rules *rules = &s->topics[s->current].rules;
    if (is_about_size(code) && !s->is_compressed) {
        topic_rules_learn(rules, &s->facts, FAULT_SIZE);
    } else if (code == RD_KAFKA_RESP_ERR_INVALID_RECORD) {
        topic_rules_learn(rules, &s->facts, FAULT_RECORD);
    } else if (code == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP) {
        topic_rules_learn(rules, &s->facts, FAULT_TIME);
    }
}

void row_sender_note_success(struct row_sender *s)
{
    s->has_success = true;
    for (uint32_t i = 0; i < s->topic_count; i++) {
        struct known_rules *t = &s->topics[i];
        t->rules.keyless_faults = t->has_keyless ? 0 : t->rules.keyless_faults;
        t->has_keyless = false;
        t->unflushed = 0;
    }
}

/* --- rows --- */

/* Returns `size` plus the bytes of its length prefix, a zigzag varint. */
static inline uint64_t with_length(uint64_t size)
{
    return size + (uint64_t)(63 - __builtin_clzll(2 * size | 1)) / 7 + 1;
}

/* Returns the message's size in a Kafka record batch of version 2. */
static uint64_t measure(struct message_row row)
{
    uint64_t bytes = 3 + with_length(row.key.size) + with_length(row.value.size);
    uint64_t count = 0;
    struct slice name;
    struct slice value;
    for (; row.headers.size > 0 && message_row_header(&row, &name, &value); count++) {
        bytes += with_length(name.size) + with_length(value.size);
    }
    return MESSAGE_SET_HEAD_BYTES + with_length(bytes + with_length(count) - count);
}

static int judge(struct row_sender *s, const struct message_row *row, struct error *e)
{
    struct known_rules *t = &s->topics[s->current];
    int64_t age_ms = row->time_ms == 0 ? 0 : clock_now_ms(&clock_machine) - row->time_ms;
    s->facts = (struct message_facts){measure(*row), age_ms, row->key.data != NULL};
    if (s->facts.bytes > s->bytes_max) {
        error_set(e, MILL_EREJECTED,
                  "the message takes %" PRIu64 " bytes, but message.max.bytes is %" PRIu64
                  "; raise it in `options`",
                  s->facts.bytes, s->bytes_max);
        return ROW_REFUSED;
    }
    if (topic_rules_allow(&t->rules, &s->facts, s->is_compressed)) {
        return 0;
    }
    if (clock_elapsed_us() >= t->valid_until_us) {
        ask_for_rules(s, t);
    }
    if (topic_rules_allow(&t->rules, &s->facts, s->is_compressed)) {
        return 0;
    }
    topic_rules_explain(&t->rules, &s->facts, t->name, e);
    return ROW_REFUSED;
}

static int encode(struct codec_writer *writer, struct slice topic, struct slice *bytes,
                  struct error *e)
{
    if (writer == NULL) {
        return 0;
    }
    int rc = topic.data == NULL ? 0 : writer->ops->choose_topic(writer, topic, e);
    return rc == 0 && writer->ops->write(writer, bytes, e) != 0 ? ROW_REFUSED : rc;
}

static int prepare(struct row_sender *s, struct slice bytes, struct message_row *row,
                   struct error *e)
{
    if (!message_row_read(bytes, row) || (row->topic.data == NULL && s->topic.data == NULL)) {
        return error_set(e, MILL_ECORRUPT, "a row is damaged");
    }
    int rc = find_topic(s, row->topic.data != NULL ? row->topic : s->topic, e);
    rc = rc == 0 ? encode(s->keys, row->topic, &row->key, e) : rc;
    rc = rc == 0 ? encode(s->values, row->topic, &row->value, e) : rc;
    return rc == 0 ? judge(s, row, e) : rc;
}

int row_sender_check(struct row_sender *s, struct slice bytes, struct error *e)
{
    struct message_row row;
    return prepare(s, bytes, &row, e);
}

static rd_kafka_headers_t *make_headers(struct message_row *row)
{
    rd_kafka_headers_t *headers = kafka.headers_new(0);
    struct slice name;
    struct slice value;
    while (message_row_header(row, &name, &value)) {
        kafka.header_add(headers, name.data, (ssize_t)name.size, value.data, (ssize_t)value.size);
    }
    return headers;
}

/* Flushes before a message set would exceed the topic's limit; a flush ends all sets. */
static int keep_set_small(struct row_sender *s, struct known_rules *t, struct error *e)
{
    uint64_t bytes = s->facts.bytes - MESSAGE_SET_HEAD_BYTES + DELTAS_BYTES;
    bool is_full =
        t->unflushed > 0 && MESSAGE_SET_HEAD_BYTES + t->unflushed + bytes > t->rules.bytes_max;
    t->unflushed = is_full ? bytes : t->unflushed + bytes;
    return is_full ? kafka_producer_flush(s->producer, e) : 0;
}

int row_sender_send(struct row_sender *s, struct slice bytes, struct error *e)
{
    struct message_row row;
    int rc = prepare(s, bytes, &row, e);
    if (rc != 0) {
        return rc;
    }
    struct known_rules *t = &s->topics[s->current];
    if (t->rules.is_described && t->rules.bytes_max < s->set_bytes &&
        (rc = keep_set_small(s, t, e)) != 0) {
        return rc;
    }
    t->has_keyless |= row.key.data == NULL;
    struct kafka_message m = {t->handle,
                              s->partition,
                              row.key,
                              row.value,
                              row.headers.size == 0 ? NULL : make_headers(&row),
                              row.time_ms,
                              s->number};
    return kafka_producer_send(s->producer, &m, e);
}

/* --- rows as JSON --- */

static void show_field(struct buffer *json, const char *name, struct slice bytes)
{
    if (bytes.data != NULL) {
        json_add_bytes_member(json, name, bytes);
        return;
    }
    json_add_name(json, name);
    json_add_text(json, "null");
}

void row_sender_show(struct slice bytes, struct buffer *json)
{
    struct message_row row;
    check(message_row_read(bytes, &row));
    json_add_text(json, "{");
    if (row.topic.data != NULL) {
        show_field(json, "topic", row.topic);
    }
    show_field(json, "key", row.key);
    show_field(json, "value", row.value);
    if (row.time_ms != 0) {
        json_add_text(json, ",\"timestamp\":");
        mill_json_int64(json, row.time_ms);
    }
    struct slice name;
    struct slice value;
    uint32_t count = 0;
    for (; message_row_header(&row, &name, &value); count++) {
        json_add_text(json, count == 0 ? ",\"headers\":[{" : "},{");
        show_field(json, "name", name);
        show_field(json, "value", value);
    }
    json_add_text(json, count == 0 ? "}" : "}]}");
}
