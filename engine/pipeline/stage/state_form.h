/*
 * The *form* of an operator's state says what the items of a key (key_state.h) mean: how
 * they are shown, moved to another job, and changed from outside. Each form is beside the stage
 * that writes such items.
 *
 * The form is found by the operator's identity, so the state of a stopped job is read without its
 * script.
 *
 * @thread any
 */
#pragma once

#include "pipeline/flow/identity.h"
#include "pipeline/stage/key_state.h"
#include "pipeline/stage/types/value_type.h"

struct state_form;

/** An operator with state in a store. */
struct state_subject {
    struct store *store; /**< borrowed */
    const struct state_form *form;
    uint16_t number;
    uint16_t version;
    uint16_t version_before;
    char *kind; /**< as in its identity, like the next three */
    char *name;
    char *detail;
    char *aggregates;
    char *stored_names;    /**< likewise; or NULL */
    bool is_by_value;      /**< as in v2, a decimal is stored as the key of the equal number */
    bool has_decimal_sets; /**< ...and its sets or sketches of distinct values may have decimals */
    int64_t watermark_ms;  /**< a lower bound of its watermark; WATERMARK_NONE */
    int64_t time_ms;       /**< of the newest batch, as windows over batches have it */
    int64_t clock_ms;      /**< of that batch, as timeouts have it */
    bool is_brief;         /**< for a person's glance: `value` may be shorter */
    bool is_raw; /**< for programs, which rely on the released form: lists in place of names */
    bool shows_all_rows; /**< sets of changing rows are not cut short */
};

/** What a key has, as msgpack. */
struct state_shown {
    struct buffer value; /**< empty: the key has no value */
    struct buffer more;  /**< names and values: "timers", "held" and the like */
    uint32_t more_count;
};

/** The change of one shard. */
struct state_change {
    const struct state_subject *subject;
    struct state_place at;
    uint64_t epoch;    /**< the number that the change takes */
    int64_t latest_ms; /**< out: raised to the start of the latest pane in event time */
    int64_t tally[4];  /**< the form's own; 0 at first */
};

/** Functions return 0, MILL_ECORRUPT or MILL_EIO; with MILL_EINVAL they refuse what a user gave. */
struct state_form {
    uint32_t areas;
    const struct value_type *values; /**< of AREA_VALUE, if these have deadlines; else NULL */
    bool has_values;                 /**< each key that the script knows has AREA_VALUE */
    bool is_result; /**< a key shows as one reduced value, so `state` prefers it to windows */
    bool is_cache;
    bool has_raw;       /**< `show` obeys state_subject.is_raw */
    bool reads_changes; /**< as in the identity. Operators of one kind may have two forms */
    /** Its state must match what ledgers say it has got, so it moves only as a whole
     *  (edit/whole_state.h), and its keys cannot be changed. */
    bool follows_input;
    bool is_hidden; /**< the planner has added the operator, and no key of it is shown */
    /** Its items are valid only for the batch time at which they were read. */
    bool needs_same_time;

    /** Shows a key without its held records, and checks the items. If nothing is shown, the key
     * has no state. */
    int (*show)(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e);
    /** Whether the value that `show` gives is exactly the key's current row. NULL: it is not. */
    bool (*shows_rows)(const struct state_subject *s);
    /** Add items that mean the same in any store: no numbers of batches are in them. NULL: the
     * key's items need no change. */
    int (*detach)(const struct state_subject *s, const struct key_state *k, struct key_items *into,
                  struct error *e);
    /**
     * Adds the items that give a key a new value. Held records are left to the caller. NULL: a
     * value is not enough to rebuild the items.
     * @param value msgpack, as `show` gives it
     */
    int (*set)(const struct state_subject *s, const struct key_state *k, struct slice value,
               struct key_items *into, struct error *e);
    /** Refuse detached items that this store cannot go on with. NULL: all items are accepted. */
    int (*admit)(const struct state_subject *s, const struct key_state *k, struct error *e);
    /** Called when a key's items are put or removed: puts or removes the entries derived from
     * them, except for deadlines. NULL: there are no such entries. */
    int (*follow)(struct state_change *c, const struct key_state *k, bool is_put, struct error *e);
    /** Called after all keys of the shard were changed. May be NULL. */
    int (*finish)(struct state_change *c, struct error *e);
};

/** @return NULL: the member has no state */
const struct state_form *state_form_of(const struct identity *member);

/** Whether a member is an operator of the running script, and has a state that people see. */
bool state_form_is_listed(const struct identity *member);

/**
 * Find an operator that has a state.
 * @param name empty: the only operator with state, or else the only operator whose form has_values
 * @return NULL, and MILL_EINVAL with the names that there are
 */
const struct identity *state_form_find(const struct identity_set *set, struct slice name,
                                       struct error *e);

/**
 * Reads the members of the job that wrote a store. The set is empty if no batch was committed.
 * @param set out, also after a failure
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int state_subject_identities(struct store *store, struct identity_set *set, struct error *e);
/** @param member  has a form. state_subject_deinit is needed in any case */
int state_subject_init(struct state_subject *s, struct store *store, const struct identity *member,
                       struct error *e);
void state_subject_deinit(struct state_subject *s);
/**
 * Shows the whole state of a key.
 * @param into is cleared first.
 * @return 1; 0: the key has no state; MILL_ELIMIT; as show
 */
int state_subject_show(const struct state_subject *s, const struct key_state *k,
                       struct state_shown *into, struct error *e);

void state_shown_init(struct state_shown *shown);
void state_shown_deinit(struct state_shown *shown);

/* --- for the forms --- */

int state_form_damaged(const struct state_subject *s, struct error *e);
/* These two return MILL_EINVAL. */
int state_form_refuse_value(const struct state_subject *s, struct error *e);
int state_form_refuse_cache(const char *name, struct error *e);
/** Begin a member of `more`. @return where its value goes */
struct buffer *state_shown_more(struct state_shown *shown, const char *name);
/** Append a stored value. @return false: the value is not msgpack */
bool state_form_add_value(struct slice value, struct buffer *into);
/** Append a list. @param items  msgpack, one after the other */
void state_form_add_list(const struct buffer *items, uint32_t count, struct buffer *into);
/** Begin a side of a join, 0 and then 1. Its list follows. */
void state_form_begin_side(const struct state_subject *s, uint32_t side, struct buffer *into);
/** Whether a side shows no more than so many records. */
static inline bool state_form_ends_side(const struct state_subject *s, uint32_t count)
{
    enum { SHOWN_BRIEF = 100 };
    return count == SHOWN_BRIEF && s->is_brief && !s->is_raw;
}
/** Append a name and its value: a hash that stands for more than is shown. */
void state_form_add_digest(uint64_t digest, struct buffer *into);
/* These two append what is shown of a sketch (pipeline/data/aggregate/sketch.h). */
void state_form_add_percentiles(struct slice sketch, double count, struct buffer *into);
void state_form_add_histogram(struct slice sketch, struct buffer *into);
/** Show a value that may have a version (pipeline/state/value_version.h). */
int state_form_show_versioned(const struct state_subject *s, struct slice stored,
                              struct state_shown *into, struct error *e);
/** Put an item with its value, or remove it. */
void state_change_item(struct state_change *c, struct key_item item, bool is_put);

/** The shard of a subject that has a key group, to be read. It lives until the end of the block. */
#define STATE_OF_SUBJECT(s, group)                                                                 \
    (&(const struct state_place){(s)->store, (s)->number, shard_of_group(group), 0, NULL, NULL})
