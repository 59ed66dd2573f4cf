#include "pipeline/output/files/roll.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/output/files/folder_mark.h"
#include "pipeline/output/files/part.h"
#include "pipeline/state/meta.h"

#define ROLL_VERSION 2
#define READ_BYTES   ((size_t)256 * 1024)

void roll_file_name(uint16_t output, uint64_t first_epoch, char name[PART_NAME_MAX])
{
    snprintf(name, PART_NAME_MAX, "open-%" PRIu16 "-%010" PRIu64, output, first_epoch);
}

bool roll_has_name(const struct roll *r, uint16_t output, const char *name)
{
    char open_name[PART_NAME_MAX];
    roll_file_name(output, r->first_epoch, open_name);
    return r->is_open && strcmp(open_name, name) == 0;
}

int roll_encode(const struct roll *r, const char *folder, const char *suffix, struct buffer *into)
{
    int rc = bytes_add_u8(into, ROLL_VERSION);
    rc = rc == 0 ? bytes_add_u64(into, r->first_epoch) : rc;
    rc = rc == 0 ? bytes_add_u64(into, r->length) : rc;
    rc = rc == 0 ? bytes_add_u64(into, r->rows) : rc;
    rc = rc == 0 ? bytes_add_u64(into, (uint64_t)r->opened_ms) : rc;
    rc = rc == 0 ? bytes_add_u64(into, r->checksum) : rc;
    rc = rc == 0 ? bytes_add_string(into, folder, strlen(folder)) : rc;
    return rc == 0 ? bytes_add_string(into, suffix, strlen(suffix)) : rc;
}

int roll_decode(struct slice bytes, struct open_file *f, struct error *e)
{
    struct roll *r = &f->roll;
    struct reader in = reader_of(bytes);
    bool known = reader_u8(&in) == ROLL_VERSION;
    r->is_open = true;
    r->first_epoch = reader_u64(&in);
    r->length = reader_u64(&in);
    r->rows = reader_u64(&in);
    r->opened_ms = (int64_t)reader_u64(&in);
    r->checksum = reader_u64(&in);
    f->folder = reader_string(&in);
    f->suffix = reader_string(&in);
    bool good = known && !in.failed && reader_left(&in) == 0;
    return good ? 0 : error_set(e, MILL_ECORRUPT, "the record of an open file is damaged");
}

/* Adds the file's first `length` bytes to `sum`. Fails if the file is shorter. */
static int sum_up(const struct disk *disk, struct disk_file *file, uint64_t length,
                  XXH3_state_t *sum, struct error *e)
{
    OWNED char *chunk = memory_alloc(READ_BYTES);
    uint64_t offset = 0;
    int rc = 0;
    while (rc == 0 && offset < length) {
        size_t size = length - offset < READ_BYTES ? (size_t)(length - offset) : READ_BYTES;
        size_t wanted = size;
        rc = disk_read_at(disk, file, chunk, &size, offset, e);
        if (rc == 0 && size < wanted) {
            rc = error_set(e, MILL_EIO, "an open part file became shorter while it was read");
        }
        if (rc == 0) {
            XXH3_64bits_update(sum, chunk, size);
        }
        offset += size;
    }
    return rc;
}

int roll_cut_file(const struct roll *r, const struct target *t, const char *path, XXH3_state_t *sum,
                  struct error *e)
{
    const struct disk *disk = t->disk;
    struct disk_entry entry;
    struct disk_file file;
    int rc = disk_stat(disk, path, &entry, e);
    if (rc == 0 && (!entry.exists || entry.size < r->length)) {
        return error_set(e, MILL_EREFUSED, "%s is %s: rows that were committed are missing", path,
                         entry.exists ? "shorter than committed" : "gone");
    }
    rc = rc == 0 ? disk_open(disk, path, DISK_UPDATE, &file, e) : rc;
    if (rc != 0) {
        return rc;
    }
    XXH3_state_t *own = sum == NULL ? hash_sum_create() : NULL;
    sum = own == NULL ? sum : own;
    XXH3_64bits_reset(sum);
    rc = sum_up(disk, &file, r->length, sum, e);
    if (rc == 0 && XXH3_64bits_digest(sum) != r->checksum) {
        rc = error_set(e, MILL_ECORRUPT,
                       "%s is damaged: it holds rows that differ from the committed ones", path);
    }
    rc = rc == 0 && entry.size > r->length ? folder_mark_sweep(t, e) : rc;
    rc = rc == 0 ? disk_truncate(disk, &file, r->length, e) : rc;
    /* Sync, since an epoch without rows may publish the file without writing to it. */
    rc = rc == 0 ? disk_sync(disk, &file, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(roll_after_truncate, e) : rc;
    disk_close(disk, &file);
    XXH3_freeState(own);
    return rc;
}

int roll_cut(const struct roll *r, const struct target *t, uint16_t output, XXH3_state_t *sum,
             struct error *e)
{
    char name[PART_NAME_MAX];
    roll_file_name(output, r->first_epoch, name);
    OWNED char *path = target_hidden_path(t, name);
    int rc = folder_mark_check(t, e);
    if (rc != 0) {
        return rc;
    }
    rc = roll_cut_file(r, t, path, sum, e);
    if (rc == MILL_EREFUSED || rc == MILL_ECORRUPT) {
        OWNED char *folder = text_shell_word(t->folder);
        error_prefix(e, "restore it, or continue without it with --assume-published %s: ", folder);
    }
    return rc;
}

/* META "r" u16: the record of an output's open file. */
int open_file_each(struct store *store, open_file_fn fn, void *context, struct error *e)
{
    int rc = 0;
    FOR_EACH_META (m, store, META_ROLL, &rc, e) {
        struct open_file f = {.output = bytes_get_u16(m.suffix.data)};
        rc = roll_decode(m.value, &f, e);
        rc = rc == 0 ? fn(context, &f) : rc;
    }
    return rc;
}

static int add_rows(void *context, const struct open_file *f)
{
    uint64_t *rows = context;
    *rows += f->roll.rows;
    return 0;
}

uint64_t open_file_rows(struct store *store)
{
    uint64_t rows = 0;
    (void)open_file_each(store, add_rows, &rows, NULL);
    return rows;
}

/* Returns a manifest for the committed bytes of an open file. The caller sets epoch and name. */
static struct manifest manifest_of(const struct open_file *f, const char *open_name)
{
    return (struct manifest){
        .kind = MANIFEST_PART,
        .output = f->output,
        .row_count = f->roll.rows,
        .byte_count = f->roll.length,
        .checksum = f->roll.checksum,
        .file = {open_name, strlen(open_name)},
        .folder = f->folder,
        .label = {"an open file", 12},
    };
}

/* --- at a start --- */

struct finishing {
    const struct output_removed *removed;
    struct store_batch *batch;
    struct error *e;
};

bool roll_goes_on(const struct output_removed *removed, uint16_t number, bool is_remote)
{
    for (uint32_t i = 0; i < removed->output_count; i++) {
        const struct output *o = removed->outputs[i];
        if (o->number == number && o->has_hidden_rows && (o->ops->remote != NULL) == is_remote) {
            return true;
        }
    }
    return false;
}

static int add_closing(struct finishing *f, const struct manifest *m)
{
    OWNED_BUFFER bytes = {.max = ROLL_BYTES_MAX};
    int rc = manifest_encode(m, &bytes);
    if (rc == 0) {
        struct store_key outbox = store_key_outbox(m->epoch, m->output);
        store_batch_put(f->batch, STORE_OUTBOX, store_key_slice(&outbox), buffer_slice(&bytes));
        meta_remove(f->batch, meta_key_numbered(META_ROLL, m->output));
    }
    return rc == 0 ? 0 : error_set(f->e, rc, "the description of an open file is too large");
}

static int finish(void *context, const struct open_file *file)
{
    struct finishing *f = context;
    const struct output_env *env = f->removed->env;
    if (roll_goes_on(f->removed, file->output, false)) {
        return 0;
    }
    OWNED char *folder_text = memory_copy(file->folder.data, file->folder.size);
    OWNED char *suffix_text = memory_copy(file->suffix.data, file->suffix.size);
    OWNED_TARGET t = target_of(env->disk, folder_text, env->store_id);
    char open_name[PART_NAME_MAX];
    char name[PART_NAME_MAX];
    roll_file_name(file->output, file->roll.first_epoch, open_name);
    target_part_name(&t, env->epoch, 0, suffix_text, name);
    struct manifest m = manifest_of(file, open_name);
    m.epoch = env->epoch;
    m.id = batch_ids_of(env->ids, env->epoch);
    m.name = slice_of(name);
    int rc = folder_mark_lock(&t, env, f->e);
    /* Check the folder first, so that a replaced or missing folder is not blamed on the file. */
    rc = rc == 0 ? target_check(&t, f->e) : rc;
    rc = rc == 0 ? roll_cut(&file->roll, &t, file->output, NULL, f->e) : rc;
    return rc == 0 ? add_closing(f, &m) : rc;
}

int open_file_finish(const struct output_removed *removed, struct error *e)
{
    struct finishing f = {removed, store_batch_create(), e};
    int rc = open_file_each(removed->env->store, finish, &f, e);
    if (rc == 0 && store_batch_bytes(f.batch) > 0) {
        rc = store_write(removed->env->store, f.batch, true, e);
    }
    store_batch_destroy(f.batch);
    return rc;
}

/* --- giving up --- */

int open_file_give_up(const struct output_env *env, uint16_t number, struct buffer *manifest,
                      struct store_batch *batch, struct error *e)
{
    struct open_file f = {.output = number};
    OWNED_BUFFER value = {.max = ROLL_BYTES_MAX};
    int rc = meta_find(env->store, meta_key_numbered(META_ROLL, number), &value, e);
    if (rc != 1) {
        return rc;
    }
    rc = roll_decode(buffer_slice(&value), &f, e);
    if (rc == 0) {
        char name[PART_NAME_MAX];
        roll_file_name(number, f.roll.first_epoch, name);
        struct manifest m = manifest_of(&f, name);
        m.epoch = f.roll.first_epoch;
        m.name = m.file;
        rc = manifest_encode(&m, manifest);
        meta_remove(batch, meta_key_numbered(META_ROLL, number));
    }
    return rc;
}
