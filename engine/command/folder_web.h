/*
 * What `tidemill run FOLDER --http` serves: one address for all jobs of the folder.
 *
 *     /, /jobs, /metrics, /health, /ready ──► a round: asks all jobs at once, and waits a little
 *     /jobs/NAME/...                      ──► that job's own server (observe/web/relays.h)
 *
 * A job that misses a round is not asked again until it has answered, so it delays only one round.
 *
 * @thread the loop's
 */
#pragma once

#include "command/child.h"
#include "observe/web/gate.h"

struct folder_web;
struct listed_script;

/** Listen. @param web  out: needs folder_web_stop and folder_web_destroy even after a failure */
int folder_web_start(struct folder_web **web, uv_loop_t *loop, const struct web_options *options,
                     struct error *e);
/** Does nothing for NULL. */
void folder_web_stop(struct folder_web *w);
/** Call this after the loop was closed. Does nothing for NULL. */
void folder_web_destroy(struct folder_web *w);

/** List a script. @param child  runs it, and is named after its file; borrowed */
struct listed_script *folder_web_add(struct folder_web *w, const struct child *child);
/** Does nothing for NULL. */
void folder_web_remove(struct listed_script *s);
/** Return the socket for the script's next process, as child.open_extra does. */
int folder_web_open_socket(struct listed_script *s);
