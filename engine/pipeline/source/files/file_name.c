#include "pipeline/source/files/file_name.h"

#include <ctype.h>
#include <limits.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "pipeline/source/files/file_list.h"

static const char *const packed_endings[] = {".gz", ".xz", ".zst", ".bz2"};

static size_t size_unpacked(const char *name)
{
    size_t size = strlen(name);
    for (size_t i = 0; i < sizeof packed_endings / sizeof *packed_endings; i++) {
        size_t ending = strlen(packed_endings[i]);
        if (size > ending && strcasecmp(name + size - ending, packed_endings[i]) == 0) {
            return size - ending;
        }
    }
    return size;
}

bool file_name_is_packed(const char *name)
{
    return name[size_unpacked(name)] != '\0';
}

/* A mark of rotation: a separator, then a number, "old" or "bak". */
static bool is_mark(const char *at)
{
    bool is_separator = *at == '.' || *at == '-' || *at == '_';
    return is_separator && (isdigit((unsigned char)at[1]) || strncmp(at + 1, "old", 3) == 0 ||
                            strncmp(at + 1, "bak", 3) == 0);
}

/* Returns "" if the name has no extension. */
static const char *extension_of(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot == NULL ? "" : dot;
}

/* Are the first `size` bytes of a name the log's name with a mark before its extension? */
static bool is_marked_before_extension(const char *name, size_t size, const char *log)
{
    const char *extension = extension_of(log);
    size_t end = strlen(extension);
    size_t stem = strlen(log) - end;
    return end > 0 && size > stem + end && memcmp(name, log, stem) == 0 && is_mark(name + stem) &&
           memcmp(name + size - end, extension, end) == 0;
}

static bool is_base_rotated(const char *name, const char *log)
{
    size_t size = size_unpacked(name);
    size_t log_size = strlen(log);
    if (size_unpacked(log) == size && strncmp(name, log, size) == 0) {
        return strcmp(name, log) != 0; /* packed or unpacked */
    }
    bool is_longer = size > log_size && memcmp(name, log, log_size) == 0;
    return (is_longer && is_mark(name + log_size)) || is_marked_before_extension(name, size, log);
}

/* The bytes of a path before its last part, with the slash. */
static size_t size_of_folder(const char *path, size_t size)
{
    const char *slash = memrchr(path, '/', size);
    return slash == NULL ? 0 : (size_t)(slash - path) + 1;
}

bool file_name_is_rotated(const char *name, const char *log)
{
    size_t own = size_of_folder(name, strlen(name));
    size_t folder = size_of_folder(log, strlen(log));
    bool is_near = own == folder || (own > 0 && size_of_folder(name, own - 1) == folder);
    return is_near && memcmp(name, log, folder) == 0 && is_base_rotated(name + own, log + folder);
}

bool file_name_has_mark(const char *path)
{
    const char *name = file_pattern_base(path);
    size_t size = strlen(name);
    for (size_t at = 1; at < size; at++) {
        if (is_mark(name + at)) {
            return true;
        }
    }
    return size_unpacked(name) < size;
}

/* Tries the name up to a mark as the log's name, first without and then with the extension. */
static bool try_marked(const char *name, size_t at, file_name_fn fn, void *context)
{
    char log[2 * NAME_MAX + 1];
    memcpy(log, name, at);
    log[at] = '\0';
    if (fn(context, log)) {
        return true;
    }
    const char *extension = extension_of(name);
    memcpy(log + at, extension, strlen(extension) + 1);
    return *extension != '\0' && fn(context, log);
}

static bool each_base(const char *rotated, file_name_fn fn, void *context)
{
    char name[NAME_MAX + sizeof ".bz2"];
    size_t size = size_unpacked(rotated);
    memcpy(name, rotated, size);
    for (size_t i = 0; i < sizeof packed_endings / sizeof *packed_endings; i++) {
        memcpy(name + size, packed_endings[i], strlen(packed_endings[i]) + 1);
        if (fn(context, name)) {
            return true;
        }
    }
    name[size] = '\0';
    bool is_done = fn(context, name);
    for (size_t at = 1; at < size && !is_done; at++) {
        is_done = is_mark(name + at) && try_marked(name, at, fn, context);
    }
    return is_done;
}

struct places {
    const char *rotated;
    file_name_fn fn;
    void *context;
};

static bool try_in(const struct places *p, size_t folder, const char *base)
{
    char log[FILE_NAME_BYTES_MAX + 2 * NAME_MAX + 1];
    memcpy(log, p->rotated, folder);
    memcpy(log + folder, base, strlen(base) + 1);
    return p->fn(p->context, log);
}

/* Files of two folders often have the same name, so that alone says nothing. */
static bool try_places(void *context, const char *base)
{
    const struct places *p = context;
    size_t own = size_of_folder(p->rotated, strlen(p->rotated));
    bool may_be_above = own > 0 && strcmp(base, p->rotated + own) != 0;
    return try_in(p, own, base) ||
           (may_be_above && try_in(p, size_of_folder(p->rotated, own - 1), base));
}

bool file_name_each_log(const char *rotated, file_name_fn fn, void *context)
{
    const char *base = file_pattern_base(rotated);
    check(base - rotated <= FILE_NAME_BYTES_MAX);
    return strlen(base) <= NAME_MAX &&
           each_base(base, try_places, &(struct places){rotated, fn, context});
}

struct match {
    const char *pattern;
    char *log;
};

static bool take_if_shown(void *context, const char *name)
{
    const struct match *m = context;
    bool is_shown = strlen(name) <= FILE_NAME_BYTES_MAX && file_list_shows(name, m->pattern);
    if (is_shown) {
        memcpy(m->log, name, strlen(name) + 1);
    }
    return is_shown;
}

bool file_name_find_log(const char *name, const char *pattern, char log[FILE_NAME_BYTES_MAX + 1])
{
    struct match m = {pattern, log};
    return file_name_each_log(name, take_if_shown, &m);
}
