#include "job/past/repaired.h"

#include <inttypes.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "job/past/past.h"
#include "job/past/rebuilt.h"
#include "job/start/data_open.h"
#include "job/start/store_swap.h"
#include "pipeline/data/lines.h"
#include "pipeline/format/letters/letter.h"
#include "pipeline/output/files/target.h"
#include "pipeline/output/manifest.h"
#include "pipeline/state/meta.h"

int repaired_read(struct store *store, struct repaired *r, struct error *e)
{
    OWNED_BUFFER value = {.max = sizeof *r};
    *r = (struct repaired){0};
    int rc = meta_find(store, meta_key(META_LAST_REPAIR), &value, e);
    if (rc == 1 && value.size == sizeof *r) {
        *r = (struct repaired){bytes_get_u64(value.data), bytes_get_u64(value.data + 8)};
    }
    return rc == 1 ? 0 : rc;
}

void repaired_put(struct store_batch *batch, struct repaired r)
{
    char value[sizeof r];
    bytes_put_u64(value, r.batch);
    bytes_put_u64(value + 8, r.first);
    meta_put(batch, meta_key(META_LAST_REPAIR), (struct slice){value, sizeof value});
}

struct row_letters {
    struct lines lines;
    struct buffer kept;
};

static int find_row_letters(void *context, struct slice bytes, struct error *e)
{
    struct row_letters *l = context;
    l->lines.piece = bytes;
    for (struct slice line; lines_next(&l->lines, &line) == 1;) {
        if (letter_has_row(line) && buffer_append(&l->kept, line.data, line.size + 1) != 0) {
            return error_set(e, MILL_ELIMIT, "a file of dead letters is too large");
        }
    }
    return 0;
}

static void warn_of_row_letters(const char *path)
{
    log_warn_once(
        "letters of rows",
        "the repair leaves the dead letters of rows that did not fit their columns, as in %s. "
        "Remove those whose rows it has corrected, or a retry may write them again",
        path);
}

/* The fork has not written the letters of rows again (job/epoch/retry/misfits.h), so keep them in a
 * file of their own. */
static int keep_row_letters(const struct disk *disk, const char *from, const char *to,
                            struct error *e)
{
    struct row_letters l = {.lines = {.held = {.max = UINT32_MAX}}, .kept = {.max = UINT32_MAX}};
    int rc = file_pieces_each(disk, from, find_row_letters, &l, e);
    if (rc == 0 && l.kept.size > 0) {
        rc = disk_replace(disk, to, l.kept.data, l.kept.size, e);
        warn_of_row_letters(to);
    }
    buffer_deinit(&l.lines.held);
    buffer_deinit(&l.kept);
    return rc == MILL_ENOENT ? 0 : rc;
}

static int remove_part_file(const struct target *target, const char *name, uint64_t first,
                            struct error *e)
{
    char store8[STORE8_BYTES + 1];
    uint64_t epoch = 0;
    if (!target_parse_part(name, store8, &epoch) || epoch < first ||
        strcmp(store8, target->store8) != 0) {
        return 0;
    }
    OWNED char *path = text_path(target->folder, name);
    char kept_name[PART_NAME_MAX];
    target_part_name(target, epoch, 1, "json", kept_name);
    if (text_starts_with(name, kept_name)) {
        warn_of_row_letters(path);
        return 0;
    }
    OWNED char *kept = text_path(target->folder, kept_name);
    int rc = keep_row_letters(target->disk, path, kept, e);
    return rc == 0 ? disk_remove(target->disk, path, e) : rc;
}

/* The new files are linked, not moved, so that this step can be repeated. */
static int replace_part_files(const struct data_folder *d, const char *name, uint64_t first,
                              struct error *e)
{
    OWNED char *from = text_format("%s/" STORE_SWAP_FOLDER "/%s", d->path, name);
    OWNED char *to = text_path(d->path, name);
    OWNED_TARGET target = target_of(&d->disk, to, d->store_id);
    int rc = 0;
    FOR_EACH_FILE (file, &d->disk, to, &rc, e) {
        rc = remove_part_file(&target, file.name, first, e);
    }
    if (rc == MILL_ENOENT) { /* the script keeps no late records */
        return 0;
    }
    rc = rc == 0 ? FAILPOINT_RESULT(repair_after_removal, e) : rc;
    rc = rc == 0 ? tree_link(from, to, e) : rc;
    return rc == 0 ? disk_sync_folder(&d->disk, to, e) : rc;
}

char *repaired_list_path(const char *data_path, uint64_t batch)
{
    return text_format("%s/repairs/%" PRIu64 ".jsonl", data_path, batch);
}

static int keep_list(const struct data_folder *d, uint64_t batch, struct error *e)
{
    struct disk_entry entry;
    OWNED char *from = text_path(d->path, STORE_SWAP_FOLDER "/" REPAIRED_LIST);
    OWNED char *to = repaired_list_path(d->path, batch);
    OWNED char *folder = text_folder_of(to);
    int rc = disk_stat(&d->disk, from, &entry, e);
    if (rc != 0 || !entry.exists) {
        return rc;
    }
    rc = disk_make_folder_safe(&d->disk, folder, e);
    rc = rc == 0 ? disk_rename(&d->disk, from, to, e) : rc;
    return rc == 0 ? disk_sync_folder(&d->disk, folder, e) : rc;
}

static int put_in_place(struct data_folder *d, struct repaired r, struct error *e)
{
    struct error why;
    OWNED char *folder = text_path(d->path, STORE_SWAP_FOLDER);
    bool is_rebuild = rebuilt_is_waiting(d);
    int rc = is_rebuild ? rebuilt_replace_letters(d, r.first, e)
                        : replace_part_files(d, "dead_letters", r.first, e);
    rc = rc == 0 && !is_rebuild ? replace_part_files(d, "late", r.first, e) : rc;
    rc = rc == 0 ? keep_list(d, r.batch, e) : rc;
    if (rc == 0 &&
        (is_rebuild ? rebuilt_add_note(d, &why) : past_splice(d->path, folder, &why)) != 0) {
        log_warn("the %s has taken effect, but the past before it is dropped: %s",
                 is_rebuild ? "rebuild" : "repair", why.message);
    }
    return rc;
}

/* If --fresh has run since the decision, the store knows no repair. */
int repaired_finish(struct data_folder *d, const char *to, struct error *e)
{
    if (d->in_memory || !store_swap_is_decided(&d->disk, d->path)) {
        return 0;
    }
    struct repaired r;
    int rc = repaired_read(d->store, &r, e);
    bool is_due = r.batch > 0 && r.batch == d->last.number;
    rc = rc == 0 && is_due ? put_in_place(d, r, e) : rc;
    return rc == 0 ? store_swap_end(d, to, e) : rc;
}

int repaired_finish_stopped(const char *data_path, struct error *e)
{
    if (!store_swap_is_decided(&disk_real, data_path)) {
        return 0;
    }
    struct data_folder d;
    int rc = data_folder_open_existing(&d, data_path, e);
    if (rc == 0) {
        rc = repaired_finish(&d, NULL, e);
        data_folder_close(&d);
        return rc;
    }
    return rc == MILL_EREFUSED ? 0 : rc;
}
