#include "pipeline/client/s3/s3_address.h"

#include "base/text.h"
#include "base/url.h"
#include "pipeline/client/http.h"

#define HOST_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"
#define NAME_LETTERS HOST_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"

static bool has_only(const char *text, const char *letters)
{
    return *text != '\0' && text[strspn(text, letters)] == '\0';
}

static int size_without_slashes(struct slice path)
{
    while (path.size > 0 && path.data[path.size - 1] == '/') {
        path.size--;
    }
    return (int)path.size;
}

/* The URL is not quoted, since a wrong URL may have keys in it. */
static int split_url(struct s3_address *a, const char *url, struct arena *arena, struct error *e)
{
    const char *bucket = text_starts_with(url, S3_SCHEME) ? url + strlen(S3_SCHEME) : "";
    const char *end = strchrnul(bucket, '/');
    const char *prefix = end + strspn(end, "/");
    int size = size_without_slashes(slice_of(prefix));
    const char *slash = size > 0 ? "/" : "";
    a->bucket = arena_take(arena, memory_copy(bucket, (size_t)(end - bucket)));
    a->prefix = arena_take(arena, text_format("%.*s%s", size, prefix, slash));
    a->url = arena_take(arena, text_format(S3_SCHEME "%s%s%.*s", a->bucket, slash, size, prefix));
    if (!has_only(a->bucket, NAME_LETTERS ".") || *a->bucket == '.') {
        return error_set(
            e, MILL_EINVAL,
            "write s3://BUCKET/PREFIX. A bucket's name must have only letters, digits, dots and "
            "hyphens; the server and the keys are not a part of the URL");
    }
    return 0;
}

/* AWS's certificates do not cover a bucket with a dot in its name. */
static bool is_in_host(const struct s3_server *server, const char *bucket)
{
    return server->has_bucket_in_host ||
           (server->endpoint == NULL && has_only(bucket, HOST_LETTERS));
}

int s3_address_find(struct s3_address *a, const char *url, const struct s3_server *server,
                    struct arena *arena, struct error *e)
{
    int rc = split_url(a, url, arena, e);
    if (rc != 0) {
        return rc;
    }
    if (!has_only(server->region, NAME_LETTERS)) {
        return error_set(e, MILL_EINVAL, "%s: \"%s\" is not a region, such as eu-central-1", a->url,
                         server->region);
    }
    OWNED char *aws = text_format("https://s3.%s.amazonaws.com%s", server->region,
                                  text_starts_with(server->region, "cn-") ? ".cn" : "");
    const char *endpoint = server->endpoint != NULL ? server->endpoint : aws;
    struct url u;
    if (!url_split(slice_of(endpoint), URL_LOGIN_UNESCAPED, &u) ||
        !(slice_is(u.scheme, "http") || slice_is(u.scheme, "https")) || u.host.size == 0 ||
        !has_only(u.rest.data, NAME_LETTERS ".:[]/~")) {
        return error_set(e, MILL_EINVAL,
                         "%s: the endpoint must be http://HOST:PORT or https://HOST, without a "
                         "login or a query",
                         a->url);
    }
    const char *path = strchrnul(u.host.data, '/');
    bool in_host = is_in_host(server, a->bucket);
    a->region = arena_take(arena, memory_text(server->region));
    a->host =
        arena_take(arena, text_format("%s%s%.*s", in_host ? a->bucket : "", in_host ? "." : "",
                                      (int)(path - u.host.data), u.host.data));
    a->origin =
        arena_take(arena, text_format("%.*s://%s", (int)u.scheme.size, u.scheme.data, a->host));
    a->root = arena_take(arena, text_format("%.*s%s%s", size_without_slashes(u.path), path,
                                            in_host ? "" : "/", in_host ? "" : a->bucket));
    return 0;
}

char *s3_address_path(const struct s3_address *a, const char *key)
{
    if (key == NULL) {
        return memory_text(*a->root == '\0' ? "/" : a->root);
    }
    OWNED char *plain = text_format("%s/%s%s", a->root, a->prefix, key);
    char *path = http_escape(plain);
    char *to = path;
    for (const char *from = path; *from != '\0'; to++) {
        bool is_slash = text_starts_with(from, "%2F");
        *to = *(is_slash ? "/" : from);
        from += is_slash ? strlen("%2F") : 1;
    }
    *to = '\0';
    return path;
}
