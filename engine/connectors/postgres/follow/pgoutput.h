/*
 * What PostgreSQL sends of a table: the messages of logical replication (pgoutput, version 1), and
 * the rows of a COPY. Both have each value as its text.
 *
 * An LSN is a place in the server's write-ahead log (WAL).
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"

#define PG_COLUMNS_MAX 1664 /* of a row, in PostgreSQL */

#define LSN_FORMAT     "%X/%X"
#define LSN_PARTS(lsn) (unsigned)((lsn) >> 32), (unsigned)(lsn)
/** @return 0 if the text does not begin with an LSN */
uint64_t pg_lsn_of(const char *text);

enum pg_presence {
    PG_NULL = 'n',
    PG_TEXT = 't',
    PG_UNCHANGED = 'u' /**< a large value that an update has not touched is not sent */
};

struct pg_value {
    enum pg_presence presence;
    struct slice text; /**< borrowed */
};

struct pg_tuple {
    uint32_t count;
    struct pg_value values[PG_COLUMNS_MAX];
};

enum pg_message_kind {
    PG_KEEPALIVE = 'k',
    PG_BEGIN = 'B',
    PG_COMMIT = 'C',
    PG_RELATION = 'R',
    PG_INSERT = 'I',
    PG_UPDATE = 'U',
    PG_DELETE = 'D',
    PG_TRUNCATE = 'T',
    PG_TYPE = 'Y',
    PG_ORIGIN = 'O',
};

/** Only the fields of its kind are set. It borrows the bytes that it was read from. */
struct pg_message {
    enum pg_message_kind kind;
    /** BEGIN: where the transaction's commit begins. COMMIT: where it ends. KEEPALIVE: all commits
     *  before this were sent. */
    uint64_t lsn;
    uint64_t time;     /**< BEGIN: of the commit */
    uint32_t xid;      /**< BEGIN */
    bool wants_answer; /**< KEEPALIVE */
    uint32_t table;    /**< an oid */
    uint32_t count;    /**< of the items of `list` */
    /** RELATION: for pg_read_column. TRUNCATE: the tables, each a u32. */
    struct reader list;
    bool has_old;        /**< an UPDATE may lack `old` if the key stays */
    struct pg_tuple old; /**< its nulls outside of the replica identity mean nothing */
    struct pg_tuple new;
};

/** @return false: the bytes are not such a message */
bool pg_read_message(struct slice bytes, struct pg_message *m);

struct pg_described {
    const char *name;
    uint32_t type;    /**< an oid */
    bool is_identity; /**< `old` has it */
};

struct pg_described pg_read_column(struct reader *list);

/** Split a row of COPY with its line end, and decode its escapes in place.
 *  @return false: it is not such a row */
bool pg_read_copied(char *bytes, size_t size, struct pg_tuple *row);

/** Convert a time of the server, such as that of a commit, to ms since 1970. */
int64_t pg_time_ms(uint64_t time);

#define PG_STATUS_BYTES 34
/** Write what a client answers. @param confirmed  the server may forget up to here; 0: no news */
void pg_write_status(char into[PG_STATUS_BYTES], uint64_t received, uint64_t confirmed,
                     int64_t now_ms, bool wants_answer);

/** Where a server's history has left a timeline. @return 0: it was never on that timeline */
uint64_t pg_timeline_end(const char *history, uint64_t timeline);
