/*
 * Cuts the rows of a manifest into the bodies of requests.
 *
 * Owner: the function that publishes the manifest.
 */
#pragma once

#include "connectors/http/body.h"
#include "connectors/http/row_window.h"

struct request {
    struct body body;
    uint64_t *numbers; /**< of the rows in the body */
    uint64_t end;      /**< the request covers the rows before this number */
    struct row_window rows;

    struct publication publication; /* without `next` */
    char *epoch_id;
    char *job_label;
    uint32_t capacity; /* of numbers */
};

struct request_range {
    uint64_t first;
    uint64_t count;         /**< at most */
    const uint8_t *settled; /**< a set of rows to leave out; or NULL */
    size_t too_large;       /**< the server takes no body of this size; 0 if unknown */
};

/** Call request_close in any case. */
int request_open(struct request *r, const struct publication *p, struct error *e);
void request_close(struct request *r);

/** Fill the body with as many of the rows as fit; one row always fits. If all are settled, it stays
 *  empty. Later calls must not begin at an earlier row.
 *  @return 0; MILL_ECORRUPT, or what the disk says */
int request_fill(struct request *r, const struct request_range *range, struct error *e);
/** Make the body of one row, which the last request_fill covered, in `into`.
 *  @return borrowed until body_deinit(into) */
struct slice request_of_row(struct request *r, uint64_t number, struct body *into);
/** The _id that the script gave to a row of the body; or empty. */
struct slice request_id_of(struct request *r, uint64_t number);
