#include "job/epoch/retry/retry.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/hash.h"
#include "job/past/blob.h"
#include "job/past/past.h"
#include "job/start/letter_files.h"

#define SLOTS_MIN 1024

/* Equal letters are a list in one slot, the oldest first. */
struct own_letter {
    struct retry_letter letter;
    uint32_t next; /* an index into `letters`, from 1; 0: the end of the list */
};

struct own_slot {
    uint64_t key; /* 0: the slot is free */
    uint32_t first;
    uint32_t last;
};

/* The dead letters that a fork has written. */
struct retry_own {
    struct letter_routes routes;
    struct arena arena;
    struct own_letter *letters;
    uint32_t count;
    uint32_t capacity;
    struct own_slot *slots;
    size_t slot_count; /* a power of two */
    uint64_t fed_then; /* how many letters the job fed in the running epoch */
};

void retry_open(struct retry *r)
{
    *r = (struct retry){.text = {.max = RETRY_TEXT_BYTES_MAX},
                        .note = {.max = RETRY_TEXT_BYTES_MAX},
                        .used = {.max = RETRY_TEXT_BYTES_MAX}};
}

void retry_close(struct retry *r)
{
    if (r->own != NULL) {
        letter_routes_deinit(&r->own->routes);
        arena_deinit(&r->own->arena);
        memory_free(r->own->letters);
        memory_free(r->own->slots);
        memory_free(r->own);
    }
    buffer_deinit(&r->text);
    buffer_deinit(&r->note);
    buffer_deinit(&r->used);
}

/* Return the remark for `history`. It begins with the number of letters that the job itself fed,
 * also in a repaired past; retry_take_recorded parses that number. */
static char *describe(const struct retry *r)
{
    uint64_t fed = r->feed.verdicts[LETTER_FED];
    uint64_t then = r->own != NULL && r->own->fed_then > fed ? r->own->fed_then : fed;
    OWNED char *spared = text_format("; after a repair, %" PRIu64 " needed no retry", then - fed);
    return text_format("%" PRIu64 " dead %s retried%s", then,
                       then == 1 ? "letter was" : "letters were", then > fed ? spared : "");
}

void retry_record(const struct retry *r, struct job *job, struct past_batch *b)
{
    if (!r->is_posted) {
        return;
    }
    char name[sizeof(uint64_t)];
    OWNED char *remark = describe(r);
    bytes_put_u64(name, past_put_blob(job->data->past, b, buffer_slice(&r->text)));
    past_add(b, PAST_RETRY, 0, (struct slice){name, sizeof name});
    past_add(b, PAST_REMARK, PAST_RETRY, slice_of(remark));
}

void retry_commit_into(const struct retry *r, struct store_batch *batch)
{
    if (r->is_posted && r->note.size > 0) {
        letter_files_commit_into(buffer_slice(&r->note), batch);
    }
}

/* --- in a fork with another script --- */

static struct retry_own *own_of(struct retry *r, const struct job *job)
{
    if (r->own == NULL) {
        r->own = memory_zero(1, sizeof *r->own);
        r->own->slot_count = SLOTS_MIN;
        r->own->slots = memory_zero(SLOTS_MIN, sizeof *r->own->slots);
        letter_routes_init(&r->own->routes, job->graph);
    }
    return r->own;
}

void retry_take_over(struct retry *r, const struct job *job, struct retry *before)
{
    r->first_batch = before->first_batch;
    r->own = before->own;
    before->own = NULL;
    if (r->own != NULL) { /* the routes borrow the graph */
        letter_routes_deinit(&r->own->routes);
        letter_routes_init(&r->own->routes, job->graph);
    }
}

/* Return a hash that is equal for two letters of the same record on the same route. */
static uint64_t key_of(struct retry_own *own, struct slice line)
{
    struct letter l;
    struct letter_route route;
    arena_reset(&own->arena);
    if (!letter_read(line, &own->arena, &l)) {
        return hash_bytes(line.data, line.size) | 1;
    }
    bool is_fed = letter_routes_find(&own->routes, &l, &route) == LETTER_FED;
    uint64_t fields[] = {letter_record_hash(&l), is_fed ? route.segment : 0, is_fed};
    return hash_bytes(fields, sizeof fields) | 1;
}

static struct own_slot *find_slot(const struct retry_own *own, uint64_t key)
{
    size_t at = (key >> 1) & (own->slot_count - 1);
    while (own->slots[at].key != 0 && own->slots[at].key != key) {
        at = (at + 1) & (own->slot_count - 1);
    }
    return &own->slots[at];
}

static void grow_slots(struct retry_own *own)
{
    OWNED struct own_slot *old = own->slots;
    size_t count = own->slot_count;
    own->slot_count *= 2;
    own->slots = memory_zero(own->slot_count, sizeof *own->slots);
    for (size_t i = 0; i < count; i++) {
        if (old[i].key != 0) {
            *find_slot(own, old[i].key) = old[i];
        }
    }
}

void retry_note_own(struct retry *r, const struct job *job, uint64_t batch, struct slice lines)
{
    struct slice line;
    while (!job->options.is_as_recorded && letter_next_line(&lines, &line)) {
        struct retry_own *own = own_of(r, job);
        if (own->count >= own->slot_count / 4 * 3) {
            grow_slots(own);
        }
        own->letters = memory_room(own->letters, own->count, &own->capacity, sizeof *own->letters);
        own->letters[own->count++] =
            (struct own_letter){{batch, hash_bytes(line.data, line.size)}, 0};
        uint64_t key = key_of(own, line);
        struct own_slot *slot = find_slot(own, key);
        *(slot->first == 0 ? &slot->first : &own->letters[slot->last - 1].next) = own->count;
        slot->key = key;
        slot->last = own->count;
    }
}

static bool use_own(struct retry *r, const struct job *job, struct slice line)
{
    struct retry_own *own = own_of(r, job);
    struct own_slot *slot = find_slot(own, key_of(own, line));
    if (slot->first == 0) {
        return false;
    }
    const struct own_letter *found = &own->letters[slot->first - 1];
    slot->first = found->next;
    (void)!buffer_append(&r->used, &found->letter, sizeof found->letter);
    return true;
}

static void choose_letters(struct retry *r, const struct job *job, struct slice all)
{
    struct slice line;
    bool is_of_span = false;
    while (letter_next_line(&all, &line)) {
        bool is_mark = line.size > 0 && line.data[0] == FEED_MARK;
        if (is_mark) { /* a line end follows */
            is_of_span = strtoull(line.data + 1, NULL, 10) >= r->first_batch;
        }
        if (is_mark || !is_of_span || letter_has_row(line) || use_own(r, job, line)) {
            (void)!buffer_append(&r->text, line.data, line.size + 1);
        }
    }
}

int retry_take_recorded(struct retry *r, const struct job *job, const struct past_batch *b,
                        const char *blobs, struct error *e)
{
    struct slice name = past_find(b, PAST_RETRY, 0);
    r->first_batch = r->first_batch == 0 ? b->number : r->first_batch;
    r->is_on = name.size == sizeof(uint64_t);
    buffer_clear(&r->text);
    buffer_clear(&r->used);
    if (!r->is_on) {
        return 0;
    }
    if (job->options.is_as_recorded) {
        return blob_read(blobs, bytes_get_u64(name.data), &r->text, e);
    }
    struct slice remark = past_find(b, PAST_REMARK, PAST_RETRY);
    OWNED char *said = text_format("%.*s", (int)remark.size, remark.size > 0 ? remark.data : "");
    own_of(r, job)->fed_then = strtoull(said, NULL, 10);
    OWNED_BUFFER all = {.max = RETRY_TEXT_BYTES_MAX};
    int rc = blob_read(blobs, bytes_get_u64(name.data), &all, e);
    if (rc == 0) {
        choose_letters(r, job, buffer_slice(&all));
    }
    return rc;
}
