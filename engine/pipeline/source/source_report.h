/*
 * What a source tells people: how much input is left, and where a record came from. The status
 * line, `tidemill stats`, the metrics and the messages about rejected records use it.
 *
 * @thread the coordinator's
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "pipeline/flow/reasons.h"
#include "pipeline/source/source.h"

/** A partition that is not read to its end. */
struct source_unread {
    uint64_t partition;
    uint64_t offset; /**< committed epochs have read up to here */
    uint64_t bytes;  /**< bytes that are left */
    uint64_t lag;    /**< of messages: offsets that are left */
};

/** What a source has left, and what it has done; for messages. */
struct source_count {
    struct source_unread *unread; /**< gets the first unread partitions; may be NULL */
    uint32_t unread_count;
    uint32_t unread_max;     /**< the capacity of `unread` */
    uint64_t files;          /**< files that are not read to their end, and batches of queues */
    uint64_t bytes;          /**< of those files and batches */
    uint64_t received_bytes; /**< of receiver logs */
    bool is_unlisted;        /**< a bucket's files have not been listed yet */
    uint64_t files_done;
    uint64_t unreadable;       /**< files that cannot be opened or unpacked */
    uint64_t last_unreadable;  /**< the partition of one such file */
    uint64_t unread_folders;   /**< subfolders that are left out, unless the script asks for that */
    uint64_t escaped;          /**< records whose bytes a receiver had to write as \xe9 */
    uint64_t refused;          /**< times that a receiver did not take input */
    uint64_t lost_connections; /**< of a receiver to its broker */
    uint64_t lost_sessions;    /**< of a receiver with its broker */
    uint64_t refused_filters;  /**< that its broker refuses now */
    uint64_t doubtful_payloads; /**< that may need another option of the receiver */
    bool has_messages;          /**< a source reads topics */
    uint64_t lag;               /**< offsets that are left in those topics */
    bool is_cut_off;            /**< the brokers do not answer, so `lag` may be too low */
};

/** Call these through the source_...() of the same name. The comments say what NULL means. */
struct source_report_ops {
    void (*count)(const struct source *s, struct source_count *count); /* nothing to count */
    /* NULL: the source has no files. */
    uint64_t (*find_line)(struct source *s, const struct reason_location *at, uint64_t bytes_max);
    /* If NULL, or if it returns false, the record's first bytes are shown instead. */
    bool (*add_location)(const struct source *s, const struct reason_location *at,
                         struct buffer *b);
    char *(*name_partition)(struct source *s, uint64_t partition); /* one partition only */
    int (*check_read)(const struct source *s, struct error *e);    /* it refuses no input */
};

struct source_count sources_count(struct source *const *sources, uint32_t count);
/** Add what one source has to a count, whose list may have room for partitions. */
void source_count(const struct source *s, struct source_count *c);
/** For the sources' own functions: count a partition that may have something left. */
void source_count_unread(struct source_count *c, const struct source_unread *partition);

/** At the end of --once. @return 0; MILL_EFAILED: a source has found input, and could read none
 *  of it */
int sources_check_read(struct source *const *sources, uint32_t count, struct error *e);

/** Whether its records have line numbers. */
bool source_has_lines(const struct source *s);
/** Returns the line of a file in which a record begins, from 1; 0 if the record is in no file, or
 *  the line is not known. @param bytes_max  the most bytes to read in the search */
uint64_t source_find_line(struct source *s, const struct reason_location *at, uint64_t bytes_max);
/** Append where a record is: "in/a.log, byte 17"; 'stdin: "how it begins"'. */
void source_add_location(const struct source *s, const struct reason_location *at,
                         struct buffer *b);

/** Returns a partition's name for messages, such as a file's path, or NULL if the partition has no
 *  name of its own. @owns the caller */
char *source_name_partition(struct source *s, uint64_t partition);
