#include "pipeline/source/files/file_list.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/check.h"
#include "base/text.h"
#include "pipeline/data/sort.h"
#include "pipeline/source/files/file_pattern.h"

#define NS_PER_S 1000000000

#define SMALL_FILES_MAX 256 /* a folder with at most this many files is listed again on change */
#define LISTINGS_MAX    8

#define STAT_MASK (STATX_TYPE | STATX_NLINK | STATX_INO | STATX_SIZE | STATX_MTIME | STATX_BTIME)

void file_list_deinit(struct file_list *l)
{
    arena_deinit(&l->names);
    memory_free(l->files);
    *l = (struct file_list){0};
}

bool file_identity_equal(const struct file_identity *a, const struct file_identity *b)
{
    bool births_known = a->birth_ns != FILE_BIRTH_UNKNOWN && b->birth_ns != FILE_BIRTH_UNKNOWN;
    bool same = births_known ? a->birth_ns == b->birth_ns : a->device == b->device;
    return a->inode == b->inode && same;
}

static int64_t ns_of(const struct statx_timestamp *t)
{
    return t->tv_sec * NS_PER_S + t->tv_nsec;
}

static int stat_at(int folder_fd, const char *name, int flags, struct listed_file *file)
{
    struct statx s;
    if (statx(folder_fd, name, flags, STAT_MASK, &s) != 0) {
        return errno == ENOENT || errno == ENOTDIR || errno == ELOOP ? MILL_ENOENT : MILL_EIO;
    }
    if (!S_ISREG(s.stx_mode)) {
        return MILL_ENOENT;
    }
    bool has_birth = (s.stx_mask & STATX_BTIME) != 0;
    *file = (struct listed_file){
        .identity = {.device = makedev(s.stx_dev_major, s.stx_dev_minor),
                     .inode = s.stx_ino,
                     .birth_ns = has_birth ? ns_of(&s.stx_btime) : FILE_BIRTH_UNKNOWN},
        .size = s.stx_size,
        .is_linked = s.stx_nlink > 1,
        .mtime_ns = ns_of(&s.stx_mtime),
    };
    return 0;
}

int file_stat(const char *path, struct listed_file *file)
{
    return stat_at(AT_FDCWD, path, 0, file);
}

int file_fstat(int fd, struct listed_file *file)
{
    return stat_at(fd, "", AT_EMPTY_PATH, file);
}

int file_list_changed_at(const char *folder, int64_t *changed_ns)
{
    struct statx s;
    if (statx(AT_FDCWD, folder, 0, STATX_MTIME, &s) != 0) {
        return errno == ENOENT ? MILL_ENOENT : MILL_EIO;
    }
    *changed_ns = ns_of(&s.stx_mtime);
    return 0;
}

bool file_list_shows(const char *name, const char *pattern)
{
    return file_pattern_is_visible(file_pattern_base(name)) && file_pattern_matches(pattern, name);
}

void file_list_add(struct file_list *l, struct listed_file *file, const char *name)
{
    l->files = memory_room(l->files, l->count, &l->capacity, sizeof *l->files);
    file->name = arena_text(&l->names, name);
    l->files[l->count++] = *file;
}

/* A file that vanished after its name was read is not in the folder, and neither is the target of a
 * link if we may not reach it. Any other error fails the whole listing, because a file that was
 * left out would count as missing. @return 0, or an errno */
static int add_name(struct file_list *l, int folder_fd, const struct dirent *d, const char *name)
{
    struct listed_file file;
    int rc = stat_at(folder_fd, d->d_name, 0, &file);
    if (rc == MILL_ENOENT) {
        return 0;
    }
    if (rc != 0 && errno == EACCES && d->d_type == DT_LNK) {
        l->closed_link = arena_text(&l->names, name);
        return 0;
    }
    if (rc != 0) {
        return errno;
    }
    file_list_add(l, &file, name);
    l->has_links = l->has_links || file.is_linked || d->d_type != DT_REG;
    return 0;
}

static int compare_files(const void *left, const void *right)
{
    const struct listed_file *a = left;
    const struct listed_file *b = right;
    if (a->mtime_ns != b->mtime_ns) {
        return a->mtime_ns < b->mtime_ns ? -1 : 1;
    }
    return strcmp(a->name, b->name);
}

static int compare_names(const void *left, const void *right)
{
    return strcmp(((const struct listed_file *)left)->name,
                  ((const struct listed_file *)right)->name);
}

static int fail(int why, const char *folder, struct error *e)
{
    switch (why) {
    case ENOENT:
        return error_set(e, MILL_ENOENT, "the input folder %s does not exist; create it", folder);
    case ENOTDIR:
        return error_set(e, MILL_EIO,
                         "the input %s is not a folder; name the folder that holds "
                         "the files",
                         folder);
    case EACCES:
        return error_set(e, MILL_EIO,
                         "the input folder %s cannot be listed: permission denied; grant read and "
                         "execute permission",
                         folder);
    default:
        error_set_system(e, why, "cannot list the input folder %s", folder);
        if (e != NULL) {
            e->code = MILL_EIO;
        }
        return MILL_EIO;
    }
}

void folder_rest_deinit(struct folder_rest *rest)
{
    texts_clear(&rest->folders);
    texts_clear(&rest->links);
    memory_free(rest->too_long);
    *rest = (struct folder_rest){0};
}

/* The paths of the files of one subfolder. */
struct name_below {
    char text[FILE_NAME_BYTES_MAX + 1 + NAME_MAX + 1];
    size_t base; /* where the file's own name begins */
};

static void begin_below(struct name_below *n, const char *sub)
{
    check(strlen(sub) <= FILE_NAME_BYTES_MAX);
    n->base = (size_t)snprintf(n->text, sizeof n->text, "%s%s", sub, sub[0] == '\0' ? "" : "/");
}

/* @return false: the path is too long for a file */
static bool set_below(struct name_below *n, const struct dirent *d)
{
    size_t size = strnlen(d->d_name, NAME_MAX);
    memcpy(n->text + n->base, d->d_name, size);
    n->text[n->base + size] = '\0';
    return n->base + size <= FILE_NAME_BYTES_MAX;
}

/* @return the list for the entry, if that is a visible folder or a link to one; else NULL */
static struct texts *list_for_folder(struct folder_rest *rest, int folder_fd,
                                     const struct dirent *d)
{
    struct stat s;
    if (d->d_type == DT_REG || !file_pattern_is_visible_folder(d->d_name)) {
        return NULL;
    }
    if (d->d_type == DT_DIR) {
        return &rest->folders;
    }
    if (fstatat(folder_fd, d->d_name, &s, 0) != 0 || !S_ISDIR(s.st_mode)) {
        return NULL;
    }
    bool is_link =
        fstatat(folder_fd, d->d_name, &s, AT_SYMLINK_NOFOLLOW) != 0 || S_ISLNK(s.st_mode);
    return is_link ? &rest->links : &rest->folders;
}

/* @return 0, or the errno with which listing failed */
static int read_names(struct file_list *l, DIR *dir, const char *sub, const char *pattern,
                      struct folder_rest *rest)
{
    struct name_below name;
    begin_below(&name, sub);
    for (;;) {
        errno = 0;
        const struct dirent *d = readdir(dir);
        if (d == NULL) {
            return errno;
        }
        bool fits = set_below(&name, d);
        bool may_be_file = d->d_type == DT_REG || d->d_type == DT_LNK || d->d_type == DT_UNKNOWN;
        bool is_shown = may_be_file && file_list_shows(name.text, pattern);
        uint32_t count = l->count;
        int why = is_shown && fits ? add_name(l, dirfd(dir), d, name.text) : 0;
        if (why != 0) {
            return why;
        }
        if (rest == NULL || l->count > count) {
            continue;
        }
        struct texts *folders = list_for_folder(rest, dirfd(dir), d);
        if (!fits && (is_shown || folders != NULL) && rest->too_long == NULL) {
            rest->too_long = memory_text(name.text);
        } else if (fits && folders != NULL) {
            texts_add(folders, memory_text(name.text));
        } else if (may_be_file && !is_shown && file_pattern_is_visible(d->d_name)) {
            rest->has_others = true;
        }
    }
}

void file_list_sort(struct file_list *l)
{
    sort_array(l->files, l->count, sizeof *l->files, l->by_name ? compare_names : compare_files);
}

void file_list_clear(struct file_list *l)
{
    l->count = 0;
    l->has_links = false;
    l->closed_link = NULL;
    arena_reset(&l->names);
}

static char *path_below(const char *folder, const char *sub)
{
    return sub[0] == '\0' ? memory_text(folder) : text_path(folder, sub);
}

/* A listing takes time. If the folder changes meanwhile, the listing may show a log both before and
 * after a rotation. A large folder may never stay unchanged for a whole listing. */
int file_list_read_more(struct file_list *l, const char *folder, const char *sub,
                        const char *pattern, struct folder_rest *rest, struct error *e)
{
    OWNED char *path = path_below(folder, sub);
    uint32_t first = l->count;
    int64_t before_ns = 0;
    int64_t after_ns = 0;
    (void)!file_list_changed_at(path, &before_ns); /* the listing reports a failure */
    for (uint32_t tries = 1;; tries++, before_ns = after_ns) {
        DIR *dir = opendir(path);
        if (dir == NULL) {
            return fail(errno, path, e);
        }
        int why = read_names(l, dir, sub, pattern, rest);
        closedir(dir);
        if (why != 0) {
            l->count = first;
            return fail(why, path, e);
        }
        if (tries == LISTINGS_MAX || l->count - first > SMALL_FILES_MAX ||
            file_list_changed_at(path, &after_ns) != 0 || after_ns == before_ns) {
            return 0;
        }
        l->count = first;
        if (rest != NULL) {
            folder_rest_deinit(rest);
        }
    }
}

int file_list_read(struct file_list *l, const char *folder, const char *pattern, struct error *e)
{
    file_list_clear(l);
    int rc = file_list_read_more(l, folder, "", pattern, NULL, e);
    file_list_sort(l);
    return rc;
}

/* --- names that the pattern does not match --- */

void file_list_add_outside(struct file_list *l, const char *folder, const char *name)
{
    struct listed_file file;
    OWNED char *path = text_path(folder, name);
    if (file_stat(path, &file) == 0) {
        file.is_outside = true;
        file_list_add(l, &file, name);
    }
}

void file_list_search_outside(struct file_list *l, const char *folder, const char *sub,
                              const char *pattern, file_wanted_fn is_wanted, const void *context)
{
    OWNED char *path = path_below(folder, sub);
    struct name_below name;
    begin_below(&name, sub);
    DIR *dir = opendir(path);
    const struct dirent *d = dir == NULL ? NULL : readdir(dir);
    for (; d != NULL; d = readdir(dir)) {
        bool is_outside = set_below(&name, d) && file_pattern_is_visible(d->d_name) &&
                          !file_list_shows(name.text, pattern);
        if (is_outside && is_wanted(context, name.text, d->d_ino)) {
            file_list_add_outside(l, folder, name.text);
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
}
