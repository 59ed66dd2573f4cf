/*
 * What C and Lua share: plain structs and exported functions, no macros, read by the C compiler
 * and by LuaJIT's ffi.cdef (lua/tidemill/abi.lua). Sizes are asserted on both sides:
 * base/ffi_layout.c and abi.lua.
 *
 * One call from C into Lua handles one chunk of records. The loop inside it reads its input from
 * struct mill_input, says where it is in struct mill_control, and writes through the functions
 * below, which never call back into Lua and never raise.
 *
 * Everything here belongs to one worker thread.
 */

/* Where the bytes of a value are. */
enum mill_kind {
    MILL_EMPTY = 0,   /* no value */
    MILL_NUMBER = 1,  /* num */
    MILL_STRING = 2,  /* ptr, len: the string's bytes */
    MILL_PACKED = 3,  /* ptr, len: one msgpack value */
    MILL_BOXED = 4,   /* in the Lua heap, in the table's `boxed` list */
    MILL_BOOLEAN = 5, /* len: 0 or 1 */
    MILL_INT64 = 6,   /* i64: beyond 2^53 */
    MILL_UINT64 = 7,  /* u64: beyond INT64_MAX */
    MILL_RECORD = 8,  /* ptr, len: a JSON object that is shown as a view */
    MILL_LIST = 9,    /* ptr, len: a JSON array */
    MILL_BAD = 10,    /* ptr, len: why the field of a record cannot be read */
    MILL_DECIMAL = 11 /* i64, len: its units and its scale. Only in the columns of records */
};

/* One value outside the Lua heap. */
struct mill_cell {
    uint16_t kind;  /* enum mill_kind */
    uint16_t known; /* of a string in a column: its number among those that come often, or 0; of a
                       part of a window: its version, if it is not the script's; of what was read
                       from JSON: 1 for null, and enum mill_known for a number; of a record for a
                       stage's loop: the bytes of its parsed fields; else 0 */
    uint32_t len;   /* bytes at ptr */
    union {
        double num;
        const char *ptr;
        int64_t i64;
        uint64_t u64;
    };
};

struct mill_slice {
    const char *ptr;
    uint32_t len;
    uint32_t reserved;
};

/* A word of the text at mill_input.base; id is its number in the dictionary, 0 when not in it. */
struct mill_word {
    uint32_t id;
    uint32_t offset;
};

/* The bytes of a view live as long as a chunk, a table or a batch of rows; then the generation
 * changes, and the view may not be read any more. */
enum mill_life {
    MILL_OF_CHUNK = 0, /* records of the chunk that runs, and what was shuffled or stored */
    MILL_OF_TABLE = 1, /* running values of keyed tables */
    MILL_OF_ROWS = 2   /* rows of for_each_batch */
};

struct mill_lives {
    uint32_t generation[3]; /* by enum mill_life */
};

/* A position among the members of a JSON object or the elements of an array. */
struct mill_cursor {
    const char *at;
    const char *end;
    struct mill_slice key;  /* of a member */
    struct mill_cell value; /* both may lie in the scratch buffer, until the next step */
};

/* One key with its values, after a shuffle. */
struct mill_group {
    const char *key;        /* encoded, data/key.h */
    uint32_t key_len;       /* bytes */
    uint32_t first;         /* index of its first value in mill_input.cells */
    uint32_t count;         /* of its values; map_with_state: 1, or 0 for a timer or timeout */
    uint32_t changed;       /* bits: GROUP_CHANGED and those after it, in base/ffi.h */
    uint32_t head;          /* map_with_state has a group for each call: the first of its key */
    uint32_t ordinal;       /* of the call among those of its key in the epoch */
    uint32_t left;          /* of its values: how many came by the stage's first input;
                               of a window: enum window_result */
    uint32_t row;           /* of changing rows: enum mill_row_flag */
    struct mill_cell state; /* in: what is stored (EMPTY: nothing) */
    struct mill_cell after; /* out: what to store */
    double start_ms;        /* of a window */
    double end_ms;
};

enum mill_call_kind {
    MILL_CALL_RECORD = 0,
    MILL_CALL_TIMER = 1,
    MILL_CALL_TIMEOUT = 2,
    MILL_CALL_MIGRATION = 3 /* only the form of the key's state changes; no function gets it */
};

enum mill_call_outcome {
    MILL_CALL_FAILED = 0, /* or it still runs */
    MILL_CALL_LEFT_STATE = 1,
    MILL_CALL_LEFT_NONE = 2
};

/* What the time that is given to wake_at was computed from. */
enum mill_wake_basis {
    MILL_FROM_OTHER = 0,
    MILL_FROM_BATCH_TIME = 1, /* mill.now() of the first edition */
    MILL_FROM_TIMER = 2,      /* the time of the timer whose call this is, if any */
    MILL_FROM_EITHER = 3      /* the latter in a timer's call, and else the former */
};

/* The call for a record, whose group was made ahead. */
struct mill_listed_call {
    double time_ms;
    bool has_next;
};

/* The running call of map_with_state: operators/state/calls.h. */
struct mill_call {
    void *calls;     /* NULL: no stage runs */
    const char *key; /* the encoded name of its timer; the fields are named as in a group */
    uint32_t key_len;
    uint32_t kind;        /* enum mill_call_kind */
    uint32_t outcome;     /* out: enum mill_call_outcome */
    uint32_t timer_count; /* of its key */
    bool has_next;        /* another call of its key follows, if this one leaves a state */
    uint8_t basis;        /* out, for mill_call_wake: enum mill_wake_basis */
    double time_ms;
    double woke_ms; /* for which its timer was set */

    struct mill_listed_call *listed; /* by group */
    uint32_t listed_end;             /* a call before this group needs no mill_call_next */

    /* Of match. */
    uint32_t wanted;          /* the steps about which the loop is to ask; a bit for each */
    struct mill_match *match; /* NULL: another operator runs */
};

/* The records of one call. Which fields count depends on the segment's input kind. */
struct mill_input {
    const struct mill_slice *lines; /* "lines": text without line ends */
    const struct mill_word *words;  /* "words" */
    const char *base;               /* text that the words' offsets count from */
    struct mill_group *groups;      /* "groups": keys after a shuffle */
    const struct mill_cell *cells;  /* "cells": values; also the values of groups */
    struct mill_call call;          /* "groups" of map_with_state */
    uint32_t lines_ahead;           /* of the chunk in its block, for messages */
    uint32_t reserved;
};

/* Added to mill_control.op when no operator runs: says between which operators the loop is. */
enum mill_between {
    MILL_IN_LIST = 65536,   /* in the list that operator op gave, at its element j */
    MILL_READING = 131072,  /* nothing was done yet with the record or element */
    MILL_MIGRATING = 262144 /* op runs: it brings an old state into the present form */
};

/* Where the loop is. C sets i, n, op and depth before a call; the loop keeps i, j and op up to
 * date, so that after an error C knows the element and the operator, and goes on after that
 * element. While depth is not 0, the loop is still on its way to the place that C named. From the
 * last change that a record or element makes (a count, a value, a row) to the next change of i or j
 * nothing can fail; so what failed was not done, and may be done again. */
struct mill_control {
    uint32_t i;     /* index of the record that runs */
    uint32_t n;     /* records of this call */
    uint32_t op;    /* operator that runs: its number in the plan; or as enum mill_between says */
    uint32_t depth; /* in: 0 begins with record i; d goes on inside the list of depth d */
    union {
        uint32_t j[4]; /* index of the element that runs, in the list of each depth */
        struct {
            uint32_t j0, j1, j2, j3; /* for the loop: an array's element may need memory */
        };
    };
    union {
        uint32_t m[4]; /* elements of the list of each depth */
        struct {
            uint32_t m0, m1, m2, m3;
        };
    };
    uint32_t skip_op;   /* checked loops: the operator that must not be called, 0 for none */
    uint32_t skip_j[4]; /* checked loops: for which element of each list; UINT32_MAX: for all */
    uint64_t call;      /* number of this call, for the watchdog */
    double time_ms;     /* batch time of the epoch */
    double lead_ms;     /* of that over the job's clock, which mill.passed asks */
    uint64_t random[2]; /* state of math.random, seeded for each chunk */
    void *host;         /* the worker that runs the loop; NULL: no worker */
};

/* A large state of map_with_state stays in the Lua heap while the records of its key run; it is
 * written after the last of them. When one of them fails before that, C has them run again, and the
 * loop writes the state before the one that failed. */
struct mill_trial {
    uint32_t is_open; /* what the groups from `from` on made of the state is not written yet */
    uint32_t from;
    uint32_t before; /* in: write the state before this group runs; 0 for none */
    uint32_t strict; /* the state could not be written: write it after each record of its key */
    uint64_t random; /* mill_control.random[1] before `from` ran */
};

/* What an operator did, since the epoch began. in = out + filtered + dead + skipped. */
struct mill_counter {
    uint64_t out;      /* records that it gave on; a flat operator: records that it took */
    uint64_t elements; /* a flat operator: elements that it gave; the end of a segment: arrivals */
    uint64_t filtered;
    uint64_t dead;
    uint64_t skipped;
    uint64_t late; /* behind the watermark: part of what arrived, and not of what is counted */
    uint64_t unrestored;   /* rows whose dropped fields a refresh needed, and could not get */
    uint64_t out_of_order; /* records that map_with_state got after a later one of their key */
    uint64_t corrections;  /* of a stage's results: those that replace or withdraw an earlier one */
    uint64_t beyond_limit; /* what a stage has dropped at a limit: open matches, or gaps */
    uint64_t lacking;      /* records without a value that an aggregate of summarize needs */
};

/* One event_time(). */
struct mill_event {
    double seen_ms;     /* the largest punctual time of the block that runs; below 0: none */
    double limit_ms;    /* a time beyond it lies too far ahead of the clock */
    double punctual_ms; /* a time beyond it is well ahead of the clock */
    double ahead_ms;    /* the largest such time of the chunk; below 0: none */
    uint32_t seen_at;   /* indexes of these times' records in the chunk; UINT32_MAX: no record */
    uint32_t ahead_at;
    uint32_t ahead_count;
    uint32_t has_note; /* the chunk has a struct watermark_note; these are of its last one */
    double note_earned_ms;
    double note_reach_ms;
    double note_quiet_at_ms;
    double
        *times; /* with max_jump, instead of the largest: by record of the chunk; below 0: none */
};

/* A day, week or month of a calendar: data/time/calendar.h. */
struct mill_period {
    double place_ms; /* on the even scale */
    double from_ms;
    double to_ms; /* the next period's from_ms */
};

/* One key's running value in a keyed table. */
struct mill_slot {
    double num;     /* kind NUMBER */
    uint32_t kind;  /* EMPTY until the key is seen in this epoch */
    uint32_t count; /* values added; avg needs it */
};

/* The first and the last time among the records of one slot. */
struct mill_span {
    double first_ms;
    double last_ms;
};

/* A worker's private table of a keyed operator: state/table.h. Slot 0 is never used. */
struct mill_table {
    struct mill_slot *slots; /* moves when the table grows: read it again for each record */
    struct mill_span *spans; /* by slot, if it knows its times; moves likewise */
    double needed_ms;        /* of windows: panes (of sessions: records) before it are late */
    double watermark_ms;     /* the stage's, before the batch */
    uint32_t full;           /* set when the table has outgrown its budget */
    uint32_t reserved;
};

/* Where a stream has several readers, a chunk's records wait here; the records themselves are in
 * two Lua lists, values (or keys) and the values of pairs. A source's own records need no list. */
struct mill_tee {
    uint32_t count;
    uint32_t origin[8192]; /* record of the source's chunk that each came from */
    double time_ms[8192];  /* event time; of a stream with windows: their starts... */
    double end_ms[8192];   /* ...and their ends */
};

/* Opaque to Lua. */
struct arena;
struct buffer;
struct calendar;
struct mill_batch;
struct mill_batch_reader;
struct mill_records;
struct mill_rows;
struct mill_shuffle;
struct mill_side;
struct mill_sorter;
struct mill_splitter;
struct mill_top;

/* --- msgpack: appends one value. Reaching the buffer's maximum sets its failed flag. --- */
void mill_pack_nil(struct buffer *b);
void mill_pack_boolean(struct buffer *b, bool v);
void mill_pack_number(struct buffer *b, double v);
void mill_pack_int64(struct buffer *b, int64_t v);
void mill_pack_uint64(struct buffer *b, uint64_t v);
void mill_pack_string(struct buffer *b, const char *s, size_t size);
void mill_pack_array(struct buffer *b, uint32_t count);
void mill_pack_map(struct buffer *b, uint32_t count);
void mill_pack_record(struct buffer *b, const char *json, size_t size);

/* --- JSON: appends one token; the caller writes the punctuation. --- */
void mill_json_boolean(struct buffer *b, bool v);
bool mill_json_number(struct buffer *b, double v); /* false: NaN or infinite */
void mill_json_int64(struct buffer *b, int64_t v);
void mill_json_uint64(struct buffer *b, uint64_t v);
void mill_json_string(struct buffer *b, const char *s, size_t size);
void mill_json_raw(struct buffer *b, const char *s, size_t size);
/* The buffer's JSON is whole, and leaves the engine: data/json/json.h. Rows do this by themselves.
 */
void mill_json_end(struct buffer *b);

/* --- records as columns: format/records.h --- */
/* The cells of a field: those of the running chunk now, and of every chunk from now on. NULL when
 * there are as many columns as there may be. */
const struct mill_cell *mill_records_field(struct mill_records *r, const char *name, size_t size);
/* Whether the columns have just what a search in the text of each record finds. */
bool mill_records_are_plain(const struct mill_records *r);
/* A record as JSON, borrowed until the next chunk. */
void mill_records_text(struct mill_records *r, uint32_t row, struct mill_slice *text);

/* --- reading JSON text: data/json/json_read.h. Where escapes are undone, the scratch buffer has
 * the bytes. --- */
/* Put the cursor before the first member or element. @return false: not an object or array */
bool mill_json_begin(struct mill_cursor *c, const char *text, size_t size);
/* Move to the next member or element. The key is NULL for an element, or if it has a wrong escape.
 * @return false at the end */
bool mill_json_next(struct mill_cursor *c, struct buffer *scratch);
/* Read the first member of that name into c->value. @return false: no such member */
bool mill_json_find(struct mill_cursor *c, const char *text, size_t size, const char *name,
                    size_t name_size, struct buffer *scratch);
/* Read the whole text, one value of any kind, into c->value. @return NULL, or why it is not JSON */
const char *mill_json_value(struct mill_cursor *c, const char *text, size_t size,
                            struct buffer *scratch);
/* Append a text with null for each NaN and infinity (data/json/json_finite.h).
 * @return false: it has none, and nothing was appended */
bool mill_json_add_finite(struct buffer *b, const char *text, size_t size);

/* --- records as the tables that scripts make of them: data/json/json_sorted.c --- */
/* Whether a record surely has no value that cannot be read. */
bool mill_json_is_plain(const char *text, size_t size);
/* Append a record as its table would be written, as JSON or msgpack. @param depth  of the table,
 * from 1 on  @param nulls  enum mill_nulls
 * @return false: nothing was written, and a table must be made */
bool mill_json_sorted(struct buffer *b, const char *text, size_t size, uint32_t depth,
                      uint32_t nulls);
bool mill_json_pack(struct buffer *b, const char *text, size_t size, uint32_t depth,
                    uint32_t nulls);

/* --- buffers --- */
/* @owns the caller, until mill_buffer_destroy */
struct buffer *mill_buffer_create(size_t max);
void mill_buffer_destroy(struct buffer *b);
const char *mill_buffer_text(const struct buffer *b, size_t *size);
void mill_buffer_clear(struct buffer *b);
const char *mill_buffer_data(const struct buffer *b);
uint32_t mill_buffer_size(const struct buffer *b);
bool mill_buffer_failed(const struct buffer *b); /* its maximum was met since it was cleared */

/* --- texts of scripts: format/strings.c --- */
/* A range of a text: `from` is the offset of its first byte, `to` the offset after its last. */
struct mill_range {
    uint32_t from;
    uint32_t to;
};
bool mill_text_starts(const char *s, size_t size, const char *with, size_t with_size);
bool mill_text_ends(const char *s, size_t size, const char *with, size_t with_size);
bool mill_text_contains(const char *s, size_t size, const char *what, size_t what_size);
/* Return the offset of the first `what` at or after `from`; UINT32_MAX: not found. */
uint32_t mill_text_find(const char *s, size_t size, uint32_t from, const char *what,
                        size_t what_size);
/* Find field i, counted from 1. A separator of size 0 means blanks.
 * @return false: the text has fewer fields */
bool mill_text_field(const char *s, size_t size, uint32_t i, const char *separator,
                     size_t separator_size, struct mill_range *found);
/* The text without the blanks at both ends. */
void mill_text_trim(const char *s, size_t size, struct mill_range *found);
/* How times are written, as options of the script say it: data/time/timestamp.h. All zero: none. */
struct mill_time_form {
    const char *format; /* data/time/time_format.h; NULL: none */
    const void *zone;   /* for times without a zone: struct time_zone; NULL: UTC */
    uint8_t order;      /* enum date_order, by the format or by other dates of a file */
    uint8_t unit;       /* enum time_unit */
    uint8_t digits;     /* of the format's times, if they have nothing else; or 0 */
    uint16_t year;      /* for times without a year; 0: guess the year */
};
/* Set a form. The format is borrowed; NULL or "" leaves an option out. @return NULL, or what the
 * option that is wrong must be */
const char *mill_time_form_set(struct mill_time_form *form, const char *unit, const char *format,
                               const char *zone);
/* Both return ms since 1970; NaN when the text is not a time. */
double mill_text_time(const char *s, size_t size, const struct mill_time_form *form);
double mill_number_time(double number, const struct mill_time_form *form);
/* Warn of a small number that was read as milliseconds, in the first hours of 1970.
 * @param may_be_count  the script may mean it so: warn only for a file like a spreadsheet's */
void mill_time_doubt_early(double ms, bool may_be_count);
/* Why a text is not a time: "no time", or what it leaves open. */
const char *mill_text_time_reason(const char *s, size_t size, const struct mill_time_form *form);
/* A time as text, in the zone of a form. @return as time_write in data/time/time_write.h */
int mill_time_write(double ms, const char *format, const struct mill_time_form *form, char *into,
                    size_t size);
/* NaN when the text is not a number. */
double mill_text_number(const char *s, size_t size);
/* Convert to UTF-8. Bytes that are not UTF-8 are read as Windows-1252, which includes Latin-1.
 * @return false: the text is UTF-8 already, and nothing was written */
bool mill_text_latin1(const char *s, size_t size, struct buffer *into);

/* Whether a text is a pattern (pipeline/format/lines/pattern.h). Else the message says why not. */
bool mill_pattern_check(const char *text, size_t size, char *message, size_t message_size);
/* The same for the option record_begins (pipeline/format/lines/record_start.h). */
bool mill_record_start_check(const char *text, char *message, size_t message_size);

/* Options of a source of CSV. A text is NULL if its option is not set. */
struct mill_csv_options {
    const char *separator;
    const char *escape;
    const char *null;
    uint32_t column_count;
    bool has_header;
    bool is_multiline;
};
/* The columns of a CSV file that have nothing but numbers in its first rows.
 * @param text   its first lines
 * @param names  in: the `columns`; out: slices of these, or of the text. @return how many */
uint32_t mill_csv_numbers(const char *text, size_t size, const struct mill_csv_options *o,
                          struct mill_slice *names, uint32_t names_max);

/* The first bytes of a file's text as a source reads it: unpacked, and in UTF-8.
 * @param encoding  the option, or NULL. @return how many there are; 0 also if it cannot be read */
size_t mill_file_text_head(const char *path, const char *encoding, char *into, size_t size);
/* The size of a file's name without the ending of a packed file, such as ".gz" or ".XZ". */
size_t mill_file_unpacked_name(const char *name, size_t size);

/* url_split (base/url.h) for Lua. @param fields  out: the 8 fields of struct url, in their order */
bool mill_url_split(const char *text, size_t size, bool is_unescaped, struct mill_slice *fields);

/* --- words --- */
const char *mill_word_text(const struct mill_splitter *s, uint32_t i, uint32_t *size);
/* Split one string; the words are at mill_split_words(). @return how many */
uint32_t mill_split(struct mill_splitter *s, const char *text, size_t size);
const struct mill_word *mill_split_words(const struct mill_splitter *s);

/* --- keyed tables: @return the key's slot; 0 when the key is too long --- */
uint32_t mill_table_string(struct mill_table *shared, const char *s, size_t size);
uint32_t mill_table_key(struct mill_table *shared, const struct buffer *key);
/* Return the slot of a key in a pane that begins at pane_ms. */
uint32_t mill_pane_string(struct mill_table *shared, double pane_ms, const char *s, size_t size);
uint32_t mill_pane_key(struct mill_table *shared, double pane_ms, const struct buffer *key);
/* Add a number to the sum of the key `tag s` in a pane, and its time to the key's span, before the
 * table is sealed.
 * @param counts  the slot counts its numbers. @return false: the key is too long */
bool mill_pane_add(struct mill_table *shared, double pane_ms, uint8_t tag, const char *s,
                   size_t size, double number, double time_ms, bool counts);
/* Return the slot of such a key's set of different values. @param remembers  the store keeps each
 * value for as long as its pane takes records, so it need not be sent twice */
uint32_t mill_set_slot(struct mill_table *shared, double pane_ms, const struct buffer *key,
                       bool remembers);
/* Add a string, or an encoded key, to such a set. @return false: it is too long */
bool mill_set_add_string(struct mill_table *shared, uint32_t set, double time_ms, const char *s,
                         size_t size);
bool mill_set_add_key(struct mill_table *shared, uint32_t set, double time_ms,
                      const struct buffer *value);
/* The slot has its first value of the epoch. */
void mill_table_touch(struct mill_table *shared, uint32_t slot);
/* The slot of the i-th key that was touched in this epoch. */
uint32_t mill_table_touched(const struct mill_table *shared, uint32_t i);
/* Give a slot its value as the bytes in a buffer. @return 0, or a negative error code */
int mill_table_pack(struct mill_table *shared, uint32_t slot, const struct buffer *value);
/* Give a slot a record as its value. The table keeps the text as long as the epoch's other texts.
 * @return false: it is larger than a record may be */
bool mill_table_put_record(struct mill_table *shared, uint32_t slot, const char *json, size_t size);
void mill_table_record(const struct mill_table *shared, uint32_t slot, struct mill_slice *json);

/* --- shuffled records: the record's key and value are in the two buffers --- */
int mill_shuffle_number(struct mill_shuffle *s, const struct buffer *key, double value,
                        uint32_t origin);
int mill_shuffle_string(struct mill_shuffle *s, const struct buffer *key, const char *text,
                        size_t size, uint32_t origin);
int mill_shuffle_record(struct mill_shuffle *s, const struct buffer *key, const char *json,
                        size_t size, uint32_t origin);
int mill_shuffle_packed(struct mill_shuffle *s, const struct buffer *key,
                        const struct buffer *value, uint32_t origin);
/* With the record's event time; NaN: it has none. */
struct mill_parsed;
int mill_shuffle_parsed(struct mill_shuffle *s, const struct buffer *key,
                        const struct mill_parsed *record, double time_ms, uint32_t origin);
int mill_shuffle_timed(struct mill_shuffle *s, const struct buffer *key, const struct buffer *value,
                       double time_ms, uint32_t origin);
/* Like mill_shuffle_packed, of `head` and then a record as msgpack. It appends to `head`. */
int mill_shuffle_wrapped(struct mill_shuffle *s, const struct buffer *key, struct buffer *head,
                         const struct mill_parsed *record, uint32_t origin);

/* Begin a record for a join: its time, and until when it may meet others. Msgpack follows. */
void mill_join_begin(struct buffer *value, double time_ms, double until_ms);

/* The key with which a value of record i is shuffled, where a window keeps all values: it sorts
 * them by time, then by position. Borrowed until the next call. */
const struct buffer *mill_element_place(struct mill_table *shared, const struct mill_shuffle *s,
                                        double pane_ms, const struct buffer *key, double time_ms,
                                        uint32_t i);
/* Where record i of the running chunk stands among all records of its time, in three numbers. */
void mill_place(const struct mill_shuffle *s, uint32_t i, double place[3]);

/* --- all records of a batch, for functions that get them at once: script/batch_reader.h --- */
/* The number of the epoch. */
double mill_batch_epoch(const struct mill_batch *b);
/* The results of the function that runs. */
struct mill_rows *mill_batch_results(struct mill_batch *b);
/* Begin to read the records of an input, from 0. @owns the caller, until mill_batch_free */
struct mill_batch_reader *mill_batch_open(struct mill_batch *b, uint32_t input);
/* Read the next records. Their cells are at mill_batch_cells() until the next call. `known` is 1 if
 * a cell's bytes are valid only so long; others are valid until the function returns.
 * @return how many; 0 at the end; UINT32_MAX: they cannot be read, and the job ends */
uint32_t mill_batch_read(struct mill_batch_reader *r);
const struct mill_cell *mill_batch_cells(const struct mill_batch_reader *r);
/* Give back a reader's memory early; mill_batch_free must still follow. */
void mill_batch_close(struct mill_batch_reader *r);
void mill_batch_free(struct mill_batch_reader *r);

/* --- rows by key, on disk when there are many: script/row_sorter.c --- */
struct mill_sorted {
    const char *ptr; /* msgpack, until the next call */
    uint32_t len;
    uint32_t input;
    bool is_first; /* its key differs from the previous row's */
};
/* @param folder  to spill to. @owns the caller, until mill_sorter_free */
struct mill_sorter *mill_sorter_create(const char *folder, bool is_descending);
void mill_sorter_free(struct mill_sorter *s);
/* Add a row before the first call of mill_sorter_next. Rows with one key are sorted by input, and
 * then stay in order. @return 0, or a negative error code */
int mill_sorter_add(struct mill_sorter *s, const struct buffer *key, uint32_t input,
                    const struct buffer *row);
/* @return 1; 0 at the end; or a negative error code */
int mill_sorter_next(struct mill_sorter *s, struct mill_sorted *row);
/* Why a call failed. */
const char *mill_sorter_error(const struct mill_sorter *s);

/* --- rows of outputs: each is written to the buffer that mill_row_begin returns --- */
struct buffer *mill_row_begin(struct mill_rows *r);
/* Add a text to a row of msgpack, as a string. @param is_json  make it valid UTF-8 first */
void mill_row_add_text(struct mill_rows *r, struct buffer *text, bool is_json);
/* Keep the row; it is sorted by key, if that is not empty. @return 0, or why it is dropped */
int mill_row_end(struct mill_rows *r, const struct buffer *key);

/* --- the n largest: @return whether a record of this score would be among them now --- */
bool mill_top_wants(const struct mill_top *t, double score);
/* The next record that is put is record i of the running chunk. @param s  of the same stage */
void mill_top_locate(struct mill_top *t, struct mill_shuffle *s, uint32_t i);
int mill_top_put(struct mill_top *t, double score, const struct buffer *key,
                 const struct buffer *value);

/* --- state: set a group's new state, and mark the group if the state has changed --- */
void mill_state_remove(struct mill_group *g);
void mill_state_number(struct mill_group *g, double v);
/* The value is in the buffer; copied to where it lives until the chunk is written back.
 * @return 0, or a negative error code */
int mill_state_packed(struct mill_group *g, struct arena *arena, const struct buffer *value);

/* What was made of a group's parts is too large to be kept: operators/windows/window_part.h. */
void mill_state_lose(struct mill_group *g);

/* Give group i the state that the previous group left. Both groups have the same key. */
void mill_state_follow(struct mill_group *groups, uint32_t i);
/* What was made of a group's state is the same state in its present form. */
void mill_state_renew(struct mill_group *g);

/* --- the calls of map_with_state --- */
enum mill_wake {
    MILL_WAKE_SET = 0,
    MILL_WAKE_NO_CALL = 1,
    MILL_WAKE_LONG_NAME = 2,
    MILL_WAKE_TOO_MANY = 3,
    MILL_WAKE_STALLS = 4,
    MILL_WAKE_TOO_OFTEN = 5
};
/* Make the next call group i, or go back to call i. @return false: there are no more */
bool mill_call_next(struct mill_call *shared, uint32_t i);
/* Set a timer of the running call's key. @param time_ms  0 cancels it  @param name  an encoded key,
 * or NULL. @return enum mill_wake */
uint32_t mill_call_wake(struct mill_call *shared, double time_ms, const struct buffer *name);

/* --- the calls of match: operators/match/matcher.h. Steps, rows and records count from 0. --- */
/* Make the next match that waits for a step the current match. @return false: no such match */
bool mill_match_next(struct mill_match *m, uint32_t step);
/* The record fits that step, for that match. */
void mill_match_fit(struct mill_match *m);
/* Apply the record, after the loop has asked about all steps.
 * @param fits  the steps that the record fits for every match  @return the number of rows */
uint32_t mill_match_apply(struct mill_match *m, uint32_t fits);
/* The rows of a timer's call. */
uint32_t mill_match_row_count(const struct mill_match *m);
/* Make a row's match the current one. @return whether it timed out */
bool mill_match_row(struct mill_match *m, uint32_t row);
/* How many records the current match has for a step; 0 if there is no such match, or m is NULL. */
uint32_t mill_match_count(const struct mill_match *m, uint32_t step);
/* Return a record of the current match. The cell is borrowed until the next call, its bytes as long
 * as the chunk. @return NULL: the step has fewer records */
const struct mill_cell *mill_match_record(struct mill_match *m, uint32_t step, uint32_t index);

/* --- side tables: format/side.h --- */
/* What mill.table gives a script: the number of a table. */
struct mill_lookup {
    const uint32_t tidemill_index_; /* from 0 */
};
/* What a lookup in a table takes. */
enum mill_side_search {
    MILL_BY_KEY = 0,    /* a key of one column */
    MILL_BY_PARTS = 1,  /* a key of several columns */
    MILL_BY_RANGE = 2,  /* a key of any number of columns, and a number */
    MILL_BY_NETWORK = 3 /* such a key, and an address */
};
/* The beginning of a struct mill_side. */
struct mill_side_head {
    uint32_t serial;        /* tells a table from an earlier table at the same address */
    uint32_t search;        /* enum mill_side_search */
    uint32_t key_count;     /* columns of the key */
    uint32_t row_count;     /* of mill_side_rows */
    const uint32_t *firsts; /* with `many`: entry i has the rows from firsts[i] to before
                               firsts[i + 1]. NULL: it has row i */
    bool has_networks;      /* mill_side_find_address may be called */
};
/* A lookup finds an entry: a key, or one range or network of a key. Entries count from 1.
 * @return 0: no such entry */
uint32_t mill_side_find(const struct mill_side *t, const char *key, size_t size);
uint32_t mill_side_find_number(const struct mill_side *t, double key);
/* @param number  of any kind: data/numbers.h */
uint32_t mill_side_find_exact(const struct mill_side *t, const struct mill_cell *number);
/* Append such a number to the key for mill_side_find_parts. */
void mill_side_add_number(struct buffer *key, const struct mill_cell *number);
/* @param key  an encoded array  @param strings  a bit for each element that is a string
 * @return the entry; with ranges or networks, the number of the key */
uint32_t mill_side_find_parts(const struct mill_side *t, const struct buffer *key,
                              uint32_t strings);
/* @param key  from mill_side_find_parts; 1 if the table's ranges or networks have no key */
uint32_t mill_side_find_range(const struct mill_side *t, uint32_t key,
                              const struct mill_cell *number);
/* @return also -1: the text is not an address */
int32_t mill_side_find_address(const struct mill_side *t, uint32_t key, const char *s, size_t size);
/* The rows by their numbers, from 1 on, each the text of a JSON object. */
const struct mill_slice *mill_side_rows(const struct mill_side *t);
/* The number of entries. */
uint32_t mill_side_count(const struct mill_side *t);
/* A script reads a field of a row. @return false, with a warning: the table has no such column */
bool mill_side_check_column(const struct mill_side *t, const char *name, size_t size);
/* Warn that a script looks up a kind of key that the table does not have. */
void mill_side_doubt_key(const struct mill_side *t, bool is_string);
/* The key of an entry, in a table of MILL_BY_KEY. @return false: the key is a number */
bool mill_side_key(const struct mill_side *t, uint32_t number, struct mill_slice *key);

/* --- time and chance --- */
/* The period that a time is in. */
void mill_calendar_find(const struct calendar *shared, double time_ms, struct mill_period *p);
/* The same in the zone of one key. @return false: its bounds are not whole minutes */
bool mill_calendar_find_in(const struct calendar *shared, const struct mill_time_form *zone,
                           double time_ms, struct mill_period *p);
/* Whether the system's zone data has a zone of that name. */
bool mill_zone_exists(const char *name);
/* For a missing zone, return a message that blames TZDIR, if that chose the zone data; else
 * NULL. */
const char *mill_zone_blame_folder(const char *name);
/* Whether iconv knows an encoding. */
bool mill_encoding_exists(const char *name);
double mill_random(struct mill_control *c);      /* in [0, 1) */
double mill_hash(const char *text, size_t size); /* a whole number below 2^53 */

/* --- where a record came from --- */
enum mill_sourced {
    MILL_HAS_SOURCE = 0,
    MILL_NO_RECORD = 1, /* no operator runs, or it runs on no record */
    MILL_SHUFFLED = 2   /* the records of a key, or of a window, came from anywhere */
};
/* Of the record in hand: the file (or what else a source reads), and where in it it begins.
 * @return enum mill_sourced */
uint32_t mill_source(const struct mill_control *c, struct mill_slice *name, double *offset);

/* Where a record came from, in detail. Borrowed until the script's function returns. */
struct mill_place {
    struct mill_slice source; /* the operator: its name, or its kind */
    struct mill_slice file;   /* its path; empty: it came from no file */
    double offset;            /* as mill_source has it; within the batch, if there is one */
    double batch;             /* of a queue, from 1; else 0 */
    double line;              /* of the file, from 1; 0: not known */
    double client;            /* number of the connection that sent it; 0: no connection */
};
uint32_t mill_origin(const struct mill_control *c, struct mill_place *place);

/* --- printing --- */

/* What a script prints. @return false: the log does not take it, write it */
bool mill_print(const char *text);
/* A warning that is due, unless a test runs: data/doubts.h. */
void mill_doubt(const char *topic, const char *text);
