#include "base/secret.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hex.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/machine/environment.h"
#include "base/memory.h"
#include "base/spellings.h"
#include "base/text.h"
#include "base/url.h"

#define OPENING "${secret:"
#define MASK    "***"

#define ADD_CREDENTIAL "under systemd, add LoadCredential=%s:FILE"

/* A shorter token or part of a URL, such as "/", would hide other text. */
#define PART_BYTES_MIN 8
#define VALUES_MAX     16

#define SEARCHED_BYTES_MAX (64 * KIB) /* of a server's answer; messages show much less */

/* The values to hide. After a file has changed, a connection may still use an earlier value; and
 * each client of an issuer has its own token. */
struct known {
    struct known *next;
    char *name;
    char *values[VALUES_MAX]; /* the newest first, and then NULL */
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
        *k = (struct known){known, memory_text(name), {NULL}};
        known = k;
    }
    size_t at = 0;
    while (at < VALUES_MAX - 1 && k->values[at] != NULL && strcmp(k->values[at], value) != 0) {
        at++;
    }
    memory_free(k->values[at]);
    memmove(&k->values[1], &k->values[0], at * sizeof *k->values);
    k->values[0] = memory_text(value);
}

void secret_add_token(const char *issuer, const char *token)
{
    if (strlen(token) >= PART_BYTES_MIN) {
        remember(issuer, token);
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

static void find_part(struct slice text, struct slice part, struct buffer *found)
{
    if (part.size >= PART_BYTES_MIN) {
        spellings_find(text, part, found);
    }
}

/* The secret of a URL is its password, its path or a value of its query, and servers quote just
 * those. */
static void find_secret(struct slice text, const char *value, struct buffer *found)
{
    struct url url;
    spellings_find(text, slice_of(value), found);
    (void)url_split(slice_of(value), URL_LOGIN_ESCAPED, &url);
    const char *tail = url.path.data != NULL ? url.path.data : url.query.data;
    find_part(text, url.password, found);
    find_part(text, url.path, found);
    find_part(text, slice_of(tail != NULL ? tail : ""), found);
    const char *at = text_starts_with(value, "http") ? url.query.data : NULL;
    while (at != NULL && (at = strchr(at, '=')) != NULL) {
        struct slice part = {at + 1, strcspn(at + 1, "&")};
        OWNED char *plain = memory_alloc(part.size + 1);
        size_t size = 0;
        for (at++; at < part.data + part.size; at++) {
            int byte = *at == '%' ? hex_byte(at + 1) : -1;
            plain[size++] = byte < 0 ? *at : (char)byte;
            at += byte < 0 ? 0 : 2;
        }
        find_part(text, (struct slice){plain, size}, found);
    }
}

static bool is_within_word(const char *text, const struct spelling *s)
{
    return s->to - s->from < PART_BYTES_MIN &&
           ((s->from > 0 && isalnum((unsigned char)text[s->from - 1])) ||
            isalnum((unsigned char)text[s->to]));
}

static void find_all(struct slice text, struct buffer *found)
{
    LOCKED(&known_lock);
    for (const struct known *k = known; k != NULL; k = k->next) {
        for (size_t i = 0; i < VALUES_MAX && k->values[i] != NULL; i++) {
            find_secret(text, k->values[i], found);
        }
    }
}

static char *hide(const char *text, bool spares_words)
{
    struct slice all = {text, strnlen(text, SEARCHED_BYTES_MAX)};
    OWNED_BUFFER found = {.max = SIZE_MAX / 2};
    find_all(all, &found);
    OWNED_BUFFER hidden = {.max = SIZE_MAX / 2};
    size_t copied = 0;
    for (size_t at = 0; at < found.size; at += sizeof(struct spelling)) {
        struct spelling s;
        memcpy(&s, found.data + at, sizeof s);
        if (spares_words && is_within_word(text, &s)) {
            continue;
        }
        if (s.from >= copied) {
            (void)!buffer_append(&hidden, text + copied, s.from - copied);
            (void)!buffer_append_text(&hidden, MASK);
        }
        copied = s.to > copied ? s.to : copied;
    }
    (void)!buffer_append(&hidden, text + copied, all.size - copied);
    return memory_copy(hidden.size > 0 ? hidden.data : "", hidden.size);
}

char *secret_hide(const char *text)
{
    return hide(text, false);
}

char *secret_hide_quoted(const char *text)
{
    return hide(text, true);
}
