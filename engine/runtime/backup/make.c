#include "runtime/backup/make.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/tree.h"
#include "job/start/owner.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/published_epoch.h"
#include "runtime/backup/bucket_send.h"
#include "runtime/backup/checkup.h"
#include "runtime/backup/files.h"
#include "runtime/backup/series.h"
#include "runtime/backup/snapshot.h"
#include "runtime/control/backup.h"

struct making {
    const struct make_options *o;
    struct made *made;
    struct backup links;
    struct contents contents;
    char *place;    /* the folder that is being filled */
    char *previous; /* the job's newest backup; or NULL */
};

/* --- one backup --- */

static int take_links(struct making *m, struct error *e)
{
    char absolute[PATH_MAX];
    uid_t uid = 0;
    (void)owner_find(m->o->data, &uid);
    m->contents.owner = owner_name(uid);
    m->contents.from = memory_text(realpath(m->o->data, absolute) == NULL ? m->o->data : absolute);
    int rc = backup_ask(m->o->data, true, &m->contents.epoch, e);
    if (rc == 0 && m->o->complete != NULL) {
        rc = m->o->complete(m->o->context, m->links.folder, &m->contents.epoch, e);
    }
    m->contents.store_id = published_epoch_read_id(&disk_real, m->links.folder);
    return rc == 0 ? progress_add(m->o->progress, 0, e) : rc;
}

/* Makes a folder that only its owner may enter, if the file system has modes. */
static int make_private(const char *path, struct error *e)
{
    int rc = disk_make_folder_safe(&disk_real, path, e);
    if (rc == 0) {
        (void)chmod(path, S_IRWXU);
    }
    return rc;
}

static int copy_links(struct making *m, struct error *e)
{
    OWNED char *mark = text_path(m->place, BACKUP_UNFINISHED);
    struct files_copy copy = {.from = m->links.folder,
                              .to = m->place,
                              .previous = m->previous,
                              .progress = m->o->progress};
    files_reach(mark);
    int rc = disk_replace(&disk_real, mark, "", 0, e);
    owner_return();
    rc = rc == 0 ? files_list(m->links.folder, &m->contents, e) : rc;
    rc = rc == 0 ? files_copy(&copy, &m->contents, e) : rc;
    rc = rc == 0 ? backup_clear(&m->links, e) : rc;
    m->made->shared_bytes = copy.shared_bytes;
    files_reach(mark);
    rc = rc == 0 ? files_write_contents(m->place, &m->contents, e) : rc;
    rc = rc == 0 ? disk_remove(&disk_real, mark, e) : rc;
    rc = rc == 0 ? disk_sync_folder(&disk_real, m->place, e) : rc;
    owner_return();
    return rc;
}

static int verify(struct making *m, struct error *e)
{
    if (!m->o->verifies) {
        return 0;
    }
    files_reach(m->place);
    int rc = checkup_backup(m->place, &m->made->findings, m->o->progress, e);
    owner_return();
    if (rc == 0 && m->made->findings.damaged > 0) {
        return error_set(e, MILL_ECORRUPT,
                         "the copy is damaged. `tidemill check` tells whether %s is, too",
                         m->o->data);
    }
    return rc;
}

static int give_up(struct making *m, int rc, struct error *e)
{
    files_reach(m->place);
    (void)tree_remove(m->place, NULL);
    owner_return();
    error_prefix(e, "there is no %sbackup, and what was copied is removed: ",
                 m->o->job == NULL ? "" : "new ");
    return rc;
}

/* --- into a folder of its own --- */

/* @return 1: the path is an empty folder; 0: the path does not exist; or an error */
static int check_place(const char *path, struct error *e)
{
    struct disk_entry entry;
    files_reach(path);
    int rc = disk_stat(&disk_real, path, &entry, e);
    if (rc == 0 && entry.exists) {
        rc = entry.is_folder ? disk_has_any(&disk_real, path, e) : 1;
    }
    owner_return();
    if (rc == 1) {
        return error_set(e, MILL_EINVAL, "%s is not empty: a backup needs a new folder", path);
    }
    return rc == 0 ? entry.exists : rc;
}

static int check_apart(const struct making *m, struct error *e)
{
    struct disk_entry links;
    struct disk_entry to = {.exists = false};
    int rc = disk_stat(&disk_real, m->links.folder, &links, e);
    (void)disk_stat(&disk_real, m->o->folder, &to, NULL);
    if (rc == 0 && to.exists && to.device == links.device && to.inode == links.inode) {
        return error_set(e, MILL_EINVAL, "%s is used to make backups: name another folder",
                         m->o->folder);
    }
    return rc;
}

static int sum_moved(struct making *m, struct error *e)
{
    struct contents *c = &m->contents;
    int rc = files_list(m->place, c, e);
    progress_begin(m->o->progress, "reading", contents_bytes(c));
    for (uint32_t i = 0; i < c->count && rc == 0; i++) {
        struct stat s;
        struct contents_entry *entry = &c->entries[i];
        OWNED char *path = text_path(m->place, entry->path);
        if (!entry->is_folder) {
            rc = files_sum(m->place, entry, m->o->progress, e);
            m->made->shared_bytes += stat(path, &s) == 0 && s.st_nlink > 1 ? entry->size : 0;
        }
    }
    return rc == 0 ? files_write_contents(m->place, c, e) : rc;
}

/* Root's backup shares no file with the job: the job's user could change it. */
static int fill_place(struct making *m, struct error *e)
{
    files_reach(m->place);
    int rc = make_private(m->place, e);
    owner_return();
    if (rc == 0) {
        rc = owner_current(NULL) ? 1 : backup_move(&m->links, m->place, e);
    }
    rc = rc == 1 ? copy_links(m, e) : rc == 0 ? sum_moved(m, e) : rc;
    return rc == 0 ? verify(m, e) : rc;
}

static int make_single(struct making *m, struct error *e)
{
    int rc = data_folder_check(m->o->data, e);
    int was_there = rc == 0 ? check_place(m->o->folder, e) : rc;
    if (was_there < 0) {
        return was_there;
    }
    rc = backup_begin(&m->links, m->o->data, e);
    rc = rc == 0 ? check_apart(m, e) : rc;
    rc = rc == 0 ? take_links(m, e) : rc;
    if (rc != 0) {
        return rc;
    }
    m->place = memory_text(m->o->folder);
    rc = fill_place(m, e);
    if (rc == 0) {
        m->made->path = memory_text(m->place);
        return 0;
    }
    give_up(m, rc, e);
    if (was_there) {
        files_reach(m->place);
        (void)disk_make_folder(&disk_real, m->place, NULL);
        owner_return();
    }
    return rc;
}

/* --- into a folder of backups --- */

/* Whether `folder` is `absolute` or inside it. For a missing folder, its nearest existing parent
 * decides. */
static bool is_below(const char *folder, const char *absolute)
{
    char real[PATH_MAX];
    OWNED char *above = text_folder_of(folder);
    if (realpath(folder, real) == NULL) {
        return strcmp(above, folder) != 0 && is_below(above, absolute);
    }
    size_t size = strlen(absolute);
    return text_starts_with(real, absolute) && (real[size] == '\0' || real[size] == '/');
}

static int open_folder(const struct making *m, struct texts *names, struct error *e)
{
    struct disk_entry entry;
    const char *folder = m->o->folder;
    OWNED char *store = text_path(m->contents.from, "store");
    OWNED char *links = text_path(m->contents.from, BACKUP_FOLDER);
    if (is_below(folder, store) || is_below(folder, links)) {
        return error_set(e, MILL_EINVAL, "%s is a part of the job's data: name another folder",
                         folder);
    }
    int rc = disk_stat(&disk_real, folder, &entry, e);
    if (rc == 0 && entry.exists && !entry.is_folder) {
        return error_set(e, MILL_EINVAL, "%s is not a folder", folder);
    }
    rc = rc == 0 && !entry.exists ? make_private(folder, e) : rc;
    rc = rc == 0 ? series_sweep(folder, m->o->job, e) : rc;
    return rc == 0 ? series_list(folder, m->o->job, names, e) : rc;
}

/* Makes the backup under a hidden name, and then renames it. */
static int add_one(struct making *m, const char *name, struct error *e)
{
    OWNED char *path = text_path(m->o->folder, name);
    m->place = series_unfinished_path(m->o->folder, name);
    files_reach(m->place);
    int rc =
        mkdir(m->place, S_IRWXU) == 0 ? 0 : error_set_system(e, errno, "cannot make %s", m->place);
    int hold = rc == 0 ? series_hold(m->place) : -1;
    owner_return();
    if (rc != 0) {
        return rc;
    }
    rc = copy_links(m, e);
    rc = rc == 0 ? verify(m, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(backup_before_rename, e) : rc;
    files_reach(m->place);
    rc = rc == 0 ? disk_rename(&disk_real, m->place, path, e) : rc;
    rc = rc == 0 ? disk_sync_folder(&disk_real, m->o->folder, e) : rc;
    owner_return();
    disk_close(&disk_real, &(struct disk_file){.fd = hold});
    m->made->path = rc == 0 ? memory_text(path) : NULL;
    return rc == 0 ? FAILPOINT_RESULT(backup_after_rename, e) : give_up(m, rc, e);
}

/* Whether this user may not read a backup, as after root has copied backups to a new machine. */
static bool is_closed(const char *folder, const char *name)
{
    OWNED char *backup = text_path(folder, name);
    OWNED char *path = text_path(backup, BACKUP_CONTENTS);
    return access(path, R_OK) != 0 && errno == EACCES;
}

static void report_closed(const struct making *m, uint32_t count)
{
    if (count > 0 && m->o->keep > 0) {
        OWNED char *user = owner_name(geteuid());
        OWNED char *folder = text_shell_word(m->o->folder);
        log_warn("--keep leaves %" PRIu32 " %s alone that the user %s may not read. If everything "
                 "in that folder is this job's: sudo chown -R %s %s",
                 count, count == 1 ? "backup" : "backups", user, user, folder);
    }
}

/* @param names  of the earlier backups; the names of other jobs' backups are taken out */
static void keep_ours(struct making *m, struct texts *names)
{
    uint32_t count = 0;
    uint32_t closed = 0;
    for (uint32_t i = 0; i < names->count; i++) {
        char *path = series_path_if_ours(m->o->folder, names->items[i], m->contents.store_id);
        if (path == NULL) {
            closed += is_closed(m->o->folder, names->items[i]);
            memory_free(names->items[i]);
            continue;
        }
        memory_free(m->previous);
        m->previous = path;
        names->items[count++] = names->items[i];
    }
    m->made->others = names->count - count - closed;
    report_closed(m, closed);
    names->count = count;
}

/* Checks each backup again: somebody may have started a job on it meanwhile. */
static int remove_old(struct making *m, const struct texts *names, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; m->o->keep > 0 && names->count - i >= m->o->keep && rc == 0; i++) {
        OWNED char *path = series_path_if_ours(m->o->folder, names->items[i], m->contents.store_id);
        rc = path == NULL ? 0 : series_remove(m->o->folder, names->items[i], e);
        m->made->removed += path != NULL && rc == 0;
    }
    return rc == 0 ? 0 : error_prefix(e, "an old backup cannot be removed: ");
}

static int begin_in_series(struct making *m, struct error *e)
{
    int rc = snapshot_begin(&m->links, m->o->data, m->o->progress, e);
    rc = rc == 0 ? take_links(m, e) : rc;
    if (rc == 0 && m->contents.epoch == 0) { /* the newest backup would be empty */
        return error_set(e, MILL_EREFUSED,
                         "%s has committed no batch, so there is nothing to back up. If the job "
                         "has lost its data, bring that back with `tidemill restore`",
                         m->o->data);
    }
    return rc;
}

static int make_in_series(struct making *m, struct error *e)
{
    OWNED_TEXTS names = {NULL, 0};
    OWNED char *inside = text_path(m->o->folder, ".");
    int rc = begin_in_series(m, e);
    files_reach(inside);
    rc = rc == 0 ? open_folder(m, &names, e) : rc;
    OWNED char *name = series_next_name(m->o->job, &names, time(NULL));
    keep_ours(m, &names);
    owner_return();
    rc = rc == 0 ? add_one(m, name, e) : rc;
    files_reach(inside);
    rc = rc == 0 ? remove_old(m, &names, e) : rc;
    owner_return();
    return rc;
}

/* --- into a folder of backups on S3 --- */

/* To verify, the links are checked, and the slabs compared with them. That needs no second copy.
 */
static int make_in_bucket(struct making *m, struct error *e)
{
    const struct make_options *o = m->o;
    int rc = begin_in_series(m, e);
    rc = rc == 0 ? files_list(m->links.folder, &m->contents, e) : rc;
    if (rc == 0 && o->verifies) {
        rc = checkup_links(m->links.folder, &m->made->findings, o->progress, e);
    }
    if (rc == 0 && m->made->findings.damaged > 0) {
        return error_set(
            e, MILL_ECORRUPT,
            "there is no new backup: %s is damaged. `tidemill check` tells how to go on", o->data);
    }
    struct bucket_send send = {.bucket = o->bucket,
                               .job = o->job,
                               .from = m->links.folder,
                               .keep = o->keep,
                               .verifies = o->verifies,
                               .progress = o->progress};
    rc = rc == 0 ? bucket_send_backup(&send, &m->contents, e) : rc;
    m->made->path = send.url;
    m->made->shared_bytes = send.shared_bytes;
    m->made->removed = send.removed;
    m->made->others = send.others;
    return rc;
}

int make_backup(const struct make_options *o, struct made *made, struct error *e)
{
    *made = (struct made){.path = NULL};
    struct making m = {.o = o, .made = made, .links = {.lock = -1}};
    progress_begin(o->progress, "copying", 0);
    int rc = o->job == NULL      ? make_single(&m, e)
             : o->bucket != NULL ? make_in_bucket(&m, e)
                                 : make_in_series(&m, e);
    made->epoch = m.contents.epoch;
    made->bytes = contents_bytes(&m.contents);
    backup_end(&m.links);
    contents_deinit(&m.contents);
    memory_free(m.place);
    memory_free(m.previous);
    return rc;
}

void made_deinit(struct made *m)
{
    memory_free(m->path);
    findings_deinit(&m->findings);
}
