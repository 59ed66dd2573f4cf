#include "pipeline/client/s3/s3_xml.h"

#include <ctype.h>
#include <stdlib.h>
#include <time.h>

#include "base/ffi.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/text_ffi.h"
#include "pipeline/data/time/time_text.h"
#include "pipeline/data/url_text.h"

#define CODE_POINT_MAX  0x10FFFF
#define SIZE_DIGITS_MAX 18

/* @return where the tag begins, or NULL  @param after  out: after its ">" */
static const char *find_tag(const char *at, const char *end, const char *start, const char **after)
{
    size_t size = strlen(start);
    for (; (at = memmem(at, (size_t)(end - at), start, size)) != NULL; at += size) {
        if (at + size < end && strchr("> \t\r\n/", at[size]) != NULL) {
            const char *close = memchr(at, '>', (size_t)(end - at));
            *after = close == NULL ? end : close + 1;
            return close == NULL ? NULL : at;
        }
    }
    return NULL;
}

bool s3_xml_next(struct slice *rest, const char *name, struct slice *inside)
{
    if (rest->size == 0) {
        return false;
    }
    OWNED char *opening = text_format("<%s", name);
    OWNED char *closing = text_format("</%s", name);
    const char *end = rest->data + rest->size;
    const char *from = NULL;
    if (find_tag(rest->data, end, opening, &from) == NULL) {
        return false;
    }
    const char *after = from;
    const char *to = from[-2] == '/' ? from : find_tag(from, end, closing, &after);
    if (to == NULL) {
        return false;
    }
    *inside = (struct slice){from, (size_t)(to - from)};
    *rest = (struct slice){after, (size_t)(end - after)};
    return true;
}

bool s3_xml_has(struct slice xml, const char *name)
{
    struct slice inside;
    return s3_xml_next(&xml, name, &inside);
}

bool s3_xml_is(struct slice xml, const char *name, const char *text)
{
    struct slice inside;
    return s3_xml_next(&xml, name, &inside) && slice_is(inside, text);
}

/* @param at  an "&"; afterwards, after the ";"  @return the character; 0: it is not an entity */
static uint32_t read_entity(char **at)
{
    static const struct {
        const char *text;
        uint32_t point;
    } named[] = {{"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}};
    for (size_t i = 0; i < sizeof named / sizeof *named; i++) {
        if (text_starts_with(*at, named[i].text)) {
            *at += strlen(named[i].text);
            return named[i].point;
        }
    }
    if (!text_starts_with(*at, "&#")) {
        return 0;
    }
    bool is_hex = (*at)[2] == 'x';
    const char *digits = *at + 2 + is_hex;
    unsigned long point = strtoul(digits, at, is_hex ? 16 : 10);
    bool is_right = isxdigit((unsigned char)*digits) && *(*at)++ == ';' && point <= CODE_POINT_MAX;
    return is_right ? (uint32_t)point : 0;
}

char *s3_xml_text(struct slice xml, const char *name)
{
    struct slice inside;
    if (!s3_xml_next(&xml, name, &inside) || memchr(inside.data, '\0', inside.size) != NULL) {
        return NULL;
    }
    char *text = memory_copy(inside.data, inside.size);
    char *to = text; /* no entity is shorter than its character */
    for (char *at = text; *at != '\0';) {
        if (*at != '&') {
            *to++ = *at++;
            continue;
        }
        uint32_t point = read_entity(&at);
        if (point == 0) {
            memory_free(text);
            return NULL;
        }
        to += mill_utf8_encode(point, to);
    }
    *to = '\0';
    return text;
}

char *s3_xml_key(struct slice xml, const char *name, bool is_escaped)
{
    OWNED char *text = s3_xml_text(xml, name);
    if (text == NULL || *text == '\0' || !is_escaped) {
        return memory_text(text);
    }
    for (char *plus = text; (plus = strchr(plus, '+')) != NULL;) {
        *plus = ' ';
    }
    OWNED_BUFFER key = {.max = strlen(text)};
    bool is_right =
        url_text((struct slice){text, key.max}, &key) && memchr(key.data, '\0', key.size) == NULL;
    return is_right ? memory_copy(key.data, key.size) : NULL;
}

bool s3_xml_size(const char *text, uint64_t *size)
{
    size_t digits = text == NULL ? 0 : strspn(text, "0123456789");
    if (digits == 0 || digits > SIZE_DIGITS_MAX || text[digits] != '\0') {
        return false;
    }
    *size = strtoull(text, NULL, 10);
    return true;
}

int64_t s3_xml_time(const char *text)
{
    struct civil civil = {0};
    struct tm utc = {0};
    int64_t ms = 0;
    if (text == NULL) {
        return 0;
    }
    if (time_text_read_usual(slice_of(text), &civil)) {
        return civil_to_ms(&civil, (struct time_zone){0}, &ms) ? ms : 0;
    }
    return strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &utc) == NULL ? 0 : timegm(&utc) * 1000;
}
