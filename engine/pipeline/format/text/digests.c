/*
 * SHA-256 and HMAC for scripts, on Nettle. The contracts are in base/text_ffi.h.
 * The value of a secret is resolved here, and never reaches Lua.
 */
#include "pipeline/format/text/digests.h"

#include <nettle/hmac.h>
#include <nettle/md5.h>
#include <nettle/sha2.h>

#include "base/buffer.h"
#include "base/ffi.h"
#include "base/hex.h"
#include "base/machine/library.h"
#include "base/memory.h"
#include "base/secret.h"
#include "base/text_ffi.h"

/* clang-format off */
#define NETTLE_FUNCTIONS(X, p)                                                                     \
    X(p, md5_init) X(p, md5_update) X(p, md5_digest)                                               \
    X(p, sha256_init) X(p, sha256_update) X(p, sha256_digest)                                      \
    X(p, hmac_sha256_set_key) X(p, hmac_sha256_update) X(p, hmac_sha256_digest)
/* clang-format on */

static struct {
    NETTLE_FUNCTIONS(LIBRARY_POINTER, nettle_)
} nettle;

static const char *const function_names[] = {NETTLE_FUNCTIONS(LIBRARY_NAME, nettle_) NULL};
static struct library library = {.file = "libnettle.so.8",
                                 .package = "libnettle8",
                                 .names = function_names,
                                 .functions = &nettle};

struct mill_hmac {
    struct hmac_sha256_ctx context; /* after a digest it is ready for the next text */
};

bool mill_digests_load(struct buffer *into)
{
    struct error e;
    buffer_clear(into);
    if (library_load(&library, &e) != 0) {
        (void)!buffer_append_text(into, e.message);
        return false;
    }
    return true;
}

void mill_sha256(const char *s, size_t size, char *digits)
{
    struct sha256_ctx context;
    uint8_t digest[SHA256_DIGEST_SIZE];
    nettle.sha256_init(&context);
    nettle.sha256_update(&context, size, (const uint8_t *)s);
    nettle.sha256_digest(&context, sizeof digest, digest);
    hex_put(digits, digest, SHA256_DIGEST_SIZE);
}

void digests_md5(struct slice bytes, char digest[DIGESTS_MD5_BYTES])
{
    struct md5_ctx context;
    nettle.md5_init(&context);
    nettle.md5_update(&context, bytes.size, (const uint8_t *)bytes.data);
    nettle.md5_digest(&context, DIGESTS_MD5_BYTES, (uint8_t *)digest);
}

struct mill_hmac *mill_hmac_create(const char *key, size_t size, bool has_secrets,
                                   struct buffer *into)
{
    struct error e;
    OWNED char *resolved = NULL;
    buffer_clear(into);
    if (has_secrets) {
        if (secret_resolve(key, &resolved, &e) != 0) {
            (void)!buffer_append_text(into, e.message);
            return NULL;
        }
        key = resolved;
        size = strlen(resolved);
    }
    struct mill_hmac *h = memory_alloc(sizeof *h);
    nettle.hmac_sha256_set_key(&h->context, size, (const uint8_t *)key);
    return h;
}

void mill_hmac_destroy(struct mill_hmac *h)
{
    explicit_bzero(h, sizeof *h);
    memory_free(h);
}

void mill_hmac_sign(struct mill_hmac *h, const char *s, size_t size, char *digits)
{
    uint8_t digest[SHA256_DIGEST_SIZE];
    nettle.hmac_sha256_update(&h->context, size, (const uint8_t *)s);
    nettle.hmac_sha256_digest(&h->context, sizeof digest, digest);
    hex_put(digits, digest, SHA256_DIGEST_SIZE);
}
