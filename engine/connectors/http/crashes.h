/*
 * Tells a row for which a web server always answers status 500 from an outage. Pure.
 *
 * A request that gets this status is repeated as it is, until it is *overdue*. Only then is it
 * halved. A row is *proven* to be at fault if it has failed alone, and the server has then taken
 * another row. The proof holds for no other row, since the server may go down at any moment; and
 * all proofs are void once the server takes a row that had failed.
 *
 * No row follows the last row of a batch. For that row, it is proof enough that the server has
 * taken the rest of its request. If no later batch comes within 3 s, any row of its batch will do,
 * and with --once any row of the run. Without a proof the rows wait, even with --once. A restart
 * resets the time of skip_after.
 *
 * Owner: one delivery.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define CRASHED_ROWS_MAX 64 /* more than one round of probes; further rows get no proof yet */

/** The rows from `first` up to `end` of an epoch. */
struct row_span {
    uint64_t epoch;
    uint64_t first;
    uint64_t end;
};

/** A zeroed struct is a valid start. */
struct crashes {
    struct row_span request;                /* the request that began to fail... */
    int64_t since_us;                       /* ...then */
    bool has_taken_part;                    /* the server has since taken some of its rows */
    struct row_span rows[CRASHED_ROWS_MAX]; /* that have failed alone */
    uint32_t count;
    uint32_t proven_count; /* the first rows */
};

/** A request of the oldest rows has failed. @return for how long its first row has been failing */
int64_t crashes_note_request(struct crashes *c, struct row_span request, int64_t now_us);
/** A request of one row has failed, after the wait or as a probe. */
void crashes_note_row(struct crashes *c, struct row_span row);
void crashes_note_taken(struct crashes *c, struct row_span request);
/** All probes have failed, which proves nothing about their rows. */
void crashes_note_stuck(struct crashes *c);

/** Whether the oldest row is at fault if it fails again.
 *  @param is_last  of its epoch. If the server has taken the rest of its request, that is proof */
bool crashes_is_proven(const struct crashes *c, struct row_span row, bool is_last);
