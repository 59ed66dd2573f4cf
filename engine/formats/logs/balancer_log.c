#include "formats/logs/balancer_log.h"

#include <string.h>

#include "pipeline/data/scan.h"

enum {
    LB_TYPE,
    LB_VERSION,
    LB_ELB,
    LB_LISTENER,
    LB_CLIENT_PORT,
    LB_TARGET_IP,
    LB_TARGET_PORT,
    LB_DESTINATION_IP,
    LB_DESTINATION_PORT,
    LB_REQUEST_PROCESSING_TIME,
    LB_TARGET_PROCESSING_TIME,
    LB_RESPONSE_PROCESSING_TIME,
    LB_CONNECTION_TIME,
    LB_TLS_HANDSHAKE_TIME,
    LB_ELB_STATUS_CODE,
    LB_TARGET_STATUS_CODE,
    LB_RECEIVED_BYTES,
    LB_SENT_BYTES,
    LB_SSL_CIPHER,
    LB_SSL_PROTOCOL,
    LB_TARGET_GROUP_ARN,
    LB_TRACE_ID,
    LB_DOMAIN_NAME,
    LB_CHOSEN_CERT_ARN,
    LB_MATCHED_RULE_PRIORITY,
    LB_REQUEST_CREATION_TIME,
    LB_ACTIONS_EXECUTED,
    LB_REDIRECT_URL,
    LB_ERROR_REASON,
    LB_TARGET_PORT_LIST,
    LB_TARGET_STATUS_CODE_LIST,
    LB_CLASSIFICATION,
    LB_CLASSIFICATION_REASON,
    LB_CONN_TRACE_ID,
    LB_TRANSFORMED_HOST,
    LB_TRANSFORMED_URI,
    LB_REQUEST_TRANSFORM_STATUS,
    LB_INCOMING_TLS_ALERT,
    LB_CHOSEN_CERT_SERIAL,
    LB_TLS_CIPHER,
    LB_TLS_PROTOCOL_VERSION,
    LB_TLS_NAMED_GROUP,
    LB_ALPN_FE_PROTOCOL,
    LB_ALPN_BE_PROTOCOL,
    LB_ALPN_CLIENT_PREFERENCE_LIST,
    LB_TLS_CONNECTION_CREATION_TIME,
    LB_COUNT
};

_Static_assert(LB_COUNT == BALANCER_LOG_FIELDS, "the fields of load balancers");

#define NAMED(text, kind)                                                                          \
    {                                                                                              \
        .name = {(text), sizeof(text) - 1}, .type = (kind)                                         \
    }

const struct field *balancer_log_fields(void)
{
    static const struct field fields[LB_COUNT] = {
        [LB_TYPE] = NAMED("type", FIELD_STRING),
        [LB_VERSION] = NAMED("version", FIELD_STRING),
        [LB_ELB] = NAMED("elb", FIELD_STRING),
        [LB_LISTENER] = NAMED("listener", FIELD_STRING),
        [LB_CLIENT_PORT] = NAMED("client_port", FIELD_NUMBER),
        [LB_TARGET_IP] = NAMED("target_ip", FIELD_STRING),
        [LB_TARGET_PORT] = NAMED("target_port", FIELD_NUMBER),
        [LB_DESTINATION_IP] = NAMED("destination_ip", FIELD_STRING),
        [LB_DESTINATION_PORT] = NAMED("destination_port", FIELD_NUMBER),
        [LB_REQUEST_PROCESSING_TIME] = NAMED("request_processing_time", FIELD_NUMBER),
        [LB_TARGET_PROCESSING_TIME] = NAMED("target_processing_time", FIELD_NUMBER),
        [LB_RESPONSE_PROCESSING_TIME] = NAMED("response_processing_time", FIELD_NUMBER),
        [LB_CONNECTION_TIME] = NAMED("connection_time", FIELD_NUMBER),
        [LB_TLS_HANDSHAKE_TIME] = NAMED("tls_handshake_time", FIELD_NUMBER),
        [LB_ELB_STATUS_CODE] = NAMED("elb_status_code", FIELD_NUMBER),
        [LB_TARGET_STATUS_CODE] = NAMED("target_status_code", FIELD_NUMBER),
        [LB_RECEIVED_BYTES] = NAMED("received_bytes", FIELD_NUMBER),
        [LB_SENT_BYTES] = NAMED("sent_bytes", FIELD_NUMBER),
        [LB_SSL_CIPHER] = NAMED("ssl_cipher", FIELD_STRING),
        [LB_SSL_PROTOCOL] = NAMED("ssl_protocol", FIELD_STRING),
        [LB_TARGET_GROUP_ARN] = NAMED("target_group_arn", FIELD_STRING),
        [LB_TRACE_ID] = NAMED("trace_id", FIELD_STRING),
        [LB_DOMAIN_NAME] = NAMED("domain_name", FIELD_STRING),
        [LB_CHOSEN_CERT_ARN] = NAMED("chosen_cert_arn", FIELD_STRING),
        [LB_MATCHED_RULE_PRIORITY] = NAMED("matched_rule_priority", FIELD_NUMBER),
        [LB_REQUEST_CREATION_TIME] = NAMED("request_creation_time", FIELD_TIME),
        [LB_ACTIONS_EXECUTED] = NAMED("actions_executed", FIELD_STRING),
        [LB_REDIRECT_URL] = NAMED("redirect_url", FIELD_STRING),
        [LB_ERROR_REASON] = NAMED("error_reason", FIELD_STRING),
        [LB_TARGET_PORT_LIST] = NAMED("target_port_list", FIELD_STRING),
        [LB_TARGET_STATUS_CODE_LIST] = NAMED("target_status_code_list", FIELD_STRING),
        [LB_CLASSIFICATION] = NAMED("classification", FIELD_STRING),
        [LB_CLASSIFICATION_REASON] = NAMED("classification_reason", FIELD_STRING),
        [LB_CONN_TRACE_ID] = NAMED("conn_trace_id", FIELD_STRING),
        [LB_TRANSFORMED_HOST] = NAMED("transformed_host", FIELD_STRING),
        [LB_TRANSFORMED_URI] = NAMED("transformed_uri", FIELD_STRING),
        [LB_REQUEST_TRANSFORM_STATUS] = NAMED("request_transform_status", FIELD_STRING),
        [LB_INCOMING_TLS_ALERT] = NAMED("incoming_tls_alert", FIELD_STRING),
        [LB_CHOSEN_CERT_SERIAL] = NAMED("chosen_cert_serial", FIELD_STRING),
        [LB_TLS_CIPHER] = NAMED("tls_cipher", FIELD_STRING),
        [LB_TLS_PROTOCOL_VERSION] = NAMED("tls_protocol_version", FIELD_STRING),
        [LB_TLS_NAMED_GROUP] = NAMED("tls_named_group", FIELD_STRING),
        [LB_ALPN_FE_PROTOCOL] = NAMED("alpn_fe_protocol", FIELD_STRING),
        [LB_ALPN_BE_PROTOCOL] = NAMED("alpn_be_protocol", FIELD_STRING),
        [LB_ALPN_CLIENT_PREFERENCE_LIST] = NAMED("alpn_client_preference_list", FIELD_STRING),
        [LB_TLS_CONNECTION_CREATION_TIME] = NAMED("tls_connection_creation_time", FIELD_TIME),
    };
    return fields;
}

/* --- values --- */

static struct slice unless_dash(struct slice s)
{
    return s.size == 0 || slice_is(s, "-") ? (struct slice){NULL, 0} : s;
}

/* Take a word or a text in quotes, and the blank after it. @return false: there is none */
static bool take_value(struct slice *left, struct slice *value)
{
    const char *end = left->data + left->size;
    const char *at = left->data;
    if (left->size == 0 || *at == ' ') {
        return false;
    }
    const char *quote = *at == '"' ? scan_to_quote(at + 1, end) : NULL;
    while (quote != NULL && end - quote > 1 && *quote == '\\') {
        quote = scan_to_quote(quote + 2, end);
    }
    if (quote != NULL && (quote == end || *quote != '"')) {
        return false;
    }
    const char *stop = quote != NULL ? quote + 1 : at;
    while (stop < end && *stop != ' ') {
        stop++;
    }
    bool is_quoted = quote != NULL && stop == quote + 1; /* a list keeps its quotes: "h2","h3" */
    *value = unless_dash((struct slice){at + is_quoted, (size_t)(stop - at) - (is_quoted ? 2 : 0)});
    stop += stop < end;
    *left = (struct slice){stop, (size_t)(end - stop)};
    return true;
}

/* The port follows the last colon, also of an address of IPv6. */
static bool take_address(struct slice *left, struct slice *ip, struct slice *port)
{
    if (!take_value(left, ip)) {
        return false;
    }
    const char *colon = ip->size == 0 ? NULL : memrchr(ip->data, ':', ip->size);
    if (colon != NULL) {
        *port = unless_dash((struct slice){colon + 1, (size_t)(ip->data + ip->size - colon - 1)});
        ip->size = (size_t)(colon - ip->data);
    }
    if (ip->size > 2 && ip->data[0] == '[' && ip->data[ip->size - 1] == ']') {
        *ip = (struct slice){ip->data + 1, ip->size - 2};
    }
    return true;
}

/* A time of -1 stands for a request that no target answered. */
static bool take_range(struct slice *left, struct slice *values, int first, int last)
{
    for (int i = first; i <= last; i++) {
        if (!take_value(left, &values[i])) {
            return false;
        }
        bool is_none = slice_is(values[i], "-1") && balancer_log_fields()[i].type == FIELD_NUMBER;
        values[i] = is_none ? (struct slice){NULL, 0} : values[i];
    }
    return true;
}

static bool take_time(struct slice *left, struct slice *time)
{
    return take_value(left, time) && time->size >= strlen("2024-05-13T10:00:00") &&
           time->data[4] == '-' && time->data[10] == 'T';
}

static bool take_text_in_quotes(struct slice *left, struct slice *value)
{
    return left->size > 0 && left->data[0] == '"' && take_value(left, value);
}

/* --- lines --- */

/* AWS adds fields at the end from time to time, so any number of the last ones may be missing. */
static bool split_http(struct slice line, struct slice left, struct balancer_line *b)
{
    struct slice *v = b->values;
    if (!take_time(&left, &b->time) || !take_value(&left, &v[LB_ELB]) ||
        !take_address(&left, &b->ip, &v[LB_CLIENT_PORT]) ||
        !take_address(&left, &v[LB_TARGET_IP], &v[LB_TARGET_PORT]) ||
        !take_range(&left, v, LB_REQUEST_PROCESSING_TIME, LB_RESPONSE_PROCESSING_TIME) ||
        !take_range(&left, v, LB_ELB_STATUS_CODE, LB_SENT_BYTES) ||
        !take_text_in_quotes(&left, &b->request) || !take_text_in_quotes(&left, &b->agent)) {
        return false;
    }
    b->rest = line.size - left.size - (left.data[-1] == ' ');
    (void)take_range(&left, v, LB_SSL_CIPHER, LB_REQUEST_TRANSFORM_STATUS);
    return b->ip.data != NULL;
}

static bool split_network(struct slice line, struct slice left, struct balancer_line *b)
{
    static const int later[] = {
        LB_INCOMING_TLS_ALERT,   LB_CHOSEN_CERT_ARN, LB_CHOSEN_CERT_SERIAL, LB_TLS_CIPHER,
        LB_TLS_PROTOCOL_VERSION, LB_TLS_NAMED_GROUP, LB_DOMAIN_NAME};
    struct slice *v = b->values;
    bool is_one = take_value(&left, &v[LB_VERSION]) && take_time(&left, &b->time) &&
                  take_range(&left, v, LB_ELB, LB_LISTENER) &&
                  take_address(&left, &b->ip, &v[LB_CLIENT_PORT]) &&
                  take_address(&left, &v[LB_DESTINATION_IP], &v[LB_DESTINATION_PORT]) &&
                  take_range(&left, v, LB_CONNECTION_TIME, LB_TLS_HANDSHAKE_TIME) &&
                  take_range(&left, v, LB_RECEIVED_BYTES, LB_SENT_BYTES);
    for (size_t i = 0; is_one && i < sizeof later / sizeof *later; i++) {
        is_one = take_value(&left, &v[later[i]]);
    }
    (void)take_range(&left, v, LB_ALPN_FE_PROTOCOL, LB_TLS_CONNECTION_CREATION_TIME);
    b->rest = line.size;
    return is_one;
}

bool balancer_log_split(struct slice line, struct balancer_line *b)
{
    struct slice left = line;
    memset(b, 0, sizeof *b);
    bool has_type = line.size > 0 && line.data[0] >= 'a' && line.data[0] <= 'z';
    if (has_type && !take_value(&left, &b->values[LB_TYPE])) {
        return false;
    }
    bool is_one = slice_is(b->values[LB_TYPE], "tls") ? split_network(line, left, b)
                                                      : split_http(line, left, b);
    b->status = b->values[LB_ELB_STATUS_CODE];
    b->bytes = b->values[LB_SENT_BYTES];
    return is_one;
}
