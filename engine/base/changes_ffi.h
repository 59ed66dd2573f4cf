/*
 * What C and Lua share for changing rows, whose bytes flow/change.h describes. It belongs to
 * tidemill_ffi.h, and follows its rules.
 */

struct buffer;
struct mill_cell;
struct mill_control;

/* Bits of mill_group.row. */
enum mill_row_flag {
    MILL_ROW_AGAIN = 1,  /* it has not changed, and is given only for a refresh */
    MILL_ROW_GONE = 2,   /* it is withdrawn */
    MILL_ROW_HAS_ID = 4, /* `after` has the part of its id that follows the key and the window */
    MILL_ROW_FIRST = 8,  /* its id had no row before this epoch */
    /* With MILL_ROW_AGAIN: it is given for the ledgers that follow the clock or a side table. Loops
     * rely on this being the highest flag. */
    MILL_ROW_RERUN = 2048
};

/* What follows the suffix of an item: the id of its row, in one of three orders. */
enum mill_item_id {
    MILL_ITEM_NO_ID = 0,
    MILL_ITEM_ID = 1,
    MILL_ITEM_ID_DESCENDING = 2,
    MILL_ITEM_ID_HASHED = 3 /* after a u16 of its hash */
};

/* Empty a buffer, and begin a row in it. It is in `count` windows, each step_ms after the one
 * before. @param end_ms  0: it has no window */
void mill_change_begin(struct buffer *row, const struct buffer *key, double start_ms, double end_ms,
                       uint32_t count, double step_ms);
/* Append an item to a row. @param id  enum mill_item_id */
void mill_change_item(struct buffer *row, const struct buffer *suffix, uint32_t id,
                      const struct buffer *value);
/* Append an encoded key to a suffix, so that items sort by it. */
void mill_change_order(struct buffer *suffix, const struct buffer *key, bool is_descending);
/* Append a tag and a number, for change_read_number. Without a tag: its eight bytes. */
void mill_change_number(struct buffer *value, const char *tag, size_t size, double v);
/* The same for a number that is not a double: data/numbers.h. */
void mill_change_exact(struct buffer *value, const char *tag, size_t size,
                       const struct mill_cell *number);
/* Empty a buffer, and begin a version in it. Msgpack follows. @param key  NULL: it has none */
void mill_change_version(struct buffer *value, double time_ms, double start_ms, double end_ms,
                         bool is_filled, const struct buffer *key);
/* Give a row to the stage at which the running loop ends.
 * @param origin  the index of the chunk's record from which it came
 * @return false: it is too large */
bool mill_change_give(const struct mill_control *c, uint32_t origin, const struct buffer *row);

/* A function has compared a time with the clock. If it runs for a producer's row, and the time has
 * not come yet, the row runs again then (pipeline/stage/changes/reruns.h). */
void mill_change_await(const struct mill_control *c, double time_ms);

/* How far the records of a table say that its first snapshot has come: job/epoch/table_marks.h.
 * Stored. */
enum mill_table_mark {
    MILL_TABLE_UNSEEN = 0,  /* nothing is known */
    MILL_TABLE_OPEN = 1,    /* a snapshot goes on, and may have more of its rows */
    MILL_TABLE_BEGUN = 2,   /* likewise, and its own last row will be marked */
    MILL_TABLE_ENDED = 3,   /* it is complete, but the snapshot goes on with other tables */
    MILL_TABLE_SETTLED = 4, /* changes have followed, or nobody waits for it */
    MILL_TABLE_OVER = 5     /* the last row of the whole snapshot has come */
};
