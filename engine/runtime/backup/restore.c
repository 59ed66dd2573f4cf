#include "runtime/backup/restore.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "job/start/backups/restore_swap.h"
#include "job/start/backups/restored.h"
#include "job/start/data_folder.h"
#include "job/start/lock_file.h"
#include "job/start/owner.h"
#include "pipeline/output/files/waiting.h"
#include "runtime/backup/bucket_fetch.h"
#include "runtime/backup/checkup.h"
#include "runtime/backup/files.h"

static int refuse_running(const char *path, struct error *e)
{
    return error_set(e, MILL_EREFUSED, "a job runs on %s, or a command uses it; stop that first",
                     path);
}

/* Refuses early, before minutes go into verifying. The final check is taking the lock. */
static int check_places(const struct restore_options *o, struct error *e)
{
    const char *const paths[] = {o->data, o->backup};
    struct disk_entry entries[2] = {0};
    for (size_t i = 0; i < (o->bucket != NULL ? 1U : 2U); i++) {
        if (lock_file_is_held(paths[i])) {
            return refuse_running(paths[i], e);
        }
        int rc = disk_stat(&disk_real, paths[i], &entries[i], e);
        if (rc != 0) {
            return rc;
        }
    }
    if (entries[0].exists && entries[0].device == entries[1].device &&
        entries[0].inode == entries[1].inode) {
        return error_set(e, MILL_EINVAL, "%s is the job's data directory itself", o->backup);
    }
    return 0;
}

/* --- the owner of the data directory --- */

/* A user without an account, as in containers, gets the group of the same number. */
static int find_user(const struct restore_options *o, uid_t *uid, gid_t *gid, struct error *e)
{
    char *end = NULL;
    const struct passwd *entry = getpwnam(o->owner);
    *uid = entry != NULL ? entry->pw_uid : (uid_t)strtoul(o->owner, &end, 10);
    *gid = entry != NULL ? entry->pw_gid : (gid_t)*uid;
    if (entry == NULL && (end == o->owner || *end != '\0')) {
        return error_set(e, MILL_EREFUSED,
                         "the job's user, %s, does not exist here. Add that user; or make %s, and "
                         "give it to the user who is to run the job",
                         o->owner, o->data);
    }
    return 0;
}

/* A directory that has a job, or that belongs to a user other than root, keeps its owner. */
static int make_directory(const struct restore_options *o, struct error *e)
{
    uid_t uid = 0;
    gid_t gid = 0;
    bool is_there = owner_find(o->data, &uid);
    bool is_given = geteuid() == 0 && o->owner != NULL && uid == 0 &&
                    data_folder_check(o->data, NULL) == MILL_EINVAL;
    int rc = is_given ? find_user(o, &uid, &gid, e) : 0;
    if (rc == 0 && !is_there) {
        mode_t mask = umask(S_IWGRP | S_IWOTH); /* the owner passes through the folders above */
        (void)umask(is_given ? S_IWGRP | S_IWOTH : mask);
        rc = disk_make_folder_safe(&disk_real, o->data, e);
        (void)umask(mask);
        (void)chmod(o->data, S_IRWXU);
    }
    if (rc == 0 && is_given && uid != 0 && lchown(o->data, uid, gid) != 0) {
        return error_set_system(e, errno, "cannot give %s to %s", o->data, o->owner);
    }
    return rc;
}

/* --- the copy --- */

static int read_backup(const struct restore_options *o, struct contents *c, struct findings *f,
                       struct error *e)
{
    int rc = checkup_backup(o->backup, f, o->progress, e);
    if (rc != 0) {
        return rc;
    }
    if (f->damaged > 0) {
        return error_set(e, MILL_ECORRUPT, "%s is damaged, so nothing is restored", o->backup);
    }
    return f->has_contents ? files_read_contents(o->backup, c, e) : files_list(o->backup, c, e);
}

static int fetch(const struct restore_options *o, const char *to, struct findings *f,
                 struct error *e)
{
    int rc = bucket_fetch(o->bucket, o->backup, to, f, o->progress, e);
    return rc == 0 && f->damaged > 0 ? error_set(e, MILL_ECORRUPT, "%s is damaged", o->backup) : rc;
}

/* A start recognises a backup by waiting/. A data directory that was set aside lacks that folder,
 * so make it. */
static int copy_in(const struct restore_options *o, struct contents *c, struct findings *f,
                   struct error *e)
{
    OWNED char *to = text_path(o->data, RESTORE_NEW);
    OWNED char *waiting = text_path(to, WAITING_FOLDER);
    struct files_copy copy = {.from = o->backup,
                              .to = to,
                              .is_restore = true,
                              .has_sums = f->has_contents,
                              .progress = o->progress};
    int rc = disk_make_folder(&disk_real, waiting, e);
    if (rc == 0) {
        rc = o->bucket != NULL ? fetch(o, to, f, e) : files_copy(&copy, c, e);
    }
    return rc == 0 && o->publishes_again ? restored_ask(to, f->store_id, f->epoch, e) : rc;
}

static int replace(const struct restore_options *o, struct contents *c, struct findings *f,
                   char **aside, struct error *e)
{
    int lock = -1;
    int rc = lock_file_take(o->data, NULL, &lock, e);
    if (rc != 0) {
        return rc == MILL_EREFUSED ? refuse_running(o->data, e) : rc;
    }
    rc = restore_swap_recover(o->data, e);
    if (rc == 0 && (rc = copy_in(o, c, f, e)) != 0) {
        (void)restore_swap_recover(o->data, NULL);
        error_prefix(e, "nothing is restored: ");
    }
    rc = rc == 0 ? restore_swap_run(o->data, aside, e) : rc;
    lock_file_release(lock, rc == 0 ? f->epoch : 0);
    return rc;
}

int restore_backup(const struct restore_options *o, struct findings *findings, char **aside,
                   struct error *e)
{
    OWNED_CONTENTS c = {.count = 0};
    *findings = (struct findings){.count = 0};
    *aside = NULL;
    int rc = check_places(o, e);
    rc = rc == 0 && o->bucket == NULL ? read_backup(o, &c, findings, e) : rc;
    rc = rc == 0 ? make_directory(o, e) : rc;
    rc = rc == 0 ? owner_act(o->data, e) : rc;
    return rc == 0 ? replace(o, &c, findings, aside, e) : rc;
}
