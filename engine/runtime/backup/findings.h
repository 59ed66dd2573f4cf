/*
 * What a check has found: each damaged file, and what a person should know besides.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/** What can be damaged in a data directory. tools/backups.lua says what each loss costs. */
#define FINDING_KINDS(X)                                                                           \
    X(FOUND_NOTE, "note") /* no damage */                                                          \
    X(FOUND_BACKUP, "backup")                                                                      \
    X(FOUND_STORE, "store")                                                                        \
    X(FOUND_EPOCHS, "epochs")                                                                      \
    X(FOUND_RECEIVED, "received")                                                                  \
    X(FOUND_RECEIVED_END, "received_end")                                                          \
    X(FOUND_ROWS, "rows")                                                                          \
    X(FOUND_OPEN_FILE, "open_file")                                                                \
    X(FOUND_LETTERS, "letters")                                                                    \
    X(FOUND_LETTERS_MARK, "letters_mark")                                                          \
    X(FOUND_PAST, "past")                                                                          \
    X(FOUND_RIGHTS, "rights")

#define FINDING_AS_ENUM(name, text) name,
enum finding_kind { FINDING_KINDS(FINDING_AS_ENUM) };
#undef FINDING_AS_ENUM

#define FINDINGS_MAX 1000 /* further findings are only counted */

struct finding {
    enum finding_kind kind;
    char *file; /**< relative to the data directory, if inside it */
    char *what; /**< what is wrong with the file */
};

/** All zero: empty. */
struct findings {
    struct finding *items;
    uint32_t count;
    uint32_t capacity;
    uint64_t damaged; /**< files */
    uint64_t store_id;
    uint64_t epoch;
    uint64_t keys; /**< whose state was decoded */
    bool is_running;
    bool is_backup;
    bool has_contents;
    bool is_of_cluster; /**< a cluster's backup, on which no job has run */
    bool has_snapshots; /**< a source can fetch all its rows again */
    bool has_pushed;    /**< a source has received input that it cannot fetch again */
};

/** Add a finding. A file is listed once, with the first damage that was found. */
void findings_add(struct findings *f, enum finding_kind kind, const char *file, const char *format,
                  ...) __attribute__((format(printf, 4, 5)));
const char *findings_kind_name(enum finding_kind kind);
void findings_deinit(struct findings *f);
