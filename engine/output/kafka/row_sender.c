#include "output/kafka/row_sender.h"

#include "output/kafka/message_row.h"

static int open_writer(const struct settings *settings, const atomic_bool *is_stopped,
                       const char *part, struct confluent_writer **writer, struct error *e)
{
    const char *topic = settings_text(settings, "topic");
    int rc = confluent_writer_open(writer, settings, part, is_stopped, e);
    if (rc != 0 || *writer == NULL) {
        return rc;
    }
    return topic == NULL
               ? confluent_writer_probe(*writer, e)
               : confluent_writer_choose(*writer, (struct slice){topic, strlen(topic)}, e);
}

int row_sender_open(struct row_sender *s, const struct settings *settings,
                    const atomic_bool *is_stopped, struct error *e)
{
    int rc = open_writer(settings, is_stopped, "key", &s->keys, e);
    return rc == 0 ? open_writer(settings, is_stopped, "value", &s->values, e) : rc;
}

void row_sender_close(struct row_sender *s)
{
    confluent_writer_close(s->keys);
    confluent_writer_close(s->values);
    *s = (struct row_sender){0};
}

int row_sender_use(struct row_sender *s, const struct settings *settings,
                   struct kafka_producer *producer, struct error *e)
{
    const char *topic = settings_text(settings, "topic");
    s->producer = producer;
    if (topic == NULL) {
        return 0;
    }
    return kafka_producer_topic(producer, (struct slice){topic, strlen(topic)}, &s->topic, e);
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

static int encode(struct confluent_writer *writer, struct slice topic, struct slice *bytes,
                  struct error *e)
{
    if (writer == NULL) {
        return 0;
    }
    int rc = topic.data == NULL ? 0 : confluent_writer_choose(writer, topic, e);
    return rc == 0 ? confluent_write(writer, bytes, e) : rc;
}

int row_sender_send(struct row_sender *s, struct slice bytes, struct error *e)
{
    struct message_row row;
    if (!message_row_read(bytes, &row) || (row.topic.data == NULL && s->topic == NULL)) {
        return error_set(e, MILL_ECORRUPT, "a row is damaged");
    }
    struct kafka_message m = {s->topic, RD_KAFKA_PARTITION_UA, row.key, row.value, NULL};
    int rc = row.topic.data == NULL ? 0 : kafka_producer_topic(s->producer, row.topic, &m.topic, e);
    rc = rc == 0 ? encode(s->keys, row.topic, &m.key, e) : rc;
    rc = rc == 0 ? encode(s->values, row.topic, &m.value, e) : rc;
    if (rc != 0) {
        return rc;
    }
    m.headers = row.headers.size == 0 ? NULL : make_headers(&row);
    return kafka_producer_send(s->producer, &m, e);
}
