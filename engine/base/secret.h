/*
 * Secrets. A script never has the value of mill.secret("NAME"), only the reference ${secret:NAME}.
 * So the plan, the store and the prompt cannot show the value. The code that connects to a server
 * resolves the references in its settings, as late as it can.
 *
 * Resolve only settings. Text from a record or a server must never be able to name a secret.
 * @thread any
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"

bool secret_is_in(const char *text);

/** Replace each reference with the environment variable NAME, or else with the contents of the file
 *  $NAME_FILE or $CREDENTIALS_DIRECTORY/NAME. Each call reads the file again.
 *  @param text      NULL gives NULL
 *  @param resolved  out; NULL after a failure. @owns the caller, until memory_free
 *  @return 0, or MILL_EINVAL if a secret is missing, empty or cannot be read */
int secret_resolve(const char *text, char **resolved, struct error *e);

/**
 * Return a copy of what a library or a server said, with *** for each secret that was resolved, in
 * any spelling (spellings.h). The copy ends after 64 KiB of the text.
 * @owns the caller, until memory_free
 */
char *secret_hide(const char *text);
/** The same for a message of our own, which may quote a record. There a secret of under 8 bytes
 *  counts only as a whole word. */
char *secret_hide_quoted(const char *text);

/** Hide a token that a server has issued, as a secret is hidden. @param issuer  any name */
void secret_add_token(const char *issuer, const char *token);
