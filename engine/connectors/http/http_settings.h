/*
 * The web server that a source or an output names in its settings (lua/tidemill/api/http.lua).
 */
#pragma once

#include "pipeline/client/http.h"
#include "pipeline/flow/settings.h"

/** As http_open, but a secret that is missing is an error now, not at the first request.
 *  @param settings, arena  must outlive the client */
int http_settings_open(struct http_client **client, const struct settings *settings,
                       struct arena *arena, struct error *e);
/**
 * Like http_settings_open, but creates no client.
 * @param server out: borrows from `settings` and `arena`
 */
int http_settings_read(struct http_server *server, const struct settings *settings,
                       struct arena *arena, struct error *e);
