#include "connectors/sockets/signature.h"

#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/url_text.h"

#define PREFIX          "sha256="
#define SECRET_PREFIX   "whsec_"
#define DIGEST_BYTES    ((size_t)32)
#define BASE64_DIGITS   ((size_t)44)
#define TIME_DIGITS_MAX 15

#define ADVICE(sender, name)                                                                       \
    "the signature has the form of " sender ", with a time; write scheme = \"" name                \
    "\" in the job's option signature"

static const struct {
    const char *name;
    const char *separators; /* between the items of the header */
    const char *label;      /* begins an item that is a signature */
    const char *advice;
} schemes[SIGNATURE_SCHEME_COUNT] = {
    [SIGNATURE_PLAIN] = {"plain", "", "", NULL},
    [SIGNATURE_STRIPE] = {"stripe", ", ", "v1=", ADVICE("Stripe", "stripe")},
    [SIGNATURE_SLACK] = {"slack", ", ", "v0=", ADVICE("Slack", "slack")},
    [SIGNATURE_STANDARD] = {"standard", " ", "v1,", ADVICE("Standard Webhooks", "standard")},
};

enum signature_scheme signature_scheme_named(const char *name)
{
    enum signature_scheme scheme = 0;
    while (scheme < SIGNATURE_SCHEME_COUNT && strcmp(schemes[scheme].name, name) != 0) {
        scheme++;
    }
    check(scheme < SIGNATURE_SCHEME_COUNT);
    return scheme;
}

/* --- the key --- */

/* Stripe's secrets begin with whsec_ too, but are used as they are. */
static int open_base64(struct signature_rule *rule, const char *secret, struct buffer *why,
                       struct error *e)
{
    secret += text_starts_with(secret, SECRET_PREFIX) ? strlen(SECRET_PREFIX) : 0;
    OWNED char *padded = text_format("%s%.*s", secret, (int)((4 - strlen(secret) % 4) % 4), "===");
    OWNED uint8_t *bytes = memory_alloc(strlen(padded) + 1);
    size_t size = json_read_base64(padded, strlen(padded), bytes);
    if (size == SIZE_MAX || size == 0) {
        return error_set(e, MILL_EINVAL,
                         "with scheme = \"standard\", the secret of a signature must be base64, "
                         "with or without " SECRET_PREFIX " before it");
    }
    rule->key = mill_hmac_create((const char *)bytes, size, false, why);
    return 0;
}

int signature_open(struct signature_rule *rule, const char *secret, struct error *e)
{
    OWNED_BUFFER why = {.max = ERROR_MESSAGE_BYTES_MAX};
    if (!mill_digests_load(&why)) {
        return error_set(e, MILL_EFAILED, "%.*s", (int)why.size, why.data);
    }
    if (rule->scheme == SIGNATURE_STANDARD) {
        return open_base64(rule, secret, &why, e);
    }
    rule->key = mill_hmac_create(secret, strlen(secret), false, &why);
    return 0;
}

void signature_close(struct signature_rule *rule)
{
    if (rule->key != NULL) {
        mill_hmac_destroy(rule->key);
        rule->key = NULL;
    }
}

/* --- the header --- */

/* @return what follows the label in the next item that has it; or NULL. @owns the caller */
static char *next_item(const char **rest, enum signature_scheme scheme, const char *label)
{
    const char *separators = schemes[scheme].separators;
    for (*rest += strspn(*rest, separators); **rest != '\0'; *rest += strspn(*rest, separators)) {
        const char *item = *rest;
        *rest += strcspn(item, separators);
        if (strncmp(item, label, strlen(label)) == 0) {
            return memory_copy(item + strlen(label), (size_t)(*rest - item) - strlen(label));
        }
    }
    return NULL;
}

/* @param digest  out; room for BASE64_DIGITS. @return false: the text is not a signature */
static bool read_digest(const char *text, uint8_t *digest)
{
    text += strncasecmp(text, PREFIX, strlen(PREFIX)) == 0 ? strlen(PREFIX) : 0;
    if (strlen(text) == BASE64_DIGITS) {
        return json_read_base64(text, BASE64_DIGITS, digest) == DIGEST_BYTES;
    }
    OWNED_BUFFER bytes = {.max = DIGEST_BYTES};
    if (!url_hex(text, &bytes) || bytes.size != DIGEST_BYTES) {
        return false;
    }
    memcpy(digest, bytes.data, DIGEST_BYTES);
    return true;
}

static bool has_form_of(enum signature_scheme scheme, const char *header)
{
    uint8_t digest[BASE64_DIGITS];
    OWNED char *first = next_item(&header, scheme, schemes[scheme].label);
    return first != NULL && read_digest(first, digest);
}

/* Stripe's header may have a v0 too, so its form is tried before Slack's. */
const char *signature_advise(const struct signature_rule *rule, const char *value)
{
    for (enum signature_scheme scheme = SIGNATURE_STRIPE; scheme < SIGNATURE_SCHEME_COUNT;
         scheme++) {
        if (has_form_of(scheme, value)) {
            return scheme == rule->scheme ? NULL : schemes[scheme].advice;
        }
    }
    return NULL;
}

/* --- checking --- */

/* Has no branch, so that timing does not leak the correct signature. @param digit  in lower case */
static unsigned value_of(char digit)
{
    return ((unsigned)digit & 15) + 9 * ((unsigned)digit >> 6);
}

static bool is_digest(const char *given, const char *digits)
{
    uint8_t digest[BASE64_DIGITS];
    if (!read_digest(given, digest)) {
        return false;
    }
    volatile unsigned differs = 0;
    for (size_t i = 0; i < DIGEST_BYTES; i++) {
        differs |= digest[i] ^ (value_of(digits[2 * i]) << 4 | value_of(digits[2 * i + 1]));
    }
    return differs == 0;
}

static bool is_signed(const struct signature_rule *rule, const char *header, struct slice text)
{
    char digits[2 * DIGEST_BYTES];
    mill_hmac_sign(rule->key, text.data, text.size, digits);
    for (;;) {
        OWNED char *given = next_item(&header, rule->scheme, schemes[rule->scheme].label);
        if (given == NULL || is_digest(given, digits)) {
            return given != NULL;
        }
    }
}

static bool is_time(const char *text)
{
    size_t size = text == NULL ? 0 : strspn(text, "0123456789");
    return size > 0 && size <= TIME_DIGITS_MAX && text[size] == '\0';
}

/* The age is checked last, so that its message proves that the secret is right. */
static const char *check_with_time(const struct signature_rule *rule,
                                   const struct signed_request *r, const char *time, int64_t now_ms)
{
    if (!is_time(time)) {
        return "the request lacks the time of its signature, in seconds since 1970";
    }
    if (rule->scheme == SIGNATURE_STANDARD && r->id == NULL) {
        return "the request lacks the header with its id, which the signature covers";
    }
    OWNED char *head = rule->scheme == SIGNATURE_STRIPE  ? text_format("%s.", time)
                       : rule->scheme == SIGNATURE_SLACK ? text_format("v0:%s:", time)
                                                         : text_format("%s.%s.", r->id, time);
    OWNED_BUFFER text = {.max = strlen(head) + r->body.size};
    (void)!buffer_append_text(&text, head);
    (void)!buffer_append(&text, r->body.data, r->body.size);
    check(!text.failed);
    if (!is_signed(rule, r->signature, buffer_slice(&text))) {
        return "the signature is not the HMAC-SHA-256 of the time and the body; sender and job "
               "need the same secret";
    }
    int64_t age_ms = now_ms - strtoll(time, NULL, 10) * 1000;
    if (age_ms > rule->age_ms_max) {
        return "the signature is right, but older than signature.max_age; the request is a "
               "replay, or a clock is wrong";
    }
    return -age_ms > rule->age_ms_max ? "the signature is right, but its time is more than "
                                        "signature.max_age ahead; a clock is wrong"
                                      : NULL;
}

const char *signature_check(const struct signature_rule *rule, const struct signed_request *request,
                            int64_t now_ms)
{
    const char *rest = request->signature;
    const char *why = NULL;
    if (rule->scheme == SIGNATURE_STRIPE) {
        OWNED char *time = next_item(&rest, rule->scheme, "t=");
        why = check_with_time(rule, request, time, now_ms);
    } else if (rule->scheme != SIGNATURE_PLAIN) {
        why = check_with_time(rule, request, request->time, now_ms);
    } else if (!is_signed(rule, request->signature, request->body)) {
        why = "the signature is not the HMAC-SHA-256 of the body; sender and job need the same "
              "secret";
    }
    const char *advice = why == NULL ? NULL : signature_advise(rule, request->signature);
    return advice != NULL ? advice : why;
}
