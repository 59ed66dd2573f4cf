#include "runtime/run/rejects_print.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "job/epoch/rejects_text.h"
#include "pipeline/data/sort.h"

/* Reasons printed at a time; the reasons with fewer records are summed up in one more line. */
#define LINES_MAX 10

/* At the end no epoch waits, so more of a file may be read to find a line number. */
#define LINE_COUNT_BYTES_AT_END (16 * LIMIT_LINE_COUNT_BYTES)

#define TEXT_BYTES_MAX ((size_t)64 * KIB)

static int compare(const void *left, const void *right)
{
    const struct reason *a = *(const struct reason *const *)left;
    const struct reason *b = *(const struct reason *const *)right;
    const uint64_t pairs[][2] = {
        {b->count, a->count},
        {a->operator_id, b->operator_id},
        {a->first.epoch, b->first.epoch},
        {a->first.order, b->first.order},
        {a->first.offset, b->first.offset},
    };
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        if (pairs[i][0] != pairs[i][1]) {
            return pairs[i][0] < pairs[i][1] ? -1 : 1;
        }
    }
    return 0;
}

static void print(const struct job *job, const struct reason *reason, uint64_t total,
                  uint64_t bytes_max)
{
    uint64_t line = rejects_line(job, reason, bytes_max);
    OWNED_BUFFER text = {.max = TEXT_BYTES_MAX};
    OWNED_BUFFER fields = {.max = TEXT_BYTES_MAX};
    rejects_add_text(job, reason, total, line, &text);
    rejects_add_json(job, reason, line, &fields);
    (void)!buffer_append_byte(&fields, '\0');
    log_with(LOG_WARN, fields.data, "%.*s", (int)text.size, text.data);
}

/* Print the reasons that have the most records. @param list  sorted here */
static void print_all(struct rejects *l, const struct reason **list, uint32_t count,
                      uint64_t bytes_max)
{
    sort_array(list, count, sizeof(const struct reason *), compare);
    uint64_t rest = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct reason *whole = reasons_find(&l->run, list[i]);
        whole->printed = whole->count;
        whole->printed_us = clock_elapsed_us();
        if (i < LINES_MAX) {
            print(l->job, list[i], whole->count, bytes_max);
        }
        rest += i < LINES_MAX ? 0 : list[i]->count;
    }
    if (rest > 0) {
        log_warn("%" PRIu64 " more were left out, for %" PRIu32 " other reasons", rest,
                 count - LINES_MAX);
    }
}

/* A wrong encoding, NaN, unknown fields and untimely records are reported once. Keys that are not
 * UTF-8 are not reported if a source's text is not UTF-8 either. */
static bool is_known(const struct rejects *l, const struct reason *whole)
{
    bool known = (reason_is_of_encoding(whole) || whole->kind == REASON_NON_FINITE ||
                  whole->kind == REASON_UNKNOWN_FIELD || whole->kind == REASON_UNTIMELY) &&
                 whole->printed > 0;
    bool is_of_keys = whole->kind == REASON_BYTES && whole->first.source == REASON_NO_SOURCE;
    for (uint32_t i = 0; i < l->run.count && is_of_keys; i++) {
        const struct reason *other = &l->run.items[i];
        known = known || (other->kind == REASON_BYTES && other->first.source != REASON_NO_SOURCE);
    }
    return known;
}

/* Whether to print a reason now. A --once run also delays the first warning, since its end prints
 * the rest. */
static bool is_due(const struct rejects *l, const struct reason *whole, int64_t begun_us,
                   int64_t now_us)
{
    int64_t last_us = whole->printed_us;
    bool is_stepped = job_captures(l->job);
    /* The reports of a golden case must not depend on time. */
    if (is_known(l, whole) || (is_stepped && job_reports(l->job))) {
        return false;
    }
    if (is_stepped) { /* the prompt shows what failed, but cannot see this */
        bool is_doubt = whole->kind == REASON_TIME || whole->kind == REASON_STRAY ||
                        whole->kind == REASON_NON_FINITE || whole->kind == REASON_UNKNOWN_FIELD;
        return (reason_is_of_encoding(whole) || (is_doubt && whole->printed == 0)) &&
               !job_reads_given(l->job);
    }
    if (last_us == 0 && !job_is_bounded(l->job)) {
        return true;
    }
    return now_us - (last_us == 0 ? begun_us : last_us) >= REJECTS_PAUSE_US;
}

void rejects_print_due(struct rejects *l, int64_t begun_us)
{
    rejects_take_unread(l);
    if (l->fresh.count == 0) {
        return;
    }
    const struct reason **due = memory_alloc(l->fresh.count * sizeof(const struct reason *));
    uint32_t count = 0;
    int64_t now_us = clock_elapsed_us();
    for (uint32_t i = 0; i < l->fresh.count; i++) {
        if (is_due(l, reasons_find(&l->run, &l->fresh.items[i]), begun_us, now_us)) {
            due[count++] = &l->fresh.items[i];
        }
    }
    print_all(l, due, count, LIMIT_LINE_COUNT_BYTES);
    memory_free(due);
    for (uint32_t i = l->fresh.count; i > 0; i--) {
        const struct reason *whole = reasons_find(&l->run, &l->fresh.items[i - 1]);
        if (whole->printed == whole->count) {
            reasons_remove(&l->fresh, &l->fresh.items[i - 1]);
        }
    }
}

/* Whether the end can skip a reason, because its total was just printed. Warnings about a file or a
 * source are not repeated: they may no longer be true. */
static bool is_said(const struct reason *whole, int64_t now_us)
{
    if (whole->kind == REASON_SOURCE) {
        return whole->printed > 0;
    }
    return whole->printed == whole->count &&
           (whole->kind == REASON_FILE || now_us - whole->printed_us < REJECTS_PAUSE_US);
}

void rejects_print_rest(struct rejects *l)
{
    rejects_take_unread(l);
    if (!job_reports(l->job) || l->run.count == 0) {
        return;
    }
    const struct reason **list = memory_alloc(l->run.count * sizeof(const struct reason *));
    uint32_t count = 0;
    int64_t now_us = clock_elapsed_us();
    for (uint32_t i = 0; i < l->run.count; i++) {
        const struct reason *whole = &l->run.items[i];
        if (!is_said(whole, now_us) && !is_known(l, whole)) {
            list[count++] = whole;
        }
    }
    print_all(l, list, count, LINE_COUNT_BYTES_AT_END);
    memory_free(list);
}
