/*
 * A list of values with times, which come at the back and leave at either end. It is a part of a
 * key's value (state_values.h), and may have any length: only its two ends are in that value. So an
 * epoch reads and writes about as much as comes and leaves.
 *
 *     front ─► head │ pages, each an item of AREA_GROWING │ tail ◄─ back
 *
 *     as bytes   the numbers of the first page and of the next one u64; head and tail as strings
 *     a value    its size u32, time u64, its bytes, its size again
 *
 * While there are pages, neither the head nor the tail is empty. The tail grows in memory, and is
 * cut into pages when the key has had its records. So no page is read in the epoch that writes it.
 *
 * Functions that read fail with MILL_ECORRUPT or MILL_EIO. @thread as state_place.h
 */
#pragma once

#include "pipeline/stage/types/state_map.h"

/** The most memory that a list takes in an epoch; then MILL_ELIMIT. */
#define STATE_LIST_BYTES_MAX ((size_t)1 << 30)

/** Tells the items of one list from the other items of its key. Their names are the tag as a
 *  string, a letter, and more. Pages have the letter 'p'; the other letters are the operator's. */
struct state_tag {
    struct state_place at;
    struct slice key; /**< borrowed, like the next */
    struct slice tag;
    struct buffer name; /**< the owner frees it */
};

/** Returns the address of an item; it is valid until the next call. */
struct key_item state_tag_item(struct state_tag *s, char letter, struct slice rest);
/** Remove the items that the tag had before the epoch; with an empty tag, those of all tags. */
int state_tag_remove_all(struct state_tag *s, struct error *e);

struct timed_value {
    uint64_t time_ms;
    struct slice value; /**< borrowed until the list changes */
};

struct state_list_end {
    struct buffer bytes;
    size_t at; /**< the values before it have left */
};

/** All zero: ready for state_list_clear or state_list_read. */
struct state_list {
    struct state_list_end head;
    struct state_list_end tail;
    uint64_t first_page;
    uint64_t next_page;
};

void state_list_deinit(struct state_list *q);
/** Forget all values. The pages stay in the store. */
void state_list_clear(struct state_list *q);
/** The bytes are copied. If they are damaged, the reader fails. */
void state_list_read(struct state_list *q, struct reader *in);
/** Move the middle of a long tail into the store. */
void state_list_cut(struct state_list *q, struct state_tag *s);
void state_list_write(const struct state_list *q, struct buffer *into);

static inline bool state_list_has_pages(const struct state_list *q)
{
    return q->first_page < q->next_page;
}

/* These return false if there is no value. */
bool state_list_front(const struct state_list *q, struct timed_value *v);
bool state_list_back(const struct state_list *q, struct timed_value *v);
/** Go through a list without pages. @param at  0 at first */
bool state_list_next(const struct state_list *q, size_t *at, struct timed_value *v);

/** Take the first value off a page. @return false: no whole value is left */
bool state_list_take(struct slice *page, struct timed_value *v);

/** @return 0, MILL_ELIMIT without a message */
int state_list_push(struct state_list *q, struct timed_value v);
/* There must be a value. */
int state_list_pop_front(struct state_list *q, struct state_tag *s, struct error *e);
int state_list_pop_back(struct state_list *q, struct state_tag *s, struct error *e);
