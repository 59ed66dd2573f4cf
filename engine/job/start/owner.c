#include "job/start/owner.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/machine/environment.h"
#include "base/memory.h"
#include "base/text.h"

#define LINKS_MAX 40 /* as Linux follows at most */

struct user {
    uid_t uid;
    gid_t gid;
    gid_t *groups;
    int group_count;
};

static struct {
    bool is_acting;
    bool stays;
    bool is_reaching;
    struct user root;
    struct user owner;
} now;

/* --- finding the owner --- */

const char *owner_services(void)
{
    return environment_text("TIDEMILL_SERVICES", "/var/lib/tidemill");
}

static bool is_service(const char *data)
{
    struct stat services;
    struct stat above;
    OWNED char *path = text_path(data, "..");
    return stat(owner_services(), &services) == 0 && stat(path, &above) == 0 &&
           services.st_dev == above.st_dev && services.st_ino == above.st_ino;
}

/* A link belongs to the user who made it; if that is root, its target's owner counts. */
static bool stat_owned(const char *path, struct stat *s)
{
    return lstat(path, s) == 0 && (s->st_uid != 0 || stat(path, s) == 0);
}

static bool find_owned(const char *data, struct stat *found)
{
    struct stat store;
    OWNED char *path = text_path(data, "store");
    if (!stat_owned(data, found)) {
        return false;
    }
    if (stat_owned(path, &store) && (found->st_uid == 0 || !is_service(data))) {
        *found = store;
    }
    return true;
}

bool owner_find(const char *data, uid_t *uid)
{
    struct stat s;
    bool is_there = find_owned(data, &s);
    *uid = is_there ? s.st_uid : 0;
    return is_there;
}

char *owner_name(uid_t uid)
{
    const struct passwd *entry = getpwuid(uid);
    return entry != NULL ? memory_text(entry->pw_name) : text_format("%lu", (unsigned long)uid);
}

/* --- changing the user --- */

/* A user without an account, as in containers, gets the group of the owned file. */
static struct user user_of(const struct stat *owned)
{
    const struct passwd *entry = getpwuid(owned->st_uid);
    struct user u = {.uid = owned->st_uid, .gid = entry != NULL ? entry->pw_gid : owned->st_gid};
    u.groups = memory_zero(NGROUPS_MAX, sizeof *u.groups);
    u.group_count = NGROUPS_MAX;
    if (entry == NULL || getgrouplist(entry->pw_name, u.gid, u.groups, &u.group_count) < 0) {
        u.group_count = 0;
    }
    return u;
}

static struct user this_user(void)
{
    struct user u = {.uid = geteuid(), .gid = getegid()};
    u.groups = memory_zero(NGROUPS_MAX, sizeof *u.groups);
    u.group_count = getgroups(NGROUPS_MAX, u.groups);
    check(u.group_count >= 0);
    return u;
}

/* The saved user id stays root's. A change of user clears the parent-death signal, so set it
 * again. */
static bool become(const struct user *u)
{
    int signal = 0;
    (void)prctl(PR_GET_PDEATHSIG, &signal);
    bool is_done = setresuid(0, 0, 0) == 0 && setgroups((size_t)u->group_count, u->groups) == 0 &&
                   setresgid(u->gid, u->gid, u->gid) == 0 && setresuid(u->uid, u->uid, 0) == 0;
    (void)prctl(PR_SET_PDEATHSIG, signal);
    return is_done;
}

static void must_become(const struct user *u)
{
    bool is_done = become(u);
    check(is_done);
}

void owner_leave(void)
{
    if (now.is_acting && !now.stays) {
        (void)become(&now.root); /* fails only where owner_act has changed nothing */
        memory_free(now.root.groups);
        memory_free(now.owner.groups);
        now.is_acting = now.is_reaching = false;
    }
}

int owner_act(const char *data, struct error *e)
{
    struct stat owned;
    owner_leave();
    if (geteuid() != 0 || !find_owned(data, &owned) || owned.st_uid == 0) {
        return 0;
    }
    OWNED char *name = owner_name(owned.st_uid);
    now.root = this_user();
    now.owner = user_of(&owned);
    now.is_acting = true;
    int rc = 0;
    if (!become(&now.owner)) {
        rc = error_set(e, MILL_EIO,
                       "%s belongs to the user %s, and root cannot become that user here (%s); run "
                       "the command as %s",
                       data, name, strerror(errno), name);
    } else if (access(data, X_OK) != 0) {
        rc = error_set(e, MILL_EIO,
                       "root acts as the user %s, who owns %s but cannot get there (%s); go into "
                       "that folder, and use --data .",
                       name, data, strerror(errno));
    }
    if (rc != 0) {
        owner_leave();
    }
    return rc;
}

void owner_stay(void)
{
    if (now.is_acting && !now.stays) {
        owner_return();
        int rc = setresuid(now.owner.uid, now.owner.uid, now.owner.uid);
        check(rc == 0);
        now.stays = true;
    }
}

bool owner_current(uid_t *uid)
{
    if (now.is_acting && uid != NULL) {
        *uid = now.owner.uid;
    }
    return now.is_acting;
}

/* --- files that root names --- */

static bool is_owners_group(gid_t gid)
{
    bool is_in = gid == now.owner.gid;
    for (int i = 0; i < now.owner.group_count; i++) {
        is_in = is_in || now.owner.groups[i] == gid;
    }
    return is_in;
}

/* In a folder such as /tmp, nobody can replace what others have made. */
static bool may_replace(const struct stat *s)
{
    bool may_write =
        (s->st_mode & S_IWOTH) != 0 || ((s->st_mode & S_IWGRP) != 0 && is_owners_group(s->st_gid));
    return s->st_uid == now.owner.uid ||
           (S_ISDIR(s->st_mode) && may_write && (s->st_mode & S_ISVTX) == 0);
}

/* Whether the owner can change where a path leads, by replacing a component of the path or of a
 * link's target.
 * @param path  relative to `start`, unless it is absolute */
static bool may_redirect(const char *start, const char *path, int *links_left)
{
    struct stat s;
    char target[PATH_MAX];
    OWNED char *whole = path[0] == '/' ? memory_text(path) : text_path(start, path);
    for (size_t end = 1; whole[end - 1] != '\0'; end++) {
        if (whole[end] != '/' && whole[end] != '\0') {
            continue;
        }
        OWNED char *prefix = memory_copy(whole, end);
        if (lstat(prefix, &s) != 0) {
            return false; /* the rest is to be made */
        }
        ssize_t size = S_ISLNK(s.st_mode) ? readlink(prefix, target, sizeof target - 1) : 0;
        target[size > 0 ? size : 0] = '\0';
        OWNED char *folder = text_folder_of(prefix);
        if (may_replace(&s) ||
            (size > 0 && (--*links_left < 0 || may_redirect(folder, target, links_left)))) {
            return true;
        }
    }
    return false;
}

bool owner_reach(const char *path)
{
    if (!now.is_acting || now.stays) {
        return false;
    }
    int links_left = LINKS_MAX;
    must_become(&now.root);
    now.is_reaching = true;
    if (may_redirect(".", path, &links_left)) {
        owner_return();
    }
    return now.is_reaching;
}

void owner_return(void)
{
    if (now.is_reaching) {
        int why = errno;
        must_become(&now.owner);
        now.is_reaching = false;
        errno = why;
    }
}
