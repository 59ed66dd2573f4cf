#include "job/epoch/times_text.h"

#include <inttypes.h>
#include <time.h>

#include "base/log.h"
#include "base/text.h"
#include "pipeline/source/source_report.h"

#define TEXT_BYTES_MAX ((size_t)16 * KIB)
#define SMALL_LEAD_MS  2000 /* a smaller lead may be the duration of the batch itself */

static struct source *source_numbered(const struct job *job, uint16_t number)
{
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        if (job->sources[i]->store_id == number) {
            return job->sources[i];
        }
    }
    return NULL;
}

char *times_name_partition(const struct job *job, uint16_t source, uint64_t partition)
{
    if (source == WATERMARK_OTHER_SHARD) {
        return text_format("shard %u of another instance", (uint32_t)partition);
    }
    struct source *s = source_numbered(job, source);
    if (s == NULL) {
        return memory_text("");
    }
    char *name = source_name_partition(s, partition);
    return name != NULL ? name : memory_text(graph_source_name(&job->graph->sources[s->index]));
}

const char *times_label_source(const struct job *job, uint16_t source)
{
    const struct source *s = source_numbered(job, source);
    return s == NULL ? "" : job->graph->operators[job->graph->sources[s->index].operator_id].label;
}

static const char *label_of(const struct job *job, uint32_t event)
{
    return job->graph->operators[job->graph->events[event].operator_id].label;
}

static void add_time(struct buffer *b, int64_t time_ms)
{
    char text[32];
    struct tm utc;
    time_ms = time_ms < 0 ? 0 : time_ms;
    gmtime_r(&(time_t){time_ms / 1000}, &utc);
    (void)!buffer_append(b, text, strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &utc));
    if (time_ms % 1000 != 0) {
        (void)!buffer_printf(b, ".%03d", (int)(time_ms % 1000));
    }
    (void)!buffer_append_text(b, "Z");
}

/* "the record at in/a.log:17 with the time ...". Its file may be gone. */
static void add_record(const struct job *job, const struct watermark_record *r, struct buffer *b)
{
    struct source *s = source_numbered(job, r->source);
    bool has_place = s != NULL && r->offset != WATERMARK_NO_OFFSET;
    OWNED char *name = has_place ? source_name_partition(s, r->partition) : NULL;
    struct reason_location at = {.partition = r->partition, .offset = r->offset, .name = name};
    uint64_t line = name == NULL ? 0 : source_find_line(s, &at, LIMIT_LINE_COUNT_BYTES);
    if (line > 0) {
        (void)!buffer_printf(b, "the record at %s:%" PRIu64, name, line);
    } else if (name != NULL) {
        (void)!buffer_append_text(b, "the record at ");
        source_add_location(s, &at, b);
    } else {
        OWNED char *partition = times_name_partition(job, r->source, r->partition);
        (void)!buffer_printf(b, "a record%s%s", *partition == '\0' ? "" : " of ", partition);
    }
    if (r->time_ms != WATERMARK_NONE) {
        (void)!buffer_append_text(b, " with the time ");
        add_time(b, r->time_ms);
    }
}

static void add_ways_from_record(const struct job *job, const struct watermark_cause *cause,
                                 struct buffer *b)
{
    if (cause->ahead_ms >= SMALL_LEAD_MS) {
        (void)!buffer_printf(b,
                             "; that is %" PRId64
                             " s ahead of the machine's clock. Set max_delay above that to wait "
                             "for the other records, or max_ahead below it to refuse such records",
                             cause->ahead_ms / 1000);
        return;
    }
    (void)!buffer_append_text(b, "; a larger max_delay waits longer. If that time is wrong, ");
    if (cause->is_ahead) {
        (void)!buffer_append_text(b, "max_ahead = \"10m\" refuses such records");
    } else if (job->graph->events[cause->event].max_jump_ms > 0) {
        (void)!buffer_append_text(b, "a smaller max_jump keeps such records from moving it");
    } else {
        (void)!buffer_append_text(b, "max_jump = \"10m\" keeps such records from moving it");
    }
    if (job->options.share == NULL) {
        OWNED char *word = text_shell_word(
            identity_find(&job->identities, IDENTITY_EVENT, cause->event)->identity);
        (void)!buffer_printf(b, ", and --reset-time %s resets the watermark", word);
    }
}

void times_add_cause(const struct job *job, const struct watermark_cause *cause, struct buffer *b)
{
    (void)!buffer_append_text(b, ". The watermark was moved to ");
    add_time(b, cause->watermark_ms);
    if (job->graph->events[cause->event].is_told && cause->mover != MOVED_BY_END) {
        (void)!buffer_append_text(b,
                                  " by the job that writes the stream; a larger max_delay or idle "
                                  "in its event_time waits longer");
        return;
    }
    if (cause->follows_outage && cause->mover != MOVED_BY_END) {
        (void)!buffer_printf(b,
                             ", after a source had been down for longer than max_outage; "
                             "max_outage = \"forever\" in %s waits for it",
                             label_of(job, cause->event));
        return;
    }
    (void)!buffer_append_text(b, " by ");
    switch (cause->mover) {
    case MOVED_BY_RECORD:
        add_record(job, &cause->record, b);
        add_ways_from_record(job, cause, b);
        break;
    case MOVED_BY_CLOCK:
        (void)!buffer_printf(
            b, "the clock, when the input was idle; idle = \"forever\" in %s waits for the input",
            label_of(job, cause->event));
        break;
    case MOVED_BY_END:
        (void)!buffer_append_text(b, "the end of an earlier run with --once; --keep-open leaves "
                                     "windows open for the next run");
        break;
    }
}

void times_warn_of_held(const struct job *job, uint32_t event, const struct watermark *w)
{
    const char *label = label_of(job, event);
    if (w->basis.feed == FEED_PUNCTUAL && w->next.feed == FEED_AHEAD) {
        log_warn("%s: all records are ahead of the machine's clock, so the watermark follows them; "
                 "max_ahead refuses such records, and zone reads local times",
                 label);
    }
    if (w->basis.held_count > 0 || w->next.held_count == 0 ||
        w->next.held.time_ms <= w->next.believed.time_ms) {
        return;
    }
    bool is_ahead = w->next.held.time_ms > w->punctual_ms;
    OWNED_BUFFER text = {.max = TEXT_BYTES_MAX};
    add_record(job, &w->next.held, &text);
    log_warn(
        "%s: %.*s is %s. Such records count in their windows, but do not move the watermark %s",
        label, (int)text.size, text.data,
        is_ahead ? "ahead of the machine's clock" : "more than max_jump ahead of the others",
        is_ahead ? "while other records have the current time; max_ahead refuses them"
                 : "until most records are that far ahead");
}

void times_warn_of_outages(const struct job *job, uint32_t event, const struct outages *o)
{
    const struct graph_event *g = &job->graph->events[event];
    for (uint32_t i = 0; i < g->source_count; i++) {
        uint16_t source = job->sources[g->sources[i]]->store_id;
        if (outages_is_passing(o, source, g->max_outage_ms)) {
            log_warn("%s: %s has been down for longer than max_outage, so event time goes on "
                     "without it, and its records may be late when it is back; max_outage = "
                     "\"forever\" waits for it",
                     label_of(job, event), times_label_source(job, source));
        }
    }
}

void times_warn_of_uncovered(const struct job *job, uint32_t event, const struct watermark *w)
{
    OWNED_BUFFER time = {.max = TEXT_BYTES_MAX};
    add_time(&time, w->next_ms);
    log_warn("%s: the windows of records that are ahead were closed, but the watermark stays at "
             "%.*s. So another run may emit them again; --keep-open leaves them open",
             label_of(job, event), (int)time.size, time.data);
}

void times_add_reset(const struct job *job, uint32_t event, int64_t watermark_ms, struct buffer *b)
{
    const struct graph *g = job->graph;
    (void)!buffer_printf(b, "%s: ", label_of(job, event));
    if (watermark_ms == WATERMARK_NONE) {
        (void)!buffer_append_text(b,
                                  "there is no watermark to reset, and no window is emitted again");
        return;
    }
    (void)!buffer_append_text(b, "the watermark is reset, and the next records set it. "
                                 "Windows and joins that end up to ");
    add_time(b, watermark_ms);
    (void)!buffer_append_text(
        b, " may be emitted again, with only the records that arrive from now on");
    const char *separator = ": ";
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (graph_stage_goes_by(&g->stages[i], event) && !g->stages[i].is_endless) {
            (void)!buffer_printf(b, "%s%s", separator,
                                 g->operators[g->stages[i].operator_id].label);
            separator = ", ";
        }
    }
}
