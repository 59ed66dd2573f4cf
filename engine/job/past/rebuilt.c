#include "job/past/rebuilt.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/failpoint.h"
#include "base/hash.h"
#include "base/text.h"
#include "job/past/blob.h"
#include "job/past/checkpoint.h"
#include "job/past/journal.h"
#include "job/past/script.h"
#include "job/start/store_swap.h"
#include "pipeline/data/sort.h"
#include "pipeline/format/letters/letter.h"
#include "pipeline/output/files/target.h"

#define ROWS_BYTES_MAX (128 * MIB) /* of one output; more is not kept in the past */

static char *path_of(const struct data_folder *d, const char *name)
{
    return text_format("%s/" STORE_SWAP_FOLDER "/%s", d->path, name);
}

int rebuilt_prepare(const struct job *job, struct past_batch *note, struct error *e)
{
    OWNED_BUFFER script = {.max = PAST_RECORD_BYTES_MAX};
    OWNED_BUFFER record = {.max = PAST_RECORD_BYTES_MAX};
    OWNED char *script_path = path_of(job->data, "script");
    OWNED char *note_path = path_of(job->data, "note");
    OWNED_PAST_BATCH none;
    past_batch_init(&none);
    int rc = past_script_encode(job, &script);
    note->script = hash_bytes(script.data, script.size);
    rc = rc == 0 ? past_batch_encode(note, &none, &record) : rc;
    rc = rc == 0 ? disk_replace(&disk_real, script_path, script.data, script.size, e)
                 : error_set(e, rc, "the script and its modules are too large to be stored");
    return rc == 0 ? disk_replace(&disk_real, note_path, record.data, record.size, e) : rc;
}

bool rebuilt_is_waiting(const struct data_folder *d)
{
    OWNED char *path = path_of(d, "note");
    return access(path, F_OK) == 0;
}

/* --- dead letters --- */

struct letters {
    const struct data_folder *data;
    struct buffer text; /* all lines that were read */
    uint64_t *hashes;   /* of the lines to remove; sorted */
    uint32_t count;
    uint32_t capacity;
    uint64_t first;
    struct error *e;
};

static int read_folder(struct letters *l, const char *name)
{
    OWNED char *folder = path_of(l->data, name);
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, folder, &rc, l->e) {
        rc = disk_read(&disk_real, file.path, &l->text, l->e);
    }
    return rc;
}

static int compare_hashes(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;
    return a < b ? -1 : a > b;
}

static void hash_lines(struct letters *l)
{
    for (struct slice rest = buffer_slice(&l->text), line; letter_next_line(&rest, &line);) {
        l->hashes = memory_room(l->hashes, l->count, &l->capacity, sizeof *l->hashes);
        l->hashes[l->count++] = hash_bytes(line.data, line.size);
    }
    sort_array(l->hashes, l->count, sizeof *l->hashes, compare_hashes);
}

static int read_if_any(const char *path, struct buffer *into, struct error *e)
{
    int rc = disk_read(&disk_real, path, into, e);
    return rc == MILL_ENOENT ? 0 : rc;
}

/* Give a file of the job its letters of other operators, and then the fork's of that batch. */
static int replace_file(void *context, const char *name)
{
    const struct letters *l = context;
    char store8[STORE8_BYTES + 1];
    uint64_t epoch = 0;
    if (!target_parse_part(name, store8, &epoch) || epoch < l->first) {
        return 0;
    }
    OWNED char *path = text_path(l->data->dead_letters, name);
    OWNED char *own = text_format("%s/" STORE_SWAP_FOLDER "/dead_letters/%s", l->data->path, name);
    OWNED_BUFFER before = {.max = SIZE_MAX / 2};
    OWNED_BUFFER after = {.max = SIZE_MAX / 2};
    int rc = read_if_any(path, &before, l->e);
    for (struct slice rest = buffer_slice(&before), line; letter_next_line(&rest, &line);) {
        uint64_t hash = hash_bytes(line.data, line.size);
        if (bsearch(&hash, l->hashes, l->count, sizeof hash, compare_hashes) == NULL) {
            (void)!buffer_printf(&after, "%.*s\n", (int)line.size, line.data);
        }
    }
    rc = rc == 0 ? read_if_any(own, &after, l->e) : rc;
    if (rc != 0 || slice_equal(buffer_slice(&before), buffer_slice(&after)) ||
        !text_ends_with(name, ".json")) {
        return rc;
    }
    return after.size == 0 ? disk_remove(&l->data->disk, path, l->e)
                           : disk_replace(&l->data->disk, path, after.data, after.size, l->e);
}

int rebuilt_replace_letters(const struct data_folder *d, uint64_t first, struct error *e)
{
    struct letters l = {.data = d, .text = {.max = SIZE_MAX / 2}, .first = first, .e = e};
    OWNED char *own = path_of(d, "dead_letters");
    int rc = read_folder(&l, REBUILT_BEFORE_FOLDER "/dead_letters");
    rc = rc == 0 ? read_folder(&l, "dead_letters") : rc;
    hash_lines(&l);
    buffer_deinit(&l.text);
    if (rc == 0 && l.count > 0) {
        rc = disk_make_folder(&d->disk, d->dead_letters, e);
        rc = rc == 0 ? disk_list(&d->disk, d->dead_letters, replace_file, &l, e) : rc;
        rc = rc == 0 ? FAILPOINT_RESULT(rebuild_between_letters, e) : rc;
        rc = rc == 0 ? disk_list(&disk_real, own, replace_file, &l, e) : rc;
        rc = rc == 0 ? disk_sync_folder(&d->disk, d->dead_letters, e) : rc;
    }
    memory_free(l.hashes);
    return rc;
}

/* --- the past --- */

static int put_blob(const struct data_folder *d, struct slice bytes, char name[sizeof(uint64_t)],
                    struct error *e)
{
    uint64_t hash = hash_bytes(bytes.data, bytes.size);
    bytes_put_u64(name, hash);
    return blob_write(d->path, hash, bytes, e);
}

/* A section without bytes says that the rows were too many. */
static int add_rows(const struct data_folder *d, struct past_batch *note,
                    enum past_section_kind kind, uint32_t member, const struct buffer *rows,
                    struct error *e)
{
    char name[sizeof(uint64_t)];
    if (rows == NULL) {
        past_add(note, kind, member, (struct slice){"", 0});
        return 0;
    }
    int rc = rows->size > 0 ? put_blob(d, buffer_slice(rows), name, e) : 0;
    if (rc == 0 && rows->size > 0) {
        past_add(note, PAST_BLOB, 0, (struct slice){name, sizeof name});
        past_add(note, kind, member, (struct slice){name, sizeof name});
    }
    return rc;
}

static int add_file(const struct data_folder *d, struct past_batch *note,
                    enum past_section_kind kind, uint32_t output, struct error *e)
{
    OWNED char *path =
        text_format("%s/" STORE_SWAP_FOLDER "/" REBUILT_ROWS_FOLDER "/%" PRIu32 "%s", d->path,
                    output, kind == PAST_LISTED ? REBUILT_EXTRA_ENDING : "");
    OWNED_BUFFER rows = {.max = ROWS_BYTES_MAX};
    int rc = read_if_any(path, &rows, e);
    return rc == 0 || rc == MILL_ELIMIT ? add_rows(d, note, kind, output, rc == 0 ? &rows : NULL, e)
                                        : rc;
}

static int add_blobs(const struct data_folder *d, struct past_batch *note, struct error *e)
{
    char name[sizeof(uint64_t)];
    OWNED char *script_path = path_of(d, "script");
    OWNED_BUFFER script = {.max = PAST_RECORD_BYTES_MAX};
    int rc = disk_read(&disk_real, script_path, &script, e);
    rc = rc == 0 ? put_blob(d, buffer_slice(&script), name, e) : rc;
    for (uint32_t i = 0; i < LIMIT_OUTPUTS_MAX && rc == 0; i++) {
        rc = add_file(d, note, PAST_CORRECTIONS, i, e);
        rc = rc == 0 ? add_file(d, note, PAST_LISTED, i, e) : rc;
    }
    struct letters l = {.data = d, .text = {.max = ROWS_BYTES_MAX}, .e = e};
    rc = rc == 0 ? read_folder(&l, "dead_letters") : rc;
    if (rc == 0 || rc == MILL_ELIMIT) {
        rc = add_rows(d, note, PAST_CORRECTIONS, REBUILT_LETTERS, rc == 0 ? &l.text : NULL, e);
    }
    buffer_deinit(&l.text);
    return rc;
}

static int add_to_journal(const struct data_folder *d, struct past_batch *note, struct error *e)
{
    struct journal_writer w;
    OWNED_PAST_BATCH last;
    journal_writer_init(&w, d->path);
    past_batch_init(&last);
    int rc = journal_recover(&w, NULL, NULL, &last, e);
    if (rc == 1 && last.index + 1 == note->index) {
        rc = add_blobs(d, note, e);
        rc = rc == 0 ? journal_roll(&w, e) : rc;
        rc = rc == 0 ? journal_add(&w, note, e) : rc;
        rc = rc == 0 ? journal_roll(&w, e) : rc;
    } else if (rc >= 0) {
        rc = last.index == note->index ? 0 : error_set(e, MILL_ENOENT, "its end is gone");
    }
    journal_writer_deinit(&w);
    return rc;
}

int rebuilt_add_note(const struct data_folder *d, struct error *e)
{
    OWNED char *path = path_of(d, "note");
    OWNED_BUFFER record = {.max = PAST_RECORD_BYTES_MAX};
    OWNED_PAST_BATCH note;
    past_batch_init(&note);
    int rc = disk_read(&disk_real, path, &record, e);
    struct reader in = reader_of(buffer_slice(&record));
    if (rc == 0 && past_batch_decode(&in, &note) != 0) {
        rc = error_set(e, MILL_ECORRUPT, "%s is damaged", path);
    }
    rc = rc == 0 ? add_to_journal(d, &note, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(rebuild_after_note, e) : rc;
    struct checkpoint c = {note.index,  note.number, note.time_ms,     note.clock_ms,
                           note.script, d->store_id, CHECKPOINT_SCRIPT};
    rc = rc == 0 ? checkpoints_sweep(d->path, e) : rc;
    rc = rc == 0 ? checkpoint_take(d->path, &c, d->store, NULL, (struct slice){"", 0}, e) : rc;
    if (rc != 0) {
        (void)past_remove(d->path, NULL);
    }
    return rc;
}
