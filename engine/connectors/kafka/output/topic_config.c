#include "connectors/kafka/output/topic_config.h"

#include "base/failpoint.h"
#include "base/limits.h"
#include "pipeline/client/kafka_wait.h"

bool topic_config_ask(struct kafka_client *client, const char *topic, const atomic_bool *is_stopped,
                      struct topic_rules *rules)
{
    rd_kafka_queue_t *queue = kafka.queue_new(kafka_client_handle(client));
    rd_kafka_ConfigResource_t *asked = kafka.ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic);
    kafka.DescribeConfigs(kafka_client_handle(client), &asked, 1, NULL, queue);
    kafka.ConfigResource_destroy(asked);
    uint64_t ms_max = failpoint_limit("TIDEMILL_TEST_KAFKA_CONFIG_MS", LIMIT_KAFKA_SILENCE_MS);
    rd_kafka_event_t *answer = NULL;
    for (uint64_t ms = 0; answer == NULL && ms < ms_max && !atomic_load(is_stopped);
         ms += KAFKA_STEP_MS) {
        answer = kafka.queue_poll(queue, KAFKA_STEP_MS);
    }
    size_t count = 0;
    const rd_kafka_ConfigResource_t **found =
        answer != NULL && kafka.event_error(answer) == 0
            ? kafka.DescribeConfigs_result_resources(answer, &count)
            : NULL;
    bool is_known = count == 1 && kafka.ConfigResource_error(*found) == 0;
    if (is_known) {
        *rules = topic_rules_read(kafka_config_value, *found);
    }
    kafka.event_destroy(answer);
    kafka.queue_destroy(queue);
    return is_known;
}
