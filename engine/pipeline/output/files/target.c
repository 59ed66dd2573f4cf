#include "pipeline/output/files/target.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/hex.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/output/files/folder_lock.h"
#include "pipeline/output/files/target_internal.h"
#include "pipeline/state/meta.h"

/* The first 8 hex digits of a store's id. */
static void name_store(uint64_t store_id, char store8[STORE8_BYTES + 1])
{
    snprintf(store8, STORE8_BYTES + 1, "%08" PRIx32, (uint32_t)(store_id >> 32));
}

struct target target_of(const struct disk *disk, const char *folder, uint64_t store_id)
{
    struct target t = {.disk = disk, .folder = memory_text(folder), .store_id = store_id};
    name_store(store_id, t.store8);
    OWNED char *hidden = text_format(HIDDEN_PREFIX "%s", t.store8);
    t.hidden = text_path(folder, hidden);
    return t;
}

void target_deinit(struct target *t)
{
    folder_lock_release(t->lock);
    memory_free(t->folder);
    memory_free(t->hidden);
    *t = (struct target){0};
}

char *target_hidden_path(const struct target *t, const char *name)
{
    return text_path(t->hidden, name);
}

char *target_linked_extension(const struct target *t, const char *extension, uint64_t bytes)
{
    if (t->link.number == 0) {
        return memory_text(extension);
    }
    return text_format("after%" PRIu64 ".size%" PRIu64 ".%s", t->link.after, bytes, extension);
}

bool target_parse_link(const char *name, uint64_t *after, uint64_t *bytes)
{
    const char *link = strstr(name, ".after");
    if (link == NULL) {
        return false;
    }
    char *rest = NULL;
    *after = strtoull(link + strlen(".after"), &rest, 10);
    *bytes = text_starts_with(rest, ".size") ? strtoull(rest + strlen(".size"), NULL, 10) : 0;
    return *bytes > 0;
}

void target_part_name(const struct target *t, uint64_t epoch, uint32_t seq, const char *extension,
                      char name[PART_NAME_MAX])
{
    snprintf(name, PART_NAME_MAX, "part-%s-%010" PRIu64 "-%04" PRIu32 ".%s", t->store8,
             t->link.number > 0 ? t->link.number : epoch, seq, extension);
}

bool target_parse_part(const char *name, char store8[STORE8_BYTES + 1], uint64_t *epoch)
{
    if (!text_starts_with(name, "part-") || strspn(name + 5, HEX_DIGITS) != STORE8_BYTES ||
        name[5 + STORE8_BYTES] != '-') {
        return false;
    }
    const char *number = name + 5 + STORE8_BYTES + 1;
    char *end = NULL;
    *epoch = strtoull(number, &end, 10);
    memcpy(store8, name + 5, STORE8_BYTES);
    store8[STORE8_BYTES] = '\0';
    return end > number && *end == '-';
}

/* A copy of the store may have claimed the folder before. Then its mark stays. */
static int write_store_file(struct target *t, struct error *e)
{
    char id[STORE_ID_BYTES + 2];
    snprintf(id, sizeof id, "%016" PRIx64 "\n", t->store_id);
    OWNED char *path = target_hidden_path(t, STORE_FILE);
    OWNED_BUFFER old = {.max = STORE_BYTES_MAX};
    int rc = disk_read(t->disk, path, &old, e);
    if (rc == 0 && slice_starts_with(buffer_slice(&old), id)) {
        return disk_replace(t->disk, path, old.data, old.size, e);
    }
    bool is_free = rc == 0 || rc == MILL_ENOENT || rc == MILL_ELIMIT;
    return is_free ? disk_replace(t->disk, path, id, strlen(id), e) : rc;
}

int target_read_store_file(const struct disk *disk, const char *hidden, uint64_t *id,
                           struct error *e)
{
    OWNED char *path = text_path(hidden, STORE_FILE);
    OWNED_BUFFER text = {.max = STORE_BYTES_MAX};
    int rc = disk_read(disk, path, &text, e);
    char *end = NULL;
    if (rc == 0 && buffer_append_byte(&text, 0) == 0) {
        *id = strtoull(text.data, &end, 16);
        if (end != text.data + STORE_ID_BYTES) {
            rc = error_set(e, MILL_EREFUSED, "%s does not hold a data directory's id", path);
        }
    }
    return rc;
}

int target_check(const struct target *t, struct error *e)
{
    uint64_t id = 0;
    int rc = target_read_store_file(t->disk, t->hidden, &id, e);
    if (rc == MILL_ENOENT || rc == MILL_EREFUSED || (rc == 0 && id != t->store_id)) {
        const char *what = rc == 0               ? "from another data directory"
                           : rc == MILL_EREFUSED ? "not valid"
                                                 : "missing";
        return error_set(e, MILL_EREFUSED,
                         "%s: this job has written here, but %s/" STORE_FILE
                         " is %s; not mounted? Restore the folder, or choose: --assume-published "
                         "%s or --publish-again %s. With remote = true, to_files waits for a "
                         "folder that is unavailable",
                         t->folder, t->hidden, what, t->folder, t->folder);
    }
    return rc;
}

int target_explain(const struct target *t, int rc, struct error *e)
{
    struct error why;
    if (rc != MILL_ENOENT || target_check(t, &why) != MILL_EREFUSED) {
        return rc;
    }
    if (e != NULL) {
        *e = why;
    }
    return MILL_EREFUSED;
}

#define RESTORE_ADVICE                                                                             \
    "If this job has lost its data directory, `tidemill restore` puts a backup in its place"

struct scan {
    const struct target *t;
    uint64_t epoch;
    struct error *e;
    const char *prefix; /* of folders of batches */
    uint64_t newest;    /* the newest epoch among this store's part files */
    const char *folder; /* the folder being listed, in a scan of partitions */
};

/* A store that is older than its results would use their names again for other rows. */
static int refuse_later(const struct scan *scan)
{
    const char *folder = scan->t->folder;
    return error_set(scan->e, MILL_EREFUSED,
                     "%s has results up to batch %" PRIu64
                     ", but the data directory ends at batch %" PRIu64
                     ": it is older than its results, as a backup is. Restore the newer data "
                     "directory; or go on with --publish-again %s, which removes the newer results "
                     "to compute them again, or sets them aside if the job may not repeat them; "
                     "or start over with --fresh, which removes all results",
                     folder, scan->newest, scan->epoch, folder);
}

static bool is_adopted(const struct target *t, const char *store8)
{
    return t->adoption != NULL && adoption_takes(t->adoption, store8);
}

uint64_t target_own_epoch(const struct target *t, const char *name)
{
    char store8[STORE8_BYTES + 1];
    uint64_t epoch = 0;
    return target_parse_part(name, store8, &epoch) && strcmp(store8, t->store8) == 0 ? epoch : 0;
}

int target_is_hidden_name(void *context, const char *name)
{
    (void)context;
    return text_starts_with(name, HIDDEN_PREFIX);
}

static int refuse_foreign(void *context, const char *name)
{
    struct scan *scan = context;
    char store8[STORE8_BYTES + 1];
    uint64_t epoch = 0;
    if (text_starts_with(name, HIDDEN_PREFIX) && strcmp(name, REMOTE_HIDDEN_FOLDER) != 0 &&
        strcmp(name + strlen(HIDDEN_PREFIX), scan->t->store8) != 0 &&
        !is_adopted(scan->t, name + strlen(HIDDEN_PREFIX))) {
        return error_set(scan->e, MILL_EREFUSED,
                         "%s: a job with another data directory writes here (%s); give this job "
                         "another folder, or take it over with --adopt %s. " RESTORE_ADVICE,
                         scan->t->folder, name, scan->t->folder);
    }
    if (!target_parse_part(name, store8, &epoch)) {
        return 0;
    }
    bool is_ours = strcmp(store8, scan->t->store8) == 0;
    if (!is_ours && is_adopted(scan->t, store8)) {
        return 0;
    }
    if (!is_ours) {
        return error_set(
            scan->e, MILL_EREFUSED,
            "%s holds parts from another data directory (%s), which was deleted or is elsewhere; "
            "give this job an empty folder, or take it over with --adopt %s. " RESTORE_ADVICE,
            scan->t->folder, name, scan->t->folder);
    }
    scan->newest = epoch > scan->newest ? epoch : scan->newest;
    return 0;
}

/* Skips a partition with its own hidden folder: that is the target of another output. */
static int scan_partition(void *context, const char *name)
{
    struct scan inner = *(const struct scan *)context;
    if (strchr(name, '=') == NULL) {
        return refuse_foreign(&inner, name);
    }
    OWNED char *path = text_path(inner.folder, name);
    inner.folder = path;
    if (disk_list(inner.t->disk, path, target_is_hidden_name, NULL, NULL) != 0) {
        return 0;
    }
    return disk_list(inner.t->disk, path, scan_partition, &inner, inner.e);
}

/* There may be many partitions, so target_open scans them only before a claim. Later it relies on
 * the folder's mark. */
int target_find_others(const struct target *t, struct error *e)
{
    struct scan scan = {.t = t, .e = e, .folder = t->folder};
    int rc = disk_list(t->disk, t->folder, scan_partition, &scan, e);
    return rc == MILL_ENOENT ? 0 : rc;
}

/* "prefix-TIME" or "prefix-TIME.suffix" */
static bool is_batch_of(const char *name, const char *prefix)
{
    size_t size = strlen(prefix);
    size_t digits = strncmp(name, prefix, size) == 0 && name[size] == '-'
                        ? strspn(name + size + 1, "0123456789")
                        : 0;
    return digits > 0 && (name[size + 1 + digits] == '\0' || name[size + 1 + digits] == '.');
}

static int scan_batch(void *context, const char *name)
{
    struct scan *scan = context;
    if (!is_batch_of(name, scan->prefix)) {
        return 0;
    }
    struct disk_entry entry;
    OWNED char *batch = text_path(scan->t->folder, name);
    int rc = disk_stat(scan->t->disk, batch, &entry, scan->e);
    if (rc != 0 || !entry.is_folder) {
        return rc;
    }
    FOR_EACH_FILE (file, scan->t->disk, batch, &rc, scan->e) {
        uint64_t epoch = target_own_epoch(scan->t, file.name);
        scan->newest = epoch > scan->newest ? epoch : scan->newest;
    }
    return rc == MILL_ENOENT ? 0 : rc; /* it was removed meanwhile */
}

static int claim(struct target *t, struct error *e)
{
    int rc = disk_make_folder(t->disk, t->hidden, e);
    rc = rc == 0 ? write_store_file(t, e) : rc;
    rc = rc == 0 ? disk_sync_folder(t->disk, t->folder, e) : rc;
    return rc == 0 ? FAILPOINT_RESULT(marker_after_sync, e) : rc;
}

/* What META says about the folder. */
enum noted { NOTED_NOTHING = 0, NOTED_CLAIMING = 1, NOTED_CLAIMED = 2 };

static const char *const note_texts[] = {NULL, "claiming", "claimed"};

/* @return an enum noted, or an error */
static int read_note(const struct target *t, struct store *store, struct error *e)
{
    OWNED_BUFFER value = {.max = 64};
    int rc = meta_find_named(store, META_FOLDER, t->folder, &value, e);
    if (rc != 1) {
        return rc == 0 ? NOTED_NOTHING : rc;
    }
    return slice_is(buffer_slice(&value), note_texts[NOTED_CLAIMING]) ? NOTED_CLAIMING
                                                                      : NOTED_CLAIMED;
}

static void note_into(const struct target *t, struct store_batch *batch, enum noted noted)
{
    meta_put_named(batch, META_FOLDER, t->folder, slice_of(note_texts[noted]));
}

static int note(const struct target *t, struct store *store, enum noted noted, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    note_into(t, batch, noted);
    return store_write(store, batch, true, e);
}

void target_note_into(const struct target *t, struct store_batch *batch)
{
    note_into(t, batch, NOTED_CLAIMING);
}

int target_each(struct store *store, target_fn fn, void *context, struct error *e)
{
    int rc = 0;
    FOR_EACH_META (m, store, META_FOLDER, &rc, e) {
        OWNED char *folder = memory_copy(m.suffix.data, m.suffix.size);
        rc = fn(context, folder);
    }
    return rc;
}

static int refuse_others(const struct target *t, uint64_t epoch, const char *prefix,
                         struct error *e)
{
    struct scan scan = {.t = t, .epoch = epoch, .e = e, .prefix = prefix};
    int rc = disk_list(t->disk, t->folder, prefix == NULL ? refuse_foreign : scan_batch, &scan, e);
    rc = rc == MILL_ENOENT ? 0 : rc;
    return rc == 0 && scan.newest > epoch ? refuse_later(&scan) : rc;
}

/* The first note lets --fresh find a folder whose claim was interrupted. Only after the second note
 * does a missing STORE mean that the folder was replaced. */
int target_claim(struct target *t, struct store *store, struct error *e)
{
    int rc = store == NULL ? 0 : note(t, store, NOTED_CLAIMING, e);
    rc = rc == 0 ? disk_make_folder_safe(t->disk, t->folder, e) : rc;
    rc = rc == 0 ? claim(t, e) : rc;
    return rc == 0 && store != NULL ? note(t, store, NOTED_CLAIMED, e) : rc;
}

int target_open(struct target *t, struct store *store, uint64_t epoch, const char *prefix,
                struct error *e)
{
    int noted = store == NULL ? NOTED_NOTHING : read_note(t, store, e);
    if (noted < 0) {
        return noted;
    }
    int rc = noted == NOTED_CLAIMED ? target_check(t, e) : 0;
    rc = rc == 0 ? refuse_others(t, epoch, prefix, e) : rc;
    rc = rc == 0 && noted != NOTED_CLAIMED && prefix == NULL ? target_find_others(t, e) : rc;
    return rc == 0 && noted != NOTED_CLAIMED ? target_claim(t, store, e) : rc;
}

int target_clean_up(struct target *t, target_keep_fn keep, void *context, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, t->disk, t->hidden, &rc, e) {
        if (strcmp(file.name, STORE_FILE) != 0 && !keep(context, file.name)) {
            rc = disk_remove(t->disk, file.path, e);
        }
    }
    return rc != 0 ? rc : FAILPOINT_RESULT(open_after_sweep, e);
}
