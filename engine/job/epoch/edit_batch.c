#include "job/epoch/edit_batch.h"

#include <errno.h>
#include <sys/random.h>

#include "job/past/blob.h"
#include "job/past/past.h"
#include "job/past/usage.h"
#include "job/start/outputs.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/output/remote.h"
#include "pipeline/state/meta.h"

#define BYTES_MAX   (SIZE_MAX / 2)
#define SPARE_BYTES (16 * MIB) /* that stay free, besides three copies of the changes */

int edit_batch_refuse_cluster(struct error *e)
{
    return error_set(e, MILL_EREFUSED,
                     "this is an instance of a cluster. It has only some of the keys, as a copy of "
                     "what is in Kafka, so its state cannot be changed or moved");
}

int edit_batch_check_alone(struct store *store, struct error *e)
{
    int rc = meta_has(store, META_CLUSTER, e);
    return rc == 1 ? edit_batch_refuse_cluster(e) : rc;
}

/* --- what every epoch writes --- */

static int add_ids(const struct data_folder *data, const struct driver *d,
                   struct store_batch *batch, struct error *e)
{
    uint64_t key = 0;
    if (d != NULL) {
        batch_ids_commit_into(d->job->env.ids, data->last.number, batch);
        return 0;
    }
    if (getrandom(&key, sizeof key, 0) != (ssize_t)sizeof key) {
        return error_set_system(e, errno, "cannot make ids for the batches");
    }
    OWNED struct batch_ids *ids = memory_alloc(sizeof *ids);
    int rc = batch_ids_open(ids, data->store, data->last.number, key, e);
    if (rc == 0) {
        batch_ids_commit_into(ids, data->last.number, batch);
    }
    return rc;
}

/* Create the file of the published epoch, as a job's first start does. */
static int begin_store(const struct data_folder *data, struct error *e)
{
    struct published_epoch file;
    int rc = published_epoch_open(&file, &data->disk, data->path,
                                  (struct published_epoch_store){data->store_id, 0}, e);
    published_epoch_close(&file);
    return rc;
}

static int add_epoch(const struct data_folder *data, const struct driver *d,
                     const struct epoch_record *record, struct store_batch *batch, struct error *e)
{
    int rc = data->last.number == 0 && d == NULL ? begin_store(data, e) : 0;
    rc = rc == 0 ? add_ids(data, d, batch, e) : rc;
    return rc == 0 ? outputs_carry_shown(data, record->number, batch, e) : rc;
}

/* --- the past --- */

static void begin_note(struct data_folder *data, const struct driver *d,
                       const struct epoch_record *record, struct past_batch *b)
{
    past_batch_init(b);
    past_begin_note(data->past, b);
    b->number = record->number;
    b->time_ms = b->previous_ms = record->time_ms;
    b->clock_ms = record->clock_ms;
    b->is_virtual = d != NULL && job_has_manual_clock(d->job);
    b->machine_ms = b->is_virtual ? record->time_ms : clock_read(&clock_machine).now_ms;
}

static void offer(struct data_folder *data, const struct driver *d, const struct state_edit *edit,
                  const struct epoch_record *record, struct slice summary)
{
    OWNED_BUFFER section = {.max = BYTES_MAX};
    OWNED_PAST_BATCH b;
    begin_note(data, d, record, &b);
    (void)!bytes_add_u64(&section, past_put_blob(data->past, &b, edit->text));
    (void)!bytes_add_string(&section, edit->operator_name.data, edit->operator_name.size);
    if (edit->recorded != NULL) {
        (void)!identity_set_encode(edit->recorded, &section);
    } else {
        (void)meta_find(data->store, meta_key(META_GRAPH), &section, NULL);
    }
    past_add(&b, PAST_EDIT, 0, buffer_slice(&section));
    past_add(&b, PAST_REMARK, PAST_EDIT, summary);
    past_offer(data->past, &b, 0);
}

/* --- the commit --- */

/* A write that finds the disk full would leave a running job with a store that it cannot use. */
static int check_room(struct data_folder *data, const struct store_batch *batch, struct error *e)
{
    uint64_t reserve = 0;
    uint64_t needed = 3 * (uint64_t)store_batch_bytes(batch) + SPARE_BYTES;
    return past_usage_free(data->path, &reserve) >= needed
               ? 0
               : error_set(e, MILL_ENOSPC, "the disk of %s has too little room for this change",
                           data->path);
}

static int write_batch(struct data_folder *data, struct driver *d,
                       const struct epoch_record *record, struct store_batch *batch,
                       struct error *e)
{
    enum commit_result result = commit_record(data, record, batch, COMMIT_SYNCED, e);
    int rc = result == COMMIT_DONE ? 0 : e->code;
    if (result == COMMIT_NOT_DONE) {
        return rc;
    }
    if (rc == 0) {
        data_folder_committed(data, record);
    }
    if (rc == 0 && data->past != NULL) {
        past_confirm(data->past);
    }
    if (d != NULL) {
        d->last.number = data->last.number; /* the leap makes workers forget what they have sent */
        d->last.unstored = 0;
        rc = rc == 0 ? times_take_stored(&d->commit.times, e) : rc;
        d->commit.result = rc == 0 ? d->commit.result : COMMIT_UNKNOWN;
    }
    return rc;
}

static struct epoch_record next_record(const struct data_folder *data, struct epoch_last at)
{
    struct epoch_record record = data->last;
    record.number++;
    record.time_ms = at.time_ms;
    record.clock_ms = at.clock_ms;
    record.records = record.redo_checksum = record.redo_fragments = 0;
    return record;
}

static int commit_at(struct data_folder *data, struct driver *d, const struct state_edit *edit,
                     struct epoch_last at, struct state_edit_result *result, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    struct epoch_record record = next_record(data, at);
    int rc = state_edit_build(edit, data->store, &record, batch, result, e);
    bool is_needless = result->set_count + result->deleted_count == 0 && !result->has_members;
    if (rc != 0 || (is_needless && edit->recorded == NULL)) {
        return rc;
    }
    rc = add_epoch(data, d, &record, batch, e);
    rc = rc == 0 ? check_room(data, batch, e) : rc;
    if (rc == 0 && data->past != NULL) {
        offer(data, d, edit, &record, buffer_slice(&result->summary));
    }
    return rc == 0 ? write_batch(data, d, &record, batch, e) : rc;
}

int edit_batch_commit(struct data_folder *data, struct driver *d, const struct state_edit *edit,
                      struct state_edit_result *result, struct error *e)
{
    check(d == NULL || (driver_is_between_epochs(d) && d->ahead.state == AHEAD_NONE));
    struct epoch_last stored = {.time_ms = data->last.time_ms, .clock_ms = data->last.clock_ms};
    int rc = edit_batch_check_alone(data->store, e);
    return rc == 0 ? commit_at(data, d, edit, d != NULL ? d->last : stored, result, e) : rc;
}

/* --- the rows of a sync --- */

/* Until a run's first epoch, the stored clock may lack a jump that the driver has seen. */
static struct epoch_last last_of(const struct driver *d)
{
    const struct epoch_record *stored = &d->job->data->last;
    return d->epochs_run > 0
               ? d->last
               : (struct epoch_last){.time_ms = stored->time_ms, .clock_ms = stored->clock_ms};
}

struct output_epoch edit_batch_next(const struct driver *d)
{
    struct epoch_record record = next_record(d->job->data, last_of(d));
    return (struct output_epoch){.number = record.number,
                                 .time_ms = record.time_ms,
                                 .clock_ms = record.clock_ms,
                                 .is_time_used = true};
}

int edit_batch_commit_rows(struct driver *d, struct output *o, struct slice manifest,
                           struct error *e)
{
    check(driver_is_between_epochs(d) && d->ahead.state == AHEAD_NONE);
    struct data_folder *data = d->job->data;
    struct publisher *publisher = &d->job->publisher;
    struct remote *remote = (struct remote *)o;
    struct epoch_record record = next_record(data, last_of(d));
    struct store_key key = store_key_outbox(record.number, o->number);
    OWNED_BATCH *batch = store_batch_create();
    store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key), manifest);
    int rc = add_epoch(data, d, &record, batch, e);
    rc = rc == 0 ? check_room(data, batch, e) : rc;
    if (rc != 0) {
        return rc;
    }
    if (data->past != NULL) {
        OWNED_PAST_BATCH b;
        begin_note(data, d, &record, &b);
        past_offer(data->past, &b, 0);
    }
    remote->preparing = remote->has_marks ? record.number : 0;
    publisher_commit_into(publisher, batch);
    rc = write_batch(data, d, &record, batch, e);
    if (rc == 0) {
        publisher_committed(publisher);
        publisher_add(publisher, manifest, true);
    }
    remote->preparing = 0;
    return rc;
}

int edit_batch_repeat(struct data_folder *data, struct driver *d, const struct past_batch *b,
                      const char *blobs, struct state_edit_result *result, struct error *e)
{
    OWNED_BUFFER text = {.max = STATE_EDIT_BYTES_MAX};
    struct slice section = past_find(b, PAST_EDIT, 0);
    OWNED_IDENTITIES recorded = {.count = 0};
    struct reader in = reader_of(section);
    uint64_t blob = reader_u64(&in);
    struct state_edit edit = {.operator_name = reader_string(&in), .recorded = &recorded};
    int rc = identity_set_decode(reader_bytes(&in, reader_left(&in)), &recorded, e);
    rc = rc == 0 ? blob_read(blobs, blob, &text, e) : rc;
    edit.text = buffer_slice(&text);
    struct epoch_last at = {.time_ms = b->time_ms, .clock_ms = b->clock_ms};
    return rc == 0 ? commit_at(data, d, &edit, at, result, e) : rc;
}
