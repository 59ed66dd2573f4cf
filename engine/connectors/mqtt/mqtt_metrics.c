/* The series of job:mqtt in /metrics. receive_mqtt.c has the counting. */
#include "observe/web/metrics.h"

static const struct metric of_sessions[] = {
    {"tidemill_source_lost_connections_total", "lost_connections",
     "Connections to an MQTT broker that were lost.", AS_IS},
    {"tidemill_source_lost_sessions_total", "lost_sessions",
     "MQTT sessions that were lost, with the messages that waited in them.", AS_IS},
    {"tidemill_source_refused_filters", "refused_filters",
     "Topic filters that an MQTT broker refuses now.", AS_IS},
    {"tidemill_source_doubtful_payloads_total", "doubtful_payloads",
     "MQTT payloads that seem to need the option lines, unpack or trim_nul.", AS_IS},
    {0},
};

const struct metrics_ops metrics_mqtt = {.list = "stats.sources", .metrics = of_sessions};
