#include "job/start/lock_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"

#define TRY_EVERY_US  5000
#define READER_TRIES  600
#define UNKNOWN_TRIES 10  /* the holder may be between its two locks */
#define ENDING_TRIES  200 /* likewise, before the holder counts as a process that cannot be seen */

static int open_lock(const char *folder, int flags)
{
    OWNED char *path = text_path(folder, "LOCK");
    int fd = -1;
    do {
        fd = open(path, flags | O_CLOEXEC, 0666);
    } while (fd < 0 && errno == EINTR);
    return fd;
}

/* The file's lines: the process id; then, if known, the script, the newest epoch when the holder
 * ended, and the notes. */
struct holder {
    char text[64 + 5 * PATH_MAX];
    const char *pid;
    const char *script; /* "": not known */
    const char *epoch;  /* likewise */
    const char *notes;
};

static void read_holder(int fd, struct holder *h)
{
    ssize_t n = pread(fd, h->text, sizeof h->text - 1, 0);
    h->text[n > 0 ? n : 0] = '\0';
    char *line = h->text;
    h->pid = strsep(&line, "\n");
    h->script = line == NULL ? "" : strsep(&line, "\n");
    h->epoch = line == NULL ? "" : strsep(&line, "\n");
    h->notes = line == NULL ? "" : line;
}

static struct flock whole_file(void)
{
    return (struct flock){.l_type = F_WRLCK, .l_whence = SEEK_SET};
}

static int refuse(int fd, const char *folder, struct error *e)
{
    struct holder h;
    read_holder(fd, &h);
    return error_set(e, MILL_EREFUSED,
                     "%s is in use by another tidemill (process %s%s%s); stop it first, or give "
                     "this one another name or its own --data",
                     folder, h.pid[0] != '\0' ? h.pid : "unknown", h.script[0] != '\0' ? ", " : "",
                     h.script);
}

/* @return 0; 1: the lock is taken; or an error: locking does not work here */
static int try_lock(int fd, int kind, const char *folder, struct error *e)
{
    int rc = 0;
    do {
        rc = flock(fd, kind | LOCK_NB);
    } while (rc != 0 && errno == EINTR);
    if (rc == 0 || errno == EWOULDBLOCK) {
        return rc == 0 ? 0 : 1;
    }
    return error_set_system(e, errno,
                            "cannot lock %s; some network file systems have no locks: give the job "
                            "a --data on a local disk",
                            folder);
}

/* @param epoch  0: not known */
static bool write_holder(int fd, const char *script, uint64_t epoch, const char *notes)
{
    OWNED char *third =
        epoch > 0 ? text_format("%" PRIu64 "\n", epoch) : memory_text(*notes != '\0' ? "\n" : "");
    OWNED char *text = text_format("%ld\n%s\n%s%s", (long)getpid(), script, third, notes);
    ssize_t size = (ssize_t)strlen(text);
    return pwrite(fd, text, (size_t)size, 0) == size && ftruncate(fd, size) == 0;
}

static bool is_worth_waiting(int fd, int tries)
{
    struct flock lock = whole_file();
    return fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_WRLCK &&
           tries < (lock.l_type == F_RDLCK ? READER_TRIES : UNKNOWN_TRIES);
}

static int take(int fd, const char *folder, const char *script, struct error *e)
{
    int rc = try_lock(fd, LOCK_EX, folder, e);
    for (int tries = 0; rc == 1 && script != NULL && is_worth_waiting(fd, tries); tries++) {
        usleep(TRY_EVERY_US);
        rc = try_lock(fd, LOCK_EX, folder, e);
    }
    if (rc != 0) {
        return rc == 1 ? refuse(fd, folder, e) : rc;
    }
    /* If this second lock fails, as on some network file systems, others only cannot find the
     * holder's process. */
    struct flock lock = whole_file();
    lock.l_type = script == NULL ? F_RDLCK : F_WRLCK;
    (void)fcntl(fd, F_SETLK, &lock);
    struct holder before;
    read_holder(fd, &before);
    return write_holder(fd, script == NULL ? before.script : script, 0, before.notes)
               ? 0
               : error_set_system(e, errno, "cannot write the lock of %s", folder);
}

int lock_file_take(const char *folder, const char *script, int *fd, struct error *e)
{
    *fd = open_lock(folder, O_RDWR | O_CREAT);
    if (*fd < 0) {
        return error_set_system(e, errno, "cannot open the lock of %s", folder);
    }
    int rc = take(*fd, folder, script, e);
    if (rc != 0) {
        close(*fd);
        *fd = -1; /* so the caller cannot release another holder's lock */
    }
    return rc;
}

void lock_file_release(int fd, uint64_t epoch)
{
    struct holder h;
    read_holder(fd, &h);
    (void)write_holder(fd, h.script, epoch, h.notes); /* for people only */
    close(fd);
}

void lock_file_note(int fd, const char *name, const char *value)
{
    struct holder h;
    struct stat before;
    read_holder(fd, &h);
    OWNED char *start = text_format("\n%s=", name);
    OWNED char *old = text_format("\n%s", h.notes);
    bool has_value = value != NULL && strchr(value, '\n') == NULL;
    OWNED char *line = has_value ? text_format("%s=%s\n", name, value) : memory_text("");
    const char *at = strstr(old, start);
    int kept = (int)(at != NULL ? (size_t)(at - old) : strlen(h.notes));
    const char *end = at != NULL ? strchr(at + 1, '\n') : NULL;
    OWNED char *notes = text_format("%.*s%s%s", kept, h.notes, line, end != NULL ? end + 1 : "");
    if (strcmp(notes, h.notes) != 0 && fstat(fd, &before) == 0 &&
        write_holder(fd, h.script, 0, notes)) {
        (void)futimens(fd, (struct timespec[]){before.st_atim, before.st_mtim}); /* of the start */
    }
}

char *lock_file_find_note(int fd, const char *name)
{
    struct holder h = {.notes = ""};
    if (fd >= 0) {
        read_holder(fd, &h);
    }
    OWNED char *start = text_format("\n%s=", name);
    OWNED char *notes = text_format("\n%s", h.notes);
    const char *line = strstr(notes, start);
    const char *value = line == NULL ? "" : line + strlen(start);
    return memory_copy(value, strcspn(value, "\n"));
}

char *lock_file_working_folder(const char *folder, int held)
{
    int fd = held >= 0 ? held : open_lock(folder, O_RDONLY);
    char *value = lock_file_find_note(fd, "folder");
    if (fd >= 0 && held < 0) {
        close(fd);
    }
    return value;
}

void lock_status_deinit(struct lock_status *status)
{
    memory_free(status->script);
    memory_free(status->notes);
}

void lock_file_read(const char *folder, struct lock_status *result)
{
    struct flock lock = whole_file();
    struct holder h;
    *result = (struct lock_status){.is_held = false};
    int fd = open_lock(folder, O_RDONLY);
    if (fd < 0) {
        return;
    }
    result->is_held = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    result->pid = result->is_held && lock.l_pid > 0 ? lock.l_pid : 0;
    read_holder(fd, &h);
    result->script = h.script[0] == '\0' ? NULL : memory_text(h.script);
    result->notes = h.notes[0] == '\0' ? NULL : memory_text(h.notes);
    result->epoch = strtoull(h.epoch, NULL, 10);
    close(fd);
}

/* @return 0; 1: the holder cannot be seen from here; MILL_EIO */
static int find_holder(int fd, const char *folder, pid_t *pid, struct error *e)
{
    for (int tries = 0;; tries++) {
        struct flock lock = whole_file();
        if (fcntl(fd, F_GETLK, &lock) != 0) {
            return error_set_system(e, errno, "cannot read the lock of %s", folder);
        }
        if (lock.l_type != F_UNLCK) {
            *pid = lock.l_pid > 0 ? lock.l_pid : 0;
            return *pid == 0;
        }
        int rc = try_lock(fd, LOCK_SH, folder, e);
        if (rc != 1 || tries == ENDING_TRIES) {
            return rc;
        }
        usleep(TRY_EVERY_US);
    }
}

int lock_file_holder(const char *folder, pid_t *pid, struct error *e)
{
    *pid = 0;
    int fd = open_lock(folder, O_RDONLY);
    if (fd < 0) {
        return error_set_system(e, errno, "cannot open the lock of %s", folder);
    }
    int rc = find_holder(fd, folder, pid, e);
    close(fd);
    if (rc == 1) {
        rc = error_set(e, MILL_EREFUSED,
                       "%s is in use by a process that cannot be seen from here (in another "
                       "container, or on another machine)",
                       folder);
    }
    return rc;
}

bool lock_file_is_held(const char *folder)
{
    pid_t pid = 0;
    return lock_file_holder(folder, &pid, NULL) == MILL_EREFUSED || pid != 0;
}
