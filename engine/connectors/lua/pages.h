/*
 * Whether a connector has given all that its server has. Only net.sleep says so. But a connector of
 * a busy server may never sleep, so these things count too:
 *
 *   - a page that is less than half of the largest; for a table, three in a row;
 *   - without a position, which paging needs: the end of `read`;
 *   - a long pause, except between the pages of a table;
 *   - a wait for a connection on which it has asked for no page, or any very long wait.
 *
 * None of the first three counts between net.pause(0), which says that more follows, and a sleep.
 *
 * A long pause is 1 s or more. A very long wait is 10 s without a page, or a minute if the
 * connector has slept before or loads a table.
 *
 * Owner: the connector's thread.
 */
#pragma once

#include "pipeline/source/received/receiver_source.h"

struct pages {
    struct source *source;
    uint64_t records_max; /**< of a page */
    uint32_t small_count; /**< of the last pages */
    bool polls;           /**< it sleeps between looks, and hears nothing meanwhile */
    bool is_current;      /**< it has caught up, and waits on a connection */
    bool promises_more;   /**< it has called net.pause(0) since it last slept */
    bool is_paging;       /**< its last page may have others after it */
    bool has_position;    /**< of that page */
    bool awaits_page;     /**< it has asked for the next one */
};

/** The connector starts, or has failed. */
void pages_begin(struct pages *p);
/** It has given a page, which is in the log. */
void pages_note(struct pages *p, uint64_t records, bool has_position);
/** It makes a call of `net` that goes to a server. */
void pages_call(struct pages *p, const char *name);
void pages_pause(struct pages *p, int64_t ms);
void pages_sleep(struct pages *p, int64_t ms);
/** `read` has returned. */
void pages_return(struct pages *p);
