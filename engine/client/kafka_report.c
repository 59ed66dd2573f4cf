#include "client/kafka_report.h"

#include <string.h>

/* The first one that matches counts. */
static const struct {
    const char *words;
    const char *advice;
} reports[] = {
    {"failed: Local:", NULL}, /* the broker has not answered */
    {"no token available", NULL},
    {"Unsupported SASL mechanism", "check sasl.mechanism"},
    {"not valid in current SASL state", "this port has no SASL; check security.protocol"},
    {"SASL authentication error", "check the name and the password, or the token"},
    {"certificate verify failed",
     "check ssl.ca.location, and that the broker's certificate is for this host"},
    {"alert bad certificate", "check ssl.certificate.location and ssl.key.location"},
    {"alert certificate", "check ssl.certificate.location and ssl.key.location"},
    {"alert unknown ca", "check ssl.certificate.location and ssl.key.location"},
    {"alert handshake failure", "check the ssl options"},
    /* The first bytes of an alert of TLS 1.2 or 1.3, read as a size. */
    {"Invalid response size 352518912", "this port needs TLS; check security.protocol"},
};

const char *kafka_report_advice(const char *line)
{
    for (size_t i = 0; i < sizeof reports / sizeof *reports; i++) {
        if (strstr(line, reports[i].words) != NULL) {
            return reports[i].advice;
        }
    }
    return NULL;
}

int kafka_report_size(const char *line)
{
    const char *state = strstr(line, " (after ");
    return state != NULL ? (int)(state - line) : (int)strlen(line);
}
