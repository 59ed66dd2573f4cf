/*
 * What `tidemill run --http` serves: the dashboard, metrics, health checks, state and reloads.
 *
 *     web_create, runner_open, web_start, runner_run, web_stop, runner_close, web_destroy
 *
 * Without --http the pointer is NULL, and these functions do nothing. @thread the coordinator
 */
#pragma once

#include "pipeline/client/tls/tls_context.h"
#include "runtime/run/runner.h"

struct showing;
struct web;

/** The texts are borrowed until web_stop. */
struct web_options {
    const char *address;
    uint32_t port;
    const char *hosts;    /**< of --http-host, with commas between them; or NULL */
    const char *page;     /**< HTML, in which each @NONCE@ is replaced */
    struct tls_files tls; /**< without a certificate: plain text */
    bool shows_token;     /**< a person reads the log at a terminal */
};

/** @return 0; MILL_EINVAL if other machines could reach the job and the user gave no token */
int web_create(struct web **web, const struct web_options *options, struct error *e);
/** Listen on the runner's loop. */
int web_start(struct web *w, struct runner *r, struct error *e);
void web_stop(struct web *w);
void web_destroy(struct web *w);

void web_count_epoch(struct web *w, const struct epoch_report *report);
/** The sink of to_dashboard and to_metrics. @param w not NULL @thread any */
struct showing *web_showing(struct web *w);
