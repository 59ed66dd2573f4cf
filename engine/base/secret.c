#include "base/secret.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/machine/environment.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/url.h"

#define OPENING "${secret:"
#define MASK    "***"

#define ADD_CREDENTIAL "under systemd, add LoadCredential=%s:FILE"

#define PATH_BYTES_MIN 8 /* a shorter path, such as "/", would hide other text */

/* The values to hide. After a file has changed, a connection may still use the previous value. */
struct known {
    struct known *next;
    char *name;
    char *values[2];
};

static struct known *known;
static pthread_mutex_t known_lock = PTHREAD_MUTEX_INITIALIZER;

static void remember(const char *name, const char *value)
{
    LOCKED(&known_lock);
    struct known *k = known;
    while (k != NULL && strcmp(k->name, name) != 0) {
        k = k->next;
    }
    if (k == NULL) {
        k = memory_alloc(sizeof *k);
        *k = (struct known){known, memory_text(name), {memory_text(value), memory_text(value)}};
        known = k;
    } else if (strcmp(k->values[0], value) != 0) {
        memory_free(k->values[1]);
        k->values[1] = k->values[0];
        k->values[0] = memory_text(value);
    }
}

/* @return NULL after a failure */
static char *read_file(const char *path, struct error *e)
{
    OWNED char *bytes = memory_alloc(LIMIT_SECRET_BYTES + 1);
    size_t size = 0;
    int fd = file_open(path);
    int failure = fd < 0 || file_read(fd, bytes, LIMIT_SECRET_BYTES + 1, 0, &size) != 0 ? errno : 0;
    file_close(fd);
    if (failure != 0) {
        error_set(e, MILL_EINVAL, "cannot read %s: %s", path, strerror(failure));
        return NULL;
    }
    if (size > LIMIT_SECRET_BYTES || memchr(bytes, '\0', size) != NULL) {
        error_set(e, MILL_EINVAL, "%s is not text of at most %d KiB", path,
                  (int)(LIMIT_SECRET_BYTES / KIB));
        return NULL;
    }
    while (size > 0 && (bytes[size - 1] == '\n' || bytes[size - 1] == '\r')) {
        size--;
    }
    return memory_copy(bytes, size);
}

/* @return NULL after a failure */
static char *look_up(const char *name, struct error *e)
{
    OWNED char *name_of_path = text_format("%s_FILE", name);
    const char *folder = environment_text("CREDENTIALS_DIRECTORY", NULL);
    const char *value = environment_text(name, NULL);
    if (value != NULL) {
        return memory_text(value);
    }
    const char *given_path = environment_text(name_of_path, NULL);
    if (given_path != NULL) {
        return read_file(given_path, e);
    }
    if (folder != NULL) {
        OWNED char *path = text_path(folder, name);
        if (access(path, F_OK) == 0 || errno != ENOENT) {
            return read_file(path, e);
        }
        error_set(e, MILL_EINVAL, "there is no file %s; " ADD_CREDENTIAL, path, name);
        return NULL;
    }
    error_set(e, MILL_EINVAL,
              "set the environment variable %s, or name a file in %s; " ADD_CREDENTIAL, name,
              name_of_path, name);
    return NULL;
}

/* Replace `size` bytes of a text. @return the offset after the replacement */
static size_t replace(char **text, size_t at, size_t size, const char *with)
{
    OWNED char *old = *text;
    *text = text_format("%.*s%s%s", (int)at, old, with, old + at + size);
    return at + strlen(with);
}

/* @param size  out: bytes of the first reference  @return where it begins, or NULL */
static const char *find_reference(const char *text, size_t *size)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
    for (const char *at = strstr(text, OPENING); at != NULL; at = strstr(at + 1, OPENING)) {
        *size = strlen(OPENING) + strspn(at + strlen(OPENING), letters) + 1;
        if (at[*size - 1] == '}') {
            return at;
        }
    }
    return NULL;
}

bool secret_is_in(const char *text)
{
    size_t size = 0;
    return find_reference(text, &size) != NULL;
}

int secret_resolve(const char *text, char **resolved, struct error *e)
{
    *resolved = NULL;
    OWNED char *result = memory_text(text);
    size_t size = 0;
    for (const char *at = result; at != NULL && (at = find_reference(at, &size)) != NULL;) {
        OWNED char *name = memory_copy(at + strlen(OPENING), size - strlen(OPENING) - 1);
        struct error why;
        OWNED char *value = look_up(name, &why);
        if (value == NULL || *value == '\0') {
            return error_set(e, MILL_EINVAL, "mill.secret(\"%s\") has no value: %s", name,
                             value == NULL ? why.message : "its file is empty");
        }
        remember(name, value);
        size_t end = replace(&result, (size_t)(at - result), size, value);
        at = result + end;
    }
    *resolved = memory_text(result);
    return 0;
}

/* The secret of a webhook's URL is in its path or its query, and servers quote just those. */
static size_t measure_path(const char *text, const char *url)
{
    struct url fields;
    (void)url_split(slice_of(url), URL_LOGIN_ESCAPED, &fields);
    const char *path = fields.path.data != NULL ? fields.path.data : fields.query.data;
    if (path == NULL) {
        return 0;
    }
    size_t size = text_starts_with(text, path) ? strlen(path) : fields.path.size;
    return size >= PATH_BYTES_MIN && strncmp(text, path, size) == 0 ? size : 0;
}

/* Returns the size of the longest secret with which a text begins; 0: no secret. */
static size_t measure_secret(const char *text)
{
    size_t size = 0;
    for (const struct known *k = known; k != NULL; k = k->next) {
        for (size_t i = 0; i < 2; i++) {
            const char *value = k->values[i];
            size_t own = text_starts_with(text, value) ? strlen(value) : measure_path(text, value);
            size = own > size ? own : size;
        }
    }
    return size;
}

char *secret_hide(const char *text)
{
    LOCKED(&known_lock);
    char *hidden = memory_copy(text, strlen(text));
    for (size_t at = 0; hidden[at] != '\0';) {
        size_t size = measure_secret(hidden + at);
        at = size == 0 ? at + 1 : replace(&hidden, at, size, MASK);
    }
    return hidden;
}
