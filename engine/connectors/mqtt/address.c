#include "connectors/mqtt/address.h"

#include <stdlib.h>

#include "base/ffi.h"
#include "base/secret.h"
#include "base/text.h"
#include "base/text_ffi.h"
#include "base/url.h"

static char *unescape(struct slice text)
{
    if (text.size == 0) {
        return NULL;
    }
    OWNED_BUFFER plain = {.max = text.size + 1};
    mill_url_decode(text.data, text.size, false, &plain);
    return memory_copy(plain.data, plain.size);
}

static bool read_url(struct mqtt_address *a, const char *text)
{
    struct url url;
    if (!url_split(slice_of(text), URL_LOGIN_UNESCAPED, &url) || url.host.size == 0 ||
        url.path.size > 1 || url.query.data != NULL) {
        return false;
    }
    size_t bracket = url.host.size > 2 && *url.host.data == '[';
    a->has_tls = slice_is(url.scheme, "mqtts");
    a->host = memory_copy(url.host.data + bracket, url.host.size - 2 * bracket);
    a->port = url.port.data != NULL ? memory_copy(url.port.data, url.port.size)
                                    : memory_text(a->has_tls ? "8883" : "1883");
    a->user = a->user != NULL ? a->user : unescape(url.user);
    a->password = a->password != NULL ? a->password : unescape(url.password);
    char *end = NULL;
    long port = strtol(a->port, &end, 10);
    OWNED char *shown = text_format("%.*s:%ld", (int)url.host.size, url.host.data, port);
    a->shown = secret_hide(shown);
    return (a->has_tls || slice_is(url.scheme, "mqtt")) && *end == '\0' && port > 0 &&
           port <= UINT16_MAX;
}

int mqtt_address_read(struct mqtt_address *a, const struct settings *settings, struct error *e)
{
    OWNED char *url = NULL;
    *a = (struct mqtt_address){0};
    int rc = secret_resolve(settings_text(settings, "url"), &url, e);
    rc = rc == 0 ? secret_resolve(settings_text(settings, "user"), &a->user, e) : rc;
    rc = rc == 0 ? secret_resolve(settings_text(settings, "password"), &a->password, e) : rc;
    if (rc == 0 && !read_url(a, url)) {
        return error_set(e, MILL_EINVAL,
                         "the url is not like mqtt://HOST:PORT or mqtts://HOST:PORT");
    }
    if (rc == 0 && !a->has_tls && settings_flag(settings, "tls")) {
        return error_set(e, MILL_EINVAL,
                         "ca_file and certificate_file need a url that begins with mqtts://");
    }
    return rc;
}

void mqtt_address_deinit(struct mqtt_address *a)
{
    memory_free(a->host);
    memory_free(a->port);
    memory_free(a->user);
    memory_free(a->password);
    memory_free(a->shown);
    *a = (struct mqtt_address){0};
}
