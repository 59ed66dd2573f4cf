#include "formats/stream/stream_keys.h"

#include <ctype.h>
#include <string.h>

#include "base/bytes.h"

#define KEY_BYTES_MAX    49 /* of an IPv6 address with its mask */
#define KEY_UUID_DIGITS  32
#define KEY_DATE_BYTES   10
#define KEY_SECOND_BYTES 19

struct key_letters {
    uint32_t digits; /* hex ones */
    uint32_t capitals;
    uint32_t dashes;
    uint32_t braces;
    uint32_t dots;
    uint32_t colons;
};

static struct key_letters count_key_letters(struct slice key)
{
    struct key_letters n = {0};
    for (const char *at = key.data; at < key.data + key.size; at++) {
        n.digits += isxdigit((unsigned char)*at) != 0;
        n.capitals += *at >= 'A' && *at <= 'F';
        n.dashes += *at == '-';
        n.braces += *at == '{' || *at == '}';
        n.dots += *at == '.';
        n.colons += *at == ':';
    }
    return n;
}

static uint32_t spell(enum key_kind kind, uint32_t number)
{
    return (uint32_t)kind * SPELLINGS_OF_KIND + number;
}

/* A date has the spelling 0. That of a time is made of its offset and its separator. */
static uint32_t spell_time(const char *text, size_t size)
{
    if (size == KEY_DATE_BYTES) {
        return spell(KEY_IS_TIME, 0);
    }
    struct slice zone = {text + KEY_SECOND_BYTES, size - KEY_SECOND_BYTES};
    while (zone.size > 0 && (*zone.data == '.' || isdigit((unsigned char)*zone.data))) {
        zone = (struct slice){zone.data + 1, zone.size - 1};
    }
    static const char *const zones[] = {"", "Z", "+00", "+00:00"};
    uint32_t number = 0;
    while (number < sizeof zones / sizeof *zones && !slice_is(zone, zones[number])) {
        number++;
    }
    return spell(KEY_IS_TIME, 1 + number + 8U * (text[KEY_DATE_BYTES] == 'T'));
}

/* Only the mask of a single address may be left out. */
static uint32_t spell_address(struct slice key)
{
    const char *slash = memchr(key.data, '/', key.size);
    struct slice address = {key.data, slash == NULL ? key.size : (size_t)(slash - key.data)};
    struct slice mask = {key.data + address.size, key.size - address.size};
    struct key_letters n = count_key_letters(address);
    bool is_address = n.digits + n.dots + n.colons == address.size && (n.dots == 3 || n.colons > 1);
    bool is_single = slash == NULL || slice_is(mask, n.colons > 0 ? "/128" : "/32");
    return is_address && is_single ? spell(KEY_IS_ADDRESS, (slash != NULL) + 2U * (n.capitals > 0))
                                   : 0;
}

uint32_t mill_stream_spelling(const char *text, size_t size)
{
    if (size > 0 && text[size - 1] == ' ') {
        return spell(KEY_IS_PADDED, 0);
    }
    if (size > KEY_BYTES_MAX) {
        return 0;
    }
    struct slice key = {text, size};
    bool has_date = size >= KEY_DATE_BYTES && text[4] == '-' && text[7] == '-' &&
                    count_key_letters((struct slice){text, KEY_DATE_BYTES}).digits == 8;
    if (has_date && (size == KEY_DATE_BYTES || (size >= KEY_SECOND_BYTES && text[13] == ':'))) {
        return spell_time(text, size);
    }
    struct key_letters n = count_key_letters(key);
    if (n.digits == KEY_UUID_DIGITS && n.digits + n.dashes + n.braces == size) {
        return spell(KEY_IS_UUID, (n.capitals > 0) + 2U * (n.dashes > 0) + 4U * (n.braces > 0));
    }
    return n.dots + n.colons > 0 ? spell_address(key) : 0;
}
