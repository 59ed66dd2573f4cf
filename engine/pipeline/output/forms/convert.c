#include "pipeline/output/forms/convert.h"

#include "base/log.h"
#include "base/text.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/lines.h"
#include "pipeline/flow/merge.h"
#include "pipeline/format/coding/packer.h"
#include "pipeline/format/table/table_writer.h"
#include "pipeline/output/forms/spool.h"

#define WRITE_BYTES      (256 * KIB)
#define RUN_BYTES        (16 * KIB)
#define SORT_BYTES       (16 * MIB)
#define BUFFER_BYTES_MAX (1024 * MIB) /* far more than a row group, or a row */
#define MANY_FILES       1000
#define NO_VALUE         "=__HIVE_DEFAULT_PARTITION__/"

struct conversion {
    struct file_sink *sink;
    const char *label;
    const char *spill_folder;
    struct lines lines;
    uint64_t section_bytes; /* bytes left in the current section */
    uint64_t file_count;

    /* Of the sections with one form. */
    struct buffer form;
    uint32_t number;
    char *extension;
    bool is_base64;
    struct table_schema *schema; /* or NULL */
    struct table_writer *table;  /* likewise */
    struct packer *packer;       /* or NULL */
    struct mill_shuffle *sorter; /* NULL: there are no partitions */
    uint64_t run_count;
    struct buffer run;    /* consecutive rows that go to the same folder */
    struct buffer folder; /* of `run`; while the sorter is read, of the open file */

    /* Of the open file. */
    struct buffer plain;
    struct buffer packed;
};

static int damaged(const struct conversion *c, struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "%s: rows that wait for it are damaged", c->label);
}

/* --- one file --- */

static int flush(struct conversion *c, bool is_last, struct error *e)
{
    struct slice bytes = buffer_slice(&c->plain);
    c->sink->plain_bytes += bytes.size;
    buffer_clear(&c->packed);
    if (c->plain.failed ||
        (c->packer != NULL && packer_add(c->packer, bytes, is_last, &c->packed) != 0)) {
        return error_set(e, MILL_ELIMIT, "%s: a row is too large", c->label);
    }
    bytes = c->packer != NULL ? buffer_slice(&c->packed) : bytes;
    int rc = bytes.size > 0 ? c->sink->write(c->sink, bytes, e) : 0;
    buffer_clear(&c->plain);
    return rc;
}

static int begin_file(struct conversion *c, const char *folder, struct error *e)
{
    int rc = c->table != NULL ? table_writer_begin(c->table, &c->plain, e) : 0;
    struct converted_file file = {folder, c->number, c->extension, buffer_slice(&c->plain)};
    c->file_count++;
    c->sink->plain_bytes = 0;
    return rc == 0 ? c->sink->begin(c->sink, &file, e) : rc;
}

static int add_row(struct conversion *c, struct slice row, struct error *e)
{
    int rc = 0;
    if (c->table != NULL) {
        rc = table_writer_add(c->table, row, &c->plain, e);
    } else if (c->is_base64) {
        rc = spool_decode_row(row, &c->plain) ? 0 : damaged(c, e);
    } else {
        (void)!buffer_append(&c->plain, row.data, row.size);
        (void)!buffer_append_byte(&c->plain, '\n');
    }
    return rc == 0 && c->plain.size >= WRITE_BYTES ? flush(c, false, e) : rc;
}

static int end_file(struct conversion *c, struct error *e)
{
    int rc = c->table != NULL ? table_writer_end(c->table, &c->plain, e) : 0;
    rc = rc == 0 ? flush(c, true, e) : rc;
    return rc == 0 && c->sink->end != NULL ? c->sink->end(c->sink, e) : rc;
}

/* --- partitions --- */

static void set_folder(struct conversion *c, struct slice folder)
{
    buffer_clear(&c->folder);
    (void)!buffer_append(&c->folder, folder.data, folder.size); /* else it is empty: damage */
}

static int end_run(struct conversion *c, struct error *e)
{
    if (c->folder.size == 0) {
        return damaged(c, e);
    }
    struct shuffle_entry entry = {
        .key = c->folder.data,
        .key_size = (uint32_t)c->folder.size,
        .origin = c->run_count++,
        .cell = cell_bytes(MILL_STRING, buffer_slice(&c->run)),
    };
    int rc = shuffle_add_entry(c->sorter, &entry);
    buffer_clear(&c->run);
    return rc == 0 ? 0 : error_set(e, rc, "%s: %s", c->label, c->sorter->error.message);
}

/* Rows mostly come in the order of their partitions, so whole runs are sorted. */
static int sort_row(struct conversion *c, struct slice row, struct error *e)
{
    struct slice folder = spool_take_folder(&row);
    int rc = 0;
    if (c->run.size + row.size > RUN_BYTES || !slice_equal(folder, buffer_slice(&c->folder))) {
        rc = c->run.size > 0 ? end_run(c, e) : 0;
        set_folder(c, folder);
    }
    (void)!buffer_append(&c->run, row.data, row.size + 1);
    return rc;
}

static void warn_of_partition(const struct conversion *c, const char *folder)
{
    if (strstr(folder, NO_VALUE) != NULL) {
        OWNED char *once = text_format("no partition of %s", c->label);
        doubts_note(once,
                    "%s: rows without a value for partition_by, or with an empty one, go to "
                    "folders such as %s, where "
                    "readers see a null. If they should have one, check the field's name",
                    c->label, folder);
    }
    if (c->file_count == MANY_FILES) {
        OWNED char *once = text_format("many partitions of %s", c->label);
        log_warn_once(once,
                      "%s: more than %d files are written at once, which is slow to write and to "
                      "read. Give partition_by a field with fewer values",
                      c->label, MANY_FILES);
    }
}

static int begin_partition(struct conversion *c, struct slice folder, struct error *e)
{
    if (!spool_is_folder(folder)) {
        return damaged(c, e);
    }
    OWNED char *text = memory_copy(folder.data, folder.size);
    int rc = c->folder.size > 0 ? end_file(c, e) : 0;
    set_folder(c, folder);
    warn_of_partition(c, text);
    return rc == 0 ? begin_file(c, text, e) : rc;
}

/* The last file stays open. */
static int write_partitions(struct conversion *c, struct error *e)
{
    struct merge merge;
    const struct shuffle_entry *entry = NULL;
    int rc = end_run(c, e);
    rc = rc == 0 ? merge_open(&merge, &c->sorter, 1, 0, e) : rc;
    if (rc != 0) {
        return rc;
    }
    buffer_clear(&c->folder);
    while (rc == 0 && (rc = merge_next(&merge, &entry, e)) == 1) {
        struct slice folder = {entry->key, entry->key_size};
        struct lines run = {.piece = {entry->cell.ptr, entry->cell.len}};
        rc = slice_equal(folder, buffer_slice(&c->folder)) ? 0 : begin_partition(c, folder, e);
        for (struct slice row; rc == 0 && lines_next(&run, &row) == 1;) {
            rc = add_row(c, row, e);
        }
    }
    merge_close(&merge);
    return rc;
}

/* --- sections --- */

static void free_form(struct conversion *c)
{
    if (c->table != NULL) {
        table_writer_destroy(c->table);
        table_schema_destroy(c->schema);
    }
    if (c->sorter != NULL) {
        shuffle_deinit(c->sorter);
    }
    packer_destroy(c->packer);
    memory_free(c->sorter);
    memory_free(c->extension);
    buffer_clear(&c->form);
    c->table = NULL;
    c->packer = NULL;
    c->sorter = NULL;
    c->extension = NULL;
}

static int begin_form(struct conversion *c, struct slice text, struct error *e)
{
    struct spool_form form;
    if (buffer_append(&c->form, text.data, text.size) != 0 || !spool_read_form(text, &form) ||
        (form.schema.size > 0 && table_schema_read(form.schema, &c->schema, e) != 0)) {
        return damaged(c, e);
    }
    c->extension = memory_copy(form.extension.data, form.extension.size);
    c->table = form.schema.size > 0 ? table_writer_create(c->schema) : NULL;
    c->is_base64 = form.is_base64;
    c->packer = packer_create(c->extension);
    if (!form.is_partitioned) {
        return begin_file(c, "", e);
    }
    c->sorter = memory_zero(1, sizeof *c->sorter);
    shuffle_init(c->sorter, c->spill_folder, SORT_BYTES);
    return 0;
}

static int end_form(struct conversion *c, struct error *e)
{
    if (c->form.size == 0) {
        return 0;
    }
    int rc = c->sorter != NULL ? write_partitions(c, e) : 0;
    rc = rc == 0 ? end_file(c, e) : rc;
    free_form(c);
    c->number++;
    return rc;
}

static bool is_of_lines(struct slice text)
{
    struct spool_form form;
    return spool_read_form(text, &form) && !form.is_partitioned && !form.is_base64 &&
           form.schema.size == 0;
}

static bool goes_on(const struct conversion *c, struct slice form)
{
    struct slice open = buffer_slice(&c->form);
    return slice_equal(form, open) ||
           (c->sink->wants_one_file && open.size > 0 && is_of_lines(open) && is_of_lines(form));
}

static int begin_section(struct conversion *c, struct slice line, struct error *e)
{
    struct slice form;
    if (!spool_read_head(line, &c->section_bytes, &form)) {
        return damaged(c, e);
    }
    if (goes_on(c, form)) {
        return 0;
    }
    int rc = end_form(c, e);
    return rc == 0 ? begin_form(c, form, e) : rc;
}

static int take_chunk(void *context, struct slice bytes, struct error *e)
{
    struct conversion *c = context;
    int rc = 0;
    c->lines.piece = bytes;
    for (struct slice line; rc == 0 && lines_next(&c->lines, &line) == 1;) {
        if (c->section_bytes == 0) {
            rc = begin_section(c, line, e);
        } else if (line.size >= c->section_bytes) {
            rc = damaged(c, e);
        } else {
            c->section_bytes -= line.size + 1;
            rc = c->sorter != NULL ? sort_row(c, line, e) : add_row(c, line, e);
        }
    }
    return c->lines.held.failed ? damaged(c, e) : rc;
}

static int read_directly(struct conversion *c, const struct publication *p, struct error *e)
{
    const struct disk *disk = p->env->disk;
    struct direct_buffer buffer = {0};
    struct disk_file file;
    size_t size = DIRECT_BUFFER_BYTES;
    direct_buffer_reserve(&buffer, size);
    int rc = disk_open(disk, p->path, DISK_READ, &file, e);
    for (uint64_t at = 0; rc == 0 && size == DIRECT_BUFFER_BYTES; at += size) {
        if (!direct_read(disk, &file, (struct disk_read){buffer.data, size, at})) {
            rc = disk_read_at(disk, &file, buffer.data, &size, at, e);
        }
        rc = rc == 0 ? take_chunk(c, (struct slice){buffer.data, size}, e) : rc;
    }
    disk_close(disk, &file);
    direct_buffer_deinit(&buffer);
    return rc;
}

int spool_convert(const struct publication *p, struct file_sink *sink, struct error *e)
{
    OWNED char *label = memory_copy(p->manifest->label.data, p->manifest->label.size);
    OWNED char *spill_folder = text_path(p->env->data_folder, "spill");
    struct conversion c = {
        .sink = sink,
        .label = label,
        .spill_folder = spill_folder,
        .lines = {.held = {.max = SPOOL_LINE_BYTES_MAX}},
        .form = {.max = SPOOL_LINE_BYTES_MAX},
        .run = {.max = SPOOL_LINE_BYTES_MAX},
        .folder = {.max = LIMIT_KEY_BYTES_MAX},
        .plain = {.max = BUFFER_BYTES_MAX},
        .packed = {.max = BUFFER_BYTES_MAX},
    };
    int rc = 0;
    for (; p != NULL && rc == 0; p = p->next) {
        rc = p->manifest->byte_count >= DIRECT_SPOOL_BYTES
                 ? read_directly(&c, p, e)
                 : manifest_rows_each(p->env->disk, p->manifest, p->path, take_chunk, &c, e);
    }
    if (rc == 0) {
        rc = c.section_bytes > 0 || c.lines.held.size > 0 ? damaged(&c, e) : end_form(&c, e);
    }
    free_form(&c);
    buffer_deinit(&c.lines.held);
    buffer_deinit(&c.form);
    buffer_deinit(&c.run);
    buffer_deinit(&c.folder);
    buffer_deinit(&c.plain);
    buffer_deinit(&c.packed);
    return rc;
}
