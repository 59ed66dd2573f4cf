/*
 * Converts spools (output/forms/spool.h) to files. Consecutive sections with the same form make one
 * file for each partition. The same spool always gives the same files, in the same order.
 *
 * Partitioned rows are sorted, on disk if they are many. So one file is open at a time, and the
 * number of partitions costs no memory.
 *
 * @thread the one that publishes
 */
#pragma once

#include "pipeline/output/output.h"

struct converted_file {
    const char *folder;    /**< "", or "day=2024-05-13/" */
    uint32_t number;       /**< tells the files of one folder apart */
    const char *extension; /**< "csv.gz"; valid until the file has ended */
    struct slice head;     /**< the file's first bytes, before compression */
};

/** Takes the files. A result other than 0 ends the conversion. */
struct file_sink {
    int (*begin)(struct file_sink *sink, const struct converted_file *file, struct error *e);
    int (*write)(struct file_sink *sink, struct slice bytes, struct error *e);
    int (*end)(struct file_sink *sink, struct error *e); /**< or NULL */
    uint64_t plain_bytes; /**< out: of the open file so far, before compression */
    bool wants_one_file;  /**< lines go on in the open file, even if `compress` has changed */
};

/** Converts the rows of a publication, and of the publications in its `next` list.
 *  @return 0, MILL_ECORRUPT, or an error of the disk or the sink */
int spool_convert(const struct publication *p, struct file_sink *sink, struct error *e);
