#include "cluster/forward/message_batch.h"

#include <inttypes.h>

#include "base/backoff.h"
#include "base/text.h"
#include "cluster/forward/shard_mark.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/lines.h"
#include "pipeline/format/table/table_schema.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/kept_rows.h"

void row_load_add(struct row_load *sum, struct row_load more)
{
    if (more.messages > 0 && (sum->messages == 0 || more.oldest_ms < sum->oldest_ms)) {
        sum->oldest_ms = more.oldest_ms;
    }
    sum->messages += more.messages;
    sum->rows += more.rows;
    sum->bytes += more.bytes;
}

struct row_load row_load_of(const struct row_message *m)
{
    return (struct row_load){1, m->row_count, m->rows.size, m->time_ms};
}

void message_batch_clear(struct message_batch *p)
{
    if (p->path != NULL) {
        const struct disk *disk = p->remote->base.env->disk;
        disk_close(disk, &p->file);
        (void)disk_remove(disk, p->path, NULL);
    }
    memory_free(p->path);
    memory_free(p->manifests);
    buffer_deinit(&p->rows);
    *p = (struct message_batch){.remote = p->remote};
}

static void add_manifest(struct message_batch *p, const struct manifest *m)
{
    p->manifests = memory_room(p->manifests, p->count, &p->capacity, sizeof *p->manifests);
    p->manifests[p->count++] = *m;
}

/* --- the columns of files --- */

static int open_schema(struct slice of_script, struct slice learned, struct table_schema **schema,
                       struct error *e)
{
    struct table_schema *stored = NULL;
    int rc = table_schema_read(of_script, schema, e);
    rc = rc == 0 && learned.size > 0 ? table_schema_read(learned, &stored, e) : rc;
    if (stored != NULL) {
        table_schema_continue(*schema, stored);
        table_schema_destroy(stored);
    }
    return rc;
}

/* Leave in a manifest the rows that fit. The epoch is over, so the other rows cannot become its
 * dead letters. */
static int sift(struct message_batch *p, struct table_schema *schema, bool is_partitioned,
                struct manifest *m, struct error *e)
{
    struct kept_rows kept = {.remote = p->remote};
    struct lines lines = {.piece = m->rows};
    struct slice line;
    struct error why;
    uint64_t count = 0;
    int rc = 0;
    buffer_clear(&p->rows);
    for (uint64_t number = 0; rc == 0 && lines_next(&lines, &line) == 1; number++) {
        struct slice row = line;
        if (is_partitioned) {
            (void)spool_take_folder(&row);
        }
        bool fits = table_schema_take(schema, row, &why) == 0;
        count += fits;
        rc = fits ? buffer_append(&p->rows, line.data, line.size + 1)
                  : kept_rows_add(&kept, m, number, row, why.message, e);
    }
    m->rows = buffer_slice(&p->rows);
    m->row_count = count;
    int kept_rc = kept_rows_finish(&kept, e);
    return kept_rc != 0 ? kept_rc : rc;
}

/* The workers have checked the rows of a declared schema. They are read only for their columns. */
static void look_for_columns(struct table_schema *schema, bool is_partitioned, struct slice rows)
{
    struct lines lines = {.piece = rows};
    struct error why;
    for (struct slice row; lines_next(&lines, &row) == 1;) {
        if (is_partitioned) {
            (void)spool_take_folder(&row);
        }
        (void)table_schema_take(schema, row, &why);
    }
}

static void settle(struct table_schema *schema, const char *label)
{
    OWNED_BUFFER warnings = {.max = LIMIT_RECORD_BYTES_MAX};
    table_schema_settle(schema, &warnings);
    struct lines lines = {.piece = buffer_slice(&warnings)};
    for (struct slice line; lines_next(&lines, &line) == 1;) {
        OWNED char *text = text_format("%s: %.*s", label, (int)line.size, line.data);
        doubts_note(text, "%s", text);
    }
}

static int learn(struct message_batch *p, struct spool_form *form, struct manifest *m,
                 struct error *e)
{
    struct buffer *columns = &p->remote->shared->next_columns;
    struct table_schema *schema = NULL;
    int rc = open_schema(form->schema, buffer_slice(columns), &schema, e);
    if (rc == 0 && !table_schema_is_declared(schema)) {
        rc = sift(p, schema, form->is_partitioned, m, e);
    } else if (rc == 0 && !p->remote->unfilled.is_over) {
        look_for_columns(schema, form->is_partitioned, m->rows);
    }
    if (rc == 0) {
        unfilled_columns_of_schema(&p->remote->unfilled, p->remote->base.graph->label, schema);
        settle(schema, p->remote->base.graph->label);
        buffer_clear(columns);
        if (table_schema_write(schema, columns) != 0) {
            rc = error_set(e, MILL_ELIMIT, "the names of the columns are too long");
        }
        form->schema = buffer_slice(columns);
    }
    table_schema_destroy(schema);
    return rc;
}

/* --- the spool --- */

static int begin_spool(struct message_batch *p, struct slice label, struct error *e)
{
    const struct remote *r = p->remote;
    remote_shared_copy(&r->shared->next_columns, buffer_slice(&r->shared->columns));
    add_manifest(p, &(struct manifest){.label = label});
    p->path = text_format("%s/spill/messages-%016" PRIx64, r->base.env->data_folder,
                          hash_bytes_seeded(r->name, strlen(r->name), backoff_random()));
    p->file = (struct disk_file){.fd = -1};
    return disk_open(r->base.env->disk, p->path, DISK_CREATE, &p->file, e);
}

static int append(struct message_batch *p, struct slice bytes, struct error *e)
{
    uint64_t at = p->manifests->byte_count;
    p->manifests->byte_count += bytes.size;
    return disk_write(p->remote->base.env->disk, &p->file, bytes.data, bytes.size, at, e);
}

static int add_section(struct message_batch *p, struct slice form_text, struct manifest *m,
                       struct error *e)
{
    OWNED_BUFFER head = {.max = SIZE_MAX};
    struct spool_form form;
    if (!spool_read_form(form_text, &form)) {
        return error_set(e, MILL_ECORRUPT, "rows in its topic have an unknown form");
    }
    int rc = p->path == NULL ? begin_spool(p, m->label, e) : 0;
    rc = rc == 0 && form.schema.size > 0 ? learn(p, &form, m, e) : rc;
    if (rc == 0 && m->row_count > 0) {
        rc = spool_add_head(&form, m->rows.size, &head);
        rc = rc == 0 ? append(p, buffer_slice(&head), e) : rc;
        rc = rc == 0 ? append(p, m->rows, e) : rc;
    }
    p->manifests->epoch = m->epoch;
    p->manifests->id = shard_mark_id((int64_t)m->epoch - p->first, (uint32_t)m->checksum);
    p->manifests->row_count += m->row_count;
    return rc;
}

/* --- adding and sending --- */

int message_batch_add(struct message_batch *p, int64_t offset, const struct row_message *m,
                      struct error *e)
{
    const char *label = p->remote->base.graph->label;
    struct manifest one = {.epoch = (uint64_t)offset + 1,
                           .id = shard_mark_id(1, m->checksum),
                           .time_ms = m->time_ms,
                           .is_keyed = m->is_keyed,
                           .row_count = m->row_count,
                           .byte_count = m->rows.size,
                           .checksum = m->checksum,
                           .rows = m->rows,
                           .label = {label, strlen(label)}};
    if (p->load.messages == 0) {
        p->first = offset;
        buffer_init(&p->rows, SIZE_MAX);
    }
    row_load_add(&p->load, row_load_of(m));
    if (p->remote->base.ops->framing == ROWS_LINES) {
        return add_section(p, m->form, &one, e);
    }
    add_manifest(p, &one);
    return buffer_append(&p->rows, m->rows.data, m->rows.size);
}

static int send_list(struct remote *r, const struct publication *first, struct error *e)
{
    const struct manifest *m = first->manifest;
    int rc = r->base.ops->remote->send(r, first, mark_rows_of(&r->mark, m->epoch, m->row_count), e);
    if (rc == 0) {
        r->mark = remote_mark_after(r, remote_last_manifest(r, first), MARK_ALL_ROWS);
    }
    return rc;
}

/* One call takes either pairs or records. */
int message_batch_send(struct message_batch *p, struct error *e)
{
    struct remote *r = p->remote;
    OWNED struct publication *list = memory_zero(p->count, sizeof *list);
    const struct publication *first = list;
    size_t at = 0;
    int rc = 0;
    for (uint32_t i = 0; i < p->count && rc == 0; i++) {
        struct manifest *m = &p->manifests[i];
        if (p->path == NULL) {
            m->rows.data = p->rows.data + at;
            at += m->rows.size;
        }
        bool goes_on =
            r->base.ops->remote->takes_many && i + 1 < p->count && m[1].is_keyed == m->is_keyed;
        list[i] = (struct publication){r->base.env, m, p->path, &r->base,
                                       .next = goes_on ? &list[i + 1] : NULL};
        if (!goes_on) {
            rc = send_list(r, first, e);
            first = &list[i + 1];
        }
    }
    if (rc == 0) {
        remote_shared_copy(&r->shared->columns, buffer_slice(&r->shared->next_columns));
    }
    return rc;
}
