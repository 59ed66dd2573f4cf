#include "job/past/checkpoint.h"

#include <unistd.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "job/past/batch_record.h"
#include "job/past/folder.h"

#define SUBFOLDER  "checkpoints"
#define UNFINISHED "past/" SUBFOLDER "/unfinished"
/* The version of all of past/. A start removes a past whose notes have another version. */
#define FORMAT_VERSION 1

/* --- the note: version u8, cause u8, the numbers, memory, checksum u64 --- */

static int write_note(const char *folder, const struct checkpoint *c, struct slice memory,
                      struct error *e)
{
    OWNED char *path = text_path(folder, "NOTE");
    OWNED_BUFFER note = {.max = PAST_RECORD_BYTES_MAX};
    const uint64_t numbers[] = {c->index,  c->number,  (uint64_t)c->time_ms, (uint64_t)c->clock_ms,
                                c->script, c->store_id};
    int rc = bytes_add_u8(&note, FORMAT_VERSION);
    rc = rc == 0 ? bytes_add_u8(&note, (uint8_t)c->cause) : rc;
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && rc == 0; i++) {
        rc = bytes_add_u64(&note, numbers[i]);
    }
    rc = rc == 0 ? bytes_add_string(&note, memory.data, memory.size) : rc;
    rc = rc == 0 ? bytes_add_u64(&note, hash_bytes(note.data, note.size)) : rc;
    return rc == 0 ? past_write_file(path, note.data, note.size, e)
                   : error_set(e, rc, "%s is too large", path);
}

/* @param memory  appended; or NULL */
static int read_note(const char *data_path, uint64_t index, struct checkpoint *c,
                     struct buffer *memory, struct error *e)
{
    OWNED char *path = past_path(data_path, SUBFOLDER, index, "/NOTE");
    OWNED_BUFFER note = {.max = PAST_RECORD_BYTES_MAX};
    int rc = disk_read(&disk_real, path, &note, e);
    if (rc != 0) {
        return rc;
    }
    struct reader in;
    reader_init(&in, note.size > 0 ? note.data : "", note.size);
    uint8_t version = reader_u8(&in);
    c->cause = (enum checkpoint_cause)reader_u8(&in);
    c->index = reader_u64(&in);
    c->number = reader_u64(&in);
    c->time_ms = (int64_t)reader_u64(&in);
    c->clock_ms = (int64_t)reader_u64(&in);
    c->script = reader_u64(&in);
    c->store_id = reader_u64(&in);
    struct slice bytes = reader_string(&in);
    uint64_t sum = reader_u64(&in);
    if (in.failed || version != FORMAT_VERSION || c->index != index ||
        sum != hash_bytes(note.data, note.size - sizeof sum)) {
        return error_set(e, MILL_ECORRUPT, "%s is damaged, or of another version", path);
    }
    rc = memory == NULL ? 0 : buffer_append(memory, bytes.data, bytes.size);
    return rc == 0 ? 0 : error_set(e, rc, "%s is too large", path);
}

/* --- reading --- */

int checkpoints_read(const char *data_path, struct checkpoints *list, struct error *e)
{
    OWNED_NUMBERS indexes = {.count = 0};
    int rc = past_list(data_path, SUBFOLDER, "", &indexes, e);
    *list = (struct checkpoints){.items = memory_zero(indexes.count + 1, sizeof *list->items)};
    for (uint32_t i = 0; i < indexes.count && rc == 0; i++) {
        rc = read_note(data_path, indexes.items[i], &list->items[list->count], NULL, e);
        list->count += rc == 0;
        rc = rc == MILL_ENOENT ? 0 : rc; /* dropped meanwhile */
    }
    if (rc != 0) {
        checkpoints_clear(list);
    }
    return rc;
}

void checkpoints_clear(struct checkpoints *list)
{
    memory_free(list->items);
    *list = (struct checkpoints){.items = NULL};
}

/* Links are safe, because RocksDB changes no file of a store that it opens: it begins a new log and
 * a new manifest. tree_link skips files that are removed meanwhile, so read the note last, to check
 * that the checkpoint still exists. */
int checkpoint_restore(const char *data_path, uint64_t index, const char *to, struct buffer *memory,
                       struct error *e)
{
    OWNED char *from = past_path(data_path, SUBFOLDER, index, "/store");
    OWNED char *store = text_path(to, "store");
    struct checkpoint c;
    int rc = disk_make_folder(&disk_real, to, e);
    rc = rc == 0 ? tree_link(from, store, e) : rc;
    return rc == 0 ? read_note(data_path, index, &c, memory, e) : rc;
}

/* --- received input: paths from past/received on, each ended by a zero --- */

/* Write the list of received files. A file that the list misses is dropped with a later
 * checkpoint. */
static int note_received(const char *data_path, const char *folder, struct error *e)
{
    OWNED char *received = text_path(data_path, "past/received");
    OWNED char *path = text_path(folder, "RECEIVED");
    OWNED_BUFFER names = {.max = PAST_RECORD_BYTES_MAX};
    FOR_EACH_FILE (source, &disk_real, received, NULL, NULL) {
        FOR_EACH_FILE (file, &disk_real, source.path, NULL, NULL) {
            (void)!buffer_printf(&names, "%s/%s%c", source.name, file.name, 0);
        }
    }
    return names.size > 0 ? past_write_file(path, names.data, names.size, e) : 0;
}

int checkpoint_drop_received(const char *data_path, uint64_t index, struct error *e)
{
    OWNED char *path = past_path(data_path, SUBFOLDER, index, "/RECEIVED");
    OWNED_BUFFER names = {.max = PAST_RECORD_BYTES_MAX};
    int rc = disk_read(&disk_real, path, &names, e);
    for (size_t from = 0, at = 0; at < names.size && rc == 0; at++) {
        if (names.data[at] == '\0') {
            OWNED char *file = text_format("%s/past/received/%s", data_path, names.data + from);
            rc = at > from ? disk_remove(&disk_real, file, e) : 0;
            from = at + 1;
        }
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

/* --- changing --- */

int checkpoints_sweep(const char *data_path, struct error *e)
{
    OWNED char *path = text_path(data_path, UNFINISHED);
    return tree_remove(path, e);
}

int checkpoint_remove(const char *data_path, uint64_t index, struct error *e)
{
    OWNED char *path = past_path(data_path, SUBFOLDER, index, "");
    OWNED char *away = text_path(data_path, UNFINISHED);
    int rc = checkpoints_sweep(data_path, e);
    if (rc != 0 || access(path, F_OK) != 0) {
        return rc;
    }
    rc = disk_rename(&disk_real, path, away, e);
    return rc == 0 ? tree_remove(away, e) : rc;
}

static int copy_store(const char *data_path, struct store *store, const struct checkpoint *same,
                      const char *folder, struct error *e)
{
    OWNED char *to = text_path(folder, "store");
    if (same == NULL) {
        return store_copy(store, to, e);
    }
    OWNED char *from = past_path(data_path, SUBFOLDER, same->index, "/store");
    int rc = tree_link(from, to, e);
    return rc == 0 ? disk_sync_folder(&disk_real, to, e) : rc;
}

int checkpoint_take(const char *data_path, const struct checkpoint *c, struct store *store,
                    const struct checkpoint *same, struct slice memory, struct error *e)
{
    OWNED char *folder = text_path(data_path, UNFINISHED);
    OWNED char *path = past_path(data_path, SUBFOLDER, c->index, "");
    int rc = checkpoint_remove(data_path, c->index, e);
    rc = rc == 0 ? disk_make_folder(&disk_real, folder, e) : rc;
    rc = rc == 0 && c->number > 0 ? copy_store(data_path, store, same, folder, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(past_after_copy, e) : rc;
    rc = rc == 0 ? note_received(data_path, folder, e) : rc;
    rc = rc == 0 ? write_note(folder, c, memory, e) : rc;
    return rc == 0 ? disk_rename(&disk_real, folder, path, e) : rc;
}
