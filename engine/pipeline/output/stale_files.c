#include "pipeline/output/stale_files.h"

#include <string.h>

#include "base/memory.h"
#include "base/search.h"

struct sweep {
    const struct texts *kept;
    struct output *const *outputs;
    uint32_t output_count;
};

/* The folder need not be compared: a store uses each name once, and a folder can have many paths.
 * @owns the caller */
static char *name_in_list(struct slice file, bool is_in_outbox)
{
    return text_format("%c%.*s", is_in_outbox ? 'o' : 'f', (int)file.size, file.data);
}

void stale_files_keep(struct texts *kept, const struct manifest *m)
{
    if (m->file.size > 0) {
        texts_add(kept, name_in_list(m->file, manifest_ops_of(m)->find_file == NULL));
    }
}

static bool is_waiting(const struct sweep *s, const char *file, bool is_in_outbox)
{
    OWNED char *name = name_in_list(slice_of(file), is_in_outbox);
    uint32_t at = SEARCH_COUNT(i, s->kept->count, strcmp(s->kept->items[i], name) < 0);
    return at < s->kept->count && strcmp(s->kept->items[at], name) == 0;
}

/* All outputs are asked, because two of them may have their temporary files in one folder. */
static bool is_open(const struct sweep *s, const char *name)
{
    bool kept = false;
    for (uint32_t i = 0; i < s->output_count && !kept; i++) {
        const struct output *o = s->outputs[i];
        kept = o->ops->keeps != NULL && o->ops->keeps(o, name);
    }
    return kept;
}

/* A file that is converted from a waiting file has that file's name, a dot, and a suffix. */
static bool keeps(void *context, const char *name)
{
    OWNED char *origin = memory_copy(name, strcspn(name, "."));
    return is_waiting(context, origin, false) || is_open(context, name);
}

int stale_files_remove(struct texts *kept, const struct output_env *env,
                       struct output *const *outputs, uint32_t output_count, struct error *e)
{
    struct sweep s = {kept, outputs, output_count};
    texts_sort(kept);
    int rc = 0;
    for (uint32_t i = 0; i < output_count && rc == 0; i++) {
        struct output *o = outputs[i];
        rc = o->ops->clean_up == NULL ? 0 : o->ops->clean_up(o, keeps, &s, e);
    }
    FOR_EACH_FILE (file, env->disk, env->outbox, &rc, e) {
        if (!is_waiting(&s, file.name, true) && !is_open(&s, file.name)) {
            disk_remove(env->disk, file.path, NULL);
        }
    }
    return rc;
}
