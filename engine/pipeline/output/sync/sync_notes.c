#include "pipeline/output/sync/sync_notes.h"

#include <inttypes.h>
#include <string.h>

#include "base/lock.h"
#include "base/text.h"
#include "pipeline/output/row_view.h"

#define DUE_BYTES  20
#define BACK_BYTES 16

/* Keeps a file in step with sync_notes.reasons. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static char *note_path(const struct sync_notes *n, const char *ending)
{
    const char *target = n->output->graph->target;
    return text_format("%s/used/%016" PRIx64 ".%s", n->output->env->data_folder,
                       hash_bytes(target, strlen(target)), ending);
}

/* @return false: there is no note of exactly this size */
static bool read_note(const struct sync_notes *n, const char *ending, char *bytes, size_t size)
{
    OWNED char *path = note_path(n, ending);
    OWNED_BUFFER found = {.max = size};
    if (disk_read(n->output->env->disk, path, &found, NULL) != 0 || found.size != size) {
        return false;
    }
    memcpy(bytes, found.data, size);
    return true;
}

/* @param bytes  empty: remove the note */
static int write_note(const struct sync_notes *n, const char *ending, struct slice bytes,
                      struct error *e)
{
    const struct disk *disk = n->output->env->disk;
    OWNED char *path = note_path(n, ending);
    OWNED char *folder = text_folder_of(path);
    int rc = disk_make_folder_safe(disk, folder, e);
    if (rc != 0 || bytes.size > 0) {
        return rc == 0 ? disk_replace(disk, path, bytes.data, bytes.size, e) : rc;
    }
    rc = disk_remove(disk, path, e);
    return rc == 0 ? disk_sync_folder(disk, folder, e) : rc;
}

static void read_reasons(struct sync_notes *n, const struct output *o)
{
    char bytes[DUE_BYTES];
    n->output = o;
    if (read_note(n, "due", bytes, sizeof bytes) && bytes_get_u64(bytes) == o->env->store_id) {
        n->reasons = bytes_get_u32(bytes + sizeof(uint64_t));
        n->dropped_rows = bytes_get_u64(bytes + DUE_BYTES - sizeof(uint64_t));
    }
}

static bool has_address(const struct sync_notes *n, const char *ending)
{
    char bytes[sizeof n->address];
    return read_note(n, ending, bytes, sizeof bytes) && bytes_get_u64(bytes) == n->address;
}

static int put_address(const struct sync_notes *n, const char *ending, bool has, struct error *e)
{
    char bytes[sizeof n->address];
    bytes_put_u64(bytes, n->address);
    return write_note(n, ending, (struct slice){bytes, has ? sizeof bytes : 0}, e);
}

static uint64_t read_restored_epoch(const struct sync_notes *n)
{
    char bytes[BACK_BYTES];
    bool is_ours = read_note(n, "back", bytes, sizeof bytes) &&
                   bytes_get_u64(bytes) == n->output->env->store_id;
    return is_ours ? bytes_get_u64(bytes + sizeof(uint64_t)) : 0;
}

void sync_notes_open(struct sync_notes *n, const struct output *o, uint64_t address)
{
    if (o->graph->current.count > 0 && row_view_replaces_rows(o->graph)) {
        n->address = address;
        read_reasons(n, o);
        n->restored_epoch = read_restored_epoch(n);
        n->is_full = has_address(n, "full");
    }
}

static int write_reasons(struct sync_notes *n, unsigned reasons, struct error *e)
{
    char bytes[DUE_BYTES];
    bytes_put_u64(bytes, n->output->env->store_id);
    bytes_put_u32(bytes + sizeof(uint64_t), reasons);
    bytes_put_u64(bytes + DUE_BYTES - sizeof(uint64_t), n->dropped_rows);
    bool is_empty = reasons == 0 && n->dropped_rows == 0;
    int rc = write_note(n, "due", (struct slice){bytes, is_empty ? 0 : sizeof bytes}, e);
    if (rc == 0) {
        n->reasons = reasons;
        n->is_told = n->is_told && (reasons & SYNC_DUE) != 0;
    }
    return rc;
}

static int change_reasons(struct sync_notes *n, unsigned added, unsigned removed, struct error *e)
{
    LOCKED(&lock);
    unsigned reasons = (n->reasons | added) & ~removed;
    return n->output == NULL || reasons == n->reasons ? 0 : write_reasons(n, reasons, e);
}

/* While the reason stands, the count waits for the write that removes it. */
int sync_notes_count_dropped(struct sync_notes *n, uint64_t dropped_rows, struct error *e)
{
    LOCKED(&lock);
    bool is_news = dropped_rows > n->dropped_rows && (n->reasons & SYNC_SKIPPED) == 0;
    n->dropped_rows = dropped_rows;
    return is_news ? write_reasons(n, n->reasons | SYNC_SKIPPED, e) : 0;
}

int sync_notes_add_skipped(const struct output_env *env, const char *target, struct error *e)
{
    struct sync_notes n = {.output = NULL};
    struct graph_output graph = {.target = target};
    struct output unopened = {.env = env, .graph = &graph};
    read_reasons(&n, &unopened);
    return sync_notes_add(&n, SYNC_SKIPPED, e);
}

int sync_notes_add(struct sync_notes *n, unsigned reasons, struct error *e)
{
    return change_reasons(n, reasons, 0, e);
}

int sync_notes_add_restored(struct sync_notes *n, struct error *e)
{
    if (n->output == NULL) {
        return 0;
    }
    char bytes[BACK_BYTES];
    n->restored_epoch = n->output->env->epoch;
    bytes_put_u64(bytes, n->output->env->store_id);
    bytes_put_u64(bytes + sizeof(uint64_t), n->restored_epoch);
    int rc = write_note(n, "back", (struct slice){bytes, sizeof bytes}, e);
    return rc == 0 ? sync_notes_add(n, SYNC_RESTORED, e) : rc;
}

int sync_notes_remove(struct sync_notes *n, unsigned reasons, struct error *e)
{
    return change_reasons(n, 0, reasons, e);
}

bool sync_notes_is_made(const struct sync_notes *n)
{
    return n->output != NULL && has_address(n, "made");
}

int sync_notes_put_made(const struct sync_notes *n, bool is_made, struct error *e)
{
    bool is_known = n->output == NULL || is_made == sync_notes_is_made(n);
    return is_known ? 0 : put_address(n, "made", is_made, e);
}

int sync_notes_put_full(struct sync_notes *n, bool is_full, struct error *e)
{
    bool is_known = is_full == n->is_full;
    n->is_full = is_full;
    return is_known ? 0 : put_address(n, "full", is_full, e);
}

static const char *first_cause(unsigned reasons)
{
    static const struct {
        unsigned reasons;
        const char *text;
    } causes[] = {
        {SYNC_RESTORED | SYNC_OLDER, "the job or the target comes from a backup"},
        {SYNC_FRESH, "it has rows from another data directory, or of a state that was reset"},
        {SYNC_LOST, "it has lost rows"},
        {SYNC_SKIPPED, "rows that waited for it were dropped"},
        {SYNC_NEW, "the output is new, and gets a row only when that changes"},
        {SYNC_EDITED | SYNC_NEW_VALUES,
         "the output, or a step such as filter or map_values before it, was edited, and a row "
         "stays as it is until it changes"},
        {SYNC_RETURNED, "the output was missing from an earlier script"},
    };
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++) {
        if ((causes[i].reasons & reasons) != 0) {
            return causes[i].text;
        }
    }
    return NULL;
}

char *sync_notes_trouble(const struct sync_notes *n)
{
    unsigned reasons = n->reasons;
    const char *cause = n->is_told ? first_cause(reasons) : NULL;
    if (cause == NULL && (reasons & SYNC_LEFT_OVER) == 0) {
        return NULL;
    }
    const char *target = n->output->graph->target;
    OWNED char *job = text_shell_word(n->output->env->job_name);
    OWNED char *word = text_shell_word(target);
    if (cause != NULL) {
        return text_format("%s may differ from the job's rows: %s. `tidemill sync %s %s` makes "
                           "them equal",
                           target, cause, job, word);
    }
    if ((reasons & SYNC_HAS_EXTRA) != 0) {
        return text_format("%s has rows that the job does not have. `tidemill sync %s %s --check` "
                           "lists them, and --delete deletes them. If other programs write there, "
                           "give the output owns = false",
                           target, job, word);
    }
    if ((reasons & SYNC_UNJUDGED) != 0) {
        return text_format("%s has all rows of the job, but may also have stale ones, which a sync "
                           "cannot tell from final rows or from those of other writers. Delete "
                           "those yourself, or give the output a new, empty target; then run "
                           "`tidemill sync %s %s`",
                           target, job, word);
    }
    if (settings_flag(&n->output->graph->settings, "has_readers")) {
        return text_format("%s has all rows of the job, but its readers may also keep rows from "
                           "after a backup. To be sure, write to a new folder or topic, and start "
                           "them with --fresh. `tidemill sync %s %s` ends this warning",
                           target, job, word);
    }
    return text_format("%s has all rows of the job, but cannot be read back, so it may also have "
                       "keys from after the backup or from another data directory. Delete those "
                       "yourself%s; then run `tidemill sync %s %s`",
                       target, output_has_finals(n->output->graph) ? "" : ", or empty it", job,
                       word);
}
