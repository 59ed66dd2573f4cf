/*
 * A row view reads the rows that workers make for one output, and knows what they do to its target.
 * With it, two runs can be compared and a target corrected without knowing the kind of output.
 *
 * Each kind has a struct row_view_ops; output_ops.view points to it. Pure: no view touches a
 * target. Functions that append to a buffer set its `failed` when it is full: see
 * ROW_VIEW_BYTES_MAX.
 *
 * @thread its owner's
 */
#pragma once

#include "base/limits.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/rows.h"

/** Room for any row or key, also as JSON. */
#define ROW_VIEW_BYTES_MAX (16 * LIMIT_RECORD_BYTES_MAX)

/** What a row does to the target. */
enum row_effect {
    ROW_APPENDS,  /**< it is added to the existing rows */
    ROW_REPLACES, /**< it replaces the row with the same key; a row without a key is added */
    ROW_ACTS,     /**< it may ring a pager or run anything: webhooks, functions of the script */
    ROW_SHOWS     /**< a chart or a metric shows it; only a row with a key can be corrected */
};

/** What is known of a key that is to be corrected: rows as row_view_merge gives them, or empty. */
struct row_repair {
    struct slice earlier; /**< the key's row from before the span */
    struct slice sent;    /**< the row that was sent in the span */
    struct slice right;   /**< the row that should have been sent in the span */
    bool is_partly_sent;  /**< the last of the rows that `sent` stands for were not sent */
    bool knows_all;       /**< the key has had no rows before the span other than `earlier` */
};

struct row_view;

/** A function is NULL if the kind does not need it. */
struct row_view_ops {
    const char *envelope; /**< of a view in row_view_kinds: the outputs' setting of this name */
    size_t size;          /**< of its struct, whose first member is a struct row_view */
    enum row_effect effect;
    /** May change the view's `effect` and `merges`, and add to its `meaning`. */
    void (*open)(struct row_view *v);
    void (*close)(struct row_view *v);
    const char *of_place;          /**< the setting to hash for `place`; NULL: the target */
    const char *const *of_meaning; /**< the settings to hash for `meaning`, up to a NULL */
    const char *const *of_shape;   /**< likewise for `shape` */
    void (*json)(struct row_view *v, struct slice row, struct buffer *into);
    /**
     * Append bytes that are equal for rows without keys that become the same in the target.
     * @return false: compare the rows' own bytes instead
     */
    bool (*content)(struct row_view *v, struct slice row, struct buffer *into);
    /* For rows with keys; see the row_view_...() functions below. `deletion` appends a row that
     * deletes the key of `row`. Without `key_json`, the bytes of `key` are JSON. The last two
     * are for views that merge. */
    bool (*key)(struct row_view *v, struct slice row, struct buffer *into);
    void (*key_json)(struct row_view *v, struct slice row, struct buffer *into);
    bool (*window)(struct row_view *v, struct slice row, int64_t *start_ms);
    bool (*outer_key)(struct row_view *v, struct slice row, struct buffer *into);
    bool (*deletes)(struct row_view *v, struct slice row);
    void (*deletion)(struct row_view *v, struct slice row, struct buffer *into);
    void (*merge)(struct row_view *v, struct slice earlier, struct slice later,
                  struct buffer *into);
    bool (*repair)(struct row_view *v, const struct row_repair *m, struct buffer *into);
};

struct row_view {
    const struct row_view_ops *ops;
    /** Or NULL. For a kind whose rows contain lines: its content, window, deletes and deletion. */
    const struct row_view_ops *envelope;
    struct graph_output output; /**< a copy */
    enum rows_framing framing;
    enum row_effect effect;
    /** A row changes only some fields of its key's row. The key's value is then not its last row,
     *  but the result of row_view_merge over all its rows. */
    bool merges;
    /** Equal for two outputs that may write to the same table, topic or the like. */
    uint64_t place;
    /** Equal for two outputs whose rows go to the same target, under the same keys. Only such rows
     *  can be compared. The hash omits the address if a mark guards the target. */
    uint64_t meaning;
    /** A hash of the other settings that decide what a row becomes in the target, such as its
     * columns. */
    uint64_t shape;
    struct arena arena;
};

/** @param output  is copied; its texts and settings are needed, but not its numbers
 *  @owns the caller */
struct row_view *row_view_create(const struct graph_output *output);
/** @param v  may be NULL */
void row_view_destroy(struct row_view *v);

/** Takes the next row from bytes in the output's framing. @param row  out: borrowed from `rest`
 *  @return false: `rest` has no whole row, and is unchanged */
bool row_view_next(const struct row_view *v, struct slice *rest, struct slice *row);
/** The reverse: append a row with its framing. */
void row_view_frame(const struct row_view *v, struct slice row, struct buffer *into);

/** Append a row as JSON: valid UTF-8 in one line, without a line end. */
void row_view_json(struct row_view *v, struct slice row, struct buffer *into);

/** Whether the output's effect is ROW_REPLACES. */
bool row_view_replaces_rows(const struct graph_output *g);

/** Whether any row of the output may have a key. */
static inline bool row_view_has_keys(const struct row_view *v)
{
    return v->effect == ROW_REPLACES || (v->effect == ROW_SHOWS && v->output.is_keyed);
}

/**
 * Append a row's key: bytes that are equal for the rows that replace each other.
 * @return false: the row has no key, so the target appends it.
 */
bool row_view_key(struct row_view *v, struct slice row, struct buffer *into);

/* --- only for rows that have a key --- */

/** Append the key of a row as JSON, for people. */
void row_view_key_json(struct row_view *v, struct slice row, struct buffer *into);
/** Whether the start of the row's window is part of its key. @param start_ms  out: if so */
bool row_view_window(struct row_view *v, struct slice row, int64_t *start_ms);
/** Appends the key by which a topic is compacted. Such a topic keeps only the last message of a
 *  key, whatever its window.
 *  @return false: the row has no such key besides its own */
bool row_view_outer_key(struct row_view *v, struct slice row, struct buffer *into);
/** Whether the row deletes its key. */
bool row_view_deletes(struct row_view *v, struct slice row);
/**
 * Append one row that stands for `earlier` and `later`, and is `later` unless the view `merges`.
 * The functions here accept the merged row, but no output does.
 * @param earlier of the same key, or empty if there is no earlier row
 */
void row_view_merge(struct row_view *v, struct slice earlier, struct slice later,
                    struct buffer *into);
/**
 * Append, with their framing, the rows that give a key what it should have: its right row, or else
 * its earlier row, or else a row that deletes it.
 * @return false: something that was sent stays, since the target's earlier value is not known
 */
bool row_view_repair(struct row_view *v, const struct row_repair *m, struct buffer *into);

/* --- for the kinds --- */

/** Add a setting to a hash, if the output has it. */
uint64_t row_view_hash_setting(const struct row_view *v, const char *name, uint64_t hash);
/** Appends a text as a JSON string, or null if its data is NULL. */
void row_view_add_text(struct slice text, struct buffer *into);
/** row_view_ops.json for the format "rows". */
void row_view_packed_json(struct row_view *v, struct slice row, struct buffer *into);
/** row_view_ops.window, deletes and deletion for pairs in the format "rows". */
bool row_view_pair_window(struct row_view *v, struct slice row, int64_t *start_ms);
bool row_view_pair_deletes(struct row_view *v, struct slice row);
void row_view_pair_deletion(struct row_view *v, struct slice row, struct buffer *into);
/** Set up a view whose `ops` and `framing` are set. */
void row_view_open(struct row_view *v, const struct graph_output *output);

/** The views of formats with an envelope, for rows that are lines. Ends with NULL: base/kinds.h. */
extern const struct row_view_ops *const row_view_kinds[];

/* Views that several kinds of outputs may have. */
extern const struct row_view_ops row_view_of_chart;
extern const struct row_view_ops row_view_of_function;
extern const struct row_view_ops row_view_of_lines;
extern const struct row_view_ops row_view_of_print;
extern const struct row_view_ops row_view_of_table;
