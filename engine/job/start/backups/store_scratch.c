#include "job/start/backups/store_scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/state/fragment_file.h"
#include "pipeline/state/store_folder.h"

#define PREFIX    "tidemill-reading-"
#define LOCKED_IN 60 /* seconds within which a new folder is locked */

static int open_folder(const char *path)
{
    return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static int remove_left(void *context, const char *name)
{
    struct stat s;
    OWNED char *path = text_path(context, name);
    int fd = text_starts_with(name, PREFIX) ? open_folder(path) : -1;
    if (fd < 0) {
        return 0;
    }
    if (fstat(fd, &s) == 0 && s.st_uid == geteuid() && s.st_mtime + LOCKED_IN < time(NULL) &&
        flock(fd, LOCK_EX | LOCK_NB) == 0) {
        (void)tree_remove(path, NULL);
    }
    close(fd);
    return 0;
}

/* $TMPDIR may be root's, while root acts as the job's user. */
static int make_folder(struct store_scratch *s, struct error *e)
{
    const char *wanted = getenv("TMPDIR");
    bool is_usable = wanted != NULL && faccessat(AT_FDCWD, wanted, W_OK | X_OK, AT_EACCESS) == 0;
    OWNED char *base = memory_text(is_usable ? wanted : "/tmp");
    OWNED char *path = text_path(base, PREFIX "XXXXXX");
    (void)disk_list(&disk_real, base, remove_left, base, NULL);
    if (mkdtemp(path) == NULL) {
        return error_set(e, MILL_EIO, "cannot make a temporary folder in %s: %s; set TMPDIR", base,
                         strerror(errno));
    }
    s->folder = memory_text(path);
    s->lock = open_folder(path);
    if (s->lock >= 0) {
        (void)flock(s->lock, LOCK_EX);
    }
    return 0;
}

static int add_file(const struct store_scratch *s, const char *absolute, const char *name,
                    struct error *e)
{
    OWNED char *from = text_path(absolute, name);
    OWNED char *to = text_path(s->folder, name);
    if (text_ends_with(name, ".sst") || text_starts_with(name, "changes-") ||
        strcmp(name, FRAGMENT_FILE_NAME) == 0) {
        return symlink(from, to) == 0 ? 0 : error_set_system(e, errno, "cannot link %s", to);
    }
    bool is_read = text_ends_with(name, ".log") || text_starts_with(name, "MANIFEST-") ||
                   text_starts_with(name, "bulk-") || strcmp(name, "CURRENT") == 0;
    int rc = is_read ? tree_copy(from, to, e) : 0;
    if (rc == MILL_ENOSPC) {
        return error_prefix(e, "%s has no room for a copy of %s; set TMPDIR: ", s->folder, name);
    }
    return rc == 0 ? 0 : error_set(e, MILL_ECORRUPT, "%s/%s cannot be read", s->original, name);
}

int store_scratch_begin(struct store_scratch *s, const char *data_path, const char *store,
                        struct error *e)
{
    char absolute[PATH_MAX];
    *s = (struct store_scratch){.original = text_path(data_path, store), .lock = -1};
    data_folder_init(&s->data, data_path);
    s->data.is_only_read = true;
    if (realpath(s->original, absolute) == NULL) {
        return error_set(e, MILL_ECORRUPT, "%s: %s", s->original, strerror(errno));
    }
    int rc = make_folder(s, e);
    FOR_EACH_FILE (file, &disk_real, s->original, &rc, e) {
        rc = add_file(s, absolute, file.name, e);
    }
    return rc;
}

int store_scratch_begin_empty(struct store_scratch *s, struct error *e)
{
    *s = (struct store_scratch){.lock = -1};
    data_folder_init(&s->data, "");
    return make_folder(s, e);
}

int store_scratch_open(struct store_scratch *s, struct error *e)
{
    int rc = store_folder_open_scratch(s->folder, &s->data.store, e);
    rc = rc == 0 ? data_folder_read_store(&s->data, e) : rc;
    if (rc != 0) {
        store_scratch_explain(s, e);
    }
    return rc;
}

void store_scratch_explain(const struct store_scratch *s, struct error *e)
{
    OWNED_BUFFER text = {.max = SIZE_MAX / 2};
    const char *rest = e->message;
    for (const char *at; s->folder != NULL && (at = strstr(rest, s->folder)) != NULL;) {
        (void)!buffer_printf(&text, "%.*s%s", (int)(at - rest), rest, s->original);
        rest = at + strlen(s->folder);
    }
    (void)!buffer_printf(&text, "%s%c", rest, 0);
    error_set(e, e->code, "%s", text.data);
}

void store_scratch_end(struct store_scratch *s)
{
    data_folder_close(&s->data);
    if (s->folder != NULL) {
        (void)tree_remove(s->folder, NULL);
    }
    file_close(s->lock);
    memory_free(s->folder);
    memory_free(s->original);
}
