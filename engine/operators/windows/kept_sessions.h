/*
 * Sessions that have given their result, and stay for late records (corrections.h). Each has
 * items of its own, so a key's punctual records read no kept session:
 *
 *     AREA_KEPT      key, last u64 (ms)  ->  first u64, part (window_part.h)
 *     AREA_EARLIER   last, key           ->  nothing
 *
 * A record is late by the session that it would make alone, and may touch a session that ends a gap
 * earlier. So a session is removed one gap after it has expired, and is never missed.
 *
 * @thread the host's worker; kept_sessions_are_idle: the coordinator
 */
#pragma once

#include "operators/windows/corrections.h"
#include "pipeline/stage/types/state_map.h"

/** Keep a session of a key, unless it would leave in this epoch. @return 0, MILL_ELIMIT */
int kept_sessions_put(const struct corrections *k, const struct stage_chunk *c, struct slice key,
                      const struct window_span *span, const struct mill_cell *part,
                      struct error *e);
void kept_sessions_remove(const struct corrections *k, struct slice key, int64_t last_ms);

/** @param part  borrowed. @return 0 to go on */
typedef int (*kept_session_fn)(void *context, const struct window_span *span, struct slice part,
                               struct error *e);
/** Call `fn` for each kept session of a key that touches a span, by time.
 * @return 0, what `fn` returned, MILL_ECORRUPT, MILL_EIO */
int kept_sessions_each(const struct corrections *k, struct slice key,
                       const struct window_span *span, kept_session_fn fn, void *context,
                       struct error *e);

/**
 * Remove the expired sessions, or all kept sessions if the stage has lost its correct_for.
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int kept_sessions_expire(const struct corrections *k, struct error *e);
/** Whether no kept session is due for removal. */
bool kept_sessions_are_idle(const struct corrections *k);

/** Read an item of AREA_KEPT. @return 0, MILL_ECORRUPT */
int kept_sessions_read(const struct key_item *item, struct window_span *span, struct slice *part,
                       struct error *e);
