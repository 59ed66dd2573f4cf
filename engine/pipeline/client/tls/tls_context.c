/*
 * A change is found by the hash of the contents. That sees a rename, a changed link on the way and
 * a write in place alike, and what is parsed is what was compared.
 */
#include "pipeline/client/tls/tls_context.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/secret.h"
#include "base/text.h"
#include "pipeline/client/tls/authorities.h"
#include "pipeline/client/tls/openssl.h"

#define FILE_BYTES_MAX  (4 * MIB)
#define NAMED_BYTES_MAX (64 * KIB) /* of a file of authorities whose names a server sends */
#define RETRY_MS        10000      /* files that were refused may become valid with time */

enum { CERTIFICATE, KEY, CA, FILE_COUNT };

struct tls_context {
    enum tls_role role;
    char *files[FILE_COUNT];
    SSL_CTX *ssl;
    struct tls_identity identity;
    uint64_t hash; /* of the files in use */
    uint64_t refused_hash;
    int64_t refused_ms;
    struct error refusal;
};

struct contents {
    char *texts[FILE_COUNT];
    size_t sizes[FILE_COUNT];
    uint64_t hash;
};

struct tls_files tls_files_of(const struct settings *settings)
{
    return (struct tls_files){settings_text(settings, "tls.certificate_file"),
                              settings_text(settings, "tls.key_file"),
                              settings_text(settings, "tls.ca_file")};
}

/* --- reading --- */

static int read_file(const char *path, char **text, size_t *size, struct error *e)
{
    struct stat s = {0};
    int fd = file_open(path);
    int failure = fd < 0 || fstat(fd, &s) != 0 ? errno : 0;
    failure = failure == 0 && (uint64_t)s.st_size > FILE_BYTES_MAX ? EFBIG : failure;
    if (failure == 0) {
        *text = memory_alloc((size_t)s.st_size + 1);
        failure = file_read(fd, *text, (size_t)s.st_size, 0, size) != 0 ? errno : 0;
    }
    file_close(fd);
    return failure == 0 ? 0
                        : error_set(e, MILL_EINVAL, "cannot read %s: %s", path, strerror(failure));
}

static int read_contents(const struct tls_context *c, struct contents *into, struct error *e)
{
    int rc = 0;
    for (int i = 0; i < FILE_COUNT && rc == 0; i++) {
        if (c->files[i] != NULL && secret_is_in(c->files[i])) {
            rc = secret_resolve(c->files[i], &into->texts[i], e);
            into->sizes[i] = rc == 0 ? strlen(into->texts[i]) : 0;
        } else if (c->files[i] != NULL) {
            rc = read_file(c->files[i], &into->texts[i], &into->sizes[i], e);
        }
        into->hash = XXH3_64bits_withSeed(into->texts[i], into->sizes[i], into->hash);
    }
    return rc;
}

static void contents_deinit(struct contents *contents)
{
    for (int i = 0; i < FILE_COUNT; i++) {
        if (contents->texts[i] != NULL) {
            explicit_bzero(contents->texts[i], contents->sizes[i]);
        }
        memory_free(contents->texts[i]);
    }
}

/* --- parsing --- */

struct loading {
    const struct tls_context *context;
    const struct contents *contents;
    SSL_CTX *ssl;
    struct tls_identity identity;
};

static BIO *open_text(const struct loading *l, int file)
{
    BIO *text = openssl.BIO_new_mem_buf(l->contents->texts[file], (int)l->contents->sizes[file]);
    check(text != NULL);
    return text;
}

/* Without this callback, OpenSSL would ask for a password at the terminal. */
/* NOLINTNEXTLINE(readability-non-const-parameter): the library chose the parameters */
static int refuse_password(char *password, int size, int is_writing, void *is_encrypted)
{
    (void)password, (void)size, (void)is_writing;
    *(bool *)is_encrypted = true;
    return -1;
}

static bool use_own(struct loading *l, X509 *certificate, uint32_t number)
{
    struct x509_facts facts;
    x509_describe(certificate, &facts);
    if (number == 0 || facts.expires.ms < l->identity.first_gone.expires.ms) {
        l->identity.first_gone = facts;
    }
    if (number > 0) {
        return openssl.SSL_CTX_add1_chain_cert(l->ssl, certificate) == 1;
    }
    l->identity.own = facts;
    return openssl.SSL_CTX_use_certificate(l->ssl, certificate) == 1;
}

/* A server names the authorities, so that a client with several certificates can choose. Too many
 * names would not fit into the handshake. */
static bool trust(struct loading *l, X509 *certificate)
{
    bool is_named = l->context->role == TLS_SERVER && l->contents->sizes[CA] <= NAMED_BYTES_MAX;
    return openssl.X509_STORE_add_cert(openssl.SSL_CTX_get_cert_store(l->ssl), certificate) == 1 &&
           (!is_named || openssl.SSL_CTX_add_client_CA(l->ssl, certificate) == 1);
}

static int load_certificates(struct loading *l, int file, struct error *e)
{
    const char *name = l->context->files[file];
    BIO *text = open_text(l, file);
    X509 *one = NULL;
    uint32_t count = 0;
    bool is_used = true;
    while (is_used &&
           (one = openssl.PEM_read_bio_X509_AUX(text, NULL, refuse_password, &(bool){0})) != NULL) {
        is_used = file == CA ? trust(l, one) : use_own(l, one, count);
        openssl.X509_free(one);
        count++;
    }
    openssl.BIO_free(text);
    bool is_at_end = ERR_GET_REASON(openssl.ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    const char *why = openssl_take_error();
    if (!is_used) {
        return error_set(e, MILL_EINVAL, "cannot use certificate %u of %s: %s", count, name, why);
    }
    if (!is_at_end) {
        return error_set(e, MILL_EINVAL, "certificate %u of %s is damaged or cut off: %s",
                         count + 1, name, why);
    }
    return count > 0
               ? 0
               : error_set(e, MILL_EINVAL,
                           "%s has no certificate in PEM (-----BEGIN CERTIFICATE-----)", name);
}

static int load_key(struct loading *l, struct error *e)
{
    int file = l->context->files[KEY] != NULL ? KEY : CERTIFICATE;
    const char *name = l->context->files[file];
    BIO *text = open_text(l, file);
    bool is_encrypted = false;
    EVP_PKEY *key = openssl.PEM_read_bio_PrivateKey(text, NULL, refuse_password, &is_encrypted);
    bool is_read = key != NULL;
    bool fits = is_read && openssl.SSL_CTX_use_PrivateKey(l->ssl, key) == 1 &&
                openssl.SSL_CTX_check_private_key(l->ssl) == 1;
    openssl.EVP_PKEY_free(key);
    openssl.BIO_free(text);
    openssl.ERR_clear_error();
    if (is_encrypted) {
        return error_set(e, MILL_EINVAL,
                         "the key in %s is encrypted; write it without a passphrase: "
                         "openssl pkey -in FILE -out NEW",
                         name);
    }
    if (!is_read) {
        return error_set(e, MILL_EINVAL, "%s has no private key in PEM%s", name,
                         file == KEY ? ", or a damaged one" : "; name the file of the key too");
    }
    return fits ? 0
                : error_set(e, MILL_EINVAL,
                            "the key in %s does not match the certificate \"%s\" in %s", name,
                            l->identity.own.subject, l->identity.file);
}

static int check_dates(const struct loading *l, int64_t now_ms, struct error *e)
{
    const struct x509_facts *own = &l->identity.own;
    if (now_ms > own->expires.ms) {
        return error_set(e, MILL_EINVAL, "the certificate \"%s\" in %s expired on %s; renew it",
                         own->subject, l->identity.file, own->expires.text);
    }
    if (now_ms < own->begins.ms && l->context->ssl != NULL) {
        return error_set(e, MILL_EINVAL, "the certificate \"%s\" in %s is not valid before %s",
                         own->subject, l->identity.file, own->begins.text);
    }
    return 0;
}

/* No tickets: a sender that never reads would close its socket with them unread. Its kernel then
 * resets the connection, and drops what it has not sent yet. */
static SSL_CTX *make_ssl(void)
{
    SSL_CTX *ssl = openssl.SSL_CTX_new(openssl.TLS_method());
    if (ssl == NULL) {
        return NULL;
    }
    if (openssl.SSL_CTX_get_min_proto_version(ssl) < TLS1_2_VERSION) {
        openssl.SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION);
    }
    openssl.SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION |
                                         SSL_OP_CIPHER_SERVER_PREFERENCE);
    openssl.SSL_CTX_set_num_tickets(ssl, 0);
    openssl.SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    openssl.SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    /* Each certificate of the file is trusted, not only a self-signed certificate. */
    openssl.X509_STORE_set_flags(openssl.SSL_CTX_get_cert_store(ssl), X509_V_FLAG_PARTIAL_CHAIN);
    return ssl;
}

static void trust_machine(SSL_CTX *ssl)
{
    OWNED char *file = authorities_file();
    if (file == NULL) {
        openssl.SSL_CTX_set_default_verify_paths(ssl);
    } else if (openssl.SSL_CTX_load_verify_file(ssl, file) != 1) {
        log_warn_once(file, "cannot read the CA certificates in %s: %s", file,
                      openssl_take_error());
    }
}

static int load(struct tls_context *c, const struct contents *contents, int64_t now_ms,
                struct error *e)
{
    openssl.ERR_clear_error();
    struct loading l = {c, contents, make_ssl(), {.file = c->files[CERTIFICATE], c->files[CA]}};
    if (l.ssl == NULL) {
        return error_set(e, MILL_EINVAL, "OpenSSL cannot start: %s", openssl_take_error());
    }
    int rc = 0;
    if (c->files[CERTIFICATE] != NULL) {
        rc = load_certificates(&l, CERTIFICATE, e);
        rc = rc != 0 ? rc : load_key(&l, e);
        rc = rc != 0 ? rc : check_dates(&l, now_ms, e);
    }
    if (rc == 0 && c->files[CA] != NULL) {
        rc = load_certificates(&l, CA, e);
    } else if (rc == 0 && c->role == TLS_CLIENT) {
        trust_machine(l.ssl);
    }
    openssl.SSL_CTX_free(rc == 0 ? c->ssl : l.ssl); /* sessions keep their own reference */
    if (rc == 0) {
        c->ssl = l.ssl;
        c->identity = l.identity;
        c->hash = contents->hash;
    }
    return rc;
}

/* --- the context --- */

int tls_context_renew(struct tls_context *c, int64_t now_ms, struct error *e)
{
    __attribute__((cleanup(contents_deinit))) struct contents contents = {0};
    int rc = read_contents(c, &contents, e);
    if (rc != 0 || (c->ssl != NULL && contents.hash == c->hash)) {
        return rc;
    }
    bool is_known = c->refusal.code != 0 && contents.hash == c->refused_hash &&
                    now_ms >= c->refused_ms && now_ms - c->refused_ms < RETRY_MS;
    if (!is_known) {
        error_clear(&c->refusal);
        c->refused_hash = contents.hash;
        c->refused_ms = now_ms;
        if (load(c, &contents, now_ms, &c->refusal) == 0) {
            return 1;
        }
    }
    return error_set(e, c->refusal.code, "%s", c->refusal.message);
}

int tls_context_open(struct tls_context **context, const struct tls_files *files,
                     enum tls_role role, int64_t now_ms, struct error *e)
{
    check(files->certificate != NULL || (role == TLS_CLIENT && files->key == NULL));
    *context = NULL;
    int rc = openssl_load(e);
    if (rc != 0) {
        return rc;
    }
    struct tls_context *c = memory_zero(1, sizeof *c);
    c->role = role;
    c->files[CERTIFICATE] = memory_text(files->certificate);
    c->files[KEY] = memory_text(files->key);
    c->files[CA] = memory_text(files->ca);
    rc = tls_context_renew(c, now_ms, e);
    if (rc < 0) {
        tls_context_close(c);
        return rc;
    }
    *context = c;
    return 0;
}

int tls_context_try_files(const struct tls_context *c, int64_t now_ms, struct error *e)
{
    struct tls_files files = {c->files[CERTIFICATE], c->files[KEY], c->files[CA]};
    struct tls_context *tried = NULL;
    int rc = tls_context_open(&tried, &files, c->role, now_ms, e);
    tls_context_close(tried);
    return rc;
}

void tls_context_close(struct tls_context *c)
{
    if (c != NULL) {
        openssl.SSL_CTX_free(c->ssl);
        for (int i = 0; i < FILE_COUNT; i++) {
            memory_free(c->files[i]);
        }
        memory_free(c);
    }
}

const struct tls_identity *tls_context_identity(const struct tls_context *c)
{
    return &c->identity;
}

SSL *tls_context_make_ssl(const struct tls_context *c)
{
    SSL *ssl = openssl.SSL_new(c->ssl);
    check(ssl != NULL);
    return ssl;
}
