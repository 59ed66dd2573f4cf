#include "job/start/foreign_files.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/start/owner.h"
#include "job/start/set_aside.h"

#define NAMED_MAX 3
#define DEPTH_MAX 4

struct found {
    uint32_t count;
    char *names; /* of the first files found */
    uid_t uid;   /* of the first file */
};

/* Other files are only read, replaced or removed. */
static bool is_written_again(const char *path, const char *name)
{
    return strcmp(name, "LOCK") == 0 || strcmp(name, "EPOCHS") == 0 ||
           strstr(path, "/received/") != NULL;
}

/* A file system's own folder, files that are made again if they cannot be used, and a folder that
 * no job reads. */
static bool is_harmless(const char *name)
{
    return strcmp(name, "lost+found") == 0 || strcmp(name, "control.sock") == 0 ||
           strcmp(name, "http.token") == 0 || strcmp(name, SET_ASIDE_FOLDER) == 0;
}

static void add(struct found *f, const char *path, uid_t uid)
{
    if (f->count++ < NAMED_MAX) {
        OWNED char *before = f->names;
        f->uid = before == NULL ? uid : f->uid;
        f->names = before == NULL ? memory_text(path) : text_format("%s, %s", before, path);
    }
}

static void visit(struct found *found, const char *folder, int depth)
{
    FOR_EACH_FILE (file, &disk_real, folder, NULL, NULL) {
        struct stat s;
        if (is_harmless(file.name) || lstat(file.path, &s) != 0 || S_ISLNK(s.st_mode)) {
            continue;
        }
        int needed = S_ISDIR(s.st_mode)                       ? R_OK | W_OK | X_OK
                     : is_written_again(file.path, file.name) ? R_OK | W_OK
                                                              : R_OK;
        if (s.st_uid != geteuid() && access(file.path, needed) != 0) {
            add(found, file.path, s.st_uid);
        } else if (S_ISDIR(s.st_mode) && depth < DEPTH_MAX) {
            visit(found, file.path, depth + 1);
        }
    }
}

int foreign_files_check(const char *data, bool is_start, struct error *e)
{
    struct stat s;
    char real[PATH_MAX];
    struct found f = {.count = 0};
    if (geteuid() == 0 || stat(data, &s) != 0) {
        return 0;
    }
    if (s.st_uid == geteuid()) {
        visit(&f, data, 0);
    } else if (is_start && s.st_uid == 0 && access(data, W_OK | X_OK) != 0 && errno == EACCES) {
        add(&f, data, s.st_uid);
    }
    if (f.count == 0) {
        return 0;
    }
    OWNED char *names = f.names;
    OWNED char *more =
        f.count > NAMED_MAX ? text_format(" and %" PRIu32 " more", f.count - NAMED_MAX) : NULL;
    OWNED char *theirs = owner_name(f.uid);
    OWNED char *ours = owner_name(geteuid());
    OWNED char *folder = text_shell_word(realpath(data, real) != NULL ? real : data);
    return error_set(e, MILL_EREFUSED,
                     "the user %s cannot use what belongs to %s: %s%s; to give the job to %s, "
                     "type as root: chown -R %s %s",
                     ours, theirs, names, more != NULL ? more : "", ours, ours, folder);
}
