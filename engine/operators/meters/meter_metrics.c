/* The series of readings in /metrics. meter_pack_figures gives their values. */
#include "observe/web/metrics.h"

static const struct metric of_readings[] = {
    {"tidemill_readings_gaps_total", "readings.gaps", "Gaps between readings longer than max_gap.",
     AS_IS},
    {"tidemill_readings_resets_total", "readings.resets", "Counter decreases treated as resets.",
     AS_IS},
    {"tidemill_readings_roll_overs_total", "readings.roll_overs", "Roll-overs of counters.", AS_IS},
    {"tidemill_readings_glitches_total", "readings.glitches",
     "Readings of counters that were left out as wrong.", AS_IS},
    {"tidemill_readings_undecided_total", "readings.undecided",
     "Counter decreases that no reading followed within max_gap.", AS_IS},
    {"tidemill_readings_forgotten_total", "readings.forgotten",
     "Counters and states without a reading for forget_after.", AS_IS},
    {"tidemill_readings_jumps_total", "readings.jumps",
     "Leaps of counters that may have been counted wrongly.", AS_IS},
    {0},
};

const struct metrics_ops metrics_readings = {.list = "stats.operators", .metrics = of_readings};
