/*
 * What `tidemill run --http` serves: the dashboard, metrics, health checks, state and reloads.
 *
 *     web_create, runner_open, web_start, runner_run, web_stop, runner_close, web_destroy
 *
 * Without --http the pointer is NULL, and these functions do nothing. @thread the coordinator
 */
#pragma once

#include "observe/web/gate.h"
#include "runtime/run/runner.h"

struct showing;
struct web;

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

/** A path that only the process of a folder can ask for. It answers in msgpack: {brief = what the
 *  list of jobs shows, metrics = the text of /metrics if the query has `metrics`}. */
#define WEB_SUMMARY "/summary"

/** Return what a job's path asks of a request. */
struct gate_rule web_find_rule(const char *path);

/** @return 0; MILL_EINVAL if other machines could reach the job and the user gave no token */
int web_create(struct web **web, const struct web_options *options, struct error *e);
/** Listen on the runner's loop. A job of a folder listens on the socket that it has inherited
 *  (observe/web/job_link.h). */
int web_start(struct web *w, struct runner *r, struct error *e);
void web_stop(struct web *w);
void web_destroy(struct web *w);

void web_count_epoch(struct web *w, const struct epoch_report *report);
/** The sink of to_dashboard and to_metrics. @param w not NULL @thread any */
struct showing *web_showing(struct web *w);
