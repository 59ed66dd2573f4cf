/*
 * OpenSSL reads and writes through a BIO of ours. OpenSSL's memory BIO would copy the input, and
 * keep the largest read for as long as the connection lives.
 */
#include "pipeline/client/tls/tls_session.h"

#include <arpa/inet.h>
#include <pthread.h>

#include "base/check.h"
#include "base/text.h"
#include "pipeline/client/tls/authorities.h"
#include "pipeline/client/tls/openssl.h"

#define RECORD_BYTES     ((size_t)SSL3_RT_MAX_PLAIN_LENGTH)
#define OUTPUT_BYTES_MAX ((size_t)4 << 20) /* a bound for a fault; owners stop long before it */

struct tls_session {
    const struct tls_context *context;
    SSL *ssl;
    char *host;
    struct slice input; /* during tls_session_receive */
    struct buffer output;
    enum tls_state state;
    bool has_received;
    bool was_open;
    bool got_plain_text;
    bool was_cut;
    char *failure;
};

/* --- the BIO --- */

static BIO_METHOD *bio_method;

static int on_read(BIO *bio, char *into, int room)
{
    struct tls_session *s = openssl.BIO_get_data(bio);
    size_t size = s->input.size < (size_t)room ? s->input.size : (size_t)room;
    openssl.BIO_clear_retry_flags(bio);
    if (size == 0) {
        openssl.BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(into, s->input.data, size);
    s->input = slice_after(s->input, size);
    return (int)size;
}

static int on_write(BIO *bio, const char *bytes, int size)
{
    struct tls_session *s = openssl.BIO_get_data(bio);
    openssl.BIO_clear_retry_flags(bio);
    return buffer_append(&s->output, bytes, (size_t)size) == 0 ? size : -1;
}

static long on_control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio, (void)number, (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static void make_bio_method(void)
{
    bio_method = openssl.BIO_meth_new(openssl.BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "owner");
    check(bio_method != NULL);
    openssl.BIO_meth_set_read(bio_method, on_read);
    openssl.BIO_meth_set_write(bio_method, on_write);
    openssl.BIO_meth_set_ctrl(bio_method, on_control);
}

/* --- failures --- */

static const char *peer_of(const struct tls_session *s)
{
    return s->host == NULL ? "client" : "server";
}

/* The first reason counts. @param why  taken */
static void fail(struct tls_session *s, char *why)
{
    s->state = TLS_FAILED;
    if (s->failure == NULL) {
        s->failure = why;
    } else {
        memory_free(why);
    }
}

static char *describe_fault(const struct tls_session *s, const struct x509_facts *facts, int fault)
{
    const char *ca_file = tls_context_identity(s->context)->ca_file;
    if (authorities_lack_issuer(fault)) {
        return text_format("is signed by \"%s\", which is not in %s", facts->issuer,
                           ca_file != NULL ? ca_file : "the system's authorities; set ca_file");
    }
    switch (fault) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return text_format("expired on %s", facts->expires.text);
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return text_format("is not valid before %s", facts->begins.text);
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return text_format("is not for %s, but for %s", s->host,
                           facts->hosts[0] != '\0' ? facts->hosts : facts->subject);
    default:
        return text_format("is refused: %s", openssl.X509_verify_cert_error_string(fault));
    }
}

/* Describe a refused certificate here, since OpenSSL does not keep it afterwards. */
static int on_verify(int is_good, X509_STORE_CTX *chain)
{
    const X509 *certificate = openssl.X509_STORE_CTX_get_current_cert(chain);
    if (!is_good && certificate != NULL) {
        SSL *ssl =
            openssl.X509_STORE_CTX_get_ex_data(chain, openssl.SSL_get_ex_data_X509_STORE_CTX_idx());
        struct tls_session *s = openssl.BIO_get_data(openssl.SSL_get_rbio(ssl));
        struct x509_facts facts;
        x509_describe(certificate, &facts);
        OWNED char *fault = describe_fault(s, &facts, openssl.X509_STORE_CTX_get_error(chain));
        fail(s, text_format("the %s's certificate \"%s\" %s", peer_of(s), facts.subject, fault));
    }
    return is_good;
}

/* An alert of the peer is a reason from SSL_AD_REASON_OFFSET on. */
static bool is_about_our_certificate(const struct tls_session *s, int reason)
{
    int alert = reason - SSL_AD_REASON_OFFSET;
    bool has_none = tls_context_identity(s->context)->file == NULL;
    return (alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_CERTIFICATE_UNKNOWN) ||
           alert == SSL_AD_UNKNOWN_CA || alert == SSL_AD_CERTIFICATE_REQUIRED ||
           (alert == SSL_AD_HANDSHAKE_FAILURE && has_none);
}

static char *describe_error(const struct tls_session *s)
{
    const struct tls_identity *we = tls_context_identity(s->context);
    int reason = ERR_GET_REASON(openssl.ERR_peek_error());
    const char *words = openssl_take_error();
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
        return text_format("the client has sent no certificate; it needs one that is signed by an "
                           "authority in %s",
                           we->ca_file);
    }
    if (reason == SSL_R_UNSUPPORTED_PROTOCOL || reason == SSL_R_VERSION_TOO_LOW) {
        return text_format("the %s's version of TLS is too old; it needs 1.2 at least", peer_of(s));
    }
    if (!is_about_our_certificate(s, reason)) {
        return text_format("TLS with the %s has failed: %s", peer_of(s), words);
    }
    if (we->file == NULL) {
        return text_format("the server refuses the connection (%s); if it wants a certificate, set "
                           "certificate_file and key_file",
                           words);
    }
    return text_format("the %s refuses the certificate \"%s\" in %s, valid from %s until %s: %s",
                       peer_of(s), we->own.subject, we->file, we->own.begins.text,
                       we->own.expires.text, words);
}

/* Update the session's state after a call of OpenSSL that has not succeeded. */
static void judge(struct tls_session *s, int result)
{
    int kind = openssl.SSL_get_error(s->ssl, result);
    if (kind == SSL_ERROR_ZERO_RETURN && s->was_open) {
        s->state = TLS_ENDED;
    } else if (kind == SSL_ERROR_ZERO_RETURN) {
        tls_session_end_input(s);
    } else if (kind != SSL_ERROR_WANT_READ) {
        fail(s, describe_error(s));
    }
}

/* --- the session --- */

static void shake_hands(struct tls_session *s)
{
    openssl.ERR_clear_error();
    int result = openssl.SSL_do_handshake(s->ssl);
    if (result == 1) {
        s->state = TLS_OPEN;
        s->was_open = true;
    } else {
        judge(s, result);
    }
}

static void begin_as_client(struct tls_session *s)
{
    struct in6_addr any;
    bool is_name =
        inet_pton(AF_INET, s->host, &any) != 1 && inet_pton(AF_INET6, s->host, &any) != 1;
    openssl.SSL_set_connect_state(s->ssl);
    openssl.SSL_set_verify(s->ssl, SSL_VERIFY_PEER, on_verify);
    if (s->host[0] == '\0' || openssl.SSL_set1_host(s->ssl, s->host) != 1 ||
        (is_name && openssl.SSL_set_tlsext_host_name(s->ssl, s->host) != 1)) {
        fail(s, describe_error(s));
    } else {
        shake_hands(s);
    }
}

struct tls_session *tls_session_create(const struct tls_context *context, const char *host)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_bio_method);
    struct tls_session *s = memory_alloc(sizeof *s);
    *s = (struct tls_session){context, tls_context_make_ssl(context), memory_text(host),
                              .output = {.max = OUTPUT_BYTES_MAX}};
    BIO *bio = openssl.BIO_new(bio_method);
    check(bio != NULL);
    openssl.BIO_set_data(bio, s);
    openssl.BIO_set_init(bio, 1);
    openssl.SSL_set_bio(s->ssl, bio, bio);
    if (host != NULL) {
        begin_as_client(s);
        return s;
    }
    openssl.SSL_set_accept_state(s->ssl);
    if (tls_context_identity(context)->ca_file != NULL) {
        openssl.SSL_set_verify(s->ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                               on_verify);
    }
    return s;
}

void tls_session_destroy(struct tls_session *s)
{
    if (s != NULL) {
        openssl.SSL_free(s->ssl);
        buffer_deinit(&s->output);
        memory_free(s->host);
        memory_free(s->failure);
        memory_free(s);
    }
}

static void decrypt(struct tls_session *s, struct buffer *plain)
{
    openssl.ERR_clear_error();
    for (int result = 1; result == 1;) {
        size_t size = 0;
        int rc = buffer_reserve(plain, RECORD_BYTES);
        check(rc == 0);
        result = openssl.SSL_read_ex(s->ssl, plain->data + plain->size, RECORD_BYTES, &size);
        plain->size += size;
    }
    judge(s, 0);
}

void tls_session_receive(struct tls_session *s, struct slice bytes, struct buffer *plain)
{
    if (!s->has_received && bytes.size > 0 && bytes.data[0] != SSL3_RT_HANDSHAKE &&
        bytes.data[0] != SSL3_RT_ALERT) {
        s->got_plain_text = true;
        fail(s, text_format("the %s sends plain text, not TLS", peer_of(s)));
    }
    s->has_received |= bytes.size > 0;
    s->input = bytes;
    if (s->state == TLS_HANDSHAKE) {
        shake_hands(s);
    }
    if (s->state == TLS_OPEN) {
        decrypt(s, plain);
    }
    check(s->input.size == 0 || s->state >= TLS_ENDED);
    s->input = (struct slice){NULL, 0};
}

void tls_session_end_input(struct tls_session *s)
{
    bool is_probe = s->host == NULL && !s->has_received; /* the client only tries the port */
    if (s->state == TLS_HANDSHAKE && !is_probe) {
        s->was_cut = true;
        fail(s,
             text_format("the %s has closed the connection during the TLS handshake", peer_of(s)));
    } else if (s->state == TLS_OPEN && openssl.SSL_has_pending(s->ssl)) {
        s->was_cut = true;
        fail(s, memory_text("the connection was cut within a TLS record, which is lost"));
    } else if (s->state != TLS_FAILED) {
        s->state = TLS_ENDED;
    }
}

bool tls_session_send(struct tls_session *s, struct slice plain)
{
    size_t size = 0;
    if (!s->was_open || s->state == TLS_FAILED) {
        return false;
    }
    openssl.ERR_clear_error();
    if (plain.size > 0 && openssl.SSL_write_ex(s->ssl, plain.data, plain.size, &size) != 1) {
        fail(s, describe_error(s));
    }
    return s->state != TLS_FAILED;
}

void tls_session_end_output(struct tls_session *s)
{
    if (s->was_open && s->state != TLS_FAILED) {
        openssl.SSL_shutdown(s->ssl);
        openssl.ERR_clear_error();
    }
}

struct buffer *tls_session_output(struct tls_session *s)
{
    return &s->output;
}

enum tls_state tls_session_state(const struct tls_session *s)
{
    return s->state;
}

bool tls_session_was_open(const struct tls_session *s)
{
    return s->was_open;
}

bool tls_session_got_plain_text(const struct tls_session *s)
{
    return s->got_plain_text;
}

bool tls_session_describe_peer(const struct tls_session *s, struct x509_facts *facts)
{
    const X509 *certificate = openssl.SSL_get0_peer_certificate(s->ssl);
    if (certificate != NULL) {
        x509_describe(certificate, facts);
    }
    return certificate != NULL;
}

int tls_session_failure(const struct tls_session *s, struct error *e)
{
    check(s->state == TLS_FAILED);
    return error_set(e, s->was_cut ? MILL_EDOWN : MILL_EIO, "%s", s->failure);
}

/* A record of a handshake with its version and size; then the message with its size and version. */
bool tls_is_hello(struct slice bytes)
{
    const char *b = bytes.data;
    return bytes.size >= TLS_HELLO_BYTES && b[0] == SSL3_RT_HANDSHAKE &&
           b[1] == SSL3_VERSION_MAJOR && b[5] == SSL3_MT_CLIENT_HELLO && b[6] == 0 &&
           b[9] == SSL3_VERSION_MAJOR;
}
