#include "pipeline/output/files/waiting.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/files/roll.h"

#define SECOND_NAME "backup-"

struct waiting {
    char *folder; /* of the output */
    char *name;   /* in its hidden folder */
    char *to;     /* path that it gets when it is published; NULL: not known yet */
};

typedef int (*waiting_fn)(void *context, const struct waiting *w);

struct scan {
    waiting_fn fn;
    void *context;
    struct error *e;
};

static int call(const struct scan *l, struct waiting *w)
{
    int rc = l->fn(l->context, w);
    memory_free(w->folder);
    memory_free(w->name);
    memory_free(w->to);
    return rc;
}

static char *copy(struct slice s)
{
    return memory_copy(s.data, s.size);
}

static int scan_manifest(const struct scan *l, struct slice bytes)
{
    struct manifest m;
    int rc = manifest_decode(bytes, &m, l->e);
    bool is_in_folder = m.kind == MANIFEST_PART || m.kind == MANIFEST_FOLDER;
    if (rc != 0 || !is_in_folder || m.file.size == 0 || m.output > LIMIT_NUMBERS_MAX) {
        return rc; /* the engine's own outputs are in the data folder */
    }
    return call(l, &(struct waiting){copy(m.folder), copy(m.file), part_published_path(&m)});
}

static int scan_open_file(void *context, const struct open_file *f)
{
    char name[PART_NAME_MAX];
    roll_file_name(f->output, f->roll.first_epoch, name);
    return call(context, &(struct waiting){copy(f->folder), memory_text(name), NULL});
}

static int each(struct store *store, waiting_fn fn, void *context, struct error *e)
{
    struct scan l = {fn, context, e};
    struct slice none = {"", 0};
    OWNED_ITERATOR *i = store_iterate(store, STORE_OUTBOX, none, none);
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        rc = scan_manifest(&l, value);
    }
    return rc == 0 ? open_file_each(store, scan_open_file, &l, e) : rc;
}

/* --- for a backup --- */

static bool has_hidden_folder(const struct output_env *env, const char *folder)
{
    struct disk_entry entry;
    OWNED_TARGET t = target_of(env->disk, folder, env->store_id);
    return disk_stat(env->disk, t.hidden, &entry, NULL) == 0 && entry.exists;
}

/* A project may have been moved or copied with its .tidemill since the job ran. So the recorded
 * working folder is tried last. */
char *waiting_locate(const struct output_env *env, const char *working, const char *folder)
{
    OWNED char *above = text_folder_of(env->data_folder);
    OWNED char *project = text_folder_of(above);
    bool is_searched = working != NULL && folder[0] != '/';
    const char *const bases[] = {text_ends_with(above, "/.tidemill") ? project : "", ".", working};
    for (size_t i = 0; i < sizeof bases / sizeof *bases && is_searched; i++) {
        OWNED char *path = text_path(bases[i], folder);
        if (bases[i][0] != '\0' && has_hidden_folder(env, path)) {
            return memory_text(path);
        }
    }
    return has_hidden_folder(env, folder) ? memory_text(folder) : NULL;
}

struct linking {
    const struct output_env *env;
    const char *working;
    const char *folder;
    struct error *e;
};

/* Without links, the job has to copy the file itself: the file may be renamed at any time. */
static int copy_now(const char *path, const char *to, struct error *e)
{
    int rc = tree_copy(path, to, e);
    if (rc == MILL_ENOENT) {
        error_clear(e);
    }
    return rc;
}

/* Makes `to` a link to the file, or a copy. @return 0; MILL_ENOENT: the file is gone; an error */
static int take(const char *path, const char *second, const char *to, struct error *e)
{
    char absolute[PATH_MAX];
    (void)unlink(second); /* an interrupted backup may have left this name */
    if (link(path, second) != 0) {
        return errno == ENOENT ? MILL_ENOENT : copy_now(path, to, e);
    }
    if (realpath(second, absolute) != NULL && symlink(absolute, to) == 0) {
        return 0;
    }
    int rc = file_has_no_links(errno) ? copy_now(second, to, e)
                                      : error_set_system(e, errno, "cannot link %s", to);
    (void)unlink(second);
    return rc;
}

static int link_one(void *context, const struct waiting *w)
{
    const struct linking *l = context;
    OWNED char *folder = waiting_locate(l->env, l->working, w->folder);
    if (folder == NULL) {
        log_warn_once(w->folder,
                      "the backup lacks the rows that wait in %s, because that folder is not "
                      "found. Mount it, or make the backup in the job's working folder",
                      w->folder);
        return 0;
    }
    OWNED_TARGET t = target_of(l->env->disk, folder, l->env->store_id);
    OWNED char *again = text_format(SECOND_NAME "%s", w->name);
    OWNED char *second = target_hidden_path(&t, again);
    OWNED char *path = target_hidden_path(&t, w->name);
    OWNED char *to = text_path(l->folder, w->name);
    int rc = take(path, second, to, l->e);
    if (rc == MILL_ENOENT && w->to != NULL) { /* it was published since the store was written */
        OWNED char *published = text_path(folder, w->to + strlen(w->folder));
        rc = take(published, second, to, l->e);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

int waiting_link(const struct output_env *env, const char *working, const char *folder,
                 struct error *e)
{
    struct linking l = {env, working, folder, e};
    struct disk_entry entry;
    OWNED char *own = text_path(env->data_folder, WAITING_FOLDER);
    if (disk_stat(env->disk, own, &entry, NULL) == 0 && entry.exists) {
        return tree_link(own, folder, e); /* a backup on which no job has started */
    }
    int rc = disk_make_folder(env->disk, folder, e);
    return rc == 0 ? each(env->store, link_one, &l, e) : rc;
}

void waiting_unlink(const char *folder)
{
    FOR_EACH_FILE (file, &disk_real, folder, NULL, NULL) {
        char target[PATH_MAX];
        ssize_t size = readlink(file.path, target, sizeof target - 1);
        target[size > 0 ? size : 0] = '\0';
        const char *slash = strrchr(target, '/');
        if (slash != NULL && text_starts_with(slash + 1, SECOND_NAME)) {
            (void)unlink(target);
        }
    }
}

bool waiting_needs(const struct output_env *env, const char *name)
{
    struct disk_entry entry;
    if (!text_starts_with(name, SECOND_NAME)) {
        return false;
    }
    OWNED char *backup = text_path(env->data_folder, BACKUP_FOLDER);
    return disk_stat(env->disk, backup, &entry, NULL) == 0 && entry.exists;
}

/* --- for a start on a backup --- */

struct bringing {
    const struct output_env *env;
    const struct target *target;
    struct error *e;
};

static int bring_one(void *context, const struct waiting *w)
{
    const struct bringing *b = context;
    struct disk_entry kept;
    struct disk_entry there;
    if (!text_same_path(w->folder, b->target->folder)) {
        return 0;
    }
    OWNED char *folder = text_path(b->env->data_folder, WAITING_FOLDER);
    OWNED char *from = text_path(folder, w->name);
    OWNED char *to = target_hidden_path(b->target, w->name);
    int rc = disk_stat(b->env->disk, from, &kept, b->e);
    rc = rc == 0 ? disk_stat(b->env->disk, to, &there, b->e) : rc;
    if (rc == 0 && kept.exists && !there.exists) {
        rc = disk_make_folder(b->env->disk, b->target->hidden, b->e);
        rc = rc == 0 ? tree_copy(from, to, b->e) : rc;
    }
    return rc;
}

int waiting_bring_back(const struct output_env *env, const struct target *t, struct error *e)
{
    struct bringing b = {env, t, e};
    return each(env->store, bring_one, &b, e);
}
