/*
 * What side_tables.c and side_tables_past.c share. All other files use side_tables.h.
 */
#pragma once

#include <pthread.h>

#include "base/buffer.h"
#include "pipeline/flow/graph.h"
#include "pipeline/script/side_query.h"
#include "pipeline/source/files/whole_file.h"

struct source_text;

struct side_version {
    struct mill_side *rows;
    uint32_t users; /* readers, and the table while it is the newest */
    uint64_t hash;  /* of the rows; 0: nobody has asked for it yet */
};

/* The version of a file when a fork first read it. */
struct side_look {
    char *path;
    uint64_t version; /* 0: it cannot be read */
};

struct side_table {
    const struct graph_side *graph;
    char *in_release; /* the file's path in the release; NULL: not beside the script */
    const char *path; /* the path that is read: in_release, or the graph's */
    struct side_version *newest;
    struct side_query *query; /* NULL: the rows come from a file */
    struct listed_file known; /* the file as it was read */
    struct listed_file seen;  /* the file as it was at the last poll */
    bool was_warned;          /* that the file is missing */
    struct outage missing;
    struct outage wrong; /* the known file cannot be used */
    /* Of a table that is followed. While one of these lasts, it corrects no rows. */
    struct outage unfinished; /* its file is being written */
    struct outage empty;
    bool is_partial;     /* the newest rows were read meanwhile */
    uint64_t misencoded; /* lines of the newest rows in a wrong encoding */
    uint64_t version;    /* hash of the newest rows' text */
    struct buffer text;  /* that text, while has_text */
    bool has_text;
    bool is_text_lost;
    bool was_read_now;
    struct side_look own; /* in a fork: the table's file */
    struct side_look ran; /* in a fork: the file in the release of the script that ran */
};

struct side_tables {
    const struct source_text *script;
    struct side_table *list;
    uint32_t count;
    bool is_fed;            /* the tables belong to a fork, and are never polled */
    uint64_t version_count; /* versions made so far, of all tables; the coordinator's */
    pthread_mutex_t lock;   /* protects newest, and users of all versions */
};

/** Read a table's file, or run its query, and make the result its newest version. */
int side_table_open(struct side_tables *t, struct side_table *table, struct error *e);

/** Make rows from the text of a table's file. LIMIT_TEXT_PADDING bytes after it may be read. */
int side_table_build(struct side_table *table, const struct buffer *text, struct mill_side **rows,
                     struct error *e);

/** Make `rows` the table's newest version. @param text  is taken, and left empty */
void side_table_set_newest(struct side_tables *t, struct side_table *table, struct mill_side *rows,
                           struct buffer *text);
