#include "pipeline/source/files/file_pattern.h"

#include <fnmatch.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"

const char *file_pattern_base(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? path : slash + 1;
}

bool file_pattern_is_visible(const char *name)
{
    return name[0] != '.' && name[0] != '_' && !text_ends_with(name, ".tmp");
}

bool file_pattern_is_visible_folder(const char *name)
{
    bool is_column = name[0] == '_' && strchr(name, '=') != NULL;
    return is_column || (file_pattern_is_visible(name) && strcmp(name, "lost+found") != 0);
}

/* Ends each part of a path with a NUL. @return where the text after the last part would begin */
static const char *split(char *path)
{
    char *end = path + strlen(path);
    for (char *slash = path; (slash = strchr(slash, '/')) != NULL; slash++) {
        *slash = '\0';
    }
    return end + 1;
}

static const char *next_part(const char *part)
{
    return part + strlen(part) + 1;
}

/* After a mismatch, the last two stars take one more folder. Earlier ones need not be tried again.
 * @param is_folder  the path only has to be the beginning of one that matches */
static bool matches_path(const char *pattern, const char *path, bool is_folder)
{
    OWNED char *wanted = memory_text(pattern);
    OWNED char *given = memory_text(path);
    const char *wanted_end = split(wanted);
    const char *given_end = split(given);
    const char *w = wanted;
    const char *after_stars = NULL;
    const char *taken_to = NULL;
    for (const char *g = given; g < given_end;) {
        if (w < wanted_end && strcmp(w, "**") == 0) {
            w = after_stars = next_part(w);
            taken_to = g;
        } else if (w < wanted_end && fnmatch(w, g, 0) == 0) {
            w = next_part(w);
            g = next_part(g);
        } else if (after_stars != NULL) {
            w = after_stars;
            g = taken_to = next_part(taken_to);
        } else {
            return false;
        }
    }
    return is_folder ? after_stars != NULL || w < wanted_end : w == wanted_end;
}

static bool matches_one(const char *pattern, const char *path, bool is_folder)
{
    if (strchr(pattern, '/') != NULL) {
        return matches_path(pattern, path, is_folder);
    }
    return is_folder || fnmatch(pattern, file_pattern_base(path), 0) == 0;
}

static bool matches_any(const char *pattern, const char *path, bool is_folder)
{
    for (const char *end; (end = strstr(pattern, "//")) != NULL; pattern = end + 2) {
        OWNED char *one = memory_copy(pattern, (size_t)(end - pattern));
        if (matches_one(one, path, is_folder)) {
            return true;
        }
    }
    return matches_one(pattern, path, is_folder);
}

bool file_pattern_matches(const char *pattern, const char *path)
{
    return matches_any(pattern, path, false);
}

bool file_pattern_enters(const char *pattern, const char *folder)
{
    return matches_any(pattern, folder, true);
}
