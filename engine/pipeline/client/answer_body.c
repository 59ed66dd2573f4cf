#include "pipeline/client/answer_body.h"

#include <ctype.h>
#include <strings.h>
#include <zlib.h>

#include "base/memory.h"
#include "base/unicode.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/format/coding/packed_stream.h"

#define CODINGS_MAX 4

/* --- unpacking --- */

/* "deflate" means the format of zlib, but some servers leave its head out (RFC 9110, 8.4.1.2). */
static bool unpack_deflate(struct slice packed, struct buffer *into)
{
    bool has_head = packed.size >= 2 && (packed.data[0] & 0x0F) == Z_DEFLATED &&
                    bytes_get_u16(packed.data) % 31 == 0;
    return packed_inflate_all(&packed, has_head, into);
}

/* Some servers put a character set or a coding of mail into this header. */
static bool changes_nothing(const char *coding)
{
    static const char *const beginnings[] = {"identity", "none",   "utf",  "iso-", "us-ascii",
                                             "ascii",    "binary", "7bit", "8bit", "aws-chunked"};
    bool is_plain = *coding == '\0';
    for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++) {
        is_plain = is_plain || strncasecmp(coding, beginnings[i], strlen(beginnings[i])) == 0;
    }
    return is_plain;
}

static int unpack_once(struct buffer *body, const char *coding, struct error *e)
{
    OWNED_BUFFER unpacked = {.max = body->max};
    bool is_good = false;
    if (strcasecmp(coding, "gzip") == 0 || strcasecmp(coding, "x-gzip") == 0) {
        is_good = packed_unpack_all(FILE_GZIP, buffer_slice(body), &unpacked);
    } else if (strcasecmp(coding, "zstd") == 0) {
        is_good = packed_unpack_all(FILE_ZSTD, buffer_slice(body), &unpacked);
    } else if (strcasecmp(coding, "deflate") == 0) {
        is_good = unpack_deflate(buffer_slice(body), &unpacked);
    } else {
        return error_set(e, MILL_ECORRUPT,
                         "the answer has the Content-Encoding %.20s, which the job cannot unpack; "
                         "ask for gzip with headers = { [\"Accept-Encoding\"] = \"gzip\" }",
                         coding);
    }
    if (unpacked.failed) {
        return error_set(e, MILL_ELIMIT, "the unpacked answer is too large");
    }
    if (!is_good) {
        return error_set(e, MILL_ECORRUPT, "the answer is not %s, or is cut off", coding);
    }
    struct buffer packed = *body;
    *body = unpacked;
    unpacked = packed;
    return 0;
}

/* The header lists the codings in the order in which they were applied. */
int answer_body_unpack(struct buffer *body, const char *codings, struct error *e)
{
    OWNED char *list = memory_text(codings);
    int rc = 0;
    for (uint32_t count = 0; rc == 0 && *list != '\0' && body->size > 0; count++) {
        if (count == CODINGS_MAX) {
            return error_set(e, MILL_ECORRUPT, "the answer has more than %d codings", CODINGS_MAX);
        }
        char *comma = strrchr(list, ',');
        char *coding = comma == NULL ? list : comma + 1;
        coding += strspn(coding, " \t");
        coding[strcspn(coding, " \t")] = '\0';
        rc = changes_nothing(coding) ? 0 : unpack_once(body, coding, e);
        *(comma == NULL ? list : comma) = '\0';
    }
    return rc;
}

/* --- pages --- */

static bool begins_with_tag(struct slice text, const char *tag)
{
    size_t size = strlen(tag);
    return text.size > size && strncasecmp(text.data, tag, size) == 0 &&
           (text.data[size] == '>' || isspace((unsigned char)text.data[size]));
}

/* Skips blanks, comments and the declaration of XML. */
static struct slice skip_prolog(struct slice text)
{
    size_t skipped = utf8_mark_size(text);
    do {
        text = slice_after(text, skipped);
        const char *end = NULL;
        if (slice_starts_with(text, "<!--")) {
            end = memmem(text.data, text.size, "-->", 3);
            end = end == NULL ? NULL : end + 2;
        } else if (begins_with_tag(text, "<?xml")) {
            end = memchr(text.data, '>', text.size);
        } else if (text.size > 0 && isspace((unsigned char)text.data[0])) {
            end = text.data;
        }
        skipped = end == NULL ? 0 : (size_t)(end - text.data) + 1;
    } while (skipped > 0);
    return text;
}

bool answer_body_is_page(struct slice body, bool is_html)
{
    if (body.size == 0) {
        return false;
    }
    struct slice text = skip_prolog(body);
    if (begins_with_tag(text, "<!doctype html") || begins_with_tag(text, "<html")) {
        return true;
    }
    size_t at = 0;
    bool has_tag = text.size > 1 && text.data[0] == '<' && isalpha((unsigned char)text.data[1]);
    return is_html && (has_tag || memmem(text.data, text.size, "</", 2) != NULL) &&
           json_check(text, &at) != NULL;
}
