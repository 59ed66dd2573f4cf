#include "pipeline/data/address.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/check.h"

#define MAPPED_PREFIX 0xffff /* what ::ffff:192.0.2.1 has above its lowest 32 bits */

struct address {
    interval_point point;
    enum address_family family;
};

static uint32_t bits_of_family(enum address_family family)
{
    return family == ADDRESS_V4 ? 32 : 128;
}

/* Takes what inet_pton takes, without a copy of the text. */
static bool read_v4(struct slice text, struct address *a)
{
    const char *at = text.data;
    const char *end = at + text.size;
    uint32_t point = 0;
    for (int i = 0; i < 4; i++) {
        if (i > 0 && (at == end || *at++ != '.')) {
            return false;
        }
        const char *first = at;
        uint32_t octet = 0;
        while (at < end && at < first + 3 && *at >= '0' && *at <= '9') {
            octet = 10 * octet + (uint32_t)(*at++ - '0');
        }
        if (at == first || octet > 255 || (*first == '0' && at > first + 1)) {
            return false;
        }
        point = point << 8 | octet;
    }
    *a = (struct address){point, ADDRESS_V4};
    return at == end;
}

/* Without a branch, which the processor could not guess. @return 16 if it is no digit */
static inline uint32_t hex_value(uint8_t c)
{
    uint32_t is_hex = (uint32_t)((uint8_t)(c - '0') < 10) | ((uint8_t)((c | 0x20) - 'a') < 6);
    return (((c & 15u) + 9 * (c >> 6)) & -is_hex) | (1 - is_hex) << 4;
}

/* The usual form of IPv6: groups of digits, and at most one "::". @return false for any other */
static bool read_groups(struct slice text, struct address *a)
{
    const char *end = text.data + text.size;
    const char *at = text.data + (text.size > 1 && text.data[0] == ':' && text.data[1] == ':');
    interval_point parts[2] = {0}; /* before and after "::" */
    uint32_t counts[2] = {0};
    for (uint32_t part = 0; counts[0] + counts[1] < 8; at++) {
        const char *first = at;
        uint32_t group = 0;
        for (uint32_t digit = 0; at < end && (digit = hex_value((uint8_t)*at)) < 16; at++) {
            group = group << 4 | digit;
        }
        if (at == end && at > first && at <= first + 4 && counts[0] + counts[1] + part <= 7 &&
            (part == 1 || counts[0] == 7)) {
            parts[part] = parts[part] << 16 | group;
            bool is_shifted = part == 1 && counts[0] > 0;
            *a = (struct address){parts[0] << (is_shifted ? 128 - 16 * counts[0] : 0) | parts[1],
                                  ADDRESS_V6};
            return true;
        }
        if (at == end || *at != ':' || at > first + 4 ||
            (at == first && (part == 1 || at == text.data))) {
            return false;
        }
        parts[part] = at > first ? parts[part] << 16 | group : parts[part];
        counts[part] += at > first;
        part += at == first;
    }
    return false;
}

/* The interface in fe80::1%eth0 does not count. */
static bool read_v6(struct slice text, struct address *a)
{
    char copy[INET6_ADDRSTRLEN];
    uint8_t bytes[16];
    const char *interface = memchr(text.data, '%', text.size);
    bool has_interface = interface != NULL && interface + 1 < text.data + text.size;
    size_t size = has_interface ? (size_t)(interface - text.data) : text.size;
    if (size >= sizeof copy || memchr(text.data, '\0', size) != NULL) {
        return false;
    }
    memcpy(copy, text.data, size);
    copy[size] = '\0';
    if (inet_pton(AF_INET6, copy, bytes) != 1) {
        return false;
    }
    *a = (struct address){(interval_point)bytes_get_u64(bytes) << 64 | bytes_get_u64(bytes + 8),
                          ADDRESS_V6};
    return true;
}

static bool read_address(struct slice text, struct address *a)
{
    return text.size > 0 && (read_v4(text, a) || read_groups(text, a) || read_v6(text, a));
}

static bool is_mapped(const struct address *a)
{
    return a->point >> 32 == MAPPED_PREFIX;
}

/* The bits that differ within a network. */
static interval_point host_mask(enum address_family family, uint32_t prefix_bits)
{
    check(prefix_bits <= bits_of_family(family));
    uint32_t host_bits = bits_of_family(family) - prefix_bits;
    return host_bits == 0 ? 0 : INTERVAL_POINT_MAX >> (128 - host_bits);
}

static void add_prefix(struct address a, uint32_t bits, struct buffer *into)
{
    interval_point first = a.point & ~host_mask(a.family, bits);
    uint8_t bytes[16];
    char text[INET6_ADDRSTRLEN];
    bytes_put_u64(bytes, (uint64_t)(first >> 64));
    bytes_put_u64(bytes + 8, (uint64_t)first);
    if (a.family == ADDRESS_V4) {
        for (int i = 12; i < 16; i++) {
            buffer_append_count(into, bytes[i]);
            (void)!buffer_append_byte(into, i < 15 ? '.' : '/');
        }
    } else {
        (void)!buffer_append_text(into, inet_ntop(AF_INET6, bytes, text, sizeof text));
        (void)!buffer_append_byte(into, '/');
    }
    buffer_append_count(into, bits);
}

/* @return -1 if the text is not a number from 0 to `max` */
static int read_prefix_bits(const char *at, const char *end, int max)
{
    int bits = at < end ? 0 : -1;
    for (; at < end && bits >= 0; at++) {
        bits = *at >= '0' && *at <= '9' && bits <= max ? 10 * bits + (*at - '0') : -1;
    }
    return bits <= max ? bits : -1;
}

bool address_read_network(struct slice text, struct interval *network, struct buffer *wrong)
{
    const char *slash = text.size == 0 ? NULL : memchr(text.data, '/', text.size);
    size_t size = slash != NULL ? (size_t)(slash - text.data) : text.size;
    struct address a;
    if (!read_address((struct slice){text.data, size}, &a)) {
        (void)!buffer_append_text(wrong, "is not a network such as 10.0.0.0/8 or 2001:db8::/32");
        return false;
    }
    int max = (int)bits_of_family(a.family);
    int bits = slash != NULL ? read_prefix_bits(slash + 1, text.data + text.size, max) : max;
    if (bits < 0) {
        (void)!buffer_printf(wrong, "needs a number from 0 to %d after the /", max);
        return false;
    }
    interval_point mask = host_mask(a.family, (uint32_t)bits);
    if ((a.point & mask) != 0) {
        (void)!buffer_append_text(wrong, "is not the beginning of a network; write ");
        add_prefix(a, (uint32_t)bits, wrong);
        return false;
    }
    *network = (struct interval){.first = a.point, .last = a.point | mask, .map = a.family};
    return true;
}

int32_t address_find(const struct interval_maps *m, uint32_t map, struct slice text)
{
    struct address a;
    if (!read_address(text, &a)) {
        return -1;
    }
    uint32_t value = is_mapped(&a) ? interval_maps_find(m, map + ADDRESS_V4, (uint32_t)a.point) : 0;
    return (int32_t)(value != 0 ? value : interval_maps_find(m, map + a.family, a.point));
}

bool address_add_network(struct slice text, const uint32_t bits[ADDRESS_FAMILIES],
                         struct buffer *into)
{
    struct address a;
    if (!read_address(text, &a)) {
        return false;
    }
    if (is_mapped(&a)) {
        a = (struct address){(uint32_t)a.point, ADDRESS_V4};
    }
    add_prefix(a, bits[a.family], into);
    return true;
}
