#include "job/epoch/recording.h"

#include "job/epoch/batch_inputs.h"
#include "job/past/past.h"
#include "job/past/script.h"

#define MARK_BYTES_MAX 256

void recording_open(struct recording *r)
{
    r->is_first_of_script = true;
    past_batch_init(&r->batch);
}

void recording_close(struct recording *r)
{
    past_batch_deinit(&r->batch);
}

/* A trial runs on a view of the job's data directory. */
static struct past *past_of(const struct recording *r)
{
    return job_captures(r->job) ? NULL : r->job->data->past;
}

/* Return the record of the running epoch, or NULL if the epoch is not recorded. */
static struct past_batch *batch_of(struct recording *r)
{
    return r->is_on ? &r->batch : NULL;
}

/* --- what a checkpoint needs besides the store ---
 *
 * The watermarks know how long each partition has been idle, and how far the clock has come. For
 * each: its number u16, its record as a string, a count u32 of {source u16, partition u64, record}.
 * If sources were down lately, OUTAGES_NUMBER and their record as a string come first.
 */

#define OUTAGES_NUMBER UINT16_MAX

static void save_outages(const struct outages *o, struct buffer *into)
{
    OWNED_BUFFER record = {.max = ABSENCES_BYTES_MAX};
    absences_encode(&o->now, &record);
    if (record.size > 0 && bytes_add_u16(into, OUTAGES_NUMBER) == 0) {
        (void)!bytes_add_string(into, record.data, record.size);
    }
}

static void save_memory(const void *context, struct buffer *into)
{
    const struct recording *r = context;
    const struct times *t = r->times;
    r->silence->saves_idle = true; /* as a fork does that begins here: read_mark */
    save_outages(&t->outages, into);
    for (uint32_t i = 0; i < t->count; i++) {
        OWNED_WATERMARK w = {.partitions = NULL};
        watermark_follow(&w, &t->marks[i]); /* without what an abandoned epoch has brought */
        OWNED_BUFFER mark = {.max = MARK_BYTES_MAX};
        int rc = watermark_encode(&w, &mark);
        rc = rc == 0 ? bytes_add_u16(into, t->numbers[i]) : rc;
        rc = rc == 0 ? bytes_add_string(into, mark.data, mark.size) : rc;
        rc = rc == 0 ? bytes_add_u32(into, w.count) : rc;
        for (uint32_t k = 0; k < w.count && rc == 0; k++) {
            char bytes[WATERMARK_PARTITION_BYTES];
            watermark_partition_encode(&w.partitions[k], bytes);
            rc = bytes_add_u16(into, w.partitions[k].source);
            rc = rc == 0 ? bytes_add_u64(into, w.partitions[k].partition) : rc;
            rc = rc == 0 ? buffer_append(into, bytes, sizeof bytes) : rc;
        }
    }
}

static int read_mark(struct reader *in, struct watermark *w, struct error *e)
{
    int rc = watermark_decode(w, reader_string(in), e);
    uint32_t count = reader_u32(in);
    for (uint32_t k = 0; k < count && rc == 0; k++) {
        uint16_t source = reader_u16(in);
        uint64_t partition = reader_u64(in);
        struct slice bytes = reader_bytes(in, WATERMARK_PARTITION_BYTES);
        rc = watermark_partition_decode(w, source, partition, bytes, e);
    }
    for (uint32_t k = 0; k < w->count; k++) {
        w->partitions[k].is_dirty = true; /* the store may lack this partition */
    }
    return rc;
}

int recording_restore(struct recording *r, struct slice memory, struct error *e)
{
    struct times *t = r->times;
    struct reader in;
    reader_init(&in, memory.size > 0 ? memory.data : "", memory.size);
    int rc = 0;
    t->outages.now.count = 0;
    while (reader_left(&in) > 0 && rc == 0) {
        uint16_t number = reader_u16(&in);
        if (number == OUTAGES_NUMBER) {
            rc = absences_decode(&t->outages.now, reader_string(&in), e);
            continue;
        }
        OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
        rc = read_mark(&in, &w, e);
        for (uint32_t i = 0; i < t->count && rc == 0; i++) {
            if (t->numbers[i] == number) {
                watermark_follow(&t->marks[i], &w);
            }
        }
    }
    return rc;
}

/* --- an epoch --- */

void recording_tend(struct recording *r, const struct epoch *epoch, bool is_first_of_run)
{
    const struct job_changes *changes = &r->job->changes;
    const struct graph_options *o = &r->job->graph->options;
    struct past_moment now = {
        .keep = {o->keep_ms, o->keep_max},
        .clock_ms = epoch->clock_ms,
        .is_new_script = r->is_first_of_script &&
                         (changes->has_script || changes->has_values || changes->is_decided),
        .save = save_memory,
        .context = r,
    };
    r->is_first_of_run = is_first_of_run;
    r->is_on = past_of(r) != NULL && past_tend(past_of(r), &now);
}

void recording_begin(struct recording *r)
{
    past_batch_clear(&r->batch);
    batch_inputs_begin(r->job, r->stages, batch_of(r));
    r->has_input_ended = false;
}

void recording_end_input(struct recording *r, int64_t elapsed_ms, bool closes_all)
{
    if (r->is_on && !r->has_input_ended) {
        r->batch.elapsed_ms = elapsed_ms;
        r->batch.closes_all = closes_all;
    }
    batch_inputs_end(r->job);
    r->has_input_ended = true;
}

struct past_rows recording_rows(const struct recording *r, uint32_t output)
{
    OWNED_ROWS_READER reader = {0};
    results_open_rows(r->results, output, &reader);
    return (struct past_rows){reader.row_count, reader.hash};
}

static void add_script(struct recording *r, struct past_batch *b)
{
    if (r->script == 0 || !past_use_blob(past_of(r), NULL, r->script)) {
        OWNED_BUFFER bytes = {.max = PAST_RECORD_BYTES_MAX};
        b->sections.failed |= past_script_encode(r->job, &bytes) != 0;
        r->script = past_put_blob(past_of(r), NULL, buffer_slice(&bytes));
    }
    b->script = r->script;
}

static void add_overrides(const struct overrides *list, struct past_batch *b)
{
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        const char *option = override_option(list->items[i].kind);
        OWNED_BUFFER text = {.max = PAST_RECORD_BYTES_MAX};
        (void)!buffer_append(&text, option, strlen(option) + 1);
        (void)!buffer_append(&text, list->items[i].name, strlen(list->items[i].name) + 1);
        if (list->items[i].is_taken) {
            past_add(b, PAST_OVERRIDE, i, buffer_slice(&text));
        }
    }
}

static void add_times(const struct times *t, struct past_batch *b)
{
    for (uint32_t i = 0; i < t->count; i++) {
        const struct watermark *w = &t->marks[i];
        const int64_t times[] = {w->next_ms, w->next_earned_ms, w->next_largest_ms,
                                 w->next.believed.time_ms};
        char bytes[sizeof times];
        for (size_t k = 0; k < sizeof times / sizeof *times; k++) {
            bytes_put_u64(bytes + k * sizeof *times, (uint64_t)times[k]);
        }
        past_add(b, PAST_TIMES, t->numbers[i], (struct slice){bytes, sizeof bytes});
    }
}

bool recording_find_times(const struct past_batch *b, uint16_t event, struct recorded_times *t)
{
    struct slice bytes = past_find(b, PAST_TIMES, event);
    if (bytes.size != sizeof *t) {
        return false;
    }
    int64_t *times[] = {&t->watermark_ms, &t->earned_ms, &t->largest_ms, &t->believed_ms};
    for (size_t k = 0; k < sizeof times / sizeof *times; k++) {
        *times[k] = (int64_t)bytes_get_u64(bytes.data + k * sizeof(int64_t));
    }
    return true;
}

static void add_sections(struct recording *r, struct past_batch *b)
{
    if (b->is_first_of_script) {
        add_overrides(r->job->options.overrides, b);
    }
    batch_inputs_add(r->job, r->stages, b);
    skips_record(r->skips, b);
    add_times(r->times, b);
    outages_record(&r->times->outages, b);
    lags_record(&r->times->lags, b);
    if (r->times->count > 0) {
        silence_record(r->silence, b);
    }
    if (r->retry != NULL) {
        retry_record(r->retry, r->job, b);
    }
    for (uint32_t i = 0; i < r->job->graph->output_count && !b->ended_early; i++) {
        past_add_rows(b, i, recording_rows(r, i));
    }
}

void recording_offer(struct recording *r, const struct epoch *epoch, bool is_stored)
{
    struct past_batch *b = batch_of(r);
    if (b == NULL) {
        return;
    }
    b->number = epoch->number;
    b->time_ms = epoch->time_ms;
    b->previous_ms = epoch->previous_ms;
    b->clock_ms = epoch->clock_ms;
    b->shift_ms = epoch->shift_ms;
    b->machine_ms = epoch->machine_ms;
    b->seed = epoch->seed;
    b->kind = (uint8_t)epoch->kind;
    b->is_time_used = epoch->is_time_used;
    b->offset_ms = r->clock->kept.offset_ms;
    b->is_virtual = job_has_own_time(r->job);
    b->is_stored = is_stored;
    b->is_first_of_run = r->is_first_of_run;
    b->is_first_of_script = r->is_first_of_script;
    b->ended_early = epoch->phase != EPOCH_COMMITTING;
    b->records = r->results->counts.records;
    add_script(r, b);
    add_sections(r, b);
    if (epoch->lead_ms > 0) {
        past_add(b, PAST_LEAD, 0, slice_of(""));
    }
    if (b->is_stored) {
        past_offer(past_of(r), b, r->results->counts.bytes);
    }
}

void recording_committed(struct recording *r)
{
    if (r->is_on && !r->batch.is_stored) {
        past_add_committed(past_of(r), &r->batch);
    } else if (past_of(r) != NULL) {
        past_confirm(past_of(r));
    }
    r->is_first_of_script = false;
}
