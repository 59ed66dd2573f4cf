#include "job/epoch/error_ratio.h"

#include <inttypes.h>

#include "pipeline/flow/graph.h"

/* The size of the window, and the least number of errors that can be too many. */
#define WINDOW_RECORDS 10000
#define ERRORS_MIN     100

#define DEVIATIONS 4 /* ratios that are further apart differ significantly */

static double ratio(uint64_t errors, uint64_t records)
{
    return records == 0 ? 0 : (double)errors / (double)records;
}

void error_ratio_open(struct error_ratio *r, const struct epoch_record *last, bool is_new)
{
    *r = (struct error_ratio){
        .records = is_new ? 0 : last->window_records, /* errors of another script do not count */
        .errors = is_new ? 0 : last->window_errors,
        .on_probation = is_new && last->number > 0,
        .before = ratio(last->window_errors, last->window_records),
        .before_records = (double)last->window_records,
    };
}

void error_ratio_add(const struct error_ratio *r, struct epoch_record *record, uint64_t arrived,
                     uint64_t errors)
{
    uint64_t records = record->records > arrived ? record->records : arrived;
    if (records < WINDOW_RECORDS && r->records > 0) {
        uint64_t missing = WINDOW_RECORDS - records;
        uint64_t before = r->records < missing ? r->records : missing;
        errors += r->errors * before / r->records;
        records += before;
    }
    /* A record can fail at several operators; the ratio is capped at one. */
    record->window_records = records;
    record->window_errors = errors < records ? errors : records;
}

bool error_ratio_is_worse(const struct error_ratio *r, uint64_t errors, uint64_t records)
{
    double expected = r->before * (double)records;
    double more = (double)errors - expected;
    double known = expected == 0 ? 1 : 1 + (double)records / r->before_records;
    double variance = expected * (1 - r->before) * known;
    return more > 0 && more * more > DEVIATIONS * DEVIATIONS * variance;
}

int error_ratio_check_probation(const struct error_ratio *r, const struct epoch_record *record,
                                uint64_t errors, struct error *e)
{
    if (!r->on_probation || errors < ERRORS_MIN ||
        !error_ratio_is_worse(r, record->window_errors, record->window_records)) {
        return 0;
    }
    return error_set(e, MILL_EFAILED,
                     "the script is new, and its first batch fails for %" PRIu64 " of %" PRIu64
                     " records, more than the previous script: nothing was committed",
                     record->window_errors, record->window_records);
}

static const char *const advice[] = {
    [RATIO_INPUT_STAYS] = ": with --fresh to read the input from its beginning, "
                          "without it to go on after this batch (then use `tidemill retry`)",
    [RATIO_INPUT_FETCHED] = ", to go on after this batch. `tidemill retry` feeds the dead letters "
                            "in again, and --reread NAME fetches what the server has now; do not "
                            "use --fresh, which sets the dead letters aside",
    [RATIO_INPUT_GONE] = ", to go on after this batch. The job cannot read its input again, so the "
                         "dead letters are the only copy of these records: `tidemill retry` feeds "
                         "them in again; do not use --fresh, which sets them aside",
};

enum ratio_input error_ratio_input(const struct graph *g)
{
    enum ratio_input input = RATIO_INPUT_STAYS;
    for (uint32_t i = 0; i < g->source_count; i++) {
        if (!g->sources[i].is_received) {
            continue;
        }
        if (settings_text(&g->sources[i].settings, "rereads") == NULL) {
            return RATIO_INPUT_GONE;
        }
        input = RATIO_INPUT_FETCHED;
    }
    return input;
}

int error_ratio_check(const struct epoch_record *record, uint64_t errors, double max,
                      const char *dead_letters, enum ratio_input input, struct error *e)
{
    bool is_above = ratio(record->window_errors, record->window_records) > max;
    if (errors == 0 || record->window_errors < ERRORS_MIN || !is_above) {
        return 0;
    }
    return error_set(
        e, MILL_EFAILED,
        "%" PRIu64 " of the last %" PRIu64
        " records failed, more than max_error_ratio = %g allows; the batch was committed. Check "
        "%s, fix the script and start again%s. Or continue with --option max_error_ratio=1",
        record->window_errors, record->window_records, max, dead_letters, advice[input]);
}

void error_ratio_committed(struct error_ratio *r, const struct epoch_record *record)
{
    r->records = record->window_records;
    r->errors = record->window_errors;
    r->on_probation = false;
}
