#include "job/start/script_link.h"

#include <limits.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "job/start/working_folder.h"
#include "pipeline/source/files/file_pattern.h"
#include "pipeline/state/meta.h"

/* Remove ".", "name/.." and repeated slashes from an absolute path. */
static void shorten(char *path)
{
    size_t size = 0;
    for (const char *component = path + strspn(path, "/"); *component != '\0';
         component += strspn(component, "/")) {
        size_t length = strcspn(component, "/");
        if (length == 2 && component[0] == '.' && component[1] == '.') {
            const char *slash = memrchr(path, '/', size);
            size = slash == NULL ? 0 : (size_t)(slash - path);
        } else if (length != 1 || component[0] != '.') {
            path[size] = '/';
            memmove(&path[size + 1], component, length);
            size += 1 + length;
        }
        component += length;
    }
    path[size] = '\0';
}

/* @owns the caller @return NULL: the path has no link, or names no file */
static char *linked_path(const struct source_text *s)
{
    OWNED char *folder = s->path[0] == '/' ? memory_text("") : working_folder_named();
    if (folder == NULL || s->canonical[0] != '/') {
        return NULL;
    }
    char *path = text_format("%s/%s", folder, s->path);
    shorten(path);
    if (strcmp(path, s->canonical) == 0) {
        memory_free(path);
        return NULL;
    }
    return path;
}

char *script_link_path(const struct source_text *s)
{
    char *path = linked_path(s);
    return path != NULL ? path : memory_text(s->canonical);
}

int script_link_find(struct store *store, const struct source_text *s, enum script_link *link,
                     struct error *e)
{
    OWNED char *path = linked_path(s);
    *link = SCRIPT_LINK_NONE;
    if (path == NULL) {
        return 0;
    }
    OWNED_BUFFER kept = {.max = (size_t)4 * PATH_MAX};
    int rc = meta_find(store, meta_key(META_GIVEN_PATH), &kept, e);
    bool is_known = rc == 1 && kept.size == strlen(path) && memcmp(kept.data, path, kept.size) == 0;
    *link = is_known ? SCRIPT_LINK_KNOWN : SCRIPT_LINK_NEW;
    return rc < 0 ? rc : 0;
}

void script_link_commit_into(const struct source_text *s, bool is_adopted,
                             struct store_batch *batch)
{
    OWNED char *path = linked_path(s);
    if (path != NULL) {
        meta_put(batch, meta_key(META_GIVEN_PATH), slice_of(path));
    } else if (is_adopted) {
        meta_remove(batch, meta_key(META_GIVEN_PATH));
    }
}

bool script_link_leads_to(const struct source_text *s, const char *stored)
{
    OWNED char *path = linked_path(s);
    return strcmp(s->canonical, stored) == 0 ||
           (path != NULL &&
            strcmp(file_pattern_base(s->canonical), file_pattern_base(stored)) == 0);
}
