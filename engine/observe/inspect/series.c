/*
 * A keyset removes nothing. So an entry that is gone stays without numbers, and the set is made
 * anew when most of it is gone.
 */
#include "observe/inspect/series.h"

#include <math.h>

#include "base/hash.h"
#include "pipeline/data/number_text.h"

#define TAG        1
#define GONE_SLACK 64

struct series_entry {
    char *numbers; /* as series_row has them */
    uint32_t size;
    uint32_t count; /* of numbers; 0: the entry is gone */
    int64_t start_ms;
    int64_t time; /* the end of its window, or series.batch */
    int64_t seen_ms;
};

void series_init(struct series *s)
{
    *s = (struct series){.newest = INT64_MIN, .oldest = INT64_MAX, .oldest_seen_ms = INT64_MAX};
    keyset_init(&s->labels, INT32_MAX, SIZE_MAX / 2);
}

void series_deinit(struct series *s)
{
    for (uint32_t n = 1; n <= s->labels.count; n++) {
        memory_free(s->entries[n].numbers);
    }
    memory_free(s->entries);
    keyset_deinit(&s->labels);
}

static struct slice labels_of(const struct series *s, uint32_t n)
{
    return (struct slice){s->labels.keys[n].bytes + 1, s->labels.keys[n].size - 1};
}

static struct slice numbers_of(const struct series_entry *entry)
{
    return (struct slice){entry->numbers, entry->size};
}

/* Return the size of an entry's lines. Each line repeats the labels. */
static size_t bytes_of(struct slice labels, size_t numbers_size, uint32_t count)
{
    return labels.size * count + numbers_size;
}

static void drop(struct series *s, uint32_t n)
{
    struct series_entry *entry = &s->entries[n];
    s->count -= entry->count;
    s->bytes -= bytes_of(labels_of(s, n), entry->size, entry->count);
    entry->count = entry->size = 0;
}

static void note_times(struct series *s, const struct series_entry *entry)
{
    s->newest = entry->time > s->newest ? entry->time : s->newest;
    s->oldest = entry->time < s->oldest ? entry->time : s->oldest;
    s->oldest_seen_ms = entry->seen_ms < s->oldest_seen_ms ? entry->seen_ms : s->oldest_seen_ms;
}

/* Add or replace an entry. @param given  has all fields but the numbers */
static void put(struct series *s, struct slice labels, struct slice numbers,
                struct series_entry given)
{
    uint32_t before = s->labels.count;
    uint32_t n = keyset_add(&s->labels, hash_tagged(TAG, labels.data, labels.size), TAG,
                            labels.data, labels.size);
    if (n > before) {
        s->entries = memory_room(s->entries, n, &s->capacity, sizeof *s->entries);
        s->entries[n] = (struct series_entry){.count = 0};
    }
    struct series_entry *entry = &s->entries[n];
    bool fits = entry->size == numbers.size;
    drop(s, n);
    if (!fits) {
        memory_free(entry->numbers);
        entry->numbers = memory_alloc(numbers.size);
    }
    given.numbers = memcpy(entry->numbers, numbers.data, numbers.size);
    given.size = (uint32_t)numbers.size;
    *entry = given;
    s->count += given.count;
    s->bytes += bytes_of(labels, numbers.size, given.count);
    note_times(s, entry);
}

static void compact(struct series *s)
{
    if (s->labels.count <= 2 * s->count + GONE_SLACK) {
        return;
    }
    struct series old = *s;
    series_init(s);
    s->batch = old.batch;
    for (uint32_t n = 1; n <= old.labels.count; n++) {
        if (old.entries[n].count > 0) {
            put(s, labels_of(&old, n), numbers_of(&old.entries[n]), old.entries[n]);
        }
    }
    series_deinit(&old);
}

/* Drop the entries that are before `time`, or have expired. Returns at once if no entry can be. */
static void sweep(struct series *s, int64_t time, const struct series_rules *rules, int64_t now_ms)
{
    int64_t seen_ms = rules->expire_ms == 0 ? INT64_MIN : now_ms - rules->expire_ms;
    if (s->oldest >= time && s->oldest_seen_ms >= seen_ms) {
        return;
    }
    s->newest = INT64_MIN;
    s->oldest = s->oldest_seen_ms = INT64_MAX;
    for (uint32_t n = 1; n <= s->labels.count; n++) {
        const struct series_entry *entry = &s->entries[n];
        if (entry->time < time || entry->seen_ms < seen_ms) {
            drop(s, n);
        } else if (entry->count > 0) {
            note_times(s, entry);
        }
    }
    compact(s);
}

void series_expire(struct series *s, const struct series_rules *rules, int64_t now_ms)
{
    sweep(s, INT64_MIN, rules, now_ms);
}

void series_end_batch(struct series *s, const struct series_rules *rules, int64_t now_ms)
{
    sweep(s, rules->keeps_newest ? s->newest : INT64_MIN, rules, now_ms);
    s->batch++;
}

/* Return the number of the entry with these labels; 0: there is no such entry. */
static uint32_t find(const struct series *s, struct slice labels)
{
    uint32_t n = keyset_find(&s->labels, hash_tagged(TAG, labels.data, labels.size), TAG,
                             labels.data, labels.size);
    return n != 0 && s->entries[n].count > 0 ? n : 0;
}

static bool has_room(const struct series *s, const struct series_row *row, struct slice labels,
                     const struct series_rules *rules)
{
    uint32_t n = find(s, labels);
    struct series_entry old = n == 0 ? (struct series_entry){.count = 0} : s->entries[n];
    size_t bytes = s->bytes - bytes_of(labels, old.size, old.count) +
                   bytes_of(labels, row->numbers.size, row->count);
    return bytes <= LIMIT_SERIES_BYTES &&
           (row->count <= old.count || s->count - old.count + row->count <= rules->count_max);
}

bool series_add(struct series *s, const struct series_row *row, const struct series_rules *rules,
                int64_t now_ms)
{
    struct slice labels = row->labels.size > 0 ? buffer_slice(&row->labels) : (struct slice){"", 0};
    struct series_entry given = {.count = row->count,
                                 .start_ms = row->has_window ? row->start_ms : 0,
                                 .time = row->has_window ? row->end_ms : s->batch,
                                 .seen_ms = now_ms};
    uint32_t n = find(s, labels);
    /* A session that has lost its last row ends earlier than before. */
    bool is_shorter = n != 0 && row->count > 0 && given.start_ms == s->entries[n].start_ms;
    if ((rules->keeps_newest && given.time < s->newest) ||
        (n != 0 && given.time < s->entries[n].time && !is_shorter)) {
        return true;
    }
    if (row->count == 0) {
        /*
         * A session merged into an earlier session is withdrawn, and has the end of the merged
         * session.
         */
        if (n != 0 &&
            (given.time > s->entries[n].time || given.start_ms == s->entries[n].start_ms)) {
            drop(s, n);
            compact(s);
        }
        return true;
    }
    if (!has_room(s, row, labels, rules)) {
        sweep(s, rules->keeps_newest ? given.time : INT64_MIN, rules, now_ms);
        if (!has_room(s, row, labels, rules)) {
            return false;
        }
    }
    put(s, labels, buffer_slice(&row->numbers), given);
    return true;
}

/* --- writing --- */

static void write_number(struct buffer *into, uint64_t bits)
{
    double number = double_of_bits(bits);
    char text[NUMBER_TEXT_BYTES];
    if (isfinite(number)) {
        (void)!buffer_append(into, text, number_text(number, text));
    } else {
        (void)!buffer_append_text(into, isnan(number) ? "NaN" : number > 0 ? "+Inf" : "-Inf");
    }
}

static void write_line(struct buffer *into, const char *name, struct slice labels,
                       struct reader *numbers)
{
    struct slice field = reader_string(numbers);
    bool has_labels = labels.size + field.size > 0;
    (void)!buffer_append_text(into, name);
    (void)!buffer_append_text(into, has_labels ? "{" : "");
    (void)!buffer_append(into, labels.data, labels.size);
    if (field.size > 0) {
        (void)!buffer_append_text(into, labels.size > 0 ? ",field=\"" : "field=\"");
        (void)!buffer_append(into, field.data, field.size);
        (void)!buffer_append_byte(into, '"');
    }
    (void)!buffer_append_text(into, has_labels ? "} " : " ");
    write_number(into, reader_u64(numbers));
    (void)!buffer_append_byte(into, '\n');
}

void series_write(const struct series *s, const char *name, struct buffer *into)
{
    for (uint32_t n = 1; n <= s->labels.count; n++) {
        struct reader numbers;
        reader_init(&numbers, s->entries[n].numbers, s->entries[n].size);
        for (uint32_t i = 0; i < s->entries[n].count; i++) {
            write_line(into, name, labels_of(s, n), &numbers);
        }
    }
}

void series_save(const struct series *s, int64_t now_ms, struct buffer *into)
{
    (void)!bytes_add_u64(into, (uint64_t)s->batch);
    for (uint32_t n = 1; n <= s->labels.count; n++) {
        const struct series_entry *entry = &s->entries[n];
        if (entry->count > 0) {
            (void)!bytes_add_u32(into, entry->count);
            (void)!bytes_add_u64(into, (uint64_t)entry->start_ms);
            (void)!bytes_add_u64(into, (uint64_t)entry->time);
            (void)!bytes_add_u64(into, (uint64_t)(now_ms - entry->seen_ms));
            (void)!bytes_add_string(into, labels_of(s, n).data, labels_of(s, n).size);
            (void)!bytes_add_string(into, entry->numbers, entry->size);
        }
    }
    (void)!bytes_add_u32(into, 0);
}

void series_restore(struct series *s, int64_t now_ms, struct reader *from)
{
    s->batch = (int64_t)reader_u64(from);
    for (uint32_t count = 0; (count = reader_u32(from)) > 0;) {
        struct series_entry entry = {.count = count, .start_ms = (int64_t)reader_u64(from)};
        entry.time = (int64_t)reader_u64(from);
        entry.seen_ms = now_ms - (int64_t)reader_u64(from);
        struct slice labels = reader_string(from);
        struct slice numbers = reader_string(from);
        if (!from->failed && numbers.size > count) {
            put(s, labels, numbers, entry);
        }
    }
}
