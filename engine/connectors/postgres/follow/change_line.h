/*
 * The lines in the receiver log of job:postgres. Each is JSON, with its members in this order:
 *
 *     {"table":"orders","op":"put","gen":17,"key":7,"unchanged":["note"],"row":{"id":7,...}}
 *
 *     put      the row of the key. Its `unchanged` columns are null here, and keep their values
 *     add      one more such row of a table without a key; `key` is a hash of the row
 *     delete   the row of the key goes, or one of its equal rows
 *     begin    a snapshot begins a new *generation* of the table's rows
 *     end      it is complete: rows of earlier generations go. TRUNCATE is an empty snapshot
 *     facts    `types` has those of the table's columns (column_types.h), in place of key and row
 *     refuse   a dead letter for a row that cannot be a record. A delete comes before it
 *
 * If join_latest reads the table, `"at":1714564800000` follows `gen`: the time of the commit. The
 * lines of a snapshot have the time of its beginning, as `"read"`.
 *
 * Stored in data directories. Pure. @thread any
 */
#pragma once

#include "base/memory.h"
#include "connectors/postgres/follow/pgoutput.h"
#include "connectors/postgres/follow/value_json.h"

#define PG_KEY_COLUMNS_MAX 32 /* of an index, in PostgreSQL */

/** The first letter of `op`. */
enum pg_op {
    PG_OP_PUT = 'p',
    PG_OP_ADD = 'a',
    PG_OP_DELETE = 'd',
    PG_OP_BEGIN = 'b',
    PG_OP_END = 'e',
    PG_OP_FACTS = 'f',
    PG_OP_REFUSE = 'r',
};

struct pg_column {
    char *name;
    struct buffer label; /**< the name as JSON, and a colon; empty: rows do not have the column */
    struct buffer alias; /**< a second label, with a name that it had; or empty */
    uint16_t number;     /**< in the catalog; 0: not known */
    uint32_t type_oid;
    struct pg_type type;
};

/** The columns of the tuples of a table. All zero: none. */
struct pg_layout {
    struct pg_column *columns;
    uint32_t count;
    uint32_t capacity;
    uint32_t key[PG_KEY_COLUMNS_MAX]; /**< indexes of columns */
    uint32_t key_count;               /**< 0: the table has no key */
};

void pg_layout_add(struct pg_layout *l, const char *name, uint32_t type_oid, bool is_wanted);
void pg_column_set_alias(struct pg_column *c, struct slice name);
/** @return NULL if there is no such column */
struct pg_column *pg_layout_find(const struct pg_layout *l, struct slice name);
void pg_layout_clear(struct pg_layout *l);

/** In a value, this and two hex digits stand for a byte that is no character. It is not UTF-8. */
#define PG_ESCAPE '\xff'

/** Writes lines. Its buffers have no maximum. */
struct pg_writer {
    struct buffer lines;
    struct buffer row;
    struct buffer scratch;
    bool has_bytes;   /**< values may have bytes that are not UTF-8. They are written as \xe9 */
    bool has_escapes; /**< values may have PG_ESCAPE, which is written likewise */
    uint64_t escaped; /**< counts such values */
};

/** What the lines of a table have in common. */
struct pg_heading {
    const char *table;
    uint64_t generation;
    const struct pg_layout *layout;
    uint64_t at_ms; /**< 0: lines do not have it */
    bool is_of_snapshot;
};

void pg_writer_init(struct pg_writer *w);
void pg_writer_deinit(struct pg_writer *w);

/** @param op  "begin" or "end" */
void pg_write_bound(struct pg_writer *w, const struct pg_heading *h, const char *op);
void pg_write_facts(struct pg_writer *w, const struct pg_heading *h, struct slice facts);
void pg_write_row(struct pg_writer *w, const struct pg_heading *h, const struct pg_tuple *row);
void pg_write_delete(struct pg_writer *w, const struct pg_heading *h, const struct pg_tuple *row);

/** Give the unchanged columns of an update the values that its old tuple has.
 *  @return whether the row has another key now */
bool pg_complete_update(const struct pg_layout *l, const struct pg_tuple *old,
                        struct pg_tuple *new);

/** A line that was read. It borrows the text. */
struct pg_line {
    enum pg_op op;
    uint64_t generation;
    uint64_t at_ms;         /**< or 0 */
    bool is_of_snapshot;    /**< known only with at_ms */
    struct slice unchanged; /**< a JSON array; or empty */
    struct slice row;       /**< likewise an object; or the facts */
};

/** @param text  valid JSON  @param key  gets the encoded key
 *  @return NULL, or why the line changes no row */
const char *pg_read_line(struct slice text, struct pg_line *line, struct buffer *key,
                         struct buffer *scratch);

/** Append a line's row, with the values that the old row has in the unchanged columns. */
void pg_merge_rows(const struct pg_line *line, struct slice old, struct buffer *into);
