/*
 * The earlier input of files (source/earlier_kind.h): each known file from its start to its offset,
 * in the order of the serial numbers. The finder looks for it as for a recorded block that ends at
 * that offset (file_past.h). A file that is not found counts as missing as a whole, and so do the
 * files that the registry has lost (file_record.h).
 */
#pragma once

#include "connectors/files/source/again/record_scan.h"
#include "connectors/files/source/file_registry.h"
#include "pipeline/source/earlier_kind.h"

struct file_earlier {
    struct source_earlier base;
    /** Appends what comes before the details of a file. May be NULL. Set before the opening. */
    void (*add_details)(const struct known_file *known, struct buffer *details);
    struct file_registry registry; /**< a file that is not read again has the offset 0 */
    struct record_scan scan;
    uint32_t scan_count; /**< in the search for the first record */
    struct buffer details;
    char *path; /**< of the last block that was described */

    uint32_t index; /**< of the file whose blocks come next... */
    uint64_t at;    /**< ...from this offset on */
    bool is_border; /**< a record begins there */
};

extern const struct source_earlier_ops file_earlier_ops;

/* As in source_earlier_ops. */
int file_earlier_open(struct source_earlier *base, struct store *store, uint16_t store_id,
                      struct error *e);
int file_earlier_fill(struct source_earlier *base, struct error *e);
void file_earlier_close(struct source_earlier *base);
