/* Goal: the parts of a URL and their separators are the text again, and a login never ends up in
 * the host, which messages show. */
#include <string.h>

#include "base/check.h"
#include "base/url.h"
#include "fuzz/fuzz.h"

/* @return where the next part must begin */
static const char *expect(const char *at, const char *separator, struct slice part)
{
    if (part.data == NULL) {
        check(part.size == 0);
        return at;
    }
    check(part.data == at + strlen(separator) && memcmp(at, separator, strlen(separator)) == 0);
    return part.data + part.size;
}

static void split(struct slice text, enum url_login login)
{
    struct url u;
    if (!url_split(text, login, &u)) {
        check(memmem(text.data, text.size, "://", 3) == NULL);
        return;
    }
    const char *end = text.data + text.size;
    const char *at = expect(text.data, "", u.scheme);
    check(expect(at, "://", u.rest) == end);
    at = expect(u.rest.data, "", u.user);
    at = expect(at, ":", u.password);
    at = expect(at, u.user.data == NULL ? "" : "@", u.host);
    at = expect(at, ":", u.port);
    check(memchr(u.host.data, '@', (size_t)(at - u.host.data)) == NULL);
    at = expect(at, "", u.path);
    check(expect(at, "?", u.query) == end);
    check(u.path.data == NULL || *u.path.data == '/');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text = {size == 0 ? "" : (const char *)data, size};
    split(text, URL_LOGIN_ESCAPED);
    split(text, URL_LOGIN_UNESCAPED);
    return 0;
}
