#include "web/pulse.h"

#include <math.h>

#include "control/pack.h"

const double pulse_bounds[PULSE_BUCKETS] = {.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 60};

static const char *const names[PULSE_FIGURES] = {
    [PULSE_TIME_MS] = "time",
    [PULSE_RECORDS_PER_S] = "records",
    [PULSE_ERRORS_PER_S] = "errors",
    [PULSE_LATE_PER_S] = "late",
    [PULSE_PROCESSING_MS] = "processing",
    [PULSE_SCHEDULING_MS] = "scheduling",
    [PULSE_WATERMARK_MS] = "watermark",
    [PULSE_LAG_BYTES] = "lag_bytes",
    [PULSE_LAG_MESSAGES] = "lag_messages",
};

void pulse_init(struct pulse *p, int64_t now_us)
{
    *p = (struct pulse){.sums.until_us = now_us, .sampled.until_us = now_us};
}

/* A sample shows the slowest of its batches. */
static void note_delay(struct pulse *p, enum pulse_figure figure, int64_t us)
{
    double before = p->sums.batches == p->sampled.batches ? 0 : p->now[figure];
    p->now[figure] = fmax(before, (double)us / 1e3);
}

void pulse_add(struct pulse *p, const struct epoch_report *report, int64_t now_us)
{
    note_delay(p, PULSE_PROCESSING_MS, report->processing_us);
    note_delay(p, PULSE_SCHEDULING_MS, report->scheduling_us);
    p->sums.batches++;
    p->sums.records += report->records;
    p->sums.bytes += report->sum.bytes;
    p->sums.rows += report->sum.rows;
    p->sums.errors += report->sum.errors;
    p->sums.late += report->sum.late;
    p->sums.until_us = now_us;
    p->processing_us += report->processing_us;
    for (size_t i = 0; i < PULSE_BUCKETS; i++) {
        p->buckets[i] += (double)report->processing_us / 1e6 <= pulse_bounds[i];
    }
}

static double per_second(uint64_t count, int64_t us)
{
    return us > 0 ? round((double)count * 1e8 / (double)us) / 100 : 0;
}

void pulse_sample(struct pulse *p, bool is_held)
{
    int64_t us = p->sums.until_us - p->sampled.until_us;
    if (us > 0 || is_held) {
        p->now[PULSE_RECORDS_PER_S] = per_second(p->sums.records - p->sampled.records, us);
        p->now[PULSE_ERRORS_PER_S] = per_second(p->sums.errors - p->sampled.errors, us);
        p->now[PULSE_LATE_PER_S] = per_second(p->sums.late - p->sampled.late, us);
        p->sampled = p->sums;
    }
    memcpy(p->samples[p->sample_count++ % PULSE_SAMPLES], p->now, sizeof p->now);
}

void pulse_pack(const struct pulse *p, struct buffer *into)
{
    uint32_t count = p->sample_count < PULSE_SAMPLES ? (uint32_t)p->sample_count : PULSE_SAMPLES;
    mill_pack_map(into, PULSE_FIGURES);
    for (size_t figure = 0; figure < PULSE_FIGURES; figure++) {
        pack_name(into, names[figure]);
        mill_pack_array(into, count);
        for (uint64_t i = p->sample_count - count; i < p->sample_count; i++) {
            mill_pack_number(into, p->samples[i % PULSE_SAMPLES][figure]);
        }
    }
}
