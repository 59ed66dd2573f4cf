#include "connectors/mqtt/packet.h"

#include "pipeline/data/varint.h"

#define LENGTH_BYTES_MAX   4  /* of a varint */
#define PACKET_FILTERS_MAX 8  /* AWS IoT takes no more filters in a packet */
#define TYPES              16 /* the id of a packet with filters encodes its index and its type */

enum { FLAG_RETAINED = 1, FLAG_QOS_1 = 2, FLAG_DUPLICATE = 8 };
enum { CONNECT_CLEAN = 0x02, CONNECT_PASSWORD = 0x40, CONNECT_USER = 0x80 };

/* --- reading --- */

static uint32_t read_varint(struct reader *in)
{
    const uint8_t *start = in->at;
    uint32_t value = varint_read_u32(in);
    in->failed = in->failed || in->at - start > LENGTH_BYTES_MAX;
    return in->failed ? 0 : value;
}

static struct slice read_text(struct reader *in)
{
    uint16_t size = reader_u16(in);
    return reader_bytes(in, size);
}

int mqtt_read_header(struct slice bytes, uint32_t *size)
{
    if (bytes.size < 2) {
        return 0;
    }
    struct reader in = reader_of(slice_after(bytes, 1));
    *size = read_varint(&in);
    if (in.failed) {
        return bytes.size > LENGTH_BYTES_MAX ? -1 : 0;
    }
    return (int)(bytes.size - reader_left(&in));
}

enum form { UNKNOWN, U8, U16, U32, VARINT, TEXT, PAIR };

/* By the id of a property: section 2.2.2.2 of MQTT 5. */
static const uint8_t forms[256] = {
    [0x01] = U8,  [0x02] = U32,  [0x03] = TEXT, [0x08] = TEXT, [0x09] = TEXT, [0x0b] = VARINT,
    [0x11] = U32, [0x12] = TEXT, [0x13] = U16,  [0x15] = TEXT, [0x16] = TEXT, [0x17] = U8,
    [0x18] = U32, [0x19] = U8,   [0x1a] = TEXT, [0x1c] = TEXT, [0x1f] = TEXT, [0x21] = U16,
    [0x22] = U16, [0x23] = U16,  [0x24] = U8,   [0x25] = U8,   [0x26] = PAIR, [0x27] = U32,
    [0x28] = U8,  [0x29] = U8,   [0x2a] = U8,
};

bool mqtt_next_property(struct slice *properties, struct mqtt_property *p)
{
    if (properties->size == 0) {
        return false;
    }
    struct reader in = reader_of(*properties);
    *p = (struct mqtt_property){.id = reader_u8(&in)};
    switch ((enum form)forms[p->id]) {
    case UNKNOWN:
        return false;
    case U8:
        p->number = reader_u8(&in);
        break;
    case U16:
        p->number = reader_u16(&in);
        break;
    case U32:
        p->number = reader_u32(&in);
        break;
    case VARINT:
        p->number = read_varint(&in);
        break;
    case TEXT:
        p->text = read_text(&in);
        break;
    case PAIR:
        p->name = read_text(&in);
        p->text = read_text(&in);
        break;
    }
    *properties = in.failed ? *properties : reader_bytes(&in, reader_left(&in));
    return !in.failed;
}

static void read_properties(struct reader *in, struct mqtt_packet *p)
{
    uint32_t size = read_varint(in);
    if (p->is_cut && size > reader_left(in)) {
        return;
    }
    struct slice rest = p->properties = reader_bytes(in, size);
    for (struct mqtt_property one; rest.size > 0 && !in->failed;) {
        in->failed = !mqtt_next_property(&rest, &one);
    }
}

static uint16_t read_id(struct reader *in)
{
    uint16_t id = reader_u16(in);
    in->failed = in->failed || id == 0;
    return id;
}

/* A broker that lacks MQTT 5 answers in 3.1.1. */
static void read_connack(struct reader *in, struct mqtt_packet *p)
{
    static const uint8_t of_3_1_1[] = {0,
                                       MQTT_BAD_VERSION,
                                       MQTT_BAD_CLIENT_ID,
                                       MQTT_UNAVAILABLE,
                                       MQTT_BAD_LOGIN,
                                       MQTT_NOT_AUTHORIZED};
    p->has_session = (reader_u8(in) & 1) != 0;
    p->reason = reader_u8(in);
    p->reason = p->reason < sizeof of_3_1_1 ? of_3_1_1[p->reason] : p->reason;
}

static void read_publish(struct reader *in, uint8_t flags, struct mqtt_packet *p)
{
    p->qos = flags >> 1 & 3;
    p->is_duplicate = (flags & FLAG_DUPLICATE) != 0;
    p->is_retained = (flags & FLAG_RETAINED) != 0;
    p->topic = read_text(in);
    p->id = p->qos > 0 ? read_id(in) : 0;
    in->failed = in->failed || p->qos > 2;
}

bool mqtt_read_packet(struct slice bytes, enum mqtt_version version, struct mqtt_packet *p)
{
    struct reader in = reader_of(bytes);
    uint8_t first = reader_u8(&in);
    *p = (struct mqtt_packet){.type = (enum mqtt_type)(first >> 4), .size = read_varint(&in)};
    p->is_cut = p->size > reader_left(&in);
    bool is_ack = p->type >= MQTT_PUBACK && p->type <= MQTT_PUBCOMP;
    if (p->type == MQTT_PUBLISH) {
        read_publish(&in, first, p);
    } else if (p->type == MQTT_CONNACK) {
        read_connack(&in, p);
    } else if (is_ack || p->type == MQTT_SUBACK || p->type == MQTT_UNSUBACK) {
        p->id = read_id(&in);
    } else if (p->type != MQTT_PINGRESP && p->type != MQTT_DISCONNECT) {
        return false;
    }
    if ((is_ack || p->type == MQTT_DISCONNECT) && reader_left(&in) > 0) {
        p->reason = reader_u8(&in);
    }
    if (version == MQTT_5 && reader_left(&in) > 0) {
        read_properties(&in, p);
    }
    p->payload = reader_bytes(&in, reader_left(&in));
    return !in.failed && (!p->is_cut || p->type == MQTT_PUBLISH);
}

bool mqtt_next_filter(struct slice *filters, struct slice *filter)
{
    const char *end = filters->size == 0 ? NULL : memchr(filters->data, '\n', filters->size);
    if (end == NULL) {
        return false;
    }
    *filter = (struct slice){filters->data, (size_t)(end - filters->data)};
    *filters = (struct slice){end + 1, filters->size - filter->size - 1};
    return true;
}

const char *mqtt_reason_text(uint8_t reason)
{
    static const char *const texts[256] = {
        [0x81] = "malformed packet",
        [0x82] = "protocol error",
        [MQTT_NOT_ACCEPTED] = "a queue is full, or a rule of this broker is against it",
        [MQTT_BAD_VERSION] = "unsupported version of MQTT (option version)",
        [MQTT_BAD_CLIENT_ID] = "invalid client id (option client_id)",
        [MQTT_BAD_LOGIN] = "wrong user or password",
        [MQTT_NOT_AUTHORIZED] =
            "not authorized; check user, password and the broker's access rules",
        [MQTT_UNAVAILABLE] = "the broker is unavailable",
        [MQTT_BUSY] = "the broker is busy",
        [0x8a] = "the client is banned",
        [0x8b] = "the broker is shutting down",
        [0x8d] = "the client was silent for too long",
        [MQTT_TAKEN_OVER] = "another client has the same id; give each its own client_id",
        [MQTT_BAD_FILTER] = "invalid topic filter",
        [MQTT_BAD_TOPIC] = "invalid topic",
        [MQTT_TOO_MANY] = "too many messages in flight",
        [MQTT_TOO_LARGE] = "the message is too large for the broker",
        [MQTT_TOO_FAST] = "too many messages a second",
        [MQTT_OVER_QUOTA] = "a quota is exceeded",
        [0x98] = "an administrator has ended the connection",
        [MQTT_BAD_PAYLOAD] = "invalid payload",
        [0x9a] = "retained messages are not supported",
        [0x9b] = "this QoS is not supported (option qos)",
        [0x9c] = "use another broker",
        [0x9d] = "the broker has moved",
        [MQTT_NO_SHARING] = "shared subscriptions are not supported",
        [0x9f] = "too many connections a second",
        [0xa0] = "the connection has lasted too long",
        [MQTT_NO_WILDCARDS] = "wildcards are not supported",
    };
    return texts[reason] != NULL ? texts[reason] : "see the broker's log for the reason";
}

/* --- writing --- */

static void add_header(struct buffer *b, enum mqtt_type type, unsigned flags, size_t size)
{
    (void)!buffer_append_byte(b, (uint8_t)(type << 4 | flags));
    varint_append(b, size);
}

static void add_text(struct buffer *b, struct slice text)
{
    b->failed = b->failed || text.size > UINT16_MAX;
    (void)!bytes_add_u16(b, (uint16_t)text.size);
    (void)!buffer_append(b, text.data, text.size);
}

static void add_no_properties(struct buffer *b, enum mqtt_version version)
{
    (void)!buffer_append(b, "", version == MQTT_5 ? 1 : 0);
}

static void add_packet(struct buffer *b, enum mqtt_type type, unsigned flags,
                       const struct buffer *body)
{
    add_header(b, type, flags, body->size);
    (void)!buffer_append(b, body->data, body->size);
    b->failed = b->failed || body->failed;
}

/* We name no Maximum Packet Size: the broker would drop larger messages and tell nobody. */
void mqtt_write_connect(struct buffer *b, enum mqtt_version version, const struct mqtt_login *l)
{
    OWNED_BUFFER body = {.max = b->max};
    bool has_password = l->password.data != NULL;
    bool has_user = l->user.data != NULL || has_password; /* 3.1.1 needs a user with a password */
    add_text(&body, (struct slice){"MQTT", 4});
    (void)!bytes_add_u8(&body, (uint8_t)version);
    (void)!bytes_add_u8(&body, (uint8_t)((l->session_expiry_s == 0 ? CONNECT_CLEAN : 0) |
                                         (has_user ? CONNECT_USER : 0) |
                                         (has_password ? CONNECT_PASSWORD : 0)));
    (void)!bytes_add_u16(&body, l->keep_alive_s);
    if (version == MQTT_5 && l->session_expiry_s > 0) {
        (void)!bytes_add_u8(&body, 2 + sizeof l->session_expiry_s + sizeof l->receive_max);
        (void)!bytes_add_u8(&body, MQTT_SESSION_EXPIRY);
        (void)!bytes_add_u32(&body, l->session_expiry_s);
        (void)!bytes_add_u8(&body, MQTT_RECEIVE_MAXIMUM);
        (void)!bytes_add_u16(&body, l->receive_max);
    } else {
        add_no_properties(&body, version);
    }
    add_text(&body, slice_of(l->client_id));
    if (has_user) {
        add_text(&body, l->user);
    }
    if (has_password) {
        add_text(&body, l->password);
    }
    add_packet(b, MQTT_CONNECT, 0, &body);
}

void mqtt_write_publish(struct buffer *b, enum mqtt_version version, const struct mqtt_packet *p)
{
    size_t size = 2 + p->topic.size + (p->qos > 0 ? 2 : 0) + (version == MQTT_5) + p->payload.size;
    add_header(b, MQTT_PUBLISH, (unsigned)p->qos << 1 | (p->is_retained ? FLAG_RETAINED : 0), size);
    add_text(b, p->topic);
    if (p->qos > 0) {
        (void)!bytes_add_u16(b, p->id);
    }
    add_no_properties(b, version);
    (void)!buffer_append(b, p->payload.data, p->payload.size);
}

void mqtt_write_ack(struct buffer *b, enum mqtt_type type, uint16_t id)
{
    add_header(b, type, type == MQTT_PUBREL ? FLAG_QOS_1 : 0, sizeof id);
    (void)!bytes_add_u16(b, id);
}

void mqtt_write_empty(struct buffer *b, enum mqtt_type type)
{
    add_header(b, type, 0, 0);
}

/* Take the filters of one packet. */
static struct slice take_filters(struct slice *filters)
{
    struct slice all = *filters;
    struct slice filter;
    unsigned count = 0;
    while (count < PACKET_FILTERS_MAX && mqtt_next_filter(filters, &filter)) {
        count++;
    }
    return (struct slice){all.data, all.size - filters->size};
}

uint32_t mqtt_write_filters(struct buffer *b, enum mqtt_version version, enum mqtt_type type,
                            struct slice filters, uint8_t options)
{
    uint32_t count = 0;
    for (struct slice some; (some = take_filters(&filters)).size > 0; count++) {
        OWNED_BUFFER body = {.max = b->max};
        (void)!bytes_add_u16(&body, (uint16_t)(count * TYPES + type));
        add_no_properties(&body, version);
        for (struct slice filter; mqtt_next_filter(&some, &filter);) {
            add_text(&body, filter);
            (void)!buffer_append(&body, &options, type == MQTT_SUBSCRIBE ? 1 : 0);
        }
        add_packet(b, type, FLAG_QOS_1, &body);
    }
    return count;
}

struct slice mqtt_filters_of(struct slice filters, uint16_t id)
{
    for (int i = 0; i < id / TYPES; i++) {
        (void)take_filters(&filters);
    }
    return take_filters(&filters);
}
