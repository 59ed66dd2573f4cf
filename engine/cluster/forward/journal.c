#include "cluster/forward/journal.h"

#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "cluster/kafka_inbox.h"

#define JOURNAL_MAGIC   "\xffnote"
#define JOURNAL_STEP_US 2000

/* Rows that were sent without a note would be sent again after each rebalance. */
static const atomic_bool never_stopped = false;

static int32_t partition_of(const struct journal *j)
{
    return (int32_t)((j->route->home + 1) % SHARD_COUNT);
}

void journal_open(struct journal *j, const struct share *share, const struct route *route,
                  const struct admin *admin)
{
    *j = (struct journal){share, route, admin, {.max = SIZE_MAX}, .version = JOURNAL_EMPTY};
}

void journal_close(struct journal *j)
{
    kafka_producer_close(j->producer);
    buffer_deinit(&j->value);
}

static void set_value(struct journal *j, int64_t version, struct slice value)
{
    j->version = version;
    buffer_clear(&j->value);
    (void)!buffer_append(&j->value, value.data, value.size);
}

/* --- reading --- */

static void take_note(struct journal *j, const rd_kafka_message_t *m)
{
    size_t magic = strlen(JOURNAL_MAGIC);
    size_t head = magic + sizeof(uint64_t);
    const char *bytes = m->payload;
    if (m->len >= head && memcmp(bytes, JOURNAL_MAGIC, magic) == 0 &&
        bytes_get_u64(bytes + magic) == (uint64_t)m->offset) {
        set_value(j, m->offset, (struct slice){bytes + head, m->len - head});
    }
    j->end = m->offset + 1;
}

static int take_notes(struct journal *j, struct kafka_inbox *in, const atomic_bool *is_stopped,
                      int64_t end, struct error *e)
{
    int64_t heard_us = clock_elapsed_us();
    while (j->end < end) {
        const rd_kafka_message_t *m = NULL;
        int rc = kafka_inbox_take(in, &m, e);
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            take_note(j, m);
            heard_us = clock_elapsed_us();
        } else if (kafka_inbox_position(in, partition_of(j)) >= end) {
            j->end = end;
        } else if (*is_stopped || clock_elapsed_us() - heard_us > kafka_silence_ms() * 1000) {
            return error_set(e, MILL_EDOWN, "cannot read the topic %s", j->route->topic);
        } else {
            usleep(JOURNAL_STEP_US);
        }
        kafka_inbox_release(in);
    }
    return 0;
}

static int read_with(struct journal *j, const struct admin *admin, struct error *e)
{
    OWNED_PARTITIONS *list = kafka.topic_partition_list_new(1);
    const rd_kafka_topic_partition_t *found =
        kafka.topic_partition_list_add(list, j->route->topic, partition_of(j));
    int rc = topics_find_ends(admin, list, e);
    if (rc != 0 || found->offset == j->end) {
        return rc;
    }
    rc = topics_find_starts(admin, list, e);
    int64_t start = found->offset;
    /* Another instance may have written and trimmed since the end was found. */
    rc = rc == 0 ? topics_find_ends(admin, list, e) : rc;
    int64_t end = found->offset;
    if (rc != 0) {
        return rc;
    }
    if (end < j->end || start > j->end) {
        set_value(j, JOURNAL_EMPTY, slice_of(""));
        j->end = start;
    }
    struct kafka_inbox_spec spec = {j->share->label, &j->share->settings, .topic = j->route->topic};
    struct kafka_inbox *in = NULL;
    rc = kafka_inbox_open(&in, &spec, e);
    if (rc == 0) {
        kafka_inbox_start(in, partition_of(j), j->end);
        rc = take_notes(j, in, admin->is_stopped, end, e);
    }
    kafka_inbox_close(in);
    return rc;
}

int journal_read(struct journal *j, struct error *e)
{
    return read_with(j, j->admin, e);
}

/* --- writing --- */

static void note_written(void *context, const rd_kafka_message_t *m)
{
    struct journal *j = context;
    j->written = m->offset;
}

static int write_note(struct journal *j, struct slice value, struct error *e)
{
    static const struct kafka_option defaults[] = {
        {"message.max.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)}, {NULL, NULL}};
    const struct kafka_producer_spec spec = {
        j->share->label,      &j->share->settings,          .is_stopped = &never_stopped,
        .defaults = defaults, .on_delivered = note_written, .context = j};
    OWNED_BUFFER bytes = {.max = SIZE_MAX};
    (void)!buffer_append_text(&bytes, JOURNAL_MAGIC);
    (void)!bytes_add_u64(&bytes, (uint64_t)j->end);
    (void)!buffer_append(&bytes, value.data, value.size);
    struct kafka_message m = {.partition = partition_of(j), .value = buffer_slice(&bytes)};
    j->written = JOURNAL_EMPTY;
    int rc = j->producer == NULL ? kafka_producer_open(&j->producer, &spec, e) : 0;
    rc = rc == 0 ? kafka_producer_topic(j->producer, slice_of(j->route->topic), &m.topic, e) : rc;
    rc = rc == 0 ? kafka_producer_send(j->producer, &m, e) : rc;
    rc = rc == 0 ? kafka_producer_flush(j->producer, e) : rc;
    if (rc != 0) {
        kafka_producer_close(j->producer);
        j->producer = NULL;
    }
    return rc;
}

/* A message that does not count also moves the end, so a write is repeated. A broker that has got a
 * message twice may not tell its offset, so the value is compared too. */
int journal_swap(struct journal *j, struct slice value, struct error *e)
{
    const struct admin patient = {j->admin->client, &never_stopped};
    int64_t version = j->version;
    int rc = 0;
    while (rc == 0 && j->version == version) {
        rc = write_note(j, value, e);
        if (rc == 0 && j->written == j->end) {
            set_value(j, j->end++, value);
            return 1;
        }
        rc = rc == 0 ? read_with(j, &patient, e) : rc;
    }
    return rc != 0 ? rc : j->written < 0 && slice_equal(value, buffer_slice(&j->value));
}

int journal_trim(struct journal *j, struct error *e)
{
    if (j->version <= j->start) {
        return 0;
    }
    OWNED_PARTITIONS *list = kafka.topic_partition_list_new(1);
    kafka.topic_partition_list_add(list, j->route->topic, partition_of(j))->offset = j->version;
    int rc = topics_trim(j->admin, list, e);
    j->start = rc == 0 ? j->version : j->start;
    return rc;
}
