/*
 * What is in a folder now: the files that a file source may read.
 *
 * Names that start with '.' or '_' or end in ".tmp" are left out, so a writer can create a file in
 * place and rename it when it is complete. Subfolders are only named. A symbolic link to a file
 * counts as that file. Files are listed even if they cannot be opened.
 *
 * Owner: the caller. All zero is an empty list. Listing again reuses the memory.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"

/** The birth time of a file whose file system does not keep birth times. */
#define FILE_BIRTH_UNKNOWN 0

/** What stays the same while a file's name and content change. */
struct file_identity {
    uint64_t device;
    uint64_t inode;
    int64_t birth_ns; /**< since 1970, or FILE_BIRTH_UNKNOWN */
};

struct listed_file {
    const char *name; /**< its path below the folder; borrowed from the list */
    struct file_identity identity;
    uint64_t size;    /**< bytes */
    int64_t mtime_ns; /**< last change of the content, since 1970 */
    bool is_linked;   /**< it has several names */
    bool is_outside;  /**< the pattern does not match its name: it is read only if it is known */
    bool was_inside;  /**< its name matched the pattern between two listings, so it is read */
};

struct file_list {
    struct listed_file *files; /**< by (mtime_ns, name), or by name */
    bool has_links;            /**< a file has another name too, in this folder or elsewhere */
    const char *closed_link;   /**< a link whose target may not be reached; NULL: there is none */
    bool by_name;
    uint32_t count;
    uint32_t capacity;
    struct arena names;
};

/** What a folder has besides the listed files. Names are paths below the folder of the source. */
struct folder_rest {
    struct texts folders; /**< the visible ones */
    struct texts links;   /**< to folders; the visible ones */
    char *too_long;       /**< a file or folder that is left out for the size of its path; owned */
    bool has_others;      /**< there are files that the pattern does not match */
};

void folder_rest_deinit(struct folder_rest *rest);

void file_list_deinit(struct file_list *l);

/**
 * List a folder.
 * @param pattern  as in file_pattern.h
 * @return 0, MILL_ENOENT when there is no such folder, MILL_EIO when it cannot be listed. Then the
 *         list is empty and the message names the folder and says what to do.
 */
int file_list_read(struct file_list *l, const char *folder, const char *pattern, struct error *e)
    __attribute__((warn_unused_result));

/** Empty the list, and keep its memory. */
void file_list_clear(struct file_list *l);

/**
 * Add the files of one subfolder, without sorting them.
 * @param sub   its path below the folder; "": the folder itself
 * @param rest  out; all zero before. May be NULL
 * @return as file_list_read. After a failure the list is as it was
 */
int file_list_read_more(struct file_list *l, const char *folder, const char *sub,
                        const char *pattern, struct folder_rest *rest, struct error *e)
    __attribute__((warn_unused_result));

/** For lists that are not of a folder: add each file, then sort. The name is copied. */
void file_list_add(struct file_list *l, struct listed_file *file, const char *name);
void file_list_sort(struct file_list *l);

/** Does a listing with this pattern show such a name? */
bool file_list_shows(const char *name, const char *pattern);

/** Add a file whose name the pattern does not match. Does nothing if there is no such file. */
void file_list_add_outside(struct file_list *l, const char *folder, const char *name);

typedef bool (*file_wanted_fn)(const void *context, const char *name, uint64_t inode);
/** Adds each file of a subfolder that the pattern does not match but `is_wanted` accepts. */
void file_list_search_outside(struct file_list *l, const char *folder, const char *sub,
                              const char *pattern, file_wanted_fn is_wanted, const void *context);

/** When a folder was last changed, since 1970. @return 0, MILL_ENOENT or MILL_EIO */
int file_list_changed_at(const char *folder, int64_t *changed_ns)
    __attribute__((warn_unused_result));

/** Look at one file; `name` stays NULL. @return 0, MILL_ENOENT: no regular file is there, or
 *  MILL_EIO */
int file_stat(const char *path, struct listed_file *file) __attribute__((warn_unused_result));
/** Like file_stat, for an open file. */
int file_fstat(int fd, struct listed_file *file) __attribute__((warn_unused_result));

/**
 * True unless the two are certainly different files. A device's number may change with a reboot or
 * a remount, so the number counts only if a birth time is unknown.
 */
bool file_identity_equal(const struct file_identity *a, const struct file_identity *b);
