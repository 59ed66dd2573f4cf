/*
 * The files of recorded batches (source/past_kind.h). A block's details say what its file was like.
 * The file is looked for under its name, and then among those of its folder that share its inode,
 * its time or the beginning of its name; at last by its inode in the subfolders of the source. One
 * counts if its text has the head, and the tail before the block's end (known_file.h). A file that
 * was packed since is unpacked once, into a file without a name.
 *
 * The block's checksum then shows whether all its bytes are the same. Large files that stand still
 * have none (file_plan.c): their time shows it, and there is a warning if that is another.
 *
 * A block of earlier input (file_earlier.h) has no checksum. Its file is always read as plain text,
 * from an unpacked copy if need be, so that it can be cut.
 */
#pragma once

#include "connectors/files/source/line_number.h"
#include "pipeline/source/files/input_file.h"
#include "pipeline/source/past_kind.h"

#define FILE_FINDER_FILES 128

/** A file that was found, and stays open for the next blocks. */
struct found_file {
    bool is_open;
    int fd;
    bool is_text;     /**< false: its bytes are those that the job has unpacked or converted */
    bool is_unpacked; /**< `fd` is a copy of its text */
    int64_t mtime_ns; /**< of that copy's original */
    uint64_t earlier; /**< its partition + 1, if it was found for earlier input; else 0 */
};

struct file_finder {
    struct source_finder base;
    struct found_file files[FILE_FINDER_FILES]; /**< by partition */
    char *folder;                               /**< that `list` is of; NULL: none */
    struct file_list list;
    int64_t changed_ns;    /**< the folder's time before it was listed */
    char *root;            /**< of a source that reads subfolders; NULL: none */
    struct file_list tree; /**< all files below it, by inode */
    int64_t tree_until_us; /**< until then, that list is not made again */
    bool only_checks;      /**< the block is not taken */
    struct text_stream *stream;
    struct line_numbers lines;
    const char *copy; /**< not NULL: the next block is in this file, whatever its name; borrowed */
};

/** @param known  the block's file, before the block is done */
void file_past_describe(const struct known_file *known, const struct source_block *block,
                        const struct source_done *done, struct buffer *details);
/** The details of a block of earlier input: all that was read of a file. */
void file_past_describe_known(const struct known_file *known, const struct graph_source *graph,
                              struct buffer *details);

/* As in source_past_ops. */
int file_past_open(struct source_finder *f, const struct source_options *o, struct error *e);
void file_past_close(struct source_finder *base);
int file_past_find(struct source_finder *f, const struct recorded_block *b, struct error *e);
int file_past_take(struct source_finder *base, const struct recorded_block *b,
                   struct source_block *block, struct error *e);
void file_past_give_back(struct source_finder *f, void *input);
uint64_t file_past_find_line(struct source_finder *f, const struct reason_location *at,
                             uint64_t bytes_max);
