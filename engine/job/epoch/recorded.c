#include "job/epoch/recorded.h"

#include "job/epoch/batch_inputs.h"

/* A new script may have something to store in a batch that the job did not store. Keys of the store
 * contain the numbers of batches, so the following batch then needs a higher number. */
static uint64_t number_of(const struct job *job, const struct past_batch *b)
{
    bool is_taken = !job->options.is_as_recorded && b->number <= job->data->last.number;
    return is_taken ? job->data->last.number + 1 : b->number;
}

static void set_times(struct commit *c, const struct past_batch *b, struct epoch *epoch)
{
    epoch->number = number_of(c->job, b);
    epoch->time_ms = b->time_ms;
    epoch->previous_ms = b->previous_ms;
    epoch->clock_ms = b->clock_ms;
    epoch->shift_ms = b->shift_ms;
    epoch->machine_ms = b->machine_ms;
    /* Earlier releases made no allowance for the lead, and their batches must give the same rows.
     */
    epoch->lead_ms = past_find(b, PAST_LEAD, 0).data != NULL ? b->time_ms - b->machine_ms : 0;
    epoch->elapsed_ms = b->elapsed_ms;
    epoch->is_time_used = b->is_time_used;
    epoch->seed = b->seed;
    epoch->kind = (enum epoch_kind)b->kind;
    epoch->run = EPOCH_FIRST_RUN;
    c->clock.kept.offset_ms = b->offset_ms;
    c->clock.now_ms = b->machine_ms;
}

int recorded_begin(struct commit *c, struct stages *stages, struct epoch *epoch, struct error *e)
{
    const struct recorded *r = &c->recorded;
    struct job *job = c->job;
    set_times(c, r->batch, epoch);
    skips_clear(&c->skips);
    if (job->script_hash == source_text_hash(&r->script->text)) { /* skips name its operators */
        skips_take_recorded(&c->skips, r->batch);
    }
    int rc = retry_take_recorded(&c->retry, job, r->batch, r->blobs, e);
    return rc == 0 ? batch_inputs_feed(job, stages, r->batch, &r->script->text, r->blobs, e) : rc;
}
