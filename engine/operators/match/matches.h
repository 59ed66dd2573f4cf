/*
 * The open matches of one key, and the records that they have taken.
 *
 * Each record is here once, however many matches have it. A match does not list its records: it has
 * *spans*. A span stands for all records from `first` to `last` that some match took for its step.
 * So a step that takes one record after the other only moves `last`. A match has its newest span
 * itself; its older spans are shared with the matches that it branched from.
 *
 *     records   0 view   1 cart   2 view   3 cart   4 cart
 *     match     view 0..0 ◄─ cart 1..4
 *     match     view 2..2 ◄─ cart 3..4
 *
 * A *bundle* has the place of one record, and stands for a row of records that are elsewhere
 * (match_parts.h). They have the same steps, and no span begins or ends among them. So a span has
 * all of them or none.
 *
 * The stored form has varints (pipeline/data/varint.h):
 *
 *     stored    1; how many records, spans and matches; then each of them
 *     record    steps * 2, time minus that of the record before, size, msgpack
 *     bundle    steps * 2 + 1, first_part, part_count, count, bytes
 *     span      step, first, last, count, before, earlier
 *     match     its span; start, waits, was_given
 *
 * Release 0.3.0 wrote no 1 and no bundles. Its records were: time u64, steps u32, size u32,
 * msgpack. Its other numbers were u32, but for step and was_given, which were u8.
 *
 * Pure. Owner: a struct mill_match.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"

/** A set of steps has one bit for each step, plus MATCH_END. The Lua side has the same limit. */
#define MATCH_STEPS_MAX 30
/** Among the steps that a match waits for: the end of its time completes it. */
#define MATCH_END (1u << MATCH_STEPS_MAX)

#define MATCH_RECORD_HEAD_BYTES 24

struct match_bundle {
    uint32_t first_part;
    uint32_t part_count;
    uint32_t count;                    /**< of its records; 0: this is no bundle */
    uint32_t bytes;                    /**< of its records, as matches_bytes_of counts */
    const struct match_record *loaded; /**< its records, borrowed; NULL until they are read */
};

struct match_record {
    struct mill_cell value; /**< its bytes are borrowed */
    uint64_t time_ms;
    uint32_t steps; /**< the steps for which some match took the record */
    uint32_t mark;  /**< for the function that runs */
    struct match_bundle bundle;
};

struct match_place {
    uint32_t record; /**< its index */
    uint32_t offset; /**< within a bundle */
};

/** A position counts the records before it, also those in bundles. */
struct match_bundle_place {
    uint32_t record;   /**< the bundle's index */
    uint32_t position; /**< of its first record */
};

struct match_span {
    uint32_t step;
    uint32_t first; /**< indexes of records */
    uint32_t last;
    uint32_t count;   /**< of the step's records, with those of the spans before */
    uint32_t before;  /**< index + 1 of the previous span of the same step; 0: no such span */
    uint32_t earlier; /**< as `before`, for the last span of an earlier step */
};

struct match {
    struct match_span span;
    uint32_t start; /**< index of its first record */
    /**
     * Steps that may take a record or end the match. 0: the match is complete, and its row waits
     * for the earlier matches.
     */
    uint32_t waits;
    /** Steps of `waits` that were tested for this match alone, and fit the current record. */
    uint32_t fits;
    bool was_given; /**< a match with the same first record gave a complete row */
};

/** In the order of their first records. */
struct match_list {
    struct match *items;
    uint32_t count;
    uint32_t capacity;
};

/** All zero is empty. */
struct matches {
    struct match_list open;
    struct match_record *records; /**< by time */
    uint32_t record_count;
    uint32_t record_capacity;
    struct match_span *spans;
    uint32_t span_count;
    uint32_t span_capacity;
    uint32_t *marks; /**< by span, for matches_compact */
    uint32_t mark_capacity;
    size_t record_bytes;                /**< the sum of matches_bytes_of */
    struct match_bundle_place *bundles; /**< ascending */
    uint32_t bundle_count;
    uint32_t bundle_capacity;
    uint32_t bundled_more; /**< records in bundles, minus the bundles */
    size_t bundled_bytes;  /**< their share of record_bytes */
};

void matches_deinit(struct matches *m);
/** Remove all matches, records and spans, but keep the memory. */
void matches_clear(struct matches *m);

/** What a record counts towards the limit of a key: at least its stored size. */
static inline size_t matches_bytes_of(const struct match_record *r)
{
    return r->bundle.count > 0 ? r->bundle.bytes : MATCH_RECORD_HEAD_BYTES + (size_t)r->value.len;
}

/** Returns span `i`, counting first the shared spans, then the spans of the matches. */
static inline struct match_span *matches_any_span(const struct matches *m, uint32_t i)
{
    return i < m->span_count ? &m->spans[i] : &m->open.items[i - m->span_count].span;
}

void match_list_add(struct match_list *list, const struct match *match);
/** Append a record. @return its index */
uint32_t matches_add_record(struct matches *m, const struct mill_cell *value, uint64_t time_ms);
/** Forget the last record, which no match has. */
void matches_drop_record(struct matches *m);
/** Keep a span for the matches that go on from it. @return its index + 1 */
uint32_t matches_add_span(struct matches *m, const struct match_span *span);

/** The last span that a match has of a step. @return NULL: the step has taken no record */
const struct match_span *matches_find_span(const struct matches *m, const struct match *match,
                                           uint32_t step);
/**
 * List the places of a step's records.
 * @param span  the step's last span
 * @param into  out: span->count places
 */
void matches_list_records(const struct matches *m, const struct match_span *span,
                          struct match_place *into);
/** Find a step's record without a list. @return false: only the list tells */
bool matches_find_record(const struct matches *m, const struct match_span *span, uint32_t index,
                         struct match_place *place);
/**
 * Returns below 0 if `a` has more records in the first step in which the matches differ; 0 if they
 * differ in no step.
 */
int matches_compare(const struct matches *m, const struct match *a, const struct match *b);

/**
 * Forget the records and spans that no open match has. The remaining records and spans get new
 * indexes.
 */
void matches_compact(struct matches *m);
/** Make spans and matches use the `mark` of each record as its index. */
void matches_follow_marks(struct matches *m);
/** Compute record_bytes and what is known of bundles, after the records were replaced. */
void matches_count_records(struct matches *m);

/** Append records as the stored form has them. */
void matches_write_records(const struct match_record *records, uint32_t count, struct buffer *into);
/** Read one of them. @param time_ms  of the record before, or 0 */
struct match_record matches_read_record(struct reader *in, uint64_t time_ms);
/** Append the stored form. The buffer fails if it has no room. */
void matches_write(const struct matches *m, struct buffer *into);
/**
 * Replace the contents of `m` by a stored form, whose bytes are borrowed.
 * @return false if the stored form is damaged
 */
bool matches_read(struct matches *m, struct slice bytes, uint32_t step_count);
