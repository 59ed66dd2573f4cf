#include "pipeline/output/output.h"

#include <inttypes.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/output/forms/row_form.h"
#include "pipeline/output/forms/spool.h"

void output_close(struct output *o)
{
    if (o->ops->close != NULL) {
        o->ops->close(o);
    }
    row_form_close(o->form);
    memory_free(o);
}

int output_prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    int rc = o->form == NULL ? 0 : row_form_apply(o->form, rows, epoch->misfits, e);
    return rc != 0 || o->ops->prepare == NULL ? rc : o->ops->prepare(o, epoch, rows, manifest, e);
}

int output_commit_into(struct output *o, struct store_batch *batch)
{
    row_form_commit_into(o->form, batch);
    return o->ops->commit_into == NULL ? 0 : o->ops->commit_into(o, batch);
}

void output_committed(struct output *o)
{
    row_form_committed(o->form);
    if (o->ops->committed != NULL) {
        o->ops->committed(o);
    }
}

bool output_is_idle(const struct output *o, bool is_due, int64_t clock_ms)
{
    return o->ops->is_idle == NULL ? o->ops->needs_rows || !is_due : o->ops->is_idle(o, clock_ms);
}

struct manifest output_manifest(const struct output *o, const struct output_epoch *epoch,
                                const struct manifest_ops *ops)
{
    return (struct manifest){
        .kind = ops->number,
        .output = o->number,
        .epoch = epoch->number,
        .id = batch_ids_of(o->env->ids, epoch->number),
        .time_ms = epoch->time_ms,
        .machine_ms = epoch->machine_ms,
        .is_keyed = o->graph->is_keyed,
        .first_row = o->next_row,
        .label = {o->graph->label, strlen(o->graph->label)},
    };
}

int output_add_manifest(const struct output *o, const struct manifest *m, struct buffer *manifest,
                        struct error *e)
{
    int rc = manifest_encode(m, manifest);
    return rc == 0
               ? 0
               : error_set(e, rc, "%s: the description of its rows is too large", o->graph->label);
}

/* @owns the caller */
static char *name_file(const struct output *o, uint64_t epoch)
{
    return text_format("%010" PRIu64 "-%" PRIu16, epoch, o->number);
}

struct rows_outlet *outbox_begin(const struct output *o, uint64_t epoch)
{
    if (!o->ops->writes_extents || o->form != NULL) {
        return NULL;
    }
    OWNED char *name = name_file(o, epoch);
    OWNED char *path = text_path(o->env->outbox, name);
    return extent_file_create(o->env->disk, path);
}

static int write_file(const struct output_env *env, const char *name, struct rows_reader *rows,
                      struct rows_sum *sum, struct error *e)
{
    const struct disk *disk = env->disk;
    OWNED char *path = text_path(env->outbox, name);
    struct disk_file file;
    int rc = disk_open(disk, path, DISK_CREATE, &file, e);
    rc = rc == 0 ? FAILPOINT_RESULT(outbox_write, e) : rc;
    rc = rc == 0 ? rows_file_write(&(struct rows_destination){.disk = disk, .file = &file}, rows,
                                   sum, e)
                 : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(outbox_before_sync, e) : rc;
    rc = rc == 0 ? disk_sync(disk, &file, e) : rc;
    disk_close(disk, &file);
    return rc;
}

/* Write the file, or finish the one that the workers have begun. */
static int prepare_file(const struct output_env *env, struct manifest *m, struct rows_reader *rows,
                        struct rows_sum *sum, struct error *e)
{
    int rc = 0;
    if (!extent_file_is_begun(rows)) {
        rc = write_file(env, m->file.data, rows, sum, e);
    } else {
        struct extent_index index = {0};
        rc = extent_file_finish(rows, &index, e);
        *sum = (struct rows_sum){rows->row_count, index.offset, index.checksum};
        m->extent_count = index.count;
    }
    rc = rc == 0 ? disk_sync_folder(env->disk, env->outbox, e) : rc;
    return rc == 0 ? FAILPOINT_RESULT(outbox_after_sync, e) : rc;
}

int outbox_prepare(const struct output *o, struct manifest *m, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    OWNED_BUFFER inline_rows = {.max = LIMIT_INLINE_ROWS_BYTES};
    OWNED char *name = NULL;
    struct rows_sum sum = {0};
    int rc = 0;
    if (rows->byte_count <= LIMIT_INLINE_ROWS_BYTES) {
        rc = rows_file_collect(rows, &inline_rows, &sum, e);
        m->rows = buffer_slice(&inline_rows);
    } else {
        name = name_file(o, m->epoch);
        m->file = slice_of(name);
        rc = prepare_file(o->env, m, rows, &sum, e);
    }
    m->row_count = sum.row_count;
    m->byte_count = sum.byte_count;
    m->checksum = sum.checksum;
    return rc == 0 ? output_add_manifest(o, m, manifest, e) : rc;
}

char *outbox_find_file(const struct output_env *env, const struct manifest *m)
{
    return m->file.size == 0 ? NULL
                             : text_format("%s/%.*s", env->outbox, (int)m->file.size, m->file.data);
}

/* Passes all bytes of the rows to `take`, and computes their checksum.
 * @param state  a running checksum to continue; or NULL */
static int each_chunk(XXH3_state_t *state, struct rows_reader *rows, manifest_rows_fn take,
                      void *context, struct rows_sum *sum, struct error *e)
{
    XXH3_state_t *own = state == NULL ? hash_sum_create() : NULL;
    state = own == NULL ? state : own;
    *sum = (struct rows_sum){.row_count = rows->row_count};
    struct slice bytes;
    int rc = rows_reader_bytes(rows, &bytes, e);
    while (rc == 1) {
        rc = take(context, bytes, e);
        if (rc != 0) {
            break;
        }
        XXH3_64bits_update(state, bytes.data, bytes.size);
        sum->byte_count += bytes.size;
        rc = rows_reader_bytes(rows, &bytes, e);
    }
    sum->checksum = XXH3_64bits_digest(state);
    XXH3_freeState(own);
    return rc;
}

static int write_chunk(void *context, struct slice bytes, struct error *e)
{
    struct rows_destination *to = context;
    int rc = FAILPOINT_RESULT(file_output_write, e);
    if (rc == 0) {
        rc = disk_write(to->disk, to->file, bytes.data, bytes.size, to->offset, e);
    }
    to->offset += bytes.size;
    return rc;
}

struct direct_writer {
    struct rows_destination to;
    struct direct_buffer buffer;
    size_t size;
};

/* Only the first and the last bytes go through the page cache, since they are not aligned. */
static int write_directly(void *context, struct slice bytes, struct error *e)
{
    struct direct_writer *w = context;
    int rc = 0;
    while (rc == 0 && bytes.size > 0) {
        size_t excess = w->to.offset % DIRECT_ALIGNMENT;
        size_t full = DIRECT_BUFFER_BYTES - excess;
        size_t size = bytes.size < full - w->size ? bytes.size : full - w->size;
        memcpy(w->buffer.data + w->size, bytes.data, size);
        bytes = slice_after(bytes, size);
        w->size = (w->size + size) % full;
        if (w->size > 0) {
            break;
        }
        if (excess == 0 && direct_write(w->to.disk, w->to.file,
                                        (struct disk_write){w->buffer.data, full, w->to.offset})) {
            w->to.offset += full;
        } else {
            rc = write_chunk(&w->to, (struct slice){w->buffer.data, full}, e);
        }
    }
    return rc;
}

/* A large spool (rows with a head) is read only once, so it bypasses the page cache. */
int rows_file_write(const struct rows_destination *to, struct rows_reader *rows,
                    struct rows_sum *sum, struct error *e)
{
    struct direct_writer w = {.to = *to};
    if (rows->head.size == 0 || rows->byte_count < DIRECT_SPOOL_BYTES) {
        return each_chunk(to->file_sum, rows, write_chunk, &w.to, sum, e);
    }
    direct_buffer_reserve(&w.buffer, DIRECT_BUFFER_BYTES);
    int rc = each_chunk(to->file_sum, rows, write_directly, &w, sum, e);
    rc = rc == 0 ? write_chunk(&w.to, (struct slice){w.buffer.data, w.size}, e) : rc;
    direct_buffer_deinit(&w.buffer);
    return rc;
}

static int collect_chunk(void *context, struct slice bytes, struct error *e)
{
    int rc = buffer_append(context, bytes.data, bytes.size);
    return rc == 0 ? 0 : error_set(e, rc, "the rows do not fit");
}

int rows_file_collect(struct rows_reader *rows, struct buffer *into, struct rows_sum *sum,
                      struct error *e)
{
    return each_chunk(NULL, rows, collect_chunk, into, sum, e);
}
