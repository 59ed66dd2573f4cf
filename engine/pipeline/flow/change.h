/*
 * Changing rows as bytes: what a loop gives a stage that reads them, and what that stage gets.
 *
 * A *row* has an address and some *items*. Each item becomes an entry of the stage's shuffle, in
 * each window of the row. A ledger (stage/changes/ledger.h) keeps rows without knowing what their
 * items mean, and sends the same entries with another sign to take a row back.
 *
 *     address   end u64, key group u16, key as in a list, start u64 unless the end is 0
 *     row       address without its end as a string, number of windows as a size,
 *               [end u64 if there is one], [step u64 if there are several], items
 *     item      enum mill_item_id u8, suffix and value as strings
 *     entry     key: address, suffix, id     value: sign u8, the item's value
 *     version   flags u8, [position], [time u64], [start u64, end u64], [key as a string],
 *               [digest u64], msgpack
 *
 * A size is a u8, or 255 and a u32. A string is its size and its bytes.
 *
 * Addresses sort as the store's keys by time do, and none begins with another.
 *
 * Stored in data directories and sent within clusters. Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/flow/shuffle.h"

/** The end and the key group, which begin an address. */
#define CHANGE_ADDRESS_HEAD_BYTES 10
/** Of a suffix, and of an id. */
#define CHANGE_NAME_BYTES_MAX 32000

enum change_sign {
    CHANGE_ADDED,
    CHANGE_WITHDRAWN,
    CHANGE_REPEATED, /**< the row was given again, and is the same */
    CHANGE_SETTLED,  /**< the row stays, and will never change again */
    CHANGE_EVENT,    /**< added and settled at once */
    CHANGE_SIGNS
};

/** Added to a sign: the row is in a later window too. */
#define CHANGE_HAS_LATER 0x80u

struct change_window {
    uint64_t start_ms;
    uint64_t end_ms; /**< 0: there is no window */
};

#define CHANGE_LONG_SIZE UINT8_MAX

static inline void change_add_size(struct buffer *into, size_t size)
{
    (void)!buffer_append_byte(into, size < CHANGE_LONG_SIZE ? (uint8_t)size : CHANGE_LONG_SIZE);
    if (size >= CHANGE_LONG_SIZE) {
        (void)!bytes_add_u32(into, (uint32_t)size);
    }
}

static inline uint32_t change_read_size(struct reader *in)
{
    uint8_t size = reader_u8(in);
    return size < CHANGE_LONG_SIZE ? size : reader_u32(in);
}

static inline void change_add_string(struct buffer *into, struct slice bytes)
{
    change_add_size(into, bytes.size);
    (void)!buffer_append(into, bytes.data, bytes.size);
}

static inline struct slice change_read_string(struct reader *in)
{
    return reader_bytes(in, change_read_size(in));
}

void change_add_address(struct buffer *into, struct slice key, struct change_window window);
/** Returns the size of the address at the start of `bytes`, or 0 if they are damaged. */
size_t change_address_size(struct slice bytes);
struct change_window change_address_window(struct slice address);
/** Returns the key group. It need not be the key's: a message to all shards has one key in each. */
uint16_t change_address_group(struct slice address);
/** Append the encoded key of an address. @return 0, MILL_ECORRUPT */
int change_address_key(struct slice address, struct buffer *into);

struct change_item {
    enum mill_item_id id;
    struct slice suffix;
    struct slice value;
};

/** @return false at the end, and where the bytes are damaged (in->failed) */
bool change_next_item(struct reader *in, struct change_item *item);
/** Append an item's suffix, and the id of its row if it wants one. */
void change_add_suffix(struct buffer *into, const struct change_item *item, struct slice id);

/** What a narrowed value (data/narrow.h) was made of. changes/narrowing.lua has these too. */
enum change_origin {
    ORIGIN_WHOLE,     /**< it is not narrowed */
    ORIGIN_ROW,       /**< the row that its producer stores */
    ORIGIN_KEYED_ROW, /**< a list of a key and that row */
    ORIGIN_COMPUTED,  /**< what functions made of that row; the version has its digest */
    ORIGIN_PAIR,      /**< a pair of a join, which may have lacked fields already */
};

/** A value with its time and window. All fields are borrowed. */
struct change_version {
    uint64_t time_ms;
    struct change_window window;
    bool is_filled;
    struct slice key; /**< empty: it has none of its own */
    struct slice value;
    const char *position; /**< of its record, as position_put writes it; NULL: none is kept */
    enum change_origin origin;
    uint64_t digest; /**< of ORIGIN_COMPUTED: the hash of the whole value */
};

/** Append a value, narrowed, to what mill_change_version has written. If the value has failed, so
 *  does the version. changes/rows.lua declares this too. */
#pragma GCC visibility push(default)
void mill_change_narrow(struct buffer *version, const struct buffer *value, const char *need,
                        size_t size, uint32_t origin, struct buffer *scratch);
#pragma GCC visibility pop

/** @return false: the bytes are damaged */
bool change_read_version(struct slice bytes, struct change_version *v);
/** Append a version that has no position, with one. */
void change_add_placed(struct buffer *into, struct slice version, const struct input_position *p);

/** What is sent with a row. */
struct change {
    enum change_sign sign;
    struct slice id;
    uint64_t origin; /**< of CHANGE_EVENT, like the next: as shuffle_locate gives them */
    struct carried from;
};

/**
 * Add the entries of a row to a shuffle.
 * @param scratch  without a maximum
 * @return 0, MILL_ECORRUPT, as shuffle_add_entry
 */
int change_send(struct mill_shuffle *to, struct slice row, const struct change *change,
                struct buffer *scratch, struct error *e);

/** Read the number that follows a tag of mill_change_number or mill_change_exact. */
struct mill_cell change_read_number(struct reader *in);
