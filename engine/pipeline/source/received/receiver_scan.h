/*
 * Opening a receiver log: read and check its files, cut off what a crash has torn, and find the
 * unfinished lines.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/disk.h"
#include "base/error.h"

/**
 * A file of a log:
 *
 *     <start>-<text>.log   where the file begins in the log, and where in the text, each as 16
 *                          hexadecimal digits. So an empty file has its place, too
 */
struct receiver_file {
    uint64_t start;        /**< in the log */
    uint64_t text;         /**< place of its first record in the text */
    uint64_t end;          /**< in the log; the end of the last file grows */
    uint64_t synced;       /**< it is synced up to here */
    struct disk_file file; /**< for writing, while is_open */
    bool is_open;
};

struct receiver_files {
    struct receiver_file **items; /**< by start */
    uint32_t count;
    uint32_t capacity;
};

/** @owns the list, until receiver_files_drop_first, _drop_last or _deinit */
struct receiver_file *receiver_files_add(struct receiver_files *s, uint64_t start, uint64_t text);
/** Removes the first or the last file from the list. The file must not be open. */
void receiver_files_drop_first(struct receiver_files *s);
void receiver_files_drop_last(struct receiver_files *s);
/** Frees the list. No file may be open. */
void receiver_files_deinit(struct receiver_files *s);

/** Returns the last file that begins at or before a place of the log, or NULL. */
struct receiver_file *receiver_files_at(const struct receiver_files *s, uint64_t at);

/** @owns the caller, until memory_free */
char *receiver_file_path(const char *folder, uint64_t start, uint64_t text);

/** Find the files in a folder, as a scan and tests do. Each file's end is set by its size. Other
 *  names are ignored.
 *  @return 0, MILL_ENOENT (no folder), MILL_EIO */
int receiver_files_find(const struct disk *disk, const char *folder, struct receiver_files *s,
                        struct error *e);

/** What a commit says of a log. */
struct receiver_committed {
    uint64_t text; /**< committed epochs have read the text before this */
    uint64_t end;  /**< the log was synced up to here */
};

struct receiver_log_options {
    const struct disk *disk; /**< borrowed */
    const char *folder;      /**< copied; made when it is not there */
    const char *name;        /**< of the source, for messages; copied */
    uint64_t key;            /**< of the checksums; the store's id */
    uint64_t log_file_bytes; /**< a file ends after the record that reaches this size */
    uint64_t bytes_max;      /**< of the log on disk */
    struct receiver_committed committed;
    bool is_only_read; /**< a scan removes nothing and cuts nothing */
};

/** An unfinished line. */
struct receiver_partial {
    uint64_t connection;
    struct buffer bytes;
};

struct receiver_scan {
    struct receiver_files files;
    uint64_t end;        /**< of the log */
    uint64_t text;       /**< the end of the log's text */
    uint64_t open_bytes; /**< at the end of the text: of a transaction that has not ended */
    struct receiver_partial *partials;
    uint32_t partial_count;
    struct buffer bookmark; /**< the last bookmark; may be empty */
    bool has_bad_record;    /**< at `end`. A record torn by a kill is only short, not bad */
    /** Called with each record; or NULL. @param is_first  of its file
     *  @param is_border  no transaction is open before it */
    void (*seen)(void *context, uint64_t at, uint64_t text, bool is_first, bool is_border);
    void *context;
};

/**
 * @param s  its `seen` and `context` may be set, the rest is zero; out: the rest
 * @return 0, MILL_EREFUSED, MILL_ECORRUPT, MILL_EIO, MILL_ESYNC
 */
int receiver_scan_run(struct receiver_scan *s, const struct receiver_log_options *o,
                      struct error *e);
/** Free the partial lines, and the files and the bookmark unless the caller took them. */
void receiver_scan_deinit(struct receiver_scan *s);
