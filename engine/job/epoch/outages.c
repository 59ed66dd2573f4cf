#include "job/epoch/outages.h"

#include "pipeline/state/meta.h"

int outages_load(struct outages *o, struct store *store, struct error *e)
{
    OWNED_BUFFER value = {.max = ABSENCES_BYTES_MAX};
    int rc = meta_find(store, meta_key(META_OUTAGES), &value, e);
    o->is_stored = rc == 1;
    o->now.count = 0;
    rc = rc == 1 ? absences_decode(&o->now, buffer_slice(&value), e) : rc;
    outages_begin(o);
    return rc;
}

void outages_begin(struct outages *o)
{
    o->next = o->now;
}

/* With --once no clock runs, and a source that cannot be reached fails the job. A manual clock must
 * not depend on how quickly a server answers. */
enum presence outages_ask(const struct job *job, const struct source *s)
{
    struct outage found;
    if (job_is_bounded(job) || source_has_ended(s)) {
        return PRESENCE_SURE;
    }
    if (source_find_outage(s, &found)) {
        return PRESENCE_NONE;
    }
    return !job_has_manual_clock(job) && outage_is_possible(&s->outage) ? PRESENCE_UNSURE
                                                                        : PRESENCE_SURE;
}

static enum presence recall(const struct past_batch *b, const struct source *s)
{
    struct slice bytes = past_find(b, PAST_PRESENCE, s->store_id);
    return bytes.size != 1                    ? PRESENCE_SURE
           : bytes.data[0] == PRESENCE_UNSURE ? PRESENCE_UNSURE
                                              : PRESENCE_NONE;
}

static int64_t longest_idle(const struct graph *g)
{
    int64_t longest_ms = 0;
    for (uint32_t i = 0; i < g->event_count; i++) {
        int64_t ms = g->events[i].idle_ms;
        longest_ms = ms != WATERMARK_NEVER && ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}

void outages_advance(struct outages *o, const struct job *job, struct outages_epoch epoch)
{
    struct absence_news news[LIMIT_SOURCES_MAX];
    uint32_t count = job->graph->source_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct source *s = job->sources[i];
        news[i] = (struct absence_news){
            .source = s->store_id,
            .presence = epoch.recorded != NULL ? recall(epoch.recorded, s) : outages_ask(job, s),
            .has_input = o->now.count > 0 && ranges_have_input(&epoch.input->read, s->store_id),
        };
    }
    struct absence_times times = {epoch.clock_ms, epoch.elapsed_ms, longest_idle(job->graph)};
    absences_advance(&o->now, news, count, times, &o->next);
}

bool outages_is_passing(const struct outages *o, uint16_t source, int64_t max_outage_ms)
{
    const struct absence *before = absences_find(&o->now, source);
    const struct absence *after = absences_find(&o->next, source);
    return after != NULL && after->absent_ms > max_outage_ms &&
           (before == NULL || before->absent_ms <= max_outage_ms);
}

struct absences_of outages_before(const struct outages *o, const struct job *job,
                                  const struct graph_stage *stage)
{
    struct absences_of found = {&o->next, 0};
    for (uint32_t i = 0; i < job->graph->source_count && o->next.count > 0; i++) {
        const struct absence *a = absences_find(&o->next, job->sources[i]->store_id);
        if (a != NULL && (stage->sources >> i & 1) != 0) {
            found.chosen |= (uint64_t)1 << (a - o->next.items);
        }
    }
    return found;
}

void outages_record(const struct outages *o, struct past_batch *b)
{
    for (const struct absence *a = o->next.items; a < o->next.items + o->next.count; a++) {
        char presence = (char)a->presence;
        if (a->presence != PRESENCE_SURE) {
            past_add(b, PAST_PRESENCE, a->source, (struct slice){&presence, 1});
        }
    }
}

void outages_commit_into(const struct outages *o, struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = ABSENCES_BYTES_MAX};
    absences_encode(&o->next, &value);
    if (value.size > 0) {
        meta_put(batch, meta_key(META_OUTAGES), buffer_slice(&value));
    } else if (o->is_stored) {
        meta_remove(batch, meta_key(META_OUTAGES));
    }
}

void outages_committed(struct outages *o, bool is_stored)
{
    o->now = o->next;
    o->is_stored = is_stored ? o->now.count > 0 : o->is_stored;
}
