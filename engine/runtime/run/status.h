/*
 * The status line of a running job. On a terminal, one line on standard error is rewritten a few
 * times a second. Otherwise only messages that deserve a whole line are printed.
 *
 * @thread the coordinator
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "runtime/run/runner.h"

struct status {
    bool is_live; /**< standard error is a terminal, and wanted */
    bool has_greeted;
    struct epoch_report last;
    int64_t reported_us;       /**< when `last` came */
    double records_per_second; /**< between the last two reports */
    uint64_t bytes_reported;   /**< read when `last` came */
    int64_t measured_us;       /**< when bytes_per_second was measured */
    uint64_t bytes_measured;   /**< read by measured_us */
    double bytes_per_second;
    uint64_t bytes_in_all; /**< --once: of the files at the start; 0: not known */
};

/** @param is_wanted  false: nothing is shown even on a terminal */
void status_open(struct status *s, bool is_wanted);
/** Add the report of a committed epoch. */
void status_add(struct status *s, const struct runner *r, const struct epoch_report *report);
/**
 * Print once, on a terminal, which job runs, where its rows go, and how to inspect it. Prints
 * nothing with --once, since that job ends by itself.
 */
void status_greet(struct status *s, const struct runner *r);
/**
 * Rewrite the status line: how long the last epoch took, how fast input is read, with --once how
 * much is read, and why input is held if it is.
 */
void status_show(struct status *s, const struct runner *r);
/** As status_show, for the prompt, whose one batch reads all input. Shows only the progress. */
void status_show_progress(struct status *s, const struct runner *r);
/** Return why no input is taken; NULL if input is taken. */
const char *status_held_by(const struct runner *r);
/**
 * At the end of a run without a failure: after a stop, set an error that says what is left. With
 * --once, log it if there was nothing new.
 */
void status_describe_end(struct runner *r, struct error *e);
