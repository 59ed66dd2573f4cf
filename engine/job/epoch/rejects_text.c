#include "job/epoch/rejects_text.h"

#include <inttypes.h>
#include <string.h>

#include "job/epoch/times_text.h"
#include "pipeline/data/json/json.h"
#include "pipeline/source/source_report.h"

#define SHOWN_KEY_BYTES 100

/* Whether the reason is about files or a source, not about records. */
static bool is_of_input(const struct reason *reason)
{
    return reason->kind == REASON_FILE || reason->kind == REASON_SOURCE;
}

uint64_t rejects_line(const struct job *job, const struct reason *reason, uint64_t bytes_max)
{
    uint32_t source = reason->first.source;
    bool is_binary =
        source != REASON_NO_SOURCE &&
        (reason->kind == REASON_BYTES || graph_has_frames(&job->graph->sources[source])) &&
        job->graph->sources[source].format->is_binary;
    return source == REASON_NO_SOURCE || is_binary
               ? 0
               : source_find_line(job->sources[source], &reason->first, bytes_max);
}

/* --- for people --- */

/* "in/a.log:17": the position of the first record. */
static void add_location(const struct job *job, const struct reason *reason, uint64_t line,
                         struct buffer *b)
{
    const struct reason_location *first = &reason->first;
    const char *name = first->name == NULL ? "" : first->name;
    if (first->source == REASON_NO_SOURCE && first->name == NULL) {
        (void)!buffer_printf(b, "the result of batch %" PRIu64, first->epoch);
    } else if (first->source == REASON_NO_SOURCE) {
        bool is_long = strlen(name) > SHOWN_KEY_BYTES;
        (void)!buffer_printf(b, "key %.*s%s", SHOWN_KEY_BYTES, name, is_long ? "..." : "");
    } else if (line > 0) {
        (void)!buffer_printf(b, "%s:%" PRIu64, name, line);
    } else {
        source_add_location(job->sources[first->source], first, b);
    }
}

void rejects_add_first(const struct job *job, const struct reason *reason, uint64_t line,
                       struct buffer *b)
{
    if (is_of_input(reason)) {
        (void)!buffer_append_text(b, reason->text);
        return;
    }
    add_location(job, reason, line, b);
    if (reason->kind != REASON_LATE && !reason_is_of_encoding(reason)) {
        (void)!buffer_printf(b, ": %s", reason->text);
    }
    if (reason->first.advice[0] != '\0') {
        (void)!buffer_printf(b, "; %s", reason->first.advice);
    }
}

static void add_fate(const struct job *job, const struct reason *reason, struct buffer *b)
{
    bool is_one = reason->count == 1;
    const char *has = is_one ? "has" : "have";
    switch (reason->kind) {
    case REASON_DEAD_LETTER:
        (void)!buffer_printf(b, "failed, and %s kept in %s", is_one ? "is" : "are",
                             job->data->dead_letters);
        break;
    case REASON_SKIPPED:
        (void)!buffer_printf(b, "failed, and %s skipped", is_one ? "was" : "were");
        break;
    case REASON_LATE:
        (void)!buffer_printf(b, "%s late, and %s%s", is_one ? "was" : "were",
                             job->graph->late_records > 0 ? "kept in " : "dropped",
                             job->graph->late_records > 0 ? job->data->late : "");
        break;
    case REASON_BYTES:
        (void)!buffer_printf(b, "%s not UTF-8, so JSON shows bytes as \\xe9",
                             is_one ? "is" : "are");
        break;
    case REASON_ENCODING:
        (void)!buffer_printf(b, "%s not fit the option encoding", is_one ? "does" : "do");
        break;
    case REASON_STRAY:
        (void)!buffer_printf(b, "%s of lines without a beginning", is_one ? "consists" : "consist");
        break;
    case REASON_TIME:
        (void)!buffer_printf(b, "%s a time that was guessed", has);
        break;
    case REASON_UNKNOWN_FIELD:
        (void)!buffer_printf(b, "%s a field that is not read", has);
        break;
    case REASON_NON_FINITE:
        (void)!buffer_printf(b, "%s a number that is not finite", has);
        break;
    case REASON_UNTIMELY:
        (void)!buffer_printf(b, "%s a result that depends on when %s read", has,
                             is_one ? "it was" : "they were");
        break;
    case REASON_FILE:
    case REASON_SOURCE:
        break;
    }
}

/* Neither the clock nor the end of --once lets windows with correct_for expire. */
static void add_why_late(const struct job *job, const struct reason *reason, struct buffer *b)
{
    const struct graph *g = job->graph;
    bool is_of_stage =
        reason->kind == REASON_LATE && g->operators[reason->operator_id].role == ROLE_STAGE;
    const struct graph_stage *s =
        is_of_stage ? &g->stages[graph_stage_of(g, reason->operator_id)] : NULL;
    bool corrects = s != NULL && s->correct_ms > 0;
    if (corrects) {
        (void)!buffer_append_text(
            b, ". The windows had expired; a larger correct_for keeps later ones longer");
        if (settings_flag(&s->settings, "expires_late")) {
            (void)!buffer_append_text(
                b, ". Rows that a ttl before it expires count as late too, and change no result");
        }
    }
    if (reason->cause.watermark_ms > 0 && (!corrects || reason->cause.mover == MOVED_BY_RECORD)) {
        times_add_cause(job, &reason->cause, b);
    }
}

void rejects_add_text(const struct job *job, const struct reason *reason, uint64_t total,
                      uint64_t line, struct buffer *b)
{
    if (is_of_input(reason)) {
        if (reason->kind == REASON_FILE && reason->count > 1) {
            (void)!buffer_printf(b, "%" PRIu64 " files were left out, the first: ", reason->count);
        }
        rejects_add_first(job, reason, line, b);
        return;
    }
    (void)!buffer_printf(b, "%s: %" PRIu64 " ", job->graph->operators[reason->operator_id].label,
                         reason->count);
    if (total > reason->count) {
        (void)!buffer_printf(b, "more records (%" PRIu64 " since the start) ", total);
    } else {
        (void)!buffer_append_text(b, reason->count == 1 ? "record " : "records ");
    }
    add_fate(job, reason, b);
    (void)!buffer_append_text(b, reason->identity == 0 ? ", for other reasons" : "");
    (void)!buffer_append_text(b, reason->count == 1 ? ": " : "; the first: ");
    rejects_add_first(job, reason, line, b);
    add_why_late(job, reason, b);
}

/* --- for programs --- */

static const char *const kind_names[] = {"dead_letter",   "skipped",  "late", "bytes",
                                         "encoding",      "stray",    "time", "non_finite",
                                         "unknown_field", "untimely", "file", "source"};

static const char *kept_in(const struct job *job, const struct reason *reason)
{
    if (reason->kind == REASON_DEAD_LETTER) {
        return job->data->dead_letters;
    }
    return reason->kind == REASON_LATE && job->graph->late_records > 0 ? job->data->late : NULL;
}

uint32_t rejects_fields(const struct job *job, const struct reason *reason, uint64_t line,
                        struct rejects_field fields[REJECTS_FIELDS_MAX])
{
    const struct reason_location *first = &reason->first;
    bool has_source = first->source != REASON_NO_SOURCE;
    uint32_t count = 0;
    fields[count++] = (struct rejects_field){"kind", kind_names[reason->kind], 0};
    const struct graph_operator *o = &job->graph->operators[reason->operator_id];
    fields[count++] = (struct rejects_field){"operator", graph_json_label(o), 0};
    if (o->json_label != NULL) {
        fields[count++] = (struct rejects_field){"step", o->label, 0};
    }
    fields[count++] = (struct rejects_field){"count", NULL, (double)reason->count};
    fields[count++] = (struct rejects_field){"reason", reason->text, 0};
    if (first->name != NULL) {
        const char *name = has_source || is_of_input(reason) ? "partition" : "key";
        fields[count++] = (struct rejects_field){name, first->name, 0};
    }
    if (has_source) {
        fields[count++] = (struct rejects_field){"offset", NULL, (double)first->offset};
    }
    if (line > 0) {
        fields[count++] = (struct rejects_field){"line", NULL, (double)line};
    }
    if (kept_in(job, reason) != NULL) {
        fields[count++] = (struct rejects_field){"kept_in", kept_in(job, reason), 0};
    }
    return count;
}

void rejects_add_json(const struct job *job, const struct reason *reason, uint64_t line,
                      struct buffer *b)
{
    struct rejects_field fields[REJECTS_FIELDS_MAX];
    uint32_t count = rejects_fields(job, reason, line, fields);
    size_t from = b->size;
    for (uint32_t i = 0; i < count; i++) {
        (void)!buffer_printf(b, "%s\"%s\":", i > 0 ? "," : "", fields[i].name);
        if (fields[i].text != NULL) {
            mill_json_string(b, fields[i].text, strlen(fields[i].text));
        } else {
            (void)mill_json_number(b, fields[i].number);
        }
    }
    json_make_utf8(b, from); /* a file's name may be any bytes */
}

/* No position is added in tests, because they compare the text of errors as they do rows. */
void rejects_say_place(const struct job *job, const struct reason_location *at, struct error *e)
{
    if (at->epoch == 0 || job_reads_given(job) || !job_reports(job)) {
        return;
    }
    struct reason reason = {.kind = REASON_SKIPPED, .first = *at};
    OWNED_BUFFER place = {.max = ERROR_MESSAGE_BYTES_MAX};
    add_location(job, &reason, rejects_line(job, &reason, LIMIT_LINE_COUNT_BYTES), &place);
    error_prefix(e, "%.*s: ", (int)place.size, place.data);
}
